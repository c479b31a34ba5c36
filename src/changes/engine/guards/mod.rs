//! The guards that every change passes if it lets a message run, or ends someone's stop.
//!
//! A verb only declares [which message it lets run](crate::changes::Verb::makes_runnable), and
//! [which postponements it ends](crate::changes::Verb::ended_postponements). The engine then checks
//! whose those are, the state of the message's stream, whether it was handled or superseded, whether
//! it would be lost, its sagas, and the hazards of its [`Route`].

mod route;

use serde_json::Value;

pub use self::route::Route;
use crate::changes::{ItemBatch, Verb};
use crate::domain::change::{ChangeAction, MessageEffect, PlannedItem};
use crate::domain::objection::{Objection, ObjectionCode, Warning, WarningKind};
use crate::domain::postponement::Operator;
use crate::domain::replay::late_types::LateTypes;
use crate::domain::rerun::{self, LikelyLoss, MessageSource, RerunEvidence, RerunRoute};
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::closed::{INCLUDE_CLOSED_SAGAS, MessageIdentity, MessageStop};
use crate::domain::stop::StopRule;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::settings::{FileSetting, Settings, Sourced};
use crate::store::ReadTx;
use crate::store::operator::closed_sagas::{self, SagaLookup};
use crate::store::service::dead_letters::{self, ResolvedLetter};
use crate::store::service::messages::rejections;
use crate::store::service::messages::rerun::{evidence_queries, fetch_evidence};
use crate::store::service::work_rows::parks;

/// How much a change has to do with a message's next run. That decides which hazards it has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Release {
    /// It wouldn't have run otherwise.
    Revived,
    /// The same, for a copy with a new id, which no instance has tried.
    Copied,
    /// It takes its place in its stream again, but is parked.
    Parked,
    /// It was going to run, so only a loss that waiting would have avoided counts.
    Hastened,
    /// It only needs a decision again, although a campaign of the service could release it.
    Reopened,
}

impl Release {
    fn risks(self, loss: LikelyLoss) -> bool {
        match self {
            Self::Revived | Self::Hastened => true,
            Self::Copied => loss != LikelyLoss::Receptors,
            Self::Parked | Self::Reopened => false,
        }
    }
}

/// A message that will run because of a change, at once or later, without any further change.
pub struct RunnableMessage<'f> {
    source: MessageSource<'f>,
    route: Route,
    release: Release,
    /// Its dead letter, if the verb has read that already.
    letter: Option<&'f ResolvedLetter>,
    /// The evidence on the message, if the verb has read it already.
    evidence: Option<&'f RerunEvidence>,
    /// False if the verb knows that nothing waits behind it.
    may_have_followers: bool,
}

impl<'f> RunnableMessage<'f> {
    pub fn new(source: MessageSource<'f>, route: Route) -> Self {
        Self {
            source,
            route,
            release: Release::Revived,
            letter: None,
            evidence: None,
            may_have_followers: true,
        }
    }

    #[must_use]
    pub fn released_as(self, release: Release) -> Self {
        Self { release, ..self }
    }

    #[must_use]
    pub fn with_followers(self, may_have_followers: bool) -> Self {
        Self {
            may_have_followers,
            ..self
        }
    }

    /// Whether it returns to its queue ahead of other messages. The service's recovery appends it.
    fn may_rejoin_ahead(&self) -> bool {
        matches!(self.source, MessageSource::DeadLetter(_))
            && self.rerun_route() != RerunRoute::Recovery
            && self.release != Release::Parked
            && self.may_have_followers
    }

    #[must_use]
    pub fn with_letter(self, letter: &'f ResolvedLetter) -> Self {
        Self {
            letter: Some(letter),
            ..self
        }
    }

    #[must_use]
    pub fn with_evidence(self, evidence: &'f RerunEvidence) -> Self {
        Self {
            evidence: Some(evidence),
            ..self
        }
    }
}

/// What the guards take from the configuration and the command: which sagas there are, which types
/// may arrive late, and whose stops may end.
#[derive(Clone, Debug)]
pub struct ConfiguredGuards {
    definitions: FileSetting<Sourced<Vec<SagaDefinition>>>,
    include_library: bool,
    /// The kinds of saga that a job may compensate.
    repaired_by_job: Vec<String>,
    is_selected_by_filter: bool,
    late_types: LateTypes,
    pub stops: StopRule,
}

impl ConfiguredGuards {
    /// The guards for a change that `operator` makes by ids.
    pub fn new(settings: &Settings, operator: Operator) -> Self {
        let invariants = &settings.invariants.or_default().value;
        let sagas = settings.sagas.or_default().value.iter();
        let repaired = sagas.filter(|saga| saga.may_be_compensated_by_job(invariants));

        Self {
            definitions: settings.sagas.clone(),
            include_library: settings.library_sagas.value,
            repaired_by_job: repaired.map(|saga| saga.name.clone()).collect(),
            is_selected_by_filter: false,
            late_types: settings.late_types.or_default().value.clone(),
            stops: StopRule::for_ids(operator),
        }
    }

    /// The guards for an operation that has recorded this selection.
    pub fn for_selection(
        settings: &Settings,
        operator: Operator,
        action: ChangeAction,
        selection: &Value,
    ) -> Self {
        Self {
            is_selected_by_filter: selection.get("filter").is_some(),
            stops: StopRule::for_selection(operator.clone(), action, selection),
            ..Self::new(settings, operator)
        }
    }

    /// The configured sagas that have messages. An unreadable configuration is an error, unless
    /// closed sagas are included.
    pub fn definitions(&self, overrides: &[&str]) -> Result<Vec<&SagaDefinition>> {
        let definitions = if overrides.contains(&INCLUDE_CLOSED_SAGAS) {
            self.definitions.or_default()
        } else {
            self.definitions
                .require("which sagas have ended (their messages must not run again)")?
        };

        let definitions = definitions.value.iter();
        Ok(definitions.filter(|saga| saga.messages.is_some()).collect())
    }

    fn lookup(&self, overrides: &[&str]) -> Result<SagaLookup<'_>> {
        Ok(SagaLookup {
            configured: self.definitions(overrides)?,
            include_library: self.include_library,
            allow_unknown: overrides.contains(&INCLUDE_CLOSED_SAGAS),
        })
    }
}

/// Plans a batch, and objects to the messages that must not run.
///
/// Without `guards`, only its route and the evidence on the message itself are checked. That is for a repair that
/// releases what it has held, and for a plan that is only made to learn something else.
pub async fn plan<V: Verb>(
    tx: &mut ReadTx<'_>,
    verb: &V,
    batch: ItemBatch<'_, V::Prefetched>,
    guards: Option<&ConfiguredGuards>,
) -> Result<Vec<PlannedItem<V::Facts>>> {
    let mut planned = verb.plan(tx, batch).await?;
    let had_objections = Vec::from_iter(planned.iter().map(|item| !item.objections.is_empty()));
    route::check(tx, verb, &mut planned).await?;
    check_evidence(tx, verb, &mut planned, guards.is_some()).await?;
    if let Some(guards) = guards {
        check_stops(tx, verb, &mut planned, &guards.stops).await?;
        if guards.is_selected_by_filter {
            for item in &mut planned {
                verb.warn_about_match(item);
            }
        }
        check_sagas(tx, verb, &mut planned, guards).await?;
        // A replay applies the list that its plan has recorded.
        if verb.action().effect() != MessageEffect::Requeues {
            weigh_unknown_order(tx, &mut planned, &guards.late_types).await?;
        }
        if let Some(stop) = verb.stops_messages() {
            warn_about_waiting_sagas(tx, &mut planned, stop, guards).await?;
        }
    }

    let overrides = verb.overrides();
    for (item, had_objections) in planned.iter_mut().zip(had_objections) {
        // These forbid the change even if the message doesn't run.
        let is_final = |it: &Objection| it.stop.is_some() || it.code == ObjectionCode::StreamPurged;
        if !had_objections && !item.is_ready(&overrides) && !item.objections.iter().any(is_final) {
            verb.keep_from_running(item);
        }
    }
    Ok(planned)
}

/// Judges the stops that each item ends: its own, and the park of a whole stream that it would run
/// ahead of.
async fn check_stops<V: Verb>(
    tx: &mut ReadTx<'_>,
    verb: &V,
    planned: &mut [PlannedItem<V::Facts>],
    rule: &StopRule,
) -> Result<()> {
    let rejoined_stream = |item: &PlannedItem<V::Facts>| {
        let target = item.target.as_ref()?;
        let rejoins = verb.makes_runnable(item)?.may_rejoin_ahead();
        if rejoins && !target.source_table.is(WorkTable::Perspective) {
            target.stream_id
        } else {
            None
        }
    };
    let streams = Vec::from_iter(planned.iter().filter_map(rejoined_stream));
    let stream_parks = parks::find_parked_streams(tx, &streams).await?;

    let role = &tx.capabilities().session_role;
    for item in planned {
        let of_stream = rejoined_stream(item).and_then(|stream| stream_parks.get(&stream));
        for postponement in verb
            .ended_postponements(item)
            .iter()
            .chain(of_stream.into_iter().flatten())
        {
            rule.judge(postponement, role, item);
        }
    }
    Ok(())
}

/// Lifts the objections to an unknown order for the types that may arrive late. Any other comes
/// last, so that an item is reported under a hazard that is certain, if it has one.
async fn weigh_unknown_order<F>(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<F>],
    late_types: &LateTypes,
) -> Result<()> {
    for item in &mut *planned {
        item.objections
            .sort_by_key(|it| it.code == ObjectionCode::OrderUnknown);
    }
    if late_types.0.is_empty() {
        return Ok(());
    }

    let mut items = Vec::from_iter(planned);
    items.retain(|item| item.has_objection(ObjectionCode::OrderUnknown));
    let ids = Vec::from_iter(items.iter().filter_map(|item| item.dead_letter_id()));
    if ids.is_empty() {
        return Ok(());
    }

    let matches = dead_letters::resolve_ids(tx, &ids).await?;
    for item in items {
        let named = item.dead_letter_id().and_then(|id| matches.get(&id));
        if let Some(found) = named.and_then(|named| named.resolved.first())
            && let Some(allowance) = late_types.allow(&found.letter)
        {
            item.objections
                .retain(|it| it.code != ObjectionCode::OrderUnknown);
            item.warnings.push(allowance);
        }
    }
    Ok(())
}

/// Applies the rules of [`rerun`].
async fn check_evidence<V: Verb>(
    tx: &mut ReadTx<'_>,
    verb: &V,
    planned: &mut [PlannedItem<V::Facts>],
    is_guarded: bool,
) -> Result<()> {
    let unread = list_without_evidence(verb, planned);
    let in_sagas = identify_saga_messages(verb, planned);
    // An export's lines are too large to share a round trip.
    let is_exported = |it: &MessageSource<'_>| matches!(it, MessageSource::Exported { .. });
    if is_guarded && !in_sagas.is_empty() && !unread.iter().any(is_exported) {
        let mut queries = evidence_queries(&unread);
        queries.extend(closed_sagas::first_queries(tx, &in_sagas));
        let mut targets = planned.iter().filter_map(|item| item.target.as_ref());
        if !unread.is_empty() && targets.any(|it| it.source_table.is(WorkTable::Outbox)) {
            queries.push(rejections::query(tx));
        }
        tx.prefetch("check whether the messages may run again", queries)
            .await;
    }
    let fetched = fetch_evidence(tx, &unread).await?;

    for item in planned {
        if let Some(message) = verb.makes_runnable(item)
            && let Some(evidence) = message.evidence.or(fetched.get(&message.source.id()))
        {
            // An item is reported under the code of its first objection, and scripts read that.
            let position = match message.source {
                _ if evidence.stream.purge.is_some() => 0,
                MessageSource::WorkRow(..) => item.objections.len(),
                _ => item.objections.iter().take_while(is_about_state).count(),
            };
            let objections = match message.release {
                Release::Hastened => Vec::new(),
                Release::Parked | Release::Reopened => {
                    Vec::from_iter(evidence.stream.purge.map(rerun::purged_objection))
                }
                Release::Copied => rerun::objections(evidence, message.rerun_route()),
                Release::Revived => {
                    let route = message.rerun_route();
                    let mut objections = rerun::objections(evidence, route);
                    objections.extend(rerun::object_to_id(evidence, route));
                    objections
                }
            };
            let loss = evidence
                .likely_loss
                .filter(|loss| is_guarded && message.release.risks(*loss));
            let is_accepted = loss.is_some_and(|it| verb.overrides().contains(&it.flag()));
            let loss = loss.map(|loss| {
                if is_accepted {
                    loss.accepted_objection()
                } else {
                    loss.objection(message.source)
                }
            });

            item.objections.splice(position..position, objections);
            if is_accepted && let Some(loss) = &loss {
                let kind = WarningKind::AcceptedLoss;
                item.warnings.insert(
                    0,
                    Warning {
                        kind,
                        ..loss.to_warning()
                    },
                );
            }
            item.objections.extend(loss);
        }
    }
    Ok(())
}

fn list_without_evidence<'i, V: Verb>(
    verb: &V,
    planned: &'i [PlannedItem<V::Facts>],
) -> Vec<MessageSource<'i>> {
    let messages = planned.iter().filter_map(|item| verb.makes_runnable(item));
    let unread = messages.filter(|message| message.evidence.is_none());
    unread.map(|message| message.source).collect()
}

/// Whether the dead letter's own state rules out the change, which explains a refusal best.
fn is_about_state(objection: &&Objection) -> bool {
    use ObjectionCode as Code;

    matches!(
        objection.code,
        Code::AlreadyHandedOver
            | Code::Duplicate
            | Code::GivenUp
            | Code::Held
            | Code::InQueue
            | Code::NeverRecovered
            | Code::NewerIncarnation
            | Code::NotHeld
            | Code::OlderIncarnations
            | Code::Recovered
            | Code::Recovering
            | Code::Swept
            | Code::Twice
            | Code::UnknownStatus
    )
}

async fn check_sagas<V: Verb>(
    tx: &mut ReadTx<'_>,
    verb: &V,
    planned: &mut [PlannedItem<V::Facts>],
    guard: &ConfiguredGuards,
) -> Result<()> {
    let messages = identify_saga_messages(verb, planned);
    if messages.is_empty() {
        return Ok(());
    }

    let sagas = closed_sagas::find(tx, &guard.lookup(&verb.overrides())?, &messages).await?;
    for item in planned {
        let Some(message) = verb.makes_runnable(item) else {
            continue;
        };
        match sagas.get(&message.source.id()) {
            Some(sagas) if message.release == Release::Reopened => {
                sagas.add_compensation_to(item, guard.is_selected_by_filter);
            }
            Some(sagas) => sagas.add_to(item, guard.is_selected_by_filter),
            None => {}
        }
    }
    Ok(())
}

/// Says what a hold or giving up means for the sagas of the messages. Stopping a message must work
/// in any case, so a saga that can't be read gets no warning.
async fn warn_about_waiting_sagas<F>(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<F>],
    stop: MessageStop,
    guard: &ConfiguredGuards,
) -> Result<()> {
    let lookup = SagaLookup {
        include_library: false,
        ..guard.lookup(&[INCLUDE_CLOSED_SAGAS])?
    };
    let identify = |item: &PlannedItem<F>| {
        let row = item.target.as_ref()?.row()?;
        let source = match row.table {
            Some(table) => MessageSource::WorkRow(table, row.id),
            None => MessageSource::DeadLetter(row.id),
        };
        identify_message(item, source)
    };
    let messages = Vec::from_iter(planned.iter().filter_map(identify));
    if messages.is_empty() || lookup.configured.is_empty() {
        return Ok(());
    }

    let sagas_by_id = closed_sagas::find_states(tx, &lookup, &messages).await?;
    for item in planned {
        let sagas = identify(item).and_then(|message| sagas_by_id.get(&message.source.id()));
        for saga in sagas.iter().flat_map(|sagas| &sagas.configured) {
            let is_repaired_by_job = guard.repaired_by_job.contains(&saga.saga);
            item.warnings
                .extend(saga.warn_about_stop(stop, is_repaired_by_job));
        }
    }
    Ok(())
}

fn identify_saga_messages<'i, V: Verb>(
    verb: &V,
    planned: &'i [PlannedItem<V::Facts>],
) -> Vec<MessageIdentity<'i>> {
    let identify = |item| {
        let message = verb.makes_runnable(item)?;
        if matches!(message.release, Release::Hastened | Release::Parked) {
            return None;
        }
        identify_message(item, message.source)
    };
    planned.iter().filter_map(identify).collect()
}

/// Projections are exempt, because they only reflect past events and must catch up.
fn identify_message<'s, F>(
    item: &PlannedItem<F>,
    source: MessageSource<'s>,
) -> Option<MessageIdentity<'s>> {
    let target = item.target.as_ref()?;
    if target.source_table.is(WorkTable::Perspective) {
        return None;
    }

    Some(MessageIdentity {
        source,
        message_id: target.message_id,
        stream_id: target.stream_id.filter(|stream| !stream.is_nil()),
    })
}

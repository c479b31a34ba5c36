//! The guards that every change passes if it makes a message runnable.
//!
//! A verb only says [which message it makes runnable](crate::changes::Verb::makes_runnable). The
//! engine then checks the state of its stream, whether it was handled or superseded, and its sagas.
//! Whether it would run twice or out of order depends on how it returns, so verbs check that.

use serde_json::Value;

use crate::changes::{ItemBatch, Verb};
use crate::domain::change::{ChangeAction, PlannedItem};
use crate::domain::objection::{Objection, ObjectionCode, Warning, WarningKind};
use crate::domain::replay::late_types::LateTypes;
use crate::domain::rerun::{self, LikelyLoss, MessageSource, RerunEvidence, RerunRoute};
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::closed::{INCLUDE_CLOSED_SAGAS, MessageIdentity, MessageStop};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::settings::{FileSetting, Settings, Sourced};
use crate::store::ReadTx;
use crate::store::operator::closed_sagas::{self, SagaLookup};
use crate::store::service::dead_letters;
use crate::store::service::messages::rerun::fetch_evidence;

/// A message that will run because of a change, at once or later, without any further change.
pub struct RunnableMessage<'f> {
    source: MessageSource<'f>,
    route: RerunRoute,
    /// The evidence on the message, if the verb has read it already.
    evidence: Option<&'f RerunEvidence>,
}

impl<'f> RunnableMessage<'f> {
    pub fn new(source: MessageSource<'f>, route: RerunRoute) -> Self {
        Self {
            source,
            route,
            evidence: None,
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

/// What the guards take from the configuration: which sagas there are, so that the messages of
/// those that have ended are refused, and which types may arrive late.
#[derive(Clone, Debug)]
pub struct ConfiguredGuards {
    definitions: FileSetting<Sourced<Vec<SagaDefinition>>>,
    include_library: bool,
    /// The kinds of saga that a job may compensate.
    repaired_by_job: Vec<String>,
    is_selected_by_filter: bool,
    late_types: LateTypes,
}

impl ConfiguredGuards {
    pub fn new(settings: &Settings) -> Self {
        let invariants = &settings.invariants.or_default().value;
        let sagas = settings.sagas.or_default().value.iter();
        let repaired = sagas.filter(|saga| saga.may_be_compensated_by_job(invariants));

        Self {
            definitions: settings.sagas.clone(),
            include_library: settings.library_sagas.value,
            repaired_by_job: repaired.map(|saga| saga.name.clone()).collect(),
            is_selected_by_filter: false,
            late_types: settings.late_types.or_default().value.clone(),
        }
    }

    /// The guard for an operation that has recorded this selection.
    pub fn for_selection(settings: &Settings, selection: &Value) -> Self {
        Self {
            is_selected_by_filter: selection.get("filter").is_some(),
            ..Self::new(settings)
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
/// Without `guards`, sagas aren't checked. That is for a repair that releases what it has held, and
/// for a plan that is only made to learn something else.
pub async fn plan<V: Verb>(
    tx: &mut ReadTx<'_>,
    verb: &V,
    batch: ItemBatch<'_, V::Prefetched>,
    guards: Option<&ConfiguredGuards>,
) -> Result<Vec<PlannedItem<V::Facts>>> {
    let mut planned = verb.plan(tx, batch).await?;
    check_evidence(tx, verb, &mut planned).await?;
    if let Some(guards) = guards {
        if guards.is_selected_by_filter {
            for item in &mut planned {
                verb.warn_about_match(item);
            }
        }
        allow_late_types(tx, &mut planned, &guards.late_types).await?;
        check_sagas(tx, verb, &mut planned, guards).await?;
        if let Some(stop) = verb.stops_messages() {
            warn_about_waiting_sagas(tx, &mut planned, stop, guards).await?;
        }
    }
    Ok(planned)
}

/// Replaces the warnings about unknown order, so that no prompt asks. A replay objects instead of
/// warning, and applies the list that its plan has recorded.
async fn allow_late_types<F>(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<F>],
    late_types: &LateTypes,
) -> Result<()> {
    if late_types.0.is_empty() {
        return Ok(());
    }

    let unknown_order = rerun::unknown_order_objection().to_warning();
    let mut items = Vec::from_iter(planned);
    items.retain(|item| item.warnings.contains(&unknown_order));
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
            item.warnings.retain(|it| *it != unknown_order);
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
) -> Result<()> {
    let unread: Vec<MessageSource<'_>> = planned
        .iter()
        .filter_map(|item| verb.makes_runnable(item))
        .filter(|message| message.evidence.is_none())
        .map(|message| message.source)
        .collect();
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
            let objections = rerun::objections(evidence, message.route);
            let id = message.source.id();
            let likely_loss = evidence.likely_loss;
            item.objections.splice(position..position, objections);

            match (likely_loss, verb.action()) {
                // An edited copy has a new id, and a hold ends with a deploy.
                (None, _)
                | (Some(LikelyLoss::Receptors), ChangeAction::Edit)
                | (_, ChangeAction::Hold) => {}
                (Some(loss), action) if action.revives_dead_letters() => {
                    if verb.overrides().contains(&rerun::ALLOW_LOSSY) {
                        let objection = loss.accepted_objection();
                        item.warnings.insert(
                            0,
                            Warning {
                                kind: WarningKind::AcceptedLoss,
                                ..objection.to_warning()
                            },
                        );
                        item.objections.push(objection);
                    } else {
                        item.objections.push(loss.objection(id, action));
                    }
                }
                (Some(loss), _) => item.warnings.insert(0, loss.warning()),
            }
        }
    }
    Ok(())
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
    let messages: Vec<MessageIdentity<'_>> = planned
        .iter()
        .filter_map(|item| identify_saga_message(verb, item))
        .collect();
    if messages.is_empty() {
        return Ok(());
    }

    let sagas = closed_sagas::find(tx, &guard.lookup(&verb.overrides())?, &messages).await?;
    for item in planned {
        if let Some(message) = identify_saga_message(verb, item)
            && let Some(sagas) = sagas.get(&message.source.id())
        {
            sagas.add_to(item, guard.is_selected_by_filter);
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

fn identify_saga_message<'i, V: Verb>(
    verb: &V,
    item: &'i PlannedItem<V::Facts>,
) -> Option<MessageIdentity<'i>> {
    identify_message(item, verb.makes_runnable(item)?.source)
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

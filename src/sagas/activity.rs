//! Reads what the messages of sagas are doing.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::base::ids::IdSpace;
use crate::base::instant::Instant;
use crate::base::message_type::MessageType;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::error_text::error_label;
use crate::domain::judgement::{Judge, Judgement, RuleBasis};
use crate::domain::postponement::{Postponement, PostponementKind};
use crate::domain::saga::activity::{SagaActivity, SagaMessage, SagaMessageState};
use crate::domain::saga::library::TICK_TYPE_SUFFIX;
use crate::domain::saga::{Saga, SagaDefinition};
use crate::domain::signature::signature;
use crate::domain::tables::{SourceTable, WorkTable};
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::operator::quiet_sagas::{self, MessageRelease};
use crate::store::service::dead_letters;
use crate::store::service::filters::row_verdicts::{self, JudgedRow};
use crate::store::service::sagas::messages::{self, SagaItemScope, SagaMessages};
use crate::store::service::streams::{EntryContent, StreamTimelineEntry};
use crate::store::{DecodedRow, ReadTx};

/// How many sagas share a search, which may have to scan the queues.
const BATCH_SIZE: usize = 100;

/// Reads the activity of each saga. If a search fails, its sagas are in doubt. Only an unreachable
/// database is an error.
pub async fn fetch(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    sagas: &[&Saga],
    items: SagaItemScope,
) -> Result<Vec<SagaActivity>> {
    let Some(rule) = &definition.messages else {
        let why = format!("[saga.{}] has no `messages` setting", definition.name);
        return Ok(vec![SagaActivity::unknown(why); sagas.len()]);
    };

    let judge = context.settings.judge.or_default().clone();
    let mut activities = Vec::new();
    for batch in sagas.chunks(BATCH_SIZE) {
        let read = async |tx: &mut ReadTx<'_>| {
            let found = messages::fetch_for_sagas(tx, rule, batch, items).await?;
            let details = MessageDetails::fetch(tx, definition, &judge, &found).await?;
            Ok(Vec::from_iter(
                found.iter().map(|saga| details.describe(saga)),
            ))
        };
        match context.store.read(read).await {
            Ok(found) => activities.extend(found),
            Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
            Err(error) => {
                let why = format!("its messages are unknown ({})", error.message_with_causes());
                activities.extend(vec![SagaActivity::unknown(why); batch.len()]);
            }
        }
    }
    Ok(activities)
}

/// Reads all messages of one saga.
pub async fn fetch_one(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    saga: &Saga,
) -> Result<SagaActivity> {
    let mut activities = fetch(context, definition, &[saga], SagaItemScope::All).await?;
    Ok(activities.swap_remove(0))
}

/// Lets a terminal abbreviate the ids of these messages.
pub fn abbreviate<'m>(
    context: &mut Context<'_>,
    messages: impl IntoIterator<Item = &'m SagaMessage>,
) {
    for message in messages {
        let space = match message.dead_letter_id {
            Some(_) => IdSpace::DeadLetters,
            None => IdSpace::Messages,
        };
        context.console.abbreviate(space, [message.id()]);
    }
}

/// What the rows and dead letters of some sagas don't show themselves.
struct MessageDetails {
    postponements: BTreeMap<Uuid, Postponement>,
    /// By the id of the dead letter, or else of the message.
    judgements: BTreeMap<Uuid, Judgement>,
    /// The dead letters that the service has closed without running them.
    discarded: Vec<Uuid>,
    /// Those that were given up only because an edited copy has taken their place.
    edited: Vec<Uuid>,
    releases: Vec<MessageRelease>,
    /// By stream.
    event_counts: BTreeMap<Uuid, i64>,
    /// A saga that waits for a message beyond this time can't be left to itself.
    horizon: Instant,
}

impl MessageDetails {
    async fn fetch(
        tx: &mut ReadTx<'_>,
        definition: &SagaDefinition,
        judge: &Judge,
        sagas: &[SagaMessages],
    ) -> Result<Self> {
        let entries = || sagas.iter().flat_map(|saga| &saga.entries);

        let contents = || entries().filter_map(|entry| entry.content.as_ref()?.as_read());
        let letters = contents().filter_map(|content| match content {
            EntryContent::DeadLetter(letter) => Some(DeadLetter::clone(letter)),
            EntryContent::Row(_) => None,
        });
        let letters = Vec::from_iter(letters);

        let mut failures = Vec::new();
        for content in contents() {
            match content {
                EntryContent::Row(facts) if facts.row.error.is_some() => {
                    failures.push(JudgedRow::from_work_row(&facts.row, tx));
                }
                EntryContent::DeadLetter(letter)
                    if !letter.status.is_closed() || letter.status == DeadLetterStatus::GivenUp =>
                {
                    failures.push(JudgedRow::from_dead_letter(letter, tx));
                }
                EntryContent::Row(_) | EntryContent::DeadLetter(_) => {}
            }
        }
        let judgements = row_verdicts::judge(tx, judge, &mut failures).await?;
        let judgements = failures
            .iter()
            .zip(judgements)
            .filter_map(|(row, it)| Some((row.dead_letter_id.unwrap_or(row.message_id), it?)));
        let horizon = definition.sla.map(|sla| tx.now().saturating_add(sla));

        let open_letters = Vec::from_iter(failures.iter().filter_map(|row| row.dead_letter_id));
        let message_ids = entries().map(|entry| entry.message_id).collect();
        let streams = Vec::from_iter(sagas.iter().flat_map(|saga| saga.own_streams.clone()));
        Ok(Self {
            judgements: judgements.collect(),
            discarded: dead_letters::find_never_ran(tx, &letters).await?,
            edited: dead_letters::find_edited(tx, &letters).await?,
            horizon: horizon.unwrap_or(Instant::Infinity),
            postponements: dead_letters::fetch_postponements(tx, &open_letters).await?,
            event_counts: messages::count_events(tx, &streams).await?,
            releases: quiet_sagas::find_releases(tx, message_ids, streams).await?,
        })
    }

    fn describe(&self, saga: &SagaMessages) -> SagaActivity {
        let mut activity = SagaActivity::default();
        if let Some(omission) = saga.omissions.first() {
            activity.doubt = Some(format!("the search skipped {omission}"));
        }

        for entry in &saga.entries {
            let Some(DecodedRow::Read(content)) = &entry.content else {
                activity.doubt = Some(format!("message {} can't be read", entry.message_id));
                continue;
            };
            match self.describe_message(entry, content) {
                Some(tick) if tick.name.contains(TICK_TYPE_SUFFIX) => activity.ticks.push(tick),
                message => activity.messages.extend(message),
            }
        }

        let is_own = |release: &&MessageRelease| {
            let mut messages = activity.messages.iter();
            release
                .stream_id
                .is_some_and(|id| saga.own_streams.contains(&id))
                || messages.any(|message| Some(message.message_id) == release.message_id)
        };
        let releases = Vec::from_iter(self.releases.iter().filter(is_own));
        let is_as_before = |release: &MessageRelease| {
            let mut unfinished = activity.unfinished();
            release.is_by_repair && unfinished.any(|it| Some(it.message_id) == release.message_id)
        };
        let consequential = releases.iter().filter(|release| !is_as_before(release));
        activity.last_release = consequential.map(|release| release.at).max();
        activity.release_times = releases.iter().map(|release| release.at).collect();

        let streams = saga.own_streams.iter();
        activity.event_count = streams.filter_map(|id| self.event_counts.get(id)).sum();
        activity
    }

    /// Returns `None` for a projection item.
    fn describe_message(
        &self,
        entry: &StreamTimelineEntry,
        content: &EntryContent,
    ) -> Option<SagaMessage> {
        match content {
            EntryContent::Row(facts) if facts.row.table == WorkTable::Perspective => None,
            EntryContent::DeadLetter(letter) if is_of_projection(letter) => None,
            EntryContent::Row(facts) => {
                let row = &facts.row;
                let judgement = self.judgements.get(&entry.message_id);
                let name = row.message_type.as_deref().unwrap_or("unknown");
                Some(SagaMessage {
                    message_id: entry.message_id,
                    dead_letter_id: None,
                    name: MessageType::new(name).short(),
                    state: match (facts.wait.postponed_as(), row.scheduled_for) {
                        _ if row.processed_at.is_some() => SagaMessageState::Settled,
                        (Some(PostponementKind::Scheduled), Some(at)) if at > self.horizon => {
                            SagaMessageState::ScheduledFar(at)
                        }
                        (postponed_as, _) => SagaMessageState::of_waiting_row(postponed_as),
                    },
                    postponed_by: facts.parked_by.as_ref().map(|park| park.actor.clone()),
                    cause: judgement.map(|it| it.cause),
                    cause_basis: judgement.map_or(RuleBasis::BuiltIn, |it| it.basis),
                    error: row.error.as_deref().and_then(error_label),
                    signature: row.error.as_deref().and_then(signature),
                    recovery_attempts: 0,
                    recovered_at: None,
                    requeued_at: None,
                })
            }
            EntryContent::DeadLetter(letter) => {
                let judgement = self.judgements.get(&letter.dead_letter_id);
                let postponement = self.postponements.get(&letter.dead_letter_id);
                let postponed_as = postponement.map(|postponement| postponement.kind);
                Some(SagaMessage {
                    message_id: entry.message_id,
                    dead_letter_id: Some(letter.dead_letter_id),
                    name: MessageType::new(&letter.message_type).short(),
                    state: if self.discarded.contains(&letter.dead_letter_id) {
                        SagaMessageState::Discarded
                    } else if self.edited.contains(&letter.dead_letter_id) {
                        SagaMessageState::Settled
                    } else {
                        SagaMessageState::of_dead_letter(letter, postponed_as)
                    },
                    postponed_by: postponement.and_then(|postponement| postponement.actor.clone()),
                    cause: judgement.map(|it| it.cause),
                    cause_basis: judgement.map_or(RuleBasis::BuiltIn, |it| it.basis),
                    error: letter.error_text.as_deref().and_then(error_label),
                    signature: letter.error_text.as_deref().and_then(signature),
                    recovery_attempts: letter.recovery_attempts,
                    recovered_at: letter.recovered_at,
                    requeued_at: letter.last_recovery_at,
                })
            }
        }
    }
}

pub(super) fn is_of_projection(letter: &DeadLetter) -> bool {
    letter.source_table.is(SourceTable::Perspective)
}

//! Applies a replay: locks the dead letters, puts their messages back, updates the dead letters,
//! and wakes the workers.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use uuid::Uuid;

use super::options::Options;
use super::plan::{Item, locate, plan};
use super::sagas;
use crate::base::duration::exact;
use crate::changes::engine::bulk;
use crate::changes::verbs::dead_letters::record_before;
use crate::changes::{HANDED_OVER, Locks, OnLocked, Subject, Verb, done, moved};
use crate::domain::change::{Action, Outcome, Planned};
use crate::domain::no_op::NoOp;
use crate::domain::recovery_policy::longest_wait;
use crate::domain::replay::choice::{Choice, replay_table};
use crate::domain::saga::Definition;
use crate::domain::status::RecoveryStatus;
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::settings::Settings;
use crate::store::operator::bulk::Members;
use crate::store::operator::closed_sagas::Sought;
use crate::store::operator::operations;
use crate::store::service::dead_letters::{self, replay_facts};
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::writes::recovery;
use crate::store::service::writes::replay::{self, Observed, Replayed};
use crate::store::service::writes::wakeups::{self, Notified};
use crate::store::{AuditedTx, ReadTx};

/// How many items are recorded at once. Their audit values are large.
const PORTION: usize = 1_000;

pub struct Replaying {
    options: Options,
    /// Messages of closed sagas of these kinds are not replayed.
    sagas: Vec<Definition>,
    library_sagas: bool,
    /// The service's number of partitions, cached on first use.
    partitions: Cell<Option<i32>>,
}

/// Rebuilds the verb from a recorded plan.
///
/// Fails if the configuration has lost a saga definition that the plan used, because its closed
/// sagas would go unnoticed.
pub fn replaying(parameters: &Value, settings: &Settings) -> Result<impl Verb + use<>> {
    let options = Options::recorded(parameters)?;
    let sagas = sagas::guarded(settings, &options)?;
    let planned = parameters["sagas"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str);

    for name in planned {
        if !sagas.iter().any(|saga| saga.name == name) {
            let message = format!(
                "the plan checked {name} sagas, but the current configuration doesn't define them"
            );
            return Err(Error::config(message).hint(format!(
                "add the plan's original [saga.{name}] section to the configuration file"
            )));
        }
    }

    Replaying::new(options, settings)
}

impl Replaying {
    /// Fails if the saga definitions cannot be read.
    pub fn new(options: Options, settings: &Settings) -> Result<Self> {
        let sagas = sagas::guarded(settings, &options)?;
        let sagas = sagas
            .iter()
            .filter(|saga| saga.messages.is_some())
            .cloned()
            .collect();

        Ok(Self {
            options,
            sagas,
            library_sagas: settings.library_sagas.value,
            partitions: Cell::new(None),
        })
    }
}

fn letter(item: &Item) -> Uuid {
    item.facts.choice.chosen.letter.dead_letter_id
}

fn message(item: &Item) -> Uuid {
    item.facts.choice.chosen.letter.source_id
}

/// The dead letters that an item changes.
fn touched(choice: &Choice) -> impl Iterator<Item = Uuid> {
    let others = choice
        .others
        .iter()
        .map(|other| other.letter.dead_letter_id);
    std::iter::once(choice.chosen.letter.dead_letter_id).chain(others)
}

impl Verb for Replaying {
    type Facts = Item;

    fn action(&self) -> Action {
        Action::Replay
    }

    fn overrides(&self) -> Vec<&'static str> {
        self.options.overrides.given()
    }

    fn parameters(&self) -> Value {
        let mut parameters = json!(self.options);
        parameters["overrides"] = json!(self.overrides());
        if !self.sagas.is_empty() {
            parameters["sagas"] = self.sagas.iter().map(|saga| saga.name.as_str()).collect();
        }
        parameters
    }

    fn members(&self, selected: Members) -> Members {
        let overrides = self.options.overrides;
        selected
            .one_per_message(overrides.again)
            .without(NoOp::closed(overrides.override_disposition))
            .without([NoOp::Requeued])
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Planned<Item>>> {
        let may_be_unknown = self.options.overrides.include_closed_sagas;
        let sagas = Sought {
            configured: &self.sagas,
            library: self.library_sagas,
            may_be_unknown,
        };
        plan(tx, ids, &self.options, sagas).await
    }

    /// Warns how long the service may take to pick up the messages that are handed to it.
    fn judge_batch(&self, planned: &mut [Planned<Item>], overrides: &[&'static str]) {
        let handed_over = |item: &Planned<Item>| {
            item.facts
                .as_ref()
                .is_some_and(|known| known.facts.handed_over)
                && item.ready(overrides)
        };
        let count = planned.iter().filter(|item| handed_over(item)).count();
        let wait = exact(longest_wait(count as u64));

        for item in planned.iter_mut().filter(|item| handed_over(item)) {
            item.warnings.push(format!(
                "unless the service is busy, it will requeue the message within {wait}, behind any \
                 others waiting in its stream"
            ));
        }
    }

    async fn subjects(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &[Planned<Item>],
    ) -> Result<BTreeMap<Uuid, Subject>> {
        let items = || {
            planned
                .iter()
                .filter_map(|item| Some((item.named, item.facts.as_ref()?)))
        };
        let mut errors =
            replay_facts::error_texts(tx, items().map(|(_, item)| letter(item)).collect()).await?;
        let subject = |(named, item): (Uuid, &Item)| {
            (
                named,
                Subject::of_letter(
                    &item.facts.choice.chosen.letter,
                    errors.remove(&letter(item)),
                ),
            )
        };

        Ok(items().map(subject).collect())
    }

    /// Without the outbox's index by stream, every chunk scans the outbox, so larger chunks are
    /// faster.
    ///
    /// Even larger chunks would need too many stream locks (`lock_streams.sql`), and two
    /// connections would wait for each other.
    fn chunk(&self, capabilities: &Capabilities) -> u32 {
        if capabilities.outbox_stream_index() {
            bulk::CHUNK
        } else {
            4 * bulk::CHUNK
        }
    }

    fn is_shared(&self) -> bool {
        true
    }

    fn rows(&self, item: &Planned<Item>) -> Vec<Uuid> {
        item.facts
            .iter()
            .flat_map(|item| touched(&item.facts.choice))
            .collect()
    }

    async fn lock(
        &self,
        tx: &mut AuditedTx<'_>,
        ids: &[Uuid],
        on_locked: OnLocked,
    ) -> Result<Locks> {
        if on_locked != OnLocked::Wait {
            // A bulk change locks all dead letters of the messages, so that it need not look up
            // their owners first.
            return replay::lock(tx, ids).await.map(Locks::without_lookup);
        }

        let found = locate(tx, ids, &self.options).await?;
        let choices = || found.iter().filter_map(|item| item.facts.as_ref());
        let letters: BTreeSet<Uuid> = choices().flat_map(touched).collect();
        let letters: Vec<Uuid> = letters.into_iter().collect();
        let locked = dead_letters::lock(tx, &letters, ids.len() == 1).await?;
        let placed = choices()
            .filter(|choice| replay_table(&choice.chosen.letter) == Some(WorkTable::Outbox));
        let streams: Vec<Uuid> = placed
            .filter_map(|choice| choice.chosen.letter.stream())
            .collect();
        replay::lock_streams(tx, &streams).await?;

        Ok(Locks::new(locked, found))
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &Planned<Item>)],
    ) -> Result<Vec<Outcome>> {
        let mut notified: BTreeMap<(WorkTable, Uuid), Notified> = BTreeMap::new();
        let mut related = RelatedRows::default();
        let by_service = tx.capabilities().recovery().follows_message;

        // Recording each item in one statement is faster, but leaves no way to add the side effects
        // of unknown triggers.
        let records_at_once = !by_service && tx.capabilities().unknown.is_empty();
        if !records_at_once {
            record_before(tx, items).await?;
        }

        for table in WorkTable::ALL {
            let members = items.iter().filter_map(|(_, item)| item.facts.as_ref());
            let mut members: Vec<&Item> = members
                .filter(|item| item.facts.table == Some(table))
                .collect();

            // Messages that go to the end of a stream are placed in insertion order.
            members.sort_by_key(|item| (item.facts.stream_id, item.facts.place.at()));
            if members.is_empty() {
                continue;
            }

            let (handed_over, members): (Vec<&Item>, Vec<&Item>) =
                members.into_iter().partition(|item| item.facts.handed_over);
            if !handed_over.is_empty() {
                let letters: Vec<_> = handed_over
                    .iter()
                    .map(|item| (letter(item), item.facts.stream_id))
                    .collect();
                recovery::hand_over(tx, &letters).await?;
                self.follow_up(tx, table, &handed_over, &mut related)
                    .await?;

                let everyone =
                    Notified::Everyone(wakeups::everyone(tx, wakeups::DEAD_LETTER).await?);
                notified.extend(
                    handed_over
                        .iter()
                        .map(|item| ((table, message(item)), everyone)),
                );
            }

            if members.is_empty() {
                continue;
            }

            let replays: Vec<Replayed> = members.iter().map(|item| replayed(item)).collect();
            let went_in = if by_service {
                self.recover(tx, table, &replays).await?;
                replays.iter().map(|one| one.message_id).collect()
            } else {
                replay::put_back(tx, table, &replays, self.options.restore_priority).await?
            };

            let members: Vec<&Item> = members
                .into_iter()
                .filter(|item| went_in.contains(&message(item)))
                .collect();

            if !members.is_empty() {
                let owners = self.follow_up(tx, table, &members, &mut related).await?;
                notified.extend(went_in.into_iter().map(|id| ((table, id), owners)));
            }
        }

        let mut outcomes = Vec::with_capacity(items.len());
        let mut replayed = Vec::with_capacity(items.len());
        for (ordinal, item) in items {
            let known = item.facts.as_ref();
            let key = known.and_then(|known| {
                known
                    .facts
                    .table
                    .zip(Some(known.facts.choice.chosen.letter.source_id))
            });

            outcomes.push(match (known, key.and_then(|key| notified.get(&key))) {
                (Some(known), Some(notified)) => {
                    replayed.push((*ordinal, known, outcomes.len()));
                    done(
                        item,
                        format!("{}; {}", item.effect, notified.phrase()),
                        Value::Null,
                    )
                }
                _ => moved(item),
            });
        }

        if by_service {
            let letters: Vec<Uuid> = replayed.iter().map(|(_, known, _)| letter(known)).collect();
            let mut left = recovery::left(tx, &letters).await?;
            for (_, known, index) in replayed {
                let handed_over = known.facts.handed_over;
                let status = if handed_over {
                    RecoveryStatus::PENDING
                } else {
                    RecoveryStatus::RECOVERING
                };
                outcomes[index].code = handed_over.then(|| HANDED_OVER.to_owned());

                let after = &mut outcomes[index].after;
                *after = related.after(known);
                after["status"] = json!(status.to_string());
                after["left"] = json!(left.remove(&letter(known)));
            }

            return Ok(outcomes);
        }

        for portion in replayed.chunks(PORTION) {
            for &(_, known, index) in portion {
                outcomes[index].after = related.after(known);
            }

            let of = |&(ordinal, known, index): &(i32, &Item, usize)| {
                (
                    ordinal,
                    known.facts.choice.chosen.letter.dead_letter_id,
                    &outcomes[index],
                )
            };
            let done: Vec<(i32, Uuid, &Outcome)> = portion.iter().map(of).collect();
            if records_at_once {
                operations::record_done(tx, &done).await?;
            }

            let letters: Vec<Uuid> = done.iter().map(|(_, letter, _)| *letter).collect();
            replay::settle(tx, &letters).await?;
            if records_at_once && tx.chunk().is_some() {
                // A bulk run never shows these values, and they are already recorded.
                portion
                    .iter()
                    .for_each(|&(.., index)| outcomes[index].after = Value::Null);
            }
        }

        Ok(outcomes)
    }
}

/// The earlier state of everything that a replay changes besides the rows and their dead letters.
#[derive(Default)]
struct RelatedRows {
    /// Dead letters that were given up.
    superseded: BTreeMap<Uuid, Value>,
    /// Observation counts, by message.
    observed: BTreeMap<Uuid, Observed>,
}

impl RelatedRows {
    fn after(&self, item: &Item) -> Value {
        let mut after = item.after(&self.superseded);
        if let Some(observed) = self
            .observed
            .get(&item.facts.choice.chosen.letter.source_id)
        {
            after["observations"] = observed.recorded();
        }
        after
    }
}

impl Replaying {
    async fn recover(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        replays: &[Replayed],
    ) -> Result<()> {
        let partitions = match self.partitions.get() {
            Some(known) => known,
            None => recovery::partitions(tx).await?,
        };
        self.partitions.set(Some(partitions));
        recovery::recover(tx, table, replays, partitions).await
    }

    /// Updates observation counts as the service's recovery would, supersedes other dead letters so
    /// that nothing runs twice, and wakes the workers.
    async fn follow_up(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        members: &[&Item],
        related: &mut RelatedRows,
    ) -> Result<Notified> {
        // If the service's own function puts the messages back, it also updates their observation
        // counts.
        let counts =
            !tx.capabilities().recovery().follows_message || self.options.reset_observations;
        if table == WorkTable::Inbox && counts {
            let messages: Vec<Uuid> = members.iter().map(|item| message(item)).collect();
            related
                .observed
                .extend(replay::observe(tx, &messages, self.options.reset_observations).await?);
        }

        let mut given_up = Vec::new();
        let mut replayed = Vec::new();
        for choice in members.iter().map(|item| &item.facts.choice) {
            for other in &choice.others {
                given_up.push(other.letter.dead_letter_id);
                replayed.push(choice.chosen.letter.dead_letter_id);
            }
        }

        related
            .superseded
            .extend(replay::supersede(tx, &given_up, &replayed).await?);
        let streams: Vec<Option<Uuid>> = members.iter().map(|item| item.facts.stream_id).collect();
        wakeups::work(tx, table, &streams).await
    }
}

pub(super) fn replayed(item: &Item) -> Replayed {
    let letter = &item.facts.choice.chosen.letter;
    let details = &item.facts.details;
    Replayed {
        dead_letter_id: letter.dead_letter_id,
        message_id: letter.source_id,
        placed_at: item.facts.place.at(),
        position: item.facts.position,
        image: details
            .before
            .map(|before| (before.operation_id, before.ordinal)),
        inferred: item.inferred(),
    }
}

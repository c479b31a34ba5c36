//! Counts the stuck sagas and failed compensations of one service, for the checks that share them.

use std::collections::{BTreeMap, BTreeSet};

use crate::base::amount::Amount;
use crate::base::instant::Instant;
use crate::domain::alert::MAX_TRACKED_NAMES;
use crate::domain::saga::money::format_money;
use crate::domain::saga::{Saga, SagaDefinition, SagaKey, SagaStatus};
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::repairs;
use crate::store::service::sagas::{self, messages};

/// How many stuck sagas of one kind are searched for held messages. Any others stay urgent.
const MAX_SEARCHED_SAGAS: usize = 1_000;

#[derive(Debug, Default)]
pub struct SagaCounts {
    /// The number of saga definitions.
    pub definition_count: usize,
    /// The sagas whose compensation failed, each with its amount and currency if it has both.
    pub failed_compensations: BTreeMap<SagaKey, Option<(Amount, String)>>,
    /// How many failed compensations appear as such in `saga list`. The others are known only from
    /// their repair record.
    pub listed_count: usize,
    /// How many sagas meet one of their definition's criteria for being stuck.
    pub stuck_count: i64,
    /// How many of those are also among the failed compensations.
    pub stuck_and_failed_count: i64,
    /// The stuck sagas that wait for a message on hold. Screens for people list them as postponed,
    /// but they always count, because a customer is waiting.
    pub postponed: BTreeSet<SagaKey>,
    /// The first of the stuck sagas, if the counts are for people.
    pub stuck: BTreeSet<SagaKey>,
    /// The newest of the stuck sagas that keep changing, by their start, each with its money if that
    /// is known.
    pub endless: BTreeMap<(Option<Instant>, SagaKey), Option<String>>,
    /// One error message for each kind that could not be read.
    pub read_errors: Vec<String>,
}

impl SagaCounts {
    pub async fn fetch(
        tx: &mut ReadTx<'_>,
        definitions: &[SagaDefinition],
        finds_postponed: bool,
    ) -> Result<Self> {
        let mut counts = Self {
            definition_count: definitions.len(),
            ..Self::default()
        };
        for definition in definitions {
            let waiting_ids = counts.add(tx, definition).await?;
            if finds_postponed {
                let keys = waiting_ids
                    .iter()
                    .map(|id| (definition.name.clone(), id.clone()));
                counts.stuck.extend(keys);
            }
            if finds_postponed && let Some(rule) = &definition.messages {
                let held = messages::find_with_holds(tx, rule, waiting_ids).await?;
                let keys = held.into_iter().map(|id| (definition.name.clone(), id));
                counts.postponed.extend(keys);
            }
        }
        Ok(counts)
    }

    /// The sagas that screens for people report as stuck, or as a failed compensation.
    pub fn reported(&self) -> BTreeSet<SagaKey> {
        let failed = self.failed_compensations.keys();
        self.stuck.iter().chain(failed).cloned().collect()
    }

    /// How many stuck sagas are neither postponed nor among the failed compensations.
    pub fn other_stuck_count(&self) -> i64 {
        self.stuck_count - self.stuck_and_failed_count - self.only_postponed().count() as i64
    }

    /// The stuck sagas that are only postponed. A failed compensation stays a problem.
    pub fn only_postponed(&self) -> impl Iterator<Item = &SagaKey> {
        let postponed = self.postponed.iter();
        postponed.filter(|key| !self.failed_compensations.contains_key(key))
    }

    fn add_endless(&mut self, kind: &str, saga: &Saga) {
        let key = (kind.to_owned(), saga.saga_id.clone());
        let money = saga
            .amount
            .map(|it| format_money(it, saga.currency.as_deref()));
        self.endless.insert((saga.started_at, key), money);
        if self.endless.len() > MAX_TRACKED_NAMES {
            self.endless.pop_first();
        }
    }

    /// Counts the sagas of one kind, and returns the ids of those that may be waiting for a
    /// message.
    async fn add(
        &mut self,
        tx: &mut ReadTx<'_>,
        definition: &SagaDefinition,
    ) -> Result<Vec<String>> {
        let now = tx.now();
        let name = &definition.name;

        // The repairs come first, so that the scan can pick up the amounts of their sagas.
        let failed_repairs = repairs::find_failed_compensations(tx, name).await?;

        let mut waiting_ids = Vec::new();
        let scan = sagas::for_each_in_savepoint(tx, definition, |saga| {
            let is_listed = definition.status(&saga) == SagaStatus::CompensationFailed;
            let has_failed_repair = failed_repairs.contains(&saga.saga_id);
            let has_failed = is_listed || has_failed_repair;
            if has_failed {
                let key = (name.clone(), saga.saga_id.clone());
                let money = saga.amount.zip(saga.currency.clone());
                let is_new = self.failed_compensations.insert(key, money).is_none();
                self.listed_count += usize::from(is_new && is_listed);
            }

            if let Some(judgement) = definition.judge(&saga, now)
                && !judgement.reasons.is_empty()
            {
                self.stuck_count += 1;
                self.stuck_and_failed_count += i64::from(has_failed);
                if judgement.is_endless && !has_failed {
                    self.add_endless(name, &saga);
                }
                if !has_failed_repair && waiting_ids.len() < MAX_SEARCHED_SAGAS {
                    waiting_ids.push(saga.saga_id);
                }
            }
        });
        if let Err(error) = scan.await? {
            self.read_errors.push(error.message_with_causes());
        }

        for id in failed_repairs {
            self.failed_compensations
                .entry((name.clone(), id))
                .or_default();
        }
        Ok(waiting_ids)
    }
}

//! What `overview`, `watch` and `metrics` say of a service. They look with the checks of `check`, so that none of the four
//! says something else than the others; a part that cannot be read leaves the others standing.

use super::check::{Finding, How, Once, Round, everything};
use super::needs::unknown;
use super::overview::Transient;
use crate::domain::diagnosis::{Cause, Circumstances, Survey, cause};
use crate::domain::tables::WorkTable;
use crate::domain::tools::instant::Instant;
use crate::domain::work_row::WorkState;
use crate::error::{Error, ExitStatus, Result};
use crate::store::service::dead_letter_totals::DeadLetterTotals;
use crate::store::service::overview::{States, WorkCounts};
use crate::store::service::streams::{Blocked, Surveyed};
use crate::store::{Decoded, ReadTx, Store};

/// One service as it stands.
pub(super) struct Vitals {
    /// The service.
    pub service: String,
    /// The server's clock as it was looked at.
    pub now: Instant,
    /// How each check stands.
    pub findings: Vec<Finding>,
    /// The work rows by state.
    pub states: Option<States>,
    /// The instances and what else surrounds all rows.
    pub around: Option<Circumstances>,
    /// The streams that wait or are stuck.
    pub streams: Option<Surveyed>,
    /// The dead letters; `None` also where the service keeps none.
    pub dead_letters: Option<DeadLetterTotals>,
    /// Those of them whose error is transient, where they were judged one by one.
    pub transient: Option<Transient>,
    /// What parts of these, and of what was asked besides, ran into.
    pub troubles: Vec<Error>,
}

impl Vitals {
    /// Looks at each service of the scope.
    ///
    /// # Errors
    /// What keeps it from seeing anything at all.
    pub async fn look(store: &mut Store, how: &How) -> Result<Vec<Self>> {
        everything(store, how).await?.into_iter().map(Self::of).collect()
    }

    fn of(round: Round) -> Result<Self> {
        let sight = &round.sight;
        let mut troubles = Vec::new();
        let states = part(&sight.states, &mut troubles);
        let mut around = part(&sight.around, &mut troubles);
        let streams = part(&sight.streams, &mut troubles);
        if let (Some(around), Some(streams)) = (&mut around, &streams) {
            around.grouped.clone_from(&streams.grouped);
        }
        let dead_letters = match sight.dead_letters.get() {
            // A service that keeps none misses nothing.
            Err(error) if error.status() == ExitStatus::Schema => None,
            _ => part(&sight.dead_letters, &mut troubles),
        };
        let nothing = states.is_none() && around.is_none() && dead_letters.is_none();
        if nothing && !troubles.is_empty() {
            return Err(troubles.swap_remove(0));
        }
        let Round { service, now, findings, .. } = round;
        let mut vitals =
            Self { service, now, findings, states, around, streams, dead_letters, transient: None, troubles };
        vitals.say_what_the_oldest_wait_for();
        Ok(vitals)
    }

    /// The check sees how long they have waited, and not what for.
    fn say_what_the_oldest_wait_for(&mut self) {
        let oldest =
            WorkTable::ALL.into_iter().filter_map(|table| Some((self.oldest_waiting(table)?, table)));
        let (Some((since, table)), Some(around)) = (oldest.min(), &self.around) else { return };
        let is_behind = |lane: &Blocked| {
            lane.place.1 == table.wh_name() && lane.oldest_follower_at.is_some_and(|first| first == since)
        };
        let live = around.instances.iter().filter(|instance| instance.live).count();
        let why = match live {
            0 => "no instance is alive".to_owned(),
            _ if self.lanes().iter().any(is_behind) => {
                "another message of their stream is in the way".to_owned()
            }
            1 => "the only instance has not taken them".to_owned(),
            live => format!("{live} instances are alive and have not taken them"),
        };
        let needs = self.findings.iter_mut().filter(|finding| finding.name == "oldest");
        needs
            .filter_map(|finding| finding.need.as_mut())
            .for_each(|need| need.text.push_str(&format!(": {why}")));
    }

    /// Asks something more of this service; `None` where that cannot be read.
    pub async fn ask<T>(
        &mut self,
        store: &mut Store,
        question: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
    ) -> Option<T> {
        let answer = store.read_of(&self.service, question).await;
        answer.map_err(|error| self.troubles.push(error)).ok()
    }

    /// Whether all was seen that may need somebody, so that nothing found means nothing to do.
    pub fn is_whole(&self) -> bool {
        let seen = self.states.is_some() && self.around.is_some() && self.streams.is_some();
        seen && unknown(&self.findings).next().is_none()
    }

    /// The rows of a table, by state; `None` where they could not be read.
    pub fn table(&self, table: WorkTable) -> Option<WorkCounts> {
        self.states.as_ref()?.get(&table).copied()
    }

    /// How many rows of a table are in a state.
    pub fn rows(&self, table: WorkTable, state: WorkState) -> Option<i64> {
        Some(self.table(table)?.rows(state))
    }

    /// How many rows of a table fail again and again.
    pub fn poison(&self, table: WorkTable) -> Option<i64> {
        Some(self.table(table)?.poison)
    }

    /// When the oldest row of a table was stored that could run.
    pub fn oldest_waiting(&self, table: WorkTable) -> Option<Instant> {
        self.table(table)?.oldest_waiting
    }

    /// The streams of all tables that wait or are stuck.
    pub fn survey(&self) -> Option<Survey> {
        Some(self.streams.as_ref()?.survey())
    }

    /// Those of them whose head was stored first.
    pub fn lanes(&self) -> &[Blocked] {
        self.streams.as_ref().map_or(&[], |streams| &streams.lanes)
    }

    /// Why a head does not move; `None` where it cannot be read.
    pub fn cause(&self, lane: &Blocked) -> Option<Cause> {
        match (&lane.head, &self.around) {
            (Decoded::Read(head), Some(around)) => Some(cause(head, around)),
            _ => None,
        }
    }

    /// Instances that are alive, and registered ones that are not.
    pub fn instances(&self) -> Option<(i64, i64)> {
        let instances = &self.around.as_ref()?.instances;
        let live = instances.iter().filter(|instance| instance.live).count();
        let count = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
        Some((count(live), count(instances.len() - live)))
    }

    /// The exit code of a report on these services: that of what a part of it ran into.
    pub fn status<'v>(services: impl IntoIterator<Item = &'v Self>) -> ExitStatus {
        services
            .into_iter()
            .flat_map(|service| &service.troubles)
            .next()
            .map_or(ExitStatus::Ok, Error::status)
    }
}

/// A part, if it was seen; else what it ran into is a trouble.
fn part<T: Clone>(seen: &Once<T>, troubles: &mut Vec<Error>) -> Option<T> {
    seen.get().cloned().map_err(|error| troubles.push(error)).ok()
}

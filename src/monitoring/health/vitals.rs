//! The state of a service as `overview`, `watch` and `metrics` report it.
//!
//! The data comes from the same checks as in `check`, so all four commands agree. If some of it is
//! unreadable, the rest is still reported.

use super::attention::unknown_results;
use super::checks::{CheckName, InvariantGaps};
use crate::base::instant::Instant;
use crate::domain::claim_window::BusyCause;
use crate::domain::dead_letter_status::DeadLetterTotals;
use crate::domain::diagnosis::HealthTopic;
use crate::domain::diagnosis::{
    ClaimObstacle, LaneSurvey, ServiceCircumstances, WaitCause, diagnose_row,
};
use crate::domain::row_wait::is_late;
use crate::domain::saga::SagaKey;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::error::{Error, ExitStatus, Result};
use crate::monitoring::health::{
    CacheEntry, CheckOptions, CheckResult, CheckRound, run_all_checks,
};
use crate::session::context::Context;
use crate::store::service::dead_letters::totals::DeadLetterVitals;
use crate::store::service::health::table_locks::TableLock;
use crate::store::service::partial_reads::TablePart;
use crate::store::service::schema::audit_log::AuditSchema;
use crate::store::service::streams::{BlockedLaneHead, BlockedLanes};
use crate::store::service::work_rows::overview::{self, WorkCounts, WorkCountsByTable};
use crate::store::{DecodedRow, ReadTx, Store};

pub struct ServiceVitals {
    pub service: String,
    /// The server's time when the checks began.
    pub now: Instant,
    pub check_results: Vec<CheckResult>,
    /// The large tables of which only a part was read. Their counts are lower bounds.
    pub partial_tables: Vec<TablePart>,
    pub work_counts: Option<WorkCountsByTable>,
    pub circumstances: Option<ServiceCircumstances>,
    pub streams: Option<BlockedLanes>,
    /// The dead-letter totals, or `None` if they are unreadable or the service keeps none.
    pub dead_letters: Option<DeadLetterVitals>,
    /// The other services whose dead letters those totals include.
    pub shares_dead_letters_with: Vec<String>,
    pub audit_schema: AuditSchema,
    pub invariant_gaps: InvariantGaps,
    pub busy_cause: Option<BusyCause>,
    /// The topics for which only some rows were searched, without a result.
    pub partly_checked: Vec<HealthTopic>,
    /// The stuck sagas that wait for a message on hold.
    pub postponed_sagas: Vec<SagaKey>,
    /// The tables that other sessions have locked. They are looked up only after a lock timeout.
    pub table_locks: Vec<TableLock>,
    /// The errors for the data that could not be read, including those of [`Self::try_read`].
    pub errors: Vec<Error>,
}

/// A blocked lane with the reason why its head is waiting.
pub struct DiagnosedLane {
    pub lane: BlockedLaneHead,
    /// `None` if the head cannot be read. The lane's position is known even then.
    pub cause: Option<WaitCause>,
}

/// Why the oldest message that is due hasn't run.
#[derive(Clone, Copy)]
enum DelayCause {
    /// No instance claims anything, for this reason.
    Standstill(&'static str),
    /// An earlier message of its stream is in the way.
    Blocker {
        is_stuck: bool,
    },
    NoStream,
    Lock,
    /// An instance holds it.
    Unfinished,
    Overload,
}

const DEMO_WORK: &str = "demo work";

/// How many blocked streams are fetched, so that the followers of the stuck ones can be counted.
const MAX_FETCHED_STREAMS: i64 = 25;

impl ServiceVitals {
    /// Returns the options that all human-readable reports share, so that they agree.
    pub fn check_options(context: &Context<'_>, min_attempts: Option<i32>) -> CheckOptions {
        CheckOptions {
            max_streams: MAX_FETCHED_STREAMS,
            count_followers: true,
            is_human_readable: true,
            ..CheckOptions::new(context, min_attempts)
        }
    }

    /// Reads each service in scope. Fails only if nothing at all can be read of a service.
    pub async fn fetch(store: &mut Store, options: &CheckOptions) -> Result<Vec<Self>> {
        let mut services = Vec::new();
        for round in run_all_checks(store, options).await? {
            let mut table_locks = Vec::new();
            if round.results.iter().any(CheckResult::has_waited_for_lock) {
                // The checks have their own errors to report.
                table_locks = store
                    .find_table_locks(&round.service)
                    .await
                    .unwrap_or_default();
            }
            services.push(Self::from_round(round, table_locks)?);
        }
        Ok(services)
    }

    fn from_round(round: CheckRound, table_locks: Vec<TableLock>) -> Result<Self> {
        let cache = &round.cache;
        let mut errors = Vec::new();
        let states = value_or_record_error(&cache.states, &mut errors);
        let mut circumstances = value_or_record_error(&cache.circumstances, &mut errors);
        let streams = value_or_record_error(&cache.streams, &mut errors);
        if let (Some(circumstances), Some(streams)) = (&mut circumstances, &streams) {
            circumstances
                .overdue_for_grouping
                .clone_from(&streams.overdue_for_grouping);
        }

        let dead_letters = value_or_record_error(&cache.dead_letters, &mut errors);
        let is_empty = states.is_none() && circumstances.is_none() && dead_letters.is_none();
        if is_empty && !errors.is_empty() && table_locks.is_empty() {
            return Err(errors.swap_remove(0));
        }

        let is_demo = cache.options.is_demo;
        let mut vitals = Self {
            service: round.service,
            shares_dead_letters_with: round.shares_dead_letters_with,
            audit_schema: round.audit_schema,
            now: round.now,
            check_results: round.results,
            postponed_sagas: round.cache.postponed_sagas(),
            table_locks,
            invariant_gaps: round.cache.invariant_gaps,
            busy_cause: round.cache.busy_cause,
            partly_checked: round.cache.partly_checked,
            partial_tables: round.cache.partial_tables,
            work_counts: states,
            circumstances,
            streams,
            dead_letters,
            errors,
        };
        vitals.explain_oldest_wait(is_demo);
        Ok(vitals)
    }

    /// Adds the cause to the result of the `oldest` check, which only measures the wait.
    fn explain_oldest_wait(&mut self, is_demo: bool) {
        let Some(cause) = self.oldest_wait_cause() else {
            return;
        };
        let mut results = self.check_results.iter_mut();
        let Some(advice) = results
            .find(|result| result.name == CheckName::Oldest)
            .and_then(|result| result.advice.as_mut())
            .filter(|advice| !advice.is_explained)
        else {
            return;
        };

        let cause = match cause {
            DelayCause::Standstill(reason) => reason,
            DelayCause::Overload
            | DelayCause::Unfinished
            | DelayCause::Blocker { is_stuck: false }
                if is_demo =>
            {
                DEMO_WORK.clone_into(&mut advice.command);
                advice.short_command = None;
                // Repairing a saga first would cancel the messages that are about to finish it.
                advice.ranks_with = Some(CheckName::DeadLetters);
                "the demo's service runs only when you tell it to"
            }
            DelayCause::Blocker { .. } => "they are blocked by another message in their stream",
            DelayCause::NoStream => "they have no stream, so they may never run",
            DelayCause::Lock => "they wait for a lock",
            DelayCause::Unfinished => "an instance has claimed them, but hasn't finished them",
            DelayCause::Overload => "the instances are not keeping up",
        };
        advice.cause = Some(cause.to_owned());
    }

    fn oldest_wait_cause(&self) -> Option<DelayCause> {
        let (waiting_since, table) = WorkTable::ALL
            .into_iter()
            .filter_map(|table| Some((self.oldest_due(table)?, table)))
            .min()?;
        let circumstances = self.circumstances.as_ref()?;

        let are_instances_unknown =
            !circumstances.has_live_instance() && self.standby_result().is_some();
        if are_instances_unknown {
            return None;
        }
        if let Some(standstill) = circumstances.standstill_reason() {
            return Some(DelayCause::Standstill(standstill));
        }
        if circumstances.are_all_probably_dead() {
            return Some(DelayCause::Standstill("probably no instance is running"));
        }

        let blocks_oldest = |lane: &&BlockedLaneHead| {
            // A head that was left behind counts as waiting itself.
            let since = match self.diagnose_lane(lane) {
                Some(WaitCause::SetAside(_)) => Some(lane.position.since),
                _ => lane.followers_wait_since,
            };
            lane.position.table == table.wh_name() && since == Some(waiting_since)
        };
        let is_oldest_with = |cause: WaitCause| {
            let mut oldest = self
                .lanes()
                .iter()
                .filter(|it| it.position.since == waiting_since);
            oldest.any(|lane| self.diagnose_lane(lane).as_ref() == Some(&cause))
        };
        // Its blocker may be among the lanes that weren't fetched.
        let has_other_lanes = self
            .survey()
            .is_some_and(|it| it.total > MAX_FETCHED_STREAMS);

        if is_oldest_with(WaitCause::AwaitsLock) {
            Some(DelayCause::Lock)
        } else if let Some(lane) = self.lanes().iter().find(blocks_oldest) {
            let is_stuck = self
                .diagnose_lane(lane)
                .is_none_or(|cause| cause.is_stalled());
            Some(DelayCause::Blocker { is_stuck })
        } else if is_oldest_with(WaitCause::Obstructed(ClaimObstacle::NoStream)) {
            Some(DelayCause::NoStream)
        } else if self.partial_tables.contains(&TablePart::Outbox)
            || self.has_crowded_queue()
            || has_other_lanes
        {
            None
        } else if self.is_holding_everything(table) {
            Some(DelayCause::Unfinished)
        } else {
            Some(DelayCause::Overload)
        }
    }

    /// Whether no late message of this table is waiting for a claim.
    fn is_holding_everything(&self, table: WorkTable) -> bool {
        self.oldest_waiting(table)
            .is_none_or(|since| !is_late(since, self.now))
    }

    fn has_crowded_queue(&self) -> bool {
        let mut results = self.check_results.iter();
        results.any(|result| result.name == CheckName::StoppedQueue)
    }

    /// Runs another query on this service. On failure, records the error and returns `None`.
    pub async fn try_read<T>(
        &mut self,
        store: &mut Store,
        query: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
    ) -> Option<T> {
        let result = store.read_service(&self.service, query).await;
        result.map_err(|error| self.errors.push(error)).ok()
    }

    /// The tables that have rows which no index finds, or `None` if not all rows were counted.
    pub fn tables_with_hidden_rows(&self) -> Option<Vec<WorkTable>> {
        if self.partial_tables.contains(&TablePart::Outbox) {
            return None;
        }
        self.work_counts
            .as_ref()
            .map(overview::tables_with_hidden_rows)
    }

    /// Whether a complete search found no stream that needs an operator.
    pub fn has_no_stuck_streams(&self) -> bool {
        self.streams.as_ref().is_some_and(|streams| {
            let survey = streams.survey();
            survey.stalled == 0 && !survey.is_incomplete
        })
    }

    /// Whether everything was checked, so that a report without problems can be trusted.
    pub fn is_complete(&self) -> bool {
        self.is_loaded() && unknown_results(&self.check_results).next().is_none()
    }

    /// Whether the queues could be read.
    pub fn is_loaded(&self) -> bool {
        self.work_counts.is_some() && self.circumstances.is_some() && self.streams.is_some()
    }

    /// A table's row counts by state, or `None` if they could not be read.
    pub fn table_counts(&self, table: WorkTable) -> Option<WorkCounts> {
        self.work_counts.as_ref()?.get(&table).copied()
    }

    pub fn row_count(&self, table: WorkTable, state: WorkState) -> Option<i64> {
        Some(self.table_counts(table)?.count_in(state))
    }

    /// A table's part of the backlog, which the `backlog` check counts.
    pub fn table_backlog(&self, table: WorkTable) -> Option<i64> {
        Some(self.table_counts(table)?.backlog())
    }

    /// The messages that have yet to run, or `None` if they could not be counted.
    pub fn backlog(&self) -> Option<i64> {
        let tables = WorkTable::ALL.into_iter();
        tables.map(|table| self.table_backlog(table)).sum()
    }

    /// The dead letters as `dlq list` counts them, if all of them were read.
    pub fn dead_letter_states(&self) -> Option<DeadLetterTotals> {
        if self.partial_tables.contains(&TablePart::DeadLetters) {
            return None;
        }

        Some(self.dead_letters.as_ref()?.totals())
    }

    /// When the table's oldest claimable row was stored.
    pub fn oldest_waiting(&self, table: WorkTable) -> Option<Instant> {
        self.table_counts(table)?.oldest_waiting
    }

    /// Since when the table's oldest unprocessed row has been due.
    pub fn oldest_due(&self, table: WorkTable) -> Option<Instant> {
        self.table_counts(table)?.oldest_due()
    }

    /// The counts of blocked and stuck streams across all tables.
    pub fn survey(&self) -> Option<LaneSurvey> {
        Some(self.streams.as_ref()?.survey())
    }

    /// The blocked lanes with the oldest heads.
    pub fn lanes(&self) -> &[BlockedLaneHead] {
        self.streams.as_ref().map_or(&[], |streams| &streams.lanes)
    }

    /// Diagnoses why a lane's head is waiting. Returns `None` if the head cannot be read.
    pub fn diagnose_lane(&self, lane: &BlockedLaneHead) -> Option<WaitCause> {
        match (&lane.head, &self.circumstances) {
            (DecodedRow::Read(head), Some(circumstances)) => {
                Some(diagnose_row(head, circumstances))
            }
            _ => None,
        }
    }

    pub fn diagnosed_lanes(&self) -> impl Iterator<Item = DiagnosedLane> {
        self.lanes().iter().map(|lane| DiagnosedLane {
            lane: lane.clone(),
            cause: self.diagnose_lane(lane),
        })
    }

    pub fn last_heartbeat_at(&self) -> Option<Instant> {
        self.circumstances
            .as_ref()?
            .instances
            .iter()
            .map(|instance| instance.last_heartbeat_at)
            .max()
    }

    /// The result of the `standby` check, or `None` on a primary.
    pub fn standby_result(&self) -> Option<&CheckResult> {
        self.check_results
            .iter()
            .find(|result| result.name == CheckName::Standby)
    }

    /// Counts the registered instances as `(live, gone)`. Returns `None` if that is unknown, as on
    /// a standby, which can't tell whether a silent instance is gone.
    pub fn instance_counts(&self) -> Option<(i64, i64)> {
        let instances = &self.circumstances.as_ref()?.instances;
        let live = instances.iter().filter(|instance| instance.live).count();
        let count = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
        let gone = instances.len() - live;
        (gone == 0 || self.standby_result().is_none()).then(|| (count(live), count(gone)))
    }

    /// Counts the live instances that have neither their lock nor a connection.
    pub fn count_probably_dead(&self) -> i64 {
        let circumstances = self.circumstances.as_ref();
        circumstances.map_or(0, |it| it.count_probably_dead()) as i64
    }

    /// The exit code of the first error in any of these services, or success.
    pub fn exit_status<'v>(services: impl IntoIterator<Item = &'v Self>) -> ExitStatus {
        services
            .into_iter()
            .flat_map(|service| &service.errors)
            .next()
            .map_or(ExitStatus::Ok, Error::status)
    }
}

/// Returns a cached value, or adds its error to `errors`.
fn value_or_record_error<T: Clone>(cached: &CacheEntry<T>, errors: &mut Vec<Error>) -> Option<T> {
    match cached.get() {
        Ok(value) => Some(value.clone()),
        Err(error) => {
            errors.push(error);
            None
        }
    }
}

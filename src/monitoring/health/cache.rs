//! Data that several checks share, fetched at most once per service.

use std::mem;
use std::time::Duration;

use super::checks::InvariantGaps;
use super::saga_counts::SagaCounts;
use crate::domain::attempt_limit::{AttemptLimits, PoisonThreshold};
use crate::domain::claim_window::BusyCause;
use crate::domain::diagnosis::HealthTopic;
use crate::domain::diagnosis::{BrokerOutage, ServiceCircumstances};
use crate::domain::invariant::Invariant;
use crate::domain::postponement::Operator;
use crate::domain::redact::Redactor;
use crate::domain::row_wait::is_late;
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::SagaKey;
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::totals::{self, DeadLetterVitals};
use crate::store::service::partial_reads::TablePart;
use crate::store::service::streams::{self, BlockedFilter, BlockedLanes, delays};
use crate::store::service::work_rows::overview::{self, WorkCountsByTable};

#[derive(Clone, Debug)]
pub struct CheckOptions {
    /// The limits that the profile states.
    pub attempt_limits: AttemptLimits,
    pub poison_threshold: PoisonThreshold,
    /// Counts only dead letters that are at most this old.
    pub new_within: Option<Duration>,
    /// Whether the checks were requested by name.
    pub requested_by_name: bool,
    /// Whether the results are for a human-readable report, rather than for a monitoring system.
    pub is_human_readable: bool,
    /// Whether this is a run of `check`, which alerts on more than `metrics` exports.
    pub is_check_command: bool,
    /// Whether the output is a screen or a document, and not fields for scripts.
    pub shows_prose: bool,
    /// Whether the results may be posted.
    pub is_posted: bool,
    /// Whether a quoted error keeps its values. Those that may reach an alert or a report don't.
    pub shows_error_values: bool,
    /// Whether this is the demo, whose messages run only during `demo work`.
    pub is_demo: bool,
    /// Whether to end the acknowledgements of problems that have cleared. This is the only write.
    pub ends_acknowledgements: bool,
    /// Whether to look for the library's sagas.
    pub include_library_sagas: bool,
    /// How many blocked streams to fetch individually.
    pub max_streams: i64,
    /// Whether to count the followers of blocked streams even without a suitable index.
    pub count_followers: bool,
    /// Whether to count dead letters per hour.
    pub dead_letters_by_hour: bool,
    /// The person or job that runs the checks.
    pub reader: Operator,
    /// Hides the secrets in the errors that a check quotes.
    pub redactor: Redactor,
    /// The configured sagas, or the error from loading them.
    pub saga_definitions: CacheEntry<Vec<SagaDefinition>>,
    /// The invariants, or the error from loading them.
    pub invariants: CacheEntry<Vec<Invariant>>,
}

impl CheckOptions {
    /// Creates the default options, with sagas and invariants from the settings.
    pub fn new(context: &Context<'_>, min_attempts: Option<i32>) -> Self {
        let attempt_limits = context.settings.max_attempts.value;
        let sagas = context
            .settings
            .sagas
            .require("which sagas exist")
            .map(|sagas| sagas.value.clone());

        Self {
            attempt_limits,
            poison_threshold: attempt_limits.poison_threshold(min_attempts),
            new_within: None,
            requested_by_name: false,
            is_human_readable: false,
            is_check_command: false,
            shows_prose: context.console.layout().shows_prose(),
            is_posted: false,
            shows_error_values: false,
            is_demo: context.settings.is_demo(),
            ends_acknowledgements: false,
            include_library_sagas: context.settings.library_sagas.value,
            max_streams: 1,
            count_followers: false,
            dead_letters_by_hour: false,
            reader: context.reader(),
            redactor: context.settings.redactor(),
            saga_definitions: CacheEntry::from(sagas),
            invariants: CacheEntry::from(context.invariants()),
        }
    }
}

/// The data fetched so far for one service.
#[derive(Debug)]
pub struct ServiceCache {
    pub options: CheckOptions,
    /// The large tables of which only a part was read.
    pub partial_tables: Vec<TablePart>,
    /// What the `invariants` check found to be unchecked, even if it is not reported.
    pub invariant_gaps: InvariantGaps,
    /// The blocked messages that keep the service busy, if the `stopped-queue` check found any.
    pub busy_cause: Option<BusyCause>,
    /// The topics for which only some rows were searched, without a result.
    pub partly_checked: Vec<HealthTopic>,
    has_looked_for_outage: bool,
    sagas: CacheEntry<SagaCounts>,
    pub states: CacheEntry<WorkCountsByTable>,
    pub circumstances: CacheEntry<ServiceCircumstances>,
    pub streams: CacheEntry<BlockedLanes>,
    pub dead_letters: CacheEntry<DeadLetterVitals>,
}

impl ServiceCache {
    pub fn new(options: CheckOptions) -> Self {
        Self {
            options,
            partial_tables: Vec::new(),
            invariant_gaps: InvariantGaps::default(),
            busy_cause: None,
            partly_checked: Vec::new(),
            has_looked_for_outage: false,
            sagas: CacheEntry::Empty,
            states: CacheEntry::Empty,
            circumstances: CacheEntry::Empty,
            streams: CacheEntry::Empty,
            dead_letters: CacheEntry::Empty,
        }
    }

    pub async fn sagas(&mut self, tx: &mut ReadTx<'_>) -> Result<&SagaCounts> {
        if let CacheEntry::Empty = self.sagas {
            self.sagas = CacheEntry::from(match self.options.saga_definitions.get() {
                Ok(definitions) => {
                    SagaCounts::fetch(tx, definitions, self.options.is_human_readable).await
                }
                Err(error) => Err(error),
            });
        }
        self.sagas.get()
    }

    /// Lists the sagas that wait for a message on hold, if a check has looked for them.
    pub fn postponed_sagas(&self) -> Vec<SagaKey> {
        let sagas = self.sagas.get().into_iter();
        sagas
            .flat_map(SagaCounts::only_postponed)
            .cloned()
            .collect()
    }

    pub fn invariants(&self) -> Result<&[Invariant]> {
        self.options.invariants.get().map(Vec::as_slice)
    }

    pub async fn states(&mut self, tx: &mut ReadTx<'_>) -> Result<&WorkCountsByTable> {
        if let CacheEntry::Empty = self.states {
            self.states =
                CacheEntry::from(overview::count_by_state(tx, self.options.poison_threshold).await);
        }
        self.states.get()
    }

    pub async fn circumstances(&mut self, tx: &mut ReadTx<'_>) -> Result<&ServiceCircumstances> {
        if let CacheEntry::Empty = self.circumstances {
            self.circumstances = CacheEntry::from(streams::fetch_circumstances(tx).await);
        }
        self.circumstances.get()
    }

    /// The evidence that the broker is down. There is none if that can't be read, because the
    /// messages are reported as late either way.
    pub async fn broker_outage(&mut self, tx: &mut ReadTx<'_>) -> Option<BrokerOutage> {
        let outbox = self.states(tx).await.ok()?.get(&WorkTable::Outbox)?;
        if !is_late(outbox.oldest_leased?, tx.now()) {
            return None;
        }

        self.circumstances(tx).await.ok()?;
        let CacheEntry::Loaded(circumstances) = &mut self.circumstances else {
            return None;
        };
        if !mem::replace(&mut self.has_looked_for_outage, true) {
            delays::look_for_outage(tx, circumstances).await.ok()?;
        }
        circumstances.broker_outage.clone()
    }

    pub async fn streams(&mut self, tx: &mut ReadTx<'_>) -> Result<&BlockedLanes> {
        if let CacheEntry::Empty = self.streams {
            self.streams = CacheEntry::from(self.fetch_blocked_lanes(tx).await);
        }
        self.streams.get()
    }

    async fn fetch_blocked_lanes(&mut self, tx: &mut ReadTx<'_>) -> Result<BlockedLanes> {
        // Reading a part of the outbox cannot show that the rest has no hidden rows, and counting
        // followers may scan all of it.
        let is_complete = !self.partial_tables.contains(&TablePart::Outbox);
        let tables_with_hidden_rows = overview::tables_with_hidden_rows(self.states(tx).await?);
        let filter = BlockedFilter {
            tables_with_unindexed_rows: is_complete.then_some(tables_with_hidden_rows),
            count_followers: self.options.count_followers && is_complete,
            ..BlockedFilter::default()
        };

        let limit = self.options.max_streams;
        let circumstances = self.circumstances(tx).await?;
        streams::find_blocked(tx, &filter, None, circumstances, limit).await
    }

    /// Returns the dead-letter totals.
    pub async fn dead_letters(&mut self, tx: &mut ReadTx<'_>) -> Result<&DeadLetterVitals> {
        if let CacheEntry::Empty = self.dead_letters {
            let options = &self.options;
            let totals = totals::count(tx, options.new_within, options.dead_letters_by_hour).await;
            self.dead_letters = CacheEntry::from(totals);
        }
        self.dead_letters.get()
    }
}

/// A cached result. Errors are cached too, so the next check does not repeat a query that timed
/// out.
#[derive(Clone, Debug)]
pub enum CacheEntry<T> {
    Empty,
    Loaded(T),
    Failed {
        status: ExitStatus,
        message: String,
        hints: Vec<String>,
    },
}

impl<T> From<Result<T>> for CacheEntry<T> {
    fn from(result: Result<T>) -> Self {
        match result {
            Ok(value) => Self::Loaded(value),
            Err(error) => Self::Failed {
                status: error.status(),
                message: error.message_with_causes(),
                hints: error.hints().to_vec(),
            },
        }
    }
}

impl<T> CacheEntry<T> {
    /// Returns the value, or a copy of the cached error.
    pub fn get(&self) -> Result<&T> {
        match self {
            Self::Loaded(value) => Ok(value),
            Self::Empty => Err(Error::bug("the data for a check was not loaded")),
            Self::Failed {
                status,
                message,
                hints,
            } => {
                let error = Error::new(*status, message);
                Err(hints.iter().fold(error, |error, hint| error.hint(hint)))
            }
        }
    }
}

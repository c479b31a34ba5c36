//! The tables, columns and functions that a service's schema has. Code adapts to these; the era is
//! only for display.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use crate::domain::attempt_limit::{AttemptLimit, AttemptLimits};
use crate::domain::backoff::RetryCounter;
use crate::domain::dead_letter::RecoveryRules;
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
pub use crate::store::postgres::catalog::Capabilities;
use crate::store::postgres::read::ReadTx;
use crate::store::service::read::PROBE;

/// The columns needed to requeue a row. Every era has them.
const REQUEUE_COLUMNS: [(&str, &[&str]); 3] = [
    (
        "wh_outbox",
        &[
            "message_id",
            "destination",
            "message_type",
            "event_data",
            "metadata",
            "scope",
            "stream_id",
            "attempts",
            "status",
            "created_at",
            "scheduled_for",
        ],
    ),
    (
        "wh_inbox",
        &[
            "message_id",
            "handler_name",
            "message_type",
            "event_data",
            "metadata",
            "scope",
            "stream_id",
            "received_at",
        ],
    ),
    (
        "wh_perspective_events",
        &[
            "event_work_id",
            "stream_id",
            "perspective_name",
            "event_id",
            "attempts",
            "status",
            "created_at",
        ],
    ),
];

/// Some of the columns that every version of these tables has, and that a hand-made one often lacks.
const CORE_COLUMNS: [(&str, &[&str]); 2] = [
    (
        "wh_outbox",
        &[
            "message_id",
            "stream_id",
            "status",
            "attempts",
            "error",
            "failure_reason",
            "scheduled_for",
            "instance_id",
            "lease_expiry",
            "partition_number",
        ],
    ),
    (
        "wh_dead_letters",
        &[
            "dead_letter_id",
            "source_table",
            "source_id",
            "envelope",
            "failure_reason",
            "dead_lettered_at",
            "recovery_status",
            "operator_disposition",
        ],
    ),
];

impl Capabilities {
    pub fn has_table(&self, table: &str) -> bool {
        assert_probed(table);
        self.tables.contains_key(table)
    }

    pub fn has_column(&self, table: &str, column: &str) -> bool {
        debug_assert!(
            has_probed_columns(table),
            "the probe does not ask for the columns of {table}"
        );
        self.tables
            .get(table)
            .is_some_and(|columns| columns.contains(column))
    }

    /// Whether a recently added table exists and this role may read it. Optional parts of a report
    /// check this, so that outdated grants do not fail the whole report.
    pub fn can_read(&self, table: &str) -> bool {
        self.has_table(table) && self.granted_objects.contains(table)
    }

    pub(in crate::store) fn columns(&self, table: &str) -> impl Iterator<Item = &str> {
        self.tables
            .get(table)
            .into_iter()
            .flatten()
            .map(String::as_str)
    }

    /// Whether the service has this function. The probe lists functions among the tables.
    pub fn has_function(&self, name: &str) -> bool {
        assert_probed(name);
        self.tables.contains_key(&format!("{name}()"))
    }

    /// The limits of attempts, unless the rows disprove them. A service without dead letters has none.
    pub fn attempt_limits(&self) -> AttemptLimits {
        if self.has_dead_letters() {
            self.configured_limits
        } else {
            AttemptLimits::uniform(AttemptLimit::Unlimited)
        }
    }

    /// The highest count with which the service is expected to put a row into a back-off.
    pub(in crate::store) fn last_expected_try(&self, table: WorkTable) -> i64 {
        let counts_failures = self.has_column("wh_perspective_events", "failures");
        let counter = match table {
            WorkTable::Perspective if counts_failures => RetryCounter::Failures,
            _ => RetryCounter::Attempts,
        };
        self.attempt_limits().of(table).last_expected_try(counter)
    }

    /// Whether the inbox keeps its work state in wh_inbox_state (facts §0, era D).
    pub fn has_split_inbox(&self) -> bool {
        self.has_table("wh_inbox_state")
    }

    /// Whether the bodies of events are in wh_event_body (facts §1.8).
    pub fn has_event_body_table(&self) -> bool {
        self.has_table("wh_event_body")
    }

    /// Whether the service claims as Whizbang 0.2350.0 and later do. The inbox got its priorities
    /// directly after those rules, and was split only later (facts §20.5).
    fn claims_by_stream(&self) -> bool {
        self.has_column("wh_inbox", "priority") || self.has_split_inbox()
    }

    /// Whether an outbox row waiting to be grouped blocks later rows of its stream (facts §6.16).
    pub fn grouped_rows_block(&self) -> bool {
        self.has_column("wh_outbox", "coalesce_group") && !self.claims_by_stream()
    }

    /// Whether an inbox row without a stream may never run (facts §4).
    pub fn skips_streamless_rows(&self) -> bool {
        self.claims_by_stream()
    }

    /// Whether a received event that is not stored yet holds back the later events of its stream
    /// (facts §4).
    ///
    /// No schema object identifies this behavior, so we infer it from era E's recovery, which was
    /// released shortly after it.
    pub fn has_inbox_chain(&self) -> bool {
        self.recovery_rules().follows_message
            && self.has_column("wh_inbox_state", "chain_emitted_at")
    }

    /// Whether the claims ignore a stream's owner that isn't live (facts §17.2). That change left
    /// no trace in the catalog, so we check for the function that the previous migration added.
    pub fn ignores_lapsed_owners(&self) -> bool {
        self.has_function("wh_instance_is_live")
    }

    /// Whether blocked rows can fill the window of this table's claim (facts §16.6). No object
    /// reliably shows that, so we check for the split inbox, which came within weeks of it.
    pub fn has_claim_window(&self, table: WorkTable) -> bool {
        table != WorkTable::Inbox && self.has_split_inbox()
    }

    /// Whether a change may set rows of this table aside: to keep them out of the claim's window,
    /// or to hold them behind a stopped outbox row of their store call.
    pub fn sets_aside(&self, table: WorkTable) -> bool {
        table == WorkTable::Outbox || self.has_claim_window(table)
    }

    /// Whether the outbox's worker stops a stream when one of its messages fails (facts §18.1).
    /// The probe lists the claim only if it has the argument that came with that.
    pub fn stops_stream_at_failure(&self) -> bool {
        self.has_function("claim_orphaned_outbox")
    }

    /// Whether an index covers all waiting outbox rows of a stream. The probe lists this index
    /// among the tables.
    pub fn has_outbox_stream_index(&self) -> bool {
        self.has_table("idx_outbox_stream_run")
    }

    /// Whether an index finds the dead letters of a message.
    pub fn has_dead_letter_source_index(&self) -> bool {
        self.has_table("wh_dead_letters_source_lookup_idx")
    }

    /// Whether a projection item counts as late by its event's version rather than its id
    /// (facts §1.5). That change left no trace in the catalog, so we check for positions, which the
    /// next migration added.
    pub fn orders_by_version(&self) -> bool {
        self.has_column("wh_outbox", "emission_position")
    }

    /// Whether the workers send, store and run the rows that they have leased together in the order
    /// of their ids, because those have no positions (facts §19.2, §20.3).
    pub fn sorts_by_id(&self) -> bool {
        !self.has_column("wh_outbox", "emission_position")
    }

    /// Whether a finished rewind leaves no times in its cursor (facts §20.4). The probe lists this
    /// trigger among the tables.
    pub fn clears_finished_rewinds(&self) -> bool {
        self.has_table("trg_wh_unflagged_cursor_names_no_trigger")
    }

    /// Whether dead letters exist at all (facts §0: era A has none).
    pub fn has_dead_letters(&self) -> bool {
        self.has_table("wh_dead_letters")
    }

    /// The schema that holds the dead letters: the service's, or in era B `public`, which services
    /// share.
    pub fn dead_letter_schema(&self) -> &str {
        if self.dead_letters_in_public {
            "public"
        } else {
            &self.service
        }
    }

    /// Whether the service's retries damage outbox messages, and the role can tell them from
    /// whizbang's replays.
    pub fn reveals_damaging_retries(&self) -> bool {
        self.has_damaging_retries() && !self.is_audit_log_hidden()
    }

    pub fn has_damaging_retries(&self) -> bool {
        self.has_dead_letters() && !self.recovery_rules().follows_message
    }

    /// The rules of the service's automatic recovery. We cannot inspect the sweep itself, but it
    /// changed when campaigns were added (facts §3.1), so we check for their table.
    pub fn recovery_rules(&self) -> RecoveryRules {
        RecoveryRules {
            sweep_keeps_held: self.has_table("wh_dlq_probe_campaigns"),
            follows_message: self.has_column("wh_outbox", "recovered_from_dead_letter_id"),
        }
    }

    /// The era's letter, for display only (facts §0).
    pub fn era(&self) -> &'static str {
        if !self.has_dead_letters() {
            "A"
        } else if self.has_column("wh_outbox", "emission_position") {
            "E+"
        } else if self.recovery_rules().follows_message {
            "E"
        } else if self.has_split_inbox() {
            "D"
        } else if self.dead_letters_in_public {
            "B"
        } else if self.has_column("wh_perspective_events", "failures")
            || self.has_column("wh_outbox", "priority")
            || self.claims_by_stream()
        {
            "C+"
        } else {
            "C"
        }
    }

    pub fn require_dead_letters(&self) -> Result<()> {
        if self.has_dead_letters() {
            return Ok(());
        }

        Err(Error::schema(format!(
            "service '{}' has no dead-letter table: wh_dead_letters was not found in its schema or \
             in public",
            self.service
        ))
        .hint(
            "upgrade the service's Whizbang library to 0.958.0 or later; until then, failing \
             rows are retried indefinitely",
        )
        .hint(format!(
            "run {} and {}, which work without dead letters",
            command!("poison list"),
            command!("stream blocked")
        )))
    }

    /// Fails if someone has created tables with the library's names by hand. Each command would
    /// otherwise report one missing column, and the next try another.
    ///
    /// Every version of the library registers its instances and stores events, so a schema with
    /// both tables may be that of a newer one.
    pub fn require_library_tables(&self) -> Result<()> {
        if self.has_table("wh_service_instances") && self.has_table("wh_event_store") {
            return Ok(());
        }

        let lacking = CORE_COLUMNS.iter().find_map(|(table, columns)| {
            let missing = columns.iter().filter(|it| !self.has_column(table, it));
            let missing = Vec::from_iter(missing.copied());
            (self.has_table(table) && !missing.is_empty()).then_some((table, missing))
        });
        let Some((table, missing)) = lacking else {
            return Ok(());
        };

        Err(Error::schema(format!(
            "the tables in schema '{}' aren't those of the Whizbang library: {table} lacks {}",
            self.service,
            missing.join(", ")
        ))
        .hint(format!(
            "to create the library's tables, run {} in an empty database",
            command!("migrate run --stand-alone")
        )))
    }

    /// Fails unless the work tables have the columns needed to requeue a row. Values are mapped by
    /// column name, so a renamed column would silently lose data.
    pub fn require_work_columns(&self) -> Result<()> {
        for (table, columns) in REQUEUE_COLUMNS {
            if let Some(column) = columns
                .iter()
                .find(|column| !self.has_column(table, column))
            {
                return Err(Error::schema(format!(
                    "{table} in service '{}' has no column {column}",
                    self.service
                ))
                .hint(format!(
                    "run {}; this version of whizbang doesn't know where that data is stored now",
                    command!("doctor")
                )));
            }
        }
        Ok(())
    }
}

impl ReadTx<'_> {
    /// Whether an optional check can read `table`. If the table exists but the role has no grant
    /// for it, the check is noted as skipped, and the command ends with one warning.
    pub fn can_check(&self, table: &str) -> bool {
        self.capabilities.has_table(table) && self.check_grant(table)
    }

    /// Like [`can_check`](Self::can_check), for a check that calls a function of the service.
    pub fn can_call(&self, function: &str) -> bool {
        self.capabilities.has_function(function) && self.check_grant(&format!("{function}()"))
    }

    /// Whether the role may use `object`. If not, records it for the final warning.
    fn check_grant(&self, object: &str) -> bool {
        let granted = self.capabilities.granted_objects.contains(object);
        if !granted {
            self.denied_objects.insert(object.to_owned());
        }
        granted
    }
}

/// Catches names that the probe does not list, because they would always appear to be missing.
fn assert_probed(table: &str) {
    static LISTED: LazyLock<BTreeSet<String>> = LazyLock::new(|| words(&PROBE.query.text()));

    debug_assert!(LISTED.contains(table), "the probe does not ask for {table}");
}

fn has_probed_columns(table: &str) -> bool {
    static LISTED: LazyLock<BTreeSet<String>> = LazyLock::new(|| {
        let sql = PROBE.query.text();
        let (columns, _) = sql.split_once("AS columns").unwrap_or_default();
        words(columns)
    });

    LISTED.contains(table)
}

fn words(sql: &str) -> BTreeSet<String> {
    sql.split_ascii_whitespace()
        .map(|word| word.trim_matches([',', '\'']).to_owned())
        .collect()
}

//! The tables, columns and functions that a service's schema has. How the service behaves is in
//! [`Rules`].

use std::collections::BTreeSet;
use std::sync::LazyLock;

use crate::domain::attempt_limit::{AttemptLimit, AttemptLimits};
use crate::domain::backoff::RetryCounter;
use crate::domain::release::{CANNOT_DEAD_LETTER, Marker, Release, Rules, UPGRADE_TO_DEAD_LETTER};
use crate::domain::replay::restore::LaterColumns;
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
pub use crate::store::postgres::catalog::Capabilities;
use crate::store::postgres::read::ReadTx;
use crate::store::service::read::PROBE;

/// The columns needed to requeue a row. Every release has them.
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

    /// The limits of attempts, unless the rows disprove them. A service that can't dead-letter has
    /// none.
    pub fn attempt_limits(&self) -> AttemptLimits {
        if self.rules.can_dead_letter {
            self.configured_limits
        } else {
            AttemptLimits::uniform(AttemptLimit::Unlimited)
        }
    }

    /// The highest count with which the service is expected to put a row into a back-off.
    pub(in crate::store) fn last_expected_try(&self, table: WorkTable) -> i64 {
        let counter = match table {
            WorkTable::Perspective if self.rules.counts_failures => RetryCounter::Failures,
            _ => RetryCounter::Attempts,
        };
        self.attempt_limits().of(table).last_expected_try(counter)
    }

    /// Whether the inbox keeps its work state in wh_inbox_state (facts §1.3).
    pub fn has_split_inbox(&self) -> bool {
        self.has_table("wh_inbox_state")
    }

    /// Whether the bodies of events are in wh_event_body (facts §1.8).
    pub fn has_event_body_table(&self) -> bool {
        self.has_table("wh_event_body")
    }

    /// Whether an outbox message can wait for its event's commit sequence (facts §4).
    pub fn holds_messages_for_sequence(&self) -> bool {
        self.has_column("wh_outbox", "sequence_hold_until")
    }

    /// Whether outbox messages can wait to be grouped (facts §6.16).
    pub fn groups_messages(&self) -> bool {
        self.has_column("wh_outbox", "coalesce_group")
    }

    pub fn later_columns(&self, table: WorkTable) -> LaterColumns {
        LaterColumns {
            has_priority: self.has_column(table.wh_name(), "priority"),
            has_flags: self.has_column(table.wh_name(), "flags"),
        }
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

    /// The schema that holds the dead letters: the service's, or before 0.1024.0 `public`, which
    /// services share.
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
        !self.rules.follows_message && !self.is_audit_log_hidden()
    }

    /// Chooses the release by its marker, and takes its rules.
    pub(in crate::store) fn detect_release(&mut self) {
        self.release = Release::detect(|marker| match marker {
            Marker::Table(table) => self.has_table(table),
            Marker::Column(table, column) => self.has_column(table, column),
            Marker::Function(function) => self.has_function(function),
            Marker::ClaimInRuns => self.has_function("claim_in_runs"),
        });

        self.rules = self.release.rules;
        self.rules.can_dead_letter = !self.has_function("broken_move");
    }

    /// Fails if the service's own function can't make a dead letter.
    pub fn require_dead_lettering(&self) -> Result<()> {
        if self.rules.can_dead_letter {
            return Ok(());
        }

        let park = command!("park ID");
        Err(Error::schema(CANNOT_DEAD_LETTER)
            .hint(UPGRADE_TO_DEAD_LETTER)
            .hint(format!("until then, {park} stops a message's retries")))
    }

    /// Fails unless the schema is that of a supported version of the library.
    pub(in crate::store) fn require_supported_schema(&self) -> Result<()> {
        self.require_library_tables()?;
        if self.has_table("wh_dead_letters") {
            return Ok(());
        }

        Err(Error::schema(format!(
            "service '{}' is unsupported, because wh_dead_letters is neither in its schema nor in \
             public",
            self.service
        ))
        .hint("upgrade the service to Whizbang 0.958.0 or later"))
    }

    /// Fails if someone has created tables with the library's names by hand. Each command would
    /// otherwise report one missing column, and the next try another.
    ///
    /// Every version of the library registers its instances and stores events, so a schema with
    /// both tables may be that of a newer one.
    fn require_library_tables(&self) -> Result<()> {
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
    /// How the service behaves.
    pub fn rules(&self) -> Rules {
        self.capabilities.rules
    }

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

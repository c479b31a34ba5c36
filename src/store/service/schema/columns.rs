//! Fills in the table, key and column placeholders of the generic statements in `writes/rows/`,
//! using the catalog.
//!
//! Rows are inserted and updated by column name. A column that is unknown to this program, or
//! missing from a record, gets its default, which is not always null.

use std::collections::BTreeSet;

use sqlx::FromRow;
use uuid::Uuid;

use crate::error::Result;
use crate::store::postgres::quoting::quote_identifier;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    IMAGE_COLUMNS = [include_str!("columns/image_columns.sql")];
}

/// The tables we insert into, with their known columns in all releases (facts §1.1 to §1.9).
pub const KNOWN_COLUMNS: [(&str, &[&str]); 5] = [
    (
        "wh_outbox",
        &[
            "message_id",
            "destination",
            "message_type",
            "envelope_type",
            "event_data",
            "metadata",
            "scope",
            "stream_id",
            "partition_number",
            "is_event",
            "status",
            "attempts",
            "error",
            "instance_id",
            "lease_expiry",
            "failure_reason",
            "scheduled_for",
            "created_at",
            "published_at",
            "processed_at",
            "flags",
            "coalesce_group",
            "priority",
            "recovered_from_dead_letter_id",
            "sequence_hold_until",
            "emission_position",
            "intake_owner",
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
            "partition_number",
            "is_event",
            "status",
            "attempts",
            "error",
            "instance_id",
            "lease_expiry",
            "failure_reason",
            "scheduled_for",
            "processed_at",
            "received_at",
            "flags",
            "source_service_id",
            "source_commit_sequence",
            "priority",
            "chain_emitted_at",
            "arrival_position",
            "source_predecessor_sequence",
            "predecessor_wait_ms",
            "source_stream_version",
        ],
    ),
    (
        "wh_inbox_state",
        &[
            "message_id",
            "stream_id",
            "received_at",
            "priority",
            "is_event",
            "partition_number",
            "processed_at",
            "instance_id",
            "lease_expiry",
            "attempts",
            "scheduled_for",
            "failure_reason",
            "error",
            "status",
            "chain_emitted_at",
            "recovered_from_dead_letter_id",
            "derivation_scheme",
            "intake_owner",
        ],
    ),
    (
        "wh_perspective_events",
        &[
            "event_work_id",
            "stream_id",
            "perspective_name",
            "event_id",
            "instance_id",
            "lease_expiry",
            "status",
            "attempts",
            "error",
            "created_at",
            "claimed_at",
            "processed_at",
            "scheduled_for",
            "failure_reason",
            "partition_number",
            "failures",
            "priority",
            "recovered_from_dead_letter_id",
            "stream_version",
            "intake_owner",
        ],
    ),
    (
        "wh_dead_letters",
        &[
            "dead_letter_id",
            "source_table",
            "source_id",
            "stream_id",
            "message_type",
            "destination",
            "perspective_name",
            "envelope",
            "metadata",
            "failure_reason",
            "error_text",
            "attempts_when_dlq",
            "dead_lettered_at",
            "dead_lettered_by",
            "recovery_status",
            "recovery_attempts",
            "last_recovery_at",
            "next_recovery_at",
            "recovered_at",
            "generation",
            "retried_on_generations",
            "operator_disposition",
            "operator_notes",
            "operator_actor",
            "error_fingerprint",
            "error_fingerprint_version",
            "stack_id",
            "failure_count",
            "last_failed_at",
            "held_by_operator",
        ],
    ),
];

/// The known triggers on those tables (facts §1.16).
pub const KNOWN_TRIGGERS: [&str; 9] = [
    "trg_wh_collective_progress_abandon",
    "trg_wh_collective_progress_forget",
    "trg_wh_collective_progress_recovered",
    "wh_perspective_events_fill_stream_version_trg",
    "wh_inbox_fill_source_defaults_trg",
    "trg_wh_dead_letters_notify",
    "trg_wh_dead_letters_fold_awaiting_restore",
    "trg_wh_dead_letters_settle_superseded_copies",
    "trg_wh_dead_letters_settle_superseded_recovery",
];

/// Whether this program knows the column. Always true for tables that are not in [`KNOWN_COLUMNS`].
pub(in crate::store) fn is_known(table: &str, column: &str) -> bool {
    KNOWN_COLUMNS
        .iter()
        .find(|(name, _)| *name == table)
        .is_none_or(|(_, columns)| columns.contains(&column))
}

fn key_column(table: &str) -> &'static str {
    match table {
        "wh_perspective_events" => "event_work_id",
        "wh_dead_letters" => "dead_letter_id",
        _ => "message_id",
    }
}

/// The lock order that all writers follow (facts §5).
fn lock_order(table: &str) -> &'static str {
    match table {
        "wh_outbox" => "w.stream_id, w.created_at, w.message_id",
        "wh_perspective_events" => "w.stream_id, w.perspective_name, w.event_id",
        "wh_dead_letters" => "w.stream_id, w.dead_letter_id",
        "wh_message_deduplication" => "w.message_id",
        _ => "w.stream_id, w.received_at, w.message_id",
    }
}

impl Statement {
    /// Fills in the placeholders for a table, which has to be one that the query declares.
    pub(in crate::store) fn for_table(self, table: &str) -> Self {
        debug_assert!(
            self.is_declared_for(table),
            "the query is not declared for {table}"
        );
        self.fill_placeholder("{table}", table)
            .fill_placeholder("{key}", key_column(table))
            .fill_placeholder("{order}", lock_order(table))
    }

    /// Chooses whether to wait for locked rows or skip them.
    pub(in crate::store) fn wait_for_locks(self, wait: bool) -> Self {
        self.fill_placeholder("{held}", if wait { "" } else { "SKIP LOCKED" })
    }

    /// Fills in the column placeholders whose names start with `prefix`.
    pub(in crate::store) fn with_columns<'c>(
        self,
        prefix: &str,
        columns: impl Iterator<Item = &'c str>,
    ) -> Self {
        let columns: Vec<&str> = columns.collect();
        let join_columns = |to_sql: fn(&str) -> String| {
            columns
                .iter()
                .copied()
                .map(to_sql)
                .collect::<Vec<_>>()
                .join(", ")
        };

        self.fill_placeholder(
            &format!("{{{prefix}columns}}"),
            &join_columns(quote_identifier),
        )
        .fill_placeholder(&format!("{{{prefix}values}}"), &join_columns(value_sql))
        .fill_placeholder(
            &format!("{{{prefix}changes}}"),
            &join_columns(assignment_sql),
        )
    }
}

/// The SQL expression for a column's value, taken from the row's image.
///
/// Reading JSON as a record turns JSON null into SQL NULL. NOT NULL columns get their JSON null
/// back. For `scope`, the image records which of the two it was.
fn value_sql(column: &str) -> String {
    let name = quote_identifier(column);
    match column {
        "event_data" | "metadata" | "envelope" => format!("coalesce(new.{name}, 'null')"),
        // A saved owner may be gone, and no other instance would claim the row. Any instance
        // claims one without an owner (facts §4).
        "intake_owner" => "NULL::uuid".to_owned(),
        "scope" => format!(
            "CASE WHEN given.image -> 'json_nulls' ? 'scope' THEN 'null' ELSE new.{name} END"
        ),
        _ => format!("new.{name}"),
    }
}

/// The SQL assignment for a column. It keeps the current value if the image lacks the column, and
/// does not rewrite an unchanged body.
fn assignment_sql(column: &str) -> String {
    let name = quote_identifier(column);
    let value = value_sql(column);
    let in_image = format!("given.image ? '{}'", column.replace('\'', "''"));
    let differs = match column {
        "event_data" | "metadata" | "envelope" | "scope" => {
            format!(" AND w.{name} IS DISTINCT FROM {value}")
        }
        _ => String::new(),
    };

    format!("{name} = CASE WHEN {in_image}{differs} THEN {value} ELSE w.{name} END")
}

#[derive(FromRow)]
struct ImageKeyRow {
    key: String,
}

/// Finds the columns common to the before-images of these items.
pub(in crate::store) async fn fetch_image_columns(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    ordinals: &[i32],
) -> Result<BTreeSet<String>> {
    let keys: Vec<ImageKeyRow> = tx
        .fetch_all(
            "read the saved rows",
            image_columns_query(operation, ordinals),
        )
        .await?;
    Ok(keys.into_iter().map(|row| row.key).collect())
}

/// The query behind [`fetch_image_columns`], for prefetching.
pub(in crate::store) fn image_columns_query(operation: Uuid, ordinals: &[i32]) -> Statement {
    statement(IMAGE_COLUMNS)
        .param("operation", operation)
        .param("ordinals", ordinals)
}

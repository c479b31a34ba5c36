//! Changes the schedules, leases and arrival times of work rows.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use uuid::Uuid;

use super::rows::{self, InsertColumns};
use crate::base::instant::Instant;
use crate::domain::circuit_breaker::renewal::PausedMessage;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::column;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    STATES = [include_str!("schedules/states.sql"), rows::INSERT],
        needs: ["function compute_partition"],
        tables: ["wh_inbox_state"];
    LOCK_WAITING = [include_str!("schedules/lock_waiting.sql")],
        tables: ["wh_outbox", "inbox_states"];
}

/// Sets the schedule, lease and counters of each row. Returns the changed ids.
pub async fn reschedule(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    rows: impl Iterator<Item = (Uuid, Value)>,
) -> Result<BTreeSet<Uuid>> {
    rows::update_from_values(rows)
        .update_work(tx, "change the schedules", table, &SCHEDULE_COLUMNS)
        .await
}

/// Gives paused rows later schedules, except those that have changed or are locked. Returns the
/// changed ids.
pub async fn renew_pauses(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    rows: &[(PausedMessage, Instant)],
) -> Result<BTreeSet<Uuid>> {
    let lock = statement(LOCK_WAITING)
        .for_table(match table {
            WorkTable::Inbox => "inbox_states",
            other => other.wh_name(),
        })
        .param("ids", column(rows, |(message, _)| message.id))
        .param("schedules", column(rows, |(message, _)| message.until));
    let locked: Vec<Uuid> = tx.fetch_ids("lock the paused rows", lock).await?;
    let locked = BTreeSet::from_iter(locked);

    let rows = rows
        .iter()
        .filter(|(message, _)| locked.contains(&message.id));
    let values = rows.map(|(message, until)| (message.id, json!({"scheduled_for": until})));
    reschedule(tx, table, values).await
}

/// The schedule, lease and counter columns, and the status, to which a park may lend the failed bit.
pub(super) const SCHEDULE_COLUMNS: [&str; 6] = [
    "scheduled_for",
    "status",
    "instance_id",
    "lease_expiry",
    "attempts",
    "failures",
];

/// Builds the column values that clear a row's lease and, with `reset_attempts`, its attempt and
/// failure counts.
pub(super) fn cleared_lease_values(reset_attempts: bool) -> Value {
    let mut values = json!({"instance_id": null, "lease_expiry": null});
    if reset_attempts {
        values["attempts"] = json!(0);
        values["failures"] = json!(0);
    }
    values
}

/// Clears leases and returns the changed ids.
pub async fn release_leases(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    ids: &[Uuid],
) -> Result<BTreeSet<Uuid>> {
    let reset_attempts = false;
    rows::update_from_values(
        ids.iter()
            .map(|&id| (id, cleared_lease_values(reset_attempts))),
    )
    .update_work(tx, "clear the leases", table, &SCHEDULE_COLUMNS)
    .await
}

/// Gives inbox rows a new received_at, which restarts the retention period after which the service
/// deletes them (facts §6.11).
pub async fn renew(tx: &mut AuditedTx<'_>, ids: &[Uuid], received_at: Instant) -> Result<()> {
    let values = ids
        .iter()
        .map(|&id| (id, json!({"received_at": received_at})));
    renew_from(tx, rows::update_from_values(values)).await
}

/// Sets `received_at` with `update`, in both tables of a split inbox.
pub(super) async fn renew_from(tx: &mut AuditedTx<'_>, update: Statement) -> Result<()> {
    let tables: &[&str] = if tx.capabilities().has_split_inbox() {
        &["wh_inbox", "wh_inbox_state"]
    } else {
        &["wh_inbox"]
    };
    for table in tables {
        update
            .clone()
            .update(tx, "renew received_at", table, &["received_at"])
            .await?;
    }
    Ok(())
}

/// Inserts the missing state rows of a split inbox (facts §1.3), and returns their ids.
pub async fn insert_missing_states(
    tx: &mut AuditedTx<'_>,
    ids: &[Uuid],
    scheduled_for: &[Option<Instant>],
) -> Result<BTreeSet<Uuid>> {
    let names = [
        "message_id",
        "stream_id",
        "received_at",
        "priority",
        "is_event",
        "partition_number",
        "scheduled_for",
    ];
    let columns = InsertColumns::Recorded(names.map(str::to_owned).into());

    statement(STATES)
        .param("ids", ids.to_vec())
        .param("schedules", scheduled_for.to_vec())
        .insert(tx, "set the rows' state", "wh_inbox_state", &columns)
        .await
}

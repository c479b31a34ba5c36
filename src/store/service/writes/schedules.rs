//! The schedules, leases and times of work rows.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use uuid::Uuid;

use super::rows::{Columns, Images};
use crate::domain::tables::WorkTable;
use crate::domain::tools::instant::Instant;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;

/// Gives rows the schedule, the lease and the count that each is given. Gives the ids that were changed.
pub async fn reschedule(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    rows: impl Iterator<Item = (Uuid, Value)>,
) -> Result<BTreeSet<Uuid>> {
    Images::named(rows).give_work(tx, "change the schedules", table, &SCHEDULE).await
}

/// What a change of the schedule, the lease or the count of a row may change.
pub(super) const SCHEDULE: [&str; 5] =
    ["scheduled_for", "instance_id", "lease_expiry", "attempts", "failures"];

/// No lease, and with `attempts` none of the tries and failures.
pub(super) fn reset(attempts: bool) -> Value {
    let mut given = json!({"instance_id": null, "lease_expiry": null});
    if attempts {
        given["attempts"] = json!(0);
        given["failures"] = json!(0);
    }
    given
}

/// Clears the leases of rows. Gives the ids that were changed.
pub async fn release(tx: &mut AuditedTx<'_>, table: WorkTable, ids: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    Images::named(ids.iter().map(|&id| (id, reset(false))))
        .give_work(tx, "clear the leases", table, &SCHEDULE)
        .await
}

/// Gives inbox rows a new received_at, from which the service counts the days until it deletes them (facts §6.11).
pub async fn renew(tx: &mut AuditedTx<'_>, ids: &[Uuid], received_at: Instant) -> Result<()> {
    let given = Images::named(ids.iter().map(|&id| (id, json!({"received_at": received_at}))));
    renew_from(tx, &given).await
}

/// Gives inbox rows the time that their images have, in both halves.
pub(super) async fn renew_from(tx: &mut AuditedTx<'_>, images: &Images<'_>) -> Result<()> {
    for half in ["wh_inbox", "wh_inbox_state"] {
        if half == "wh_inbox" || tx.capabilities().split_inbox() {
            images.give(tx, "give the rows a new time", half, &["received_at"]).await?;
        }
    }
    Ok(())
}

/// Gives inbox rows of era D the state row that they lack (facts §1.3). Gives the ids that got one.
pub async fn give_state(
    tx: &mut AuditedTx<'_>,
    ids: &[Uuid],
    scheduled_for: &[Option<Instant>],
) -> Result<BTreeSet<Uuid>> {
    let columns = [
        "message_id",
        "stream_id",
        "received_at",
        "priority",
        "is_event",
        "partition_number",
        "scheduled_for",
    ];
    Images::of(sql!("service/writes/work_rows/states.sql"), |give| {
        give.bind(ids.to_vec()).bind(scheduled_for.to_vec())
    })
    .put_in(
        tx,
        "give the rows their state",
        "wh_inbox_state",
        &Columns::Recorded(columns.map(str::to_owned).into()),
    )
    .await
}

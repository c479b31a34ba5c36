//! Keeps workers from reordering a stream while a change works on it (facts §16.1).
//!
//! A claim skips a locked row and takes those behind it, so it is never safe to lock only some of
//! the rows that could be claimed. A change *holds* their stream instead:
//!
//! 1. It locks all of the stream's claimable rows, from the last to the first.
//! 2. Just before it commits, it postpones them. A claim that began earlier can't see the change,
//!    and would take whichever rows it reaches after the commit. Now it finds them scheduled.
//!    The claims of the inbox and of projections check only the lease again, so it also leases
//!    their rows. Where only failures hold a stream, they get the failed bit too.
//! 3. Once such claims have ended, it restores the rows in a second transaction. If that never
//!    happens, they become due by themselves.
//!
//! A rollback has no second step, so a dry run makes no trial of a change that would lock a
//! claimable row (see [`super::claimable`]).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use super::wakeups;
use crate::base::instant::Instant;
use crate::domain::stream_hold::StreamHold;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::column;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::work_rows::table_with_schedules;

queries! {
    HOLD_OUTBOX = [include_str!("stream_holds/claimable_outbox.sql"), HOLD], tables: ["wh_outbox"];
    HOLD_ITEMS = [include_str!("stream_holds/claimable_items.sql"), HOLD],
        tables: ["wh_perspective_events"];
    HOLD_INBOX = [include_str!("stream_holds/claimable_inbox.sql"), HOLD],
        tables: ["wh_inbox_state"];
    POSTPONE = [include_str!("stream_holds/postpone.sql")],
        tables: ["wh_outbox", "wh_inbox_state", "wh_perspective_events"];
    RESUME = [include_str!("stream_holds/resume.sql")],
        tables: ["wh_outbox", "wh_inbox_state", "wh_perspective_events"];
    WRITERS = [include_str!("stream_holds/writers.sql")];
    OVERTAKEN = [include_str!("stream_holds/overtaken.sql")];

    // The streams of those rows that a worker could claim, with null for a row without one.
    STREAMS_OF_CLAIMABLE = ["
        SELECT DISTINCT w.stream_id FROM work AS w
        WHERE w.name = $table AND w.id = ANY ($ids) AND could_be_claimed(w)"];
}

const HOLD: &str = include_str!("stream_holds/hold.sql");

/// How many rows one call may hold. Each is updated twice, which must not delay the change much.
const MAX_HELD_ROWS: i64 = 10_000;
/// How long held rows stay postponed if nothing restores their schedules.
const POSTPONEMENT_SECONDS: i32 = 3;
/// How long to wait for a claim that is running.
const LONGEST_CLAIM: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

#[derive(FromRow)]
struct HoldRow {
    stream_id: Uuid,
    size: i64,
    fits: bool,
    locked_ids: Vec<Uuid>,
}

impl HoldRow {
    fn hold(&self) -> StreamHold {
        if !self.fits {
            StreamHold::TooLong
        } else if self.locked_ids.len() as i64 == self.size {
            StreamHold::Held
        } else {
            StreamHold::Contested
        }
    }
}

/// Holds streams of a work table until the transaction ends. Streams without claimable rows are
/// left out of the result. The transaction remembers those that could not be held.
pub async fn hold(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    streams: &[Uuid],
) -> Result<BTreeMap<Uuid, StreamHold>> {
    let min_rows = 1;
    hold_streams(tx, table, streams, min_rows).await
}

/// Holds those of the streams that have at least `min_rows` claimable rows.
async fn hold_streams(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    streams: &[Uuid],
    min_rows: i64,
) -> Result<BTreeMap<Uuid, StreamHold>> {
    if streams.is_empty() {
        return Ok(BTreeMap::new());
    }

    // A claim takes milliseconds. Waiting for it is safer than a rollback, which would release the
    // other streams at a moment that nobody controls.
    let deadline = tokio::time::Instant::now() + LONGEST_CLAIM;
    let mut holds = BTreeMap::new();
    let mut remaining = streams.to_vec();
    loop {
        let rows = lock_streams(tx, table, &remaining, min_rows).await?;
        for stream in std::mem::take(&mut remaining) {
            holds.remove(&stream);
        }

        for row in rows {
            let hold = row.hold();
            if hold == StreamHold::Contested {
                remaining.push(row.stream_id);
            }
            holds.insert(row.stream_id, hold);
            let held_rows = tx.held_rows.entry(table).or_default();
            held_rows.extend(row.locked_ids);
        }

        if remaining.is_empty() || tokio::time::Instant::now() >= deadline {
            let failed = holds.iter().filter(|(_, hold)| **hold != StreamHold::Held);
            tx.failed_holds.extend(failed);
            return Ok(holds);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Holds the streams of those rows that could be claimed, so that the rows can be locked safely.
/// A trial that gets here has no such rows.
pub(in crate::store) async fn hold_streams_of(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    ids: &[Uuid],
) -> Result<()> {
    // A received event waits for an earlier one that is locked, so it can't overtake (facts §4).
    if ids.is_empty() || table == WorkTable::Inbox || tx.is_dry_run() {
        return Ok(());
    }

    let query = statement(STREAMS_OF_CLAIMABLE)
        .param("table", table.name())
        .param("ids", ids);
    let streams: Vec<(Option<Uuid>,)> = tx.fetch_all("look for waiting rows", query).await?;
    let streams: Vec<Uuid> = streams.into_iter().filter_map(|(id,)| id).collect();

    // A row that is alone in its stream can't be overtaken.
    let min_rows = 2;
    hold_streams(tx, table, &streams, min_rows).await.map(drop)
}

/// Keeps a claim that has seen these rows as due from taking them, now that the change has
/// postponed them.
pub fn hold_postponed(tx: &mut AuditedTx<'_>, table: WorkTable, ids: impl Iterator<Item = Uuid>) {
    if holds_with_lease(tx, table) {
        tx.held_rows.entry(table).or_default().extend(ids);
    }
}

/// Whether only a lease keeps a running claim from a row of this table. Before the inbox was split,
/// nothing keeps it from a projection item (facts §16.1).
fn holds_with_lease(tx: &ReadTx<'_>, table: WorkTable) -> bool {
    table != WorkTable::Outbox && tx.capabilities().has_split_inbox()
}

async fn lock_streams(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    streams: &[Uuid],
    min_rows: i64,
) -> Result<Vec<HoldRow>> {
    let query = match table {
        _ if streams.is_empty() => return Ok(Vec::new()),
        WorkTable::Outbox => HOLD_OUTBOX,
        WorkTable::Perspective => HOLD_ITEMS,
        WorkTable::Inbox if tx.rules().has_inbox_chain => HOLD_INBOX,
        // An older inbox keeps no order (facts §4).
        WorkTable::Inbox => return Ok(Vec::new()),
    };

    let lock = statement(query)
        .for_table(table_with_schedules(table))
        .in_index_order();
    tx.fetch_all(
        "hold the streams",
        lock.param("streams", streams)
            .param("min_rows", min_rows)
            .param("max_rows", MAX_HELD_ROWS),
    )
    .await
}

/// Finds the outbox streams in which a new message has overtaken the rows that are held. No lock
/// can prevent that, because the message didn't exist when the stream was held.
pub async fn find_overtaken(tx: &mut ReadTx<'_>, streams: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    if streams.is_empty() {
        return Ok(BTreeSet::new());
    }
    tx.fetch_ids(
        "look for new messages",
        statement(OVERTAKEN).param("streams", streams),
    )
    .await
}

#[derive(FromRow)]
struct PostponedRow {
    id: Uuid,
    stream_id: Option<Uuid>,
    status: Option<i32>,
    scheduled_for: Option<Instant>,
    instance_id: Option<Uuid>,
    lease_expiry: Option<Instant>,
    until: Instant,
}

/// The held rows of a committed transaction.
#[derive(Default)]
pub(in crate::store) struct PostponedRows(Vec<(WorkTable, Vec<PostponedRow>)>);

impl PostponedRows {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Postpones the held rows. This must be the last step before the commit, so that neither the audit
/// log nor the checks of the change see it.
pub(in crate::store) async fn postpone(tx: &mut AuditedTx<'_>) -> Result<PostponedRows> {
    let mut postponed = PostponedRows::default();
    let held_rows = std::mem::take(&mut tx.held_rows);
    for (table, ids) in held_rows.into_iter().filter(|(_, ids)| !ids.is_empty()) {
        let update = statement(POSTPONE)
            .for_table(table_with_schedules(table))
            .param("keys", Vec::from_iter(ids))
            .param("with_lease", holds_with_lease(tx, table))
            .param("lends_bit", tx.rules().needs_failed_bit(table))
            .param("seconds", POSTPONEMENT_SECONDS);
        let rows: Vec<PostponedRow> = tx.fetch_all("hold the streams", update).await?;

        if !rows.is_empty() {
            postponed.0.push((table, rows));
        }
    }
    Ok(postponed)
}

/// Restores the postponed rows, and wakes the workers.
pub(in crate::store) async fn resume(
    tx: &mut AuditedTx<'_>,
    postponed: &PostponedRows,
) -> Result<()> {
    wait_for_running_claims(tx).await?;

    for (table, rows) in &postponed.0 {
        let update = statement(RESUME)
            .for_table(table_with_schedules(*table))
            .param("keys", column(rows, |row| row.id))
            .param("schedules", column(rows, |row| row.scheduled_for))
            .param("statuses", column(rows, |row| row.status))
            .param("instances", column(rows, |row| row.instance_id))
            .param("lease_ends", column(rows, |row| row.lease_expiry))
            .param("with_lease", holds_with_lease(tx, *table))
            .param("postponed_until", rows[0].until);
        tx.execute("release the streams", update).await?;

        wakeups::wake_for_work(tx, *table, &column(rows, |row| row.stream_id)).await?;
    }
    tx.flush("release the streams").await
}

/// Waits until the transactions that could be claiming rows now have ended, but not for long.
async fn wait_for_running_claims(tx: &mut ReadTx<'_>) -> Result<()> {
    let deadline = tokio::time::Instant::now() + LONGEST_CLAIM;
    let mut running = fetch_writers(tx).await?;

    while !running.is_empty() && tokio::time::Instant::now() < deadline {
        tokio::time::sleep(POLL_INTERVAL).await;
        let current = fetch_writers(tx).await?;
        running.retain(|transaction| current.contains(transaction));
    }
    Ok(())
}

async fn fetch_writers(tx: &mut ReadTx<'_>) -> Result<Vec<(String,)>> {
    tx.fetch_all("look for running claims", statement(WRITERS))
        .await
}

//! [Sets followers aside](crate::domain::claim_window), and brings them back.

use std::collections::BTreeSet;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::column;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::work_rows::claim_window::queue_shape;
use crate::store::service::work_rows::table_with_schedules;

queries! {
    FOLLOWERS = [include_str!("set_aside/followers.sql")],
        tables: ["outbox_queue", "inbox_queue", "projection_queue"];
    SET_ASIDE = [include_str!("set_aside/set_aside.sql")],
        tables: ["wh_outbox", "wh_inbox_state", "wh_perspective_events"];
    RESCHEDULE = [include_str!("set_aside/reschedule.sql")],
        tables: ["wh_outbox", "wh_inbox_state", "wh_perspective_events"];
}

/// A stream may have so many rows that one statement would time out.
const ROWS_PER_STATEMENT: usize = 10_000;

/// A row whose schedule differs from the time until which it is blocked.
#[derive(Clone, Copy, Debug, FromRow)]
pub struct Follower {
    pub id: Uuid,
    pub stream_id: Uuid,
    pub is_set_aside: bool,
    /// It is behind a stopped row of its own store call, and waits only if it is set aside.
    pub is_held: bool,
    /// `None` if nothing blocks it any longer.
    pub until: Option<Instant>,
}

/// Finds the rows of these streams that could be set aside, and those that need a new schedule.
///
/// `postponed` are the rows that this change has stopped, which the audit log doesn't show yet.
pub async fn find_followers(
    tx: &mut ReadTx<'_>,
    table: WorkTable,
    streams: &[Uuid],
    postponed: &[Uuid],
) -> Result<Vec<Follower>> {
    let find = statement(FOLLOWERS)
        .for_table(queue_shape(table))
        .param("streams", streams)
        .param("postponed", postponed)
        .param("service", tx.service())
        .in_index_order();
    tx.fetch_all("look for the followers", find).await
}

/// Sets rows aside, except those that another session has locked. Returns the ids of those
/// that it changed.
pub async fn set_aside(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    followers: &[Follower],
) -> Result<BTreeSet<Uuid>> {
    let mut changed = BTreeSet::new();
    for batch in followers.chunks(ROWS_PER_STATEMENT) {
        let update = statement(SET_ASIDE)
            .for_table(table_with_schedules(table))
            .param("lends_bit", tx.rules().needs_failed_bit(table))
            .param("ids", column(batch, |row| row.id))
            .param("schedules", column(batch, |row| row.until));
        let ids: Vec<Uuid> = tx.fetch_ids("set the followers aside", update).await?;
        changed.extend(ids);
    }
    Ok(changed)
}

/// Lets rows that are set aside wait as long as those ahead of them, or brings them back. This
/// waits for locks, because a row that was skipped would block its stream.
pub async fn reschedule(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    followers: &[Follower],
) -> Result<()> {
    for batch in followers.chunks(ROWS_PER_STATEMENT) {
        let schedules = column(batch, |row| row.until);
        write_schedules(tx, table, column(batch, |row| row.id), schedules).await?;
    }
    Ok(())
}

/// Brings back those of these rows that are set aside, whatever is ahead of them.
pub async fn bring_back(tx: &mut AuditedTx<'_>, table: WorkTable, ids: Vec<Uuid>) -> Result<()> {
    if ids.is_empty() {
        return Ok(());
    }
    let schedules = vec![None; ids.len()];
    write_schedules(tx, table, ids, schedules).await
}

async fn write_schedules(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    ids: Vec<Uuid>,
    schedules: Vec<Option<Instant>>,
) -> Result<()> {
    let update = statement(RESCHEDULE)
        .for_table(table_with_schedules(table))
        .param("lends_bit", tx.rules().needs_failed_bit(table))
        .param("ids", ids)
        .param("schedules", schedules);
    tx.execute("reschedule the followers", update).await?;
    Ok(())
}

//! Reads how blocked rows fill [the window of a claim](crate::domain::claim_window).

use std::time::Duration;

use sqlx::FromRow;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use crate::domain::claim_window::{
    BlockingEvent, CrowdedQueue, LARGEST_WINDOW, SMALLEST_WINDOW, USUAL_WINDOW, usual_window,
};
use crate::domain::diagnosis::{ServiceCircumstances, diagnose_row};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{ReadTx, columns, read};
use crate::store::postgres::statement::{Statement, statement, statement_if};
use crate::store::service::streams::fetch_rows_with_context;

queries! {
    // Each lane has a blocked row, so more lanes than that needn't be read.
    HAS_BLOCKED_ROWS = ["
        SELECT coalesce(sum(l.blocked), 0) >= $count::bigint
        FROM (SELECT l.blocked FROM crowding_lanes({table}) AS l LIMIT $count) AS l"],
        tables: ["outbox_queue", "inbox_queue", "projection_queue"];
    CONTENTS = [include_str!("claim_window/contents.sql")],
        tables: ["outbox_queue", "inbox_queue", "projection_queue"];
    BLOCKING_EVENT = [include_str!("claim_window/blocking_event.sql")];
    IS_ANY_UNTOUCHED = [include_str!("claim_window/untouched.sql")],
        tables: ["wh_outbox", "wh_inbox_state", "wh_perspective_events"];
}

const ERROR_CONTEXT: &str = "check whether blocked messages stop a queue";

/// How many rows the first search reads, which every overview pays for. Blocked rows further back
/// have a backlog ahead of them, and so can't stop the queue yet.
const FIRST_SEARCH_PLACES: i64 = 1_000;

/// A service that has work claims again within this time. In between, it may hold no lease.
const LONGEST_PAUSE: Duration = Duration::from_millis(1500);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The shape that shows a table in the terms of its window.
pub(in crate::store) fn queue_shape(table: WorkTable) -> &'static str {
    match table {
        WorkTable::Perspective => "projection_queue",
        WorkTable::Inbox => "inbox_queue",
        WorkTable::Outbox => "outbox_queue",
    }
}

/// Whether at least `count` blocked rows compete for the window. Returns `None` if finding that out
/// takes too long.
pub async fn has_blocked_rows(
    tx: &mut ReadTx<'_>,
    table: WorkTable,
    count: i64,
) -> Result<Option<bool>> {
    let query = statement(HAS_BLOCKED_ROWS)
        .for_table(queue_shape(table))
        .param("count", count);
    let rows: Option<Vec<(bool,)>> = tx.fetch_if_quick("count the blocked rows", query).await?;
    Ok(rows.and_then(|rows| Some(rows.first()?.0)))
}

#[derive(FromRow)]
struct WindowContents {
    blocked: i64,
    lasting: i64,
    streams: i64,
    /// Whether there may be more rows than were read.
    is_lower_bound: bool,
    largest_stream: Uuid,
    largest_count: i64,
    /// The first unblocked rows that have waited too long behind a full window of blocked ones.
    starved_ids: Vec<Uuid>,
    /// Whether a claim has recently taken an old row.
    is_claiming: bool,
}

/// What the blocked rows do to the rest of the service.
#[derive(Default)]
pub struct Crowding {
    pub queues: Vec<CrowdedQueue>,
    /// The last table in which some will be blocked for long. The service counts them as work to do
    /// (facts §16.3).
    pub busy_table: Option<WorkTable>,
}

/// The queries behind [`find_crowded`], for prefetching.
pub fn crowding_queries(tx: &ReadTx<'_>) -> [Statement; 3] {
    WorkTable::ALL.map(|table| contents_query(tx, table, FIRST_SEARCH_PLACES))
}

fn contents_query(tx: &ReadTx<'_>, table: WorkTable, places: i64) -> Statement {
    if !tx.rules().has_claim_window(table) {
        return statement(NOTHING);
    }
    statement(CONTENTS)
        .for_table(queue_shape(table))
        .param("places", places)
        .param("smallest_window", SMALLEST_WINDOW)
}

/// Finds the queues that blocked rows have stopped, or can stop.
pub async fn find_crowded(
    tx: &mut ReadTx<'_>,
    circumstances: &ServiceCircumstances,
) -> Result<Crowding> {
    tx.prefetch(ERROR_CONTEXT, crowding_queries(tx).into())
        .await;
    let first_results = tx.batch(ERROR_CONTEXT, crowding_queries(tx)).await?;

    let mut crowding = Crowding::default();
    for (table, rows) in WorkTable::ALL.into_iter().zip(first_results) {
        let mut contents: Option<WindowContents> = read(ERROR_CONTEXT, &rows)?.pop();
        if contents
            .as_ref()
            .is_some_and(|first| first.is_lower_bound && first.blocked >= USUAL_WINDOW)
        {
            let query = contents_query(tx, table, LARGEST_WINDOW);
            tx.prefetch(ERROR_CONTEXT, vec![query.clone()]).await;
            contents = tx.fetch_all(ERROR_CONTEXT, query).await?.pop();
        }
        let Some(contents) = contents else { continue };
        if contents.lasting > 0 {
            crowding.busy_table = Some(table);
        }

        // Streams that wait for the service's own retries are normal while the others run.
        let has_stopped = has_stopped(tx, table, &contents, circumstances).await?;
        if has_stopped || contents.lasting >= usual_window(table) {
            let narrowed_by = if contents.blocked < USUAL_WINDOW {
                tx.prefetch(ERROR_CONTEXT, vec![blocking_event_query(tx)])
                    .await;
                find_blocking_event(tx).await?
            } else {
                None
            };
            crowding.queues.push(CrowdedQueue {
                table,
                has_stopped,
                blocked_count: contents.blocked,
                is_lower_bound: contents.is_lower_bound,
                stream_count: contents.streams,
                largest_stream: contents.largest_stream,
                largest_count: contents.largest_count,
                narrowed_by,
            });
        }
    }
    Ok(crowding)
}

/// Like [`find_crowded`], for a report that is still useful if the search times out.
pub async fn try_to_find_crowded(
    tx: &mut ReadTx<'_>,
    circumstances: &ServiceCircumstances,
) -> Result<Vec<CrowdedQueue>> {
    let crowding = tx.skip_on_timeout(async |tx| find_crowded(tx, circumstances).await);
    Ok(crowding.await?.queues)
}

columns!(BlockingEvent {
    message_id,
    follower_count
});

/// The query behind [`find_blocking_event`], for prefetching.
pub fn blocking_event_query(tx: &ReadTx<'_>) -> Statement {
    statement_if(tx.rules().has_inbox_chain, BLOCKING_EVENT)
}

/// Finds the inbox event that blocks the most others. This reads the whole inbox's state.
pub async fn find_blocking_event(tx: &mut ReadTx<'_>) -> Result<Option<BlockingEvent>> {
    let [events] = tx.batch(ERROR_CONTEXT, [blocking_event_query(tx)]).await?;
    Ok(read(ERROR_CONTEXT, &events)?.pop())
}

/// Whether there is evidence that the window is full. Its size is unknown, so the number of blocked
/// rows is evidence only if no window is larger.
async fn has_stopped(
    tx: &mut ReadTx<'_>,
    table: WorkTable,
    contents: &WindowContents,
    circumstances: &ServiceCircumstances,
) -> Result<bool> {
    if contents.is_claiming || circumstances.standstill_reason().is_some() {
        return Ok(false);
    }
    if contents.starved_ids.is_empty() {
        return Ok(contents.blocked >= LARGEST_WINDOW);
    }

    let rows = fetch_rows_with_context(tx, &contents.starved_ids, Some(table)).await?;
    let claimable: Vec<Uuid> = rows
        .into_iter()
        .filter_map(|(_, row)| row.into_read())
        .filter(|facts| diagnose_row(facts, circumstances).is_claimable())
        .map(|facts| facts.row.message_id)
        .collect();
    any_stays_unclaimed(tx, table, &claimable).await
}

/// Watches rows for long enough to tell a stopped service from one that is between two batches.
///
/// One row would not do, because storing a message locks the first of its stream (facts §16.1),
/// which looks like a claim.
async fn any_stays_unclaimed(tx: &mut ReadTx<'_>, table: WorkTable, ids: &[Uuid]) -> Result<bool> {
    let query = statement(IS_ANY_UNTOUCHED)
        .for_table(super::table_with_schedules(table))
        .param("ids", ids);

    let deadline = Instant::now() + LONGEST_PAUSE;
    loop {
        let answer: Vec<(bool,)> = tx.fetch_all(ERROR_CONTEXT, query.clone()).await?;
        let is_any_untouched = answer == [(true,)];
        if !is_any_untouched || Instant::now() >= deadline {
            return Ok(is_any_untouched);
        }
        sleep(POLL_INTERVAL).await;
    }
}

//! Resolves ids to streams and reads the facts needed to explain a stream.
//!
//! Whizbang 0.1024.0 indexes only the scheduled outbox rows of a stream. So blocking rows are read
//! first, by index, and scans run last under their own timeout.

mod blocked;
pub mod delays;
mod occurrence;
mod oldest;
pub mod rebuilds;
pub mod resolve;
mod rows;
mod timeline;

pub use blocked::{
    BlockedFilter, BlockedLaneHead, BlockedLanes, LanePosition, find_blocked, large_tables_query,
};
pub use oldest::{OldestWaiting, find_oldest};
pub use resolve::{DiagnosisSubject, ResolvedStream, resolve};
pub use rows::fetch_rows_with_context;
pub use timeline::{
    EntryContent, EntryKey, StreamTimelineEntry, UnplacedEntry, fetch_timeline, fetch_unplaced,
    find_matching,
};

use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use super::health::{self, CheckupExtent, ServiceCheckup, instances};
use super::work_rows::{self, claim_window};
use crate::base::instant::Instant;
use crate::domain::claim_window::SMALLEST_WINDOW;
use crate::domain::diagnosis::{
    InstanceFacts, LaneCounts, LaneFacts, RowFacts, ServiceCircumstances, StreamLane, diagnose_row,
};
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::query::Query;
use crate::store::postgres::read::{DecodedRow, ReadTx, columns, decode_ids, read};
use crate::store::postgres::statement::{Statement, statement, statement_if};

queries! {
    SUMMARY = [include_str!("known.sql")];
    OUTBOX_LANE = [include_str!("outbox_lane.sql")];
    OUTBOX_SCHEDULED = [include_str!("outbox_scheduled.sql")];
    INBOX_LANE = [include_str!("inbox_lane.sql")];
    INBOX_SCHEDULED = [include_str!("inbox_scheduled.sql")];
    PERSPECTIVE_LANES = [include_str!("perspective_lanes.sql")];

    // Lists the instances, alive or not, that hold an unexpired stream lease.
    STREAM_HOLDERS = ["
        SELECT i.instance_id
        FROM wh_service_instances AS i
        WHERE EXISTS (SELECT FROM wh_active_streams AS a
                      WHERE a.assigned_instance_id = i.instance_id AND a.lease_expiry > now())"];

    // Finds the earliest few due inbox rows with interactive priority and no stream. No instance
    // claims them, and they crowd out the rows that aren't interactive (facts §17.2).
    STARVING_INBOX = ["
        SELECT s.message_id AS id
        FROM inbox_states AS s
        WHERE s.stream_id IS NULL AND s.priority <= 99 AND s.processed_at IS NULL
          AND is_unleased(s)
          AND is_due(s)
        ORDER BY s.received_at, s.message_id
        LIMIT 3"];
}

/// How many rows of each kind (blocking, earliest) are fetched in full.
const ROWS_PER_KIND: i32 = 20;

/// The limit on the unindexed searches of a stream.
#[derive(Clone, Copy, Debug)]
pub struct StreamScanLimit {
    /// The timeout for each unindexed search.
    pub scan_limit: Duration,
    /// Whether the user set the limit, in which case large tables are scanned too.
    pub is_explicit: bool,
}

/// The facts needed to explain a stream.
#[derive(Clone, Debug)]
pub struct StreamFacts {
    pub resolved: ResolvedStream,
    pub circumstances: ServiceCircumstances,
    /// The problems of this stream, and those of the whole service.
    pub checkup: ServiceCheckup,
    /// The lanes that have rows.
    pub lanes: Vec<LaneFacts>,
    /// Sentences that describe what was not searched.
    pub gaps: Vec<String>,
}

#[derive(Clone, Debug, FromRow)]
struct LaneRow {
    source_table: String,
    perspective_name: Option<String>,
    waiting: Option<i64>,
    blockers: i64,
    followers: Option<i64>,
    /// Only set for the outbox.
    #[sqlx(default)]
    leased_followers: i64,
    /// Only set for the outbox.
    #[sqlx(default)]
    tied: i64,
    freed: Option<i64>,
    oldest_follower_at: Option<Instant>,
    ahead: Option<i64>,
    ids: Vec<Uuid>,
}

/// The facts about a stream apart from its rows.
struct StreamSummary {
    is_stream: bool,
    dead_letters: i64,
    large_inbox: bool,
}

columns!(StreamSummary {
    is_stream,
    dead_letters,
    large_inbox
});

/// The result of the first batch, which assumes that the id is a stream.
struct FirstBatch {
    summary: StreamSummary,
    lanes: Vec<LaneRow>,
}

/// Reads the facts needed to explain a stream, given its id or that of a message, event or dead
/// letter. A search that exceeds its own timeout is reported as a gap rather than an error.
pub async fn examine(tx: &mut ReadTx<'_>, id: Uuid, limit: StreamScanLimit) -> Result<StreamFacts> {
    work_rows::note_hidden_lock_waiters(tx);

    // The id is almost always a stream, in which case it needs no resolving.
    let mut queries = Vec::from(first_batch_queries(tx, id));
    queries.extend(instance_queries(tx));
    queries.extend(health::checkup_queries(tx, CheckupExtent::Stream(id)));
    tx.prefetch("read the stream", queries).await;

    let mut first_batch = FirstBatch::fetch(tx, id).await?;
    let [instances, idle, map] = tx.batch(STREAM_CONTEXT, instance_queries(tx)).await?;
    let resolved = if first_batch.summary.is_stream || !first_batch.lanes.is_empty() {
        ResolvedStream::for_stream(first_batch.summary.dead_letters)
    } else {
        resolve(tx, id).await?
    };

    let subject = resolved.subject(id);
    let mut extent = CheckupExtent::Stream(id);
    if let DiagnosisSubject::Stream(stream) = subject
        && stream != id
    {
        extent = CheckupExtent::Stream(stream);
        let mut queries = Vec::from(first_batch_queries(tx, stream));
        queries.extend(health::checkup_queries(tx, extent));
        tx.prefetch("read the stream", queries).await;
        first_batch = FirstBatch::fetch(tx, stream).await?;
    }

    let mut circumstances = base_circumstances(tx, read(instances::ERROR_CONTEXT, &instances)?);
    delays::add_claim_results(&mut circumstances, &idle, &map)?;
    let checkup = health::run_checkup(tx, extent, &circumstances).await?;
    let mut stream_facts = StreamFacts {
        resolved,
        circumstances,
        checkup,
        lanes: Vec::new(),
        gaps: Vec::new(),
    };

    match subject {
        DiagnosisSubject::Message(message) => {
            examine_message(tx, message, &mut stream_facts).await?;
        }
        DiagnosisSubject::Stream(stream) => {
            // Do this before the scans, because a timeout aborts the transaction.
            let requested = if stream == id {
                Vec::new()
            } else {
                fetch_rows_with_context(tx, &[id], None).await?
            };
            examine_stream(tx, stream, first_batch, limit, &mut stream_facts).await?;
            for row in requested.into_iter().filter_map(|(_, row)| row.into_read()) {
                add_requested_row(&mut stream_facts.lanes, row);
            }
        }
    }

    if !tx.is_aborted() && stream_facts.lanes.iter().any(may_depend_on_broker) {
        delays::try_to_look_for_outage(tx, &mut stream_facts.circumstances).await?;
    }
    let awaits_capability =
        |lane: &LaneFacts| lane.rows.iter().any(|it| it.row.awaits_capability());
    if !tx.is_aborted() && stream_facts.lanes.iter().any(awaits_capability) {
        let circumstances = &mut stream_facts.circumstances;
        circumstances.withholding_mode = delays::fetch_operating_mode(tx, circumstances).await?;
    }
    let is_affected = |lane| may_depend_on_window(lane, &stream_facts.circumstances);
    if !tx.is_aborted() && stream_facts.lanes.iter().any(is_affected) {
        let circumstances = &mut stream_facts.circumstances;
        circumstances.crowded_queues = claim_window::try_to_find_crowded(tx, circumstances).await?;
    }
    Ok(stream_facts)
}

/// Whether an instance has taken a row of this outbox lane. Other lanes are spared the search.
fn may_depend_on_broker(lane: &LaneFacts) -> bool {
    let mut rows = lane.rows.iter();
    lane.lane.table == WorkTable::Outbox && rows.any(|facts| facts.row.instance_id.is_some())
}

/// Whether a lane may be a victim or a cause of a stopped queue. Other lanes are spared the search.
fn may_depend_on_window(lane: &LaneFacts, circumstances: &ServiceCircumstances) -> bool {
    if lane.counts.blockers > 0 {
        return lane.counts.followers >= Some(SMALLEST_WINDOW);
    }
    let mut causes = lane.rows.iter().map(|row| diagnose_row(row, circumstances));
    circumstances.rules.has_claim_window(lane.lane.table)
        && causes.any(|cause| cause.is_claimable())
}

fn instance_queries(tx: &ReadTx<'_>) -> [Statement; 3] {
    let [idle, map] = delays::claim_queries(tx);
    [instances::list_query(tx), idle, map]
}

/// Adds the row that the user asked about to its lane, unless it is already processed.
fn add_requested_row(lanes: &mut [LaneFacts], row: RowFacts) {
    let lane = lane_of_row(&row);
    if row.row.processed_at.is_none()
        && let Some(facts) = lanes.iter_mut().find(|facts| facts.lane == lane)
    {
        facts.requested_id = Some(row.row.message_id);
        facts.rows.push(row);
    }
}

const STREAM_CONTEXT: &str = "read the stream";

/// The first batch of queries: the stream's summary, and each table's lanes as far as indexes find
/// them.
fn first_batch_queries(tx: &ReadTx<'_>, stream: Uuid) -> [Statement; 4] {
    let capabilities = tx.capabilities();
    let full_scan = false;
    let grouped_rows_block = capabilities.rules.grouped_rows_block;
    let outbox = if capabilities.has_outbox_stream_index() {
        lane_query(OUTBOX_LANE, stream)
            .param("full_scan", full_scan)
            .param("grouped_rows_block", grouped_rows_block)
    } else {
        lane_query(OUTBOX_SCHEDULED, stream).param("grouped_rows_block", grouped_rows_block)
    };
    let inbox = if capabilities.has_split_inbox() {
        lane_query(INBOX_LANE, stream).param("full_scan", full_scan)
    } else {
        lane_query(INBOX_SCHEDULED, stream)
    };

    [
        statement(SUMMARY).param("stream", stream),
        outbox,
        inbox,
        lane_query(PERSPECTIVE_LANES, stream),
    ]
}

impl FirstBatch {
    async fn fetch(tx: &mut ReadTx<'_>, stream: Uuid) -> Result<Self> {
        let queries = first_batch_queries(tx, stream);
        let [summary, outbox, inbox, perspective] = tx.batch(STREAM_CONTEXT, queries).await?;

        let summary = read(STREAM_CONTEXT, &summary)?
            .pop()
            .ok_or_else(|| Error::bug("the query returned no row for a stream"))?;
        let mut lanes = Vec::new();
        for rows in [perspective, outbox, inbox] {
            lanes.append(&mut read(STREAM_CONTEXT, &rows)?);
        }

        Ok(Self { summary, lanes })
    }
}

/// Reads the service-wide facts: instances, rules and stream owners.
pub async fn fetch_circumstances(tx: &mut ReadTx<'_>) -> Result<ServiceCircumstances> {
    let queries = circumstances_queries(tx);
    let [
        instances,
        holders,
        starving_rows,
        unstamped,
        partitions,
        idle,
        map,
    ] = tx.batch(instances::ERROR_CONTEXT, queries).await?;

    let mut circumstances = base_circumstances(tx, read(instances::ERROR_CONTEXT, &instances)?);
    let holders: Vec<Uuid> = decode_ids(HOLDERS_CONTEXT, &holders)?;
    circumstances.stream_holders = holders
        .into_iter()
        .filter(|holder| circumstances.is_live(*holder))
        .collect();
    circumstances.starving_rows = decode_ids(STARVING_ROWS_CONTEXT, &starving_rows)?;
    circumstances.unstamped = read(delays::ERROR_CONTEXT, &unstamped)?
        .pop()
        .unwrap_or_default();
    circumstances.partitions = read(delays::ERROR_CONTEXT, &partitions)?;
    delays::add_claim_results(&mut circumstances, &idle, &map)?;
    Ok(circumstances)
}

/// Like [`fetch_circumstances`], with the crowded queues and an outage. It prefetches a quick search
/// for [`health::run_checkup`] in the same round trip.
pub async fn fetch_circumstances_and_prefetch_health(
    tx: &mut ReadTx<'_>,
) -> Result<ServiceCircumstances> {
    let mut queries = Vec::from(circumstances_queries(tx));
    queries.extend(health::checkup_queries(tx, CheckupExtent::Quick));
    queries.extend(claim_window::crowding_queries(tx));
    queries.extend(delays::outage_queries(tx));
    tx.prefetch("check the service's health", queries).await;

    let mut circumstances = fetch_circumstances(tx).await?;
    delays::try_to_look_for_outage(tx, &mut circumstances).await?;
    circumstances.crowded_queues = claim_window::try_to_find_crowded(tx, &circumstances).await?;
    Ok(circumstances)
}

/// The queries behind [`fetch_circumstances`], for batching.
pub fn circumstances_queries(tx: &ReadTx<'_>) -> [Statement; 7] {
    let [idle, map] = delays::claim_queries(tx);
    [
        instances::list_query(tx),
        holders_query(tx),
        starving_rows_query(tx),
        delays::unstamped_query(tx),
        delays::partitions_query(tx),
        idle,
        map,
    ]
}

const HOLDERS_CONTEXT: &str = "read the stream owners";

/// The query for which instances own streams, which affects inbox rows without one (facts §4).
fn holders_query(tx: &ReadTx<'_>) -> Statement {
    statement_if(tx.rules().skips_streamless_rows, STREAM_HOLDERS)
}

const STARVING_ROWS_CONTEXT: &str = "check why the inbox is not being claimed";

/// The query for inbox rows that keep others from being claimed (facts §4).
fn starving_rows_query(tx: &ReadTx<'_>) -> Statement {
    statement_if(tx.rules().skips_streamless_rows, STARVING_INBOX)
}

fn base_circumstances(tx: &ReadTx<'_>, instances: Vec<InstanceFacts>) -> ServiceCircumstances {
    ServiceCircumstances {
        now: Some(tx.now()),
        instances,
        is_audit_log_hidden: tx.capabilities().is_audit_log_hidden(),
        rules: tx.rules(),
        ..ServiceCircumstances::default()
    }
}

/// Examines a row that has no stream.
async fn examine_message(
    tx: &mut ReadTx<'_>,
    message: Uuid,
    stream_facts: &mut StreamFacts,
) -> Result<()> {
    stream_facts.circumstances.stream_holders = fetch_circumstances(tx).await?.stream_holders;
    for row in fetch_readable_rows(tx, &[message], None, &mut stream_facts.gaps).await? {
        let counts = LaneCounts {
            waiting: Some(1),
            followers: Some(0),
            freed: Some(0),
            ahead: Some(0),
            ..LaneCounts::default()
        };
        stream_facts.lanes.push(LaneFacts {
            lane: lane_of_row(&row),
            rows: vec![row],
            counts,
            requested_id: None,
        });
    }
    Ok(())
}

async fn examine_stream(
    tx: &mut ReadTx<'_>,
    stream: Uuid,
    first_batch: FirstBatch,
    limit: StreamScanLimit,
    stream_facts: &mut StreamFacts,
) -> Result<()> {
    let capabilities = tx.capabilities();
    let full_scan = true;
    let mut scans = Vec::new();
    if !capabilities.has_outbox_stream_index() {
        let scan = lane_query(OUTBOX_LANE, stream)
            .param("full_scan", full_scan)
            .param("grouped_rows_block", capabilities.rules.grouped_rows_block);
        scans.push((WorkTable::Outbox, scan));
    }

    let is_large_inbox = first_batch.summary.large_inbox;
    if !capabilities.has_split_inbox() || (is_large_inbox && limit.is_explicit) {
        let scan = lane_query(INBOX_LANE, stream).param("full_scan", full_scan);
        scans.push((WorkTable::Inbox, scan));
    } else if is_large_inbox {
        stream_facts.gaps.push(
            "inbox rows without a wh_inbox_state row were not searched because no index covers \
             them; use `--scan-limit` to scan for them"
                .to_owned(),
        );
    }

    merge_lanes(&mut stream_facts.lanes, &first_batch.lanes);
    fetch_rows(tx, &first_batch.lanes, stream_facts).await?;
    occurrence::add_schedule_details(tx, &mut stream_facts.lanes).await?;

    // From here on, a statement may time out and abort the transaction.
    let mut scans = scans.into_iter();
    while let Some((table, scan)) = scans.next() {
        let scanned = tx
            .batch(
                STREAM_CONTEXT,
                [Statement::set_timeout(limit.scan_limit), scan],
            )
            .await;
        let Some([_, lane_rows]) = ignore_timeout(scanned)? else {
            note_timeout(stream_facts, table);
            for (skipped_table, _) in scans {
                note_timeout(stream_facts, skipped_table);
            }
            return Ok(());
        };

        let lane_rows: Vec<LaneRow> = read(STREAM_CONTEXT, &lane_rows)?;
        merge_lanes(&mut stream_facts.lanes, &lane_rows);
        fetch_rows(tx, &lane_rows, stream_facts).await?;
    }

    occurrence::count_later(tx, stream, &mut stream_facts.lanes).await
}

/// Reports that `table` was not fully searched, and makes sure that it has a lane.
fn note_timeout(stream_facts: &mut StreamFacts, table: WorkTable) {
    stream_facts.gaps.push(format!(
        "searching the {table} timed out, so some of this stream's messages may be missing"
    ));

    if !stream_facts
        .lanes
        .iter()
        .any(|facts| facts.lane.table == table)
    {
        stream_facts.lanes.push(LaneFacts {
            lane: StreamLane {
                table,
                perspective: None,
            },
            rows: Vec::new(),
            counts: LaneCounts::default(),
            requested_id: None,
        });
    }
}

fn lane_query(sql: Query, stream: Uuid) -> Statement {
    statement(sql)
        .param("stream", stream)
        .param("max_ids", ROWS_PER_KIND)
}

/// Turns a timeout into `None`.
fn ignore_timeout<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if error.status() == ExitStatus::Timeout => Ok(None),
        Err(error) => Err(error),
    }
}

fn lane_of_summary(row: &LaneRow) -> Option<StreamLane> {
    let table = WorkTable::from_wh_name(&row.source_table)?;
    Some(StreamLane {
        table,
        perspective: row.perspective_name.clone(),
    })
}

fn lane_of_row(facts: &RowFacts) -> StreamLane {
    StreamLane {
        table: facts.row.table,
        perspective: facts.row.perspective_name.clone(),
    }
}

/// Merges query results into the lanes. A later, more complete count replaces an earlier one.
fn merge_lanes(lanes: &mut Vec<LaneFacts>, lane_rows: &[LaneRow]) {
    for row in lane_rows {
        let Some(lane) = lane_of_summary(row) else {
            continue;
        };
        let counts = LaneCounts {
            waiting: row.waiting,
            blockers: row.blockers,
            followers: row.followers,
            leased_followers: row.leased_followers,
            tied: row.tied,
            freed: row.freed,
            oldest_follower_at: row.oldest_follower_at,
            ahead: row.ahead,
        };

        match lanes.iter_mut().find(|facts| facts.lane == lane) {
            None => lanes.push(LaneFacts {
                lane,
                rows: Vec::new(),
                counts,
                requested_id: None,
            }),
            Some(existing) => {
                let blockers = existing.counts.blockers.max(counts.blockers);
                if counts.waiting.is_some() {
                    existing.counts = counts;
                }
                existing.counts.blockers = blockers;
            }
        }
    }
}

/// Fetches rows by id, and reports unreadable ones in `gaps`.
async fn fetch_readable_rows(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    table: Option<WorkTable>,
    gaps: &mut Vec<String>,
) -> Result<Vec<RowFacts>> {
    let rows = fetch_rows_with_context(tx, ids, table)
        .await?
        .into_iter()
        .map(|(_, row)| row)
        .collect();
    let (rows, unreadable) = DecodedRow::split(rows);
    gaps.extend(unreadable.iter().map(ToString::to_string));
    Ok(rows)
}

/// Fetches the rows that `lane_rows` names and adds them to their lanes.
async fn fetch_rows(
    tx: &mut ReadTx<'_>,
    lane_rows: &[LaneRow],
    stream_facts: &mut StreamFacts,
) -> Result<()> {
    let StreamFacts { lanes, gaps, .. } = stream_facts;
    let is_fetched = |id: Uuid| {
        lanes
            .iter()
            .flat_map(|facts| &facts.rows)
            .any(|facts| facts.row.message_id == id)
    };
    let mut ids: Vec<Uuid> = lane_rows
        .iter()
        .flat_map(|row| row.ids.iter().copied())
        .filter(|id| !is_fetched(*id))
        .collect();
    ids.sort_unstable();
    ids.dedup();

    let table = rows::only_table(lane_rows.iter().map(|row| row.source_table.as_str()));
    for row in fetch_readable_rows(tx, &ids, table, gaps).await? {
        let lane = lane_of_row(&row);
        let is_listed = lane_rows.iter().any(|lane_row| {
            lane_of_summary(lane_row).as_ref() == Some(&lane)
                && lane_row.ids.contains(&row.row.message_id)
        });
        if is_listed && let Some(facts) = lanes.iter_mut().find(|facts| facts.lane == lane) {
            facts.rows.push(row);
        }
    }

    Ok(())
}

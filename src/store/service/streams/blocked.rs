//! Finds the blocked and stalled lanes of a service, for `stream blocked` and the overview.
//!
//! A lane is blocked if its head can't run yet, and stalled if that won't change without an
//! operator. A gap is a sentence that describes rows which were not searched.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use super::rows::{self, fetch_rows_with_context};
use crate::base::instant::Instant;
use crate::domain::diagnosis::{
    HeldBackMessages, LaneSurvey, RowFacts, ServiceCircumstances, SurveyedStreams, is_blocking,
};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::depth::ScanCutoff;
use crate::store::postgres::prefetch::OPTIONAL_QUERY_TIMEOUT;
use crate::store::postgres::read::{DecodedRow, ReadTx, read};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::partial_reads::{self, TablePart};
use crate::store::service::work_rows::{RowKey, note_hidden_lock_waiters, retry_ends};

const PAGE: &str = include_str!("blocked/page.sql");

queries! {
    // Checks which tables are too large to scan cheaply.
    LARGE_TABLES = ["
        SELECT is_large_work_table('wh_outbox') AS outbox,
               is_large_work_table('wh_inbox') AS inbox"];

    BLOCKED_OUTBOX = [
        include_str!("blocked/blocked_outbox.sql"),
        PAGE,
        "SELECT * FROM listing CROSS JOIN overdue_for_grouping",
    ];
    BLOCKED_INBOX = [include_str!("blocked/blocked_inbox.sql"), PAGE, "SELECT * FROM listing"];
    BLOCKED_PERSPECTIVE =
        [include_str!("blocked/blocked_perspective.sql"), PAGE, "SELECT * FROM listing"];
    OUTBOX_FOLLOWERS = [include_str!("blocked/outbox_followers.sql")];
    INBOX_FOLLOWERS = [include_str!("blocked/inbox_followers.sql")];
    PERSPECTIVE_FOLLOWERS = [include_str!("blocked/perspective_followers.sql")];
}

#[derive(Clone, Debug, Default)]
pub struct BlockedFilter {
    /// The tables to search; empty means all.
    pub tables: Vec<WorkTable>,
    /// The streams to search; `None` means all.
    pub streams: Option<Vec<Uuid>>,
    /// Only lanes that will never move without an operator.
    pub stalled_only: bool,
    /// Include projection items that are being processed, or whose instance has only just stopped.
    pub include_working: bool,
    /// Count the rows behind the heads even where no index finds them.
    pub count_followers: bool,
    /// The timeout for each unindexed search. If set, large tables are scanned too, unless
    /// they are known to have no unindexed rows.
    pub scan_limit: Option<Duration>,
    /// The tables that have rows no index finds, if already known. A large table is then scanned
    /// only if it is listed.
    pub tables_with_unindexed_rows: Option<Vec<WorkTable>>,
}

impl BlockedFilter {
    fn includes(&self, table: WorkTable) -> bool {
        self.tables.is_empty() || self.tables.contains(&table)
    }
}

/// A blocked or stalled lane.
#[derive(Clone, Debug)]
pub struct BlockedLaneHead {
    /// The blocking row, or the stalled row if nothing blocks.
    pub head: DecodedRow<RowFacts>,
    pub position: LanePosition,
    /// The number of rows behind the head, if it blocks and they were counted.
    pub follower_count: Option<i64>,
    /// When the oldest follower was created.
    pub oldest_follower_at: Option<Instant>,
    /// Since when the follower that has been due for longest has waited.
    pub followers_wait_since: Option<Instant>,
}

impl BlockedLaneHead {
    pub fn awaits_lock(&self) -> bool {
        let head = self.head.as_read();
        head.is_some_and(|facts| facts.row.awaited_lock.is_some())
    }
}

/// The sort key of a lane. The one that has waited longest comes first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LanePosition {
    pub since: Instant,
    /// The table's name in the database.
    pub table: String,
    /// Nil for a row without a stream.
    pub stream: Uuid,
    /// Empty unless the lane is a projection.
    pub perspective: String,
    pub head: Uuid,
}

impl BlockedLaneHead {
    pub fn stream_id(&self) -> Option<Uuid> {
        match self.row() {
            Some(row) => row.stream_id,
            None => Some(self.position.stream).filter(|stream| !stream.is_nil()),
        }
    }

    fn row(&self) -> Option<&WorkRow> {
        self.head.as_read().map(|facts| &facts.row)
    }
}

#[derive(Clone, Debug, Default)]
pub struct BlockedLanes {
    /// The requested lanes, longest waiting first.
    pub lanes: Vec<BlockedLaneHead>,
    /// Lane counts by table.
    pub surveys: BTreeMap<WorkTable, LaneSurvey>,
    /// Distinct streams across all tables.
    pub streams: SurveyedStreams,
    /// Outbox messages that should have been grouped with others and sent by now.
    pub overdue_for_grouping: HeldBackMessages,
    /// Sentences that describe what was not searched.
    pub gaps: Vec<String>,
}

impl BlockedLanes {
    /// Whether a fetched lane waits for a lock. Nothing retries it, and it may wait indefinitely.
    pub fn awaits_lock(&self) -> bool {
        self.lanes.iter().any(BlockedLaneHead::awaits_lock)
    }

    /// The totals across all tables.
    pub fn survey(&self) -> LaneSurvey {
        LaneSurvey {
            streams: self.streams,
            ..self.surveys.values().copied().sum()
        }
    }
}

#[derive(FromRow)]
struct HeadRow {
    lanes: i64,
    blocked: i64,
    stalled: i64,
    streams: i64,
    stuck: i64,
    stream_ids: Option<Vec<Uuid>>,
    stuck_ids: Option<Vec<Uuid>>,
    /// Only set for the outbox.
    #[sqlx(default)]
    grouped: i64,
    #[sqlx(default)]
    first_grouped: Option<Uuid>,
    stream_id: Option<Uuid>,
    perspective_name: Option<String>,
    message_id: Option<Uuid>,
    since: Option<Instant>,
}

impl HeadRow {
    fn survey(&self, partial: bool) -> LaneSurvey {
        LaneSurvey {
            total: self.lanes,
            blocked: self.blocked,
            stalled: self.stalled,
            streams: SurveyedStreams {
                total: self.streams,
                stuck: self.stuck,
                is_lower_bound: false,
            },
            is_incomplete: partial,
        }
    }

    /// Returns `None` for a row that carries only the totals.
    fn into_position(self, table: WorkTable) -> Option<LanePosition> {
        Some(LanePosition {
            since: self.since?,
            table: table.wh_name().to_owned(),
            stream: self.stream_id.unwrap_or_default(),
            perspective: self.perspective_name.unwrap_or_default(),
            head: self.message_id?,
        })
    }
}

/// Which tables are too large to scan by default.
#[derive(FromRow)]
struct LargeTables {
    outbox: bool,
    inbox: bool,
}

async fn fetch_large_tables(tx: &mut ReadTx<'_>) -> Result<LargeTables> {
    const ERROR_CONTEXT: &str = "read the schema";
    let [large] = tx.batch(ERROR_CONTEXT, [large_tables_query()]).await?;
    read(ERROR_CONTEXT, &large)?
        .pop()
        .ok_or_else(|| Error::bug("a query that should return one row returned none"))
}

/// The query for which tables are too large for [`find_blocked`] to scan by default.
pub fn large_tables_query() -> Statement {
    statement(LARGE_TABLES)
}

/// Lists up to `limit` blocked and stalled lanes, longest waiting first, with totals. A search that
/// exceeds its own timeout is reported as a gap rather than an error.
///
/// `after` is the position at which the previous page ended, and whether a lane at that position is
/// included.
pub async fn find_blocked(
    tx: &mut ReadTx<'_>,
    filter: &BlockedFilter,
    after: Option<(&LanePosition, bool)>,
    circumstances: &ServiceCircumstances,
    limit: i64,
) -> Result<BlockedLanes> {
    note_hidden_lock_waiters(tx);
    let large = fetch_large_tables(tx).await?;
    let has_outbox = filter.includes(WorkTable::Outbox);
    if has_outbox && filter.streams.is_none() && filter.scan_limit.is_none() {
        partial_reads::narrow(tx, TablePart::Scheduled).await;
    }

    let searches: Vec<TableSearch<'_>> = WorkTable::ALL
        .into_iter()
        .filter(|table| filter.includes(*table))
        .map(|table| TableSearch {
            has_split_inbox: tx.capabilities().has_split_inbox(),
            has_outbox_stream_index: tx.capabilities().has_outbox_stream_index(),
            table,
            filter,
            after,
            circumstances,
            limit,
            last_try: tx.capabilities().last_expected_try(table),
            cut: match table {
                WorkTable::Outbox => partial_reads::scan_cutoff(tx, TablePart::Scheduled),
                WorkTable::Inbox | WorkTable::Perspective => None,
            },
        })
        .collect();
    tx.prefetch(
        "look for blocked streams",
        search_queries(&searches, &large, filter),
    )
    .await;

    let (mut result, mut positions) = run_searches(tx, &searches, &large).await?;
    positions.sort_unstable();
    positions.truncate(usize::try_from(limit).unwrap_or(usize::MAX));

    let count_outbox = tx.capabilities().has_outbox_stream_index() || filter.count_followers;
    result.lanes = fetch_heads(tx, positions, count_outbox).await?;
    count_followers(tx, &mut result.lanes, count_outbox, circumstances).await?;
    Ok(result)
}

/// The queries behind [`run_searches`], for prefetching.
fn search_queries(
    searches: &[TableSearch<'_>],
    large: &LargeTables,
    filter: &BlockedFilter,
) -> Vec<Statement> {
    let scan_limit = filter.scan_limit.unwrap_or(OPTIONAL_QUERY_TIMEOUT);
    let query = |search: &TableSearch<'_>| {
        if search.is_thorough(large) {
            search
                .query(SearchMode::Thorough)
                .prefetched_within(scan_limit)
        } else {
            search.query(SearchMode::Indexed)
        }
    };
    searches.iter().map(query).collect()
}

/// Returns the totals, still without lanes, and the position of each lane that was found.
async fn run_searches(
    tx: &mut ReadTx<'_>,
    searches: &[TableSearch<'_>],
    large: &LargeTables,
) -> Result<(BlockedLanes, Vec<LanePosition>)> {
    let mut result = BlockedLanes::default();
    let mut positions = Vec::new();
    let mut streams = Vec::new();
    let mut stuck = Vec::new();

    for search in searches {
        let (mut rows, gap) = search.run(tx, large).await?;
        let is_partial = gap.is_some() || search.cut.is_some();
        let survey = rows
            .first()
            .map(|row| row.survey(is_partial))
            .unwrap_or_default();
        result.surveys.insert(search.table, survey);
        result.gaps.extend(gap);
        if let Some(row) = rows.first()
            && row.grouped > 0
        {
            result.overdue_for_grouping = HeldBackMessages {
                count: row.grouped,
                first: row.first_grouped,
            };
        }

        let stream_ids = rows.iter_mut().find_map(|row| row.stream_ids.take());
        let stuck_ids = rows.iter_mut().find_map(|row| row.stuck_ids.take());
        streams.push((survey.streams.total, stream_ids.unwrap_or_default()));
        stuck.push((survey.streams.stuck, stuck_ids.unwrap_or_default()));
        positions.extend(
            rows.into_iter()
                .filter_map(|row| row.into_position(search.table)),
        );
    }

    let all = distinct_streams(&streams);
    let stuck = distinct_streams(&stuck);
    result.streams = SurveyedStreams {
        total: all.count.max(stuck.count),
        stuck: stuck.count,
        is_lower_bound: all.is_lower_bound || stuck.is_lower_bound,
    };
    Ok((result, positions))
}

#[derive(Debug, PartialEq, Eq)]
struct DistinctStreamCount {
    count: i64,
    /// Whether there may be more streams, because some ids are unknown.
    is_lower_bound: bool,
}

/// Counts distinct streams across tables, given each table's count and first ids.
fn distinct_streams(tables: &[(i64, Vec<Uuid>)]) -> DistinctStreamCount {
    let count = |ids: usize| i64::try_from(ids).unwrap_or(i64::MAX);
    let largest = tables
        .iter()
        .map(|(streams, _)| *streams)
        .max()
        .unwrap_or_default();
    let ids: BTreeSet<&Uuid> = tables.iter().flat_map(|(_, ids)| ids).collect();
    let all_ids_known = tables
        .iter()
        .all(|(streams, ids)| count(ids.len()) == *streams);
    let several_tables = tables.iter().filter(|(streams, _)| *streams > 0).count() > 1;

    DistinctStreamCount {
        count: largest.max(count(ids.len())),
        is_lower_bound: several_tables && !all_ids_known,
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum SearchMode {
    /// Only the rows that an index finds.
    Indexed,
    /// The whole table.
    Thorough,
}

/// The search of one table.
struct TableSearch<'s> {
    table: WorkTable,
    filter: &'s BlockedFilter,
    after: Option<(&'s LanePosition, bool)>,
    circumstances: &'s ServiceCircumstances,
    limit: i64,
    last_try: i64,
    has_split_inbox: bool,
    has_outbox_stream_index: bool,
    cut: Option<ScanCutoff>,
}

const SEARCH_CONTEXT: &str = "find the blocked streams";

impl TableSearch<'_> {
    /// Whether to search the whole table, which we do if it is cheap or was requested.
    fn is_thorough(&self, large: &LargeTables) -> bool {
        let large = match self.table {
            WorkTable::Outbox => large.outbox,
            WorkTable::Inbox => large.inbox && !self.has_split_inbox,
            WorkTable::Perspective => false,
        };
        // Finding unindexed rows takes a full scan.
        let should_scan = self
            .has_unindexed_rows()
            .unwrap_or(self.filter.scan_limit.is_some());
        !large || should_scan
    }

    /// Whether the table has rows that no index finds, or `None` if that is unknown.
    fn has_unindexed_rows(&self) -> Option<bool> {
        self.filter
            .tables_with_unindexed_rows
            .as_ref()
            .map(|tables| tables.contains(&self.table))
    }

    /// Runs either the full search under a timeout, or the indexed search. Returns the rows, and
    /// the gap if the search was incomplete.
    async fn run(
        &self,
        tx: &mut ReadTx<'_>,
        large: &LargeTables,
    ) -> Result<(Vec<HeadRow>, Option<String>)> {
        let gap_reason = if self.is_thorough(large) {
            let query = self.query(SearchMode::Thorough);
            if let [Some(rows)] = tx
                .batch_with_timeout(SEARCH_CONTEXT, self.filter.scan_limit, [query])
                .await?
            {
                return Ok((read(SEARCH_CONTEXT, &rows)?, None));
            }
            Some("no index covers them and the scan timed out")
        } else if self.has_unindexed_rows().is_none() {
            Some("no index covers them")
        } else {
            None
        };

        let gap = gap_reason.map(|reason| {
            let longer_scan = command!("stream blocked --scan-limit 30s");
            format!(
                "{} were not searched because {reason}; run {longer_scan} to scan for longer",
                self.describe_unindexed_rows()
            )
        });

        let [rows] = tx
            .batch(SEARCH_CONTEXT, [self.query(SearchMode::Indexed)])
            .await?;
        Ok((read(SEARCH_CONTEXT, &rows)?, gap))
    }

    /// Describes the rows that no index finds.
    fn describe_unindexed_rows(&self) -> &'static str {
        match self.table {
            WorkTable::Outbox => {
                "outbox rows that have a lease with no expiry or are overdue for grouping"
            }
            WorkTable::Inbox if self.has_split_inbox => {
                "inbox rows that are parked, leased with no expiry or missing a wh_inbox_state row"
            }
            WorkTable::Inbox => "inbox rows leased with no expiry",
            WorkTable::Perspective => {
                "projections waiting for an event, a cursor or their stream's owner"
            }
        }
    }

    fn query(&self, mode: SearchMode) -> Statement {
        let sql = match self.table {
            WorkTable::Outbox => BLOCKED_OUTBOX,
            WorkTable::Inbox => BLOCKED_INBOX,
            WorkTable::Perspective => BLOCKED_PERSPECTIVE,
        };
        let after = self.after.map(|(position, _)| position);
        let find = statement(sql)
            .param("limit", i32::try_from(self.limit).unwrap_or(i32::MAX))
            .param("after_since", after.map(|position| position.since))
            .param("after_table", after.map(|position| position.table.clone()))
            .param("after_stream", after.map(|position| position.stream))
            .param(
                "after_projection",
                after.map(|position| position.perspective.clone()),
            )
            .param("after_head", after.map(|position| position.head))
            .param(
                "inclusive",
                self.after.is_some_and(|(_, included)| included),
            )
            .param("streams", self.filter.streams.clone())
            .param("last_try", self.last_try)
            .param("is_thorough", mode == SearchMode::Thorough)
            .with_scan_cutoff(self.cut);

        match self.table {
            WorkTable::Outbox => find
                .param("stalled_only", self.filter.stalled_only)
                .param("has_stream_index", self.has_outbox_stream_index)
                .param(
                    "grouped_rows_block",
                    self.circumstances.rules.grouped_rows_block,
                ),
            WorkTable::Inbox => {
                let streamless_claim_limit = self.circumstances.streamless_claim_limit();
                let rank = streamless_claim_limit
                    .flatten()
                    .and_then(|rank| i32::try_from(rank).ok());
                find.param("instances_own_streams", streamless_claim_limit.is_some())
                    .param(
                        "may_skip_streamless",
                        self.circumstances.may_skip_streamless_rows(),
                    )
                    .param("only_owner_rank", rank)
                    .param("instance_count", self.circumstances.claimer_count())
                    .param("has_schedule_index", !self.has_split_inbox)
                    .param("stalled_only", self.filter.stalled_only)
            }
            WorkTable::Perspective => find
                .param("stalled_only", self.filter.stalled_only)
                .param(
                    "healthy_instances",
                    self.circumstances.instances_needing_no_operator(),
                )
                .param("include_working", self.filter.include_working)
                .param(
                    "stopped_owners_block",
                    self.circumstances.has_live_instance()
                        && !self.circumstances.rules.ignores_lapsed_owners,
                )
                .param(
                    "ignores_lapsed_owners",
                    self.circumstances.rules.ignores_lapsed_owners,
                )
                .param("live_instances", self.circumstances.live_instance_ids()),
        }
    }
}

/// Fetches the heads at these positions with their context. The follower queries are prefetched in
/// the same batch.
async fn fetch_heads(
    tx: &mut ReadTx<'_>,
    positions: Vec<LanePosition>,
    count_outbox: bool,
) -> Result<Vec<BlockedLaneHead>> {
    let ids: Vec<Uuid> = positions.iter().map(|position| position.head).collect();
    let table = rows::only_table(positions.iter().map(|position| position.table.as_str()));
    if !ids.is_empty() {
        let mut queries = Vec::from(rows::rows_with_context_queries(tx, &ids, table));
        for table in WorkTable::ALL {
            if count_outbox || table != WorkTable::Outbox {
                queries.extend(followers_query(table, &positions));
            }
            if positions.iter().any(|it| it.table == table.wh_name()) {
                queries.extend(retry_ends::limit_query(tx, table));
            }
        }
        tx.prefetch("read the blocked streams", queries).await;
    }

    let mut rows: BTreeMap<RowKey, DecodedRow<RowFacts>> = fetch_rows_with_context(tx, &ids, table)
        .await?
        .into_iter()
        .collect();
    let head = |position: LanePosition| {
        let key = RowKey {
            table: WorkTable::from_wh_name(&position.table)?,
            message_id: position.head,
        };

        Some(BlockedLaneHead {
            head: rows.remove(&key)?,
            position,
            follower_count: None,
            oldest_follower_at: None,
            followers_wait_since: None,
        })
    };

    Ok(positions.into_iter().filter_map(head).collect())
}

#[derive(FromRow)]
struct FollowersRow {
    message_id: Uuid,
    followers: i64,
    oldest_follower_at: Option<Instant>,
    waiting_since: Option<Instant>,
}

/// The query for the rows behind a table's heads. Returns `None` if no head there has a stream.
fn followers_query<'p>(
    table: WorkTable,
    positions: impl IntoIterator<Item = &'p LanePosition>,
) -> Option<Statement> {
    let heads: Vec<Uuid> = positions
        .into_iter()
        .filter(|position| position.table == table.wh_name() && !position.stream.is_nil())
        .map(|position| position.head)
        .collect();
    if heads.is_empty() {
        return None;
    }

    let sql = match table {
        WorkTable::Outbox => OUTBOX_FOLLOWERS,
        WorkTable::Inbox => INBOX_FOLLOWERS,
        WorkTable::Perspective => PERSPECTIVE_FOLLOWERS,
    };
    Some(statement(sql).param("heads", &heads))
}

/// Counts the rows behind blocking heads. Outbox rows are counted only if an index covers them or
/// the user asked.
async fn count_followers(
    tx: &mut ReadTx<'_>,
    lanes: &mut [BlockedLaneHead],
    count_outbox: bool,
    circumstances: &ServiceCircumstances,
) -> Result<()> {
    const ERROR_CONTEXT: &str = "count the followers";

    for table in WorkTable::ALL {
        let is_blocking = |lane: &BlockedLaneHead| {
            lane.row()
                .is_some_and(|row| row.table == table && is_blocking(row, circumstances))
        };
        if !lanes.iter().any(is_blocking) || (table == WorkTable::Outbox && !count_outbox) {
            continue;
        }
        let Some(query) = followers_query(table, lanes.iter().map(|lane| &lane.position)) else {
            continue;
        };

        let [rows] = tx.batch(ERROR_CONTEXT, [query]).await?;
        let by_head: BTreeMap<Uuid, FollowersRow> = read::<FollowersRow>(ERROR_CONTEXT, &rows)?
            .into_iter()
            .map(|row| (row.message_id, row))
            .collect();
        for lane in lanes.iter_mut().filter(|lane| is_blocking(lane)) {
            let followers_row = by_head.get(&lane.position.head);
            lane.follower_count = Some(followers_row.map_or(0, |row| row.followers));
            lane.oldest_follower_at = followers_row.and_then(|row| row.oldest_follower_at);
            lane.followers_wait_since = followers_row.and_then(|row| row.waiting_since);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_in_several_tables_counts_once() {
        let ids = |ids: &[u128]| {
            ids.iter()
                .map(|id| Uuid::from_u128(*id))
                .collect::<Vec<_>>()
        };
        let exactly = |count| DistinctStreamCount {
            count,
            is_lower_bound: false,
        };
        let at_least = |count| DistinctStreamCount {
            count,
            is_lower_bound: true,
        };

        assert_eq!(distinct_streams(&[]), exactly(0));
        assert_eq!(
            distinct_streams(&[(2, ids(&[1, 2])), (0, ids(&[])), (2, ids(&[2, 3]))]),
            exactly(3)
        );
        assert_eq!(
            distinct_streams(&[(9_000, ids(&[1, 2])), (0, ids(&[]))]),
            exactly(9_000)
        );
        assert_eq!(
            distinct_streams(&[(9_000, ids(&[1, 2])), (1, ids(&[7]))]),
            at_least(9_000)
        );
    }
}

//! All blocked and stalled lanes of a service: the one source of `stream blocked` and of the
//! overview.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use super::rows::{self, rows_with_context};
use crate::base::instant::Instant;
use crate::domain::diagnosis::{
    HeldBackMessages, LaneSurvey, RowFacts, ServiceCircumstances, SurveyedStreams, blocks,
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
use crate::store::service::work_rows::RowKey;

queries! {
    // Checks which tables are too large to scan cheaply.
    LARGE_TABLES = ["
        SELECT
            pg_relation_size('wh_outbox') > 2000 * current_setting('block_size')::bigint AS outbox,
            pg_relation_size('wh_inbox') > 2000 * current_setting('block_size')::bigint AS inbox"];

    BLOCKED_OUTBOX = [include_str!("blocked/blocked_outbox.sql")];
    BLOCKED_INBOX = [include_str!("blocked/blocked_inbox.sql")];
    BLOCKED_PERSPECTIVE = [include_str!("blocked/blocked_perspective.sql")];
    OUTBOX_FOLLOWERS = [include_str!("blocked/outbox_followers.sql")];
    INBOX_FOLLOWERS = [include_str!("blocked/inbox_followers.sql")];
    PERSPECTIVE_FOLLOWERS = [include_str!("blocked/perspective_followers.sql")];
}

#[derive(Clone, Debug, Default)]
pub struct BlockedFilter {
    /// Their tables; empty means any.
    pub tables: Vec<WorkTable>,
    /// Their streams; `None` means any.
    pub streams: Option<Vec<Uuid>>,
    /// Only lanes that will never move by themselves.
    pub stalled: bool,
    /// Include projection items that are being processed, or whose instance has only just stopped.
    pub working: bool,
    /// Count the rows behind the heads even where no index finds them.
    pub count_followers: bool,
    /// The timeout for each unindexed search. If set, large tables are scanned too.
    pub scan_limit: Option<Duration>,
    /// The tables that have rows no index finds, if already known. A large table is then scanned
    /// only if it is listed.
    pub hidden_in: Option<Vec<WorkTable>>,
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
    pub followers: Option<i64>,
    /// When the oldest follower was created.
    pub oldest_follower_at: Option<Instant>,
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
    /// The lanes asked for, longest waiting first.
    pub lanes: Vec<BlockedLaneHead>,
    /// Lane counts by table.
    pub surveys: BTreeMap<WorkTable, LaneSurvey>,
    /// Distinct streams across all tables.
    pub streams: SurveyedStreams,
    /// Outbox messages that should have been grouped with others and sent by now.
    pub grouped: HeldBackMessages,
    /// What was not looked for, as sentences.
    pub gaps: Vec<String>,
}

impl BlockedLanes {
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
            lanes: self.lanes,
            blocked: self.blocked,
            stalled: self.stalled,
            streams: SurveyedStreams {
                all: self.streams,
                stuck: self.stuck,
                more: false,
            },
            partial,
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

async fn large_tables(tx: &mut ReadTx<'_>) -> Result<LargeTables> {
    const DOING: &str = "read the schema";
    let [large] = tx.batch(DOING, [large_tables_query()]).await?;
    read(DOING, &large)?
        .pop()
        .ok_or_else(|| Error::bug("a query that should return one row returned none"))
}

/// The query for which tables are too large for [`blocked`] to scan by default.
pub fn large_tables_query() -> Statement {
    statement(LARGE_TABLES)
}

/// Lists up to `limit` blocked and stalled lanes, longest waiting first, with totals. A search that
/// exceeds its own timeout is reported as a gap rather than an error.
pub async fn blocked(
    tx: &mut ReadTx<'_>,
    filter: &BlockedFilter,
    after: Option<(&LanePosition, bool)>,
    circumstances: &ServiceCircumstances,
    limit: i64,
) -> Result<BlockedLanes> {
    let large = large_tables(tx).await?;
    let has_outbox = filter.includes(WorkTable::Outbox);
    if has_outbox && filter.streams.is_none() && filter.scan_limit.is_none() {
        partial_reads::narrow(tx, TablePart::Scheduled).await;
    }

    let searches: Vec<TableSearch<'_>> = WorkTable::ALL
        .into_iter()
        .filter(|table| filter.includes(*table))
        .map(|table| TableSearch {
            table,
            filter,
            after,
            circumstances,
            limit,
            cut: match table {
                WorkTable::Outbox => partial_reads::cut(tx, TablePart::Scheduled),
                WorkTable::Inbox | WorkTable::Perspective => None,
            },
        })
        .collect();
    tx.prefetch(search_queries(&searches, &large, filter)).await;

    let (mut found, mut positions) = run_searches(tx, &searches, &large).await?;
    positions.sort_unstable();
    positions.truncate(usize::try_from(limit).unwrap_or(usize::MAX));

    let count_outbox = tx.capabilities().outbox_stream_index() || filter.count_followers;
    found.lanes = fetch_heads(tx, positions, count_outbox).await?;
    count_followers(tx, &mut found.lanes, count_outbox, circumstances).await?;
    Ok(found)
}

/// The queries behind [`run_searches`], for prefetching. The quick ones come first, because the
/// timeout applies to everything after it.
fn search_queries(
    searches: &[TableSearch<'_>],
    large: &LargeTables,
    filter: &BlockedFilter,
) -> Vec<Statement> {
    let (thorough, quick): (Vec<_>, Vec<_>) = searches
        .iter()
        .partition(|search| search.is_thorough(large));

    let mut queries = Vec::new();
    queries.extend(quick.iter().map(|search| search.query(SearchMode::Indexed)));
    queries.push(Statement::set_timeout(
        filter.scan_limit.unwrap_or(OPTIONAL_QUERY_TIMEOUT),
    ));
    queries.extend(
        thorough
            .iter()
            .map(|search| search.query(SearchMode::Thorough)),
    );
    queries
}

/// Returns the totals, still without lanes, and the position of each lane that was found.
async fn run_searches(
    tx: &mut ReadTx<'_>,
    searches: &[TableSearch<'_>],
    large: &LargeTables,
) -> Result<(BlockedLanes, Vec<LanePosition>)> {
    let mut found = BlockedLanes::default();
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
        found.surveys.insert(search.table, survey);
        found.gaps.extend(gap);
        if let Some(row) = rows.first()
            && row.grouped > 0
        {
            found.grouped = HeldBackMessages {
                count: row.grouped,
                first: row.first_grouped,
            };
        }

        let stream_ids = rows.iter_mut().find_map(|row| row.stream_ids.take());
        let stuck_ids = rows.iter_mut().find_map(|row| row.stuck_ids.take());
        streams.push((survey.streams.all, stream_ids.unwrap_or_default()));
        stuck.push((survey.streams.stuck, stuck_ids.unwrap_or_default()));
        positions.extend(
            rows.into_iter()
                .filter_map(|row| row.into_position(search.table)),
        );
    }

    let (all, more) = distinct_streams(&streams);
    let (stuck, more_stuck) = distinct_streams(&stuck);
    found.streams = SurveyedStreams {
        all: all.max(stuck),
        stuck,
        more: more || more_stuck,
    };
    Ok((found, positions))
}

/// Counts distinct streams across tables, given each table's count and first ids. The flag says
/// that there may be more, because some ids are unknown.
fn distinct_streams(tables: &[(i64, Vec<Uuid>)]) -> (i64, bool) {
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

    (
        largest.max(count(ids.len())),
        several_tables && !all_ids_known,
    )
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
    cut: Option<ScanCutoff>,
}

const SEARCHING: &str = "find the blocked streams";

impl TableSearch<'_> {
    /// Whether to search the whole table, which we do if it is cheap or was requested.
    fn is_thorough(&self, large: &LargeTables) -> bool {
        let large = match self.table {
            WorkTable::Outbox => large.outbox,
            WorkTable::Inbox => large.inbox && !self.circumstances.split_inbox,
            WorkTable::Perspective => false,
        };
        // Finding unindexed rows takes a full scan.
        !large || self.filter.scan_limit.is_some() || self.has_unindexed_rows() == Some(true)
    }

    fn has_unindexed_rows(&self) -> Option<bool> {
        self.filter
            .hidden_in
            .as_ref()
            .map(|tables| tables.contains(&self.table))
    }

    /// Runs either the full search under a timeout, or the indexed search.
    async fn run(
        &self,
        tx: &mut ReadTx<'_>,
        large: &LargeTables,
    ) -> Result<(Vec<HeadRow>, Option<String>)> {
        let gap_reason = if self.is_thorough(large) {
            let query = self.query(SearchMode::Thorough);
            if let [Some(rows)] = tx
                .batch_within(SEARCHING, self.filter.scan_limit, [query])
                .await?
            {
                return Ok((read(SEARCHING, &rows)?, None));
            }
            Some("no index covers them and the scan timed out")
        } else if self.has_unindexed_rows().is_none() {
            Some("no index covers them")
        } else {
            None
        };

        let gap = gap_reason.map(|reason| {
            let longer = command!("stream blocked --scan-limit 30s");
            format!(
                "{} were not searched because {reason}; run {longer} to scan for longer",
                self.unindexed_rows()
            )
        });

        let [rows] = tx
            .batch(SEARCHING, [self.query(SearchMode::Indexed)])
            .await?;
        Ok((read(SEARCHING, &rows)?, gap))
    }

    /// Describes the rows that no index finds.
    fn unindexed_rows(&self) -> &'static str {
        match self.table {
            WorkTable::Outbox => {
                "outbox rows that have a lease with no expiry or are overdue for grouping"
            }
            WorkTable::Inbox if self.circumstances.split_inbox => {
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
        let after = self.after.map(|(place, _)| place);
        let find = statement(sql)
            .bind(i32::try_from(self.limit).unwrap_or(i32::MAX))
            .bind(after.map(|place| place.since))
            .bind(after.map(|place| place.table.clone()))
            .bind(after.map(|place| place.stream))
            .bind(after.map(|place| place.perspective.clone()))
            .bind(after.map(|place| place.head))
            .bind(self.after.is_some_and(|(_, included)| included))
            .bind(self.filter.streams.clone())
            .bind(mode == SearchMode::Thorough)
            .up_to(self.cut);

        match self.table {
            WorkTable::Outbox => find
                .bind(self.filter.stalled)
                .bind(self.circumstances.grouped_rows_block),
            WorkTable::Inbox => {
                let streamless_claim_limit = self.circumstances.streamless_claim_limit();
                let rank = streamless_claim_limit
                    .flatten()
                    .and_then(|rank| i32::try_from(rank).ok());
                find.bind(streamless_claim_limit.is_some())
                    .bind(rank)
                    .bind(self.circumstances.claimer_count())
                    .bind(!self.circumstances.split_inbox)
                    .bind(self.filter.stalled)
            }
            WorkTable::Perspective => find
                .bind(self.filter.stalled)
                .bind(self.circumstances.instances_needing_no_operator())
                .bind(self.filter.working)
                .bind(self.circumstances.any_instance_alive())
                .bind(self.circumstances.perspective_partitions),
        }
    }
}

/// Fetches the heads at these places with their context. Follow-up queries go in the same batch.
async fn fetch_heads(
    tx: &mut ReadTx<'_>,
    places: Vec<LanePosition>,
    count_outbox: bool,
) -> Result<Vec<BlockedLaneHead>> {
    let ids: Vec<Uuid> = places.iter().map(|place| place.head).collect();
    let table = rows::only_table(places.iter().map(|place| place.table.as_str()));
    if !ids.is_empty() {
        let mut queries = Vec::from(rows::rows_with_context_queries(tx, &ids, table));
        for table in WorkTable::ALL {
            if count_outbox || table != WorkTable::Outbox {
                queries.extend(followers_query(table, &places));
            }
        }
        tx.prefetch(queries).await;
    }

    let mut rows: BTreeMap<RowKey, DecodedRow<RowFacts>> = rows_with_context(tx, &ids, table)
        .await?
        .into_iter()
        .collect();
    let head = |place: LanePosition| {
        let key = RowKey {
            table: WorkTable::from_wh_name(&place.table)?,
            message_id: place.head,
        };

        Some(BlockedLaneHead {
            head: rows.remove(&key)?,
            position: place,
            followers: None,
            oldest_follower_at: None,
        })
    };

    Ok(places.into_iter().filter_map(head).collect())
}

#[derive(FromRow)]
struct FollowersRow {
    message_id: Uuid,
    followers: i64,
    oldest_follower_at: Option<Instant>,
}

/// The query for the rows behind a table's heads. Returns `None` if no head there has a stream.
fn followers_query<'p>(
    table: WorkTable,
    places: impl IntoIterator<Item = &'p LanePosition>,
) -> Option<Statement> {
    let heads: Vec<Uuid> = places
        .into_iter()
        .filter(|place| place.table == table.wh_name() && !place.stream.is_nil())
        .map(|place| place.head)
        .collect();
    if heads.is_empty() {
        return None;
    }

    let sql = match table {
        WorkTable::Outbox => OUTBOX_FOLLOWERS,
        WorkTable::Inbox => INBOX_FOLLOWERS,
        WorkTable::Perspective => PERSPECTIVE_FOLLOWERS,
    };
    Some(statement(sql).bind(&heads))
}

/// Counts the rows behind blocking heads. Outbox rows are counted only if an index covers them or
/// the user asked.
async fn count_followers(
    tx: &mut ReadTx<'_>,
    lanes: &mut [BlockedLaneHead],
    count_outbox: bool,
    circumstances: &ServiceCircumstances,
) -> Result<()> {
    const DOING: &str = "count the followers";

    for table in WorkTable::ALL {
        let blocking = |lane: &BlockedLaneHead| {
            lane.row()
                .is_some_and(|row| row.table == table && blocks(row, circumstances))
        };
        if !lanes.iter().any(blocking) || (table == WorkTable::Outbox && !count_outbox) {
            continue;
        }
        let Some(query) = followers_query(table, lanes.iter().map(|lane| &lane.position)) else {
            continue;
        };

        let [found] = tx.batch(DOING, [query]).await?;
        let found: BTreeMap<Uuid, FollowersRow> = read::<FollowersRow>(DOING, &found)?
            .into_iter()
            .map(|row| (row.message_id, row))
            .collect();
        for lane in lanes.iter_mut().filter(|lane| blocking(lane)) {
            let followers_row = found.get(&lane.position.head);
            lane.followers = Some(followers_row.map_or(0, |row| row.followers));
            lane.oldest_follower_at = followers_row.and_then(|row| row.oldest_follower_at);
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
        assert_eq!(distinct_streams(&[]), (0, false));
        assert_eq!(
            distinct_streams(&[(2, ids(&[1, 2])), (0, ids(&[])), (2, ids(&[2, 3]))]),
            (3, false)
        );
        assert_eq!(
            distinct_streams(&[(9_000, ids(&[1, 2])), (0, ids(&[]))]),
            (9_000, false)
        );
        assert_eq!(
            distinct_streams(&[(9_000, ids(&[1, 2])), (1, ids(&[7]))]),
            (9_000, true)
        );
    }
}

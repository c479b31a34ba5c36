//! Resolves ids to streams and reads the facts needed to explain a stream.
//!
//! Era C indexes only the scheduled outbox rows of a stream. So blocking rows are read first, by
//! index, and scans run last under their own timeout.

mod blocked;
pub mod delays;
mod occurrence;
mod oldest;
pub mod resolve;
mod rows;
mod timeline;

pub use blocked::{Blocked, BlockedFilter, BlockedLanes, Place, ask_large_tables, blocked};
pub use oldest::oldest;
pub use resolve::{Resolved, Subject, resolve};
pub use rows::surrounded;
pub use timeline::{Entry, EntryContent, EntryKey, matching, timeline};

use std::time::Duration;

use sqlx::FromRow;
use sqlx::postgres::PgRow;
use uuid::Uuid;

use super::health::{self, Checkup, Extent, instances};
use super::writes::promotion;
use crate::base::instant::Instant;
use crate::domain::diagnosis::{
    Circumstances, Counts, InstanceFacts, Lane, LaneFacts, Promotion, RowFacts,
};
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::query::{NOTHING, Query};
use crate::store::postgres::read::{Decoded, ReadTx, columns, read, read_ids};
use crate::store::postgres::statement::{Statement, statement};

queries! {
    KNOWN = [include_str!("known.sql")];
    OUTBOX_LANE = [include_str!("outbox_lane.sql")];
    OUTBOX_SCHEDULED = [include_str!("outbox_scheduled.sql")];
    INBOX_LANE = [include_str!("inbox_lane.sql")];
    INBOX_SCHEDULED = [include_str!("inbox_scheduled.sql")];
    PERSPECTIVE_LANES = [include_str!("perspective_lanes.sql")];

    // Lists the instances, alive or not, that hold an unexpired stream lease.
    STREAM_HOLDERS = ["
        SELECT i.instance_id
        FROM wh_service_instances AS i
        WHERE EXISTS (SELECT FROM wh_active_streams AS a WHERE a.assigned_instance_id = i.instance_id AND a.lease_expiry > now())"];

    // Finds the earliest few waiting inbox rows with interactive priority and no stream. No
    // instance claims them, and while one exists no non-interactive row is claimed either
    // (facts §4). Rows being processed are excluded.
    STARVING_INBOX = ["
        SELECT s.message_id AS id
        FROM inbox_states AS s
        WHERE s.stream_id IS NULL AND s.priority <= 99 AND s.processed_at IS NULL AND (s.instance_id IS NULL OR s.lease_expiry < now())
        ORDER BY s.received_at, s.message_id
        LIMIT 3"],
        needs: ["wh_inbox_state"];
}

/// How many rows of each kind (blocking, earliest) are fetched in full.
const EACH: i32 = 20;

/// How far to search.
#[derive(Clone, Copy, Debug)]
pub struct Search {
    /// The timeout for each unindexed search.
    pub scan_limit: Duration,
    /// Whether the user set the limit, in which case large tables are scanned too.
    pub asked: bool,
}

#[derive(Clone, Debug)]
pub struct StreamFacts {
    pub resolved: Resolved,
    pub circumstances: Circumstances,
    /// The problems of this stream, and those of the whole service.
    pub checkup: Checkup,
    /// The lanes that have rows.
    pub lanes: Vec<LaneFacts>,
    /// What was not searched, as sentences.
    pub gaps: Vec<String>,
}

#[derive(Clone, Debug, FromRow)]
struct LaneRow {
    source_table: String,
    perspective_name: Option<String>,
    waiting: Option<i64>,
    blockers: i64,
    followers: Option<i64>,
    freed: Option<i64>,
    oldest_follower_at: Option<Instant>,
    ahead: Option<i64>,
    ids: Vec<Uuid>,
}

/// What is known of a stream apart from its rows.
struct StreamSummary {
    is_stream: bool,
    dead_letters: i64,
    any_dead_letter: bool,
    large_inbox: bool,
}

columns!(StreamSummary {
    is_stream,
    dead_letters,
    any_dead_letter,
    large_inbox
});

/// The result of the first batch, which assumes that the id is a stream.
struct FirstBatch {
    known: StreamSummary,
    lanes: Vec<LaneRow>,
}

/// Reads the facts needed to explain a stream, given its id or that of a message, event or dead
/// letter. A search that exceeds its own timeout is reported as a gap rather than an error.
pub async fn examine(tx: &mut ReadTx<'_>, id: Uuid, search: Search) -> Result<StreamFacts> {
    // The id is almost always a stream, in which case it needs no resolving.
    let ask_instances = |tx: &ReadTx<'_>| {
        let [idle, map] = delays::claims(tx);
        [instances::ask(tx), idle, map]
    };
    let first = ask(tx, id)
        .into_iter()
        .chain(ask_instances(tx))
        .chain(health::ask_all(tx, Extent::Stream(id)));
    tx.foresee(first.collect()).await;

    let mut look = FirstBatch::read(tx.batch(LOOKING, ask(tx, id)).await?)?;
    let [instances, idle, map] = tx.batch(LOOKING, ask_instances(tx)).await?;
    let resolved = if look.known.is_stream || !look.lanes.is_empty() {
        Resolved::stream(look.known.dead_letters)
    } else {
        resolve(tx, id).await?
    };
    let subject = resolved.subject(id);
    let mut extent = Extent::Stream(id);

    if let Subject::Stream(stream) = subject
        && stream != id
    {
        extent = Extent::Stream(stream);
        tx.foresee(
            ask(tx, stream)
                .into_iter()
                .chain(health::ask_all(tx, extent))
                .collect(),
        )
        .await;

        look = FirstBatch::read(tx.batch(LOOKING, ask(tx, stream)).await?)?;
    }

    let mut circumstances = around(tx, read(instances::DOING, &instances)?);
    delays::add_claims(&mut circumstances, &idle, &map)?;
    let checkup = health::checkup(tx, extent, &circumstances).await?;
    circumstances.promotion = promotion(tx, look.known.any_dead_letter).await?;

    let mut examined = StreamFacts {
        resolved,
        circumstances,
        checkup,
        lanes: Vec::new(),
        gaps: Vec::new(),
    };

    match subject {
        Subject::Message(message) => examine_message(tx, message, &mut examined).await?,
        Subject::Stream(stream) => {
            // Do this before the scans, because a timeout aborts the transaction.
            let asked = if stream == id {
                Vec::new()
            } else {
                surrounded(tx, &[id], None).await?
            };
            examine_stream(tx, stream, look, search, &mut examined).await?;
            let asked = asked.into_iter().filter_map(|(_, row)| row.read());

            asked.for_each(|row| add_requested_row(&mut examined.lanes, row));
        }
    }

    Ok(examined)
}

fn add_requested_row(lanes: &mut [LaneFacts], row: RowFacts) {
    let lane = Lane {
        table: row.row.table,
        perspective: row.row.perspective_name.clone(),
    };

    if let Some(facts) = lanes
        .iter_mut()
        .find(|facts| facts.lane == lane && row.row.processed_at.is_none())
    {
        facts.asked = Some(row.row.message_id);
        facts.rows.push(row);
    }
}

const LOOKING: &str = "read the stream";

/// The first batch of queries: the stream's summary, and each table's lanes as far as indexes find
/// them.
fn ask(tx: &ReadTx<'_>, stream: Uuid) -> [Statement; 4] {
    let capabilities = tx.capabilities();
    let known = KNOWN;
    let grouped = capabilities.grouped_rows_block();
    let outbox = if capabilities.outbox_stream_index() {
        by_stream(OUTBOX_LANE, stream).bind(false).bind(grouped)
    } else {
        by_stream(OUTBOX_SCHEDULED, stream).bind(grouped)
    };
    let inbox = if capabilities.split_inbox() {
        INBOX_LANE
    } else {
        INBOX_SCHEDULED
    };
    let perspective = PERSPECTIVE_LANES;
    let [known, inbox, perspective] =
        [known, inbox, perspective].map(|sql| by_stream(sql, stream).bind(false));

    [known, outbox, inbox, perspective]
}

impl FirstBatch {
    fn read([known, outbox, inbox, perspective]: [Vec<PgRow>; 4]) -> Result<Self> {
        let known = read(LOOKING, &known)?
            .pop()
            .ok_or_else(|| Error::bug("the query returned no row for a stream"))?;
        let mut lanes = Vec::new();
        for rows in [perspective, outbox, inbox] {
            lanes.append(&mut read(LOOKING, &rows)?);
        }

        Ok(Self { known, lanes })
    }
}

/// Works out what a promotion needs. If this is the only service, any existing dead letter can
/// supply the generation.
async fn promotion(tx: &mut ReadTx<'_>, any_dead_letter: bool) -> Result<Promotion> {
    let capabilities = tx.capabilities();
    if !capabilities.dead_letters() {
        return Ok(Promotion::Impossible);
    }

    let generation_known = any_dead_letter && capabilities.services.len() == 1;
    let generation_known = generation_known || promotion::generation(tx).await?.is_some();
    Ok(if generation_known {
        Promotion::Ready
    } else {
        Promotion::NeedsGeneration
    })
}

/// Reads the service-wide facts: instances, rules and stream owners.
pub async fn circumstances(tx: &mut ReadTx<'_>) -> Result<Circumstances> {
    let asked = ask_circumstances(tx);
    let [
        instances,
        holders,
        starving_rows,
        unstamped,
        partitions,
        idle,
        map,
    ] = tx.batch(instances::DOING, asked).await?;
    let mut around = around(tx, read(instances::DOING, &instances)?);
    let holders: Vec<Uuid> = read_ids(HOLDERS, &holders)?;
    around.stream_holders = holders
        .into_iter()
        .filter(|holder| around.live(*holder))
        .collect();
    around.starving_rows = read_ids(STARVING, &starving_rows)?;
    around.unstamped = read(delays::DOING, &unstamped)?.pop().unwrap_or_default();
    around.partitions = read(delays::DOING, &partitions)?;
    delays::add_claims(&mut around, &idle, &map)?;
    Ok(around)
}

/// Like [`circumstances`], and prefetches a quick search for [`health::checkup`] in the same round
/// trip.
pub async fn circumstances_and_health(tx: &mut ReadTx<'_>) -> Result<Circumstances> {
    tx.foresee(
        ask_circumstances(tx)
            .into_iter()
            .chain(health::ask_all(tx, Extent::Quick))
            .collect(),
    )
    .await;
    circumstances(tx).await
}

/// The queries behind [`circumstances`], for batching.
pub fn ask_circumstances(tx: &ReadTx<'_>) -> [Statement; 7] {
    let [idle, map] = delays::claims(tx);
    [
        instances::ask(tx),
        holders(tx),
        starving_rows(tx),
        delays::unstamped(tx),
        delays::partitions(tx),
        idle,
        map,
    ]
}

const HOLDERS: &str = "read the stream owners";

/// Asks which instances own streams. In a split inbox, this affects rows without a stream
/// (facts §4).
fn holders(tx: &ReadTx<'_>) -> Statement {
    let matters = tx.capabilities().split_inbox();
    statement(if matters { STREAM_HOLDERS } else { NOTHING })
}

const STARVING: &str = "check why the inbox is not being claimed";

/// Asks for inbox rows that keep others from being claimed. This only happens in a split inbox
/// (facts §4).
fn starving_rows(tx: &ReadTx<'_>) -> Statement {
    let matters = tx.capabilities().split_inbox();
    statement(if matters { STARVING_INBOX } else { NOTHING })
}

fn around(tx: &ReadTx<'_>, instances: Vec<InstanceFacts>) -> Circumstances {
    Circumstances {
        now: Some(tx.now()),
        instances,
        grouped_rows_block: tx.capabilities().grouped_rows_block(),
        split_inbox: tx.capabilities().split_inbox(),
        promotion: Promotion::default(),
        perspective_partitions: tx
            .capabilities()
            .column("wh_perspective_events", "partition_number"),
        ..Circumstances::default()
    }
}

/// Examines a row that has no stream.
async fn examine_message(
    tx: &mut ReadTx<'_>,
    message: Uuid,
    examined: &mut StreamFacts,
) -> Result<()> {
    examined.circumstances.stream_holders = circumstances(tx).await?.stream_holders;
    for row in readable(tx, &[message], None, &mut examined.gaps).await? {
        let lane = Lane {
            table: row.row.table,
            perspective: row.row.perspective_name.clone(),
        };

        let counts = Counts {
            waiting: Some(1),
            followers: Some(0),
            freed: Some(0),
            ahead: Some(0),
            ..Counts::default()
        };

        examined.lanes.push(LaneFacts {
            lane,
            rows: vec![row],
            counts,
            asked: None,
        });
    }
    Ok(())
}

async fn examine_stream(
    tx: &mut ReadTx<'_>,
    stream: Uuid,
    look: FirstBatch,
    search: Search,
    examined: &mut StreamFacts,
) -> Result<()> {
    let split = tx.capabilities().split_inbox();
    let mut scans = Vec::new();
    if !tx.capabilities().outbox_stream_index() {
        scans.push((
            WorkTable::Outbox,
            by_stream(OUTBOX_LANE, stream)
                .bind(true)
                .bind(tx.capabilities().grouped_rows_block()),
        ));
    }

    if !split || look.known.large_inbox && search.asked {
        scans.push((WorkTable::Inbox, by_stream(INBOX_LANE, stream).bind(true)));
    } else if look.known.large_inbox {
        examined.gaps.push(
            "inbox rows without a wh_inbox_state row were not searched because no index covers \
             them; use `--scan-limit` to scan for them"
                .to_owned(),
        );
    }

    merge(&mut examined.lanes, &look.lanes);
    fetch_rows(tx, &look.lanes, examined).await?;
    occurrence::of_heads(tx, &mut examined.lanes).await?;

    // From here on, a statement may time out and abort the transaction.
    let mut scans = scans.into_iter();
    while let Some((table, scan)) = scans.next() {
        let scanned = tx
            .batch(LOOKING, [Statement::limit(search.scan_limit), scan])
            .await;
        let Some([_, found]) = within_limit(scanned)? else {
            for table in [table].into_iter().chain(scans.map(|(table, _)| table)) {
                examined.gaps.push(format!(
                    "searching the {table} timed out, so some of this stream's messages may be \
                     missing"
                ));

                if !examined.lanes.iter().any(|facts| facts.lane.table == table) {
                    let lane = Lane {
                        table,
                        perspective: None,
                    };
                    let counts = Counts::default();

                    examined.lanes.push(LaneFacts {
                        lane,
                        rows: Vec::new(),
                        counts,
                        asked: None,
                    });
                }
            }
            return Ok(());
        };

        let found: Vec<LaneRow> = read(LOOKING, &found)?;
        merge(&mut examined.lanes, &found);
        fetch_rows(tx, &found, examined).await?;
    }

    occurrence::count_later(tx, stream, &mut examined.lanes).await
}

fn by_stream(sql: Query, stream: Uuid) -> Statement {
    statement(sql).bind(stream).bind(EACH)
}

/// Turns a timeout into `None`.
fn within_limit<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if error.status() == ExitStatus::Timeout => Ok(None),
        Err(error) => Err(error),
    }
}

fn lane_of(row: &LaneRow) -> Option<Lane> {
    let table = WorkTable::from_wh_name(&row.source_table)?;
    Some(Lane {
        table,
        perspective: row.perspective_name.clone(),
    })
}

/// Merges query results into the lanes. A later, more complete count replaces an earlier one.
fn merge(lanes: &mut Vec<LaneFacts>, learned: &[LaneRow]) {
    for row in learned {
        let Some(lane) = lane_of(row) else { continue };
        let counts = Counts {
            waiting: row.waiting,
            blockers: row.blockers,
            followers: row.followers,
            freed: row.freed,
            oldest_follower_at: row.oldest_follower_at,
            ahead: row.ahead,
        };

        match lanes.iter_mut().find(|facts| facts.lane == lane) {
            None => lanes.push(LaneFacts {
                lane,
                rows: Vec::new(),
                counts,
                asked: None,
            }),
            Some(known) => {
                let blockers = known.counts.blockers.max(counts.blockers);
                if counts.waiting.is_some() {
                    known.counts = counts;
                }
                known.counts.blockers = blockers;
            }
        }
    }
}

/// Fetches rows by id, and reports unreadable ones in `gaps`.
async fn readable(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    table: Option<WorkTable>,
    gaps: &mut Vec<String>,
) -> Result<Vec<RowFacts>> {
    let rows = surrounded(tx, ids, table)
        .await?
        .into_iter()
        .map(|(_, row)| row)
        .collect();
    let (rows, odd) = Decoded::split(rows);
    gaps.extend(odd.iter().map(ToString::to_string));
    Ok(rows)
}

/// Fetches the rows that `learned` names and adds them to their lanes.
async fn fetch_rows(
    tx: &mut ReadTx<'_>,
    learned: &[LaneRow],
    examined: &mut StreamFacts,
) -> Result<()> {
    let StreamFacts { lanes, gaps, .. } = examined;
    let known = |id: Uuid| {
        lanes
            .iter()
            .flat_map(|facts| &facts.rows)
            .any(|facts| facts.row.message_id == id)
    };

    let mut ids: Vec<Uuid> = learned
        .iter()
        .flat_map(|row| row.ids.iter().copied())
        .filter(|id| !known(*id))
        .collect();
    ids.sort_unstable();
    ids.dedup();

    let table = rows::only_table(learned.iter().map(|row| row.source_table.as_str()));
    for row in readable(tx, &ids, table, gaps).await? {
        let lane = Lane {
            table: row.row.table,
            perspective: row.row.perspective_name.clone(),
        };
        let named = learned.iter().any(|learned| {
            lane_of(learned).as_ref() == Some(&lane) && learned.ids.contains(&row.row.message_id)
        });
        if let Some(facts) = lanes.iter_mut().find(|facts| named && facts.lane == lane) {
            facts.rows.push(row);
        }
    }

    Ok(())
}

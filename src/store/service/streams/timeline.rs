//! The rows of streams in order, with the dead letters among them.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use super::rows::fetch_rows_with_context;
use crate::base::instant::Instant;
use crate::base::json_path::WhereClause;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::diagnosis::RowFacts;
use crate::domain::filter::{DeadLetterFilter, MessageFilter};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::{DecodedRow, ReadTx};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::dead_letters::{self, LookupBy};
use crate::store::service::filters::verdict_filter::AdmittedRows;
use crate::store::service::filters::{self, FilterContext};
use crate::store::service::fragments::FILTERED_DEAD_LETTERS;
use crate::store::service::partial_reads::{self, TablePart};
use crate::store::service::work_rows::RowKey;

queries! {
    TIMELINE_INBOX = [include_str!("timeline/timeline_inbox.sql")];
    TIMELINE_OUTBOX = [include_str!("timeline/timeline_outbox.sql")];
    TIMELINE_PERSPECTIVE = [include_str!("timeline/timeline_perspective.sql")];
    TIMELINE_DEAD_LETTERS = [include_str!("timeline/timeline_dead_letters.sql")],
        needs: ["wh_dead_letters"];
    MATCHING_MESSAGES = [include_str!("timeline/matching_messages.sql")];
    MATCHING_EVENTS = [include_str!("timeline/matching_events.sql")];

    // The messages of dead letters, with their streams.
    MATCHING_DEAD_LETTERS = [FILTERED_DEAD_LETTERS, "
        SELECT d.source_id AS message_id, d.stream_id
        FROM passing AS d
        WHERE d.stream_id IS NOT NULL
        LIMIT $limit"],
        needs: ["wh_dead_letters"];
}

/// The sort key of an entry: stream by stream, table by table, in each table's own order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EntryKey {
    pub stream_id: Uuid,
    /// 1 is the outbox, 2 the inbox and 3 the projections.
    pub table_number: i32,
    pub perspective: String,
    pub at: Instant,
    /// The position or version that orders entries of the same time.
    pub sequence: i64,
    /// What orders an inbox row within its delivery. It is empty if the service goes by ids.
    pub place_in_delivery: String,
    /// The id that breaks the last tie.
    pub tiebreaker: Uuid,
    /// Nil for a work row.
    pub dead_letter_id: Uuid,
}

/// A work row or dead letter in a timeline.
#[derive(Clone, Debug)]
pub struct StreamTimelineEntry {
    pub key: EntryKey,
    pub message_id: Uuid,
    /// The 1-based position among the lane's waiting rows, or `None` if it is not waiting.
    pub position: Option<i64>,
    /// The number of blocking rows before this entry.
    pub earlier_blocker_count: i64,
    /// `None` if the row disappeared between two statements.
    pub content: Option<DecodedRow<EntryContent>>,
}

#[derive(Clone, Debug)]
pub enum EntryContent {
    Row(Box<RowFacts>),
    DeadLetter(Box<DeadLetter>),
}

#[derive(Clone, FromRow)]
struct PositionRow {
    stream_id: Uuid,
    place: i32,
    perspective: String,
    at: Instant,
    sequence: i64,
    #[sqlx(default)]
    delivery: String,
    tie: Uuid,
    message_id: Uuid,
    dead_letter_id: Uuid,
    position: Option<i64>,
    before: i64,
}

impl PositionRow {
    fn key(&self) -> EntryKey {
        EntryKey {
            stream_id: self.stream_id,
            table_number: self.place,
            perspective: self.perspective.clone(),
            at: self.at,
            sequence: self.sequence,
            place_in_delivery: self.delivery.clone(),
            tiebreaker: self.tie,
            dead_letter_id: self.dead_letter_id,
        }
    }

    fn row(&self) -> RowKey {
        let table = match self.place {
            1 => WorkTable::Outbox,
            2 => WorkTable::Inbox,
            _ => WorkTable::Perspective,
        };

        RowKey {
            table,
            message_id: self.message_id,
        }
    }
}

/// Reads the entries of `streams`, optionally only those of `messages`.
///
/// `after` is the key at which the previous page ended, and whether an entry with that key is
/// included.
pub async fn fetch_timeline(
    tx: &mut ReadTx<'_>,
    streams: &[Uuid],
    messages: Option<&[Uuid]>,
    after: Option<(&EntryKey, bool)>,
    limit: i64,
) -> Result<Vec<StreamTimelineEntry>> {
    crate::store::service::work_rows::note_hidden_lock_waiters(tx);
    let query = |sql: Query| -> Statement {
        statement(sql)
            .param("streams", streams.to_vec())
            .param("only_messages", messages.map(<[Uuid]>::to_vec))
            .param("limit", limit)
            .param("after_stream", after.map(|(key, _)| key.stream_id))
            .param("after_place", after.map(|(key, _)| key.table_number))
            .param(
                "after_projection",
                after.map(|(key, _)| key.perspective.clone()),
            )
            .param("after_time", after.map(|(key, _)| key.at))
            .param("after_sequence", after.map(|(key, _)| key.sequence))
            .param("after_tie", after.map(|(key, _)| key.tiebreaker))
            .param(
                "after_dead_letter",
                after.map(|(key, _)| key.dead_letter_id),
            )
            .param("inclusive", after.is_some_and(|(_, inclusive)| inclusive))
    };

    let only_indexed = tx.capabilities().has_outbox_stream_index()
        && partial_reads::row_limit(tx, TablePart::Outbox).is_some();
    if only_indexed {
        partial_reads::note_omission(tx, "outbox messages that are already published");
    }

    let mut statements = vec![
        query(TIMELINE_OUTBOX).param("only_indexed", only_indexed),
        query(TIMELINE_INBOX).param(
            "after_delivery",
            after.map(|(key, _)| key.place_in_delivery.clone()),
        ),
        query(TIMELINE_PERSPECTIVE),
    ];
    statements.push(query(TIMELINE_DEAD_LETTERS));

    let mut positions: Vec<PositionRow> = Vec::new();
    for statement in statements {
        positions.extend(
            tx.fetch_all::<PositionRow>("read the stream", statement)
                .await?,
        );
    }

    positions.sort_by_cached_key(PositionRow::key);
    positions.truncate(usize::try_from(limit).unwrap_or(usize::MAX));
    fetch_entries(tx, positions).await
}

/// A work row or dead letter that was found by other means than its stream.
#[derive(Clone, Copy, FromRow)]
pub struct UnplacedEntry {
    pub message_id: Uuid,
    /// Nil for a work row.
    pub dead_letter_id: Uuid,
    /// See [`EntryKey::table_number`].
    place: i32,
    at: Instant,
}

/// Reads messages that are in no timeline. Their keys have the nil stream.
pub async fn fetch_unplaced(
    tx: &mut ReadTx<'_>,
    entries: Vec<UnplacedEntry>,
) -> Result<Vec<StreamTimelineEntry>> {
    if entries.is_empty() {
        return Ok(Vec::new());
    }

    let positions = entries.into_iter().map(|entry| PositionRow {
        stream_id: Uuid::nil(),
        place: entry.place,
        perspective: String::new(),
        at: entry.at,
        sequence: 0,
        delivery: String::new(),
        tie: entry.message_id,
        message_id: entry.message_id,
        dead_letter_id: entry.dead_letter_id,
        position: None,
        before: 0,
    });
    fetch_entries(tx, positions.collect()).await
}

/// Fetches the rows and dead letters themselves.
async fn fetch_entries(
    tx: &mut ReadTx<'_>,
    positions: Vec<PositionRow>,
) -> Result<Vec<StreamTimelineEntry>> {
    let mut work_ids = Vec::new();
    let mut dead_letter_ids = Vec::new();
    for position in &positions {
        if position.dead_letter_id.is_nil() {
            work_ids.push(position.message_id);
        } else {
            dead_letter_ids.push(position.dead_letter_id);
        }
    }

    let mut rows: BTreeMap<RowKey, DecodedRow<RowFacts>> =
        fetch_rows_with_context(tx, &work_ids, None)
            .await?
            .into_iter()
            .collect();
    let mut letters = fetch_dead_letters(tx, dead_letter_ids).await?;

    let mut entries = Vec::new();
    for position in positions {
        let content = if position.dead_letter_id.is_nil() {
            let row = rows.remove(&position.row());
            row.map(|row| row.map(|facts| EntryContent::Row(Box::new(facts))))
        } else {
            let letter = letters.remove(&position.dead_letter_id);
            letter.map(|row| row.map(|letter| EntryContent::DeadLetter(Box::new(letter))))
        };
        entries.push(StreamTimelineEntry {
            key: position.key(),
            message_id: position.message_id,
            position: position.position,
            earlier_blocker_count: position.before,
            content,
        });
    }
    Ok(entries)
}

async fn fetch_dead_letters(
    tx: &mut ReadTx<'_>,
    ids: Vec<Uuid>,
) -> Result<BTreeMap<Uuid, DecodedRow<DeadLetter>>> {
    if ids.is_empty() {
        return Ok(BTreeMap::new());
    }

    let query = dead_letters::by_id_query(ids, LookupBy::DeadLetters);
    let rows: Vec<(LetterKey, _)> = tx
        .fetch_keyed("read the dead letters", "dead_letter_id", query)
        .await?;
    Ok(rows
        .into_iter()
        .map(|(key, letter)| (key.dead_letter_id, letter))
        .collect())
}

#[derive(FromRow)]
struct LetterKey {
    dead_letter_id: Uuid,
}

#[derive(Clone, Debug, Default)]
pub struct MatchingMessages {
    /// Pairs of message id and stream id. The limit applies to each search separately.
    pub messages: Vec<(Uuid, Uuid)>,
    /// Whether more messages match than the limit allows.
    pub is_truncated: bool,
}

#[derive(FromRow)]
struct MatchingMessageRow {
    message_id: Uuid,
    stream_id: Uuid,
}

/// Finds waiting rows, projection items (by their event) and dead letters whose metadata, scope or
/// body match the clauses. This is a scan, because documents are not indexed.
pub async fn find_matching(
    tx: &mut ReadTx<'_>,
    clauses: &[WhereClause],
    stream: Option<Uuid>,
    limit: i64,
) -> Result<MatchingMessages> {
    // Fetch one extra row to learn whether there are more.
    let search = |sql| {
        statement(sql)
            .param("wanted_values", filters::where_clauses_to_json(clauses))
            .param("limit", limit + 1)
            .param("stream", stream)
    };
    let mut searches = vec![search(MATCHING_MESSAGES)];
    if tx.capabilities().has_table("wh_event_store") {
        searches.push(search(MATCHING_EVENTS));
    }

    let messages = MessageFilter {
        conditions: clauses.to_vec(),
        stream_ids: stream.into_iter().collect(),
        ..MessageFilter::default()
    };
    let filter = DeadLetterFilter {
        messages,
        ..DeadLetterFilter::default()
    };
    let context = FilterContext::from_tx(tx);
    let search = filters::bind_dead_letter_filter(
        MATCHING_DEAD_LETTERS,
        &filter,
        &AdmittedRows::ANY,
        context,
    )
    .param("limit", limit + 1);
    searches.push(search);

    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    let mut matches = MatchingMessages::default();
    for search in searches {
        let rows: Vec<MatchingMessageRow> = tx.fetch_all("search the documents", search).await?;
        matches.is_truncated |= rows.len() > limit;
        for row in rows.into_iter().take(limit) {
            matches.messages.push((row.message_id, row.stream_id));
        }
    }

    Ok(matches)
}

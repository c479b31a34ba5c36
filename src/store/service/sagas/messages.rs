//! The messages of a saga: its work rows, its dead letters, and the events of its streams.

use std::collections::{BTreeMap, BTreeSet};

use sqlx::FromRow;
use uuid::Uuid;

use super::library::SagaTables;
use crate::base::ids::parse_uuid;
use crate::base::instant::Instant;
use crate::domain::saga::library::TICK_TYPE_SUFFIX;
use crate::domain::saga::{Saga, SagaMessageMatch};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::streams::{self, StreamTimelineEntry, UnplacedEntry};

queries! {
    QUEUED_BY_PATH = [include_str!("messages/queued_by_path.sql")];
    PROJECTIONS_BY_PATH = [include_str!("messages/projections_by_path.sql")];
    LETTERS_BY_PATH = [include_str!("messages/letters_by_path.sql")], needs: ["wh_dead_letters"];
    WITH_HOLDS = [include_str!("messages/with_holds.sql")], needs: ["wh_dead_letters"];

    // The number of events in each of these streams, without those of a type.
    EVENT_COUNTS = ["
        SELECT e.stream_id, count(*) AS count
          FROM wh_event_store AS e
         WHERE e.stream_id = ANY ($streams) AND strpos(e.event_type::text, $ignored_type) = 0
         GROUP BY e.stream_id"];

    // The newest events of streams.
    EVENTS = ["
        SELECT e.event_id, e.stream_id, e.event_type::text AS event_type,
               e.version::bigint AS version, e.created_at
          FROM wh_event_store AS e
         WHERE e.stream_id = ANY ($streams)
         ORDER BY e.created_at DESC, e.event_id DESC
         LIMIT $limit"];

    // The newest events of these streams that have a given value at a path.
    EVENTS_WITH = ["
        SELECT e.event_id, e.stream_id, e.event_type::text AS event_type,
               e.version::bigint AS version, e.created_at
          FROM events AS e
         WHERE e.stream_id = ANY ($streams)
           AND text_in_either_case(
                   CASE ($path::text[])[1] WHEN 'payload' THEN e.event_data ELSE e.metadata END, $path
               ) = $value
         ORDER BY e.created_at DESC, e.event_id DESC
         LIMIT $limit"];
}

/// The maximum number of messages, and of events, shown per saga.
pub const MAX_ROWS: i64 = 500;

/// The maximum number of messages that are read for several sagas at once.
const MAX_ROWS_OF_BATCH: i64 = 5_000;

#[derive(Debug, Default)]
pub struct SagaMessages {
    /// Work rows and dead letters, by stream and table.
    pub entries: Vec<StreamTimelineEntry>,
    /// What `entries` lacks, each as a noun phrase.
    pub omissions: Vec<String>,
    /// The streams that have the id of the saga or of one of its items, beginning with the saga's.
    /// All of their messages belong to the saga, whatever they contain.
    pub own_streams: Vec<Uuid>,
    /// The messages that name the saga at the configured path.
    naming_ids: BTreeSet<Uuid>,
    /// The streams of those messages, which other sagas may share.
    naming_streams: BTreeSet<Uuid>,
}

impl SagaMessages {
    fn includes(&self, entry: &StreamTimelineEntry) -> bool {
        self.own_streams.contains(&entry.key.stream_id)
            || self.naming_ids.contains(&entry.message_id)
    }
}

#[derive(Clone, Debug, FromRow)]
pub struct SagaEvent {
    pub event_id: Uuid,
    pub event_type: String,
    /// The event's position in its stream.
    pub version: Option<i64>,
    pub created_at: Instant,
}

/// Which items of a library saga to include. A saga may have very many.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SagaItemScope {
    All,
    FirstInTrouble,
}

/// The number of streams for [`SagaItemScope::FirstInTrouble`].
const MAX_STREAMS_IN_TROUBLE: i64 = 10;

/// Reads the work rows and dead letters of a saga.
pub async fn fetch_for_saga(
    tx: &mut ReadTx<'_>,
    rule: &SagaMessageMatch,
    saga: &Saga,
    items: SagaItemScope,
) -> Result<SagaMessages> {
    let mut search = search(tx, rule, &[saga], items, MAX_ROWS).await?;
    let mut messages = search.sagas.swap_remove(0);
    if search.is_truncated {
        let omission = format!("work rows and dead letters beyond the first {MAX_ROWS}");
        messages.omissions.push(omission);
    }
    Ok(messages)
}

/// Like [`fetch_for_saga`] for each of the sagas, but usually with one search for all.
pub async fn fetch_for_sagas(
    tx: &mut ReadTx<'_>,
    rule: &SagaMessageMatch,
    sagas: &[&Saga],
    items: SagaItemScope,
) -> Result<Vec<SagaMessages>> {
    if sagas.len() > 1 {
        let search = search(tx, rule, sagas, items, MAX_ROWS_OF_BATCH).await?;
        if !search.is_truncated {
            return Ok(search.sagas);
        }
    }

    // One saga with very many messages must not hide those of the others.
    let mut messages = Vec::new();
    for saga in sagas {
        messages.push(fetch_for_saga(tx, rule, saga, items).await?);
    }
    Ok(messages)
}

struct MessageSearch {
    /// The messages of each saga, in the order of the sagas.
    sagas: Vec<SagaMessages>,
    is_truncated: bool,
}

async fn search(
    tx: &mut ReadTx<'_>,
    rule: &SagaMessageMatch,
    sagas: &[&Saga],
    items: SagaItemScope,
    limit: i64,
) -> Result<MessageSearch> {
    let mut found = Vec::new();
    let mut named = Vec::new();
    if let SagaMessageMatch::Path(path) = rule {
        named = find_by_path(tx, path, sagas, limit + 1).await?;
        found.extend(sagas.iter().map(|saga| locate_named(saga, &named)));
    } else {
        for saga in sagas {
            found.push(locate_streams(tx, rule, saga, items).await?);
        }
    }

    let own_streams = Vec::from_iter(found.iter().flat_map(|saga| saga.own_streams.clone()));
    let mut entries = Vec::new();
    if !own_streams.is_empty() {
        entries = streams::fetch_timeline(tx, &own_streams, None, None, limit + 1).await?;
    }

    let (in_streams, streamless): (Vec<_>, Vec<_>) =
        named.iter().partition(|message| message.stream().is_some());
    let mut other_streams = BTreeSet::from_iter(named.iter().filter_map(NamingMessage::stream));
    other_streams.retain(|stream| !own_streams.contains(stream));
    if !other_streams.is_empty() {
        let others = Vec::from_iter(other_streams);
        let ids = Vec::from_iter(in_streams.iter().map(|message| message.entry.message_id));
        entries.extend(streams::fetch_timeline(tx, &others, Some(&ids), None, limit + 1).await?);
    }

    // A stream's timeline already has the dead letters that were sent with that stream.
    let placed = BTreeSet::from_iter(entries.iter().map(|entry| entry.key.dead_letter_id));
    let unplaced = streamless.into_iter().map(|message| message.entry);
    let unplaced = unplaced
        .filter(|entry| entry.dead_letter_id.is_nil() || !placed.contains(&entry.dead_letter_id));
    entries.extend(streams::fetch_unplaced(tx, unplaced.collect()).await?);

    let is_truncated = entries.len().max(named.len()) as i64 > limit;
    entries.truncate(limit as usize);
    for saga in &mut found {
        saga.entries = Vec::from_iter(entries.iter().filter(|entry| saga.includes(entry)).cloned());
    }
    Ok(MessageSearch {
        sagas: found,
        is_truncated,
    })
}

/// A message that names a saga.
#[derive(FromRow)]
struct NamingMessage {
    saga_id: String,
    stream_id: Option<Uuid>,
    #[sqlx(flatten)]
    entry: UnplacedEntry,
}

impl NamingMessage {
    fn stream(&self) -> Option<Uuid> {
        self.stream_id.filter(|stream| !stream.is_nil())
    }
}

async fn find_by_path(
    tx: &mut ReadTx<'_>,
    path: &[String],
    sagas: &[&Saga],
    limit: i64,
) -> Result<Vec<NamingMessage>> {
    let mut queries = vec![QUEUED_BY_PATH];
    if tx.capabilities().has_table("wh_event_store") {
        queries.push(PROJECTIONS_BY_PATH);
    }
    queries.push(LETTERS_BY_PATH);

    let saga_ids = Vec::from_iter(sagas.iter().flat_map(|saga| spellings(&saga.saga_id)));
    let mut messages = Vec::new();
    for query in queries {
        let query = statement(query)
            .param("path", path.to_vec())
            .param("saga_ids", saga_ids.clone())
            .param("limit", limit);
        messages.append(&mut tx.fetch_all("search the documents", query).await?);
    }
    Ok(messages)
}

/// The ways in which a message may write a saga's id. .NET has several formats for a GUID.
fn spellings(saga_id: &str) -> Vec<String> {
    let mut spellings = vec![saga_id.to_owned()];
    if let Ok(id) = parse_uuid(saga_id) {
        for text in [
            id.to_string(),
            id.simple().to_string(),
            id.braced().to_string(),
        ] {
            spellings.extend([text.to_uppercase(), text]);
        }
    }
    spellings
}

fn locate_named(saga: &Saga, named: &[NamingMessage]) -> SagaMessages {
    let spellings = spellings(&saga.saga_id);
    let own = || {
        named
            .iter()
            .filter(|message| spellings.contains(&message.saga_id))
    };
    SagaMessages {
        own_streams: Vec::from_iter(parse_uuid(&saga.saga_id).ok()),
        naming_ids: own().map(|message| message.entry.message_id).collect(),
        naming_streams: own().filter_map(NamingMessage::stream).collect(),
        ..SagaMessages::default()
    }
}

async fn locate_streams(
    tx: &mut ReadTx<'_>,
    rule: &SagaMessageMatch,
    saga: &Saga,
    items: SagaItemScope,
) -> Result<SagaMessages> {
    let mut messages = SagaMessages::default();
    let Ok(stream) = parse_uuid(&saga.saga_id) else {
        let omission = "its messages, because its id is not a stream id";
        messages.omissions.push(omission.to_owned());
        return Ok(messages);
    };

    messages.own_streams.push(stream);
    if *rule == SagaMessageMatch::Items {
        let item_streams = find_item_streams(tx, saga, items, &mut messages).await?;
        messages.own_streams.extend(item_streams);
    }
    Ok(messages)
}

/// Finds the streams of a library saga's items.
async fn find_item_streams(
    tx: &mut ReadTx<'_>,
    saga: &Saga,
    items: SagaItemScope,
    result: &mut SagaMessages,
) -> Result<Vec<Uuid>> {
    let only_in_trouble = items == SagaItemScope::FirstInTrouble;
    let limit = if only_in_trouble {
        MAX_STREAMS_IN_TROUBLE
    } else {
        MAX_ROWS
    };

    let tables = SagaTables::require(tx).await?;
    let mut streams = tables
        .fetch_streams(tx, &saga.saga_id, limit + 1, only_in_trouble)
        .await?;
    if streams.len() as i64 > limit {
        streams.truncate(limit as usize);
        let omission = format!("messages for items beyond the first {limit}");
        result.omissions.push(omission);
    }
    Ok(streams)
}

#[derive(Default)]
pub struct SagaEvents {
    pub events: Vec<SagaEvent>,
    /// What `events` lacks, each as a noun phrase.
    pub omissions: Vec<String>,
}

/// Reads the newest events of a saga, in the streams in which its `messages` were searched.
pub async fn fetch_events(
    tx: &mut ReadTx<'_>,
    rule: &SagaMessageMatch,
    saga: &Saga,
    messages: &SagaMessages,
) -> Result<SagaEvents> {
    let mut found = SagaEvents::default();
    let mut streams = Vec::from_iter(messages.naming_streams.iter().copied());
    let query = if let SagaMessageMatch::Path(path) = rule {
        found.omissions.push(if messages.naming_ids.is_empty() {
            format!(
                "its events, because no waiting message or dead letter has its id at {}",
                path.join(".")
            )
        } else {
            "events in streams that no longer have a matching message".to_owned()
        });
        statement(EVENTS_WITH)
            .param("path", path.clone())
            .param("value", saga.saga_id.clone())
    } else {
        // The other streams are those of its items.
        streams.extend(messages.own_streams.first());
        statement(EVENTS)
    };
    if streams.is_empty() || !tx.capabilities().has_table("wh_event_store") {
        return Ok(found);
    }

    let query = query.param("streams", streams).param("limit", MAX_ROWS + 1);
    found.events = tx.fetch_all("read the saga's events", query).await?;
    if found.events.len() as i64 > MAX_ROWS {
        found.events.truncate(MAX_ROWS as usize);
        let omission = format!("events older than the newest {MAX_ROWS}");
        found.omissions.push(omission);
    }
    Ok(found)
}

/// Counts the stored events of each stream, except for the watchdog's ticks.
pub async fn count_events(tx: &mut ReadTx<'_>, streams: &[Uuid]) -> Result<BTreeMap<Uuid, i64>> {
    if streams.is_empty() || !tx.capabilities().has_table("wh_event_store") {
        return Ok(BTreeMap::new());
    }

    let query = statement(EVENT_COUNTS)
        .param("streams", streams)
        .param("ignored_type", TICK_TYPE_SUFFIX.to_owned());
    let counts: Vec<(Uuid, i64)> = tx.fetch_all("count the saga's events", query).await?;
    Ok(counts.into_iter().collect())
}

/// Finds those of the sagas that wait for a dead letter which an operator has put on hold.
pub async fn find_with_holds(
    tx: &mut ReadTx<'_>,
    rule: &SagaMessageMatch,
    saga_ids: Vec<String>,
) -> Result<Vec<String>> {
    if saga_ids.is_empty() {
        return Ok(Vec::new());
    }

    let path = match rule {
        SagaMessageMatch::Path(path) => Some(path.clone()),
        SagaMessageMatch::Stream | SagaMessageMatch::Items => None,
    };
    let streams = Vec::from_iter(saga_ids.iter().filter_map(|id| parse_uuid(id).ok()));
    let query = statement(WITH_HOLDS)
        .param("path", path)
        .param("streams", streams)
        .param("saga_ids", saga_ids);
    let rows: Vec<(String,)> = tx.fetch_all("look for held messages", query).await?;
    Ok(rows.into_iter().map(|(saga_id,)| saga_id).collect())
}

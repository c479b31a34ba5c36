//! The messages of a saga: its work rows, its dead letters, and the events of its streams.

use sqlx::FromRow;
use uuid::Uuid;

use super::library::SagaTables;
use crate::base::ids::parse_uuid;
use crate::base::instant::Instant;
use crate::base::json_path::WhereClause;
use crate::domain::saga::{Saga, SagaMessageMatch};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::streams::{self, StreamTimelineEntry};

queries! {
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
           AND CASE ($path::text[])[1] WHEN 'payload' THEN e.event_data ELSE e.metadata END
               #>> ($path::text[])[2:] = $value
         ORDER BY e.created_at DESC, e.event_id DESC
         LIMIT $limit"];
}

/// The maximum number of messages, and of events, shown per saga.
pub const MAX_ROWS: i64 = 500;

#[derive(Debug, Default)]
pub struct SagaMessages {
    /// Work rows and dead letters, by stream and table.
    pub entries: Vec<StreamTimelineEntry>,
    pub events: Vec<SagaEvent>,
    /// Whether `entries` is complete.
    pub is_complete: bool,
    /// One sentence for each thing that was not searched.
    pub omissions: Vec<String>,
}

impl SagaMessages {
    /// Notes that `entries` lacks something.
    fn mark_incomplete(&mut self, left_out: String) {
        self.is_complete = false;
        self.omissions.push(left_out);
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

/// Reads the work rows, dead letters and events of a saga.
pub async fn fetch_for_saga(
    tx: &mut ReadTx<'_>,
    messages: &SagaMessageMatch,
    saga: &Saga,
    items: SagaItemScope,
) -> Result<SagaMessages> {
    let mut result = SagaMessages {
        is_complete: true,
        ..SagaMessages::default()
    };

    let scope = find_search_scope(tx, messages, saga, &mut result).await?;
    if scope.streams.is_empty() {
        return Ok(result);
    }

    let mut all_streams = scope.streams.clone();
    if *messages == SagaMessageMatch::Items {
        all_streams.extend(find_item_streams(tx, saga, items, &mut result).await?);
    }

    let ids = scope.message_ids.as_deref();
    result.entries = streams::fetch_timeline(tx, &all_streams, ids, None, MAX_ROWS + 1).await?;
    if result.entries.len() as i64 > MAX_ROWS {
        result.entries.truncate(MAX_ROWS as usize);
        result.mark_incomplete(format!(
            "work rows and dead letters beyond the first {MAX_ROWS}"
        ));
    }

    if tx.capabilities().has_table("wh_event_store") {
        let query = events_query(scope.streams, messages, saga);
        result.events = tx.fetch_all("read the saga's events", query).await?;
        if result.events.len() as i64 > MAX_ROWS {
            result.events.truncate(MAX_ROWS as usize);
            result
                .omissions
                .push(format!("events older than the newest {MAX_ROWS}"));
        }
    }

    Ok(result)
}

/// The streams and messages to search for a saga.
#[derive(Default)]
struct SagaSearchScope {
    streams: Vec<Uuid>,
    /// `None` if all messages of the streams belong to the saga.
    message_ids: Option<Vec<Uuid>>,
}

async fn find_search_scope(
    tx: &mut ReadTx<'_>,
    messages: &SagaMessageMatch,
    saga: &Saga,
    result: &mut SagaMessages,
) -> Result<SagaSearchScope> {
    match messages {
        SagaMessageMatch::Stream | SagaMessageMatch::Items => {
            let Ok(stream) = parse_uuid(&saga.saga_id) else {
                result
                    .mark_incomplete("its messages, because its id is not a stream id".to_owned());
                return Ok(SagaSearchScope::default());
            };
            Ok(SagaSearchScope {
                streams: vec![stream],
                message_ids: None,
            })
        }
        SagaMessageMatch::Path(path) => {
            let clause = WhereClause {
                path: path.clone(),
                value: saga.saga_id.clone(),
            };
            let matches = streams::find_matching(tx, &[clause], None, MAX_ROWS).await?;
            if matches.is_truncated {
                result.mark_incomplete(format!("messages beyond the first {MAX_ROWS}"));
            }
            let omission = if matches.messages.is_empty() {
                format!(
                    "its events, because no waiting message or dead letter has its id at {} (keys \
                     are case-sensitive)",
                    path.join(".")
                )
            } else {
                "events in streams that no longer have a matching message".to_owned()
            };
            result.omissions.push(omission);

            let (ids, mut streams): (Vec<Uuid>, Vec<Uuid>) = matches.messages.into_iter().unzip();
            streams.sort_unstable();
            streams.dedup();
            Ok(SagaSearchScope {
                streams,
                message_ids: Some(ids),
            })
        }
    }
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
        result.mark_incomplete(format!("messages for items beyond the first {limit}"));
    }
    Ok(streams)
}

fn events_query(streams: Vec<Uuid>, messages: &SagaMessageMatch, saga: &Saga) -> Statement {
    match messages {
        SagaMessageMatch::Stream | SagaMessageMatch::Items => statement(EVENTS)
            .param("streams", streams)
            .param("limit", MAX_ROWS + 1),
        SagaMessageMatch::Path(path) => statement(EVENTS_WITH)
            .param("streams", streams)
            .param("limit", MAX_ROWS + 1)
            .param("path", path.clone())
            .param("value", saga.saga_id.clone()),
    }
}

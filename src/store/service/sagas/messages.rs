//! The messages of a saga: its work rows, its dead letters, and the events of its streams.

use sqlx::FromRow;
use uuid::Uuid;

use super::library::Tables;
use crate::base::ids::parse_uuid;
use crate::base::instant::Instant;
use crate::base::json_path::WhereClause;
use crate::domain::saga::{Messages, Saga};
use crate::error::Result;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::streams::{self, Entry};

queries! {
    // The newest events of streams.
    // $1 streams  $2 limit
    EVENTS = ["
        SELECT e.event_id, e.stream_id, e.event_type::text AS event_type, e.version::bigint AS version, e.created_at
          FROM wh_event_store AS e
         WHERE e.stream_id = ANY ($1)
         ORDER BY e.created_at DESC, e.event_id DESC
         LIMIT $2"];

    // The newest events of these streams that have a given value at a metadata path.
    // $1 streams  $2 limit  $3 path, outermost key first  $4 value
    EVENTS_WITH = ["
        SELECT e.event_id, e.stream_id, e.event_type::text AS event_type, e.version::bigint AS version, e.created_at
          FROM events AS e
         WHERE e.stream_id = ANY ($1) AND e.metadata #>> $3 = $4
         ORDER BY e.created_at DESC, e.event_id DESC
         LIMIT $2"];
}

/// The maximum number of messages, and of events, shown per saga.
const MOST: i64 = 500;

#[derive(Debug, Default)]
pub struct SagaMessages {
    /// Work rows and dead letters, by stream and table.
    pub entries: Vec<Entry>,
    pub events: Vec<Event>,
    /// Whether `entries` is complete.
    pub whole: bool,
    /// One sentence for each thing that was not searched.
    pub left_out: Vec<String>,
}

#[derive(Clone, Debug, FromRow)]
pub struct Event {
    pub event_id: Uuid,
    pub event_type: String,
    /// Its place in the stream.
    pub version: Option<i64>,
    pub created_at: Instant,
}

/// How many of the items of one of the library's sagas to include. There may be very many.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Items {
    All,
    FirstInTrouble,
}

/// The number of streams for [`Items::FirstInTrouble`].
const FIRST_STREAMS: i64 = 10;

pub async fn of(
    tx: &mut ReadTx<'_>,
    messages: &Messages,
    saga: &Saga,
    items: Items,
) -> Result<SagaMessages> {
    let mut found = SagaMessages {
        whole: true,
        ..SagaMessages::default()
    };
    let (streams, ids, path) = match messages {
        Messages::Stream | Messages::Items => {
            let Ok(stream) = parse_uuid(&saga.saga_id) else {
                found.whole = false;
                found
                    .left_out
                    .push("its messages, because its id is not a stream id".to_owned());
                return Ok(found);
            };

            (vec![stream], None, None)
        }
        Messages::Metadata(path) => {
            let keys = std::iter::once("metadata".to_owned())
                .chain(path.iter().cloned())
                .collect();
            let clause = WhereClause {
                path: keys,
                value: saga.saga_id.clone(),
            };
            let matches = streams::matching(tx, &[clause], None, MOST).await?;

            if matches.more {
                found.whole = false;
                found
                    .left_out
                    .push(format!("messages beyond the first {MOST}"));
            }

            found
                .left_out
                .push("events in streams that no longer have a matching message".to_owned());

            let (ids, mut streams): (Vec<Uuid>, Vec<Uuid>) = matches.messages.into_iter().unzip();
            streams.sort_unstable();
            streams.dedup();
            (streams, Some(ids), Some(path.clone()))
        }
    };
    if streams.is_empty() {
        return Ok(found);
    }

    let mut with_items = streams.clone();
    if *messages == Messages::Items {
        let limit = if items == Items::All {
            MOST
        } else {
            FIRST_STREAMS
        };
        let tables = Tables::required(tx).await?;
        let more = tables
            .streams(tx, &saga.saga_id, limit + 1, items == Items::FirstInTrouble)
            .await?;

        if more.len() as i64 > limit {
            found.whole = false;
            found
                .left_out
                .push(format!("messages for items beyond the first {limit}"));
        }

        with_items.extend(more.into_iter().take(limit as usize));
    }

    found.entries = streams::timeline(tx, &with_items, ids.as_deref(), None, MOST + 1).await?;
    if found.entries.len() as i64 > MOST {
        found.entries.truncate(MOST as usize);
        found.whole = false;
        found.left_out.push(format!(
            "work rows and dead letters beyond the first {MOST}"
        ));
    }

    if tx.capabilities().table("wh_event_store") {
        let of = |sql: Query| statement(sql).bind(streams).bind(MOST + 1);
        let events = match path {
            None => of(EVENTS),
            Some(path) => of(EVENTS_WITH).bind(path).bind(saga.saga_id.clone()),
        };
        found.events = tx.rows("read the saga's events", events).await?;

        if found.events.len() as i64 > MOST {
            found.events.truncate(MOST as usize);
            found
                .left_out
                .push(format!("events older than the newest {MOST}"));
        }
    }

    Ok(found)
}

//! The messages of a saga: its work rows, its dead letters, and the events of its streams.

use sqlx::FromRow;
use uuid::Uuid;

use super::super::filters::on_events;
use super::super::streams::{self, Entry};
use crate::domain::saga::{Messages, Saga};
use crate::domain::tools::ids::parse_uuid;
use crate::domain::tools::instant::Instant;
use crate::domain::tools::json_path::WhereClause;
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, statement};

/// Most messages and most events that are shown of one saga.
const MOST: i64 = 500;

/// What is known of a saga's messages.
#[derive(Debug, Default)]
pub struct SagaMessages {
    /// Work rows and dead letters, by stream and table.
    pub entries: Vec<Entry>,
    /// Events.
    pub events: Vec<Event>,
    /// Whether these are all of its work rows and dead letters.
    pub whole: bool,
    /// What was not looked at, a sentence each.
    pub left_out: Vec<String>,
}

/// An event.
#[derive(Clone, Debug, FromRow)]
pub struct Event {
    /// Its id.
    pub event_id: Uuid,
    /// Its type.
    pub event_type: String,
    /// Its place in the stream.
    pub version: Option<i64>,
    /// When it was stored.
    pub created_at: Instant,
}

/// The messages of a saga.
///
/// # Errors
/// What the database runs into.
pub async fn of(tx: &mut ReadTx<'_>, messages: &Messages, saga: &Saga) -> Result<SagaMessages> {
    let mut found = SagaMessages { whole: true, ..SagaMessages::default() };
    let (streams, ids, path) = match messages {
        Messages::Stream => {
            let Ok(stream) = parse_uuid(&saga.saga_id) else {
                found.whole = false;
                found.left_out.push("its messages, for its id is not that of a stream".to_owned());
                return Ok(found);
            };
            (vec![stream], None, None)
        }
        Messages::Metadata(path) => {
            let keys = std::iter::once("metadata".to_owned()).chain(path.iter().cloned()).collect();
            let clause = WhereClause { path: keys, value: saga.saga_id.clone() };
            let matches = streams::matching(tx, &[clause], None, MOST).await?;
            if matches.more {
                found.whole = false;
                found.left_out.push(format!("messages beyond the first {MOST}"));
            }
            found.left_out.push("events of streams that have no such message any more".to_owned());
            let (ids, mut streams): (Vec<Uuid>, Vec<Uuid>) = matches.messages.into_iter().unzip();
            streams.sort_unstable();
            streams.dedup();
            (streams, Some(ids), Some(path.clone()))
        }
    };
    if streams.is_empty() {
        return Ok(found);
    }
    found.entries = streams::timeline(tx, &streams, ids.as_deref(), None, MOST + 1).await?;
    if found.entries.len() as i64 > MOST {
        found.entries.truncate(MOST as usize);
        found.whole = false;
        found.left_out.push(format!("work rows and dead letters beyond the first {MOST}"));
    }
    if tx.capabilities().table("wh_event_store") {
        let of = |sql: &'static str| statement(sql).bind(streams).bind(MOST + 1);
        let events = match path {
            None => of(sql!("service/sagas/events.sql")),
            Some(path) => {
                of(on_events!(tx.capabilities().event_bodies(), sql!("service/sagas/events_with.sql")))
                    .bind(path)
                    .bind(saga.saga_id.clone())
            }
        };
        found.events = tx.rows("look at the events of the saga", events).await?;
        if found.events.len() as i64 > MOST {
            found.events.truncate(MOST as usize);
            found.left_out.push(format!("events but the newest {MOST}"));
        }
    }
    Ok(found)
}

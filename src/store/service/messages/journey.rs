//! Finds the messages that share a correlation, and the rows that one service has of them.

use std::collections::BTreeSet;
use std::time::{Duration, Instant as Clock};

use serde_json::Value;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::correlation::Correlation;
use crate::domain::journey::{JourneyEvent, JourneyEvidence};
use crate::domain::trace::MessageTrace;
use crate::error::Result;
use crate::store::postgres::lenient::DeepJson;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::{DecodedRow, ReadTx, columns};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::dead_letters::incarnations;
use crate::store::service::work_rows;

queries! {
    MESSAGES = [include_str!("journey/messages.sql")];
    DEAD_LETTERS = [include_str!("journey/dead_letters.sql")], needs: ["wh_dead_letters"];
    EVENTS = [include_str!("journey/events.sql")];

    // When each of these messages first arrived at the service.
    // $1 messages
    RECEIPTS = ["
        SELECT d.message_id, d.first_seen_at FROM wh_message_deduplication AS d
        WHERE d.message_id = ANY ($1)"],
        needs: ["wh_message_deduplication"];

    // Finds the projection items of these events that became dead letters, using the stream index.
    // $1 events
    DEAD_PROJECTIONS = ["
        SELECT DISTINCT d.source_id AS id
        FROM wh_dead_letters AS d
        WHERE d.stream_id = ANY (ARRAY(SELECT e.stream_id FROM wh_event_store AS e
                                       WHERE e.event_id = ANY ($1::uuid[])))
          AND d.source_table = 'wh_perspective_events'
          AND d.envelope ->> 'event_id' = ANY ($1::uuid[]::text[])"],
        needs: ["wh_dead_letters"];
}

/// How far before and after a message to search, in seconds. The range widens in steps, so that a
/// busy service still yields the nearest messages.
pub const SEARCH_RANGES: [u64; 5] = [2, 30, 300, 3_600, 86_400];
/// A search stops at this many rows.
const MAX_ROWS: usize = 200;

/// A message id, and a JSON array of its metadata and hops.
type Headers = (Uuid, DeepJson);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CorrelationSource {
    /// Event store, outbox and inbox.
    Messages,
    DeadLetters,
}

#[derive(Debug, Default)]
pub struct RelatedMessages {
    pub ids: BTreeSet<Uuid>,
    /// The widest of [`SEARCH_RANGES`] that was searched in full, or 0.
    pub reach: u64,
}

fn headers_query(place: CorrelationSource, [first, last]: [Uuid; 2], text: &str) -> Statement {
    let sql = match place {
        CorrelationSource::Messages => MESSAGES,
        CorrelationSource::DeadLetters => DEAD_LETTERS,
    };
    let quoted = Value::from(text).to_string();

    statement(sql)
        .bind(first)
        .bind(last)
        .bind(quoted[1..quoted.len() - 1].to_owned())
        .bind(MAX_ROWS as i64)
}

/// The correlations of a message. A projection item has those of its event.
pub async fn correlations(tx: &mut ReadTx<'_>, trace: &MessageTrace) -> Result<Vec<Correlation>> {
    let id = trace.event_id().unwrap_or(trace.message_id);
    let mut sources = vec![(CorrelationSource::Messages, id)];
    if let Some(dead) = trace.dead.iter().find(|row| row.letter.source_id == id) {
        sources.push((CorrelationSource::DeadLetters, dead.letter.dead_letter_id));
    }

    let mut found = Vec::new();
    for (place, id) in sources {
        let query = headers_query(place, [id, id], "");
        let rows: Vec<Headers> = tx.rows("read the correlation", query).await?;
        for (_, headers) in rows {
            found.extend(Correlation::all_in(&headers.0));
        }
    }
    Ok(found)
}

/// Searches around a time, in milliseconds since 1970, until `deadline`. Running out of time is not
/// an error.
///
/// No index finds a correlation, but ids begin with their time, so a range of the primary key
/// bounds the search.
pub async fn related(
    tx: &mut ReadTx<'_>,
    place: CorrelationSource,
    correlation: &Correlation,
    around: i64,
    deadline: Clock,
) -> Result<RelatedMessages> {
    let mut related = RelatedMessages::default();
    for reach in SEARCH_RANGES {
        let remaining = deadline.saturating_duration_since(Clock::now());
        // A shorter timeout could cancel the very statement that resets the limit.
        if remaining < Duration::from_millis(20) {
            break;
        }

        let millis = reach as i64 * 1_000;
        let id_range = [around - millis, around + millis + 1].map(first_id_at);
        let query = headers_query(place, id_range, &correlation.id);
        let rows: Option<Vec<Headers>> = tx
            .rows_within(Some(remaining), "search for the correlation", query)
            .await?;
        let Some(rows) = rows else {
            break;
        };

        for (id, headers) in &rows {
            if Correlation::all_in(&headers.0).contains(correlation) {
                related.ids.insert(*id);
            }
        }

        if rows.len() == MAX_ROWS {
            break;
        }
        related.reach = reach;
    }

    Ok(related)
}

/// The smallest UUIDv7 of a time, in milliseconds since 1970.
fn first_id_at(millis: i64) -> Uuid {
    Uuid::from_u128((millis.clamp(0, (1 << 48) - 1) as u128) << 80)
}

/// The rows of some messages and of their projections.
pub async fn evidence(tx: &mut ReadTx<'_>, messages: &[Uuid]) -> Result<JourneyEvidence> {
    let doing = "follow the messages";
    let query = |sql: Query| statement(sql).bind(messages.to_vec());
    let events: Vec<JourneyEvent> = tx.rows(doing, query(EVENTS)).await?;
    let mut receipts: Option<Vec<(Uuid, Instant)>> = None;
    if tx.capabilities().table("wh_message_deduplication") {
        receipts = Some(tx.rows(doing, query(RECEIPTS)).await?);
    }

    let mut ids = messages.to_vec();
    ids.extend(
        events
            .iter()
            .flat_map(|event| event.projections.iter().copied()),
    );

    let mut dead = Vec::new();
    if tx.capabilities().dead_letters() {
        let projections: Vec<Uuid> = tx.ids(doing, query(DEAD_PROJECTIONS)).await?;
        ids.extend(projections);
        let whole_errors = false;
        dead = incarnations::for_messages(tx, &ids, whole_errors).await?;
    }

    let (dead, unreadable_dead) = DecodedRow::split(dead);
    let work = work_rows::by_id(tx, &ids).await?;
    let (work, unreadable_work) = DecodedRow::split(work.into_iter().map(|(_, row)| row).collect());

    Ok(JourneyEvidence {
        service: tx.capabilities().service.clone(),
        dead_letter_home: tx.capabilities().dead_letter_home().to_owned(),
        now: tx.now(),
        events,
        receipts,
        work,
        dead,
        unread: unreadable_work
            .iter()
            .chain(&unreadable_dead)
            .map(ToString::to_string)
            .collect(),
    })
}

columns!(JourneyEvent {
    event_id,
    event_type,
    created_at,
    projections
});

//! Finds the messages that share a correlation, and their rows in one service.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::correlation::Correlation;
use crate::domain::incarnation::Incarnation;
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
    RECEIPTS = ["
        SELECT d.message_id, d.first_seen_at FROM wh_message_deduplication AS d
        WHERE d.message_id = ANY ($messages)"],
        needs: ["wh_message_deduplication"];

    // Finds the projection items of these events that became dead letters, using the stream index.
    DEAD_PROJECTIONS = ["
        SELECT DISTINCT d.source_id AS id
        FROM wh_dead_letters AS d
        WHERE d.stream_id = ANY (ARRAY(SELECT e.stream_id FROM wh_event_store AS e
                                       WHERE e.event_id = ANY ($messages::uuid[])))
          AND is_projection_item(d)
          AND d.envelope ->> 'event_id' = ANY ($messages::uuid[]::text[])"],
        needs: ["wh_dead_letters"];
}

/// How far before and after a message to search, in seconds. The range widens in steps, so that a
/// busy service still yields the nearest messages.
pub const SEARCH_RANGES: [u64; 5] = [2, 30, 300, 3_600, 86_400];
/// A search stops at this many rows.
const MAX_ROWS: usize = 200;

/// The shortest timeout worth searching with. A shorter one could cancel the statement that resets
/// the timeout.
const MIN_TIMEOUT: Duration = Duration::from_millis(20);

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
    pub searched_seconds: u64,
}

fn headers_query(source: CorrelationSource, [first, last]: [Uuid; 2], text: &str) -> Statement {
    let sql = match source {
        CorrelationSource::Messages => MESSAGES,
        CorrelationSource::DeadLetters => DEAD_LETTERS,
    };
    // Search for the text as it is escaped in JSON, without the enclosing quotes.
    let quoted = Value::from(text).to_string();

    statement(sql)
        .param("first_id", first)
        .param("last_id", last)
        .param("escaped_text", quoted[1..quoted.len() - 1].to_owned())
        .param("limit", MAX_ROWS as i64)
}

/// Reads the correlations of a message. A projection item has those of its event.
pub async fn fetch_correlations(
    tx: &mut ReadTx<'_>,
    trace: &MessageTrace,
) -> Result<Vec<Correlation>> {
    let id = trace.event_id().unwrap_or(trace.message_id);
    let mut sources = vec![(CorrelationSource::Messages, id)];
    if let Some(dead) = trace
        .dead_letters
        .iter()
        .find(|row| row.letter.source_id == id)
    {
        sources.push((CorrelationSource::DeadLetters, dead.letter.dead_letter_id));
    }

    read_correlations(tx, &sources).await
}

/// Like [`fetch_correlations`], for one dead letter.
pub async fn fetch_dead_letter_correlations(
    tx: &mut ReadTx<'_>,
    dead_letter: &Incarnation,
) -> Result<Vec<Correlation>> {
    let source = match dead_letter.event_id {
        Some(event) => (CorrelationSource::Messages, event),
        None => (
            CorrelationSource::DeadLetters,
            dead_letter.letter.dead_letter_id,
        ),
    };
    read_correlations(tx, &[source]).await
}

async fn read_correlations(
    tx: &mut ReadTx<'_>,
    sources: &[(CorrelationSource, Uuid)],
) -> Result<Vec<Correlation>> {
    let mut correlations = Vec::new();
    for &(source, id) in sources {
        let query = headers_query(source, [id, id], "");
        let rows: Vec<Headers> = tx.fetch_all("read the correlation", query).await?;
        for (_, headers) in rows {
            correlations.extend(Correlation::find_all(&headers.0));
        }
    }
    Ok(correlations)
}

/// Finds the messages with this correlation near `around_millis`, a Unix time. The search stops at
/// `deadline`, which is not an error.
///
/// No index finds a correlation, but ids begin with their time, so a range of the primary key
/// bounds the search.
pub async fn find_related(
    tx: &mut ReadTx<'_>,
    source: CorrelationSource,
    correlation: &Correlation,
    around_millis: i64,
    deadline: std::time::Instant,
) -> Result<RelatedMessages> {
    let mut related = RelatedMessages::default();
    for range_seconds in SEARCH_RANGES {
        let remaining = deadline.saturating_duration_since(std::time::Instant::now());
        if remaining < MIN_TIMEOUT {
            break;
        }

        let millis = range_seconds as i64 * 1_000;
        let id_range = [around_millis - millis, around_millis + millis + 1].map(first_id_at);
        let query = headers_query(source, id_range, &correlation.id);
        let rows: Option<Vec<Headers>> = tx
            .fetch_with_timeout(Some(remaining), "search for the correlation", query)
            .await?;
        let Some(rows) = rows else {
            break;
        };

        for (id, headers) in &rows {
            if Correlation::find_all(&headers.0).contains(correlation) {
                related.ids.insert(*id);
            }
        }

        if rows.len() == MAX_ROWS {
            break;
        }
        related.searched_seconds = range_seconds;
    }

    Ok(related)
}

/// The smallest UUIDv7 of a Unix time in milliseconds, which makes up its first 48 bits.
fn first_id_at(millis: i64) -> Uuid {
    Uuid::from_u128((millis.clamp(0, (1 << 48) - 1) as u128) << 80)
}

/// Reads the rows of these messages and of their projections.
pub async fn fetch_evidence(tx: &mut ReadTx<'_>, messages: &[Uuid]) -> Result<JourneyEvidence> {
    let error_context = "follow the messages";
    let query = |sql: Query| statement(sql).param("messages", messages.to_vec());
    let events: Vec<JourneyEvent> = tx.fetch_all(error_context, query(EVENTS)).await?;
    let mut receipts: Option<Vec<(Uuid, Instant)>> = None;
    if tx.capabilities().has_table("wh_message_deduplication") {
        receipts = Some(tx.fetch_all(error_context, query(RECEIPTS)).await?);
    }

    let mut ids = messages.to_vec();
    ids.extend(
        events
            .iter()
            .flat_map(|event| event.projections.iter().copied()),
    );

    let projections: Vec<Uuid> = tx.fetch_ids(error_context, query(DEAD_PROJECTIONS)).await?;
    ids.extend(projections);
    let whole_errors = false;
    let dead = incarnations::fetch_for_messages(tx, &ids, whole_errors).await?;

    let (dead, unreadable_dead) = DecodedRow::split(dead);
    let work = work_rows::fetch_by_id(tx, &ids).await?;
    let (work, unreadable_work) = DecodedRow::split(work.into_iter().map(|(_, row)| row).collect());

    Ok(JourneyEvidence {
        service: tx.capabilities().service.clone(),
        dead_letter_schema: tx.capabilities().dead_letter_schema().to_owned(),
        now: tx.now(),
        events,
        receipts,
        work_rows: work,
        dead_letters: dead,
        read_errors: unreadable_work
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

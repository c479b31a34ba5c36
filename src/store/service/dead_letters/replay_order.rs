//! Reads the other open dead letters of a dead letter's stream, and the received events that have
//! overtaken it.

use std::collections::{BTreeMap, BTreeSet};

use sqlx::FromRow;
use uuid::Uuid;

use super::replay_facts::bind_outbox_line;
use crate::base::instant::Instant;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::failure_reason::FailureReason;
use crate::domain::recorded::Recorded;
use crate::domain::recovery_policy::{PolicyStep, next_step};
use crate::domain::replay::arrival::{ArrivalGap, ReceivedEvent, WaitingEvent};
use crate::domain::replay::choice::replay_table;
use crate::domain::replay::earlier::{DeadLetterLane, StreamDeadLetter};
use crate::domain::replay::order::LaterEvents;
use crate::domain::replay::origin::Origin;
use crate::domain::tables::{SourceTable, WorkTable};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::fragments::OUTBOX_LINE;

queries! {
    FOLLOWERS = [OUTBOX_LINE, include_str!("replay_order/followers.sql")], needs: ["wh_dead_letters"];
    OPEN_LETTERS = [include_str!("replay_order/open_letters.sql")], needs: ["wh_dead_letters"];
    LETTERS_AHEAD = [include_str!("replay_order/letters_ahead.sql")], needs: ["wh_dead_letters"];
    LEFT_BEHIND = [include_str!("replay_order/left_behind.sql")], needs: ["wh_dead_letters"];
    LATER_EVENTS = [include_str!("replay_order/later_events.sql")], needs: ["wh_dead_letters"];
    WAITING_EVENTS = [include_str!("replay_order/waiting_events.sql")], needs: ["wh_inbox_state", "wh_dead_letters"];
}

/// How many of a stream's waiting events are searched for the place of a message.
const MAX_WAITING_EVENTS: usize = 10_000;

#[derive(FromRow)]
struct StreamLetterRow {
    dead_letter_id: Uuid,
    source_table: Recorded<SourceTable>,
    source_id: Uuid,
    stream_id: Option<Uuid>,
    message_type: String,
    perspective_name: Option<String>,
    has_yet_to_run: bool,
    emission_rank: Option<i64>,
    emitted_at: Option<Instant>,
    version: Option<i32>,
    origin: Option<String>,
    origin_sequence: Option<i64>,
    origin_version: Option<i64>,
    first_arrival: Option<Instant>,
    first_position: Option<i64>,
    is_event: Option<bool>,
    was_stored: bool,
    dead_lettered_at: Instant,
    failure_reason: i32,
    recovery_attempts: i32,
    is_due: bool,
    is_on_hold: bool,
}

impl StreamLetterRow {
    /// Returns `None` for a dead letter that has no place in a stream.
    fn into_letter(self) -> Option<StreamDeadLetter> {
        let table = self.source_table.known()?.replay_table();
        let step = next_step(
            FailureReason::from_i32(self.failure_reason),
            self.recovery_attempts,
        );

        Some(StreamDeadLetter {
            dead_letter_id: self.dead_letter_id,
            message_id: self.source_id,
            queue: DeadLetterLane {
                table,
                stream_id: self.stream_id?,
                perspective: self.perspective_name,
            },
            message_type: self.message_type,
            is_open: self.has_yet_to_run,
            emission_rank: self.emission_rank,
            emitted_at: self.emitted_at,
            version: self.version,
            origin: Origin::new(
                self.origin.as_deref(),
                self.origin_version,
                self.origin_sequence,
            ),
            first_arrival: self.first_arrival,
            first_position: self.first_position,
            is_event: self.is_event,
            was_stored: self.was_stored,
            dead_lettered_at: self.dead_lettered_at,
            is_being_recovered: self.is_due && matches!(step, PolicyStep::Recover { .. }),
            is_on_hold: self.is_on_hold,
        })
    }
}

/// The query behind [`fetch_stream_letters`], for prefetching. Returns `None` if no dead letter has
/// a stream.
pub fn stream_letters_query(
    letters: &[&DeadLetter],
    awaiting_resend: &[Uuid],
) -> Option<Statement> {
    let streams: BTreeSet<Uuid> = letters
        .iter()
        .filter_map(|letter| letter.stream())
        .collect();
    if streams.is_empty() {
        return None;
    }

    let ids: Vec<Uuid> = letters.iter().map(|letter| letter.dead_letter_id).collect();
    let any_for_inbox = letters
        .iter()
        .any(|letter| replay_table(letter) == Some(WorkTable::Inbox));
    let query = statement(OPEN_LETTERS)
        .param("dead_letters", ids)
        .param("streams", Vec::from_iter(streams))
        .param("awaiting_resend", awaiting_resend.to_vec())
        .param("any_received", any_for_inbox);
    Some(query)
}

/// Reads these dead letters as members of their streams, together with the other open dead letters
/// there.
pub async fn fetch_stream_letters(
    tx: &mut ReadTx<'_>,
    letters: &[&DeadLetter],
    awaiting_resend: &[Uuid],
) -> Result<Vec<StreamDeadLetter>> {
    let Some(query) = stream_letters_query(letters, awaiting_resend) else {
        return Ok(Vec::new());
    };

    let rows: Vec<StreamLetterRow> = tx
        .fetch_all("look for earlier dead letters in the streams", query)
        .await?;
    Ok(rows
        .into_iter()
        .filter_map(StreamLetterRow::into_letter)
        .collect())
}

/// Finds the unsent dead letters that are ahead of these outbox messages, in their order. Of a long
/// queue it returns the last ones, because if those are overtaken, all are.
pub async fn find_letters_ahead(
    tx: &mut ReadTx<'_>,
    messages: &[Uuid],
) -> Result<BTreeMap<Uuid, Vec<Uuid>>> {
    const MAX_LETTERS: usize = 20;

    let mut by_message = BTreeMap::new();
    if messages.is_empty() {
        return Ok(by_message);
    }
    let query = statement(LETTERS_AHEAD).param("messages", messages);
    let rows: Vec<(Uuid, Option<Uuid>, Option<Uuid>)> = tx
        .fetch_all("look for earlier dead letters in the streams", query)
        .await?;

    for of_stream in rows.chunk_by(|(stream, ..), (other, ..)| stream == other) {
        let mut letters = Vec::new();
        for &(_, message, letter) in of_stream {
            letters.extend(letter);
            if let Some(message) = message {
                let last = &letters[letters.len().saturating_sub(MAX_LETTERS)..];
                by_message.insert(message, last.to_vec());
            }
        }
    }
    Ok(by_message)
}

#[derive(FromRow)]
struct LaterEventsRow {
    dead_letter_id: Uuid,
    is_stored: bool,
    is_stored_since: bool,
    follows_requeued: bool,
}

/// The dead letter of a received message that is not stored yet.
pub struct UnstoredLetter {
    pub dead_letter_id: Uuid,
    pub stream_id: Uuid,
    pub event: ReceivedEvent,
}

/// Finds the events that follow those of the dead letters.
pub async fn fetch_later_events(
    tx: &mut ReadTx<'_>,
    letters: &[UnstoredLetter],
) -> Result<BTreeMap<Uuid, LaterEvents>> {
    if letters.is_empty() {
        return Ok(BTreeMap::new());
    }

    let rows = fetch_later_event_rows(tx, letters).await?;
    let gaps = find_arrival_gaps(tx, letters).await?;

    let mut by_dead_letter = BTreeMap::new();
    for row in rows {
        let later = LaterEvents {
            is_stored: row.is_stored,
            is_stored_since: row.is_stored_since,
            gap: gaps.get(&row.dead_letter_id).copied(),
            follows_requeued: row.follows_requeued,
        };
        by_dead_letter.insert(row.dead_letter_id, later);
    }
    Ok(by_dead_letter)
}

/// Finds the dead letters whose streams have a later event in the event store.
pub async fn find_overtaken(
    tx: &mut ReadTx<'_>,
    letters: &[UnstoredLetter],
) -> Result<BTreeSet<Uuid>> {
    if letters.is_empty() {
        return Ok(BTreeSet::new());
    }

    let rows = fetch_later_event_rows(tx, letters).await?;
    let overtaken = rows.into_iter().filter(|row| row.is_stored);
    Ok(overtaken.map(|row| row.dead_letter_id).collect())
}

async fn fetch_later_event_rows(
    tx: &mut ReadTx<'_>,
    letters: &[UnstoredLetter],
) -> Result<Vec<LaterEventsRow>> {
    let ids = Vec::from_iter(letters.iter().map(|letter| letter.dead_letter_id));
    let received_at = Vec::from_iter(letters.iter().map(|letter| letter.event.first_arrival));
    let query = statement(LATER_EVENTS)
        .param("dead_letters", ids)
        .param("arrival_times", received_at);
    tx.fetch_all("look for later events in the streams", query)
        .await
}

#[derive(FromRow)]
struct WaitingEventRow {
    stream_id: Uuid,
    id: Uuid,
    received_at: Instant,
    was_requeued: bool,
    sender: Option<String>,
    sequence: Option<i64>,
    sent_version: Option<i64>,
    sent_at: Instant,
}

/// Finds the place of each dead letter among the waiting events, unless it is unknown.
async fn find_arrival_gaps(
    tx: &mut ReadTx<'_>,
    letters: &[UnstoredLetter],
) -> Result<BTreeMap<Uuid, ArrivalGap>> {
    let by_stream = fetch_waiting_events(tx, letters).await?;

    let find_gap = |letter: &UnstoredLetter| {
        let waiting = by_stream
            .get(&letter.stream_id)
            .map_or(&[][..], Vec::as_slice);
        let gap = ArrivalGap::find(&letter.event, waiting)?;
        let is_known = gap.has_followers() || waiting.len() < MAX_WAITING_EVENTS;
        is_known.then_some((letter.dead_letter_id, gap))
    };
    Ok(letters.iter().filter_map(find_gap).collect())
}

/// Reads the events that wait to be stored, by stream. Older services keep no order among them.
async fn fetch_waiting_events(
    tx: &mut ReadTx<'_>,
    letters: &[UnstoredLetter],
) -> Result<BTreeMap<Uuid, Vec<WaitingEvent>>> {
    let mut by_stream: BTreeMap<Uuid, Vec<WaitingEvent>> = BTreeMap::new();
    if !tx.rules().has_inbox_chain {
        return Ok(by_stream);
    }

    let streams = BTreeSet::from_iter(letters.iter().map(|letter| letter.stream_id));
    let query = statement(WAITING_EVENTS)
        .param("streams", Vec::from_iter(streams))
        .param("max_per_stream", MAX_WAITING_EVENTS as i64);
    let rows: Vec<WaitingEventRow> = tx.fetch_all("read the waiting events", query).await?;

    for row in rows {
        let event = ReceivedEvent {
            message_id: row.id,
            sent_at: Some(row.sent_at),
            first_arrival: (!row.was_requeued).then_some(row.received_at),
            origin: Origin::new(row.sender.as_deref(), row.sent_version, row.sequence),
        };
        by_stream
            .entry(row.stream_id)
            .or_default()
            .push(WaitingEvent {
                event,
                received_at: row.received_at,
            });
    }
    Ok(by_stream)
}

/// The outbox rows that wait behind a message.
#[derive(FromRow)]
pub struct Followers {
    pub message_id: Uuid,
    pub earliest: Option<Instant>,
    pub unclaimed_count: i64,
}

/// Reads the followers of outbox dead letters, by the ids of their messages.
pub async fn fetch_followers(
    tx: &mut ReadTx<'_>,
    letters: &[&DeadLetter],
) -> Result<BTreeMap<Uuid, Followers>> {
    if letters.is_empty() {
        return Ok(BTreeMap::new());
    }

    let query = bind_outbox_line(tx, FOLLOWERS, letters, &[]);
    let rows: Vec<Followers> = tx.fetch_all("read the streams again", query).await?;
    Ok(rows.into_iter().map(|row| (row.message_id, row)).collect())
}

/// A dead letter whose message follows one that was replayed.
#[derive(FromRow)]
pub struct LeftBehind {
    pub dead_letter_id: Uuid,
    pub stream_id: Uuid,
    #[sqlx(try_from = "String")]
    pub status: DeadLetterStatus,
    /// Whether the replay selected it, but didn't requeue it.
    pub was_skipped: bool,
}

/// Finds the open dead letters that follow those which an operation has requeued.
pub async fn fetch_left_behind(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Vec<LeftBehind>> {
    let query = statement(LEFT_BEHIND).param("operation", operation);
    tx.fetch_all("look for later dead letters in the streams", query)
        .await
}

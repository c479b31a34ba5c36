//! Reads the other open dead letters of a dead letter's stream, and the received events that have
//! overtaken it.

use std::collections::{BTreeMap, BTreeSet};

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::failure_reason::FailureReason;
use crate::domain::recovery_policy::{PolicyStep, next_step};
use crate::domain::replay::choice::replay_table;
use crate::domain::replay::earlier::{DeadLetterLane, StreamDeadLetter};
use crate::domain::replay::order::LaterEvents;
use crate::domain::tables::{SourceTable, WorkTable};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    FOLLOWERS = [include_str!("replay_order/followers.sql")];
    OPEN_LETTERS = [include_str!("replay_order/open_letters.sql")], needs: ["wh_dead_letters"];
    LATER_EVENTS = [include_str!("replay_order/later_events.sql")], needs: ["wh_dead_letters"];
}

#[derive(FromRow)]
struct StreamLetterRow {
    dead_letter_id: Uuid,
    source_table: String,
    source_id: Uuid,
    stream_id: Option<Uuid>,
    message_type: String,
    perspective_name: Option<String>,
    is_open: bool,
    ordering_id: Option<Uuid>,
    version: Option<i32>,
    origin: Option<String>,
    origin_sequence: Option<i64>,
    is_event: Option<bool>,
    was_stored: bool,
    dead_lettered_at: Instant,
    failure_reason: i32,
    recovery_attempts: i32,
    is_due: bool,
}

impl StreamLetterRow {
    /// Returns `None` for a dead letter that has no place in a stream.
    fn into_letter(self) -> Option<StreamDeadLetter> {
        let table = SourceTable::from_wh_name(&self.source_table)?.replay_table();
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
            is_open: self.is_open,
            ordering_id: self.ordering_id?,
            version: self.version,
            origin: self.origin.zip(self.origin_sequence),
            is_event: self.is_event,
            was_stored: self.was_stored,
            dead_lettered_at: self.dead_lettered_at,
            is_being_recovered: self.is_due && matches!(step, PolicyStep::Recover { .. }),
        })
    }
}

/// The query behind [`fetch_stream_letters`], for prefetching. Returns `None` if no dead letter has
/// a stream.
pub fn stream_letters_query(tx: &ReadTx<'_>, letters: &[&DeadLetter]) -> Option<Statement> {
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
        .bind(ids)
        .bind(Vec::from_iter(streams))
        .bind(any_for_inbox)
        .bind(tx.capabilities().recovery_rules().follows_message);
    Some(query)
}

/// Reads these dead letters as members of their streams, together with the other open dead letters
/// there.
pub async fn fetch_stream_letters(
    tx: &mut ReadTx<'_>,
    letters: &[&DeadLetter],
) -> Result<Vec<StreamDeadLetter>> {
    let Some(query) = stream_letters_query(tx, letters) else {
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

#[derive(FromRow)]
struct LaterEventsRow {
    dead_letter_id: Uuid,
    is_stored: bool,
    waits: bool,
    waits_unsequenced: bool,
    follows_requeued: bool,
}

/// Finds the events that follow received events which are not stored yet. `letters` pairs each dead
/// letter id with the time at which its message was received, if that is known.
pub async fn fetch_later_events(
    tx: &mut ReadTx<'_>,
    letters: Vec<(Uuid, Option<Instant>)>,
) -> Result<BTreeMap<Uuid, LaterEvents>> {
    if letters.is_empty() {
        return Ok(BTreeMap::new());
    }

    let (ids, received_at): (Vec<Uuid>, Vec<Option<Instant>>) = letters.into_iter().unzip();
    let query = statement(LATER_EVENTS).bind(ids).bind(received_at);
    let rows: Vec<LaterEventsRow> = tx
        .fetch_all("look for later events in the streams", query)
        .await?;

    let mut by_dead_letter = BTreeMap::new();
    for row in rows {
        let later = LaterEvents {
            is_stored: row.is_stored,
            is_waiting: row.waits,
            is_waiting_unsequenced: row.waits_unsequenced,
            follows_requeued: row.follows_requeued,
        };
        by_dead_letter.insert(row.dead_letter_id, later);
    }
    Ok(by_dead_letter)
}

/// The outbox rows that wait behind a message.
#[derive(FromRow)]
pub struct Followers {
    pub id: Uuid,
    pub earliest: Option<Instant>,
    pub unclaimed_count: i64,
}

/// Reads the followers of messages, which are given as `(message id, stream id)`.
pub async fn fetch_followers(
    tx: &mut ReadTx<'_>,
    messages: &[(Uuid, Uuid)],
) -> Result<BTreeMap<Uuid, Followers>> {
    if messages.is_empty() {
        return Ok(BTreeMap::new());
    }

    let (ids, streams): (Vec<Uuid>, Vec<Uuid>) = messages.iter().copied().unzip();
    let query = statement(FOLLOWERS).bind(ids).bind(streams);
    let rows: Vec<Followers> = tx.fetch_all("read the streams again", query).await?;
    Ok(rows.into_iter().map(|row| (row.id, row)).collect())
}

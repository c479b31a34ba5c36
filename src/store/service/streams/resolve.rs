//! Resolves an id to a stream.

use sqlx::FromRow;
use uuid::Uuid;

use crate::domain::recorded::Recorded;
use crate::domain::tables::SourceTable;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    RESOLVE = [include_str!("resolve/resolve.sql")];
    BY_SOURCE = [include_str!("resolve/by_source.sql")], needs: ["wh_dead_letters"];
}

/// The result of looking up an id as a stream, message, event or dead letter.
#[derive(Clone, Debug, Default, FromRow)]
pub struct ResolvedStream {
    pub is_stream: bool,
    /// Where the id was found as a message or dead letter (`source_table`, or wh_event_store).
    pub source_table: Option<Recorded<SourceTable>>,
    /// The stream of that message.
    pub stream_id: Option<Uuid>,
    pub message_id: Option<Uuid>,
    pub dead_letter_id: Option<Uuid>,
    /// Unrecovered dead letters of the stream.
    pub dead_letters: i64,
}

/// The stream or message that a diagnosis is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiagnosisSubject {
    Stream(Uuid),
    /// A message without a stream.
    Message(Uuid),
}

#[derive(FromRow)]
struct DeadSourceRow {
    source_table: Recorded<SourceTable>,
    stream_id: Option<Uuid>,
    message_id: Uuid,
    dead_letter_id: Option<Uuid>,
    dead_letters: i64,
}

/// Finds the stream for the id of a stream, message, event or dead letter. This includes messages
/// that exist only as dead letters.
pub async fn resolve(tx: &mut ReadTx<'_>, id: Uuid) -> Result<ResolvedStream> {
    let error_context = "find the stream";
    let mut resolved: ResolvedStream = tx
        .fetch_one(error_context, statement(RESOLVE).param("id", id))
        .await?;

    if !resolved.is_found() {
        let dead_letter: Option<DeadSourceRow> = tx
            .fetch_optional(error_context, statement(BY_SOURCE).param("message", id))
            .await?;
        if let Some(dead_letter) = dead_letter {
            resolved.source_table = Some(dead_letter.source_table);
            resolved.stream_id = dead_letter.stream_id;
            resolved.message_id = Some(dead_letter.message_id);
            resolved.dead_letter_id = dead_letter.dead_letter_id;
            resolved.dead_letters = dead_letter.dead_letters;
        }
    }

    Ok(resolved)
}

impl ResolvedStream {
    /// The result for a stream id, with its number of unrecovered dead letters.
    pub(super) fn for_stream(dead_letters: i64) -> Self {
        Self {
            is_stream: true,
            dead_letters,
            ..Self::default()
        }
    }

    /// Whether an indexed lookup found the id. It misses streams that have only inbox rows or
    /// never-scheduled outbox rows; those appear only when their rows are searched.
    pub fn is_found(&self) -> bool {
        self.is_stream || self.source_table.is_some()
    }

    /// The subject of a diagnosis of `id`. An unknown id is treated as an empty stream.
    pub fn subject(&self, id: Uuid) -> DiagnosisSubject {
        if self.is_stream {
            return DiagnosisSubject::Stream(id);
        }

        match (self.stream_id, self.message_id) {
            (Some(stream), _) => DiagnosisSubject::Stream(stream),
            (None, Some(message)) => DiagnosisSubject::Message(message),
            (None, None) => DiagnosisSubject::Stream(id),
        }
    }
}

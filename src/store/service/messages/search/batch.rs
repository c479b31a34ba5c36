//! Searches one batch of rows. The server picks the candidates, and whizbang locates the text in
//! them.

use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use super::{MatchedField, SearchDepth, SearchHit, SearchPlace};
use crate::base::instant::Instant;
use crate::domain::text_search::{self, ContentSearch, MessageDocument, SearchText};
use crate::error::Result;
use crate::store::postgres::lenient::{DeepJson, LossyText};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::filters::substring_pattern;
use crate::store::service::work_rows::note_hidden_lock_waiters;

queries! {
    DEAD_LETTERS = [include_str!("dead_letters.sql"), CANDIDATES],
        needs: ["wh_dead_letters"];
    OUTBOX = [BLOCKED, include_str!("outbox.sql"), CANDIDATES];
    INBOX = [include_str!("inbox.sql"), CANDIDATES];
    SCHEDULED_INBOX = [include_str!("scheduled_inbox.sql"), CANDIDATES];
    PROJECTIONS = [include_str!("projections.sql"), CANDIDATES];
    EVENTS = [include_str!("events.sql"), CANDIDATES];

    HAS_MANY_BLOCKED = [BLOCKED, "SELECT count(*) >= max_hashed_ids() FROM blocked"];
}

const BLOCKED: &str = include_str!("blocked.sql");
const CANDIDATES: &str = include_str!("candidates.sql");

/// The most rows whose documents one batch returns.
pub(super) const MAX_CANDIDATES: i64 = 4_000;

/// The next rows of a place, by descending id.
#[derive(Clone, Copy)]
pub(super) struct Batch {
    pub place: SearchPlace,
    pub depth: SearchDepth,
    pub before: Uuid,
    pub size: i64,
    /// The result of [`has_many_blocked`].
    pub has_many_blocked: bool,
}

/// Whether the outbox has too many blocked streams to hash, or to count in time. If each batch had
/// to find that out, it would have no time left to search.
pub(super) async fn has_many_blocked(tx: &mut ReadTx<'_>, timeout: Duration) -> Result<bool> {
    let count = statement(HAS_MANY_BLOCKED);
    let rows: Option<Vec<(bool,)>> = tx
        .fetch_with_timeout(Some(timeout), "search for the text", count)
        .await?;
    Ok(rows.is_none_or(|rows| rows.contains(&(true,))))
}

pub(super) enum BatchResult {
    Searched {
        rows: i64,
        /// The lowest id in the batch.
        last: Option<Uuid>,
        hits: Vec<SearchHit>,
    },
    /// More than [`MAX_CANDIDATES`] rows may match, so none were returned.
    TooManyCandidates,
    TimedOut,
}

impl Batch {
    pub async fn search(
        self,
        tx: &mut ReadTx<'_>,
        search: &ContentSearch,
        timeout: Duration,
    ) -> Result<BatchResult> {
        note_hidden_lock_waiters(tx);
        let mut query = self.to_statement(search);
        if matches!(
            self.place,
            SearchPlace::Outbox | SearchPlace::FailedOutbox | SearchPlace::Inbox
        ) {
            query = query.in_index_order();
        }
        let rows: Option<Vec<SearchRow>> = tx
            .fetch_with_timeout(Some(timeout), "search for the text", query)
            .await?;
        let Some(rows) = rows else {
            return Ok(BatchResult::TimedOut);
        };
        if rows.iter().any(|row| row.candidates > MAX_CANDIDATES) {
            return Ok(BatchResult::TooManyCandidates);
        }

        let (seen, last) = rows.first().map_or((0, None), |row| (row.seen, row.last));
        let hits = rows
            .into_iter()
            .filter_map(|row| row.into_hit(search, self.place));
        Ok(BatchResult::Searched {
            rows: seen,
            last,
            hits: hits.collect(),
        })
    }

    fn to_statement(self, search: &ContentSearch) -> Statement {
        let (sql, is_scheduled) = match self.place {
            SearchPlace::DeadLetters => (DEAD_LETTERS, None),
            SearchPlace::FailedOutbox => (OUTBOX, Some(true)),
            SearchPlace::Outbox => (OUTBOX, Some(false)),
            SearchPlace::FailedInbox => (SCHEDULED_INBOX, None),
            SearchPlace::Inbox => (INBOX, None),
            SearchPlace::FailedProjections => (PROJECTIONS, None),
            SearchPlace::Events => (EVENTS, None),
        };

        let first_word = search.words.first().unwrap_or(&search.phrase);
        let tenant = search.tenant.as_deref().and_then(SearchText::new);
        let word_patterns: Vec<String> = search.words.iter().map(plain_parts_pattern).collect();

        let query = statement(sql)
            .param("before_id", self.before)
            .param("batch_size", self.size)
            .param("first_word_regex", first_word.pattern())
            .param("first_word_json_regex", first_word.pattern_in_json())
            .param("word_patterns", word_patterns)
            .param("whole_messages", self.depth == SearchDepth::Whole)
            .param("max_candidates", MAX_CANDIDATES)
            .param("tenant_pattern", tenant.as_ref().map(plain_parts_pattern));
        match is_scheduled {
            Some(is_scheduled) => query
                .param("is_scheduled", is_scheduled)
                .param("has_many_blocked", self.has_many_blocked),
            None => query,
        }
    }
}

/// Builds a LIKE pattern that every match of `text` passes, however it is escaped.
fn plain_parts_pattern(text: &SearchText) -> String {
    let parts = text.plain_parts();
    if parts.is_empty() {
        return "%".to_owned();
    }
    parts.iter().map(|part| substring_pattern(part)).collect()
}

#[derive(FromRow)]
struct SearchRow {
    seen: i64,
    last: Option<Uuid>,
    candidates: i64,
    id: Option<Uuid>,
    stream_id: Option<Uuid>,
    #[sqlx(try_from = "LossyText")]
    message_type: Option<String>,
    at: Option<Instant>,
    #[sqlx(try_from = "LossyText")]
    error: Option<String>,
    #[sqlx(try_from = "LossyText")]
    notes: Option<String>,
    body: Option<DeepJson>,
    metadata: Option<DeepJson>,
    scope: Option<DeepJson>,
}

impl SearchRow {
    fn into_hit(self, search: &ContentSearch, place: SearchPlace) -> Option<SearchHit> {
        let [body, scope, metadata] =
            [self.body, self.scope, self.metadata].map(|value| value.map(|value| value.0));
        let tenant = text_search::find_tenant(scope.as_ref(), body.as_ref());
        let kind = if place == SearchPlace::Events {
            MessageDocument::Payload
        } else {
            MessageDocument::Envelope
        };
        let documents = [
            (kind, body),
            (MessageDocument::Scope, scope),
            (MessageDocument::Metadata, metadata),
        ];

        let locate = |text: &SearchText| {
            let inside = documents
                .iter()
                .filter_map(|(document, value)| text.find_match(*document, value.as_ref()?))
                .min_by_key(|text_match| text_match.value.is_none());
            let in_error = self.error.as_deref().is_some_and(|error| text.is_in(error));
            let in_notes = || self.notes.as_deref().is_some_and(|notes| text.is_in(notes));

            match inside {
                // A field that equals the text is a better hit than an error that mentions it.
                Some(text_match) if text_match.value.is_some() || !in_error => {
                    Some(MatchedField::At(text_match))
                }
                _ if in_error => Some(MatchedField::Error),
                _ if in_notes() => Some(MatchedField::Notes),
                _ => None,
            }
        };

        let (field, scattered) = match locate(&search.phrase) {
            Some(field) => (field, false),
            None => {
                let word_matches: Vec<_> =
                    search.words.iter().map(locate).collect::<Option<_>>()?;
                (word_matches.into_iter().next()?, true)
            }
        };
        if !search.admits_tenant(tenant.as_deref()) {
            return None;
        }

        Some(SearchHit {
            id: self.id?,
            stream_id: self.stream_id,
            message_type: self.message_type,
            tenant,
            created_at: self.at?,
            field,
            is_scattered: scattered,
            error: self.error,
        })
    }
}

//! Searches messages and errors for a text.
//!
//! No index covers them, so each table is read in batches from its newest row until it ends, there
//! are enough hits, or time runs out. This keeps every statement short.

use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::tables::WorkTable;
use crate::domain::text_search::{self, ContentSearch, MessageDocument, SearchText, TextMatch};
use crate::error::Result;
use crate::store::postgres::lenient::{DeepJson, LossyText};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::filters::substring_pattern;

queries! {
    NEXT_DEAD_LETTERS = [include_str!("search/next_dead_letters.sql"), MATCHES],
        needs: ["wh_dead_letters"];
    NEXT_OUTBOX = [include_str!("search/next_outbox.sql"), MATCHES];
    NEXT_INBOX = [include_str!("search/next_inbox.sql"), MATCHES];
    NEXT_PROJECTIONS = [include_str!("search/next_projections.sql"), MATCHES];
    NEXT_EVENTS = [include_str!("search/next_events.sql"), MATCHES];
}

/// Follows a query that selects the next batch of rows, and searches that batch.
const MATCHES: &str = include_str!("search/having.sql");

/// The minimum batch size, in rows.
const MIN_BATCH: i64 = 50;
/// The size of the first batch.
const FIRST_BATCH: i64 = 400;
/// The maximum batch size. It is limited because every row could match and return its documents.
const MAX_BATCH: i64 = 4_000;
/// The target duration of a batch, whatever the size of the documents.
const TARGET_BATCH_TIME: Duration = Duration::from_millis(200);
/// The search of a place stops after this many hits.
pub const MAX_HITS: usize = 1_000;

/// The places to search, in order. Those with failures come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SearchPlace {
    DeadLetters,
    /// Outbox rows that failed, are parked or wait for a time.
    FailedOutbox,
    /// Inbox rows that failed, are parked or wait for a time.
    FailedInbox,
    /// Failed work of projections.
    FailedProjections,
    /// The other rows of the outbox.
    Outbox,
    /// The other rows of the inbox.
    Inbox,
    Events,
}

impl SearchPlace {
    pub const ALL: [Self; 7] = [
        Self::DeadLetters,
        Self::FailedOutbox,
        Self::FailedInbox,
        Self::FailedProjections,
        Self::Outbox,
        Self::Inbox,
        Self::Events,
    ];

    /// Returns `dead-letters`, `outbox`, `inbox`, `perspective` or `events`.
    pub const fn name(self) -> &'static str {
        match self.table() {
            Some(table) => table.name(),
            None if matches!(self, Self::Events) => "events",
            None => "dead-letters",
        }
    }

    pub const fn table(self) -> Option<WorkTable> {
        match self {
            Self::FailedOutbox | Self::Outbox => Some(WorkTable::Outbox),
            Self::FailedInbox | Self::Inbox => Some(WorkTable::Inbox),
            Self::FailedProjections => Some(WorkTable::Perspective),
            Self::DeadLetters | Self::Events => None,
        }
    }

    /// The place to report for a work row that was found by id.
    pub const fn for_table(table: WorkTable) -> Self {
        match table {
            WorkTable::Outbox => Self::Outbox,
            WorkTable::Inbox => Self::Inbox,
            WorkTable::Perspective => Self::FailedProjections,
        }
    }
}

/// A row that contains the search text.
#[derive(Clone, Debug)]
pub struct SearchHit {
    /// The dead letter, message, work item or event.
    pub id: Uuid,
    pub stream_id: Option<Uuid>,
    /// The message type, or the perspective of a projection.
    pub message_type: Option<String>,
    pub tenant: Option<String>,
    /// When it was dead-lettered or stored.
    pub created_at: Instant,
    /// Whether the search text is the row's id.
    pub by_id: bool,
    /// Where the text occurs in the message, or `None` if the hit is by error or by id.
    pub inside: Option<TextMatch>,
    /// Whether the words were found separately, in which case `inside` locates the first word.
    pub is_scattered: bool,
    /// The start of the error text.
    pub error: Option<String>,
}

impl SearchHit {
    pub fn by_id(
        id: Uuid,
        stream_id: Option<Uuid>,
        message_type: Option<&str>,
        at: Instant,
    ) -> Self {
        Self {
            id,
            stream_id,
            message_type: message_type.map(str::to_owned),
            tenant: None,
            created_at: at,
            by_id: true,
            inside: None,
            is_scattered: false,
            error: None,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub struct SearchOutcome {
    /// The newest first.
    pub hits: Vec<SearchHit>,
    pub searched_rows: i64,
    /// Whether all rows were searched.
    pub is_complete: bool,
    /// Whether the search stopped because it had [`MAX_HITS`] hits.
    pub reached_max_hits: bool,
}

#[derive(FromRow)]
struct SearchRow {
    seen: i64,
    last: Option<Uuid>,
    id: Option<Uuid>,
    stream_id: Option<Uuid>,
    #[sqlx(try_from = "LossyText")]
    message_type: Option<String>,
    at: Option<Instant>,
    #[sqlx(try_from = "LossyText")]
    error: Option<String>,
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

        // Returns `None` if the text doesn't occur, and `Some(None)` if it matches in the error.
        let locate = |text: &SearchText| {
            let inside = documents
                .iter()
                .filter_map(|(document, value)| text.find_match(*document, value.as_ref()?))
                .min_by_key(|text_match| text_match.value.is_none());
            let in_error = self.error.as_deref().is_some_and(|error| text.is_in(error));

            match inside {
                // A field that equals the text is a better hit than an error that mentions it.
                Some(text_match) if text_match.value.is_some() || !in_error => {
                    Some(Some(text_match))
                }
                _ if in_error => Some(None),
                _ => None,
            }
        };

        let (inside, scattered) = match locate(&search.phrase) {
            Some(inside) => (inside, false),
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
            by_id: false,
            inside,
            is_scattered: scattered,
            error: self.error,
        })
    }
}

/// Searches one place until `deadline`. Running out of time is not an error. A place that the
/// schema lacks counts as fully searched.
pub async fn search(
    tx: &mut ReadTx<'_>,
    place: SearchPlace,
    search: &ContentSearch,
    deadline: std::time::Instant,
) -> Result<SearchOutcome> {
    let (sql, is_scheduled) = match place {
        SearchPlace::DeadLetters if !tx.capabilities().has_dead_letters() => {
            return Ok(SearchOutcome {
                is_complete: true,
                ..SearchOutcome::default()
            });
        }
        SearchPlace::DeadLetters => (NEXT_DEAD_LETTERS, None),
        SearchPlace::FailedOutbox => (NEXT_OUTBOX, Some(true)),
        SearchPlace::Outbox => (NEXT_OUTBOX, Some(false)),
        SearchPlace::FailedInbox => (NEXT_INBOX, Some(true)),
        SearchPlace::Inbox => (NEXT_INBOX, Some(false)),
        SearchPlace::FailedProjections => (NEXT_PROJECTIONS, None),
        SearchPlace::Events => (NEXT_EVENTS, None),
    };

    let first_word = search.words.first().unwrap_or(&search.phrase);
    let tenant = search.tenant.as_deref().and_then(SearchText::new);
    let word_patterns: Vec<String> = search
        .words
        .iter()
        .chain(&tenant)
        .map(plain_parts_pattern)
        .collect();

    let mut outcome = SearchOutcome::default();
    let mut before = Uuid::max();
    let mut batch_size = FIRST_BATCH;
    while outcome.hits.len() < MAX_HITS {
        let started = std::time::Instant::now();
        let remaining = deadline.saturating_duration_since(started);
        if remaining.is_zero() {
            return Ok(outcome);
        }

        let mut query = statement(sql)
            .bind(before)
            .bind(batch_size)
            .bind(first_word.pattern())
            .bind(first_word.pattern_in_json())
            .bind(word_patterns.clone());
        if let Some(is_scheduled) = is_scheduled {
            query = query.bind(is_scheduled);
        }
        let rows: Option<Vec<SearchRow>> = tx
            .fetch_with_timeout(Some(remaining), "search for the text", query)
            .await?;
        let Some(rows) = rows else {
            return Ok(outcome);
        };

        let (seen, last) = rows.first().map_or((0, None), |row| (row.seen, row.last));
        outcome.searched_rows += seen;
        outcome.hits.extend(
            rows.into_iter()
                .filter_map(|row| row.into_hit(search, place)),
        );

        match last {
            Some(last) if seen == batch_size => before = last,
            _ => {
                outcome.is_complete = true;
                return Ok(outcome);
            }
        }
        batch_size = next_batch_size(batch_size, started.elapsed());
    }

    outcome.reached_max_hits = true;
    Ok(outcome)
}

/// Builds a LIKE pattern that every match of `text` passes, however it is escaped.
fn plain_parts_pattern(text: &SearchText) -> String {
    let parts = text.plain_parts();
    if parts.is_empty() {
        return "%".to_owned();
    }
    parts.iter().map(|part| substring_pattern(part)).collect()
}

fn next_batch_size(size: i64, elapsed: Duration) -> i64 {
    let next = if elapsed < TARGET_BATCH_TIME {
        size * 2
    } else {
        size / 2
    };
    next.clamp(MIN_BATCH, MAX_BATCH)
}

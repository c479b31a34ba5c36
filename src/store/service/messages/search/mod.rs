//! Searches messages and errors for a text.
//!
//! No index covers them, so each table is read in batches from its newest row until it ends, there
//! are enough hits, or time runs out. This keeps every statement short.
//!
//! Most of a message is its hops, while people usually search for something in its payload or its
//! error. So the hops of a large table are left until the payloads of all tables are searched.

mod batch;
mod scan;

use std::time::Duration;

use uuid::Uuid;

use self::scan::PlaceScan;
use crate::base::instant::Instant;
use crate::domain::tables::WorkTable;
use crate::domain::text_search::{ContentSearch, TextMatch};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;

/// The search of a place stops after this many hits.
pub const MAX_HITS: usize = 1_000;

/// The places to search, in the order in which their hits are listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SearchPlace {
    DeadLetters,
    /// Outbox rows that failed, are parked or wait for a time, and the others of their streams.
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

    const fn has_failures(self) -> bool {
        !matches!(self, Self::Outbox | Self::Inbox | Self::Events)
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

/// Where in a row the text was found.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MatchedField {
    Id,
    Stream,
    Error,
    /// The notes of a dead letter, which include the reasons and tickets of its changes.
    Notes,
    At(TextMatch),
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
    pub field: MatchedField,
    /// Whether the words were found separately, in which case `field` has the first word.
    pub is_scattered: bool,
    /// The start of the error text.
    pub error: Option<String>,
}

impl SearchHit {
    fn is_in_payload_or_error(&self) -> bool {
        match &self.field {
            MatchedField::At(text_match) => text_match.is_in_payload(),
            MatchedField::Id | MatchedField::Stream | MatchedField::Error | MatchedField::Notes => {
                true
            }
        }
    }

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
            field: MatchedField::Id,
            is_scattered: false,
            error: None,
        }
    }
}

/// Which parts of a message are searched.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SearchDepth {
    /// The payload and the error.
    Payloads,
    /// Those, and also the hops, the metadata and the scope.
    Whole,
}

/// How many rows of a place were searched, from the newest on.
#[derive(Clone, Copy, Debug, Default)]
pub struct Coverage {
    pub rows: i64,
    /// Whether those were all its rows.
    pub is_complete: bool,
}

#[derive(Clone, Debug, Default)]
pub struct SearchOutcome {
    /// The newest first.
    pub hits: Vec<SearchHit>,
    /// The rows of which at least the payload and the error were searched.
    pub payloads: Coverage,
    /// The rows of which everything was searched.
    pub whole: Coverage,
    /// Whether the search stopped because it had [`MAX_HITS`] hits.
    pub reached_max_hits: bool,
}

/// Searches these places until `deadline`. Running out of time is not an error. A place that the
/// schema lacks counts as fully searched.
pub async fn search(
    tx: &mut ReadTx<'_>,
    places: &[SearchPlace],
    search: &ContentSearch,
    deadline: std::time::Instant,
) -> Result<Vec<(SearchPlace, SearchOutcome)>> {
    let is_outbox = |place: &SearchPlace| place.table() == Some(WorkTable::Outbox);
    let time_limit = deadline.saturating_duration_since(std::time::Instant::now());
    let has_many_blocked =
        places.iter().any(is_outbox) && batch::has_many_blocked(tx, time_limit / 10).await?;

    let mut scans: Vec<PlaceScan<'_>> = places
        .iter()
        .map(|&place| PlaceScan::new(place, search, has_many_blocked))
        .collect();

    loop {
        let remaining = deadline.saturating_duration_since(std::time::Instant::now());
        let open_scans: Vec<_> = scans.iter_mut().filter(|scan| scan.has_more()).collect();

        // The places take turns, and one slow statement must not use up the time of the others.
        let timeout = match open_scans.len() {
            1 => remaining,
            _ => remaining / 2,
        };
        let is_any_urgent = open_scans.iter().any(|scan| scan.is_urgent());
        let next = open_scans
            .into_iter()
            .min_by_key(|scan| scan.turn(is_any_urgent));
        match next {
            Some(scan) if timeout >= Duration::from_millis(1) => scan.advance(tx, timeout).await?,
            _ => break,
        }
    }

    Ok(scans.into_iter().map(PlaceScan::finish).collect())
}

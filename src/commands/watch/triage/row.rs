//! The rows of the screen, and the sections that group them.

use uuid::Uuid;

use super::listing::Listing;
use crate::base::instant::Instant;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TriageRow {
    /// Unique within a page, and the same after a refresh.
    pub id: String,
    pub text: String,
    /// A few words for the right edge.
    pub facts: String,
    /// More facts, for wide terminals.
    pub extra: String,
    /// Shown as an age.
    pub at: Option<Instant>,
    pub target: KeyTarget,
    pub details: RowDetails,
    /// What Enter opens.
    pub opens: Option<Listing>,
    /// The row is no longer in its report. It stays until the selection moves.
    pub gone: bool,
    pub marked: bool,
}

/// What a key acts on.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum KeyTarget {
    #[default]
    Nothing,
    Message {
        id: String,
        table: String,
    },
    DeadLetter(String),
    /// Dead letters that a filter selects.
    Group(DeadLetterGroupTarget),
    Saga {
        name: String,
        id: String,
        compensation_failed: bool,
    },
    Finding(String),
    Operation {
        id: Uuid,
        state: String,
    },
    /// A change that was made from this screen and can be undone.
    Change(Uuid),
}

#[derive(Clone, Debug, PartialEq)]
pub struct DeadLetterGroupTarget {
    pub status: &'static str,
    /// Such as `--signature none`.
    pub condition: String,
    pub count: u64,
    /// When the group was counted. Later dead letters were not shown, so they don't belong to it.
    pub counted_at: Instant,
}

impl KeyTarget {
    /// Whether one command can act on both.
    pub fn combines_with(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Message { .. }, Self::Message { .. })
            | (Self::DeadLetter(_), Self::DeadLetter(_)) => true,
            (Self::Group(a), Self::Group(b)) => a.status == b.status,
            _ => false,
        }
    }
}

/// Where the explanation of a row comes from.
#[derive(Clone, Debug, PartialEq)]
pub enum RowDetails {
    Text(Vec<String>),
    /// The output of a read-only command.
    Report(String),
    /// The `stream blocked` command for a message. Its remedies are shown with their keys.
    Diagnosis(String),
}

impl Default for RowDetails {
    fn default() -> Self {
        Self::Text(Vec::new())
    }
}

impl RowDetails {
    pub fn command(&self) -> Option<&str> {
        match self {
            Self::Text(_) => None,
            Self::Report(command) | Self::Diagnosis(command) => Some(command),
        }
    }
}

/// The parts of the list, from top to bottom.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ListBand {
    Attention,
    Unknown,
    InProgress,
    OnHold,
    Automatic,
    Log,
    /// The only section of a page that was opened with Enter.
    Opened,
}

/// A heading, and the rows that it counts.
#[derive(Clone, Debug)]
pub struct Section {
    pub band: ListBand,
    pub heading: TriageRow,
    pub critical: bool,
    /// The check that `a` acknowledges.
    pub check: Option<&'static str>,
    /// The report that supplies the rows. Without one, they come with the heading.
    pub listing: Option<Listing>,
    pub rows: Vec<TriageRow>,
    /// Whether the rows have been read since the heading last changed.
    pub is_current: bool,
    pub expanded: bool,
}

impl Section {
    /// Whether its rows have yet to be read for the first time.
    pub fn is_loading(&self) -> bool {
        self.listing.is_some() && !self.is_current && self.rows.is_empty()
    }

    pub fn new(band: ListBand, heading: TriageRow) -> Self {
        Self {
            band,
            heading,
            critical: false,
            check: None,
            listing: None,
            rows: Vec::new(),
            is_current: false,
            expanded: false,
        }
    }

    /// Takes the new rows, but keeps the order and the marks of those that are already shown.
    pub fn update_rows(&mut self, rows: Vec<TriageRow>) {
        for row in &mut self.rows {
            row.gone = true;
        }
        for row in rows {
            match self.rows.iter_mut().find(|existing| existing.id == row.id) {
                Some(existing) => {
                    *existing = TriageRow {
                        marked: existing.marked,
                        ..row
                    }
                }
                None => self.rows.push(row),
            }
        }
        for row in &mut self.rows {
            row.marked &= !row.gone;
        }
    }
}

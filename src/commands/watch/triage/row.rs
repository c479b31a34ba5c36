//! The rows of the screen, and the sections that group them.

use uuid::Uuid;

use super::listing::Listing;
use crate::base::instant::Instant;

/// One line of the list: either a section's heading or a row under it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TriageRow {
    /// An id that is unique within a page and stable across refreshes.
    pub id: String,
    pub text: String,
    /// Short text at the right edge, such as a count.
    pub facts: String,
    /// Additional text at the right edge, shown only on wide terminals.
    pub wide_facts: String,
    /// The time from which the row's age is calculated.
    pub at: Option<Instant>,
    pub target: KeyTarget,
    pub details: RowDetails,
    /// The list that Enter opens on this row.
    pub opens: Option<Listing>,
    /// Whether the row has disappeared from its report. It stays until the selection moves.
    pub is_gone: bool,
    pub is_marked: bool,
}

/// The object that a key's command acts on.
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

/// A group of dead letters, described by the filter that selects them.
#[derive(Clone, Debug, PartialEq)]
pub struct DeadLetterGroupTarget {
    pub status: &'static str,
    /// The filter flags other than `--status`, such as `--signature none`.
    pub condition: String,
    pub count: u64,
    /// When the group was counted. Later dead letters were not shown, so they don't belong to it.
    pub counted_at: Instant,
}

impl KeyTarget {
    /// Whether one command can act on both targets.
    pub fn combines_with(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Message { .. }, Self::Message { .. })
            | (Self::DeadLetter(_), Self::DeadLetter(_)) => true,
            (Self::Group(a), Self::Group(b)) => a.status == b.status,
            _ => false,
        }
    }

    /// Whether one command can act on several targets of this kind.
    pub fn is_markable(&self) -> bool {
        self.combines_with(self)
    }
}

/// The source of the details pane's text for a row.
#[derive(Clone, Debug, PartialEq)]
pub enum RowDetails {
    Text(Vec<String>),
    /// The output of a read-only command.
    Report(String),
    /// The `stream blocked` command for a message. Its remedies are shown with their keys.
    Diagnosis(String),
    /// Like `Report`, followed by the command's next steps, because no key offers them.
    ReportWithSteps(String),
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
            Self::Report(command) | Self::ReportWithSteps(command) | Self::Diagnosis(command) => {
                Some(command)
            }
        }
    }
}

/// The output of the command that explains a row.
#[derive(Debug)]
pub struct LoadedDetails {
    pub source: RowDetails,
    pub lines: Vec<String>,
}

/// The groups of sections on a page, from top to bottom.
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
    pub is_critical: bool,
    /// The check that `a` acknowledges.
    pub check: Option<&'static str>,
    /// The report that supplies the rows, or `None` if the rows are not read from a report.
    pub listing: Option<Listing>,
    pub rows: Vec<TriageRow>,
    /// Whether the rows have been read since the heading last changed.
    pub is_current: bool,
    pub is_expanded: bool,
}

impl Section {
    /// Whether the rows have yet to be read for the first time.
    pub fn is_loading(&self) -> bool {
        self.listing.is_some() && !self.is_current && self.rows.is_empty()
    }

    pub fn new(band: ListBand, heading: TriageRow) -> Self {
        Self {
            band,
            heading,
            is_critical: false,
            check: None,
            listing: None,
            rows: Vec::new(),
            is_current: false,
            is_expanded: false,
        }
    }

    /// Merges in newly read rows. Existing rows keep their order and marks, new rows go last, and
    /// missing rows are flagged as gone.
    pub fn update_rows(&mut self, rows: Vec<TriageRow>) {
        for row in &mut self.rows {
            row.is_gone = true;
        }
        for row in rows {
            match self.rows.iter_mut().find(|existing| existing.id == row.id) {
                Some(existing) => {
                    *existing = TriageRow {
                        is_marked: existing.is_marked,
                        ..row
                    }
                }
                None => self.rows.push(row),
            }
        }
        for row in &mut self.rows {
            row.is_marked &= !row.is_gone;
        }
    }
}

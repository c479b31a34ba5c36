//! What a command would have printed, kept so that the answers of several databases can be printed
//! as one.

use crate::output::format::RecordedReport;

#[derive(Debug, Default)]
pub struct Transcript {
    pub report: Option<RecordedReport>,
    /// Standard output besides the report, already safe for a terminal.
    pub text: String,
    pub remarks: Vec<(RemarkKind, String)>,
}

/// The kind of a line on standard error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RemarkKind {
    Note,
    Warning,
    /// A command to run next.
    Suggestion,
}

//! Records a command's output instead of printing it, so that the output for several databases can
//! be merged.

use crate::output::format::{NextStep, RecordedReport};

#[derive(Debug, Default)]
pub struct Transcript {
    pub report: Option<RecordedReport>,
    /// Standard output other than the report, already escaped for a terminal.
    pub text: String,
    pub remarks: Vec<(RemarkKind, String)>,
    pub next_steps: Vec<NextStep>,
}

/// The kind of a line on standard error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RemarkKind {
    Note,
    Warning,
}

//! Records a command's output instead of printing it, so that the output for several databases can
//! be merged.

use std::sync::Arc;

use crate::output::format::{NextStep, RecordedReport, Redact};

#[derive(Debug, Default)]
pub struct Transcript {
    pub report: Option<RecordedReport>,
    /// Standard output other than the report, already escaped for a terminal.
    pub text: String,
    pub remarks: Vec<(RemarkKind, String)>,
    pub next_steps: Vec<NextStep>,
    /// The rules by which whoever prints this must redact it, if its profile asks for that.
    pub redactor: Option<Arc<dyn Redact>>,
    change_start: TranscriptPosition,
    change_end: Option<TranscriptPosition>,
}

/// How much had been recorded at some moment.
#[derive(Clone, Copy, Debug, Default)]
struct TranscriptPosition {
    text: usize,
    remarks: usize,
    next_steps: usize,
}

impl Transcript {
    pub(super) fn mark_change_start(&mut self) {
        self.change_start = self.position();
    }

    pub(super) fn mark_change_end(&mut self) {
        self.change_end = Some(self.position());
    }

    fn position(&self) -> TranscriptPosition {
        TranscriptPosition {
            text: self.text.len(),
            remarks: self.remarks.len(),
            next_steps: self.next_steps.len(),
        }
    }

    /// Keeps only the output of the change itself, if the command made one.
    pub fn narrow_to_change(&mut self) {
        let Some(end) = self.change_end else {
            return;
        };

        let start = self.change_start;
        self.text = self.text[start.text..end.text].to_owned();
        self.remarks = self.remarks[start.remarks..end.remarks].to_vec();
        self.next_steps = (self.next_steps.drain(..))
            .take(end.next_steps)
            .skip(start.next_steps)
            .collect();
    }
}

/// The kind of a line on standard error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RemarkKind {
    Note,
    Warning,
}

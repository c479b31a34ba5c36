//! The report of a runbook.

use std::time::Duration;

use serde_json::{Value, json};

use crate::domain::audit_record::RunbookStepRecord;
use crate::domain::runbook::{StepOutput, StepResult};
use crate::output::format::{ReportKind, ReportShape, fields};

/// A step and its result.
pub struct StepReport {
    pub name: String,
    pub result: StepResult,
    pub command: String,
    /// The step's output, or `None` if it did not run.
    pub output: Option<StepOutput>,
    pub elapsed: Option<Duration>,
    /// Why the step was not done, or its output if that is not a report.
    pub message: Option<String>,
    /// Whether a dry run has shown that the step would stop the job.
    pub would_stop: bool,
}

impl StepReport {
    /// The duration, truncated to whole milliseconds.
    fn duration(&self) -> Option<Duration> {
        self.elapsed
            .map(|took| Duration::from_millis(u64::try_from(took.as_millis()).unwrap_or(u64::MAX)))
    }

    fn summary(&self) -> Option<Value> {
        self.output
            .as_ref()
            .filter(|output| !output.summary.is_empty())
            .map(|output| json!(output.summary))
    }

    /// The result as it is stored in the operation's item.
    pub fn to_audit_json(&self) -> Value {
        let record = self.output.as_ref().map(|output| RunbookStepRecord {
            exit_code: output.exit_code,
            rows: output.row_count,
            summary: &output.summary,
        });
        json!(record)
    }
}

pub static KIND: ReportKind<StepReport> = ReportKind {
    name: "runbook",
    version: 1,
    doc: "One runbook step and its result",
    columns: &fields!(|step| {
        /// its name
        step: step.name,
        /// done, skipped (a condition was not met), failed, or not-run (an earlier step failed)
        result: step.result.name(),
        /// the command's exit code; null if it did not run
        exit_code: step.output.as_ref().map(|output| i32::from(output.exit_code)),
        /// how long it ran
        [low_priority] duration: step.duration(),
        /// number of rows in its report; null if there was no report
        rows: step.output.as_ref().and_then(|output| output.row_count),
        /// the command it runs
        [low_priority] command,
        /// the summary of its report
        [wide_only] summary: step.summary(),
        /// why it was skipped or failed, or its output if that is not a report
        [no_truncate] message,
    }),
    id: "step",
    shape: ReportShape::List,
    summary: &[
        ("runbook", "its name"),
        ("dry_run", "whether changes were only previewed"),
        (
            "operation_id",
            "the parent of the steps' operations; null if the runbook changes nothing",
        ),
        ("exit_code", "the worst exit code of its steps"),
        ("matched", "all steps"),
        ("done", "steps that ran"),
        ("skipped", "steps whose condition was not met"),
        ("failed", "steps that failed"),
        ("ready", "only in a dry run: the same as done"),
        (
            "pending",
            "steps that were not run, because an earlier one failed",
        ),
    ],
};

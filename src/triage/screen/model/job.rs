//! A command that was started from the screen.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::action::ActionKey;
use super::change::RecordStatus;
use super::item::{ItemKey, ItemTopic};
use super::job_output::JobOutput;
use super::problem::ProblemId;
use crate::base::ids::IdSpace;
use crate::base::instant::Instant;
use crate::domain::conclusion::Conclusion;
use crate::error::ExitStatus;
use crate::invocation::suggest::{SuggestedCommand, program_name};
use crate::invocation::{CommandId, Invocation};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct JobId(pub u64);

pub struct Job {
    pub id: JobId,
    /// What the command does, as in `Replay`.
    pub title: String,
    pub command: SuggestedCommand,
    pub outline: Invocation,
    /// The key and selection that started it, unless it was typed.
    pub origin: Option<JobOrigin>,
    /// Whether it has the terminal to itself, so that only its exit code is known.
    pub is_in_foreground: bool,
    /// The server's time when it started.
    pub started_at: Instant,

    pub output: JobOutput,
    pub progress: Option<String>,
    /// The operation that it has begun to make. That may not have been stored.
    pub begun_operation: Option<Uuid>,
    /// The message of the error that ended it.
    pub failure: Option<String>,
    pub conclusion: Option<Conclusion>,

    pub record: RecordStatus,
    pub is_record_current: bool,
}

#[derive(Clone)]
pub struct JobOrigin {
    pub key: ActionKey,
    pub problem: ProblemId,
    pub problem_label: String,
    pub items: Vec<ItemKey>,
    pub topics: BTreeSet<ItemTopic>,
    /// The ids of those items, which stay abbreviated after they have left their list.
    pub ids: Vec<(IdSpace, Uuid)>,
}

impl Job {
    pub fn new(id: JobId, command: SuggestedCommand, outline: Invocation, now: Instant) -> Self {
        Self {
            id,
            title: outline.command.path().to_owned(),
            command,
            outline,
            origin: None,
            is_in_foreground: false,
            started_at: now,
            output: JobOutput::default(),
            progress: None,
            begun_operation: None,
            failure: None,
            conclusion: None,
            record: RecordStatus::Unread,
            is_record_current: false,
        }
    }

    pub fn confirm(&mut self, overrides: &[&str]) {
        self.command = self.command_with(overrides);
        self.output.end_preview();
    }

    /// The command with the overrides that an option of its form grants.
    pub fn command_with(&self, overrides: &[&str]) -> SuggestedCommand {
        let words = [&[self.command.words()], overrides].concat();
        SuggestedCommand::new(words.join(" "))
    }

    /// The line that would run it in a shell.
    pub fn command_line(&self) -> String {
        if self.is_in_foreground {
            // It may name a database of its own.
            format!("{} {}", program_name(), self.command.words())
        } else {
            self.command.line()
        }
    }

    pub fn is_running(&self) -> bool {
        self.conclusion.is_none()
    }

    pub fn status(&self) -> Option<ExitStatus> {
        Some(self.conclusion.as_ref()?.status)
    }

    /// Whether it has changed something, or has been allowed to.
    pub fn is_change(&self) -> bool {
        if self.is_in_foreground {
            let can_change = self.outline.is_change() || self.outline.command == CommandId::Runbook;
            let was_refused = matches!(
                self.status(),
                Some(ExitStatus::Declined | ExitStatus::Usage)
            );
            return can_change && !was_refused;
        }

        let was_confirmed = self.outline.is_change() && self.output.has_preview_ended();
        was_confirmed || self.begun_operation.is_some() || self.reported_operation().is_some()
    }

    /// The operation that the command reported as its result.
    pub fn reported_operation(&self) -> Option<Uuid> {
        self.conclusion.as_ref()?.operation_id
    }

    /// Whether it has ended before its change did, for example to wait for an approver.
    pub fn has_ended_early(&self) -> bool {
        let is_complete = |status| matches!(status, ExitStatus::Ok | ExitStatus::Partial);
        self.status().is_some_and(|status| !is_complete(status))
            && self.reported_operation().is_none()
    }

    /// The operation to look for in the audit log, once the command has ended.
    pub fn operation_to_read(&self) -> Option<Uuid> {
        if self.has_ended_early() {
            self.begun_operation
        } else {
            self.reported_operation()
        }
    }
}

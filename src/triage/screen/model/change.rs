//! What has become of a job that made a change, and what can still be done about it.

use uuid::Uuid;

use super::action::{ActionKey, KeyCommand, KeyResult};
use super::job::{Job, JobId};
use crate::base::instant::Instant;
use crate::base::sentences::{as_sentence, capitalize};
use crate::domain::change::{ChangeAction, ItemTally};
use crate::domain::operation::OperationState;
use crate::domain::recorded::Recorded;
use crate::error::ExitStatus;
use crate::invocation::suggest::command;
use crate::output::format::{Mark, Screen};

pub enum RecordStatus {
    Unread,
    /// The operation was never stored, so nothing was changed.
    Missing,
    Read(Box<ChangeRecord>),
}

/// What the audit log and the queues say about a change.
pub struct ChangeRecord {
    pub operation: Uuid,
    pub action: Recorded<ChangeAction>,
    pub state: OperationState,
    pub tally: ItemTally,
    /// Why it can't be undone, if it can't.
    pub undo_refusal: Option<String>,
    /// The operation that it has undone, if it is an undo.
    pub undoes: Option<Uuid>,
    pub outcomes: Option<MessageOutcomes>,
}

/// What has become of the messages that a change let run.
pub struct MessageOutcomes {
    /// A sentence that counts them.
    pub summary: String,
    pub screen: Screen,
    pub has_failures: bool,
    /// Whether some of them have yet to run.
    pub is_pending: bool,
}

/// A row of "Your changes".
pub struct ChangeSummary {
    pub job: JobId,
    pub operation: Option<Uuid>,
    pub at: Instant,
    pub mark: Mark,
    pub sentence: String,
}

impl ChangeRecord {
    /// Says how far the operation has got.
    fn describe(&self) -> (Mark, String) {
        let ItemTally { done, .. } = self.tally;
        let total = self.tally.matched();
        let (mark, predicate) = match &self.state {
            OperationState::AwaitingApproval => {
                (Mark::Warning, "is waiting for approval".to_owned())
            }
            OperationState::Planned => (Mark::Warning, "is ready to apply".to_owned()),
            OperationState::Running => (
                Mark::Warning,
                format!("is unfinished, with {done} of {total} done"),
            ),
            OperationState::Settled if done == total => (Mark::Done, "has been applied".to_owned()),
            OperationState::Settled => (
                Mark::Warning,
                format!("has been applied to {done} of {total}"),
            ),
            OperationState::Cancelled if done == 0 => {
                (Mark::Bullet, "was rejected or cancelled".to_owned())
            }
            OperationState::Cancelled => (
                Mark::Warning,
                format!("was cancelled with {done} of {total} done"),
            ),
            OperationState::Refused => {
                (Mark::Failed, "was refused, and changed nothing".to_owned())
            }
            OperationState::Failed => (Mark::Failed, "has failed".to_owned()),
            OperationState::Unknown(state) => (Mark::Unknown, format!("is in the state {state}")),
        };
        (
            mark,
            format!("The operation to {} {predicate}.", self.action),
        )
    }
}

impl Job {
    pub fn record(&self) -> Option<&ChangeRecord> {
        match &self.record {
            RecordStatus::Read(record) => Some(record),
            RecordStatus::Unread | RecordStatus::Missing => None,
        }
    }

    /// Its operation, if one is known to exist.
    pub fn operation(&self) -> Option<Uuid> {
        let recorded = self.record().map(|record| record.operation);
        self.reported_operation().or(recorded)
    }

    /// The record of an operation that the command left open, and that says more than the command
    /// did.
    pub fn followed_record(&self) -> Option<&ChangeRecord> {
        let has_own_error = |record: &ChangeRecord| {
            matches!(
                record.state,
                OperationState::Refused | OperationState::Failed
            ) && !matches!(
                self.status(),
                Some(ExitStatus::Declined | ExitStatus::Interrupted)
            )
        };
        self.record()
            .filter(|record| self.has_ended_early() && !has_own_error(record))
    }

    pub fn has_open_operation(&self) -> bool {
        self.record().is_some_and(|record| record.state.is_open())
    }

    pub fn outcomes(&self) -> Option<&MessageOutcomes> {
        self.record()?.outcomes.as_ref()
    }

    pub fn has_pending_messages(&self) -> bool {
        self.outcomes().is_some_and(|outcomes| outcomes.is_pending)
    }

    /// The lines of its result, unless its operation has moved on since they were printed.
    pub fn current_result_lines(&self) -> &[String] {
        if self.followed_record().is_some() && !self.has_open_operation() {
            &[]
        } else {
            self.output.result_lines()
        }
    }

    pub fn has_undone(&self, other: &Self) -> bool {
        let undoes = self.record().and_then(|record| record.undoes);
        undoes.is_some() && undoes == other.operation()
    }

    pub fn summarize(&self, is_undone: bool) -> ChangeSummary {
        let (mut mark, mut sentence) = match self.followed_record() {
            Some(record) => record.describe(),
            None => (self.mark(), self.describe()),
        };

        if is_undone {
            mark = Mark::Bullet;
            sentence.insert_str(0, "(undone) ");
        } else if let Some(outcomes) = self.outcomes() {
            sentence += &format!(" {}", outcomes.summary);
            if outcomes.has_failures && mark == Mark::Done {
                mark = Mark::Warning;
            }
        }

        ChangeSummary {
            job: self.id,
            operation: self.operation(),
            at: self.started_at,
            mark,
            sentence,
        }
    }

    fn mark(&self) -> Mark {
        match self.status() {
            None => Mark::Bullet,
            Some(ExitStatus::Ok) => Mark::Done,
            Some(ExitStatus::Partial | ExitStatus::Declined) => Mark::Warning,
            Some(_) => Mark::Failed,
        }
    }

    /// Sums up what the command itself has said.
    fn describe(&self) -> String {
        let title = capitalize(&self.title);
        let Some(status) = self.status() else {
            let progress = self.progress.as_deref().map(capitalize);
            return progress.unwrap_or_else(|| format!("{title} is running."));
        };

        match (&self.failure, &self.origin, self.output.headline()) {
            (Some(_), ..) if status == ExitStatus::Interrupted => {
                format!("{title} was interrupted.")
            }
            (Some(failure), ..) => as_sentence(failure),
            // The command names the check, but the screen shows its problem.
            (_, Some(origin), _)
                if origin.key == ActionKey::Acknowledge && status == ExitStatus::Ok =>
            {
                format!("Acknowledged \"{}\" for 4 hours.", origin.problem_label)
            }
            (.., Some(headline)) => headline.to_owned(),
            _ if status == ExitStatus::Ok => format!("{title} has finished."),
            _ => format!("{title} exited with code {}.", status as u8),
        }
    }

    /// The command that continues the operation that the job left open.
    pub fn continuation(&self) -> KeyResult {
        let record = self.followed_record();
        match record.map(|record| (&record.state, record.operation)) {
            Some((OperationState::Planned, id)) => {
                Ok(KeyCommand::new("apply", command!("operation apply {id}")))
            }
            Some((OperationState::Running, id)) => {
                Ok(KeyCommand::new("resume", command!("operation resume {id}")))
            }
            _ => Err("Here, `r` only continues a change that was approved or stopped.".to_owned()),
        }
    }

    pub fn undo(&self, is_undone: bool) -> KeyResult {
        let refusal = match &self.record {
            _ if self.is_running() => "That change is still running.",
            _ if is_undone => "That change has already been undone.",
            _ if self.is_in_foreground => {
                "That command ran outside the screen, so it must be undone in a shell."
            }
            RecordStatus::Read(record) => match &record.undo_refusal {
                Some(refusal) => refusal,
                None => {
                    return Ok(KeyCommand::new(
                        "undo",
                        command!("undo {}", record.operation),
                    ));
                }
            },
            RecordStatus::Missing => "Nothing was changed, so there is nothing to undo.",
            RecordStatus::Unread if self.operation_to_read().is_some() => {
                "The audit record of that change has not been read yet."
            }
            RecordStatus::Unread => "That change can't be undone.",
        };
        Err(refusal.to_owned())
    }
}

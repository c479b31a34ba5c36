//! Runs a command as a foreground child process, and describes its outcome for the log.

use std::ffi::OsString;

use tokio::process::Command;
use uuid::Uuid;

use super::row::{KeyTarget, RowDetails, TriageRow};
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::commands::audit::list::format_item_counts;
use crate::domain::change::ChangeAction;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::catalog;
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::{self, program_name};
use crate::output::terminal::DISCARD_TYPEAHEAD;
use crate::session::child_process::{self, ChildGuard};
use crate::session::context::Context;
use crate::store::operator::audit::AuditedOperation;
use crate::store::operator::undo::undone_operation;

const EXIT_OK: i32 = ExitStatus::Ok as i32;
const EXIT_PARTIAL: i32 = ExitStatus::Partial as i32;
const EXIT_NOT_CONFIRMED: i32 = ExitStatus::Declined as i32;
const EXIT_INTERRUPTED: i32 = ExitStatus::Interrupted as i32;

/// Starts commands on the same database as the screen.
pub struct TriageLauncher {
    environment: Vec<(OsString, OsString)>,
}

impl TriageLauncher {
    pub fn new(context: &Context<'_>) -> Self {
        let no_color = context.globals.output.no_color.then(|| "1".to_owned());
        let variables = [
            (DISCARD_TYPEAHEAD, Some("1".to_owned())),
            ("NO_COLOR", no_color),
        ];

        Self {
            environment: child_process::build_environment(context, variables),
        }
    }

    /// Runs a command to its end. Returns the exit code, or `None` if a signal killed it.
    pub async fn run(&self, args: &[String]) -> Result<Option<i32>> {
        let run_error =
            |error| Error::new(ExitStatus::Failed, "could not run the command").because(error);
        let mut command = Command::new(std::env::current_exe().map_err(run_error)?);
        command
            .arg0(program_name())
            .args(args)
            .env_clear()
            .envs(self.environment.iter().cloned());
        let mut child = ChildGuard(command.spawn().map_err(run_error)?);

        Ok(child.0.wait().await.map_err(run_error)?.code())
    }
}

/// Formats a command line as a user would type it.
pub fn format_command_line(args: &[String]) -> String {
    let args: Vec<String> = args.iter().map(|word| quote_argument(word)).collect();
    suggest::SuggestedCommand::new(args.join(" ")).line()
}

/// A command that has ended.
pub struct FinishedCommand {
    pub args: Vec<String>,
    /// The exit code, or `None` if a signal killed the command.
    pub exit_code: Option<i32>,
    /// A time on the server's clock from before the command started.
    pub started_after: Instant,
}

impl FinishedCommand {
    /// Whether the command processed its items, even if it skipped some.
    pub fn ran_to_completion(&self) -> bool {
        matches!(self.exit_code, Some(EXIT_OK | EXIT_PARTIAL))
    }

    /// Builds the log entry, given the operations that the command recorded.
    pub fn to_log_row(&self, operations: &[AuditedOperation]) -> TriageRow {
        let path = catalog::find(&self.args.join(" ")).map_or("", |command| command.path);
        let title = match self.acknowledged_check() {
            Some(check) => format!("acknowledge {check}"),
            None => path.to_owned(),
        };

        // A repair also records an operation for holding the saga's messages, which is not shown.
        let repair = operations
            .iter()
            .find(|operation| path.strip_prefix("saga ") == Some(operation.action.as_str()));
        let listed = repair.map_or(operations, std::slice::from_ref);

        TriageRow {
            text: format!("{title}: {}", self.outcome_text(listed)),
            at: Some(
                operations
                    .first()
                    .map_or(self.started_after, AuditedOperation::ran_at),
            ),
            target: undo_target(operations),
            details: RowDetails::Text(self.detail_lines(listed)),
            ..TriageRow::default()
        }
    }

    /// The value of `--ack`, if the command has that flag.
    fn acknowledged_check(&self) -> Option<&String> {
        self.args.iter().skip_while(|arg| *arg != "--ack").nth(1)
    }

    /// The command line, followed by the command that shows each operation.
    fn detail_lines(&self, operations: &[AuditedOperation]) -> Vec<String> {
        let mut lines = vec![format!("$ {}", format_command_line(&self.args))];
        for operation in operations {
            let show = format!("audit show {}", operation.operation_id);
            lines.push(suggest::SuggestedCommand::new(show).line());
        }
        lines
    }

    /// Describes the outcome from the command's operations, or from its exit code if it has none.
    fn outcome_text(&self, operations: &[AuditedOperation]) -> String {
        match (operations, self.exit_code) {
            ([], Some(EXIT_OK)) => "done".to_owned(),
            ([], Some(EXIT_NOT_CONFIRMED)) => "not confirmed".to_owned(),
            ([], Some(EXIT_INTERRUPTED) | None) => "interrupted".to_owned(),
            ([], Some(code)) => format!("failed with exit code {code}"),
            ([only], _) if only.state == "settled" || only.state == "refused" => {
                format_item_counts(only)
            }
            ([only], _) => only.state.replace('-', " "),
            (several, _) => {
                let done_count: i64 = several.iter().map(|operation| operation.done).sum();
                let total = counted(several.len(), "operation", "operations");
                format!("{done_count} of {total} succeeded")
            }
        }
    }
}

/// Returns a command's only operation, if it has finished and changed something.
fn completed_change(operations: &[AuditedOperation]) -> Option<&AuditedOperation> {
    match operations {
        [change] if change.done > 0 && change.pending == 0 => Some(change),
        _ => None,
    }
}

/// Returns the target of the undo key for a command that recorded these operations.
fn undo_target(operations: &[AuditedOperation]) -> KeyTarget {
    if let Some(change) = completed_change(operations)
        && change.action.parse().is_ok_and(ChangeAction::can_be_undone)
        && change.action != ChangeAction::Undo.name()
    {
        KeyTarget::Change(change.operation_id)
    } else {
        KeyTarget::Nothing
    }
}

/// Returns the id of the change that these operations undid, if any.
pub fn undone_change(operations: &[AuditedOperation]) -> Option<Uuid> {
    undone_operation(&completed_change(operations)?.parameters)
}

//! Runs a command line as a child process that has the terminal, and describes how it went.

use std::ffi::OsString;

use tokio::process::Command;
use uuid::Uuid;

use super::row::{KeyTarget, RowDetails, TriageRow};
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::commands::audit::list::counts;
use crate::domain::change::ChangeAction;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::catalog;
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::{self, program};
use crate::output::terminal::DISCARD_TYPEAHEAD;
use crate::session::child_process::{self, ChildGuard};
use crate::session::context::Context;
use crate::store::operator::audit::AuditedOperation;
use crate::store::operator::undo::undone_operation;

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
            environment: child_process::environment(context, variables),
        }
    }

    /// Returns the exit code, or `None` if a signal ended the command.
    pub async fn run(&self, words: &[String]) -> Result<Option<i32>> {
        let failed =
            |error| Error::new(ExitStatus::Failed, "could not run the command").because(error);
        let mut command = Command::new(std::env::current_exe().map_err(failed)?);
        command
            .arg0(program())
            .args(words)
            .env_clear()
            .envs(self.environment.iter().cloned());
        let mut child = ChildGuard(command.spawn().map_err(failed)?);

        Ok(child.0.wait().await.map_err(failed)?.code())
    }
}

/// The command as one would type it.
pub fn shown(words: &[String]) -> String {
    let words: Vec<String> = words.iter().map(|word| quote_argument(word)).collect();
    suggest::SuggestedCommand::new(words.join(" ")).line()
}

/// A command that has ended.
pub struct FinishedCommand {
    pub words: Vec<String>,
    pub exit: Option<i32>,
    /// A time on the server's clock before it started.
    pub since: Instant,
}

impl FinishedCommand {
    /// The entry for the log, given the operations that the command recorded, and the change that
    /// it reverted.
    pub fn entry(&self, operations: &[AuditedOperation]) -> (TriageRow, Option<Uuid>) {
        let name = catalog::find(&self.words.join(" ")).map_or("", |command| command.path);
        let title = match self.words.iter().skip_while(|word| *word != "--ack").nth(1) {
            Some(check) => format!("acknowledge {check}"),
            None => name.to_owned(),
        };

        // A repair also records an operation for holding the saga's messages, which is not shown.
        let repair = operations
            .iter()
            .find(|operation| name.strip_prefix("saga ") == Some(operation.action.as_str()));
        let listed = repair.map_or(operations, std::slice::from_ref);
        let mut details = vec![format!("$ {}", shown(&self.words))];
        for operation in listed {
            let show = format!("audit show {}", operation.operation_id);
            details.push(suggest::SuggestedCommand::new(show).line());
        }

        let mut target = KeyTarget::Nothing;
        let mut undone = None;
        if let [change] = operations
            && change.done > 0
            && change.pending == 0
        {
            if change.action.parse().is_ok_and(ChangeAction::can_be_undone)
                && change.action != ChangeAction::Undo.name()
            {
                target = KeyTarget::Change(change.operation_id);
            }
            undone = undone_operation(&change.parameters);
        }

        let row = TriageRow {
            text: format!("{title}: {}", self.result(listed)),
            at: Some(
                operations
                    .first()
                    .map_or(self.since, AuditedOperation::ran_at),
            ),
            target,
            details: RowDetails::Text(details),
            ..TriageRow::default()
        };
        (row, undone)
    }

    /// How the command ended, by its operations or else by its exit code.
    fn result(&self, operations: &[AuditedOperation]) -> String {
        match (operations, self.exit) {
            ([], Some(0)) => "done".to_owned(),
            ([], Some(5)) => "not confirmed".to_owned(),
            ([], Some(130) | None) => "interrupted".to_owned(),
            ([], Some(code)) => format!("failed with exit code {code}"),
            ([only], _) if only.state == "settled" || only.state == "refused" => counts(only),
            ([only], _) => only.state.replace('-', " "),
            (several, _) => {
                let done: i64 = several.iter().map(|operation| operation.done).sum();
                let total = counted(several.len(), "operation", "operations");
                format!("{done} of {total} succeeded")
            }
        }
    }
}

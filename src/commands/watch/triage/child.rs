//! Runs a command line as a child process that has the terminal, and describes how it went.

use std::ffi::OsString;

use tokio::process::Command;
use uuid::Uuid;

use super::row::{Details, Row, Target};
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::commands::audit::list::counts;
use crate::domain::change::Action;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::catalog;
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::{self, program};
use crate::output::terminal::DISCARD_TYPEAHEAD;
use crate::session::child_process::{self, ChildGuard};
use crate::session::context::Context;
use crate::store::operator::audit::Operation;

/// Starts commands on the same database as the screen.
pub struct Launcher {
    environment: Vec<(OsString, OsString)>,
}

impl Launcher {
    pub fn of(context: &Context<'_>) -> Self {
        let no_color = context.globals.output.no_color.then(|| "1".to_owned());
        let own = [
            (DISCARD_TYPEAHEAD, Some("1".to_owned())),
            ("NO_COLOR", no_color),
        ];

        Self {
            environment: child_process::environment(context, own),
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
    suggest::Command::new(words.join(" ")).line()
}

/// A command that has ended.
pub struct Finished {
    pub words: Vec<String>,
    pub exit: Option<i32>,
    /// A time on the server's clock before it started.
    pub since: Instant,
}

impl Finished {
    /// The entry for the log, given the operations that the command recorded, and the change that
    /// it reverted.
    pub fn entry(&self, operations: &[Operation]) -> (Row, Option<Uuid>) {
        let name = catalog::find(&self.words.join(" ")).map_or("", |command| command.path);
        // A repair also records an operation for holding the saga's messages.
        let own = operations
            .iter()
            .find(|one| name.strip_prefix("saga ") == Some(one.action.as_str()));
        let result = match (own.map_or(operations, std::slice::from_ref), self.exit) {
            ([], Some(0)) => "done".to_owned(),
            ([], Some(5)) => "not confirmed".to_owned(),
            ([], Some(130) | None) => "interrupted".to_owned(),
            ([], Some(code)) => format!("failed with exit code {code}"),
            ([one], _) if one.state == "settled" || one.state == "refused" => counts(one),
            ([one], _) => one.state.replace('-', " "),
            (several, _) => {
                let done: i64 = several.iter().map(|operation| operation.done).sum();
                format!(
                    "{done} of {} succeeded",
                    counted(several.len(), "operation", "operations")
                )
            }
        };

        let changed = match operations {
            [one] if one.done > 0 && one.pending == 0 => Some(one),
            _ => None,
        };
        let can_be_undone = |one: &&Operation| one.action.parse().is_ok_and(Action::can_be_undone);
        let undoable = changed
            .filter(can_be_undone)
            .filter(|one| one.action != Action::Undo.name());
        let undone = changed.and_then(|one| one.parameters["operation"].as_str()?.parse().ok());
        let records = own
            .map_or(operations, std::slice::from_ref)
            .iter()
            .map(|one| suggest::Command::new(format!("audit show {}", one.operation_id)).line());
        let acknowledged = self.words.iter().skip_while(|word| *word != "--ack").nth(1);
        let title =
            acknowledged.map_or_else(|| name.to_owned(), |check| format!("acknowledge {check}"));
        let row = Row {
            text: format!("{title}: {result}"),
            at: Some(operations.first().map_or(self.since, |one| one.ran_at())),
            target: undoable.map_or(Target::Nothing, |one| Target::Change(one.operation_id)),
            details: Details::Text(
                [format!("$ {}", shown(&self.words))]
                    .into_iter()
                    .chain(records)
                    .collect(),
            ),
            ..Row::default()
        };

        (row, undone)
    }
}

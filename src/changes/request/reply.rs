//! Prints a runner's reply as if the command had run here.

use clap::ValueEnum;

use crate::changes::consent::approver;
use crate::domain::conclusion::Conclusion;
use crate::domain::request::{ReplyPresentation, RunnerReply};
use crate::error::{Error, ExitStatus, Result};
use crate::output::format::NextStep;
use crate::session::context::Context;

/// Describes how this terminal wants the reply to be formatted.
pub(super) fn presentation(context: &Context<'_>) -> ReplyPresentation {
    let layout = context.console.layout();
    ReplyPresentation {
        format: layout
            .format
            .to_possible_value()
            .map(|value| value.get_name().to_owned())
            .unwrap_or_default(),
        columns: layout.columns.clone(),
        width: layout.width.and_then(|width| width.try_into().ok()),
        wide: layout.wide,
        exact: layout.exact_csv,
        absolute: layout.absolute_times,
        fail_if_empty: context.globals.output.fail_if_empty,
        connection: context.globals.connection.for_suggestions(),
    }
}

fn exit_status(reply: &RunnerReply) -> ExitStatus {
    ExitStatus::from_code(reply.exit_code.into())
}

pub(super) fn print(context: &mut Context<'_>, reply: RunnerReply) -> Result<Conclusion> {
    let console = &mut *context.console;
    // The runner has no terminal, so its suggested commands have a placeholder for the reason. An
    // interactive user is prompted for the reason instead, so remove it.
    let placeholder = if console.is_interactive() {
        " --reason '..'"
    } else {
        ""
    };

    for warning in &reply.warnings {
        console.warn(&warning.replace(placeholder, ""));
    }
    let print_result = console.print(&reply.output);
    for note in &reply.notes {
        console.note(&note.replace(placeholder, ""));
    }
    for (line, purpose) in &reply.next_steps {
        console.suggest_in_any_format(NextStep {
            line: line.replace(placeholder, ""),
            purpose: purpose.clone(),
        });
    }

    let status = exit_status(&reply);
    if let Some(message) = &reply.error {
        let mut error = Error::new(status, message);
        for hint in &reply.hints {
            if hint != approver::BREAK_GLASS_HINT {
                error = error.hint(hint.replace(placeholder, ""));
            }
        }
        return Err(error);
    }

    print_result
        .map_err(|error| error.hint("the runner has finished; only its output was lost"))?;
    Ok(Conclusion {
        operation_id: reply.made,
        ..status.into()
    })
}

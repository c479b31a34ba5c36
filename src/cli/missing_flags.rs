//! Names the other flags that a change lacks, so that a script's next try succeeds.

use super::args::Cli;
use crate::changes::consent::requirements::MAX_UNATTENDED_ITEMS;
use crate::error::{Error, ExitStatus};
use crate::invocation::{Flag, Invocation};

/// Adds hints to the error of an unattended change that lacks its reason or its confirmation.
pub(super) fn add_hints(mut error: Error, invocation: &Invocation) -> Error {
    if !invocation.needs_confirmation() {
        return error;
    }

    let names_confirmation = error.status() == ExitStatus::Declined;
    if !names_confirmation && !invocation.has(Flag::Yes) {
        error = error.hint("without a terminal, it also needs `--yes`");
    }

    let has_count = invocation.has(Flag::Expect) || invocation.has(Flag::MaxItems);
    let may_be_large =
        invocation.operands.is_empty() || invocation.operands.len() as u64 > MAX_UNATTENDED_ITEMS;
    if may_be_large && !has_count && takes_flag(invocation, "all") {
        error = error.hint(format!(
            "if more than {MAX_UNATTENDED_ITEMS} items match, it also needs `--expect N` or \
             `--max-items N`"
        ));
    }
    error
}

fn takes_flag(invocation: &Invocation, name: &str) -> bool {
    let program = Cli::full_command();
    let mut path = invocation.command.path().split(' ');
    let command = path.try_fold(&program, |parent, name| parent.find_subcommand(name));
    command.is_some_and(|command| {
        command
            .get_arguments()
            .any(|it| it.get_long() == Some(name))
    })
}

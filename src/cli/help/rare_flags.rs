//! Says which flags most people never need. `--help` leaves them out, and `help COMMAND` and the
//! man pages list them.

use clap::{Arg, Command};

pub(super) const OVERRIDES_HEADING: &str = "Overrides";
pub(super) const TUNING_HEADING: &str = "Tuning";

/// Flags that switch off a safety check. A refusal names the one that it needs.
const OVERRIDES: &[&str] = &[
    "accept-deletion",
    "again",
    "allow-lossy",
    "allow-out-of-order",
    "allow-unknown-order",
    "allow-unknown-schema",
    "assume-broker-fixed",
    "assume-own",
    "break-at-most-once",
    "break-glass",
    "include-closed-sagas",
    "keep-attempts",
    "max-incarnations",
    "no-waves",
    "override-disposition",
    "resend",
    "reset-attempts",
    "steal",
    "supersede-older",
];

/// Flags that adjust a speed, a limit or a threshold whose default suits most services.
const TUNING: &[&str] = &[
    "canary",
    "canary-wait",
    "chunk",
    "max-attempts",
    "max-drift",
    "max-unknown",
    "max-waiting",
    "no-canary",
    "rate",
    "reset-observations",
    "restore-priority",
    "scan-limit",
    "stagger",
    "stop-on-refailure",
];

/// Other rare flags, which keep the heading that they were declared with.
const OTHERS: &[&str] = &[
    // Filters
    "all",
    "attempts",
    "destination",
    "died-under",
    "error-matches",
    "except-group",
    "except-tenant",
    "except-type",
    "failed-only",
    "has-failed",
    "failed-with",
    "failure-reason",
    "generation",
    "handler",
    "min-attempts",
    "never-attempted",
    "older-than",
    "perspective",
    "signature",
    "stream",
    "table",
    "verdict",
    "where",
    // For scripts and monitoring
    "after",
    "expect",
    "fail-if-found",
    "fail-if-new",
    "max-items",
    "new-within",
    "notify",
    "exit-zero",
    "skip-if-running",
    "unreachable",
    // Variants of a command
    "as-of",
    "at-tail",
    "by-signature",
    "count-followers",
    "decimal",
    "failing-types",
    "follow",
    "let-service-recover",
    "plan-only",
    "redeliver",
    "reserve",
    "ticket",
    "working",
];

fn is_listed(flag: &Arg, names: &[&str]) -> bool {
    flag.get_long().is_some_and(|name| names.contains(&name))
}

pub(super) fn is_rare(flag: &Arg) -> bool {
    special_heading(flag).is_some() || is_listed(flag, OTHERS)
}

/// The heading of an override or a tuning flag, which replaces the one that it was declared with.
pub(super) fn special_heading(flag: &Arg) -> Option<&'static str> {
    if is_listed(flag, OVERRIDES) {
        Some(OVERRIDES_HEADING)
    } else if is_listed(flag, TUNING) {
        Some(TUNING_HEADING)
    } else {
        None
    }
}

/// Moves the overrides and tuning flags of all commands under their own headings, for pages that
/// clap lays out. The command must already be built.
pub fn with_flag_headings(command: Command) -> Command {
    command
        .mut_args(|flag| match special_heading(&flag) {
            Some(heading) => flag.help_heading(heading),
            None => flag,
        })
        .mut_subcommands(with_flag_headings)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::args::Cli;

    fn has_flag(command: &Command, name: &str) -> bool {
        command.get_arguments().any(|flag| is_listed(flag, &[name]))
            || command.get_subcommands().any(|inner| has_flag(inner, name))
    }

    #[test]
    fn every_rare_flag_exists() {
        let program = Cli::full_command();
        for name in [OVERRIDES, TUNING, OTHERS].concat() {
            assert!(has_flag(&program, name), "--{name}");
        }
    }
}

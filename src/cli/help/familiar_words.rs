//! Leads from the flags and commands of other tools to ours. They are not aliases, because none
//! means quite the same.

use clap::Command;

use crate::invocation::suggest::command;

/// Flags that people try, each with those of ours that it may mean.
const FLAGS: [(&str, &[&str]); 7] = [
    ("-n", &["dry-run", "limit"]),
    ("--all", &["limit"]),
    ("--failure-reason", &["failed-with"]),
    ("--fields", &["columns"]),
    ("--stalled", &["stuck"]),
    ("--until", &["older-than"]),
    ("--before", &["older-than", "until"]),
];
const REMOVAL_VERBS: [&str; 5] = ["delete", "cancel", "discard", "drop", "remove"];

/// The hints for a command that `parent` doesn't have. `parent` is `None` at the top level.
pub(super) fn explain_command(parent: Option<&str>, word: &str) -> Vec<String> {
    let meant = match (parent, word) {
        (_, "handover" | "handoff") => Some(command!("report")),
        (None, "status") => Some(command!("overview")),
        (None, "release") => Some(command!("release-lease")),
        (Some("stream"), "pause" | "quarantine") => Some(command!("stream park STREAM_ID")),
        (Some("stream"), "resume" | "release") => Some(command!("stream unpark STREAM_ID")),
        _ => None,
    };
    if let Some(meant) = meant {
        return vec![format!("did you mean {meant}?")];
    }
    if parent.is_none() && word == "ls" {
        let dlq = command!("dlq list");
        let poison = command!("poison list");
        return vec![format!("did you mean {dlq} or {poison}?")];
    }
    if parent.is_none() && matches!(word, "explain" | "why") {
        let find = command!("find ID");
        return vec![format!("to see where a message is and why, use {find}")];
    }

    let is_about_messages = matches!(parent, None | Some("dlq" | "message" | "poison"));
    if !is_about_messages || !REMOVAL_VERBS.contains(&word) {
        return Vec::new();
    }

    let mut hints = vec![
        format!(
            "to take a message out of its queue, use {}",
            command!("promote ID")
        ),
        format!(
            "to discard a dead letter, use {}",
            command!("dlq give-up ID")
        ),
    ];
    if parent.is_none() && word == "cancel" {
        let cancel = command!("operation cancel OPERATION_ID");
        hints.push(format!(
            "to cancel a plan or a running change, use {cancel}"
        ));
    }
    hints
}

/// The hints for a flag that `command` doesn't have. `line` is the command as it is typed.
pub(super) fn explain_flag(command: &Command, line: &str, flag: &str) -> Vec<String> {
    let has_flag = |name: &str| {
        command
            .get_arguments()
            .any(|arg| arg.get_long() == Some(name))
    };

    if matches!(flag, "--json" | "--ndjson" | "--csv") {
        return vec![format!("did you mean `-o {}`?", &flag[2..])];
    }
    if flag == "--keep-attempts" && has_flag("reset-attempts") {
        return vec!["leave it out, because this command keeps the attempts by default".to_owned()];
    }
    if flag == "--force" && has_flag("dry-run") {
        let help = command!("help overrides");
        return vec![format!(
            "each safety check has its own override; run {help} to list them"
        )];
    }
    if flag == "--limit" && has_flag("max-items") && has_flag("all") {
        // Each run has to take the next ones, and the earlier messages of a stream first.
        let list = if has_flag("status") {
            "dlq list FILTER --status undecided --sort oldest"
        } else {
            "poison list FILTER"
        };
        return vec![
            format!(
                "to change only N, pipe in their ids: `{} | {line} -`",
                command!("{list} --limit N -o ids").line()
            ),
            "to refuse a change of more than N, use `--max-items N`".to_owned(),
        ];
    }

    let meanings = FLAGS.iter().filter(|(familiar, _)| *familiar == flag);
    let ours = meanings
        .flat_map(|(_, ours)| *ours)
        .find(|name| has_flag(name));
    Vec::from_iter(ours.map(|name| format!("did you mean `--{name}`?")))
}

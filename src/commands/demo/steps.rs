//! The steps of the tour: what a person on call would ask, and the command that answers.

use crate::demo::incident::TourIds;

pub(super) struct Step {
    pub why: &'static str,
    /// The command, without the name of whizbang.
    pub words: fn(&TourIds) -> Vec<String>,
}

/// The tour, from the first look at the incident until the replayed messages have been processed
/// and a canary has passed.
pub(super) const STEPS: &[Step] = &[
    Step {
        why: "Start with the overview. It shows what needs attention.",
        words: |_| ask("overview", []),
    },
    Step {
        why: "Find out why this stream is stuck and how to fix it.",
        words: |ids| {
            ask(
                &format!("stream blocked {} --table outbox", ids.parked_stream),
                [],
            )
        },
    },
    Step {
        why: "Dead-letter the blocking message. Preview it first with a dry run.",
        words: |ids| {
            ask(
                &format!("promote {} --dry-run --reason", ids.parked_message),
                [CANCELLED],
            )
        },
    },
    Step {
        why: "Now apply it. Every change needs a reason and goes in the audit log.",
        words: |ids| {
            ask(
                &format!("promote {} --yes --reason", ids.parked_message),
                [CANCELLED],
            )
        },
    },
    Step {
        why: "Dead letters are messages that failed too often. Group them by error.",
        words: |_| ask("dlq groups --limit 6", []),
    },
    Step {
        why: "Inspect one of them. It failed because the broker timed out.",
        words: |ids| ask(&format!("dlq show {}", ids.dead_letter), []),
    },
    Step {
        why: "The broker is back. Replay the messages that failed because of it.",
        words: |_| {
            let replay =
                "replay --failure-reason transport-exception --newer-than 1h --yes --reason";
            ask(replay, ["the broker is back"])
        },
    },
    Step {
        why: "The audit log shows who changed what and why. Use undo to revert.",
        words: |_| ask("audit list --limit 5", []),
    },
    Step {
        why: "The demo has no real service, so run a worker to process messages.",
        words: |_| words("demo work"),
    },
    Step {
        why: "Check what happened to the replayed messages.",
        words: |ids| {
            ask(
                &format!("operation show {} --outcomes", ids.last_operation),
                [],
            )
        },
    },
    Step {
        why: "If in doubt, replay a canary first. The worker runs during this step.",
        words: |_| {
            let replay =
                "replay --type LoyaltyPointsGranted --verdict retry --canary 2 --yes --reason";
            ask(replay, ["the other service may be back"])
        },
    },
];

const CANCELLED: &str = "finance cancelled this invoice";

/// Builds a command for the demo profile. `more` holds trailing arguments that contain spaces.
fn ask<const N: usize>(command: &str, more: [&str; N]) -> Vec<String> {
    let command = words("--profile demo").into_iter().chain(words(command));
    command.chain(more.map(str::to_owned)).collect()
}

fn words(text: &str) -> Vec<String> {
    text.split(' ').map(str::to_owned).collect()
}

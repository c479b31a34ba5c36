//! The steps of the tour: what a person on call would ask, and the command that answers.

use crate::demo::incident::TourIds;

pub(super) struct TourStep {
    pub why: &'static str,
    /// The command, without the name of whizbang.
    pub words: fn(&TourIds) -> Vec<String>,
}

/// The tour, from the first look at the incident until the replayed messages have been processed
/// and a canary has passed.
pub(super) const STEPS: &[TourStep] = &[
    TourStep {
        why: "Start with the overview. It shows what needs attention.",
        words: |_| demo_command("overview", []),
    },
    TourStep {
        why: "Find out why this stream is stuck and how to fix it.",
        words: |ids| {
            let command = format!("stream blocked {} --table outbox", ids.parked_stream);
            demo_command(&command, [])
        },
    },
    TourStep {
        why: "Dead-letter the blocking message. Preview it first with a dry run.",
        words: |ids| {
            let command = format!("promote {} --dry-run --reason", ids.parked_message);
            demo_command(&command, [CANCELLED])
        },
    },
    TourStep {
        why: "Now apply it. Every change needs a reason and goes in the audit log.",
        words: |ids| {
            let command = format!("promote {} --yes --reason", ids.parked_message);
            demo_command(&command, [CANCELLED])
        },
    },
    TourStep {
        why: "Dead letters are messages that failed too often. Group them by error.",
        words: |_| demo_command("dlq groups --limit 6", []),
    },
    TourStep {
        why: "Inspect one of them. It failed because the broker timed out.",
        words: |ids| demo_command(&format!("dlq show {}", ids.dead_letter), []),
    },
    TourStep {
        why: "The broker is back. Replay the messages that failed because of it.",
        words: |_| {
            let replay =
                "replay --failure-reason transport-exception --newer-than 1h --yes --reason";
            demo_command(replay, ["the broker is back"])
        },
    },
    TourStep {
        why: "The audit log shows who changed what and why. Use undo to revert.",
        words: |_| demo_command("audit list --limit 5", []),
    },
    TourStep {
        why: "The demo has no real service, so run a worker to process messages.",
        words: |_| words("demo work"),
    },
    TourStep {
        why: "Check what happened to the replayed messages.",
        words: |ids| {
            let command = format!("operation show {} --outcomes", ids.last_operation);
            demo_command(&command, [])
        },
    },
    TourStep {
        why: "If in doubt, replay a canary first. The worker runs during this step.",
        words: |_| {
            let replay =
                "replay --type LoyaltyPointsGranted --verdict retry --canary 2 --yes --reason";
            demo_command(replay, ["the other service may be back"])
        },
    },
];

const CANCELLED: &str = "finance cancelled this invoice";

/// Builds a command for the demo profile. `trailing` holds arguments that contain spaces.
fn demo_command<const N: usize>(command: &str, trailing: [&str; N]) -> Vec<String> {
    let mut words = words(&format!("--profile demo {command}"));
    words.extend(trailing.map(str::to_owned));
    words
}

fn words(text: &str) -> Vec<String> {
    text.split(' ').map(str::to_owned).collect()
}

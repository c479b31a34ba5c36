//! The steps of the demo tour, which follow an on-call engineer through an incident.

use crate::demo::incident::TourIds;

pub(super) struct TourStep {
    pub explanation: &'static str,
    /// Builds the command's arguments, excluding the program name.
    pub args: fn(&TourIds) -> Vec<String>,
}

/// The tour, from the first look at the incident until the replayed messages have been processed
/// and a canary has passed.
pub(super) const STEPS: &[TourStep] = &[
    TourStep {
        explanation: "Start with the overview. It shows what needs attention.",
        args: |_| demo_command("overview", []),
    },
    TourStep {
        explanation: "Find out why this stream is stuck and how to fix it.",
        args: |ids| {
            let command = format!("stream blocked {} --table outbox", ids.parked_stream);
            demo_command(&command, [])
        },
    },
    TourStep {
        explanation: "Dead-letter the blocking message. Preview it first with a dry run.",
        args: |ids| {
            let command = format!("promote {} --dry-run --reason", ids.parked_message);
            demo_command(&command, [CANCELLATION_REASON])
        },
    },
    TourStep {
        explanation: "Now apply it. Every change needs a reason and goes in the audit log.",
        args: |ids| {
            let command = format!("promote {} --yes --reason", ids.parked_message);
            demo_command(&command, [CANCELLATION_REASON])
        },
    },
    TourStep {
        explanation: "Dead letters are messages that failed too often. Group them by error.",
        args: |_| demo_command("dlq groups --limit 6", []),
    },
    TourStep {
        explanation: "Inspect one of them. It failed because the broker timed out.",
        args: |ids| demo_command(&format!("dlq show {}", ids.dead_letter), []),
    },
    TourStep {
        explanation: "The broker is back. Replay the messages that failed because of it.",
        args: |_| {
            let replay =
                "replay --failure-reason transport-exception --newer-than 1h --yes --reason";
            demo_command(replay, ["the broker is back"])
        },
    },
    TourStep {
        explanation: "The audit log shows who changed what and why. Use undo to revert.",
        args: |_| demo_command("audit list --limit 5", []),
    },
    TourStep {
        explanation: "The demo has no real service, so run a worker to process messages.",
        args: |_| split_args("demo work"),
    },
    TourStep {
        explanation: "Check what happened to the replayed messages.",
        args: |ids| {
            let command = format!("operation show {} --outcomes", ids.last_operation);
            demo_command(&command, [])
        },
    },
    TourStep {
        explanation: "If in doubt, replay a canary first. The worker runs during this step.",
        args: |_| {
            let replay =
                "replay --type LoyaltyPointsGranted --verdict retry --canary 2 --yes --reason";
            demo_command(replay, ["the other service may be back"])
        },
    },
];

const CANCELLATION_REASON: &str = "finance cancelled this invoice";

/// Builds a command for the demo profile. `trailing` holds arguments that contain spaces.
fn demo_command<const N: usize>(command: &str, trailing: [&str; N]) -> Vec<String> {
    let mut args = split_args(&format!("--profile demo {command}"));
    args.extend(trailing.map(str::to_owned));
    args
}

fn split_args(text: &str) -> Vec<String> {
    text.split(' ').map(str::to_owned).collect()
}

//! The steps of the tour: what a person on call would ask, and the command that answers.

use crate::demo::incident::TourIds;

pub(super) struct Step {
    pub why: &'static str,
    /// The command, without the name of the program.
    pub words: fn(&TourIds) -> Vec<String>,
}

/// The tour, from the first look at the incident until the replayed messages have been processed and a canary has passed.
pub(super) const STEPS: &[Step] = &[
    Step {
        why: "What is wrong? One screen tells what needs you, and what does not.",
        words: |_| ask("overview", []),
    },
    Step {
        why: "Why is this stream stuck, and what helps?",
        words: |ids| ask(&format!("stream blocked {} --table outbox", ids.parked_stream), []),
    },
    Step {
        why: "Move its first message away. A dry run shows the effect first.",
        words: |ids| ask(&format!("promote {} --dry-run --reason", ids.parked_message), [CANCELLED]),
    },
    Step {
        why: "Now do it. Each change needs a reason, and is recorded.",
        words: |ids| ask(&format!("promote {} --yes --reason", ids.parked_message), [CANCELLED]),
    },
    Step {
        why: "Dead letters are messages that failed too often. Of which errors?",
        words: |_| ask("dlq groups --limit 6", []),
    },
    Step {
        why: "What happened to this one? The message broker did not answer in time.",
        words: |ids| ask(&format!("dlq show {}", ids.dead_letter), []),
    },
    Step {
        why: "The broker works again. Replay what failed because of it.",
        words: |_| {
            let replay = "replay --failure-reason transport-exception --newer-than 1h --yes --reason";
            ask(replay, ["the broker works again"])
        },
    },
    Step {
        why: "Who changed what, and why? An undo takes a change back.",
        words: |_| ask("audit list --limit 5", []),
    },
    Step {
        why: "The demo has no real service. A small worker processes its messages.",
        words: |_| words("demo work"),
    },
    Step {
        why: "What became of the replayed messages?",
        words: |ids| ask(&format!("operation show {} --outcomes", ids.last_operation), []),
    },
    Step {
        why: "In doubt, send a canary first. The worker runs beside this step.",
        words: |_| {
            let replay = "replay --type LoyaltyPointsGranted --verdict retry --canary 2 --yes --reason";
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

//! The steps of the demo tour, which follow an on-call engineer through one incident.

use crate::demo::incident::TourIds;
use crate::invocation::shell::quote_argument;

pub(super) struct TourStep {
    pub explanation: &'static str,
    /// The command's arguments, separated by spaces.
    command: fn(&TourIds) -> String,
    /// The reason, if the step makes a change.
    reason: Option<&'static str>,
}

pub(super) const STEPS: &[TourStep] = &[
    TourStep {
        explanation: "You have been paged. See what needs attention.",
        command: |_| "overview".to_owned(),
        reason: None,
    },
    TourStep {
        explanation: "Two streams are stuck. Find out what blocks this one.",
        command: |ids| format!("stream blocked {}", ids.parked_stream),
        reason: None,
    },
    TourStep {
        explanation: "Finance has cancelled that invoice, so move it out of the way.",
        command: |ids| format!("promote {}", ids.parked_message),
        reason: Some("finance cancelled it"),
    },
    TourStep {
        explanation: "They meant another invoice. Every change is recorded, so undo it.",
        command: |_| "undo".to_owned(),
        reason: Some("wrong invoice"),
    },
    TourStep {
        explanation: "Meanwhile the broker is back. Replay what failed because of it.",
        command: |_| "replay --failure-reason transport-exception --newer-than 1h".to_owned(),
        reason: Some("the broker is back"),
    },
];

impl TourStep {
    pub fn args(&self, ids: &TourIds) -> Vec<String> {
        let command = format!("--profile demo {}", (self.command)(ids));
        let mut args: Vec<&str> = command.split(' ').collect();
        if let Some(reason) = self.reason {
            args.extend(["--yes", "--reason", reason]);
        }
        args.into_iter().map(str::to_owned).collect()
    }

    /// The arguments as they would be typed into a shell.
    pub fn typed_args(&self, ids: &TourIds) -> String {
        let typed: Vec<String> = self
            .args(ids)
            .iter()
            .map(|arg| quote_argument(arg))
            .collect();
        typed.join(" ")
    }
}

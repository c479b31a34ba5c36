//! The steps of the demo tour, which follow an on-call engineer through one incident.

use crate::demo::database::DemoDatabase;
use crate::demo::incident::{self, TourSubject};
use crate::error::Result;

pub(super) struct TourStep {
    pub explanation: &'static str,
    /// The command and its flags, separated by spaces.
    command: &'static str,
    /// The command gets this id. Someone may be using the demo in another terminal, so no step may
    /// rely on a default such as "the latest change".
    subject: Option<TourSubject>,
    /// The reason, if the step makes a change.
    reason: Option<&'static str>,
}

pub(super) const STEPS: &[TourStep] = &[
    TourStep {
        explanation: "You have been paged. See what needs attention.",
        command: "overview",
        subject: None,
        reason: None,
    },
    TourStep {
        explanation: "Two streams are stuck. Find out what blocks this one.",
        command: "stream blocked",
        subject: Some(TourSubject::ParkedStream),
        reason: None,
    },
    TourStep {
        explanation: "Finance has cancelled that invoice, so move it out of the way.",
        command: "promote",
        subject: Some(TourSubject::ParkedMessage),
        reason: Some("finance cancelled it"),
    },
    TourStep {
        explanation: "They meant another invoice. Every change is recorded, so undo it.",
        command: "undo",
        subject: Some(TourSubject::Promotion),
        reason: Some("wrong invoice"),
    },
    TourStep {
        explanation: "The broker is back. Replay the messages that died twice while it was down.",
        command: "replay --error-contains ServiceTimeout --max-incarnations 3 \
                  --allow-unknown-order --expect 300",
        subject: None,
        reason: Some("the broker is back"),
    },
];

impl TourStep {
    /// Builds the step's arguments. Its subject may be the result of the previous step.
    pub async fn fetch_args(&self, database: &DemoDatabase) -> Result<Vec<String>> {
        let words = ["--profile", "demo"].into_iter();
        let words = words.chain(self.command.split(' '));
        let mut args: Vec<String> = words.map(str::to_owned).collect();

        if let Some(subject) = self.subject {
            let id = incident::fetch_id(database, subject).await?;
            args.push(id.to_string());
        }
        if let Some(reason) = self.reason {
            args.extend(["--yes", "--reason", reason].map(str::to_owned));
        }
        Ok(args)
    }
}

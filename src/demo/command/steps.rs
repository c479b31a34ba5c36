//! The steps of the demo tour, which follow an on-call engineer through one incident.

use crate::demo::database::DemoDatabase;
use crate::demo::incident::{self, TourSubject};
use crate::error::Result;

pub(super) struct TourStep {
    pub explanation: &'static str,
    /// The command and its flags, separated by spaces.
    command: &'static str,
    /// The command gets this id, which differs in each demo.
    subject: Option<TourSubject>,
    consent: StepConsent,
}

/// How a step's change is confirmed.
#[derive(Clone, Copy)]
enum StepConsent {
    Unnecessary,
    /// With `--yes` and this reason.
    Given(&'static str),
    /// At the command's own prompt, or without a terminal with this reason and these flags.
    Asked {
        reason: &'static str,
        flags: &'static str,
    },
}

pub(super) const STEPS: &[TourStep] = &[
    TourStep {
        explanation: "You have been paged. See what needs attention.",
        command: "overview",
        subject: None,
        consent: StepConsent::Unnecessary,
    },
    TourStep {
        explanation: "The broker was down for hours. Group the dead letters by error.",
        command: "dlq groups --limit 3",
        subject: None,
        consent: StepConsent::Unnecessary,
    },
    TourStep {
        explanation: "The broker is back. Give a reason, and answer `o`, because a late payment can do harm.",
        command: "replay --group 60eb09a6",
        subject: None,
        consent: StepConsent::Asked {
            reason: "the broker is back",
            flags: "--max-items 400",
        },
    },
    TourStep {
        explanation: "Two streams are stuck too. Find out what blocks this one.",
        command: "stream blocked",
        subject: Some(TourSubject::ParkedStream),
        consent: StepConsent::Unnecessary,
    },
    TourStep {
        explanation: "A colleague parked it until finance decided. They have cancelled the invoice, so give it up.",
        command: "promote --give-up --include-postponed",
        subject: Some(TourSubject::ParkedMessage),
        consent: StepConsent::Given("finance cancelled it"),
    },
    TourStep {
        explanation: "Let the demo's service run the messages.",
        command: "demo work",
        subject: None,
        consent: StepConsent::Unnecessary,
    },
    TourStep {
        explanation: "Check that the stream is free.",
        command: "stream blocked",
        subject: Some(TourSubject::ParkedStream),
        consent: StepConsent::Unnecessary,
    },
];

impl TourStep {
    /// Builds the step's arguments.
    pub async fn fetch_args(
        &self,
        database: &DemoDatabase,
        can_prompt: bool,
    ) -> Result<Vec<String>> {
        let mut args: Vec<String> = self.command.split(' ').map(str::to_owned).collect();

        if let Some(subject) = self.subject {
            let id = incident::fetch_id(database, subject).await?;
            args.push(id.to_string());
        }

        let reason = match self.consent {
            StepConsent::Given(reason) => reason,
            StepConsent::Asked { reason, flags } if !can_prompt => {
                args.extend(flags.split(' ').map(str::to_owned));
                reason
            }
            StepConsent::Unnecessary | StepConsent::Asked { .. } => return Ok(args),
        };
        args.extend(["--yes", "--reason", reason].map(str::to_owned));
        Ok(args)
    }
}

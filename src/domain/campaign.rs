//! The service's canary campaigns (facts §1.11).
//!
//! After a deploy, the service retries a few of the dead letters that it holds for one error (the
//! *probes*). If these succeed, it releases the rest in waves.

use crate::base::instant::Instant;
use crate::domain::objection::Warning;
use crate::invocation::suggest::command;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CampaignVerdict {
    /// The probes are under way.
    Pending,
    Pass,
    Fail,
    /// Some probes succeeded and some failed.
    Mixed,
    /// A value that docs/development/facts.md does not list.
    Unknown(i32),
}

impl CampaignVerdict {
    pub const fn from_i32(number: i32) -> Self {
        match number {
            0 => Self::Pending,
            1 => Self::Pass,
            2 => Self::Fail,
            3 => Self::Mixed,
            number => Self::Unknown(number),
        }
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Pass => "pass",
            Self::Fail => "fail",
            Self::Mixed => "mixed",
            Self::Unknown(_) => "unknown",
        }
    }
}

/// A campaign for one error under one build of the service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Campaign {
    /// The build of the service.
    pub generation: String,
    pub started_at: Instant,
    /// How many dead letters the campaign retries as probes.
    pub probe_count: i32,
    /// Probes that were handled.
    pub succeeded_count: i32,
    /// Probes that were dead-lettered again.
    pub failed_count: i32,
    pub verdict: CampaignVerdict,
    pub verdict_at: Option<Instant>,
    /// The current wave of releases.
    pub wave: i32,
    pub wave_started_at: Option<Instant>,
}

/// Dead letters with one error, as the service's campaigns see them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HeldCohort {
    /// The service's fingerprint of the error.
    pub fingerprint: String,
    /// The campaign, or `None` if the service holds the dead letters without one.
    pub campaign: Option<Campaign>,
    /// How many dead letters are still held.
    pub held_count: i64,
    /// The most common error in a sample of the held dead letters.
    pub error: Option<String>,
}

impl HeldCohort {
    /// Whether the service is requeuing these dead letters, or is about to.
    pub fn is_running(&self) -> bool {
        match self.campaign.as_ref().map(|campaign| campaign.verdict) {
            Some(CampaignVerdict::Pending) => true,
            Some(CampaignVerdict::Pass) => self.held_count > 0,
            _ => false,
        }
    }

    /// Warns against a manual replay while the campaign may replay the same dead letter.
    pub fn replay_warning(&self, is_probe: bool) -> Option<Warning> {
        let campaign = self.campaign.as_ref()?;
        if !self.is_running() {
            return None;
        }

        let is_testing = is_probe && campaign.verdict == CampaignVerdict::Pending;
        let (one, many) = if is_testing {
            (
                "The service is using it to test whether this error is over, and a replay may \
                 skew the result.",
                "The service is using them to test whether their errors are over, and a replay \
                 may skew the result.",
            )
        } else {
            (
                "The service is retrying dead letters with this error, and may requeue it itself.",
                "The service is retrying dead letters with these errors, and may requeue them \
                 itself.",
            )
        };

        let see = format!("See {}.", command!("dlq campaigns"));
        let warning = Warning::new(format!("{one} {see}"), format!("{many} {see}"));
        Some(if is_testing { warning } else { warning.minor() })
    }

    /// Describes the campaign's state and its next step, in whole sentences.
    pub fn describe(&self) -> String {
        let Some(campaign) = &self.campaign else {
            return "A new version of the service will retry a few of them.".to_owned();
        };

        let next_step = match campaign.verdict {
            CampaignVerdict::Pending => "The service is still retrying the others.".to_owned(),
            CampaignVerdict::Unknown(number) => format!("Its verdict, {number}, is unknown."),
            _ if self.held_count == 0 => "None are still held.".to_owned(),
            CampaignVerdict::Pass => format!(
                "The service is releasing the rest, and is on wave {}.",
                campaign.wave
            ),
            CampaignVerdict::Fail | CampaignVerdict::Mixed => {
                "The rest stay held until an operator acts.".to_owned()
            }
        };
        format!(
            "{} of {} probes succeeded, and {} failed. {next_step}",
            campaign.succeeded_count, campaign.probe_count, campaign.failed_count
        )
    }
}

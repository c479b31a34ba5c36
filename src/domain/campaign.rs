//! The service's canary campaigns (facts §1.11): after a deploy it tries out a few of the dead letters that it holds for one
//! error, and releases the rest in waves when these succeed.

use super::printed::command;
use super::tools::instant::Instant;

/// What a campaign found out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CampaignVerdict {
    /// The probes are under way.
    Pending,
    /// They succeeded.
    Pass,
    /// They failed.
    Fail,
    /// Some did, some did not.
    Mixed,
    /// A number that is not in the facts.
    Unknown(i32),
}

impl CampaignVerdict {
    /// The verdict with this number.
    pub const fn from_i32(number: i32) -> Self {
        match number {
            0 => Self::Pending,
            1 => Self::Pass,
            2 => Self::Fail,
            3 => Self::Mixed,
            number => Self::Unknown(number),
        }
    }

    /// As a word.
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
    /// The build.
    pub generation: String,
    /// When it began.
    pub started_at: Instant,
    /// How many dead letters it tries out.
    pub probes: i32,
    /// Those that were handled.
    pub succeeded: i32,
    /// Those that died again.
    pub failed: i32,
    /// What it found out.
    pub verdict: CampaignVerdict,
    /// When.
    pub verdict_at: Option<Instant>,
    /// The wave of releases that it is in.
    pub wave: i32,
    /// Since when.
    pub wave_started_at: Option<Instant>,
}

/// Dead letters with one error, as the service's campaigns see them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cohort {
    /// The service's fingerprint of the error.
    pub fingerprint: String,
    /// The campaign; none where the service only holds them.
    pub campaign: Option<Campaign>,
    /// How many it still holds.
    pub held: i64,
    /// The error of one of them.
    pub error: Option<String>,
}

impl Cohort {
    /// Whether the service puts its dead letters back by itself now or soon.
    pub fn is_running(&self) -> bool {
        match self.campaign.as_ref().map(|campaign| campaign.verdict) {
            Some(CampaignVerdict::Pending) => true,
            Some(CampaignVerdict::Pass) => self.held > 0,
            _ => false,
        }
    }

    /// The warning before one of these dead letters is put back by hand while the service may do the same.
    pub fn warning(&self, probe: bool) -> Option<String> {
        let running = self.campaign.as_ref().filter(|_| self.is_running())?;
        let what = match (probe, running.verdict) {
            (true, CampaignVerdict::Pending) => {
                "it is one of the probes of a canary campaign that the service runs for this error, whose verdict the replay may falsify"
            }
            _ => {
                "the service runs a canary campaign for this error, and may put the same messages back by itself"
            }
        };
        Some(format!("{what}: {} shows it", command!("dlq campaigns")))
    }

    /// Where it stands, and what comes next.
    pub fn sentence(&self) -> String {
        let Self { campaign, held, .. } = self;
        let Some(campaign) = campaign else {
            return "held; the service tries some of them out when a new build starts".to_owned();
        };
        let Campaign { probes, succeeded, failed, wave, .. } = campaign;
        let counted = format!("{succeeded} of {probes} probes succeeded, {failed} failed");
        match campaign.verdict {
            CampaignVerdict::Pending => format!("trying some out: {counted} so far"),
            CampaignVerdict::Pass if *held > 0 => {
                format!("{counted}; the service releases the rest in waves, wave {wave} is under way")
            }
            CampaignVerdict::Pass => format!("{counted}; none is held any more"),
            CampaignVerdict::Fail | CampaignVerdict::Mixed if *held > 0 => {
                format!("{counted}; the rest stays held until somebody acts")
            }
            CampaignVerdict::Fail | CampaignVerdict::Mixed => format!("{counted}; none is held any more"),
            CampaignVerdict::Unknown(number) => format!("{counted}; its verdict {number} is not known"),
        }
    }
}

//! The options of a replay, which `dlq edit` shares.

use clap::Args;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::Value;

use crate::changes::verbs::guards::flags::{DispositionGuard, HandoverGuard, RerunGuard};
use crate::domain::tables::{SourceTable, WorkTable};
use crate::error::Result;
use crate::flags::at_least::at_least;
use crate::flags::recorded::{self, overrides};

/// After this many failures with the same signature in one generation, a replay skips a message.
pub const DEFAULT_MAX_INCARNATIONS: u32 = 2;

overrides! {
    // Flags that override objections to a replay.
    #[command(next_help_heading = "Replay")]
    pub struct ReplayOverrides {
        /// Give up older dead letters of the same message, from which the service could run it
        /// again
        supersede_older = "supersede-older",
        /// Resend outbox messages that were sent but never arrived (only by id)
        resend = "resend",
        ..disposition: DispositionGuard,
        ..handover: HandoverGuard,
    }
}

overrides! {
    #[command(next_help_heading = "Replay")]
    pub struct WavesFlag {
        /// Send all messages of a stream at once, even if the service then sorts them by id
        no_waves = "no-waves",
    }
}

#[derive(Args, Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[command(next_help_heading = "Replay")]
pub struct ReplayOptions {
    /// The filter's `--table`, which picks one dead letter if a message has dead letters from
    /// several tables.
    #[arg(skip)]
    pub table: Option<SourceTable>,
    // Includes transient failures that only the service has retried, however often. It is set only
    // without `--max-incarnations`, whose number is exact. It is recorded, because a plan from
    // before 0.11.0 may lack it although it has no such limit.
    #[arg(skip)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub includes_outage: bool,
    #[arg(skip)]
    #[serde(skip)]
    pub waves: WavesFlag,

    /// Skip messages that have failed this many times with the same error [default: 2, not
    /// counting the service's own retries of a transient error]
    #[arg(long, value_name = "N", value_parser = at_least(1_u32))]
    #[serde(serialize_with = "serialize_limit")]
    pub max_incarnations: Option<u32>,
    /// Requeue messages at the end of their streams instead of at their original positions
    #[arg(long)]
    #[serde(default)]
    pub at_tail: bool,
    /// Keep each message's priority instead of running it at background priority (250)
    #[arg(long)]
    #[serde(default)]
    pub restore_priority: bool,
    /// Reset the redelivery count to 0 so that the service doesn't treat the message as poison
    #[arg(long)]
    #[serde(default)]
    pub reset_observations: bool,
    // Must come last, because its help heading carries over to later fields.
    #[command(flatten)]
    #[serde(skip)]
    pub overrides: ReplayOverrides,
}

/// Records the default as a number too, so that a plan keeps its limit if the default changes.
fn serialize_limit<S: Serializer>(
    limit: &Option<u32>,
    serializer: S,
) -> std::result::Result<S::Ok, S::Error> {
    serializer.serialize_u32(limit.unwrap_or(DEFAULT_MAX_INCARNATIONS))
}

impl ReplayOptions {
    /// Applies the default that the service's own retries of a transient error don't count.
    pub fn including_outage(self) -> Self {
        Self {
            includes_outage: self.max_incarnations.is_none(),
            ..self
        }
    }

    /// Returns a message that was promoted in the same transaction. It has never left its place, and
    /// the `unpark` has judged whether it may run.
    pub fn for_trial() -> Self {
        Self {
            table: Some(WorkTable::Outbox.into()),
            waves: WavesFlag { no_waves: true },
            overrides: ReplayOverrides {
                handover: HandoverGuard {
                    rerun: RerunGuard {
                        again: true,
                        allow_lossy: true,
                        allow_unknown_order: true,
                        allow_out_of_order: true,
                        assume_broker_fixed: true,
                        include_closed_sagas: true,
                    },
                    ..HandoverGuard::default()
                },
                ..ReplayOverrides::default()
            },
            max_incarnations: Some(u32::MAX),
            restore_priority: true,
            ..Self::default()
        }
    }

    /// The number of failures with the same error at which a message is skipped.
    pub fn failure_limit(&self) -> usize {
        let limit = self.max_incarnations.unwrap_or(DEFAULT_MAX_INCARNATIONS);
        usize::try_from(limit).unwrap_or(usize::MAX)
    }

    /// Reads the options of a recorded plan. Fails if a value cannot be read. Unknown options are
    /// ignored.
    pub fn from_recorded(parameters: &Value) -> Result<Self> {
        Ok(Self {
            overrides: ReplayOverrides::from_recorded(parameters),
            waves: WavesFlag::from_recorded(parameters),
            ..recorded::parse_options(parameters)?
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_replay_without_a_limit_includes_an_outage() {
        for (max_incarnations, includes_outage) in [(None, true), (Some(2), false)] {
            let options = ReplayOptions {
                max_incarnations,
                ..ReplayOptions::default()
            };
            let recorded = json!(options.including_outage());

            assert_eq!(recorded["includes_outage"] == true, includes_outage);
            assert_eq!(recorded["max_incarnations"], 2);
        }
    }

    #[test]
    fn an_earlier_plan_of_a_script_still_skips_an_outage() {
        let options = ReplayOptions::from_recorded(&json!({"max_incarnations": 2})).unwrap();

        assert!(!options.includes_outage);
    }

    #[test]
    fn an_earlier_plan_includes_an_outage_despite_its_limit() {
        let recorded = json!({"includes_outage": true, "max_incarnations": 1});
        let options = ReplayOptions::from_recorded(&recorded).unwrap();

        assert!(options.includes_outage);
        assert_eq!(options.failure_limit(), 1);
    }
}

//! The speed and the stop conditions of a bulk change: rate, back-pressure, drift and canary.
//!
//! *Drift* is the share of items that can no longer be changed as planned. A *refailure* is a
//! message that fails again after the operation let it run.
//!
//! The conditions are recorded with the plan, so that they also apply to a resumed operation.

use std::time::Duration;

use clap::Args;
use serde_json::{Value, json};
use uuid::Uuid;

use super::flags::DEFAULT_CHUNK_SIZE;
use crate::base::time_input::parse_duration;
use crate::changes::consent::approver::BREAK_GLASS_HINT;
use crate::changes::warn_about_unused_flags;
use crate::domain::change::ChangeAction;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::invocation::suggest::command;
use crate::output::terminal::Console;
use crate::store::operator::bulk::OperationProgress;

/// In production, a larger replay needs `--canary` or `--no-canary`.
pub const MAX_REPLAY_WITHOUT_CANARY: u64 = 1_000;
pub const SUGGESTED_CANARY: u64 = 50;
/// The default of `--stop-on-refailure`, in per cent. It applies only with a canary.
const DEFAULT_REFAILURE_PERCENT: u32 = 10;

// Flags for the speed of a bulk change, and the conditions that stop it.
#[derive(Args, Clone, Debug, Default, PartialEq, Eq)]
#[command(next_help_heading = "Many items")]
pub struct PaceArgs {
    /// Maximum number of items to change per second
    #[arg(long, value_name = "N/s", value_parser = parse_rate)]
    rate: Option<u32>,
    /// Pause while more than N messages are waiting in a work table
    #[arg(long, value_name = "N", value_parser = at_least(1_u32))]
    max_waiting: Option<u32>,
    /// Stop if more than this percentage of the items changed after planning
    #[arg(long, value_name = "P%", value_parser = parse_percent)]
    max_drift: Option<u32>,
    /// Start with N messages from different streams and errors, and continue once they are
    /// processed or fail again
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=10_000))]
    canary: Option<u32>,
    /// Stop if the canary takes longer than this [default: 5m]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    canary_wait: Option<Duration>,
    /// Skip the canary, even in production
    #[arg(long, conflicts_with = "canary")]
    no_canary: bool,
    /// Stop if more than this percentage of the messages fail again [default: 10% with --canary]
    #[arg(long, value_name = "P%", value_parser = parse_percent)]
    stop_on_refailure: Option<u32>,
}

fn parse_rate(text: &str) -> Result<u32, String> {
    let number = text.strip_suffix("/s").unwrap_or(text);
    number
        .parse()
        .ok()
        .filter(|rate| *rate > 0)
        .ok_or_else(|| "expected a number of items per second, such as `200/s`".to_owned())
}

/// Parses a whole percentage, such as `10%`.
pub fn parse_percent(text: &str) -> Result<u32, String> {
    let number = text.strip_suffix('%').unwrap_or(text);
    number
        .parse()
        .ok()
        .filter(|percent| *percent <= 100)
        .ok_or_else(|| "expected a whole percentage from 0% to 100%".to_owned())
}

impl PaceArgs {
    /// Merges the flags over the recorded pace. A canary is a usage error for an action that runs
    /// no messages.
    pub fn resolve(&self, action: ChangeAction, recorded: &Value) -> Result<BulkPace> {
        let recorded = BulkPace::from_recorded(recorded);
        let canary = if self.no_canary {
            None
        } else {
            self.canary.or(recorded.canary)
        };
        let pace = BulkPace {
            rate: self.rate.or(recorded.rate),
            max_waiting: self.max_waiting.or(recorded.max_waiting),
            max_drift: self.max_drift.or(recorded.max_drift),
            canary,
            canary_wait: self.canary_wait.or(recorded.canary_wait),
            stop_on_refailure: self.stop_on_refailure.or(recorded.stop_on_refailure),
            starts_new_canary: self.canary.is_some() && !self.no_canary,
        };

        if (pace.canary.is_some() || pace.stop_on_refailure.is_some()) && !action.runs_messages() {
            return Err(Error::usage(format!(
                "'{}' doesn't run any messages, so a canary has nothing to test",
                action.name()
            )));
        }

        Ok(pace)
    }

    /// Whether a limit is below `count`, so that these items must not be changed in one
    /// transaction.
    pub fn has_limit_below(&self, count: usize) -> bool {
        [self.canary, self.rate, self.max_waiting]
            .into_iter()
            .flatten()
            .any(|limit| (limit as usize) < count)
    }

    /// The given flags that act only between two transactions.
    pub fn chunk_only_flags(&self) -> impl Iterator<Item = &'static str> {
        let flags = [
            ("--max-waiting", self.max_waiting.is_some()),
            ("--max-drift", self.max_drift.is_some()),
            ("--canary", self.canary.is_some()),
            ("--canary-wait", self.canary_wait.is_some()),
            ("--stop-on-refailure", self.stop_on_refailure.is_some()),
        ];

        flags
            .into_iter()
            .filter_map(|(flag, is_set)| is_set.then_some(flag))
    }

    /// Requires `--canary` or `--no-canary` for a large replay, so that production is not flooded
    /// by mistake.
    pub fn require_canary_choice(
        &self,
        action: ChangeAction,
        pace: &BulkPace,
        count: u64,
    ) -> Result<()> {
        let is_large_replay = action == ChangeAction::Replay && count > MAX_REPLAY_WITHOUT_CANARY;
        if !is_large_replay || pace.canary.is_some() || self.canary.is_some() || self.no_canary {
            return Ok(());
        }

        Err(Error::usage(format!(
            "in production, a replay of more than {MAX_REPLAY_WITHOUT_CANARY} messages needs a \
             canary"
        ))
        .hint(format!(
            "use `--canary {SUGGESTED_CANARY}`, or `--no-canary` to skip it"
        )))
    }
}

/// The effective limits of a bulk change, from its flags and its recorded plan.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BulkPace {
    pub(super) rate: Option<u32>,
    pub(super) max_waiting: Option<u32>,
    pub(super) max_drift: Option<u32>,
    pub(in crate::changes) canary: Option<u32>,
    pub(super) canary_wait: Option<Duration>,
    pub(super) stop_on_refailure: Option<u32>,
    /// Whether this run was given `--canary`, in which case earlier progress does not count.
    pub(super) starts_new_canary: bool,
}

impl BulkPace {
    /// Whether back-pressure is on. Chunks must then stay small, so that little is added between
    /// two checks.
    pub fn has_back_pressure(&self) -> bool {
        self.max_waiting.is_some()
    }

    pub fn warn_about_unused_flags(&self, console: &mut Console) {
        if self.canary.is_none() && self.canary_wait.is_some() {
            warn_about_unused_flags(console, ["--canary-wait"], "without --canary");
        }
    }

    pub fn parameters(&self) -> Value {
        json!({
            "rate": self.rate,
            "max_waiting": self.max_waiting,
            "max_drift": self.max_drift,
            "canary": self.canary,
            "canary_wait": self.canary_wait.map(|wait| wait.as_secs()),
            "stop_on_refailure": self.stop_on_refailure,
        })
    }

    pub(super) fn from_recorded(parameters: &Value) -> Self {
        let number = |name: &str| {
            parameters["pace"][name]
                .as_u64()
                .and_then(|number| u32::try_from(number).ok())
        };

        Self {
            rate: number("rate"),
            max_waiting: number("max_waiting"),
            max_drift: number("max_drift"),
            canary: number("canary"),
            canary_wait: number("canary_wait").map(|seconds| Duration::from_secs(seconds.into())),
            stop_on_refailure: number("stop_on_refailure"),
            starts_new_canary: false,
        }
    }

    /// Refuses to begin if more of the previewed items than `--max-drift` allows have changed.
    pub fn check_drift_since_preview(
        &self,
        changed_count: u64,
        previewed_count: u64,
    ) -> Result<()> {
        match self.max_drift {
            Some(percent) if changed_count * 100 > previewed_count * u64::from(percent) => {
                Err(Error::conflict(format!(
                    "{changed_count} of the {previewed_count} previewed items have changed, \
                     which is more than {percent}% (--max-drift); nothing was changed"
                ))
                .hint("run the command again to see what matches now"))
            }
            _ => Ok(()),
        }
    }

    /// Refuses to begin a stored plan if its `refused_count` exceeds the preview by more than
    /// `--max-drift` allows.
    pub fn check_drift_since_plan(
        &self,
        id: Uuid,
        plan: &OperationProgress,
        refused_count: u64,
    ) -> Result<()> {
        let Some(percent) = self.max_drift else {
            return Ok(());
        };

        let matched = plan.tally().matched();
        let expected = plan.expected_refusals();
        if refused_count as f64 <= expected + matched as f64 * f64::from(percent) / 100.0 {
            return Ok(());
        }

        Err(Error::conflict(format!(
            "{refused_count} of {matched} items can't be changed (the plan expected \
             {expected:.0}), so more than {percent}% changed after planning (--max-drift); \
             nothing was changed"
        ))
        .hint(format!(
            "run {} and make a new plan, or raise `--max-drift` unless an approval covers it",
            command!("operation cancel {id}")
        )))
    }

    /// Whether the plan has to be checked, as a baseline for drift.
    pub fn measures_drift(&self) -> bool {
        self.max_drift.is_some()
    }

    /// Fails with declined (exit code 5) if this pace or chunk size is less careful than the one in
    /// the `approved` parameters.
    pub fn require_as_careful_as(&self, approved: &Value, chunk_size: Option<u32>) -> Result<()> {
        let Some(limit) = self.find_weakened(&Self::from_recorded(approved), chunk_size) else {
            return Ok(());
        };

        let message = format!(
            "the plan was approved with {limit}, and these flags would relax that limit; nothing \
             was changed"
        );
        Err(Error::new(ExitStatus::Declined, message)
            .hint("apply it without them, or make a new plan with them and have that approved")
            .hint(BREAK_GLASS_HINT))
    }

    /// Names the first limit of `approved` that this pace exceeds or lacks.
    fn find_weakened(&self, approved: &Self, chunk_size: Option<u32>) -> Option<String> {
        // A smaller canary proves less, and a larger one risks more.
        if let Some(size) = approved.canary
            && self.canary != Some(size)
        {
            return Some(format!("--canary {size}"));
        }

        // The backlog is checked only between two chunks.
        if let Some(max_waiting) = approved.max_waiting
            && chunk_size.is_some_and(|size| size > DEFAULT_CHUNK_SIZE)
        {
            return Some(format!("--max-waiting {max_waiting}"));
        }

        let limits = [
            ("--rate", "/s", approved.rate, self.rate),
            ("--max-waiting", "", approved.max_waiting, self.max_waiting),
            ("--max-drift", "%", approved.max_drift, self.max_drift),
            (
                "--stop-on-refailure",
                "%",
                approved.max_refailure_percent(),
                self.max_refailure_percent(),
            ),
        ];
        limits
            .into_iter()
            .find_map(|(flag, unit, approved, actual)| {
                let approved = approved?;
                let is_weaker = actual.is_none_or(|actual| actual > approved);
                is_weaker.then(|| format!("{flag} {approved}{unit}"))
            })
    }

    pub(super) fn max_refailure_percent(&self) -> Option<u32> {
        let default = self.canary.map(|_| DEFAULT_REFAILURE_PERCENT);
        self.stop_on_refailure.or(default)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_override_the_recorded_pace() {
        let flags = PaceArgs {
            rate: Some(200),
            canary: Some(50),
            canary_wait: Some(Duration::from_secs(90)),
            stop_on_refailure: Some(0),
            ..PaceArgs::default()
        };
        let planned = flags.resolve(ChangeAction::Replay, &Value::Null).unwrap();
        let recorded = json!({"pace": planned.parameters()});
        let planned = BulkPace {
            starts_new_canary: false,
            ..planned
        };
        assert_eq!(
            PaceArgs::default()
                .resolve(ChangeAction::Replay, &recorded)
                .unwrap(),
            planned
        );

        let faster = PaceArgs {
            rate: Some(900),
            ..PaceArgs::default()
        };
        assert_eq!(
            faster.resolve(ChangeAction::Replay, &recorded).unwrap(),
            BulkPace {
                rate: Some(900),
                ..planned
            }
        );

        let without_canary = PaceArgs {
            no_canary: true,
            ..PaceArgs::default()
        };
        assert_eq!(
            without_canary
                .resolve(ChangeAction::Replay, &recorded)
                .unwrap()
                .canary,
            None
        );
        assert!(flags.resolve(ChangeAction::Hold, &Value::Null).is_err());
    }

    #[test]
    fn an_approved_pace_may_only_become_more_careful() {
        let approved = json!({"pace": {"rate": 100, "max_waiting": 50, "canary": 5}});
        let weakened = |flags: PaceArgs, chunk_size| {
            let pace = flags.resolve(ChangeAction::Replay, &approved).unwrap();
            pace.find_weakened(&BulkPace::from_recorded(&approved), chunk_size)
        };
        let with = |change: fn(&mut PaceArgs)| {
            let mut flags = PaceArgs::default();
            change(&mut flags);
            weakened(flags, None)
        };

        assert_eq!(with(|_| ()), None);
        assert_eq!(with(|flags| flags.rate = Some(10)), None);
        assert_eq!(with(|flags| flags.max_drift = Some(90)), None);
        assert_eq!(with(|flags| flags.canary = Some(5)), None);

        assert_eq!(with(|flags| flags.no_canary = true).unwrap(), "--canary 5");
        assert_eq!(
            with(|flags| flags.canary = Some(900)).unwrap(),
            "--canary 5"
        );
        assert_eq!(
            with(|flags| flags.rate = Some(101)).unwrap(),
            "--rate 100/s"
        );
        assert_eq!(
            with(|flags| flags.stop_on_refailure = Some(11)).unwrap(),
            "--stop-on-refailure 10%"
        );
        assert_eq!(
            weakened(PaceArgs::default(), Some(10_000)).unwrap(),
            "--max-waiting 50"
        );
    }

    #[test]
    fn percentages_and_rates_parse_with_or_without_a_unit() {
        assert_eq!(parse_percent("5%"), Ok(5));
        assert_eq!(parse_percent("0"), Ok(0));
        assert_eq!(parse_rate("200/s"), Ok(200));
        assert_eq!(parse_rate("7"), Ok(7));

        assert!(parse_percent("101%").is_err());
        assert!(parse_percent("-1").is_err());
        assert!(parse_rate("0").is_err());
    }
}

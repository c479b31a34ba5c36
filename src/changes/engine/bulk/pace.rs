//! The speed and the stop conditions of a bulk change: rate, back-pressure, drift and canary.
//!
//! *Drift* is the share of items that can no longer be changed as planned. A *refailure* is a
//! message that fails again after the operation let it run.
//!
//! The conditions are recorded with the plan, so that they also apply to a resumed operation.

use std::time::{Duration, Instant};

use clap::Args;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::time_input::parse_duration;
use crate::changes::warn_about_unused_flags;
use crate::domain::change::{ChangeAction, ItemTally};
use crate::domain::outcome::FateEvidence;
use crate::domain::recovery_policy::longest_wait;
use crate::error::{Error, Result};
use crate::flags::at_least::at_least;
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::bulk::{self, OperationProgress};
use crate::store::operator::outcomes;

/// In production, a larger replay needs `--canary` or `--no-canary`.
const MAX_REPLAY_WITHOUT_CANARY: u64 = 1_000;
/// The default of `--canary-wait`.
const DEFAULT_CANARY_WAIT: Duration = Duration::from_secs(300);
/// The default of `--stop-on-refailure`, in per cent. It applies only with a canary.
const DEFAULT_REFAILURE_PERCENT: u32 = 10;
/// The polling interval while the operation waits.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How often a running operation checks for messages that failed again.
const REFAILURE_CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// The smallest sample for which a failure rate is meaningful.
const MIN_SAMPLE_SIZE: usize = 20;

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

/// Whether the action lets messages run, so that there are outcomes to watch.
pub fn runs_messages(action: ChangeAction) -> bool {
    matches!(
        action,
        ChangeAction::Replay | ChangeAction::Retry | ChangeAction::Unpark | ChangeAction::Release
    )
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

        if (pace.canary.is_some() || pace.stop_on_refailure.is_some()) && !runs_messages(action) {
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
        .hint("use `--canary 50`, or `--no-canary` to skip it"))
    }
}

/// The effective limits of a bulk change, from its flags and its recorded plan.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BulkPace {
    rate: Option<u32>,
    max_waiting: Option<u32>,
    max_drift: Option<u32>,
    pub(in crate::changes) canary: Option<u32>,
    canary_wait: Option<Duration>,
    stop_on_refailure: Option<u32>,
    /// Whether this run was given `--canary`, in which case earlier progress does not count.
    starts_new_canary: bool,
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

    fn from_recorded(parameters: &Value) -> Self {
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

    /// Whether the plan has to be judged, as a baseline for drift.
    pub fn measures_drift(&self) -> bool {
        self.max_drift.is_some()
    }

    fn max_refailure_percent(&self) -> Option<u32> {
        let default = self.canary.map(|_| DEFAULT_REFAILURE_PERCENT);
        self.stop_on_refailure.or(default)
    }
}

/// Why an operation stopped early.
pub struct EarlyStop {
    pub reason: String,
    /// Whether resuming starts with another canary.
    pub at_canary: bool,
}

impl EarlyStop {
    fn new(why: String) -> Self {
        Self {
            reason: why,
            at_canary: false,
        }
    }
}

enum CanaryStatus {
    /// The canary has items left, which must go first.
    Running,
    Passed,
    Failed(EarlyStop),
}

/// The limits of the next chunk.
pub struct ChunkLimits {
    /// The maximum number of items.
    pub size: u32,
    /// The exclusive upper bound of the items' ordinals.
    pub below: Option<i32>,
}

#[derive(Clone, Copy, Default)]
struct RefailureCounts {
    /// How many messages failed again.
    refailed: usize,
    /// How many messages are no longer waiting.
    settled: usize,
}

/// The wait for the outcome of a canary.
struct CanaryWait {
    timeout: Duration,
    started_at: Option<Instant>,
}

/// Enforces the limits and stop conditions during one run of an operation.
pub struct Pacer {
    pace: BulkPace,
    spec: OperationSpec,
    operation: Uuid,
    started_at: Instant,
    /// How many items this run has processed.
    processed_count: u64,
    /// When the interval until the next check for failures began.
    checked_at: Instant,
    /// Whether the canary has passed, as far as this run knows.
    canary_passed: bool,
    /// The current canary is below this ordinal.
    ///
    /// Canaries that failed before this run have higher ordinals. The operator has presumably fixed
    /// something since, and only fresh messages can prove that.
    canary_below: i32,
    /// Whether a new canary runs although the operation has already got past an earlier one.
    repeats_canary: bool,
    /// The counts when this run began. They do not count towards its failure rate.
    baseline: Option<RefailureCounts>,
    /// How many items were skipped or failed before this run. They do not count as drift, because
    /// the operator who resumes has seen them.
    not_done_before: Option<u64>,
    /// Whether a runner resumed the operation automatically, so that no operator has seen the
    /// earlier failures.
    is_takeover: bool,
    is_paused: bool,
    /// The latest count of messages that failed again.
    pub refailed_count: Option<usize>,
}

impl Pacer {
    pub fn new(pace: BulkPace, spec: &OperationSpec, is_takeover: bool) -> Self {
        let now = Instant::now();
        Self {
            pace,
            spec: spec.clone(),
            operation: spec.operation_id,
            started_at: now,
            processed_count: 0,
            checked_at: now,
            canary_passed: pace.canary.is_none(),
            canary_below: 0,
            repeats_canary: false,
            baseline: None,
            not_done_before: is_takeover.then_some(0),
            is_takeover,
            is_paused: false,
            refailed_count: None,
        }
    }

    /// Waits until the next chunk may begin and returns its limits, or the reason to stop instead.
    pub async fn wait_for_next_chunk(
        &mut self,
        context: &mut Context<'_>,
        chunk_size: u32,
        tally: ItemTally,
    ) -> Result<Result<ChunkLimits, EarlyStop>> {
        if let Some(stop) = self.check_drift(context, tally).await? {
            return Ok(Err(stop));
        }

        // The items of a canary have negative ordinals.
        let below = match self.run_canary(context).await? {
            CanaryStatus::Running => Some(0),
            CanaryStatus::Passed => None,
            CanaryStatus::Failed(stop) => {
                return Ok(Err(EarlyStop {
                    at_canary: true,
                    ..stop
                }));
            }
        };

        if let Some(stop) = self.check_refailures(context).await? {
            return Ok(Err(stop));
        }
        self.wait_for_backlog(context).await?;

        let Some(rate) = self.pace.rate else {
            return Ok(Ok(ChunkLimits {
                size: chunk_size,
                below,
            }));
        };
        let due_after = Duration::from_secs_f64(self.processed_count as f64 / f64::from(rate));
        tokio::time::sleep(due_after.saturating_sub(self.started_at.elapsed())).await;
        Ok(Ok(ChunkLimits {
            size: chunk_size.min(rate),
            below,
        }))
    }

    pub fn advance(&mut self, item_count: u64) {
        self.processed_count += item_count;
    }

    /// Stops if the refused items exceed the plan's prediction by more than `--max-drift`.
    async fn check_drift(
        &mut self,
        context: &mut Context<'_>,
        tally: ItemTally,
    ) -> Result<Option<EarlyStop>> {
        let Some(max_percent) = self.pace.max_drift else {
            return Ok(None);
        };

        let operation = context
            .store
            .read_without_service(async |tx| bulk::fetch_operation(tx, self.operation).await)
            .await?;
        let expected = operation
            .as_ref()
            .map_or(0.0, OperationProgress::expected_refusals);
        let matched = tally.matched();
        let allowed = expected + matched as f64 * f64::from(max_percent) / 100.0;

        let not_done_in_total = tally.skipped + tally.failed;
        let not_done = not_done_in_total - *self.not_done_before.get_or_insert(not_done_in_total);
        if not_done as f64 > allowed {
            return Ok(Some(EarlyStop::new(format!(
                "{not_done} of {matched} items could not be changed (the plan expected \
                 {expected:.0}); more than {max_percent}% changed after planning (--max-drift)"
            ))));
        }
        Ok(None)
    }

    /// Lets the canary go first, and waits for its outcome.
    async fn run_canary(&mut self, context: &mut Context<'_>) -> Result<CanaryStatus> {
        let mut wait = CanaryWait {
            timeout: self.pace.canary_wait.unwrap_or(DEFAULT_CANARY_WAIT),
            started_at: None,
        };

        while !self.canary_passed {
            let canary = context
                .store
                .read_without_service(async |tx| {
                    bulk::fetch_canary_progress(tx, self.operation, self.canary_below).await
                })
                .await?;

            if self.pace.starts_new_canary {
                self.pace.starts_new_canary = false;
                // After a takeover, the latest canary may be this run's own, so it still has to be
                // judged.
                self.canary_below = if self.is_takeover { 0 } else { canary.first };
                self.repeats_canary = canary.passed;
            } else if canary.passed && !self.repeats_canary {
                self.canary_passed = true;
            } else if canary.left_to_do > 0 || self.top_up_canary(context, canary.done).await? {
                return Ok(CanaryStatus::Running);
            } else if let Some(stop) = self.judge_canary(context, canary.done, &mut wait).await? {
                return Ok(CanaryStatus::Failed(stop));
            }
        }
        Ok(CanaryStatus::Passed)
    }

    /// Adds items to a canary that is below its size, and returns whether any were added. Skipped
    /// items prove nothing, so others take their place.
    async fn top_up_canary(&self, context: &mut Context<'_>, done_count: i64) -> Result<bool> {
        let wanted = self.pace.canary.unwrap_or_default();
        match u32::try_from(i64::from(wanted).saturating_sub(done_count)) {
            Ok(0) | Err(_) => Ok(false),
            Ok(missing) => Ok(context.store.choose_canary(&self.spec, missing).await? > 0),
        }
    }

    /// Polls the outcomes of the canary's `size` messages once. Then it passes the canary, stops
    /// the operation, moves on to another canary, or sleeps until the next poll.
    async fn judge_canary(
        &mut self,
        context: &mut Context<'_>,
        size: i64,
        wait: &mut CanaryWait,
    ) -> Result<Option<EarlyStop>> {
        let below = Some(self.canary_below);
        let messages = context
            .store
            .read(async |tx| outcomes::fetch_item_fates(tx, self.operation, below).await)
            .await?;
        let total = messages.len();
        let refailed = messages
            .iter()
            .filter(|message| message.fate.failed_again())
            .count();
        let waiting = messages
            .iter()
            .filter(|message| message.fate.is_pending())
            .count();
        self.refailed_count = Some(refailed);

        // Unlike the periodic check, a canary is judged however small it is.
        let min_sample = 1;
        if let Some(stop) = self.check_refailure_rate(refailed, total, min_sample) {
            let failed_before_resume = self.processed_count == 0 && !self.is_takeover;
            if failed_before_resume && let Some(first) = messages.first() {
                self.canary_below = first.ordinal;
                context.console.note(&format!(
                    "canary: {refailed} of {total} messages failed again last time; starting with \
                     different ones"
                ));
                return Ok(None);
            }
            return Ok(Some(stop));
        }

        // Messages that were handed to the service run only when it gets to them.
        let handed_over = messages
            .iter()
            .filter(|message| {
                message.fate.is_pending() && message.evidence == Some(FateEvidence::DeadLetter)
            })
            .count() as u64;
        if handed_over > 0 && self.pace.canary_wait.is_none() {
            wait.timeout = wait
                .timeout
                .max(longest_wait(handed_over) + DEFAULT_CANARY_WAIT);
        }

        let timeout = humantime::format_duration(wait.timeout);
        let started_at = *wait.started_at.get_or_insert_with(|| {
            context.console.note(&format!(
                "canary: running {size} first; the rest follow once the canary is processed or \
                 fails again (timeout: {timeout})"
            ));
            Instant::now()
        });

        if waiting == 0 {
            context.console.note(&format!(
                "canary: {refailed} of {total} messages failed again; continuing with the rest"
            ));
            self.canary_passed = true;
        } else if started_at.elapsed() >= wait.timeout {
            let why = format!("{waiting} of {total} canary messages still waiting after {timeout}");
            return Ok(Some(EarlyStop::new(why)));
        } else {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(None)
    }

    /// Periodically checks whether too many messages failed again.
    async fn check_refailures(&mut self, context: &mut Context<'_>) -> Result<Option<EarlyStop>> {
        let checked_recently =
            self.baseline.is_some() && self.checked_at.elapsed() < REFAILURE_CHECK_INTERVAL;
        if self.pace.max_refailure_percent().is_none() || checked_recently {
            return Ok(None);
        }

        let started_at = Instant::now();
        let messages = context
            .store
            .read(async |tx| outcomes::fetch_item_fates(tx, self.operation, None).await)
            .await?;
        // The slower the check, the less often it runs.
        self.checked_at = Instant::now() + started_at.elapsed() * 4;

        let refailed = messages
            .iter()
            .filter(|message| message.fate.failed_again())
            .count();
        let settled = messages
            .iter()
            .filter(|message| !message.fate.is_pending())
            .count();
        self.refailed_count = Some(refailed);

        let initial = if self.is_takeover {
            RefailureCounts::default()
        } else {
            RefailureCounts { refailed, settled }
        };
        let baseline = *self.baseline.get_or_insert(initial);
        Ok(self.check_refailure_rate(
            refailed.saturating_sub(baseline.refailed),
            settled.saturating_sub(baseline.settled),
            MIN_SAMPLE_SIZE,
        ))
    }

    fn check_refailure_rate(
        &self,
        refailed: usize,
        total: usize,
        min_sample: usize,
    ) -> Option<EarlyStop> {
        let max_percent = self.pace.max_refailure_percent()? as usize;
        if total < min_sample || refailed * 100 <= total * max_percent {
            return None;
        }
        Some(EarlyStop::new(format!(
            "{refailed} of {total} messages failed again, which exceeds {max_percent}% \
             (--stop-on-refailure)"
        )))
    }

    /// Pauses while the backlog exceeds `--max-waiting`.
    async fn wait_for_backlog(&mut self, context: &mut Context<'_>) -> Result<()> {
        let Some(max_waiting) = self.pace.max_waiting.map(i64::from) else {
            return Ok(());
        };

        loop {
            let waiting = context
                .store
                .read(async |tx| bulk::count_backlog(tx, max_waiting + 1).await)
                .await?;
            if waiting <= max_waiting {
                self.is_paused = false;
                return Ok(());
            }

            if !self.is_paused {
                self.is_paused = true;
                context.console.note(&format!(
                    "paused: the service has more than {max_waiting} messages waiting"
                ));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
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

//! Enforces an operation's [pace](super::pace) between its chunks.

mod canary;
mod pause;

use std::time::{Duration, Instant};

use uuid::Uuid;

use self::canary::CanaryStatus;
use self::pause::{Pause, PauseEnd};
use super::pace::BulkPace;
use crate::changes::engine::sequel::Sequel;
use crate::domain::change::ItemTally;
use crate::domain::operation::OperationWait;
use crate::domain::outcome::Progress;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::bulk::{self, OperationProgress};
use crate::store::operator::outcomes;

/// How often a running operation checks for messages that failed again.
const REFAILURE_CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// The smallest sample for which a failure rate is meaningful.
const MIN_SAMPLE_SIZE: usize = 20;

/// Why an operation stopped early.
pub struct EarlyStop {
    pub reason: String,
    pub resumption: Resumption,
}

/// What resuming an operation does first.
#[derive(Clone, Copy)]
pub enum Resumption {
    NextChunk,
    NewCanary,
    SameCanary,
}

impl EarlyStop {
    fn new(why: String) -> Self {
        Self {
            reason: why,
            resumption: Resumption::NextChunk,
        }
    }
}

/// What an operation does next.
pub enum PacerStep {
    Chunk(ChunkLimits),
    Stop(EarlyStop),
    /// Somebody has cancelled or finished the operation.
    Ended,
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
    /// How many messages are no longer waiting for their first attempt.
    settled: usize,
}

/// Enforces the limits and stop conditions during one run of an operation.
pub struct Pacer<'w> {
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
    /// Whether the operation was resumed automatically, so that no operator has seen the earlier
    /// failures.
    is_continuation: bool,
    pause: Pause<'w>,
    /// The latest count of messages that failed again.
    pub refailed_count: Option<usize>,
}

impl<'w> Pacer<'w> {
    pub fn new(
        pace: BulkPace,
        spec: &OperationSpec,
        is_continuation: bool,
        sequel: &'w mut dyn Sequel,
    ) -> Self {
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
            not_done_before: is_continuation.then_some(0),
            is_continuation,
            pause: Pause::new(spec.operation_id, sequel),
            refailed_count: None,
        }
    }

    /// Waits until the next chunk may begin, or there is a reason to stop instead.
    pub async fn wait_for_next_chunk(
        &mut self,
        context: &mut Context<'_>,
        chunk_size: u32,
        tally: ItemTally,
    ) -> Result<PacerStep> {
        self.pause.sequel.keep_going(context).await;
        let step = self.find_next_step(context, chunk_size, tally).await?;
        self.pause.end(context).await?;
        if context.store.progress().is_stop_postponed() {
            return Ok(PacerStep::Stop(EarlyStop::new(
                "the command was interrupted or has timed out".to_owned(),
            )));
        }
        Ok(step)
    }

    async fn find_next_step(
        &mut self,
        context: &mut Context<'_>,
        chunk_size: u32,
        tally: ItemTally,
    ) -> Result<PacerStep> {
        if let Some(stop) = self.check_drift(context, tally).await? {
            return Ok(PacerStep::Stop(stop));
        }

        // The items of a canary have negative ordinals.
        let below = match self.run_canary(context).await? {
            CanaryStatus::Running => Some(0),
            CanaryStatus::Passed => None,
            CanaryStatus::Failed(stop) => return Ok(PacerStep::Stop(stop)),
            CanaryStatus::OperationEnded => return Ok(PacerStep::Ended),
        };

        let is_check_due =
            self.baseline.is_none() || self.checked_at.elapsed() >= REFAILURE_CHECK_INTERVAL;
        if is_check_due && let Some(stop) = self.check_refailures(context).await? {
            return Ok(PacerStep::Stop(stop));
        }
        if self.wait_for_backlog(context).await? == PauseEnd::OperationEnded {
            return Ok(PacerStep::Ended);
        }

        let mut size = chunk_size;
        if let Some(rate) = self.pace.rate {
            let due_after = Duration::from_secs_f64(self.processed_count as f64 / f64::from(rate));
            tokio::time::sleep(due_after.saturating_sub(self.started_at.elapsed())).await;
            size = size.min(rate);
        }
        Ok(PacerStep::Chunk(ChunkLimits { size, below }))
    }

    pub fn advance(&mut self, item_count: u64) {
        self.processed_count += item_count;
    }

    /// Stops if the refused items exceed the plan's preview by more than `--max-drift`.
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

    /// Warns if too many messages have failed again by the end, because a short run finishes
    /// between two checks. The change is complete, so an error in reading them must not fail it.
    pub async fn warn_about_refailures(&mut self, context: &mut Context<'_>) {
        if let Ok(Some(stop)) = self.check_refailures(context).await {
            context
                .console
                .warn(&format!("{}, but it was too late to stop", stop.reason));
        }
    }

    /// Checks whether too many messages failed again.
    async fn check_refailures(&mut self, context: &mut Context<'_>) -> Result<Option<EarlyStop>> {
        if self.pace.max_refailure_percent().is_none() {
            return Ok(None);
        }

        let started_at = Instant::now();
        let messages = context
            .store
            .read(async |tx| outcomes::fetch_outcomes(tx, self.operation, None).await)
            .await?;
        // The slower the check, the less often it runs.
        self.checked_at = Instant::now() + started_at.elapsed() * 4;

        let refailed = messages
            .iter()
            .filter(|message| message.outcome.has_failed_again())
            .count();
        let settled = messages
            .iter()
            .filter(|message| message.outcome.progress() != Progress::Waiting)
            .count();
        self.refailed_count = Some(refailed);

        let initial = if self.is_continuation {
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
    async fn wait_for_backlog(&mut self, context: &mut Context<'_>) -> Result<PauseEnd> {
        let Some(max_waiting) = self.pace.max_waiting.map(i64::from) else {
            return Ok(PauseEnd::Elapsed);
        };

        loop {
            let waiting = context
                .store
                .read(async |tx| bulk::count_backlog(tx, max_waiting + 1).await)
                .await?;
            if waiting <= max_waiting {
                return Ok(PauseEnd::Elapsed);
            }

            if !self.pause.is_waiting_for(OperationWait::Backlog) {
                context.console.note(&format!(
                    "paused: the service has more than {max_waiting} messages waiting"
                ));
            }
            let end = self.pause.wait(context, OperationWait::Backlog).await?;
            if end == PauseEnd::OperationEnded {
                return Ok(end);
            }
        }
    }
}

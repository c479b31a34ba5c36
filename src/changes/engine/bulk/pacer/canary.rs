//! Lets a few messages go first, and waits for the service to process them.

use std::time::{Duration, Instant};

use super::pause::PauseEnd;
use super::{EarlyStop, Pacer, Resumption};
use crate::base::sentences::as_clause;
use crate::domain::operation::OperationWait;
use crate::domain::outcome::{MessageOutcome, Outcome, OutcomeLabel, Place};
use crate::domain::recovery_policy::longest_wait;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::operator::{bulk, outcomes};

/// The default of `--canary-wait`.
const DEFAULT_CANARY_WAIT: Duration = Duration::from_secs(300);

const BLIND_SPOT: &str =
    "canary: whizbang can't see whether messages arrive or their receptors succeed";

pub(super) enum CanaryStatus {
    /// The canary has items left, which must go first.
    Running,
    Passed,
    Failed(EarlyStop),
    /// The operation was cancelled during the wait.
    OperationEnded,
}

/// The wait for the outcome of a canary.
struct CanaryWait {
    timeout: Duration,
    started_at: Option<Instant>,
}

impl Pacer<'_> {
    /// Lets the canary go first, and waits for its outcome.
    pub(super) async fn run_canary(&mut self, context: &mut Context<'_>) -> Result<CanaryStatus> {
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
                // After an automatic resume, the latest canary may be this run's own, so it still has to be
                // judged.
                self.canary_below = if self.is_continuation {
                    0
                } else {
                    canary.first
                };
                self.repeats_canary = canary.passed;
            } else if canary.passed && !self.repeats_canary {
                self.canary_passed = true;
            } else if canary.left_to_do > 0 || self.top_up_canary(context, canary.done).await? {
                return Ok(CanaryStatus::Running);
            } else if let Some(status) = self.judge_canary(context, &canary, &mut wait).await? {
                return Ok(status);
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

    /// Polls the outcomes of the canary's messages once. Then it passes the canary, stops
    /// the operation, moves on to another canary, or sleeps until the next poll.
    async fn judge_canary(
        &mut self,
        context: &mut Context<'_>,
        canary: &bulk::CanaryProgress,
        wait: &mut CanaryWait,
    ) -> Result<Option<CanaryStatus>> {
        let below = Some(self.canary_below);
        let mut messages = context
            .store
            .read(async |tx| outcomes::fetch_outcomes(tx, self.operation, below).await)
            .await?;
        messages.retain(|message| !canary.scheduled.contains(&message.ordinal));

        let total = messages.len();
        let outcomes = || messages.iter().map(|message| message.outcome);
        let refailed = outcomes().filter(|it| it.has_failed_again()).count();
        let pending = || outcomes().filter(|it| it.is_pending());
        let waiting = pending().count();
        self.refailed_count = Some(refailed);

        // Unlike the periodic check, a canary is judged however small it is.
        let min_sample = 1;
        let too_many_failures = self.check_refailure_rate(refailed, total, min_sample);
        if let Some(stop) = too_many_failures.or_else(|| find_inconclusive(&messages)) {
            let failed_before_resume = self.processed_count == 0 && !self.is_continuation;
            if failed_before_resume && let Some(first) = messages.first() {
                self.canary_below = first.ordinal;
                context
                    .console
                    .note("canary: the last one didn't pass; starting with different messages");
                return Ok(None);
            }
            return Ok(Some(CanaryStatus::Failed(EarlyStop {
                resumption: Resumption::NewCanary,
                ..stop
            })));
        }

        // Messages that were handed to the service run only when it gets to them.
        let handed_over = pending().filter(|it| it.place != Place::Queued).count() as u64;
        if handed_over > 0 && self.pace.canary_wait.is_none() {
            wait.timeout = wait
                .timeout
                .max(longest_wait(handed_over) + DEFAULT_CANARY_WAIT);
        }

        let timeout = humantime::format_duration(wait.timeout);
        let started_at = *wait.started_at.get_or_insert_with(|| {
            let step = match self.processed_count {
                0 => "waiting for the canary of an earlier run again".to_owned(),
                _ => format!("running {} first", canary.done),
            };
            context.console.note(&format!(
                "canary: {step}; the rest follow if it passes (timeout: {timeout})"
            ));
            context.console.note(BLIND_SPOT);
            context.start_demo_service();
            Instant::now()
        });

        if waiting == 0 {
            let failures = match refailed {
                0 => "no message".to_owned(),
                _ => format!("{refailed} of {total} messages"),
            };
            context.console.note(&format!(
                "canary: {failures} failed again; continuing with the rest"
            ));
            self.canary_passed = true;
        } else if started_at.elapsed() >= wait.timeout {
            return Ok(Some(CanaryStatus::Failed(EarlyStop {
                reason: format!(
                    "{waiting} of {total} canary messages still waiting after {timeout}"
                ),
                resumption: Resumption::SameCanary,
            })));
        } else if self.pause.wait(context, OperationWait::Canary).await? == PauseEnd::OperationEnded
        {
            return Ok(Some(CanaryStatus::OperationEnded));
        }
        Ok(None)
    }
}

/// Stops for the messages that have not failed, but may not have run either.
fn find_inconclusive(messages: &[MessageOutcome]) -> Option<EarlyStop> {
    let outcomes = messages.iter().map(|message| message.outcome);
    if !outcomes.clone().any(Outcome::is_inconclusive) {
        return None;
    }

    let summary = OutcomeLabel::summarize(outcomes.map(Outcome::label))?;
    Some(EarlyStop::new(format!(
        "the canary is inconclusive, because {}",
        as_clause(&summary)
    )))
}

//! The built-in mapping for the library's own sagas (package Whizbang.Sagas, facts §1.15).
//!
//! Such a saga is a fan-out of items. A *watchdog* completes it, or abandons it if its items stop
//! making progress. The watchdog runs whenever one of its scheduled messages, a *tick*, arrives.

use std::time::Duration;

use super::row::{SagaQueryRow, parse_flag};
use super::stuck::{SagaJudgement, StuckCriterion, StuckReason, elapsed_suffix};
use super::{Saga, SagaDefinition, SagaMessageMatch};
use crate::base::instant::Instant;

/// The state of a saga that its watchdog gave up on.
pub const ABANDONED: &str = "Abandoned";
/// The end of the type name of a watchdog's messages. library/sagas.sql and blocked_outbox.sql
/// repeat it.
pub const TICK_TYPE_SUFFIX: &str = "SagaCompletionWatchdogTickEvent";
/// How long a saga may go without progress. A working watchdog ends such a saga sooner: its ticks
/// are at most 30 minutes apart, and it gives up 7 minutes after the first that finds nothing new.
const NO_PROGRESS_LIMIT: Duration = Duration::from_secs(45 * 60);
/// How long a saga may go without a tick. A tick is in neither the outbox nor the inbox while the
/// broker delivers it, so the library waits this long too.
const TICK_GRACE_PERIOD: Duration = Duration::from_secs(5 * 60);

impl SagaDefinition {
    /// The mapping for the library's sagas of one name. The store supplies the query.
    pub fn for_library(name: String) -> Self {
        let states = |names: &[&str]| names.iter().map(|&name| name.to_owned()).collect();
        Self {
            name,
            terminal: states(&["Completed", "CompletedWithFailures", "Failed"]),
            succeeded: states(&["Completed"]),
            no_progress_limit: Some(NO_PROGRESS_LIMIT),
            messages: Some(SagaMessageMatch::Items),
            ..Self::default()
        }
    }

    pub fn is_library_saga(&self) -> bool {
        self.messages == Some(SagaMessageMatch::Items)
    }
}

/// Applies the additional criteria for the library's sagas.
pub(super) fn judge(saga: &Saga, now: Instant, judgement: &mut SagaJudgement) {
    // The library has no deadlines, so nothing is missing without one.
    judgement
        .unknown_criteria
        .retain(|criterion| *criterion != StuckCriterion::Age);

    let unwatched_since = saga
        .updated_at
        .map(|at| at.saturating_add(TICK_GRACE_PERIOD));
    let (why, since) = if saga.state.as_deref() == Some(ABANDONED) {
        ("the watchdog abandoned it", saga.updated_at)
    } else if unwatched_since.is_some_and(|since| since < now) && !is_watched(saga) {
        ("no watchdog is monitoring it", unwatched_since)
    } else {
        return;
    };

    let reason = StuckReason {
        criterion: StuckCriterion::State,
        why: why.to_owned(),
        since,
    };
    judgement.reasons.insert(0, reason);
}

/// A saga counts as watched unless its row clearly says otherwise.
fn is_watched(saga: &Saga) -> bool {
    match saga.other_columns.get("watched") {
        Some(Some(text)) => parse_flag(text).unwrap_or(true),
        _ => true,
    }
}

/// Suggests what to do about a stuck saga.
pub fn stuck_advice(saga: &Saga) -> &'static str {
    if saga.state.as_deref() == Some(ABANDONED) {
        "Fix its failing messages, then call ReDriveAbandonedSagaAsync from the service's C# code; \
         whizbang can't re-drive a saga."
    } else if is_watched(saga) {
        "Its watchdog should have ended it by now. Check whether its messages or the watchdog's \
         tick are blocked."
    } else {
        "If it has dead letters, replay them. If not, enable the library's watchdog sweep in the \
         service's code, which schedules a new tick."
    }
}

/// The number of a saga's items in each state. An item that hasn't started has no row, and is only
/// in the total.
#[derive(Clone, Copy, Debug, Default)]
pub struct SagaItemCounts {
    pub total: i64,
    pub done: i64,
    pub failed: i64,
    pub skipped: i64,
    pub running: i64,
    /// When the longest-running item started.
    pub running_since: Option<Instant>,
}

impl SagaItemCounts {
    /// Reads the columns of library/sagas.sql.
    pub fn from_row(row: &SagaQueryRow) -> Self {
        let count = |name: &str| match row.get(name) {
            Some(Some(text)) => text.parse().unwrap_or_default(),
            _ => 0,
        };

        Self {
            total: count("total_items"),
            done: count("done_items"),
            failed: count("failed_items"),
            skipped: count("skipped_items"),
            running: count("running_items"),
            running_since: None,
        }
    }

    /// Summarizes the counts: `37 of 40 done, 2 failed, 1 running for 3h`. Without `now`, the
    /// duration is left out.
    pub fn summary(&self, now: Option<Instant>) -> String {
        let Self {
            total,
            done,
            failed,
            skipped,
            running,
            ..
        } = *self;

        let duration = match (now, self.running_since) {
            (Some(now), Some(since)) => elapsed_suffix(now, since),
            _ => String::new(),
        };
        let not_started = total.saturating_sub(done + failed + skipped + running);

        let mut other_counts = String::new();
        for (count, state) in [
            (failed, "failed"),
            (skipped, "skipped"),
            (running, &format!("running{duration}")),
            (not_started, "not started"),
        ] {
            if count > 0 {
                other_counts.push_str(&format!(", {count} {state}"));
            }
        }

        if total > 0 {
            format!("{done} of {total} done{other_counts}")
        } else {
            format!("{done} done{other_counts}, total not known yet")
        }
    }
}

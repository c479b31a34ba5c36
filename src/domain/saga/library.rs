//! The built-in mapping for the library's own sagas (package Whizbang.Sagas, facts §1.15).
//!
//! Such a saga is a fan-out of items. A *watchdog* completes it, or gives up if its items stop making
//! progress. The watchdog runs whenever one of its scheduled messages, a *tick*, arrives.

use std::time::Duration;

use super::row::{SagaQueryRow, parse_flag, parse_time};
use super::stuck::{SagaJudgement, StuckCriterion, StuckReason, elapsed_suffix};
use super::{Saga, SagaDefinition, SagaMessageMatch};
use crate::base::instant::Instant;

/// The state of a saga that its watchdog gave up on, before 0.8901.0 and from then on.
pub const ABANDONED: &str = "Abandoned";
pub const STALLED: &str = "Stalled";
/// The states of a saga whose compensation was signalled. It can never commit.
const ROLLED_BACK_STATES: [&str; 3] = ["RolledBack", "Canceled", "AbandonedAtDeadline"];
/// The states in which the library has ended a saga, or probably has, but its document doesn't say
/// how.
const INCONCLUSIVE_STATES: [&str; 4] = [
    "Closed",
    "CompletionDispatched",
    "OutcomeSignalled",
    "ProbablyComplete",
];
/// The end of the type name of a watchdog's messages. library/sagas.sql and blocked_outbox.sql
/// repeat it.
pub const TICK_TYPE_SUFFIX: &str = "SagaCompletionWatchdogTickEvent";
/// How long a saga may go without progress. After its first tick, a working watchdog ends such a
/// saga sooner: its ticks are at most 30 minutes apart, and it gives up 7 minutes after the first
/// that finds nothing new.
const NO_PROGRESS_LIMIT: Duration = Duration::from_secs(45 * 60);
/// How long a saga may go without a tick. A tick is in neither the outbox nor the inbox while the
/// broker delivers it, so the library waits this long too.
const TICK_GRACE_PERIOD: Duration = Duration::from_secs(5 * 60);

impl SagaDefinition {
    /// The mapping for the library's sagas of one name. The store supplies the query.
    pub fn for_library(name: String) -> Self {
        let states = |names: &[&str]| names.iter().map(|&name| name.to_owned()).collect();
        let conclusive = ["Completed", "CompletedWithFailures", "Failed"];
        Self {
            name,
            terminal: states(
                &[&conclusive[..], &ROLLED_BACK_STATES, &INCONCLUSIVE_STATES].concat(),
            ),
            succeeded: states(&["Completed"]),
            inconclusive: states(&INCONCLUSIVE_STATES),
            no_progress_limit: Some(NO_PROGRESS_LIMIT),
            messages: Some(SagaMessageMatch::Items),
            quiet_period: super::DEFAULT_QUIET_PERIOD,
            ..Self::default()
        }
    }

    pub fn is_library_saga(&self) -> bool {
        self.messages == Some(SagaMessageMatch::Items)
    }
}

/// What the watchdog's messages and claims say about an unfinished saga.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum WatchdogState {
    Watching,
    /// No tick is waiting.
    Absent,
    /// It gave up. `needs_reset` means that the saga's own status says so too.
    GaveUp {
        needs_reset: bool,
    },
    /// A re-drive has removed its claim, but the saga's status still says that it gave up.
    NotReset {
        has_tick: bool,
    },
}

impl WatchdogState {
    fn of(saga: &Saga) -> Self {
        let flag = |name| column(saga, name).and_then(|text| parse_flag(text).ok());
        // A saga counts as watched unless its row clearly says otherwise.
        let has_tick = flag("watched").unwrap_or(true);

        match (saga.state.as_deref(), flag("has_abandonment_claim")) {
            (Some(ABANDONED | STALLED), Some(false)) => Self::NotReset { has_tick },
            (Some(ABANDONED | STALLED), _) => Self::GaveUp {
                needs_reset: flag("needs_reset").unwrap_or(true),
            },
            _ if has_tick => Self::Watching,
            _ => Self::Absent,
        }
    }
}

pub fn is_rolled_back(state: Option<&str>) -> bool {
    state.is_some_and(|state| ROLLED_BACK_STATES.contains(&state))
}

fn is_stalled(saga: &Saga) -> bool {
    saga.state.as_deref() == Some(STALLED)
}

/// Reads a column of library/sagas.sql.
fn column<'s>(saga: &'s Saga, name: &str) -> Option<&'s str> {
    saga.other_columns.get(name)?.as_deref()
}

/// When the watchdog's next tick is due, if one is waiting.
pub fn next_tick_at(saga: &Saga) -> Option<Instant> {
    parse_time(column(saga, "tick_due_at")?).ok()
}

/// Whether the watchdog has not run since the last progress, and is not due to yet. The first tick
/// of a saga with many items comes after hours.
fn is_waiting_for_tick(saga: &Saga, now: Instant) -> bool {
    let armed_at = column(saga, "tick_armed_at").and_then(|text| parse_time(text).ok());
    let has_not_run = armed_at
        .zip(saga.updated_at)
        .is_some_and(|(armed_at, progress)| armed_at <= progress.saturating_add(TICK_GRACE_PERIOD));
    has_not_run && next_tick_at(saga).is_some_and(|due_at| due_at > now)
}

/// Applies the additional criteria for the library's sagas.
pub(super) fn judge(
    definition: &SagaDefinition,
    saga: &Saga,
    now: Instant,
    judgement: &mut SagaJudgement,
) {
    // The library has no deadlines, so nothing is missing without one.
    judgement
        .unknown_criteria
        .retain(|criterion| *criterion != StuckCriterion::Age);

    // A limit that the user has chosen doesn't depend on the watchdog.
    if definition.no_progress_limit == Some(NO_PROGRESS_LIMIT) && is_waiting_for_tick(saga, now) {
        judgement
            .reasons
            .retain(|reason| reason.criterion != StuckCriterion::Progress);
    }

    let unwatched_since = saga
        .updated_at
        .map(|at| at.saturating_add(TICK_GRACE_PERIOD));
    let finding = match WatchdogState::of(saga) {
        WatchdogState::NotReset { has_tick: true } => {
            Some(("it was re-driven, but not reset", saga.updated_at))
        }
        WatchdogState::GaveUp { .. } | WatchdogState::NotReset { .. } if is_stalled(saga) => {
            Some(("the watchdog gave up on it", saga.updated_at))
        }
        WatchdogState::GaveUp { .. } | WatchdogState::NotReset { .. } => {
            Some(("the watchdog abandoned it", saga.updated_at))
        }
        WatchdogState::Absent if unwatched_since.is_some_and(|since| since < now) => {
            Some(("no watchdog is monitoring it", unwatched_since))
        }
        WatchdogState::Absent | WatchdogState::Watching => None,
    };
    if let Some((why, since)) = finding {
        judgement
            .reasons
            .insert(0, state_reason(why.to_owned(), since));
    }

    // A saga may go on after a hook has failed, so that only explains why one is stuck.
    if let Some(hook) = column(saga, "failed_hook")
        && let Some(since) = judgement.stuck_since()
    {
        let why = format!("its hook {hook} failed");
        judgement.reasons.insert(0, state_reason(why, Some(since)));
    }
}

fn state_reason(why: String, since: Option<Instant>) -> StuckReason {
    StuckReason {
        criterion: StuckCriterion::State,
        why,
        since,
    }
}

/// Suggests what to do about a stuck saga. `has_dead_tick` is false if that is unknown.
pub fn stuck_advice(saga: &Saga, has_dead_tick: bool) -> &'static str {
    let has_total = SagaItemCounts::from_row(&saga.other_columns).total > 0;

    match WatchdogState::of(saga) {
        WatchdogState::GaveUp { needs_reset: true } if is_stalled(saga) => {
            "Fix its failing messages. Then, from the service's C# code, reset the saga to Running \
             and call ReDriveStalledSagaAsync, or end it with CancelSagaAsync."
        }
        WatchdogState::GaveUp { needs_reset: false } if is_stalled(saga) => {
            "Fix its failing messages. Then, from the service's C# code, call \
             ReDriveStalledSagaAsync, or end the saga with CancelSagaAsync."
        }
        WatchdogState::NotReset { has_tick: false } if is_stalled(saga) => {
            "It has no stall claim, so ReDriveStalledSagaAsync would do nothing. Reset it to \
             Running from the service's C# code."
        }
        WatchdogState::GaveUp { needs_reset: true } => {
            "Fix its failing messages. Then, from the service's C# code, reset the saga to Running \
             and call ReDriveAbandonedSagaAsync."
        }
        WatchdogState::GaveUp { needs_reset: false } => {
            "Fix its failing messages, then call ReDriveAbandonedSagaAsync from the service's C# \
             code."
        }
        WatchdogState::NotReset { has_tick: true } => {
            "Reset it to Running from the service's C# code, or it will never record its \
             completion."
        }
        WatchdogState::NotReset { has_tick: false } => {
            "It has no abandonment claim, so ReDriveAbandonedSagaAsync would do nothing. Reset it \
             to Running from the service's C# code."
        }
        _ if column(saga, "failed_hook").is_some() => {
            "Fix what made the hook fail. Only the service's own code can run the hook again."
        }
        _ if !has_total => {
            "It can't complete without a total, and the watchdog's sweep skips it. Find out why \
             the message that sets its total hasn't run."
        }
        WatchdogState::Watching => {
            "Its watchdog should have ended it by now. Check whether its messages or the \
             watchdog's tick are blocked."
        }
        WatchdogState::Absent if has_dead_tick => {
            "Its watchdog has stopped, because its tick was dead-lettered. Replay the tick."
        }
        WatchdogState::Absent => {
            "Its watchdog needs a new tick. If the last tick is a dead letter, replay it. \
             Otherwise, the library schedules one if the service overrides \
             LoadIncompleteSagasAsync."
        }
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

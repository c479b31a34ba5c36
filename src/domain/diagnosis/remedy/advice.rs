//! Decides what to do about a lane. Every screen follows this, and only turns its steps into
//! commands or keys.

use uuid::Uuid;

use self::LaneAction::{Apply, Inspect, ReadReason, ShowBacklog, Unpark};
use super::RemedyKind::{self, Park, Promote, Release, Retry, Wait};
use super::{LaneRemedy, RemedyInputs};
use crate::domain::diagnosis::cause::{ClaimObstacle, DeadLease, WaitCause};
use crate::domain::diagnosis::{LaneDiagnosis, LaneStatus, RowFacts, ServiceCircumstances};
use crate::domain::error_text::describe_earlier_loss;
use crate::domain::judgement::{ErrorCause, ErrorClass, Verdict};
use crate::domain::work_row::WorkRow;
use crate::invocation::suggest::command;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LaneAction {
    /// Read why someone parked the message.
    ReadReason,
    /// Look at the message's payload.
    Inspect,
    ShowBacklog,
    Unpark,
    Apply(RemedyKind),
}

#[derive(Clone, Debug)]
pub struct LaneStep {
    pub action: LaneAction,
    pub command: String,
    /// What the command is for, as a short imperative.
    pub purpose: &'static str,
}

#[derive(Clone, Debug, Default)]
pub struct LaneAdvice {
    /// What to expect or do, if no command is better than waiting.
    pub outlook: Option<String>,
    /// The commands to suggest, the recommended one first.
    pub steps: Vec<LaneStep>,
    /// The remedies in the order of the steps, followed by those that aren't recommended.
    pub remedies: Vec<LaneRemedy>,
}

impl LaneAdvice {
    /// The remedies that would have an effect, or else the only one.
    pub fn effective_remedies(&self) -> impl Iterator<Item = &LaneRemedy> {
        let remedies = self.remedies.iter();
        remedies.filter(|remedy| remedy.has_effect() || self.remedies.len() == 1)
    }
}

/// The one fact about a lane that decides what to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LaneSituation {
    /// Someone parked the message, and the service has ended that park.
    LostPark,
    /// The message is parked, but that doesn't hold its stream.
    WeakPark,
    /// The broker rejects the message, so its next attempt could delete it as sent.
    LosingMessages,
    OwnPark,
    ColleaguesPark {
        would_fail: bool,
    },
    /// The message needs a fix, and only a park keeps its followers behind it.
    OrderAtRisk,
    Paused,
    PausedWithoutAttempts,
    /// The application has chosen the message's time.
    Scheduled {
        has_followers: bool,
    },
    /// A live instance may claim the message at any moment.
    AwaitsClaim,
    /// Only a retry brings the message back into its queue.
    OutOfQueue,
    /// Only the other system knows whether the message has taken effect.
    RunsOnlyOnce,
    DeadLease,
    CannotSucceed,
    /// The message may succeed, but the service won't attempt it.
    NotAttempted,
    /// The message neither fails nor blocks others.
    Delayed,
    /// The service is still working on the message.
    InProgress,
}

impl LaneSituation {
    /// The actions to recommend, the best one first.
    fn actions(self) -> &'static [LaneAction] {
        match self {
            Self::LostPark => &[Apply(Park), ReadReason],
            Self::WeakPark | Self::LosingMessages => &[Apply(Park)],
            Self::OwnPark => &[Unpark, Apply(Promote)],
            // The screen quotes the reason, and the change asks before it ends the park.
            Self::ColleaguesPark { would_fail: true } => {
                &[Apply(Promote), ReadReason, Apply(Retry)]
            }
            Self::ColleaguesPark { would_fail: false } => {
                &[ReadReason, Apply(Wait), Apply(Retry), Apply(Promote)]
            }
            // People follow the first suggestion, and the others can reorder the stream.
            Self::OrderAtRisk => &[Apply(Park), Apply(Promote), Apply(Retry)],
            Self::PausedWithoutAttempts => &[Apply(Wait), Apply(Park)],
            Self::Scheduled { has_followers } if has_followers => &[Apply(Wait), Inspect],
            Self::Paused | Self::Scheduled { .. } => &[Apply(Wait)],
            Self::AwaitsClaim => &[Apply(Wait), ShowBacklog],
            Self::OutOfQueue => &[Apply(Retry)],
            Self::RunsOnlyOnce => &[Inspect, Apply(Promote), Apply(Retry)],
            Self::DeadLease => &[Apply(Release), Apply(Wait), Apply(Retry), Apply(Promote)],
            Self::CannotSucceed => &[Apply(Promote), Apply(Wait), Apply(Retry)],
            Self::NotAttempted => &[Apply(Retry), Apply(Promote)],
            Self::Delayed => &[Apply(Wait), Apply(Retry)],
            Self::InProgress => &[Apply(Wait), Apply(Retry), Apply(Promote)],
        }
    }
}

/// Advises on a lane whose subject has an error of this class.
///
/// The commands name `service`, which matters if several services were read.
pub fn advise_on_lane(
    lane: &LaneDiagnosis,
    class: Option<ErrorClass>,
    circumstances: &ServiceCircumstances,
    service: Option<&str>,
) -> LaneAdvice {
    let Some((facts, cause)) = &lane.subject else {
        return LaneAdvice::default();
    };
    let inputs = RemedyInputs {
        lane,
        facts,
        cause,
        circumstances,
        service,
    };

    let mut remedies = inputs.list_remedies();
    let situation = inputs.assess(class, &remedies);
    let actions = situation.actions();
    remedies.sort_by_key(|remedy| rank(remedy, actions));

    let steps = actions.iter().filter_map(|&action| {
        Some(LaneStep {
            action,
            command: inputs.command_for(action, &remedies)?,
            purpose: inputs.purpose_of(action, situation, class.map(|class| class.cause)),
        })
    });
    let wait = remedies.first().filter(|best| best.kind == Wait);
    LaneAdvice {
        outlook: wait.and_then(|wait| inputs.describe_outlook(situation, class, wait)),
        steps: steps.collect(),
        remedies,
    }
}

/// The actions for a message whose lane has no remedies or wasn't diagnosed, the best one first.
pub fn advise_on_row(row: &WorkRow, cause: Option<ErrorCause>) -> &'static [LaneAction] {
    let situation = match cause {
        _ if row.is_rejected_by_broker() && !row.is_parked() => LaneSituation::LosingMessages,
        _ if row.is_rejected_by_broker() || row.tries() == 0 => return &[],
        _ if row.at_most_once_schedule.is_some() => LaneSituation::RunsOnlyOnce,
        Some(ErrorCause::Transient) => LaneSituation::InProgress,
        _ => LaneSituation::CannotSucceed,
    };
    situation.actions()
}

/// Sorts the remedies like their actions, and those without an effect last.
fn rank(remedy: &LaneRemedy, actions: &[LaneAction]) -> (bool, usize) {
    let position = actions.iter().position(|&action| {
        action == Apply(remedy.kind) || (action, remedy.kind) == (Unpark, Retry)
    });
    // Even if waiting is futile, its text then says how to repair the service.
    let is_recommended_wait = remedy.kind == Wait && position == Some(0);

    if remedy.has_effect() || is_recommended_wait {
        (false, position.unwrap_or(actions.len()))
    } else {
        (true, 0)
    }
}

fn find_command(remedies: &[LaneRemedy], kind: RemedyKind) -> Option<&String> {
    let remedy = remedies.iter().find(|remedy| remedy.kind == kind)?;
    remedy.command.as_ref()
}

impl RemedyInputs<'_> {
    fn assess(&self, class: Option<ErrorClass>, remedies: &[LaneRemedy]) -> LaneSituation {
        let Self { lane, facts, .. } = self;
        let can_retry = find_command(remedies, Retry).is_some();
        let error_cause = class.map(|class| class.cause);
        let is_order_at_risk = lane.may_have_followers
            && facts.needs_park_to_keep_order(error_cause, self.circumstances.now())
            && find_command(remedies, Park).is_some();
        let would_fail = match class.map(|class| class.verdict) {
            Some(Verdict::Quarantine | Verdict::Compensate | Verdict::Probe) => true,
            Some(Verdict::Page) => self.cause.is_stalled(),
            Some(Verdict::Retry) | None => false,
        };

        match self.cause {
            _ if facts.lost_park.is_some() => LaneSituation::LostPark,
            _ if facts.has_weak_park => LaneSituation::WeakPark,
            _ if lane.is_losing_messages => LaneSituation::LosingMessages,
            _ if self.can_end_own_park() => LaneSituation::OwnPark,
            _ if lane.colleagues_park().is_some() => LaneSituation::ColleaguesPark { would_fail },
            _ if is_order_at_risk => LaneSituation::OrderAtRisk,
            _ if lane.is_paused() && lane.is_out_of_attempts => {
                LaneSituation::PausedWithoutAttempts
            }
            _ if lane.is_paused() => LaneSituation::Paused,
            _ if facts.wait.is_scheduled_by_application() => LaneSituation::Scheduled {
                has_followers: lane.counts.followers > Some(0),
            },
            // A message without attempts left is claimable too, but only a retry lets it run.
            WaitCause::Unclaimed(_) if self.cause.is_claimable() && !can_retry => {
                LaneSituation::AwaitsClaim
            }
            WaitCause::Obstructed(ClaimObstacle::StateMissing) | WaitCause::SetAside(_) => {
                LaneSituation::OutOfQueue
            }
            _ if facts.row.at_most_once_schedule.is_some() && can_retry => {
                LaneSituation::RunsOnlyOnce
            }
            // It may be what crashes the instances, so it mustn't be run again lightly.
            _ if lane.is_out_of_attempts && would_fail => LaneSituation::CannotSucceed,
            WaitCause::Obstructed(ClaimObstacle::LeaseWithoutEnd { .. })
            | WaitCause::DeadLease(DeadLease::InstanceGone { .. }) => LaneSituation::DeadLease,
            WaitCause::RetriedPastLimit(_)
            | WaitCause::Obstructed(
                ClaimObstacle::EventMissing
                | ClaimObstacle::EventBodyMissing
                | ClaimObstacle::NoStream,
            ) => LaneSituation::CannotSucceed,
            WaitCause::LateLease { .. } => LaneSituation::InProgress,
            _ if lane.status == LaneStatus::Waiting && !facts.row.status.is_failed() => {
                LaneSituation::Delayed
            }
            WaitCause::Parked | WaitCause::RetryScheduled(_) | WaitCause::Unknown if would_fail => {
                LaneSituation::CannotSucceed
            }
            WaitCause::Parked | WaitCause::Unknown => LaneSituation::NotAttempted,
            _ => LaneSituation::InProgress,
        }
    }

    /// Whether the reader parked the message, and unparking can neither repeat nor lose it.
    fn can_end_own_park(&self) -> bool {
        let row = &self.facts.row;
        self.facts.parked_by.as_ref().is_some_and(|it| it.is_own)
            && row.scheduled_for > Some(self.circumstances.now())
            && !self.facts.wait.is_paused()
            && row.at_most_once_schedule.is_none()
            && !row.is_rejected_by_broker()
    }

    /// The stream, if the head's park has parked later messages too, which would go on blocking it.
    fn stream_parked_as_a_whole(&self) -> Option<Uuid> {
        let operation = |facts: &RowFacts| facts.parked_by.as_ref().map(|it| it.operation_id);
        let (next, _) = self.lane.later_blockers.first()?;
        if operation(next)? == operation(self.facts)? {
            self.facts.row.stream_id
        } else {
            None
        }
    }

    fn keeps_failing(&self) -> bool {
        let now = self.circumstances.now();
        self.facts.wait.lasting_failure(now).is_some()
    }

    /// Returns `None` if the action has no command, or if that wouldn't work.
    fn command_for(&self, action: LaneAction, remedies: &[LaneRemedy]) -> Option<String> {
        match action {
            ReadReason => {
                let park = self.lane.lost_park().or(self.lane.deliberate_park())?;
                Some(command!("audit show {}", park.operation_id).line())
            }
            Inspect => {
                let show = command!("message show {} --payload", self.facts.row.message_id);
                Some(show.for_service(self.service).line())
            }
            ShowBacklog => Some(command!("backlog").for_service(self.service).line()),
            Unpark => {
                let reset = self.is_out_of_attempts().then_some("--reset-attempts");
                Some(match self.stream_parked_as_a_whole() {
                    Some(stream) if reset.is_none() => {
                        let unpark = command!("stream unpark {stream}");
                        unpark.for_service(self.service).line()
                    }
                    _ => self.format_command("unpark", reset.as_slice()),
                })
            }
            Apply(kind) => find_command(remedies, kind).cloned(),
        }
    }

    fn purpose_of(
        &self,
        action: LaneAction,
        situation: LaneSituation,
        error_cause: Option<ErrorCause>,
    ) -> &'static str {
        use LaneSituation::{
            ColleaguesPark, LosingMessages, LostPark, OrderAtRisk, OutOfQueue, RunsOnlyOnce,
            Scheduled, WeakPark,
        };

        match (action, situation) {
            (ReadReason, _) => "read the reason and the ticket",
            (Inspect, Scheduled { .. }) => "see what is scheduled",
            (Inspect, _) => "see what to look for",
            (ShowBacklog, _) => "see how far behind the service is",
            (Unpark, _) => "resume it once the problem is fixed",
            (Apply(Wait), _) => "wait",
            (Apply(Release), _) => "clear its lease without waiting",

            (Apply(Park), LostPark) => "park it again",
            (Apply(Park), WeakPark) => "make the park hold again",
            (Apply(Park), LosingMessages) => "keep it and its followers from being lost",
            (Apply(Park), OrderAtRisk) => "keep the order until there is a fix",
            (Apply(Park), _) => "keep it from running for now",

            (Apply(Retry), ColleaguesPark { .. }) => "run it again, but ask first",
            (Apply(Retry), OutOfQueue) => "bring it back into its queue",
            (Apply(Retry), RunsOnlyOnce) => "run it again, if it didn't",
            (Apply(Retry), _) if self.facts.row.at_most_once_schedule.is_some() => {
                "risk running it twice"
            }
            (Apply(Retry), _) if self.is_leased_to_live_instance() => "take it from its instance",
            (Apply(Retry), _) if error_cause == Some(ErrorCause::CheckFirst) => {
                "run it again, if it had no effect"
            }
            (Apply(Retry), _) if self.keeps_failing() || self.lane.standstill.is_some() => {
                "retry it once the problem is fixed"
            }
            (Apply(Retry), _) => "run it now",

            (Apply(Promote), ColleaguesPark { .. }) => "dead-letter it, but ask first",
            (Apply(Promote), RunsOnlyOnce) => "dead-letter it, if it ran",
            (Apply(Promote), _) if self.must_never_run() => "give it up",
            (Apply(Promote), _) if self.keeps_failing() => {
                "dead-letter it if only this stream fails"
            }
            (Apply(Promote), _) if self.freed_count() == Some(0) => "move it to the dead letters",
            (Apply(Promote), _) => "dead-letter it, and let the others run",
        }
    }

    /// Says what to expect or do, given that `wait` is the best remedy.
    fn describe_outlook(
        &self,
        situation: LaneSituation,
        class: Option<ErrorClass>,
        wait: &LaneRemedy,
    ) -> Option<String> {
        let outlook = match (situation, self.cause) {
            (LaneSituation::PausedWithoutAttempts, _) => {
                "It has no attempts left, so it may not run when the pause ends. To keep it in its \
                 stream, park it, and reset its attempts once the problem is fixed."
            }
            (LaneSituation::Paused, _) => {
                "The pause may be renewed while failures continue. Messages resume when it ends."
            }
            (LaneSituation::Scheduled { .. }, _) if !self.lane.is_blocked => {
                "It hasn't failed. The application scheduled it, and no message waits for it."
            }
            (LaneSituation::Scheduled { .. }, _) => {
                "It hasn't failed. The application scheduled it, and later messages of its stream \
                 wait until it has run."
            }
            (LaneSituation::LostPark | LaneSituation::WeakPark | LaneSituation::AwaitsClaim, _) => {
                return None;
            }
            _ if self.facts.row.is_rejected_by_broker() => return None,
            (_, WaitCause::RetryScheduled(_))
                if self.is_out_of_attempts() || self.lane.deliberate_park().is_some() =>
            {
                return None;
            }
            (
                _,
                WaitCause::RetryScheduled(_)
                | WaitCause::LiveLease { .. }
                | WaitCause::InstanceStopped { .. },
            ) => self.may_pass(class).then_some("No action is needed yet.")?,
            _ => &wait.effect,
        };
        Some(outlook.to_owned())
    }

    /// Whether the service can be expected to get past the message's error by itself.
    fn may_pass(&self, class: Option<ErrorClass>) -> bool {
        let error = self.facts.row.error.as_deref();
        let cause = class.and_then(|class| class.cause.if_informative(error));

        matches!(
            cause,
            None | Some(ErrorCause::Transient | ErrorCause::Unknown)
        ) && error.and_then(describe_earlier_loss).is_none()
            && !self.keeps_failing()
            && self.lane.standstill.is_none()
    }
}

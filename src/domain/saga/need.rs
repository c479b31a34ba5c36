//! What a saga needs next. Every screen about sagas uses these words.

use uuid::Uuid;

use super::activity::{SagaActivity, SagaMessage, SagaMessageState};
use super::aftermath::AFTER_COMPENSATION;
use super::library::TICK_TYPE_SUFFIX;
use super::probed::ProbedSaga;
use super::stuck::StuckCriterion;
use super::{Saga, SagaDefinition, SagaStatus};
use crate::base::instant::Instant;
use crate::domain::advice::{Hazard, LetterAdvice, LetterSituation, advise};
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::error_activity::ErrorActivity;
use crate::domain::finding::{InvariantFinding, Recheck};
use crate::domain::judgement::ErrorCause;
use crate::domain::postponement::Postponer;

/// If a saga has several messages, the first of these kinds decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum NeedKind {
    Fix,
    Decision,
    Replay,
    /// A compensation of a saga that is known to be paid.
    Refund,
    /// A compensation of a saga that may or may not be paid.
    Compensation,
    /// A compensation that has nothing to undo.
    Cancellation,
    Completion,
    /// A message is on its way.
    Time,
}

impl NeedKind {
    /// The value of the documented field, which makes fewer distinctions.
    pub fn name(self) -> &'static str {
        match self {
            Self::Fix => "fix",
            Self::Decision | Self::Completion => "decision",
            Self::Replay => "replay",
            Self::Refund | Self::Compensation | Self::Cancellation => "refund",
            Self::Time => "time",
        }
    }

    fn of_message(message: &SagaMessage) -> Self {
        let is_transient = message.cause == Some(ErrorCause::Transient);
        match message.state {
            _ if message.cause == Some(ErrorCause::NeedsAFix) => Self::Fix,
            SagaMessageState::Postponed(kind) if kind.postponer() == Postponer::CircuitBreaker => {
                Self::Time
            }
            SagaMessageState::Postponed(kind) if kind.awaits_replay() && is_transient => {
                Self::Replay
            }
            SagaMessageState::Undecided if is_transient => Self::Replay,
            SagaMessageState::Queued | SagaMessageState::WillBeRetried => Self::Time,
            _ => Self::Decision,
        }
    }
}

#[derive(Clone, Debug)]
pub struct SagaNeed {
    pub kind: NeedKind,
    /// Why, as a clause.
    reason: String,
    /// The unfinished message that the saga waits for, if any.
    pub message: Option<SagaMessage>,
    /// Whether the error of that message still occurs. It is read only for a replay.
    pub error_activity: ErrorActivity,
    /// The open operation of a repair that the saga waits for, if any.
    pub operation_id: Option<Uuid>,
    /// Whether something other than a message is known to keep every job from compensating it.
    pub is_left_to_person: bool,
    /// The saga's status, which is a failed compensation also if it was ours that failed.
    pub status: SagaStatus,
    /// When the probes gave the answers that it follows from, if it does.
    pub probed_at: Option<Instant>,
}

impl SagaNeed {
    /// Finds what a saga needs, as far as its row, its messages and its last probes show.
    pub fn find(
        definition: &SagaDefinition,
        saga: &Saga,
        status: SagaStatus,
        activity: &SagaActivity,
        probed: Option<&ProbedSaga>,
        now: Instant,
    ) -> Self {
        if let Some(state) = definition.find_unlisted_state(saga) {
            return Self {
                is_left_to_person: true,
                ..Self::without_message(NeedKind::Decision, state.explain(), status)
            };
        }

        let dead_ticks = activity.ticks.iter();
        let dead_ticks =
            dead_ticks.filter(|tick| tick.dead_letter_id.is_some() && !tick.is_finished());
        if let Some(need) = Self::unless_quiet(status, activity)
            .filter(|need| need.message.is_some())
            .or_else(|| Self::for_messages(status, dead_ticks))
        {
            return need;
        }

        let judgement = definition.judge(saga, now).unwrap_or_default();
        // If its messages are never known, that would be all that a list says about any saga.
        let symptom = judgement.reasons.into_iter().rfind(|reason| {
            reason.criterion == StuckCriterion::State || definition.messages.is_none()
        });
        let abandoned = activity
            .messages
            .iter()
            .find(|message| message.is_abandoned());
        let can_compensate = definition.compensate.is_some();

        let mut probed_at = None;
        let probed = probed.filter(|probed| {
            probed.revision == saga.revision()
                && activity.doubt.is_none()
                && activity.release_times.iter().all(|at| *at < probed.at)
        });

        let (kind, reason) =
            if let Some(requeue) = activity.describe_recent_release(definition, now) {
                (NeedKind::Time, requeue)
            } else if status == SagaStatus::CompensationFailed {
                (NeedKind::Compensation, "its compensation failed".to_owned())
            } else if status == SagaStatus::Compensating {
                (NeedKind::Decision, UNFINISHED_COMPENSATION.to_owned())
            } else if judgement.is_endless {
                (
                    NeedKind::Decision,
                    "it keeps changing, but never ends".to_owned(),
                )
            } else if let Some(probed) = probed {
                probed_at = Some(probed.at);
                probed.need()
            } else if let Some(symptom) = symptom {
                (NeedKind::Decision, symptom.why)
            } else if let Some(doubt) = &activity.doubt {
                (NeedKind::Decision, doubt.clone())
            } else if let Some(message) = abandoned {
                let kind = if can_compensate {
                    NeedKind::Compensation
                } else {
                    NeedKind::Decision
                };
                (kind, format!("{} {}", message.name, message.predicate()))
            } else {
                (NeedKind::Decision, "nothing is queued for it".to_owned())
            };
        Self {
            is_left_to_person: activity.doubt.is_some() || judgement.is_endless,
            probed_at,
            ..Self::without_message(kind, reason, status)
        }
    }

    /// Finds what keeps `reconcile` from compensating a saga. Only a person at its prompt may accept
    /// that a message was rejected if no rule of the team says so.
    pub fn before_refund(
        status: SagaStatus,
        activity: &SagaActivity,
        is_attended: bool,
    ) -> Option<Self> {
        if is_attended {
            Self::unless_quiet(status, &activity.clone().with_causes_confirmed())
        } else {
            Self::unless_quiet(status, activity)
        }
    }

    /// Finds what keeps a saga from being quiet, if anything does.
    fn unless_quiet(status: SagaStatus, activity: &SagaActivity) -> Option<Self> {
        Self::for_messages(status, activity.unfinished()).or_else(|| {
            let doubt = activity.doubt.clone()?;
            Some(Self::without_message(NeedKind::Decision, doubt, status))
        })
    }

    /// The need of a saga whose only known problem is an open finding.
    pub fn for_violation(status: SagaStatus, finding: &InvariantFinding, recheck: Recheck) -> Self {
        let invariant = &finding.invariant;
        let reason = match finding.details["problem"].as_str() {
            Some(problem) if invariant.ends_with(AFTER_COMPENSATION) => {
                format!("it was compensated, but {problem}")
            }
            _ if recheck == Recheck::Violated => format!("it violates {invariant}"),
            _ => format!("it violated {invariant}"),
        };
        Self::without_message(NeedKind::Decision, reason, status)
    }

    /// The need of a saga whose repair has been planned, begun or rejected.
    pub fn for_repair(status: SagaStatus, reason: String, operation_id: Option<Uuid>) -> Self {
        Self {
            operation_id,
            is_left_to_person: true,
            ..Self::without_message(NeedKind::Decision, reason, status)
        }
    }

    fn for_messages<'m>(
        status: SagaStatus,
        messages: impl Iterator<Item = &'m SagaMessage>,
    ) -> Option<Self> {
        // A distant message matters only once the others are finished.
        let message = messages.min_by_key(|message| {
            let is_distant = matches!(message.state, SagaMessageState::ScheduledFar(_));
            (is_distant, NeedKind::of_message(message))
        })?;
        let reason = format!("{} {}", message.name, message.predicate());
        Some(Self {
            message: Some(message.clone()),
            ..Self::without_message(NeedKind::of_message(message), reason, status)
        })
    }

    fn without_message(kind: NeedKind, reason: String, status: SagaStatus) -> Self {
        Self {
            kind,
            reason,
            message: None,
            error_activity: ErrorActivity::default(),
            operation_id: None,
            is_left_to_person: false,
            status,
            probed_at: None,
        }
    }

    /// The id of its message or dead letter.
    pub fn message_id(&self) -> Option<Uuid> {
        self.message.as_ref().map(SagaMessage::id)
    }

    /// The advice about the dead letter whose replay it needs, unless someone has postponed that.
    pub fn advise_on_replay(&self, hazard: Option<Hazard>) -> Option<LetterAdvice> {
        let message = self.message.as_ref()?;
        if self.kind != NeedKind::Replay || message.state != SagaMessageState::Undecided {
            return None;
        }

        advise(LetterSituation {
            status: DeadLetterStatus::NeedsDecision,
            cause: message.cause?,
            activity: self.error_activity,
            hazard,
        })
    }

    /// The dead letter of the watchdog's tick, if one of the library's sagas waits for that.
    pub fn dead_tick(&self) -> Option<Uuid> {
        let message = self.message.as_ref()?;
        if message.name.contains(TICK_TYPE_SUFFIX) {
            message.dead_letter_id
        } else {
            None
        }
    }

    pub fn is_for_presumed_rejection(&self) -> bool {
        let message = self.message.as_ref();
        message.is_some_and(SagaMessage::is_presumed_rejected)
    }

    /// Whether a person has already chosen to let the saga wait.
    pub fn is_postponed(&self) -> bool {
        self.message
            .as_ref()
            .is_some_and(SagaMessage::is_postponed_by_person)
    }

    /// The words that follow "it needs", as in `a fix: ShipOrder fails with JsonException`.
    pub fn summary(&self) -> String {
        self.describe(": ")
    }

    /// Like [`summary`](Self::summary), for a text that has room for "because".
    pub fn explanation(&self) -> String {
        self.describe(", because ")
    }

    fn describe(&self, separator: &str) -> String {
        let remedy = match (self.kind, &self.message) {
            (NeedKind::Replay, Some(message)) if self.error_activity.calls_for_waiting() => {
                return format!("a replay of {}, once its error has passed", message.name);
            }
            (NeedKind::Replay, Some(message)) => return format!("a replay of {}", message.name),
            (NeedKind::Fix, _) => "a fix",
            (NeedKind::Decision | NeedKind::Replay, _) => "a decision",
            (NeedKind::Refund, _) => "a refund",
            (NeedKind::Compensation, _) => "a refund, if paid",
            (NeedKind::Cancellation, _) => "a cancellation",
            (NeedKind::Completion, _) => "a completion",
            (NeedKind::Time, _) => "time",
        };
        format!("{remedy}{separator}{}", self.reason)
    }

    pub fn sentence(&self) -> String {
        format!("It needs {}.", self.summary())
    }

    /// Says what to do about its message, if there is a choice.
    pub fn advice(&self) -> Option<&'static str> {
        if self.is_for_presumed_rejection() {
            return Some(
                "If the rejection is final, give the message up, or add a [[classify]] rule for \
                 its error. A job can then refund the saga.",
            );
        }

        match self.message.as_ref()?.state {
            SagaMessageState::Discarded => {
                Some("The message never ran. No job refunds the saga, but `saga compensate` can.")
            }
            SagaMessageState::GivenUpByService => Some(
                "The service gave up on the message. A job refunds the saga only after you run \
                 `dlq give-up`.",
            ),
            // The message may be the refund.
            _ if self.status != SagaStatus::Running => None,
            _ => matches!(self.kind, NeedKind::Fix | NeedKind::Decision).then_some(
                "Give that message up only if it must never run. The saga can then be refunded.",
            ),
        }
    }
}

/// Why a saga that the service is compensating needs a person, once it is overdue.
pub const UNFINISHED_COMPENSATION: &str = "the service hasn't finished compensating it";

//! What a saga's messages are doing, and whether the saga is quiet.
//!
//! A saga is *quiet* if it has no unfinished message. A published message leaves no trace, so only
//! two looks that find the same, a quiet period apart, show that its receiver has had time to act.

use sha2::{Digest, Sha256};
use uuid::Uuid;

use super::repair::{ParticipantAnswer, StepAnswer};
use super::{Saga, SagaDefinition};
use crate::base::duration::format_coarse;
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::judgement::{ErrorCause, RuleBasis};
use crate::domain::postponement::{PostponementKind, Postponer};
use crate::domain::signature::ErrorSignature;
use crate::domain::status::Disposition;

/// How many unfinished messages get a warning of their own.
const MAX_NAMED_MESSAGES: usize = 3;

/// A work row or dead letter of a saga. Projection items only reflect events, and never count.
#[derive(Clone, Debug)]
pub struct SagaMessage {
    pub message_id: Uuid,
    pub dead_letter_id: Option<Uuid>,
    /// Its type, as people name it.
    pub name: String,
    pub state: SagaMessageState,
    /// Who has postponed it, if that is recorded.
    pub postponed_by: Option<String>,
    pub cause: Option<ErrorCause>,
    /// What the cause rests on. A person's acceptance counts like one of the team's rules.
    pub cause_basis: RuleBasis,
    /// A few words that tell its error from others.
    pub error: Option<String>,
    pub signature: Option<ErrorSignature>,
    pub recovery_attempts: i32,
    pub recovered_at: Option<Instant>,
    /// When it was last requeued from this dead letter, which may never be closed.
    pub requeued_at: Option<Instant>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SagaMessageState {
    Queued,
    /// The application has scheduled it for this time, which is more than the saga's SLA away.
    ScheduledFar(Instant),
    /// It is a dead letter that the service will requeue.
    WillBeRetried,
    /// It is a dead letter that nobody has decided about.
    Undecided,
    Postponed(PostponementKind),
    /// A person has given it up.
    GivenUp,
    /// The service has used up its retries, which a long outage can cause too. A person's give-up
    /// through its API looks the same.
    GivenUpByService,
    /// The service has closed its dead letter without running it.
    Discarded,
    /// It has run, or a newer row, a newer dead letter or a compensation has taken its place.
    Settled,
}

impl SagaMessageState {
    pub fn of_waiting_row(postponed_as: Option<PostponementKind>) -> Self {
        match postponed_as {
            Some(PostponementKind::Compensated) => Self::Settled,
            None | Some(PostponementKind::Scheduled | PostponementKind::BackingOff) => Self::Queued,
            Some(kind) => Self::Postponed(kind),
        }
    }

    pub fn of_dead_letter(letter: &DeadLetter, postponed_as: Option<PostponementKind>) -> Self {
        match (letter.status, postponed_as) {
            (DeadLetterStatus::GivenUp, _)
                if letter.disposition == Disposition::MARK_PERMANENTLY_FAILED =>
            {
                Self::GivenUp
            }
            (DeadLetterStatus::GivenUp, _) => Self::GivenUpByService,
            (DeadLetterStatus::Requeued, _) | (_, Some(PostponementKind::Compensated)) => {
                Self::Settled
            }
            (_, Some(kind)) => Self::Postponed(kind),
            (DeadLetterStatus::OnHold | DeadLetterStatus::Promoted, None) => {
                Self::Postponed(PostponementKind::Held)
            }
            (DeadLetterStatus::WillBeRetried, None) => Self::WillBeRetried,
            (DeadLetterStatus::NeedsDecision, None) => Self::Undecided,
        }
    }
}

impl SagaMessage {
    /// The id to give to commands.
    pub fn id(&self) -> Uuid {
        self.dead_letter_id.unwrap_or(self.message_id)
    }

    /// Whether it is known never to take effect. A built-in rule only guesses that, and a job must
    /// not pay on a guess.
    pub fn is_abandoned(&self) -> bool {
        self.state == SagaMessageState::GivenUp || (self.is_rejected() && self.is_cause_confirmed())
    }

    pub fn is_presumed_rejected(&self) -> bool {
        self.is_rejected() && !self.is_cause_confirmed()
    }

    fn is_cause_confirmed(&self) -> bool {
        self.cause_basis == RuleBasis::Configured
    }

    fn is_rejected(&self) -> bool {
        use SagaMessageState::{GivenUpByService, Undecided};
        matches!(self.state, Undecided | GivenUpByService)
            && self.cause == Some(ErrorCause::Rejected)
    }

    pub fn is_finished(&self) -> bool {
        self.state == SagaMessageState::Settled || self.is_abandoned()
    }

    /// Whether an unfinished message may run without anyone's help.
    fn will_run(&self) -> bool {
        self.dead_letter_id.is_none() || self.state == SagaMessageState::WillBeRetried
    }

    /// Whether a person has chosen that it waits.
    pub fn is_postponed_by_person(&self) -> bool {
        matches!(self.state, SagaMessageState::Postponed(kind) if kind.postponer() == Postponer::Person)
    }

    /// What is the matter with it, as the words that follow its name.
    pub fn predicate(&self) -> String {
        let error = self.error.as_deref().unwrap_or("an error");
        match (self.state, self.cause) {
            (SagaMessageState::Postponed(kind), Some(ErrorCause::NeedsAFix)) => {
                format!("fails with {error}, and was {}", kind.participle())
            }
            (SagaMessageState::Postponed(kind), _) => match &self.postponed_by {
                Some(actor) => format!("was {} by {actor}", kind.participle()),
                None => format!("was {}", kind.participle()),
            },
            (SagaMessageState::ScheduledFar(at), _) => {
                format!("is scheduled for {}", at.date_and_time())
            }
            (SagaMessageState::GivenUp, _) => "was given up".to_owned(),
            (SagaMessageState::Discarded, _) => "was discarded by the service".to_owned(),
            (SagaMessageState::Settled, _) => "is no longer waiting".to_owned(),
            (_, Some(ErrorCause::NeedsAFix)) => format!("fails with {error}"),
            (SagaMessageState::Queued, _) => "is still in its queue".to_owned(),
            (SagaMessageState::WillBeRetried, _) => "will be retried".to_owned(),
            (_, Some(ErrorCause::Rejected)) => match self.cause_basis {
                RuleBasis::Configured => "was rejected",
                RuleBasis::Signature => {
                    "seems to have been rejected, but its rule has no `error_contains`"
                }
                RuleBasis::BuiltIn => "seems to have been rejected",
            }
            .to_owned(),
            (_, Some(ErrorCause::CheckFirst)) => "may have taken effect".to_owned(),
            (SagaMessageState::Undecided, _) => format!("failed with {error}"),
            (SagaMessageState::GivenUpByService, _) => {
                "was given up by the service or through its API".to_owned()
            }
        }
    }
}

/// The messages of one saga at one time.
#[derive(Clone, Debug, Default)]
pub struct SagaActivity {
    pub messages: Vec<SagaMessage>,
    /// The ticks of the library's watchdog, which don't keep a saga from being quiet.
    pub ticks: Vec<SagaMessage>,
    /// When changes let one of its messages run.
    pub release_times: Vec<Instant>,
    /// The last of those times, apart from a refused repair's release of a message that still waits.
    pub last_release: Option<Instant>,
    /// How many events its own streams have. An event stays after its message is published.
    pub event_count: i64,
    /// Why `messages` may be incomplete, as a clause.
    pub doubt: Option<String>,
}

impl SagaActivity {
    pub fn unknown(why: String) -> Self {
        Self {
            doubt: Some(why),
            ..Self::default()
        }
    }

    /// The same, for a person who has been warned about the rejections that are only presumed.
    #[must_use]
    pub fn with_causes_confirmed(mut self) -> Self {
        for message in &mut self.messages {
            message.cause_basis = RuleBasis::Configured;
        }
        self
    }

    pub fn unfinished(&self) -> impl Iterator<Item = &SagaMessage> {
        self.messages
            .iter()
            .filter(|message| !message.is_finished())
    }

    /// Says that a message may run without anyone's help, or may just have run, if that is so.
    pub fn describe_under_way(&self, definition: &SagaDefinition, now: Instant) -> Option<String> {
        match self.unfinished().find(|message| message.will_run()) {
            Some(message) => Some(format!("{} {}", message.name, message.predicate())),
            None => self.describe_recent_release(definition, now),
        }
    }

    /// Says that a message was requeued or released within the quiet period, if one was.
    pub fn describe_recent_release(
        &self,
        definition: &SagaDefinition,
        now: Instant,
    ) -> Option<String> {
        let period = definition.quiet_period;
        let recoveries = self
            .messages
            .iter()
            .filter_map(|message| message.recovered_at.max(message.requeued_at));
        let latest = recoveries.chain(self.last_release).max()?;

        (latest.saturating_add(period) > now).then(|| {
            format!(
                "a message was released in the last {}",
                format_coarse(period)
            )
        })
    }

    /// The unfinished messages that a warning has room for. Those that will run come first.
    pub fn most_imminent(&self) -> Vec<&SagaMessage> {
        let mut messages = Vec::from_iter(self.unfinished());
        messages.sort_by_key(|message| !message.will_run());
        messages.truncate(MAX_NAMED_MESSAGES);
        messages
    }

    /// Warns a person who is about to compensate or fix the saga of what may still happen.
    pub fn warn_before_repair(&self, definition: &SagaDefinition, now: Instant) -> Vec<String> {
        let mut warnings = Vec::new();
        for message in self.most_imminent() {
            let (name, id) = (&message.name, message.id());
            warnings.push(format!("The saga's {name} {id} {}.", message.predicate()));
        }

        let other_count = self.unfinished().skip(MAX_NAMED_MESSAGES).count();
        if other_count > 0 {
            let others = counted(other_count, "more message is", "more messages are");
            warnings.push(format!("{others} unfinished."));
        }
        if let Some(requeue) = self.describe_recent_release(definition, now) {
            warnings.push(format!("A receiver may still act, because {requeue}."));
        }
        warnings
    }

    /// Changes whenever a message or event arrives, is requeued or is deleted. A hold doesn't
    /// change it, because a compensation makes some before its last check.
    pub fn digest(&self) -> String {
        let mut traces = Vec::from_iter(self.messages.iter().map(|message| {
            let is_recovered = message.recovered_at.is_some();
            format!(
                "{} {} {is_recovered}",
                message.id(),
                message.recovery_attempts
            )
        }));
        traces.sort();
        traces.push(format!("{} {}", self.release_times.len(), self.event_count));
        digest_of(&traces)
    }

    /// A digest of all that two looks at a quiet saga must agree on.
    pub fn digest_with(&self, saga: &Saga, answers: &[ParticipantAnswer]) -> String {
        let mut parts = vec![self.digest(), saga.revision()];
        for reply in answers {
            let answer = StepAnswer::from(&reply.answer).label();
            let captured = reply.captured().map(|sum| sum.to_string());
            parts.push(format!(
                "{} {answer} {}",
                reply.probe,
                captured.unwrap_or_default()
            ));
        }
        digest_of(&parts)
    }
}

fn digest_of(lines: &[String]) -> String {
    hex::encode(Sha256::digest(lines.join("\n")))
}

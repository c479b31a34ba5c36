//! Says who has postponed a message, how and until when, and which changes must respect that.
//!
//! Stream holds, leases and followers that are set aside are mechanisms, not postponements. The SQL
//! macros in `postponements.sql` recognize the kinds, so that filters can select by them.

use serde::{Deserialize, Deserializer};
use strum::VariantArray;

use super::backoff::MAX_RETRY_WAIT;
use super::change::ChangeAction;
use super::objection::Warning;
use super::tables::WorkTable;
use super::work_row::WorkRow;
use crate::base::instant::Instant;
use crate::base::time_bound::TimeBound;

/// The flag that lets a change end what others have postponed.
pub const INCLUDE_POSTPONED: &str = "--include-postponed";

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Postponement {
    pub kind: PostponementKind,
    /// This is infinity if it lasts until someone ends it.
    pub until: Instant,
    /// The person or job that decided on it, if that is recorded.
    pub actor: Option<String>,
    /// The actor's database role, if that is recorded and was looked up.
    pub role: Option<String>,
    pub reason: Option<String>,
    #[serde(deserialize_with = "valid_time")]
    pub decided_at: Option<Instant>,
}

/// The person or job that runs a command, and may change its own postponements.
#[derive(Clone, Debug, Default)]
pub struct Operator {
    pub name: String,
    pub role: OperatorRole,
}

/// The database role that an operator's own decisions have.
#[derive(Clone, Debug, Default)]
pub enum OperatorRole {
    /// The operator has chosen a name, so that is enough.
    #[default]
    Any,
    /// The name is that of a login, which people may share.
    Session,
    /// The same, for a change that is made for this role by a runner, or from a stored plan.
    Named(String),
}

impl Operator {
    pub fn required_role<'r>(&'r self, session_role: &'r str) -> Option<&'r str> {
        match &self.role {
            OperatorRole::Any => None,
            OperatorRole::Session => Some(session_role),
            OperatorRole::Named(role) => Some(role),
        }
    }

    /// The operator on whose behalf this one applies a plan that `name` has stored as `role`.
    #[must_use]
    pub fn for_plan_of(self, name: &str, role: &str) -> Self {
        match self.role {
            OperatorRole::Any if self.name == name => self,
            _ => Self {
                name: name.to_owned(),
                role: OperatorRole::Named(role.to_owned()),
            },
        }
    }

    /// Whether the postponement is the operator's own. The SQL macro `is_own` has the same rule.
    pub fn has_made(&self, postponement: &Postponement, session_role: &str) -> bool {
        let actor = postponement.actor.as_deref();
        actor.is_some_and(|actor| self.is(actor, postponement.role.as_deref(), session_role))
    }

    /// Whether a recorded actor and role are this operator's.
    pub fn is(&self, actor: &str, role: Option<&str>, session_role: &str) -> bool {
        let roles = self.required_role(session_role).zip(role);
        actor == self.name && roles.is_none_or(|(required, recorded)| required == recorded)
    }

    /// Returns the postponement unless it is the operator's own. Adds the role if the names are the
    /// same.
    pub fn of_others(
        &self,
        postponement: &Postponement,
        session_role: &str,
    ) -> Option<Postponement> {
        if self.has_made(postponement, session_role) {
            return None;
        }

        let mut postponement = postponement.clone();
        if postponement.actor.as_ref() == Some(&self.name)
            && let Some(role) = &postponement.role
        {
            postponement.actor = Some(format!("{} (role {role})", self.name));
        }
        Some(postponement)
    }
}

/// How a message was postponed.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    Deserialize,
    strum::EnumString,
    strum::IntoStaticStr,
    VariantArray,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum PostponementKind {
    /// The application wants it to run later (facts §18.8).
    Scheduled,
    /// It waits for the service's retry.
    BackingOff,
    /// It has failed and must run at most once, so the service won't retry it.
    Stopped,
    Parked,
    /// Someone has given it a time with `retry --at`, `dlq retry-by-service --at` or SQL.
    Rescheduled,
    /// A circuit breaker has parked it.
    Paused,
    Held,
    /// A hold that the service ends when it starts. Only versions up to 0.11.0 made these.
    HeldUntilDeploy,
    /// It was moved out of its queue, and is to be replayed with others once the cause is fixed.
    Promoted,
    /// An import holds everything by default, so this is no decision against the message.
    Imported,
    /// A plan holds it until its replay, so that the service doesn't requeue it first.
    Reserved,
    /// The compensation of its saga has taken its place.
    Compensated,
}

/// Who has postponed a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Postponer {
    Application,
    Service,
    Person,
    CircuitBreaker,
    Repair,
}

/// What is meant to end a postponement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Ending {
    Automatic,
    Unpark,
    Unhold,
    Replay,
}

/// What a change by filter would do to a message that is postponed.
#[derive(Clone, Debug)]
pub enum ChangeEffect {
    /// It runs the message now, promotes it or gives it up.
    Override,
    /// It lets a work row run at this time, which may be sooner.
    RunAt(TimeBound),
    /// The same, but someone else's park stays, so that it needn't be spared.
    ParkUntil(TimeBound),
    Replay,
    /// A replay with `--include-postponed`, which takes holds only if `--status` names them.
    ReplayPostponed,
}

impl ChangeEffect {
    /// What remains to be spared with `--include-postponed`.
    pub fn including_postponed(self) -> Option<Self> {
        matches!(self, Self::Replay).then_some(Self::ReplayPostponed)
    }

    /// The kinds of postponement that a filter leaves alone.
    pub fn spared_kinds(&self) -> impl Iterator<Item = PostponementKind> {
        let kinds = PostponementKind::VARIANTS.iter().copied();
        kinds.filter(move |kind| match self {
            Self::ReplayPostponed => kind.is_lasting_hold(),
            _ => !matches!(
                kind.postponer(),
                Postponer::Service | Postponer::CircuitBreaker
            ),
        })
    }
}

impl PostponementKind {
    /// The name that the SQL queries use.
    pub fn name(self) -> &'static str {
        self.into()
    }

    pub fn postponer(self) -> Postponer {
        match self {
            Self::Scheduled => Postponer::Application,
            Self::BackingOff | Self::Stopped => Postponer::Service,
            Self::Paused => Postponer::CircuitBreaker,
            Self::Compensated => Postponer::Repair,
            Self::Parked
            | Self::Rescheduled
            | Self::Held
            | Self::HeldUntilDeploy
            | Self::Promoted
            | Self::Imported
            | Self::Reserved => Postponer::Person,
        }
    }

    /// Whether it is a person's hold, park or promotion.
    pub fn is_stop(self) -> bool {
        matches!(
            self,
            Self::Parked | Self::Held | Self::HeldUntilDeploy | Self::Promoted
        )
    }

    /// The flag with which a filter selects it.
    pub fn selecting_flag(self) -> &'static str {
        match self {
            Self::Promoted => "--status promoted",
            Self::Held | Self::HeldUntilDeploy | Self::Imported | Self::Reserved => {
                "--status on-hold"
            }
            _ => INCLUDE_POSTPONED,
        }
    }

    /// Whether a dead letter is held only so that it can be replayed.
    pub fn awaits_replay(self) -> bool {
        self.ending() == Ending::Replay
    }

    /// Whether a dead letter is held until someone ends that hold.
    pub fn is_lasting_hold(self) -> bool {
        self.ending() == Ending::Unhold
    }

    /// The action that creates this kind of postponement, if `unhold` can restore it. A reservation
    /// is not restored, because its operation may have ended.
    pub fn restorable_action(self) -> Option<ChangeAction> {
        match self {
            Self::Promoted => Some(ChangeAction::Promote),
            Self::Held | Self::HeldUntilDeploy => Some(ChangeAction::Hold),
            Self::Rescheduled => Some(ChangeAction::RetryByService),
            _ => None,
        }
    }

    /// Whether `unpark` ends it. A repair parks the rows that it can't hold.
    pub fn is_park(self) -> bool {
        self.ending() == Ending::Unpark || self == Self::Compensated
    }

    fn ending(self) -> Ending {
        match self {
            Self::Scheduled | Self::BackingOff | Self::Rescheduled | Self::HeldUntilDeploy => {
                Ending::Automatic
            }
            Self::Stopped | Self::Parked | Self::Paused => Ending::Unpark,
            Self::Held | Self::Imported | Self::Compensated => Ending::Unhold,
            Self::Promoted | Self::Reserved => Ending::Replay,
        }
    }

    /// What was done to the message, as a past participle.
    pub fn participle(self) -> &'static str {
        match self {
            Self::Scheduled => "scheduled",
            Self::BackingOff | Self::Rescheduled => "postponed",
            Self::Stopped => "stopped",
            Self::Parked => "parked",
            Self::Paused => "paused",
            Self::Held | Self::Compensated => "put on hold",
            Self::HeldUntilDeploy => "held until the next deploy",
            Self::Promoted => "promoted",
            Self::Imported => "imported",
            Self::Reserved => "reserved for a replay",
        }
    }
}

impl TryFrom<String> for PostponementKind {
    type Error = strum::ParseError;

    fn try_from(name: String) -> Result<Self, Self::Error> {
        name.parse()
    }
}

impl Postponement {
    /// Why a work row waits for a time of its own. `recorded` is the change of the audit log that
    /// gave it that time, if there is one.
    pub fn of_row(row: &WorkRow, recorded: Option<Self>, now: Instant) -> Option<Self> {
        let until = row.own_schedule().filter(|time| *time > now)?;
        if row.coalesce_group.is_some() {
            return None;
        }

        let has_failed = row.status.is_failed();
        let kind = if row.is_parked() && has_failed && row.at_most_once_schedule.is_some() {
            PostponementKind::Stopped
        } else if row.is_parked() {
            PostponementKind::Parked
        } else if row.table == WorkTable::Outbox && !has_failed {
            PostponementKind::Scheduled
        } else if has_failed && until <= now.saturating_add(MAX_RETRY_WAIT) {
            PostponementKind::BackingOff
        } else {
            PostponementKind::Rescheduled
        };
        // A pause may have been renewed since it was recorded.
        let recorded = recorded.map(|recorded| Self { until, ..recorded });
        Some(recorded.unwrap_or_else(|| Self::anonymous(kind, until)))
    }

    pub fn anonymous(kind: PostponementKind, until: Instant) -> Self {
        Self {
            kind,
            until,
            actor: None,
            role: None,
            reason: None,
            decided_at: None,
        }
    }

    /// The line that this decision has in the notes of a dead letter, if a hold can cover it. One
    /// that was made with SQL had none, and gets one that is dated `now`.
    pub fn to_note_line(&self, now: Instant) -> Option<String> {
        Some(format!(
            "{} {}: {}: {}",
            self.decided_at.unwrap_or(now).rfc3339_seconds(),
            self.actor.as_deref().unwrap_or("someone"),
            self.kind.restorable_action()?.name(),
            self.reason.as_deref().unwrap_or("no reason was recorded")
        ))
    }

    /// Says how, by whom and why, as in `parked by maria ("wrong customer")`.
    pub fn describe_decision(&self) -> String {
        let how = self.kind.participle();
        match (&self.actor, &self.reason) {
            (Some(who), Some(why)) => format!("{how} by {who} (\"{why}\")"),
            (Some(who), None) => format!("{how} by {who}"),
            (None, Some(why)) => format!("{how} by someone (\"{why}\")"),
            (None, None) => format!("{how} by someone who left no record"),
        }
    }

    /// Names the person or the date that a change overrides. The service's own waits need no
    /// mention.
    ///
    /// With `now`, it gives the age of the decision instead of its time. That is easier to read,
    /// but goes stale in a stored plan, and dead letters are often changed through one.
    pub fn to_warning(&self, now: Option<Instant>) -> Option<Warning> {
        let who = self.actor.as_deref().unwrap_or("an operator");
        let why = self.reason.as_ref().map(|text| format!(" (\"{text}\")"));
        let why = why.unwrap_or_default();
        let (ago, when) = match (self.until, self.decided_at, now) {
            (Instant::Infinity, Some(time), Some(now)) => (Some(time.ago_in_sentence(now)), None),
            (Instant::Infinity, time, _) => (None, time.map(|time| ("at", time))),
            (until, ..) => (None, Some(("until", until))),
        };
        let ago = ago.map(|ago| format!(" {ago}")).unwrap_or_default();
        let when = when.map(|(word, time)| format!(" {word} {}", time.date_and_time()));
        let when = when.unwrap_or_default();

        Some(match self.kind.postponer() {
            Postponer::Service => return None,
            Postponer::Application => Warning::new(
                format!(
                    "The application has scheduled it for {}.",
                    self.until.date_and_time()
                ),
                "The application has scheduled them for later.",
            ),
            Postponer::Repair => Warning::new(
                format!(
                    "It was put on hold when {who} compensated its saga{ago}{when}. Running it \
                     could repeat a refund, or redo a step that was undone."
                ),
                "They were put on hold when their sagas were compensated. Running them could \
                 repeat refunds, or redo steps that were undone.",
            ),
            Postponer::Person | Postponer::CircuitBreaker => {
                let how = self.kind.participle();
                Warning::new(
                    format!("It was {how}{ago} by {who}{when}{why}."),
                    format!("They were {how} by {who}{why}."),
                )
            }
        })
    }
}

/// Anyone can write the notes of a dead letter, so a time in them may be invalid.
fn valid_time<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Instant>, D::Error> {
    Ok(Option::deserialize(deserializer).ok().flatten())
}

/// Matches of a filter that one person, or the application, has postponed in one way.
#[derive(Clone, Debug)]
pub struct PostponedMatches {
    pub kind: PostponementKind,
    pub actor: Option<String>,
    pub is_own: bool,
    pub count: u64,
}

impl PostponedMatches {
    /// Who has postponed them and how, as in "maria has parked".
    pub fn describe(&self) -> String {
        let subject = match &self.actor {
            _ if self.is_own => "you have".to_owned(),
            Some(actor) => format!("{actor} has"),
            None if self.kind.postponer() == Postponer::Application => {
                "the application has".to_owned()
            }
            None => "someone has".to_owned(),
        };
        format!("{subject} {}", self.kind.participle())
    }
}

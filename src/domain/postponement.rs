//! Says who has postponed a message, how and until when, and which changes must respect that.
//!
//! Stream holds, leases and followers that are set aside are mechanisms, not postponements. The SQL
//! macros in `postponements.sql` recognize the kinds, so that filters can select by them.

use serde::{Deserialize, Deserializer, Serialize};
use strum::VariantArray;

use super::backoff::MAX_RETRY_WAIT;
use super::change::ChangeAction;
use super::objection::Warning;
use super::tables::WorkTable;
use super::work_row::WorkRow;
use crate::base::instant::Instant;
use crate::base::time_bound::TimeBound;

/// The flag that makes a filter select what others have postponed.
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
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct Operator {
    pub name: String,
    pub role: OperatorRole,
}

/// The database role that an operator's own decisions have.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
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

    /// The same operator, in a form that another session can use.
    #[must_use]
    pub fn for_any_session(self, session_role: &str) -> Self {
        let role = self.required_role(session_role).map(str::to_owned);
        Self {
            role: role.map_or(OperatorRole::Any, OperatorRole::Named),
            ..self
        }
    }

    /// Whether the postponement is the operator's own. The SQL macro `is_own` has the same rule.
    pub fn has_made(&self, postponement: &Postponement, session_role: &str) -> bool {
        let required = self.required_role(session_role);
        let roles = required.zip(postponement.role.as_deref());
        postponement.actor.as_ref() == Some(&self.name)
            && roles.is_none_or(|(required, recorded)| required == recorded)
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
    Replay,
    /// It ends a park or a hold. Since that is its purpose, it respects those of others only if the
    /// operator says so at a prompt.
    Release,
}

impl ChangeEffect {
    /// The kinds of postponement that the change leaves alone, unless they are the operator's own.
    pub fn spared_kinds(&self) -> impl Iterator<Item = PostponementKind> {
        let kinds = PostponementKind::VARIANTS.iter().copied();
        kinds.filter(|kind| self.spares(*kind))
    }

    fn spares(&self, kind: PostponementKind) -> bool {
        match (kind.postponer(), self) {
            // An unparked message returns to the application's time.
            (Postponer::Service | Postponer::CircuitBreaker, _)
            | (Postponer::Application, Self::Release) => false,
            (Postponer::Person, Self::Replay) => !kind.awaits_replay(),
            (Postponer::Application | Postponer::Person | Postponer::Repair, _) => true,
        }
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

    /// Whether a dead letter is held only so that it can be replayed, by anyone.
    pub fn awaits_replay(self) -> bool {
        self.ending() == Ending::Replay
    }

    /// Whether a replay by filter leaves a dead letter out by default, even for its holder.
    pub fn is_lasting_hold(self) -> bool {
        self.ending() == Ending::Unhold
    }

    /// The action that creates this kind of postponement, if `unhold` can restore it. A reservation
    /// is not restored, because its operation may have ended.
    pub fn restorable_action(self) -> Option<ChangeAction> {
        match self {
            Self::Promoted => Some(ChangeAction::Promote),
            Self::HeldUntilDeploy => Some(ChangeAction::Hold),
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

    /// The line that this decision has in the notes of a dead letter, if a hold can cover it.
    pub fn to_note_line(&self) -> Option<String> {
        Some(format!(
            "{} {}: {}: {}",
            self.decided_at?.rfc3339_seconds(),
            self.actor.as_ref()?,
            self.kind.restorable_action()?.name(),
            self.reason.as_ref()?
        ))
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
    /// The reason, if it is the same for all.
    pub reason: Option<String>,
    pub count: u64,
}

impl PostponedMatches {
    /// Who has postponed them, as the subject of a sentence.
    pub fn postponer_name(&self) -> &str {
        match &self.actor {
            Some(actor) => actor,
            None if self.kind.postponer() == Postponer::Application => "the application",
            None => "someone",
        }
    }
}

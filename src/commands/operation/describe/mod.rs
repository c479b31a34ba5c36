//! Describes a recorded operation for people, in the same words for `audit` and `operation`.

pub mod terms;

use std::time::Duration;

use serde_json::Value;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::changes::report::wording::ActionWording;
use crate::domain::change::{ChangeAction, ItemTally};
use crate::domain::operation::{Contributor, OperationState, OperationWait};
use crate::domain::recorded::Recorded;
use crate::domain::replay::waves::WaveDecision;
use crate::output::format::{Layout, Text, Tone};
use crate::store::operator::audit::AuditedOperation;
use crate::store::operator::bulk::OperationProgress;
use crate::store::operator::retention::PruneSummary;

/// An event that is more recent than this happened "just now".
const JUST_NOW: Duration = Duration::from_secs(60);

/// How far an open repair has got.
#[derive(Clone, Copy)]
enum RepairProgress {
    /// A session is working on it.
    Active,
    BeforeEffect,
    Unconfirmed,
}

impl RepairProgress {
    fn of(operation: &OperationProgress) -> Self {
        if operation.is_busy {
            Self::Active
        } else if operation.is_in_effect {
            Self::Unconfirmed
        } else {
            Self::BeforeEffect
        }
    }

    const fn describe(self) -> &'static str {
        match self {
            Self::Active => "It is running.",
            Self::BeforeEffect => "It was interrupted before it took effect.",
            Self::Unconfirmed => {
                "It may have taken effect, but the probes have not confirmed that."
            }
        }
    }
}

/// Who did what and when, from either of the two forms in which an operation is read.
pub struct OperationFacts<'a> {
    action: &'a Recorded<ChangeAction>,
    /// The state, which is `awaiting-approval` whenever an approver has to act next.
    pub state: &'a OperationState,
    wait: Option<OperationWait>,
    /// `None` unless it is a repair whose progress was read.
    repair: Option<RepairProgress>,
    is_stopped_runbook: bool,
    /// The actor and their reason, if those were read.
    cancellation: Option<(Contributor, &'a str)>,
    planned_by: &'a str,
    planned_at: Instant,
    ran_by: &'a str,
    resumers: &'a [Contributor],
    ran_at: Instant,
    tally: ItemTally,
    selection: &'a Value,
    parameters: &'a Value,
}

impl<'a> From<&'a AuditedOperation> for OperationFacts<'a> {
    fn from(operation: &'a AuditedOperation) -> Self {
        Self {
            action: &operation.action,
            state: &operation.state,
            wait: operation.wait,
            repair: None,
            is_stopped_runbook: false,
            cancellation: None,
            planned_by: &operation.actor,
            planned_at: operation.started_at,
            ran_by: operation.ran_by(),
            resumers: &operation.resumers,
            ran_at: operation.ran_at(),
            tally: ItemTally {
                done: operation.done.unsigned_abs(),
                skipped: operation.skipped.unsigned_abs(),
                failed: operation.failed.unsigned_abs(),
                pending: operation.pending.unsigned_abs(),
            },
            selection: &operation.selection,
            parameters: &operation.parameters,
        }
    }
}

impl<'a> From<&'a OperationProgress> for OperationFacts<'a> {
    fn from(operation: &'a OperationProgress) -> Self {
        Self {
            action: &operation.action,
            // A stored repair may still be marked as planned although its command has run.
            state: if operation.is_in_effect {
                &OperationState::Running
            } else if operation.awaits && operation.is_open() {
                &OperationState::AwaitingApproval
            } else {
                &operation.state
            },
            wait: operation.wait,
            cancellation: operation
                .canceller()
                .zip(operation.cancelled_why.as_deref()),
            repair: operation.is_repair().then(|| RepairProgress::of(operation)),
            is_stopped_runbook: operation.is_stopped_runbook(),
            planned_by: &operation.actor,
            planned_at: operation.started_at,
            ran_by: &operation.ran_by,
            resumers: &operation.resumers,
            ran_at: operation.ran_at,
            tally: operation.tally(),
            selection: &operation.selection,
            parameters: &operation.parameters,
        }
    }
}

impl OperationFacts<'_> {
    /// A sentence such as `maria replayed 3 dead letters 2m ago.`
    pub fn headline(&self, layout: &Layout) -> String {
        let when = format_when(self.ran_at, layout);
        if let Some(decision) = self.wave_decision() {
            return format!("{} {} {when}.", self.ran_by, decision.describe());
        }

        let words = self.words();
        let matched = self.tally.matched();
        let items = words.count_if_known((matched > 0).then_some(matched));

        let what = match (self.tally.done, self.state) {
            _ if self.is_view() => format!(
                "{} {}",
                words.past(),
                words.count_if_known(self.viewed_count())
            ),
            // A runbook can change things without finishing a step.
            (0, _) if self.action.is(ChangeAction::Runbook) => "started a runbook".to_owned(),
            (
                0,
                OperationState::AwaitingApproval
                | OperationState::Planned
                | OperationState::Cancelled,
            ) => {
                return self.plan_headline(layout);
            }
            (0, OperationState::Running) => format!("began to {} {items}", words.infinitive()),
            (0, _) => format!("tried to {} {items}", words.infinitive()),
            (done, _) if done == matched => format!("{} {items}", words.past()),
            (done, _) => format!("{} {done} of {items}", words.past()),
        };
        format!("{} {what} {when}.", list_in_prose(&self.actors()))
    }

    /// The names of those who made the change. Whoever resumes a repair usually only confirms it.
    pub fn actors(&self) -> Vec<&str> {
        let mut actors = vec![self.ran_by];
        if !self.action.is_and(ChangeAction::is_repair) {
            for resumer in self.resumers {
                if !actors.contains(&resumer.actor.as_str()) {
                    actors.push(&resumer.actor);
                }
            }
        }
        actors
    }

    /// A sentence that names those who continued the operation, if anybody did.
    pub fn resumption(&self) -> Option<String> {
        let resumers: Vec<String> = self.resumers.iter().map(ToString::to_string).collect();
        (!resumers.is_empty()).then(|| format!("It was resumed by {}.", list_in_prose(&resumers)))
    }

    /// A sentence such as `maria planned to replay 3 dead letters 2m ago.`
    pub fn plan_headline(&self, layout: &Layout) -> String {
        let words = self.words();
        format!(
            "{} planned to {} {} {}.",
            self.planned_by,
            words.infinitive(),
            words.count(self.tally.matched()),
            format_when(self.planned_at, layout)
        )
    }

    /// The change in a few words: `replayed 3 OrderPlaced`, or `replay 3 dead letters` if nothing
    /// was replayed. `message_type` is the type that all changed messages have, if that is known.
    pub fn label(&self, message_type: Option<&str>) -> String {
        if let Some(decision) = self.wave_decision() {
            return decision.describe().to_owned();
        }

        let words = self.words();
        let (verb, count) = match self.tally.done {
            _ if self.is_view() => (words.label(), self.viewed_count()),
            0 if self.action.is(ChangeAction::Reconcile) => (words.infinitive(), Some(1)),
            0 => (self.action.to_string(), Some(self.tally.matched())),
            // A newer version may have recorded it.
            done if self.action.known().is_none() => (self.action.to_string(), Some(done)),
            done => (words.label(), Some(done)),
        };

        match (
            count.filter(|count| *count > 0 && words.is_label_counted),
            message_type,
        ) {
            (Some(1), Some(name)) => format!("{verb} {name}"),
            (Some(count), Some(name)) => format!("{verb} {count} {name}"),
            (Some(count), None) => format!("{verb} {}", words.count(count)),
            (None, _) => match self.selection["runbook"].as_str() {
                Some(name) => format!("{verb} {name}"),
                None => verb,
            },
        }
    }

    /// A sentence on the operation's state, unless the headline says everything.
    pub fn status(&self) -> Option<Text> {
        let (sentence, tone) = match self.state {
            OperationState::AwaitingApproval => {
                ("It is waiting for approval.".into(), Some(Tone::Warning))
            }
            OperationState::Planned if self.wait.is_none() => {
                ("It has not been applied yet.".into(), None)
            }
            OperationState::Planned | OperationState::Running => {
                (self.describe_progress(), Some(Tone::Warning))
            }
            OperationState::Cancelled => return Some(self.describe_cancellation()),
            OperationState::Refused => ("It was refused, so nothing was changed.".into(), None),
            OperationState::Failed => ("It failed.".into(), Some(Tone::Urgent)),
            _ if self.is_view() || self.wave_decision().is_some() => return None,
            _ if self.tally.matched() == 0 => ("Nothing matched.".into(), None),
            _ => return None,
        };
        Some(Text::from(sentence).toned(tone))
    }

    fn describe_cancellation(&self) -> Text {
        match &self.cancellation {
            Some((actor, reason)) => {
                Text::data(format!("It was cancelled by {actor} (\"{reason}\")."))
            }
            None => Text::from("It was cancelled."),
        }
    }

    fn describe_progress(&self) -> String {
        let left = counted(self.tally.pending, "item", "items");
        match (self.wait, self.repair) {
            (Some(wait), _) => format!("{} It has {left} left.", wait.describe()),
            _ if self.is_stopped_runbook => "It was stopped before it finished.".to_owned(),
            (None, Some(repair)) => repair.describe().to_owned(),
            (None, None) if self.tally.pending > 0 => {
                format!("It is still running or has stopped early, with {left} left.")
            }
            (None, None) => "It is still running or was interrupted.".to_owned(),
        }
    }

    /// Who stored the plan and when, if it was applied later.
    pub fn planning(&self, layout: &Layout) -> Option<Text> {
        let when = format_when(self.planned_at, layout);
        (self.ran_at != self.planned_at).then(|| format!("{when} by {}", self.planned_by).into())
    }

    pub fn is_view(&self) -> bool {
        self.action.is(ChangeAction::Look)
    }

    fn wave_decision(&self) -> Option<WaveDecision> {
        WaveDecision::from_selection(self.selection)
    }

    fn viewed_count(&self) -> Option<u64> {
        self.selection["messages"].as_u64()
    }

    fn words(&self) -> ActionWording {
        if self.parameters["confirms"].is_string() {
            return ActionWording::CONFIRMATION;
        }

        // `reconcile` records the repair that it chose.
        let action = match self.parameters["repair"].as_str() {
            Some(repair) if self.action.is(ChangeAction::Reconcile) => &Recorded::decode(repair),
            _ => self.action,
        };
        ActionWording::of_recorded(action).in_log()
    }
}

/// Formats the time of an event for the end of a sentence, such as `2m ago`.
pub fn format_when(time: Instant, layout: &Layout) -> String {
    match layout.now.since(time) {
        _ if layout.absolute_times => format!("at {}", layout.format_past(time)),
        Some(age) if age >= JUST_NOW => format!("{} ago", layout.format_age(time)),
        _ => "just now".to_owned(),
    }
}

/// Says who decided on an operation, or that its approval was skipped. `subject` names the
/// operation.
pub fn describe_approval(
    subject: &str,
    operation: &OperationProgress,
    layout: &Layout,
) -> Option<String> {
    if let Some(skipped_at) = operation.glass_broken_at {
        let when = format_when(skipped_at, layout);
        return Some(format!(
            "{subject} needed approval, which was skipped with --break-glass {when}."
        ));
    }

    let decision = operation.decision?.name();
    let when = format_when(operation.decided_at?, layout);
    let approver = operation.approver()?;
    let reason = operation.decided_why.as_deref().unwrap_or_default();

    let mut text = format!("{subject} was {decision} by {approver} {when} (\"{reason}\").");
    if operation.awaits && operation.is_open() {
        text.push_str(" That decision is no longer valid.");
    }
    Some(text)
}

/// [`describe_approval`] for a screen, where a skipped approval stands out.
pub fn approval_line(operation: &OperationProgress, layout: &Layout) -> Option<Text> {
    let sentence = describe_approval("It", operation, layout)?;
    Some(Text::data(sentence).toned(operation.glass_broken_at.map(|_| Tone::Warning)))
}

pub fn describe_hidden_items(id: Uuid, operation: &OperationProgress) -> Option<String> {
    operation.has_hidden_items.then(|| {
        let service = &operation.service;
        format!(
            "The saved rows of operation {id} are hidden, because your role can't read service \
             {service}."
        )
    })
}

pub fn describe_pruning(operation: Uuid, pruned: PruneSummary, layout: &Layout) -> String {
    format!(
        "The saved rows of {} of operation {operation} were pruned {} by operation {}.",
        counted(pruned.images, "item", "items"),
        format_when(pruned.pruned_at, layout),
        pruned.pruned_by
    )
}

/// Says how a pace with which an operation was applied differs from the one in its `parameters`.
pub fn describe_changed_pace(operation: Uuid, parameters: &Value, applied: &Value) -> String {
    let limits = applied.as_object().into_iter().flatten();
    let changes: Vec<String> = limits
        .filter(|(key, value)| parameters["pace"][key.as_str()] != **value)
        .map(|(key, value)| match value {
            Value::Null => format!("without {}", terms::flag_name(key)),
            value => format!("with {}", terms::format_pace_flag(key, value)),
        })
        .collect();

    let changes = list_in_prose(&changes);
    format!("Operation {operation} was applied {changes}, unlike its plan.")
}

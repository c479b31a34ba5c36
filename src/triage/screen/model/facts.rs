//! What has to be read about a selection before the screen can say what will work.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::action::ActionKey;
use super::item::{Item, ListedLetter};
use super::problem::ProblemId;
use super::selection::Selection;
use crate::base::ids::IdSpace;
use crate::domain::advice::{Hazard, LetterAction, LetterAdvice, LetterSituation, advise};
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::diagnosis::{LaneAction, LaneDiagnosis, RemedyKind, advise_on_row};
use crate::domain::error_activity::{ActivitySummary, ErrorActivity};
use crate::domain::judgement::ErrorCause;
use crate::domain::work_row::WorkRow;
use crate::output::format::Screen;
use crate::sagas::commands::saga::list::SagaRow;
use crate::sagas::commands::saga::show::SagaDetails;

#[derive(Default)]
pub struct SelectionFacts {
    /// The preview for each key. A key is missing if the result is unknown.
    pub previews: BTreeMap<ActionKey, KeyPreview>,
    /// The causes of the errors with their counts, the most frequent first.
    pub causes: Vec<(ErrorCause, i64)>,
    /// Whether the errors of the selected dead letters still occur.
    pub evidence: Option<ActivitySummary>,
    /// What stands in the way of running any of the selected items.
    pub hazard: Option<Hazard>,
    pub background: SelectionBackground,
    /// The latest note on the selected dead letter, if it is the only one and is on hold.
    pub hold_note: Option<String>,
    /// The ids in the background that may be abbreviated.
    pub ids: Vec<(IdSpace, Uuid)>,
    /// Why some of the facts are missing.
    pub error: Option<String>,
}

/// What a key would do, in whole sentences.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeyPreview {
    Works(String),
    /// It would change only this many of the selected items.
    WorksOnSome(u64, String),
    /// It would be refused without a flag that the dialog doesn't offer.
    NeedsOverride(String),
    /// It would redo work that a saga no longer expects, so its override is not suggested.
    SagaIsClosed(String),
    Refused(String),
}

impl KeyPreview {
    pub fn works(&self) -> bool {
        matches!(self, Self::Works(_) | Self::WorksOnSome(..))
    }

    pub fn explanation(&self) -> &str {
        match self {
            Self::Works(text)
            | Self::WorksOnSome(_, text)
            | Self::NeedsOverride(text)
            | Self::SagaIsClosed(text)
            | Self::Refused(text) => text,
        }
    }
}

/// The facts that only one kind of selection has.
#[derive(Default)]
pub enum SelectionBackground {
    #[default]
    None,
    /// The queue of the selected message's stream.
    Lane(Box<LaneDiagnosis>),
    /// The newest dead letters of the selected groups.
    Members(Vec<ListedLetter>),
    Saga(Box<SagaRow<SagaDetails>>),
    /// The screen of the command that shows the selection.
    Screen(Screen),
}

impl SelectionFacts {
    /// The cause, if all the selected errors have the same.
    pub fn cause(&self) -> Option<ErrorCause> {
        match self.causes[..] {
            [(cause, _)] => Some(cause),
            _ => None,
        }
    }

    pub fn activity(&self) -> ErrorActivity {
        self.evidence.map(|it| it.activity).unwrap_or_default()
    }

    /// The lane, if its diagnosis is about this message rather than another one in its stream.
    pub fn lane_led_by(&self, id: Uuid) -> Option<&LaneDiagnosis> {
        let SelectionBackground::Lane(lane) = &self.background else {
            return None;
        };
        (lane.subject_row()?.message_id == id).then_some(lane)
    }

    /// Whether the selected saga has done every step, so that compensating it would undo an order
    /// that succeeded.
    pub fn is_saga_finished(&self) -> bool {
        let SelectionBackground::Saga(saga) = &self.background else {
            return false;
        };
        saga.details.completion.as_ref().is_some_and(|steps| {
            !steps.done.is_empty() && steps.unfinished.is_empty() && steps.unknown.is_empty()
        })
    }

    /// The advice about the selected dead letters, if they have one cause and need a person.
    pub fn advise_on_letters(&self, selection: &Selection) -> Option<LetterAdvice> {
        let status = match (selection.single(), selection.problem.id) {
            (Some(Item::DeadLetter(listed)), _) => listed.letter.status,
            (_, ProblemId::OnHold) => DeadLetterStatus::OnHold,
            (_, ProblemId::Promoted) => DeadLetterStatus::Promoted,
            (_, ProblemId::AutomaticRetries) => DeadLetterStatus::WillBeRetried,
            _ => DeadLetterStatus::NeedsDecision,
        };
        let mut errors = selection.items.iter().filter_map(|item| item.error());

        advise(LetterSituation {
            status,
            cause: self.cause()?,
            activity: self.activity(),
            hazard: self.hazard.or_else(|| errors.find_map(Hazard::of_error)),
        })
    }

    /// The keys that would deal with the selection, the best one first.
    pub fn preferred_keys(&self, selection: &Selection) -> Vec<ActionKey> {
        use ActionKey::{Approve, Compensate, Run};

        let keys: &[ActionKey] = match (
            selection.problem.id,
            selection.items.first().map(|item| &**item),
        ) {
            _ if selection.is_about_invariants() => &[Compensate, Run],
            (ProblemId::OnHold | ProblemId::Promoted | ProblemId::AutomaticRetries, _)
            | (_, None) => &[],
            (_, Some(Item::Message(message))) => return self.keys_for_message(&message.row),
            (_, Some(Item::DeadLetter(_) | Item::Group(_))) => {
                return self.keys_for_letters(selection);
            }
            (_, Some(Item::Saga(saga))) if saga.waits_for_message() || self.is_saga_finished() => {
                &[]
            }
            (_, Some(Item::Saga(_))) => &[Compensate],
            (_, Some(Item::Operation(_))) => &[Approve, Run],
            (_, Some(Item::Finding(_) | Item::Change(_))) => &[],
        };
        keys.to_vec()
    }

    /// Turns the advice on dead letters into keys.
    fn keys_for_letters(&self, selection: &Selection) -> Vec<ActionKey> {
        let advice = self.advise_on_letters(selection);
        let actions = advice.into_iter().flat_map(|advice| advice.actions);
        actions
            .map_while(|action| match action {
                LetterAction::Replay => Some(ActionKey::Run),
                LetterAction::Hold { .. } => Some(ActionKey::Pause),
                LetterAction::GiveUp { .. } => Some(ActionKey::Abandon),
                // The later steps depend on what a person finds out.
                LetterAction::Inspect
                | LetterAction::Try
                | LetterAction::Preview
                | LetterAction::Rebuild
                | LetterAction::DecideOnOrder => None,
            })
            .collect()
    }

    /// Turns the advice on a queued message into keys.
    fn keys_for_message(&self, row: &WorkRow) -> Vec<ActionKey> {
        let actions = match self.lane_led_by(row.message_id).map(|lane| &lane.advice) {
            Some(advice) if !advice.remedies.is_empty() => {
                advice.steps.iter().map(|step| step.action).collect()
            }
            _ => advise_on_row(row, self.cause()).to_vec(),
        };

        let mut keys = Vec::new();
        for action in actions {
            match action {
                LaneAction::Apply(RemedyKind::Retry) => keys.push(ActionKey::Run),
                LaneAction::Apply(RemedyKind::Park) => keys.push(ActionKey::Pause),
                LaneAction::Apply(RemedyKind::Promote) => keys.push(ActionKey::Promote),
                LaneAction::Apply(RemedyKind::Wait | RemedyKind::Release) => {}
                // The later steps depend on what a person finds out.
                LaneAction::ReadReason
                | LaneAction::Inspect
                | LaneAction::ShowBacklog
                | LaneAction::Unpark => break,
            }
        }
        keys
    }
}

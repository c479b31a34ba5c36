//! Decides which keys will work for the selection.

use super::Board;
use crate::domain::judgement::ErrorCause;
use crate::invocation::{CommandId, Invocation};
use crate::triage::screen::model::action::{ActionKey, KeyCommand, KeyResult};
use crate::triage::screen::model::facts::KeyPreview;
use crate::triage::screen::model::item::Item;
use crate::triage::screen::model::job::{Job, JobOrigin};
use crate::triage::screen::model::problem::ProblemId;
use crate::triage::screen::model::selection::Selection;

pub(super) const READ_ONLY_REFUSAL: &str = "This screen is read-only.";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeyAvailability {
    Offered(KeyCommand),
    /// Its result is not known yet. It isn't offered, but it works, because the command has its
    /// own preview.
    Unchecked(KeyCommand),
    Refused(String),
}

impl Board {
    pub fn availability(&self, key: ActionKey, selection: &Selection) -> KeyAvailability {
        let command = match self.permitted_command(key, selection) {
            Ok(command) => command,
            Err(reason) => return KeyAvailability::Refused(reason),
        };
        if !key.needs_outlook(selection) {
            return KeyAvailability::Offered(command);
        }

        let facts = self.facts_about(selection);
        match facts.and_then(|facts| facts.previews.get(&key)) {
            Some(KeyPreview::Works(_) | KeyPreview::WorksOnSome(..)) => {
                KeyAvailability::Offered(command)
            }
            Some(KeyPreview::NeedsOverride(reason)) => {
                KeyAvailability::Refused(format!("{reason} Press `:` to add that to the command."))
            }
            Some(KeyPreview::SagaIsClosed(reason) | KeyPreview::Refused(reason)) => {
                KeyAvailability::Refused(reason.clone())
            }
            None => KeyAvailability::Unchecked(command),
        }
    }

    /// The keys for the footer, with the recommended one first.
    pub fn offers(&self, selection: &Selection) -> Vec<(ActionKey, KeyCommand)> {
        let causes = self
            .facts_about(selection)
            .map_or(&[][..], |facts| &facts.causes);
        let is_all_dead_letters = selection.is_problem() && selection.all(Item::as_group).is_some();
        let is_mixed = is_all_dead_letters && causes.len() > 1;
        let has_transient = causes
            .iter()
            .any(|(cause, _)| *cause == ErrorCause::Transient);

        let is_expected = |key: &ActionKey| match key {
            // No one key suits transient and lasting errors, so Enter comes first. The keys still
            // work.
            _ if is_mixed && has_transient => false,
            ActionKey::Run | ActionKey::Abandon if is_all_dead_letters => {
                !is_mixed && !selection.problem.id.is_hold()
            }
            // These two don't act on the selected items.
            ActionKey::Acknowledge => {
                selection.is_problem() || selection.problem.id == ProblemId::LIBRARY_SAGAS
            }
            ActionKey::Undo => selection.problem.id == ProblemId::YourChanges,
            _ => true,
        };

        let keys = ActionKey::ALL.iter().copied().filter(is_expected);
        let mut offers: Vec<_> = keys
            .filter_map(|key| match self.availability(key, selection) {
                KeyAvailability::Offered(command) => Some((key, command)),
                _ => None,
            })
            .collect();

        let recommended = self.recommended_key(selection);
        offers.sort_by_key(|(key, _)| Some(*key) != recommended);
        offers
    }

    pub fn recommended_key(&self, selection: &Selection) -> Option<ActionKey> {
        let preferred = self.facts_about(selection)?.preferred_keys(selection);
        preferred.iter().copied().find(|key| {
            matches!(
                self.availability(*key, selection),
                KeyAvailability::Offered(_)
            )
        })
    }

    pub fn can_resolve_findings(&self) -> bool {
        let resolve = Invocation::new(CommandId::FindingResolve);
        !self.settings.is_read_only && self.access.refusal(&resolve).is_none()
    }

    /// Whether a refresh has only just put something else under the cursor.
    pub fn has_selection_just_moved(&self) -> bool {
        self.selection_moved_at
            .is_some_and(|moved_at| self.is_too_recent(moved_at))
    }

    pub fn key_command(&self, key: ActionKey, selection: &Selection) -> KeyResult {
        let selected_job = selection
            .items
            .first()
            .and_then(|item| self.job(item.as_change()?.job));
        match (key, selected_job) {
            // Elsewhere, the key undoes the last change. It never skips to an earlier one.
            (ActionKey::Undo, _) => {
                let job = selected_job.or_else(|| self.jobs.iter().rfind(|job| job.is_change()));
                let job = job.ok_or("You have made no changes on this screen.")?;
                job.undo(self.is_undone(job))
            }
            (ActionKey::Run, Some(job)) => job.continuation(),
            _ => key.command(selection, &self.access),
        }
    }

    /// The key's command, if this screen and this role may run it now.
    fn permitted_command(&self, key: ActionKey, selection: &Selection) -> KeyResult {
        let command = self.key_command(key, selection)?;
        let Some(invocation) = command
            .command
            .outline()
            .filter(|outline| !outline.is_read_only())
        else {
            return Ok(command);
        };

        if self.settings.is_read_only {
            return Err(READ_ONLY_REFUSAL.to_owned());
        }
        if let Some(refusal) = self.access.refusal(&invocation) {
            return Err(refusal);
        }
        if self.running_change_to(selection).is_some() {
            return Err(
                "Your last change to this selection is still running. Press `x` to stop it."
                    .to_owned(),
            );
        }
        Ok(command)
    }

    pub(super) fn running_change_to(&self, selection: &Selection) -> Option<&Job> {
        let overlaps = |origin: &JobOrigin| {
            let mut items = selection.items.iter();
            items.any(|item| origin.items.contains(&item.key()))
        };
        self.jobs.iter().rfind(|job| {
            job.is_running() && job.is_change() && job.origin.as_ref().is_some_and(overlaps)
        })
    }
}

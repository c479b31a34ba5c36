//! The keys that do something to the selection, or end the session.

use super::dialog::PendingAction;
use super::{Board, BoardEffect, KeyAvailability, TextField};
use crate::invocation::suggest::{command, quote};
use crate::output::format::Tone;
use crate::triage::screen::model::access::ChangeAccess;
use crate::triage::screen::model::action::ActionKey;
use crate::triage::screen::model::item::Item;
use crate::triage::screen::model::job::{JobId, JobOrigin};

impl Board {
    pub(super) fn copy_ids(&mut self) -> Option<BoardEffect> {
        let items = self
            .selection()
            .map(|selection| selection.items)
            .unwrap_or_default();
        let ids: Vec<String> = items.iter().filter_map(|item| item.id()).collect();

        match &ids[..] {
            [] => self.refuse("There is no id to copy here."),
            [only] => self.copy(only.clone(), only),
            _ => self.copy(ids.join(" "), &format!("{} ids", ids.len())),
        }
    }

    pub(super) fn copy(&mut self, text: String, description: &str) -> Option<BoardEffect> {
        // A terminal may ignore the request, and doesn't say so.
        self.tell(
            format!("Asked the terminal to copy {description}."),
            Tone::Good,
        );
        Some(BoardEffect::Copy(text))
    }

    pub(super) fn quit(&mut self, effect: BoardEffect) -> Option<BoardEffect> {
        if self.running_change().is_none() {
            return Some(effect);
        }

        let question = format!(
            "A change is still running. Quit anyway? {}",
            self.describe_stopping()
        );
        self.open_question(question, PendingAction::Quit(effect));
        None
    }

    fn describe_stopping(&self) -> &'static str {
        if self.access.changes == ChangeAccess::ThroughRunner {
            "The runner continues with it until you cancel its operation."
        } else {
            "What it has committed is kept, and the rest can be resumed or cancelled."
        }
    }

    /// The running change that is selected, or that was started on the selected items.
    pub fn stoppable_change(&self) -> Option<JobId> {
        let selection = self.selection()?;
        let job = match selection.single() {
            Some(Item::Change(change)) => self.job(change.job).filter(|job| job.is_running()),
            _ => self.running_change_to(&selection),
        };
        job.map(|job| job.id)
    }

    pub(super) fn act(&mut self, key: ActionKey) -> Option<BoardEffect> {
        if self.has_selection_just_moved() {
            return self.refuse("The selection has just moved. Check it, and press the key again.");
        }
        if key == ActionKey::Abandon
            && let Some(id) = self.stoppable_change()
        {
            let question = format!("Stop this change? {}", self.describe_stopping());
            self.open_question(question, PendingAction::Stop(id));
            return None;
        }

        let Some(selection) = self.selection() else {
            return self.refuse("Nothing is selected.");
        };
        match self.availability(key, &selection) {
            KeyAvailability::Offered(command) | KeyAvailability::Unchecked(command) => {
                let origin = JobOrigin {
                    key,
                    problem: selection.problem.id,
                    problem_label: selection.problem.label.clone(),
                    items: selection.items.iter().map(|item| item.key()).collect(),
                    topics: selection.items.iter().map(|item| item.topic()).collect(),
                    ids: selection
                        .items
                        .iter()
                        .filter_map(|item| item.uuid())
                        .collect(),
                };
                self.run_key_command(command, origin)
            }
            KeyAvailability::Refused(_) if self.is_list_loading() => {
                self.refuse("This list is still loading.")
            }
            KeyAvailability::Refused(reason) => {
                self.refused_key = Some((key, selection.key()));
                self.refuse(reason)
            }
        }
    }

    /// The text that the `:` prompt begins with. That is the command of the first key that applies,
    /// so that an override can be added to it.
    pub(super) fn suggest_command(&self) -> TextField {
        if self.settings.is_read_only {
            return TextField::default();
        }
        let Some(selection) = self.selection() else {
            return TextField::default();
        };

        let refused_key = self
            .refused_key
            .as_ref()
            .filter(|(_, refused_for)| *refused_for == selection.key())
            .map(|(key, _)| key);

        let command = match selection.single() {
            Some(Item::Finding(finding)) => {
                let line = format!("finding resolve {} --evidence ''", finding.finding_id);
                return TextField::before_last_character(line);
            }
            // No key completes a saga.
            Some(Item::Saga(saga))
                if saga.can_be_completed() && refused_key != Some(&ActionKey::Compensate) =>
            {
                let id = quote(&saga.stuck.saga.saga_id);
                Some(command!(
                    "saga complete {id} --saga {}",
                    quote(&saga.stuck.kind)
                ))
            }
            _ => {
                let others = ActionKey::ALL.iter().filter(|key| **key != ActionKey::Undo);
                let mut keys = refused_key.into_iter().chain(others);
                keys.find_map(|key| Some(self.key_command(*key, &selection).ok()?.command))
            }
        };
        TextField::suggesting(
            command
                .map(|command| command.arguments() + " ")
                .unwrap_or_default(),
        )
    }
}

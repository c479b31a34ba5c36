//! The words with which previews and results describe each kind of change.

use crate::base::text::counted;
use crate::domain::change::{ChangeAction, ItemOutcome};

/// The parts of a sentence such as "Move 3 messages to the dead letters".
#[derive(Clone, Copy, Debug)]
pub struct ActionWording {
    pub imperative: &'static str,
    past: &'static str,
    /// What follows the items, with a leading space.
    ending: &'static str,
    /// What one item is called. Its plural ends in `s`.
    pub noun: &'static str,
}

const MESSAGE: &str = "message";
const DEAD_LETTER: &str = "dead letter";
const SAGA: &str = "saga";

impl ActionWording {
    /// The wording for an action in the audit log, which may be from a newer version.
    pub fn of_recorded(action: &str) -> Self {
        let unknown = Self::new("Change", "Changed", "item");
        action.parse().map_or(unknown, Self::of)
    }

    const fn new(imperative: &'static str, past: &'static str, noun: &'static str) -> Self {
        Self {
            imperative,
            past,
            ending: "",
            noun,
        }
    }

    /// The sentence for items without a result. A repair has none until it is confirmed, although
    /// it may have taken effect long before.
    pub fn pending(self, items: &str) -> String {
        if self.noun == SAGA {
            format!("There is no confirmed result for {items} yet.")
        } else {
            format!("Nothing has been done to {items} yet.")
        }
    }

    /// The sentence for items that the operator or the preview has kept out of a change.
    pub fn omission(self, count: u64) -> String {
        let verb = if count == 1 { "was" } else { "were" };
        format!("{} {verb} left unchanged.", self.count(count))
    }

    pub fn is_about_messages(self) -> bool {
        self.noun == MESSAGE || self.noun == DEAD_LETTER
    }

    const fn ending(self, ending: &'static str) -> Self {
        Self { ending, ..self }
    }

    pub const fn of(action: ChangeAction) -> Self {
        use ChangeAction as Action;

        match action {
            Action::Promote => Self::new("Move", "Moved", MESSAGE).ending(" to the dead letters"),
            Action::Park => Self::new("Park", "Parked", MESSAGE),
            Action::Unpark => Self::new("Unpark", "Unparked", MESSAGE),
            Action::Retry => Self::new("Retry", "Scheduled a retry of", MESSAGE),
            Action::Release => Self::new("Release the lease on", "Released the lease on", MESSAGE),
            Action::SetAside => Self::new(
                "Set aside the messages behind",
                "Set aside the messages behind",
                MESSAGE,
            ),
            Action::Replay => Self::new("Replay", "Replayed", DEAD_LETTER),
            Action::Hold => Self::new("Put", "Put", DEAD_LETTER).ending(" on hold"),
            Action::Unhold => Self::new("Take", "Took", DEAD_LETTER).ending(" off hold"),
            Action::GiveUp => Self::new("Give up", "Gave up", DEAD_LETTER),
            Action::RetryByService | Action::Sweep => Self::new(
                "Ask the service to retry",
                "Asked the service to retry",
                DEAD_LETTER,
            ),
            Action::Note => Self::new("Add a note to", "Added a note to", DEAD_LETTER),
            Action::ReleaseCohort => Self::new("Release", "Released", DEAD_LETTER),
            Action::Purge => Self::new("Delete", "Deleted", DEAD_LETTER),
            Action::Erase => Self::new("Erase the data of", "Erased the data of", "stream"),
            Action::Restore => Self::new("Restore", "Restored", DEAD_LETTER),
            Action::Edit => Self::new(
                "Queue an edited copy of",
                "Queued an edited copy of",
                DEAD_LETTER,
            ),
            Action::Import => Self::new("Import", "Imported", DEAD_LETTER),
            Action::Resolve => Self::new("Resolve", "Resolved", "finding"),
            Action::Compensate => Self::new("Compensate", "Compensated", SAGA),
            Action::Complete => Self::new("Complete", "Completed", SAGA),
            Action::Reconcile => Self::new("Repair", "Repaired", SAGA),
            Action::Undo => Self::new("Undo the change to", "Undid the change to", MESSAGE),
            Action::Runbook => Self::new("Run", "Ran", "step"),
            Action::Retire => Self::new("Stop watching", "Stopped watching", "job"),
            Action::Acknowledge => Self::new(
                "Update the acknowledgement of",
                "Updated the acknowledgement of",
                "check",
            ),
            Action::Policy => Self::new("Update", "Updated", "approval rule"),
            Action::Look => Self::new("View", "Viewed", MESSAGE),
            Action::Prune => Self::new(
                "Remove the saved rows of",
                "Removed the saved rows of",
                "operation",
            ),
            Action::Migrate => Self::new("Apply", "Applied", "migration"),
            Action::Request => Self::new("Request", "Requested", "command"),
        }
    }

    /// Names one item by the id that was given for it. That may belong to a message or to its dead
    /// letter, whichever the change is about.
    pub fn name(self, item: &ItemOutcome) -> String {
        let id = &item.requested_id;
        let letter_id = item.target.as_ref().and_then(|it| it.dead_letter_id);
        match letter_id.map(|letter_id| letter_id.to_string() == *id) {
            Some(false) if self.noun == DEAD_LETTER => {
                format!("the {DEAD_LETTER} of {MESSAGE} {id}")
            }
            Some(true) if self.noun == MESSAGE => format!("{DEAD_LETTER} {id}"),
            _ => format!("{} {id}", self.noun),
        }
    }

    /// Counts items: `3 dead letters`.
    pub fn count(self, count: u64) -> String {
        counted(count, self.noun, &format!("{}s", self.noun))
    }

    /// The title of a change that is about to be made: `Replay 3 dead letters`.
    pub fn title(self, items: &str) -> String {
        format!("{} {items}{}", self.imperative, self.ending)
    }

    /// The result of a dry run: `This would replay 3 dead letters.`
    pub fn dry_run_result(self, items: &str) -> String {
        let verb = self.imperative.to_lowercase();
        format!("This would {verb} {items}{}.", self.ending)
    }

    /// The result of a change: `Replayed 3 dead letters.`
    pub fn result(self, items: &str) -> String {
        format!("{} {items}{}.", self.past, self.ending)
    }
}

/// Gives a sentence about one item a subject that stands for several, if its subject is "It".
pub(super) fn about_each(sentence: &str) -> Option<String> {
    Some(format!("Each one {}", sentence.strip_prefix("It ")?))
}

//! The words with which previews, results and the audit log describe each kind of change.

use crate::base::text::counted;
use crate::domain::change::{ChangeAction, ItemOutcome};
use crate::domain::recorded::Recorded;

/// The parts of a sentence such as "Move 3 messages to the dead letters".
#[derive(Clone, Copy, Debug)]
pub struct ActionWording {
    pub imperative: &'static str,
    past: &'static str,
    /// What follows the items, with a leading space.
    ending: &'static str,
    /// What one item is called.
    pub noun: &'static str,
    /// The word in a line of totals: `3 parked`.
    pub participle: &'static str,
    /// The imperative, the past and the noun in the audit log, if they differ.
    logged: Option<[&'static str; 3]>,
    /// What stands for the past in a list of operations, which has little room.
    label: Option<&'static str>,
    /// Whether a number can follow the label.
    pub is_label_counted: bool,
}

const MESSAGE: &str = "message";
const DEAD_LETTER: &str = "dead letter";
const EVENT: &str = "event";
const SAGA: &str = "saga";

impl ActionWording {
    /// The wording for an operation that only asks whether another one's repair has taken effect.
    pub const CONFIRMATION: Self =
        Self::new("Confirm the repair of", "Confirmed the repair of", SAGA).labelled("confirmed");

    /// The wording for an action in the audit log, which may be from a newer version.
    pub fn of_recorded(action: &Recorded<ChangeAction>) -> Self {
        let unknown = Self::new("Change", "Changed", "item");
        action.known().map_or(unknown, Self::of)
    }

    const fn new(imperative: &'static str, past: &'static str, noun: &'static str) -> Self {
        Self {
            imperative,
            past,
            ending: "",
            noun,
            participle: "done",
            logged: None,
            label: None,
            is_label_counted: true,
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
        [MESSAGE, DEAD_LETTER, EVENT].contains(&self.noun)
    }

    const fn ending(self, ending: &'static str) -> Self {
        Self { ending, ..self }
    }

    const fn totalled(self, participle: &'static str) -> Self {
        Self { participle, ..self }
    }

    const fn logged(
        self,
        imperative: &'static str,
        past: &'static str,
        noun: &'static str,
    ) -> Self {
        Self {
            logged: Some([imperative, past, noun]),
            ..self
        }
    }

    const fn labelled(self, label: &'static str) -> Self {
        Self {
            label: Some(label),
            ..self
        }
    }

    /// Sets a label that no number follows.
    const fn titled(self, label: &'static str) -> Self {
        Self {
            is_label_counted: false,
            ..self.labelled(label)
        }
    }

    #[allow(clippy::too_many_lines, reason = "it is one table")]
    pub const fn of(action: ChangeAction) -> Self {
        use ChangeAction as Action;

        const SET_ASIDE: &str = "Set aside the messages behind";
        const ASK: &str = "Ask the service to retry";
        const ASKED: &str = "Asked the service to retry";

        match action {
            Action::Promote => Self::new("Move", "Moved", MESSAGE)
                .ending(" to the dead letters")
                .totalled("promoted")
                .logged("Promote", "Promoted", MESSAGE),
            Action::Park => Self::new("Park", "Parked", MESSAGE).totalled("parked"),
            Action::Unpark => Self::new("Unpark", "Unparked", MESSAGE).totalled("unparked"),
            Action::Retry => Self::new("Retry", "Scheduled a retry of", MESSAGE)
                .logged("Retry", "Retried", MESSAGE),
            Action::Release => Self::new("Release the lease on", "Released the lease on", MESSAGE)
                .totalled("released")
                .logged("Release", "Released", "lease"),
            Action::SetAside => Self::new(SET_ASIDE, SET_ASIDE, MESSAGE).titled("set aside"),
            Action::Replay => Self::new("Replay", "Replayed", DEAD_LETTER).totalled("replayed"),
            Action::Redeliver => {
                Self::new("Redeliver", "Redelivered", EVENT).totalled("redelivered")
            }
            Action::Rebuild => Self::new("Rebuild", "Asked the service to rebuild", "stream")
                .totalled("queued")
                .labelled("rebuild of"),
            Action::Hold => Self::new("Put", "Put", DEAD_LETTER)
                .ending(" on hold")
                .totalled("held")
                .logged("Hold", "Held", DEAD_LETTER),
            Action::Unhold => Self::new("Take", "Took", DEAD_LETTER)
                .ending(" off hold")
                .logged("End the hold on", "Ended the hold on", DEAD_LETTER)
                .labelled("unheld"),
            Action::GiveUp => Self::new("Give up", "Gave up", DEAD_LETTER).totalled("given up"),
            Action::RetryByService => Self::new(ASK, ASKED, DEAD_LETTER).labelled("handed over"),
            Action::Sweep => Self::new(ASK, ASKED, DEAD_LETTER).labelled("swept"),
            Action::Note => {
                Self::new("Add a note to", "Added a note to", DEAD_LETTER).labelled("annotated")
            }
            Action::ReleaseCohort => Self::new("Release", "Released", DEAD_LETTER)
                .logged(ASK, ASKED, DEAD_LETTER)
                .labelled("released cohort of"),
            Action::Purge => Self::new("Delete", "Deleted", DEAD_LETTER).totalled("deleted"),
            Action::Erase => Self::new("Erase the data of", "Erased the data of", "stream")
                .totalled("erased")
                .logged("Erase", "Erased", "stream"),
            Action::Restore => Self::new("Restore", "Restored", DEAD_LETTER).totalled("restored"),
            Action::Edit => Self::new(
                "Queue an edited copy of",
                "Queued an edited copy of",
                DEAD_LETTER,
            )
            .totalled("edited")
            .logged("Edit", "Edited", DEAD_LETTER),
            Action::Import => Self::new("Import", "Imported", DEAD_LETTER).totalled("imported"),
            Action::Resolve => Self::new("Resolve", "Resolved", "finding"),
            Action::Compensate => Self::new("Compensate", "Compensated", SAGA),
            Action::Complete => Self::new("Complete", "Completed", SAGA),
            Action::Reconcile => Self::new("Repair", "Repaired", SAGA),
            Action::Undo => Self::new("Undo the change to", "Undid the change to", MESSAGE)
                .totalled("undone")
                .logged("Undo a change to", "Undid a change to", MESSAGE)
                .labelled("undid"),
            Action::Runbook => Self::new("Run", "Ran", "step")
                .logged("Run", "Ran", "runbook step")
                .titled("ran runbook"),
            Action::Retire => Self::new("Stop watching", "Stopped watching", "job")
                .totalled("retired")
                .logged("Retire", "Retired", "job")
                .titled("retired job"),
            Action::Acknowledge => Self::new(
                "Update the acknowledgement of",
                "Updated the acknowledgement of",
                "check",
            )
            .logged(
                "Change the acknowledgement of",
                "Changed the acknowledgement of",
                "check",
            )
            .titled("acknowledgement"),
            Action::Policy => Self::new("Update", "Updated", "approval rule")
                .logged("Change", "Changed", "policy rule")
                .titled("set policy"),
            Action::Look => {
                Self::new("View", "Viewed", MESSAGE).logged("View", "Viewed", "payload")
            }
            Action::Prune => Self::new(
                "Remove the saved rows of",
                "Removed the saved rows of",
                "operation",
            )
            .totalled("pruned")
            .logged("Prune", "Pruned", "audit log entry"),
            Action::Migrate => Self::new("Apply", "Applied", "migration").titled("migrated"),
            Action::Request => Self::new("Request", "Requested", "command").titled("request"),
        }
    }

    /// Switches to the words of the audit log, which have no ending.
    #[must_use]
    pub fn in_log(self) -> Self {
        let [imperative, past, noun] =
            self.logged
                .unwrap_or([self.imperative, self.past, self.noun]);
        Self {
            imperative,
            past,
            noun,
            ending: "",
            ..self
        }
    }

    pub fn infinitive(self) -> String {
        self.imperative.to_lowercase()
    }

    /// The past in the middle of a sentence.
    pub fn past(self) -> String {
        self.past.to_lowercase()
    }

    pub fn label(self) -> String {
        self.label.unwrap_or(self.past).to_lowercase()
    }

    fn plural(self) -> String {
        match self.noun.strip_suffix('y') {
            Some(stem) => format!("{stem}ies"),
            None => format!("{}s", self.noun),
        }
    }

    /// Counts items, or only names them if their number is unknown.
    pub fn count_if_known(self, count: Option<u64>) -> String {
        count.map_or_else(|| self.plural(), |count| self.count(count))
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
        counted(count, self.noun, &self.plural())
    }

    /// The title of a change that is about to be made: `Replay 3 dead letters`.
    pub fn title(self, items: &str) -> String {
        format!("{} {items}{}", self.imperative, self.ending)
    }

    /// The result of a dry run: `This would replay 3 dead letters.`
    pub fn dry_run_result(self, items: &str) -> String {
        let verb = self.infinitive();
        format!("This would {verb} {items}{}.", self.ending)
    }

    /// The result of a change: `Replayed 3 dead letters.`
    pub fn result(self, items: &str) -> String {
        format!("{} {items}{}.", self.past, self.ending)
    }
}

//! The verbs and nouns with which each action is described.

use crate::base::text::counted;
use crate::domain::change::ChangeAction;

/// The singular and the plural.
type Noun = (&'static str, &'static str);

const MESSAGES: Noun = ("message", "messages");
const DEAD_LETTERS: Noun = ("dead letter", "dead letters");
const SAGAS: Noun = ("saga", "sagas");

pub(super) struct ActionWords<'a> {
    pub infinitive: &'a str,
    pub past: &'a str,
    /// The past tense in a list, which has little room.
    pub label: &'a str,
    /// Whether a number can follow the label.
    pub is_label_counted: bool,
    noun: Noun,
}

impl<'a> ActionWords<'a> {
    /// Looks up an action by its recorded name, which a newer version may have written.
    pub fn of(name: &'a str) -> Self {
        match name.parse() {
            Ok(action) => Self::of_known(action),
            Err(_) => Self::new("change", "changed", ("item", "items")).labelled(name),
        }
    }

    /// The words for an operation that only asks whether another one's repair has taken effect.
    pub fn of_confirmation() -> Self {
        Self::new("confirm the repair of", "confirmed the repair of", SAGAS).labelled("confirmed")
    }

    fn of_known(action: ChangeAction) -> Self {
        let ask_service = Self::new(
            "ask the service to retry",
            "asked the service to retry",
            DEAD_LETTERS,
        );

        match action {
            ChangeAction::Promote => Self::new("promote", "promoted", MESSAGES),
            ChangeAction::Park => Self::new("park", "parked", MESSAGES),
            ChangeAction::Unpark => Self::new("unpark", "unparked", MESSAGES),
            ChangeAction::Retry => Self::new("retry", "retried", MESSAGES),
            ChangeAction::Release => Self::new("release", "released", ("lease", "leases")),
            ChangeAction::SetAside => {
                let words = "set aside the messages behind";
                Self::new(words, words, MESSAGES).labelled_without_count("set aside")
            }
            ChangeAction::Replay => Self::new("replay", "replayed", DEAD_LETTERS),
            ChangeAction::Hold => Self::new("hold", "held", DEAD_LETTERS),
            ChangeAction::Unhold => {
                Self::new("end the hold on", "ended the hold on", DEAD_LETTERS).labelled("unheld")
            }
            ChangeAction::GiveUp => Self::new("give up", "gave up", DEAD_LETTERS),
            ChangeAction::RetryByService => ask_service.labelled("handed over"),
            ChangeAction::Sweep => ask_service.labelled("swept"),
            ChangeAction::ReleaseCohort => ask_service.labelled("released cohort of"),
            ChangeAction::Note => {
                Self::new("add a note to", "added a note to", DEAD_LETTERS).labelled("annotated")
            }
            ChangeAction::Purge => Self::new("delete", "deleted", DEAD_LETTERS),
            ChangeAction::Erase => Self::new("erase", "erased", ("stream", "streams")),
            ChangeAction::Restore => Self::new("restore", "restored", DEAD_LETTERS),
            ChangeAction::Edit => Self::new("edit", "edited", DEAD_LETTERS),
            ChangeAction::Import => Self::new("import", "imported", DEAD_LETTERS),
            ChangeAction::Resolve => Self::new("resolve", "resolved", ("finding", "findings")),
            ChangeAction::Compensate => Self::new("compensate", "compensated", SAGAS),
            ChangeAction::Complete => Self::new("complete", "completed", SAGAS),
            ChangeAction::Reconcile => Self::new("repair", "repaired", SAGAS),
            ChangeAction::Undo => {
                Self::new("undo a change to", "undid a change to", MESSAGES).labelled("undid")
            }
            ChangeAction::Look => Self::new("view", "viewed", ("payload", "payloads")),
            ChangeAction::Runbook => Self::new("run", "ran", ("runbook step", "runbook steps"))
                .labelled_without_count("ran runbook"),
            ChangeAction::Retire => Self::new("retire", "retired", ("job", "jobs"))
                .labelled_without_count("retired job"),
            // The same action starts and ends an acknowledgement.
            ChangeAction::Acknowledge => Self::new(
                "change the acknowledgement of",
                "changed the acknowledgement of",
                ("check", "checks"),
            )
            .labelled_without_count("acknowledgement"),
            ChangeAction::Policy => Self::new("change", "changed", ("policy rule", "policy rules"))
                .labelled_without_count("set policy"),
            ChangeAction::Prune => {
                Self::new("prune", "pruned", ("audit log entry", "audit log entries"))
            }
            ChangeAction::Migrate => Self::new("apply", "applied", ("migration", "migrations"))
                .labelled_without_count("migrated"),
            ChangeAction::Request => Self::new("request", "requested", ("command", "commands"))
                .labelled_without_count("request"),
        }
    }

    fn new(infinitive: &'a str, past: &'a str, noun: Noun) -> Self {
        Self {
            infinitive,
            past,
            label: past,
            is_label_counted: true,
            noun,
        }
    }

    fn labelled(self, label: &'a str) -> Self {
        Self { label, ..self }
    }

    fn labelled_without_count(self, label: &'a str) -> Self {
        Self {
            label,
            is_label_counted: false,
            ..self
        }
    }

    /// Formats a number of items, such as `3 dead letters`, or just the plural if there is none.
    pub fn count(&self, count: Option<u64>) -> String {
        let (singular, plural) = self.noun;
        count.map_or_else(
            || plural.to_owned(),
            |count| counted(count, singular, plural),
        )
    }
}

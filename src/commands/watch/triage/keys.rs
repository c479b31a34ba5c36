//! The keys that run commands. This one table drives the dispatch, the footer and the help.
//!
//! A key only builds an ordinary command line. It never adds `--yes` or a flag that overrides a
//! refusal.

use uuid::Uuid;

use super::row::{DeadLetterGroupTarget, KeyTarget};
use crate::invocation::suggest::quote;

/// The rows that the user has selected or marked, as the keys see them.
#[derive(Debug, Default)]
pub struct TriageSelection<'p> {
    pub targets: Vec<&'p KeyTarget>,
    /// Whether a heading is selected, so that `targets` holds the rows under it.
    pub is_heading: bool,
    /// The health check behind the selected section.
    pub check: Option<&'static str>,
    /// The latest change from this screen that can be undone.
    pub last_change: Option<Uuid>,
}

/// A command that a key would run.
#[derive(Clone, Debug, PartialEq)]
pub struct KeyOffer {
    pub label: &'static str,
    /// The command line, without the program name, connection flags and reason.
    pub command: String,
}

impl KeyOffer {
    /// Describes the command's effect on all the rows under a heading.
    pub fn description(&self) -> &'static str {
        match self.label {
            "replay" => "replay: run them again",
            "retry" => "retry: run them now",
            "promote" => "promote: dead-letter them so that other messages can run",
            "hold" => "hold: keep them for later",
            "park" => "park: pause them until you unpark them",
            "give up" => "give up: never run them",
            "reconcile" => "reconcile: complete or compensate each saga, as configured",
            "acknowledge" => "acknowledge: silence this for 4 hours, unless it gets worse",
            label => label,
        }
    }
}

/// A key that runs a command.
pub struct KeyBinding {
    pub key: char,
    pub help: &'static str,
    /// The kinds of row that the key accepts, to complete the sentence "`r` works on ...".
    pub works_on: &'static str,
    /// The remedy of `stream blocked` that the key applies.
    pub remedy: Option<&'static str>,
    /// Builds the command, or returns `None` if the key doesn't apply to the selection.
    pub offer: fn(&TriageSelection<'_>) -> Option<KeyOffer>,
}

pub const BINDINGS: [KeyBinding; 9] = [
    KeyBinding {
        key: 'r',
        help: "replay dead letters, retry messages now, or resume an operation",
        works_on: "dead letters, messages and operations",
        remedy: Some("retry"),
        offer: |selection| selection.run_again_offer(),
    },
    KeyBinding {
        key: 'd',
        help: "promote: dead-letter messages so that others can run",
        works_on: "queued messages",
        remedy: Some("promote"),
        offer: |selection| selection.message_offer("promote"),
    },
    KeyBinding {
        key: 'p',
        help: "hold dead letters, or park messages",
        works_on: "dead letters and messages",
        remedy: Some("park"),
        offer: |selection| selection.pause_offer(),
    },
    KeyBinding {
        key: 'x',
        help: "give up on dead letters, or cancel an operation",
        works_on: "dead letters and operations",
        remedy: None,
        offer: |selection| selection.abandon_offer(),
    },
    KeyBinding {
        key: 'c',
        help: "compensate a saga; on the heading, repair all stuck sagas",
        works_on: "configured sagas",
        remedy: None,
        offer: |selection| selection.repair_offer(),
    },
    KeyBinding {
        key: 'A',
        help: "approve another person's operation",
        works_on: "operations that are waiting for approval",
        remedy: None,
        offer: |selection| selection.approve_offer(),
    },
    KeyBinding {
        key: 'a',
        help: "acknowledge a problem for 4 hours, unless it gets worse",
        works_on: "the problems that need attention",
        remedy: None,
        offer: |selection| selection.acknowledge_offer(),
    },
    KeyBinding {
        key: 'm',
        help: "print a message report for a ticket",
        works_on: "a single message or dead letter",
        remedy: None,
        offer: |selection| selection.report_offer(),
    },
    KeyBinding {
        key: 'u',
        help: "undo the selected change in the log, or the last one",
        works_on: "changes that you made on this screen",
        remedy: None,
        offer: |selection| selection.undo_offer(),
    },
];

fn offer(label: &'static str, command: String) -> KeyOffer {
    KeyOffer { label, command }
}

impl TriageSelection<'_> {
    /// The keys that are available, with their commands.
    pub fn offers(&self) -> impl Iterator<Item = (char, KeyOffer)> {
        BINDINGS
            .iter()
            .filter_map(|binding| Some((binding.key, (binding.offer)(self)?)))
    }

    /// The initial text of the `:` prompt.
    pub fn default_command(&self) -> String {
        match self.targets[..] {
            [KeyTarget::Finding(id)] if !self.is_heading => {
                format!("finding resolve {id} --evidence ")
            }
            _ => self
                .offers()
                .next()
                .map(|(_, offer)| offer.command + " ")
                .unwrap_or_default(),
        }
    }

    fn run_again_offer(&self) -> Option<KeyOffer> {
        match self.selected_operation() {
            Some((id, "planned")) => Some(offer("apply", format!("operation apply {id}"))),
            Some((id, "running")) => Some(offer("resume", format!("operation resume {id}"))),
            _ => self
                .dead_letter_offer("replay", "replay")
                .or_else(|| self.message_offer("retry")),
        }
    }

    fn pause_offer(&self) -> Option<KeyOffer> {
        self.dead_letter_offer("hold", "dlq hold")
            .or_else(|| self.message_offer("park"))
    }

    fn abandon_offer(&self) -> Option<KeyOffer> {
        match self.selected_operation() {
            Some((id, _)) => Some(offer("cancel", format!("operation cancel {id}"))),
            None => self.dead_letter_offer("give up", "dlq give-up"),
        }
    }

    fn repair_offer(&self) -> Option<KeyOffer> {
        let KeyTarget::Saga {
            name,
            id,
            compensation_failed,
        } = self.targets.first()?
        else {
            return None;
        };

        let name = quote(name);
        if !self.is_heading {
            let command = format!("saga compensate {} --saga {name}", quote(id));
            Some(offer("compensate", command))
        } else if *compensation_failed {
            None
        } else {
            Some(offer("reconcile", format!("reconcile {name} --apply")))
        }
    }

    fn approve_offer(&self) -> Option<KeyOffer> {
        match self.selected_operation()? {
            (id, "awaiting-approval") => Some(offer("approve", format!("operation approve {id}"))),
            _ => None,
        }
    }

    fn acknowledge_offer(&self) -> Option<KeyOffer> {
        let command = format!("check --ack {} --until +4h", self.check?);
        Some(offer("acknowledge", command))
    }

    fn report_offer(&self) -> Option<KeyOffer> {
        match self.targets[..] {
            [KeyTarget::Message { id, .. } | KeyTarget::DeadLetter(id)] if !self.is_heading => {
                Some(offer("report", format!("message report {id}")))
            }
            _ => None,
        }
    }

    fn undo_offer(&self) -> Option<KeyOffer> {
        let id = match self.targets[..] {
            [&KeyTarget::Change(id)] => id,
            _ => self.last_change?,
        };
        Some(offer("undo", format!("undo {id}")))
    }

    /// Applies `extract` to every target. Returns `None` if there are no targets, or if `extract`
    /// rejects any of them.
    fn map_targets<'t, T>(
        &'t self,
        extract: impl Fn(&'t KeyTarget) -> Option<T>,
    ) -> Option<Vec<T>> {
        self.targets
            .iter()
            .map(|target| extract(target))
            .collect::<Option<Vec<T>>>()
            .filter(|values| !values.is_empty())
    }

    fn message_offer(&self, verb: &'static str) -> Option<KeyOffer> {
        let messages = self.map_targets(|target| match target {
            KeyTarget::Message { id, table } => Some((id.as_str(), table.as_str())),
            _ => None,
        })?;
        let (ids, mut tables): (Vec<&str>, Vec<&str>) = messages.into_iter().unzip();
        tables.dedup();

        // An id can be in two tables. Without `--table`, the command refuses such an id.
        let table_flag = if let [table] = tables[..] {
            format!(" --table {table}")
        } else {
            String::new()
        };
        Some(offer(verb, format!("{verb} {}{table_flag}", ids.join(" "))))
    }

    fn dead_letter_offer(&self, label: &'static str, verb: &str) -> Option<KeyOffer> {
        let ids = self.map_targets(|target| match target {
            KeyTarget::DeadLetter(id) => Some(id.as_str()),
            _ => None,
        });
        let groups = self.map_targets(|target| match target {
            KeyTarget::Group(group) => Some(group),
            _ => None,
        });
        let selection = ids
            .map(|ids| ids.join(" "))
            .or_else(|| group_filter(&groups?))?;

        Some(offer(label, format!("{verb} {selection}")))
    }

    fn selected_operation(&self) -> Option<(Uuid, &str)> {
        if let [KeyTarget::Operation { id, state }] = self.targets[..] {
            Some((*id, state))
        } else {
            None
        }
    }
}

/// Builds the filter flags for exactly the dead letters that were counted in these groups.
fn group_filter(groups: &[&DeadLetterGroupTarget]) -> Option<String> {
    let DeadLetterGroupTarget {
        status, counted_at, ..
    } = groups.first()?;
    let conditions: Vec<&str> = groups
        .iter()
        .map(|group| group.condition.as_str())
        .collect();
    let count: u64 = groups.iter().map(|group| group.count).sum();

    Some(format!(
        "--status {status} {} --older-than {counted_at} --expect {count}",
        conditions.join(" ")
    ))
}

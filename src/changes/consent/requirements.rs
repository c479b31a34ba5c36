//! Checks the flags that a change requires, and lists the missing ones at the end of a dry run.

use uuid::Uuid;

use std::collections::BTreeMap;

use crate::domain::change::{ChangeAction, PlannedItem};
use crate::domain::objection::SuggestedFlags;
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::output::terminal::Console;

pub const DRY_RUN_NOTE: &str = "This was a dry run, so nothing was changed.";
/// An unattended change of more items than this must say how many it expects.
pub const MAX_UNATTENDED_ITEMS: u64 = 100;

/// Returns the flags that an unattended change of `count` items requires. `--expect` is omitted if
/// `count_is_optional` is set.
pub fn confirmation_flags(console: &Console, count: u64, count_is_optional: bool) -> Vec<String> {
    if console.is_interactive() {
        return Vec::new();
    }

    let mut flags = vec!["--yes".to_owned()];
    if count > MAX_UNATTENDED_ITEMS && !count_is_optional {
        flags.push(format!("--expect {count}"));
    }
    flags
}

/// Whether the input already fixes the number of items: one operation, one file, or reviewed
/// findings.
pub fn has_implied_count(action: ChangeAction) -> bool {
    matches!(
        action,
        ChangeAction::Undo
            | ChangeAction::Restore
            | ChangeAction::Import
            | ChangeAction::Resolve
            | ChangeAction::Edit
    )
}

/// Refuses a number of items that contradicts `--expect` or `--max-items`.
///
/// A large change needs one of these flags, unless `count_is_optional` is set.
pub fn check_count(
    count: u64,
    expected: Option<u64>,
    max_items: Option<u64>,
    count_is_optional: bool,
) -> Result<()> {
    let conflict = |message: String| {
        Err(Error::conflict(message).hint("preview the selection with `--dry-run`"))
    };

    match (expected, max_items) {
        (Some(expected), _) if expected != count => conflict(format!(
            "{count} matched, but --expect is {expected}; nothing was changed"
        )),
        (_, Some(max)) if count > max => conflict(format!(
            "{count} matched, but --max-items is {max}; nothing was changed"
        )),
        (None, None) if count > MAX_UNATTENDED_ITEMS && !count_is_optional => {
            Err(Error::usage(format!(
                "{count} items match; unattended changes to more than {MAX_UNATTENDED_ITEMS} items \
                 need an expected count"
            ))
            .hint(format!(
                "use `--expect {count}` or `--max-items N`, or save a plan with `--plan-only` and \
                 run {}",
                command!("operation apply OPERATION_ID")
            )))
        }
        _ => Ok(()),
    }
}

/// Refuses a number of items that differs from `--expect`.
pub fn check_expected(count: u64, expected: Option<u64>) -> Result<()> {
    check_count(count, expected, None, true)
}

/// Warns about flags that have no effect. `when` completes the sentence "FLAG has no effect ..".
pub fn warn_about_unused_flags<'f>(
    console: &mut Console,
    flags: impl IntoIterator<Item = &'f str>,
    when: &str,
) {
    for flag in flags {
        console.warn(&format!("{flag} has no effect {when}"));
    }
}

/// Counts the items that a real run would change, with and without additional override flags.
#[derive(Clone, Debug, Default)]
pub struct RunRequirements {
    /// How many items would, or might, be changed.
    pub ready_count: u64,
    /// How many more items each set of override flags would allow. Items that no flag helps are not
    /// counted.
    pub ready_with_flags: BTreeMap<SuggestedFlags, u64>,
    /// The flags that each refused dead letter needs, or `None` if no flag helps.
    pub flags_by_letter: BTreeMap<Uuid, Option<SuggestedFlags>>,
    /// Whether some items were not checked.
    pub is_partial: bool,
}

impl RunRequirements {
    /// Counts an item as ready, or under the override flags that would make it ready.
    pub fn add<F>(&mut self, item: &PlannedItem<F>, overrides: &[&'static str]) {
        if item.is_ready(overrides) {
            self.ready_count += 1;
        } else if item.facts.is_some() {
            let flags = self.find_flags(item, overrides);
            if let Some(flags) = flags.as_ref().filter(|flags| !flags.is_empty()) {
                *self.ready_with_flags.entry(flags.clone()).or_default() += 1;
            }
            self.flags_by_letter
                .extend(item.dead_letter_id().map(|id| (id, flags)));
        }
    }

    /// Returns `None` if any objection has no override flag. An item that waits for another needs
    /// the flags of that one.
    fn find_flags<F>(
        &self,
        item: &PlannedItem<F>,
        overrides: &[&'static str],
    ) -> Option<SuggestedFlags> {
        let mut flags = Vec::new();
        for objection in item.remaining_objections(overrides) {
            if !objection.is_consequence() {
                flags.push(objection.suggested_flag?);
            } else if let Some(earlier) = self.flags_by_letter.get(&objection.lapses_with?) {
                flags.extend(earlier.as_ref()?.iter());
            }
        }
        Some(flags.into_iter().collect())
    }

    /// Prints the requirements of the real run: `required_flags`, any indispensable override flags,
    /// and `other_needs`, such as an approver.
    pub fn print(&self, console: &mut Console, required_flags: &[String], other_needs: &[&str]) {
        // If nothing would change without one particular set of flags, that set is a requirement.
        let required_overrides = if self.ready_count == 0 && self.ready_with_flags.len() == 1 {
            self.ready_with_flags.keys().next()
        } else {
            None
        };

        // A human-readable preview already names the flags beside the reasons for skipping.
        let preview_names_flags =
            self.ready_count > 0 && console.layout().is_human_readable() && !console.layout().wide;
        if required_overrides.is_none() && !preview_names_flags {
            self.print_override_flags(console);
        }

        if self.ready_count == 0 && self.ready_with_flags.is_empty() {
            console.note(DRY_RUN_NOTE);
            return;
        }

        let mut flags = required_flags.to_vec();
        flags.extend(required_overrides.map(SuggestedFlags::to_string));
        let flags = flags.join(" ");

        let mut needs = vec![flags.as_str()];
        if self.ready_count == 0 && required_overrides.is_none() {
            needs.push("some of the flags above");
        }
        needs.extend(other_needs);
        needs.retain(|need| !need.is_empty());

        if needs.is_empty() {
            console.note(DRY_RUN_NOTE);
        } else {
            console.note(&format!(
                "{DRY_RUN_NOTE} The real run needs {}.",
                needs.join(" and ")
            ));
        }
    }

    /// All the flags that would allow more items, and how many.
    pub fn override_flags(&self) -> (SuggestedFlags, u64) {
        let sets = self.ready_with_flags.keys();
        let flags = sets.flat_map(SuggestedFlags::iter).collect();
        (flags, self.ready_with_flags.values().sum())
    }

    /// Prints which flags would allow more items.
    pub fn print_override_flags(&self, console: &mut Console) {
        let more = if self.ready_count > 0 { " more" } else { "" };
        let (flags, count) = self.override_flags();

        if count > 0 {
            let at_least = if self.is_partial { "At least " } else { "" };
            console.note(&format!(
                "{at_least}{count}{more} would be changed with {flags}."
            ));
        }
    }
}

//! The closing lines of a dry run, which say what the real run would need.

use std::collections::{BTreeMap, BTreeSet};

use crate::domain::change::Planned;
use crate::ui::Console;

pub(super) const DRY: &str = "Dry run: nothing was changed";
/// An unattended change of more items than this must say how many it expects.
pub(super) const MAX_UNATTENDED_ITEMS: u64 = 100;

/// The flags that approve an unattended change of `count` items. `count_is_optional` means that no `--expect` has to be added.
pub(super) fn approval(console: &Console, count: u64, count_is_optional: bool) -> Vec<String> {
    if console.interactive() {
        return Vec::new();
    }
    let expect = (count > MAX_UNATTENDED_ITEMS && !count_is_optional).then(|| format!("--expect {count}"));
    ["--yes".to_owned()].into_iter().chain(expect).collect()
}

#[derive(Clone, Debug, Default)]
pub(super) struct Requirements {
    /// How many items would, or might, be changed.
    pub ready: u64,
    /// How many more items each set of override flags would allow. Items that no flag helps are not counted.
    pub more: BTreeMap<String, u64>,
}

impl Requirements {
    pub fn add<F>(&mut self, item: &Planned<F>, given: &[&'static str]) {
        if item.ready(given) {
            self.ready += 1;
        } else if item.facts.is_some() {
            let flags: Option<BTreeSet<&str>> =
                item.standing(given).map(|objection| objection.flag).collect();
            if let Some(flags) = flags.filter(|flags| !flags.is_empty()) {
                *self.more.entry(Vec::from_iter(flags).join(" ")).or_default() += 1;
            }
        }
    }

    /// Prints what the real run would need. `approval` lists the flags that approve it, and `also` what it needs
    /// besides flags.
    pub fn print(&self, console: &mut Console, approval: &[String], also: &[&str]) {
        // If nothing would change without one particular set of flags, that set is a requirement.
        let alone = match (self.ready, self.more.len()) {
            (0, 1) => self.more.first_key_value().map(|(flags, _)| flags.clone()),
            _ => None,
        };
        if alone.is_none() {
            self.print_override_flags(console);
        }
        if self.ready == 0 && self.more.is_empty() {
            console.note(&format!("{DRY}; the real run would change nothing either"));
            return;
        }
        let one_of_them =
            (self.ready == 0 && alone.is_none()).then(|| "one of these sets of flags".to_owned());
        let flags = Vec::from_iter(approval.iter().cloned().chain(alone)).join(" ");
        let needs = [flags.as_str()].into_iter().chain(one_of_them.as_deref()).chain(also.iter().copied());
        let needs: Vec<&str> = needs.filter(|need| !need.is_empty()).collect();
        console.note(&match needs.as_slice() {
            [] => DRY.to_owned(),
            needs => format!("{DRY}; the real run would need: {}", needs.join(", ")),
        });
    }

    /// Prints which flags would allow more items.
    pub fn print_override_flags(&self, console: &mut Console) {
        let more = if self.ready > 0 { " more" } else { "" };
        for (flags, count) in &self.more {
            console.note(&format!("{count}{more} would be done with {flags}"));
        }
        if self.more.len() > 1 {
            let flags: BTreeSet<&str> = self.more.keys().flat_map(|flags| flags.split(' ')).collect();
            let flags = Vec::from_iter(flags).join(" ");
            let count: u64 = self.more.values().sum();
            console.note(&format!("all of these {count} would be done with {flags}"));
        }
    }
}

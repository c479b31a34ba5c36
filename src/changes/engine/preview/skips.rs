//! Counts the items that a change skips. Each item counts once, so the numbers add up.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::base::sentences::Sentences;
use crate::changes::report::MAX_LISTED_ITEMS;
use crate::domain::change::ItemOutcome;
use crate::domain::objection::{Objection, ObjectionCode, SuggestedFlag, with_flag};

const ASK_RECEIVERS: &str =
    "whizbang can't tell. Ask the receiving teams if late delivery is safe.";

#[derive(Debug, Default)]
pub struct SkipReasons {
    /// The items by the sentences of all their objections.
    groups: BTreeMap<Vec<String>, SkippedItems>,
}

#[derive(Debug)]
struct SkippedItems {
    count: u64,
    /// The first ids.
    ids: Vec<String>,
    /// The reasons of the first item.
    about_one: Sentences,
    /// Whether those say something that the sentences about many items lack.
    needs_details: bool,
    /// The flag for each sentence of the key.
    flags: Vec<Option<SuggestedFlag>>,
    has_unknown_order: bool,
}

/// Why some items would be skipped.
pub struct SkipReason {
    pub count: u64,
    pub ids: Vec<String>,
    pub sentences: Vec<String>,
}

impl SkipReasons {
    pub(super) fn add(&mut self, id: impl ToString, objections: &[&Objection]) {
        let mut objections = objections.to_vec();
        objections.dedup_by_key(|objection| objection.describe_many());

        let key = objections.iter().map(|known| known.describe_many());
        let group = self.groups.entry(key.collect()).or_insert_with(|| {
            let mut about_one = Sentences::default();
            for objection in &objections {
                about_one.extend(objection.explain().iter());
            }
            SkippedItems {
                count: 0,
                ids: Vec::new(),
                about_one,
                needs_details: objections
                    .iter()
                    .any(|known| known.code.needs_details() && known.stop.is_none()),
                flags: vec![None; objections.len()],
                has_unknown_order: objections
                    .iter()
                    .any(|known| known.code == ObjectionCode::OrderUnknown),
            }
        });

        group.count += 1;
        if group.ids.len() < MAX_LISTED_ITEMS {
            group.ids.push(id.to_string());
        }
        for (flag, objection) in group.flags.iter_mut().zip(objections) {
            *flag = objection.suggested_flag.max(*flag);
        }
    }

    /// Counts an item that was not changed. It may have had no objection.
    pub fn add_outcome(&mut self, outcome: &ItemOutcome) {
        let id = &outcome.requested_id;
        if outcome.objections.is_empty() {
            let code = outcome.objection_code();
            let code = code.unwrap_or(ObjectionCode::ServerRefused);
            self.add(id, &[&Objection::new(code, outcome.message())]);
        } else {
            self.add(id, &Vec::from_iter(&outcome.objections));
        }
    }

    pub fn merge(&mut self, other: Self) {
        for (key, items) in other.groups {
            let Some(known) = self.groups.get_mut(&key) else {
                self.groups.insert(key, items);
                continue;
            };
            known.count += items.count;
            for (flag, other_flag) in known.flags.iter_mut().zip(items.flags) {
                *flag = other_flag.max(*flag);
            }
        }
    }

    pub fn item_count(&self) -> u64 {
        self.groups.values().map(|items| items.count).sum()
    }

    /// Lists the reasons, the most frequent first.
    pub fn list(&self) -> Vec<SkipReason> {
        self.list_with(|items, about_many| match items.count {
            1 => vec![items.about_one.to_string()],
            _ => items.describe_many(about_many),
        })
    }

    /// Like [`list`](Self::list), for a sample in which each item stands for many.
    pub(super) fn list_for_sample(&self) -> Vec<SkipReason> {
        self.list_with(SkippedItems::describe_many)
    }

    fn list_with(
        &self,
        describe: impl Fn(&SkippedItems, &[String]) -> Vec<String>,
    ) -> Vec<SkipReason> {
        let mut reasons: Vec<SkipReason> = self
            .groups
            .iter()
            .map(|(about_many, items)| SkipReason {
                count: items.count,
                ids: items.ids.clone(),
                sentences: describe(items, about_many),
            })
            .collect();
        reasons.sort_by_key(|reason| Reverse(reason.count));
        reasons
    }
}

impl SkippedItems {
    fn describe_many(&self, about_many: &[String]) -> Vec<String> {
        let with_flags = about_many.iter().zip(&self.flags);
        let details = self.needs_details.then(|| self.about_one.to_string());
        with_flags
            .map(|(sentence, flag)| with_flag(sentence, *flag))
            .chain(self.has_unknown_order.then(|| ASK_RECEIVERS.to_owned()))
            .chain(details)
            .collect()
    }
}

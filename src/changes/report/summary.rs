//! Counts the warnings and the effects of many items.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use crate::base::sentences::Sentences;
use crate::domain::change::ItemOutcome;
use crate::domain::effect::{Effect, EffectKind};
use crate::domain::objection::{Warning, WarningKind};

/// How many kinds of warning a plan records.
const MAX_RECORDED_KINDS: usize = 8;

/// The warnings and effects of a set of items, counted by kind.
#[derive(Clone, Debug, Default)]
pub struct ItemSummary {
    /// The key is the wording for many items.
    kinds: BTreeMap<String, CountedFact>,
}

/// What the counts of a summary are out of.
#[derive(Clone, Copy, Debug)]
pub enum CountBasis {
    /// The number of changed items.
    Total(u64),
    /// Only a sample was checked, in which each item stands for this many.
    Sample(f64),
}

#[derive(Clone, Debug)]
struct CountedFact {
    role: FactRole,
    count: u64,
    /// The id of the first item, which `about_one` describes.
    first_id: String,
    about_one: Sentences,
    about_many: Sentences,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum FactRole {
    Risk,
    Warning,
    /// A warning that only scripts get.
    MinorWarning,
    /// A warning that a preview begins with.
    ForemostWarning,
    /// Any other effect, with its position among those of its item.
    News(usize),
}

impl FactRole {
    fn is_news(self) -> bool {
        matches!(self, Self::News(_))
    }
}

impl ItemSummary {
    /// Summarizes items that are, or would be, changed.
    pub fn of<'o>(outcomes: impl IntoIterator<Item = &'o ItemOutcome>) -> Self {
        let mut summary = Self::default();
        for outcome in outcomes {
            summary.add(&outcome.requested_id, &outcome.warnings, &outcome.effects);
        }
        summary
    }

    /// Counts an item. It counts once for each kind, however often it has that.
    pub fn add<'i>(
        &mut self,
        requested_id: &str,
        warnings: impl IntoIterator<Item = &'i Warning>,
        effects: impl IntoIterator<Item = &'i Effect>,
    ) {
        let warnings = warnings.into_iter().map(|warning| {
            let role = match warning.kind {
                _ if warning.is_listed() => FactRole::Warning,
                WarningKind::Foremost => FactRole::ForemostWarning,
                _ => FactRole::MinorWarning,
            };
            (role, &warning.about_one, &warning.about_many)
        });
        let effects = effects.into_iter().enumerate();
        let effects = effects.filter_map(|(position, effect)| {
            let role = match effect.kind {
                EffectKind::Risk => FactRole::Risk,
                EffectKind::News | EffectKind::Forecast => FactRole::News(position),
                EffectKind::Detail => return None,
            };
            Some((role, &effect.about_one, &effect.about_many))
        });

        let mut counted_kinds = BTreeSet::new();
        for (role, about_one, about_many) in warnings.chain(effects) {
            let key = about_many.to_string();
            if counted_kinds.insert(key.clone()) {
                let fact = self.kinds.entry(key).or_insert_with(|| CountedFact {
                    role,
                    count: 0,
                    first_id: requested_id.to_owned(),
                    about_one: about_one.clone(),
                    about_many: about_many.clone(),
                });
                fact.count += 1;
            }
        }
    }

    pub fn merge(&mut self, other: Self) {
        for (key, fact) in other.kinds {
            let count = fact.count;
            let entry = self.kinds.entry(key);
            entry
                .and_modify(|known| known.count += count)
                .or_insert(fact);
        }
    }

    /// The key of each kind, and how many items have it.
    pub fn counts(&self) -> impl Iterator<Item = (String, u64)> {
        let kinds = self.kinds.iter();
        kinds.map(|(key, fact)| (key.clone(), fact.count))
    }

    /// Removes the kinds for whose key and count `is_known` is true.
    pub fn without(mut self, is_known: impl Fn(&str, u64) -> bool) -> Self {
        self.kinds.retain(|key, fact| !is_known(key, fact.count));
        self
    }

    /// The risks and then the warnings, each with the most frequent first.
    fn warnings(&self) -> Vec<&CountedFact> {
        let mut facts = Vec::from_iter(self.kinds.values());
        facts.retain(|fact| !fact.role.is_news());
        facts.sort_by_key(|fact| (fact.role != FactRole::Risk, Reverse(fact.count)));
        facts
    }

    /// The first kinds of warnings, each with its count.
    pub fn top_warnings(&self) -> impl Iterator<Item = (u64, String)> {
        let facts = self.warnings().into_iter().take(MAX_RECORDED_KINDS);
        facts.map(|fact| (fact.count, fact.text().to_string()))
    }

    pub fn foremost_warnings(&self) -> Vec<String> {
        let facts = self.kinds.values();
        let foremost = facts.filter(|fact| fact.role == FactRole::ForemostWarning);
        foremost.map(|fact| fact.text().to_string()).collect()
    }

    /// Formats the risks and the warnings for people, with a line for each kind.
    pub fn warning_lines(&self, basis: CountBasis) -> Vec<String> {
        let mut facts = self.warnings();
        facts.retain(|fact| matches!(fact.role, FactRole::Risk | FactRole::Warning));
        let lines = facts.into_iter().map(|fact| fact.format(basis).join(" "));
        lines.collect()
    }

    /// Formats the other effects in the order in which the verb gave them, with a line for each
    /// sentence.
    pub fn news_lines(&self, basis: CountBasis) -> Vec<String> {
        let mut facts = Vec::from_iter(self.kinds.values());
        facts.retain(|fact| fact.role.is_news());
        facts.sort_by_key(|fact| (fact.role, Reverse(fact.count)));
        let lines = facts.into_iter().flat_map(|fact| fact.format(basis));
        lines.collect()
    }

    pub fn warnings_to_json(&self) -> Value {
        let to_json = |fact: &CountedFact| {
            let message = fact.about_one.to_string();
            json!({"count": fact.count, "id": fact.first_id, "message": message})
        };
        self.warnings().into_iter().map(to_json).collect()
    }
}

impl CountedFact {
    fn text(&self) -> &Sentences {
        match self.count {
            1 => &self.about_one,
            _ => &self.about_many,
        }
    }

    /// Lists the sentences. The first says how many items they are about, unless that is all.
    fn format(&self, basis: CountBasis) -> Vec<String> {
        let (prefix, text) = match (basis, self.count) {
            (CountBasis::Sample(scale), count) => {
                let estimate = (count as f64 * scale).round();
                (format!("(about {estimate}) "), &self.about_many)
            }
            (CountBasis::Total(1), 1) if self.role.is_news() => (String::new(), &self.about_one),
            (CountBasis::Total(_), 1) => (format!("({}) ", self.first_id), &self.about_one),
            (CountBasis::Total(total), count) if count < total => {
                (format!("({count} of {total}) "), &self.about_many)
            }
            (CountBasis::Total(_), _) => (String::new(), &self.about_many),
        };

        let mut sentences = text.iter();
        let first = sentences.next().map(|first| format!("{prefix}{first}"));
        let others = sentences.map(str::to_owned);
        first.into_iter().chain(others).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::CountBasis::{Sample, Total};
    use super::*;

    fn overtaken_by(count: u32) -> Effect {
        Effect::risk(format!("{count} overtake it."), "Others overtake them.")
    }

    fn waits() -> Effect {
        Effect::new("It waits. Replay it.", "They wait. Replay them.")
    }

    #[test]
    fn warnings_are_counted_by_their_wording_for_many() {
        let seen = |times: u32| Warning::new(format!("It was seen {times} times."), "They recur.");
        let late = Warning::new("It is late.", "They are late.");

        let mut summary = ItemSummary::default();
        summary.add("a", &[seen(3)], []);
        let mut other = ItemSummary::default();
        other.add("b", &[seen(41), seen(42), late], []);
        summary.merge(other);

        assert_eq!(
            summary.warning_lines(Total(3)),
            ["(2 of 3) They recur.", "(b) It is late."]
        );
        assert_eq!(summary.warning_lines(Total(2))[0], "They recur.");
        assert_eq!(
            summary.warning_lines(Sample(20.0)),
            ["(about 40) They recur.", "(about 20) They are late."]
        );
        assert_eq!(summary.warnings_to_json()[0]["count"], 2);
    }

    #[test]
    fn a_risk_is_counted_although_its_sentences_differ() {
        let mut summary = ItemSummary::default();
        summary.add("a", [], &[waits(), overtaken_by(1)]);
        summary.add("b", [], &[waits(), overtaken_by(2)]);
        summary.add("c", [], &[waits(), Effect::detail("Nothing follows it.")]);

        assert_eq!(
            summary.warning_lines(Total(3)),
            ["(2 of 3) Others overtake them."]
        );
        assert_eq!(summary.news_lines(Total(3)), ["They wait.", "Replay them."]);
        assert_eq!(
            summary.news_lines(Sample(100.0)),
            ["(about 300) They wait.", "Replay them."]
        );
    }

    #[test]
    fn frequent_warnings_never_displace_a_rare_risk() {
        let warnings = (0..=MAX_RECORDED_KINDS).map(|n| Warning::general(format!("Warning {n}.")));
        let warnings = Vec::from_iter(warnings);

        let mut summary = ItemSummary::default();
        summary.add("a", &warnings, []);
        summary.add("b", &warnings, &[overtaken_by(2)]);

        let first = summary.top_warnings().next();
        assert_eq!(first, Some((1, "2 overtake it.".to_owned())));
    }

    #[test]
    fn only_scripts_get_a_minor_warning() {
        let mut summary = ItemSummary::default();
        summary.add("a", &[Warning::general("It is an event.").minor()], []);

        assert!(summary.warning_lines(Total(1)).is_empty());
        assert!(summary.warning_lines(Sample(2.0)).is_empty());
        assert_eq!(summary.warnings_to_json()[0]["message"], "It is an event.");
    }
}

//! Groups the warnings about many items. Warnings that differ only in ids, numbers and times count
//! as one kind.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::domain::change::{ItemResult, Outcome};
use crate::domain::group_example::Example;
use crate::domain::replay::restore::NEW;
use crate::domain::signature::masked;

/// How many kinds a plan records.
const KINDS: usize = 8;
/// How many kinds are printed with a result. People don't read more.
const PRINTED: usize = 3;

#[derive(Clone, Debug, Default)]
pub struct Warnings {
    kinds: BTreeMap<String, WarningKind>,
}

#[derive(Clone, Debug)]
struct WarningKind {
    count: u64,
    /// The id of the first item with this warning.
    named: String,
    example: Example,
}

impl Warnings {
    /// Collects the warnings of the items that were changed.
    pub fn of(outcomes: &[Outcome]) -> Self {
        let mut warnings = Self::default();
        for outcome in outcomes
            .iter()
            .filter(|outcome| outcome.result == ItemResult::Done)
        {
            let lost = outcome.after["lost"]
                .as_array()
                .into_iter()
                .flatten()
                .filter_map(Value::as_str);
            let lost: Vec<&str> = lost.filter(|name| !NEW.contains(name)).collect();
            let lost = (!lost.is_empty())
                .then(|| format!("it was requeued without its {}", lost.join(", ")));

            warnings.add(&outcome.named, lost.iter().chain(&outcome.warnings));
        }
        warnings
    }

    pub fn add<'w>(&mut self, named: impl ToString, texts: impl IntoIterator<Item = &'w String>) {
        for text in texts {
            let kind = self
                .kinds
                .entry(masked(text))
                .or_insert_with(|| WarningKind {
                    count: 0,
                    named: named.to_string(),
                    example: Example::new(text),
                });
            kind.example.add(text);
            kind.count += 1;
        }
    }

    pub fn merge(&mut self, more: Self) {
        for (kind, found) in more.kinds {
            match self.kinds.get_mut(&kind) {
                Some(known) => {
                    known.count += found.count;
                    known.example.add(&found.example.text);
                    known.example.is_shared &= found.example.is_shared;
                }
                None => drop(self.kinds.insert(kind, found)),
            }
        }
    }

    /// The most frequent kinds of warnings, each with its count and an example.
    pub fn counted(&self) -> impl Iterator<Item = (u64, String)> {
        self.kinds()
            .into_iter()
            .take(KINDS)
            .map(|kind| (kind.count, kind.example.to_string()))
    }

    fn kinds(&self) -> Vec<&WarningKind> {
        let mut kinds: Vec<&WarningKind> = self.kinds.values().collect();
        kinds.sort_by_key(|kind| std::cmp::Reverse(kind.count));
        kinds
    }

    /// One sentence for each kind, the most frequent first.
    pub fn lines(&self) -> impl Iterator<Item = String> {
        let kinds = self.kinds();
        let more = kinds.len().saturating_sub(PRINTED);
        let lines = kinds.into_iter().take(PRINTED).map(
            |WarningKind {
                 count,
                 named,
                 example,
             }| match count {
                1 => format!("{named}: {}", example.text),
                _ => format!("{count} items, such as {named}: {}", example.text),
            },
        );

        lines.chain(
            (more > 0).then(|| {
                format!("other warnings not shown: {more} (use `-o json` to see them all)")
            }),
        )
    }

    pub fn value(&self) -> Value {
        let kind = |WarningKind {
                        count,
                        named,
                        example,
                    }: &WarningKind| json!({"count": count, "id": named, "message": example.text});
        self.kinds().into_iter().map(kind).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use uuid::Uuid;

    #[test]
    fn warnings_that_differ_only_in_numbers_are_grouped() {
        let outcome = |warning: &str, lost: Value| Outcome {
            named: Uuid::from_u128(7).to_string(),
            target: None,
            result: ItemResult::Done,
            code: None,
            message: String::new(),
            warnings: vec![warning.to_owned()],
            after: json!({"lost": lost}),
        };
        let mut warnings = Warnings::of(&[outcome("it was seen 3 times", json!([]))]);
        warnings.merge(Warnings::of(&[
            outcome("it was seen 41 times", json!(["scope"])),
            outcome("it waits", json!([])),
        ]));

        let id = Uuid::from_u128(7);
        assert_eq!(
            warnings.lines().collect::<Vec<_>>(),
            [
                format!("2 items, such as {id}: it was seen 3 times"),
                format!("{id}: it waits"),
                format!("{id}: it was requeued without its scope"),
            ]
        );
        assert_eq!(warnings.value()[0]["count"], 2);
    }
}

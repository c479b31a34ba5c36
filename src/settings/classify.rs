//! Reads the `[[classify]]` rules and `[judgement]` thresholds, and builds the [`Judge`] for the
//! active profile.

use std::fmt::Display;
use std::marker::PhantomData;
use std::str::FromStr;

use serde::de::{SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::file::{Fault, key_problems};
use crate::base::glob::Glob;
use crate::domain::failure_reason::FailureReason;
use crate::domain::judgement::{
    ExceptionName, Judge, Limits, Override, Pattern, RULES, Rule, StatusCondition, Verdict,
};
use crate::domain::signature::ErrorSignature;

/// A rule as written; each condition is one value or a list of them.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ClassifyFile {
    name: Option<String>,
    #[serde(default, deserialize_with = "one")]
    verdict: Option<Verdict>,
    #[serde(default, deserialize_with = "many")]
    message_type: Vec<Glob>,
    #[serde(default, deserialize_with = "many")]
    reason: Vec<FailureReason>,
    #[serde(default, deserialize_with = "many")]
    status: Vec<StatusCondition>,
    #[serde(default, deserialize_with = "many")]
    exception: Vec<ExceptionName>,
    #[serde(default, deserialize_with = "many")]
    error_contains: Vec<String>,
    #[serde(default, deserialize_with = "many")]
    error_matches: Vec<Pattern>,
    #[serde(default, deserialize_with = "many")]
    signature: Vec<ErrorSignature>,
    profiles: Option<Vec<String>>,
}

impl ClassifyFile {
    fn rule(self) -> Option<Rule> {
        Some(Rule {
            name: self.name?,
            verdict: self.verdict?,
            message_types: self.message_type,
            reasons: self.reason,
            statuses: self.status,
            exceptions: self.exception,
            error_contains: self.error_contains,
            error_matches: self.error_matches,
            signatures: self.signature,
        })
    }
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct JudgementFile {
    #[serde(default, deserialize_with = "count")]
    attempts: Option<i32>,
    #[serde(default, deserialize_with = "count")]
    same_error: Option<i32>,
    #[serde(default, deserialize_with = "ending")]
    after_retries: Option<Verdict>,
    #[serde(default)]
    by_type: Vec<ByTypeFile>,
}

/// Threshold overrides for some message types.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ByTypeFile {
    #[serde(default, deserialize_with = "one")]
    message_type: Option<Glob>,
    #[serde(default, deserialize_with = "count")]
    attempts: Option<i32>,
    #[serde(default, deserialize_with = "count")]
    same_error: Option<i32>,
    #[serde(default, deserialize_with = "ending")]
    after_retries: Option<Verdict>,
    profiles: Option<Vec<String>>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Classification {
    pub rules: Vec<ClassifyFile>,
    pub judgement: JudgementFile,
}

impl Classification {
    /// Builds a judge from the sections that apply to `profile`.
    pub fn judge(self, profile: Option<&str>) -> Judge {
        let holds = |profiles: &Option<Vec<String>>| match profiles {
            None => true,
            Some(names) => profile.is_some_and(|profile| names.iter().any(|name| name == profile)),
        };
        let default = Limits::default();

        let JudgementFile {
            attempts,
            same_error,
            after_retries,
            by_type,
        } = self.judgement;

        let other = |one: ByTypeFile| {
            let ByTypeFile {
                message_type,
                attempts,
                same_error,
                after_retries,
                ..
            } = one;

            Some(Override {
                message_type: message_type?,
                attempts,
                same_error,
                after_retries,
            })
        };

        Judge {
            rules: self
                .rules
                .into_iter()
                .filter(|one| holds(&one.profiles))
                .filter_map(ClassifyFile::rule)
                .collect(),
            limits: Limits {
                attempts: attempts.unwrap_or(default.attempts),
                same_error: same_error.unwrap_or(default.same_error),
                after_retries: after_retries.unwrap_or(default.after_retries),
            },
            overrides: by_type
                .into_iter()
                .filter(|one| holds(&one.profiles))
                .filter_map(other)
                .collect(),
        }
    }

    /// Lists every reference to a profile, with the section that makes it.
    pub fn profiles(&self) -> impl Iterator<Item = (String, &str)> {
        let rules = self.rules.iter().map(|rule| {
            (
                format!("the rule `{}`", rule.name.as_deref().unwrap_or_default()),
                &rule.profiles,
            )
        });

        let numbers = self
            .judgement
            .by_type
            .iter()
            .map(|one| ("judgement.by_type".to_owned(), &one.profiles));

        rules.chain(numbers).flat_map(|(what, profiles)| {
            profiles
                .iter()
                .flatten()
                .map(move |profile| (what.clone(), profile.as_str()))
        })
    }
}

/// Validates `[[classify]]`.
pub(super) fn classify_problems(rules: &Spanned<DeValue<'_>>, faults: &mut Vec<Fault>) {
    let mut names = Vec::new();
    each(rules, "classify", faults, |at, path, keys, faults| {
        key_problems::<ClassifyFile>(keys, path, faults);
        for key in ["name", "verdict"] {
            if !has(keys, key) {
                faults.push(Fault::new(at, format!("{path} has no {key}")));
            }
        }

        let conditions = keys
            .iter()
            .filter(|(key, _)| !["name", "verdict", "profiles"].contains(&key.get_ref().as_ref()));

        if conditions.count() == 0 {
            faults.push(Fault::new(
                at,
                format!("{path} has no condition, so it would match everything"),
            ));
        }

        let name = keys
            .iter()
            .find(|(key, _)| key.get_ref() == "name")
            .and_then(|(_, value)| value.get_ref().as_str());
        let Some(name) = name.map(str::to_owned) else {
            return;
        };

        if name.trim().is_empty() || name.chars().any(char::is_control) {
            faults.push(Fault::new(
                at,
                format!("{path}.name is empty or contains control characters"),
            ));
        } else if RULES.iter().any(|rule| rule.name == name) {
            faults.push(Fault::new(
                at,
                format!("{path}: `{name}` is the name of a built-in rule"),
            ));
        } else if names.contains(&name) {
            faults.push(Fault::new(
                at,
                format!("{path}: duplicate rule name `{name}`"),
            ));
        }

        names.push(name);
    });
}

/// Validates `[judgement]`.
pub(super) fn judgement_problems(keys: &DeTable<'_>, faults: &mut Vec<Fault>) {
    for (key, value) in keys.iter() {
        if key.get_ref() != "by_type" {
            let mut one = DeTable::new();
            one.insert(key.clone(), value.clone());
            key_problems::<JudgementFile>(&one, "judgement", faults);
            continue;
        }

        each(
            value,
            "judgement.by_type",
            faults,
            |at, path, keys, faults| {
                key_problems::<ByTypeFile>(keys, path, faults);
                if !has(keys, "message_type") {
                    faults.push(Fault::new(at, format!("{path} has no message_type")));
                }
            },
        );
    }
}

fn has(keys: &DeTable<'_>, name: &str) -> bool {
    keys.iter().any(|(key, _)| key.get_ref() == name)
}

/// Visits each table in an array. Paths count from 1, so the second is `name[2]`.
fn each(
    value: &Spanned<DeValue<'_>>,
    name: &str,
    faults: &mut Vec<Fault>,
    mut look: impl FnMut(usize, &str, &DeTable<'_>, &mut Vec<Fault>),
) {
    let wrong = |at: usize| {
        Fault::new(
            at,
            format!("{name} is not an array of tables; write [[{name}]]"),
        )
    };
    let DeValue::Array(items) = value.get_ref() else {
        faults.push(wrong(value.span().start));
        return;
    };

    for (number, item) in items.iter().enumerate() {
        match item.get_ref() {
            DeValue::Table(keys) => {
                look(
                    item.span().start,
                    &format!("{name}[{}]", number + 1),
                    keys,
                    faults,
                );
            }
            _ => faults.push(wrong(item.span().start)),
        }
    }
}

fn one<'de, D: Deserializer<'de>, T: FromStr<Err: Display>>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    let text = String::deserialize(deserializer)?;
    text.parse().map(Some).map_err(serde::de::Error::custom)
}

fn count<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<i32>, D::Error> {
    match i32::deserialize(deserializer)? {
        number if number > 0 => Ok(Some(number)),
        _ => Err(serde::de::Error::custom("must be a number greater than 0")),
    }
}

fn ending<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Verdict>, D::Error> {
    match one(deserializer)? {
        Some(verdict @ (Verdict::Quarantine | Verdict::Compensate)) => Ok(Some(verdict)),
        _ => Err(serde::de::Error::custom("must be quarantine or compensate")),
    }
}

fn many<'de, D: Deserializer<'de>, T: FromStr<Err: Display>>(
    deserializer: D,
) -> Result<Vec<T>, D::Error> {
    struct Values<T>(PhantomData<T>);
    impl<'de, T: FromStr<Err: Display>> Visitor<'de> for Values<T> {
        type Value = Vec<T>;

        fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.write_str("a value or a list of values")
        }

        fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<Vec<T>, E> {
            text.parse().map(|value| vec![value]).map_err(E::custom)
        }

        fn visit_i64<E: serde::de::Error>(self, number: i64) -> Result<Vec<T>, E> {
            self.visit_str(&number.to_string())
        }

        fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Vec<T>, A::Error> {
            let mut values = Vec::new();
            while let Some(Value(value)) = list.next_element::<Value<T>>()? {
                values.push(value);
            }

            if values.is_empty() {
                return Err(serde::de::Error::custom("an empty list matches nothing"));
            }
            Ok(values)
        }
    }

    deserializer.deserialize_any(Values(PhantomData))
}

struct Value<T>(T);

impl<'de, T: FromStr<Err: Display>> Deserialize<'de> for Value<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut values = many(deserializer)?;
        match (values.pop(), values.is_empty()) {
            (Some(value), true) => Ok(Self(value)),
            _ => Err(serde::de::Error::custom("nested lists are not allowed")),
        }
    }
}

//! Reads the `[[classify]]` rules and `[judgement]` thresholds, and builds the [`Judge`] for the
//! active profile.

use std::fmt::Display;
use std::marker::PhantomData;
use std::str::FromStr;

use serde::de::{SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::file::{ConfigFault, deserialize_from_str, validate_key, validate_keys};
use super::profile::applies_to;
use crate::base::glob::Glob;
use crate::domain::failure_reason::FailureReason;
use crate::domain::judgement::{
    BUILT_IN_RULES, ConfiguredRule, ErrorPattern, ExceptionName, Judge, JudgementLimits,
    LimitsOverride, StatusCondition, Verdict,
};
use crate::domain::signature::ErrorSignature;

/// A `[[classify]]` section. Each condition is one value or a list of values.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ClassifyFile {
    /// The name that `classify` shows.
    name: Option<String>,
    /// `retry`, `quarantine`, `compensate`, `probe` or `page`.
    #[serde(default, deserialize_with = "deserialize_from_str")]
    verdict: Option<Verdict>,
    /// Matches the type, with the wildcards `*` and `?`. Like each condition, it can be a list.
    #[serde(default, deserialize_with = "deserialize_one_or_many")]
    message_type: Vec<Glob>,
    /// Matches the failure reason.
    #[serde(default, deserialize_with = "deserialize_one_or_many")]
    reason: Vec<FailureReason>,
    /// Matches an HTTP status, such as `404` or `"5xx"`.
    #[serde(default, deserialize_with = "deserialize_one_or_many")]
    status: Vec<StatusCondition>,
    /// Matches the name of an exception.
    #[serde(default, deserialize_with = "deserialize_one_or_many")]
    exception: Vec<ExceptionName>,
    /// Matches a part of the error.
    #[serde(default, deserialize_with = "deserialize_one_or_many")]
    error_contains: Vec<String>,
    /// Matches the error with a regular expression.
    #[serde(default, deserialize_with = "deserialize_one_or_many")]
    error_matches: Vec<ErrorPattern>,
    /// Matches an error group, by all 16 digits.
    #[serde(default, deserialize_with = "deserialize_one_or_many")]
    signature: Vec<ErrorSignature>,
    /// The profiles that it applies to. By default, it applies even without a profile.
    profiles: Option<Vec<String>>,
}

impl ClassifyFile {
    fn into_rule(self) -> Option<ConfiguredRule> {
        Some(ConfiguredRule {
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

/// The `[judgement]` section.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct JudgementFile {
    /// The attempts that a transient error is allowed. The default is 8.
    #[serde(default, deserialize_with = "deserialize_positive")]
    attempts: Option<i32>,
    /// How often the same error must occur to count as poison. The default is 5.
    #[serde(default, deserialize_with = "deserialize_positive")]
    same_error: Option<i32>,
    /// The verdict on a transient error after its deadline. The default is `quarantine`.
    #[serde(default, deserialize_with = "deserialize_final_verdict")]
    after_retries: Option<Verdict>,
    /// Other values of these three keys, each for a `message_type` and optionally some `profiles`.
    #[serde(default)]
    by_type: Vec<ByTypeFile>,
}

/// A `[[judgement.by_type]]` section, which overrides the thresholds for some message types.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ByTypeFile {
    #[serde(default, deserialize_with = "deserialize_from_str")]
    message_type: Option<Glob>,
    #[serde(default, deserialize_with = "deserialize_positive")]
    attempts: Option<i32>,
    #[serde(default, deserialize_with = "deserialize_positive")]
    same_error: Option<i32>,
    #[serde(default, deserialize_with = "deserialize_final_verdict")]
    after_retries: Option<Verdict>,
    profiles: Option<Vec<String>>,
}

impl ByTypeFile {
    fn into_override(self) -> Option<LimitsOverride> {
        Some(LimitsOverride {
            message_type: self.message_type?,
            attempts: self.attempts,
            same_error: self.same_error,
            after_retries: self.after_retries,
        })
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct ClassificationConfig {
    pub rules: Vec<ClassifyFile>,
    pub judgement: JudgementFile,
}

impl ClassificationConfig {
    /// Builds a judge from the sections that apply to `profile`.
    pub fn into_judge(self, profile: Option<&str>) -> Judge {
        let rules = self
            .rules
            .into_iter()
            .filter(|rule| applies_to(rule.profiles.as_deref(), profile))
            .filter_map(ClassifyFile::into_rule)
            .collect();

        let judgement = self.judgement;
        let defaults = JudgementLimits::default();
        let limits = JudgementLimits {
            attempts: judgement.attempts.unwrap_or(defaults.attempts),
            same_error: judgement.same_error.unwrap_or(defaults.same_error),
            after_retries: judgement.after_retries.unwrap_or(defaults.after_retries),
        };

        let overrides = judgement
            .by_type
            .into_iter()
            .filter(|section| applies_to(section.profiles.as_deref(), profile))
            .filter_map(ByTypeFile::into_override)
            .collect();

        Judge {
            rules,
            limits,
            overrides,
        }
    }

    /// Lists every reference to a profile as `(description of the section, profile name)`.
    pub fn profile_references(&self) -> Vec<(String, &str)> {
        let mut references = Vec::new();
        for rule in &self.rules {
            let name = rule.name.as_deref().unwrap_or_default();
            for profile in rule.profiles.iter().flatten() {
                references.push((format!("the rule `{name}`"), profile.as_str()));
            }
        }

        for section in &self.judgement.by_type {
            for profile in section.profiles.iter().flatten() {
                references.push(("judgement.by_type".to_owned(), profile.as_str()));
            }
        }
        references
    }
}

/// Validates `[[classify]]`.
pub(super) fn validate_classify_rules(rules: &Spanned<DeValue<'_>>, faults: &mut Vec<ConfigFault>) {
    let mut names = Vec::new();
    for_each_table(rules, "classify", faults, |offset, path, keys, faults| {
        validate_rule(offset, path, keys, faults);

        if let Some(name) = keys.get("name").and_then(|name| name.get_ref().as_str()) {
            if let Some(message) = rule_name_problem(path, name, &names) {
                faults.push(ConfigFault::new(offset, message));
            }
            names.push(name.to_owned());
        }
    });
}

fn validate_rule(offset: usize, path: &str, keys: &DeTable<'_>, faults: &mut Vec<ConfigFault>) {
    validate_keys::<ClassifyFile>(keys, path, faults);
    for required in ["name", "verdict"] {
        if !keys.contains_key(required) {
            faults.push(ConfigFault::new(
                offset,
                format!("{path} has no {required}"),
            ));
        }
    }

    let has_condition = keys
        .iter()
        .any(|(key, _)| !["name", "verdict", "profiles"].contains(&key.get_ref().as_ref()));
    if !has_condition {
        let message = format!("{path} has no condition, so it would match everything");
        faults.push(ConfigFault::new(offset, message));
    }
}

fn rule_name_problem(path: &str, name: &str, earlier_names: &[String]) -> Option<String> {
    if name.trim().is_empty() || name.chars().any(char::is_control) {
        Some(format!(
            "{path}.name is empty or contains control characters"
        ))
    } else if BUILT_IN_RULES.iter().any(|rule| rule.name == name) {
        Some(format!("{path}: `{name}` is the name of a built-in rule"))
    } else if earlier_names.iter().any(|earlier| earlier == name) {
        Some(format!("{path}: duplicate rule name `{name}`"))
    } else {
        None
    }
}

/// Validates `[judgement]`.
pub(super) fn validate_judgement(keys: &DeTable<'_>, faults: &mut Vec<ConfigFault>) {
    for (key, value) in keys.iter() {
        if key.get_ref() == "by_type" {
            for_each_table(value, "judgement.by_type", faults, validate_by_type);
        } else {
            validate_key::<JudgementFile>(key, value, "judgement", faults);
        }
    }
}

fn validate_by_type(offset: usize, path: &str, keys: &DeTable<'_>, faults: &mut Vec<ConfigFault>) {
    validate_keys::<ByTypeFile>(keys, path, faults);
    if !keys.contains_key("message_type") {
        faults.push(ConfigFault::new(
            offset,
            format!("{path} has no message_type"),
        ));
    }
}

/// Calls `validate` with the offset, path and keys of each table in an array. Paths count from 1,
/// so the second is `name[2]`.
pub(super) fn for_each_table(
    value: &Spanned<DeValue<'_>>,
    name: &str,
    faults: &mut Vec<ConfigFault>,
    mut validate: impl FnMut(usize, &str, &DeTable<'_>, &mut Vec<ConfigFault>),
) {
    let wrong_type_message = format!("{name} is not an array of tables; write [[{name}]]");
    let DeValue::Array(items) = value.get_ref() else {
        faults.push(ConfigFault::new(value.span().start, wrong_type_message));
        return;
    };

    for (index, item) in items.iter().enumerate() {
        let offset = item.span().start;
        match item.get_ref() {
            DeValue::Table(keys) => {
                validate(offset, &format!("{name}[{}]", index + 1), keys, faults);
            }
            _ => faults.push(ConfigFault::new(offset, &wrong_type_message)),
        }
    }
}

fn deserialize_positive<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<i32>, D::Error> {
    match i32::deserialize(deserializer)? {
        number if number > 0 => Ok(Some(number)),
        _ => Err(serde::de::Error::custom("must be a number greater than 0")),
    }
}

/// Accepts only verdicts that end the retries.
fn deserialize_final_verdict<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Verdict>, D::Error> {
    match deserialize_from_str(deserializer)? {
        Some(verdict @ (Verdict::Quarantine | Verdict::Compensate)) => Ok(Some(verdict)),
        _ => Err(serde::de::Error::custom("must be quarantine or compensate")),
    }
}

fn deserialize_one_or_many<'de, D: Deserializer<'de>, T: FromStr<Err: Display>>(
    deserializer: D,
) -> Result<Vec<T>, D::Error> {
    let values = deserialize_any_number(deserializer)?;
    if values.is_empty() {
        return Err(serde::de::Error::custom("an empty list matches nothing"));
    }
    Ok(values)
}

/// Deserializes one value, or a list that may be empty.
pub(super) fn deserialize_any_number<'de, D: Deserializer<'de>, T: FromStr<Err: Display>>(
    deserializer: D,
) -> Result<Vec<T>, D::Error> {
    deserializer.deserialize_any(OneOrManyVisitor(PhantomData))
}

struct OneOrManyVisitor<T>(PhantomData<T>);

impl<'de, T: FromStr<Err: Display>> Visitor<'de> for OneOrManyVisitor<T> {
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
        while let Some(ListElement(value)) = list.next_element::<ListElement<T>>()? {
            values.push(value);
        }
        Ok(values)
    }
}

struct ListElement<T>(T);

impl<'de, T: FromStr<Err: Display>> Deserialize<'de> for ListElement<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match <[T; 1]>::try_from(deserialize_one_or_many::<D, T>(deserializer)?) {
            Ok([value]) => Ok(Self(value)),
            Err(_) => Err(serde::de::Error::custom("nested lists are not allowed")),
        }
    }
}

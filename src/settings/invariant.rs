//! Reads and validates `[[invariant]]` sections.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Deserialize;
use toml::Spanned;
use toml::de::DeValue;

use super::file::{
    ConfigFault, deserialize_duration, deserialize_from_str, validate_keys, wrong_type_fault,
};
use super::profile::applies_to;
use crate::domain::invariant::{
    Invariant, InvariantQuery, InvariantSeverity, RepairPolicy, name_error,
};

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct InvariantFile {
    /// The invariant's name.
    pub name: Option<String>,
    /// A query that returns a row for each violation, with a `saga_id` or `key` column. The other
    /// columns are details. A nonzero `amount` or `at_risk` means that money is at risk.
    query: Option<String>,
    /// `warning`, or `critical`, which is the default.
    #[serde(default, deserialize_with = "deserialize_from_str")]
    severity: Option<InvariantSeverity>,
    /// `compensate`, `probe-and-complete`, or `human`, which is the default.
    #[serde(default, deserialize_with = "deserialize_from_str")]
    repair: Option<RepairPolicy>,
    /// The name of the saga that `saga_id` refers to.
    saga: Option<String>,
    /// The query's timeout. The default is 5 seconds.
    #[serde(default, deserialize_with = "deserialize_duration")]
    timeout: Option<Duration>,
    /// The profiles that it applies to. By default, it applies even without a profile.
    pub profiles: Option<Vec<String>>,
}

impl InvariantFile {
    /// Builds the invariant. Returns `None` if the section is incomplete or does not apply to
    /// `profile`.
    pub fn into_invariant(self, profile: Option<&str>) -> Option<Invariant> {
        if !applies_to(self.profiles.as_deref(), profile) {
            return None;
        }

        Some(Invariant {
            name: self.name?,
            query: InvariantQuery::Configured(self.query?),
            severity: self.severity.unwrap_or(InvariantSeverity::Critical),
            repair: self.repair.unwrap_or(RepairPolicy::Human),
            saga: self.saga,
            timeout: self.timeout,
        })
    }
}

pub(super) fn validate(sections: &[Spanned<DeValue<'_>>], faults: &mut Vec<ConfigFault>) {
    let mut names = BTreeSet::new();
    for section in sections {
        let offset = section.span().start;
        let DeValue::Table(keys) = section.get_ref() else {
            faults.push(wrong_type_fault(
                offset,
                "invariant",
                section.get_ref(),
                "a table",
            ));
            continue;
        };

        validate_keys::<InvariantFile>(keys, "invariant", faults);
        for required in ["name", "query"] {
            match keys.get(required).map(Spanned::get_ref) {
                None => faults.push(ConfigFault::new(
                    offset,
                    format!("an invariant has no {required}"),
                )),
                Some(DeValue::String(text)) if text.trim().is_empty() => {
                    let message = format!("an invariant's {required} is empty");
                    faults.push(ConfigFault::new(offset, message));
                }
                Some(_) => {}
            }
        }

        let Some(DeValue::String(name)) = keys.get("name").map(Spanned::get_ref) else {
            continue;
        };
        if !name.trim().is_empty()
            && let Some(problem) = name_error(name)
        {
            faults.push(ConfigFault::new(
                offset,
                format!("invariant.name is {problem}"),
            ));
        }
        if !names.insert(name.to_string()) {
            faults.push(ConfigFault::new(
                offset,
                format!("duplicate invariant name {name}"),
            ));
        }
    }
}

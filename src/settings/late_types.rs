//! Reads the `[[may_arrive_late]]` sections.

use serde::Deserialize;
use toml::Spanned;
use toml::de::DeValue;

use super::classify::{deserialize_any_number, for_each_table};
use super::file::{ConfigFault, validate_keys};
use super::profile::applies_to;
use crate::base::glob::Glob;
use crate::domain::replay::late_types::{LateTypes, MAY_ARRIVE_LATE};

/// A `[[may_arrive_late]]` section.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct LateTypesFile {
    /// A type or a list of types, named as for `--type`. A name without a namespace matches in
    /// every namespace. They are replayed as with `--allow-unknown-order`. This never applies to
    /// projections.
    #[serde(default, deserialize_with = "deserialize_any_number")]
    message_type: Vec<Glob>,
    /// The profiles that it applies to. By default, it applies even without a profile.
    pub profiles: Option<Vec<String>>,
}

/// Keeps the types that apply to `profile`.
pub(super) fn active(sections: Vec<LateTypesFile>, profile: Option<&str>) -> LateTypes {
    let sections = sections.into_iter();
    let active = sections.filter(|section| applies_to(section.profiles.as_deref(), profile));
    LateTypes(active.flat_map(|section| section.message_type).collect())
}

pub(super) fn validate(sections: &Spanned<DeValue<'_>>, faults: &mut Vec<ConfigFault>) {
    for_each_table(
        sections,
        MAY_ARRIVE_LATE,
        faults,
        |offset, path, keys, faults| {
            validate_keys::<LateTypesFile>(keys, path, faults);
            if !keys.contains_key("message_type") {
                faults.push(ConfigFault::new(
                    offset,
                    format!("{path} has no message_type"),
                ));
            }
        },
    );
}

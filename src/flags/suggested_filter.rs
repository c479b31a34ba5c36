//! The filter of a suggested command, which usually narrows the one that the user has typed.

use std::fmt;

use serde_json::Value;

use super::filters::format_condition;
use crate::base::json_path::WhereClause;

/// A flag that a suggestion can set. It converts to the name that the audit log records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum FilterFlag {
    Attempts,
    Cause,
    Destination,
    ErrorContains,
    ErrorMatches,
    FailureReason,
    Generation,
    Group,
    MinAttempts,
    Status,
    Stream,
    Table,
    Tenant,
    /// A `--where` condition on the tenant.
    #[strum(serialize = "where")]
    TenantPath,
    Type,
    Where,
}

impl FilterFlag {
    /// Whether setting this flag has to remove that one. Repeating a flag would widen the filter,
    /// except for `--where`, whose conditions must all hold.
    fn replaces(self, name: &str) -> bool {
        match self {
            Self::TenantPath | Self::Where => false,
            // Naming the groups makes an exclusion useless, and a change would warn about it.
            Self::Group => matches!(name, "group" | "signature" | "except-group"),
            Self::Attempts | Self::MinAttempts => matches!(name, "attempts" | "min-attempts"),
            _ => name == <&str>::from(self),
        }
    }

    fn to_condition(self, value: impl fmt::Display) -> (String, Value) {
        let mut value = value.to_string();
        if self == Self::TenantPath {
            value = WhereClause::for_tenant(value).to_string();
        }
        (<&str>::from(self).to_owned(), value.into())
    }
}

/// Displays as flags, each with a leading space, so that an empty filter leaves no gap.
#[derive(Clone, Debug, Default)]
pub struct SuggestedFilter(Vec<(String, Value)>);

impl SuggestedFilter {
    pub(super) fn new(conditions: impl IntoIterator<Item = (String, Value)>) -> Self {
        Self(Vec::from_iter(conditions))
    }

    pub fn has(&self, flag: FilterFlag) -> bool {
        self.0.iter().any(|(name, _)| flag.replaces(name))
    }

    /// Replaces the values of a flag, and prints it last.
    #[must_use]
    pub fn with(mut self, flag: FilterFlag, values: impl IntoIterator<Item: fmt::Display>) -> Self {
        self.0.retain(|(name, _)| !flag.replaces(name));
        self.0
            .extend(values.into_iter().map(|it| flag.to_condition(it)));
        self
    }

    /// Replaces the values of a flag, and prints it first.
    #[must_use]
    pub fn led_by(self, flag: FilterFlag, values: impl IntoIterator<Item: fmt::Display>) -> Self {
        let mut filter = self.with(flag, values);
        filter.0.sort_by_key(|(name, _)| !flag.replaces(name));
        filter
    }
}

impl fmt::Display for SuggestedFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut conditions = self.0.iter();
        conditions.try_for_each(|(flag, value)| f.write_str(&format_condition(flag, value)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn setting_a_flag_never_widens_the_filter() {
        let typed = [("signature", "s"), ("status", "on-hold"), ("type", "A")];
        let filter = SuggestedFilter::new(typed.map(|(flag, it)| (flag.to_owned(), it.into())))
            .led_by(FilterFlag::Group, ["g", "h"])
            .with(FilterFlag::Status, ["undecided"]);

        assert_eq!(
            filter.to_string(),
            " --group g --group h --type A --status undecided"
        );
    }

    #[test]
    fn naming_a_group_drops_the_exclusion_of_others() {
        let typed = SuggestedFilter::new([("except-group".to_owned(), "e".into())]);
        let by_type = typed.clone().with(FilterFlag::Type, ["A"]);

        assert_eq!(by_type.to_string(), " --except-group e --type A");
        assert_eq!(
            typed.with(FilterFlag::Group, ["g"]).to_string(),
            " --group g"
        );
    }
}

//! The types, error groups and tenants that a filter leaves out.

mod near_miss;

use std::fmt;

pub use self::near_miss::NearMiss;
use super::signature::GroupSelector;
use crate::base::glob::Glob;

/// One value of an `--except-*` flag.
#[derive(Clone, Debug)]
pub enum Exclusion {
    /// A message type, or the name of a projection.
    Type(Glob),
    Group(GroupSelector),
    Tenant(String),
}

impl Exclusion {
    pub fn kind(&self) -> ExclusionKind {
        match self {
            Self::Type(_) => ExclusionKind::Type,
            Self::Group(_) => ExclusionKind::Group,
            Self::Tenant(_) => ExclusionKind::Tenant,
        }
    }
}

impl fmt::Display for Exclusion {
    /// Writes the value as it was given.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Type(name) => name.fmt(f),
            Self::Group(group) => group.fmt(f),
            Self::Tenant(tenant) => tenant.fmt(f),
        }
    }
}

/// The property by which messages are excluded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub enum ExclusionKind {
    Type,
    Group,
    Tenant,
}

#[derive(Clone, Debug, Default)]
pub struct Exclusions {
    pub values: Vec<Exclusion>,
    /// Whether excluding any type or tenant also excludes the messages for which that is unknown.
    /// A change does this, because such a message may be one that was meant.
    pub covers_unknown: bool,
}

impl Exclusions {
    pub fn types(&self) -> impl Iterator<Item = &Glob> {
        self.values.iter().filter_map(|value| match value {
            Exclusion::Type(name) => Some(name),
            _ => None,
        })
    }

    pub fn tenants(&self) -> impl Iterator<Item = &str> {
        self.values.iter().filter_map(|value| match value {
            Exclusion::Tenant(tenant) => Some(tenant.as_str()),
            _ => None,
        })
    }

    pub fn has(&self, kind: ExclusionKind) -> bool {
        self.values.iter().any(|value| value.kind() == kind)
    }

    pub fn covers_error(&self, error: Option<&str>) -> bool {
        self.values.iter().any(|value| match value {
            Exclusion::Group(group) => GroupSelector::any_selects(&[*group], error),
            _ => false,
        })
    }

    pub fn without(&self, kind: ExclusionKind) -> Self {
        let mut others = self.clone();
        others.values.retain(|value| value.kind() != kind);
        others
    }
}

impl FromIterator<Exclusion> for Exclusions {
    fn from_iter<I: IntoIterator<Item = Exclusion>>(values: I) -> Self {
        Self {
            values: values.into_iter().collect(),
            covers_unknown: false,
        }
    }
}

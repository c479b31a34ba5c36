//! Names from stored records, which a newer version of whizbang or the service may have written.

use std::fmt;

/// A value that records store by name.
pub trait StoredName: Copy + PartialEq {
    fn stored_name(self) -> &'static str;

    fn from_stored_name(name: &str) -> Option<Self>;
}

/// A decoded name. It is displayed as it was stored, so digests and JSON don't depend on whether
/// this version knows it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Recorded<T> {
    Known(T),
    Unknown(String),
}

impl<T: StoredName> Recorded<T> {
    pub fn decode(name: &str) -> Self {
        T::from_stored_name(name).map_or_else(|| Self::Unknown(name.to_owned()), Self::Known)
    }

    pub fn known(&self) -> Option<T> {
        match self {
            Self::Known(value) => Some(*value),
            Self::Unknown(_) => None,
        }
    }

    pub fn is(&self, value: impl Into<T>) -> bool {
        self.known() == Some(value.into())
    }

    pub fn is_and(&self, condition: impl FnOnce(T) -> bool) -> bool {
        self.known().is_some_and(condition)
    }

    pub fn as_str(&self) -> &str {
        match self {
            Self::Known(value) => value.stored_name(),
            Self::Unknown(name) => name,
        }
    }
}

impl<T> From<T> for Recorded<T> {
    fn from(value: T) -> Self {
        Self::Known(value)
    }
}

impl<T: StoredName> fmt::Display for Recorded<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::tables::{ItemTable, SourceTable};

    #[test]
    fn each_type_keeps_its_spelling_and_any_unknown_name() {
        let outbox = SourceTable::Outbox;
        for (name, source, item) in [
            ("wh_outbox", Some(outbox), None),
            ("outbox", None, Some(ItemTable::Source(outbox))),
            ("finding", None, Some(ItemTable::Finding)),
            ("wh_archive", None, None),
        ] {
            let decoded = (Recorded::decode(name), Recorded::decode(name));
            assert_eq!((decoded.0.known(), decoded.1.known()), (source, item));
            assert_eq!((decoded.0.as_str(), decoded.1.as_str()), (name, name));
        }
    }
}

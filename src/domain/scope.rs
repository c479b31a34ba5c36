//! Selects the services of a database that a command applies to.

use crate::error::{Error, Result};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServiceScope {
    /// The only schema that has wh_outbox. It is an error if there are several.
    Only,
    Named(Vec<String>),
    /// Every schema that has wh_outbox.
    All,
}

impl ServiceScope {
    pub fn for_schema(schema: String) -> Self {
        Self::Named(vec![schema])
    }

    /// Whether rows need a column that says which service they belong to.
    pub fn covers_several(&self) -> bool {
        match self {
            Self::Only => false,
            Self::Named(schemas) => schemas.len() > 1,
            Self::All => true,
        }
    }

    /// Returns a key that identifies the scope, and is stable across versions.
    pub fn key(&self) -> String {
        match self {
            Self::Only => String::new(),
            Self::Named(schemas) => schemas.join(","),
            Self::All => "*".to_owned(),
        }
    }

    /// Returns the one schema that a change applies to, or `None` for the database's only service.
    /// Naming several is a usage error.
    pub fn single_schema(&self) -> Result<Option<&str>> {
        match self {
            Self::Only => Ok(None),
            Self::Named(schemas) if schemas.len() == 1 => Ok(Some(&schemas[0])),
            Self::Named(_) | Self::All => {
                Err(Error::usage("this command works on one service at a time")
                    .hint("choose one with `--schema`"))
            }
        }
    }
}

//! The selected items of a change.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::flags::ids::NamedIds;
use crate::store::operator::bulk::Members;

/// The given ids, or the members that a filter or an earlier operation selects.
#[derive(Clone, Debug)]
pub struct Chosen {
    pub members: Members,
    /// Arguments that are not ids, escaped for display.
    pub malformed: Vec<String>,
    /// How the members were selected, for the audit log.
    pub selection: Value,
}

impl Chosen {
    pub fn new(members: Members, selection: Value) -> Self {
        Self {
            members,
            malformed: Vec::new(),
            selection,
        }
    }

    pub fn named(named: NamedIds) -> Self {
        let count = named.ids.len() + named.malformed.len();
        Self {
            malformed: named.malformed,
            ..Self::new(Members::Ids(named.ids), json!({"ids": count}))
        }
    }

    /// The given ids, unless there are more than `max`.
    pub(super) fn few(&self, max: u32) -> Option<&[Uuid]> {
        match &self.members {
            Members::Ids(ids) if ids.len() <= max as usize => Some(ids),
            _ => None,
        }
    }
}

//! The selected items of a change.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::flags::ids::NamedIds;
use crate::store::operator::bulk::MemberSelection;

/// The given ids, or the members that a filter or an earlier operation selects.
#[derive(Clone, Debug)]
pub struct SelectedItems {
    pub members: MemberSelection,
    /// Arguments that are not ids, escaped for display.
    pub malformed: Vec<String>,
    /// How the members were selected, for the audit log.
    pub selection: Value,
}

impl SelectedItems {
    pub fn new(mut members: MemberSelection, selection: Value) -> Self {
        if let Some(exclusions) = members.exclusions_mut() {
            exclusions.covers_unknown = true;
        }

        Self {
            members,
            malformed: Vec::new(),
            selection,
        }
    }

    pub fn from_ids(named: NamedIds) -> Self {
        let count = named.ids.len() + named.malformed.len();
        Self {
            malformed: named.malformed,
            ..Self::new(MemberSelection::Ids(named.ids), json!({"ids": count}))
        }
    }

    /// The given ids, unless there are more than `max`.
    pub(super) fn ids_up_to(&self, max: u32) -> Option<&[Uuid]> {
        match &self.members {
            MemberSelection::Ids(ids) if ids.len() <= max as usize => Some(ids),
            _ => None,
        }
    }
}

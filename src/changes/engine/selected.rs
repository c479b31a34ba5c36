//! The selected items of a change.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::input::id_list::ListedBody;
use crate::store::operator::bulk::MemberSelection;

/// The given ids, or the members that a filter or an earlier operation selects.
#[derive(Clone, Debug)]
pub struct SelectedItems {
    pub members: MemberSelection,
    /// The bodies that came with the ids, if those were read from an export.
    pub listed_bodies: Vec<ListedBody>,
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
            listed_bodies: Vec::new(),
            selection,
        }
    }

    pub fn from_ids(ids: Vec<Uuid>) -> Self {
        let selection = json!({"ids": ids.len()});
        Self::new(MemberSelection::Ids(ids), selection)
    }

    /// The given ids, unless there are more than `max`.
    pub(super) fn ids_up_to(&self, max: u32) -> Option<&[Uuid]> {
        match &self.members {
            MemberSelection::Ids(ids) if ids.len() <= max as usize => Some(ids),
            _ => None,
        }
    }
}

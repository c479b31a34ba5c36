//! Explains ids that match no dead letter.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::options::ReplayOptions;
use super::plan::ReplayItem;
use crate::domain::change::PlannedItem;
use crate::domain::other_id::{OtherId, not_found_message};
use crate::domain::replay::choice::DeadLetterChoice;
use crate::domain::tables::SourceTable;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::messages::other_ids;

pub(super) struct UnknownIds {
    table: Option<SourceTable>,
    /// The objects that the ids refer to instead, such as work rows.
    others: BTreeMap<Uuid, OtherId>,
}

impl UnknownIds {
    pub(super) async fn read(
        tx: &mut ReadTx<'_>,
        choices: &[(Uuid, Option<DeadLetterChoice>)],
        options: &ReplayOptions,
    ) -> Result<Self> {
        let ids: Vec<Uuid> = choices
            .iter()
            .filter(|(_, choice)| choice.is_none())
            .map(|(id, _)| *id)
            .collect();

        Ok(Self {
            table: options.table,
            others: other_ids::find(tx, &ids).await?,
        })
    }

    pub(super) fn refused_item(&self, requested_id: Uuid) -> PlannedItem<ReplayItem> {
        // An id known only from the audit log may still have a dead letter that `--table` excluded.
        let may_be_in_other_table =
            |other: &&OtherId| self.table.is_some() && matches!(other, OtherId::Recorded { .. });
        let other = self
            .others
            .get(&requested_id)
            .filter(|other| !may_be_in_other_table(other));
        let message = match (other, self.table) {
            (Some(other), _) => other.explain(requested_id, ""),
            (None, Some(table)) => {
                format!("no dead letter from the {table} has this id or message id")
            }
            (None, None) => not_found_message(requested_id),
        };

        PlannedItem::not_found(requested_id, message)
    }
}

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
    /// What each id refers to instead.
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

    pub(super) fn planned(&self, named: Uuid) -> PlannedItem<ReplayItem> {
        // An id known only from the audit log may still have a dead letter that `--table` excluded.
        let may_be_elsewhere =
            |other: &&OtherId| self.table.is_some() && matches!(other, OtherId::Recorded { .. });
        let other = self
            .others
            .get(&named)
            .filter(|other| !may_be_elsewhere(other));
        let message = match (other, self.table) {
            (Some(other), _) => {
                format!("no dead letter has this id: {}", other.sentence(named, ""))
            }
            (None, Some(table)) => {
                format!("no dead letter from the {table} has this id or message id")
            }
            (None, None) => not_found_message(named),
        };

        PlannedItem::unknown(named, message)
    }
}

//! What a change would lock. A dry run reads this first, to decide whether a trial is harmless.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::rows;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    CLAIMABLE_ROW = ["
        SELECT w.id FROM work AS w
        WHERE w.name = $table AND w.id = ANY ($ids) AND could_be_claimed(w)"];

    CLAIMABLE_STREAM = ["
        SELECT DISTINCT w.stream_id AS id FROM work AS w
        WHERE w.name = $table AND w.stream_id = ANY ($ids) AND could_be_claimed(w)"];
}

#[derive(Debug, Default)]
pub struct LockScope {
    /// The work rows that the change locks by their ids.
    pub work_rows: BTreeMap<WorkTable, Vec<Uuid>>,
    /// The streams in which it may lock any work row.
    pub streams: BTreeMap<WorkTable, Vec<Uuid>>,
    pub has_dead_letters: bool,
}

impl LockScope {
    /// The scope of a change that locks these work rows.
    pub fn of_work_rows(rows: impl IntoIterator<Item = (WorkTable, Uuid)>) -> Self {
        let mut scope = Self::default();
        for (table, id) in rows {
            scope.work_rows.entry(table).or_default().push(id);
        }
        scope
    }

    /// Whether it includes a row that a worker could claim now.
    pub async fn has_claimable_rows(&self, tx: &mut ReadTx<'_>) -> Result<bool> {
        for (query, ids_by_table) in [
            (CLAIMABLE_ROW, &self.work_rows),
            (CLAIMABLE_STREAM, &self.streams),
        ] {
            for (table, ids) in ids_by_table.iter().filter(|(_, ids)| !ids.is_empty()) {
                let find = statement(query)
                    .param("table", table.name())
                    .param("ids", ids);
                let claimable: Vec<Uuid> = tx.fetch_ids("look for waiting rows", find).await?;
                if !claimable.is_empty() {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Fails as the change would if this role may not lock the rows. It locks none of them.
    pub async fn require_privileges(&self, tx: &mut AuditedTx<'_>) -> Result<()> {
        for table in self.work_rows.keys() {
            rows::require_lock_privilege(tx, "lock the rows", table.wh_name()).await?;
        }
        if self.has_dead_letters {
            rows::require_lock_privilege(tx, "lock the dead letters", "wh_dead_letters").await?;
        }
        Ok(())
    }
}

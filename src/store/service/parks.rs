//! What our own records say about parked rows: who parked them, and when they were scheduled before.

use sqlx::FromRow;
use uuid::Uuid;

use crate::domain::tools::instant::Instant;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::batch::Inline;
use crate::store::postgres::read::{ReadTx, read};

/// A park of ours after which, as far as our records know, nothing set the row's schedule.
#[derive(Clone, Debug, FromRow)]
pub struct Park {
    /// The message.
    pub message_id: Uuid,
    /// The table, by its short name.
    pub source_table: String,
    /// The operation.
    pub operation_id: Uuid,
    /// Who parked it.
    pub actor: String,
    /// Why.
    pub reason: String,
    /// When.
    pub started_at: Instant,
    /// What its schedule was before.
    pub scheduled_before: Option<Instant>,
    /// What its attempts were.
    pub attempts_before: Option<i32>,
    /// What it was set to.
    pub parked_for: Option<Instant>,
}

impl Park {
    /// Whether `row` is still as this park left it. Another schedule was set by somebody else; so was the same
    /// one when the row was claimed in between, for nothing claims a parked row.
    pub fn holds(&self, row: &WorkRow) -> bool {
        self.message_id == row.message_id
            && self.source_table == row.table.name()
            && self.parked_for == row.scheduled_for
            && self.attempts_before == Some(row.attempts)
    }
}

/// The parks of these messages that were not ended by another operation of ours; none where our records may not
/// be read.
pub async fn latest(tx: &mut ReadTx<'_>, message_ids: &[Uuid]) -> Result<Vec<Park>> {
    if message_ids.is_empty() {
        return Ok(Vec::new());
    }
    let [parks] = tx.batch(DOING, [ask_latest(tx, message_ids)]).await?;
    read(DOING, &parks)
}

const DOING: &str = "look up who parked the rows";

/// The question of [`latest`].
pub(super) fn ask_latest(tx: &ReadTx<'_>, message_ids: &[Uuid]) -> Inline {
    ask(tx, sql!("service/parks/latest.sql"), message_ids)
}

/// Asks whether there is anything for [`latest`] to find, to be asked together with others: a row if one of these
/// messages was ever changed by an operation of ours.
pub(super) fn ask_changed(tx: &ReadTx<'_>, message_ids: &[Uuid]) -> Inline {
    ask(tx, sql!("service/parks/changed.sql"), message_ids)
}

fn ask(tx: &ReadTx<'_>, sql: &'static str, message_ids: &[Uuid]) -> Inline {
    if !tx.capabilities().operations_readable {
        return Inline::new("");
    }
    Inline::new(sql).ids(message_ids).name(&tx.capabilities().service)
}

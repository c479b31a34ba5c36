//! Reads what the audit log has saved about the messages of an operation, which may be gone.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use crate::domain::change::ItemResult;
use crate::domain::recorded::Recorded;
use crate::domain::tables::{ItemTable, SourceTable, WorkTable};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    MESSAGES = [include_str!("affected/messages.sql")];
    SAVED_PAYLOADS = [include_str!("affected/saved_payloads.sql")];
}

/// An item of an operation that is a queued message or a dead letter.
#[derive(Clone, Debug, FromRow)]
pub struct RecordedMessage {
    pub ordinal: i32,
    /// A pending member has none.
    pub source_table: Option<Recorded<ItemTable>>,
    pub message_id: Uuid,
    pub dead_letter_id: Option<Uuid>,
    /// The event of a projection item.
    pub event_id: Option<Uuid>,
    pub stream_id: Option<Uuid>,
    pub result: Recorded<ItemResult>,
    /// A description of the change, or of why it was not made.
    pub message: Option<String>,
    /// The message type, or the name of the projection. Only a changed item has a saved row.
    pub message_type: Option<String>,
    pub tenant: Option<String>,
    /// Whether it was replayed although newer messages of its stream had run, or may have. This is
    /// unknown once its saved rows are pruned.
    pub may_be_late: Option<bool>,
    pub was_undone: bool,
}

impl RecordedMessage {
    /// The id by which lists show it.
    pub fn id(&self) -> Uuid {
        self.dead_letter_id.unwrap_or(self.message_id)
    }

    /// Whether a row of this table can be the same message. A service that receives its own
    /// message has it in the outbox and in the inbox.
    pub fn can_be_in(&self, table: &Recorded<ItemTable>) -> bool {
        let is_received = |table: &Recorded<ItemTable>| {
            table.is(WorkTable::Inbox) || table.is(ItemTable::Source(SourceTable::Broker))
        };
        let own = self.source_table.as_ref();
        own.is_none_or(|own| own == table || is_received(own) && is_received(table))
    }
}

/// Fetches the first `limit` messages of an operation that have one of `results`, or any result if
/// that is empty.
pub async fn fetch_messages(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    results: &[ItemResult],
    limit: i64,
) -> Result<Vec<RecordedMessage>> {
    let messages = statement(MESSAGES)
        .param("operation", operation)
        .param("results", result_names(results))
        .param("limit", limit);
    tx.fetch_all("read the operation's messages", messages)
        .await
}

/// The parameter that selects items by result. It is NULL to select all.
pub(super) fn result_names(results: &[ItemResult]) -> Option<Vec<String>> {
    let names = results.iter().map(|result| result.name().to_owned());
    (!results.is_empty()).then(|| names.collect())
}

/// Fetches the unredacted payloads that changes have saved, by message id.
pub async fn fetch_saved_payloads(
    tx: &mut ReadTx<'_>,
    messages: &[Uuid],
) -> Result<BTreeMap<Uuid, String>> {
    let payloads = statement(SAVED_PAYLOADS).param("messages", messages);
    let rows: Vec<(Uuid, String)> = tx.fetch_all("read the saved payloads", payloads).await?;
    Ok(rows.into_iter().collect())
}

//! Saves *before-images*: copies of rows as they were before a change. The rows are copied inside
//! the database.

use uuid::Uuid;

use crate::domain::change::ChangeAction;
use crate::domain::recorded::{Recorded, StoredName};
use crate::domain::tables::{ItemTable, WorkTable};
use crate::error::Result;
use crate::store::column;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::statement::statement;

queries! {
    INBOX = [include_str!("images/inbox.sql")], needs: ["wh_inbox_state"], tables: ["wh_inbox"];
    WORK_ROWS = [include_str!("images/work_rows.sql")],
        tables: ["wh_outbox", "wh_inbox", "wh_perspective_events"];

    // Records complete dead letters as the before-images of items.
    DEAD_LETTERS = ["
        INSERT INTO whizbang_operator.items
            (operation_id, ordinal, named, source_table, message_id, dead_letter_id, stream_id,
             before)
        SELECT $operation, item.ordinal, item.id::text, coalesce(item.source_table, d.source_table),
               d.source_id, d.dead_letter_id,
               sent_stream_of(d),
               to_jsonb(d)
        FROM unnest($ordinals::int[], $ids::uuid[], $source_tables::text[])
            AS item (ordinal, id, source_table)
        JOIN wh_dead_letters AS d ON d.dead_letter_id = item.id"],
        needs: ["wh_dead_letters"];
}

/// Records the rows as the before-images of items `ordinals`. They are complete, except that a park
/// doesn't save a body again, because a circuit breaker parks the same messages many times.
pub async fn save_work_rows(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    ordinals: &[i32],
    ids: &[Uuid],
) -> Result<()> {
    let is_split = table == WorkTable::Inbox && tx.capabilities().has_split_inbox();
    let sql = if is_split { INBOX } else { WORK_ROWS };
    let record = statement(sql)
        .for_table(table.wh_name())
        .param("operation", tx.operation_id())
        .param("ordinals", ordinals.to_vec())
        .param("keys", ids.to_vec())
        .param("table_name", table.name())
        .param("service", tx.service())
        .param("is_park", tx.action() == ChangeAction::Park);

    tx.execute("save the rows' previous state", record)
        .await
        .map(drop)
}

/// Records complete dead letters as before-images. Each item is an ordinal, a dead letter id and
/// its table.
pub async fn save_dead_letters(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, Uuid, Recorded<ItemTable>)],
) -> Result<()> {
    let record = statement(DEAD_LETTERS)
        .param("operation", tx.operation_id())
        .param("ordinals", column(items, |&(ordinal, ..)| ordinal))
        .param("ids", column(items, |&(_, id, _)| id))
        .param(
            "source_tables",
            // Static names can be inlined into the statement, which saves a round trip.
            column(items, |(.., table)| {
                table.known().map(ItemTable::stored_name)
            }),
        );

    tx.execute("save the dead letters' previous state", record)
        .await
        .map(drop)
}

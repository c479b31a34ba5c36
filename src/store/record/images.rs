//! Records rows as they were before a change. They are copied inside the database.

use uuid::Uuid;

use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::statement::statement;
use crate::store::service::columns::TableSql;

/// Records the complete rows as the before-images of items `ordinals`.
pub async fn of_work_rows(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    ordinals: &[i32],
    ids: &[Uuid],
) -> Result<()> {
    let halves = table == WorkTable::Inbox && tx.capabilities().split_inbox();
    let sql = if halves { sql!("record/images/inbox.sql") } else { sql!("record/images/work_rows.sql") };
    let sql = TableSql::on(sql, table.wh_name());
    let record = sql.statement().bind(tx.operation_id()).bind(ordinals.to_vec()).bind(ids.to_vec());
    tx.execute("record the rows as they were", record.bind(table.name())).await.map(drop)
}

/// Records complete dead letters as before-images. Each item is an ordinal, a dead letter id and a source table name.
pub async fn of_dead_letters(tx: &mut AuditedTx<'_>, items: &[(i32, Uuid, String)]) -> Result<()> {
    let record = statement(sql!("record/images/dead_letters.sql"))
        .bind(tx.operation_id())
        .bind(items.iter().map(|(ordinal, ..)| *ordinal).collect::<Vec<_>>())
        .bind(items.iter().map(|(_, id, _)| *id).collect::<Vec<_>>())
        .bind(items.iter().map(|(.., table)| table.clone()).collect::<Vec<_>>());
    tx.execute("record the dead letters as they were", record).await.map(drop)
}

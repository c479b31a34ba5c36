//! Generic update, insert and delete for the service's tables, by key and column name. The caller must hold the locks
//! and have checked the rows.

use std::collections::BTreeSet;

use serde_json::Value;
use uuid::Uuid;

use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::statement::Statement;
use crate::store::service::capabilities::Capabilities;
use crate::store::service::columns::{TableSql, is_known};

/// The `WITH` clause that supplies the keys and new values for an update or insert.
pub(in crate::store) struct Images<'a> {
    sql: &'static str,
    bind: Box<dyn Fn(Statement) -> Statement + 'a>,
}

impl<'a> Images<'a> {
    /// Images from a file that defines `given`. `bind` binds its parameters.
    pub fn of(sql: &'static str, bind: impl Fn(Statement) -> Statement + 'a) -> Self {
        Self { sql, bind: Box::new(bind) }
    }

    /// Images from explicit keys and values.
    pub fn named(rows: impl Iterator<Item = (Uuid, Value)>) -> Images<'static> {
        let (keys, values): (Vec<Uuid>, Vec<Value>) = rows.unzip();
        Images::of(sql!("service/writes/rows/named.sql"), move |give| {
            give.bind(keys.clone()).bind(values.clone())
        })
    }

    /// The before-images of an operation's items, each with values that override it.
    pub fn recorded(operation: Uuid, items: impl Iterator<Item = (i32, Value)>) -> Images<'static> {
        let (ordinals, overrides): (Vec<i32>, Vec<Value>) = items.unzip();
        Images::of(sql!("service/writes/rows/recorded.sql"), move |give| {
            give.bind(operation).bind(ordinals.clone()).bind(overrides.clone())
        })
    }

    /// Updates `columns`, ignoring any that `table` lacks. Returns the keys of the updated rows.
    pub async fn update(
        &self,
        tx: &mut AuditedTx<'_>,
        doing: &str,
        table: &str,
        columns: &[&str],
    ) -> Result<BTreeSet<Uuid>> {
        let has = tx.capabilities().columns(table).filter(|column| columns.contains(column));
        let sql =
            TableSql::on(&[self.sql, sql!("service/writes/rows/give.sql")].concat(), table).columns("", has);
        self.run(tx, doing, &sql).await
    }

    /// Updates the work state columns, which a split inbox keeps in `wh_inbox_state`. Returns the keys of the updated
    /// rows, which excludes inbox rows without a state row.
    pub async fn update_work(
        &self,
        tx: &mut AuditedTx<'_>,
        doing: &str,
        table: WorkTable,
        columns: &[&str],
    ) -> Result<BTreeSet<Uuid>> {
        if table == WorkTable::Inbox && tx.capabilities().split_inbox() {
            return self.update(tx, doing, "wh_inbox_state", columns).await;
        }
        self.update(tx, doing, table.wh_name(), columns).await
    }

    /// Inserts rows with the columns that `writes` selects, skipping those that exist. Returns the inserted keys.
    pub async fn insert(
        &self,
        tx: &mut AuditedTx<'_>,
        doing: &str,
        table: &str,
        writes: &Columns,
    ) -> Result<BTreeSet<Uuid>> {
        let capabilities = tx.capabilities();
        let sql = if table == "wh_inbox" && capabilities.split_inbox() {
            TableSql::on(&[self.sql, sql!("service/writes/rows/put_in_inbox.sql")].concat(), table)
                .columns("state_", writes.of(capabilities, "wh_inbox_state"))
        } else {
            TableSql::on(&[self.sql, sql!("service/writes/rows/put_in.sql")].concat(), table)
        };
        let sql = sql.columns("", writes.of(capabilities, table));
        self.run(tx, doing, &sql).await
    }

    async fn run(&self, tx: &mut AuditedTx<'_>, doing: &str, sql: &TableSql) -> Result<BTreeSet<Uuid>> {
        tx.ids(doing, (self.bind)(sql.statement())).await
    }
}

/// The columns that an insert writes. All others get their defaults.
pub(in crate::store) enum Columns {
    /// Those that this program knows.
    Known,
    /// These columns, including any that this program does not know.
    Recorded(BTreeSet<String>),
}

impl Columns {
    fn of<'c>(&'c self, capabilities: &'c Capabilities, table: &'c str) -> impl Iterator<Item = &'c str> {
        capabilities.columns(table).filter(move |column| match self {
            Self::Known => is_known(table, column),
            Self::Recorded(columns) => columns.contains(*column),
        })
    }
}

/// Locks rows in the common lock order, and returns their keys. With `wait` it waits up to the lock timeout. Otherwise
/// it skips rows that others hold.
pub(in crate::store) async fn lock(
    tx: &mut AuditedTx<'_>,
    doing: &str,
    table: &str,
    keys: &[Uuid],
    wait: bool,
) -> Result<BTreeSet<Uuid>> {
    if keys.is_empty() {
        return Ok(BTreeSet::new());
    }
    let is_split_inbox = table == "wh_inbox" && tx.capabilities().split_inbox();
    let sql = if is_split_inbox {
        sql!("service/writes/rows/lock_inbox.sql")
    } else {
        sql!("service/writes/rows/lock.sql")
    };
    let sql = TableSql::on(sql, table).held(wait);
    tx.ids(doing, sql.statement().bind(keys.to_vec())).await
}

/// Deletes rows and returns the keys that existed.
pub(in crate::store) async fn remove(
    tx: &mut AuditedTx<'_>,
    doing: &str,
    table: &str,
    keys: Vec<Uuid>,
) -> Result<BTreeSet<Uuid>> {
    let sql = TableSql::on(sql!("service/writes/rows/remove.sql"), table);
    tx.ids(doing, sql.statement().bind(keys)).await
}

//! The statements that change rows of the service's tables: they give values to rows, put rows in, and remove them, by key and by the
//! names of columns, whatever the table. They judge nothing: whoever calls them holds the locks and has looked at the rows.

use std::collections::BTreeSet;

use serde_json::Value;
use uuid::Uuid;

use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::Statement;
use crate::store::service::capabilities::Capabilities;
use crate::store::service::columns::{Written, is_known};

/// Rows by their keys, each with the values that it gets: the beginning of a statement, which says where they come from.
pub(in crate::store) struct Images<'a> {
    sql: &'static str,
    bind: Box<dyn for<'q> Fn(Statement<'q>) -> Statement<'q> + 'a>,
}

impl<'a> Images<'a> {
    /// Those that a file defines as `given`; `bind` gives it its arguments.
    pub fn of(sql: &'static str, bind: impl for<'q> Fn(Statement<'q>) -> Statement<'q> + 'a) -> Self {
        Self { sql, bind: Box::new(bind) }
    }

    /// These.
    pub fn named(rows: impl Iterator<Item = (Uuid, Value)>) -> Images<'static> {
        let (keys, values): (Vec<Uuid>, Vec<Value>) = rows.unzip();
        Images::of(sql!("service/writes/rows/named.sql"), move |give| {
            give.bind(keys.clone()).bind(values.clone())
        })
    }

    /// Rows as an operation recorded them before it changed them: its items, each with what it gets besides.
    pub fn recorded(operation: Uuid, items: impl Iterator<Item = (i32, Value)>) -> Images<'static> {
        let (ordinals, besides): (Vec<i32>, Vec<Value>) = items.unzip();
        Images::of(sql!("service/writes/rows/recorded.sql"), move |give| {
            give.bind(operation).bind(ordinals.clone()).bind(besides.clone())
        })
    }

    /// Gives rows of `table` those of these columns that it has. Gives the keys of the rows that are there.
    pub async fn give(
        &self,
        tx: &mut AuditedTx<'_>,
        doing: &str,
        table: &str,
        columns: &[&str],
    ) -> Result<BTreeSet<Uuid>> {
        let has = tx.capabilities().columns(table).filter(|column| columns.contains(column));
        let sql =
            Written::on(&[self.sql, sql!("service/writes/rows/give.sql")].concat(), table).columns("", has);
        self.run(tx, doing, &sql).await
    }

    /// Gives rows of a work table those of these columns that say how its work stands; of a split inbox its second half has them. Gives
    /// the keys of the rows that are there, and whole.
    pub async fn give_work(
        &self,
        tx: &mut AuditedTx<'_>,
        doing: &str,
        table: WorkTable,
        columns: &[&str],
    ) -> Result<BTreeSet<Uuid>> {
        if table == WorkTable::Inbox && tx.capabilities().split_inbox() {
            return self.give(tx, doing, "wh_inbox_state", columns).await;
        }
        self.give(tx, doing, table.wh_name(), columns).await
    }

    /// Puts rows into `table`, with the columns that `writes` names. Gives the keys of those that were not there.
    pub async fn put_in(
        &self,
        tx: &mut AuditedTx<'_>,
        doing: &str,
        table: &str,
        writes: &Columns,
    ) -> Result<BTreeSet<Uuid>> {
        let capabilities = tx.capabilities();
        let sql = if table == "wh_inbox" && capabilities.split_inbox() {
            Written::on(&[self.sql, sql!("service/writes/rows/put_in_inbox.sql")].concat(), table)
                .columns("state_", writes.of(capabilities, "wh_inbox_state"))
        } else {
            Written::on(&[self.sql, sql!("service/writes/rows/put_in.sql")].concat(), table)
        };
        let sql = sql.columns("", writes.of(capabilities, table)).bodies(capabilities);
        self.run(tx, doing, &sql).await
    }

    async fn run(&self, tx: &mut AuditedTx<'_>, doing: &str, sql: &Written) -> Result<BTreeSet<Uuid>> {
        tx.ids(doing, (self.bind)(sql.statement())).await
    }
}

/// The columns that a row gets which is put in; all others get their defaults.
pub(in crate::store) enum Columns {
    /// Those that this program knows.
    Known,
    /// These, of which there may be others than it knows.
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

/// Locks rows of `table`, in the order in which everybody does. `wait`: for as long as the lock timeout allows; otherwise rows that
/// others hold are left out. Gives the keys of those that are locked now.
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
    let halves = table == "wh_inbox" && tx.capabilities().split_inbox();
    let sql = if halves {
        sql!("service/writes/rows/lock_inbox.sql")
    } else {
        sql!("service/writes/rows/lock.sql")
    };
    let sql = Written::on(sql, table).held(wait);
    tx.ids(doing, sql.statement().bind(keys.to_vec())).await
}

/// Removes rows of `table`. Gives the keys of those that were there.
pub(in crate::store) async fn remove(
    tx: &mut AuditedTx<'_>,
    doing: &str,
    table: &str,
    keys: Vec<Uuid>,
) -> Result<BTreeSet<Uuid>> {
    let sql = Written::on(sql!("service/writes/rows/remove.sql"), table);
    tx.ids(doing, sql.statement().bind(keys)).await
}

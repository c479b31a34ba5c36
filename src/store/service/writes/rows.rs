//! Generic update, insert and delete for the service's tables, by key and column name. The caller
//! must hold the locks and have checked the rows.

use std::collections::BTreeSet;

use serde_json::Value;
use uuid::Uuid;

use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::query::Query;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::schema::columns::is_known;

queries! {
    LOCK_INBOX = [include_str!("rows/lock_inbox.sql")], needs: ["wh_inbox_state"],
        tables: ["wh_inbox"];

    // Locks rows in the common lock order.
    LOCK = ["
        SELECT w.{key} AS id FROM {table} AS w WHERE w.{key} = ANY ($keys)
        ORDER BY {order} FOR UPDATE {held}"],
        tables: [
            "wh_outbox", "wh_inbox", "wh_perspective_events", "wh_dead_letters",
            "wh_message_deduplication"
        ];

    // Deletes rows and returns their keys. An inbox row's state row is deleted with it
    // (facts §1.3).
    REMOVE = ["DELETE FROM {table} AS w WHERE w.{key} = ANY ($keys) RETURNING w.{key} AS id"],
        tables: [
            "wh_outbox", "wh_inbox", "wh_inbox_state", "wh_perspective_events", "wh_dead_letters"
        ];

    // Without the redundant array, the planner reads the whole table if it looks empty.
    UPDATE_NAMED = [NAMED, UPDATE_ROWS, "AND w.{key} = ANY ($keys) RETURNING given.id"], tables: [
        "wh_outbox", "wh_inbox", "wh_inbox_state", "wh_perspective_events", "wh_dead_letters",
        "wh_message_deduplication"
    ];
    pub(super) INSERT_NAMED = [NAMED, INSERT],
        tables: ["wh_outbox", "wh_inbox", "wh_inbox_state", "wh_perspective_events"];
    UPDATE_RECORDED = [RECORDED, UPDATE], tables: [
        "wh_outbox", "wh_inbox", "wh_inbox_state", "wh_perspective_events", "wh_dead_letters"
    ];
    INSERT_RECORDED = [RECORDED, INSERT],
        tables: ["wh_outbox", "wh_inbox", "wh_perspective_events", "wh_dead_letters"];
    INSERT_RECORDED_SPLIT = [RECORDED, INSERT_SPLIT],
        needs: ["wh_inbox_state"], tables: ["wh_inbox"];
}

/// Updates rows and returns their keys. It follows a part that defines `given`, the keys and new
/// values of the rows.
pub(super) const UPDATE: &str = concat!(include_str!("rows/update.sql"), "RETURNING given.id");
/// Like [`UPDATE`], but inserts the rows.
pub(super) const INSERT: &str = include_str!("rows/insert.sql");
/// Replaces [`INSERT`] for a table that [`is_split`].
pub(super) const INSERT_SPLIT: &str = include_str!("rows/insert_inbox.sql");

const UPDATE_ROWS: &str = include_str!("rows/update.sql");
const NAMED: &str = include_str!("rows/named.sql");
const RECORDED: &str = include_str!("rows/recorded.sql");

/// Builds an update from explicit keys and values.
pub(super) fn update_from_values(rows: impl Iterator<Item = (Uuid, Value)>) -> Statement {
    let (keys, values): (Vec<Uuid>, Vec<Value>) = rows.unzip();
    statement(UPDATE_NAMED)
        .param("keys", keys)
        .param("images", values)
}

/// Builds an update from the before-images of an operation's items. Each ordinal is paired with
/// values that override its image.
pub(super) fn update_from_images(
    operation: Uuid,
    items: impl Iterator<Item = (i32, Value)>,
) -> Statement {
    bind_before_images(UPDATE_RECORDED, operation, items)
}

/// Like [`update_from_images`], for an insert into `table`.
pub(super) fn insert_from_images(
    schema: &Capabilities,
    table: &str,
    operation: Uuid,
    items: impl Iterator<Item = (i32, Value)>,
) -> Statement {
    let query = if is_split(schema, table) {
        INSERT_RECORDED_SPLIT
    } else {
        INSERT_RECORDED
    };
    bind_before_images(query, operation, items)
}

fn bind_before_images(
    query: Query,
    operation: Uuid,
    items: impl Iterator<Item = (i32, Value)>,
) -> Statement {
    let (ordinals, overrides): (Vec<i32>, Vec<Value>) = items.unzip();
    statement(query)
        .param("operation", operation)
        .param("ordinals", ordinals)
        .param("overrides", overrides)
}

/// Whether the table's rows keep their work state in `wh_inbox_state`.
pub(super) fn is_split(schema: &Capabilities, table: &str) -> bool {
    table == "wh_inbox" && schema.has_split_inbox()
}

impl Statement {
    /// Runs a query that ends in [`UPDATE`] on `columns`, ignoring any that `table` lacks. Returns
    /// the updated keys.
    pub(super) async fn update(
        self,
        tx: &mut AuditedTx<'_>,
        error_context: &str,
        table: &str,
        columns: &[&str],
    ) -> Result<BTreeSet<Uuid>> {
        debug_assert!(self.contains(UPDATE_ROWS), "the query is not an update");
        let existing_columns = tx
            .capabilities()
            .columns(table)
            .filter(|column| columns.contains(column));
        let update = self.for_table(table).with_columns("", existing_columns);
        tx.fetch_ids(error_context, update).await
    }

    /// Updates the work state columns, which a split inbox keeps in `wh_inbox_state`. Returns the
    /// keys of the updated rows, which excludes inbox rows without a state row.
    pub(super) async fn update_work(
        self,
        tx: &mut AuditedTx<'_>,
        error_context: &str,
        table: WorkTable,
        columns: &[&str],
    ) -> Result<BTreeSet<Uuid>> {
        let table = if is_split(tx.capabilities(), table.wh_name()) {
            "wh_inbox_state"
        } else {
            table.wh_name()
        };
        self.update(tx, error_context, table, columns).await
    }

    /// Runs a query that ends in [`INSERT`] or [`INSERT_SPLIT`] on `insert_columns`. Skips rows
    /// that exist, and returns the inserted keys.
    pub(super) async fn insert(
        self,
        tx: &mut AuditedTx<'_>,
        error_context: &str,
        table: &str,
        insert_columns: &InsertColumns,
    ) -> Result<BTreeSet<Uuid>> {
        let schema = tx.capabilities();
        let ending = if is_split(schema, table) {
            INSERT_SPLIT
        } else {
            INSERT
        };
        debug_assert!(
            self.contains(ending),
            "the query is not an insert into {table}"
        );

        let insert = self
            .for_table(table)
            .with_columns("state_", insert_columns.in_table(schema, "wh_inbox_state"))
            .with_columns("", insert_columns.in_table(schema, table));
        tx.fetch_ids(error_context, insert).await
    }
}

/// The columns that an insert writes. All others get their defaults.
pub(in crate::store) enum InsertColumns {
    /// The columns that this program knows.
    Known,
    /// These columns, including any that this program does not know.
    Recorded(BTreeSet<String>),
}

impl InsertColumns {
    fn in_table<'c>(
        &'c self,
        capabilities: &'c Capabilities,
        table: &'c str,
    ) -> impl Iterator<Item = &'c str> {
        capabilities
            .columns(table)
            .filter(move |column| match self {
                Self::Known => is_known(table, column),
                Self::Recorded(columns) => columns.contains(*column),
            })
    }
}

/// Locks rows in the common lock order, and returns their keys. With `wait` it waits up to the lock
/// timeout. Otherwise it skips rows that others hold.
pub(in crate::store) async fn lock(
    tx: &mut AuditedTx<'_>,
    error_context: &str,
    table: &str,
    keys: &[Uuid],
    wait: bool,
) -> Result<BTreeSet<Uuid>> {
    if keys.is_empty() {
        return Ok(BTreeSet::new());
    }

    tx.forget_prefetched();
    let lock = lock_statement(tx.capabilities(), table, keys).wait_for_locks(wait);
    tx.fetch_ids(error_context, lock).await
}

/// Fails as [`lock`] would if the role may not lock rows of `table`.
pub(super) async fn require_lock_privilege(
    tx: &mut AuditedTx<'_>,
    error_context: &str,
    table: &str,
) -> Result<()> {
    let lock_nothing = lock_statement(tx.capabilities(), table, &[]).wait_for_locks(false);
    tx.execute(error_context, lock_nothing).await.map(drop)
}

fn lock_statement(capabilities: &Capabilities, table: &str, keys: &[Uuid]) -> Statement {
    let query = if is_split(capabilities, table) {
        LOCK_INBOX
    } else {
        LOCK
    };
    statement(query).for_table(table).param("keys", keys)
}

/// Deletes rows and returns the keys that existed.
pub(in crate::store) async fn remove(
    tx: &mut AuditedTx<'_>,
    error_context: &str,
    table: &str,
    keys: Vec<Uuid>,
) -> Result<BTreeSet<Uuid>> {
    tx.fetch_ids(
        error_context,
        statement(REMOVE).for_table(table).param("keys", keys),
    )
    .await
}

//! The shared repository layer: the only place that knows SQL, apart from the demo.
//!
//! [`Store`] owns the connection. [`Store::read`] lends it as a [`ReadTx`], which the server keeps
//! read-only. [`Store::run_operation`] and its relatives lend it as an [`AuditedTx`], the only type
//! that the functions that change messages accept.
//!
//! Each layer imports only those before it: `postgres` for connections and transactions, `service` for
//! the service's `wh_*` tables, and `operator` for our own `whizbang_operator` schema.
//!
//! # Writing a statement
//!
//! Declare it with `queries!` in the module that sends it, inline if it is short and otherwise in a
//! `.sql` file in that module's directory. A test prepares it on every schema that has what it
//! `needs`, once for each of its `tables`.
//!
//! ```text
//! queries! {
//!     LIST = [FILTERED_DEAD_LETTERS, include_str!("list.sql")], needs: ["wh_dead_letters"];
//!     REMOVE = ["DELETE FROM {table} WHERE {key} = ANY ($ids)"], tables: ["wh_outbox", "wh_inbox"];
//! }
//!
//! let remove = statement(REMOVE).for_table("wh_outbox").param("ids", ids);
//! tx.execute("remove the rows", remove).await
//! ```
//!
//! The first argument completes "could not" in an error, and "waiting for the database to" on a
//! terminal. A missing or unused parameter panics in a debug build.
//!
//! A statement takes one round trip if its values are ids, numbers, times or `&'static str`, and
//! `tx.batch` and `tx.prefetch` share that among several. A `String`, JSON or a long array makes it
//! two. The server plans with the values, so a `CASE` on a parameter keeps the index.
//!
//! Three kinds of names keep a rule in one place:
//!
//! - A *macro*, such as `is_open(d)`, is an expression, a subquery or a select list. Look for one
//!   in `service/schema/macros/` and `macros.rs` before you write a condition about a state, an
//!   error or a type name.
//! - A *shape*, such as `outbox_rows`, is a table as the newest schema has it. They are listed in
//!   `service::schema::shapes`. A shape has only the columns that the statement mentions, so name
//!   the table itself to lock, write or copy a row.
//! - A *fragment* is a `WITH` clause that statements begin with. See [`service::fragments`].
//!
//! SQL is ASCII outside of comments, where "facts §3" refers to `docs/development/facts.md`. Write
//! `COLLATE "default"` after a service's column in `LIKE`, `~` and substring searches, which refuse
//! a nondeterministic collation.
//!
//! The tables of a service in trouble are large, and their statistics may be old. A statement that
//! runs often must not read one from end to end: ask for a value by a subquery rather than by
//! `EXISTS`, give both ends of a range rather than a limit, and write `OFFSET 0` where the planner
//! would begin at the wrong end. If a queue was empty when it was analyzed, all its partial
//! indexes look free. A lookup by key therefore tests `is_unprocessed`, which none of them matches,
//! and a chunk that reads its streams sorts by stream and uses `Statement::in_index_order`.
//! `tests/store/plans.rs` and `cliffs.rs` check this. A report that has to scan can stop early: see
//! `service::partial_reads`.

/// Declares [`Query`] constants, and registers them for the tests.
macro_rules! queries {
    ($(
        $vis:vis $name:ident = $parts:expr
        $(, needs: [$($need:expr),+])?
        $(, tables: [$($table:expr),+])?;
    )+) => {$(
        $vis const $name: $crate::store::Query = $crate::store::Query {
            name: concat!(module_path!(), "::", stringify!($name)),
            parts: &$parts,
            needs: &[$($($need),+)?],
            tables: &[$($($table),+)?],
        };
        inventory::submit!($name);
    )+};
}

pub mod operator;
pub mod postgres;
pub mod service;

pub use operator::audited::{OperationResult, TxDecision, TxResult};
pub use postgres::cancel::cancel;
pub use postgres::catalog::Capabilities;
pub use postgres::change::{AuditedTx, CommitMode, OperationSpec};
pub use postgres::connect::open as open_connection;
pub use postgres::depth::ReadDepth;
pub use postgres::failure::{LOCK_TIMEOUT_HINT, describe_without_values, sqlstate_of};
pub use postgres::progress::{Backend, ConnectionProgress, TxPhase, UnfinishedWork};
pub use postgres::query::Query;
pub use postgres::read::{DecodedRow, ReadTx, UnreadableRow};
pub use postgres::session::{Store, StoreTimeouts};
pub use postgres::statement::Statement;
pub use postgres::waits::WaitEvent;

/// Collects one value from each row, as an array parameter for `unnest`.
fn column<'r, R, V>(rows: &'r [R], value: impl Fn(&'r R) -> V) -> Vec<V> {
    rows.iter().map(value).collect()
}

//! The shared repository layer: the only place that knows SQL.
//!
//! [`Store`] owns the connection, and lends it in two ways. [`Store::read`] and its variants
//! provide a [`ReadTx`], which the server keeps read-only and which is always rolled back.
//! [`Store::run_operation`], [`Store::start_operation`] and the methods that continue a stored plan
//! provide an [`AuditedTx`], the only type that the functions that change messages accept.
//! Bookkeeping such as requests and the state of notifications has its own methods in [`operator`].
//!
//! It has three layers, each of which uses only those before it: `postgres` for connections and
//! transactions, `service` for the service's `wh_*` tables, and `operator` for our own
//! `whizbang_operator` schema.
//!
//! # Writing a statement
//!
//! Declare it once with `queries!`, in the module that sends it. Write short SQL inline. Put
//! anything longer in a `.sql` file, in a directory named after that module, and include it with a
//! relative `include_str!`. A test prepares every declared query on every schema that has what it
//! needs.
//!
//! ```text
//! queries! {
//!     PURGED = ["SELECT .. WHERE stream_id = ANY ($ids)"], needs: ["wh_stream_purge_markers"];
//!     LIST = [FILTERED_DEAD_LETTERS, include_str!("list.sql")], needs: ["wh_dead_letters"];
//!     REMOVE = ["DELETE FROM {table} .."], tables: ["wh_outbox", "wh_inbox"];
//! }
//!
//! tx.fetch_all("look for purged streams", statement(PURGED).param("ids", streams)).await
//! ```
//!
//! The parts are joined, and shared ones are in [`service::fragments`]. `needs` lists what only
//! some schemas have, and `tables` what `{table}` can stand for (see `service::schema::columns`).
//! Values are always parameters.
//!
//! A statement whose arguments are all ids, numbers, times or `&'static str` takes one round trip,
//! which `tx.batch` and `tx.prefetch` share among several statements. Any `String`, JSON or long
//! array makes it take two. Pass the service's name as `tx.service()`.
//!
//! Every method that runs a statement takes an error context, such as "look for purged streams"
//! above. If the statement fails, the error message is "could not" followed by that context. If it
//! is slow, a terminal shows the context after "waiting for the database to".
//!
//! Write for the newest schema of the service. `service::schema::shapes` makes older schemas look
//! like the newest, and is the only module that knows how the work tables differ between them. Read
//! from its shapes, and give each an alias:
//!
//! - `outbox_rows`, `perspective_rows`: the rows of the table. `tries` is the count that decides
//!   when a projection item is dead-lettered.
//! - `inbox_rows`: messages with their work state, and `state_missing`. `inbox_states` has only the
//!   state. Both have `is_unstored`.
//! - `stateful_inbox`, `stateless_inbox`: the two kinds of `inbox_rows` in a split inbox, for query
//!   plans that need them apart.
//! - `outbox_part`, `dead_letters_part`: the table's rows up to the scan cutoff, if there is
//!   one (see `service::partial_reads`).
//! - `recorded_items`, `recorded_operations`: the audit log, or no rows before `migrate run`.
//! - `job_states`: what monitoring jobs remember between runs, or no rows if that is unreadable.
//! - `dated_operations`, `plan_applications`: operations with when and by whom they ran, and the
//!   records that say this for plans.
//! - `operation_resumers`: who else has worked on each operation.
//! - `operation_waits`, `busy_operations`: the operations that are paused, and the repairs and
//!   runbooks that a session is working on.
//! - `registered_runners`: the runners, with `problem`.
//! - `work`: the state of all three work tables.
//! - `events`: stored events with their bodies. `event_rows` does not look for the bodies.
//! - `dead_letters_as_sent`: the dead letters, with the `sent_type` and `sent_stream_id` that a
//!   broker's import may lack.
//! - `any_dead_letters`: the dead letters, or no rows if the service keeps none.
//! - `purge_markers`, `stream_lifecycle` and others: the rows of a newer table, or none if the
//!   schema or the role's grants lack it.
//!
//! A shape has only the columns that the statement mentions. A statement that locks or writes rows,
//! or takes their images (whole rows as JSON), must therefore name the work table directly or
//! through `{table}`. A test lists the statements that name a work table directly.
//!
//! `service::schema::macros` has the expressions that statements share. Compare type names only
//! through `unversioned_type(name)` or `type_is_like(name, patterns)`.
//!
//! In other tables, a column that some schemas lack is named without its table, inside of
//! `FROM (SELECT NULL::int AS flags) AS absent CROSS JOIN LATERAL (..)`. If the table has no such
//! column, the name resolves to the outer null. A table that some schemas lack needs its own query.
//!
//! Read an error as `error_start(d.error_text)`, with no parentheses in the argument. This cuts it
//! at the length that signatures and verdicts are computed from, so that all commands agree on
//! them.
//!
//! Write `COLLATE "default"` after a service's column in `LIKE`, `~` and substring searches, which
//! refuse a nondeterministic collation. SQL is ASCII outside of comments.
//!
//! The server plans each statement with its values. A `CASE` on a parameter therefore costs nothing
//! and keeps the index, in a condition as well as in `ORDER BY`, so a variant of a statement needs
//! no second query.
//!
//! The tables of a service in trouble are large, and their statistics may be old. A statement that
//! runs often must not read one of them from end to end: ask for a value by a subquery rather than
//! by `EXISTS`, give both ends of a range rather than a limit, and write `OFFSET 0` where the
//! planner would otherwise begin at the wrong end. `tests/store/plans.rs` checks the plans. A
//! report that has to scan can stop early in a very large table: see `service::partial_reads`.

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
pub use postgres::catalog::{Capabilities, ServiceBoundary};
pub use postgres::change::{AuditedTx, CommitMode, OperationSpec};
pub use postgres::connect::open as open_connection;
pub use postgres::depth::ReadDepth;
pub use postgres::progress::{Backend, ConnectionProgress, TxPhase, UnfinishedWork};
pub use postgres::query::Query;
pub use postgres::read::{DecodedRow, ReadTx, UnreadableRow};
pub use postgres::session::{Store, StoreTimeouts};
pub use postgres::statement::Statement;
pub use postgres::waits::WaitEvent;

//! The shared repository layer: the only place that knows SQL.
//!
//! [`Store`] owns the connection and has two entry points: [`Store::read`] gives a [`ReadTx`] (server-side
//! READ ONLY, always rolled back), [`Store::mutate`] gives an [`AuditedTx`], the only type that
//! the writing functions accept. Nothing else gives access to the connection.
//!
//! # Writing a statement
//!
//! Each statement is a file, `<room>/<subject>/<query>.sql`, in the room that sends it. Its text is fixed: user input is always a parameter. It is written
//! for the newest schema of the service, and `service/shapes.rs` makes older schemas look like the newest.
//!
//! A test prepares every statement on every schema that has what the statement needs. It reads that from the first lines of the file:
//!
//! | line | meaning |
//! |---|---|
//! | `-- needs: wh_inbox_state, wh_outbox.flags` | tables and columns without which the statement cannot run |
//! | `-- with: FILE` | follows that file, which begins with `WITH`; this one then begins with a comma |
//! | `-- around: FILE` | is embedded in that file |
//! | `-- then: FILE` | that file follows, such as `service/writes/rows/give.sql`, which changes the rows that this one has found |
//! | `-- where more is asked:` .. `-- end` | the lines in between are left out for a first page without filters |
//!
//! Only `service/shapes.rs` knows how the work tables differ between schemas. Read its shapes, each with an alias:
//!
//! | shape | rows |
//! |---|---|
//! | `outbox_rows`, `perspective_rows` | those of the table; `tries` is the count that decides a projection item's death |
//! | `inbox_rows` | messages with their work state, and `state_missing`; `inbox_states` has only the state |
//! | `stateful_inbox`, `stateless_inbox` | the two kinds of `inbox_rows` in a split inbox, where plans need them apart |
//! | `work` | the state of all three tables |
//! | `events` | stored events with their bodies; `event_rows` does not look for the bodies |
//! | `any_dead_letters` | the dead letters, or no rows if the service keeps none |
//! | `purge_markers`, `stream_lifecycle` and others | those of a newer table, or none if the schema or the role's grants lack it |
//!
//! A shape has only the columns that the statement names. So a statement names a work table itself, or gets its name as `{table}`, if it
//! takes the image of whole rows, and also if it locks or writes one. A test lists those that name one.
//!
//! In other tables, a column that some schemas lack is named without its table, inside of
//! `FROM (SELECT NULL::int AS flags) AS absent CROSS JOIN LATERAL (..)`. If the table has no such column, the name resolves to the
//! outer null. A table that some schemas lack needs a file of its own.
//!
//! The server plans each statement with its values. A `CASE` on a parameter therefore costs nothing and keeps the index, in a
//! condition as well as in `ORDER BY`, so a variant of a statement needs no second file.
//!
//! The tables of a service in trouble are large, and their statistics may be old. A statement that runs often must not read one of
//! them from end to end: ask for a value by a subquery rather than by `EXISTS`, give both ends of a range rather than a limit, and
//! write `OFFSET 0` where the planner would otherwise begin at the wrong end. `tests/store/plans.rs` checks the plans.
//! A report that has to scan can stop early in a very large table: see `service/parts.rs`.

/// The text of a statement, by its path below `src/store`.
macro_rules! sql {
    ($file:literal) => {
        include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/src/store/", $file))
    };
}

pub mod postgres;
pub mod record;
pub mod service;

pub use postgres::batch::Inline;
pub use postgres::cancel::cancel;
pub use postgres::change::{AuditedTx, Mode, Request};
pub use postgres::depth::Depth;
pub use postgres::progress::{Backend, Phase, Progress, Unfinished};
pub use postgres::read::{Decoded, ReadTx, Unreadable};
pub use postgres::session::{Limits, Store};
pub use record::audited::{Begun, Next, Settled};

//! Connections, transactions and the decoding of rows. This layer knows no tables.

pub(super) mod argument;
pub(super) mod batch;
pub(super) mod cancel;
pub(super) mod catalog;
pub(super) mod change;
pub mod connect;
pub(super) mod depth;
pub(super) mod failure;
pub(super) mod instant;
pub(super) mod lenient;
pub mod named_lock;
pub(super) mod notes;
pub mod other_session;
mod pooler;
pub(super) mod prefetch;
pub(super) mod progress;
pub(super) mod query;
pub mod quoting;
pub(super) mod read;
mod remembered;
pub(super) mod session;
pub(super) mod silence;
pub mod sql_text;
pub(super) mod statement;
pub(super) mod trial_memory;
pub(super) mod waits;

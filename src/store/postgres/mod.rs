//! Connections, transactions and the decoding of rows. Names no table.

pub(super) mod ahead;
pub(super) mod argument;
pub(super) mod batch;
pub(super) mod cancel;
pub(super) mod change;
pub mod connect;
pub(super) mod depth;
pub(super) mod failure;
pub(super) mod found;
pub(super) mod instant;
pub(super) mod lenient;
pub mod named_lock;
pub mod names;
pub(super) mod notes;
mod pooler;
pub(super) mod progress;
pub(super) mod query;
pub(super) mod read;
pub(super) mod session;
pub(super) mod statement;

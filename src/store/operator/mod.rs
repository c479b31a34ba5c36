//! Our own schema `whizbang_operator`: operations, items, audit, looks, approvals, findings,
//! repairs, retention, migrations.

pub mod activity;
pub mod approvals;
pub mod audit;
pub(super) mod audited;
pub mod bulk;
pub mod checks;
pub mod closed_sagas;
pub mod erasure;
pub mod findings;
pub mod images;
pub mod migrate;
mod notifications;
pub mod operations;
pub mod outcomes;
pub mod repairs;
pub mod requests;
pub mod retention;
pub mod undo;
mod view_log;

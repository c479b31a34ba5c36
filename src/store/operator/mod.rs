//! The `whizbang_operator` schema: operations and their items, the audit log, payload views,
//! approvals, findings, repairs, retention and migrations.

pub mod activity;
pub mod affected;
pub mod approvals;
pub mod audit;
pub(super) mod audited;
pub mod bulk;
pub mod checks;
pub mod closed_sagas;
pub mod erasure;
pub mod findings;
pub mod images;
pub mod jobs;
pub mod later_changes;
pub mod lock_holders;
pub mod lost_commit;
pub mod migrate;
mod notifications;
pub mod operations;
pub mod outcomes;
pub mod probed_sagas;
pub mod production;
pub mod quiet_sagas;
pub mod repairs;
pub mod requests;
pub mod retention;
pub mod runbooks;
mod states;
pub mod undo;
mod view_log;
pub mod waves;

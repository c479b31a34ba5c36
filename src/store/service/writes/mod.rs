//! Every statement that changes the service's tables, and the checks around them. These functions
//! take ids and values, and make no decisions.
//!
//! An image is a whole row as JSON, and a before-image is the one that the audit log saved before a
//! change. "Fails (N)" gives the exit code of an error.

pub mod campaigns;
pub mod claimable;
pub mod dispositions;
pub mod edits;
pub mod imports;
pub mod linked;
pub mod progress;
pub mod promotion;
pub mod purges;
pub mod rebuilds;
pub mod recovery;
pub mod redelivery;
pub mod replay;
pub mod reservations;
pub mod result_check;
pub(in crate::store) mod rows;
pub mod schedules;
pub mod set_aside;
pub mod stream_holds;
pub mod stream_locks;
pub mod table_writes;
pub(super) mod trial;
pub mod undo;
pub mod wakeups;
pub mod waves;

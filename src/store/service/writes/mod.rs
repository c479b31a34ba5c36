//! Every statement that changes the service's tables, and the checks around them. These functions
//! take ids and values, and make no decisions.

pub mod campaigns;
pub mod dispositions;
pub mod edits;
pub mod imports;
pub mod linked;
pub mod progress;
pub mod promotion;
pub mod purges;
pub mod recovery;
pub mod replay;
pub mod reservations;
pub mod result_check;
pub(in crate::store) mod rows;
pub mod schedules;
pub mod table_writes;
pub(super) mod trial;
pub mod undo;
pub mod wakeups;

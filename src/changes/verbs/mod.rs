//! The rules of each change, as an implementation of [`Verb`](super::Verb), and the guards that
//! several of them share.
//!
//! A command builds its verb from flags. [`from_plan()`] rebuilds it from the parameters of a
//! recorded plan.

mod closed_sagas;
pub mod disposition;
pub mod erase;
mod from_plan;
pub mod give_up;
pub mod handover;
pub mod hold;
pub mod import;
pub mod import_check;
mod import_csv;
pub mod import_file;
pub mod note;
mod others;
pub mod park;
pub mod promote;
pub mod purge;
pub mod release;
pub mod release_cohort;
pub mod replay;
pub mod rerun;
pub mod resolve;
pub mod restore;
pub mod retry;
pub mod retry_by_service;
pub mod sweep;
pub mod undo;
pub mod unhold;
pub mod unpark;

pub use self::from_plan::from_plan;

//! The rules of each change, as an implementation of [`Verb`](super::Verb), and the guards that
//! several of them share.
//!
//! A command builds its verb from flags. [`from_plan()`] rebuilds it from the parameters of a
//! recorded plan.

pub mod dead_letters;
pub mod erase_stream;
mod from_plan;
pub mod guards;
pub mod import;
pub mod rebuild;
pub mod redeliver;
pub mod replay;
pub mod resolve_finding;
pub mod undo;
pub mod work_rows;

pub use self::from_plan::{from_plan, guards_of_plan};

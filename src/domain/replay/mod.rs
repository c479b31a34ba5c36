//! The rules of replay: which dead letter an id means, who owns it, where it goes in its stream,
//! what is lost, and the objections. [`crate::store::service::dead_letters::replay_facts`] supplies
//! the facts.

pub mod arrival;
pub mod choice;
pub mod earlier;
pub mod facts;
pub mod late_types;
pub mod objections;
pub mod order;
pub mod origin;
pub mod ownership;
pub mod placement;
pub mod restore;
pub mod warnings;
pub mod waves;

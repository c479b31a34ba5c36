//! Why a stream does or does not move: the ordering rules of each work table (facts §4) as pure
//! functions.
//!
//! A *lane* is one ordered sequence of rows: a stream's outbox, its inbox, or its items for one
//! perspective.

pub mod cause;
mod circumstances;
mod explanation;
mod health;
mod lane;
mod notes;
mod remedy;
mod service;
mod survey;
#[cfg(test)]
mod tests;
mod wording;

pub use cause::{Cause, cause};
pub use circumstances::{
    Circumstances, Cursor, EventState, HeldBack, IdleInstance, InstanceFacts, Occurrence, Owner,
    ParkedBy, PartitionOwner, Partitions, Promotion, RowFacts,
};
pub use health::{Problem, Symptoms, Topic};
pub use lane::{Counts, Diagnosed, Lane, LaneFacts, Standing, blocks, diagnose};
pub use remedy::Remedy;
pub use survey::{Streams, Survey, SurveyScope};

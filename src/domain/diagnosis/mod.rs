//! Diagnoses why a stream is or isn't being processed, using the ordering rules of each work table
//! (facts §4).
//!
//! A *lane* is one ordered sequence of rows: a stream's outbox, its inbox, or its items for one
//! projection. Its *head* is the first row that blocks later ones, its *followers*. The *subject*
//! of a diagnosis is the row that best explains the lane's state.

pub mod cause;
mod circumstances;
mod condition;
mod explanation;
mod failing;
mod health;
mod label;
mod lane;
mod notes;
mod outage;
mod remedy;
mod service;
mod survey;
#[cfg(test)]
mod tests;
mod wording;

pub use cause::{ClaimObstacle, WaitCause, diagnose_row};
pub use circumstances::{
    EventState, HeldBackMessages, IdleInstance, InstanceFacts, OwnedPartitions, ParkedBy,
    PartitionOwner, ProjectionCursorState, RowFacts, ScheduleOccurrence, ServiceCircumstances,
    StreamOwner,
};
pub use condition::LaneCondition;
pub use failing::FailingStreams;
pub use health::{HealthProblem, HealthSymptoms, HealthTopic};
pub use label::WaitLabel;
pub use lane::{
    LaneCounts, LaneDiagnosis, LaneFacts, LaneStatus, StreamLane, blocks_followers, diagnose,
    is_blocking,
};
pub use outage::{BrokerOutage, OperatingMode, UnsentMessages};
pub use remedy::{LaneAction, LaneRemedy, LaneStep, RemedyKind, advise_on_lane, advise_on_row};
pub use survey::{LaneSurvey, SurveyScope, SurveyedStreams};
pub use wording::describe_queue;

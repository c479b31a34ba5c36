//! The commands that say whether a service is healthy.

pub mod backlog;
pub mod check;
pub mod doctor;
pub mod metrics;
pub mod overview;

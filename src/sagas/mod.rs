//! Finds what sagas need, probes their participants, repairs them, and records their problems as
//! findings.

pub mod activity;
pub mod aftermath;
pub mod commands;
pub mod findings;
pub mod needs;
pub mod probe;
pub mod process;
pub mod quiet;
pub mod repair;

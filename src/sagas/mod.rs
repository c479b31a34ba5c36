//! Probes the participants of sagas, repairs them, and records their problems as findings.

pub mod findings;
pub mod probe;
pub mod process;
pub mod repair;

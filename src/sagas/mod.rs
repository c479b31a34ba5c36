//! Probes the participants of sagas, repairs them, and records their problems as findings.

pub mod ask;
pub mod book;
pub mod process;
pub mod repair;

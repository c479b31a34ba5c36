//! The values on the triage screen.

pub mod access;
pub mod action;
pub mod change;
pub mod facts;
pub mod figures;
pub mod item;
pub mod job;
pub mod job_output;
pub mod problem;
pub mod selection;

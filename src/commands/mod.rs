//! The commands, with a directory for each noun and a file for each verb.
//!
//! Each file holds the clap arguments, their `run` method and the report's `ReportKind`. The logic
//! of the commands that make changes is in `changes::verbs`.

pub mod audit;
pub mod backlog;
pub mod check;
pub mod classify;
pub mod completions;
pub mod config;
pub mod connect;
pub mod demo;
pub mod dlq;
pub mod doctor;
pub mod find;
pub mod finding;
pub mod invariant;
pub mod man;
pub mod message;
pub mod metrics;
pub mod migrate;
pub mod operation;
pub mod overview;
pub mod park;
pub mod poison;
pub mod policy;
pub mod promote;
pub mod reconcile;
pub mod release_lease;
pub mod replay;
pub mod report;
pub mod retry;
pub mod runbook;
pub mod runner;
pub mod saga;
pub mod stream;
pub mod undo;
pub mod unpark;
pub mod watch;

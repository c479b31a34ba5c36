//! The commands of the main job, with a directory for each noun and a file for each verb.
//!
//! Each file holds the clap arguments, their `run` method and the report's `ReportKind`. The logic
//! of the commands that make changes is in `changes::verbs`.

pub mod audit;
pub mod classify;
pub mod completions;
pub mod config;
pub mod connect;
pub mod dlq;
pub mod find;
pub mod man;
pub mod message;
pub mod migrate;
pub mod operation;
pub mod park;
pub mod poison;
pub mod policy;
pub mod promote;
pub mod release_lease;
pub mod replay;
pub mod retry;
pub mod runner;
pub mod stream;
pub mod undo;
pub mod unpark;

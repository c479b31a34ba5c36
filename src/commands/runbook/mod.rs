//! `whizbang runbook`: runs the commands of a file, one after the other.

mod args;
mod earlier_runs;
mod file;
mod process;
pub mod report;
mod retire;
mod screen;
mod steps;

pub use args::RunbookArgs;
pub use process::{inherited_flags, stop_with_parent};

//! `whizbang runbook`: runs the commands of a file, one after the other.

mod alert;
mod args;
mod earlier_runs;
mod file;
mod process;
pub mod report;
mod retire;
mod screen;
mod steps;

pub use args::RunbookArgs;
pub use process::{inherited_flags, is_step, report_news, report_to_parent, stop_with_parent};

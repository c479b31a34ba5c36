//! The triage screen: a list of decisions in which a key runs the ordinary command.
//!
//! The screen has no SQL and no rules of its own. `reader` gets its rows from the existing reports,
//! `board` turns keys into command lines, `child` runs them with their own preview, prompt and
//! audit record, and `frame` draws.

mod board;
mod child;
mod event_loop;
mod frame;
mod keys;
mod listing;
mod outline;
mod page;
mod reader;
mod row;
#[cfg(test)]
mod tests;

pub use event_loop::{TriageOptions, run};

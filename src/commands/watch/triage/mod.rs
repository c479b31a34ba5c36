//! The triage screen: a full-screen list of problems, with keys that run ordinary commands on them.
//!
//! The screen has no SQL and no rules of its own. `reader` gets its rows from the existing reports,
//! `board` holds the state and turns keys into command lines, `child` runs those commands with
//! their own preview, prompt and audit record, and `frame` draws the board.
//!
//! A *page* is a list of *sections*, and each section has a heading and rows. The home page has a
//! section for each problem, grouped into *bands* such as "NEEDS ATTENTION". A *listing* is the
//! report that supplies a section's rows, and the *details* pane explains the selected row.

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

//! The triage screen: the problems of a service, their items, and the details of the selection.
//!
//! The screen has no SQL and no rules of its own. A key runs an ordinary command in a thread, and
//! the command's preview and questions appear in a dialog.
//!
//! | Module | Job |
//! |---|---|
//! | `model` | The values on the screen: problems, items, and what each key does to a selection |
//! | `board` | The state, and a pure function from an event to its effect |
//! | `view` | A pure function from the state to a frame |
//! | `read` | Loads values with the code that the commands use |
//! | `commands` | Runs the commands |
//! | `event_loop` | Connects them all to the terminal |

mod board;
mod commands;
mod event_loop;
mod model;
mod read;
#[cfg(test)]
mod tests;
mod view;

pub use event_loop::{TriageOptions, run};

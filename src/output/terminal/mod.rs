//! The terminal and output files: streams, notes, prompts and progress. Only this module prints.

mod console;
mod destination;
mod editor;
mod escape;
mod progress;
mod prompt;
mod screen;
mod streams;
mod transcript;

pub use console::{Console, is_closed_pipe, output_failure};
pub use destination::Destination;
pub use editor::Draft;
pub use progress::Progress;
pub use prompt::{
    DISCARD_TYPEAHEAD, ask, choose, confirm, confirm_or, declined, is_declined, type_to_confirm,
    wait_for_enter,
};
pub use screen::Screen;
pub use streams::Streams;
pub use transcript::{Remark, Transcript};

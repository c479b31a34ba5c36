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

pub use console::{Console, is_closed_pipe, output_error};
pub use destination::AtomicFile;
pub use editor::EditorDraft;
pub use progress::ProgressIndicator;
pub use prompt::{
    DISCARD_TYPEAHEAD, ask_for_word, choose, confirm, confirm_with_default, declined_error,
    is_declined, prompt_line, type_to_confirm, wait_for_enter,
};
pub use screen::FullScreen;
pub use streams::StandardStreams;
pub use transcript::{RemarkKind, Transcript};

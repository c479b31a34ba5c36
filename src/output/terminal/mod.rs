//! The terminal and output files: streams, notes, prompts and progress. Only this module prints.
#![expect(clippy::disallowed_methods, reason = "this module prints")]

mod console;
mod destination;
mod editor;
mod escape;
mod host;
mod keyboard;
mod progress;
mod prompt;
mod screen;
mod status_line;
mod streams;
mod styled;
mod tolerant;
mod transcript;

pub use console::{Console, is_closed_pipe, output_error};
pub use destination::AtomicFile;
pub use editor::EditorDraft;
pub use host::{CommandHost, ConsentForm, ConsentOption, FormAnswers, HostMessage};
pub use keyboard::{KeyPress, TerminalInput};
pub use progress::{ProgressIndicator, ProgressReader};
pub use prompt::{
    ask_for_word, choose, confirm, confirm_with_default, declined_error, parse_yes_or_no,
    prompt_line, type_to_confirm, wait_for_enter,
};
pub use screen::FullScreen;
pub use status_line::StatusLine;
pub use streams::StandardStreams;
pub use styled::{fold_line, parse_styles, strip_styles};
pub use tolerant::OutputFailure;
pub use transcript::{RemarkKind, Transcript};

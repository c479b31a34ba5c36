//! Command output. `format` turns reports into text, and `terminal` writes it.

pub mod format;
pub mod terminal;

//! Prints suggested commands below a report, one per line and ready to paste.

use crate::invocation::suggest::SuggestedCommand;
use crate::output::terminal::Console;

/// A command with a label that says what it is for, such as `inspect`.
pub type NextStep = (&'static str, SuggestedCommand);

/// Prints the steps on standard error if the report is a table.
pub fn print(console: &mut Console, steps: &[NextStep]) {
    if !console.layout().is_human_readable() {
        return;
    }

    let longest_label = steps.iter().map(|(label, _)| label.len()).max();
    let width = longest_label.unwrap_or_default() + ":".len();
    for (label, command) in steps {
        let label = format!("{label}:");
        console.suggest(&format!("{label:width$} {}", command.line()));
    }
}

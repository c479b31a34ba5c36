//! Suggested commands below a report, one per line and ready to paste.

use crate::invocation::suggest::Command;
use crate::output::terminal::Console;

/// A command with a label that says what it is for, such as `look closer`.
pub type Step = (&'static str, Command);

/// Prints the steps on standard error if the report is a table.
pub fn print(console: &mut Console, steps: &[Step]) {
    if !console.layout().is_for_people() {
        return;
    }

    let width = steps
        .iter()
        .map(|(label, _)| label.len())
        .max()
        .unwrap_or_default()
        + 1;

    for (label, command) in steps {
        console.suggest(&format!(
            "{:width$} {}",
            format!("{label}:"),
            command.line()
        ));
    }
}

//! The lines below the status line of `check`, as a terminal shows them.

use super::report::{format_command, origin_prefix};
use crate::domain::check::CheckState;
use crate::monitoring::health::CheckResult;
use crate::output::format::{Entry, Layout, Mark, Screen, Text, Tone};

/// Draws one entry for each result. The names are those that `--ack` and `-w` accept.
pub(super) fn draw(results: &[CheckResult], several_services: bool, layout: &Layout) -> Screen {
    let entries = results.iter().map(|result| {
        let name = origin_prefix(result, several_services, ' ') + result.name.into_str();
        to_entry(name, result, layout)
    });

    let mut screen = Screen::default();
    screen.entries(entries);
    screen
}

fn to_entry(name: String, result: &CheckResult, layout: &Layout) -> Entry {
    let message = Text::data(&result.message);
    if let Some((record, terms)) = &result.acknowledgement {
        let expiry = layout.format_due(terms.expires_at);
        return Entry::marked(Mark::Bullet, name).cell(message).details([
            Text::muted(format!(
                "acknowledged by {}, expires {expiry}",
                record.actor
            )),
            Text::data(format!("\"{}\"", record.reason)).toned(Tone::Muted),
        ]);
    }

    let mark = match result.state {
        CheckState::Critical => Mark::Critical,
        CheckState::Warning => Mark::Warning,
        CheckState::Unknown => Mark::Unknown,
        CheckState::Ok => return Entry::marked(Mark::Done, name).cell(message.toned(Tone::Muted)),
    };
    Entry::marked(mark, name)
        .cell(message)
        .command(Text::command_line(format_command(result)))
}

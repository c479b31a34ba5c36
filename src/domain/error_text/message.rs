//! Reduces an exception's message to the part that says what went wrong.

use super::DotNetException;
use crate::base::text::find_rare;

/// How FluentValidation starts its message, and each failure in it.
const VALIDATION_FAILED: &str = "Validation failed:";
const VALIDATION_FAILURE: &str = "-- ";

/// The beginnings of lines that only describe one request.
const SKIPPED_LINES: [&str; 7] = [
    "Actual value was ",
    "ClientConnectionId:",
    "Error Number:",
    "File name: ",
    "RequestId:",
    "The statement has been terminated",
    "Time:",
];

/// The beginnings of lines after which only data and diagnostics follow.
const FINAL_LINES: [&str; 5] = [
    "Content:",
    "DETAIL:",
    "Exception data:",
    "Headers:",
    "POSITION:",
];

/// Texts that start the positions, diagnostics or general advice at the end of a line.
const LINE_ENDINGS: [&str; 10] = [
    " DETAIL: ",
    " | LineNumber: ",
    ", DebugException=",
    " Severity: Error",
    " For troubleshooting information",
    " Reference:",
    " TrackingId:",
    " This can occur for many reasons",
    " See https://go.microsoft.com/",
    // StackExchange.Redis goes on with the key and its counters.
    ", next: ",
];

/// Returns the useful part of the message, without line breaks. A validation error has a part for
/// each failure.
pub fn useful_parts(exception: DotNetException<'_>) -> Vec<String> {
    let mut lines = exception.message.lines().map(str::trim);
    let first_line = lines.next().unwrap_or_default();
    let other_lines = lines
        .take_while(|line| !starts_with_any(line, &FINAL_LINES))
        .filter(|line| !line.is_empty() && !starts_with_any(line, &SKIPPED_LINES));

    let mut lines = vec![first_line];
    lines.extend(other_lines);

    if first_line == VALIDATION_FAILED && lines.len() > 1 {
        // The type already says that validation failed.
        let start = usize::from(exception.is("ValidationException"));
        return lines[start..]
            .iter()
            .map(|line| strip_ending(line.trim_start_matches(VALIDATION_FAILURE)).to_owned())
            .collect();
    }

    let lines: Vec<&str> = lines.into_iter().map(strip_ending).collect();
    vec![lines.join(" ")]
}

fn starts_with_any(line: &str, beginnings: &[&str]) -> bool {
    beginnings.iter().any(|start| line.starts_with(start))
}

fn strip_ending(line: &str) -> &str {
    let end = LINE_ENDINGS
        .iter()
        .filter_map(|ending| find_rare(line, ending))
        .min();

    // Cutting inside a quotation would leave it open, and its beginning would not be masked.
    end.map(|end| &line[..end])
        .filter(|kept| kept.matches('"').count() % 2 == 0)
        .unwrap_or(line)
}

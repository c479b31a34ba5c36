//! Redacts the errors that a service has stored, wherever they are shown.
//!
//! An error reaches the output through columns and sentences that know nothing of the settings. So
//! the rules are kept here, and a new screen is safe without asking for them. Signatures, verdicts
//! and filters read the stored text.

use std::borrow::Cow;
use std::cell::Cell;
use std::sync::{LazyLock, PoisonError, RwLock};

use serde_json::Value;

use super::Redactor;
use crate::domain::error_text::LAST_ERROR_SEPARATORS;

static RULES: LazyLock<RwLock<Redactor>> = LazyLock::new(RwLock::default);

thread_local! {
    /// Each command runs on one thread, but `watch` and a fleet run several commands at a time.
    static SHOWS_RAW: Cell<bool> = const { Cell::new(false) };
}

/// Replaces the built-in rules for errors by those of the configuration.
pub fn set_error_rules(rules: Redactor) {
    *RULES.write().unwrap_or_else(PoisonError::into_inner) = rules;
}

/// Makes the current command show errors as they are stored, until it is dropped.
#[must_use]
pub struct RawErrors {
    was_raw: bool,
}

impl RawErrors {
    pub fn show() -> Self {
        let was_raw = SHOWS_RAW.replace(true);
        Self { was_raw }
    }
}

impl Drop for RawErrors {
    fn drop(&mut self) {
        SHOWS_RAW.set(self.was_raw);
    }
}

/// Returns a stored error as it may be shown.
pub fn redact_error(stored: &str) -> Cow<'_, str> {
    if SHOWS_RAW.get() {
        return stored.into();
    }

    let rules = RULES.read().unwrap_or_else(PoisonError::into_inner);
    let mut shown = String::with_capacity(stored.len());
    let mut message = 0..0;
    // Frames are most of an error, and searching them would slow down a long list.
    for line in stored.split_inclusive('\n') {
        if !is_plain_frame(line) {
            message.end += line.len();
            continue;
        }

        if !message.is_empty() {
            shown += &redact_lines(&rules, &stored[message.clone()]);
        }
        shown += line;
        message = message.end + line.len()..message.end + line.len();
    }
    (shown + &redact_lines(&rules, &stored[message])).into()
}

/// Redacts the errors and the payloads in a document that describes a row of the service.
pub fn redact_row(mut row: Value) -> Value {
    let rules = RULES.read().unwrap_or_else(PoisonError::into_inner);
    rules.redact(&mut row);
    row
}

/// Whether a line is a frame and nothing else. A worker appends `, last error: ..` to one.
fn is_plain_frame(line: &str) -> bool {
    let line = line.trim_end();
    let without_number = line.trim_end_matches(|c: char| c.is_ascii_digit());
    line.starts_with("   at ")
        && (line.ends_with(')') || without_number.ends_with(":line "))
        && !line.contains(": ")
}

/// Redacts each of the errors that a worker has joined by itself, so that no value runs into the
/// next. Keeps the last line break, which an unclosed quotation would take with it.
fn redact_lines(rules: &Redactor, lines: &str) -> String {
    let text = lines.trim_end_matches(['\r', '\n']);
    let [dash, comma] = LAST_ERROR_SEPARATORS;
    let redact_each = |text: &str| {
        Vec::from_iter(text.split(comma).map(|error| rules.redact_text(error))).join(comma)
    };
    Vec::from_iter(text.split(dash).map(redact_each)).join(dash) + &lines[text.len()..]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_message_of_a_trace_is_redacted_and_the_frames_stay() {
        let trace = |value: &str| {
            format!(
                "A.OuterException: {{\"token\": \"{value}\r\n   at A.Token.Get()\r\n \
                 ---> A.InnerException: Password={value}\n   at A.B.C()\n   at pwd={value}\n   \
                 at A.B() in /a.cs:line 6, last error: pwd: {value}, in A.B()"
            )
        };

        assert_eq!(redact_error(&trace("mauve")), trace("[redacted]"));
    }

    #[test]
    fn an_error_that_a_worker_repeats_keeps_its_cause() {
        for separator in LAST_ERROR_SEPARATORS {
            let twice = |error: &str| [error, error].join(separator);
            let harmless = twice("Could not send email: Connection refused");

            assert_eq!(redact_error(&harmless), harmless);
            assert_eq!(redact_error(&twice("pwd=mauve")), twice("pwd=[redacted]"));
        }
    }

    #[test]
    fn errors_are_raw_only_while_a_command_asks_for_that() {
        let raw = RawErrors::show();
        assert_eq!(redact_error("pwd=mauve"), "pwd=mauve");
        drop(raw);
        assert_eq!(redact_error("pwd=mauve"), "pwd=[redacted]");
    }
}

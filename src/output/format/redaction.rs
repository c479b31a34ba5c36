//! Redacts all output, for a profile that asks for it.
//!
//! Values are redacted before they are wrapped, truncated or quoted, which would make a secret
//! unrecognizable. It can't happen sooner, because groups and filters need the stored errors.

use std::borrow::Cow;
use std::fmt::Debug;

use serde_json::Value;

use super::cell::Cell;
use super::layout::{Format, Layout};
use super::writer::Summary;

/// The rules that tell secrets and personal data from other output.
pub trait Redact: Debug + Send + Sync {
    fn redact_text(&self, text: &str) -> String;

    /// Returns how many values were replaced.
    fn redact(&self, value: &mut Value) -> usize;
}

impl Layout {
    pub fn redact<'t>(&self, text: &'t str) -> Cow<'t, str> {
        match &self.redactor {
            Some(redactor) => redactor.redact_text(&without_cut_words(text)).into(),
            None => text.into(),
        }
    }

    /// Redacts each quoted value of a command line by itself, so that the rest stays intact.
    pub(super) fn redact_command(&self, line: &str) -> String {
        Vec::from_iter(line.split('\'').map(|part| self.redact(part))).join("'")
    }

    /// Redacts output that is already in the layout's format. JSON stays valid.
    pub fn redact_formatted<'t>(&self, text: &'t str) -> Cow<'t, str> {
        let Some(redactor) = &self.redactor else {
            return text.into();
        };

        let redact_document = |document: &str| match serde_json::from_str::<Value>(document) {
            Ok(mut value) => match redactor.redact(&mut value) {
                0 => document.to_owned(),
                _ => format!("{value}\n"),
            },
            Err(_) => redactor.redact_text(document),
        };
        match self.format {
            Format::Json => redact_document(text).into(),
            Format::Ndjson => text.split_inclusive('\n').map(redact_document).collect(),
            _ => self.redact(text),
        }
    }

    pub(super) fn redact_cells(&self, cells: &mut [Cell]) {
        if let Some(redactor) = &self.redactor {
            for cell in cells {
                redact_cell(cell, redactor.as_ref());
            }
        }
    }

    pub(super) fn redact_summary(&self, summary: &Summary) -> Summary {
        let mut summary = summary.clone();
        if let Some(redactor) = &self.redactor {
            for value in summary.values_mut() {
                redactor.redact(value);
            }
        }
        summary
    }
}

/// Removes the word before each ellipsis. It may be the start of a secret that a command has cut
/// short, and that no rule would recognize.
fn without_cut_words(text: &str) -> String {
    let mut parts: Vec<&str> = text.split('…').collect();
    if let Some((_, cut_parts)) = parts.split_last_mut() {
        for part in cut_parts {
            *part = part.trim_end_matches(|c: char| !c.is_whitespace());
        }
    }
    parts.join("…")
}

fn redact_cell(cell: &mut Cell, redactor: &dyn Redact) {
    let redact_text = |text: &mut String| *text = redactor.redact_text(&without_cut_words(text));

    match cell {
        Cell::Text(text) => redact_text(text),
        Cell::Summarized { value, summary } => {
            redact_text(value);
            redact_text(summary);
        }
        Cell::List(texts) => {
            for text in texts {
                redact_text(text);
            }
        }
        Cell::Json(value) => {
            redactor.redact(value);
        }
        Cell::Raw(stored) => {
            // A document that is nested too deeply to be parsed is redacted as text.
            let mut value =
                serde_json::from_str(stored.get()).unwrap_or_else(|_| Value::from(stored.get()));
            if redactor.redact(&mut value) > 0 {
                *cell = Cell::Json(value);
            }
        }
        Cell::Rows(nested) => {
            for cell in nested.rows.iter_mut().flatten() {
                redact_cell(cell, redactor);
            }
        }
        Cell::Toned(_, cell) => redact_cell(cell, redactor),
        Cell::None
        | Cell::Absent(_)
        | Cell::Int(_)
        | Cell::Share(_)
        | Cell::Flag(_)
        | Cell::Id(_)
        | Cell::Time(_)
        | Cell::Age(_)
        | Cell::Span(_)
        | Cell::TimedStatus(_)
        | Cell::Bar(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    /// Hides everything from `secret=` on.
    #[derive(Debug)]
    struct Rule;

    impl Redact for Rule {
        fn redact_text(&self, text: &str) -> String {
            match text.split_once("secret=") {
                Some((before, _)) => format!("{before}*"),
                None => text.to_owned(),
            }
        }

        fn redact(&self, _: &mut Value) -> usize {
            0
        }
    }

    fn layout() -> Layout {
        Layout {
            redactor: Some(Arc::new(Rule)),
            ..Layout::default()
        }
    }

    #[test]
    fn a_word_that_was_cut_short_is_left_out() {
        assert_eq!(layout().redact("at postgres://ann:hunt… (3)"), "at … (3)");
    }

    #[test]
    fn a_command_keeps_its_quotes_and_later_flags() {
        assert_eq!(
            layout().redact_command("dlq list --error-contains 'secret=x' --limit 1"),
            "dlq list --error-contains '*' --limit 1"
        );
    }
}

//! What a command has printed.

use crate::output::terminal::strip_styles;

const MAX_HEADLINE_BYTES: usize = 200;

#[derive(Default)]
pub struct JobOutput {
    /// The lines of both streams, with the escape sequences for their colours.
    pub lines: Vec<String>,
    /// How many of them were the preview, once the operator has confirmed it.
    preview_length: Option<usize>,
    /// The sentences that begin the result, without the details that are indented below them. They
    /// are taken from the text, because that is all that a runner sends.
    headline: String,
    is_headline_complete: bool,
}

impl JobOutput {
    pub fn add_output(&mut self, text: &str) {
        for line in text.lines() {
            if !self.is_headline_complete {
                self.extend_headline(&strip_styles(line));
            }
        }
        self.add_remark(text);
    }

    pub fn add_remark(&mut self, text: &str) {
        self.lines.extend(text.lines().map(str::to_owned));
    }

    fn extend_headline(&mut self, line: &str) {
        let has_begun = !self.headline.is_empty();
        if line.is_empty() {
            self.is_headline_complete = has_begun;
            return;
        }

        let continues_sentence = has_begun && !self.headline.ends_with('.');
        if line.starts_with(' ') && !continues_sentence {
            return;
        }

        // A single character in front of a sentence is its mark.
        let sentence = match line.split_once(' ') {
            Some((mark, rest)) if mark.chars().count() == 1 && mark.parse::<u8>().is_err() => rest,
            _ => line,
        };
        if has_begun {
            self.headline.push(' ');
        }
        self.headline += sentence.trim();
        self.is_headline_complete = self.headline.len() > MAX_HEADLINE_BYTES;
    }

    pub fn headline(&self) -> Option<&str> {
        Some(self.headline.as_str()).filter(|headline| !headline.is_empty())
    }

    pub fn end_preview(&mut self) {
        self.preview_length = Some(self.lines.len());
        self.headline.clear();
        self.is_headline_complete = false;
    }

    pub fn has_preview_ended(&self) -> bool {
        self.preview_length.is_some()
    }

    /// What has been printed since the preview was confirmed.
    pub fn result_lines(&self) -> &[String] {
        &self.lines[self.preview_length.unwrap_or(0)..]
    }
}

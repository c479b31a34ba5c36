//! A piece of text on a screen, with its tone and the way in which it is fitted.

use crate::base::text::escape_terminal;
use crate::invocation::suggest::SuggestedCommand;
use crate::output::format::fit::wrap;
use crate::output::format::layout::Layout;
use crate::output::format::tone::Tone;

/// Untrusted text, which is escaped when it is rendered. A string converts to a sentence of ours.
#[derive(Clone, Debug, Default)]
pub struct Text {
    content: String,
    source: TextSource,
    tone: Option<Tone>,
    is_one_line: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum TextSource {
    /// Written by whizbang. A terminal may abbreviate its ids.
    #[default]
    Sentence,
    /// Written by the service or by a person, and shown as it is.
    Data,
    /// A command line, which is never wrapped so that it can be copied.
    Command,
}

impl Text {
    /// An error, a reason or any other value whose ids must stay whole.
    pub fn data(value: impl ToString) -> Self {
        Self {
            source: TextSource::Data,
            ..value.to_string().into()
        }
    }

    /// A hint, an id or an age.
    pub fn muted(text: impl ToString) -> Self {
        Self::from(text.to_string()).toned(Tone::Muted)
    }

    /// A line for the user to paste into a shell.
    pub fn command_line(line: impl Into<String>) -> Self {
        Self {
            source: TextSource::Command,
            tone: Some(Tone::Command),
            ..line.into().into()
        }
    }

    #[must_use]
    pub fn toned(self, tone: impl Into<Option<Tone>>) -> Self {
        Self {
            tone: tone.into(),
            ..self
        }
    }

    /// Truncates the text if it doesn't fit, instead of wrapping it.
    #[must_use]
    pub fn one_line(self) -> Self {
        Self {
            is_one_line: true,
            ..self
        }
    }

    /// The escaped text on a single line, without its tone.
    pub(super) fn plain(&self, layout: &Layout) -> String {
        let content = match self.source {
            TextSource::Command => layout.redact_command(&self.content).into(),
            TextSource::Sentence | TextSource::Data => layout.redact(&self.content),
        };
        let escaped = escape_terminal(&content);
        match self.source {
            TextSource::Sentence => layout.ids.in_sentence(&escaped),
            TextSource::Data => escaped.into_owned(),
            TextSource::Command => layout.ids.in_command(&escaped),
        }
    }

    pub(super) fn tone(&self) -> Option<Tone> {
        self.tone
    }

    /// Fits the text into `width` columns, and returns its painted lines.
    pub(super) fn render(&self, width: usize, layout: &Layout) -> Vec<String> {
        let plain = self.plain(layout);
        let lines = match self.source {
            TextSource::Command => vec![plain],
            _ if self.is_one_line => vec![layout.truncate(&plain, width)],
            _ => wrap(&plain, width),
        };

        let paint = |line: &String| layout.paint(self.tone, line);
        lines.iter().map(paint).collect()
    }
}

impl From<String> for Text {
    fn from(content: String) -> Self {
        Self {
            content,
            ..Self::default()
        }
    }
}

impl From<&str> for Text {
    fn from(content: &str) -> Self {
        content.to_owned().into()
    }
}

impl From<&SuggestedCommand> for Text {
    fn from(command: &SuggestedCommand) -> Self {
        Self::command_line(command.line())
    }
}

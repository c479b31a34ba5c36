//! Shows people which messages an operation affected.

use super::AffectedMessages;
use super::kind::TABLE;
use crate::base::text::counted;
use crate::commands::operation::outcomes::remarks;
use crate::domain::outcome::OutcomeLabel;
use crate::output::format::{InService, Layout, Screen, Text};

impl AffectedMessages {
    /// Says what became of the messages that were changed.
    pub fn summarize(&self, layout: &Layout) -> Option<Text> {
        if self.unread_count > 0 {
            return Some("There are too many messages to sum up their outcomes here.".into());
        }

        let outcomes = self.messages.iter().filter_map(|it| it.label());
        let mut sentences = vec![OutcomeLabel::summarize(outcomes)?];

        match self.messages.iter().filter(|it| it.may_be_late()).count() {
            0 => {}
            1 if self.messages.len() == 1 => sentences.push("It was allowed to run late.".into()),
            late => sentences.push(format!(
                "{} allowed to run late.",
                counted(late, "was", "were")
            )),
        }
        sentences.extend(remarks(self.outcomes(), layout));
        Some(sentences.join(" ").into())
    }

    pub fn draw_list(&self) -> Screen {
        let rows = self.messages.iter().take(self.max_rows);
        let mut screen = Screen::default();
        screen.table(TABLE, rows.map(|row| InService::new("", row.clone())));

        let omitted_count = self.omitted_count();
        if omitted_count > 0 {
            screen.line(Text::muted(format!("..and {omitted_count} more")));
        }
        screen
    }
}

//! `whizbang dlq note`: adds a line to the notes of a dead letter.

use clap::Args;

use crate::base::ids::parse_uuid;
use crate::base::text::contains_control;
use crate::changes::selection::Selection;
use crate::changes::verbs::dead_letters::Author;
use crate::changes::verbs::dead_letters::note::{NoteOptions, Noting};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, Result};
use crate::flags::filters::DeadLetterFlags;
use crate::flags::reason::ChangeFlags;
use crate::invocation::suggest::command;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
#[command(override_usage = "whizbang dlq note [OPTIONS] [ID]... TEXT")]
#[command(mut_arg("ids", |arg| arg.help("Dead letter IDs, followed by a one-line note; `-` reads \
                                         IDs from standard input. Without IDs, applies to every \
                                         dead letter that matches the filter")))]
pub struct Note {
    #[command(flatten)]
    selection: Selection<DeadLetterFlags>,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Note {
    pub async fn run(mut self, context: &mut Context<'_>) -> Result<Conclusion> {
        let text = self
            .selection
            .ids
            .pop()
            .unwrap_or_default()
            .trim()
            .to_owned();

        if text.is_empty() {
            return Err(Error::usage("the note is empty")
                .hint("put the note after the IDs: `ID 'waiting for the carrier'`"));
        }

        if text == "-" || parse_uuid(&text).is_ok() {
            return Err(Error::usage(
                "the note is missing; the last argument must be the note, not an ID",
            )
            .hint("put the note after the IDs: `ID 'waiting for the carrier'`"));
        }

        if contains_control(&text) {
            return Err(Error::usage("the note contains control characters")
                .hint("use a single line of plain text"));
        }

        let author = Author::with_text(context, text.clone())?;
        let about = self
            .selection
            .ids
            .first()
            .filter(|id| parse_uuid(id).is_ok())
            .cloned();

        let conclusion = self
            .selection
            .run(
                context,
                &Noting {
                    options: NoteOptions { text },
                    author,
                },
                &self.change,
            )
            .await?;
        if let Some(id) = about.filter(|_| conclusion.made.is_some()) {
            context.next_step("to read the notes", &command!("dlq show {id}"));
        }

        Ok(conclusion)
    }
}

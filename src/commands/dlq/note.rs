//! `whizbang dlq note`: adds a line to the notes of a dead letter.

use clap::Args;

use crate::base::ids::parse_uuid;
use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::dead_letters::note::{NoteOptions, NoteVerb};
use crate::domain::conclusion::Conclusion;
use crate::domain::redact::redact_credentials;
use crate::error::{Error, Result};
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::input::audit_text::AuditText;
use crate::invocation::suggest::command;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
#[command(override_usage = "whizbang dlq note [OPTIONS] [ID]... TEXT")]
#[command(mut_arg("ids", |arg| arg.help(
    "Dead letter IDs, followed by a one-line note; `-` reads IDs from standard input. Without IDs, \
     applies to every dead letter that matches the filter"
)))]
#[command(mut_arg("include_postponed", |arg| arg.hide(true)))]
pub struct DlqNoteArgs {
    #[command(flatten)]
    selection: SelectionArgs<DeadLetterFilterArgs>,
    #[command(flatten)]
    change: ChangeArgs,
}

impl DlqNoteArgs {
    pub async fn run(mut self, context: &mut Context<'_>) -> Result<Conclusion> {
        // clap can't split a variadic list, so the note is parsed as the last id.
        let last_argument = self.selection.ids.pop().unwrap_or_default();
        let text = redact_credentials(last_argument.trim());
        validate_note(&text)?;

        let author = NoteAuthor::with_remark(context, &text)?;
        let first_id = self
            .selection
            .ids
            .first()
            .filter(|id| parse_uuid(id).is_ok())
            .cloned();
        let verb = NoteVerb {
            options: NoteOptions { text },
            author,
        };
        let conclusion = self.selection.run(context, &verb, &self.change).await?;

        if conclusion.operation_id.is_some()
            && let Some(id) = first_id
        {
            context.suggest(&command!("dlq show {id}"), "read the notes");
        }
        Ok(conclusion)
    }
}

fn validate_note(note: &str) -> Result<()> {
    const USAGE_HINT: &str = "put the note after the IDs: `ID 'waiting for the carrier'`";

    if note.is_empty() {
        return Err(Error::usage("the note is empty").hint(USAGE_HINT));
    }
    if note == "-" || parse_uuid(note).is_ok() {
        let message = "the note is missing; the last argument must be the note, not an ID";
        return Err(Error::usage(message).hint(USAGE_HINT));
    }

    AuditText::Note.validate(note)?;
    Ok(())
}

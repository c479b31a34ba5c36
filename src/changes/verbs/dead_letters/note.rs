//! The rules of `dlq note`, which appends a line to the notes of dead letters.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::NoteAuthor;
use super::rule::DeadLetterRule;
use crate::changes::Route;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::handover;
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::objection::Warning;
use crate::domain::postponement::Postponement;
use crate::error::Result;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::{AuditedTx, ReadTx};

#[derive(Deserialize, Serialize)]
pub struct NoteOptions {
    pub text: String,
}

pub struct NoteVerb {
    pub options: NoteOptions,
    pub author: NoteAuthor,
}

impl DeadLetterRule for NoteVerb {
    type Facts = ResolvedLetter;

    const ACTION: ChangeAction = ChangeAction::Note;
    /// The outcome of a recovery is worth recording.
    const ACCEPTS_RECOVERED: bool = true;

    fn hands_over(&self, _: &ResolvedLetter) -> Option<Route> {
        None
    }

    fn ended_postponements(&self, _: &ResolvedLetter) -> Vec<Postponement> {
        Vec::new()
    }

    fn parameters(&self) -> Value {
        json!(self.options)
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        mut planned: Vec<PlannedItem<ResolvedLetter>>,
    ) -> Result<Vec<PlannedItem<ResolvedLetter>>> {
        handover::warn_about_ownership(tx, &mut planned).await?;

        for item in &mut planned {
            item.effects
                .push(Effect::detail("Nothing else about it changes."));
            if let Some(resolved) = &item.facts
                && resolved.letter.recovered_at.is_some()
            {
                item.warnings.push(Warning::new(
                    "It has been recovered, so the service will eventually delete it along with \
                     the note.",
                    "They have been recovered, so the service will eventually delete them along \
                     with the note.",
                ));
            }
        }

        Ok(planned)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ResolvedLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        dead_letters::append_note(tx, items, &self.author).await
    }
}

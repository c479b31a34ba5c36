//! The rules of `dlq note`, which appends a line to the notes of dead letters.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::NoteAuthor;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::handover;
use crate::changes::{ItemSubject, Locks, OnLocked, Verb};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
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

impl Verb for NoteVerb {
    type Facts = ResolvedLetter;

    fn action(&self) -> ChangeAction {
        ChangeAction::Note
    }

    fn overrides(&self) -> Vec<&'static str> {
        Vec::new()
    }

    fn parameters(&self) -> Value {
        json!(self.options)
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        ids: &[Uuid],
    ) -> Result<Vec<PlannedItem<ResolvedLetter>>> {
        // Recovered dead letters accept notes too, because the outcome is worth recording.
        let mut planned = dead_letters::find(tx, ids).await?;
        handover::warn_about_ownership(tx, &mut planned).await?;

        for item in &mut planned {
            item.effect = "Nothing else about it changes.".into();
            if let Some(resolved) = &item.facts
                && resolved.letter.recovered_at.is_some()
            {
                item.warnings.push(
                    "it has been recovered, so the service will eventually delete it along with \
                     the note"
                        .to_owned(),
                );
            }
        }

        Ok(planned)
    }

    async fn fetch_subjects(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &[PlannedItem<Self::Facts>],
    ) -> Result<BTreeMap<Uuid, ItemSubject>> {
        super::fetch_subjects(tx, super::planned_letters(planned)).await
    }

    async fn lock(&self, tx: &mut AuditedTx<'_>, ids: &[Uuid], _: OnLocked) -> Result<Locks> {
        dead_letters::lock(tx, ids).await
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ResolvedLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        dead_letters::append_note(tx, items, &self.author).await
    }
}

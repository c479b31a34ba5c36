//! Imports dead letters from an export.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use sqlx::types::Json;
use uuid::Uuid;

use super::dispositions::{self, LetterState, OperatorNote};
use super::progress::CollectiveProgress;
use super::rows::{self, InsertColumns};
use super::{linked, result_check};
use crate::domain::status::RecoveryStatus;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::statement::statement;
use crate::store::service::dead_letters::copies::{CHECK_IMPORT, ImportCandidate};

queries! {
    IMPORTED = [include_str!("imports/imported.sql"), rows::INSERT], tables: ["wh_dead_letters"];
    RECOVERED = [include_str!("imports/recovered.sql")], needs: ["wh_dead_letters"];
}

/// Inserts exported dead letters, and returns the record that a later undo needs for each new one.
///
/// With `hold`, unsettled ones are inserted as held, with `note` in their notes. A dead letter is
/// skipped if it exists, or if the broker already delivered its message. Fails (1) if a stored row
/// differs from the export.
pub async fn import(
    tx: &mut AuditedTx<'_>,
    lines: &[String],
    candidates: &[&ImportCandidate],
    hold: bool,
    note: &OperatorNote,
) -> Result<BTreeMap<Uuid, Value>> {
    let messages: Vec<Uuid> = candidates
        .iter()
        .map(|candidate| candidate.source_id)
        .collect();
    let mut linked_images = linked::snapshot(tx, &messages).await?;
    let mut progress_before = CollectiveProgress::default();
    progress_before
        .read(
            tx,
            candidates
                .iter()
                .filter_map(|candidate| candidate.collective_event),
        )
        .await?;

    // The insert marks an event as abandoned even if its dead letter is recovered, and nothing
    // would clear that mark.
    let mut progress_to_restore = CollectiveProgress::default();
    let recovered_events = candidates
        .iter()
        .filter(|candidate| candidate.recovered)
        .filter_map(|candidate| candidate.collective_event);
    progress_to_restore.read(tx, recovered_events).await?;

    let imported = statement(IMPORTED)
        .param("lines", lines.to_vec())
        .param("hold", hold)
        .param("actor", note.actor.clone())
        .param("note", note.text.clone());
    let error_context = "insert the dead letters";
    let inserted = imported
        .insert(tx, error_context, "wh_dead_letters", &InsertColumns::Known)
        .await?;
    if tx.rules().follows_message && candidates.iter().any(|candidate| candidate.recovered) {
        // Each inserted dead letter has reopened the recovered ones of its message.
        let query = statement(RECOVERED)
            .param("lines", lines.to_vec())
            .param("inserted", Vec::from_iter(inserted.iter().copied()));
        let images: Vec<(Json<Value>,)> = tx.fetch_all(error_context, query).await?;
        linked_images.extend(images.into_iter().map(|(image,)| image.0));
    }
    linked::restore(tx, linked_images).await?;
    progress_to_restore.write(tx).await?;

    let states = dispositions::fetch_current_states(tx, &inserted).await?;
    let query = statement(CHECK_IMPORT).param("lines", lines.to_vec());
    let stored: Vec<ImportCandidate> = tx.fetch_all("verify the result", query).await?;

    let mut records = BTreeMap::new();
    for candidate in stored {
        let id = candidate.dead_letter_id;
        let Some(LetterState { state, .. }) = states.get(&id) else {
            continue;
        };

        let must_be_held = hold && candidate.open;
        let is_held = state["recovery_status"] == json!(RecoveryStatus::HELD.as_i32());
        if !candidate.same || (must_be_held && !is_held) {
            return Err(result_check::deviation_error(&format!(
                "dead letter {id} differs from its export"
            )));
        }

        let mut after = json!({"dead_letter_id": id, "left": state});
        progress_before.record(candidate.collective_event, &mut after);
        records.insert(id, after);
    }
    Ok(records)
}

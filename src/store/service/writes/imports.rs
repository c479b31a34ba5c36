//! Imports dead letters from an export.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use uuid::Uuid;

use super::dispositions::{self, LetterState, OperatorNote};
use super::progress::CollectiveProgress;
use super::rows::{self, InsertColumns};
use super::{linked, result_check};
use crate::domain::status::RecoveryStatus;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::statement::statement;
use crate::store::service::dead_letters::copies::{IMPORT_LOOK, ImportCandidate};

queries! {
    IMPORTED = [include_str!("imports/imported.sql"), rows::INSERT], tables: ["wh_dead_letters"];
}

/// Inserts exported dead letters, and returns what a later undo needs to know about each new one.
///
/// With `hold`, unsettled ones are inserted as held, with `entry` in their notes. A dead letter is
/// skipped if it exists, or if the broker already delivered its message. Fails (1) if a stored row
/// differs from the export.
pub async fn import(
    tx: &mut AuditedTx<'_>,
    lines: &[String],
    arrivals: &[&ImportCandidate],
    hold: bool,
    entry: OperatorNote<'_>,
) -> Result<BTreeMap<Uuid, Value>> {
    let messages: Vec<Uuid> = arrivals.iter().map(|arrival| arrival.source_id).collect();
    let others = linked::snapshot(tx, &messages).await?;
    let mut before = CollectiveProgress::default();
    before
        .read(
            tx,
            arrivals
                .iter()
                .filter_map(|arrival| arrival.collective_event),
        )
        .await?;

    // The insert marks an event as abandoned even if its dead letter is recovered, and nothing
    // would clear that mark.
    let mut unmarked = CollectiveProgress::default();
    let recovered_events = arrivals
        .iter()
        .filter(|arrival| arrival.recovered)
        .filter_map(|arrival| arrival.collective_event);
    unmarked.read(tx, recovered_events).await?;

    let imported = statement(IMPORTED)
        .bind(lines.to_vec())
        .bind(hold)
        .bind(entry.actor.to_owned())
        .bind(entry.text.to_owned());
    let doing = "insert the dead letters";
    let inserted = imported
        .insert(tx, doing, "wh_dead_letters", &InsertColumns::Known)
        .await?;
    linked::restore(tx, others).await?;
    unmarked.write(tx).await?;

    let states = dispositions::current_states(tx, &inserted).await?;
    let query = statement(IMPORT_LOOK).bind(lines.to_vec());
    let stored: Vec<ImportCandidate> = tx.rows("verify the result", query).await?;

    let mut records = BTreeMap::new();
    for arrival in stored {
        let id = arrival.dead_letter_id;
        let Some(LetterState { state, .. }) = states.get(&id) else {
            continue;
        };

        let must_be_held = hold && arrival.open;
        let is_held = state["recovery_status"] == json!(RecoveryStatus::HELD.as_i32());
        if !arrival.same || (must_be_held && !is_held) {
            return Err(result_check::deviation(&format!(
                "dead letter {id} differs from its export"
            )));
        }

        let mut after = json!({"dead_letter_id": id, "left": state});
        before.record(arrival.collective_event, &mut after);
        records.insert(id, after);
    }
    Ok(records)
}

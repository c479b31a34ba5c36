//! Imports dead letters from an export.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use uuid::Uuid;

use super::dispositions::{self, Entry};
use super::progress::Progress;
use super::rows::{self, Columns};
use super::{linked, result_check};
use crate::domain::status::RecoveryStatus;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::statement::statement;
use crate::store::service::dead_letters::copies::{Arrival, IMPORT_LOOK};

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
    arrivals: &[&Arrival],
    hold: bool,
    entry: Entry<'_>,
) -> Result<BTreeMap<Uuid, Value>> {
    let messages: Vec<Uuid> = arrivals.iter().map(|one| one.source_id).collect();
    let others = linked::look(tx, &messages).await?;
    let mut before = Progress::default();
    before
        .read(tx, arrivals.iter().filter_map(|one| one.collective_event))
        .await?;

    // The insert marks an event as abandoned even if its dead letter is recovered, and nothing
    // would clear that mark.
    let mut unmarked = Progress::default();
    unmarked
        .read(
            tx,
            arrivals
                .iter()
                .filter(|one| one.recovered)
                .filter_map(|one| one.collective_event),
        )
        .await?;

    let imported = statement(IMPORTED)
        .bind(lines.to_vec())
        .bind(hold)
        .bind(entry.actor.to_owned())
        .bind(entry.text.to_owned());
    let doing = "insert the dead letters";
    let inserted = imported
        .insert(tx, doing, "wh_dead_letters", &Columns::Known)
        .await?;
    linked::restore(tx, others).await?;
    unmarked.write(tx).await?;

    let inserted = dispositions::left(tx, &inserted).await?;
    let inserted: BTreeMap<Uuid, Value> = inserted
        .into_iter()
        .map(|(id, left)| (id, left.state))
        .collect();
    let look = statement(IMPORT_LOOK).bind(lines.to_vec());
    let there: Vec<Arrival> = tx.rows("verify the result", look).await?;
    let held = |state: &Value| state["recovery_status"] == json!(RecoveryStatus::HELD.as_i32());
    let other = there.iter().find(|one| {
        inserted
            .get(&one.dead_letter_id)
            .is_some_and(|state| !one.same || hold && one.open && !held(state))
    });

    if let Some(one) = other {
        return Err(result_check::deviation(&format!(
            "dead letter {} differs from its export",
            one.dead_letter_id
        )));
    }

    let after = |one: &Arrival| {
        let mut after = json!({"dead_letter_id": one.dead_letter_id, "left": inserted.get(&one.dead_letter_id)?});
        before.record(one.collective_event, &mut after);
        Some((one.dead_letter_id, after))
    };
    Ok(there.iter().filter_map(after).collect())
}

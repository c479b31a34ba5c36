//! Detects when the service's triggers or functions write to tables whose rows are not saved, so
//! that an undo never claims to restore them, and a change never reaches another service.

use serde_json::{Value, json};

use crate::domain::audit_record::SharedFields;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::objection::Warning;
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::store::AuditedTx;
use crate::store::service::health::doctor;
use crate::store::service::writes::table_writes::TableWrites;

/// Recorded instead of the tables if the server doesn't count writes.
const UNKNOWN_TABLES: &str = "unknown";

/// Runs `write`, and adds its side effects to the outcomes of the changed items. The server counts
/// by transaction, so every item gets the side effects of the whole batch.
pub(super) async fn observe(
    tx: &mut AuditedTx<'_>,
    write: impl AsyncFnOnce(&mut AuditedTx<'_>) -> Result<Vec<ItemOutcome>>,
) -> Result<Vec<ItemOutcome>> {
    let before = TableWrites::read(tx).await?;
    let mut outcomes = write(tx).await?;

    let mut written = TableWrites::read(tx).await?.tables_written_since(&before);
    if tx.action() == ChangeAction::Erase
        && let Some(tables) = &mut written
    {
        // An erasure deletes the old copies of dead letters on purpose.
        tables.retain(|table| table != "public.wh_dead_letters");
    }
    if written.as_ref().is_some_and(Vec::is_empty) {
        return Ok(outcomes);
    }
    refuse_other_service(tx, written.as_deref()).await?;

    let (recorded, warning) = match written {
        Some(tables) => {
            let warning = format!(
                "the database also wrote to {}, which whizbang can't undo",
                tables.join(", ")
            );
            (json!(tables), warning)
        }
        None => (
            json!(UNKNOWN_TABLES),
            "other tables may have changed unnoticed, because track_counts is off".to_owned(),
        ),
    };

    for outcome in outcomes
        .iter_mut()
        .filter(|outcome| outcome.result == ItemResult::Done)
    {
        outcome.warnings.push(Warning::general(warning.as_str()));
        if outcome.after.is_object() {
            let fields = SharedFields {
                side_effects: Some(&recorded),
                ..SharedFields::default()
            };
            fields.add_to(&mut outcome.after);
        }
    }

    Ok(outcomes)
}

/// Fails, which rolls the transaction back, if the service's functions belong to another schema and
/// have written to its tables. Without the `written` tables, we assume that they have.
///
/// A user's trigger may write to another service on purpose, so such a write alone is not enough.
pub(super) async fn refuse_other_service(
    tx: &mut AuditedTx<'_>,
    written: Option<&[String]>,
) -> Result<()> {
    let Some(owner) = doctor::find_function_owner(tx).await? else {
        return Ok(());
    };
    let prefix = format!("{owner}.wh_");
    if written.is_some_and(|tables| !tables.iter().any(|table| table.starts_with(&prefix))) {
        return Ok(());
    }

    let service = &tx.capabilities().service;
    Err(Error::schema(format!(
        "the change was rolled back, because the functions in '{service}' write to the tables of \
         the schema {owner}"
    ))
    .hint(format!(
        "this happens after a schema is renamed; see {}",
        command!("doctor")
    )))
}

/// The warning for undoing an item with these recorded side effects.
pub fn undo_warning(recorded: &Value) -> Option<Warning> {
    if recorded == UNKNOWN_TABLES {
        return Some(Warning::general(
            "The original change may have written to other tables, which are not restored.",
        ));
    }

    let tables: Vec<&str> = recorded
        .as_array()?
        .iter()
        .filter_map(Value::as_str)
        .collect();

    Some(Warning::general(format!(
        "The original change also wrote to {}, which is not restored.",
        tables.join(", ")
    )))
}

//! Detects when the service's triggers or functions write to tables whose rows are not saved, so
//! that an undo never claims to restore them.

use serde_json::{Value, json};

use crate::domain::audit_record::SharedFields;
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::objection::Warning;
use crate::error::Result;
use crate::store::AuditedTx;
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

    let (recorded, warning) = match TableWrites::read(tx).await?.tables_written_since(&before) {
        Some(tables) if tables.is_empty() => return Ok(outcomes),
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

//! Makes the server parse every line of an import before the first one is inserted, so that one bad
//! value stops the whole import.

use std::collections::BTreeMap;

use serde_json::value::RawValue;
use uuid::Uuid;

use super::file::{BadLines, ImportFile, LineError};
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::copies::{can_store, compare_imports};

/// A batch with a bad value is checked again line by line, so batches are small.
const BATCH_LINES: usize = 500;

/// Fails with the line and column of the bad values in the first batch that has any.
pub async fn check_values(
    context: &mut Context<'_>,
    name: &str,
    file: &ImportFile,
    ids: &[Uuid],
) -> Result<()> {
    let progress = context
        .console
        .start_progress("checking dead letters", Some(ids.len() as u64));

    for batch in ids.chunks(BATCH_LINES).flat_map(|ids| file.batches(ids)) {
        let lines = file.read_lines(batch)?;
        let check = async |tx: &mut ReadTx<'_>| {
            let candidates = compare_imports(tx, &lines).await?;
            let mut bad_lines = BadLines::default();
            for ((id, line), candidate) in batch.iter().zip(&lines).zip(candidates) {
                let Err(reason) = candidate else { continue };
                let column_error = if bad_lines.has_room_for_example() {
                    find_bad_column(tx, line).await?
                } else {
                    None
                };
                bad_lines.add(file.line_number(*id), column_error.unwrap_or(reason.into()));
            }
            Ok(bad_lines)
        };
        context.store.read(check).await?.into_result(name)?;

        progress.advance(batch.len() as u64);
    }
    Ok(())
}

/// Finds the column by trying each value alone, because the server's error doesn't name it.
async fn find_bad_column(tx: &mut ReadTx<'_>, line: &str) -> Result<Option<LineError>> {
    let values: BTreeMap<String, Box<RawValue>> = serde_json::from_str(line).unwrap_or_default();
    for (column, value) in values {
        let single_column = format!("{{{}: {value}}}", serde_json::Value::from(column.as_str()));
        if !can_store(tx, single_column).await? {
            let reason = format!("{value} is not a valid value for this column");
            return Ok(Some(LineError::in_column(&column, reason)));
        }
    }
    Ok(None)
}

//! Has the server parse every line of an import before the first one is inserted, so one bad value
//! stops all of it.

use std::collections::BTreeMap;

use serde_json::value::RawValue;
use uuid::Uuid;

use super::file::{BadLines, ImportFile, LineError};
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::copies::{fits, import_candidates};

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
        .progress("checking dead letters", Some(ids.len() as u64));

    for batch in ids.chunks(BATCH_LINES).flat_map(|ids| file.batches(ids)) {
        let lines = file.lines(batch)?;
        let check = async |tx: &mut ReadTx<'_>| {
            let arrivals = import_candidates(tx, &lines).await?;
            let mut bad = BadLines::default();
            for ((id, line), arrival) in batch.iter().zip(&lines).zip(arrivals) {
                let Err(why) = arrival else { continue };
                let located = if bad.lists_more() {
                    bad_column(tx, line).await?
                } else {
                    None
                };
                bad.add(file.line_number(*id), located.unwrap_or(why.into()));
            }
            Ok(bad)
        };
        context.store.read(check).await?.refuse(name)?;

        progress.add(batch.len() as u64);
    }
    Ok(())
}

/// Finds the column by trying each value alone, because the server's error doesn't name it.
async fn bad_column(tx: &mut ReadTx<'_>, line: &str) -> Result<Option<LineError>> {
    let values: BTreeMap<String, Box<RawValue>> = serde_json::from_str(line).unwrap_or_default();
    for (column, value) in values {
        let alone = format!("{{{}: {value}}}", serde_json::Value::from(column.as_str()));
        if !fits(tx, alone).await? {
            let why = format!("{value} is not a valid value for this column");
            return Ok(Some(LineError::in_column(&column, why)));
        }
    }
    Ok(None)
}

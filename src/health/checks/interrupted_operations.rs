//! Partly done operations that no process is working on.

use super::{Measure, Probe, Reading, ServiceCache, counted};
use crate::domain::check::Value;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::checks;

pub(in crate::health) const PROBE: Probe = Probe {
    name: "interrupted-operations",
    measures: &[Measure::count("interrupted-operations", "0", "")],
    prefetch: |tx, _| vec![checks::ask_interrupted(tx)],
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<Reading> {
    let found = checks::interrupted(tx).await?;
    let count = i64::try_from(found.len()).unwrap_or(i64::MAX);
    let values = [Value::count(count)];
    let Some(last) = found.first() else {
        // There are usually none, so only say so if this check was requested by name.
        return Ok(if cache.options.named {
            Reading::new(
                values,
                "no interrupted operations".to_owned(),
                "operation list",
            )
        } else {
            Reading::nothing()
        });
    };

    let left = counted(last.pending, "message remaining", "messages remaining");
    let since = last.last_at.ago(tx.now());
    let message = match count {
        1 => format!("{} was interrupted {since}, {left}", last.action),
        count => format!("{count} operations were interrupted, most recently {since}"),
    };
    let command = match count {
        1 => format!("operation resume {}", last.operation_id),
        _ => "operation list".to_owned(),
    };

    Ok(Reading::new(values, message.clone(), command).need(message, None))
}

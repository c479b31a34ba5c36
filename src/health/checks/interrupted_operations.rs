//! Partly done operations that no process is working on.

use super::{Measure, Probe, Reading, ServiceCache, counted};
use crate::domain::check::Value;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::checks;

pub(in crate::health) const CHECK: Probe = Probe {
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
        if !cache.options.named {
            return Ok(Reading::nothing());
        }
        let message = "no interrupted operations".to_owned();
        return Ok(Reading::new(values, message, "operation list"));
    };

    let since = last.last_at.ago(tx.now());
    let (message, command) = if count == 1 {
        let remaining = counted(last.pending, "message remaining", "messages remaining");
        (
            format!("{} was interrupted {since}, {remaining}", last.action),
            format!("operation resume {}", last.operation_id),
        )
    } else {
        (
            format!("{count} operations were interrupted, most recently {since}"),
            "operation list".to_owned(),
        )
    };
    Ok(Reading::new(values, message.clone(), command).with_advice(message, None))
}

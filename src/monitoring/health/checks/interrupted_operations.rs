//! Checks for partly done operations that no process is working on.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::checks;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::InterruptedOperations,
    measures: &[MeasureDefinition::count(
        "interrupted-operations",
        "0",
        "",
        "Partly applied operations and interrupted repairs that nobody is running.",
    )],
    prefetch: |tx, _| vec![checks::interrupted_query(tx)],
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let operations = checks::list_interrupted(tx).await?;
    let count = i64::try_from(operations.len()).unwrap_or(i64::MAX);
    let values = [MeasuredValue::from_count(count)];
    let Some(latest) = operations.first() else {
        // There are usually none, so only say so if this check was requested by name.
        if !cache.options.requested_by_name {
            return Ok(CheckReading::nothing_found());
        }
        let message = "no interrupted operations".to_owned();
        return Ok(CheckReading::new(values, message, "operation list"));
    };

    let ago = latest.last_at.ago(tx.now());
    let (message, command) = if count == 1 {
        let remaining = counted(latest.pending, "message remaining", "messages remaining");
        (
            format!("{} was interrupted {ago}, {remaining}", latest.action),
            format!("operation resume {}", latest.operation_id),
        )
    } else {
        (
            format!("{count} operations were interrupted, most recently {ago}"),
            "operation list".to_owned(),
        )
    };
    Ok(CheckReading::new(values, message.clone(), command).with_advice(message, None))
}

//! Checks for partly done operations that no process is working on.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::check::MeasuredValue;
use crate::domain::replay::waves::LOCK_GRACE;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::{checks, waves};

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::InterruptedOperations,
    measures: &[MeasureDefinition::count(
        "interrupted-operations",
        "0",
        "",
        "Partly applied operations, interrupted repairs and waves of a replay that nobody is running.",
    )],
    prefetch: |tx, _| {
        let mut queries = vec![checks::interrupted_query(tx)];
        queries.extend(waves::abandoned_query(tx, LOCK_GRACE));
        queries
    },
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let mut operations = checks::list_interrupted(tx).await?;
    let abandoned = waves::list_abandoned(tx, LOCK_GRACE).await?;
    operations.retain(|it| {
        abandoned
            .iter()
            .all(|waves| waves.operation_id != it.operation_id)
    });
    let count = i64::try_from(operations.len() + abandoned.len()).unwrap_or(i64::MAX);
    let values = [MeasuredValue::from_count(count)];

    // These come first, because their streams wait for them.
    if let Some(latest) = abandoned.first() {
        let waiting = counted(latest.count, "message waits", "messages wait");
        let message = format!("a replay has stopped, and {waiting} for its waves");
        let command = format!("operation resume {}", latest.operation_id);
        return Ok(CheckReading::new(values, message.clone(), command).with_advice(message, None));
    }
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

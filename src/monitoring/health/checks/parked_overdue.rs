//! Checks for rows that whizbang parked and that are still unclaimed after their time has passed.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::checks;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::ParkedOverdue,
    measures: &[MeasureDefinition::count(
        "parked-overdue",
        "0",
        "100",
        "Messages that are still untouched a minute after their park has ended, for up to \
             30 days.",
    )],
    prefetch: |tx, _| vec![checks::parked_overdue_query(tx)],
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, _: &mut ServiceCache) -> Result<CheckReading> {
    let now = tx.now();
    let overdue = checks::count_parked_overdue(tx).await?;

    let mut message = counted(
        overdue.rows,
        "parked row is overdue",
        "parked rows are overdue",
    );
    let command = match (overdue.until, overdue.first) {
        (Some(until), Some(first)) => {
            message = format!("{message}, the oldest was due {}", until.relative_to(now));
            format!("stream blocked {first}")
        }
        _ => "backlog".to_owned(),
    };

    let advice = counted(
        overdue.rows,
        "parked message is overdue",
        "parked messages are overdue",
    );
    Ok(
        CheckReading::new([MeasuredValue::from_count(overdue.rows)], message, command)
            .with_advice(advice, None),
    )
}

//! Checks for plans that were stored more than a week ago, and that nobody has applied.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::checks;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::OldPlans,
    measures: &[MeasureDefinition::count(
        "old-plans",
        "0",
        "",
        "Plans that have waited to be applied for more than a week.",
    )],
    prefetch: |tx, _| vec![checks::old_plans_query(tx)],
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let plans = checks::list_old_plans(tx).await?;
    let count = plans.len() as i64;
    if count == 0 && !cache.options.requested_by_name {
        return Ok(CheckReading::nothing_found());
    }

    let subject = counted(count, "plan has", "plans have");
    let message = format!("{subject} waited for more than a week");
    let command = match plans[..] {
        [only] => format!("operation show {only}"),
        _ => "operation list".to_owned(),
    };
    let values = [MeasuredValue::from_count(count)];
    Ok(CheckReading::new(values, message.clone(), command).with_advice(message, None))
}

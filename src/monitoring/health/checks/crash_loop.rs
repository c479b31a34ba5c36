//! Checks for a message that keeps crashing the service.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache};
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::work_rows::crash_loop;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::CrashLoop,
    measures: &[MeasureDefinition::count(
        "crash-loop",
        "",
        "0",
        "Inbox messages and projection items that may be crashing the service, because two of their \
         attempts had no result and two instances have crashed within an hour.",
    )],
    prefetch: |_, _| vec![crash_loop::suspects_query()],
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    let suspects = match crash_loop::find_suspects(tx).await {
        // The `backlog` and `instances` checks already report this error.
        Err(_) if !was_requested => return Ok(CheckReading::omitted()),
        suspects => suspects?,
    };

    let value = MeasuredValue::from_count(suspects.queued.len() as i64);
    let Some((summary, cause)) = suspects.summarize().zip(suspects.explain()) else {
        let message = "no message is known to be crashing the service".to_owned();
        return Ok(CheckReading {
            is_omitted: !was_requested,
            ..CheckReading::new([value], message, "poison list")
        });
    };

    let command = match suspects.queued.len() {
        1 => suspects.promote().words().to_owned(),
        _ => "poison list".to_owned(),
    };
    Ok(
        CheckReading::new([value], format!("{summary}, because {cause}"), command)
            .with_advice(summary, None)
            .with_messages(suspects.ids())
            .with_cause(cause)
            .with_remedy(&suspects.describe_other_cause()),
    )
}

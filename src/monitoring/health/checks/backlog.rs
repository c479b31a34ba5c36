//! Checks the number of rows that are due, retrying or scheduled. Idle work counts only once it is
//! late.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::check::MeasuredValue;
use crate::domain::work_row::WorkState;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::work_rows::overview::{self, WorkCounts};

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::Backlog,
    measures: &[MeasureDefinition::count(
        "backlog",
        "10000",
        "100000",
        "Messages that are due, leased, or waiting for a retry or a scheduled time, apart from \
             parked ones and idle work that isn't late.",
    )],
    prefetch: |tx, options| overview::count_queries(tx, options.poison_threshold).into(),
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let states = cache.states(tx).await?;
    let count =
        |state: WorkState| -> i64 { states.values().map(|counts| counts.count_in(state)).sum() };
    let idle: i64 = states.values().map(|counts| counts.idle).sum();
    let due = states.values().map(WorkCounts::due).sum::<i64>() - idle;
    let retrying = count(WorkState::Retrying);
    let scheduled = count(WorkState::Scheduled);

    let backlog = states.values().map(WorkCounts::backlog).sum::<i64>() - idle;
    let advice = counted(
        backlog,
        "message is in the backlog",
        "messages are in the backlog",
    );
    let mut message = if due == backlog {
        advice.clone()
    } else {
        format!("{advice} ({due} due, {retrying} retrying, {scheduled} scheduled)")
    };
    if idle > 0 {
        message.push_str(&format!(", not counting {idle} with idle priority"));
    }
    Ok(
        CheckReading::new([MeasuredValue::from_count(backlog)], message, "overview")
            .with_advice(advice, Some("watch")),
    )
}

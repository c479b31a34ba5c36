//! Reads the schedule of an at-most-once occurrence, and how many later occurrences wait behind it
//! (facts §1.13).

use sqlx::FromRow;
use uuid::Uuid;

use super::ignore_timeout;
use crate::base::instant::Instant;
use crate::domain::diagnosis::{LaneFacts, RowFacts, ScheduleOccurrence};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    OCCURRENCE = [include_str!("occurrence/occurrence.sql")],
        needs: ["wh_schedules", "wh_schedule_runs"];
    LATER_OCCURRENCES = [include_str!("occurrence/later_occurrences.sql")];
}

/// Finds the earliest parked at-most-once occurrence in the outbox.
fn first_occurrence(lanes: &mut [LaneFacts]) -> Option<&mut RowFacts> {
    let outbox = lanes
        .iter_mut()
        .find(|facts| facts.lane.table == WorkTable::Outbox)?;
    outbox
        .rows
        .iter_mut()
        .filter(|facts| facts.row.at_most_once_schedule.is_some() && facts.row.is_parked())
        .min_by_key(|facts| (facts.row.created_at, facts.row.message_id))
}

#[derive(FromRow)]
struct ScheduleDetailsRow {
    schedule_key: Option<String>,
    next_fire_at: Option<Instant>,
    fired_at: Option<Instant>,
    run_error: Option<String>,
}

/// Adds the details of its schedule to an at-most-once occurrence.
pub(super) async fn add_schedule_details(
    tx: &mut ReadTx<'_>,
    lanes: &mut [LaneFacts],
) -> Result<()> {
    if !(tx.capabilities().has_table("wh_schedules")
        && tx.capabilities().has_table("wh_schedule_runs"))
    {
        return Ok(());
    }
    let Some(facts) = first_occurrence(lanes) else {
        return Ok(());
    };

    let find = statement(OCCURRENCE)
        .param("schedule", facts.row.at_most_once_schedule.clone())
        .param("occurrence", facts.row.message_id);
    let details: ScheduleDetailsRow = tx.fetch_one("read the schedule", find).await?;
    facts.occurrence = Some(ScheduleOccurrence {
        schedule_key: details.schedule_key,
        next_fire_at: details.next_fire_at,
        fired_at: details.fired_at,
        run_error: details.run_error,
        later_occurrences: None,
    });

    Ok(())
}

#[derive(FromRow)]
struct LaterCount {
    later: i64,
}

/// Counts the occurrences waiting behind an at-most-once occurrence. Run this last, because it may
/// time out.
pub(super) async fn count_later(
    tx: &mut ReadTx<'_>,
    stream: Uuid,
    lanes: &mut [LaneFacts],
) -> Result<()> {
    let Some(facts) = first_occurrence(lanes) else {
        return Ok(());
    };

    let count = statement(LATER_OCCURRENCES)
        .param("stream", stream)
        .param("schedule", facts.row.at_most_once_schedule.clone())
        .param("head_created_at", facts.row.created_at);
    let result = tx
        .fetch_one::<LaterCount>("count the later occurrences", count)
        .await;
    if let Some(row) = ignore_timeout(result)? {
        let occurrence = facts.occurrence.get_or_insert_default();
        occurrence.later_occurrences = Some(row.later);
    }

    Ok(())
}

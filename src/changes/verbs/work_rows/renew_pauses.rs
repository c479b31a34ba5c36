//! [Renews](crate::domain::circuit_breaker::renewal) pauses as part of a circuit breaker's park.
//! Like followers, the renewed messages are not items of the change.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::message_type::MessageType;
use crate::base::text::counted;
use crate::domain::change::{ItemOutcome, ItemResult, PlannedItem};
use crate::domain::circuit_breaker::end_pause;
use crate::domain::circuit_breaker::renewal::{self, ParkEvent, PausedMessage, TRIAL_TIME};
use crate::domain::effect::Effect;
use crate::domain::objection::Warning;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::service::work_rows::pauses;
use crate::store::service::writes::{schedules, set_aside};
use crate::store::{AuditedTx, ReadTx};

/// More rows could make a statement time out.
const ROWS_PER_STATEMENT: usize = 5_000;

/// Renews the pause of each type whose message has failed again, and says so in the first outcome.
pub(super) async fn renew_pauses(
    tx: &mut AuditedTx<'_>,
    parked_ids: &[Uuid],
    until: Instant,
    outcomes: &mut [ItemOutcome],
) -> Result<()> {
    let mut renewed_count = 0;
    for (queued_type, messages) in pauses::find_renewable(tx, parked_ids).await? {
        let table = queued_type.table;
        let limit = tx.capabilities().attempt_limits().of(table);
        for batch in renewal::renew(messages, until, limit, tx.now()).chunks(ROWS_PER_STATEMENT) {
            let ids = schedules::renew_pauses(tx, table, batch).await?;
            let renewed = batch.iter().filter(|(row, _)| ids.contains(&row.id));
            let has_joined = |row: &PausedMessage| row.event == Some(ParkEvent::Joined);
            renewed_count += renewed.clone().filter(|(row, _)| !has_joined(row)).count();

            let streams = BTreeSet::from_iter(renewed.filter_map(|(row, _)| row.stream_id));
            keep_followers_aside(tx, table, &Vec::from_iter(streams)).await?;
        }
    }

    if let Some(outcome) = outcomes.iter_mut().find(|it| it.result == ItemResult::Done)
        && renewed_count > 0
    {
        const TRIAL: &str = "One message of each type runs earlier, as a trial.";
        let messages = counted(renewed_count, "message", "messages");
        let end = until.saturating_add(TRIAL_TIME).rfc3339_seconds();
        outcome.effects.push(Effect::new(
            format!("The pause of {messages} is renewed until {end}. {TRIAL}"),
            format!("The pause of other messages is renewed until {end}. {TRIAL}"),
        ));
    }
    Ok(())
}

/// Says how to end the rest of a pause, because an undo releases only the items of its operation.
pub async fn warn_about_remaining_pauses<F>(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<F>],
    operation: Uuid,
) -> Result<()> {
    for queued_type in pauses::find_left_by_undo(tx, operation).await? {
        let name = MessageType::new(&queued_type.name).short();
        let resume = end_pause(&queued_type.name);
        let warning = Warning::general(format!(
            "Other runs of the circuit breaker have paused more {name} messages. To resume those \
             too, run {resume}."
        ));
        for item in &mut *planned {
            item.warnings.push(warning.clone());
        }
    }
    Ok(())
}

/// This needs no lock on the streams, because it brings no follower back.
async fn keep_followers_aside(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    streams: &[Uuid],
) -> Result<()> {
    if !tx.rules().sets_aside(table) {
        return Ok(());
    }

    let mut followers = set_aside::find_followers(tx, table, streams, &[]).await?;
    followers.retain(|row| row.is_set_aside && row.until.is_some());
    set_aside::reschedule(tx, table, &followers).await
}

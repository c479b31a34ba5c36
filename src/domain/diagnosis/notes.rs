//! The notes that accompany the diagnosis of a blocked lane.

use super::cause::WaitCause;
use super::circumstances::{PromotionSupport, RowFacts, ServiceCircumstances};
use super::lane::LaneCounts;
use super::wording::{describe_message, has_no_attempts_left};
use crate::base::duration::format_exact;
use crate::base::text::counted;
use crate::domain::backoff;

/// Builds the notes on a lane. `diagnosed_rows` holds its rows up to and including the head.
pub(super) fn build_notes(
    diagnosed_rows: &[(RowFacts, WaitCause)],
    head: Option<usize>,
    later_blockers: &[(RowFacts, WaitCause)],
    counts: &LaneCounts,
    circumstances: &ServiceCircumstances,
) -> Vec<String> {
    let Some(head) = head else {
        return Vec::new();
    };
    let (head_facts, head_cause) = &diagnosed_rows[head];
    let mut notes = Vec::new();

    if let Some(count) = counts.ahead.filter(|count| *count > 0) {
        notes.push(describe_rows_ahead(
            count,
            &diagnosed_rows[..head],
            circumstances,
        ));
    }

    if !head_cause.is_stalled()
        && let Some((facts, cause)) = later_blockers.iter().find(|(_, cause)| cause.is_stalled())
    {
        notes.push(format!(
            "A later message needs attention. {}",
            describe_message(facts, cause, circumstances)
        ));
    }

    if circumstances.promotion != PromotionSupport::Impossible
        && matches!(head_cause, WaitCause::RetryScheduled(_))
    {
        notes.extend(forecast_dead_lettering(head_facts, circumstances));
    }

    notes
}

/// Describes the `count` messages before the head, of which `ahead` are the ones that were read.
fn describe_rows_ahead(
    count: i64,
    ahead: &[(RowFacts, WaitCause)],
    circumstances: &ServiceCircumstances,
) -> String {
    let messages = counted(count, "message ahead of it is", "messages ahead of it are");
    let example = ahead
        .iter()
        .find(|(_, cause)| cause.needs_attention())
        .or(ahead.first());

    match example {
        Some((facts, cause)) => format!(
            "{messages} not blocked. {}",
            describe_message(facts, cause, circumstances)
        ),
        None => format!("{messages} not blocked."),
    }
}

/// Describes the earliest time at which the service will dead-letter a retrying row.
fn forecast_dead_lettering(
    facts: &RowFacts,
    circumstances: &ServiceCircumstances,
) -> Option<String> {
    let row = &facts.row;
    let cap = backoff::DEFAULT_MAX_ATTEMPTS;
    let time_left = format_exact(backoff::time_until_dead_lettered(
        row.table,
        row.retry_counter(),
        row.tries(),
        cap,
        row.scheduled_for,
        circumstances.now(),
    )?);

    let forecast = if has_no_attempts_left(facts, circumstances) {
        format!("The service will dead-letter it in {time_left} without running it")
    } else {
        format!(
            "If it keeps failing, the service will dead-letter it in {time_left} at the earliest"
        )
    };
    Some(format!(
        "{forecast} (after {cap} attempts by default). Later messages will then run without it."
    ))
}

//! The notes that accompany the diagnosis of a blocked lane.

use super::cause::WaitCause;
use super::circumstances::{PromotionSupport, RowFacts, ServiceCircumstances};
use super::lane::LaneCounts;
use super::wording::{describe_state, format_id_with_type, format_message_count};
use crate::base::duration::format_exact;
use crate::base::instant::Instant;
use crate::domain::backoff;
use crate::domain::work_row::WorkRow;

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
    let now = circumstances.now();
    let mut notes = Vec::new();

    if let Some(count) = counts.ahead.filter(|count| *count > 0) {
        notes.push(describe_rows_ahead(count, &diagnosed_rows[..head], now));
    }

    if !head_cause.is_stalled()
        && let Some((facts, cause)) = later_blockers.iter().find(|(_, cause)| cause.is_stalled())
    {
        notes.push(format!(
            "later in the stream, {} {}; that message needs attention",
            format_id_with_type(facts),
            describe_state(facts, cause, now)
        ));
    }

    if circumstances.promotion != PromotionSupport::Impossible
        && matches!(head_cause, WaitCause::RetryScheduled(_))
    {
        notes.extend(forecast_dead_lettering(&head_facts.row, now));
    }

    notes
}

/// Describes the `count` messages before the head, of which `ahead` are the ones that were read.
fn describe_rows_ahead(count: i64, ahead: &[(RowFacts, WaitCause)], now: Instant) -> String {
    let (verb, which) = if count == 1 {
        ("is", "it")
    } else {
        ("are", "the first of them")
    };
    let mut note = format!(
        "{} ahead of it {verb} not blocked",
        format_message_count(count)
    );

    if let Some((facts, cause)) = ahead.iter().find(|(_, cause)| cause.needs_attention()) {
        let id = facts.row.message_id;
        note.push_str(&format!("; {id} {}", describe_state(facts, cause, now)));
    } else if let Some((facts, cause)) = ahead.first() {
        let id = facts.row.message_id;
        note.push_str(&format!(
            "; {which}, {id}, {}",
            describe_state(facts, cause, now)
        ));
    }

    note
}

/// Describes the earliest time at which the service will dead-letter a retrying row.
fn forecast_dead_lettering(row: &WorkRow, now: Instant) -> Option<String> {
    let cap = backoff::DEFAULT_MAX_ATTEMPTS;
    let time_left = backoff::time_until_dead_lettered(
        row.table,
        row.retry_counter(),
        row.tries(),
        cap,
        row.scheduled_for,
        now,
    )?;

    Some(format!(
        "if it keeps failing, the service will dead-letter it in {} at the earliest (after {cap} \
         attempts by default). Later messages will then run without it",
        format_exact(time_left)
    ))
}

//! The notes that accompany the diagnosis of a blocked lane.

use super::cause::WaitCause;
use super::circumstances::{RowFacts, ServiceCircumstances};
use super::lane::LaneCounts;
use super::wording::describe_message;
use crate::base::duration::format_exact;
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::attempt_limit::AttemptLimit;
use crate::domain::claim_window::{MANY_WAITING_EVENTS, describe_narrowed_window};
use crate::domain::tables::WorkTable;
use crate::domain::{backoff, overtaking};

/// Builds the notes on a lane. `diagnosed_rows` holds its rows up to and including the head.
pub(super) fn build_notes(
    diagnosed_rows: &[(RowFacts, WaitCause)],
    head: Option<usize>,
    later_blockers: &[(RowFacts, WaitCause)],
    counts: &LaneCounts,
    can_be_overtaken: bool,
    circumstances: &ServiceCircumstances,
) -> Vec<String> {
    let Some(head) = head else {
        return Vec::new();
    };
    let (head_facts, head_cause) = &diagnosed_rows[head];
    // After a rejected publish, the only step is a park, so the next attempt needs no forecast.
    let needs_forecast = !head_facts.row.is_rejected_by_broker();
    let can_be_overtaken = can_be_overtaken && needs_forecast;
    let mut notes = describe_overtaking(head_facts, can_be_overtaken, counts, circumstances.now());
    if circumstances.rules.sorts_by_id && head_facts.row.is_unstored && counts.blockers > 0 {
        notes.push(overtaking::LOWER_ID_CAVEAT.to_owned());
    }

    let earlier_count = counts.ahead.map(|ahead| ahead - counts.tied);
    if let Some(count) = earlier_count.filter(|count| *count > 0) {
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

    let has_leased_followers =
        head_facts.row.is_unstored && !circumstances.rules.only_failures_hold();
    if has_leased_followers && counts.followers >= Some(MANY_WAITING_EVENTS.cast_signed()) {
        notes.push(describe_narrowed_window());
    }

    if needs_forecast && matches!(head_cause, WaitCause::RetryScheduled(_)) {
        notes.extend(forecast_dead_lettering(
            head_facts,
            counts,
            circumstances.now(),
        ));
    }

    notes
}

/// Describes the rows that should still be parked, or should still hold their stream.
pub(super) fn describe_lost_parks(rows: &[(RowFacts, WaitCause)], now: Instant) -> Vec<String> {
    const MAX_DESCRIBED: usize = 2;

    let describe = |(facts, _): &(RowFacts, WaitCause)| {
        let id = facts.row.message_id;
        match &facts.lost_park {
            Some(park) => Some(park.describe_loss(id, now)),
            None => facts.has_weak_park.then(|| {
                format!(
                    "The park of message {id} doesn't hold its stream. It was stored with SQL, by an \
                     older whizbang or before an upgrade of the service."
                )
            }),
        }
    };
    rows.iter()
        .filter_map(describe)
        .take(MAX_DESCRIBED)
        .collect()
}

/// Says how the followers of `head` can run before it.
fn describe_overtaking(
    head: &RowFacts,
    can_be_overtaken: bool,
    counts: &LaneCounts,
    now: Instant,
) -> Vec<String> {
    let mut notes = Vec::new();
    if counts.leased_followers > 0 {
        notes.push(overtaking::describe_leased_followers(
            counts.leased_followers.unsigned_abs(),
        ));
    }
    if counts.tied > 0 {
        notes.push(overtaking::describe_tied_rows(counts.tied.unsigned_abs()));
    }
    if can_be_overtaken {
        notes.push(overtaking::outbox_warning().about_one.to_string());
    }

    let row = &head.row;
    let is_postponed_item = row.table == WorkTable::Perspective
        && row.processed_at.is_none()
        && row.scheduled_for > Some(now);
    if head.is_passed {
        notes.push(overtaking::passed_warning().about_one.to_string());
    } else if is_postponed_item && (counts.followers != Some(0) || !row.status.is_failed()) {
        notes.push(overtaking::PROJECTION_CAVEAT.to_owned());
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
fn forecast_dead_lettering(facts: &RowFacts, counts: &LaneCounts, now: Instant) -> Vec<String> {
    let row = &facts.row;
    let limit = facts.retry_end.limit;
    let has_been_tried = row.tries() > 0 || row.status.is_failed();
    // Further pauses can keep its attempts from running out.
    if !has_been_tried || facts.wait.is_paused() {
        return Vec::new();
    }
    let Some(max) = limit.max() else {
        return Vec::new();
    };
    let Some(time_left) = backoff::time_until_dead_lettered(
        row.retry_counter(),
        row.tries(),
        max,
        row.scheduled_for,
        now,
    ) else {
        return Vec::new();
    };

    let time_left = format_exact(time_left);
    let basis = match limit {
        AttemptLimit::Assumed => format!("default limit: {max} attempts"),
        _ => format!("limit: {}", counted(max, "attempt", "attempts")),
    };
    let mut notes = vec![if facts.has_no_attempts_left() {
        format!("The service will dead-letter it in {time_left} ({basis}).")
    } else {
        format!(
            "If it keeps failing, the service will dead-letter it in {time_left} at the earliest \
             ({basis})."
        )
    }];
    if counts.followers != Some(0) {
        notes.push("The messages behind it can then run without it.".to_owned());
    }
    notes
}

/// Says that a failing row may be retried indefinitely, or until it is deleted.
pub(super) fn describe_open_end(facts: &RowFacts, cause: &WaitCause, now: Instant) -> Vec<String> {
    let limit = facts.retry_end.limit;
    let limit = match cause {
        WaitCause::RetriedPastLimit(_) => limit.passed(),
        WaitCause::RetryScheduled(_) if facts.wait.is_backing_off() => limit,
        cause if cause.is_claimable() && facts.row.status.is_failed() => limit,
        _ => return Vec::new(),
    };
    let deletion = facts.retry_end.describe_deletion("it", now);
    limit
        .describe_open_end()
        .into_iter()
        .chain(deletion)
        .collect()
}

//! The notes that accompany the diagnosis of a blocked lane.

use super::cause::WaitCause;
use super::circumstances::{PromotionSupport, RowFacts, ServiceCircumstances};
use super::lane::LaneCounts;
use super::wording::{count_messages, id_with_type, phrase};
use crate::base::duration::exact;
use crate::base::instant::Instant;
use crate::domain::backoff;
use crate::domain::work_row::WorkRow;

/// Additional notes on a lane. `explained` holds its messages up to the head.
pub(super) fn notes(
    explained: &[(RowFacts, WaitCause)],
    head: Option<usize>,
    further: &[(RowFacts, WaitCause)],
    counts: &LaneCounts,
    circumstances: &ServiceCircumstances,
) -> Vec<String> {
    let Some(head) = head else {
        return Vec::new();
    };
    let (head_facts, head_cause) = &explained[head];
    let now = circumstances.now();
    let mut notes = Vec::new();

    if let Some(count) = counts.ahead.filter(|count| *count > 0) {
        notes.push(rows_ahead_note(count, &explained[..head], now));
    }

    if !head_cause.stalls()
        && let Some((facts, cause)) = further.iter().find(|(_, cause)| cause.stalls())
    {
        notes.push(format!(
            "later in the stream, {} {}; that message needs attention",
            id_with_type(facts),
            phrase(facts, cause, now)
        ));
    }

    if circumstances.promotion != PromotionSupport::Impossible
        && matches!(head_cause, WaitCause::RetryScheduled(_))
    {
        notes.extend(dead_letter_forecast(&head_facts.row, now));
    }

    notes
}

/// Describes the `count` messages before the head, of which `ahead` are the ones that were read.
fn rows_ahead_note(count: i64, ahead: &[(RowFacts, WaitCause)], now: Instant) -> String {
    let (verb, which) = if count == 1 {
        ("is", "it")
    } else {
        ("are", "the first of them")
    };
    let mut note = format!("{} ahead of it {verb} not blocked", count_messages(count));

    if let Some((facts, cause)) = ahead.iter().find(|(_, cause)| cause.needs_attention()) {
        let id = facts.row.message_id;
        note.push_str(&format!("; {id} {}", phrase(facts, cause, now)));
    } else if let Some((facts, cause)) = ahead.first() {
        let id = facts.row.message_id;
        note.push_str(&format!("; {which}, {id}, {}", phrase(facts, cause, now)));
    }

    note
}

/// Says when the service dead-letters a retrying row at the earliest.
fn dead_letter_forecast(row: &WorkRow, now: Instant) -> Option<String> {
    let cap = backoff::DEFAULT_MAX_ATTEMPTS;
    let time_left = backoff::time_until_dead_lettered(
        row.table,
        row.counter(),
        row.tries(),
        cap,
        row.scheduled_for,
        now,
    )?;

    Some(format!(
        "if it keeps failing, the service will dead-letter it in {} at the earliest (after {cap} \
         attempts by default). Later messages will then run without it",
        exact(time_left)
    ))
}

//! Draws the backlog for people: how many messages there are, why they wait, and until when.

use super::{BacklogBucketRow, BacklogSchedule};
use crate::base::text::counted;
use crate::domain::histogram::future_bucket_name;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::output::format::{Cell, Entry, Field, InService, Layout, Screen, Text, Tone, fields};
use crate::reporting::histogram::ratio;
use crate::store::service::work_rows::backlog::WaitReason;
use crate::store::service::work_rows::overview::{WorkCounts, WorkCountsByTable};

const DUE_TIMES: &[Field<BacklogBucketRow>] = &fields!(|row| {
    "Due in": future_bucket_name(row.bucket),
    "Count": row.schedule.count(),
    [low_priority] "": Cell::Bar(ratio(row.schedule.count(), row.max_count)),
});

/// `is_partial` says that some rows were not read, or are hidden from this role.
pub(super) fn draw<'a>(
    services: impl Iterator<Item = (&'a InService<BacklogSchedule>, &'a WorkCountsByTable)>,
    is_partial: bool,
    layout: &Layout,
) -> Screen {
    let mut screen = Screen::default();
    for (schedule, counts) in services {
        let service = layout
            .has_several_services
            .then_some(schedule.service.as_str());
        screen.heading(headline(counts, service, is_partial));
        screen.append(draw_details(schedule, counts, layout));
    }
    screen
}

fn headline(counts: &WorkCountsByTable, service: Option<&str>, is_partial: bool) -> String {
    let backlog = match service {
        Some(name) => format!("the backlog of {name}"),
        None => "the backlog".to_owned(),
    };
    let count: i64 = counts.values().map(WorkCounts::backlog).sum();
    let messages = counted(count, "message is", "messages are");

    match (count, is_partial) {
        (0, false) => format!("No messages are in {backlog}."),
        (0, true) => format!("None of the messages that were read is in {backlog}."),
        (_, false) => format!("{messages} in {backlog}."),
        (_, true) => format!("At least {messages} in {backlog}."),
    }
}

fn draw_details(schedule: &BacklogSchedule, counts: &WorkCountsByTable, layout: &Layout) -> Screen {
    let mut screen = Screen::default();
    if let Some(oldest) = counts.values().filter_map(WorkCounts::oldest_due).min() {
        let became_due = layout.format_past(oldest);
        screen.line(format!("The oldest became due {became_due}."));
    }

    let in_state = |state| move |table| counts[&table].count_in(state);
    let waiting_for = |reason| move |table| schedule.with_reason(reason).in_table(table).count();
    let entries = [
        to_entry("due", in_state(WorkState::Waiting)),
        to_entry("leased by an instance", in_state(WorkState::Leased)),
        to_entry(
            "failed and will be retried",
            waiting_for(WaitReason::BackOff),
        ),
        to_entry("scheduled for later", waiting_for(WaitReason::Planned)),
    ];
    screen.gap().indented(|list| {
        list.entries(entries.into_iter().flatten());
    });

    let scheduled = schedule.auto_scheduled();
    if let (Some(first), Some(last)) = (scheduled.earliest(), scheduled.latest()) {
        let (first, last) = (layout.format_due(first), layout.format_due(last));
        screen.gap().line(match scheduled.count() {
            1 => format!("The only scheduled message is due {first}."),
            _ => format!("The first scheduled message is due {first}, and the last {last}."),
        });
    }

    // A single bar would only repeat the sentences above.
    let buckets = schedule.bucket_rows();
    if buckets
        .iter()
        .filter(|row| row.schedule.count() > 0)
        .count()
        > 1
    {
        screen.gap().indented(|spread| {
            spread.table(DUE_TIMES, buckets);
        });
    }

    screen.gap();
    let parked = schedule.with_reason(WaitReason::Parked).count();
    if parked > 0 {
        let messages = counted(parked, "parked message", "parked messages");
        screen
            .line(Text::from(format!("{messages} won't run until unparked.")).toned(Tone::Warning));
    }
    let coalescing = schedule.with_reason(WaitReason::Coalescing).count();
    if coalescing > 0 {
        let messages = counted(coalescing, "message is", "messages are");
        screen.line(Text::muted(format!(
            "{messages} waiting to be grouped with others. No action is needed."
        )));
    }
    screen
}

/// Counts the messages that wait for one reason, in total and for each queue.
fn to_entry(reason: &str, count_in: impl Fn(WorkTable) -> i64) -> Option<Entry> {
    let counts = WorkTable::ALL.map(|table| (table, count_in(table)));
    let total: i64 = counts.iter().map(|(_, count)| count).sum();
    let queues: Vec<String> = counts
        .into_iter()
        .filter(|(_, count)| *count > 0)
        .map(|(table, count)| format!("{} {count}", table.queue_name()))
        .collect();

    (total > 0).then(|| Entry::counted(total, reason).cell(Text::muted(queues.join(", "))))
}

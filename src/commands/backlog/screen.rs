//! Draws the scheduled messages for people: how many there are, why they wait, and until when.

use super::{BacklogBucketRow, BacklogSchedule};
use crate::base::text::counted;
use crate::domain::histogram::future_bucket_name;
use crate::domain::tables::WorkTable;
use crate::output::format::{Cell, Column, Entry, Field, InService, Layout, Screen, Text, Tone};
use crate::reporting::columns::queue_name;
use crate::reporting::histogram::ratio;
use crate::store::service::work_rows::backlog::WaitReason;

const DUE_TIMES: &[Field<BacklogBucketRow>] = &[
    Column::titled("Due in").with_cell(|row| future_bucket_name(row.bucket).into()),
    Column::titled("Count")
        .align_right()
        .with_cell(|row| row.schedule.count().into()),
    Column::titled("")
        .low_priority()
        .with_cell(|row| Cell::Bar(ratio(row.schedule.count(), row.max_count))),
];

/// `is_partial` says that some rows were not read, or are hidden from this role.
pub(super) fn draw(
    services: &[InService<BacklogSchedule>],
    is_partial: bool,
    layout: &Layout,
) -> Screen {
    let mut screen = Screen::default();
    for schedule in services {
        let service = layout
            .has_several_services
            .then_some(schedule.service.as_str());
        screen.heading(headline(schedule, service, is_partial));
        screen.append(draw_details(schedule, layout));
    }

    // The command's name suggests that it counts everything that waits.
    screen.gap().line(Text::muted(
        "Messages that are already due aren't counted here.",
    ));
    screen
}

fn headline(schedule: &BacklogSchedule, service: Option<&str>, is_partial: bool) -> String {
    let place = service
        .map(|name| format!(" in {name}"))
        .unwrap_or_default();
    let count = schedule.auto_scheduled().count();
    let messages = counted(count, "message is", "messages are");

    match (count, is_partial) {
        (0, false) => format!("No messages are scheduled to run later{place}."),
        (0, true) => format!("None of the messages that were read{place} is scheduled for later."),
        (_, false) => format!("{messages} scheduled to run later{place}."),
        (_, true) => format!("At least {messages} scheduled to run later{place}."),
    }
}

fn draw_details(schedule: &BacklogSchedule, layout: &Layout) -> Screen {
    let mut screen = Screen::default();

    let scheduled = schedule.auto_scheduled();
    if let (Some(first), Some(last)) = (scheduled.earliest(), scheduled.latest()) {
        let (first, last) = (layout.format_due(first), layout.format_due(last));
        screen.line(match scheduled.count() {
            1 => format!("It is due {first}."),
            _ => format!("The first is due {first}, and the last {last}."),
        });
    }

    let reasons = [
        (WaitReason::BackOff, "failed and will be retried"),
        (
            WaitReason::Planned,
            "scheduled by the service or an operator",
        ),
    ];
    let entries = reasons
        .into_iter()
        .filter_map(|(reason, words)| to_entry(&schedule.with_reason(reason), words));
    screen.gap().indented(|list| {
        list.entries(entries);
    });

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
fn to_entry(schedule: &BacklogSchedule, reason: &str) -> Option<Entry> {
    let queues: Vec<String> = WorkTable::ALL
        .into_iter()
        .map(|table| {
            (
                queue_name(table.wh_name()),
                schedule.in_table(table).count(),
            )
        })
        .filter(|(_, count)| *count > 0)
        .map(|(queue, count)| format!("{queue} {count}"))
        .collect();

    (!queues.is_empty())
        .then(|| Entry::counted(schedule.count(), reason).cell(Text::muted(queues.join(", "))))
}

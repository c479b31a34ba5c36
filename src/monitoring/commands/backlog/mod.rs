//! `whizbang backlog`: shows how far behind the service is, and counts the messages that are
//! scheduled for later by due time and reason.

mod screen;

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;

use crate::base::duration::format_exact;
use crate::base::instant::Instant;
use crate::domain::backoff::{ATTEMPTS_AT_MAX_DELAY, delay};
use crate::domain::histogram::future_bucket_name;
use crate::domain::row_wait::is_late;
use crate::domain::tables::WorkTable;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, Field, InService, NestedRows, ReportKind, ReportShape, Summary, fields,
};
use crate::reporting::histogram::ratio;
use crate::reporting::partial_reads::is_complete;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::partial_reads::{self, TablePart};
use crate::store::service::work_rows::backlog::{self, ScheduledGroup, WaitReason};
use crate::store::service::work_rows::overview::{self, WorkCounts, WorkCountsByTable};

#[derive(Args, Clone, Copy, Debug)]
pub struct BacklogArgs {}

impl BacklogArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        // The report has only the scheduled messages, which an index finds.
        let counts_ready = context.console.layout().shows_screen();
        let read = async |tx: &mut ReadTx<'_>| {
            let service = tx.capabilities().service.clone();
            let schedule = BacklogSchedule(backlog::count_scheduled(tx).await?);
            let counts = if counts_ready {
                partial_reads::narrow(tx, TablePart::Outbox).await;
                let threshold = tx.capabilities().attempt_limits().poison_threshold(None);
                overview::count_by_state(tx, threshold).await?
            } else {
                WorkCountsByTable::new()
            };
            Ok((InService::new(service, schedule), counts))
        };
        let (services, counts): (Vec<_>, Vec<_>) =
            context.store.read_each(read).await?.into_iter().unzip();

        let total: i64 = services.iter().map(|schedule| schedule.count()).sum();
        let is_partial = !is_complete(&context.store);
        context.show_or_emit(&KIND, &services, &Summary::new(), |layout| {
            screen::draw(services.iter().zip(&counts), is_partial, layout)
        })?;

        let first_with = |reason| {
            let has_any =
                |schedule: &&InService<BacklogSchedule>| schedule.with_reason(reason).count() > 0;
            services
                .iter()
                .find(has_any)
                .map(|schedule| schedule.service.as_str())
        };
        let now = context.now();
        let is_held_late = |counts: &WorkCounts| {
            counts
                .oldest_leased
                .is_some_and(|since| is_late(since, now))
        };
        if counts.iter().flat_map(BTreeMap::values).any(is_held_late) {
            context.suggest(
                &command!("stream blocked --oldest"),
                "see why the oldest is late",
            );
        }
        if let Some(service) = first_with(WaitReason::Parked) {
            let blocked = command!("stream blocked").for_service(service);
            context.suggest(&blocked, "see what the parked messages block");
        }
        if let Some(service) = first_with(WaitReason::BackOff) {
            let histogram = command!("poison histogram").for_service(service);
            context.suggest(&histogram, "see why messages failed");
        }

        Ok(context.list_exit_status(u64::try_from(total).unwrap_or(0)))
    }
}

/// Counts of scheduled rows, which the report slices by table, time and reason.
pub struct BacklogSchedule(Vec<ScheduledGroup>);

struct BacklogTableRow {
    table: WorkTable,
    schedule: BacklogSchedule,
}

struct BacklogBucketRow {
    bucket: usize,
    schedule: BacklogSchedule,
    /// The count of the fullest bucket, which scales the bars.
    max_count: i64,
}

struct DelayRow {
    description: String,
    delay: Option<Duration>,
    schedule: BacklogSchedule,
}

impl BacklogSchedule {
    fn filter(&self, keep: impl Fn(&ScheduledGroup) -> bool) -> Self {
        Self(self.0.iter().filter(|row| keep(row)).cloned().collect())
    }

    /// Keeps the rows that become due automatically, unlike parked and coalescing ones.
    fn auto_scheduled(&self) -> Self {
        self.filter(|row| matches!(row.wait_reason, WaitReason::BackOff | WaitReason::Planned))
    }

    fn with_reason(&self, reason: WaitReason) -> Self {
        self.filter(|row| row.wait_reason == reason)
    }

    fn in_table(&self, table: WorkTable) -> Self {
        self.filter(|row| row.table == table)
    }

    fn count(&self) -> i64 {
        self.0.iter().map(|row| row.count).sum()
    }

    fn earliest(&self) -> Option<Instant> {
        self.0.iter().map(|row| row.earliest_at).min()
    }

    fn latest(&self) -> Option<Instant> {
        self.0.iter().map(|row| row.latest_at).max()
    }

    fn table_rows(&self) -> [BacklogTableRow; 3] {
        WorkTable::ALL.map(|table| BacklogTableRow {
            table,
            schedule: self.in_table(table),
        })
    }

    /// Builds one row per time bucket, up to the last bucket that has messages.
    fn bucket_rows(&self) -> Vec<BacklogBucketRow> {
        let auto_scheduled = self.auto_scheduled();
        let Some(last) = auto_scheduled.0.iter().filter_map(|row| row.bucket).max() else {
            return Vec::new();
        };

        let in_bucket = |bucket: usize| auto_scheduled.filter(|row| row.bucket == Some(bucket));
        let max_count = (0..=last)
            .map(|bucket| in_bucket(bucket).count())
            .max()
            .unwrap_or(0);

        (0..=last)
            .map(|bucket| BacklogBucketRow {
                bucket,
                schedule: in_bucket(bucket),
                max_count,
            })
            .collect()
    }

    /// Builds one row per backoff delay in use, plus one for explicitly scheduled messages.
    fn delay_rows(&self) -> Vec<DelayRow> {
        let capped_attempts = i32::try_from(ATTEMPTS_AT_MAX_DELAY).unwrap_or(i32::MAX);
        let mut rows = Vec::new();
        for attempts in 0..=capped_attempts {
            let schedule =
                self.filter(|row| row.wait_reason == WaitReason::BackOff && row.tries == attempts);
            let suffix = if attempts == capped_attempts {
                " or later"
            } else {
                ""
            };
            let description = format!(
                "{} backoff after attempt {attempts}{suffix}",
                format_exact(delay(attempts))
            );

            rows.push(DelayRow {
                description,
                delay: Some(delay(attempts)),
                schedule,
            });
        }

        rows.push(DelayRow {
            description: "scheduled by the service or an operator".to_owned(),
            delay: None,
            schedule: self.with_reason(WaitReason::Planned),
        });
        rows.retain(|row| row.schedule.count() > 0);
        rows
    }
}

const TABLE_COLUMNS: &[Field<BacklogTableRow>] = &fields!(|row| {
    /// outbox, inbox or perspective
    table: row.table.name(),
    /// number of messages scheduled to run automatically
    scheduled: row.schedule.auto_scheduled().count(),
    /// when the first one is due
    [future_time] next: row.schedule.auto_scheduled().earliest(),
    /// when the last one is due
    [future_time, medium_priority] latest: row.schedule.auto_scheduled().latest(),
    /// number waiting to retry after a failure
    back_off: row.schedule.with_reason(WaitReason::BackOff).count(),
    /// number scheduled by the service or an operator
    planned: row.schedule.with_reason(WaitReason::Planned).count(),
    /// number of parked messages, which won't run until unparked
    parked: row.schedule.with_reason(WaitReason::Parked).count(),
    /// number of messages waiting to be grouped; no action needed
    [low_priority] coalescing: row.schedule.with_reason(WaitReason::Coalescing).count(),
});

const BUCKET_COLUMNS: &[Field<BacklogBucketRow>] = &fields!(|row| {
    /// time until the messages are due
    due_in: future_bucket_name(row.bucket),
    /// number of messages due in this period
    count: row.schedule.count(),
    /// the count, as a bar
    [table_only] bar: Cell::Bar(ratio(row.schedule.count(), row.max_count)),
    /// number in the outbox
    outbox: row.schedule.in_table(WorkTable::Outbox).count(),
    /// number in the inbox
    inbox: row.schedule.in_table(WorkTable::Inbox).count(),
    /// number of perspective events
    perspective: row.schedule.in_table(WorkTable::Perspective).count(),
});

const DELAY_COLUMNS: &[Field<DelayRow>] = &fields!(|row| {
    /// backoff after a failed attempt, or scheduled by the service or an operator
    why: row.description,
    /// backoff delay: 30s times 2^attempts, at most 5m; null if the messages did not fail
    [low_priority] delay,
    /// number of messages
    count: row.schedule.count(),
    /// when the first one is due
    [future_time] next: row.schedule.earliest(),
    /// when the last one is due
    [future_time] latest: row.schedule.latest(),
});

pub static KIND: ReportKind<InService<BacklogSchedule>> = ReportKind {
    name: "backlog",
    version: 1,
    doc: "One service's messages that are scheduled for later",
    columns: &fields!(|schedule| {
        InService::SERVICE,
        /// number of messages scheduled to run automatically
        scheduled: schedule.auto_scheduled().count(),
        /// when the first one is due
        [future_time] next: schedule.auto_scheduled().earliest(),
        /// when the last one is due
        [future_time] latest: schedule.auto_scheduled().latest(),
        /// number of parked messages, which won't run until unparked
        parked: schedule.with_reason(WaitReason::Parked).count(),
        /// number of messages waiting to be grouped; no action needed
        coalescing: schedule.with_reason(WaitReason::Coalescing).count(),
        /// breakdown by work table
        [rows_of(&TABLE_COLUMNS)] tables: NestedRows::new(TABLE_COLUMNS, schedule.table_rows()),
        /// breakdown by due time
        [rows_of(&BUCKET_COLUMNS)] spread: NestedRows::new(BUCKET_COLUMNS, schedule.bucket_rows()),
        /// breakdown by reason for waiting, excluding parked and coalescing messages
        [rows_of(&DELAY_COLUMNS)] delays: NestedRows::new(DELAY_COLUMNS, schedule.delay_rows()),
    }),
    id: "service",
    shape: ReportShape::Record,
    summary: &[],
};

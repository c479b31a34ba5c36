//! The figures of the latest sample that belong to no problem, and their history.

use std::collections::VecDeque;

use crate::base::instant::Instant;
use crate::domain::tables::WorkTable;
use crate::monitoring::commands::overview;
use crate::monitoring::health::vitals::ServiceVitals;
use crate::store::service::partial_reads::TablePart;
use crate::store::service::work_rows::overview::WorkCounts;
use crate::triage::sample::Sample;

/// How many samples the charts keep, which is as many as their pane has room for.
const MAX_TREND_POINTS: usize = 30;

pub struct ServiceFigures {
    /// The server's time of the sample.
    pub sampled_at: Instant,
    /// A phrase such as `2 live instances`.
    pub instances: String,
    pub queues: Vec<QueueFigures>,
    /// Whether every check had a result, so that an empty list of problems can be trusted.
    pub is_complete: bool,
    pub backlog: Trend,
    pub dead_letters_per_minute: Trend,
}

pub struct QueueFigures {
    pub table: WorkTable,
    pub counts: WorkCounts,
    /// Whether only a part of the table was counted.
    pub is_partial: bool,
}

/// One value for each sample, the oldest first.
#[derive(Default)]
pub struct Trend(VecDeque<i64>);

impl Trend {
    pub fn push(&mut self, value: i64) {
        if self.0.len() == MAX_TREND_POINTS {
            self.0.pop_front();
        }
        self.0.push_back(value);
    }

    pub fn latest(&self) -> Option<i64> {
        self.0.back().copied()
    }

    /// The last `count` values.
    pub fn tail(&self, count: usize) -> Vec<i64> {
        let skipped = self.0.len().saturating_sub(count);
        self.0.iter().skip(skipped).copied().collect()
    }
}

impl ServiceFigures {
    pub fn new(sampled_at: Instant) -> Self {
        Self {
            sampled_at,
            instances: String::new(),
            queues: Vec::new(),
            is_complete: false,
            backlog: Trend::default(),
            dead_letters_per_minute: Trend::default(),
        }
    }

    pub fn update(&mut self, sample: &Sample) {
        let vitals = &sample.vitals;
        self.sampled_at = vitals.now;
        self.instances = overview::describe_live_instances(vitals);
        self.is_complete = vitals.is_complete();

        let tables = WorkTable::ALL.into_iter();
        self.queues = tables
            .filter_map(|table| read_queue(vitals, table))
            .collect();

        if let Some(backlog) = vitals.backlog() {
            self.backlog.push(backlog);
        }
        if let Some(rate) = sample.dead_letters_per_minute() {
            self.dead_letters_per_minute.push(rate);
        }
    }

    /// Whether the backlog is a lower bound.
    pub fn is_partial(&self) -> bool {
        self.queues.iter().any(|queue| queue.is_partial)
    }
}

fn read_queue(vitals: &ServiceVitals, table: WorkTable) -> Option<QueueFigures> {
    Some(QueueFigures {
        table,
        counts: vitals.table_counts(table)?,
        is_partial: table == WorkTable::Outbox
            && vitals.partial_tables.contains(&TablePart::Outbox),
    })
}

//! `whizbang demo work`: processes the demo's waiting messages.

use std::cell::Cell;
use std::time::Duration;

use anyhow::Context;
use serde_json::Map;

use crate::base::duration::format_exact;
use crate::base::text::counted;
use crate::demo::database::DemoDatabase;
use crate::demo::work::{self, WorkDuration, WorkerTally};
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::{Entry, NextStep, ReportKind, ReportShape, Screen, fields};
use crate::output::terminal::Console;
use crate::platform::StopSignal;
use crate::platform::signals::SignalListener;

pub static KIND: ReportKind<WorkerTally> = ReportKind {
    name: "demo-work",
    version: 1,
    doc: "Results for the messages that the demo worker claimed",
    columns: &fields!(|tally| {
        /// messages processed
        processed,
        /// processed messages that had been replayed from dead letters
        replayed,
        /// processed messages that had failed before
        retried,
        /// attempts that failed
        failed,
        /// messages that were dead-lettered after too many failures
        dead_lettered,
    }),
    id: "processed",
    shape: ReportShape::Record,
    summary: &[],
};

/// A safety limit, longer than processing the whole backlog ever takes.
const TIME_LIMIT: Duration = Duration::from_secs(300);

/// Processes messages for `time`, or until none can run if `time` is `None`.
///
/// Ctrl-C stops the worker early, and the report is still printed.
pub(super) async fn run(
    console: &mut Console,
    database: &DemoDatabase,
    time: Option<Duration>,
) -> Result<ExitStatus> {
    let mut interrupt = SignalListener::new(StopSignal::Interrupt)
        .context("could not install the Ctrl-C handler")?;

    let (duration, duration_text) = match time {
        Some(time) => (
            WorkDuration::Fixed(time),
            format!("for {}", format_exact(time)),
        ),
        None => (
            WorkDuration::UntilIdle(TIME_LIMIT),
            "until none are left to run".to_owned(),
        ),
    };
    console.note(&format!(
        "Processing messages {duration_text}. Press Ctrl-C to stop early."
    ));

    let interrupted = Cell::new(false);
    let worker = work::work(database, duration, || interrupted.get());
    tokio::pin!(worker);

    let tally = loop {
        tokio::select! {
            tally = &mut worker => break tally?,
            _ = interrupt.recv() => interrupted.set(true),
        }
    };

    if console.layout().shows_screen() {
        console.show(&draw(&tally))?;
    } else {
        console.emit(&KIND, &[tally], None, &Map::new())?;
    }

    let overview = if super::tour::is_demo_selected() {
        command!("overview")
    } else {
        command!("overview --profile demo")
    };
    console.suggest([NextStep::new(&overview, "see what is left")]);
    Ok(ExitStatus::Ok)
}

fn draw(tally: &WorkerTally) -> Screen {
    let processed = counted(tally.processed, "message", "messages");
    let counts = [
        (
            tally.replayed,
            "had been a dead letter",
            "had been dead letters",
        ),
        (tally.retried, "had failed before", "had failed before"),
        (
            tally.failed,
            "other attempt failed",
            "other attempts failed",
        ),
        (
            tally.dead_lettered,
            "new dead letter was created",
            "new dead letters were created",
        ),
    ];

    let mut screen = Screen::with_headline(format!("The worker processed {processed}."));
    screen.indented(|details| {
        let counts = counts.into_iter().filter(|(count, ..)| *count > 0);
        details.entries(
            counts.map(|(count, one, many)| {
                Entry::counted(count, if count == 1 { one } else { many })
            }),
        );
    });
    screen
}

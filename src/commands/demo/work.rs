//! `whizbang demo work`: processes the demo's waiting messages.

use std::cell::Cell as Flag;
use std::time::Duration;

use anyhow::Context;
use serde_json::Map;
use tokio::signal::unix::{SignalKind, signal};

use crate::demo::place::DemoPaths;
use crate::demo::server::Server;
use crate::demo::work::{self, Tally, Until};
use crate::domain::printed::command;
use crate::domain::tools::duration::exact;
use crate::error::{Error, ExitStatus, Result};
use crate::ui::Console;
use crate::view::{Column, Kind, Shape};

pub static KIND: Kind<Tally> = Kind {
    name: "demo-work",
    version: 1,
    doc: "What became of the messages that the demo's worker took.",
    columns: &[
        Column::new("processed", "messages processed").shows(|tally| tally.processed.into()),
        Column::new("replayed", "of these, messages that came back from the dead letters")
            .shows(|tally| tally.replayed.into()),
        Column::new("retried", "of these, messages that had failed before")
            .shows(|tally| tally.retried.into()),
        Column::new("failed", "messages that failed again and are tried later")
            .shows(|tally| tally.failed.into()),
        Column::new("dead_lettered", "messages that had failed too often and went to the dead letters")
            .shows(|tally| tally.dead_lettered.into()),
    ],
    id: "processed",
    shape: Shape::Record,
    summary: &[],
};

/// A safety limit, longer than processing the whole backlog ever takes.
pub(super) const TIME_LIMIT: Duration = Duration::from_secs(300);

/// Works for `time`, or until no message can run. Ctrl-C stops early and still prints the report.
pub(super) async fn work(
    console: &mut Console,
    place: &DemoPaths,
    time: Option<Duration>,
) -> Result<ExitStatus> {
    let server = Server::attach(&place.folder)?.ok_or_else(|| {
        Error::new(ExitStatus::Unavailable, "the demo's server does not run")
            .hint(format!("start it with {}", command!("demo start")))
    })?;
    let mut interrupt = signal(SignalKind::interrupt()).context("cannot wait for Ctrl-C")?;
    let (until, end) = match time {
        Some(time) => (Until::Over(time), format!("for {}", exact(time))),
        None => (Until::Idle(TIME_LIMIT), "until none can run".to_owned()),
    };
    console.note(&format!("A small worker processes messages {end}. Ctrl-C ends it sooner."));
    let interrupted = Flag::new(false);
    let working = work::work(&server, until, || interrupted.get());
    tokio::pin!(working);
    let tally = loop {
        tokio::select! {
            tally = &mut working => break tally?,
            _ = interrupt.recv() => interrupted.set(true),
        }
    };
    console.emit(&KIND, &[tally], None, &Map::new())?;
    console.note(&format!("See what is left with {}.", command!("overview --profile demo")));
    Ok(ExitStatus::Ok)
}

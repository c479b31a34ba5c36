//! `whizbang demo work`: the waiting messages of the demo are processed.

use std::cell::Cell as Flag;
use std::time::Duration;

use anyhow::Context;
use serde_json::Map;
use tokio::signal::unix::{SignalKind, signal};

use crate::demo::place::Place;
use crate::demo::server::Server;
use crate::demo::work::{self, Tally, Until};
use crate::domain::printed::command;
use crate::domain::tools::duration::exact;
use crate::error::{Error, ExitStatus, Result};
use crate::ui::Console;
use crate::view::{Column, Kind, Shape};

/// What the worker did.
pub const KIND: Kind = Kind {
    name: "demo-work",
    version: 1,
    doc: "What became of the messages that the demo's worker took.",
    columns: &[
        Column::new("processed", "messages processed"),
        Column::new("replayed", "of these, messages that came back from the dead letters"),
        Column::new("retried", "of these, messages that had failed before"),
        Column::new("failed", "messages that failed again and are tried later"),
        Column::new("dead_lettered", "messages that had failed too often and went to the dead letters"),
    ],
    id: "processed",
    shape: Shape::Record,
    summary: &[],
};

/// Longer than all that waits ever takes.
const MOST: Duration = Duration::from_secs(300);

/// Works for `time`, else until no message can run; Ctrl-C ends it sooner, with its report.
pub(super) async fn work(console: &mut Console, place: &Place, time: Option<Duration>) -> Result<ExitStatus> {
    let server = Server::attach(&place.folder)?.ok_or_else(|| {
        Error::new(ExitStatus::Unavailable, "the demo's server does not run")
            .hint(format!("start it with {}", command!("demo start")))
    })?;
    let mut interrupt = signal(SignalKind::interrupt()).context("cannot wait for Ctrl-C")?;
    let (until, end) = match time {
        Some(time) => (Until::Over(time), format!("for {}", exact(time))),
        None => (Until::Idle(MOST), "until none can run".to_owned()),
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
    let Tally { processed, replayed, retried, failed, dead_lettered } = tally;
    let row = [processed, replayed, retried, failed, dead_lettered].map(Into::into).to_vec();
    console.emit(&KIND, vec![row], None, &Map::new())?;
    console.note(&format!("See what is left with {}.", command!("overview --profile demo")));
    Ok(ExitStatus::Ok)
}

//! The sampling loop of `watch`.
//!
//! To keep the load on a large service low, it waits at least four times as long as a sample took. No transaction is
//! open between samples.

use std::time::{Duration, Instant};

use clap::Args;

use super::panel::panel;
use super::sample::{self, KIND, Sample, WORST};
use super::view::{KeyAction, View};
use crate::checks::CheckOptions;
use crate::commands::depth;
use crate::context::Context;
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::printed::command;
use crate::domain::tools::time_input::parse_duration;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::store::{Store, cancel};
use crate::ui::{Key, Screen, output_failure};
use crate::view::Format;

/// The shortest interval between samples.
const MIN_INTERVAL: Duration = Duration::from_millis(500);
/// The timeout for cancelling an abandoned statement.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Args, Clone, Copy, Debug)]
pub struct Watch {
    /// Refresh interval; extended when sampling is slow, to limit database load
    #[arg(long, value_name = "DURATION", default_value = "5s", value_parser = parse_duration)]
    every: Duration,
    /// Exit after this many samples
    #[arg(long, value_name = "N", value_parser = at_least(1_u64))]
    samples: Option<u64>,
    /// Number of attempts at which a message counts as repeatedly failing
    #[arg(long, value_name = "N", default_value_t = DEFAULT_MAX_ATTEMPTS, value_parser = at_least(0_i32))]
    min_attempts: i32,
}

impl Watch {
    /// Shows the service on a live screen, or prints samples in a machine format.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        if self.every < MIN_INTERVAL {
            return Err(Error::usage("--every must be at least 500ms").hint("try `--every 1s` or longer"));
        }
        context.store.scope().single()?;
        match context.console.layout().format {
            Format::Table => self.live(context).await,
            Format::Ndjson => self.stream(context).await,
            Format::Json | Format::Csv | Format::Ids if self.samples.is_some() => self.report(context).await,
            Format::Json | Format::Csv | Format::Ids => {
                Err(Error::usage("this output format needs a fixed number of samples")
                    .hint("pass `--samples N`, or use `-o ndjson` for one line per sample"))
            }
        }
    }

    async fn fetch(self, context: &mut Context<'_>) -> Result<(Sample, Duration)> {
        let begun = Instant::now();
        let options = self.options(context);
        let sample = Sample::fetch(&mut context.store, &options).await?;
        Ok((sample, begun.elapsed()))
    }

    fn options(self, context: &Context<'_>) -> CheckOptions {
        CheckOptions {
            streams: WORST,
            dead_letters_by_hour: context.console.layout().is_for_people(),
            ..CheckOptions::of(context, self.min_attempts)
        }
    }

    fn pause(self, took: Duration) -> Duration {
        self.every.saturating_sub(took).max(took.saturating_mul(4))
    }

    async fn stream(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        context.console.layout().shown(&KIND)?;
        let (mut before, mut count) = (None::<Sample>, 0);
        let mut warned = false;
        loop {
            let (sample, took) = match self.fetch(context).await {
                // An endless run outlasts a restart of the server, but a wrong address fails at once.
                Err(error)
                    if error.status() == ExitStatus::Unavailable && self.samples.is_none() && count > 0 =>
                {
                    context.console.warn(&format!("sample skipped: {}", error.with_causes()));
                    tokio::time::sleep(self.every).await;
                    continue;
                }
                fetched => fetched?,
            };
            let sample = sample.after(before.as_ref());
            let mut line = context.console.report(&KIND)?;
            line.row(&KIND, &sample).map_err(output_failure)?;
            line.finish(None, &sample::summary(1)).map_err(output_failure)?;
            before = Some(sample);
            // The warning about partial counts is normally printed when the command ends, which an endless run never
            // does.
            warned = warned || (self.samples.is_none() && depth::warn(context));
            count += 1;
            if self.samples.is_some_and(|samples| count >= samples) {
                return Ok(ExitStatus::Ok);
            }
            tokio::time::sleep(self.pause(took)).await;
        }
    }

    async fn report(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        context.console.layout().shown(&KIND)?;
        let mut rows = Vec::new();
        let samples = self.samples.unwrap_or(1);
        loop {
            let (sample, took) = self.fetch(context).await?;
            rows.push(sample.after(rows.last()));
            if rows.len() as u64 >= samples {
                return context.emit(&KIND, &rows, &sample::summary(samples));
            }
            tokio::time::sleep(self.pause(took)).await;
        }
    }

    async fn live(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        if !context.console.on_terminal() || context.env.var("TERM").is_none_or(|term| term == "dumb") {
            return Err(Error::usage("the live view needs a terminal").hint(format!(
                "use `-o ndjson` for one line per sample, or {} for a single snapshot",
                command!("overview")
            )));
        }
        // Take the first sample before opening the screen, so that an error is printed normally.
        let (sample, mut took) = self.fetch(context).await?;
        let layout = context.console.layout().clone();
        let mut view = View::new(&context.settings.target, layout, self.every, sample);
        let mut screen = Screen::open()?;
        let mut count = 1;
        while self.samples.is_none_or(|samples| count < samples) {
            let next = tokio::time::sleep(self.pause(took));
            tokio::pin!(next);
            loop {
                screen.draw(&view.lines(screen.size()))?;
                let key = tokio::select! {
                    () = &mut next => break,
                    key = screen.key() => key,
                };
                if let Some(end) = end(key) {
                    return end;
                }
                if let KeyAction::Commands(item) = view.press(key) {
                    let panel = async |store: &mut Store| store.read(async |tx| panel(tx, item).await).await;
                    match ask(context, &mut screen, &mut view, panel).await? {
                        QueryOutcome::Answered(lines) => view.show(lines),
                        QueryOutcome::Failed => {}
                        QueryOutcome::Quit(status) => return status,
                    }
                }
            }
            let begun = Instant::now();
            let options = self.options(context);
            let fetch = async |store: &mut Store| Sample::fetch(store, &options).await;
            match ask(context, &mut screen, &mut view, fetch).await? {
                QueryOutcome::Answered(sample) => view.update(sample),
                QueryOutcome::Failed => {}
                QueryOutcome::Quit(status) => return status,
            }
            took = begun.elapsed();
            count += 1;
        }
        Ok(ExitStatus::Ok)
    }
}

enum QueryOutcome<T> {
    Answered(T),
    /// The error is shown on the screen and watching continues, because the server may come back.
    Failed,
    /// The user quit before the answer arrived.
    Quit(Result<ExitStatus>),
}

/// Runs a query while still handling keys, except the key that would start another query.
async fn ask<T>(
    context: &mut Context<'_>,
    screen: &mut Screen,
    view: &mut View,
    question: impl AsyncFnOnce(&mut Store) -> Result<T>,
) -> Result<QueryOutcome<T>> {
    let connect = context.store.limits().connect;
    let progress = context.store.progress();
    let status = {
        let answer = question(&mut context.store);
        tokio::pin!(answer);
        loop {
            let key = tokio::select! {
                answer = &mut answer => return Ok(match answer {
                    Ok(answer) => QueryOutcome::Answered(answer),
                    Err(error) => {
                        view.trouble = Some(error.with_causes());
                        QueryOutcome::Failed
                    }
                }),
                key = screen.key() => key,
            };
            if let Some(end) = end(key) {
                break end;
            }
            view.press(key);
            screen.draw(&view.lines(screen.size()))?;
        }
    };
    // A dropped query would keep running on the server. Cancel it, but don't keep the user waiting for long.
    cancel(&progress, connect.min(CANCEL_TIMEOUT), &progress.backends()).await;
    Ok(QueryOutcome::Quit(status))
}

fn end(key: Key) -> Option<Result<ExitStatus>> {
    match key {
        Key::Quit => Some(Ok(ExitStatus::Ok)),
        Key::Interrupt => Some(Err(Error::new(ExitStatus::Interrupted, "interrupted"))),
        _ => None,
    }
}

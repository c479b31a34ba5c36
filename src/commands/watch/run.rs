//! The command: looks, shows, waits. Between two looks there is no transaction, and it waits at least four times as long as
//! a look takes, so that a large service is not kept busy with being watched.

use std::time::{Duration, Instant};

use clap::Args;

use super::panel::panel;
use super::sample::{self, KIND, Sample, WORST};
use super::view::{View, Wish};
use crate::commands::check::How;
use crate::context::Context;
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::printed::command;
use crate::domain::tools::time_input::parse_duration;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::store::{Store, cancel};
use crate::ui::{Key, Screen, output_failure};
use crate::view::Format;

/// The shortest time between two looks.
const LEAST: Duration = Duration::from_millis(500);
/// How long it may take to stop a statement that nobody waits for any more.
const PARTING: Duration = Duration::from_secs(1);

#[derive(Args, Clone, Copy, Debug)]
pub struct Watch {
    /// How often to look; a slow look makes it longer, so that the service is not kept busy
    #[arg(long, value_name = "DURATION", default_value = "5s", value_parser = parse_duration)]
    every: Duration,
    /// End after this many samples
    #[arg(long, value_name = "N", value_parser = at_least(1_u64))]
    samples: Option<u64>,
    /// From how many attempts on a message counts as one that fails again and again
    #[arg(long, value_name = "N", default_value_t = DEFAULT_MAX_ATTEMPTS, value_parser = at_least(0_i32))]
    min_attempts: i32,
}

impl Watch {
    /// Shows the service on a live screen, or prints samples in a machine format.
    ///
    /// # Errors
    /// Usage off a terminal without `-o ndjson`, or for a report without end; what the store runs into; output (74).
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        if self.every < LEAST {
            return Err(Error::usage("--every is shorter than 500ms").hint("give a second or more"));
        }
        context.store.scope().single()?;
        match context.console.layout().format {
            Format::Table => self.live(context).await,
            Format::Ndjson => self.stream(context).await,
            Format::Json | Format::Csv | Format::Ids if self.samples.is_some() => self.report(context).await,
            Format::Json | Format::Csv | Format::Ids => {
                Err(Error::usage("a report in this format has an end, and watching has none")
                    .hint("give `-o ndjson`, a line a sample, or `--samples N`"))
            }
        }
    }

    async fn look(self, context: &mut Context<'_>) -> Result<(Sample, Duration)> {
        let begun = Instant::now();
        let how = self.how(context);
        let sample = Sample::look(&mut context.store, &how).await?;
        Ok((sample, begun.elapsed()))
    }

    fn how(self, context: &Context<'_>) -> How {
        How { streams: WORST, ..How::of(context, self.min_attempts) }
    }

    /// How long to wait after a look that took so long.
    fn pause(self, took: Duration) -> Duration {
        self.every.saturating_sub(took).max(took.saturating_mul(4))
    }

    async fn stream(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        context.console.layout().visible(&KIND)?;
        let (mut before, mut count) = (None::<Sample>, 0);
        loop {
            let (sample, took) = self.look(context).await?;
            let mut line = context.console.report(&KIND)?;
            line.row(sample.cells(before.as_ref())).map_err(output_failure)?;
            line.finish(None, &sample::summary(1)).map_err(output_failure)?;
            before = Some(sample);
            count += 1;
            if self.samples.is_some_and(|samples| count >= samples) {
                return Ok(ExitStatus::Ok);
            }
            tokio::time::sleep(self.pause(took)).await;
        }
    }

    async fn report(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        context.console.layout().visible(&KIND)?;
        let (mut before, mut rows) = (None::<Sample>, Vec::new());
        let samples = self.samples.unwrap_or(1);
        loop {
            let (sample, took) = self.look(context).await?;
            rows.push(sample.cells(before.as_ref()));
            before = Some(sample);
            if rows.len() as u64 >= samples {
                return context.emit(&KIND, rows, &sample::summary(samples));
            }
            tokio::time::sleep(self.pause(took)).await;
        }
    }

    async fn live(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        if !context.console.on_terminal() || context.env.var("TERM").is_none_or(|term| term == "dumb") {
            return Err(Error::usage("a live screen needs a terminal").hint(format!(
                "give `-o ndjson` for samples, one a line, or look once with {}",
                command!("overview")
            )));
        }
        // What keeps it from looking at all is told on the terminal as it is.
        let (sample, mut took) = self.look(context).await?;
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
                if let Wish::Commands(item) = view.press(key) {
                    let panel = async |store: &mut Store| store.read(async |tx| panel(tx, item).await).await;
                    match ask(context, &mut screen, &mut view, panel).await? {
                        Asked::Answered(lines) => view.show(lines),
                        Asked::Failed => {}
                        Asked::Ended(status) => return status,
                    }
                }
            }
            let begun = Instant::now();
            let how = self.how(context);
            let look = async |store: &mut Store| Sample::look(store, &how).await;
            match ask(context, &mut screen, &mut view, look).await? {
                Asked::Answered(sample) => view.update(sample),
                Asked::Failed => {}
                Asked::Ended(status) => return status,
            }
            took = begun.elapsed();
            count += 1;
        }
        Ok(ExitStatus::Ok)
    }
}

/// What became of a question.
enum Asked<T> {
    Answered(T),
    /// The screen says why: the server may come back, and somebody is looking.
    Failed,
    /// Nobody waits for the answer any more.
    Ended(Result<ExitStatus>),
}

/// Asks the database something; the keys work meanwhile, except the one that would ask as well.
async fn ask<T>(
    context: &mut Context<'_>,
    screen: &mut Screen,
    view: &mut View,
    question: impl AsyncFnOnce(&mut Store) -> Result<T>,
) -> Result<Asked<T>> {
    let connect = context.store.limits().connect;
    let progress = context.store.progress();
    let status = {
        let answer = question(&mut context.store);
        tokio::pin!(answer);
        loop {
            let key = tokio::select! {
                answer = &mut answer => return Ok(match answer {
                    Ok(answer) => Asked::Answered(answer),
                    Err(error) => {
                        view.trouble = Some(error.with_causes());
                        Asked::Failed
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
    // What is dropped here goes on at the server otherwise. Somebody waits for the terminal, though.
    cancel(&progress, connect.min(PARTING), &progress.backends()).await;
    Ok(Asked::Ended(status))
}

fn end(key: Key) -> Option<Result<ExitStatus>> {
    match key {
        Key::Quit => Some(Ok(ExitStatus::Ok)),
        Key::Interrupt => Some(Err(Error::new(ExitStatus::Interrupted, "interrupted"))),
        _ => None,
    }
}

//! The arguments of `watch`, and its machine-readable output. No transaction stays open between
//! samples.

use std::time::{Duration, Instant};

use clap::Args;

use super::pace::SamplePace;
use super::sample::{self, KIND, MAX_LISTED, Sample};
use super::screen;
use crate::base::time_input::parse_duration;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::invocation::suggest::command;
use crate::monitoring::health::CheckOptions;
use crate::output::format::Format;
use crate::output::terminal::output_error;
use crate::platform::terminal::can_move_cursor;
use crate::reporting::partial_reads;
use crate::session::context::Context;
use crate::session::hosted::RunHosted;

/// The shortest interval between samples.
const MIN_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Args, Clone, Copy, Debug)]
pub struct WatchArgs {
    /// Refresh interval; extended when sampling is slow, to limit database load
    #[arg(long, value_name = "DURATION", default_value = "5s", value_parser = parse_duration)]
    every: Duration,
    /// Exit after this many samples
    #[arg(long, value_name = "N", value_parser = at_least(1_u64))]
    samples: Option<u64>,
    /// Number of attempts at which a message counts as repeatedly failing [default: the
    /// profile's `max_attempts`, or 10]
    #[arg(long, value_name = "N", value_parser = at_least(0_i32))]
    min_attempts: Option<i32>,
    /// Turn off all keys and commands that make changes
    #[arg(long)]
    read_only: bool,
}

impl WatchArgs {
    /// Shows the service on the triage screen, or prints samples in a machine format.
    pub async fn run(
        self,
        context: &mut Context<'_>,
        run_command: RunHosted,
    ) -> Result<ExitStatus> {
        if self.every < MIN_INTERVAL {
            return Err(
                Error::usage("--every must be at least 500ms").hint("try `--every 1s` or longer")
            );
        }

        // Fail unless exactly one service is selected.
        context.store.scope().single_schema()?;
        match context.console.layout().format {
            Format::Table => self.run_triage_screen(context, run_command).await,
            Format::Ndjson => self.stream_samples(context).await,
            _ if self.samples.is_some() => self.report_samples(context).await,
            _ => Err(
                Error::usage("this output format needs a fixed number of samples")
                    .hint("pass `--samples N`, or use `-o ndjson` for one line per sample"),
            ),
        }
    }

    async fn fetch_sample(self, context: &mut Context<'_>) -> Result<(Sample, SamplePace)> {
        let started_at = Instant::now();
        let options = self.check_options(context);
        let sample = Sample::fetch(&mut context.store, &options).await?;
        let started_at = context.store.discount_silence(started_at);
        Ok((sample, SamplePace::new(self.every, started_at)))
    }

    fn check_options(self, context: &Context<'_>) -> CheckOptions {
        CheckOptions {
            max_streams: MAX_LISTED,
            is_human_readable: true,
            ..CheckOptions::new(context, self.min_attempts)
        }
    }

    /// Prints each sample as soon as it is taken.
    async fn stream_samples(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        // Reject unknown columns before the first sample.
        context.console.layout().select_columns(&KIND)?;

        let mut previous: Option<Sample> = None;
        let mut sample_count = 0;
        let mut has_warned = false;
        loop {
            let (sample, pace) = match self.fetch_sample(context).await {
                // An endless run survives a server restart. The first sample must succeed, so that
                // a wrong address fails immediately.
                Err(error)
                    if error.status() == ExitStatus::Unavailable
                        && self.samples.is_none()
                        && sample_count > 0 =>
                {
                    context
                        .console
                        .warn(&format!("sample skipped: {}", error.message_with_causes()));
                    tokio::time::sleep(self.every).await;
                    continue;
                }
                fetched => fetched?,
            };

            let sample = sample.with_baseline(previous.as_ref());
            let mut writer = context.console.begin_report(&KIND)?;
            writer.write_row(&KIND, &sample).map_err(output_error)?;
            writer
                .finish(None, &sample::summary(1))
                .map_err(output_error)?;
            previous = Some(sample);

            // The warning about partial counts is normally printed when the command ends, which an
            // endless run never does.
            if !has_warned && self.samples.is_none() {
                has_warned = partial_reads::warn(context);
            }

            sample_count += 1;
            if self.samples.is_some_and(|samples| sample_count >= samples) {
                return Ok(ExitStatus::Ok);
            }

            tokio::time::sleep(pace.time_until_due()).await;
        }
    }

    /// Collects a fixed number of samples, and prints them as one report.
    async fn report_samples(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        // Reject unknown columns before the first sample.
        context.console.layout().select_columns(&KIND)?;

        let mut rows = Vec::new();
        let samples = self.samples.unwrap_or(1);
        loop {
            let (sample, pace) = self.fetch_sample(context).await?;
            rows.push(sample.with_baseline(rows.last()));
            if rows.len() as u64 >= samples {
                return context.emit(&KIND, &rows, &sample::summary(samples));
            }
            tokio::time::sleep(pace.time_until_due()).await;
        }
    }

    async fn run_triage_screen(
        self,
        context: &mut Context<'_>,
        run_command: RunHosted,
    ) -> Result<ExitStatus> {
        context.console.forbid_unredacted("the triage screen")?;
        if !context.console.is_on_terminal() || !can_move_cursor(context.env.var("TERM")) {
            let hint = format!(
                "use `-o ndjson` for one line per sample, or {} for a single snapshot",
                command!("overview")
            );
            return Err(Error::usage("the triage screen needs a terminal").hint(hint));
        }

        let options = screen::TriageOptions {
            checks: self.check_options(context),
            every: self.every,
            samples: self.samples,
            read_only: self.read_only,
            run_command,
        };
        Box::pin(screen::run(context, options)).await
    }
}

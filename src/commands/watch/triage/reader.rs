//! Reads for the screen in the background, one request at a time. Lists and details are ordinary
//! read-only commands.

use std::time::{Duration, Instant as Clock};

use clap::Parser;
use futures_util::future::LocalBoxFuture;
use serde_json::Value;

use super::keys::BINDINGS;
use super::listing::{Listing, note, transient_row};
use super::row::{RowDetails, TriageRow};
use crate::base::instant::Instant;
use crate::base::time_bound::TimeBound;
use crate::changes::verbs::replay::outlooks;
use crate::commands::watch::sample::Sample;
use crate::commands::{dlq, finding, operation, poison, saga, stream};
use crate::domain::redact::command_line::redact_argv;
use crate::domain::sort_order::TimeOrder;
use crate::error::{Error, Result};
use crate::health::CheckOptions;
use crate::invocation::catalog::{self, CommandEffect};
use crate::invocation::suggest::{SuggestedCommand, program};
use crate::output::format::{Format, Layout};
use crate::output::terminal::{Console, RemarkKind, Transcript};
use crate::session::context::Context;
use crate::store::operator::audit::{self, AuditedOperation, OperationFilter};
use crate::store::{ReadTx, Store};

/// How many of the latest operations are searched for those of a command.
const RECENT_OPERATIONS: i64 = 200;

pub enum ReadTask {
    Sample,
    List(Listing),
    /// The details of a row, wrapped to this width.
    Details(RowDetails, usize),
    /// The operations that this command line has recorded since this time.
    Operations(Vec<String>, Instant),
}

pub enum ReadResult {
    Sample(Box<Result<Sample>>),
    List(Listing, Vec<TriageRow>),
    Details(RowDetails, Vec<String>),
    Operations(Result<Vec<AuditedOperation>>),
}

/// The commands that supply rows and details.
#[derive(Parser)]
#[command(no_binary_name = true, defer = true)]
#[allow(clippy::large_enum_variant, reason = "there is one at a time")]
enum ReadOnlyCommand {
    #[command(subcommand)]
    Dlq(dlq::DlqCommand),
    #[command(subcommand)]
    Finding(finding::FindingCommand),
    #[command(subcommand)]
    Operation(operation::OperationCommand),
    #[command(subcommand)]
    Poison(poison::PoisonCommand),
    #[command(subcommand)]
    Saga(saga::SagaCommand),
    #[command(subcommand)]
    Stream(stream::StreamCommand),
}

/// Owns the connection, and lends it to the request that is under way.
pub struct BackgroundReader<'c> {
    idle: Option<TriageReader<'c>>,
    busy: Option<LocalBoxFuture<'c, (TriageReader<'c>, ReadResult, Duration)>>,
}

impl<'c> BackgroundReader<'c> {
    /// `context` must have a console of its own, which is replaced for each command.
    pub fn new(context: Context<'c>, options: CheckOptions) -> Self {
        let layout = Layout {
            colour: false,
            columns: None,
            wide: false,
            ..context.console.layout().clone()
        };

        Self {
            idle: Some(TriageReader {
                context,
                options,
                layout,
            }),
            busy: None,
        }
    }

    /// Gives the connection back, unless a request is under way.
    pub fn into_store(self) -> Option<Store> {
        self.idle.map(|reader| reader.context.store)
    }

    pub fn is_idle(&self) -> bool {
        self.idle.is_some()
    }

    /// Does nothing unless it is idle.
    pub fn start(&mut self, request: ReadTask) {
        let Some(mut reader) = self.idle.take() else {
            return;
        };

        self.busy = Some(Box::pin(async move {
            let started = Clock::now();
            let answer = reader.answer(request).await;
            (reader, answer, started.elapsed())
        }));
    }

    /// Waits for the answer and says how long it took. Dropping this future doesn't lose the
    /// request.
    pub async fn answer(&mut self) -> (ReadResult, Duration) {
        let Some(busy) = &mut self.busy else {
            return std::future::pending().await;
        };
        let (reader, answer, took) = busy.await;
        self.idle = Some(reader);
        self.busy = None;
        (answer, took)
    }
}

struct TriageReader<'c> {
    context: Context<'c>,
    options: CheckOptions,
    layout: Layout,
}

impl TriageReader<'_> {
    async fn answer(&mut self, request: ReadTask) -> ReadResult {
        match request {
            ReadTask::Sample => ReadResult::Sample(Box::new(
                Sample::fetch(&mut self.context.store, &self.options).await,
            )),
            ReadTask::List(listing) => {
                let rows = self.list(&listing).await;
                ReadResult::List(
                    listing,
                    rows.unwrap_or_else(|error| vec![note(failure(&error))]),
                )
            }
            ReadTask::Details(details, width) => {
                let lines = self.details(&details, width).await;
                ReadResult::Details(details, lines.unwrap_or_else(|error| vec![failure(&error)]))
            }
            ReadTask::Operations(argv, since) => {
                ReadResult::Operations(self.operations(&argv, since).await)
            }
        }
    }

    async fn list(&mut self, listing: &Listing) -> Result<Vec<TriageRow>> {
        let mut rows = Vec::new();
        if let Some(command) = listing.transient_command() {
            let report = self
                .json(&command, Some("count,error,service,sample_id"))
                .await?;
            if self.may_replay(&report).await {
                rows.extend(transient_row(&report, self.context.now()));
            }
        }

        let report = self.json(&listing.command(), listing.columns()).await?;
        rows.extend(listing.rows(&report, self.context.now()));
        Ok(rows)
    }

    /// False if a replay would refuse the newest dead letter of every group in this report.
    async fn may_replay(&mut self, groups: &Value) -> bool {
        let sample = |group: &Value| {
            Some((
                group["service"].as_str()?.to_owned(),
                group["sample_id"].as_str()?.parse().ok()?,
            ))
        };

        let samples: Vec<_> = groups["data"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(sample)
            .collect();

        let found = outlooks(&mut self.context.store, &self.context.settings, &samples)
            .await
            .unwrap_or_default();
        samples.iter().any(|(_, id)| {
            found
                .get(id)
                .is_none_or(|outlook| outlook.replayable_in_bulk)
        })
    }

    async fn details(&mut self, details: &RowDetails, width: usize) -> Result<Vec<String>> {
        match details {
            RowDetails::Text(lines) => Ok(lines.clone()),
            RowDetails::Diagnosis(command) => Ok(diagnosis(&self.json(command, None).await?)),
            RowDetails::Report(command) => {
                let layout = Layout {
                    format: Format::Table,
                    width: Some(width),
                    ..self.layout.clone()
                };
                let (text, Transcript { remarks, .. }) = self.run(command, layout).await?;
                let remarks = remarks
                    .into_iter()
                    .filter(|(remark, _)| *remark != RemarkKind::Suggestion);
                let lines = text
                    .lines()
                    .filter(|line| !line.is_empty())
                    .map(str::to_owned);

                Ok(lines.chain(remarks.map(|(_, text)| text)).collect())
            }
        }
    }

    async fn json(&mut self, command: &str, columns: Option<&str>) -> Result<Value> {
        let columns = columns.map(|keys| keys.split(',').map(str::to_owned).collect());
        let layout = Layout {
            format: Format::Json,
            columns,
            ..self.layout.clone()
        };
        let (text, _) = self.run(command, layout).await?;
        serde_json::from_str(&text)
            .map_err(|error| Error::bug("a report is not valid JSON").because(error))
    }

    /// Returns the command's report and its other output.
    async fn run(&mut self, command: &str, layout: Layout) -> Result<(String, Transcript)> {
        let source = parse_read_only(command)
            .ok_or_else(|| Error::bug(format!("the screen can't show `{command}`")))?;
        let context = &mut self.context;
        *context.console = Console::recording(layout, Vec::new());

        match source {
            ReadOnlyCommand::Dlq(command) => drop(Box::pin(command.run(context)).await?),
            ReadOnlyCommand::Finding(command) => drop(Box::pin(command.run(context)).await?),
            ReadOnlyCommand::Operation(command) => drop(Box::pin(command.run(context)).await?),
            ReadOnlyCommand::Poison(command) => drop(Box::pin(command.run(context)).await?),
            ReadOnlyCommand::Saga(command) => drop(Box::pin(command.run(context)).await?),
            ReadOnlyCommand::Stream(command) => drop(Box::pin(command.run(context)).await?),
        }

        context.adopt_server_clock();
        let layout = context.console.layout().clone();
        let console = std::mem::replace(
            context.console,
            Console::recording(layout.clone(), Vec::new()),
        );
        let mut transcript = console.into_transcript();
        let text = transcript
            .report
            .take()
            .map(|report| report.render(&layout))
            .transpose()?;

        Ok((text.unwrap_or_default(), transcript))
    }

    async fn operations(
        &mut self,
        argv: &[String],
        since: Instant,
    ) -> Result<Vec<AuditedOperation>> {
        let actor = self.context.actor()?.name;
        let argv = redact_argv(argv, &self.context.settings.redactor());
        let filter = OperationFilter {
            since: Some(TimeBound::from_instant(since)),
            ..OperationFilter::default()
        };
        let list = async |tx: &mut ReadTx<'_>| {
            audit::list(tx, &filter, TimeOrder::Newest, None, RECENT_OPERATIONS).await
        };
        let mut operations = self.context.store.read_bare(list).await?;

        // A runner records the command line in the form in which it was requested.
        let is_this = |operation: &AuditedOperation| {
            operation.argv.get(1..) == Some(&argv) || operation.selection.get("runner").is_some()
        };
        operations.retain(|operation| operation.actor == actor && is_this(operation));
        Ok(operations)
    }
}

fn parse_read_only(command: &str) -> Option<ReadOnlyCommand> {
    if catalog::effect(command) != CommandEffect::Reads {
        return None;
    }
    let words = shlex::split(&SuggestedCommand::new(command).arguments())?;
    ReadOnlyCommand::try_parse_from(words).ok()
}

fn failure(error: &Error) -> String {
    format!("Could not read this: {}", error.with_causes())
}

/// The report of `stream blocked ID`, with a key for each remedy.
fn diagnosis(report: &Value) -> Vec<String> {
    let mut lines = Vec::new();
    for lane in report["data"].as_array().into_iter().flatten() {
        let text = |key: &str| lane[key].as_str().map(str::to_owned);
        lines.extend(text("asked"));
        lines.extend(text("verdict"));

        // The remedies are for the head of the stream, but the keys act on the selected message.
        if lane["asked"].is_null()
            && let Some(remedies) = lane["remedies"].as_array()
        {
            lines.extend(remedies.iter().filter_map(remedy).take(2));
        }
        lines.extend(text("why").map(|why| format!("Why: {why}")));
        lines.extend(text("error").map(|error| format!("Error: {error}")));
    }

    if lines.is_empty() {
        vec!["Nothing is waiting in this stream.".to_owned()]
    } else {
        lines
    }
}

fn remedy(remedy: &Value) -> Option<String> {
    let name = remedy["remedy"].as_str()?;
    let effect = remedy["effect"].as_str()?;
    let command = remedy["command"].as_str()?;
    let usual = SuggestedCommand::new(format!("{name} --table")).line();
    let flags: Vec<&str> = command
        .split(' ')
        .filter(|word| word.starts_with("--") && !usual.contains(word))
        .collect();
    if !flags.is_empty() {
        return Some(format!(":  {name} {}: {effect}", flags.join(" ")));
    }

    let binding = BINDINGS.iter().find(|binding| binding.remedy == Some(name));
    Some(match binding {
        Some(binding) => format!("{}  {name}: {effect}", binding.key),
        None => format!(":  {effect}; run `{} {name}`", program()),
    })
}

//! Loads data for the triage screen in the background, one task at a time.
//!
//! Lists and details come from ordinary read-only commands, which run in this process.

use std::time::Duration;

use clap::Parser;
use futures_util::future::LocalBoxFuture;
use serde_json::Value;

use super::keys::BINDINGS;
use super::listing::{Listing, note_row, transient_row};
use super::row::{LoadedDetails, RowDetails, TriageRow};
use crate::base::instant::Instant;
use crate::base::time_bound::TimeBound;
use crate::changes::verbs::replay::predict_replays;
use crate::commands::watch::sample::Sample;
use crate::commands::{dlq, finding, operation, poison, saga, stream};
use crate::domain::redact::command_line::redact_argv;
use crate::domain::sort_order::TimeOrder;
use crate::error::{Error, Result};
use crate::health::CheckOptions;
use crate::invocation::catalog::{self, CommandEffect};
use crate::invocation::suggest::{SuggestedCommand, program_name};
use crate::output::format::{Format, Layout, NextStep};
use crate::output::terminal::{Console, Transcript};
use crate::session::context::Context;
use crate::store::operator::audit::{self, AuditedOperation, OperationFilter};
use crate::store::{ReadTx, Store};

/// How many of the latest operations to search for the ones that a command recorded.
const RECENT_OPERATION_LIMIT: i64 = 200;
/// How many remedies the details show for each lane.
const MAX_REMEDIES: usize = 2;

/// A request for data that the screen needs.
pub enum ReadTask {
    Sample,
    List(Listing),
    /// The details of a row, wrapped to `width` columns.
    Details {
        details: RowDetails,
        width: usize,
    },
    /// The operations that the command with these arguments recorded.
    Operations {
        args: Vec<String>,
        started_after: Instant,
    },
}

/// The result of the [`ReadTask`] with the same name.
pub enum ReadResult {
    Sample(Box<Result<Sample>>),
    List {
        listing: Listing,
        rows: Vec<TriageRow>,
    },
    Details(LoadedDetails),
    Operations(Result<Vec<AuditedOperation>>),
}

/// A finished task and its duration.
pub struct CompletedRead {
    pub result: ReadResult,
    pub elapsed: Duration,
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

/// Owns the connection, and lends it to the running task. Exactly one field is `Some`.
pub struct BackgroundReader<'c> {
    idle: Option<TriageReader<'c>>,
    busy: Option<LocalBoxFuture<'c, (TriageReader<'c>, CompletedRead)>>,
}

impl<'c> BackgroundReader<'c> {
    /// Creates an idle reader. `context` must not share its console, because the reader replaces
    /// the console for each command.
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

    /// Returns the connection, or `None` if a task is still using it.
    pub fn into_store(self) -> Option<Store> {
        self.idle.map(|reader| reader.context.store)
    }

    pub fn is_idle(&self) -> bool {
        self.idle.is_some()
    }

    /// Starts a task. Does nothing if another task is running.
    pub fn start(&mut self, task: ReadTask) {
        let Some(mut reader) = self.idle.take() else {
            return;
        };

        self.busy = Some(Box::pin(async move {
            let started_at = std::time::Instant::now();
            let result = reader.execute(task).await;
            let elapsed = started_at.elapsed();
            (reader, CompletedRead { result, elapsed })
        }));
    }

    /// Waits for the running task to finish, or forever if the reader is idle.
    ///
    /// This is cancel safe: the task continues with the next call.
    pub async fn next_result(&mut self) -> CompletedRead {
        let Some(busy) = &mut self.busy else {
            return std::future::pending().await;
        };
        let (reader, completed) = busy.await;
        self.idle = Some(reader);
        self.busy = None;
        completed
    }
}

/// Executes read tasks on one connection.
struct TriageReader<'c> {
    context: Context<'c>,
    options: CheckOptions,
    layout: Layout,
}

impl TriageReader<'_> {
    async fn execute(&mut self, task: ReadTask) -> ReadResult {
        match task {
            ReadTask::Sample => ReadResult::Sample(Box::new(
                Sample::fetch(&mut self.context.store, &self.options).await,
            )),
            ReadTask::List(listing) => {
                let rows = self
                    .fetch_rows(&listing)
                    .await
                    .unwrap_or_else(|error| vec![note_row(format_read_error(&error))]);
                ReadResult::List { listing, rows }
            }
            ReadTask::Details { details, width } => {
                let lines = self
                    .fetch_details(&details, width)
                    .await
                    .unwrap_or_else(|error| vec![format_read_error(&error)]);
                ReadResult::Details(LoadedDetails {
                    source: details,
                    lines,
                })
            }
            ReadTask::Operations {
                args,
                started_after,
            } => ReadResult::Operations(self.fetch_recorded_operations(&args, started_after).await),
        }
    }

    async fn fetch_rows(&mut self, listing: &Listing) -> Result<Vec<TriageRow>> {
        let mut rows = Vec::new();
        if let Some(command) = listing.transient_command() {
            let report = self
                .run_as_json(&command, Some("count,error,service,sample_id"))
                .await?;
            if self.has_replayable_group(&report).await {
                rows.extend(transient_row(&report, self.context.now()));
            }
        }

        let report = self
            .run_as_json(&listing.command(), listing.columns())
            .await?;
        rows.extend(listing.parse_rows(&report, self.context.now()));
        Ok(rows)
    }

    /// Whether a bulk replay might accept any group of this `dlq groups` report, judging by the
    /// newest dead letter of each group.
    async fn has_replayable_group(&mut self, groups: &Value) -> bool {
        let parse_sample = |group: &Value| {
            Some((
                group["service"].as_str()?.to_owned(),
                group["sample_id"].as_str()?.parse().ok()?,
            ))
        };

        let samples: Vec<_> = groups["data"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(parse_sample)
            .collect();

        let outlook_by_id =
            predict_replays(&mut self.context.store, &self.context.settings, &samples)
                .await
                .unwrap_or_default();
        samples.iter().any(|(_, id)| {
            outlook_by_id
                .get(id)
                .is_none_or(|outlook| outlook.is_replayable_in_bulk)
        })
    }

    async fn fetch_details(&mut self, details: &RowDetails, width: usize) -> Result<Vec<String>> {
        match details {
            RowDetails::Text(lines) => Ok(lines.clone()),
            RowDetails::Diagnosis(command) => {
                Ok(format_diagnosis(&self.run_as_json(command, None).await?))
            }
            RowDetails::Report(command) | RowDetails::ReportWithSteps(command) => {
                let layout = Layout {
                    format: Format::Table,
                    width: Some(width),
                    ..self.layout.clone()
                };
                let (text, transcript) = self.run(command, layout.clone()).await?;

                let mut lines: Vec<String> = text
                    .lines()
                    .filter(|line| !line.is_empty())
                    .map(str::to_owned)
                    .collect();
                lines.extend(transcript.remarks.into_iter().map(|(_, text)| text));
                if matches!(details, RowDetails::ReportWithSteps(_)) {
                    lines.extend(NextStep::render_all(&transcript.next_steps, &layout));
                }
                Ok(lines)
            }
        }
    }

    async fn run_as_json(&mut self, command: &str, columns: Option<&str>) -> Result<Value> {
        let columns = columns.map(|names| names.split(',').map(str::to_owned).collect());
        let layout = Layout {
            format: Format::Json,
            columns,
            ..self.layout.clone()
        };
        let (text, _) = self.run(command, layout).await?;
        serde_json::from_str(&text)
            .map_err(|error| Error::bug("a report is not valid JSON").because(error))
    }

    /// Runs a read-only command, and returns its rendered report and the rest of its output.
    async fn run(&mut self, command: &str, layout: Layout) -> Result<(String, Transcript)> {
        let parsed = parse_read_only(command)
            .ok_or_else(|| Error::bug(format!("the screen can't show `{command}`")))?;
        let context = &mut self.context;
        *context.console = Console::recording(layout, Vec::new());

        // The exit status is dropped, because the screen needs only the recorded output.
        match parsed {
            ReadOnlyCommand::Dlq(command) => drop(Box::pin(command.run(context)).await?),
            ReadOnlyCommand::Finding(command) => drop(Box::pin(command.run(context)).await?),
            ReadOnlyCommand::Operation(command) => drop(Box::pin(command.run(context)).await?),
            ReadOnlyCommand::Poison(command) => drop(Box::pin(command.run(context)).await?),
            ReadOnlyCommand::Saga(command) => drop(Box::pin(command.run(context)).await?),
            ReadOnlyCommand::Stream(command) => drop(Box::pin(command.run(context)).await?),
        }

        context.update_layout();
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

        let screen = std::mem::take(&mut transcript.text);
        Ok((screen + &text.unwrap_or_default(), transcript))
    }

    /// Fetches the operations that this user's command, given by `args`, recorded.
    async fn fetch_recorded_operations(
        &mut self,
        args: &[String],
        since: Instant,
    ) -> Result<Vec<AuditedOperation>> {
        let actor = self.context.actor()?.name;
        let argv = redact_argv(args, &self.context.settings.redactor());
        let filter = OperationFilter {
            since: Some(TimeBound::from_instant(since)),
            ..OperationFilter::default()
        };
        let list = async |tx: &mut ReadTx<'_>| {
            audit::list(tx, &filter, TimeOrder::Newest, None, RECENT_OPERATION_LIMIT).await
        };
        let mut operations = self.context.store.read_without_service(list).await?;

        // A runner records the command line of the request, which may differ from `argv`.
        let matches_command = |operation: &AuditedOperation| {
            operation.argv.get(1..) == Some(&argv) || operation.selection.get("runner").is_some()
        };
        operations.retain(|operation| operation.actor == actor && matches_command(operation));
        Ok(operations)
    }
}

fn parse_read_only(command: &str) -> Option<ReadOnlyCommand> {
    if catalog::effect(command) != CommandEffect::Reads {
        return None;
    }
    let args = shlex::split(&SuggestedCommand::new(command).arguments())?;
    ReadOnlyCommand::try_parse_from(args).ok()
}

fn format_read_error(error: &Error) -> String {
    format!("Could not read this: {}", error.message_with_causes())
}

/// Formats the report of `stream blocked ID`, with the key to press for each remedy.
fn format_diagnosis(report: &Value) -> Vec<String> {
    let mut lines = Vec::new();
    for lane in report["data"].as_array().into_iter().flatten() {
        let text = |field: &str| lane[field].as_str().map(str::to_owned);
        lines.extend(text("asked"));
        lines.extend(text("verdict"));

        // `asked` is set if the selected message is not the head. The remedies are for the head,
        // but the keys act on the selected message, so they are then left out.
        if lane["asked"].is_null()
            && let Some(remedies) = lane["remedies"].as_array()
        {
            lines.extend(remedies.iter().filter_map(format_remedy).take(MAX_REMEDIES));
        }
        lines.extend(text("why"));
        lines.extend(text("error").map(|error| format!("Error: {error}")));
    }

    if lines.is_empty() {
        vec!["Nothing is waiting in this stream.".to_owned()]
    } else {
        lines
    }
}

/// Formats a remedy after its key. A remedy that has no key, or needs extra flags, is shown after
/// `:`, the key for typing a command.
fn format_remedy(remedy: &Value) -> Option<String> {
    let name = remedy["remedy"].as_str()?;
    let effect = remedy["effect"].as_str()?;
    let command = remedy["command"].as_str()?;
    let default_command_line = SuggestedCommand::new(format!("{name} --table")).line();
    let extra_flags: Vec<&str> = command
        .split(' ')
        .filter(|word| word.starts_with("--") && !default_command_line.contains(word))
        .collect();
    if !extra_flags.is_empty() {
        return Some(format!(":  {name} {}: {effect}", extra_flags.join(" ")));
    }

    let binding = BINDINGS.iter().find(|binding| binding.remedy == Some(name));
    Some(match binding {
        Some(binding) => format!("{}  {name}: {effect}", binding.key),
        None => format!(":  {effect}; run `{} {name}`", program_name()),
    })
}

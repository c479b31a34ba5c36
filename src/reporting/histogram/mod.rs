//! Prints histograms: one row per group, with its count, share, bar, and oldest and newest time.

mod screen;

use clap::Args;
use serde_json::json;

use self::screen::TABLE;
use crate::base::text::counted;
use crate::domain::filter::MessageFilter;
use crate::domain::histogram::{HistogramGroup, RowHistogram};
use crate::error::{ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::suggested_filter::{FilterFlag, SuggestedFilter};
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::{
    Cell, Field, InService, Layout, NextStep, ReportKind, ReportShape, Summary, fields,
};
use crate::reporting::error_cells::group_error_cell;
use crate::reporting::partial_reads::is_complete;
use crate::session::context::Context;

const DEFAULT_GROUP_LIMIT: u32 = 50;

#[derive(Args, Clone, Copy, Debug)]
#[command(next_help_heading = "Page")]
pub struct GroupLimitArgs {
    /// Maximum number of groups [default: 50, or all for csv, ndjson and ids]
    #[arg(long, value_name = "N", value_parser = at_least(1_u32))]
    limit: Option<u32>,
}

impl GroupLimitArgs {
    pub fn limit(self, layout: &Layout) -> u32 {
        self.limit
            .unwrap_or_else(|| layout.format.default_limit(DEFAULT_GROUP_LIMIT))
    }

    pub fn is_given(self) -> bool {
        self.limit.is_some()
    }
}

/// One row of a histogram.
pub struct HistogramBar {
    group: HistogramGroup,
    /// The number of rows counted in the group's service.
    total: i64,
    /// The count of the largest group shown.
    max_count: i64,
}

/// What a histogram counts, and by what.
pub struct HistogramSubject {
    /// What is counted, in the singular and the plural.
    pub nouns: (&'static str, &'static str),
    /// The value of `--by`.
    pub flag_value: &'static str,
    pub key: HistogramKey,
}

/// What the groups of a histogram have in common, which decides how people see their keys.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum HistogramKey {
    /// A value that is shown as it is, under this heading.
    Titled(&'static str),
    MessageType,
    Queue,
    Signature,
    /// The status of a dead letter.
    Status,
    /// The stream of a dead letter.
    Stream,
    Tenant,
}

/// Defines the report of a histogram. `doc` describes one row.
pub const fn report_kind(
    name: &'static str,
    version: u32,
    doc: &'static str,
) -> ReportKind<InService<HistogramBar>> {
    ReportKind {
        name,
        version,
        doc,
        columns: COLUMNS,
        id: "group",
        shape: ReportShape::Table(TABLE),
        summary: SUMMARY,
    }
}

const COLUMNS: &[Field<InService<HistogramBar>>] = &fields!(|bar| {
    InService::SERVICE,
    /// the group's value, as text; null for rows without one
    group: bar.group.key,
    /// rows in the group
    count: bar.group.count,
    /// fraction of the service's counted rows, from 0 to 1
    share: Cell::Share(ratio(bar.group.count, bar.total)),
    /// the count relative to the largest group
    [table_only] bar: Cell::Bar(ratio(bar.group.count, bar.max_count)),
    /// time of the group's oldest row
    oldest: bar.group.oldest,
    /// time of the group's newest row
    newest: bar.group.newest,
    /// when grouping by signature, the error's type and message, with everything masked that
    /// doesn't identify the cause
    example: group_error_cell(bar.group.example.as_deref()),
    /// number of dead letters with the status needs-decision
    needs_you: bar.group.needs_decision,
});

const SUMMARY: &[(&str, &str)] = &[
    ("by", "the field that rows are grouped by"),
    (
        "groups",
        "total number of groups, including those not shown",
    ),
    ("total", "total number of rows in all groups"),
];

/// How to list the rows of one group.
pub struct GroupListCommand {
    /// The command without its filter, such as `dlq list`.
    pub command: &'static str,
    pub filter: SuggestedFilter,
    /// The flag that takes the group's key, if there is one.
    pub flag: Option<FilterFlag>,
}

impl GroupListCommand {
    /// Builds the command for the first group that has a key.
    fn for_first_group(&self, bars: &[InService<HistogramBar>]) -> Option<SuggestedCommand> {
        let flag = self.flag?;
        let (service, key) = bars
            .iter()
            .find_map(|bar| Some((&bar.service, bar.group.key.as_ref()?)))?;

        let filter = self.filter.clone().with(flag, [key]);
        Some(command!("{}{filter}", self.command).for_service(service.as_str()))
    }
}

/// Prints one histogram per schema.
pub fn print(
    context: &mut Context<'_>,
    kind: &ReportKind<InService<HistogramBar>>,
    subject: &HistogramSubject,
    filter: &MessageFilter,
    histograms: Vec<(String, RowHistogram)>,
    list_command: &GroupListCommand,
) -> Result<ExitStatus> {
    let total: i64 = histograms
        .iter()
        .map(|(_, histogram)| histogram.total)
        .sum();
    let group_count: i64 = histograms
        .iter()
        .map(|(_, histogram)| histogram.group_count)
        .sum();
    let summary = Summary::from_iter([
        ("by".to_owned(), json!(subject.flag_value)),
        ("groups".to_owned(), json!(group_count)),
        ("total".to_owned(), json!(total)),
    ]);

    let bars = to_bars(histograms);
    // The report says why it is empty, and only reports can be merged across a fleet.
    let status = if bars.is_empty() || context.fleet_member().is_some() {
        context.emit(kind, &bars, &summary)?
    } else {
        let is_partial = !is_complete(&context.store);
        context.show_or_emit(kind, &bars, &summary, |layout| {
            screen::draw(subject, total, is_partial, &bars, layout)
        })?
    };

    context
        .console
        .note_omitted_groups(bars.len(), group_count.unsigned_abs());
    if subject.key == HistogramKey::Tenant
        && !context.console.layout().shows_screen()
        && let Some(bar) = bars.iter().find(|bar| bar.group.key.is_none())
    {
        context.console.note(&format!(
            "The tenant of {} is unknown.",
            counted(bar.group.count, "message", "messages")
        ));
    }
    if total == 0
        && let Some(note) = filter.note_when_nothing_found()
    {
        context.console.note(note);
    }
    for note in filter.local_time_notes() {
        context.console.note(&note);
    }
    if let Some(command) = list_command.for_first_group(&bars) {
        context
            .console
            .suggest([NextStep::new(&command, "list the first group")]);
    }

    Ok(status)
}

fn to_bars(histograms: Vec<(String, RowHistogram)>) -> Vec<InService<HistogramBar>> {
    let max_count = histograms
        .iter()
        .flat_map(|(_, histogram)| &histogram.groups)
        .map(|group| group.count)
        .max()
        .unwrap_or(0);

    let mut bars = Vec::new();
    for (service, histogram) in histograms {
        for group in histogram.groups {
            let bar = HistogramBar {
                group,
                total: histogram.total,
                max_count,
            };
            bars.push(InService::new(&service, bar));
        }
    }
    bars
}

/// Divides `part` by `whole`, or returns 0 if `whole` is 0. Counts stay far below 2^53, where a
/// float starts to lose precision.
pub fn ratio(part: i64, whole: i64) -> f64 {
    if whole == 0 {
        0.0
    } else {
        part as f64 / whole as f64
    }
}

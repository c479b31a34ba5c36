//! `whizbang dlq groups`: groups dead letters by error signature.

pub mod fleet;
mod suggestions;
pub mod table;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use clap::Args;
use serde_json::json;

use self::table::{TABLE, describe_mixed_groups};
use super::totals::{self, DecisionCounts};
use crate::domain::error_text::headline;
use crate::domain::filter::{DeadLetterFilter, WorkFilter};
use crate::domain::signature::{ErrorSignature, signature};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::filters::DeadLetterFilterArgs;
use crate::output::format::{
    Cell, Column, ColumnLookup, Format, InService, ReportKind, ReportShape, Summary,
};
use crate::reporting::error_cells::group_error_cell;
use crate::reporting::histogram::GroupLimitArgs;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::groups::{
    self, GroupDetails, SignatureGroup, SignatureGroups,
};
use crate::store::service::filters::verdict_filter::VerdictCounting;
use crate::store::service::work_rows::poison;

#[derive(Args, Clone, Debug)]
pub struct DlqGroupsArgs {
    /// Also count failed work rows with the same error
    #[arg(long)]
    work: bool,
    #[command(flatten)]
    filter: DeadLetterFilterArgs,
    #[command(flatten)]
    groups: GroupLimitArgs,
}

/// The failed work rows of one error.
#[derive(Default)]
struct FailedRows {
    count: i64,
    error: Option<String>,
}

type FailedByError = BTreeMap<Option<ErrorSignature>, FailedRows>;

/// The groups of one schema that holds dead letters.
struct ServiceGroups {
    dead_letters: SignatureGroups,
    /// `None` without `--work`.
    work: Option<FailedByError>,
}

impl DlqGroupsArgs {
    /// Groups dead letters by error signature, including recovered ones unless the filter excludes
    /// them.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let limit = self.groups.limit;
        let layout = context.console.layout();
        let is_human_readable = layout.is_human_readable();
        let counting = if layout.select_columns(&KIND)?.needs(ColumnLookup::Verdict) {
            VerdictCounting::Exact
        } else if matches!(layout.format, Format::Table | Format::Markdown) {
            // People only need to know which causes a group has.
            VerdictCounting::Sample
        } else {
            VerdictCounting::Skip
        };

        let filter = self.filter.clone().into_filter(&context.settings)?;
        let groups_by_schema =
            fetch_groups(context, &filter, limit.into(), self.work, counting).await?;
        context.update_layout();

        let first_nonempty = groups_by_schema
            .iter()
            .find(|(_, service_groups)| !service_groups.dead_letters.groups.is_empty());
        let steps = match first_nonempty {
            Some((schema, service_groups)) if is_human_readable => {
                suggestions::for_groups(
                    context,
                    schema,
                    &self.filter,
                    &service_groups.dead_letters.groups,
                )
                .await
            }
            _ => Vec::new(),
        };
        let total: i64 = groups_by_schema
            .values()
            .map(|service_groups| service_groups.dead_letters.total)
            .sum();

        let mut group_count = 0;
        let mut shown_count = 0;
        let mut rows = Vec::new();
        for (schema, service_groups) in groups_by_schema {
            let ErrorLines {
                mut lines,
                total_groups,
            } = service_groups.into_lines();
            group_count += total_groups;
            lines.truncate(limit as usize);
            shown_count += i64::try_from(lines.len()).unwrap_or(i64::MAX);
            rows.extend(lines.into_iter().map(|line| InService::new(&schema, line)));
        }

        let summary = Summary::from_iter([
            ("groups".to_owned(), json!(group_count)),
            ("total".to_owned(), json!(total)),
        ]);
        let status = context.emit(&KIND, &rows, &summary)?;

        let needs_decision = rows.iter().map(|line| line.needs_decision()).sum();
        let known = (total > 0 && shown_count == group_count).then_some(DecisionCounts {
            total,
            needs_decision,
        });
        totals::print(context, &filter, known).await?;

        if shown_count < group_count {
            context
                .console
                .note_omitted_groups((group_count - shown_count).unsigned_abs());
        }
        if is_human_readable && let Some(warning) = describe_mixed_groups(&rows) {
            context.console.warn(&warning);
        }
        for note in filter.messages.local_time_notes() {
            context.console.note(&note);
        }

        context.console.suggest(steps);
        Ok(status)
    }
}

/// Fetches the error groups, keyed by the schema that holds the dead letters.
async fn fetch_groups(
    context: &mut Context<'_>,
    filter: &DeadLetterFilter,
    limit: i64,
    with_work: bool,
    counting: VerdictCounting,
) -> Result<BTreeMap<String, ServiceGroups>> {
    if with_work && !(filter.statuses.is_empty() && filter.generations.is_empty()) {
        return Err(Error::usage(
            "--work can't be combined with --status or --generation because work rows have neither",
        ));
    }

    // In era B, every service of the database reads the same dead-letter table, but each has work
    // rows of its own.
    let mut groups_by_schema: BTreeMap<String, ServiceGroups> = BTreeMap::new();
    context
        .store
        .read_each(async |tx| {
            let schema = tx.capabilities().dead_letter_schema().to_owned();
            if !groups_by_schema.contains_key(&schema) {
                let details = GroupDetails {
                    verdicts: counting,
                    first_appearance: true,
                };
                let dead_letters = groups::group_by_signature(tx, filter, limit, details).await?;
                let work = with_work.then(FailedByError::new);
                groups_by_schema.insert(schema.clone(), ServiceGroups { dead_letters, work });
            }

            if let Some(work) = groups_by_schema
                .get_mut(&schema)
                .and_then(|service_groups| service_groups.work.as_mut())
            {
                add_failed_rows(work, tx, filter).await?;
            }
            Ok(())
        })
        .await?;

    Ok(groups_by_schema)
}

/// Adds the failed work rows that match `filter` to `work`. Only the conditions that also apply to
/// work rows are used.
async fn add_failed_rows(
    work: &mut FailedByError,
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
) -> Result<()> {
    let tables: Vec<_> = filter
        .tables
        .iter()
        .filter_map(|table| table.work_table())
        .collect();
    if tables.is_empty() && !filter.tables.is_empty() {
        return Ok(());
    }

    let work_filter = WorkFilter {
        messages: filter.messages.clone(),
        tables,
        ..WorkFilter::default()
    };

    poison::count(
        tx,
        &work_filter,
        poison::FailedRowCountBy::Error,
        |counted| {
            let failed = work
                .entry(counted.error.as_deref().and_then(signature))
                .or_default();
            failed.count += counted.count;
            failed.error = failed.error.take().or(counted.error);
        },
    )
    .await
}

struct ErrorLines {
    lines: Vec<ErrorLine>,
    /// The number of groups, including those beyond the limit.
    total_groups: i64,
}

impl ServiceGroups {
    /// Converts the groups to report lines. Errors that occur only in work rows come last.
    fn into_lines(self) -> ErrorLines {
        let SignatureGroups {
            groups,
            group_count,
            ..
        } = self.dead_letters;
        let is_complete = i64::try_from(groups.len()).is_ok_and(|count| count == group_count);
        let counts_work = self.work.is_some();
        let mut work = self.work.unwrap_or_default();

        let mut lines = Vec::new();
        for group in groups {
            let failed_count = work
                .remove(&group.signature)
                .map_or(0, |failed| failed.count);
            lines.push(ErrorLine {
                signature: group.signature,
                error: group.error.clone(),
                dead_letters: Some(group),
                work_rows: counts_work.then_some(failed_count),
            });
        }

        // Unless all groups were fetched, we cannot tell which errors occur only in work rows.
        if !is_complete {
            return ErrorLines {
                lines,
                total_groups: group_count,
            };
        }

        let mut work_only: Vec<_> = work.into_iter().collect();
        work_only.sort_by_key(|(_, failed)| Reverse(failed.count));
        let total_groups = group_count + i64::try_from(work_only.len()).unwrap_or(i64::MAX);
        lines.extend(work_only.into_iter().map(|(signature, failed)| ErrorLine {
            signature,
            error: failed.error,
            dead_letters: None,
            work_rows: Some(failed.count),
        }));

        ErrorLines {
            lines,
            total_groups,
        }
    }
}

/// One error, with the dead letters and work rows that have it.
pub struct ErrorLine {
    signature: Option<ErrorSignature>,
    error: Option<String>,
    /// `None` if only work rows have the error.
    dead_letters: Option<SignatureGroup>,
    work_rows: Option<i64>,
}

impl ErrorLine {
    fn count(&self) -> i64 {
        self.dead_letters.as_ref().map_or(0, |group| group.count)
    }

    fn needs_decision(&self) -> i64 {
        self.dead_letters
            .as_ref()
            .map_or(0, |group| group.needs_decision)
    }

    fn streams(&self) -> i64 {
        self.dead_letters.as_ref().map_or(0, |group| group.streams)
    }

    /// A table shows a missing signature as `none`, which `--signature` accepts.
    fn signature_cell(&self) -> Cell {
        match self.signature {
            Some(signature) => signature.to_string().into(),
            None => Cell::Absent("none"),
        }
    }

    /// Returns a cell with one field of the dead-letter group, or null if there is no such group.
    fn dead_letters_cell<'a, T: Into<Cell>>(
        &'a self,
        field: impl FnOnce(&'a SignatureGroup) -> T,
    ) -> Cell {
        self.dead_letters.as_ref().map(field).into()
    }
}

/// Formats a group's verdicts, as in `quarantine` or `quarantine 12, retry 2`.
fn format_verdicts(group: &SignatureGroup) -> Option<String> {
    match group.verdicts.as_slice() {
        [] => None,
        [(verdict, _)] => Some(verdict.to_string()),
        several => {
            let parts: Vec<String> = several
                .iter()
                .map(|(verdict, count)| format!("{verdict} {count}"))
                .collect();
            Some(parts.join(", "))
        }
    }
}

/// Returns whether the error first appeared in the latest generation, if that is known.
fn is_new(group: &SignatureGroup) -> Option<bool> {
    group.new_in.is_some().then_some(group.is_new)
}

fn sample_error(group: &SignatureGroup) -> Option<&str> {
    group.error.as_deref()?.lines().next()
}

pub static KIND: ReportKind<InService<ErrorLine>> = ReportKind {
    name: "dead-letter-groups",
    version: 1,
    doc: "Dead letters that share one error",
    columns: &[
        InService::SERVICE,
        Column::new(
            "signature",
            "error signature, for use with `--signature`; null if there is no usable error text \
             (match these with `--signature none`)",
        )
        .with_cell(|line| line.signature_cell()),
        Column::new("count", "number of dead letters that match the filter")
            .align_right()
            .with_cell(|line| line.count().into()),
        Column::new(
            "work_rows",
            "number of failed work rows with this error (requires --work)",
        )
        .align_right()
        .with_cell(|line| line.work_rows.into()),
        Column::new("streams", "number of streams affected")
            .align_right()
            .with_cell(|line| line.streams().into()),
        Column::new("first_seen", "when the first one was dead-lettered")
            .with_cell(|line| line.dead_letters_cell(|group| group.oldest)),
        Column::new("last_seen", "when the last one was dead-lettered")
            .with_cell(|line| line.dead_letters_cell(|group| group.newest)),
        Column::new(
            "new",
            "whether the error first appeared in the latest generation",
        )
        .with_cell(|line| line.dead_letters_cell(is_new)),
        Column::new(
            "new_in",
            "generation in which the error first appeared, across all remaining dead letters \
             regardless of the filter",
        )
        .with_cell(|line| line.dead_letters_cell(|group| group.new_in.clone())),
        Column::new(
            "error",
            "error type and message, with everything masked that doesn't identify the cause",
        )
        .no_truncate()
        .with_cell(|line| group_error_cell(line.error.as_deref())),
        Column::new("sample_id", "ID of the newest dead letter")
            .with_cell(|line| line.dead_letters_cell(|group| group.sample_id)),
        Column::new("sample_error", "first line of that dead letter's error")
            .with_cell(|line| line.dead_letters_cell(sample_error)),
        Column::new(
            "fingerprints",
            "up to ten error fingerprints computed by the service",
        )
        .with_cell(|line| line.dead_letters_cell(|group| group.fingerprints.clone())),
        Column::new(
            "verdict",
            "recommended action, as explained by `classify`; mixed verdicts are listed with \
             counts, such as `quarantine 12, retry 2`",
        )
        .requires_lookup(ColumnLookup::Verdict)
        .with_cell(|line| line.dead_letters_cell(format_verdicts)),
        Column::new(
            "needs_you",
            "number of dead letters that are waiting for an operator's decision because the \
             service won't recover them automatically",
        )
        .align_right()
        .with_cell(|line| line.dead_letters_cell(|group| group.needs_decision)),
        Column::new(
            "headline",
            "the exception and message that explain the newest error, with its real values",
        )
        .with_cell(|line| line.error.as_deref().map(headline).into()),
    ],
    id: "signature",
    shape: ReportShape::Table(TABLE),
    summary: &[
        (
            "groups",
            "total number of groups, including those not shown",
        ),
        ("total", "total number of dead letters in all groups"),
    ],
};

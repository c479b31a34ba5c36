//! `whizbang dlq groups`: dead letters that failed with the same error.

pub mod fleet;
mod suggestions;

use std::collections::BTreeMap;

use clap::Args;
use serde_json::json;

use crate::base::text::{counted, truncate_width};
use crate::domain::filter::{DeadLetterFilter, WorkFilter};
use crate::domain::signature::{ErrorGroupKey, ErrorSignature, normalized, signature};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::filters::DeadLetterFlags;
use crate::output::format::{Column, InService, Kind, Lookup, Shape, Summary, short_error};
use crate::reporting::histogram::GroupFlags;
use crate::reporting::next_steps;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::groups::{self, Details, Group, Groups};
use crate::store::service::work_rows::poison;

#[derive(Args, Clone, Debug)]
pub struct ByError {
    /// Also count failed work rows with the same error
    #[arg(long)]
    work: bool,
    #[command(flatten)]
    filter: DeadLetterFlags,
    #[command(flatten)]
    groups: GroupFlags,
}

/// The failed work rows of one error.
#[derive(Default)]
struct FailedRows {
    count: i64,
    error: Option<String>,
}

type FailedByError = BTreeMap<Option<ErrorSignature>, FailedRows>;

impl ByError {
    /// Groups dead letters by error signature, including recovered ones unless the filter excludes
    /// them.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let limit = self.groups.limit;
        let with_work = self.work;
        let layout = context.console.layout();
        let verdicts = layout.shown(&KIND)?.needs(Lookup::Verdict);
        let short = layout.is_for_people() && !layout.wide;
        let for_people = layout.is_for_people();
        let filter = self.filter.clone().filter(&context.settings)?;
        let homes = fetch(context, &filter, limit.into(), with_work, verdicts).await?;
        context.adopt_server_clock();

        let mut groups = 0;
        let mut total = 0;
        let mut shown = 0;
        let mut rows = Vec::new();
        let first = homes
            .iter()
            .find(|(_, (found, _))| !found.groups.is_empty());
        let steps = match first.filter(|_| for_people) {
            Some((home, (found, _))) => {
                suggestions::of(context, home, &self.filter, &found.groups).await
            }
            None => Vec::new(),
        };

        let each = homes.values().flat_map(|(found, _)| &found.groups);
        let needs_decision: i64 = each.map(|group| group.needs_decision).sum();
        for (home, (found, work)) in homes {
            let (mut lines, all) = lines(found.groups, work, found.group_count, short);
            groups = groups + all;
            total = total + found.total;
            lines.truncate(limit as usize);
            shown += i64::try_from(lines.len()).unwrap_or(i64::MAX);
            rows.extend(lines.into_iter().map(|line| InService::new(&home, line)));
        }

        let summary = Summary::from_iter([
            ("groups".to_owned(), json!(groups)),
            ("total".to_owned(), json!(total)),
        ]);
        let status = context.emit(&KIND, &rows, &summary)?;

        if shown < groups {
            context.console.mention_more_groups(groups - shown);
        }

        if needs_decision > 0 && shown == groups {
            context.console.note(
                &if needs_decision == total && context.store.left_out().is_empty() {
                    format!(
                        "{} a decision",
                        counted(total, "dead letter needs", "dead letters need")
                    )
                } else {
                    format!(
                        "{} a decision, out of {total}",
                        counted(needs_decision, "dead letter needs", "dead letters need")
                    )
                },
            );
        }

        filter
            .messages
            .local_times()
            .iter()
            .for_each(|note| context.console.note(note));
        next_steps::print(context.console, &steps);
        Ok(status)
    }
}

/// Reads the groups, by the schema that holds the dead letters.
async fn fetch(
    context: &mut Context<'_>,
    filter: &DeadLetterFilter,
    limit: i64,
    with_work: bool,
    verdicts: bool,
) -> Result<BTreeMap<String, (Groups, Option<FailedByError>)>> {
    if with_work && !(filter.statuses.is_empty() && filter.generations.is_empty()) {
        return Err(Error::usage(
            "--work can't be combined with --status or --generation because work rows have neither",
        ));
    }

    // Era B: every service of the database reads the same table, and each has work rows of its own.
    let mut homes: BTreeMap<String, (Groups, Option<FailedByError>)> = BTreeMap::new();
    context
        .store
        .read_each(async |tx| {
            let home = tx.capabilities().dead_letter_home().to_owned();
            if !homes.contains_key(&home) {
                let details = Details {
                    verdicts,
                    first_appearance: true,
                };
                let groups = groups::groups(tx, filter, limit, details).await?;
                homes.insert(home.clone(), (groups, with_work.then(FailedByError::new)));
            }

            if let Some((_, Some(work))) = homes.get_mut(&home) {
                add_failed(work, tx, filter).await?;
            }
            Ok(())
        })
        .await?;

    Ok(homes)
}

/// Counts the failed work rows that match the conditions which dead letters and work rows have in
/// common.
async fn add_failed(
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

    let messages = filter.messages.clone();
    let rows = WorkFilter {
        messages,
        tables,
        ..WorkFilter::default()
    };

    poison::count(tx, &rows, poison::CountBy::Error, |counted| {
        let failed = work
            .entry(counted.error.as_deref().and_then(signature))
            .or_default();
        failed.count += counted.count;
        failed.error = failed.error.take().or(counted.error);
    })
    .await
}

/// Returns the rows of one service and its total number of groups. Errors that only work rows have
/// come last.
fn lines(
    groups: Vec<Group>,
    work: Option<FailedByError>,
    all: i64,
    short: bool,
) -> (Vec<ErrorLine>, i64) {
    let counted = work.is_some();
    let mut work = work.unwrap_or_default();
    let complete = i64::try_from(groups.len()).is_ok_and(|count| count == all);
    let mut lines: Vec<ErrorLine> = groups
        .into_iter()
        .map(|group| {
            let failed = work
                .remove(&group.signature)
                .map_or(0, |failed| failed.count);
            ErrorLine {
                signature: group.signature,
                error: group.error.clone(),
                letters: Some(group),
                work_rows: counted.then_some(failed),
                short,
            }
        })
        .collect();

    // Unless all groups were fetched, we cannot tell which errors occur only in work rows.
    if !complete {
        return (lines, all);
    }

    let mut alone: Vec<_> = work.into_iter().collect();
    alone.sort_by_key(|(_, failed)| std::cmp::Reverse(failed.count));
    let groups = all + i64::try_from(alone.len()).unwrap_or(i64::MAX);
    lines.extend(alone.into_iter().map(|(signature, failed)| ErrorLine {
        signature,
        error: failed.error,
        letters: None,
        work_rows: Some(failed.count),
        short,
    }));

    (lines, groups)
}

/// One error, with the dead letters and work rows that have it.
pub struct ErrorLine {
    signature: Option<ErrorSignature>,
    error: Option<String>,
    /// `None` if only work rows have the error.
    letters: Option<Group>,
    work_rows: Option<i64>,
    /// Whether the error is shortened to fit a table.
    short: bool,
}

/// The width to which an error is cut in a table.
const ERROR_WIDTH: usize = 160;

/// The normalized error. Tables cut it at the end, because its beginning is what tells errors
/// apart.
fn error_text(line: &ErrorLine) -> Option<String> {
    let text = line
        .error
        .as_deref()
        .map(normalized)
        .filter(|text| !text.is_empty())?;

    Some(if line.short {
        truncate_width(short_error(&text), ERROR_WIDTH).into_owned()
    } else {
        text
    })
}

/// `quarantine`, or `quarantine 12, retry 2`.
fn verdicts(group: &Group) -> String {
    match group.verdicts[..] {
        [(verdict, _)] => verdict.to_string(),
        ref several => {
            let each: Vec<String> = several
                .iter()
                .map(|(verdict, count)| format!("{verdict} {count}"))
                .collect();
            each.join(", ")
        }
    }
}

pub static KIND: Kind<InService<ErrorLine>> = Kind {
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
        .shows(|line| {
            (line.short || line.signature.is_some())
                .then(|| ErrorGroupKey(line.signature).to_string())
                .into()
        }),
        Column::new("count", "number of dead letters that match the filter")
            .right()
            .shows(|line| line.letters.as_ref().map_or(0, |group| group.count).into()),
        Column::new(
            "work_rows",
            "number of failed work rows with this error (requires --work)",
        )
        .right()
        .shows(|line| line.work_rows.into()),
        Column::new("streams", "number of streams affected")
            .right()
            .spare()
            .shows(|line| {
                line.letters
                    .as_ref()
                    .map_or(0, |group| group.streams)
                    .into()
            }),
        Column::new("first_seen", "when the first one was dead-lettered")
            .spare()
            .shows(|line| line.letters.as_ref().map(|group| group.oldest).into()),
        Column::new("last_seen", "when the last one was dead-lettered")
            .shows(|line| line.letters.as_ref().map(|group| group.newest).into()),
        Column::new(
            "new",
            "whether the error first appeared in the latest generation",
        )
        .spare()
        .shows(|line| {
            line.letters
                .as_ref()
                .filter(|group| group.new_in.is_some())
                .map(|group| group.is_new)
                .into()
        }),
        Column::new(
            "new_in",
            "service build in which the error first appeared, across all remaining dead letters \
             regardless of the filter",
        )
        .wide()
        .shows(|line| {
            line.letters
                .as_ref()
                .and_then(|group| group.new_in.clone())
                .into()
        }),
        Column::new(
            "error",
            "error type and message, with IDs and numbers removed",
        )
        .whole()
        .shows(|line| error_text(line).into()),
        Column::new("sample_id", "ID of the newest dead letter")
            .wide()
            .shows(|line| line.letters.as_ref().map(|group| group.sample_id).into()),
        Column::new("sample_error", "first line of that dead letter's error")
            .wide()
            .shows(|line| {
                line.letters
                    .as_ref()
                    .and_then(|group| group.error.as_deref()?.lines().next())
                    .into()
            }),
        Column::new(
            "fingerprints",
            "up to ten error fingerprints computed by the service",
        )
        .wide()
        .shows(|line| {
            line.letters
                .as_ref()
                .map(|group| group.fingerprints.clone())
                .into()
        }),
        Column::new(
            "verdict",
            "recommended action, as explained by `classify`; mixed verdicts are listed with \
             counts, such as `quarantine 12, retry 2`",
        )
        .wide()
        .needs(Lookup::Verdict)
        .shows(|line| {
            line.letters
                .as_ref()
                .map(verdicts)
                .filter(|text| !text.is_empty())
                .into()
        }),
        Column::new(
            "needs_you",
            "number of dead letters that are waiting for an operator's decision because the \
             service won't recover them automatically",
        )
        .labelled("To decide")
        .right()
        .shows(|line| {
            line.letters
                .as_ref()
                .map(|group| group.needs_decision)
                .into()
        }),
    ],
    id: "signature",
    shape: Shape::List,
    summary: &[
        (
            "groups",
            "total number of groups, including those not shown",
        ),
        ("total", "total number of dead letters in all groups"),
    ],
};

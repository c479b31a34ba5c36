//! Prints a change, before and after it is made. Only this module knows the released output
//! formats.

pub mod closing;
mod kinds;
mod preview;
pub mod subject;
pub mod warnings;

use std::collections::BTreeMap;

use serde_json::{Value, json};
use uuid::Uuid;

use self::closing::{Subtotals, follow_up, totals};
use self::kinds::{ItemRow, ResultRow};
pub use self::kinds::{KIND, PLAN, PREVIEW, RESULTS};
pub(super) use self::preview::Preview;
use self::warnings::Warnings;
use super::engine::assessment::Assessment;
use super::engine::outcome::{HANDED_OVER, as_reported, status};
use crate::domain::change::{Action, ItemResult, NOT_FOUND, Outcome, Tally};
use crate::domain::conclusion::{Conclusion, Previewed};
use crate::domain::group_example::Example;
use crate::domain::signature::masked;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeFlags;
use crate::invocation::suggest::command;
use crate::output::format::{Format, Kind, Layout, Summary};
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::store::Settled;
use crate::store::operator::bulk::{self, ResultGroup};

/// A person sees up to this many results one by one, whether ids or a filter selected them.
pub(super) const FEW: usize = 10;

/// Whether a preview for people describes each item. That takes several lines for each.
fn lists_items(assessment: &Assessment, wide: bool) -> bool {
    let count = assessment.items.len();
    count as u64 == assessment.members && count <= if wide { FEW } else { 2 }
}

/// Whether to list the items of a result one by one.
///
/// Machine formats and `--columns` keep the shapes of version 0.1.0, which differ between ids
/// (`named`) and filters.
fn one_by_one(layout: &Layout, named: bool, items: usize) -> bool {
    if is_for_people(layout) {
        items <= FEW
    } else {
        named
    }
}

/// Whether the output is for a person who did not give `--columns`.
fn is_for_people(layout: &Layout) -> bool {
    layout.is_for_people() && layout.columns.is_none()
}

/// Rejects output options that the report cannot satisfy, before anything is changed.
pub(super) fn check(layout: &Layout, named: bool, preview: bool) -> Result<()> {
    let shown = match (named, preview) {
        (true, true) => layout.shown(&PREVIEW),
        (true, false) => layout.shown(&KIND),
        (false, true) => layout.shown(&PLAN),
        (false, false) => layout.shown(&RESULTS),
    };
    shown.map(drop)
}

fn reason(group: &ResultGroup) -> String {
    let ResultGroup { result, count, .. } = group;
    match group.example() {
        Some(example) => format!("{count} {result}: {example}"),
        None => format!("{count} {result}"),
    }
}

/// Prints the warnings of the items that are, or would be, changed.
fn warn_of_items(console: &mut Console, outcomes: &[Outcome]) {
    let changed = outcomes
        .iter()
        .filter(|outcome| matches!(outcome.result, ItemResult::Done | ItemResult::Pending));
    let mut warnings = Warnings::default();
    changed
        .clone()
        .for_each(|outcome| warnings.add(&outcome.named, &outcome.warnings));

    match outcomes {
        // There is no need to say which item is meant.
        [_] => changed
            .flat_map(|outcome| &outcome.warnings)
            .for_each(|warning| console.warn(warning)),
        _ => warnings.lines().for_each(|line| console.warn(&line)),
    }
}

/// Describes the change before the prompt, with the same numbers as the prompt.
pub(super) fn before(console: &mut Console, action: Action, assessment: &Assessment) {
    let wide = console.layout().wide;
    if lists_items(assessment, wide) {
        for item in &assessment.items {
            let line = format!("{}: {}", item.named, assessment.describe(item));
            match item.result {
                ItemResult::Done => console.note(&line),
                _ => console.warn(&line),
            }
        }

        warn_of_items(console, &assessment.items);
    } else {
        assessment
            .common()
            .iter()
            .for_each(|line| console.note(&format!("  {line}")));

        assessment
            .warning_lines(wide)
            .iter()
            .for_each(|line| console.warn(line));
    }

    console.note(&assessment.numbers(action.past()));
    if !lists_items(assessment, wide) {
        assessment
            .skip_reasons(wide)
            .iter()
            .for_each(|line| console.note(&format!("  {line}")));
    }
}

/// Whether a report tells what would happen, or what did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    Preview,
    Result,
}

impl Stage {
    pub fn of(flags: &ChangeFlags) -> Self {
        if flags.dry_run {
            Self::Preview
        } else {
            Self::Result
        }
    }

    pub fn kind(self) -> &'static Kind<ItemRow> {
        if self == Self::Preview {
            &PREVIEW
        } else {
            &KIND
        }
    }
}

/// The items of a change or a preview, with totals.
pub(super) struct ItemReport<'a> {
    pub action: Action,
    pub stage: Stage,
    pub settled: &'a Settled,
    pub overrides: &'a [&'static str],
    /// Whether to print the items' warnings. A prompt may have shown them already.
    pub warn: bool,
}

impl<'a> ItemReport<'a> {
    pub fn new(action: Action, stage: Stage, settled: &'a Settled) -> Self {
        Self {
            action,
            stage,
            settled,
            overrides: &[],
            warn: true,
        }
    }

    /// Prints a result item by item, or in groups if there are many. `named` means that ids
    /// selected the items.
    pub fn print_or_summarize(&self, context: &mut Context<'_>, named: bool) -> Result<Conclusion> {
        let Self {
            action, settled, ..
        } = *self;
        if one_by_one(context.console.layout(), named, settled.outcomes.len()) {
            return self.print(context);
        }

        let recorded = (!settled.outcomes.is_empty()).then_some(settled.operation_id);
        let ended = group_outcomes(&settled.outcomes, is_for_people(context.console.layout()));
        let run = RunResults {
            action,
            operation: recorded,
            ended,
            tally: settled.tally(),
        };

        report_run(context, run, &Warnings::of(&settled.outcomes))
    }

    /// If standard output fails, the notes still go to standard error, and the error (74) says
    /// whether the change was made.
    pub fn print(&self, context: &mut Context<'_>) -> Result<Conclusion> {
        let Self {
            action,
            stage,
            settled,
            overrides,
            warn,
        } = *self;
        let is_preview = stage == Stage::Preview;
        let changed = settled.tally();
        let settled = &as_reported(settled);
        let touched =
            |outcome: &&Outcome| matches!(outcome.result, ItemResult::Done | ItemResult::Pending);

        // The next command of a pipe must not act on what this one left alone.
        let only_touched = context.console.layout().format == Format::Ids;
        let shown = settled
            .outcomes
            .iter()
            .filter(|outcome| !only_touched || touched(outcome));
        let rows: Vec<_> = shown
            .map(|outcome| ItemRow {
                action,
                outcome: outcome.clone(),
            })
            .collect();

        // A change without items is not recorded, so it has no operation id.
        let recorded = (!settled.outcomes.is_empty()).then_some(settled.operation_id);
        let mut summary = Summary::new();
        if !is_preview {
            summary.insert("operation_id".to_owned(), json!(recorded));
        }

        summary.insert("action".to_owned(), json!(action.name()));
        summary.insert("overrides".to_owned(), json!(overrides));
        let tally = settled.tally();
        summary.extend(
            tally
                .fields()
                .into_iter()
                .map(|(key, value)| (key.to_owned(), value)),
        );

        let written = context.console.emit(stage.kind(), &rows, None, &summary);
        if warn && context.console.layout().is_for_people() {
            warn_of_items(context.console, &settled.outcomes);
        }

        let subtotals = Subtotals::of(
            settled
                .outcomes
                .iter()
                .map(|outcome| (outcome.code.as_deref(), 1)),
        );

        context
            .console
            .note(&totals(action.name(), tally, subtotals, is_preview));

        if is_preview {
            written?;
            return Ok(previewed(
                changed.pending,
                changed.skipped + changed.failed,
                &settled.outcomes,
            )
            .into());
        }

        let Some(operation) = recorded else {
            return written.map(|()| ExitStatus::Ok.into());
        };

        follow_up(context.console, action, operation, changed);
        written.map_err(|error| unwritten(error, operation, changed))?;
        Ok(made(operation, changed))
    }
}

fn made(operation: Uuid, tally: Tally) -> Conclusion {
    Conclusion {
        made: (tally.done > 0).then_some(operation),
        ..status(tally).into()
    }
}

/// Adds to an output error whether the change was made.
fn unwritten(error: Error, operation: Uuid, tally: Tally) -> Error {
    let what = if tally.done > 0 {
        "the change was made"
    } else {
        "nothing was changed"
    };

    error
        .with_message(format!("{what}, but the report could not be written"))
        .hint(format!(
            "run {} to see the result for each item",
            command!("audit show {operation}")
        ))
}

/// The results of a run of an operation, which may have stopped early.
pub(super) struct RunResults {
    pub action: Action,
    /// `None` if nothing was selected.
    pub operation: Option<Uuid>,
    pub ended: Vec<ResultGroup>,
    pub tally: Tally,
}

/// Prints the results of an operation, and the warnings about the items that this run changed.
///
/// People get sentences about what was skipped instead of a table. The notes go to standard error
/// even if standard output fails.
pub(super) fn report_run(
    context: &mut Context<'_>,
    run: RunResults,
    warnings: &Warnings,
) -> Result<Conclusion> {
    let RunResults {
        action,
        operation,
        mut ended,
        tally: changed,
    } = run;
    let tally = count_handed_over_as_pending(&mut ended, changed);
    let subtotals = subtotals(&ended);
    let for_people = is_for_people(context.console.layout());
    let left: Vec<ResultGroup> = ended
        .iter()
        .filter(|ended| ended.result != ItemResult::Done.name())
        .cloned()
        .collect();

    let written = if for_people {
        Ok(())
    } else {
        emit_ended(
            context,
            operation,
            action.name(),
            ended,
            tally,
            Some(warnings),
        )
    };

    // Machine formats have the warnings in the summary.
    if context.console.layout().is_for_people() {
        warnings
            .lines()
            .for_each(|line| context.console.warn(&line));
    }

    context
        .console
        .note(&totals(action.name(), tally, subtotals, false));
    let Some(operation) = operation else {
        return written.map(|()| ExitStatus::Ok.into());
    };

    if for_people {
        left.iter()
            .for_each(|left| context.console.note(&format!("  {}", reason(left))));
    }

    if tally.skipped + tally.failed > 0 {
        let which = command!("audit show {operation} --result skipped,failed");
        context
            .console
            .note(&format!("  details: {}", which.line()));
    }

    follow_up(context.console, action, operation, changed);
    written.map_err(|error| unwritten(error, operation, changed))?;
    Ok(made(operation, changed))
}

/// Prints the results of an operation from its record.
pub async fn report_recorded(
    context: &mut Context<'_>,
    operation: Uuid,
    action: &str,
    tally: Tally,
) -> Result<()> {
    let mut ended = context
        .store
        .read_bare(async |tx| bulk::results(tx, operation).await)
        .await?;
    let tally = count_handed_over_as_pending(&mut ended, tally);
    let subtotals = subtotals(&ended);
    let written = emit_ended(context, Some(operation), action, ended, tally, None);
    context
        .console
        .note(&totals(action, tally, subtotals, false));
    written
}

/// Counts the items that were handed to the service as pending, because for the operator they are
/// not done yet.
fn count_handed_over_as_pending(ended: &mut [ResultGroup], tally: Tally) -> Tally {
    let mut handed_over = 0;
    for ended in ended
        .iter_mut()
        .filter(|ended| ended.code.as_deref() == Some(HANDED_OVER))
    {
        ended.result = ItemResult::Pending.name().to_owned();
        handed_over += ended.count.unsigned_abs();
    }

    let handed_over = handed_over.min(tally.done);
    Tally {
        done: tally.done - handed_over,
        pending: tally.pending + handed_over,
        ..tally
    }
}

fn subtotals(ended: &[ResultGroup]) -> Subtotals {
    Subtotals::of(
        ended
            .iter()
            .map(|ended| (ended.code.as_deref(), ended.count.unsigned_abs())),
    )
}

/// Groups outcomes by result and code, in the same order as the record. `by_reason` also groups by
/// message.
fn group_outcomes(outcomes: &[Outcome], by_reason: bool) -> Vec<ResultGroup> {
    let mut alike: BTreeMap<(&str, Option<&String>, String), (i64, Example)> = BTreeMap::new();
    for outcome in outcomes {
        let reason = if by_reason {
            masked(&outcome.message)
        } else {
            String::new()
        };
        let key = (outcome.result.name(), outcome.code.as_ref(), reason);
        let (count, example) = alike
            .entry(key)
            .or_insert_with(|| (0, Example::new(&outcome.message)));
        *count += 1;

        example.add(&outcome.message);
    }

    let mut ended: Vec<ResultGroup> = alike
        .into_iter()
        .map(|((result, code, _), (count, example))| ResultGroup {
            result: result.to_owned(),
            code: code.cloned(),
            count,
            message: Some(example.text),
            is_shared: example.is_shared,
        })
        .collect();
    ended.sort_by(|one, other| (&one.result, other.count).cmp(&(&other.result, one.count)));
    ended
}

fn emit_ended(
    context: &mut Context<'_>,
    operation: Option<Uuid>,
    action: &str,
    mut ended: Vec<ResultGroup>,
    tally: Tally,
    warnings: Option<&Warnings>,
) -> Result<()> {
    if context.console.layout().format == Format::Ids {
        // Print the operation id only once.
        ended.truncate(1);
    }

    let for_people = context.console.layout().is_for_people();
    let rows = ended.into_iter().map(|ended| {
        let message = ended.example().map(|example| {
            if for_people {
                example.to_string()
            } else {
                example.text
            }
        });

        ResultRow {
            operation,
            ended: ResultGroup { message, ..ended },
        }
    });
    let rows: Vec<_> = rows.collect();
    let mut summary = Summary::new();
    summary.insert("operation_id".to_owned(), json!(operation));
    summary.insert("action".to_owned(), json!(action));

    summary.extend(
        tally
            .fields()
            .into_iter()
            .map(|(key, value)| (key.to_owned(), value)),
    );

    summary.insert(
        "warnings".to_owned(),
        warnings.map_or(Value::Null, Warnings::value),
    );
    context.console.emit(&RESULTS, &rows, None, &summary)
}

/// `left` counts all items that would not be changed, including unknown ids.
fn previewed(ready: u64, left: u64, outcomes: &[Outcome]) -> Previewed {
    let unknown = outcomes
        .iter()
        .filter(|outcome| outcome.code.as_deref() == Some(NOT_FOUND))
        .count() as u64;

    Previewed {
        ready,
        skipped: left.saturating_sub(unknown),
        unknown,
        last_change: None,
    }
}

//! Prints a change, before and after it is made. Only this module knows the released output formats.

mod kinds;

use std::collections::BTreeMap;

use serde_json::{Value, json};
use uuid::Uuid;

use self::kinds::{ItemRow, PlanRow, ResultRow};
pub use self::kinds::{KIND, PLAN, PREVIEW, RESULTS};
use super::assessment::{Assessment, Group};
use super::closing::{Subtotals, follow_up, totals};
use super::outcome::{HANDED_OVER, as_reported};
use super::warnings::Warnings;
use crate::context::{Context, Previewed};
use crate::domain::change::{Action, ItemResult, NOT_FOUND, Outcome, Tally};
use crate::domain::printed::command;
use crate::domain::signature::masked;
use crate::domain::tools::text::escape_terminal;
use crate::error::{Error, Result};
use crate::store::record::bulk::{self, ResultGroup};
use crate::store::{Request, Settled};
use crate::ui::Console;
use crate::view::{Format, Kind, Layout, Summary};

/// A person sees up to this many items one by one, whether ids or a filter selected them.
pub(super) const FEW: usize = 10;

/// Whether to list the items one by one.
///
/// Machine formats and `--columns` keep the shapes of version 0.1.0, which differ between ids (`named`) and filters.
fn one_by_one(layout: &Layout, named: bool, items: usize) -> bool {
    if is_for_people(layout) { items <= FEW } else { named }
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

/// Explains which items would be skipped. If all were judged, the wording matches the report after the change.
fn skip_reasons(assessment: &Assessment) -> Vec<String> {
    if assessment.items.len() as u64 != assessment.members {
        return assessment.against().collect();
    }
    let ended = group_outcomes(&assessment.items, true);
    ended.iter().filter(|ended| ended.result != ItemResult::Done.name()).map(reason).collect()
}

fn reason(ResultGroup { result, count, message, .. }: &ResultGroup) -> String {
    let message = message.as_ref().map(|message| format!(": {message}")).unwrap_or_default();
    format!("{count} {result}{message}")
}

fn warnings_of<'o>(outcomes: impl Iterator<Item = &'o Outcome>) -> Warnings {
    let mut warnings = Warnings::default();
    outcomes.for_each(|outcome| warnings.add(&outcome.named, &outcome.warnings));
    warnings
}

fn warn_of(console: &mut Console, line: &Group) {
    let (at_least, count) = (if line.at_least { "at least " } else { "" }, line.span.count);
    let items = if count == 1 { "item" } else { "items" };
    console.warn(&format!("{at_least}{count} {items}: {}", line.value));
}

/// Describes the change before the prompt, with the same numbers as the prompt.
pub(super) fn before(console: &mut Console, action: Action, assessment: &Assessment) {
    if assessment.items.len() <= FEW && assessment.items.len() as u64 == assessment.members {
        for item in &assessment.items {
            let line = format!("{}: {}", item.named, assessment.describe(item));
            match item.result {
                ItemResult::Done => console.note(&line),
                _ => console.warn(&line),
            }
        }
        let done = assessment.items.iter().filter(|item| item.result == ItemResult::Done);
        warnings_of(done).lines().for_each(|line| console.warn(&line));
    } else {
        assessment.common().iter().for_each(|line| console.note(&format!("  {line}")));
        skip_reasons(assessment).iter().for_each(|line| console.note(&format!("  {line}")));
        assessment.warnings().iter().for_each(|line| warn_of(console, line));
    }
    console.note(&assessment.numbers(action.past()));
}

/// Lists the items of a planned change that waits for a second person.
pub(super) fn waiting(
    context: &mut Context<'_>,
    request: &Request,
    ids: &[Uuid],
    given: &[&'static str],
) -> Result<()> {
    let waits = |id: &Uuid| Outcome {
        named: id.to_string(),
        target: None,
        result: ItemResult::Pending,
        code: Some("awaiting-approval".to_owned()),
        message: "waits for the approval of a second person".to_owned(),
        warnings: Vec::new(),
        after: Value::Null,
    };
    let outcomes = ids.iter().map(waits).collect();
    let settled = Settled { operation_id: request.operation_id, outcomes };
    report(context, &KIND, request.action, &settled, given, false)
}

/// Prints the result of a single-transaction operation. `warned` means that the prompt has already shown the warnings.
pub(super) fn conclude(
    context: &mut Context<'_>,
    action: Action,
    settled: &Settled,
    (named, warned): (bool, bool),
    given: &[&'static str],
) -> Result<()> {
    if one_by_one(context.console.layout(), named, settled.outcomes.len()) {
        return report(context, &KIND, action, settled, given, !warned);
    }
    let recorded = (!settled.outcomes.is_empty()).then_some(settled.operation_id);
    let for_people = is_for_people(context.console.layout());
    let ended = group_outcomes(&settled.outcomes, for_people);
    let run = RunResults { action, operation: recorded, ended, tally: settled.tally() };
    report_run(context, run, &Warnings::of(&settled.outcomes))
}

/// Prints the items of a change or a preview, with totals.
///
/// If standard output fails, the notes still go to standard error, and the error (74) says whether the change was made.
pub fn report(
    context: &mut Context<'_>,
    kind: &'static Kind<ItemRow>,
    action: Action,
    settled: &Settled,
    given: &[&'static str],
    warn: bool,
) -> Result<()> {
    let made = std::ptr::eq(kind, &KIND);
    let changed = settled.tally();
    context.previewed =
        (!made).then(|| previewed(changed.pending, changed.skipped + changed.failed, &settled.outcomes));
    let settled = &as_reported(settled);
    let touched = |outcome: &&Outcome| matches!(outcome.result, ItemResult::Done | ItemResult::Pending);
    // The next command of a pipe must not act on what this one left alone.
    let only_touched = context.console.layout().format == Format::Ids;
    let shown = settled.outcomes.iter().filter(|outcome| !only_touched || touched(outcome));
    let rows: Vec<_> = shown.map(|outcome| ItemRow { action, outcome: outcome.clone() }).collect();
    // A change without items is not recorded, so it has no operation id.
    let recorded = (!settled.outcomes.is_empty()).then_some(settled.operation_id).filter(|_| made);
    let mut summary = Summary::new();
    if made {
        summary.insert("operation_id".to_owned(), json!(recorded));
    }
    summary.insert("action".to_owned(), json!(action.name()));
    summary.insert("overrides".to_owned(), json!(given));
    let tally = settled.tally();
    summary.extend(tally.fields().into_iter().map(|(key, value)| (key.to_owned(), value)));
    let written = context.console.emit(kind, &rows, None, &summary);
    if warn && context.console.layout().is_for_people() {
        let touched = settled.outcomes.iter().filter(touched);
        warnings_of(touched).lines().for_each(|line| context.console.warn(&line));
    }
    let subtotals = Subtotals::of(settled.outcomes.iter().map(|outcome| (outcome.code.as_deref(), 1)));
    context.console.note(&totals(action.name(), tally, subtotals, !made));
    let Some(operation) = recorded else { return written };
    context.made = (changed.done > 0).then_some(operation);
    follow_up(context.console, action, operation, changed);
    written.map_err(|error| unwritten(error, operation, changed))
}

/// Adds to an output error whether the change was made.
fn unwritten(error: Error, operation: Uuid, tally: Tally) -> Error {
    let what = if tally.done > 0 { "the change was made" } else { "nothing was changed" };
    error
        .with_message(format!("{what}, but the report of it could not be written"))
        .hint(format!("run {} to see what became of each item", command!("audit show {operation}")))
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
/// People get sentences about what was skipped instead of a table. The notes go to standard error even if standard
/// output fails.
pub(super) fn report_run(context: &mut Context<'_>, run: RunResults, warnings: &Warnings) -> Result<()> {
    let RunResults { action, operation, mut ended, tally: changed } = run;
    let tally = count_handed_over_as_pending(&mut ended, changed);
    let subtotals = subtotals(&ended);
    let for_people = is_for_people(context.console.layout());
    let left: Vec<ResultGroup> =
        ended.iter().filter(|ended| ended.result != ItemResult::Done.name()).cloned().collect();
    let written = match for_people {
        true => Ok(()),
        false => emit_ended(context, operation, action.name(), (ended, tally), Some(warnings)),
    };
    // Machine formats have the warnings in the summary.
    if context.console.layout().is_for_people() {
        warnings.lines().for_each(|line| context.console.warn(&line));
    }
    context.console.note(&totals(action.name(), tally, subtotals, false));
    let Some(operation) = operation else { return written };
    if for_people {
        left.iter().for_each(|left| context.console.note(&format!("  {}", reason(left))));
    }
    if tally.skipped + tally.failed > 0 {
        let which = command!("audit show {operation} --result skipped,failed");
        context.console.note(&format!("  see them: {}", which.line()));
    }
    context.made = (changed.done > 0).then_some(operation);
    follow_up(context.console, action, operation, changed);
    written.map_err(|error| unwritten(error, operation, changed))
}

/// Prints the results of an operation from its record.
pub async fn report_recorded(
    context: &mut Context<'_>,
    operation: Uuid,
    action: &str,
    tally: Tally,
) -> Result<()> {
    let mut ended = context.store.read_bare(async |tx| bulk::results(tx, operation).await).await?;
    let tally = count_handed_over_as_pending(&mut ended, tally);
    let subtotals = subtotals(&ended);
    let written = emit_ended(context, Some(operation), action, (ended, tally), None);
    context.console.note(&totals(action, tally, subtotals, false));
    written
}

/// Counts the items that were handed to the service as pending, because for the operator they are not done yet.
fn count_handed_over_as_pending(ended: &mut [ResultGroup], tally: Tally) -> Tally {
    let mut handed_over = 0;
    for ended in ended.iter_mut().filter(|ended| ended.code.as_deref() == Some(HANDED_OVER)) {
        ended.result = ItemResult::Pending.name().to_owned();
        handed_over += ended.count.unsigned_abs();
    }
    let handed_over = handed_over.min(tally.done);
    Tally { done: tally.done - handed_over, pending: tally.pending + handed_over, ..tally }
}

fn subtotals(ended: &[ResultGroup]) -> Subtotals {
    Subtotals::of(ended.iter().map(|ended| (ended.code.as_deref(), ended.count.unsigned_abs())))
}

/// Groups outcomes by result and code, in the same order as the record. `by_reason` also groups by message.
fn group_outcomes(outcomes: &[Outcome], by_reason: bool) -> Vec<ResultGroup> {
    let mut alike: BTreeMap<(&str, Option<&String>, String), (i64, &str)> = BTreeMap::new();
    for outcome in outcomes {
        let reason = if by_reason { masked(&outcome.message) } else { String::new() };
        let key = (outcome.result.name(), outcome.code.as_ref(), reason);
        alike.entry(key).or_insert((0, &outcome.message)).0 += 1;
    }
    let mut ended: Vec<ResultGroup> = alike
        .into_iter()
        .map(|((result, code, _), (count, message))| ResultGroup {
            result: result.to_owned(),
            code: code.cloned(),
            count,
            message: Some(message.to_owned()),
        })
        .collect();
    ended.sort_by(|one, other| (&one.result, other.count).cmp(&(&other.result, one.count)));
    ended
}

fn emit_ended(
    context: &mut Context<'_>,
    operation: Option<Uuid>,
    action: &str,
    (mut ended, tally): (Vec<ResultGroup>, Tally),
    warnings: Option<&Warnings>,
) -> Result<()> {
    if context.console.layout().format == Format::Ids {
        // Print the operation id only once.
        ended.truncate(1);
    }
    let for_people = context.console.layout().is_for_people();
    let rows = ended.into_iter().map(|ended| {
        let one_of_many = for_people && ended.count > 1;
        let message =
            ended.message.map(|text| if one_of_many { format!("for example: {text}") } else { text });
        ResultRow { operation, ended: ResultGroup { message, ..ended } }
    });
    let rows: Vec<_> = rows.collect();
    let mut summary = Summary::new();
    summary.insert("operation_id".to_owned(), json!(operation));
    summary.insert("action".to_owned(), json!(action));
    summary.extend(tally.fields().into_iter().map(|(key, value)| (key.to_owned(), value)));
    summary.insert("warnings".to_owned(), warnings.map_or(Value::Null, Warnings::value));
    context.console.emit(&RESULTS, &rows, None, &summary)
}

/// Prints what a change would do. `digest` identifies its plan, if any, and `kept` means that the plan can be applied
/// later.
pub(super) fn preview(
    context: &mut Context<'_>,
    request: &Request,
    assessment: &Assessment,
    (named, given): (bool, &[&'static str]),
    (digest, kept): (Option<&str>, bool),
) -> Result<()> {
    let kept = kept.then_some(request.operation_id);
    let skipped = assessment.judged - assessment.ready();
    context.previewed =
        Some(previewed(assessment.members.saturating_sub(skipped), skipped, &assessment.items));
    let all_seen = assessment.items.len() as u64 == assessment.members;
    if kept.is_none() && all_seen && one_by_one(context.console.layout(), named, assessment.items.len()) {
        let for_people = is_for_people(context.console.layout());
        let would_be = |outcome: &Outcome| Outcome {
            result: match outcome.result {
                ItemResult::Done => ItemResult::Pending,
                result => result,
            },
            message: if for_people { assessment.describe(outcome) } else { outcome.message.clone() },
            ..outcome.clone()
        };
        let outcomes = assessment.items.iter().map(would_be).collect();
        let settled = Settled { operation_id: request.operation_id, outcomes };
        return report(context, &PREVIEW, request.action, &settled, given, true);
    }
    if is_for_people(context.console.layout()) {
        return preview_for_people(context, request.action, assessment, digest.is_some() || named);
    }
    // Print the operation id only once. A plan that is not kept has no id.
    let ids = context.console.layout().format == Format::Ids;
    let groups =
        assessment.groups().into_iter().take(if ids { usize::from(kept.is_some()) } else { usize::MAX });
    let rows: Vec<_> = groups.map(|group| PlanRow { operation: kept, group }).collect();
    let mut summary = Summary::new();
    summary.insert("operation_id".to_owned(), json!(kept));
    summary.insert("action".to_owned(), json!(request.action.name()));
    summary.insert("matched".to_owned(), json!(assessment.members));
    summary.insert("digest".to_owned(), json!(digest));
    summary.insert("judged".to_owned(), json!(assessment.judged));
    summary.insert("ready".to_owned(), json!(assessment.ready()));
    context.console.emit(&PLAN, &rows, None, &summary)?;
    context.console.note(&would_be(request.action, assessment, digest.is_some() || named));
    Ok(())
}

/// Summarizes a change of many items: what they have in common, the warnings and the objections.
fn preview_for_people(
    context: &mut Context<'_>,
    action: Action,
    assessment: &Assessment,
    judged: bool,
) -> Result<()> {
    let text: String =
        assessment.common().iter().map(|line| format!("  {}\n", escape_terminal(line))).collect();
    context.console.print(&text)?;
    assessment.warnings().iter().for_each(|line| warn_of(context.console, line));
    context.console.note(&would_be(action, assessment, judged));
    skip_reasons(assessment).iter().for_each(|line| context.console.note(&format!("  {line}")));
    Ok(())
}

/// How many items would be changed, and how many would not, as a sentence.
fn would_be(action: Action, assessment: &Assessment, is_judged: bool) -> String {
    let (members, judged, action, past) =
        (assessment.members, assessment.judged, action.name(), action.past());
    if !is_judged {
        return format!("{action}: {members} matched; what stands against each was not looked at");
    }
    let left = match judged - assessment.ready() {
        0 => String::new(),
        left => format!(", {left} skipped"),
    };
    let so_far = if judged < members { format!(" of the {judged} looked at so far") } else { String::new() };
    format!("{action}: {members} matched, {} would be {past}{left}{so_far}", assessment.ready())
}

/// `left` counts all items that would not be changed, including unknown ids.
fn previewed(ready: u64, left: u64, outcomes: &[Outcome]) -> Previewed {
    let unknown = outcomes.iter().filter(|outcome| outcome.code.as_deref() == Some(NOT_FOUND)).count() as u64;
    Previewed { ready, skipped: left.saturating_sub(unknown), unknown, last_change: None }
}

//! What is printed of a change, before and after: the only place that knows the shapes in which it was released.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use uuid::Uuid;

use super::closing::{Among, follow_up, totals};
use super::outcome::{HANDED_OVER, told};
use super::told::Told;
use super::view::{Line, View};
use crate::context::Context;
use crate::domain::change::{Action, ItemResult, Outcome, Tally};
use crate::domain::printed::command;
use crate::domain::signature::masked;
use crate::domain::tools::text::escape_terminal;
use crate::error::{Error, Result};
use crate::store::record::bulk::{self, Ended};
use crate::store::{Request, Settled};
use crate::ui::Console;
use crate::view::{Cell, Column, Format, Kind, Layout, Shape, Summary};

/// So many items are told to people one by one, whichever way they were chosen.
pub(super) const FEW: usize = 10;

/// Whether so many items are told one by one. Programs get the shape that version 0.1.0 gave them, where ids (`named`) and filters
/// have shapes of their own; so does who asks for columns.
fn one_by_one(layout: &Layout, named: bool, items: usize) -> bool {
    if is_for_people(layout) { items <= FEW } else { named }
}

/// Whether somebody reads it who did not ask for columns.
fn is_for_people(layout: &Layout) -> bool {
    layout.is_for_people() && layout.columns.is_none()
}

/// Finds out what the report of a change cannot show, before there is something to report.
///
/// # Errors
/// Usage when `--columns` names an unknown one.
pub(super) fn check(layout: &Layout, named: bool, preview: bool) -> Result<()> {
    let kind = match (named, preview) {
        (true, true) => &PREVIEW,
        (true, false) => &KIND,
        (false, true) => &PLAN,
        (false, false) => &RESULTS,
    };
    layout.visible(kind).map(drop)
}

/// What would not be done and why, as it is told after the change, where all items were looked at.
fn left(view: &View) -> Vec<String> {
    if view.items.len() as u64 != view.members {
        return view.against().collect();
    }
    let ended = ended(&view.items, true);
    ended.iter().filter(|ended| ended.result != ItemResult::Done.name()).map(reason).collect()
}

/// How many items ended in the same way, and why.
fn reason(Ended { result, count, message, .. }: &Ended) -> String {
    let message = message.as_ref().map(|message| format!(": {message}")).unwrap_or_default();
    format!("{count} {result}{message}")
}

/// What is to be known of these items, by kind.
fn warnings<'o>(outcomes: impl Iterator<Item = &'o Outcome>) -> Told {
    let mut told = Told::default();
    outcomes.for_each(|outcome| told.hear(&outcome.named, &outcome.warnings));
    told
}

fn warn_of(console: &mut Console, line: &Line) {
    let (at_least, count) = (if line.at_least { "at least " } else { "" }, line.span.count);
    let items = if count == 1 { "item" } else { "items" };
    console.warn(&format!("{at_least}{count} {items}: {}", line.value));
}

/// Says before the question what would be done, with the numbers that the question has.
pub(super) fn before(console: &mut Console, action: Action, view: &View) {
    if view.items.len() <= FEW && view.items.len() as u64 == view.members {
        for item in &view.items {
            let told = format!("{}: {}", item.named, view.told(item));
            match item.result {
                ItemResult::Done => console.note(&told),
                _ => console.warn(&told),
            }
        }
        let done = view.items.iter().filter(|item| item.result == ItemResult::Done);
        warnings(done).lines().for_each(|line| console.warn(&line));
    } else {
        view.common().iter().for_each(|line| console.note(&format!("  {line}")));
        left(view).iter().for_each(|line| console.note(&format!("  {line}")));
        view.warnings().iter().for_each(|line| warn_of(console, line));
    }
    console.note(&view.numbers(action.past()));
}

/// Tells the items of a change that is planned, and waits for a second person.
///
/// # Errors
/// Output (74).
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

/// Prints how an operation of one transaction ended. `told`: whether somebody saw the warnings before.
///
/// # Errors
/// Output (74), saying whether the change was made.
pub(super) fn conclude(
    context: &mut Context<'_>,
    action: Action,
    settled: &Settled,
    (named, told): (bool, bool),
    given: &[&'static str],
) -> Result<()> {
    if one_by_one(context.console.layout(), named, settled.outcomes.len()) {
        return report(context, &KIND, action, settled, given, !told);
    }
    let recorded = (!settled.outcomes.is_empty()).then_some(settled.operation_id);
    let for_people = is_for_people(context.console.layout());
    let ended = ended(&settled.outcomes, for_people);
    let over = Over { action, operation: recorded, ended, tally: settled.tally() };
    report_over(context, over, &Told::of(&settled.outcomes))
}

/// Prints the items of a change or a preview, with totals that add up. What goes to standard error is said also when
/// standard output cannot be written.
///
/// # Errors
/// Output (74), saying whether the change was made.
pub fn report(
    context: &mut Context<'_>,
    kind: &'static Kind,
    action: Action,
    settled: &Settled,
    given: &[&'static str],
    warn: bool,
) -> Result<()> {
    let made = std::ptr::eq(kind, &KIND);
    let changed = settled.tally();
    let settled = &told(settled);
    let touched = |outcome: &&Outcome| matches!(outcome.result, ItemResult::Done | ItemResult::Pending);
    // The next command of a pipe must not act on what this one left alone.
    let only_touched = context.console.layout().format == Format::Ids;
    let shown = settled.outcomes.iter().filter(|outcome| !only_touched || touched(outcome));
    let rows = shown.map(|outcome| cells(action, outcome)).collect();
    // No items, no operation: nothing was recorded.
    let recorded = (!settled.outcomes.is_empty()).then_some(settled.operation_id).filter(|_| made);
    let mut summary = Summary::new();
    if made {
        summary.insert("operation_id".to_owned(), json!(recorded));
    }
    summary.insert("action".to_owned(), json!(action.name()));
    summary.insert("overrides".to_owned(), json!(given));
    let tally = settled.tally();
    summary.extend(tally.fields().into_iter().map(|(key, value)| (key.to_owned(), value)));
    let written = context.console.emit(kind, rows, None, &summary);
    if warn && context.console.layout().is_for_people() {
        let touched = settled.outcomes.iter().filter(touched);
        warnings(touched).lines().for_each(|line| context.console.warn(&line));
    }
    let among = Among::of(settled.outcomes.iter().map(|outcome| (outcome.code.as_deref(), 1)));
    context.console.note(&totals(action.name(), tally, among, !made));
    let Some(operation) = recorded else { return written };
    context.made = (changed.done > 0).then_some(operation);
    follow_up(context.console, action, operation, changed);
    written.map_err(|error| unwritten(error, operation, changed))
}

/// Says whether a change was made whose report could not be written.
fn unwritten(error: Error, operation: Uuid, tally: Tally) -> Error {
    let what = if tally.done > 0 { "the change was made" } else { "nothing was changed" };
    error
        .told_as(format!("{what}, but the report of it could not be written"))
        .hint(format!("run {} to see what became of each item", command!("audit show {operation}")))
}

/// An operation that was just done, as far as it came.
pub(super) struct Over {
    pub action: Action,
    /// None where nothing was selected.
    pub operation: Option<Uuid>,
    pub ended: Vec<Ended>,
    pub tally: Tally,
}

/// Prints how the items of an operation ended, and what is to be said of those that were just done. People read what was left and
/// why as sentences, and have no use for a table of them. What goes to standard error is said also when standard output cannot be
/// written.
///
/// # Errors
/// Output (74).
pub(super) fn report_over(context: &mut Context<'_>, over: Over, told: &Told) -> Result<()> {
    let Over { action, operation, mut ended, tally: changed } = over;
    let tally = as_told(&mut ended, changed);
    let among = among(&ended);
    let for_people = is_for_people(context.console.layout());
    let left: Vec<Ended> =
        ended.iter().filter(|ended| ended.result != ItemResult::Done.name()).cloned().collect();
    let written = match for_people {
        true => Ok(()),
        false => emit_ended(context, operation, action.name(), (ended, tally), Some(told)),
    };
    // Other formats have them in the summary.
    if context.console.layout().is_for_people() {
        told.lines().for_each(|line| context.console.warn(&line));
    }
    context.console.note(&totals(action.name(), tally, among, false));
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

/// Prints what became of the items of an operation, as its record says, and totals that add up.
///
/// # Errors
/// What the database runs into; output (74).
pub async fn report_recorded(
    context: &mut Context<'_>,
    operation: Uuid,
    action: &str,
    tally: Tally,
) -> Result<()> {
    let mut ended = context.store.read_bare(async |tx| bulk::results(tx, operation).await).await?;
    let tally = as_told(&mut ended, tally);
    let among = among(&ended);
    let written = emit_ended(context, Some(operation), action, (ended, tally), None);
    context.console.note(&totals(action, tally, among, false));
    written
}

/// Items as whoever asked for the change is told of them: what was handed to the service is still pending.
fn as_told(ended: &mut [Ended], tally: Tally) -> Tally {
    let mut handed_over = 0;
    for ended in ended.iter_mut().filter(|ended| ended.code.as_deref() == Some(HANDED_OVER)) {
        ended.result = ItemResult::Pending.name().to_owned();
        handed_over += ended.count.unsigned_abs();
    }
    let handed_over = handed_over.min(tally.done);
    Tally { done: tally.done - handed_over, pending: tally.pending + handed_over, ..tally }
}

fn among(ended: &[Ended]) -> Among {
    Among::of(ended.iter().map(|ended| (ended.code.as_deref(), ended.count.unsigned_abs())))
}

/// The items of an operation of one transaction by what became of them, in the order of the record. `by_reason`: not by their code
/// alone, but by all that was said of them.
fn ended(outcomes: &[Outcome], by_reason: bool) -> Vec<Ended> {
    let mut alike: BTreeMap<(&str, Option<&String>, String), (i64, &str)> = BTreeMap::new();
    for outcome in outcomes {
        let reason = if by_reason { masked(&outcome.message) } else { String::new() };
        let key = (outcome.result.name(), outcome.code.as_ref(), reason);
        alike.entry(key).or_insert((0, &outcome.message)).0 += 1;
    }
    let mut ended: Vec<Ended> = alike
        .into_iter()
        .map(|((result, code, _), (count, message))| Ended {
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
    (mut ended, tally): (Vec<Ended>, Tally),
    told: Option<&Told>,
) -> Result<()> {
    if context.console.layout().format == Format::Ids {
        // One operation, one id.
        ended.truncate(1);
    }
    let for_people = context.console.layout().is_for_people();
    let rows = ended.into_iter().map(|ended| {
        let one_of_many = for_people && ended.count > 1;
        let message =
            ended.message.map(|text| if one_of_many { format!("for example: {text}") } else { text });
        vec![operation.into(), ended.result.into(), ended.code.into(), ended.count.into(), message.into()]
    });
    let rows = rows.collect();
    let mut summary = Summary::new();
    summary.insert("operation_id".to_owned(), json!(operation));
    summary.insert("action".to_owned(), json!(action));
    summary.extend(tally.fields().into_iter().map(|(key, value)| (key.to_owned(), value)));
    summary.insert("warnings".to_owned(), told.map_or(Value::Null, Told::value));
    context.console.emit(&RESULTS, rows, None, &summary)
}

/// Prints what a change would do. `digest`: of its plan, where there is one; `kept`: whether that can be done later.
///
/// # Errors
/// Output (74).
pub(super) fn preview(
    context: &mut Context<'_>,
    request: &Request,
    view: &View,
    (named, given): (bool, &[&'static str]),
    (digest, kept): (Option<&str>, bool),
) -> Result<()> {
    let kept = kept.then_some(request.operation_id);
    let all_seen = view.items.len() as u64 == view.members;
    if kept.is_none() && all_seen && one_by_one(context.console.layout(), named, view.items.len()) {
        let for_people = is_for_people(context.console.layout());
        let would_be = |outcome: &Outcome| Outcome {
            result: match outcome.result {
                ItemResult::Done => ItemResult::Pending,
                result => result,
            },
            message: if for_people { view.told(outcome) } else { outcome.message.clone() },
            ..outcome.clone()
        };
        let outcomes = view.items.iter().map(would_be).collect();
        let settled = Settled { operation_id: request.operation_id, outcomes };
        return report(context, &PREVIEW, request.action, &settled, given, true);
    }
    let cells = |line: &Line| -> Vec<Cell> {
        vec![
            kept.into(),
            line.by.into(),
            line.value.clone().into(),
            line.span.count.into(),
            line.at_least.into(),
            line.span.oldest_at.into(),
            line.span.newest_at.into(),
        ]
    };
    if is_for_people(context.console.layout()) {
        return preview_for_people(context, request.action, view, digest.is_some() || named);
    }
    // One operation, one id; and what is not kept has none.
    let ids = context.console.layout().format == Format::Ids;
    let all = view.lines();
    let lines = all.iter().take(if ids { usize::from(kept.is_some()) } else { usize::MAX });
    let mut summary = Summary::new();
    summary.insert("operation_id".to_owned(), json!(kept));
    summary.insert("action".to_owned(), json!(request.action.name()));
    summary.insert("matched".to_owned(), json!(view.members));
    summary.insert("digest".to_owned(), json!(digest));
    summary.insert("judged".to_owned(), json!(view.judged));
    summary.insert("ready".to_owned(), json!(view.ready()));
    context.console.emit(&PLAN, lines.map(cells).collect(), None, &summary)?;
    context.console.note(&would_be(request.action, view, digest.is_some() || named));
    Ok(())
}

/// Says what a change of many items would do: what they are, what stands against some, what is to be known of the others.
fn preview_for_people(context: &mut Context<'_>, action: Action, view: &View, judged: bool) -> Result<()> {
    let text: String = view.common().iter().map(|line| format!("  {}\n", escape_terminal(line))).collect();
    context.console.print(&text)?;
    view.warnings().iter().for_each(|line| warn_of(context.console, line));
    context.console.note(&would_be(action, view, judged));
    left(view).iter().for_each(|line| context.console.note(&format!("  {line}")));
    Ok(())
}

/// How many items would be changed, and how many would not, as a sentence.
fn would_be(action: Action, view: &View, is_judged: bool) -> String {
    let (members, judged, action, past) = (view.members, view.judged, action.name(), action.past());
    if !is_judged {
        return format!("{action}: {members} matched; what stands against each was not looked at");
    }
    let left = match judged - view.ready() {
        0 => String::new(),
        left => format!(", {left} skipped"),
    };
    let among = if judged < members { format!(" of the {judged} looked at so far") } else { String::new() };
    format!("{action}: {members} matched, {} would be {past}{left}{among}", view.ready())
}

fn cells(action: Action, outcome: &Outcome) -> Vec<Cell> {
    let target = outcome.target.as_ref();
    vec![
        outcome.named.clone().into(),
        action.name().into(),
        target.map(|target| target.source_table.clone()).into(),
        outcome.result.name().into(),
        outcome.code.clone().into(),
        target.map(|target| target.message_id).into(),
        target.and_then(|target| target.dead_letter_id).into(),
        target.and_then(|target| target.stream_id).into(),
        lost(outcome),
        if outcome.after.is_null() { Cell::None } else { Cell::Json(outcome.after.clone()) },
        Cell::List(outcome.warnings.clone()),
        outcome.message.clone().into(),
    ]
}

/// The columns that stay lost, where the verb restores any.
fn lost(outcome: &Outcome) -> Cell {
    let names = outcome.after.get("lost").and_then(Value::as_array);
    let text = |name: &Value| name.as_str().map(str::to_owned);
    names.map_or(Cell::None, |names| Cell::List(names.iter().filter_map(text).collect()))
}

const COLUMNS: &[Column] = &[
    Column::new(
        "id",
        "the id as it was given; `-o ids` has only those of items that are done, in a preview pending",
    ),
    Column::new("action", "what was asked for").wide(),
    Column::new("table", "outbox, inbox, perspective or broker"),
    Column::new("result", "done, skipped, failed or pending; in a preview pending means: would be done")
        .ids_of(&["done", "pending"]),
    Column::new("code", "why not, stable"),
    Column::new("message_id", "the message (event_work_id of a perspective event)").wide(),
    Column::new("dead_letter_id", "the dead letter, where there is one").wide(),
    Column::new("stream_id", "the stream").wide(),
    Column::new("lost", "columns of a replayed row that could not be restored").wide(),
    Column::new("after", "what describes the row after the change").wide(),
    Column::new("warnings", "what to know about it (on standard error beside a table)").wide(),
    Column::new("message", "what was done, or why not").whole(),
];

const TOTALS: &[(&str, &str)] = &[
    (
        "operation_id",
        "the operation in the record (not in a preview); null without items, which leave no record",
    ),
    ("action", "what was asked for"),
    ("overrides", "override flags in force"),
    ("matched", "items: done + skipped + failed + pending"),
    ("done", "items changed"),
    ("skipped", "items left alone because of their state"),
    ("failed", "ids that name no row or several, and rows the server refused to change"),
    ("pending", "in a preview: items that would be changed"),
];

/// The report of a change.
pub static KIND: Kind = Kind {
    name: "change",
    version: 1,
    doc: "One item of a change with what became of it",
    columns: COLUMNS,
    id: "id",
    shape: Shape::Advice,
    summary: TOTALS,
};

/// The report of a dry run.
pub static PREVIEW: Kind = Kind {
    name: "preview",
    version: 1,
    doc: "One item of a change that was not made, with what would become of it",
    columns: COLUMNS,
    id: "id",
    shape: Shape::Advice,
    summary: TOTALS,
};

/// The report of a plan.
pub static PLAN: Kind = Kind {
    name: "plan",
    version: 1,
    doc: "Something that items of a planned change have in common",
    columns: &[
        Column::new("operation_id", "the planned operation; null where the plan is not kept").wide(),
        Column::new(
            "by",
            "all, table, reason, type, canary (done first), streams, signature, objection (what keeps items from being done), warning, would be done, or sample",
        ),
        Column::new("value", "the table, the reason, .., the code of the objection"),
        Column::new("count", "how many").right(),
        Column::new("at_least", "whether there may be more: not all items were judged within the time limit"),
        Column::new("oldest_at", "when the oldest died, or was stored"),
        Column::new("newest_at", "when the newest died, or was stored"),
    ],
    id: "operation_id",
    shape: Shape::List,
    summary: &[
        ("operation_id", "the planned operation; null where the plan is not kept"),
        ("action", "what was asked for"),
        ("matched", "items"),
        (
            "digest",
            "over action, parameters and items: the same plan has the same; null where the items were only counted",
        ),
        ("judged", "items looked at one by one within the time limit"),
        ("ready", "of these, those that would be changed"),
    ],
};

/// The report of an operation.
pub static RESULTS: Kind = Kind {
    name: "operation-results",
    version: 1,
    doc: "Items of an operation that ended alike",
    columns: &[
        Column::new("operation_id", "the operation").wide(),
        Column::new("result", "done, skipped, failed or pending"),
        Column::new("code", "why not, stable"),
        Column::new("count", "how many").right(),
        Column::new("message", "of the first of them: what was done, or why not").whole(),
    ],
    id: "operation_id",
    shape: Shape::Advice,
    summary: &[
        (
            "operation_id",
            "the operation in the record; null where nothing was selected, which leaves no record",
        ),
        ("action", "what was asked for"),
        ("matched", "items: done + skipped + failed + pending"),
        ("done", "items changed"),
        ("skipped", "items left alone because of their state, or left undone by a cancel"),
        ("failed", "ids that name no row or several, and rows the server refused to change"),
        ("pending", "items left to do"),
        (
            "warnings",
            "what is to be known of the items that were just done: count, id of the first and message of each kind; else null",
        ),
    ],
};

//! Shows people who made a change and why, and what it did to each item.

use uuid::Uuid;

use super::{AuditItemRow, OperationRow, format_command_line};
use crate::changes::report::draw_unchanged;
use crate::commands::audit::list::format_item_counts;
use crate::commands::operation::describe::terms::OperationTerms;
use crate::commands::operation::describe::{OperationFacts, approval_line};
use crate::domain::change::{ChangeAction, ItemResult};
use crate::domain::recorded::Recorded;
use crate::output::format::{Entry, Layout, Mark, Screen, Text, Tone};
use crate::sagas::commands::saga::repair_screen;
use crate::store::operator::audit::AuditedOperation;

/// What a change did to each item is spelled out for up to this many messages.
const MAX_DETAILED_MESSAGES: i64 = 2;

/// Draws each operation. `with_saved_rows` adds the rows as they were before the change.
pub(super) fn draw(
    rows: &[OperationRow],
    asked_ids: &[Uuid],
    with_saved_rows: bool,
    layout: &Layout,
) -> Screen {
    let mut screen = Screen::default();
    for row in rows {
        screen.gap().append(draw_operation(row, asked_ids, layout));
        if with_saved_rows {
            draw_saved_rows(&mut screen, &row.items);
        }
    }
    screen
}

fn draw_operation(row: &OperationRow, asked_ids: &[Uuid], layout: &Layout) -> Screen {
    let operation = &row.operation;
    let facts = OperationFacts::from(operation);
    let progress = row.progress.as_ref();

    let has_details =
        row.messages.is_empty() || operation.matched <= MAX_DETAILED_MESSAGES || layout.wide;
    let has_reasons = !has_details && (!layout.is_short() || !row.messages.has_changed_any());

    let mut screen = Screen::with_headline(facts.headline(layout));
    screen
        .lines(facts.status())
        .lines(row.messages.summarize(layout))
        .lines(progress.and_then(|progress| approval_line(progress, layout)))
        .lines(facts.resumption().map(Text::data))
        .lines(describe_undo(operation))
        .gap()
        .indented(|screen| {
            screen.entries(fields(operation, &facts, !has_reasons, layout));
        })
        .gap();

    if has_reasons {
        screen.append(draw_unchanged(&operation.action, &row.results));
    }

    // An id that matched nothing has no row in the list of messages.
    let detailed = row.items.iter().filter(|AuditItemRow { item, .. }| {
        let mut ids = [item.message_id, item.dead_letter_id].into_iter().flatten();
        has_details || item.message_id.is_none() || ids.any(|id| asked_ids.contains(&id))
    });
    let is_listed_below = operation.matched == 1 && !row.messages.is_empty();
    screen.indented(|screen| {
        screen.entries(item_entries(detailed, !is_listed_below, layout));
    });
    screen.gap().append(row.messages.draw_list());

    let after = row.items.first().and_then(|row| row.item.after.as_ref());
    screen.append(repair_screen::draw_record(
        &operation.parameters,
        after,
        layout,
    ));
    screen
}

fn describe_undo(operation: &AuditedOperation) -> Option<String> {
    Some(match operation.undone? {
        undone if undone >= operation.done => "It was undone later.".to_owned(),
        undone => format!("It was undone later for {undone} of them."),
    })
}

fn fields(
    operation: &AuditedOperation,
    facts: &OperationFacts<'_>,
    with_counts: bool,
    layout: &Layout,
) -> Vec<Entry> {
    let has_mixed_results = operation.done > 0 && operation.done < operation.matched;
    let results =
        (with_counts && has_mixed_results).then(|| Text::from(format_item_counts(operation)));
    let error = operation.error.as_ref().map(Text::data);
    let why = [
        ("Error", error.map(|error| error.toned(Tone::Urgent))),
        ("Reason", Some(Text::data(&operation.reason))),
        ("Ticket", operation.ticket.as_ref().map(Text::data)),
        ("Results", results),
    ];

    // The command line says what was selected, unless whizbang worked that out.
    let terms = if facts.is_view() || operation.action.is(ChangeAction::Undo) {
        OperationTerms::new(&operation.selection, &operation.parameters)
    } else {
        OperationTerms::overrides(&operation.parameters)
    };

    let non_empty = |text: &str| (!text.is_empty()).then(|| Text::data(text));
    let applier_role = operation.applied_by_role.as_ref();
    let role = match applier_role.filter(|role| **role != operation.database_role) {
        Some(role) => format!("{role} (planned as {})", operation.database_role),
        None => operation.database_role.clone(),
    };
    let how = [
        ("Command", non_empty(&format_command(&operation.argv))),
        ("Planned", facts.planning(layout)),
        ("Service", non_empty(&operation.service)),
        ("Role", non_empty(&role)),
        ("ID", Some(operation.operation_id.to_string().into())),
    ];

    let entry =
        |(label, value): (&str, Option<Text>)| Some(Entry::new(Text::muted(label)).cell(value?));
    why.into_iter()
        .filter_map(entry)
        .chain(terms.into_entries())
        .chain(how.into_iter().filter_map(entry))
        .collect()
}

/// Formats a recorded command line, without the directory of the program.
fn format_command(argv: &[String]) -> String {
    let mut argv = argv.to_vec();
    if let Some(program) = argv.first_mut()
        && let Some((_, name)) = program.rsplit_once('/')
    {
        *program = name.to_owned();
    }
    format_command_line(&argv)
}

/// Lists the items, the worst result first. Those to which the same thing happened share an
/// entry.
fn item_entries<'r>(
    rows: impl Iterator<Item = &'r AuditItemRow>,
    with_ids: bool,
    layout: &Layout,
) -> Vec<Entry> {
    let mut groups: Vec<(&AuditItemRow, Vec<&str>)> = Vec::new();
    for row in rows {
        let id = row.item.requested_id.as_str();
        match groups.iter_mut().find(|(first, _)| is_alike(first, row)) {
            Some((_, ids)) => ids.push(id),
            None => groups.push((row, vec![id])),
        }
    }

    groups.sort_by_key(|(first, _)| match first.item.result.known() {
        Some(ItemResult::Failed) => 0,
        Some(ItemResult::Skipped) => 1,
        Some(ItemResult::Done) => 3,
        _ => 2,
    });

    let arrow = if layout.is_ascii { "->" } else { "→" };
    let entry = |(first, ids): (&AuditItemRow, Vec<&str>)| {
        let item = &first.item;
        let changes = first.changes.iter().map(|text| text.replace('→', arrow));

        let shown_ids: &[&str] = if with_ids { &ids } else { &[] };

        // The ids stay whole, because their rows may be gone and a short id would find nothing.
        Entry::marked(mark(&item.result), format!("{} {}", ids.len(), item.result))
            .details(item.message.as_ref().or(item.code.as_ref()).map(Text::data))
            .details(changes.map(Text::data))
            .details(shown_ids.iter().map(|id| Text::data(id).toned(Tone::Muted)))
    };
    groups.into_iter().map(entry).collect()
}

fn is_alike(a: &AuditItemRow, b: &AuditItemRow) -> bool {
    a.item.result == b.item.result
        && a.item.code == b.item.code
        && a.item.message == b.item.message
        && a.changes == b.changes
}

fn mark(result: &Recorded<ItemResult>) -> Mark {
    match result.known() {
        Some(ItemResult::Done) => Mark::Done,
        Some(ItemResult::Failed) => Mark::Failed,
        Some(ItemResult::Skipped) => Mark::Warning,
        _ => Mark::Bullet,
    }
}

fn draw_saved_rows(screen: &mut Screen, rows: &[AuditItemRow]) {
    for AuditItemRow { item, .. } in rows {
        if let Some(before) = item.before.as_ref().filter(|before| !before.is_null()) {
            screen
                .heading(format!("{} before the change", item.requested_id))
                .verbatim(format!("{before:#}"));
        }
    }
}

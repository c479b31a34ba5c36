//! The top of `operation show`, and the plan that an approver decides on.

use uuid::Uuid;

use super::describe::terms::OperationTerms;
use super::describe::{OperationFacts, approval_line, format_when};
use crate::base::text::counted;
use crate::domain::change::ItemResult;
use crate::error::ExitStatus;
use crate::invocation::suggest::command;
use crate::output::format::{Entry, Layout, Mark, Screen, Text, Tone};
use crate::sagas::commands::saga::repair_screen;
use crate::store::operator::audit::{AuditedItem, AuditedOperation};
use crate::store::operator::bulk::OperationProgress;

/// Draws who did what and why, and how far the operation has got.
pub fn draw_operation(operation: &OperationProgress, layout: &Layout) -> Screen {
    let facts = OperationFacts::from(operation);
    let terms = OperationTerms::new(&operation.selection, &operation.parameters);
    let planning = facts.planning(layout).map(|text| field("Planned", text));

    let mut screen = Screen::with_headline(facts.headline(layout));
    screen
        .lines(facts.status())
        .lines(approval_line(operation, layout))
        .lines(facts.resumption().map(Text::data))
        .gap()
        .indented(|screen| {
            screen.entries(plan_fields(operation, terms).chain(planning));
        })
        .append(repair_screen::draw_record(
            &operation.parameters,
            None,
            layout,
        ));
    screen
}

/// Draws everything that an approver agrees to: the preview if there is one, and then whatever it
/// doesn't say.
pub(super) fn draw_plan(
    id: Uuid,
    operation: &OperationProgress,
    preview: Option<Screen>,
    layout: &Layout,
) -> Screen {
    let mut terms = OperationTerms::new(&operation.selection, &operation.parameters);
    let mut screen = match preview {
        Some(mut preview) => {
            terms.remove_previewed();
            let when = format_when(operation.started_at, layout);
            preview
                .gap()
                .line(format!("{} planned this {when}.", operation.actor));
            preview
        }
        None => Screen::with_headline(OperationFacts::from(operation).plan_headline(layout)),
    };

    let done_count = operation.tally().done;
    if done_count > 0 {
        let done = counted(done_count, "item has", "items have");
        screen.line(format!("{done} already been changed."));
    }

    let items = (!operation.is_repair()).then(|| field("Items", &command!("audit show {id}")));
    screen
        .lines(approval_line(operation, layout))
        .gap()
        .indented(|screen| {
            screen.entries(plan_fields(operation, terms).chain(items));
        });
    screen
}

/// Lists the steps of a runbook that has ended. One that failed may still have made changes.
pub(super) fn draw_steps(steps: &[AuditedItem]) -> Screen {
    let entry = |step: &AuditedItem| {
        let exit_code = step
            .after
            .as_ref()
            .and_then(|after| after["exit_code"].as_u64());
        let is = |status: ExitStatus| exit_code == Some(status as u64);
        let (mark, result) = match (step.result.known(), exit_code) {
            (Some(ItemResult::Done), _) => (Mark::Done, "done".to_owned()),
            (Some(ItemResult::Skipped), _) => (Mark::Bullet, "skipped".to_owned()),
            (Some(ItemResult::Pending), _) => (Mark::Bullet, "not run".to_owned()),
            _ if is(ExitStatus::Interrupted) => (Mark::Failed, "interrupted".to_owned()),
            _ if is(ExitStatus::Timeout) => (Mark::Failed, "timed out".to_owned()),
            (_, Some(code)) => (Mark::Failed, format!("exit code {code}")),
            (_, None) => (Mark::Failed, "failed".to_owned()),
        };
        let message = Text::data(step.message.as_deref().unwrap_or_default());
        Entry::marked(mark, Text::data(&step.requested_id))
            .cell(result)
            .cell(message.toned(Tone::Muted))
    };

    let mut screen = Screen::default();
    if !steps.is_empty() {
        screen.heading("Steps").indented(|list| {
            list.entries(steps.iter().map(entry));
        });
    }
    screen
}

/// Lists the operations that the steps of a runbook have recorded.
pub(super) fn draw_changes_of_steps(changes: &[AuditedOperation], layout: &Layout) -> Screen {
    let entry = |change: &AuditedOperation| {
        let facts = OperationFacts::from(change);
        Entry::new(change.operation_id.to_string())
            .cell(facts.headline(layout))
            .details(facts.status())
    };

    let mut screen = Screen::default();
    if changes.is_empty() {
        screen.line("Its steps have recorded no changes.");
    } else {
        screen.heading("Changes").indented(|list| {
            list.entries(changes.iter().map(entry));
        });
    }
    screen
}

fn plan_fields(
    operation: &OperationProgress,
    terms: OperationTerms,
) -> impl Iterator<Item = Entry> {
    let service = Some(&operation.service).filter(|service| !service.is_empty());

    std::iter::once(field("Reason", Text::data(&operation.reason)))
        .chain(terms.into_entries())
        .chain(service.map(|service| field("Service", Text::data(service))))
        .chain([field("Role", Text::data(&operation.database_role))])
}

fn field(label: &str, value: impl Into<Text>) -> Entry {
    Entry::new(Text::muted(label)).cell(value)
}

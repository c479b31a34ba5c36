//! Previews what a stored operation has yet to do, for whoever approves or applies it.

use uuid::Uuid;

use crate::changes::engine::interference::{Baseline, GuardedVerb};
use crate::changes::engine::one_step::Forecast;
use crate::changes::engine::preview::Preview;
use crate::changes::engine::stored_plan::StoredPlan;
use crate::changes::report::preview_screen::PreviewScreen;
use crate::changes::{new_operation_spec, verbs};
use crate::domain::change::ChangeAction;
use crate::error::Result;
use crate::flags::reason::ActionReason;
use crate::flags::recorded;
use crate::output::format::{Layout, Screen};
use crate::sagas::commands::saga::repair_screen;
use crate::sagas::repair::RepairOptions;
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::bulk::OperationProgress;

pub(super) struct RemainingItems {
    pub screen: Screen,
    /// Whether there are items left, and every one of them would be skipped.
    pub are_all_skipped: bool,
}

/// Draws the remaining items as they are now. Returns `None` if the operation has no preview, or
/// with a warning if its items can't be previewed.
pub(super) async fn draw(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
    style: fn(ChangeAction) -> PreviewScreen,
) -> Option<RemainingItems> {
    let action = operation.action.known()?;
    if action.is_repair() {
        return Some(RemainingItems {
            screen: draw_repair(operation, context.console.layout())?,
            are_all_skipped: false,
        });
    }
    // The items of an import are in a file on the planner's machine.
    if action == ChangeAction::Import {
        return None;
    }

    match read_preview(context, id, action, operation).await {
        Ok(preview) => {
            let console = &mut *context.console;
            console.mark_as_shown(preview.summary_counts());
            Some(RemainingItems {
                screen: style(action).draw(&preview, console.layout()),
                are_all_skipped: preview.member_count > 0 && preview.ready_if_confirmed() == 0,
            })
        }
        Err(error) => {
            context.console.warn(&format!(
                "could not preview the items, so only the recorded plan is shown: {}",
                error.message_with_causes()
            ));
            None
        }
    }
}

/// Draws the preview that the planner of a repair saw. The repair is refused if that is no longer
/// true, so there is no need to ask the participants again.
pub(super) fn draw_repair(operation: &OperationProgress, layout: &Layout) -> Option<Screen> {
    repair_screen::draw_plan(&repair_to_make(operation)?, layout)
}

/// The plan of a repair that has yet to be made. One that may have taken effect is only verified.
pub(super) fn repair_to_make(operation: &OperationProgress) -> Option<RepairOptions> {
    if !operation.is_repair() || operation.is_in_effect {
        return None;
    }
    recorded::parse_options(&operation.parameters).ok()
}

/// Counts the remaining items that would be changed, as far as they can be previewed.
pub(super) async fn forecast(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
) -> Forecast {
    let has_preview =
        |action: &ChangeAction| !action.is_repair() && *action != ChangeAction::Import;
    if let Some(action) = operation.action.known().filter(has_preview)
        && let Ok(preview) = read_preview(context, id, action, operation).await
    {
        return Forecast {
            checked_count: preview.checked_count,
            ready_count: Some(preview.ready_count()),
        };
    }
    Forecast::default()
}

async fn read_preview(
    context: &mut Context<'_>,
    id: Uuid,
    action: ChangeAction,
    operation: &OperationProgress,
) -> Result<Preview> {
    let spec = OperationSpec {
        operation_id: id,
        parameters: operation.parameters.clone(),
        ..new_operation_spec(context, action, &ActionReason::default())?
    };

    let planned_verb = verbs::from_plan(context, &spec, operation).await?;
    let guards = verbs::guards_of_plan(context, action, operation)?;
    let plan = StoredPlan::new(id, action, operation)?;
    let verb = GuardedVerb {
        verb: planned_verb.as_ref(),
        baseline: Baseline {
            previewed_at: None,
            plan: Some(&plan),
        },
    };
    Preview::for_remaining(context, &verb, id, &guards).await
}

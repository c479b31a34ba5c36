//! Reads what has become of a change that was made on the screen.

use uuid::Uuid;

use crate::base::sentences::as_sentence;
use crate::changes::verbs::undo::{check_undoable, is_too_late};
use crate::commands::operation::describe::OperationFacts;
use crate::commands::operation::outcomes;
use crate::commands::operation::show::MAX_DEFAULT_OUTCOMES;
use crate::domain::change::ChangeAction;
use crate::domain::outcome::{MessageOutcome, Outcome};
use crate::error::Result;
use crate::output::format::Layout;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{self, OperationProgress};
use crate::store::operator::outcomes::fetch_outcomes;
use crate::store::operator::undo::undone_operation;
use crate::triage::screen::model::change::{ChangeRecord, MessageOutcomes, RecordStatus};

pub async fn fetch(context: &mut Context<'_>, id: Uuid) -> Result<RecordStatus> {
    let read_operation = async |tx: &mut ReadTx<'_>| bulk::fetch_operation(tx, id).await;
    let Some(operation) = context.store.read(read_operation).await? else {
        return Ok(RecordStatus::Missing);
    };

    let tally = operation.tally();
    let has_outcomes = operation.action.is_and(ChangeAction::runs_messages)
        && (1..=MAX_DEFAULT_OUTCOMES).contains(&tally.done);
    let items = if has_outcomes {
        // The record is useful without them.
        let read_items = async |tx: &mut ReadTx<'_>| fetch_outcomes(tx, id, None).await;
        context.store.read(read_items).await.unwrap_or_default()
    } else {
        Vec::new()
    };

    Ok(RecordStatus::Read(Box::new(ChangeRecord {
        operation: id,
        action: operation.action.clone(),
        state: OperationFacts::from(&operation).state.clone(),
        tally,
        undo_refusal: find_undo_refusal(context, id, &operation).await,
        undoes: if tally.done > 0 {
            undone_operation(&operation.parameters)
        } else {
            None
        },
        outcomes: (!items.is_empty()).then(|| summarize(id, &items, context.console.layout())),
    })))
}

async fn find_undo_refusal(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
) -> Option<String> {
    match check_undoable(id, operation) {
        Err(error) => Some(as_sentence(&error.to_string())),
        Ok(_) if operation.tally().done == 0 => {
            Some("Nothing was changed, so there is nothing to undo.".to_owned())
        }
        // The screen reads such a change again for as long as its messages are pending.
        Ok((_, action))
            if action.runs_messages() && operation.tally().done <= MAX_DEFAULT_OUTCOMES =>
        {
            let read = async |tx: &mut ReadTx<'_>| is_too_late(tx, id, action).await;
            let is_too_late = context.store.read(read).await.unwrap_or_default();
            is_too_late.then(|| {
                "Its messages have run or changed since, so it can't be undone.".to_owned()
            })
        }
        Ok(_) => None,
    }
}

fn summarize(id: Uuid, items: &[MessageOutcome], layout: &Layout) -> MessageOutcomes {
    let outcomes = || items.iter().map(|item| item.outcome);
    let mut screen = outcomes::draw(id, items, layout);
    screen.lines(outcomes::blind_spots(items));
    MessageOutcomes {
        summary: outcomes::summarize(items),
        screen,
        has_failures: outcomes().any(Outcome::has_failed_again),
        is_pending: outcomes().any(Outcome::is_pending),
    }
}

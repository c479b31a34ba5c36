//! Reports, resumes or cancels the waves of a replay, which can outlast its operation.

use uuid::Uuid;

use crate::base::text::counted;
use crate::changes::engine::waves::{Waves, WavesResult, find_waiting};
use crate::changes::report::report_with_returned;
use crate::changes::{OneStepChange, PromptPolicy};
use crate::domain::change::{ChangeAction, ItemTally};
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::reason::ChangeArgs;
use crate::reporting::outcome_links::resume_step;
use crate::session::context::Context;
use crate::store::operator::bulk::OperationProgress;
use crate::store::operator::waves::{count_returned, find_replays};
use crate::store::{OperationSpec, ReadTx};

/// Whether the operation has ended, but some of its messages still wait for their waves.
pub(super) async fn are_left(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
) -> Result<bool> {
    if operation.is_open() || !operation.action.is(ChangeAction::Replay) {
        return Ok(false);
    }
    context.store.narrow_to_service(&operation.service)?;
    Ok(!find_waiting(context, id).await?.is_empty())
}

/// Tells the reader of a replay's record what its waves have left undone. Returns whether messages have
/// returned to the dead letters.
pub(super) async fn warn_about_unsent(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
) -> bool {
    if !operation.action.is(ChangeAction::Replay) {
        return false;
    }
    // The record must stay readable without its service.
    let read = async |tx: &mut ReadTx<'_>| count_returned(tx, id).await;
    let returned = context
        .store
        .read_without_service(read)
        .await
        .unwrap_or_default();
    if !returned.is_empty() {
        let messages = counted(returned.values().sum::<i64>(), "message", "messages");
        context.console.warn(&format!(
            "the waves ended early, so {messages} returned to the dead letters without being sent"
        ));
    }
    if are_left(context, id, operation).await.unwrap_or_default() {
        context.console.suggest_first(resume_step(id));
    }
    !returned.is_empty()
}

/// Names the replays that have ended as operations, but still have waves to send.
pub async fn note_all_left(context: &mut Context<'_>) {
    let read = async |tx: &mut ReadTx<'_>| find_replays(tx, None).await;
    let replays = context.store.read_each(read).await.unwrap_or_default();
    for id in replays.into_iter().flatten() {
        context
            .console
            .warn(&format!("replay {id} still has waves to send"));
        context.console.suggest_first(resume_step(id));
    }
}

/// Sends the remaining waves. There is no prompt, because they would soon go anyway, out of order.
pub(super) async fn resume(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
    flags: &ChangeArgs,
) -> Result<Conclusion> {
    let change = OneStepChange::for_operation(context, id, operation, flags)?;
    let send = async |context: &mut Context<'_>, spec: &OperationSpec| {
        let mut waves = Waves::new(context, spec, &spec.parameters);
        waves.take_over(context).await?;
        let result = waves.finish(context).await?;
        report(context, id, operation.tally(), &result).await
    };
    change.prompt(PromptPolicy::Never).run(context, send).await
}

/// Returns the messages that still wait for their waves to the dead letters.
pub(super) async fn cancel(context: &mut Context<'_>, spec: &OperationSpec) -> Result<WavesResult> {
    let mut waves = Waves::new(context, spec, &spec.parameters);
    waves.take_over(context).await?;
    waves.cancel();
    waves.finish(context).await
}

pub(super) async fn report(
    context: &mut Context<'_>,
    id: Uuid,
    tally: ItemTally,
    waves: &WavesResult,
) -> Result<Conclusion> {
    let conclusion = report_with_returned(context, id, tally, &waves.to_outcomes()).await?;
    Ok(waves.conclude(context, conclusion))
}

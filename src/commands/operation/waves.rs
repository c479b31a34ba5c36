//! Reports, resumes or cancels the waves of a replay, which can outlast its operation.

use std::collections::BTreeSet;
use std::time::Duration;

use uuid::Uuid;

use super::show::{fetch_operation, inherit_reason};
use crate::base::text::counted;
use crate::changes::engine::sequel::Sequel;
use crate::changes::report::report_with_returned;
use crate::changes::report::taken_back::TakenBack;
use crate::changes::verbs::replay::waves::{Waves, find_waiting};
use crate::changes::{
    OneStepChange, PromptPolicy, SelectedItems, new_operation_spec, resolve_reason,
};
use crate::domain::change::{ChangeAction, ItemTally};
use crate::domain::conclusion::Conclusion;
use crate::domain::replay::late_types::LateTypes;
use crate::domain::replay::waves::{LOCK_GRACE, WaveDecision};
use crate::error::Result;
use crate::flags::reason::ChangeArgs;
use crate::output::format::Screen;
use crate::reporting::outcome_links::resume_step;
use crate::session::context::Context;
use crate::store::operator::bulk::{MemberSelection, OperationProgress};
use crate::store::operator::waves::{count_returned, find_replays, list_abandoned};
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

/// Sends the waves that an earlier run of the same replay has abandoned. This has no report, because
/// it follows that of the repeated replay.
pub async fn send_abandoned(
    context: &mut Context<'_>,
    selected: &SelectedItems,
    flags: &ChangeArgs,
    mut conclusion: Conclusion,
) -> Result<Conclusion> {
    for id in find_abandoned(context, Duration::ZERO).await? {
        let operation = fetch_operation(context, id).await?;
        if !has_selected(context, id, &operation, selected).await? {
            continue;
        }
        // A replay that has only just begun doesn't show yet that it is running.
        if !find_abandoned(context, LOCK_GRACE).await?.contains(&id) {
            tokio::time::sleep(LOCK_GRACE).await;
            if !find_abandoned(context, Duration::ZERO).await?.contains(&id) {
                continue;
            }
        }

        let mut flags = flags.clone();
        inherit_reason(context, &mut flags, &operation);
        let reason = resolve_reason(context, &flags)?;
        let spec = OperationSpec {
            operation_id: id,
            parameters: operation.parameters,
            ..new_operation_spec(context, ChangeAction::Replay, &reason)?
        };

        context.console.note(&format!(
            "Taking over the waves of replay {id}, which has stopped."
        ));
        let taken_back = take_over(context, &spec, WaveDecision::ResumesWaves).await?;
        match taken_back.letters.values().next() {
            Some(why) => {
                let letters = counted(taken_back.letters.len(), "message", "messages");
                context
                    .console
                    .warn(&format!("that replay hasn't sent {letters}. {why}"));
            }
            None => context.console.note("Its last waves are now due."),
        }
        conclusion = taken_back.conclude(context, conclusion);
    }
    Ok(conclusion)
}

async fn find_abandoned(context: &mut Context<'_>, grace: Duration) -> Result<Vec<Uuid>> {
    let read = async |tx: &mut ReadTx<'_>| list_abandoned(tx, grace).await;
    let abandoned = context.store.read(read).await?;
    Ok(abandoned.iter().map(|it| it.operation_id).collect())
}

/// Whether a replay had the same filter, or has one of the same ids in its waves.
async fn has_selected(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
    selected: &SelectedItems,
) -> Result<bool> {
    let MemberSelection::Ids(ids) = &selected.members else {
        return Ok(operation.selection.get("filter") == selected.selection.get("filter"));
    };
    let ids = BTreeSet::from_iter(ids);
    let waiting = find_waiting(context, id).await?;
    Ok(waiting
        .iter()
        .any(|it| ids.contains(&it.dead_letter_id) || ids.contains(&it.message_id)))
}

/// Looks after the remaining waves until they have been sent or returned.
async fn take_over(
    context: &mut Context<'_>,
    replay: &OperationSpec,
    decision: WaveDecision,
) -> Result<TakenBack> {
    let mut waves = Waves::new(
        context,
        replay,
        LateTypes::from_recorded(&replay.parameters),
    );
    waves.take_over(context).await?;
    waves.record(context, decision).await?;
    waves.finish(context).await
}

/// Sends the remaining waves. There is no prompt, because they would go anyway.
pub(super) async fn resume(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
    flags: &ChangeArgs,
) -> Result<Conclusion> {
    let change = OneStepChange::for_operation(context, id, operation, flags)?;
    let send = async |context: &mut Context<'_>, spec: &OperationSpec| {
        let result = take_over(context, spec, WaveDecision::ResumesWaves).await?;
        report(context, id, operation.tally(), &result).await
    };
    let preview = Screen::with_headline("This would send the remaining waves of the replay.");
    change
        .screen(preview)
        .prompt(PromptPolicy::Never)
        .run(context, send)
        .await
}

/// Returns the messages that still wait for their waves to the dead letters.
pub(super) async fn cancel(context: &mut Context<'_>, spec: &OperationSpec) -> Result<TakenBack> {
    if spec.action != ChangeAction::Replay {
        return Ok(TakenBack::default());
    }
    take_over(context, spec, WaveDecision::CancelsWaves).await
}

pub(super) async fn report(
    context: &mut Context<'_>,
    id: Uuid,
    tally: ItemTally,
    waves: &TakenBack,
) -> Result<Conclusion> {
    let conclusion = report_with_returned(context, id, tally, &waves.to_outcomes()).await?;
    Ok(waves.conclude(context, conclusion))
}

//! Finds what sagas need, and the command that helps with it.

use std::collections::BTreeMap;

use super::activity;
use crate::domain::invariant::RepairPolicy;
use crate::domain::rerun::ALLOW_UNKNOWN_ORDER;
use crate::domain::saga::activity::{SagaActivity, SagaMessage, SagaMessageState};
use crate::domain::saga::need::{NeedKind, SagaNeed};
use crate::domain::saga::probed::ProbedSaga;
use crate::domain::saga::repair::{RecordedRepair, RepairRejection, RepairState, SagaRepair};
use crate::domain::saga::{Saga, SagaDefinition, SagaStatus};
use crate::error::Result;
use crate::invocation::suggest::{SuggestedCommand, command, quote};
use crate::output::format::NextStep;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::probed_sagas;
use crate::store::operator::repairs::{self, OpenRepairOperation};
use crate::store::service::recent_errors;
use crate::store::service::sagas::messages::SagaItemScope;

/// Finds the need of each saga. A list of sagas is still of use if their messages can't be searched
/// in time, so that only causes a warning.
pub async fn find(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    sagas: &[&Saga],
) -> Result<Vec<SagaNeed>> {
    let needs = find_with_activities(context, definition, sagas).await?;
    Ok(needs.into_iter().map(|(need, _)| need).collect())
}

/// Finds the need of one saga, and returns it with all the messages that were considered.
pub async fn find_one(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    saga: &Saga,
) -> Result<(SagaNeed, SagaActivity)> {
    let mut needs = find_with_activities(context, definition, &[saga]).await?;
    Ok(needs.swap_remove(0))
}

async fn find_with_activities(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    sagas: &[&Saga],
) -> Result<Vec<(SagaNeed, SagaActivity)>> {
    if sagas.is_empty() {
        return Ok(Vec::new());
    }

    let read = async |tx: &mut ReadTx<'_>| RepairRecords::fetch(tx, definition, sagas).await;
    let records = context.store.read(read).await?;

    let activities = activity::fetch(context, definition, sagas, SagaItemScope::FirstInTrouble);
    let activities = activities.await.unwrap_or_else(|error| {
        context.console.warn(&error.message_with_causes());
        vec![SagaActivity::unknown("its messages are unknown".to_owned()); sagas.len()]
    });

    let mut needs = Vec::new();
    for (saga, activity) in sagas.iter().zip(activities) {
        let status = records.status(definition, saga);
        let probed = records.probed.get(&saga.saga_id);
        let mut need = SagaNeed::find(definition, saga, status, &activity, probed, context.now());
        if need.message.is_none() {
            need = records.find_need(saga, status).unwrap_or(need);
        }
        activity::abbreviate(context, &need.message);
        needs.push((need, activity));
    }

    if needs.iter().any(|(need, _)| need.kind == NeedKind::Replay) {
        let recent = context.store.read(recent_errors::fetch).await?;
        for (need, _) in &mut needs {
            let signature = need.message.as_ref().and_then(|message| message.signature);
            need.error_activity = recent.activity(signature);
        }
    }
    Ok(needs)
}

/// The open and the rejected repairs of one kind of saga, and what its probes have said.
#[derive(Default)]
struct RepairRecords {
    repairs: Vec<RecordedRepair>,
    operations: Vec<OpenRepairOperation>,
    rejections: Vec<RepairRejection>,
    probed: BTreeMap<String, ProbedSaga>,
}

impl RepairRecords {
    async fn fetch(
        tx: &mut ReadTx<'_>,
        definition: &SagaDefinition,
        sagas: &[&Saga],
    ) -> Result<Self> {
        if !tx.capabilities().operations_readable {
            return Ok(Self::default());
        }

        let name = &definition.name;
        let ids = sagas.iter().map(|saga| saga.saga_id.clone()).collect();
        Ok(Self {
            probed: probed_sagas::fetch(tx, name, Some(ids)).await?,
            repairs: repairs::fetch_for_sagas(tx, name, None).await?,
            operations: repairs::list_open_operations(tx, name, None, None).await?,
            rejections: repairs::list_rejections(tx, name, None).await?,
        })
    }

    fn open_repair(&self, saga: &Saga) -> Option<&RecordedRepair> {
        self.repairs
            .iter()
            .find(|repair| repair.saga_id == saga.saga_id)
    }

    fn status(&self, definition: &SagaDefinition, saga: &Saga) -> SagaStatus {
        match self.open_repair(saga).map(|repair| repair.state) {
            Some(RepairState::CompensationFailed) => SagaStatus::CompensationFailed,
            _ => definition.status(saga),
        }
    }

    fn find_need(&self, saga: &Saga, status: SagaStatus) -> Option<SagaNeed> {
        let need = |reason, operation| Some(SagaNeed::for_repair(status, reason, operation));

        if let Some(open) = self.open_repair(saga)
            && open.state != RepairState::CompensationFailed
        {
            let reason = format!("its {} {}", open.repair.noun(), open.state.predicate());
            return need(reason, Some(open.operation_id));
        }

        let mut operations = self.operations.iter();
        if let Some(plan) = operations.rfind(|plan| plan.saga_id == saga.saga_id && !plan.has_begun)
        {
            let reason = if plan.awaits {
                "its repair awaits approval"
            } else if plan.has_approver {
                "its approved repair has yet to be applied"
            } else {
                "its repair is planned"
            };
            return need(reason.to_owned(), Some(plan.operation_id));
        }

        let compensation = SagaRepair::Compensate;
        let mut rejections = self.rejections.iter();
        let rejection = rejections.find(|rejection| rejection.applies_to(saga, compensation))?;
        need(rejection.describe(compensation), None)
    }
}

/// The command that shows what to do about the message of a need, and its purpose.
pub fn command_for_message(need: &SagaNeed) -> Option<(SuggestedCommand, &'static str)> {
    need.message.as_ref().map(command_to_inspect)
}

/// The command that shows what to do about a message, and its purpose.
pub fn command_to_inspect(message: &SagaMessage) -> (SuggestedCommand, &'static str) {
    let id = message.id();
    match message.dead_letter_id {
        Some(_) => (
            command!("dlq show {id}"),
            "see what to do about the dead letter",
        ),
        None => (command!("stream blocked {id}"), "see why the message waits"),
    }
}

/// The ways to decide that a message's failure is final, if a refund waits only for that.
pub fn suggest_decisions(need: &SagaNeed) -> Vec<NextStep> {
    let Some(message) = &need.message else {
        return Vec::new();
    };

    let id = message.id();
    let give_up = NextStep::new(
        &command!("dlq give-up {id}"),
        "give it up if it must never run",
    );
    if message.is_presumed_rejected() {
        vec![
            give_up,
            NextStep::new(&command!("classify {id}"), "see the rule to add"),
        ]
    } else if message.state == SagaMessageState::GivenUpByService
        && need.status == SagaStatus::Running
    {
        vec![give_up]
    } else {
        Vec::new()
    }
}

/// A tick only looks at the saga as it is then, so its order doesn't matter.
pub fn suggest_tick_replay(need: &SagaNeed) -> Option<NextStep> {
    let replay = command!(
        "replay {} {ALLOW_UNKNOWN_ORDER} --follow",
        need.dead_tick()?
    );
    Some(NextStep::new(&replay, "replay the tick"))
}

/// Suggests the next step for a need. `policy` is the one by which `reconcile` would repair the
/// saga.
pub fn suggest_step(
    definition: &SagaDefinition,
    saga: &Saga,
    need: &SagaNeed,
    policy: Option<RepairPolicy>,
) -> Option<NextStep> {
    if let Some(replay) = suggest_tick_replay(need) {
        return Some(replay);
    }
    if let Some((command, purpose)) = command_for_message(need) {
        return Some(NextStep::new(&command, purpose));
    }
    if let Some(id) = need.operation_id {
        return Some(NextStep::new(
            &command!("operation show {id}"),
            "look at the repair",
        ));
    }
    if definition.probes.is_empty() {
        return None;
    }

    let id = quote(&saga.saga_id);
    let is_automatic =
        policy.is_some_and(|policy| policy != RepairPolicy::Human) && !need.is_left_to_person;
    let (command, purpose) = match need.status {
        _ if need.kind == NeedKind::Time => (command!("saga probe {id}"), ASK_PARTICIPANTS),
        SagaStatus::CompensationFailed if definition.compensate.is_some() => (
            command!("saga compensate {id} --again"),
            "retry it, if no refund is on its way",
        ),
        SagaStatus::Compensating => (command!("saga probe {id}"), ASK_PARTICIPANTS),
        _ if is_automatic => (
            command!("reconcile {} --id={id}", quote(&definition.name)),
            "see the proposed repair",
        ),
        _ => (command!("saga probe {id}"), ASK_PARTICIPANTS),
    };
    Some(NextStep::new(&command, purpose))
}

const ASK_PARTICIPANTS: &str = "ask which steps took effect";

//! Manual repairs: the part that `saga compensate` and `saga complete` share.

use clap::Args;
use serde_json::json;

use super::sources::{self, SagaFlags, SagaIds, SagaWithDefinition, Source};
use crate::changes::{self, OneStep};
use crate::commands::reconcile::refresh_findings;
use crate::domain::change::{Action, ItemResult, Outcome};
use crate::domain::conclusion::{Conclusion, Previewed};
use crate::domain::finding::Finding;
use crate::domain::saga::Definition;
use crate::domain::saga::call::Callee;
use crate::domain::saga::repair::{Key, ParticipantAnswer, RecordedRepair, Repair};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeFlags;
use crate::flags::recorded;
use crate::sagas::findings::failed_compensations;
use crate::sagas::probe::Questions;
use crate::sagas::repair::{self, By, PAST_DEADLINE, RepairOptions, Repaired, Task, hold};
use crate::session::context::Context;
use crate::store::operator::repairs::{self, Refusal};
use crate::store::operator::{approvals, findings};
use crate::store::{Request, Settled};

/// Probes per second.
const RATE: u32 = 10;
/// The invariant that a repair is recorded under when no other one fits.
const BY_HAND: &str = "by-hand";

#[derive(Args, Clone, Debug)]
pub struct ByHand {
    /// Saga id
    #[arg(value_name = "ID")]
    id: String,
    #[command(flatten)]
    sagas: SagaFlags,
    /// Invariant to record the repair under [default: from the saga's open repair or finding, or
    /// past-deadline]
    #[arg(long, value_name = "NAME")]
    invariant: Option<String>,
    /// Repeat a repair that was already attempted
    #[arg(long)]
    again: bool,
    #[command(flatten)]
    change: ChangeFlags,
}

impl ByHand {
    /// Repairs the saga, or previews the repair.
    ///
    /// Fails with conflict (6) if no saga has the id or `--expect` is not 1, and with usage (2) if
    /// several kinds have the id.
    pub async fn run(self, context: &mut Context<'_>, repair: Repair) -> Result<Conclusion> {
        let why = changes::reason(context, &self.change)?;
        let step = OneStep::new(context, repair.action(), &self.change)?;
        let SagaWithDefinition { definition, saga } = self.find(context).await?;
        let starts_program = definition
            .probes
            .iter()
            .any(|probe| matches!(probe.call.what, Callee::Command(_)));

        if starts_program && context.fleet_member().is_some() {
            context.console.note(
                "the saga was found, but the repair was not checked because --fleet doesn't run \
                 external probe commands",
            );
            return Ok(Previewed::ready(1).into());
        }

        let ids = [saga.saga_id.clone()];
        let environment = context.actor()?.environment;
        let (service, known, invariant, needs_approval) = context
            .store
            .read(async |tx| {
                tx.capabilities().require_repairs()?;
                let known = repairs::of_sagas(tx, &definition.name, Some(&ids)).await?;
                let service = tx.capabilities().service.clone();
                let found = findings::named(tx, std::slice::from_ref(&service), &[], &ids).await?;
                let open =
                    |one: &&Finding| one.is_open() && one.saga.as_ref() == Some(&definition.name);
                let invariants = found.iter().filter(open).map(|one| one.invariant.clone());
                let needs_approval =
                    approvals::needed(tx, repair.action(), environment.as_deref()).await?;

                Ok((
                    service,
                    known,
                    invariants.collect::<Vec<_>>(),
                    needs_approval,
                ))
            })
            .await?;

        let overdue = definition
            .judge(&saga, context.now())
            .is_some_and(|judgement| judgement.late());
        let invariant = self
            .invariant
            .clone()
            .unwrap_or_else(|| choose_invariant(&definition, &known, repair, &invariant, overdue));
        let by = By::Person { again: self.again };
        let task = Task {
            definition: &definition,
            saga: &saga,
            invariant: &invariant,
            repair,
            by,
        };

        let mut questions = Questions::at(RATE);
        let plan = plan(context, &task, &service, &known, &mut questions).await?;
        let is_ready = plan.result == ItemResult::Pending;
        let mut recorded = task.recorded(&task.key(service.clone()));
        recorded.revision = Some(saga.revision());

        let can_be_planned = if needs_approval && !is_ready {
            Err(Error::conflict(format!(
                "nothing was planned: {}",
                plan.message
            )))
        } else {
            Ok(())
        };

        let conclusion = step
            .service(&service)
            .items(vec![plan])
            .revision(saga.revision())
            .selection(recorded.selection())
            .parameters(json!(recorded))
            .needs_approver(needs_approval)
            .precondition(can_be_planned)
            .run(context, async |context, request| {
                if needs_approval {
                    return apply(context, request).await;
                }
                let repaired = repair::run(context, &task, &why, &mut questions).await?;
                finish(context, &definition, request.action, repaired).await
            })
            .await?;

        Ok(if self.change.dry_run && !is_ready {
            conclusion.with_status(ExitStatus::Conflict)
        } else {
            conclusion
        })
    }

    async fn find(&self, context: &mut Context<'_>) -> Result<SagaWithDefinition> {
        let definitions = self
            .sagas
            .definitions_in_fleet(context, Some(Source::Configured))
            .await?;
        let (mut found, _, status) =
            sources::find(context, &definitions, &SagaIds::from(self.id.as_str())).await?;
        match found.len() {
            1 => Ok(found.swap_remove(0)),
            // A query that failed may hide the saga.
            0 if status != ExitStatus::Ok => {
                Err(Error::conflict(repair::not_one(&self.id, &[]).to_string()))
            }
            _ => {
                let kinds: Vec<String> = found
                    .into_iter()
                    .map(|found| found.definition.name)
                    .collect();
                Err(repair::not_one(&self.id, &kinds))
            }
        }
    }
}

/// Carries out an approved repair.
///
/// Fails with conflict (6) if the saga or the participants' answers have changed; the approval then
/// stays valid. Fails with declined (5) if the approval has been used already.
pub async fn apply(context: &mut Context<'_>, request: &Request) -> Result<Conclusion> {
    let RepairOptions {
        saga: name,
        saga_id,
        invariant,
        repair,
        version,
        revision,
        again,
        ..
    } = recorded::options(&request.parameters)?;
    let name = name.as_str();
    let saga_id = saga_id.as_str();
    let invariant = invariant.as_str();
    let repair = Repair::named(&repair).ok_or_else(|| {
        Error::schema(format!(
            "this version of whizbang doesn't support the repair '{repair}'"
        ))
    })?;
    let definitions = SagaFlags::from(name)
        .definitions(context, Some(Source::Configured))
        .await?;
    let (mut found, ..) = sources::find(context, &definitions, &SagaIds::from(saga_id)).await?;
    let Some(SagaWithDefinition {
        definition,
        mut saga,
    }) = found.pop()
    else {
        return Err(repair::not_one(saga_id, &[]));
    };

    // The approval covers this version only, so the repair does not start if the saga has changed
    // since.
    saga.version = version;
    let by = By::Person { again };
    let task = Task {
        definition: &definition,
        saga: &saga,
        invariant,
        repair,
        by,
    };

    let planned = Request {
        named: vec![saga_id.to_owned()],
        ..request.clone()
    };
    let repaired = repair::run_planned(
        context,
        &task,
        &planned,
        revision.as_deref(),
        &mut Questions::at(RATE),
    )
    .await?;

    finish(context, &definition, request.action, repaired).await
}

/// Updates the saga's findings, and reports the outcome.
async fn finish(
    context: &mut Context<'_>,
    definition: &Definition,
    action: Action,
    repaired: Repaired,
) -> Result<Conclusion> {
    let service = context
        .store
        .read(async |tx| Ok(tx.capabilities().service.clone()))
        .await?;
    failed_compensations(context, definition, &service).await?;

    if repaired.outcome.result == ItemResult::Done {
        let saga_id = &repaired.outcome.named;
        let (found, _) = context
            .store
            .read(async |tx| findings::of_saga(tx, &definition.name, saga_id).await)
            .await?;
        if found.iter().any(Finding::is_open) {
            refresh_findings(context, definition, &service).await;
        }
    }

    let status = repair::status(&[repaired.outcome.result]);
    let settled = Settled {
        operation_id: repaired.operation_id,
        outcomes: vec![repaired.outcome],
    };
    Ok(OneStep::report(context, action, &settled)?.with_status(status))
}

/// Picks the invariant to record the repair under, so that one problem is not repaired twice under
/// two names.
///
/// An open repair of the same kind comes first, then an earlier one, then the saga's open finding
/// if it has exactly one.
fn choose_invariant(
    definition: &Definition,
    known: &[RecordedRepair],
    repair: Repair,
    findings: &[String],
    overdue: bool,
) -> String {
    let same = || known.iter().rev().filter(|known| known.repair == repair);
    let begun = same()
        .find(|known| known.state.is_open())
        .or_else(|| same().next());

    match (begun, findings) {
        (Some(begun), _) => begun.invariant.clone(),
        (None, [finding]) => finding.clone(),
        _ if overdue => definition.own_invariant(PAST_DEADLINE),
        _ => definition.own_invariant(BY_HAND),
    }
}

/// Predicts the outcome without changing anything.
async fn plan(
    context: &mut Context<'_>,
    task: &Task<'_>,
    service: &str,
    known: &[RecordedRepair],
    questions: &mut Questions,
) -> Result<Outcome> {
    let key: Key = task.key(service.to_owned());
    let replies = questions
        .ask_all(context, task.definition, &key.saga_id)
        .await?;
    let refusal = task
        .call()
        .err()
        .or_else(|| task.before(known, key.id()).err());
    let refusal = refusal.or_else(|| task.objection(&replies));
    let pending = match (task.repair, &refusal) {
        (Repair::Compensate, None) => {
            context
                .store
                .read(async |tx| hold::look(tx, task.definition, task.saga).await)
                .await?
        }
        _ => Ok(hold::Pending::default()),
    };
    let refusal = refusal.or_else(|| pending.as_ref().err().cloned());
    let count = pending.map_or(0, |pending| pending.count());
    let (result, code, message) = match refusal {
        Some(Refusal { code, why }) => (ItemResult::Skipped, Some(code.to_owned()), why),
        None => (ItemResult::Pending, None, effect(task, count, &replies)),
    };

    Ok(Outcome {
        code,
        ..Outcome::new(key.saga_id, result, message)
    })
}

fn effect(task: &Task<'_>, pending: usize, replies: &[ParticipantAnswer]) -> String {
    let answers: Vec<String> = replies
        .iter()
        .map(|reply| format!("{} {}", reply.probe, reply.answer))
        .collect();
    let held = match pending {
        0 => String::new(),
        1 => "; 1 of its messages will be held first".to_owned(),
        count => format!("; {count} of its messages will be held first"),
    };
    let repair = task.repair;
    let saga = &task.definition.name;
    let invariant = task.invariant;

    format!(
        "{repair} {saga} for {invariant}; currently {}{held}",
        answers.join(", ")
    )
}

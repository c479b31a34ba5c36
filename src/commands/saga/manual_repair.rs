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
use crate::store::{ReadTx, Request, Settled};

const PROBES_PER_SECOND: u32 = 10;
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

/// What the database knows about a saga before it is repaired.
struct RepairHistory {
    service: String,
    repairs: Vec<RecordedRepair>,
    /// The invariants of the saga's open findings.
    violated: Vec<String>,
    needs_approval: bool,
}

impl RepairHistory {
    async fn read(
        tx: &mut ReadTx<'_>,
        definition: &Definition,
        saga_id: &str,
        repair: Repair,
        environment: Option<&str>,
    ) -> Result<Self> {
        tx.capabilities().require_repairs()?;
        let service = tx.capabilities().service.clone();
        let ids = [saga_id.to_owned()];

        let repairs = repairs::of_sagas(tx, &definition.name, Some(&ids)).await?;
        let violated = findings::named(tx, std::slice::from_ref(&service), &[], &ids)
            .await?
            .into_iter()
            .filter(|finding| finding.is_open() && finding.saga.as_ref() == Some(&definition.name))
            .map(|finding| finding.invariant)
            .collect();
        let needs_approval = approvals::needed(tx, repair.action(), environment).await?;

        Ok(Self {
            service,
            repairs,
            violated,
            needs_approval,
        })
    }

    /// Picks the invariant to record the repair under, so that one problem is not repaired twice
    /// under two names.
    ///
    /// An open repair of the same kind comes first, then an earlier one, then the saga's open
    /// finding if it has exactly one.
    fn choose_invariant(&self, definition: &Definition, repair: Repair, overdue: bool) -> String {
        let same_kind = || {
            self.repairs
                .iter()
                .rev()
                .filter(|earlier| earlier.repair == repair)
        };
        let earlier = same_kind()
            .find(|earlier| earlier.state.is_open())
            .or_else(|| same_kind().next());

        match (earlier, self.violated.as_slice()) {
            (Some(earlier), _) => earlier.invariant.clone(),
            (None, [invariant]) => invariant.clone(),
            _ if overdue => definition.own_invariant(PAST_DEADLINE),
            _ => definition.own_invariant(BY_HAND),
        }
    }
}

impl ByHand {
    /// Repairs the saga, or previews the repair.
    ///
    /// Fails with conflict (6) if no saga has the id or `--expect` is not 1, and with usage (2) if
    /// several kinds have the id.
    pub async fn run(self, context: &mut Context<'_>, repair: Repair) -> Result<Conclusion> {
        let reason = changes::reason(context, &self.change)?;
        let step = OneStep::new(context, repair.action(), &self.change)?;
        let SagaWithDefinition { definition, saga } = self.find(context).await?;

        if runs_probe_commands(&definition) && context.fleet_member().is_some() {
            context.console.note(
                "the saga was found, but the repair was not checked because --fleet doesn't run \
                 external probe commands",
            );
            return Ok(Previewed::ready(1).into());
        }

        let environment = context.actor()?.environment;
        let read_history = async |tx: &mut ReadTx<'_>| {
            RepairHistory::read(
                tx,
                &definition,
                &saga.saga_id,
                repair,
                environment.as_deref(),
            )
            .await
        };
        let history = context.store.read(read_history).await?;
        let needs_approval = history.needs_approval;

        let overdue = definition
            .judge(&saga, context.now())
            .is_some_and(|judgement| judgement.late());
        let invariant = match &self.invariant {
            Some(invariant) => invariant.clone(),
            None => history.choose_invariant(&definition, repair, overdue),
        };
        let task = Task {
            definition: &definition,
            saga: &saga,
            invariant: &invariant,
            repair,
            by: By::Person { again: self.again },
        };

        let mut questions = Questions::at(PROBES_PER_SECOND);
        let plan = plan(context, &task, &history, &mut questions).await?;
        let is_ready = plan.result == ItemResult::Pending;
        let can_be_planned = if needs_approval && !is_ready {
            Err(Error::conflict(format!(
                "nothing was planned: {}",
                plan.message
            )))
        } else {
            Ok(())
        };

        let mut recorded = task.recorded(&task.key(history.service.clone()));
        recorded.revision = Some(saga.revision());
        let conclusion = step
            .service(&history.service)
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
                let repaired = repair::run(context, &task, &reason, &mut questions).await?;
                finish(context, &definition, request.action, repaired).await
            })
            .await?;

        if self.change.dry_run && !is_ready {
            return Ok(conclusion.with_status(ExitStatus::Conflict));
        }
        Ok(conclusion)
    }

    async fn find(&self, context: &mut Context<'_>) -> Result<SagaWithDefinition> {
        let definitions = self
            .sagas
            .definitions_in_fleet(context, Some(Source::Configured))
            .await?;
        let mut matches =
            sources::find(context, &definitions, &SagaIds::from(self.id.as_str())).await?;

        match matches.sagas.len() {
            1 => Ok(matches.sagas.swap_remove(0)),
            // A query that failed may hide the saga.
            0 if matches.status != ExitStatus::Ok => {
                Err(Error::conflict(repair::not_one(&self.id, &[]).to_string()))
            }
            _ => {
                let kinds: Vec<String> = matches
                    .sagas
                    .into_iter()
                    .map(|found| found.definition.name)
                    .collect();
                Err(repair::not_one(&self.id, &kinds))
            }
        }
    }
}

fn runs_probe_commands(definition: &Definition) -> bool {
    definition
        .probes
        .iter()
        .any(|probe| matches!(probe.call.what, Callee::Command(_)))
}

/// Carries out an approved repair.
///
/// Fails with conflict (6) if the saga or the participants' answers have changed; the approval then
/// stays valid. Fails with declined (5) if the approval has been used already.
pub async fn apply(context: &mut Context<'_>, request: &Request) -> Result<Conclusion> {
    let options: RepairOptions = recorded::options(&request.parameters)?;
    let saga_id = options.saga_id.as_str();
    let repair = Repair::named(&options.repair).ok_or_else(|| {
        Error::schema(format!(
            "this version of whizbang doesn't support the repair '{}'",
            options.repair
        ))
    })?;

    let definitions = SagaFlags::from(options.saga.as_str())
        .definitions(context, Some(Source::Configured))
        .await?;
    let mut matches = sources::find(context, &definitions, &SagaIds::from(saga_id)).await?;
    let Some(mut found) = matches.sagas.pop() else {
        return Err(repair::not_one(saga_id, &[]));
    };

    // The approval covers this version only, so the repair does not start if the saga has changed
    // since.
    found.saga.version = options.version;
    let task = Task {
        definition: &found.definition,
        saga: &found.saga,
        invariant: &options.invariant,
        repair,
        by: By::Person {
            again: options.again,
        },
    };

    let planned = Request {
        named: vec![saga_id.to_owned()],
        ..request.clone()
    };
    let revision = options.revision.as_deref();
    let mut questions = Questions::at(PROBES_PER_SECOND);
    let repaired = repair::run_planned(context, &task, &planned, revision, &mut questions).await?;

    finish(context, &found.definition, request.action, repaired).await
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
    let result = Settled {
        operation_id: repaired.operation_id,
        outcomes: vec![repaired.outcome],
    };
    Ok(OneStep::report(context, action, &result)?.with_status(status))
}

/// Predicts the outcome without changing anything.
async fn plan(
    context: &mut Context<'_>,
    task: &Task<'_>,
    history: &RepairHistory,
    questions: &mut Questions,
) -> Result<Outcome> {
    let key: Key = task.key(history.service.clone());
    let replies = questions
        .ask_all(context, task.definition, &key.saga_id)
        .await?;
    let mut refusal = task
        .call()
        .err()
        .or_else(|| task.before(&history.repairs, key.id()).err())
        .or_else(|| task.objection(&replies));

    let mut messages_to_hold = 0;
    if task.repair == Repair::Compensate && refusal.is_none() {
        let read = async |tx: &mut ReadTx<'_>| hold::look(tx, task.definition, task.saga).await;
        match context.store.read(read).await? {
            Ok(pending) => messages_to_hold = pending.count(),
            Err(cannot_hold) => refusal = Some(cannot_hold),
        }
    }

    Ok(match refusal {
        Some(Refusal { code, why }) => Outcome {
            code: Some(code.to_owned()),
            ..Outcome::new(key.saga_id, ItemResult::Skipped, why)
        },
        None => {
            let effect = describe_effect(task, messages_to_hold, &replies);
            Outcome::new(key.saga_id, ItemResult::Pending, effect)
        }
    })
}

fn describe_effect(
    task: &Task<'_>,
    messages_to_hold: usize,
    replies: &[ParticipantAnswer],
) -> String {
    let answers: Vec<String> = replies
        .iter()
        .map(|reply| format!("{} {}", reply.probe, reply.answer))
        .collect();
    let held = match messages_to_hold {
        0 => String::new(),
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

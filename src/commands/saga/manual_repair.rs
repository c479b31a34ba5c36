//! The implementation that `saga compensate` and `saga complete` share.

use clap::Args;
use serde_json::json;

use super::sources::{self, SagaFlags, SagaIds, SagaSource, SagaWithDefinition};
use crate::base::sentences::capitalize;
use crate::base::text::counted;
use crate::changes::{self, OneStepChange};
use crate::commands::reconcile::refresh_findings;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::conclusion::{Conclusion, PreviewCounts};
use crate::domain::finding::InvariantFinding;
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::call::SagaCallee;
use crate::domain::saga::repair::{ParticipantAnswer, RecordedRepair, RepairKey, SagaRepair};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::flags::recorded;
use crate::sagas::findings::record_failed_compensations;
use crate::sagas::probe::Prober;
use crate::sagas::repair::{
    self, PAST_DEADLINE, RepairInitiator, RepairOptions, RepairReport, RepairTask, hold,
};
use crate::session::context::Context;
use crate::store::operator::repairs::{self, RepairRefusal};
use crate::store::operator::{approvals, findings};
use crate::store::{OperationResult, OperationSpec, ReadTx};

const PROBES_PER_SECOND: u32 = 10;
/// The invariant that a repair is recorded under when no other one applies.
const MANUAL_INVARIANT: &str = "by-hand";

#[derive(Args, Clone, Debug)]
pub struct ManualRepairArgs {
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
    change: ChangeArgs,
}

/// The earlier repairs and open findings of a saga, and the approval that its repair needs.
struct RepairHistory {
    service: String,
    repairs: Vec<RecordedRepair>,
    /// The invariants of the saga's open findings.
    violated_invariants: Vec<String>,
    needs_approval: bool,
}

impl RepairHistory {
    async fn read(
        tx: &mut ReadTx<'_>,
        definition: &SagaDefinition,
        saga_id: &str,
        repair: SagaRepair,
        environment: Option<&str>,
    ) -> Result<Self> {
        tx.capabilities().require_repairs()?;
        let service = tx.capabilities().service.clone();
        let ids = [saga_id.to_owned()];

        let repairs = repairs::fetch_for_sagas(tx, &definition.name, Some(&ids)).await?;
        let violated_invariants = findings::look_up(tx, std::slice::from_ref(&service), &[], &ids)
            .await?
            .into_iter()
            .filter(|finding| finding.is_open() && finding.saga.as_ref() == Some(&definition.name))
            .map(|finding| finding.invariant)
            .collect();
        let needs_approval = approvals::is_required(tx, repair.action(), environment).await?;

        Ok(Self {
            service,
            repairs,
            violated_invariants,
            needs_approval,
        })
    }

    /// Picks the invariant to record the repair under, so that one problem is not repaired twice
    /// under two names.
    ///
    /// An open repair of the same kind comes first, then an earlier one, then the saga's open
    /// finding if it has exactly one.
    fn choose_invariant(
        &self,
        definition: &SagaDefinition,
        repair: SagaRepair,
        is_overdue: bool,
    ) -> String {
        let same_kind = || {
            self.repairs
                .iter()
                .rev()
                .filter(|earlier| earlier.repair == repair)
        };
        let earlier = same_kind()
            .find(|earlier| earlier.state.is_open())
            .or_else(|| same_kind().next());

        match (earlier, self.violated_invariants.as_slice()) {
            (Some(earlier), _) => earlier.invariant.clone(),
            (None, [invariant]) => invariant.clone(),
            _ if is_overdue => definition.built_in_invariant_name(PAST_DEADLINE),
            _ => definition.built_in_invariant_name(MANUAL_INVARIANT),
        }
    }
}

impl ManualRepairArgs {
    /// Repairs the saga, or previews the repair.
    ///
    /// Fails with [`ExitStatus::Conflict`] if no saga has the id or `--expect` is not 1, and with
    /// [`ExitStatus::Usage`] if sagas of several kinds have the id.
    pub async fn run(self, context: &mut Context<'_>, repair: SagaRepair) -> Result<Conclusion> {
        let reason = changes::resolve_reason(context, &self.change)?;
        let change = OneStepChange::new(context, repair.action(), &self.change)?;
        let SagaWithDefinition { definition, saga } = self.find(context).await?;

        if runs_probe_commands(&definition) && context.fleet_member().is_some() {
            context.console.note(
                "The saga was found, but the repair was not checked because --fleet doesn't run \
                 external probe commands.",
            );
            return Ok(PreviewCounts::ready(1).into());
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

        let is_overdue = definition
            .judge(&saga, context.now())
            .is_some_and(|judgement| judgement.is_late());
        let invariant = match &self.invariant {
            Some(invariant) => invariant.clone(),
            None => history.choose_invariant(&definition, repair, is_overdue),
        };
        let task = RepairTask {
            definition: &definition,
            saga: &saga,
            invariant: &invariant,
            repair,
            initiator: RepairInitiator::Person { again: self.again },
        };

        let mut prober = Prober::with_rate(PROBES_PER_SECOND);
        let predicted = predict_outcome(context, &task, &history, &mut prober).await?;
        let is_ready = predicted.result == ItemResult::Pending;
        let can_be_planned = if needs_approval && !is_ready {
            Err(Error::conflict(format!(
                "nothing was planned: {}",
                predicted.message
            )))
        } else {
            Ok(())
        };

        let mut recorded = task.to_options(&task.key(history.service.clone()));
        recorded.revision = Some(saga.revision());
        let conclusion = change
            .service(&history.service)
            .items(vec![predicted])
            .revision(saga.revision())
            .selection(recorded.selection())
            .parameters(json!(recorded))
            .needs_approver(needs_approval)
            .precondition(can_be_planned)
            .run(context, async |context, spec| {
                if needs_approval {
                    return apply(context, spec).await;
                }
                let report = repair::run(context, &task, &reason, &mut prober).await?;
                finish(context, &definition, spec.action, report).await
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
            .load_definitions_in_fleet(context, Some(SagaSource::Configured))
            .await?;
        let mut matches =
            sources::find(context, &definitions, &SagaIds::from(self.id.as_str())).await?;

        match matches.sagas.len() {
            1 => Ok(matches.sagas.swap_remove(0)),
            // A query that failed may hide the saga.
            0 if matches.status != ExitStatus::Ok => Err(Error::conflict(
                repair::no_unique_saga_error(&self.id, &[]).to_string(),
            )),
            _ => {
                let kinds: Vec<String> = matches
                    .sagas
                    .into_iter()
                    .map(|candidate| candidate.definition.name)
                    .collect();
                Err(repair::no_unique_saga_error(&self.id, &kinds))
            }
        }
    }
}

fn runs_probe_commands(definition: &SagaDefinition) -> bool {
    definition
        .probes
        .iter()
        .any(|probe| matches!(probe.call.callee, SagaCallee::Command(_)))
}

/// Carries out an approved repair.
///
/// Fails with [`ExitStatus::Conflict`] if the saga or the participants' answers have changed; the
/// approval then stays valid. Fails with [`ExitStatus::Declined`] if the approval was already used.
pub async fn apply(context: &mut Context<'_>, spec: &OperationSpec) -> Result<Conclusion> {
    let options: RepairOptions = recorded::parse_options(&spec.parameters)?;
    let saga_id = options.saga_id.as_str();
    let repair = SagaRepair::from_name(&options.repair).ok_or_else(|| {
        Error::schema(format!(
            "this version of whizbang doesn't support the repair '{}'",
            options.repair
        ))
    })?;

    let definitions = SagaFlags::from(options.saga.as_str())
        .load_definitions(context, Some(SagaSource::Configured))
        .await?;
    let mut matches = sources::find(context, &definitions, &SagaIds::from(saga_id)).await?;
    let Some(mut target) = matches.sagas.pop() else {
        return Err(repair::no_unique_saga_error(saga_id, &[]));
    };

    // The approval covers this version only, so the repair does not start if the saga has changed
    // since.
    target.saga.version = options.version;
    let task = RepairTask {
        definition: &target.definition,
        saga: &target.saga,
        invariant: &options.invariant,
        repair,
        initiator: RepairInitiator::Person {
            again: options.again,
        },
    };

    let planned_spec = OperationSpec {
        requested_ids: vec![saga_id.to_owned()],
        ..spec.clone()
    };
    let revision = options.revision.as_deref();
    let mut prober = Prober::with_rate(PROBES_PER_SECOND);
    let report = repair::run_planned(context, &task, &planned_spec, revision, &mut prober).await?;

    finish(context, &target.definition, spec.action, report).await
}

/// Updates the saga's findings, and reports the outcome.
async fn finish(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    action: ChangeAction,
    report: RepairReport,
) -> Result<Conclusion> {
    let service = context
        .store
        .read(async |tx| Ok(tx.capabilities().service.clone()))
        .await?;
    record_failed_compensations(context, definition, &service).await?;

    if report.outcome.result == ItemResult::Done {
        let saga_id = &report.outcome.requested_id;
        let (saga_findings, _) = context
            .store
            .read(async |tx| findings::fetch_for_saga(tx, &definition.name, saga_id).await)
            .await?;
        if saga_findings.iter().any(InvariantFinding::is_open) {
            refresh_findings(context, definition, &service).await;
        }
    }

    let status = repair::exit_status(&[report.outcome.result]);
    let result = OperationResult {
        operation_id: report.operation_id,
        outcomes: vec![report.outcome],
    };
    Ok(OneStepChange::report(context, action, &result)?.with_status(status))
}

/// Predicts the outcome without changing anything.
async fn predict_outcome(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    history: &RepairHistory,
    prober: &mut Prober,
) -> Result<ItemOutcome> {
    let key: RepairKey = task.key(history.service.clone());
    let answers = prober
        .probe_all(context, task.definition, &key.saga_id)
        .await?;
    let mut refusal = task
        .call()
        .err()
        .or_else(|| task.check_earlier_repairs(&history.repairs, key.id()).err())
        .or_else(|| task.check_answers(&answers));

    let mut messages_to_hold = 0;
    if task.repair == SagaRepair::Compensate && refusal.is_none() {
        let read =
            async |tx: &mut ReadTx<'_>| hold::find_pending(tx, task.definition, task.saga).await;
        match context.store.read(read).await? {
            Ok(pending) => messages_to_hold = pending.count(),
            Err(cannot_hold) => refusal = Some(cannot_hold),
        }
    }

    Ok(match refusal {
        Some(RepairRefusal { code, reason: why }) => ItemOutcome {
            code: Some(code.to_owned()),
            ..ItemOutcome::new(key.saga_id, ItemResult::Skipped, why)
        },
        None => {
            let effect = describe_effect(task, messages_to_hold, &answers);
            ItemOutcome::new(key.saga_id, ItemResult::Pending, effect)
        }
    })
}

/// Says what the repair will do. This is all that the operator sees before the prompt.
fn describe_effect(
    task: &RepairTask<'_>,
    messages_to_hold: usize,
    answers: &[ParticipantAnswer],
) -> String {
    let verb = capitalize(task.repair.name());
    let mut sentences = vec![
        format!("{verb} {}.", task.describe_saga()),
        task.repair.describe_effect(answers),
    ];
    if messages_to_hold > 0 {
        let messages = counted(
            messages_to_hold,
            "of its messages is",
            "of its messages are",
        );
        sentences.push(format!("{messages} put on hold first."));
    }
    sentences.push(format!(
        "The repair is recorded under {}, and can't be undone.",
        task.invariant
    ));
    sentences.join(" ")
}

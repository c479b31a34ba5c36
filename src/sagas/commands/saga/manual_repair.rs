//! The implementation that `saga compensate` and `saga complete` share.

use clap::Args;
use serde_json::json;

use super::repair_screen;
use super::sources::{self, SagaFlags, SagaIds, SagaSource, SagaWithDefinition};
use crate::changes::{OneStepChange, request};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::conclusion::{Conclusion, PreviewCounts};
use crate::domain::finding::InvariantFinding;
use crate::domain::objection::Warning;
use crate::domain::saga::repair::{RepairPreview, SagaRepair};
use crate::domain::saga::stuck::PAST_DEADLINE;
use crate::domain::saga::{Saga, SagaDefinition};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::ids::parse_id_argument;
use crate::flags::reason::ChangeArgs;
use crate::flags::recorded;
use crate::invocation::suggest::{command, quote};
use crate::output::format::{Layout, NextStep};
use crate::sagas::commands::reconcile::refresh_findings;
use crate::sagas::findings::record_failed_compensations;
use crate::sagas::probe::Prober;
use crate::sagas::repair::{
    self, RepairHistory, RepairInitiator, RepairOptions, RepairReport, RepairTask,
};
use crate::session::context::Context;
use crate::store::operator::findings;
use crate::store::{OperationResult, OperationSpec};

const PROBES_PER_SECOND: u32 = 10;
/// The invariant that a repair is recorded under when no other one applies.
const MANUAL_INVARIANT: &str = "by-hand";

#[derive(Args, Clone, Debug)]
pub struct ManualRepairArgs {
    /// Saga id
    #[arg(value_name = "ID", value_parser = parse_id_argument)]
    id: String,
    #[command(flatten)]
    sagas: SagaFlags,
    /// Invariant to record the repair under [default: from the saga's open repair or finding, or
    /// past-deadline]
    #[arg(long, value_name = "NAME")]
    invariant: Option<String>,
    /// Repeat a repair that was already attempted, or that the service may be making itself
    #[arg(long)]
    again: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

impl ManualRepairArgs {
    /// Repairs the saga, or previews the repair.
    ///
    /// Fails with [`ExitStatus::Conflict`] if no saga has the id or `--expect` is not 1, and with
    /// [`ExitStatus::Usage`] if sagas of several kinds have the id.
    pub async fn run(self, context: &mut Context<'_>, repair: SagaRepair) -> Result<Conclusion> {
        let change = OneStepChange::new(context, repair.action(), &self.change)?;
        let SagaWithDefinition { definition, saga } = self.find(context).await?;

        if definition.has_probe_commands() && context.fleet_member().is_some() {
            context.console.note(
                "The saga was found, but the repair was not checked because --fleet doesn't run \
                 external probe commands.",
            );
            return Ok(PreviewCounts::ready(1).into());
        }

        let mut history = RepairHistory::fetch(context, &definition, &saga.saga_id).await?;
        let invariant = match &self.invariant {
            Some(invariant) => invariant.clone(),
            None => choose_invariant(context, &definition, &saga, repair, &history).await?,
        };
        let mut task = RepairTask {
            definition: &definition,
            saga: &saga,
            invariant: &invariant,
            repair,
            initiator: RepairInitiator::Person { again: self.again },
        };
        history.ignore_outdated_requests(context, &task).await?;

        let mut prober = Prober::with_rate(PROBES_PER_SECOND);
        let preview = match self.preview_on_runner(context, &saga).await? {
            Some(preview) => preview,
            None => {
                task = repair::confirm_instead_of_repeating(context, task, &history, &mut prober)
                    .await?;
                repair::preview(context, &task, &history, &mut prober).await?
            }
        };

        context.update_layout();
        let conclusion = describe_change(change, &task, &preview, context.console.layout())
            .run(context, async |context, spec| {
                let mut spec = spec.clone();
                if let Some(operation) =
                    history.operation_to_continue(&task, preview.facts.as_ref())
                {
                    request::follow_operation(context, operation.id).await?;
                    spec.operation_id = operation.id;
                }

                let report = repair::run(context, &task, &spec, &mut prober).await?;
                finish(context, &definition, spec.action, report).await
            })
            .await?;

        if !self.change.dry_run {
            return Ok(conclusion);
        }
        let status = match preview.refusal_code {
            Some(_) => ExitStatus::Conflict,
            None => conclusion.status,
        };
        Ok(Conclusion {
            repair: Some(Box::new(preview)),
            ..conclusion.with_status(status)
        })
    }

    /// Gets a requester's preview from the runner, which has the keys for the probes.
    async fn preview_on_runner(
        &self,
        context: &mut Context<'_>,
        saga: &Saga,
    ) -> Result<Option<RepairPreview>> {
        if !context.is_requester() {
            Ok(None)
        } else if self.change.yes && !self.change.dry_run {
            // Nobody would see the preview, and the runner probes before the repair anyway.
            let service = context
                .store
                .read(async |tx| Ok(tx.capabilities().service.clone()))
                .await?;
            Ok(Some(RepairPreview {
                service,
                ..RepairPreview::default()
            }))
        } else {
            request::preview_repair(context, &saga.saga_id).await
        }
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

/// Picks the invariant to record the repair under, so that one problem is not repaired twice under
/// two names.
///
/// An open repair of the same kind comes first, then an earlier one, then the saga's open finding
/// if it has exactly one.
async fn choose_invariant(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    saga: &Saga,
    repair: SagaRepair,
    history: &RepairHistory,
) -> Result<String> {
    let same_kind = || {
        let latest_first = history.repairs.iter().rev();
        latest_first.filter(|earlier| earlier.repair == repair)
    };
    let open = same_kind().find(|earlier| earlier.state.is_open());
    if let Some(earlier) = open.or_else(|| same_kind().next()) {
        return Ok(earlier.invariant.clone());
    }

    let services = [history.service.clone()];
    let ids = [saga.saga_id.clone()];
    let mut saga_findings = context
        .store
        .read(async |tx| findings::look_up(tx, &services, &[], &ids).await)
        .await?;
    saga_findings
        .retain(|finding| finding.is_open() && finding.saga.as_ref() == Some(&definition.name));

    let is_overdue = definition
        .judge(saga, context.now())
        .is_some_and(|judgement| judgement.is_late());
    Ok(match saga_findings.as_slice() {
        [finding] => finding.invariant.clone(),
        _ if is_overdue => definition.built_in_invariant_name(PAST_DEADLINE),
        _ => definition.built_in_invariant_name(MANUAL_INVARIANT),
    })
}

/// Tells the change what to show, record and ask for.
fn describe_change(
    mut change: OneStepChange,
    task: &RepairTask<'_>,
    preview: &RepairPreview,
    layout: &Layout,
) -> OneStepChange {
    let result = match preview.refusal_code {
        Some(_) => ItemResult::Skipped,
        None => ItemResult::Pending,
    };
    let warnings = preview.facts.iter().flat_map(|facts| &facts.warnings);
    let predicted = ItemOutcome {
        code: preview.refusal_code.clone(),
        warnings: warnings.cloned().map(Warning::general).collect(),
        ..ItemOutcome::new(&task.saga.saga_id, result, &preview.description)
    };

    let precondition = if preview.needs_approval && result == ItemResult::Skipped {
        let message = format!("nothing was planned: {}", preview.description);
        Err(Error::conflict(message))
    } else {
        Ok(())
    };

    let options = task.to_options(preview);
    let mut shown = options.clone();
    if let Some(facts) = &mut shown.facts {
        // The probes have only just been asked.
        facts.probed_at = None;
        if let Some(screen) = repair_screen::draw_plan(&shown, layout) {
            change = change.screen(screen);
        }
    }

    change
        .service(&preview.service)
        .items(vec![predicted])
        .decided_on(preview.fingerprint(), preview.facts.clone())
        .selection(options.selection())
        .parameters(json!(options))
        .needs_approver(preview.needs_approval)
        .precondition(precondition)
}

/// Reads the saga of a stored plan as it is now, if this role and its configuration can.
pub async fn find_planned_saga(
    context: &mut Context<'_>,
    options: &RepairOptions,
) -> Option<SagaWithDefinition> {
    let flags = SagaFlags::from(options.saga.as_str());
    let definitions = flags.load_definitions(context, Some(SagaSource::Configured));
    let definitions = definitions.await.ok()?;

    let ids = SagaIds::from(options.saga_id.as_str());
    let mut matches = sources::find(context, &definitions, &ids).await.ok()?;
    matches.sagas.pop()
}

/// Continues the stored operation of a repair.
///
/// Fails with [`ExitStatus::Conflict`] if the saga or the participants' answers have changed since
/// an approval, which then stays valid.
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
    let (definition, mut saga) = match (matches.sagas.pop(), definitions.first()) {
        (Some(found), _) => (found.definition, found.saga),
        // The service may delete a saga once it has ended, and the repair still needs its result.
        (None, Some(definition)) if matches.status == ExitStatus::Ok => {
            (definition.clone(), Saga::from_id(saga_id))
        }
        (None, _) => return Err(repair::no_unique_saga_error(saga_id, &[])),
    };

    let initiator = match options.job_policy() {
        Some(policy) => RepairInitiator::Job {
            policy,
            overdue: definition.overdue_since(&saga, context.now()).is_some(),
            // Whoever confirmed the plan hasn't seen what has happened since.
            is_attended: false,
        },
        None => RepairInitiator::Person {
            again: options.again,
        },
    };

    // The plan covers this version only, so the repair does not start if the saga has changed.
    saga.version = options.version;
    let task = RepairTask {
        definition: &definition,
        saga: &saga,
        invariant: &options.invariant,
        repair,
        initiator,
    };

    let mut prober = Prober::with_rate(PROBES_PER_SECOND);
    let report = repair::run(context, &task, spec, &mut prober).await?;
    finish(context, &definition, repair.action(), report).await
}

/// Updates the saga's findings, and reports the outcome.
async fn finish(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    action: ChangeAction,
    report: RepairReport,
) -> Result<Conclusion> {
    let id = report.operation_id;
    if report.is_open && report.outcome.result == ItemResult::Skipped {
        let message = format!("nothing was changed: {}", report.outcome.message());
        let mut error = Error::conflict(message).hint(format!(
            "the operation stays open, so you can try again later. To cancel it, run {}",
            command!("operation cancel {id}")
        ));
        if matches!(report.outcome.code.as_deref(), Some("moved" | "rejected")) {
            let saga_id = quote(&report.outcome.requested_id);
            let preview = match action {
                ChangeAction::Complete => command!("saga complete {saga_id} --dry-run"),
                _ => command!("saga compensate {saga_id} --dry-run"),
            };
            error = error.hint(format!("to plan the repair again, start with {preview}"));
        }
        return Err(error);
    }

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
            refresh_findings(context, definition, &service, std::slice::from_ref(saga_id)).await;
        }
    }

    if report.is_open {
        let resume = command!("operation resume {id}");
        let step = NextStep::new(&resume, "ask the participants again");
        context.console.suggest_in_any_format(step);
    }

    let result = OperationResult {
        operation_id: id,
        outcomes: vec![report.outcome],
    };
    let status = repair::exit_status(result.tally());
    Ok(OneStepChange::report(context, action, &result)?.with_status(status))
}

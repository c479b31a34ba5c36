//! `whizbang reconcile`: finds the sagas of one kind that left work undone, probes their
//! participants, and proposes or makes the repairs.

mod cases;
mod last_probes;
mod ledger;
mod news;
mod preview;
mod quiet;
mod repairs;
pub mod report;
mod screen;
mod search;

use clap::Args;

use self::cases::{Reconciliation, SagaCase};
use self::ledger::LedgerFlags;
use self::report::ReconcileRun;
use crate::base::sentences::{as_clause, as_sentence};
use crate::base::text::{counted, escape_terminal};
use crate::changes::engine::bulk::pace::parse_percent;
use crate::changes::{self, check_expected, request, warn_about_unused_flags};
use crate::domain::change::ItemTally;
use crate::domain::runbook::StepNews;
use crate::domain::saga::SagaDefinition;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::reason::ChangeArgs;
use crate::invocation::suggest::command;
use crate::invocation::suggest::quote;
use crate::jobs::report_news;
use crate::sagas::aftermath;
use crate::sagas::commands::saga::sources::{SagaFlags, SagaSource};
use crate::sagas::findings::FindingScope;
use crate::sagas::probe::Prober;
use crate::sagas::{findings, repair};
use crate::session::context::Context;
use crate::session::single_run::SingleRunArgs;
use crate::store::postgres::named_lock::NamedLock;
use crate::store::service::configured::explain_query_failure;
use crate::store::{CommitMode, ReadTx};

const DEFAULT_MAX_UNKNOWN_PERCENT: u32 = 10;
const MAX_SKIPPED_SAGAS: u64 = 5;
const DEFAULT_LIMIT: u32 = 500;

#[derive(Args, Clone, Debug)]
#[command(
    mut_arg("dry_run", |arg| arg.help("Only propose repairs, even with --apply, and record no \
                                       findings")),
    mut_arg("expect", |arg| {
        arg.help("Repair nothing unless exactly this many repairs are proposed")
    })
)]
pub struct ReconcileArgs {
    /// Kind of saga, as named by a `[saga.NAME]` section in the configuration
    #[arg(value_name = "NAME")]
    name: String,
    /// Apply the repairs instead of only proposing them
    #[arg(long)]
    apply: bool,
    /// Only this saga; may be repeated
    #[arg(long = "id", value_name = "ID", allow_hyphen_values = true)]
    ids: Vec<String>,
    /// Maximum number of repairs
    #[arg(long, value_name = "N", default_value_t = 10)]
    max_repairs: u64,
    /// Repair nothing if more than this percentage of probes get no answer, which suggests a
    /// participant is down [default: 10%, but up to 5 newly failing sagas are only skipped if
    /// others get answers]
    #[arg(long, value_name = "P%", value_parser = parse_percent)]
    max_unknown: Option<u32>,
    /// Run at most N probes per second
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = at_least(1_u32))]
    rate: u32,
    /// Maximum number of sagas to examine; if there are more, they take turns from run to run
    #[arg(long, value_name = "N", default_value_t = DEFAULT_LIMIT, value_parser = at_least(1_u32))]
    limit: u32,
    #[command(flatten)]
    ledger: LedgerFlags,
    #[command(flatten)]
    alone: SingleRunArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Clone, Copy, Debug)]
struct ReconcileLimits {
    /// The maximum number of new repairs.
    max_repairs: u64,
    /// The percentage of probes that may go unanswered, if the operator has set one.
    max_unanswered_percent: Option<u32>,
    /// The maximum number of sagas to examine.
    max_cases: usize,
    /// Whether a person is there to decide, so that the quiet period need not be over.
    is_attended: bool,
}

impl ReconcileLimits {
    /// Whether too many probes are unanswered to repair anything, even if the `remaining` ones all
    /// get answers.
    fn too_many_unanswered(self, prober: Prober, remaining: u64) -> bool {
        // A few sagas whose probes always fail must not stop the repair of all others.
        let may_be_outage = match prober.silent_saga_count {
            _ if self.max_unanswered_percent.is_some() => true,
            0 | 1 => false,
            2..=MAX_SKIPPED_SAGAS => remaining == 0 && !prober.has_full_answers,
            _ => true,
        };
        let allowed = u64::from(self.allowed_percent()) * (prober.probe_count + remaining);
        may_be_outage && prober.unknown_count * 100 > allowed
    }

    fn allowed_percent(self) -> u32 {
        self.max_unanswered_percent
            .unwrap_or(DEFAULT_MAX_UNKNOWN_PERCENT)
    }
}

/// What a run does with the repairs that it proposes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RepairIntent {
    /// Only report the repairs.
    Propose,
    Apply,
    /// Skip the repairs, because too many probes got no answer.
    Refuse,
}

impl ReconcileArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let definition = SagaFlags::from(self.name.as_str())
            .load_definitions(context, Some(SagaSource::Configured))
            .await?
            .swap_remove(0);
        let apply = self.apply && !self.change.dry_run;
        if apply {
            // Fail early without a reason. On a terminal, it is asked for after the preview.
            changes::reason_before_preview(context, &self.change)?;
        } else if context.is_requester()
            && definition.has_probe_commands()
            && let Some(conclusion) = request::run_probes(context, vec![self.name.clone()]).await?
        {
            return Ok(conclusion.status);
        }
        self.validate_flags(context)?;
        let ledger = self.ledger.read(context)?;

        let service = context
            .store
            .read(async |tx| require_service(tx, apply))
            .await?;
        let lock_name = format!("reconcile {service} {}", definition.name);
        let Some(mut lock) = self.alone.lock(context, &[lock_name]).await? else {
            return Ok(ExitStatus::Ok);
        };

        let run = ReconcileRun {
            definition: &definition,
            scope_flags: ledger.is_none().then(|| self.scope_flags()).flatten(),
        };
        let limits = self.limits(context);
        let scope = self.finding_scope(&service);
        let aftermath = aftermath::check(context, &definition, scope, self.rate).await?;
        let mut result = search::find(context, &definition, scope, ledger, aftermath).await?;
        result.recall_probes(context, &definition).await?;
        let unmatched = result.narrow(&definition, &self.ids, limits.max_cases);
        warn_about_unmatched(context, unmatched);
        if apply && let Some((invariant, error)) = result.unchecked_invariants.pop() {
            return Err(unchecked_invariant_error(&invariant, error));
        }

        let mut prober = Prober::with_rate(self.rate);
        result
            .probe(context, &definition, &mut prober, limits)
            .await?;
        result
            .require_quiet(context, &definition, scope, limits.is_attended)
            .await?;
        let is_outage = limits.too_many_unanswered(prober, 0);
        result
            .record_probes(
                context,
                &definition,
                scope,
                prober.has_full_answers && !is_outage,
            )
            .await?;
        if is_outage {
            report::print(context, &run, &result, prober, RepairIntent::Refuse)?;
            return Ok(report_outage(context, &result, prober, limits));
        }

        check_expected(result.proposed_count(), self.change.expect)?;
        if !apply {
            repairs::note_approval(context, &definition, &result, limits).await;
            return report::print(context, &run, &result, prober, RepairIntent::Propose);
        }

        let repair = self.repair(
            context,
            &definition,
            &service,
            &mut result,
            &mut prober,
            &mut lock,
        );
        let outcome = repair
            .await
            .and_then(|()| report::print(context, &run, &result, prober, RepairIntent::Apply));
        // The team must learn of the refunds, even if the run then failed.
        report_news(context, &news::describe(&definition, &result));
        let status = outcome?;
        fail_if_stopped(context)?;
        require_service_was_up(&result, limits).map(|()| status)
    }

    async fn repair(
        &self,
        context: &mut Context<'_>,
        definition: &SagaDefinition,
        service: &str,
        result: &mut Reconciliation,
        prober: &mut Prober,
        lock: &mut NamedLock,
    ) -> Result<()> {
        // An invalid actor must fail the run, and not each of its repairs.
        context.actor()?;
        let limits = self.limits(context);
        result.put_paid_first();
        if limits.max_repairs > 0 {
            result.ask_about_early(context, definition)?;
        }
        let preview = repairs::preview(context, definition, result, limits).await?;
        if !preview.due.is_empty() {
            let reason = preview.confirm(context, service, &self.change)?;
            repairs::apply(context, definition, result, &reason, prober, limits, lock)
                .await
                .map_err(|error| with_progress_hints(error, definition, result))?;
        }

        findings::record_failed_compensations(context, definition, service).await?;
        let repaired_ids = result.list_repaired();
        if !repaired_ids.is_empty() {
            refresh_findings(context, definition, service, &repaired_ids).await;
        }
        Ok(())
    }

    /// Rejects unknown columns and warns about unused flags, before any work is done.
    fn validate_flags(&self, context: &mut Context<'_>) -> Result<()> {
        context.console.layout().select_columns(&report::KIND)?;

        let unused_flag = self.change.break_glass.then_some("--break-glass");
        warn_about_unused_flags(context.console, unused_flag, "on this command");
        Ok(())
    }

    fn finding_scope<'s>(&self, service: &'s str) -> FindingScope<'s> {
        let mode = if self.change.dry_run {
            CommitMode::DryRun
        } else {
            CommitMode::Apply
        };
        FindingScope { service, mode }
    }

    /// The flags with which another run finds the same cases, if no others than `--id` are needed.
    fn scope_flags(&self) -> Option<String> {
        let has_default_limits = self.limit == DEFAULT_LIMIT && self.max_unknown.is_none();
        let flags = self.ids.iter().map(|id| format!(" --id={}", quote(id)));
        has_default_limits.then(|| flags.collect())
    }

    fn limits(&self, context: &Context<'_>) -> ReconcileLimits {
        // A screen of proposals shows what the prompt of `--apply` would offer.
        let is_for_prompt = self.apply || context.console.layout().shows_screen();
        ReconcileLimits {
            is_attended: context.console.is_interactive() && !self.change.yes && is_for_prompt,
            max_repairs: self.max_repairs,
            max_unanswered_percent: self.max_unknown,
            max_cases: usize::try_from(self.limit).unwrap_or(usize::MAX),
        }
    }
}

/// A job that had to wait for the service must not count as having worked.
fn require_service_was_up(result: &Reconciliation, limits: ReconcileLimits) -> Result<()> {
    if !result.awaits_service || limits.max_repairs == 0 {
        return Ok(());
    }
    let compensate = command!("saga compensate ID");
    let error = Error::conflict("repairs were left for later, because no instance may claim work");
    Err(error.hint(format!(
        "start the service, or decide about one saga with {compensate}"
    )))
}

/// An error speaks only of the repair that it has ended, and not of those before and after it.
fn with_progress_hints(
    mut error: Error,
    definition: &SagaDefinition,
    result: &Reconciliation,
) -> Error {
    if let Some(payments) = news::describe_payments(&definition.name, &result.cases) {
        error = error.hint(format!("this run has {}", as_clause(&payments)));
    }
    error.hint("run `reconcile` again for the remaining sagas; it repeats no repair")
}

fn report_outage(
    context: &mut Context<'_>,
    result: &Reconciliation,
    prober: Prober,
    limits: ReconcileLimits,
) -> ExitStatus {
    let outage = describe_outage(result, prober, limits);
    context.console.warn(&outage);
    report_news(context, &StepNews::from_iter([as_sentence(&outage)]));
    ExitStatus::Failed
}

fn describe_outage(result: &Reconciliation, prober: Prober, limits: ReconcileLimits) -> String {
    let silent = result.cases.iter().find_map(SagaCase::silent_probe);
    let mut warning = format!(
        "repairs were skipped because the participant behind the probe {} seems to be down: \
         {} of {} probes got no answer, and --max-unknown allows {}%",
        silent.unwrap_or_default(),
        prober.unknown_count,
        prober.probe_count,
        limits.allowed_percent()
    );

    let unprobed_count = result.unprobed_count();
    if unprobed_count > 0 {
        let sagas = counted(unprobed_count, "remaining saga was", "remaining sagas were");
        warning.push_str(&format!("; {sagas} not probed"));
    }
    warning
}

/// Returns the service's name. Fails unless the operator schema can record findings and, if `apply`
/// is set, repairs.
fn require_service(tx: &ReadTx<'_>, apply: bool) -> Result<String> {
    let capabilities = tx.capabilities();
    if apply {
        capabilities.require_current_audit_log()?;
    }
    capabilities.require_audit_log()?;
    Ok(capabilities.service.clone())
}

/// Fails with the exit status of a stop that was postponed for a repair.
fn fail_if_stopped(context: &Context<'_>) -> Result<()> {
    match context.store.progress().postponed_stop() {
        Some(status) => Err(
            Error::new(status, "stopped after the repair that was in progress")
                .hint("the next run makes any others"),
        ),
        None => Ok(()),
    }
}

fn warn_about_unmatched(context: &mut Context<'_>, ids: impl IntoIterator<Item: AsRef<str>>) {
    for id in ids {
        let id = escape_terminal(id.as_ref());
        context.console.warn(&format!(
            "saga {id} is on time or still advancing and violates no invariant, or doesn't exist"
        ));
    }
}

fn unchecked_invariant_error(invariant: &str, error: Error) -> Error {
    let unknown = format!("which sagas violate {invariant}, which affects how they are repaired");
    explain_query_failure(error, &unknown, &format!("the invariant {invariant}"))
}

/// Checks some sagas again after their repairs, which closes the findings that no longer apply.
///
/// A failure is only a warning, because the repair has been made.
pub(super) async fn refresh_findings(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    service: &str,
    saga_ids: &[String],
) {
    let scope = FindingScope::recording(service);
    if let Err(error) = search::recheck(context, definition, scope, saga_ids).await {
        let cause = error.message_with_causes();
        context.console.warn(&format!(
            "findings for repaired sagas stay open until the next check: {cause}"
        ));
    }
}

/// Computes the exit status for these repair results. Skipping every repair counts as a partial
/// success rather than as a conflict.
fn exit_status(tally: ItemTally) -> ExitStatus {
    match repair::exit_status(tally) {
        ExitStatus::Conflict => ExitStatus::Partial,
        status => status,
    }
}

//! `whizbang reconcile`: finds what sagas of one kind left undone, asks the participants, and
//! proposes or makes the repairs.

mod cases;
mod ledger;
mod repairs;
pub mod report;

use clap::Args;

use self::cases::Reconciliation;
use self::ledger::LedgerFlags;
use crate::base::text::counted;
use crate::changes::engine::bulk::pace::parse_percent;
use crate::changes::{self, OneStepChange, PromptPolicy, check_expected, warn_of_unused};
use crate::commands::saga::sources::{SagaFlags, SagaSource};
use crate::domain::change::{ChangeAction, ItemResult};
use crate::domain::saga::SagaDefinition;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::reason::ChangeArgs;
use crate::sagas::probe::Prober;
use crate::sagas::{findings, repair};
use crate::session::context::Context;
use crate::session::single_run::SingleRunArgs;
use crate::store::ReadTx;
use crate::store::service::configured::query_failure;

const DEFAULT_MAX_UNKNOWN: &str = "10%";
const DEFAULT_LIMIT: u32 = 500;

#[derive(Args, Clone, Debug)]
#[command(
    mut_arg("yes", |arg| {
        arg.help("Skip the confirmation prompt (--apply only prompts on a terminal)")
    }),
    mut_arg("dry_run", |arg| arg.help("Only propose repairs, even with --apply")),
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
    /// Maximum number of repairs
    #[arg(long, value_name = "N", default_value_t = 10)]
    max_repairs: u64,
    /// Repair nothing if more than this percentage of probes get no answer, which suggests a
    /// participant is down
    #[arg(
        long,
        value_name = "P%",
        value_parser = parse_percent,
        default_value = DEFAULT_MAX_UNKNOWN
    )]
    max_unknown: u32,
    /// Run at most N probes per second
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = at_least(1_u32))]
    rate: u32,
    /// Maximum number of sagas to examine; invariant violations come first, then the most overdue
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
    repairs: u64,
    /// The percentage of probes that may go unanswered.
    unknown: u32,
    /// The maximum number of sagas to examine.
    cases: usize,
}

impl ReconcileLimits {
    /// Whether too many probes are unanswered to repair anything, even if the `remaining` ones all
    /// get answers.
    fn too_many_unanswered(self, questions: Prober, remaining: u64) -> bool {
        questions.unknown * 100 > u64::from(self.unknown) * (questions.probes_run + remaining)
    }
}

/// What a run does about the repairs that it proposes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RepairIntent {
    /// Leave them to another run.
    Propose,
    Apply,
    /// Refuse them, because the participants do not answer.
    Refuse,
}

impl ReconcileArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let definition = SagaFlags::from(self.name.as_str())
            .definitions(context, Some(SagaSource::Configured))
            .await?
            .swap_remove(0);
        let apply = self.apply && !self.change.dry_run;
        let reason = if apply {
            Some(changes::reason(context, &self.change)?)
        } else {
            None
        };
        context.console.layout().select_columns(&report::KIND)?;
        warn_of_unused(
            context.console,
            self.change.break_glass.then_some("--break-glass"),
            "on this command",
        );
        let ledger = self.ledger.read(context)?;

        let service = context
            .store
            .read(async |tx| checked_service(tx, apply))
            .await?;
        let lock_name = format!("reconcile {service} {}", definition.name);
        let Some(mut lock) = self.alone.lock(context, &[lock_name]).await? else {
            return Ok(ExitStatus::Ok);
        };

        let limits = self.limits();
        let mut found = cases::find(context, &definition, &service, ledger, limits.cases).await?;
        if apply && let Some((invariant, error)) = found.unchecked.pop() {
            return Err(unchecked_invariant(&invariant, error));
        }

        let mut questions = Prober::with_rate(self.rate);
        found
            .probe(context, &definition, &mut questions, limits)
            .await?;
        if limits.too_many_unanswered(questions, 0) {
            report::report(
                context,
                &definition,
                &found,
                questions,
                RepairIntent::Refuse,
            )?;
            context
                .console
                .warn(&self.participant_down_warning(&found, questions));
            return Ok(ExitStatus::Failed);
        }

        let proposed = found.cases.iter().filter(|case| case.is_repair()).count() as u64;
        check_expected(proposed, self.change.expect)?;
        let Some(reason) = reason else {
            return report::report(
                context,
                &definition,
                &found,
                questions,
                RepairIntent::Propose,
            );
        };

        OneStepChange::with_reason(context, ChangeAction::Reconcile, &reason, self.change.yes)?
            .service(&service)
            .items(repairs::preview(&definition, &found, limits))
            .prompt(PromptPolicy::OnTerminal)
            .approve(context)
            .await?;
        repairs::make(
            context,
            &definition,
            &mut found,
            &reason,
            &mut questions,
            limits,
            &mut lock,
        )
        .await?;

        findings::record_failed_compensations(context, &definition, &service).await?;
        if found.any_repaired() {
            refresh_findings(context, &definition, &service).await;
        }
        report::report(context, &definition, &found, questions, RepairIntent::Apply)
    }

    fn limits(&self) -> ReconcileLimits {
        ReconcileLimits {
            repairs: self.max_repairs,
            unknown: self.max_unknown,
            cases: usize::try_from(self.limit).unwrap_or(usize::MAX),
        }
    }

    fn participant_down_warning(&self, found: &Reconciliation, questions: Prober) -> String {
        let Prober {
            probes_run: asked,
            unknown,
            ..
        } = questions;
        let mut warning = format!(
            "repairs were skipped because a participant seems to be down: \
         {unknown} of {asked} probes got no answer, and --max-unknown allows {}%",
            self.max_unknown
        );

        let unprobed = found.unprobed();
        if unprobed > 0 {
            let sagas = counted(unprobed, "remaining saga was", "remaining sagas were");
            warning.push_str(&format!("; {sagas} not probed"));
        }
        warning
    }
}

/// Returns the service's name, if our schema can record its findings and, to `apply`, its repairs.
fn checked_service(tx: &ReadTx<'_>, apply: bool) -> Result<String> {
    let capabilities = tx.capabilities();
    if apply {
        capabilities.require_repairs()?;
    }
    capabilities.require_findings()?;
    Ok(capabilities.service.clone())
}

fn unchecked_invariant(invariant: &str, error: Error) -> Error {
    let unknown = format!("which sagas violate {invariant}, which affects how they are repaired");
    query_failure(error, &unknown, &format!("the invariant {invariant}"))
}

/// Checks a kind of saga again after a repair, which closes the findings that no longer apply.
///
/// A failure is only a warning, because the repair has been made.
pub(super) async fn refresh_findings(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    service: &str,
) {
    if let Err(error) = cases::find(context, definition, service, None, 0).await {
        let cause = error.with_causes();
        context.console.warn(&format!(
            "findings for repaired sagas stay open until the next check: {cause}"
        ));
    }
}

/// The exit code for these repair results. If all were skipped, that counts as partial (3) rather
/// than as a conflict.
fn status(results: &[ItemResult]) -> ExitStatus {
    match repair::status(results) {
        ExitStatus::Conflict => ExitStatus::Partial,
        status => status,
    }
}

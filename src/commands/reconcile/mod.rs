//! `whizbang reconcile`: finds what sagas of one kind left undone, asks the participants, and
//! proposes or makes the repairs.

mod cases;
mod ledger;
mod repairs;
pub mod report;

use clap::Args;

use self::ledger::LedgerFlags;
use crate::base::text::counted;
use crate::changes::engine::bulk::pace::parse_percent;
use crate::changes::{self, OneStep, Prompt, check_expected, warn_of_unused};
use crate::commands::saga::sources::{SagaFlags, Source};
use crate::domain::change::{Action, ItemResult};
use crate::domain::saga::Definition;
use crate::error::{ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::reason::ChangeFlags;
use crate::sagas::probe::Questions;
use crate::sagas::{findings, repair};
use crate::session::context::Context;
use crate::session::single_run::AloneFlags;
use crate::store::service::configured::unanswered;

const MAX_UNKNOWN: &str = "10%";
const LIMIT: u32 = 500;

#[derive(Args, Clone, Debug)]
#[command(mut_arg("yes", |arg| arg.help("Skip the confirmation prompt (--apply only prompts on a terminal)")),
          mut_arg("dry_run", |arg| arg.help("Only propose repairs, even with --apply")),
          mut_arg("expect", |arg| arg.help("Repair nothing unless exactly this many repairs are proposed")))]
pub struct Reconcile {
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
    #[arg(long, value_name = "P%", value_parser = parse_percent, default_value = MAX_UNKNOWN)]
    max_unknown: u32,
    /// Run at most N probes per second
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = at_least(1_u32))]
    rate: u32,
    /// Maximum number of sagas to examine; invariant violations come first, then the most overdue
    #[arg(long, value_name = "N", default_value_t = LIMIT, value_parser = at_least(1_u32))]
    limit: u32,
    #[command(flatten)]
    ledger: LedgerFlags,
    #[command(flatten)]
    alone: AloneFlags,
    #[command(flatten)]
    change: ChangeFlags,
}

#[derive(Clone, Copy, Debug)]
struct Limits {
    repairs: u64,
    unknown: u32,
    cases: usize,
}

impl Limits {
    /// Whether too many questions are unanswered to repair anything, even if the remaining `left`
    /// all get answers.
    fn too_many_unanswered(self, questions: Questions, left: u64) -> bool {
        questions.unknown * 100 > u64::from(self.unknown) * (questions.asked + left)
    }
}

/// What a run does about the repairs that it proposes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Intent {
    /// Leave them to another run.
    Propose,
    Apply,
    /// Refuse them, because the participants do not answer.
    Refuse,
}

impl Reconcile {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let definition = SagaFlags::from(self.name.as_str())
            .definitions(context, Some(Source::Configured))
            .await?
            .swap_remove(0);
        let apply = self.apply && !self.change.dry_run;
        let why = if apply {
            Some(changes::reason(context, &self.change)?)
        } else {
            None
        };
        context.console.layout().shown(&report::KIND)?;
        warn_of_unused(
            context.console,
            self.change.break_glass.then_some("--break-glass"),
            "on this command",
        );

        let ledger = self.ledger.read(context)?;
        let service = context.store.read(async |tx| {
            if apply {
                tx.capabilities().require_repairs()?;
            }
            tx.capabilities().require_findings()?;
            Ok(tx.capabilities().service.clone())
        });
        let service = service.await?;
        let lock = self
            .alone
            .lock(
                context,
                &[format!("reconcile {service} {}", definition.name)],
            )
            .await?;
        let Some(mut lock) = lock else {
            return Ok(ExitStatus::Ok);
        };

        let limits = Limits {
            repairs: self.max_repairs,
            unknown: self.max_unknown,
            cases: usize::try_from(self.limit).unwrap_or(usize::MAX),
        };
        let mut questions = Questions::at(self.rate);
        let mut found = cases::find(context, &definition, &service, ledger, limits.cases).await?;

        if apply && let Some((invariant, error)) = found.unchecked.pop() {
            let unknown =
                format!("which sagas violate {invariant}, which affects how they are repaired");
            return Err(unanswered(
                error,
                &unknown,
                &format!("the invariant {invariant}"),
            ));
        }

        found
            .ask(context, &definition, &mut questions, limits)
            .await?;

        let too_many_unanswered = limits.too_many_unanswered(questions, 0);
        let proposed = found.cases.iter().filter(|case| case.is_repair()).count() as u64;
        if !too_many_unanswered {
            check_expected(proposed, self.change.expect)?;
        }

        if let (Some(why), false) = (&why, too_many_unanswered) {
            OneStep::with_reason(context, Action::Reconcile, why, self.change.yes)?
                .service(&service)
                .items(repairs::preview(&definition, &found, limits))
                .prompt(Prompt::OnTerminal)
                .approve(context)
                .await?;

            repairs::make(
                context,
                &definition,
                &mut found,
                why,
                &mut questions,
                limits,
                &mut lock,
            )
            .await?;

            findings::failed_compensations(context, &definition, &service).await?;
            if found.repaired() {
                refresh_findings(context, &definition, &service).await;
            }
        }

        let intent = match (too_many_unanswered, apply) {
            (true, _) => Intent::Refuse,
            (false, true) => Intent::Apply,
            (false, false) => Intent::Propose,
        };
        let status = report::report(context, &definition, &found, questions, intent)?;
        if !too_many_unanswered {
            return Ok(status);
        }

        let Questions { asked, unknown, .. } = questions;
        let rest = match found.unasked() {
            0 => String::new(),
            rest => format!(
                "; {} not probed",
                counted(rest, "remaining saga was", "remaining sagas were")
            ),
        };

        context.console.warn(&format!(
            "repairs were skipped because a participant seems to be down: {unknown} of {asked} \
             probes got no answer, and --max-unknown allows {}%{rest}",
            self.max_unknown
        ));

        Ok(ExitStatus::Failed)
    }
}

/// Checks a kind of saga again after a repair, which closes the findings that no longer apply.
///
/// A failure is only a warning, because the repair has been made.
pub(super) async fn refresh_findings(
    context: &mut Context<'_>,
    definition: &Definition,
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

//! Runs every change through the same steps: select, preview, approve, apply and report.
//!
//! A change that fits into one transaction gets one audit record. A larger one, or one that needs a
//! plan because of a flag or an approval, is stored as an operation and applied in chunks. No lock
//! is held during a prompt.
//!
//! [`plan`](super::Verb::plan) sees an item at most twice, each time to answer a different
//! question:
//!
//! 1. What does the operator approve ([`preview`])? This step only reads. `--yes` skips it,
//!    unless `--max-drift` needs a baseline. A stored plan then plans only its first member, to
//!    resolve the options that are recorded.
//! 2. What is true under the locks that [`Verb::lock`](super::Verb::lock) took ([`items`])? The
//!    first answer is stale by then, because a prompt can stay open for any time. Only this plan is
//!    applied, so this step is never skipped. It also refuses the items that other operations have
//!    changed since step 1 ([`interference`]).
//!
//! A transaction that is rolled back and tried again repeats step 2. Step 1 is the *preview*. A dry
//! run adds a *trial* if that is harmless, which is step 2 followed by a rollback.

mod agreement;
pub mod any_verb;
pub mod bulk;
mod confirmation;
pub mod declined;
mod direct;
mod dry_run;
pub(super) mod exclusions;
pub(super) mod followers;
mod foreseen_skips;
pub mod guards;
pub mod interference;
pub mod items;
mod listed_bodies;
pub mod locks;
pub mod one_step;
pub mod outcome;
pub mod overtaken;
mod plan;
mod precedence;
pub mod preview;
mod read_preview;
mod refusal;
mod requested;
pub mod selected;
pub mod sequel;
pub mod side_effects;
pub mod stored_plan;
mod survey;
mod trial;

use std::borrow::Cow;
use std::cell::Cell;
use std::ops::ControlFlow;

use serde_json::{Value, json};
use uuid::Uuid;

use self::agreement::{Consent, OmittedItems};
use self::any_verb::AnyVerb;
use self::bulk::pace::BulkPace;
use self::bulk::{BulkArgs, DEFAULT_CHUNK_SIZE};
use self::direct::DirectResult;
use self::foreseen_skips::ForeseenSkips;
use self::guards::ConfiguredGuards;
use self::outcome::exit_status;
use self::survey::FilterSurvey;
use super::consent::requirements::{check_count, has_implied_count, warn_about_unused_flags};
use super::consent::{approver, prompt};
use super::report::{self, ItemReport, ReportStage};
use super::{SelectedItems, new_operation_spec, reason_before_preview, resolve_reason};
use crate::domain::change::{ChangeAction, ItemOutcome};
use crate::domain::conclusion::Conclusion;
use crate::domain::consent::ConfirmedPreview;
use crate::domain::no_op::NoOp;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::{ActionReason, ChangeArgs};
use crate::output::terminal::ProgressIndicator;
use crate::session::context::{ChangeRoute, Context};
use crate::store::operator::bulk::{MemberSelection, drop_members, keep_members, select_members};
use crate::store::{AuditedTx, OperationResult, OperationSpec};

/// One run of a verb, with its items and flags.
struct ChangeRun<'a> {
    verb: &'a dyn AnyVerb,
    selected: Cow<'a, SelectedItems>,
    flags: &'a ChangeArgs,
    bulk: &'a BulkArgs,
    guards: ConfiguredGuards,
    spec: OperationSpec,
    /// Whether `spec` still lacks its reason, which is asked for after the preview.
    needs_reason: bool,
    pace: BulkPace,
    /// The ids, if the change was given by ids and fits into one transaction.
    named_ids: Option<&'a [Uuid]>,
    is_production: bool,
    /// False for `--dry-run` and `--plan-only`.
    applies_now: bool,
    /// Whether a large change may run without `--expect` or `--max-items`.
    count_is_optional: bool,
    survey: FilterSurvey,
    foreseen_skips: ForeseenSkips,
    /// The number of items that the filter has selected, once they have been counted.
    match_count: Cell<Option<u64>>,
}

/// What this process does with a change.
enum RunMode {
    /// It shows what the change would do.
    DryRun,
    /// It stores the change as a plan, and shows it.
    SavePlan,
    /// It asks the operator, and hands the change to a runner.
    Submit,
    /// It asks the operator, and applies the change.
    AskAndApply,
    /// It applies a change that was confirmed elsewhere, with or without a preview.
    ApplyConfirmed(Option<Box<ConfirmedPreview>>),
}

impl RunMode {
    fn choose(route: &ChangeRoute, flags: &ChangeArgs, bulk: &BulkArgs) -> Self {
        match route {
            _ if flags.dry_run => Self::DryRun,
            ChangeRoute::ToRunner(_) => Self::Submit,
            _ if bulk.plan_only => Self::SavePlan,
            ChangeRoute::Delegated(change) => {
                Self::ApplyConfirmed(change.consent.preview.clone().map(Box::new))
            }
            ChangeRoute::Direct => Self::AskAndApply,
        }
    }
}

/// Runs a change from selection to exit code.
///
/// Fails if approval is missing (5) or the number of items is unexpected (6). An output error (74)
/// states whether the change was made.
pub async fn run(
    context: &mut Context<'_>,
    verb: &dyn AnyVerb,
    chosen: &SelectedItems,
    flags: &ChangeArgs,
    bulk: &BulkArgs,
) -> Result<Conclusion> {
    let mode = RunMode::choose(&context.route, flags, bulk);
    let mut change = ChangeRun::new(context, &mode, verb, chosen, flags, bulk)?;
    change.check_flags(context)?;
    if change.named_ids.is_some_and(<[Uuid]>::is_empty) {
        return change.report_no_ids(context);
    }
    listed_bodies::require_unchanged(context, verb.action(), &chosen.listed_bodies).await?;

    // Usage errors are normally reported before a missing approval. But counting and previewing the
    // matches of a filter is slow, so a run that cannot be approved fails first.
    let cannot_be_confirmed = !flags.yes && !context.console.is_interactive();
    let fails_early = match mode {
        RunMode::DryRun | RunMode::SavePlan | RunMode::ApplyConfirmed(_) => false,
        RunMode::Submit => change.applies_now,
        RunMode::AskAndApply => change.named_ids.is_none(),
    };
    if cannot_be_confirmed && fails_early {
        return Err(prompt::confirmation_required_error(change.action()));
    }

    context.verify_rules_of(verb.action()).await?;
    change.require_changeable_heads(context).await?;

    change.survey = FilterSurvey::take(
        context,
        verb,
        &mut change.selected,
        flags,
        change.applies_now,
    )
    .await?;

    context.console.mark_change_start();
    let result = match mode {
        RunMode::DryRun => change.dry_run(context).await,
        RunMode::SavePlan => change.save_plan(context).await,
        RunMode::Submit => change.submit_to_runner(context).await,
        RunMode::AskAndApply => change.ask_and_apply(context).await,
        RunMode::ApplyConfirmed(preview) => {
            let named_ids = change.named_ids.unwrap_or_default();
            let consent =
                Consent::given_elsewhere(verb, preview.map(|preview| *preview), named_ids);
            change.apply(context, &consent).await
        }
    };
    context.console.mark_change_end();

    change
        .survey
        .print_notes(context.console, &change.selected.members);
    change.explain_lack_of_matches(context).await;

    // A script must not take a filter that has met only stops for one that had nothing to do.
    let has_only_stops = change.match_count.get() == Some(0) && change.survey.no_ops.has_stops();
    result.map(|conclusion| match conclusion.status {
        ExitStatus::Ok if has_only_stops && !flags.dry_run => {
            conclusion.with_status(ExitStatus::Conflict)
        }
        _ => conclusion,
    })
}

impl<'a> ChangeRun<'a> {
    fn new(
        context: &Context<'_>,
        mode: &RunMode,
        verb: &'a dyn AnyVerb,
        chosen: &'a SelectedItems,
        flags: &'a ChangeArgs,
        bulk: &'a BulkArgs,
    ) -> Result<Self> {
        let applies_now = !flags.dry_run && !bulk.plan_only;
        let named = chosen
            .ids_up_to(bulk.chunk.unwrap_or(DEFAULT_CHUNK_SIZE))
            .filter(|ids| !bulk.plan_only && !bulk.pace.has_limit_below(ids.len()));
        let ids = named.unwrap_or_default().iter().map(Uuid::to_string);
        let parameters = if named.is_some() {
            verb.parameters()
        } else {
            json!({})
        };
        let reason = if applies_now {
            reason_before_preview(context, flags)?
        } else {
            Some(resolve_reason(context, flags)?)
        };
        let needs_reason = reason.is_none();
        let reason = reason.unwrap_or(ActionReason {
            reason: String::new(),
            ticket: None,
        });

        let request = OperationSpec {
            selection: chosen.selection.clone(),
            parameters,
            requested_ids: ids.collect(),
            ..new_operation_spec(context, verb.action(), &reason)?
        };

        let pace = match bulk.pace.resolve(verb.action(), &Value::Null) {
            Ok(pace) => pace,
            // With a few ids, a pace that makes no sense only draws a warning.
            Err(_) if named.is_some() => BulkPace::default(),
            Err(error) => return Err(error),
        };
        let count_is_optional = context.console.is_interactive()
            || matches!(mode, RunMode::ApplyConfirmed(Some(_)))
            || !applies_now
            || has_implied_count(verb.action());

        Ok(Self {
            pace,
            is_production: context.settings.is_production(),
            count_is_optional,
            verb,
            selected: Cow::Borrowed(chosen),
            flags,
            bulk,
            guards: ConfiguredGuards::for_selection(
                &context.settings,
                context.operator()?,
                verb.action(),
                &request.selection,
            ),
            spec: request,
            needs_reason,
            named_ids: named,
            applies_now,
            survey: FilterSurvey::default(),
            match_count: Cell::new(None),
            foreseen_skips: ForeseenSkips::default(),
        })
    }

    /// Checks what can be checked without the database, and warns about flags that have no effect.
    fn check_flags(&self, context: &mut Context<'_>) -> Result<()> {
        let stage = if self.applies_now {
            ReportStage::Result
        } else {
            ReportStage::Preview
        };
        report::check_layout(context.console.layout(), self.lists_items(), stage)?;

        let Some(ids) = self.named_ids else {
            self.pace.warn_about_unused_flags(context.console);
            return Ok(());
        };

        let mut unused = Vec::from_iter(self.bulk.pace.chunk_only_flags());
        if self.bulk.reserve {
            unused.push("--reserve");
        }
        warn_about_unused_flags(
            context.console,
            unused,
            "when the items are changed in a single transaction",
        );

        let count = ids.len() as u64;
        self.check_count(count)?;
        self.require_canary_choice(count)
    }

    /// Refuses a number of selected matches that the operator does not expect.
    fn check_match_count(&self, count: u64) -> Result<()> {
        self.match_count.set(Some(count));
        if count == 0 && self.survey.no_ops.count(NoOp::NotAttempted) > 0 {
            let message = "nothing is selected, because a filter takes only attempted messages";
            return Err(Error::conflict(message).hint("add `--min-attempts 0` to take the others"));
        }

        self.check_count(count)
    }

    /// Refuses an unexpected number of items. If the flag for that is missing, the error also says
    /// whether a canary is.
    fn check_count(&self, count: u64) -> Result<()> {
        let max_items = self.bulk.max_items;
        check_count(count, self.flags.expect, max_items, self.count_is_optional).map_err(|error| {
            match self.require_canary_choice(count) {
                Err(canary) if error.status() == ExitStatus::Usage => {
                    error.hint(format!("{canary}, so also {}", canary.hints().join(" ")))
                }
                _ => error,
            }
        })
    }

    async fn ask_and_apply(&mut self, context: &mut Context<'_>) -> Result<Conclusion> {
        let consent = match self.obtain_consent(context).await? {
            ControlFlow::Continue(consent) => consent,
            ControlFlow::Break(conclusion) => {
                self.offer_to_withhold(context).await?;
                return Ok(conclusion);
            }
        };

        if declined::ask_to_hold(context, &consent)? {
            self.hold_and_apply(context, consent).await
        } else {
            self.apply(context, &consent).await
        }
    }

    async fn apply(&mut self, context: &mut Context<'_>, consent: &Consent) -> Result<Conclusion> {
        self.ensure_reason(context)?;
        let conclusion = self.apply_to_items(context, consent).await?;
        if self.flags.yes || consent.previewed.is_some() {
            let ids = self.verb.take_overtaken();
            overtaken::withhold(context, &ids, &self.spec, conclusion.operation_id).await;
        } else {
            self.offer_to_withhold(context).await?;
        }
        Ok(conclusion)
    }

    /// Applies the change in one transaction if possible, and otherwise as a stored plan.
    async fn apply_to_items(
        &mut self,
        context: &mut Context<'_>,
        consent: &Consent,
    ) -> Result<Conclusion> {
        self.foreseen_skips = self.foresee_skips(context, consent).await?;
        self.foreseen_skips.explain(context.console);
        if self.foreseen_skips.are_all {
            return self.report(context, &self.to_result(Vec::new()), consent);
        }

        context.console.announce_change(self.spec.operation_id);
        if self.needs_plan(consent.shown_count()) {
            return self.apply_as_plan(context, consent).await;
        }

        let mut sequel = self.verb.sequel(context, &self.spec);
        match self.apply_directly(context, consent).await? {
            DirectResult::Applied(mut result) => {
                let taken_back = sequel.finish(context).await?;
                taken_back.correct(&mut result.outcomes);
                let omitted = OmittedItems {
                    refused_count: 0,
                    vanished_count: self.count_vanished(consent, result.tally().matched()),
                };
                let conclusion = self.report(context, &result, consent)?;
                let conclusion = omitted.report(context.console, self.action(), conclusion);
                Ok(taken_back.conclude(context, conclusion))
            }
            DirectResult::TooLarge(plan) => self.apply_plan(context, &plan, consent).await,
            DirectResult::NeedsApprover if !self.action().can_be_planned() => {
                Err(approver::cannot_be_planned_error(self.action().name()))
            }
            DirectResult::NeedsApprover | DirectResult::RowsLocked => {
                self.apply_as_plan(context, consent).await
            }
        }
    }

    /// Asks for the reason, if that was put off until the operator had seen the change.
    fn ensure_reason(&mut self, context: &Context<'_>) -> Result<()> {
        if self.needs_reason {
            let ActionReason { reason, ticket } = resolve_reason(context, self.flags)?;
            self.spec.reason = reason;
            self.spec.ticket = ticket;
            self.needs_reason = false;
        }
        Ok(())
    }

    /// Whether scripts get a row for each item, rather than groups. That must not depend on how
    /// many there are.
    fn lists_items(&self) -> bool {
        matches!(self.selected.members, MemberSelection::Ids(_)) && !self.bulk.plan_only
    }

    fn action(&self) -> ChangeAction {
        self.verb.action()
    }

    /// Whether the flags or the size of the preview rule out a single transaction.
    fn needs_plan(&self, shown_count: u64) -> bool {
        let has_plan_flags = self.bulk.reserve || self.pace != BulkPace::default();
        self.named_ids.is_none() && (has_plan_flags || !self.fits_one_transaction(shown_count))
    }

    fn fits_one_transaction(&self, count: u64) -> bool {
        let chunk_size = self.bulk.chunk.unwrap_or(DEFAULT_CHUNK_SIZE);
        count <= u64::from(chunk_size.min(DEFAULT_CHUNK_SIZE))
    }

    fn require_canary_choice(&self, count: u64) -> Result<()> {
        if self.is_production && self.applies_now {
            self.bulk
                .pace
                .require_canary_choice(self.action(), &self.pace, count)?;
        }
        Ok(())
    }

    fn start_progress(&self, context: &mut Context<'_>) -> ProgressIndicator {
        context
            .console
            .start_progress(&format!("{}: checking items", self.action().name()), None)
    }

    /// Selects the members of the transaction's operation, and returns their number. Refuses a
    /// number that the operator does not expect.
    async fn select(&self, tx: &mut AuditedTx<'_>, consent: &Consent) -> Result<u64> {
        if self.applies_now && self.action().changes_the_service() {
            // Fail before a plan is stored that could not be applied.
            tx.require_usable_schema().await?;
        }

        let mut count = select_members(tx, &self.selected.members, self.action()).await?;
        match &consent.preview {
            // The number of matches that someone saw has already been checked.
            Some(preview) => count -= keep_members(tx, &preview.shown).await?,
            None if self.named_ids.is_none() => {
                self.check_match_count(count)?;
            }
            None => {}
        }

        self.require_any_head(count)?;
        if !self.foreseen_skips.ids.is_empty() {
            count -= drop_members(tx, &self.foreseen_skips.ids).await?;
        }
        Ok(count)
    }

    /// Refuses `--with-followers` if its ids have selected nothing.
    fn require_any_head(&self, count: u64) -> Result<()> {
        if count == 0 && matches!(self.selected.members, MemberSelection::WithFollowers(..)) {
            return Err(Error::conflict("no waiting rows match these ids"));
        }
        Ok(())
    }

    /// How many of the previewed matches are missing from the `selected_count` members. An id is a
    /// member whatever has happened to its row.
    fn count_vanished(&self, consent: &Consent, selected_count: u64) -> u64 {
        match self.selected.members {
            MemberSelection::Ids(_) => 0,
            _ => consent.shown_count().saturating_sub(selected_count),
        }
    }

    fn report(
        &self,
        context: &mut Context<'_>,
        result: &OperationResult,
        consent: &Consent,
    ) -> Result<Conclusion> {
        context.update_layout();
        let result = &OperationResult {
            // An operation without items is not recorded.
            operation_id: if result.outcomes.is_empty() {
                Uuid::nil()
            } else {
                result.operation_id
            },
            outcomes: [&result.outcomes[..], &self.foreseen_skips.outcomes].concat(),
        };
        let report = ItemReport {
            overrides: &consent.overrides,
            previewed: consent.previewed.as_ref(),
            ..ItemReport::new(self.action(), ReportStage::Result, result)
        };
        let conclusion = report.print_or_summarize(context, self.lists_items())?;

        let tally = result.tally();
        let exit_status = if tally.matched() > 0 {
            exit_status(tally)
        } else {
            context.list_exit_status(0)
        };
        if exit_status == ExitStatus::Conflict {
            refusal::suggest_explanation(context, &result.outcomes);
        }
        Ok(conclusion.with_status(exit_status))
    }

    /// Reports an empty list of ids. That is normal in a pipeline, so it is not an error and is not
    /// recorded.
    fn report_no_ids(&self, context: &mut Context<'_>) -> Result<Conclusion> {
        let empty_result = self.to_result(Vec::new());
        let overrides = self.verb.overrides();
        let conclusion = ItemReport::new(
            self.action(),
            ReportStage::from_flags(self.flags),
            &empty_result,
        )
        .with_overrides(&overrides)
        .print(context)?;
        Ok(conclusion.with_status(context.list_exit_status(0)))
    }

    fn to_result(&self, outcomes: Vec<ItemOutcome>) -> OperationResult {
        OperationResult {
            operation_id: self.spec.operation_id,
            outcomes,
        }
    }
}

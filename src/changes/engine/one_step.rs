//! Runs the changes that are not a [`Verb`](crate::changes::Verb). They share its handling of the
//! reason, `--expect`, dry runs, approval, the prompt and the report.

use serde_json::Value;
use uuid::Uuid;

use super::bulk;
use crate::base::sentences::as_clause;
use crate::changes::consent::approver;
use crate::changes::consent::prompt::{self, ConfirmationQuestion};
use crate::changes::consent::requirements::{DRY_RUN_NOTE, RunRequirements, confirmation_flags};
use crate::changes::report::preview_screen::PreviewScreen;
use crate::changes::report::{self, ItemReport, ReportStage};
use crate::changes::request::{self, RequestAdditions};
use crate::changes::{
    check_expected, new_operation_spec, reason_before_preview, resolve_reason,
    warn_about_unused_flags,
};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, ItemTally};
use crate::domain::conclusion::{Conclusion, PreviewCounts};
use crate::domain::consent::{AuditPosition, ConfirmedPreview};
use crate::domain::saga::repair::RepairFacts;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::{ActionReason, ChangeArgs};
use crate::output::format::{Screen, Summary};
use crate::session::context::Context;
use crate::store::operator::bulk::OperationProgress;
use crate::store::{AuditedTx, CommitMode, OperationResult, OperationSpec};

/// When the operator has to confirm a change.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum PromptPolicy {
    /// Prompt on a terminal, and require `--yes` otherwise.
    Always,
    /// Prompt on a terminal, but don't require `--yes`. This is for changes that touch no
    /// message.
    OnTerminal,
    /// Never prompt. This is for changes that only stop work.
    Never,
}

enum OneStepItems {
    /// The previewed outcomes. Those that would be changed are pending.
    Listed(Vec<ItemOutcome>),
    /// The items of a stored operation.
    Stored(ItemTally),
}

/// A change that is approved and applied as a whole, rather than item by item.
pub struct OneStepChange {
    flags: ChangeArgs,
    spec: OperationSpec,
    /// Whether `spec` still lacks its reason, which is asked for after the preview.
    needs_reason: bool,
    /// What a preview shows in place of the items and their warnings.
    screen: Option<Screen>,
    service: String,
    items: OneStepItems,
    prompt: PromptPolicy,
    /// `None` if no policy applies to this command.
    needs_approver: Option<bool>,
    precondition: Result<()>,
    revision: Option<String>,
    facts: Option<RepairFacts>,
    previewed_at: Option<AuditPosition>,
    /// What a dry run has found out about the remaining items of a stored operation.
    forecast: Option<Forecast>,
}

#[derive(Clone, Copy, Default)]
pub struct Forecast {
    pub checked_count: u64,
    /// `None` if the items could not be checked.
    pub ready_count: Option<u64>,
}

impl OneStepChange {
    /// Starts a change of the `whizbang_operator` schema. Fails without a reason, or if the report
    /// lacks a requested column.
    pub fn new(context: &Context<'_>, action: ChangeAction, flags: &ChangeArgs) -> Result<Self> {
        let step = Self::start(context, action, flags)?;
        // Validate the requested columns before anything is changed.
        context
            .console
            .layout()
            .select_columns(ReportStage::from_flags(flags).kind())?;
        Ok(step)
    }

    /// Starts a change of a stored operation, and points the store at its service.
    pub fn for_operation(
        context: &mut Context<'_>,
        id: Uuid,
        operation: &OperationProgress,
        flags: &ChangeArgs,
    ) -> Result<Self> {
        let action = operation.action.known().ok_or_else(|| {
            Error::schema(format!(
                "this version of whizbang doesn't support the action '{}'",
                operation.action
            ))
            .hint("use the version that planned the operation")
        })?;

        context.store.narrow_to_service(&operation.service)?;
        let mut step = Self::start(context, action, flags)?.service(&operation.service);
        step.spec.operation_id = id;
        step.spec.parameters = operation.parameters.clone();

        // A stored repair may lack its item until it ends.
        let mut tally = operation.tally();
        tally.pending = tally.pending.max(1);
        step.items = OneStepItems::Stored(tally);
        Ok(step)
    }

    fn start(context: &Context<'_>, action: ChangeAction, flags: &ChangeArgs) -> Result<Self> {
        let reason = reason_before_preview(context, flags)?;
        Ok(Self {
            flags: flags.clone(),
            needs_reason: reason.is_none(),
            spec: new_operation_spec(context, action, &reason.unwrap_or_default())?,
            screen: None,
            service: "whizbang_operator".to_owned(),
            items: OneStepItems::Listed(Vec::new()),
            prompt: PromptPolicy::Always,
            needs_approver: None,
            precondition: Ok(()),
            revision: None,
            facts: None,
            previewed_at: None,
            forecast: None,
        })
    }

    pub fn action(&self) -> ChangeAction {
        self.spec.action
    }

    pub fn service(self, service: &str) -> Self {
        Self {
            service: service.to_owned(),
            ..self
        }
    }

    /// Sets the previewed outcomes. The items that would be changed must be pending.
    pub fn items(mut self, items: Vec<ItemOutcome>) -> Self {
        self.spec.requested_ids = items.iter().map(|item| item.requested_id.clone()).collect();
        Self {
            items: OneStepItems::Listed(items),
            ..self
        }
    }

    pub fn selection(mut self, selection: Value) -> Self {
        self.spec.selection = selection;
        self
    }

    pub fn parameters(mut self, parameters: Value) -> Self {
        self.spec.parameters = parameters;
        self
    }

    /// Shows this before the prompt or in a dry run, in place of the items and their warnings.
    pub fn screen(self, screen: Screen) -> Self {
        Self {
            screen: Some(screen),
            ..self
        }
    }

    #[must_use]
    pub fn forecast(self, forecast: Forecast) -> Self {
        Self {
            forecast: Some(forecast),
            ..self
        }
    }

    pub fn prompt(self, prompt: PromptPolicy) -> Self {
        Self { prompt, ..self }
    }

    pub fn needs_approver(self, needed: bool) -> Self {
        Self {
            needs_approver: Some(needed),
            ..self
        }
    }

    /// Sets a check whose error ends the real run before the prompt. A dry run only reports it.
    pub fn precondition(self, precondition: Result<()>) -> Self {
        Self {
            precondition,
            ..self
        }
    }

    /// Sets the revision and the facts of the saga that the prompt describes. A runner refuses the
    /// change if they have changed since.
    pub fn decided_on(self, revision: String, facts: Option<RepairFacts>) -> Self {
        Self {
            revision: Some(revision),
            facts,
            ..self
        }
    }

    /// Sets when the preview was made, so that a runner skips the items that have changed since.
    pub fn previewed_at(self, previewed_at: Option<AuditPosition>) -> Self {
        Self {
            previewed_at,
            ..self
        }
    }

    /// Previews the change, or calls `apply` once it is approved. `apply` also prints the result.
    pub async fn run(
        self,
        context: &mut Context<'_>,
        apply: impl AsyncFnOnce(&mut Context<'_>, &OperationSpec) -> Result<Conclusion>,
    ) -> Result<Conclusion> {
        self.check_flags(context)?;
        if self.flags.dry_run {
            return self.preview(context).await;
        }

        // Asking for a reason only to refuse would waste the operator's time. Submitting a request
        // would be unsafe, because the runner might accept items that were refused here.
        let has_nothing_to_confirm = !self.is_confirmed(context) && self.tally().pending == 0;
        if has_nothing_to_confirm && (self.needs_reason || context.is_requester()) {
            return self.report_nothing_ready(context);
        }
        if context.is_requester() {
            return self.submit_to_runner(context).await;
        }

        self.check_revision(context)?;
        context.console.mark_change_start();
        let result = match self.approve(context).await {
            Ok(spec) => apply(context, &spec).await,
            Err(error) => Err(error),
        };
        context.console.mark_change_end();
        result
    }

    /// Ends a change of which no item is ready, without asking anything.
    fn report_nothing_ready(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let unchanged = OperationResult {
            operation_id: Uuid::nil(),
            outcomes: self.listed_outcomes().to_vec(),
        };
        ItemReport::new(self.action(), ReportStage::Preview, &unchanged).print(context)?;
        self.precondition?;
        Ok(ExitStatus::Conflict.into())
    }

    async fn submit_to_runner(mut self, context: &mut Context<'_>) -> Result<Conclusion> {
        let mut additions = RequestAdditions::default();
        if matches!(self.items, OneStepItems::Stored(_)) {
            additions.continues = Some(self.spec.operation_id);
        }
        if !self.is_confirmed(context) {
            additions.confirmed = Some(ConfirmedPreview {
                revision: self.revision.clone(),
                facts: self.facts.clone(),
                previewed_at: self.previewed_at,
                ..ConfirmedPreview::default()
            });
        }

        // The runner decides whether the change needs approval.
        self.needs_approver = None;
        let request = self.approve(context).await?;
        request::submit(context, &request, additions).await
    }

    /// Like [`run`](Self::run), but `write` changes all items in one transaction. A dry run rolls
    /// that transaction back.
    pub async fn write(
        self,
        context: &mut Context<'_>,
        write: impl AsyncFn(&mut AuditedTx<'_>) -> Result<()>,
    ) -> Result<Conclusion> {
        let done_outcomes: Vec<ItemOutcome> = self
            .listed_outcomes()
            .iter()
            .map(|item| ItemOutcome {
                result: ItemResult::Done,
                ..item.clone()
            })
            .collect();
        let work = async |tx: &mut AuditedTx<'_>| write(tx).await.map(|()| done_outcomes.clone());

        if self.flags.dry_run && !context.is_requester() {
            context
                .store
                .run_operation(&self.spec, CommitMode::DryRun, work)
                .await?;
        }

        self.run(context, async |context, request| {
            let result = context
                .store
                .run_operation(request, CommitMode::Apply, work)
                .await?;
            Self::report(context, request.action, &result)
        })
        .await
    }

    /// Prints the result of a change, item by item.
    pub fn report(
        context: &mut Context<'_>,
        action: ChangeAction,
        result: &OperationResult,
    ) -> Result<Conclusion> {
        Self::report_with_screen(context, action, result, None)
    }

    /// Like [`report`](Self::report), but people see `screen` in place of the items.
    pub fn report_with_screen(
        context: &mut Context<'_>,
        action: ChangeAction,
        result: &OperationResult,
        screen: Option<Screen>,
    ) -> Result<Conclusion> {
        context.update_layout();
        let report = ItemReport {
            screen,
            ..ItemReport::new(action, ReportStage::Result, result)
        };
        report.print(context)
    }

    fn listed_outcomes(&self) -> &[ItemOutcome] {
        match &self.items {
            OneStepItems::Listed(items) => items,
            OneStepItems::Stored(_) => &[],
        }
    }

    fn tally(&self) -> ItemTally {
        match &self.items {
            OneStepItems::Listed(items) => ItemTally::from_outcomes(items),
            OneStepItems::Stored(tally) => *tally,
        }
    }

    fn check_flags(&self, context: &mut Context<'_>) -> Result<()> {
        let mut unused = Vec::new();
        if self.flags.break_glass && self.needs_approver.is_none() {
            unused.push("--break-glass");
        }
        if self.flags.allow_unknown_schema && !self.action().changes_the_service() {
            unused.push("--allow-unknown-schema");
        }
        warn_about_unused_flags(context.console, unused, "on this command");

        check_expected(self.tally().matched(), self.flags.expect)
    }

    fn check_revision(&self, context: &Context<'_>) -> Result<()> {
        let consent = context.prior_consent();
        let Some(confirmed) = consent.and_then(|consent| consent.preview.as_ref()) else {
            return Ok(());
        };

        let facts = confirmed.facts.as_ref().zip(self.facts.as_ref());
        let change = facts.and_then(|(confirmed, current)| confirmed.describe_change(current));
        let is_revised = confirmed.revision.is_some() && confirmed.revision != self.revision;
        if is_revised || change.is_some() {
            let named = self.spec.requested_ids.join(", ");
            let message = format!("{named} has changed since the preview; nothing was changed");
            let advice = facts.and_then(|(confirmed, current)| confirmed.advise_on_change(current));
            let error = change
                .into_iter()
                .chain(advice.as_deref().map(as_clause))
                .fold(Error::conflict(message), Error::hint);
            return Err(error.hint("run the command again to see its current state"));
        }
        Ok(())
    }

    fn waits_for_approver(&self) -> bool {
        self.needs_approver == Some(true) && !self.flags.break_glass
    }

    /// Whether the real run needs no prompt.
    fn is_confirmed(&self, context: &Context<'_>) -> bool {
        self.flags.yes
            || self.tally().matched() == 0
            || (self.prompt != PromptPolicy::Always && !context.console.is_interactive())
    }

    async fn preview(&self, context: &mut Context<'_>) -> Result<Conclusion> {
        context.update_layout();
        let id = self.spec.operation_id;
        let action = self.action();
        let ready = self.tally().pending;
        let conclusion = match (&self.items, &self.screen) {
            (_, Some(screen)) if context.console.layout().shows_screen() => {
                context.console.show(screen)?;
                PreviewCounts::ready(ready).into()
            }
            (OneStepItems::Listed(items), _) => {
                let result = OperationResult {
                    operation_id: id,
                    outcomes: items.clone(),
                };
                ItemReport::new(action, ReportStage::Preview, &result).print(context)?
            }
            (OneStepItems::Stored(_), None) if context.console.layout().shows_screen() => {
                let screen = PreviewScreen::dry_run(action).draw_remaining(ready);
                context.console.show(&screen)?;
                PreviewCounts::ready(ready).into()
            }
            (OneStepItems::Stored(tally), _) => {
                let forecast = self.forecast.unwrap_or(Forecast {
                    checked_count: ready,
                    ready_count: Some(ready),
                });
                let fields = Summary::from_iter([
                    ("judged".to_owned(), forecast.checked_count.into()),
                    ("ready".to_owned(), forecast.ready_count.into()),
                ]);
                report::report_recorded_with(context, id, &action.into(), *tally, fields).await?;
                PreviewCounts::ready(ready).into()
            }
        };

        if let Err(refusal) = &self.precondition {
            context.console.note(&format!(
                "{DRY_RUN_NOTE} The real run would be refused: {}",
                refusal.message_with_causes()
            ));
            return Ok(conclusion);
        }

        let flags = if self.is_confirmed(context) {
            Vec::new()
        } else {
            let count_is_optional = true;
            confirmation_flags(context.console, ready, count_is_optional)
        };
        let other_needs: &[&str] = if self.waits_for_approver() {
            &[approver::APPROVAL_REQUIREMENT]
        } else {
            &[]
        };
        let requirements = RunRequirements {
            ready_count: ready,
            ..RunRequirements::default()
        };
        requirements.print(context.console, &flags, other_needs);

        Ok(conclusion)
    }

    /// Gets the approvals that the change needs. Fails with declined (exit code 5) if one is
    /// missing.
    async fn approve(mut self, context: &mut Context<'_>) -> Result<OperationSpec> {
        std::mem::replace(&mut self.precondition, Ok(()))?;
        if self.waits_for_approver() {
            self.show(context);
            self.ensure_reason(context)?;
            context.console.announce_change(self.spec.operation_id);
            self.store_plan(context).await?;
            return Err(approver::awaiting_approval_error(
                self.spec.operation_id,
                self.action().name(),
            ));
        }

        let question = ConfirmationQuestion {
            action: self.action(),
            service: &self.service,
            ready_count: self.tally().pending,
        };
        let is_confirmed = self.is_confirmed(context);
        if self.prompt != PromptPolicy::Never && prompt::must_ask(context, &question, is_confirmed)?
        {
            self.show(context);
            prompt::ask_to_continue(context, self.needs_reason)?;
        } else if let Some(facts) = &self.facts
            && !has_seen_preview(context)
        {
            // Nobody is asked, but the warnings must still come before money moves.
            for warning in &facts.warnings {
                context.console.warn(&as_clause(warning));
            }
        }
        self.ensure_reason(context)?;
        context.console.announce_change(self.spec.operation_id);

        if self.needs_approver == Some(true) {
            self.store_plan(context).await?;
            context
                .store
                .break_glass(&self.spec, &bulk::attribution(&self.spec))
                .await?;
        }

        Ok(self.spec)
    }

    fn show(&mut self, context: &mut Context<'_>) {
        if let Some(screen) = self.screen.take() {
            context.console.show_before_prompt(&screen);
        } else {
            context.console.show_before_prompt(&self.draw_preview());
            let outcomes = self.listed_outcomes();
            report::print_item_warnings(context.console, outcomes);
        }
        if context.console.is_interactive() {
            context.console.prepare_prompt();
        }
    }

    fn ensure_reason(&mut self, context: &Context<'_>) -> Result<()> {
        if self.needs_reason {
            let ActionReason { reason, ticket } = resolve_reason(context, &self.flags)?;
            self.spec.reason = reason;
            self.spec.ticket = ticket;
            self.needs_reason = false;
        }
        Ok(())
    }

    fn draw_preview(&self) -> Screen {
        let preview = PreviewScreen::before_prompt(self.action());
        match &self.items {
            OneStepItems::Listed(items) => preview.draw_items(items),
            OneStepItems::Stored(tally) => preview.draw_remaining(tally.pending),
        }
    }

    /// Stores the change as a plan unless it already is one. Approvals and their bypasses can only
    /// be recorded on a plan.
    async fn store_plan(&self, context: &mut Context<'_>) -> Result<()> {
        match self.items {
            OneStepItems::Listed(_) => context.store.propose(&self.spec).await.map(drop),
            OneStepItems::Stored(_) => Ok(()),
        }
    }
}

/// Whether a requester has confirmed a preview of the change that this runner executes.
fn has_seen_preview(context: &Context<'_>) -> bool {
    let consent = context.prior_consent();
    consent.is_some_and(|consent| consent.preview.is_some())
}

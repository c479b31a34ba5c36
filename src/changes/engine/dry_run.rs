//! Shows a change and its requirements without making it, for `--dry-run` and `--plan-only`.

use super::ChangeRun;
use super::agreement::Consent;
use super::bulk::pace::SUGGESTED_CANARY;
use super::plan::{RESERVED_LATER_NOTE, StoredPlan};
use super::read_preview::{ListedItems, ServicePreview};
use crate::base::ids::IdSpace;
use crate::changes::consent::approver;
use crate::changes::consent::requirements::{DRY_RUN_NOTE, confirmation_flags, has_implied_count};
use crate::changes::engine::bulk;
use crate::changes::engine::preview::Preview;
use crate::changes::engine::trial::{Trial, WOULD_FAIL_TOO};
use crate::changes::report::PreviewReport;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::NextStep;
use crate::session::context::{ChangeRoute, Context};
use crate::store::ReadTx;
use crate::store::operator::approvals;
use crate::store::operator::bulk::MemberList;

impl ChangeRun<'_> {
    pub(super) async fn dry_run(&self, context: &mut Context<'_>) -> Result<Conclusion> {
        context.store.remember_reads();
        let conclusion = self.try_and_preview(context).await;
        context.store.forget_reads();
        conclusion
    }

    async fn try_and_preview(&self, context: &mut Context<'_>) -> Result<Conclusion> {
        let is_requester = matches!(context.route, ChangeRoute::ToRunner(_));
        let items = self.list_items(context).await?;
        let is_reader = context
            .store
            .read(async |tx| Ok(tx.capabilities().is_reader()))
            .await?;
        let mut trial = if is_reader {
            Trial::default()
        } else {
            self.run_trial(context, &items).await?
        };

        let service_preview = match (self.read_preview(context, &items, &trial).await, &items) {
            (Err(error), ListedItems::Selected(members))
                if lacks_access(&error) && !self.lists_items() =>
            {
                return self.preview_counts_only(context, members, error).await;
            }
            (service_preview, _) => service_preview?,
        };

        let mut digest = None;
        if !is_requester && trial.refusal.is_none() {
            let is_filter = matches!(items, ListedItems::Selected(_));
            let changes_something = service_preview.preview.ready_count() > 0;
            if is_filter || (trial.was_skipped() && changes_something) {
                let count = service_preview.preview.member_count;
                trial.needs_approver |= self.ask_policy(context, count).await?;
            }
            if let ListedItems::Selected(members) = &items
                && !is_reader
                && !self.lists_items()
            {
                digest = Some(
                    self.compute_digest(context, members, &service_preview)
                        .await?,
                );
            }
        }

        let preview = &service_preview.preview;
        let conclusion = PreviewReport {
            digest: digest.as_deref(),
            ..self.preview_report(preview, &self.verb.overrides())
        }
        .print(context)?;

        trial.print_why_only_a_preview(context.console);
        self.print_requirements(context, preview, &trial);
        if is_requester {
            context
                .console
                .note("The runner decides whether the change needs approval.");
        } else if is_reader {
            context
                .console
                .note("Your role can only read, so someone else has to make this change.");
        }
        Ok(conclusion)
    }

    pub(super) async fn save_plan(&self, context: &mut Context<'_>) -> Result<Conclusion> {
        let consent = Consent::without_preview(self.verb);
        let StoredPlan { plan, draft } = self.store_plan(context, &consent).await?;
        let preview = draft
            .preview
            .ok_or_else(|| Error::bug("a plan has no preview"))?;
        context.update_layout();

        let is_saved = preview.member_count > 0;
        if is_saved && self.bulk.reserve {
            if plan.awaits {
                context.console.note(RESERVED_LATER_NOTE);
            } else {
                bulk::reserve(context, &self.spec, bulk::AfterReserving::Wait).await?;
            }
        }

        let conclusion = PreviewReport {
            digest: Some(&plan.digest),
            saved_operation: is_saved.then_some(self.spec.operation_id),
            ..self.preview_report(&preview, &consent.overrides)
        }
        .print(context)?;

        if is_saved {
            self.print_how_to_apply(context, plan.awaits);
        } else {
            self.print_requirements(context, &preview, &Trial::default());
        }
        Ok(conclusion)
    }

    fn preview_report<'r>(
        &self,
        preview: &'r Preview,
        overrides: &'r [&'static str],
    ) -> PreviewReport<'r> {
        PreviewReport {
            action: self.action(),
            preview,
            selected_by_ids: self.lists_items(),
            overrides,
            digest: None,
            saved_operation: None,
        }
    }

    /// Computes the digest that `--plan-only` would store.
    async fn compute_digest(
        &self,
        context: &mut Context<'_>,
        members: &MemberList,
        service_preview: &ServicePreview,
    ) -> Result<String> {
        let parameters =
            self.plan_parameters(Some(&service_preview.preview), &self.verb.overrides());
        let digest = async |tx: &mut ReadTx<'_>| {
            members
                .digest(tx, self.action(), parameters, &service_preview.canary)
                .await
        };
        context.store.read(digest).await
    }

    /// Asks the policy about a change that may not have had a trial.
    pub(super) async fn ask_policy(&self, context: &mut Context<'_>, count: u64) -> Result<bool> {
        let ask = async |tx: &mut ReadTx<'_>| approvals::is_required(tx, &self.spec, count).await;
        match context.store.read(ask).await {
            // A reader may not ask, and a database without the audit log has no policy. Both still
            // get a preview, and the triggers enforce the policy whatever the answer is.
            Err(error) if lacks_access(&error) => Ok(false),
            answer => answer,
        }
    }

    fn print_how_to_apply(&self, context: &mut Context<'_>, awaits_approval: bool) {
        let operation = self.spec.operation_id;
        let console = &mut *context.console;
        console.abbreviate(IdSpace::Operations, [operation]);
        console.note("The plan was saved, but not applied yet.");

        console.suggest_in_any_format(if awaits_approval {
            let purpose = "ask someone with another database role to run this";
            NextStep::new(&command!("operation approve {operation}"), purpose)
        } else {
            NextStep::new(&command!("operation apply {operation}"), "apply it")
        });
    }

    /// Prints the requirements of the real run.
    fn print_requirements(&self, context: &mut Context<'_>, preview: &Preview, trial: &Trial) {
        let count = preview.member_count;
        let count_is_optional = has_implied_count(self.action())
            || self.flags.expect.is_some()
            || self.bulk.max_items.is_some();
        let mut required_flags = confirmation_flags(context.console, count, count_is_optional);
        if self.flags.yes {
            required_flags.retain(|flag| flag != "--yes");
        }

        let canary_choice = self
            .bulk
            .pace
            .require_canary_choice(self.action(), &self.pace, count);
        if self.is_production && canary_choice.is_err() {
            required_flags.push(format!("--canary {SUGGESTED_CANARY} or --no-canary"));
        }

        let mut other_needs = Vec::new();
        if !context.console.is_interactive() && self.has_short_id(context) {
            other_needs.push("whole ids");
        }
        if trial.needs_approver && !self.flags.break_glass {
            other_needs.push(if self.spec.action.can_be_planned() {
                approver::APPROVAL_REQUIREMENT
            } else {
                "--break-glass, because a rule covers it and it can't wait for approval"
            });
        }
        trial.print_conclusion(
            context.console,
            &preview.requirements(),
            &required_flags,
            &other_needs,
        );
    }

    fn has_short_id(&self, context: &Context<'_>) -> bool {
        let mut words = context.argv.iter();
        words.any(|word| self.complete_id(word).is_some_and(|id| id != *word))
    }

    /// Returns the id of the item that a word of the command line names by its last digits.
    fn complete_id(&self, word: &str) -> Option<String> {
        let mut ids = self
            .named_ids
            .into_iter()
            .flatten()
            .map(ToString::to_string);
        (word.len() >= 8).then(|| ids.find(|id| id.ends_with(word)))?
    }

    /// Groups the matches without checking them. A dry run falls back to this if it can't read what
    /// the checks need.
    async fn preview_counts_only(
        &self,
        context: &mut Context<'_>,
        members: &MemberList,
        refusal: Error,
    ) -> Result<Conclusion> {
        let detail = self.choose_detail(context);
        let count = async |tx: &mut ReadTx<'_>| {
            Preview::counts_only(tx, self.action(), members, &detail).await
        };
        let preview = context.store.read(count).await?;
        context.update_layout();

        let cause = refusal.message_with_causes();
        context.console.note(&format!(
            "This dry run shows only counts, because checking the items failed: {cause}"
        ));
        for hint in refusal.hints() {
            context.console.note(&format!("  hint: {hint}"));
        }

        let conclusion = self
            .preview_report(&preview, &self.verb.overrides())
            .print(context)?;
        context
            .console
            .note(&format!("{DRY_RUN_NOTE} {WOULD_FAIL_TOO}"));

        Ok(conclusion)
    }
}

/// Whether the role lacks a privilege, or the database a table.
fn lacks_access(error: &Error) -> bool {
    matches!(error.status(), ExitStatus::Forbidden | ExitStatus::Schema)
}

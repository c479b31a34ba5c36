//! Shows a change to the operator, and asks for their consent. Nothing is stored until they agree.

use std::ops::ControlFlow;

use super::agreement::Consent;
use super::read_preview::{ListedItems, ServicePreview};
use super::{ChangeRun, declined, interference, refusal};
use crate::changes::consent::approver::ApprovalNeed;
use crate::changes::consent::prompt::{self, ConfirmationQuestion, RiskAnswer};
use crate::changes::engine::preview::Preview;
use crate::changes::engine::trial::Trial;
use crate::changes::report::preview_screen;
use crate::domain::change::ItemResult;
use crate::domain::conclusion::Conclusion;
use crate::domain::consent::ConfirmedPreview;
use crate::domain::stop::INCLUDES_OTHERS;
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;

impl ChangeRun<'_> {
    /// Shows the change and prompts if necessary, and returns what the operator agreed to.
    ///
    /// Breaks if nothing can be changed, and recording that would take a reason or a plan. Asking
    /// for a reason only to refuse would waste the operator's time.
    pub(super) async fn obtain_consent(
        &mut self,
        context: &mut Context<'_>,
    ) -> Result<ControlFlow<Conclusion, Consent>> {
        if self.flags.yes {
            self.warn_about_target(context).await?;
            return Ok(ControlFlow::Continue(Consent::without_preview(self.verb)));
        }

        let action = self.action();
        let previewed_at = interference::mark_preview(context).await?;
        let items = self.list_items(context).await?;
        let trial = Trial::default();
        let mut previewed = self.read_preview(context, &items, &trial).await?;
        if self
            .ask_about_stops(context, &items, &previewed.preview)
            .await?
        {
            self.guards.stops.includes_others = true;
            self.spec.selection[INCLUDES_OTHERS] = true.into();
            previewed = self.read_preview(context, &items, &trial).await?;
        }
        let ServicePreview {
            service,
            mut preview,
            ..
        } = previewed;

        let question = ConfirmationQuestion {
            action,
            service: &service,
            ready_count: preview.ready_if_confirmed(),
        };
        let must_ask = prompt::must_ask(context, &question, self.flags.yes)?;
        if question.ready_count == 0 && (self.needs_reason || self.needs_plan(items.count())) {
            preview_screen::show_refusal(context.console, action, &preview)?;
            refusal::suggest_explanation(context, &preview.items);
            let status = match preview.member_count {
                0 => context.list_exit_status(0),
                _ => ExitStatus::Conflict,
            };
            return Ok(ControlFlow::Break(status.into()));
        }

        let answer = if must_ask {
            self.ask(context, &preview).await?
        } else {
            RiskAnswer::Avoided
        };

        if answer == RiskAnswer::Avoided {
            self.complete_offer(context, &items, &mut preview).await?;
        }

        // An id can be in two tables, so each is remembered with its own.
        let shown = items.to_claims().into_iter().flat_map(|claim| {
            let table = claim.table;
            claim.ids.into_iter().map(move |id| (table, id))
        });
        let confirmed = ConfirmedPreview {
            shown: shown.collect(),
            refused: preview.refused_ids,
            previewed_at,
            ..ConfirmedPreview::default()
        };
        let outcomes = preview.items.into_iter();
        let (previewed, left_out) = outcomes.partition(|item| item.result == ItemResult::Done);

        let mut consent = Consent {
            preview: Some(confirmed),
            left_out,
            previewed: must_ask.then_some(previewed),
            ..Consent::without_preview(self.verb)
        };
        match answer {
            RiskAnswer::Accepted => consent.accept(preview.offer),
            RiskAnswer::Avoided => consent.decline(preview.offer),
        }
        Ok(ControlFlow::Continue(consent))
    }

    /// Asks whether to end other people's stops too, if the command has named any.
    async fn ask_about_stops(
        &self,
        context: &mut Context<'_>,
        items: &ListedItems<'_>,
        preview: &Preview,
    ) -> Result<bool> {
        let can_ask = context.console.is_interactive() && context.prior_consent().is_none();
        if preview.stopped.count == 0 || !self.guards.stops.names_stops || !can_ask {
            return Ok(false);
        }

        match items {
            // The answer covers all stops, so a sample of them is not enough.
            ListedItems::Selected(members) if !preview.covers_all_members() => {
                let will_prompt = true;
                let all = self.check_all(context, members, will_prompt).await?;
                all.stopped.ask(context, self.action())
            }
            _ => preview.stopped.ask(context, self.action()),
        }
    }

    /// Finds all items that are at risk, if the preview has found only those of a sample.
    ///
    /// That is slow, so it is skipped if there is nothing to hold. The change refuses such items by
    /// itself.
    async fn complete_offer(
        &self,
        context: &mut Context<'_>,
        items: &ListedItems<'_>,
        preview: &mut Preview,
    ) -> Result<()> {
        if !preview.offer.retried_anyway.is_empty()
            && !preview.covers_all_members()
            && let ListedItems::Selected(members) = items
        {
            let will_prompt = true;
            preview.offer = self.check_all(context, members, will_prompt).await?.offer;
        }
        Ok(())
    }

    /// Shows the preview, and asks for the reason and the confirmation.
    async fn ask(&mut self, context: &mut Context<'_>, preview: &Preview) -> Result<RiskAnswer> {
        let approval = self.find_approval_need(context, preview).await?;
        preview_screen::show_before_prompt(context.console, self.action(), preview, approval);
        self.survey
            .print_notes(context.console, &self.selected.members);
        if preview.has_late_types && context.is_requester() {
            context.console.note(
                "The runner skips the late ones unless its own configuration allows them too.",
            );
        }
        context.console.prepare_prompt();

        let answer = prompt::ask_about(context, self.action(), preview, self.needs_reason)
            .map_err(|error| declined::suggest_hold(error, preview))?;
        self.ensure_reason(context)?;
        Ok(answer)
    }

    /// Asks the policy which answers to the prompt would need an approver.
    async fn find_approval_need(
        &self,
        context: &mut Context<'_>,
        preview: &Preview,
    ) -> Result<Option<ApprovalNeed>> {
        let all_count = preview.ready_if_confirmed();
        if self.flags.break_glass || !self.ask_policy(context, all_count).await? {
            return Ok(None);
        }

        let safe_count = preview.ready_at_most();
        let has_choice = preview.has_safe_part() && safe_count < all_count;
        Ok(Some(
            if has_choice && !self.ask_policy(context, safe_count).await? {
                ApprovalNeed::IfRiskIsAccepted
            } else if preview.covers_all_members() {
                ApprovalNeed::Certain
            } else {
                ApprovalNeed::Likely
            },
        ))
    }

    /// Warns about the target of a change that has no preview. The name of the service is fetched
    /// only in production, where the warning shows it.
    async fn warn_about_target(&self, context: &mut Context<'_>) -> Result<()> {
        let service = if self.is_production {
            context
                .store
                .read(async |tx| Ok(tx.capabilities().service.clone()))
                .await?
        } else {
            String::new()
        };

        prompt::warn_about_target(context, &service);
        Ok(())
    }
}

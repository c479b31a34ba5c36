//! Stores a change as a plan, and applies it in chunks.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use uuid::Uuid;

use super::ChangeRun;
use super::agreement::{Consent, OmittedItems};
use super::any_verb::BatchTerms;
use crate::changes::consent::approver;
use crate::changes::engine::bulk::{self, PlanOptions};
use crate::changes::engine::preview::PreviewDetail;
use crate::changes::engine::preview::{self, Preview, PreviewOptions};
use crate::changes::engine::trial::Trial;
use crate::changes::report::{self, ItemReport, ReportStage};
use crate::domain::change::{ItemOutcome, ItemResult, ItemTally};
use crate::domain::conclusion::Conclusion;
use crate::domain::objection::ObjectionCode;
use crate::error::{Error, Result};
use crate::flags::recorded;
use crate::output::terminal::ProgressIndicator;
use crate::session::context::Context;
use crate::store::operator::bulk::{
    MemberList, MemberSelection, SavedPlan, choose_canary, drop_members, save_judged_counts,
};
use crate::store::{AuditedTx, CommitMode, TxDecision, TxResult, UnfinishedWork};

pub(super) const RESERVED_LATER_NOTE: &str =
    "The dead letters will be held once the plan is approved and applied.";

/// What planning found out about the selected members.
#[derive(Default)]
pub(super) struct PlanDraft {
    /// `None` if the preview is not needed, as with `--yes`, or there are no members.
    pub preview: Option<Preview>,
    pub omitted: OmittedItems,
}

pub(super) struct StoredPlan {
    pub plan: SavedPlan,
    pub draft: PlanDraft,
}

impl StoredPlan {
    fn from_tx_result(tx_result: TxResult<PlanDraft>) -> Result<Self> {
        match tx_result {
            TxResult::Planned(plan, draft) => Ok(Self { plan, draft }),
            TxResult::NeedsApprover(refusal) => Err(refusal),
            TxResult::Done(_) | TxResult::RolledBack(_) => Err(Error::bug("a plan was not saved")),
        }
    }
}

impl ChangeRun<'_> {
    pub(super) async fn apply_as_plan(
        &self,
        context: &mut Context<'_>,
        consent: &Consent,
    ) -> Result<Conclusion> {
        let stored = self.store_plan(context, consent).await?;
        let conclusion = self.apply_plan(context, &stored.plan, consent).await?;
        Ok(stored
            .draft
            .omitted
            .report(context.console, self.action(), conclusion))
    }

    /// Freezes the members as a plan.
    pub(super) async fn store_plan(
        &self,
        context: &mut Context<'_>,
        consent: &Consent,
    ) -> Result<StoredPlan> {
        let progress = self.start_progress(context);
        let detail = if self.applies_now {
            PreviewDetail::Nothing
        } else {
            self.choose_detail(context)
        };
        let plan = async |tx: &mut AuditedTx<'_>| {
            let count = self.select(tx, consent).await?;
            let draft = self
                .draft_plan(tx, count, consent, &detail, &progress)
                .await?;
            self.check_drift_since_preview(consent, &draft)?;

            consent.record_granted_flags(tx, tx.parameters().clone());
            Ok(TxDecision::SavePlan(draft))
        };

        StoredPlan::from_tx_result(
            context
                .store
                .start_operation(&self.spec, CommitMode::Apply, plan)
                .await?,
        )
    }

    /// Counts the items that have changed while the prompt was open as drift.
    fn check_drift_since_preview(&self, consent: &Consent, draft: &PlanDraft) -> Result<()> {
        if consent.preview.is_none() {
            return Ok(());
        }

        // The items that the preview refused are not members, so any refusal is new.
        let preview = draft.preview.as_ref();
        let refused_count = preview.map_or(0, Preview::skipped_count);
        let changed_count = draft.omitted.vanished_count + refused_count;
        self.pace
            .check_drift_since_preview(changed_count, consent.shown_count())
    }

    /// Previews the `selected_count` members, and records the options from which the verb can be
    /// rebuilt.
    pub(super) async fn draft_plan(
        &self,
        tx: &mut AuditedTx<'_>,
        selected_count: u64,
        consent: &Consent,
        detail: &PreviewDetail,
        progress: &ProgressIndicator,
    ) -> Result<PlanDraft> {
        // Chunks are applied without the preview, so the items that it showed as refused must stay
        // out of the plan.
        let omitted = OmittedItems {
            refused_count: match consent.refused_ids() {
                [] => 0,
                ids => drop_members(tx, ids).await?,
            },
            vanished_count: self.count_vanished(consent, selected_count),
        };

        let count = selected_count - omitted.refused_count;
        if self.applies_now && count == 0 {
            return Ok(PlanDraft {
                preview: None,
                omitted,
            });
        }

        self.require_canary_choice(count)?;
        let canary_size = match self.pace.canary {
            Some(count) => choose_canary(tx, count).await?,
            None => 0,
        };

        // With `--yes` nothing is shown, so the items are checked only as a baseline for
        // `--max-drift`.
        let preview = if !self.applies_now || self.pace.measures_drift() || !self.flags.yes {
            let operation = tx.operation_id();
            let members = MemberList::fetch_stored(tx, operation).await?;
            let verb = consent.restrict(self.verb);
            let options = PreviewOptions {
                overrides: &consent.overrides,
                guards: &self.guards,
                trial: &Trial::default(),
                will_prompt: false,
                detail: detail.clone(),
            };
            let preview =
                Preview::for_members(tx, &verb, &members, canary_size, &options, progress).await?;
            let checked = preview.checked_count.cast_signed();
            save_judged_counts(tx, checked, preview.ready_count().cast_signed()).await?;
            Some(preview)
        } else {
            preview::resolve_options(tx, self.verb).await?;
            None
        };

        tx.resolve_parameters(self.plan_parameters(preview.as_ref(), &consent.overrides));
        Ok(PlanDraft { preview, omitted })
    }

    /// The parameters that a plan records. The verb must have resolved its options.
    pub(super) fn plan_parameters(
        &self,
        preview: Option<&Preview>,
        overrides: &[&'static str],
    ) -> Value {
        let warnings = preview.map(Preview::warning_lines);
        let plan_options = PlanOptions {
            reserve: self.bulk.reserve,
            warnings: warnings.unwrap_or_default(),
        };

        recorded::merge([
            self.verb.parameters(),
            json!(plan_options),
            json!({"overrides": overrides, "pace": self.pace.parameters()}),
        ])
    }

    /// Applies a stored plan once it has the approvals that it needs.
    pub(super) async fn apply_plan(
        &self,
        context: &mut Context<'_>,
        plan: &SavedPlan,
        consent: &Consent,
    ) -> Result<Conclusion> {
        context.update_layout();
        let spec = &self.spec;
        let attribution = bulk::attribution(spec);

        if plan.members == 0 {
            return self.report(context, &self.to_result(Vec::new()), consent);
        }

        if plan.awaits && !self.flags.break_glass {
            self.report_waiting(context, plan, consent).await?;
            return Err(approver::awaiting_approval_error(
                spec.operation_id,
                self.action().name(),
            ));
        }

        context
            .store
            .progress()
            .set_unfinished(Some(UnfinishedWork::Items(spec.operation_id)));

        if plan.awaits {
            context.store.break_glass(spec, &attribution).await?;
        }
        if self.bulk.reserve {
            bulk::reserve(context, spec, bulk::AfterReserving::Apply).await?;
        }

        let lists_items = self.lists_items() && !context.console.layout().is_default_for_people();
        let reporting = bulk::RunReporting {
            unrecorded_skips: &self.foreseen_skips.outcomes,
            lists_items,
            not_agreed: consent.refused_ids().iter().map(not_agreed).collect(),
        };
        bulk::apply(
            context,
            &consent.restrict(self.verb),
            BatchTerms::new(&consent.overrides, Some(&self.guards)),
            spec,
            self.bulk.chunk,
            self.pace,
            reporting,
        )
        .await
    }

    /// Prints the items of a plan that is waiting for approval.
    async fn report_waiting(
        &self,
        context: &mut Context<'_>,
        plan: &SavedPlan,
        consent: &Consent,
    ) -> Result<()> {
        if self.bulk.reserve {
            context.console.note(RESERVED_LATER_NOTE);
        }

        let is_for_people = context.console.layout().is_default_for_people();
        let ids = match &self.selected.members {
            MemberSelection::Ids(ids) if self.named_ids.is_some() || !is_for_people => ids,
            _ => {
                let tally = ItemTally {
                    pending: plan.members.unsigned_abs(),
                    ..ItemTally::default()
                };
                let (operation, action) = (self.spec.operation_id, self.action().into());
                return report::report_recorded(context, operation, &action, tally).await;
            }
        };

        let refused_ids = BTreeSet::from_iter(consent.refused_ids());
        let outcome = |id: &Uuid| {
            if refused_ids.contains(id) {
                not_agreed(id)
            } else {
                approver::awaiting_approval_outcome(id)
            }
        };
        let waiting = self.to_result(ids.iter().map(outcome).collect());
        ItemReport::new(self.action(), ReportStage::Result, &waiting)
            .with_overrides(&consent.overrides)
            .print(context)?;
        Ok(())
    }
}

fn not_agreed(id: &Uuid) -> ItemOutcome {
    let message = "It was not part of the change that you confirmed.";
    ItemOutcome::new(id.to_string(), ItemResult::Skipped, message)
        .unchanged(ItemResult::Skipped, ObjectionCode::NotAgreed)
}

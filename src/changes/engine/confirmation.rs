//! Shows a change to the operator, and remembers exactly what they agreed to.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use uuid::Uuid;

use super::ChangeRun;
use super::plan::ChangeProposal;
use crate::changes::consent::prompt::{self, ConfirmationQuestion, RiskAnswer};
use crate::changes::engine::assessment::{Assessment, JudgeOptions};
use crate::changes::engine::trial::TrialRun;
use crate::changes::report::preview_screen;
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::conclusion::Conclusion;
use crate::domain::request::ConfirmedPreview;
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::recorded;
use crate::session::context::Context;
use crate::store::operator::bulk::take_all;
use crate::store::{AuditedTx, CommitMode, OperationSpec, ReadTx, TxDecision, TxResult};

/// An id with its work table, if known, because an id can be in two tables.
pub(super) type MemberKey = (Option<WorkTable>, Uuid);

/// The exact change that the operator agreed to.
#[derive(Default)]
pub(super) struct Consent {
    /// The override flags that were given, or granted at the prompt.
    pub overrides: Vec<&'static str>,
    /// Those of `overrides` that were granted at the prompt.
    pub granted_at_prompt: Vec<&'static str>,
    /// The items that were shown as refused. A change in one transaction skips them even if their
    /// objections have since gone away.
    pub left_out: Vec<ItemOutcome>,
    /// The predicted outcomes of the other items, which the result need not repeat.
    pub previewed: Vec<ItemOutcome>,
    pub was_prompted: bool,
}

impl Consent {
    /// Records `parameters` together with the overrides that were granted at the prompt, if any.
    pub fn record_granted_flags(&self, tx: &mut AuditedTx<'_>, parameters: Value) {
        if !self.granted_at_prompt.is_empty() {
            let granted = json!({
                "overrides": self.overrides,
                "granted_at_prompt": self.granted_at_prompt,
            });
            tx.resolve_parameters(recorded::merge([parameters, granted]));
        }
    }
}

impl ChangeRun<'_> {
    /// Works out what to ask the operator. Nothing is stored until they have agreed.
    pub(super) async fn prepare_question(
        &mut self,
        context: &mut Context<'_>,
    ) -> Result<ChangeProposal> {
        if self.flags.yes {
            self.propose_without_assessment(context).await
        } else if let Some(ids) = self.named_ids {
            self.assess_ids(context, ids, &TrialRun::default()).await
        } else {
            self.assess_selection(context).await
        }
    }

    /// Builds a proposal without an assessment, for `--yes`. The name of the service is fetched
    /// only in production, where a warning shows it.
    pub(super) async fn propose_without_assessment(
        &self,
        context: &mut Context<'_>,
    ) -> Result<ChangeProposal> {
        let service = if self.is_production {
            context
                .store
                .read(async |tx| Ok(tx.capabilities().service.clone()))
                .await?
        } else {
            String::new()
        };

        Ok(ChangeProposal {
            service,
            assessment: None,
        })
    }

    /// Assesses the given ids in a read-only transaction.
    pub(super) async fn assess_ids(
        &self,
        context: &mut Context<'_>,
        ids: &[Uuid],
        trial: &TrialRun,
    ) -> Result<ChangeProposal> {
        let overrides = self.verb.overrides();
        let options = JudgeOptions {
            overrides: &overrides,
            trial,
            will_prompt: self.applies_now,
        };
        let assess = async |tx: &mut ReadTx<'_>| {
            let malformed = &self.selected.malformed;
            let expected = self.flags.expect;
            let assessment =
                Assessment::for_ids(tx, self.verb, ids, malformed, &options, expected).await?;
            Ok(ChangeProposal {
                service: tx.capabilities().service.clone(),
                assessment: Some(assessment),
            })
        };

        let proposal = context.store.read(assess).await?;
        context.update_layout();
        Ok(proposal)
    }

    /// Assesses the matches of a filter in a transaction that is rolled back, and remembers them.
    async fn assess_selection(&mut self, context: &mut Context<'_>) -> Result<ChangeProposal> {
        let overrides = self.verb.overrides();
        let options = JudgeOptions {
            overrides: &overrides,
            trial: &TrialRun::default(),
            will_prompt: true,
        };
        let progress = self.start_progress(context);
        let mut shown = Vec::new();
        let assess = async |tx: &mut AuditedTx<'_>| {
            let count = self.select_expected(tx).await?;
            let proposal = self.propose(tx, count, &options, &progress).await?;
            for claim in take_all(tx).await? {
                shown.extend(claim.ids.iter().map(|id| (claim.table, *id)));
            }
            Ok(TxDecision::RollBack(proposal))
        };

        // Failures are recorded only for named ids, and this attempt may not have a reason yet.
        let spec = OperationSpec {
            reason: "preview".to_owned(),
            requested_ids: Vec::new(),
            ..self.spec.clone()
        };
        let tx_result = context
            .store
            .start_operation(&spec, CommitMode::Apply, assess)
            .await?;
        drop(progress);
        context.update_layout();

        let proposal = match tx_result {
            TxResult::RolledBack(proposal) => proposal,
            TxResult::NeedsApprover(refusal) => return Err(refusal),
            TxResult::Done(_) | TxResult::Planned(..) => {
                return Err(Error::bug("a preview was committed"));
            }
        };

        let refused = proposal
            .assessment
            .iter()
            .flat_map(|seen| &seen.refused_ids);
        self.previewed = Some(ConfirmedPreview {
            shown,
            refused: refused.copied().collect(),
            revision: None,
        });
        Ok(proposal)
    }

    /// Shows the change and prompts if necessary, and records what the operator agreed to.
    ///
    /// Returns `None` if nothing can be changed, and recording that would take a reason or a plan.
    /// Asking for a reason only to refuse would waste the operator's time, and a plan could change
    /// items without any prompt.
    pub(super) fn obtain_consent(
        &mut self,
        context: &mut Context<'_>,
        proposal: &ChangeProposal,
    ) -> Result<Option<Consent>> {
        let action = self.action();
        let assessment = proposal.assessment.as_ref();
        let question = ConfirmationQuestion {
            action,
            service: &proposal.service,
            ready_count: assessment
                .map_or(u64::from(self.flags.yes), Assessment::ready_if_confirmed),
        };
        let mut consent = Consent {
            overrides: self.verb.overrides(),
            was_prompted: prompt::must_ask(context, &question, self.flags.yes)?,
            ..Consent::default()
        };

        if question.ready_count == 0 && (self.needs_reason || self.needs_plan()) {
            preview_screen::show_refusal(context.console, action, assessment)?;
            return Ok(None);
        }

        if let Some(assessment) = assessment {
            if consent.was_prompted {
                preview_screen::show_before_prompt(context.console, action, assessment);
                self.note_ignored_matches(context);
                context.console.prepare_prompt();

                self.ensure_reason(context)?;
                if prompt::ask_about(context, action, assessment)? == RiskAnswer::Accepted {
                    consent.granted_at_prompt.extend(&assessment.offer.flags);
                    consent.overrides.extend(&assessment.offer.flags);
                } else if let Some(previewed) = &mut self.previewed {
                    // A plan must neither count nor reserve the items that were declined.
                    previewed.refused.extend(&assessment.offer.ids);
                }
            }

            let items = assessment.items.iter().cloned();
            (consent.previewed, consent.left_out) =
                items.partition(|item| item.result == ItemResult::Done);
        }
        if let Some(confirmed) = &self.confirmed {
            consent.left_out = self.left_out_by_requester(confirmed);
            consent.was_prompted = true;
        }

        self.ensure_reason(context)?;
        Ok(Some(consent))
    }

    /// The exit status of a change that ended because no item was ready.
    pub(super) fn conclude_unchanged(
        context: &Context<'_>,
        proposal: &ChangeProposal,
    ) -> Conclusion {
        match &proposal.assessment {
            Some(assessment) if assessment.member_count > 0 => ExitStatus::Conflict.into(),
            _ => context.list_exit_status(0).into(),
        }
    }

    /// The items that the requester saw as refused, and the named ids that they did not see at all.
    fn left_out_by_requester(&self, confirmed: &ConfirmedPreview) -> Vec<ItemOutcome> {
        let shown: BTreeSet<&Uuid> = confirmed.shown.iter().map(|(_, id)| id).collect();
        let unseen = self
            .named_ids
            .unwrap_or_default()
            .iter()
            .filter(|id| !shown.contains(id));

        confirmed
            .refused
            .iter()
            .chain(unseen)
            .map(|id| {
                ItemOutcome::new(
                    id.to_string(),
                    ItemResult::Skipped,
                    "it would not be changed",
                )
            })
            .collect()
    }
}

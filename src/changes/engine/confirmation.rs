//! Shows a change to the operator, and asks for their consent. Nothing is stored until they agree.

use std::ops::ControlFlow;

use uuid::Uuid;

use super::agreement::Consent;
use super::{ChangeRun, interference};
use crate::changes::consent::prompt::{self, ConfirmationQuestion, RiskAnswer};
use crate::changes::engine::assessment::{Assessment, JudgeOptions};
use crate::changes::engine::trial::TrialRun;
use crate::changes::report::preview_screen;
use crate::domain::change::ItemResult;
use crate::domain::conclusion::Conclusion;
use crate::domain::consent::ConfirmedPreview;
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::session::context::Context;
use crate::store::operator::bulk::{MemberClaim, preview_members, take_all};
use crate::store::{AuditedTx, CommitMode, OperationSpec, ReadTx, TxDecision, TxResult};

/// What a role may do to work out a preview.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PreviewAccess {
    /// It may write in a transaction that is rolled back.
    Write,
    ReadOnly,
}

/// The change that the operator is asked to confirm.
pub(super) struct ChangeProposal {
    service: String,
    pub assessment: Assessment,
    /// Each id with its work table, if known, because an id can be in two tables.
    shown: Vec<(Option<WorkTable>, Uuid)>,
}

impl ChangeProposal {
    fn new(tx: &ReadTx<'_>, assessment: Assessment, claims: &[MemberClaim]) -> Self {
        let shown = claims
            .iter()
            .flat_map(|claim| claim.ids.iter().map(|id| (claim.table, *id)));
        Self {
            service: tx.capabilities().service.clone(),
            assessment,
            shown: shown.collect(),
        }
    }
}

impl ChangeRun<'_> {
    /// Shows the change and prompts if necessary, and returns what the operator agreed to.
    ///
    /// Breaks if nothing can be changed, and recording that would take a reason or a plan. Asking
    /// for a reason only to refuse would waste the operator's time.
    pub(super) async fn obtain_consent(
        &mut self,
        context: &mut Context<'_>,
        access: PreviewAccess,
    ) -> Result<ControlFlow<Conclusion, Consent>> {
        if self.flags.yes {
            self.warn_about_target(context).await?;
            return Ok(ControlFlow::Continue(Consent::without_preview(self.verb)));
        }

        let action = self.action();
        let previewed_at = interference::mark_preview(context).await?;
        let ChangeProposal {
            service,
            assessment,
            shown,
        } = match (self.named_ids, access) {
            (Some(ids), _) => self.assess_ids(context, ids, &TrialRun::default()).await?,
            (None, PreviewAccess::Write) => self.assess_as_plan(context).await?,
            (None, PreviewAccess::ReadOnly) => self.assess_matches(context).await?,
        };

        let question = ConfirmationQuestion {
            action,
            service: &service,
            ready_count: assessment.ready_if_confirmed(),
        };
        let must_ask = prompt::must_ask(context, &question, self.flags.yes)?;
        if question.ready_count == 0 && (self.needs_reason || self.needs_plan(shown.len() as u64)) {
            preview_screen::show_refusal(context.console, action, &assessment)?;
            let status = match assessment.member_count {
                0 => context.list_exit_status(0),
                _ => ExitStatus::Conflict,
            };
            return Ok(ControlFlow::Break(status.into()));
        }

        let answer = if must_ask {
            self.ask(context, &assessment)?
        } else {
            RiskAnswer::Avoided
        };

        let mut overrides = self.verb.overrides();
        let mut preview = ConfirmedPreview {
            shown,
            refused: assessment.refused_ids,
            previewed_at,
            ..ConfirmedPreview::default()
        };
        let offer = assessment.offer;
        match answer {
            RiskAnswer::Accepted => {
                overrides.extend(&offer.flags);
                preview.granted_at_prompt = offer.flags.into_iter().map(str::to_owned).collect();
            }
            // A plan must neither count nor reserve the items that were declined.
            RiskAnswer::Avoided => preview.refused.extend(offer.ids),
        }

        let items = assessment.items.into_iter();
        let (predicted, left_out) = items.partition(|item| item.result == ItemResult::Done);
        Ok(ControlFlow::Continue(Consent {
            overrides,
            preview: Some(preview),
            left_out,
            predicted: must_ask.then_some(predicted),
        }))
    }

    /// Shows the preview, and asks for the reason and the confirmation.
    fn ask(&mut self, context: &mut Context<'_>, assessment: &Assessment) -> Result<RiskAnswer> {
        preview_screen::show_before_prompt(context.console, self.action(), assessment);
        self.note_ignored_matches(context);
        context.console.prepare_prompt();

        let answer = prompt::ask_about(context, self.action(), assessment, self.needs_reason)?;
        self.ensure_reason(context)?;
        Ok(answer)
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

    /// Assesses the given ids in a read-only transaction.
    pub(super) async fn assess_ids(
        &self,
        context: &mut Context<'_>,
        ids: &[Uuid],
        trial: &TrialRun,
    ) -> Result<ChangeProposal> {
        let options = JudgeOptions {
            overrides: &self.verb.overrides(),
            trial,
            will_prompt: self.applies_now,
        };
        let assess = async |tx: &mut ReadTx<'_>| {
            let malformed = &self.selected.malformed;
            let expected = self.flags.expect;
            let assessment =
                Assessment::for_ids(tx, self.verb, ids, malformed, &options, expected).await?;
            let claims = [MemberClaim::from_ids(ids)];
            Ok(ChangeProposal::new(tx, assessment, &claims))
        };

        let proposal = context.store.read(assess).await?;
        context.update_layout();
        Ok(proposal)
    }

    /// Assesses the matches of a filter in a read-only transaction.
    pub(super) async fn assess_matches(&self, context: &mut Context<'_>) -> Result<ChangeProposal> {
        let options = JudgeOptions {
            overrides: &self.verb.overrides(),
            trial: &TrialRun::default(),
            will_prompt: self.applies_now,
        };
        let progress = self.start_progress(context);
        let assess = async |tx: &mut ReadTx<'_>| {
            let members = &self.selected.members;
            let claims = preview_members(tx, members, self.action()).await?;
            let count = claims.iter().map(|claim| claim.ids.len() as u64).sum();
            self.check_match_count(count, self.count_is_optional)?;
            self.require_canary_choice(count)?;

            let assessment =
                Assessment::for_matches(tx, self.verb, members, &claims, &options, &progress)
                    .await?;
            Ok(ChangeProposal::new(tx, assessment, &claims))
        };

        let proposal = context.store.read(assess).await?;
        context.update_layout();
        Ok(proposal)
    }

    /// Assesses the matches of a filter as a plan that is rolled back, which describes a large
    /// change in more detail.
    async fn assess_as_plan(&self, context: &mut Context<'_>) -> Result<ChangeProposal> {
        let consent = Consent::without_preview(self.verb);
        let options = JudgeOptions {
            overrides: &consent.overrides,
            trial: &TrialRun::default(),
            will_prompt: true,
        };
        let progress = self.start_progress(context);
        let assess = async |tx: &mut AuditedTx<'_>| {
            let count = self.select(tx, &consent).await?;
            let draft = self
                .draft_plan(tx, count, &consent, &options, &progress)
                .await?;
            let claims = take_all(tx).await?;
            let assessment = draft.assessment.unwrap_or_default();
            let proposal = ChangeProposal::new(tx, assessment, &claims);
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

        match tx_result {
            TxResult::RolledBack(proposal) => Ok(proposal),
            TxResult::NeedsApprover(refusal) => Err(refusal),
            TxResult::Done(_) | TxResult::Planned(..) => Err(Error::bug("a preview was committed")),
        }
    }
}

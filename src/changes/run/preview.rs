//! `--dry-run` and `--plan-only`: what a change would do and what it would need.

use super::{Change, RESERVED_LATER, Strategy, expect, has_implied_count};
use crate::changes::assessment::Assessment;
use crate::changes::bulk as chunks;
use crate::changes::locked::OnLocked;
use crate::changes::requirements::{DRY, approval};
use crate::changes::trial::{self, Trial};
use crate::changes::{report, second_person};
use crate::context::Context;
use crate::domain::printed::command;
use crate::error::{Error, ExitStatus, Result};
use crate::store::record::approvals;
use crate::store::record::bulk::{Claim, choose, take_all};
use crate::store::{AuditedTx, Begun, Mode, Next};

impl Change<'_> {
    pub(super) async fn preview(&self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let dry = self.flags.dry_run;
        let trial = if dry { self.try_out(context).await? } else { Trial::default() };
        let (plan, proposal) = match self.named {
            Some(ids) => (None, Some(self.assess_ids(context, ids, &trial).await?)),
            None => {
                let mode = if dry { Mode::DryRun } else { Mode::Apply };
                let progress = self.progress(context);
                let begin = async |tx: &mut AuditedTx<'_>| {
                    self.begin(tx, &Strategy::Planned, (&trial, &progress)).await
                };
                match context.store.operate(&self.request, mode, begin).await {
                    Ok(Begun::Planned(plan, proposal)) => (Some(plan), proposal),
                    Ok(Begun::Done(_) | Begun::Left(_)) => return Err(Error::bug("a plan was not kept")),
                    Err(error) if dry && cannot_write_plan(&error) => {
                        return self.count(context, error).await;
                    }
                    Err(error) => return Err(error),
                }
            }
        };
        context.adopt_server_clock();
        let Some(assessment) = proposal.and_then(|proposal| proposal.assessment) else {
            return Err(Error::bug("a plan was not looked at"));
        };
        let (count, awaits) = (assessment.members, plan.as_ref().is_some_and(|plan| plan.awaits));
        let kept = self.bulk.plan_only && count > 0;
        if kept && self.bulk.reserve {
            match awaits {
                true => context.console.note(RESERVED_LATER),
                false => chunks::reserve(context, &self.request).await?,
            }
        }
        let digest = plan.as_ref().map(|plan| plan.digest.as_str());
        report::preview(
            context,
            &self.request,
            &assessment,
            (self.named.is_some(), &self.given),
            (digest, kept),
        )?;
        let operation = self.request.operation_id;
        if kept && awaits {
            context.console.note(&format!(
                "The plan is kept, and nothing of it is done yet. A second person, with another database role, has to approve it: {}",
                command!("operation approve {operation}")
            ));
        } else if kept {
            let apply = command!("operation apply {operation}");
            context
                .console
                .note(&format!("The plan is kept, and nothing of it is done yet. Do it with {apply}"));
        } else {
            trial.print_why_plan_only(context.console);
            self.print_requirements(context, &assessment, awaits || trial.second_person, &trial);
        }
        Ok(if self.named.is_some() { ExitStatus::Ok } else { context.status_of_list(count) })
    }

    /// Makes the whole change and rolls it back, unless it has too many items for a trial.
    async fn try_out(&self, context: &mut Context<'_>) -> Result<Trial> {
        Trial::of(async |approved| {
            let attempt = async |tx: &mut AuditedTx<'_>| {
                let count = match self.named {
                    Some(ids) => ids.len() as u64,
                    None => choose(tx, &self.chosen.members, self.verb.action()).await?,
                };
                if count > trial::ITEMS as u64 {
                    return Ok(Next::Leave(Err(trial::TOO_MANY)));
                }
                if approved {
                    approvals::break_glass(tx).await?;
                }
                let (claims, on_locked) = match self.named {
                    Some(ids) => (vec![Claim::named(ids)], OnLocked::Wait),
                    None => (take_all(tx).await?, OnLocked::Defer),
                };
                Ok(match self.at_once(tx, claims, on_locked).await? {
                    Next::Done(places, outcomes) => Next::Done(places, outcomes),
                    _ => Next::Leave(Err("others hold some of the rows")),
                })
            };
            Ok(match context.store.operate(&self.request, Mode::DryRun, attempt).await? {
                Begun::Done(settled) => Ok(settled.outcomes),
                Begun::Left(why) | Begun::Planned(_, why) => why,
            })
        })
        .await
    }

    /// Prints what the real run would need.
    fn print_requirements(
        &self,
        context: &mut Context<'_>,
        assessment: &Assessment,
        awaits: bool,
        trial: &Trial,
    ) {
        let count = assessment.members;
        let counted = has_implied_count(self.verb.action())
            || self.flags.expect.is_some()
            || self.bulk.max_items.is_some();
        let mut approval = approval(context.console, count, counted);
        approval.retain(|flag| flag != "--yes" || !self.flags.yes);
        if self.production
            && self.bulk.pace.require_canary_choice(self.verb.action(), &self.pace, count).is_err()
        {
            approval.push("--canary 50 or --no-canary".to_owned());
        }
        let also = if awaits && !self.flags.break_glass { &[second_person::NEEDED][..] } else { &[] };
        trial.conclude(context.console, &assessment.requirements(), &approval, also);
    }

    /// Counts the matches in a read-only transaction. A dry run falls back to this when it cannot write the members of
    /// a plan.
    async fn count(&self, context: &mut Context<'_>, refusal: Error) -> Result<ExitStatus> {
        let counted =
            context.store.read(async |tx| Assessment::counted(tx, &self.chosen.members).await).await?;
        let Some(assessment) = counted else { return Err(refusal) };
        context.adopt_server_clock();
        expect(assessment.members, self.flags.expect, self.bulk, true)?;
        let cause = refusal.with_causes();
        context.console.note(&format!(
            "this dry run is the read-only plan, which counts alone; making one failed: {cause}"
        ));
        for hint in refusal.hints() {
            context.console.note(&format!("  hint: {hint}"));
        }
        report::preview(context, &self.request, &assessment, (false, &self.given), (None, false))?;
        context.console.note(&format!("{DRY}; the real run would be refused: {refusal}"));
        Ok(context.status_of_list(assessment.members))
    }
}

/// Whether a plan could not be written because a privilege or our schema is missing, or the server is read-only.
fn cannot_write_plan(error: &Error) -> bool {
    matches!(error.status(), ExitStatus::Forbidden | ExitStatus::Schema)
}

//! Withdraws the proposed compensations of the sagas that are not quiet, and remembers the others
//! for the next run.

use super::cases::{Reconciliation, SagaCase};
use crate::base::duration::format_coarse;
use crate::base::text::counted;
use crate::changes::consent::prompt::ask_to_include;
use crate::domain::saga::need::{NeedKind, SagaNeed};
use crate::domain::saga::repair::RepairProposal;
use crate::domain::saga::{SagaDefinition, SagaStatus};
use crate::error::Result;
use crate::output::format::Screen;
use crate::sagas::activity;
use crate::sagas::findings::FindingScope;
use crate::sagas::quiet::{self, QuietHistory, Sightings};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::quiet_sagas::SagaSighting;
use crate::store::service::sagas::messages::SagaItemScope;
use crate::store::service::streams::delays::may_any_instance_claim;

impl Reconciliation {
    /// Looks at the messages of the cases. This comes after the probes, so that the recorded time
    /// is close to that of the look.
    pub(super) async fn require_quiet(
        &mut self,
        context: &mut Context<'_>,
        definition: &SagaDefinition,
        scope: FindingScope<'_>,
        is_attended: bool,
    ) -> Result<()> {
        let mut cases = Vec::from_iter(self.cases.iter_mut().filter(|case| case.saga.is_some()));
        let sagas = Vec::from_iter(cases.iter().filter_map(|case| case.saga.as_ref()));
        let activities = activity::fetch(context, definition, &sagas, SagaItemScope::All).await?;
        let ids = cases.iter().map(|case| case.saga_id.clone()).collect();
        let history = QuietHistory::fetch(context, definition, ids).await?;

        let is_working = is_service_working(context).await?;
        // During an outage, the reason to wait is the service and not the quiet period.
        let history = if is_working { history } else { None };

        let mut sightings = Vec::new();
        for (case, activity) in cases.iter_mut().zip(activities) {
            case.activity = activity;
            sightings.extend(case.check_quiet(history.as_ref(), is_attended));
            if let Some(need) = &case.need {
                activity::abbreviate(context, &need.message);
            }
        }

        if is_working {
            return quiet::record(context, definition, scope, Sightings::Of(sightings)).await;
        }

        self.wait_for_service();
        quiet::record(context, definition, scope, Sightings::ServiceIsDown).await
    }

    fn wait_for_service(&mut self) {
        for case in &mut self.cases {
            self.awaits_service |= case.wait_for_service();
        }
    }

    /// Asks whether to include the compensations that a job would postpone. Enter leaves them out.
    pub(super) fn ask_about_early(
        &mut self,
        context: &mut Context<'_>,
        definition: &SagaDefinition,
    ) -> Result<()> {
        let early = Vec::from_iter(
            self.cases
                .iter_mut()
                .filter(|case| case.is_early && case.has_proposed_repair()),
        );
        let Some(period) = definition.quiet_period else {
            return Ok(());
        };
        if early.is_empty() {
            return Ok(());
        }

        let mut screen = Screen::with_headline(format!(
            "{} may still be in progress, because a published message leaves no trace.",
            counted(early.len(), "saga", "sagas")
        ));
        screen.line(format!(
            "A scheduled run would wait {}.",
            format_coarse(period)
        ));
        screen.indented(|list| {
            list.lines(early.iter().map(|case| case.describe_briefly()));
        });
        context.console.show_before_prompt(&screen);
        context.console.prepare_prompt();

        let them = if early.len() == 1 { "it" } else { "them" };
        if !ask_to_include(
            context,
            &format!("Include {them} anyway?"),
            them,
            Vec::new(),
        )? {
            for case in early {
                case.proposal = Some(RepairProposal::Wait(quiet::describe_period(period)));
            }
        }
        Ok(())
    }
}

/// Whether any instance may claim work. A standby can't tell, and can't repair anything either.
pub(super) async fn is_service_working(context: &mut Context<'_>) -> Result<bool> {
    let read = async |tx: &mut ReadTx<'_>| {
        Ok(tx.capabilities().is_standby || may_any_instance_claim(tx).await?)
    };
    context.store.read(read).await
}

impl SagaCase {
    /// Withdraws a new repair, and returns whether there was one. While the service is down, a saga that is
    /// under way looks like one that is stuck. An interrupted repair has been decided, so it goes on.
    pub(super) fn wait_for_service(&mut self) -> bool {
        let is_new = matches!(self.proposal, Some(RepairProposal::Make(_)))
            && self.resumable_repair().is_none();
        if is_new {
            let why = "no instance may claim work, so it may only be waiting for the service";
            self.proposal = Some(RepairProposal::Wait(why.to_owned()));
        }
        is_new
    }

    /// Returns what to record, unless this run has learned nothing about how quiet the saga is.
    fn check_quiet(
        &mut self,
        history: Option<&QuietHistory>,
        is_attended: bool,
    ) -> Option<SagaSighting> {
        let mut sighting = SagaSighting {
            saga_id: self.saga_id.clone(),
            digest: None,
        };
        if let Some(need) = SagaNeed::before_refund(self.status?, &self.activity, is_attended) {
            self.wait_for(need);
            return Some(sighting);
        }
        if !self.is_compensation_proposed() {
            return None;
        }

        let history = history?;
        let digest = self
            .activity
            .digest_with(self.saga.as_ref()?, &self.answers);
        // An interrupted repair has been decided, and may already hold the saga's messages.
        if self.resumable_repair().is_none()
            && let Some(why) = history.describe_wait(&self.saga_id, &digest)
        {
            if is_attended {
                self.is_early = true;
            } else {
                self.proposal = Some(RepairProposal::Wait(why));
            }
        }
        sighting.digest = Some(digest);
        Some(sighting)
    }

    fn wait_for(&mut self, need: SagaNeed) {
        // The message of a saga that the service has tried to compensate may be its refund.
        let awaits_own_refund = need.message.is_some()
            && self.open_repair.is_none()
            && matches!(
                need.status,
                SagaStatus::Compensating | SagaStatus::CompensationFailed
            );

        if self.is_compensation_proposed() {
            self.proposal = Some(match need.kind {
                NeedKind::Time => RepairProposal::Wait(need.summary()),
                _ => RepairProposal::Human(need.summary()),
            });
            self.need = Some(need);
        } else if awaits_own_refund {
            self.need = Some(need);
        }
    }
}

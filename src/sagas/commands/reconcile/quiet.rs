//! Withdraws the proposed compensations of the sagas that are not quiet, and remembers the others
//! for the next run.

use super::cases::{Reconciliation, SagaCase};
use crate::base::duration::format_coarse;
use crate::base::instant::Instant;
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
use crate::store::operator::quiet_sagas::{SagaSighting, fetch_server_start};
use crate::store::service::sagas::messages::SagaItemScope;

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

        let working_since = quiet::find_working_since(context).await?;
        let rules = QuietRules {
            definition,
            now: context.store.server_now().unwrap_or_else(|| context.now()),
            // During an outage, the reason to wait is the service and not the quiet period.
            history: history.as_ref().zip(working_since),
            server_started_at: context.store.read(fetch_server_start).await?,
            is_attended,
        };

        let mut sightings = Vec::new();
        for (case, activity) in cases.iter_mut().zip(activities) {
            case.activity = activity;
            sightings.extend(case.check_quiet(&rules));
            if let Some(need) = &case.need {
                activity::abbreviate(context, &need.message);
            }
        }

        if working_since.is_some() {
            return quiet::record(context, definition, scope, Sightings::Of(sightings)).await;
        }

        self.wait_for_service();
        quiet::record(context, definition, scope, Sightings::ServiceIsDown).await
    }

    fn wait_for_service(&mut self) {
        for case in &mut self.cases {
            // An interrupted repair has to stay due. It waits just before its effect instead.
            if case.has_proposed_repair() && case.resumable_repair().is_none() {
                case.wait_for_service();
                self.awaits_service = true;
            }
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
        let period = definition.quiet_period;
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

/// What decides whether the sagas of one run have been quiet for long enough.
struct QuietRules<'r> {
    definition: &'r SagaDefinition,
    now: Instant,
    /// What earlier runs have seen, and since when the service has been working.
    history: Option<(&'r QuietHistory, Instant)>,
    server_started_at: Instant,
    is_attended: bool,
}

impl SagaCase {
    /// Withdraws the proposed repair. While the service is down, a saga that is under way looks like
    /// one that is stuck.
    pub(super) fn wait_for_service(&mut self) {
        self.proposal = Some(RepairProposal::Wait(quiet::SERVICE_IS_DOWN.to_owned()));
    }

    /// Returns what to record, unless this run has learned nothing about how quiet the saga is.
    fn check_quiet(&mut self, rules: &QuietRules<'_>) -> Option<SagaSighting> {
        let is_attended = rules.is_attended;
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

        let (history, working_since) = rules.history?;
        let digest = self
            .activity
            .digest_with(self.saga.as_ref()?, &self.answers);
        // An interrupted repair has been decided, and may already hold the saga's messages.
        if self.resumable_repair().is_none() {
            let last_look = self.last_probed.as_ref().map(|it| it.at);
            // The instances may have outlived an outage of the database since the last look.
            let mut starts = vec![working_since];
            if last_look.is_some_and(|look| look < rules.server_started_at) {
                starts.push(rules.server_started_at);
            }
            let restart =
                |start| history.describe_restart(&self.saga_id, &digest, start, last_look);
            let wait = history.describe_wait(&self.saga_id, &digest);
            let wait = wait.or_else(|| starts.into_iter().find_map(restart));
            if is_attended {
                self.is_early = wait.is_some();
                // The released message may be the service's own refund, so the prompt doesn't offer it.
                let release = self
                    .activity
                    .describe_recent_release(rules.definition, rules.now);
                self.postpone(release);
            } else {
                self.postpone(wait);
            }
        }
        sighting.digest = Some(digest);
        Some(sighting)
    }

    fn postpone(&mut self, why: Option<String>) {
        if let Some(why) = why {
            self.proposal = Some(RepairProposal::Wait(why));
        }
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
            self.need = Some(Box::new(need));
        } else if awaits_own_refund {
            self.need = Some(Box::new(need));
        }
    }
}

//! Carries the answers of the probes from one run to the next. They never decide a repair, but only
//! which sagas are examined first, which silence suggests an outage, and what is posted.

use std::collections::BTreeSet;

use super::cases::{Reconciliation, SagaCase};
use crate::domain::invariant::RepairPolicy;
use crate::domain::saga::probed::ProbedSaga;
use crate::domain::saga::{SagaDefinition, SagaStatus};
use crate::error::{ExitStatus, Result};
use crate::sagas::findings::FindingScope;
use crate::sagas::probe::{Prober, Silence};
use crate::session::context::Context;
use crate::store::operator::probed_sagas;
use crate::store::{CommitMode, ReadTx};

impl SagaCase {
    /// The answers of this run, or else the stored ones if the saga hasn't changed since.
    pub(super) fn known_answers(&self) -> Option<&ProbedSaga> {
        let known = self.probed.as_deref().or(self.last_probed.as_deref())?;
        (known.revision == self.saga.as_ref()?.revision()).then_some(known)
    }

    pub(super) fn was_silent(&self) -> bool {
        self.last_probed
            .as_ref()
            .is_some_and(|it| it.silent_probe.is_some())
    }

    /// Whether its probes have failed before although no participant was down.
    fn is_known_to_fail(&self) -> bool {
        self.last_probed.as_ref().is_some_and(|it| it.fails_alone)
    }

    /// Whether it has ended and no job would repair it, so that nothing waits for its probes.
    pub(super) fn is_only_watched(&self) -> bool {
        let has_ended = self.status.and_then(SagaStatus::is_terminal) == Some(true);
        has_ended && self.policy() == RepairPolicy::Human
    }

    pub(super) fn interpret_silence(&self, prober: Prober) -> Silence {
        let fails_alone = self.is_known_to_fail() || (self.was_silent() && prober.has_full_answers);
        if fails_alone || self.is_only_watched() {
            Silence::ConcernsOnlyThisSaga
        } else {
            Silence::SuggestsOutage
        }
    }
}

impl Reconciliation {
    pub(super) async fn recall_probes(
        &mut self,
        context: &mut Context<'_>,
        definition: &SagaDefinition,
    ) -> Result<()> {
        let read =
            async |tx: &mut ReadTx<'_>| probed_sagas::fetch(tx, &definition.name, None).await;
        let mut by_id = context.store.read(read).await?;
        for case in &mut self.cases {
            case.last_probed = by_id.remove(&case.saga_id).map(Box::new);
        }
        Ok(())
    }

    /// Orders more cases than a run can examine, so that none of them hides the others for good.
    ///
    /// Half of the places go to those that can be repaired, the paid ones first, because a repair
    /// needs a second look. The rest go to those that were probed longest ago, or never.
    pub(super) fn take_turns(&mut self, limit: usize) {
        let mut repairable = Vec::from_iter(self.cases.iter().filter_map(|case| {
            let probed = case.last_probed.as_ref().filter(|it| it.is_repairable())?;
            Some((probed.is_unpaid(), case.saga_id.clone()))
        }));
        repairable.sort_by_key(|(is_unpaid, _)| *is_unpaid);
        repairable.truncate(limit.div_ceil(2));
        let preferred = BTreeSet::from_iter(repairable.into_iter().map(|(_, id)| id));

        self.cases.sort_by_cached_key(|case| {
            let probed_at = case.last_probed.as_ref().map(|it| it.at);
            (
                !preferred.contains(&case.saga_id),
                case.saga.is_none(),
                probed_at,
            )
        });
    }

    /// Stores what the probes have said, unless it is a dry run or the role may not.
    pub(super) async fn record_probes(
        &self,
        context: &mut Context<'_>,
        definition: &SagaDefinition,
        scope: FindingScope<'_>,
        are_participants_up: bool,
    ) -> Result<()> {
        let probed = Vec::from_iter(self.cases.iter().filter_map(|case| {
            let mut probed = *case.probed.clone()?;
            probed.is_held_up = case.need.is_some();
            probed.fails_alone =
                probed.silent_probe.is_some() && (are_participants_up || case.is_known_to_fail());
            Some((case.saga_id.clone(), probed))
        }));
        if probed.is_empty() || scope.mode == CommitMode::DryRun {
            return Ok(());
        }

        let store = &mut context.store;
        match store
            .record_probes(scope.service, &definition.name, &probed)
            .await
        {
            // The warning about the findings has already said so.
            Err(error) if error.status() == ExitStatus::Forbidden => Ok(()),
            result => result,
        }
    }
}

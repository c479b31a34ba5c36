//! Decides whether quiet sagas have been so for long enough, by what earlier runs have seen.

use std::time::Duration;

use super::findings::FindingScope;
use crate::base::duration::format_coarse;
use crate::base::instant::Instant;
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::repair::RepairKey;
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::operator::quiet_sagas::{self, QuietSaga, SagaSighting};
use crate::store::service::streams::delays::fetch_working_since;
use crate::store::{CommitMode, ReadTx};

pub const SERVICE_IS_DOWN: &str =
    "no instance may claim work, so the saga may only be waiting for the service";

/// Since when an instance has been claiming work, or `None` if the service is down.
pub async fn find_working_since(context: &mut Context<'_>) -> Result<Option<Instant>> {
    let read = async |tx: &mut ReadTx<'_>| {
        // A standby can't tell, and can't repair anything either.
        if tx.capabilities().is_standby {
            return Ok(Some(Instant::NegInfinity));
        }
        fetch_working_since(tx).await
    };
    context.store.read(read).await
}

/// What earlier runs have recorded about some sagas.
pub struct QuietHistory {
    period: Duration,
    sagas: Vec<QuietSaga>,
    now: Instant,
}

impl QuietHistory {
    /// Returns `None` if the sagas have no quiet period.
    pub async fn fetch(
        context: &mut Context<'_>,
        definition: &SagaDefinition,
        saga_ids: Vec<String>,
    ) -> Result<Option<Self>> {
        let period = definition.quiet_period;
        if period.is_zero() {
            return Ok(None);
        }

        let read = async |tx: &mut ReadTx<'_>| {
            Ok(Self {
                period,
                sagas: quiet_sagas::fetch(tx, &definition.name, saga_ids).await?,
                now: tx.now(),
            })
        };
        context.store.read(read).await.map(Some)
    }

    /// Says why a job must wait before it compensates a saga that is quiet now, if it must.
    pub fn describe_wait(&self, saga_id: &str, digest: &str) -> Option<String> {
        let is_over = self
            .period_end(saga_id, digest)
            .is_some_and(|end| end <= self.now);
        (!is_over).then(|| describe_period(self.period))
    }

    /// Says that a job must wait because the service or its database has only just started, if it must.
    ///
    /// The start may have ended an outage that no run has seen. A saga doesn't wait if its period
    /// was over before both that start and the last look, so a nightly restart can't stop all refunds.
    pub fn describe_restart(
        &self,
        saga_id: &str,
        digest: &str,
        started_at: Instant,
        last_look: Option<Instant>,
    ) -> Option<String> {
        let end = self.period_end(saga_id, digest)?;
        let was_over = last_look.is_some_and(|look| end <= look.min(started_at));
        let is_recent = started_at.saturating_add(self.period) > self.now;
        (is_recent && !was_over).then(|| {
            format!(
                "the service or its database started in the last {}, so it may still be catching up",
                format_coarse(self.period)
            )
        })
    }

    fn period_end(&self, saga_id: &str, digest: &str) -> Option<Instant> {
        let mut sagas = self.sagas.iter();
        let same = sagas.find(|saga| saga.saga_id == saga_id && saga.digest == digest)?;
        Some(same.since.saturating_add(self.period))
    }
}

pub fn describe_period(period: Duration) -> String {
    let period = format_coarse(period);
    format!("it may still be in progress, so it has to stay unchanged for {period} first")
}

/// What a run has learned about how quiet the sagas of its kind are.
pub enum Sightings {
    Of(Vec<SagaSighting>),
    /// No instance may claim work, so even the sagas that it hasn't examined have made no progress.
    ServiceIsDown,
}

/// Records what this run has seen, unless it is a dry run or the role may not.
pub async fn record(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    scope: FindingScope<'_>,
    sightings: Sightings,
) -> Result<()> {
    if definition.quiet_period.is_zero() || scope.mode == CommitMode::DryRun {
        return Ok(());
    }

    let store = &mut context.store;
    let saga = &definition.name;
    let recorded = match sightings {
        Sightings::Of(sagas) if sagas.is_empty() => Ok(()),
        Sightings::Of(sagas) => store.record_sightings(scope.service, saga, &sagas).await,
        Sightings::ServiceIsDown => store.forget_sightings(scope.service, saga).await,
    };
    match recorded {
        // The warning about the findings has already said so.
        Err(error) if error.status() == ExitStatus::Forbidden => Ok(()),
        result => result,
    }
}

/// Starts the quiet period of a saga again, because a repair has found that it isn't quiet.
pub async fn restart(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    key: &RepairKey,
) -> Result<()> {
    if definition.quiet_period.is_zero() {
        return Ok(());
    }

    let not_quiet = [SagaSighting {
        saga_id: key.saga_id.clone(),
        digest: None,
    }];
    let store = &mut context.store;
    store
        .record_sightings(&key.service, &key.saga, &not_quiet)
        .await
}

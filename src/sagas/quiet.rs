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
use crate::store::{CommitMode, ReadTx};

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
        let Some(period) = definition.quiet_period else {
            return Ok(None);
        };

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
        let mut sagas = self.sagas.iter();
        let same = sagas.find(|saga| saga.saga_id == saga_id && saga.digest == digest);
        if same.is_some_and(|saga| saga.since.saturating_add(self.period) <= self.now) {
            return None;
        }

        Some(describe_period(self.period))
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
    if definition.quiet_period.is_none() || scope.mode == CommitMode::DryRun {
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
    if definition.quiet_period.is_none() {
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

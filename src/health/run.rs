//! Runs checks against each service, in few round trips and in one transaction unless a check
//! fails.
//!
//! `check`, `overview`, `watch` and `metrics` all get their data from here.

use std::collections::VecDeque;

use super::cache::{CheckOptions, ServiceCache};
use super::checks::{CHECKS, HealthCheck, standby};
use super::evaluate::{CheckResult, ThresholdOverrides};
use crate::base::instant::Instant;
use crate::domain::check::CheckState;
use crate::error::Result;
use crate::store::operator::checks;
use crate::store::service::partial_reads::{self, TablePart};
use crate::store::{ReadTx, Store};

/// One run of the checks on one service.
pub struct CheckRound {
    pub service: String,
    /// The server's time when the round began.
    pub now: Instant,
    pub cache: ServiceCache,
    pub results: Vec<CheckResult>,
    remaining: VecDeque<&'static HealthCheck>,
    is_finished: bool,
}

/// Runs every check with its default thresholds on each service in scope.
pub async fn run_all_checks(store: &mut Store, options: &CheckOptions) -> Result<Vec<CheckRound>> {
    let selected: Vec<&'static HealthCheck> = CHECKS.iter().collect();
    run_checks(store, options, &selected, &ThresholdOverrides::default()).await
}

/// Runs the given checks on each service in scope. A check that fails becomes an UNKNOWN result,
/// not an error.
pub async fn run_checks(
    store: &mut Store,
    options: &CheckOptions,
    selected: &[&'static HealthCheck],
    overrides: &ThresholdOverrides,
) -> Result<Vec<CheckRound>> {
    let mut rounds = store
        .read_each(async |tx| {
            let mut round = CheckRound::begin(tx, options, selected).await;
            round.prefetch(tx).await;
            round.run_remaining(tx, overrides).await;
            Ok(round)
        })
        .await?;

    for round in &mut rounds {
        let service = round.service.clone();
        // A failed check may have aborted the transaction, so the remaining checks get a new one.
        while !round.is_finished {
            let resume = async |tx: &mut ReadTx<'_>| {
                round.run_remaining(tx, overrides).await;
                Ok(())
            };
            store.read_service(&service, resume).await?;
        }
    }

    Ok(rounds)
}

impl CheckRound {
    /// Queues the checks, and narrows the very large tables that they read.
    async fn begin(
        tx: &mut ReadTx<'_>,
        options: &CheckOptions,
        selected: &[&'static HealthCheck],
    ) -> Self {
        let mut round = Self {
            service: tx.capabilities().service.clone(),
            now: tx.now(),
            cache: ServiceCache::new(options.clone()),
            results: Vec::new(),
            remaining: selected.iter().copied().collect(),
            is_finished: false,
        };

        // No result from a standby can be trusted without knowing its lag.
        let has_standby_check = selected
            .iter()
            .any(|check| check.name == standby::CHECK.name);
        if tx.capabilities().is_standby && !has_standby_check {
            round.remaining.push_front(&standby::CHECK);
        }

        for part in [TablePart::Outbox, TablePart::DeadLetters] {
            let is_read = selected
                .iter()
                .any(|check| check.table_part() == Some(part));
            if is_read && partial_reads::narrow(tx, part).await {
                round.cache.partial_tables.push(part);
            }
        }
        round
    }

    /// Sends all queries that do not depend on another's result in one round trip.
    async fn prefetch(&self, tx: &mut ReadTx<'_>) {
        let mut queries = vec![checks::acknowledgements_query(tx)];
        for check in &self.remaining {
            queries.extend((check.prefetch)(tx, &self.cache.options));
        }
        tx.prefetch(queries).await;
    }

    /// Runs the remaining checks, then applies acknowledgements. Returns early if a check aborts
    /// the transaction.
    async fn run_remaining(&mut self, tx: &mut ReadTx<'_>, overrides: &ThresholdOverrides) {
        while let Some(check) = self.remaining.pop_front() {
            let reading = (check.run)(tx, &mut self.cache).await;
            if reading
                .as_ref()
                .is_ok_and(|reading| reading.values.is_empty())
            {
                continue;
            }

            let mut result = CheckResult::new(&self.service, check, overrides, reading);
            let is_partial = check
                .table_part()
                .is_some_and(|part| self.cache.partial_tables.contains(&part));
            if is_partial && result.error_status.is_none() {
                result.make_lower_bound();
            }

            self.results.push(result);
            if tx.is_aborted() {
                return;
            }
        }

        self.is_finished = true;
        self.apply_acknowledgements(tx).await;
        self.mark_unreliable_results(tx);
    }

    async fn apply_acknowledgements(&mut self, tx: &mut ReadTx<'_>) {
        if self
            .results
            .iter()
            .all(|result| result.state == CheckState::Ok)
        {
            return;
        }

        // If the acknowledgements cannot be read, nothing is silenced.
        if let Ok(acknowledgements) = checks::fetch_acknowledgements(tx).await {
            for result in &mut self.results {
                result.apply_acknowledgement(&acknowledgements, tx.now());
            }
        }
    }

    /// Turns results into UNKNOWN if the session can't see enough to support them.
    fn mark_unreliable_results(&mut self, tx: &ReadTx<'_>) {
        let capabilities = tx.capabilities();
        let is_standby_check = |result: &CheckResult| result.name == standby::CHECK.name;
        let is_out_of_date = self
            .results
            .iter()
            .any(|result| is_standby_check(result) && result.state != CheckState::Ok);

        for result in &mut self.results {
            if is_standby_check(result) || result.error_status.is_some() {
                continue;
            }

            let is_ok = result.effective_state() == CheckState::Ok;
            if is_ok && capabilities.has_partial_view {
                result.mark_unknown("row-level security may hide rows from this role");
            } else if is_ok && is_out_of_date {
                result.mark_unknown("the standby may be out of date");
            } else if !is_ok && capabilities.is_standby && result.name == "roles" {
                result.mark_unknown("a standby can't see which instances hold a role");
            }
        }
    }
}

//! Runs checks against each service, in few round trips and in one transaction unless a check
//! fails.
//!
//! `check`, `overview`, `watch` and `metrics` all get their data from here.

use std::collections::VecDeque;

use super::acknowledgements;
use super::cache::{CheckOptions, ServiceCache};
use super::checks::{CHECKS, CheckName, HealthCheck, standby};
use super::evaluate::{CheckResult, ThresholdOverrides};
use crate::base::instant::Instant;
use crate::domain::check::CheckState;
use crate::error::Result;
use crate::store::operator::checks::{self, Acknowledgement};
use crate::store::service::partial_reads::{self, TablePart};
use crate::store::service::schema::audit_log::AuditSchema;
use crate::store::{ReadTx, Store};

/// One run of the checks on one service.
pub struct CheckRound {
    pub service: String,
    /// The other services whose dead letters are in the same table.
    pub shares_dead_letters_with: Vec<String>,
    pub audit_schema: AuditSchema,
    /// The server's time when the round began.
    pub now: Instant,
    pub cache: ServiceCache,
    pub results: Vec<CheckResult>,
    /// The results that are not reported, because their checks found nothing.
    omitted: Vec<CheckResult>,
    acknowledgements: Vec<Acknowledgement>,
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

        if options.ends_acknowledgements {
            round.end_cleared_acknowledgements(store).await;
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
            shares_dead_letters_with: tx.capabilities().shares_dead_letters_with.clone(),
            audit_schema: tx.capabilities().audit_schema,
            now: tx.now(),
            cache: ServiceCache::new(options.clone()),
            results: Vec::new(),
            omitted: Vec::new(),
            acknowledgements: Vec::new(),
            remaining: selected.iter().copied().collect(),
            is_finished: false,
        };

        // No result from a standby can be trusted without knowing its lag.
        let has_standby_check = selected
            .iter()
            .any(|check| check.name == CheckName::Standby);
        if tx.capabilities().is_standby && !has_standby_check {
            round.remaining.push_front(&standby::CHECK);
        }

        for part in [TablePart::Outbox, TablePart::DeadLetters] {
            let is_read = selected
                .iter()
                .any(|check| check.name.table_part() == Some(part));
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
        tx.prefetch("run the checks", queries).await;
    }

    /// Runs the remaining checks, then applies acknowledgements. Returns early if a check aborts
    /// the transaction.
    async fn run_remaining(&mut self, tx: &mut ReadTx<'_>, overrides: &ThresholdOverrides) {
        while let Some(check) = self.remaining.pop_front() {
            let reading = (check.run)(tx, &mut self.cache).await;
            let is_omitted = reading.as_ref().is_ok_and(|reading| reading.is_omitted);
            let options = &self.cache.options;
            let mut result = CheckResult::new(&self.service, check, options, overrides, reading);
            if is_omitted {
                if !result.measurements.is_empty() {
                    self.omitted.push(result);
                }
                continue;
            }

            let is_partial = check
                .name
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
        // If the acknowledgements cannot be read, nothing is silenced.
        self.acknowledgements = checks::fetch_acknowledgements(tx).await.unwrap_or_default();
        for result in &mut self.results {
            if result.state != CheckState::Ok {
                acknowledgements::apply(tx, result, &self.acknowledgements).await;
            }
        }
    }

    /// Records which acknowledged problems are gone, so that the next problem isn't silenced.
    async fn end_cleared_acknowledgements(&self, store: &mut Store) {
        for result in self.results.iter().chain(&self.omitted) {
            if let Some(cleared) =
                acknowledgements::find_cleared(result, &self.acknowledgements, self.now)
                && let Err(error) = store
                    .mark_acknowledgement_cleared(cleared.operation_id)
                    .await
            {
                // A standby can't store this, and its result must not depend on that.
                tracing::debug!("the acknowledgement stays: {}", error.message_with_causes());
            }
        }
    }

    /// Turns results into UNKNOWN if the session can't see enough to support them.
    fn mark_unreliable_results(&mut self, tx: &ReadTx<'_>) {
        let capabilities = tx.capabilities();
        let is_standby_check = |result: &CheckResult| result.name == CheckName::Standby;
        let is_out_of_date = self
            .results
            .iter()
            .any(|result| is_standby_check(result) && result.state != CheckState::Ok);

        for result in self.results.iter_mut().chain(&mut self.omitted) {
            if is_standby_check(result) || result.error_status.is_some() {
                continue;
            }

            let is_ok = result.effective_state() == CheckState::Ok;
            if is_ok && capabilities.has_partial_view {
                result.mark_unknown("row-level security may hide rows from this role");
            } else if is_ok && is_out_of_date {
                result.mark_unknown("the standby may be out of date");
            } else if !is_ok && capabilities.is_standby && result.name == CheckName::Roles {
                result.mark_unknown("a standby can't see which instances hold a role");
            }
        }
    }
}

//! Runs checks against each service, in few round trips and in one transaction unless a check
//! fails.
//!
//! `check`, `overview`, `watch` and `metrics` all get their data from here.

use std::collections::VecDeque;

use super::cache::{CheckOptions, ServiceCache};
use super::checks::{PROBES, Probe, standby};
use super::evaluate::{Finding, ThresholdOverrides};
use crate::base::instant::Instant;
use crate::domain::check::State;
use crate::error::Result;
use crate::store::operator::checks;
use crate::store::service::partial_reads::{self, Part};
use crate::store::{ReadTx, Store};

/// The checks of one service.
pub struct Round {
    pub service: String,
    /// The server's time when the round began.
    pub now: Instant,
    pub cache: ServiceCache,
    pub findings: Vec<Finding>,
    remaining: VecDeque<&'static Probe>,
    finished: bool,
}

/// Runs every check with its default thresholds on each service in scope.
pub async fn run_all_checks(store: &mut Store, options: &CheckOptions) -> Result<Vec<Round>> {
    let probes: Vec<&'static Probe> = PROBES.iter().collect();
    run_checks(store, options, &probes, &ThresholdOverrides::default()).await
}

/// Runs the given checks on each service in scope. A check that fails becomes an UNKNOWN finding,
/// not an error.
pub async fn run_checks(
    store: &mut Store,
    options: &CheckOptions,
    probes: &[&'static Probe],
    overrides: &ThresholdOverrides,
) -> Result<Vec<Round>> {
    let begun = store.read_each(async |tx| {
        let mut round = Round {
            service: tx.capabilities().service.clone(),
            now: tx.now(),
            cache: ServiceCache::new(options.clone()),
            findings: Vec::new(),
            remaining: probes.iter().copied().collect(),
            finished: false,
        };

        // No result from a standby can be trusted without knowing its lag.
        if tx.capabilities().standby && probes.iter().all(|probe| probe.name != standby::PROBE.name)
        {
            round.remaining.push_front(&standby::PROBE);
        }

        for part in [Part::Outbox, Part::DeadLetters] {
            if probes.iter().any(|probe| probe.part() == Some(part))
                && partial_reads::narrow(tx, part).await
            {
                round.cache.parts.push(part);
            }
        }

        round.prefetch(tx).await;
        round.run_remaining(tx, overrides).await;
        Ok(round)
    });
    let mut rounds = begun.await?;

    for round in &mut rounds {
        let service = round.service.clone();
        // A failed check may have aborted the transaction, so the remaining checks get a new one.
        while !round.finished {
            let resumed = store.read_of(&service, async |tx| {
                round.run_remaining(tx, overrides).await;
                Ok(())
            });
            resumed.await?;
        }
    }

    Ok(rounds)
}

impl Round {
    /// Sends all queries that do not depend on another's result in one round trip.
    async fn prefetch(&self, tx: &mut ReadTx<'_>) {
        let mut questions = vec![checks::ask_acknowledged(tx)];
        questions.extend(
            self.remaining
                .iter()
                .flat_map(|probe| (probe.prefetch)(tx, &self.cache.options)),
        );
        tx.foresee(questions).await;
    }

    /// Runs the remaining checks, then applies acknowledgements. Returns early if a check aborts
    /// the transaction.
    async fn run_remaining(&mut self, tx: &mut ReadTx<'_>, overrides: &ThresholdOverrides) {
        while let Some(probe) = self.remaining.pop_front() {
            let reading = (probe.run)(tx, &mut self.cache).await;
            if reading
                .as_ref()
                .is_ok_and(|reading| reading.values.is_empty())
            {
                continue;
            }

            let mut finding = Finding::new(&self.service, probe, overrides, reading);
            if finding.failed.is_none()
                && probe
                    .part()
                    .is_some_and(|part| self.cache.parts.contains(&part))
            {
                finding.make_lower_bound();
            }

            self.findings.push(finding);
            if tx.is_broken() {
                return;
            }
        }

        self.finished = true;
        if self
            .findings
            .iter()
            .any(|finding| finding.state != State::Ok)
        {
            // If the acknowledgements cannot be read, nothing is silenced.
            if let Ok(known) = checks::acknowledged(tx).await {
                self.findings
                    .iter_mut()
                    .for_each(|finding| finding.apply_acknowledgement(&known, tx.now()));
            }
        }

        self.withdraw_unfounded(tx);
    }

    /// Turns results into UNKNOWN if the session can't see enough to support them.
    fn withdraw_unfounded(&mut self, tx: &ReadTx<'_>) {
        let seen = tx.capabilities();
        let is_lag = |finding: &Finding| finding.name == standby::PROBE.name;
        let out_of_date = self
            .findings
            .iter()
            .any(|finding| is_lag(finding) && finding.state != State::Ok);

        for finding in self
            .findings
            .iter_mut()
            .filter(|finding| !is_lag(finding) && finding.failed.is_none())
        {
            let is_calm = finding.counts_as() == State::Ok;
            if is_calm && seen.partial_view {
                finding.withdraw("row-level security may hide rows from this role");
            } else if is_calm && out_of_date {
                finding.withdraw("the standby may be out of date");
            } else if !is_calm && seen.standby && finding.name == "roles" {
                finding.withdraw("a standby can't see which instances hold a role");
            }
        }
    }
}

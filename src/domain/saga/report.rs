//! Statistics for one kind of saga: success rate, durations, late sagas and money at risk.

use std::collections::BTreeMap;
use std::time::Duration;

use super::stuck::StuckCriterion;
use super::{Saga, SagaDefinition, SagaStatus};
use crate::base::amount::Amount;
use crate::base::instant::Instant;

/// Counts sagas by status, and collects their durations.
#[derive(Clone, Debug, Default)]
pub struct SagaStatistics {
    counts: BTreeMap<SagaStatus, i64>,
    /// The durations of finished sagas, in microseconds.
    durations: Vec<u64>,
    /// Sagas that are stuck past their deadline or SLA.
    pub late_count: i64,
    /// Unfinished sagas with too little data to tell whether they are late.
    pub maybe_late_count: i64,
    /// Finished sagas with an unknown duration.
    pub untimed_count: i64,
    /// The money in unfinished sagas, by currency. The key is `None` for rows without a currency.
    pub at_risk: BTreeMap<Option<String>, MoneyAtRisk>,
}

/// Money in one currency.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MoneyAtRisk {
    /// The sum, or `None` on overflow.
    pub amount: Option<Amount>,
    /// Sagas included in the sum.
    pub saga_count: i64,
    /// Sagas left out because their amount is unknown.
    pub unknown_amount_count: i64,
}

impl Default for MoneyAtRisk {
    fn default() -> Self {
        Self {
            amount: Some(Amount::ZERO),
            saga_count: 0,
            unknown_amount_count: 0,
        }
    }
}

impl MoneyAtRisk {
    pub(super) fn add(&mut self, amount: Option<Amount>) {
        match amount {
            Some(amount) => {
                self.amount = self.amount.and_then(|sum| sum.checked_add(amount));
                self.saga_count += 1;
            }
            None => self.unknown_amount_count += 1,
        }
    }
}

impl SagaStatistics {
    pub fn add(&mut self, definition: &SagaDefinition, saga: &Saga, now: Instant) {
        let status = definition.status(saga);
        *self.counts.entry(status).or_default() += 1;

        match status.is_terminal() {
            Some(true) => self.add_finished(saga),
            Some(false) => self.add_unfinished(definition, saga, now),
            None => {}
        }
    }

    fn add_finished(&mut self, saga: &Saga) {
        if let (Some(start), Some(end)) = (saga.started_at, saga.updated_at)
            && let Some(duration) = end.since(start)
        {
            let micros = u64::try_from(duration.as_micros()).unwrap_or(u64::MAX);
            self.durations.push(micros);
        } else {
            self.untimed_count += 1;
        }
    }

    fn add_unfinished(&mut self, definition: &SagaDefinition, saga: &Saga, now: Instant) {
        let money = self.at_risk.entry(saga.currency.clone()).or_default();
        money.add(saga.amount);

        if let Some(judgement) = definition.judge(saga, now) {
            if judgement.is_late() {
                self.late_count += 1;
            }
            if judgement.unknown_criteria.contains(&StuckCriterion::Age) {
                self.maybe_late_count += 1;
            }
        }
    }

    /// The number of sagas with this status.
    pub fn count(&self, status: SagaStatus) -> i64 {
        self.counts.get(&status).copied().unwrap_or(0)
    }

    pub fn total(&self) -> i64 {
        self.counts.values().sum()
    }

    /// Returns `(succeeded, ended)`, or `None` if no saga has ended or some outcomes are unknown.
    pub fn success_ratio(&self) -> Option<(i64, i64)> {
        let succeeded = self.count(SagaStatus::Succeeded);
        let ended = succeeded + self.count(SagaStatus::Failed);
        if ended == 0 || self.count(SagaStatus::Ended) > 0 {
            return None;
        }
        Some((succeeded, ended))
    }

    /// A percentile of the durations. It uses the nearest rank, so it is always a measured value.
    pub fn percentile(&mut self, percent: usize) -> Option<Duration> {
        self.durations.sort_unstable();
        let rank = (self.durations.len() * percent).div_ceil(100).max(1);
        self.durations
            .get(rank - 1)
            .map(|&micros| Duration::from_micros(micros))
    }
}

/// The period by which a report is grouped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReportPeriod {
    Hour,
    /// A day, in UTC.
    Day,
    /// A week, from Monday, in UTC.
    Week,
}

impl ReportPeriod {
    /// The start of the period that contains `time`, or `None` for an infinity.
    pub fn start_of(self, time: Instant) -> Option<Instant> {
        const HOUR: i64 = 3_600_000_000;

        // 1970-01-01 was a Thursday.
        let (length, offset) = match self {
            Self::Hour => (HOUR, 0),
            Self::Day => (24 * HOUR, 0),
            Self::Week => (7 * 24 * HOUR, 3 * 24 * HOUR),
        };
        let micros = time.unix_micros()?.checked_add(offset)?;

        Some(Instant::from_unix_micros(
            micros - micros.rem_euclid(length) - offset,
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::saga::checkout_definition;

    const NOW: Instant = Instant::from_unix_micros(1_796_040_000_000_000);

    fn saga(state: &str, minutes: u64) -> Saga {
        let started_at = Some(NOW.saturating_sub(Duration::from_secs(minutes * 60)));
        Saga {
            state: Some(state.to_owned()),
            started_at,
            updated_at: Some(NOW),
            ..Saga::from_id("1")
        }
    }

    fn collect_statistics(sagas: &[Saga]) -> SagaStatistics {
        let mut statistics = SagaStatistics::default();
        for saga in sagas {
            statistics.add(&checkout_definition(), saga, NOW);
        }
        statistics
    }

    #[test]
    fn percentiles_are_times_that_were_measured() {
        let ended: Vec<Saga> = (1..=20).map(|minutes| saga("COMPLETED", minutes)).collect();
        let minutes = |minutes: u64| Some(Duration::from_secs(minutes * 60));
        let mut statistics = collect_statistics(&ended);
        assert_eq!(
            (statistics.percentile(50), statistics.percentile(95)),
            (minutes(10), minutes(19))
        );

        let mut single = collect_statistics(&ended[..1]);
        assert_eq!(
            (single.percentile(50), single.percentile(95)),
            (minutes(1), minutes(1))
        );
        assert_eq!(SagaStatistics::default().percentile(50), None);
    }

    #[test]
    fn the_success_rate_needs_finished_sagas_with_known_outcomes() {
        let sagas = [
            saga("COMPLETED", 1),
            saga("COMPLETED", 2),
            saga("FAILED", 3),
            saga("PAID", 4),
        ];
        assert_eq!(collect_statistics(&sagas).success_ratio(), Some((2, 3)));
        assert_eq!(collect_statistics(&sagas[3..]).success_ratio(), None);

        let without_state = Saga {
            state: None,
            terminal: Some(true),
            ..saga("", 1)
        };
        assert_eq!(
            collect_statistics(&[saga("COMPLETED", 1), without_state]).success_ratio(),
            None
        );
    }

    #[test]
    fn money_at_risk_is_summed_exactly_per_currency() {
        let saga_with = |state: &str, amount: &str, currency: &str| Saga {
            amount: amount.parse().ok(),
            currency: Some(currency.to_owned()),
            ..saga(state, 1)
        };
        let statistics = collect_statistics(&[
            saga_with("PAID", "0.1", "EUR"),
            saga_with("COMPENSATION_FAILED", "0.20", "EUR"),
            saga_with("PAID", "5", "JPY"),
            saga_with("PAID", "", "EUR"),
            saga_with("COMPLETED", "99", "EUR"),
        ]);
        let euro = &statistics.at_risk[&Some("EUR".to_owned())];
        assert_eq!(
            euro.amount.map(|amount| amount.to_string()).as_deref(),
            Some("0.30")
        );
        assert_eq!((euro.saga_count, euro.unknown_amount_count), (2, 1));
        assert_eq!(statistics.at_risk[&Some("JPY".to_owned())].saga_count, 1);
    }

    #[test]
    fn a_period_begins_on_the_hour_the_day_and_on_monday() {
        // 2026-11-30 was a Monday.
        let time = |text: &str| crate::domain::saga::row::parse_time(text).unwrap();
        let sunday_night = time("2026-12-06T23:59:59Z");
        assert_eq!(
            ReportPeriod::Hour.start_of(sunday_night),
            Some(time("2026-12-06T23:00:00Z"))
        );
        assert_eq!(
            ReportPeriod::Day.start_of(sunday_night),
            Some(time("2026-12-06T00:00:00Z"))
        );
        assert_eq!(
            ReportPeriod::Week.start_of(sunday_night),
            Some(time("2026-11-30T00:00:00Z"))
        );
        assert_eq!(ReportPeriod::Week.start_of(Instant::Infinity), None);
    }
}

//! Figures about the sagas of one kind: how many end well, how long they take, which are late, and how much money is at
//! risk.

use std::collections::BTreeMap;
use std::time::Duration;

use super::{Definition, Saga, Standing};
use crate::domain::tools::amount::Amount;
use crate::domain::tools::instant::Instant;

/// Sagas counted by where they stand, with the times of those that are at their end.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    /// How many there are of each standing.
    counts: BTreeMap<Standing, i64>,
    /// How long those that are at their end took, in microseconds.
    took: Vec<u64>,
    /// Stuck past their deadline or SLA.
    pub late: i64,
    /// Running sagas of which it is not known whether they are late.
    pub late_unknown: i64,
    /// Sagas that have ended, but of which it is not known how long they took.
    pub untimed: i64,
    /// The money in running sagas, by currency; `None` where the row names none.
    pub at_risk: BTreeMap<Option<String>, Money>,
}

/// Money in one currency.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Money {
    /// The sum; `None` where it has more digits than fit.
    pub amount: Option<Amount>,
    /// The sagas whose amount is in it.
    pub sagas: i64,
    /// The sagas whose amount is not known, and not in it.
    pub unknown: i64,
}

impl Default for Money {
    fn default() -> Self {
        Self { amount: Some(Amount::ZERO), sagas: 0, unknown: 0 }
    }
}

impl Tally {
    /// Counts a saga.
    pub fn add(&mut self, definition: &Definition, saga: &Saga, now: Instant) {
        let standing = definition.standing(saga);
        *self.counts.entry(standing).or_default() += 1;
        match standing.terminal() {
            Some(true) => {
                match saga.updated_at.zip(saga.started_at).and_then(|(end, start)| end.since(start)) {
                    Some(took) => self.took.push(u64::try_from(took.as_micros()).unwrap_or(u64::MAX)),
                    None => self.untimed += 1,
                }
            }
            Some(false) => {
                let money = self.at_risk.entry(saga.currency.clone()).or_default();
                match saga.amount {
                    Some(amount) => {
                        money.amount = money.amount.and_then(|sum| sum.checked_add(amount));
                        money.sagas += 1;
                    }
                    None => money.unknown += 1,
                }
                if let Some(judgement) = definition.judge(saga, now) {
                    self.late += i64::from(judgement.late());
                    self.late_unknown += i64::from(judgement.unknown.contains(&super::stuck::Test::Age));
                }
            }
            None => {}
        }
    }

    /// How many stand so.
    pub fn count(&self, standing: Standing) -> i64 {
        self.counts.get(&standing).copied().unwrap_or(0)
    }

    /// How many there are.
    pub fn total(&self) -> i64 {
        self.counts.values().sum()
    }

    /// How many of the sagas that have ended succeeded, and how many have ended. `None` where there are none, or where
    /// it is not known of some whether they did.
    pub fn success(&self) -> Option<(i64, i64)> {
        let (succeeded, failed) = (self.count(Standing::Succeeded), self.count(Standing::Failed));
        (self.count(Standing::Ended) == 0 && succeeded + failed > 0)
            .then_some((succeeded, succeeded + failed))
    }

    /// The time within which this percentage of the sagas ended. It is one that was measured (the nearest rank).
    pub fn percentile(&mut self, percent: usize) -> Option<Duration> {
        self.took.sort_unstable();
        let rank = (self.took.len() * percent).div_ceil(100).max(1);
        self.took.get(rank - 1).map(|&micros| Duration::from_micros(micros))
    }
}

/// A length of the periods of a report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Period {
    /// An hour.
    Hour,
    /// A day, in UTC.
    Day,
    /// A week, from Monday, in UTC.
    Week,
}

impl Period {
    /// The beginning of the period in which `time` is; `None` for an infinity.
    pub fn of(self, time: Instant) -> Option<Instant> {
        const HOUR: i64 = 3_600_000_000;
        // 1970-01-01 was a Thursday.
        let (length, offset) = match self {
            Self::Hour => (HOUR, 0),
            Self::Day => (24 * HOUR, 0),
            Self::Week => (7 * 24 * HOUR, 3 * 24 * HOUR),
        };
        let micros = time.unix_micros()?.checked_add(offset)?;
        Some(Instant::from_unix_micros(micros - micros.rem_euclid(length) - offset))
    }
}

#[cfg(test)]
mod tests {
    use super::super::checkout;
    use super::*;

    const NOW: Instant = Instant::from_unix_micros(1_796_040_000_000_000);

    fn saga(state: &str, minutes: u64) -> Saga {
        let started_at = Some(NOW.saturating_sub(Duration::from_secs(minutes * 60)));
        Saga { state: Some(state.to_owned()), started_at, updated_at: Some(NOW), ..Saga::named("1") }
    }

    fn tally(sagas: &[Saga]) -> Tally {
        let mut tally = Tally::default();
        sagas.iter().for_each(|saga| tally.add(&checkout(), saga, NOW));
        tally
    }

    #[test]
    fn percentiles_are_times_that_were_measured() {
        let ended: Vec<Saga> = (1..=20).map(|minutes| saga("COMPLETED", minutes)).collect();
        let minutes = |minutes: u64| Some(Duration::from_secs(minutes * 60));
        let mut all = tally(&ended);
        assert_eq!((all.percentile(50), all.percentile(95)), (minutes(10), minutes(19)));
        let mut one = tally(&ended[..1]);
        assert_eq!((one.percentile(50), one.percentile(95)), (minutes(1), minutes(1)));
        assert_eq!(Tally::default().percentile(50), None);
    }

    #[test]
    fn a_success_is_a_share_of_what_ended_and_is_known() {
        let sagas = [saga("COMPLETED", 1), saga("COMPLETED", 2), saga("FAILED", 3), saga("PAID", 4)];
        assert_eq!(tally(&sagas).success(), Some((2, 3)));
        assert_eq!(tally(&sagas[3..]).success(), None);
        let untold = Saga { state: None, terminal: Some(true), ..saga("", 1) };
        assert_eq!(tally(&[saga("COMPLETED", 1), untold]).success(), None);
    }

    #[test]
    fn money_at_risk_is_exact_and_of_one_currency_each() {
        let with = |state: &str, amount: &str, currency: &str| Saga {
            amount: amount.parse().ok(),
            currency: Some(currency.to_owned()),
            ..saga(state, 1)
        };
        let found = tally(&[
            with("PAID", "0.1", "EUR"),
            with("COMPENSATION_FAILED", "0.20", "EUR"),
            with("PAID", "5", "JPY"),
            with("PAID", "", "EUR"),
            with("COMPLETED", "99", "EUR"),
        ]);
        let euro = &found.at_risk[&Some("EUR".to_owned())];
        assert_eq!(euro.amount.map(|amount| amount.to_string()).as_deref(), Some("0.30"));
        assert_eq!((euro.sagas, euro.unknown), (2, 1));
        assert_eq!(found.at_risk[&Some("JPY".to_owned())].sagas, 1);
    }

    #[test]
    fn a_period_begins_on_the_hour_the_day_and_on_monday() {
        // 2026-11-30 was a Monday.
        let time = |text: &str| super::super::row::parse_time(text).unwrap();
        let late = time("2026-12-06T23:59:59Z");
        assert_eq!(Period::Hour.of(late), Some(time("2026-12-06T23:00:00Z")));
        assert_eq!(Period::Day.of(late), Some(time("2026-12-06T00:00:00Z")));
        assert_eq!(Period::Week.of(late), Some(time("2026-11-30T00:00:00Z")));
        assert_eq!(Period::Week.of(Instant::Infinity), None);
    }
}

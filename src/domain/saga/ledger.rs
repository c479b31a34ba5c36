//! Compares sagas with a provider's report to find missing, orphaned, duplicate and different
//! payments.
//!
//! Sums are exact. Changes made after the report do not count as differences.

use std::collections::{BTreeMap, BTreeSet};

use super::money::format_money;
use super::{Saga, SagaDefinition, SagaStatus};
use crate::base::amount::Amount;
use crate::base::ids::parse_uuid;
use crate::base::instant::Instant;

/// A report's payments for one saga.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReportEntry {
    /// The sum per currency, or `None` on overflow. Refunds are negative.
    pub sums: BTreeMap<Option<String>, Option<Amount>>,
    /// How many captures there are.
    pub capture_count: u64,
    /// The line number, if the entry looks like a total. It may still be a saga with such an id.
    total_line: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum LedgerDifference {
    /// The saga succeeded, but is not in the report.
    Missing,
    /// The entry belongs to no saga.
    Orphan,
    /// Several captures took more than the saga's amount.
    Double,
    /// The amount or the currency differs.
    AmountDiffers,
    /// The saga changed after the report was made, which may explain the difference.
    NotYetReported,
}

impl LedgerDifference {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SagaDifference {
    pub kind: LedgerDifference,
    /// The amount according to the saga.
    pub expected: String,
    /// The amount according to the report.
    pub reported: String,
}

/// A payment provider's report.
#[derive(Clone, Debug)]
pub struct ProviderLedger {
    /// The entries that have not been matched with a saga yet, by normalized saga id.
    unmatched_entries: BTreeMap<String, ReportEntry>,
    /// The keys that matched a saga.
    matched_keys: BTreeSet<String>,
    /// The time at which the report was made.
    as_of: Instant,
    pub name: String,
    /// Sagas that could not be compared because they lack an amount or a time, or share an id.
    pub uncompared_count: u64,
    /// The number of lines added.
    line_count: u64,
    /// The sum of all lines across currencies, or `None` on overflow.
    total: Option<Amount>,
}

/// The reason why a report cannot be compared with the sagas.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnusableReport {
    #[error("line {line} is a total, not a payment (no saga has the id '{key}'); remove the line")]
    TotalLine {
        line: u64,
        /// The text in the saga id column.
        key: String,
    },
    /// The report may be about another kind of saga.
    #[error("none of its payments belong to a saga of this kind")]
    NoMatchingSagas,
}

impl ProviderLedger {
    /// Creates an empty report dated `as_of`.
    pub fn new(name: &str, as_of: Instant) -> Self {
        Self {
            unmatched_entries: BTreeMap::new(),
            matched_keys: BTreeSet::new(),
            as_of,
            name: name.to_owned(),
            uncompared_count: 0,
            line_count: 0,
            total: Some(Amount::ZERO),
        }
    }

    /// Adds one line of the report.
    pub fn add(&mut self, line: u64, key: &str, amount: Amount, currency: Option<&str>) {
        // A line may be a total if it equals the sum of the earlier lines, or if its key has no
        // digits.
        let equals_running_total = self.line_count > 1 && self.total == Some(amount);
        let has_no_digits = !key.contains(|c: char| c.is_ascii_digit());
        self.line_count += 1;
        self.total = self.total.and_then(|total| total.checked_add(amount));

        let entry = self
            .unmatched_entries
            .entry(normalized_key(key))
            .or_default();
        if (equals_running_total || has_no_digits) && parse_uuid(key).is_err() {
            entry.total_line.get_or_insert(line);
        }

        if amount.is_positive() {
            entry.capture_count += 1;
        }
        let sum = entry
            .sums
            .entry(currency.map(str::to_owned))
            .or_insert(Some(Amount::ZERO));
        *sum = sum.and_then(|sum| sum.checked_add(amount));
    }

    /// Compares a saga with its entry, and removes that entry from the report.
    pub fn compare(&mut self, definition: &SagaDefinition, saga: &Saga) -> Option<SagaDifference> {
        let key = normalized_key(&saga.saga_id);
        if self.matched_keys.contains(&key) {
            self.uncompared_count += 1;
            return None;
        }

        let entry = match self.unmatched_entries.remove(&key) {
            Some(entry) => {
                self.matched_keys.insert(key);
                entry
            }
            None => ReportEntry::default(),
        };
        let is_unreported = entry.sums.is_empty();

        let status = definition.status(saga);
        let expected = match (status, saga.amount) {
            (SagaStatus::Failed, _) => Amount::ZERO,
            (_, Some(amount)) => amount,
            (_, None) if is_unreported && status != SagaStatus::Succeeded => return None,
            (_, None) => {
                self.uncompared_count += 1;
                return None;
            }
        };

        // A saga that is still running, or whose outcome is unknown, may or may not have captured
        // the money.
        let may_be_unpaid = status != SagaStatus::Succeeded;
        if entry.amounts_to(expected, saga)
            || (may_be_unpaid && entry.amounts_to(Amount::ZERO, saga))
        {
            return None;
        }

        let changed_at = saga.updated_at.max(saga.started_at);
        let difference = match changed_at {
            None if is_unreported => {
                self.uncompared_count += 1;
                return None;
            }
            Some(changed_at) if changed_at > self.as_of => LedgerDifference::NotYetReported,
            _ if is_unreported => LedgerDifference::Missing,
            _ if entry.capture_count > 1 && entry.exceeds(saga) => LedgerDifference::Double,
            _ => LedgerDifference::AmountDiffers,
        };

        Some(SagaDifference {
            kind: difference,
            expected: format_money(expected, saga.currency.as_deref()),
            reported: entry.describe(),
        })
    }

    /// Returns the entries left over after all sagas were compared. Fails if they show that the
    /// report itself is at fault.
    pub fn into_orphans(
        self,
    ) -> Result<impl Iterator<Item = (String, SagaDifference)>, UnusableReport> {
        for (key, entry) in &self.unmatched_entries {
            if let Some(line) = entry.total_line {
                let key = key.clone();
                return Err(UnusableReport::TotalLine { line, key });
            }
        }
        if self.matched_keys.is_empty() {
            return Err(UnusableReport::NoMatchingSagas);
        }

        Ok(self.unmatched_entries.into_iter().map(|(key, entry)| {
            let difference = SagaDifference {
                kind: LedgerDifference::Orphan,
                expected: "no saga".to_owned(),
                reported: entry.describe(),
            };
            (key, difference)
        }))
    }
}

impl ReportEntry {
    /// Whether the sum is `expected` in the saga's currency, and zero in all others.
    fn amounts_to(&self, expected: Amount, saga: &Saga) -> bool {
        let sums_agree = self.sums.iter().all(|(currency, sum)| {
            let expected_sum = if currency_differs(currency, saga) {
                Amount::ZERO
            } else {
                expected
            };
            *sum == Some(expected_sum)
        });
        let has_saga_currency = self
            .sums
            .keys()
            .any(|currency| !currency_differs(currency, saga));

        sums_agree && (has_saga_currency || expected == Amount::ZERO)
    }

    /// Whether more than the saga's amount was taken. Money in another currency counts only on top
    /// of the full amount.
    fn exceeds(&self, saga: &Saga) -> bool {
        let amount = saga.amount.unwrap_or(Amount::ZERO);
        let mut own_currency_sum = Some(Amount::ZERO);
        let mut has_other_currency = false;
        for (currency, sum) in &self.sums {
            if currency_differs(currency, saga) {
                has_other_currency |= sum.is_none_or(Amount::is_positive);
            } else {
                own_currency_sum = own_currency_sum
                    .and_then(|own_currency_sum| own_currency_sum.checked_add((*sum)?));
            }
        }

        own_currency_sum.is_none_or(|own_currency_sum| {
            own_currency_sum.exceeds(amount) || (has_other_currency && own_currency_sum == amount)
        })
    }

    fn describe(&self) -> String {
        if self.sums.is_empty() {
            return "nothing".to_owned();
        }

        let sums: Vec<String> = self
            .sums
            .iter()
            .map(|(currency, sum)| match sum {
                Some(sum) => format_money(*sum, currency.as_deref()),
                None => "too large to add up".to_owned(),
            })
            .collect();
        match self.capture_count {
            0 | 1 => sums.join(", "),
            captures => format!("{} in {captures} captures", sums.join(", ")),
        }
    }
}

/// Whether the reported currency differs from the saga's. A currency that is missing on either side
/// counts as equal.
fn currency_differs(reported: &Option<String>, saga: &Saga) -> bool {
    match (reported, &saga.currency) {
        (Some(reported), Some(expected)) => !reported.eq_ignore_ascii_case(expected),
        _ => false,
    }
}

/// Normalizes a key, because a UUID has several spellings.
fn normalized_key(key: &str) -> String {
    let key = key.trim();
    parse_uuid(key).map_or_else(|_| key.to_owned(), |id| id.to_string())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::domain::saga::checkout_definition;

    const AS_OF: Instant = Instant::from_unix_micros(1_796_040_000_000_000);

    fn saga(state: &str, amount: &str) -> Saga {
        Saga {
            state: Some(state.to_owned()),
            amount: amount.parse().ok(),
            currency: Some("EUR".to_owned()),
            updated_at: Some(AS_OF.saturating_sub(Duration::from_secs(60))),
            ..Saga::from_id("7")
        }
    }

    fn difference(saga: &Saga, payments: &[(&str, &str)]) -> Option<LedgerDifference> {
        let mut ledger = ProviderLedger::new("captures.csv", AS_OF);
        for (line, (amount, currency)) in (2..).zip(payments) {
            ledger.add(
                line,
                "7",
                amount.parse().unwrap(),
                Some(*currency).filter(|text| !text.is_empty()),
            );
        }

        let difference = ledger
            .compare(&checkout_definition(), saga)
            .map(|difference| difference.kind);
        assert_eq!(ledger.into_orphans().map_or(0, Iterator::count), 0);
        difference
    }

    #[test]
    fn each_difference_has_its_name() {
        use LedgerDifference::{AmountDiffers, Double, Missing};

        let completed = saga("COMPLETED", "12.50");
        for (payments, expected) in [
            (&[("12.5", "EUR")][..], None),
            (&[("12.50", "")], None),
            (&[("10", "EUR"), ("2.50", "EUR")], None),
            (
                &[("12.50", "EUR"), ("12.50", "EUR"), ("-12.50", "EUR")],
                None,
            ),
            (&[], Some(Missing)),
            (&[("12.50", "EUR"), ("12.50", "EUR")], Some(Double)),
            (&[("5", "EUR"), ("5", "EUR")], Some(AmountDiffers)),
            (&[("5", "EUR"), ("7.50", "USD")], Some(AmountDiffers)),
            (
                &[("12.50", "EUR"), ("12.50", "EUR"), ("-25", "EUR")],
                Some(AmountDiffers),
            ),
            (&[("10", "EUR"), ("10", "EUR")], Some(Double)),
            (&[("12.51", "EUR")], Some(AmountDiffers)),
            (&[("12.50", "USD")], Some(AmountDiffers)),
            (&[("12.50", "EUR"), ("1", "USD")], Some(Double)),
        ] {
            assert_eq!(difference(&completed, payments), expected, "{payments:?}");
        }
    }

    #[test]
    fn a_failed_saga_must_refund_its_captures() {
        let failed = saga("FAILED", "12.50");
        assert_eq!(difference(&failed, &[]), None);
        assert_eq!(
            difference(&failed, &[("12.50", "EUR"), ("-12.50", "EUR")]),
            None
        );
        assert_eq!(
            difference(&failed, &[("12.50", "EUR")]),
            Some(LedgerDifference::AmountDiffers)
        );
    }

    #[test]
    fn a_running_saga_may_or_may_not_have_captured() {
        let running = saga("PAID", "12.50");
        assert_eq!(difference(&running, &[]), None);
        assert_eq!(difference(&running, &[("12.50", "EUR")]), None);
        assert_eq!(
            difference(&running, &[("12.50", "EUR"), ("12.50", "EUR")]),
            Some(LedgerDifference::Double)
        );
    }

    #[test]
    fn a_saga_that_changed_after_the_report_is_not_yet_reported() {
        let recently_changed = Saga {
            updated_at: Some(AS_OF.saturating_add(Duration::from_secs(1))),
            ..saga("COMPLETED", "5")
        };
        assert_eq!(
            difference(&recently_changed, &[]),
            Some(LedgerDifference::NotYetReported)
        );
        assert_eq!(difference(&recently_changed, &[("5", "EUR")]), None);

        let untimed = Saga {
            updated_at: None,
            ..recently_changed
        };
        assert_eq!(
            difference(&untimed, &[]),
            None,
            "it is not known when the saga ended"
        );
    }

    #[test]
    fn a_second_saga_with_the_same_id_is_not_reported_missing() {
        let mut ledger = ProviderLedger::new("captures.csv", AS_OF);
        ledger.add(2, "7", "5".parse().unwrap(), None);
        let differences =
            [(); 2].map(|()| ledger.compare(&checkout_definition(), &saga("COMPLETED", "5")));
        assert_eq!((differences, ledger.uncompared_count), ([None, None], 1));
    }

    /// Compares saga 7 with a report that also has `others`.
    fn orphans(others: &[(&str, &str)]) -> Result<Vec<(String, SagaDifference)>, UnusableReport> {
        let mut ledger = ProviderLedger::new("captures.csv", AS_OF);
        for (line, (key, amount)) in (2..).zip([&[("7", "5"), ("7", "2.50")], others].concat()) {
            ledger.add(line, key, amount.parse().unwrap(), Some("EUR"));
        }
        ledger.compare(&checkout_definition(), &saga("COMPLETED", "7.50"));
        ledger.into_orphans().map(Iterator::collect)
    }

    #[test]
    fn an_entry_without_a_saga_is_an_orphan() {
        let orphans =
            orphans(&[("0198C9A4-0000-7000-8000-000000000001", "7.50"), ("8", "5")]).unwrap();
        assert_eq!(orphans[0].0, "0198c9a4-0000-7000-8000-000000000001");
        assert_eq!(
            (orphans[0].1.kind, orphans[0].1.reported.as_str()),
            (LedgerDifference::Orphan, "7.50 EUR")
        );
        assert_eq!(orphans[1].0, "8");
    }

    #[test]
    fn a_report_with_a_total_or_about_other_sagas_is_unusable() {
        for (key, amount) in [
            ("Total", "7.50"),
            ("Summe EUR", "1"),
            ("January 2026", "7.5"),
        ] {
            assert_eq!(
                orphans(&[(key, amount)]),
                Err(UnusableReport::TotalLine {
                    line: 4,
                    key: key.to_owned()
                })
            );
        }

        let mut ledger = ProviderLedger::new("captures.csv", AS_OF);
        ledger.add(2, "8", "5".parse().unwrap(), None);
        ledger.compare(&checkout_definition(), &saga("COMPLETED", "5"));
        assert_eq!(
            ledger.into_orphans().map(Iterator::count),
            Err(UnusableReport::NoMatchingSagas)
        );
    }
}

//! The money in sagas. Sums are exact, and different currencies are never added together.

use std::collections::BTreeMap;
use std::fmt;

use super::Saga;
use super::report::MoneyAtRisk;
use crate::base::amount::Amount;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;

/// Formats an amount with its currency: `12.50 EUR`.
pub fn format_money(amount: impl fmt::Display, currency: Option<&str>) -> String {
    match currency {
        Some(currency) => format!("{amount} {currency}"),
        None => amount.to_string(),
    }
}

impl Saga {
    /// The amount with its currency, if the amount is known.
    pub fn money(&self) -> Option<String> {
        Some(format_money(self.amount?, self.currency.as_deref()))
    }
}

/// Sums by currency. They are displayed as `12.50 EUR, 7 USD and 1 unknown amount`.
#[derive(Clone, Debug, Default)]
pub struct MoneyTotals(BTreeMap<Option<String>, MoneyAtRisk>);

impl MoneyTotals {
    /// Sums the amounts of sagas. A saga that was not found has an unknown amount.
    pub fn of_sagas<'s>(sagas: impl IntoIterator<Item = Option<&'s Saga>>) -> Self {
        let mut totals = Self::default();
        for saga in sagas {
            match saga {
                Some(saga) => totals.add(saga.amount, saga.currency.as_deref()),
                None => totals.add(None, None),
            }
        }
        totals
    }

    pub fn add(&mut self, amount: Option<Amount>, currency: Option<&str>) {
        let sum = self.0.entry(currency.map(str::to_owned)).or_default();
        sum.add(amount);
    }

    /// Whether any amount is known. Many kinds of saga have nothing to do with money.
    pub fn has_amounts(&self) -> bool {
        self.0.values().any(|sum| sum.saga_count > 0)
    }

    /// The totals as they follow a noun: ` worth 12.50 EUR`. Empty if no amount is known.
    pub fn worth(&self) -> String {
        if self.has_amounts() {
            format!(" worth {self}")
        } else {
            String::new()
        }
    }

    /// Like [`worth`](Self::worth), but never silent. Use this wherever money may move.
    pub fn worth_or_unknown(&self) -> String {
        if self.has_amounts() {
            self.worth()
        } else {
            " (amount unknown)".to_owned()
        }
    }
}

impl From<BTreeMap<Option<String>, MoneyAtRisk>> for MoneyTotals {
    fn from(sums: BTreeMap<Option<String>, MoneyAtRisk>) -> Self {
        Self(sums)
    }
}

impl fmt::Display for MoneyTotals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut parts = Vec::new();
        for (currency, sum) in self.0.iter().filter(|(_, sum)| sum.saga_count > 0) {
            let currency = currency.as_deref().unwrap_or("(no currency)");
            parts.push(match sum.amount {
                Some(amount) => format!("{amount} {currency}"),
                None => format!("too many {currency} to add up"),
            });
        }

        let unknown_count: i64 = self.0.values().map(|sum| sum.unknown_amount_count).sum();
        if unknown_count > 0 {
            parts.push(counted(unknown_count, "unknown amount", "unknown amounts"));
        }
        f.write_str(&list_in_prose(&parts))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn totals(amounts: &[(&str, Option<&str>)]) -> MoneyTotals {
        let mut totals = MoneyTotals::default();
        for (amount, currency) in amounts {
            totals.add(amount.parse().ok(), *currency);
        }
        totals
    }

    #[test]
    fn currencies_stay_apart_and_unknown_amounts_are_counted() {
        let mixed = totals(&[
            ("0.1", Some("EUR")),
            ("7", Some("USD")),
            ("0.20", Some("EUR")),
            ("", Some("EUR")),
        ]);
        assert_eq!(mixed.to_string(), "0.30 EUR, 7 USD and 1 unknown amount");
    }

    #[test]
    fn an_unknown_amount_is_not_zero() {
        let unknown = totals(&[("", Some("EUR"))]);
        assert_eq!(unknown.worth(), "");
        assert_eq!(unknown.worth_or_unknown(), " (amount unknown)");
    }
}

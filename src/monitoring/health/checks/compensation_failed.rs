//! Checks for sagas whose compensation failed, so that a person has to finish it.

use std::collections::{BTreeMap, BTreeSet};

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, saga_reading};
use crate::base::amount::Amount;
use crate::domain::alert::MAX_TRACKED_NAMES;
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::invocation::suggest::quote;
use crate::store::ReadTx;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::CompensationFailed,
    measures: &[MeasureDefinition::count(
        "compensation-failed",
        "",
        "0",
        "Sagas whose compensation has failed.",
    )],
    prefetch: |_, _| Vec::new(),
    run: |tx, cache| Box::pin(run(tx, cache)),
};

/// The maximum number of sagas to list by name. An alert read on a phone has no room for more.
const MAX_NAMED: usize = 10;

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let sagas = cache.sagas(tx).await?;
    let total = sagas.failed_compensations.len();
    let count = i64::try_from(total).unwrap_or(i64::MAX);
    if count == 0 && sagas.definition_count > 0 {
        // A repair that has failed is known only to the audit log.
        tx.capabilities().forbid_hidden_audit_log()?;
    }

    let failed = &sagas.failed_compensations;
    let names = failed.keys().cloned().collect();
    let is_complete = sagas.read_errors.is_empty() && !tx.capabilities().is_audit_log_hidden();
    let count = MeasuredValue::of_search(count, is_complete);
    let summary = summarize(&count, failed.values());
    let message = format!("{summary}{}", format_name_list(&names));
    let remedy = match failed
        .keys()
        .filter(|key| sagas.postponed.contains(key))
        .count()
    {
        0 => None,
        1 => Some("1 customer may be owed a refund that is on hold.".to_owned()),
        count => Some(format!(
            "{count} customers may be owed refunds that are on hold."
        )),
    };

    let command = match failed.keys().next() {
        None => "saga list".to_owned(),
        Some(_) if total > 1 && sagas.listed_count == total => {
            "saga list --standing compensation-failed".to_owned()
        }
        // Ids are arbitrary text, and this command gets pasted into a shell.
        Some((saga, id)) if id.chars().all(|c| c.is_ascii_alphanumeric() || c == '-') => {
            format!("saga show {} --saga {}", quote(id), quote(saga))
        }
        Some(_) => "finding list --state open".to_owned(),
    };
    let mut reading = saga_reading(sagas, count, message.clone(), command);
    if total == 0 {
        return Ok(reading);
    }

    // Each is a customer who is owed money, so each is news, even if the count hasn't grown.
    let ids = failed
        .keys()
        .take(MAX_TRACKED_NAMES)
        .map(|(_, id)| id.clone());
    reading = reading
        .with_advice(summary, None)
        .with_alert_text(message)
        .with_names(ids);
    if sagas.listed_count == total {
        reading = reading.with_short_command("saga stuck");
    }
    Ok(match remedy {
        Some(remedy) => reading.with_remedy(&remedy),
        None => reading,
    })
}

/// Counts failed compensations with their money, as in `2 compensations failed (74.33 EUR)`.
fn summarize<'m>(
    count: &MeasuredValue,
    money: impl ExactSizeIterator<Item = &'m Option<(Amount, String)>>,
) -> String {
    let saga_count = money.len();
    let summary = count.counted("compensation failed", "compensations failed");
    match format_amounts(&Vec::from_iter(money.flatten().cloned()), saga_count) {
        Some(amounts) => format!("{summary} ({amounts})"),
        None => summary,
    }
}

/// Sums the known amounts of `saga_count` sagas by currency, as in `74.33 EUR, 12.00 USD`. Returns
/// `None` if none is known, or if a sum overflows.
fn format_amounts(amounts: &[(Amount, String)], saga_count: usize) -> Option<String> {
    let mut sums = BTreeMap::new();
    for (amount, currency) in amounts {
        let sum = sums.entry(currency).or_insert(Amount::ZERO);
        *sum = sum.checked_add(*amount)?;
    }

    let sums: Vec<String> = sums
        .iter()
        .map(|(currency, sum)| format!("{sum} {currency}"))
        .collect();
    match amounts.len() {
        0 => None,
        known if known < saga_count => Some(format!("at least {}", sums.join(", "))),
        _ => Some(sums.join(", ")),
    }
}

/// Formats the sagas as a suffix such as `: checkout 17, checkout 18 and 5 more`.
fn format_name_list(sagas: &BTreeSet<(String, String)>) -> String {
    let names: Vec<String> = sagas
        .iter()
        .take(MAX_NAMED)
        .map(|(saga, id)| format!("{saga} {id}"))
        .collect();

    match sagas.len().saturating_sub(MAX_NAMED) {
        _ if names.is_empty() => String::new(),
        0 => format!(": {}", names.join(", ")),
        omitted => format!(": {} and {omitted} more", names.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_summed_by_currency_and_missing_ones_are_admitted() {
        let amounts = [("1.50", "USD"), ("2.25", "EUR"), ("3", "USD")]
            .map(|(amount, currency)| (amount.parse().unwrap(), currency.to_owned()));

        assert_eq!(format_amounts(&amounts, 3).unwrap(), "2.25 EUR, 4.50 USD");
        assert_eq!(
            format_amounts(&amounts[..1], 2).unwrap(),
            "at least 1.50 USD"
        );
        assert_eq!(format_amounts(&[], 2), None);
    }

    #[test]
    fn the_first_sagas_are_named_and_the_rest_counted() {
        let format_names = |count: u32| {
            let sagas = (1..=count).map(|id| ("checkout".to_owned(), id.to_string()));
            format_name_list(&sagas.collect())
        };
        assert_eq!(format_names(0), "");
        assert_eq!(format_names(3), ": checkout 1, checkout 2, checkout 3");
        assert!(
            format_names(12).ends_with(", checkout 7 and 2 more"),
            "{}",
            format_names(12)
        );
    }
}

//! Presents the details of a violation, which are whatever other columns its query returns.

use serde_json::{Map, Value};

use crate::domain::saga::money::{MoneyTotals, format_money};

const AMOUNT: &str = "amount";
const CURRENCY: &str = "currency";

/// The rows of a violation. It has several if they share a key.
pub fn detail_rows(details: &Value) -> impl Iterator<Item = &Map<String, Value>> {
    let rows = match details {
        Value::Array(rows) => rows.as_slice(),
        row => std::slice::from_ref(row),
    };
    rows.iter().filter_map(Value::as_object)
}

/// The values of a row, labelled with words. The amount comes first, joined with its currency.
pub fn labelled_values(row: &Map<String, Value>) -> Vec<(String, String)> {
    let money = row_money(row);
    let is_in_money = |name: &str| money.is_some() && [AMOUNT, CURRENCY].contains(&name);
    let others = row
        .iter()
        .filter(|(name, _)| !is_in_money(name))
        .map(|(name, value)| (label(name), format_value(value)));

    let amount = money.clone().map(|money| (AMOUNT.to_owned(), money));
    amount.into_iter().chain(others).collect()
}

/// Formats the details on one line: `amount 12.50 EUR, state SHIPPED`.
pub fn describe_details(details: &Value) -> String {
    let describe_row = |row| {
        let values = labelled_values(row).into_iter();
        let values: Vec<String> = values
            .map(|(label, value)| format!("{label} {value}"))
            .collect();
        values.join(", ")
    };
    detail_rows(details)
        .map(describe_row)
        .collect::<Vec<_>>()
        .join(" | ")
}

/// Like [`describe_details`], but without the values whose names `is_left_out` accepts.
pub fn describe_details_without(details: &Value, is_left_out: impl Fn(&str) -> bool) -> String {
    let rows = detail_rows(details).cloned().map(|mut row| {
        row.retain(|name, _| !is_left_out(name));
        Value::Object(row)
    });
    describe_details(&rows.collect())
}

/// Sums the amounts of violations. Rows without an `amount` column are not about money.
pub fn sum_amounts<'d>(violations: impl IntoIterator<Item = &'d Value>) -> MoneyTotals {
    let mut totals = MoneyTotals::default();
    for row in violations.into_iter().flat_map(detail_rows) {
        if let Some(amount) = row.get(AMOUNT) {
            totals.add(
                amount.as_str().and_then(|text| text.parse().ok()),
                currency(row),
            );
        }
    }
    totals
}

/// The amount of one violation, with its currency.
pub fn describe_amount(details: &Value) -> Option<String> {
    match details {
        Value::Object(row) => row_money(row),
        rows => {
            let totals = sum_amounts([rows]);
            totals.has_amounts().then(|| totals.to_string())
        }
    }
}

/// Turns a column name into words: `stream ID` for `stream_id`.
fn label(name: &str) -> String {
    let words = name
        .split('_')
        .map(|word| if word == "id" { "ID" } else { word });
    words.collect::<Vec<_>>().join(" ")
}

fn row_money(row: &Map<String, Value>) -> Option<String> {
    Some(format_money(row.get(AMOUNT)?.as_str()?, currency(row)))
}

fn currency(row: &Map<String, Value>) -> Option<&str> {
    row.get(CURRENCY)?.as_str().map(str::trim)
}

fn format_value(value: &Value) -> String {
    match value {
        Value::Null => "-".to_owned(),
        Value::String(text) => match chrono::DateTime::parse_from_rfc3339(text) {
            Ok(time) => time.to_rfc3339_opts(chrono::SecondsFormat::Secs, true),
            Err(_) => text.clone(),
        },
        Value::Array(values) if values.is_empty() => "-".to_owned(),
        Value::Array(values) => values
            .iter()
            .map(format_value)
            .collect::<Vec<_>>()
            .join(", "),
        other => other.to_string(),
    }
}

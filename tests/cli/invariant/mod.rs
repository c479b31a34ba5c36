//! `invariant check` and `invariant list`.

mod built_in;
mod configured;

use serde_json::Value;

/// Returns the report's row for the invariant `name`.
fn invariant_row(report: &Value, name: &str) -> Value {
    let lines = report["data"].as_array().unwrap();
    lines
        .iter()
        .find(|line| line["invariant"] == name)
        .unwrap_or_else(|| panic!("{name}: {report}"))
        .clone()
}

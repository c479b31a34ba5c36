//! A strict parser for the output of a monitoring plugin.

use std::collections::BTreeMap;

use crate::support::command::Output;

/// One piece of performance data.
#[derive(Clone, Debug, PartialEq)]
pub struct PerformanceDatum {
    pub value: Option<f64>,
    pub unit: String,
    pub warning: String,
    pub critical: String,
}

/// Plugin output, parsed strictly by the guidelines.
#[derive(Debug)]
pub struct PluginOutput {
    pub output: Output,
    pub status: i32,
    /// The first line, without its performance data.
    pub status_line: String,
    pub perf: BTreeMap<String, PerformanceDatum>,
    pub details: Vec<String>,
}

impl PluginOutput {
    pub fn value(&self, label: &str) -> Option<f64> {
        self.perf
            .get(label)
            .unwrap_or_else(|| panic!("no {label} in {self:#?}"))
            .value
    }

    pub fn details(&self, check: &str) -> &str {
        let prefix = format!("{check} ");
        self.details
            .iter()
            .find(|line| line.starts_with(&prefix))
            .unwrap_or_else(|| panic!("no {check}: {self:#?}"))
    }

    pub fn ok_count(&self) -> usize {
        self.details
            .iter()
            .filter(|line| line.contains(" OK: "))
            .count()
    }
}

#[track_caller]
pub fn parse_plugin_output(output: &Output) -> PluginOutput {
    assert!((0..=3).contains(&output.status), "{output:#?}");

    let mut lines = output.stdout.lines();
    let first = lines
        .next()
        .unwrap_or_else(|| panic!("no first line: {output:#?}"));
    let state_names = ["OK", "WARNING", "CRITICAL", "UNKNOWN"];
    let prefix = format!(
        "WHIZBANG {}: ",
        state_names[usize::try_from(output.status).unwrap()]
    );
    assert!(first.starts_with(&prefix), "{first}");

    let (text, data) = first.split_once('|').unwrap_or((first, ""));
    let details: Vec<String> = lines.map(str::to_owned).collect();
    for line in &details {
        assert!(
            !line.contains('|'),
            "it would be taken for performance data: {line}"
        );
    }

    PluginOutput {
        output: output.clone(),
        status: output.status,
        status_line: text.trim_end().to_owned(),
        perf: parse_performance_data(data.trim()),
        details,
    }
}

/// `'label'=value[UOM];[warn];[crit];[min];[max]`, separated by blanks; quotes in a label are
/// doubled.
fn parse_performance_data(mut text: &str) -> BTreeMap<String, PerformanceDatum> {
    let mut found = BTreeMap::new();
    while !text.is_empty() {
        let mut label = String::new();
        let mut rest = text
            .strip_prefix('\'')
            .unwrap_or_else(|| panic!("no label in {text}"));

        loop {
            let end = rest
                .find('\'')
                .unwrap_or_else(|| panic!("a label without end: {text}"));
            label.push_str(&rest[..end]);
            rest = &rest[end + 1..];

            match rest.strip_prefix('\'') {
                Some(more) => {
                    label.push('\'');
                    rest = more;
                }
                None => break,
            }
        }

        assert!(!label.contains('=') && !label.is_empty(), "{label}");

        let rest = rest
            .strip_prefix('=')
            .unwrap_or_else(|| panic!("no value for {label}"));
        let (fields, after) = rest.split_once(' ').unwrap_or((rest, ""));
        let fields: Vec<&str> = fields.split(';').collect();
        assert!(fields.len() <= 5, "{fields:?}");

        let is_numeric = |c: char| c.is_ascii_digit() || matches!(c, '-' | '.');
        let unit = fields[0].trim_start_matches(is_numeric);
        let value = match fields[0] {
            "U" => None,
            text => Some(text[..text.len() - unit.len()].parse().unwrap()),
        };
        let unit = if value.is_none() { "" } else { unit };
        assert!(
            ["", "s", "us", "ms", "%", "B", "KB", "MB", "TB", "c"].contains(&unit),
            "{unit}"
        );

        let field = |number: usize| fields.get(number).copied().unwrap_or_default();
        for range in [field(1), field(2)] {
            assert!(
                range
                    .chars()
                    .all(|c| is_numeric(c) || matches!(c, '@' | '~' | ':')),
                "{range}"
            );
        }

        for bound in [field(3), field(4)] {
            assert!(bound.is_empty() || bound.parse::<f64>().is_ok(), "{bound}");
        }

        let perf = PerformanceDatum {
            value,
            unit: unit.to_owned(),
            warning: field(1).to_owned(),
            critical: field(2).to_owned(),
        };
        assert!(found.insert(label.clone(), perf).is_none(), "{label} twice");

        text = after.trim_start();
    }
    found
}

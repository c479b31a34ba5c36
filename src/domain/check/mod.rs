//! Checks for monitoring systems: states, ranges, measurements and performance data as in the
//! Monitoring Plugins guidelines, and acknowledgements.

mod acknowledgement;
pub mod perfdata;
mod range;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::base::text::counted;

pub use acknowledgement::{AcknowledgedCheck, AcknowledgedProblem};
pub use perfdata::{escape_plugin_output, format_perfdata};
pub use range::ThresholdRange;

/// The state of a check, in ascending order of severity. The most severe of several wins.
///
/// UNKNOWN outranks WARNING because it may hide something critical. CRITICAL outranks both because
/// it is certain.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Deserialize,
    Serialize,
    strum::IntoStaticStr,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum CheckState {
    #[default]
    Ok,
    Warning,
    Unknown,
    Critical,
}

impl CheckState {
    /// Every state, from least to most severe.
    pub const ALL: [Self; 4] = [Self::Ok, Self::Warning, Self::Unknown, Self::Critical];

    /// The name as the Monitoring Plugins guidelines spell it, such as `WARNING`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ok => "OK",
            Self::Warning => "WARNING",
            Self::Unknown => "UNKNOWN",
            Self::Critical => "CRITICAL",
        }
    }

    /// The name used in JSON, such as `warning`.
    pub fn json_name(self) -> &'static str {
        self.into()
    }

    /// Parses the name used in JSON.
    pub fn from_json_name(word: &str) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|state| state.json_name() == word)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MeasurementUnit {
    Count,
    /// Elapsed seconds, which grow even when nothing changes.
    Age,
}

impl MeasurementUnit {
    /// The unit of measurement in performance data.
    pub const fn uom(self) -> &'static str {
        match self {
            Self::Count => "",
            Self::Age => "s",
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum MeasuredValue {
    Known(f64),
    /// A lower bound, because not everything could be examined.
    AtLeast(f64),
    Unknown,
}

impl MeasuredValue {
    #[allow(
        clippy::cast_precision_loss,
        reason = "counts of rows are far below 2^53"
    )]
    pub fn from_count(count: i64) -> Self {
        Self::Known(count as f64)
    }

    #[allow(
        clippy::cast_precision_loss,
        reason = "counts of rows are far below 2^53"
    )]
    pub fn at_least(count: i64) -> Self {
        Self::AtLeast(count as f64)
    }

    /// A count that is a lower bound unless everything was examined.
    pub fn of_search(count: i64, is_complete: bool) -> Self {
        if is_complete {
            Self::from_count(count)
        } else {
            Self::at_least(count)
        }
    }

    /// Another count from the same search, which is no more complete than this one.
    #[must_use]
    pub fn with_count(&self, count: i64) -> Self {
        Self::of_search(count, matches!(self, Self::Known(_)))
    }

    /// Words a count, as in `at least 20 streams are stuck`.
    pub fn counted(&self, singular: &str, plural: &str) -> String {
        match *self {
            Self::Known(count) => counted(count, singular, plural),
            Self::AtLeast(count) => format!("at least {}", counted(count, singular, plural)),
            Self::Unknown => format!("an unknown number of {plural}"),
        }
    }

    pub fn number(&self) -> Option<f64> {
        match self {
            Self::Known(number) | Self::AtLeast(number) => Some(*number),
            Self::Unknown => None,
        }
    }
}

/// The ranges that make a check WARNING or CRITICAL.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Thresholds {
    pub warning: Option<ThresholdRange>,
    pub critical: Option<ThresholdRange>,
}

impl Thresholds {
    fn ranges(&self) -> impl Iterator<Item = &ThresholdRange> {
        self.warning.iter().chain(&self.critical)
    }

    /// Returns the state of a value, which is OK if there are no ranges.
    ///
    /// A lower bound is UNKNOWN unless all greater values have the same state.
    pub fn judge(&self, value: &MeasuredValue) -> CheckState {
        let is_warning = is_alerting(self.warning.as_ref(), value);
        let is_critical = is_alerting(self.critical.as_ref(), value);

        match (is_critical, is_warning) {
            (Some(true), _) => CheckState::Critical,
            (Some(false), Some(true)) => CheckState::Warning,
            (Some(false), Some(false)) => CheckState::Ok,
            (None, _) | (_, None) => CheckState::Unknown,
        }
    }
}

/// Whether `value` alerts, or `None` if too little is known about it. A missing range never alerts.
fn is_alerting(range: Option<&ThresholdRange>, value: &MeasuredValue) -> Option<bool> {
    let Some(range) = range else {
        return Some(false);
    };

    match *value {
        MeasuredValue::Known(number) => Some(range.alerts(number)),
        MeasuredValue::AtLeast(lower_bound) => range.alerts_from(lower_bound),
        MeasuredValue::Unknown => range.alerts_from(f64::NEG_INFINITY),
    }
}

/// A measured value and its thresholds.
#[derive(Clone, Debug, PartialEq)]
pub struct Measurement {
    /// The label in performance data.
    pub label: String,
    pub unit: MeasurementUnit,
    pub value: MeasuredValue,
    pub thresholds: Thresholds,
}

impl Measurement {
    pub fn state(&self) -> CheckState {
        self.thresholds.judge(&self.value)
    }
}

/// Collects the measured numbers by label, to be recorded with an acknowledgement.
fn numbers_by_label(measurements: &[Measurement]) -> BTreeMap<String, f64> {
    measurements
        .iter()
        .filter_map(|measurement| Some((measurement.label.clone(), measurement.value.number()?)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_says_whether_it_is_a_lower_bound() {
        let words = |value: MeasuredValue| value.counted("stream is stuck", "streams are stuck");
        let exact = MeasuredValue::of_search(20, true);
        let partial = MeasuredValue::of_search(20, false);

        assert_eq!(words(exact.with_count(1)), "1 stream is stuck");
        assert_eq!(words(partial.with_count(1)), "at least 1 stream is stuck");
        assert_eq!(words(exact), "20 streams are stuck");
        assert_eq!(words(partial), "at least 20 streams are stuck");
    }

    fn thresholds(warning: &str, critical: &str) -> Thresholds {
        Thresholds {
            warning: warning.parse().ok(),
            critical: critical.parse().ok(),
        }
    }

    #[test]
    fn critical_outranks_unknown_which_outranks_warning() {
        let worst = |states: &[CheckState]| states.iter().copied().max().unwrap();
        assert_eq!(
            worst(&[CheckState::Ok, CheckState::Warning]),
            CheckState::Warning
        );
        assert_eq!(
            worst(&[CheckState::Unknown, CheckState::Warning]),
            CheckState::Unknown
        );
        assert_eq!(
            worst(&[CheckState::Unknown, CheckState::Critical]),
            CheckState::Critical
        );
    }

    #[test]
    fn a_value_is_checked_against_both_ranges() {
        let bounds = thresholds("5", "10");
        for (value, state) in [
            (5.0, CheckState::Ok),
            (6.0, CheckState::Warning),
            (10.0, CheckState::Warning),
            (11.0, CheckState::Critical),
        ] {
            assert_eq!(bounds.judge(&MeasuredValue::Known(value)), state, "{value}");
        }
    }

    #[test]
    fn an_inconclusive_value_is_never_ok() {
        let bounds = thresholds("5", "10");
        assert_eq!(
            bounds.judge(&MeasuredValue::AtLeast(0.0)),
            CheckState::Unknown
        );
        assert_eq!(
            bounds.judge(&MeasuredValue::AtLeast(6.0)),
            CheckState::Unknown,
            "it may be critical"
        );
        assert_eq!(
            bounds.judge(&MeasuredValue::AtLeast(11.0)),
            CheckState::Critical
        );

        // A greater value may be back in range.
        assert_eq!(
            thresholds("", "5:").judge(&MeasuredValue::AtLeast(1.0)),
            CheckState::Unknown
        );
        assert_eq!(
            thresholds("", "@1:5").judge(&MeasuredValue::AtLeast(1.0)),
            CheckState::Unknown
        );
        assert_eq!(
            thresholds("5", "").judge(&MeasuredValue::Unknown),
            CheckState::Unknown
        );
    }

    #[test]
    fn a_lower_bound_is_judged_if_greater_values_agree() {
        assert_eq!(
            thresholds("", "1:").judge(&MeasuredValue::AtLeast(1.0)),
            CheckState::Ok
        );
        assert_eq!(
            thresholds("5", "").judge(&MeasuredValue::AtLeast(6.0)),
            CheckState::Warning
        );
        assert_eq!(
            Thresholds::default().judge(&MeasuredValue::Unknown),
            CheckState::Ok,
            "there is no range to violate"
        );
        assert_eq!(
            thresholds("~:", "").judge(&MeasuredValue::Unknown),
            CheckState::Ok,
            "every number is in range"
        );
    }
}

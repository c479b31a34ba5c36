//! Checks for monitoring systems: states, ranges, measurements and performance data as in the
//! Monitoring Plugins guidelines, and acknowledgements.

mod acknowledgement;
pub mod perfdata;
mod range;

use std::collections::BTreeMap;

pub use acknowledgement::Acknowledged;
pub use perfdata::{perfdata, plain};
pub use range::Range;

/// The state of a check, in ascending order of severity. The most severe of several wins.
///
/// UNKNOWN outranks WARNING because it may hide something critical. CRITICAL outranks both because
/// it is certain.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum State {
    #[default]
    Ok,
    Warning,
    Unknown,
    Critical,
}

impl State {
    /// Every state, from least to most severe.
    pub const ALL: [Self; 4] = [Self::Ok, Self::Warning, Self::Unknown, Self::Critical];

    /// The spelling of the guidelines: `WARNING`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ok => "OK",
            Self::Warning => "WARNING",
            Self::Unknown => "UNKNOWN",
            Self::Critical => "CRITICAL",
        }
    }

    /// The spelling in JSON: `warning`.
    pub fn word(self) -> &'static str {
        self.into()
    }

    /// The inverse of [`word`](Self::word).
    pub fn from_word(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|state| state.word() == word)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    Count,
    /// Elapsed seconds, which grow even when nothing changes.
    Age,
}

impl Unit {
    /// The unit of measurement in performance data.
    pub const fn uom(self) -> &'static str {
        match self {
            Self::Count => "",
            Self::Age => "s",
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    Known(f64),
    /// A lower bound, because not everything could be examined.
    AtLeast(f64),
    Unknown,
}

impl Value {
    #[allow(
        clippy::cast_precision_loss,
        reason = "counts of rows are far below 2^53"
    )]
    pub fn count(count: i64) -> Self {
        Self::Known(count as f64)
    }

    #[allow(
        clippy::cast_precision_loss,
        reason = "counts of rows are far below 2^53"
    )]
    pub fn at_least(count: i64) -> Self {
        Self::AtLeast(count as f64)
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
    pub warning: Option<Range>,
    pub critical: Option<Range>,
}

impl Thresholds {
    /// Returns the state of a value. Without ranges it is OK.
    ///
    /// A lower bound is UNKNOWN unless all greater values have the same state.
    pub fn judge(&self, value: &Value) -> State {
        let warns = alerts(self.warning.as_ref(), value);
        let alarms = alerts(self.critical.as_ref(), value);

        match (alarms, warns) {
            (Some(true), _) => State::Critical,
            (Some(false), Some(true)) => State::Warning,
            (Some(false), Some(false)) => State::Ok,
            (None, _) | (_, None) => State::Unknown,
        }
    }
}

/// Whether `value` alerts, or `None` if too little is known about it. A missing range never alerts.
fn alerts(range: Option<&Range>, value: &Value) -> Option<bool> {
    let Some(range) = range else {
        return Some(false);
    };

    match *value {
        Value::Known(number) => Some(range.alerts(number)),
        Value::AtLeast(lower_bound) => range.alerts_from(lower_bound),
        Value::Unknown => range.alerts_from(f64::NEG_INFINITY),
    }
}

/// A measured value and its thresholds.
#[derive(Clone, Debug, PartialEq)]
pub struct Measured {
    /// Its label in performance data.
    pub label: String,
    pub unit: Unit,
    pub value: Value,
    pub thresholds: Thresholds,
}

impl Measured {
    pub fn state(&self) -> State {
        self.thresholds.judge(&self.value)
    }
}

/// The numbers by label, for the audit log of an acknowledgement.
pub fn numbers(measured: &[Measured]) -> BTreeMap<String, f64> {
    measured
        .iter()
        .filter_map(|measurement| Some((measurement.label.clone(), measurement.value.number()?)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn thresholds(warning: &str, critical: &str) -> Thresholds {
        Thresholds {
            warning: warning.parse().ok(),
            critical: critical.parse().ok(),
        }
    }

    #[test]
    fn critical_outranks_unknown_which_outranks_warning() {
        let worst = |states: &[State]| states.iter().copied().max().unwrap();
        assert_eq!(worst(&[State::Ok, State::Warning]), State::Warning);
        assert_eq!(worst(&[State::Unknown, State::Warning]), State::Unknown);
        assert_eq!(worst(&[State::Unknown, State::Critical]), State::Critical);
    }

    #[test]
    fn a_value_is_checked_against_both_ranges() {
        let bounds = thresholds("5", "10");
        for (value, state) in [
            (5.0, State::Ok),
            (6.0, State::Warning),
            (10.0, State::Warning),
            (11.0, State::Critical),
        ] {
            assert_eq!(bounds.judge(&Value::Known(value)), state, "{value}");
        }
    }

    #[test]
    fn an_inconclusive_value_is_never_ok() {
        let bounds = thresholds("5", "10");
        assert_eq!(bounds.judge(&Value::AtLeast(0.0)), State::Unknown);
        assert_eq!(
            bounds.judge(&Value::AtLeast(6.0)),
            State::Unknown,
            "it may be critical"
        );
        assert_eq!(bounds.judge(&Value::AtLeast(11.0)), State::Critical);

        // A greater value may be back in range.
        assert_eq!(
            thresholds("", "5:").judge(&Value::AtLeast(1.0)),
            State::Unknown
        );
        assert_eq!(
            thresholds("", "@1:5").judge(&Value::AtLeast(1.0)),
            State::Unknown
        );
        assert_eq!(thresholds("5", "").judge(&Value::Unknown), State::Unknown);
    }

    #[test]
    fn a_lower_bound_is_judged_if_greater_values_agree() {
        assert_eq!(thresholds("", "1:").judge(&Value::AtLeast(1.0)), State::Ok);
        assert_eq!(
            thresholds("5", "").judge(&Value::AtLeast(6.0)),
            State::Warning
        );
        assert_eq!(
            Thresholds::default().judge(&Value::Unknown),
            State::Ok,
            "there is no range to violate"
        );
        assert_eq!(
            thresholds("~:", "").judge(&Value::Unknown),
            State::Ok,
            "every number is in range"
        );
    }
}

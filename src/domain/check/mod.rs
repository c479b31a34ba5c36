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
        let warning = self.warning.as_ref();
        let critical = self.critical.as_ref();
        let (warns, alarms) = match *value {
            Value::Known(number) => {
                let alerts =
                    |range: Option<&Range>| Some(range.is_some_and(|range| range.alerts(number)));
                (alerts(warning), alerts(critical))
            }
            Value::AtLeast(_) | Value::Unknown => {
                let least = value.number().unwrap_or(f64::NEG_INFINITY);
                let alerts = |range: Option<&Range>| {
                    range.map_or(Some(false), |range| range.alerts_from(least))
                };
                (alerts(warning), alerts(critical))
            }
        };

        match (alarms, warns) {
            (Some(true), _) => State::Critical,
            (Some(false), Some(true)) => State::Warning,
            (Some(false), Some(false)) => State::Ok,
            (None, _) | (_, None) => State::Unknown,
        }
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
        .filter_map(|one| Some((one.label.clone(), one.value.number()?)))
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
    fn critical_is_over_unknown_over_warning_over_ok() {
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
            "it is held against nothing"
        );
        assert_eq!(
            thresholds("~:", "").judge(&Value::Unknown),
            State::Ok,
            "any number is good"
        );
    }
}

//! Acknowledgements, which silence one problem until they expire or the problem changes.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{CheckState, Measurement, MeasurementUnit, ThresholdRange, numbers_by_label};
use crate::base::instant::Instant;
use crate::base::time_input::parse_time;
use crate::domain::cause::{FailedMessages, FailureCause};

/// A snapshot of a check at the time it was acknowledged.
#[derive(Clone, Debug, PartialEq)]
pub struct AcknowledgedCheck {
    pub state: CheckState,
    /// The values that were measured at that time, by label.
    pub numbers: BTreeMap<String, f64>,
    pub acknowledged_at: Instant,
    pub expires_at: Instant,
    /// `None` in the records of whizbang 0.1 and 0.2.
    pub problem: Option<AcknowledgedProblem>,
}

/// What tells the acknowledged problem from a later one.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(default)]
pub struct AcknowledgedProblem {
    /// What the check counted, such as the names of the configured sagas. A run that counts
    /// something else can't tell whether the problem has cleared.
    subject: String,
    /// The warning and critical ranges that applied, by label.
    ranges: BTreeMap<String, Vec<String>>,
    /// The number of messages by error signature, if the check counts failed messages.
    causes: Option<BTreeMap<String, i64>>,
    /// What was affected, such as the paused types, if the check names that.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    names: Vec<String>,
}

impl AcknowledgedProblem {
    pub fn new(
        subject: String,
        measurements: &[Measurement],
        causes: Option<&[FailureCause]>,
    ) -> Self {
        let ranges = measurements.iter().map(|measurement| {
            let ranges = measurement.thresholds.ranges().map(ToString::to_string);
            (measurement.label.clone(), ranges.collect())
        });
        let count_by_key = |causes: &[FailureCause]| {
            causes
                .iter()
                .map(|cause| (cause.key.to_string(), cause.count))
                .collect()
        };

        Self {
            subject,
            ranges: ranges.collect(),
            causes: causes.map(count_by_key),
            names: Vec::new(),
        }
    }

    #[must_use]
    pub fn with_names(self, names: &[String]) -> Self {
        Self {
            names: names.to_vec(),
            ..self
        }
    }

    /// Whether a value would have been OK with the ranges that applied then.
    fn would_be_ok(&self, measurement: &Measurement) -> bool {
        let ranges = self.ranges.get(&measurement.label).into_iter().flatten();
        let mut ranges = ranges.filter_map(|text| text.parse::<ThresholdRange>().ok());
        ranges.all(|range| {
            measurement
                .value
                .number()
                .is_some_and(|number| !range.alerts(number))
        })
    }
}

impl AcknowledgedCheck {
    pub fn new(
        state: CheckState,
        measurements: &[Measurement],
        problem: AcknowledgedProblem,
        period: Range<Instant>,
    ) -> Self {
        Self {
            state,
            numbers: numbers_by_label(measurements),
            acknowledged_at: period.start,
            expires_at: period.end,
            problem: Some(problem),
        }
    }

    /// Decodes the parameters of an audit record. An unreadable record silences nothing.
    pub fn from_parameters(parameters: &Value) -> Option<Self> {
        let time = |key: &str| parse_time(parameters[key].as_str()?, Instant::Infinity).ok();
        Some(Self {
            state: CheckState::from_json_name(parameters["state"].as_str()?)?,
            numbers: serde_json::from_value(parameters["numbers"].clone()).ok()?,
            acknowledged_at: time("at")?,
            expires_at: time("until")?,
            problem: serde_json::from_value(parameters["problem"].clone()).ok()?,
        })
    }

    /// Encodes the parameters of the audit record.
    pub fn to_parameters(&self, check: &str) -> Value {
        json!({
            "check": check,
            "until": self.expires_at,
            "at": self.acknowledged_at,
            "state": self.state.json_name(),
            "numbers": self.numbers,
            "problem": self.problem,
        })
    }

    /// Whether a run that found `measurements` OK shows that the acknowledged problem is gone.
    ///
    /// It doesn't if that run counts something else or only has laxer thresholds.
    pub fn is_cleared_by(&self, subject: &str, measurements: &[Measurement]) -> bool {
        self.problem.as_ref().is_some_and(|problem| {
            problem.subject == subject
                && measurements
                    .iter()
                    .all(|measurement| problem.would_be_ok(measurement))
        })
    }

    /// Whether everything with these names was affected at the time of the acknowledgement.
    pub fn covers_names(&self, names: &[String]) -> bool {
        let problem = self.problem.as_ref();
        problem.is_none_or(|problem| names.iter().all(|name| problem.names.contains(name)))
    }

    /// Whether these causes of `messages` are all part of the acknowledged outage.
    pub fn covers_causes(&self, messages: FailedMessages, causes: &[FailureCause]) -> bool {
        causes.iter().all(|cause| self.covers(messages, cause))
    }

    fn covers(&self, messages: FailedMessages, cause: &FailureCause) -> bool {
        // A cause without a message from before the acknowledgement has cleared and come back.
        let is_same_outage = cause.oldest <= self.acknowledged_at || messages.has_time_window();
        let Some(problem) = &self.problem else {
            return is_same_outage;
        };
        let Some(counts) = &problem.causes else {
            return is_same_outage;
        };

        // The count of other messages can't be compared, so none of them may be new.
        let is_comparable =
            problem.subject == messages.filter_flags() || cause.newest <= self.acknowledged_at;
        is_same_outage && is_comparable && counts.get(&cause.key.to_string()) >= Some(&cause.count)
    }

    /// Whether the acknowledgement has not expired, and the check has not become worse.
    pub fn is_in_effect(
        &self,
        now: Instant,
        state: CheckState,
        measurements: &[Measurement],
    ) -> bool {
        now < self.expires_at
            && state <= self.state
            && !measurements
                .iter()
                .any(|measurement| self.has_worsened(now, measurement))
    }

    /// Whether a value is further out of range than when it was acknowledged.
    ///
    /// Ages grow anyway, so an age is only worse if it has grown by more than the elapsed time.
    fn has_worsened(&self, now: Instant, measurement: &Measurement) -> bool {
        let Some(number) = measurement.value.number() else {
            return false;
        };

        let elapsed = now
            .since(self.acknowledged_at)
            .unwrap_or_default()
            .as_secs_f64();
        let baseline = self.numbers.get(&measurement.label);

        // Ages are whole seconds, so allow one second for rounding.
        if measurement.unit == MeasurementUnit::Age
            && baseline.is_some_and(|baseline| number <= baseline + elapsed + 1.0)
        {
            return false;
        }

        measurement.thresholds.ranges().any(|range| {
            range.distance(number) > baseline.and_then(|baseline| range.distance(*baseline))
        })
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::domain::check::{MeasuredValue, Thresholds};

    fn measurements(unit: MeasurementUnit, number: f64) -> Vec<Measurement> {
        let thresholds = Thresholds {
            warning: "5".parse().ok(),
            critical: "100".parse().ok(),
        };

        vec![Measurement {
            label: "x".to_owned(),
            unit,
            value: MeasuredValue::Known(number),
            thresholds,
        }]
    }

    fn holds(unit: MeasurementUnit, before: f64, now: f64, elapsed_seconds: u64) -> bool {
        let state = |number| measurements(unit, number)[0].state();
        let at = Instant::from_unix_micros(0);
        let until = at.saturating_add(Duration::from_secs(3600));
        let acknowledged = AcknowledgedCheck {
            state: state(before),
            numbers: numbers_by_label(&measurements(unit, before)),
            acknowledged_at: at,
            expires_at: until,
            problem: None,
        };

        let later = at.saturating_add(Duration::from_secs(elapsed_seconds));
        acknowledged.is_in_effect(later, state(now), &measurements(unit, now))
    }

    #[test]
    fn an_acknowledgement_holds_while_nothing_gets_worse() {
        assert!(holds(MeasurementUnit::Count, 10.0, 10.0, 60));
        assert!(holds(MeasurementUnit::Count, 10.0, 7.0, 60));
        assert!(!holds(MeasurementUnit::Count, 10.0, 11.0, 60));
        assert!(
            !holds(MeasurementUnit::Count, 10.0, 200.0, 60),
            "another state"
        );
        assert!(holds(MeasurementUnit::Count, 200.0, 150.0, 60));
    }

    #[test]
    fn an_age_that_was_reset_is_not_worse() {
        assert!(holds(MeasurementUnit::Age, 0.0, 0.0, 1));
        assert!(holds(MeasurementUnit::Age, 10.0, 2.0, 60));
    }

    #[test]
    fn an_acknowledgement_expires() {
        assert!(holds(MeasurementUnit::Count, 10.0, 10.0, 3599));
        assert!(!holds(MeasurementUnit::Count, 10.0, 10.0, 3600));
    }

    #[test]
    fn an_age_may_grow_as_fast_as_time() {
        assert!(holds(MeasurementUnit::Age, 10.0, 70.0, 60));
        assert!(
            !holds(MeasurementUnit::Age, 10.0, 75.0, 60),
            "something older turned up"
        );
        assert!(
            !holds(MeasurementUnit::Age, 10.0, 130.0, 120),
            "it became critical"
        );
    }
}

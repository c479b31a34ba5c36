//! Acknowledgements, which silence a check until they expire or the check gets worse.

use std::collections::BTreeMap;

use super::{CheckState, Measurement, MeasurementUnit};
use crate::base::instant::Instant;

/// A snapshot of a check at the time it was acknowledged.
#[derive(Clone, Debug, PartialEq)]
pub struct AcknowledgedCheck {
    pub state: CheckState,
    /// The values that were measured at that time, by label.
    pub numbers: BTreeMap<String, f64>,
    pub acknowledged_at: Instant,
    pub expires_at: Instant,
}

impl AcknowledgedCheck {
    /// Whether the acknowledgement still silences the check.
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

        let ranges = [
            &measurement.thresholds.warning,
            &measurement.thresholds.critical,
        ];
        ranges.into_iter().flatten().any(|range| {
            range.distance(number) > baseline.and_then(|baseline| range.distance(*baseline))
        })
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::domain::check::{MeasuredValue, Thresholds, numbers_by_label};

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

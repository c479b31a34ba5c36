//! Formats a monitoring plugin's output, including its performance data:
//! `'label'=value[UOM];[warn];[crit];[min];[max]`.

use super::{Measurement, ThresholdRange};
use crate::base::text::escape_terminal;

/// Formats measurements as performance data. An unknown value is `U`, and the minimum is always 0.
pub fn format_perfdata(measurements: &[Measurement]) -> String {
    let entries: Vec<String> = measurements.iter().map(format_measurement).collect();
    entries.join(" ")
}

fn format_measurement(measurement: &Measurement) -> String {
    let label = escape_plugin_output(&measurement.label)
        .replace('=', "-")
        .replace('\'', "''");

    // `Display` for `f64` writes neither an exponent nor a thousands separator, as the format
    // requires.
    let value = match measurement.value.number() {
        Some(number) => format!("{number}{}", measurement.unit.uom()),
        None => "U".to_owned(),
    };
    let warning = format_range(measurement.thresholds.warning.as_ref());
    let critical = format_range(measurement.thresholds.critical.as_ref());

    format!("'{label}'={value};{warning};{critical};0")
}

fn format_range(range: Option<&ThresholdRange>) -> String {
    range.map(ThresholdRange::to_string).unwrap_or_default()
}

/// Puts text on one line and replaces `|`, which would start the performance data.
pub fn escape_plugin_output(text: &str) -> String {
    escape_terminal(text).replace('|', "\u{a6}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::check::{MeasuredValue, MeasurementUnit, Thresholds};

    #[test]
    fn each_number_has_its_label_unit_and_ranges() {
        let thresholds = Thresholds {
            warning: "5:".parse().ok(),
            critical: "@1:2".parse().ok(),
        };
        let measurement = |label: &str, unit, value| Measurement {
            label: label.to_owned(),
            unit,
            value,
            thresholds: thresholds.clone(),
        };
        assert_eq!(
            format_perfdata(&[
                measurement("oldest", MeasurementUnit::Age, MeasuredValue::Known(90.0)),
                measurement(
                    "o'b=c|d\n",
                    MeasurementUnit::Count,
                    MeasuredValue::AtLeast(12_000_000.0)
                ),
                Measurement {
                    thresholds: Thresholds::default(),
                    ..measurement("x", MeasurementUnit::Age, MeasuredValue::Unknown)
                },
            ]),
            "'oldest'=90s;5:;@1:2;0 'o''b-c¦d\\n'=12000000;5:;@1:2;0 'x'=U;;;0"
        );
    }
}

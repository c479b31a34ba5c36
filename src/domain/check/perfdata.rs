//! Performance data, `'label'=value[UOM];[warn];[crit];[min];[max]`, and the text before it.

use super::{Measurement, ThresholdRange};
use crate::base::text::escape_terminal;

/// Formats measurements as performance data. An unknown value is `U`, and the minimum is always 0.
pub fn perfdata(measured: &[Measurement]) -> String {
    let entries: Vec<String> = measured.iter().map(format_measurement).collect();
    entries.join(" ")
}

fn format_measurement(measured: &Measurement) -> String {
    let label = escape_plugin_output(&measured.label)
        .replace('=', "-")
        .replace('\'', "''");

    // No exponent and no thousands separator.
    let value = match measured.value.number() {
        Some(number) => format!("{number}{}", measured.unit.uom()),
        None => "U".to_owned(),
    };
    let warning = format_range(measured.thresholds.warning.as_ref());
    let critical = format_range(measured.thresholds.critical.as_ref());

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
        let measured = |label: &str, unit, value| Measurement {
            label: label.to_owned(),
            unit,
            value,
            thresholds: thresholds.clone(),
        };
        assert_eq!(
            perfdata(&[
                measured("oldest", MeasurementUnit::Age, MeasuredValue::Known(90.0)),
                measured(
                    "o'b=c|d\n",
                    MeasurementUnit::Count,
                    MeasuredValue::AtLeast(12_000_000.0)
                ),
                Measurement {
                    thresholds: Thresholds::default(),
                    ..measured("x", MeasurementUnit::Age, MeasuredValue::Unknown)
                },
            ]),
            "'oldest'=90s;5:;@1:2;0 'o''b-c¦d\\n'=12000000;5:;@1:2;0 'x'=U;;;0"
        );
    }
}

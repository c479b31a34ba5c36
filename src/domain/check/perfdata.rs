//! Performance data, `'label'=value[UOM];[warn];[crit];[min];[max]`, and the text before it.

use std::fmt::Write;

use super::{Measured, Range};
use crate::base::text::escape_terminal;

/// Formats measurements as performance data. An unknown value is `U`, and the minimum is always 0.
pub fn perfdata(measured: &[Measured]) -> String {
    let mut text = String::new();
    for Measured {
        label,
        unit,
        value,
        thresholds,
    } in measured
    {
        let range =
            |range: &Option<Range>| range.as_ref().map(Range::to_string).unwrap_or_default();
        let warning = range(&thresholds.warning);
        let critical = range(&thresholds.critical);
        let separator = if text.is_empty() { "" } else { " " };
        let label = plain(label).replace('=', "-").replace('\'', "''");

        // No exponent and no thousands separator.
        let value = match value.number() {
            Some(number) => format!("{number}{}", unit.uom()),
            None => "U".to_owned(),
        };
        let _ = write!(text, "{separator}'{label}'={value};{warning};{critical};0");
    }
    text
}

/// Puts text on one line and replaces `|`, which would start the performance data.
pub fn plain(text: &str) -> String {
    escape_terminal(text).replace('|', "\u{a6}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::check::{Thresholds, Unit, Value};

    #[test]
    fn each_number_has_its_label_unit_and_ranges() {
        let thresholds = Thresholds {
            warning: "5:".parse().ok(),
            critical: "@1:2".parse().ok(),
        };
        let measured = |label: &str, unit, value| Measured {
            label: label.to_owned(),
            unit,
            value,
            thresholds: thresholds.clone(),
        };
        assert_eq!(
            perfdata(&[
                measured("oldest", Unit::Age, Value::Known(90.0)),
                measured("o'b=c|d\n", Unit::Count, Value::AtLeast(12_000_000.0)),
                Measured {
                    thresholds: Thresholds::default(),
                    ..measured("x", Unit::Age, Value::Unknown)
                },
            ]),
            "'oldest'=90s;5:;@1:2;0 'o''b-c¦d\\n'=12000000;5:;@1:2;0 'x'=U;;;0"
        );
    }
}

//! Formats durations as short text.

use std::time::Duration;

/// Each unit with its length in seconds, longest first. A year counts as 365.25 days.
const UNITS: [(&str, u64); 5] = [
    ("y", 31_557_600),
    ("d", 86_400),
    ("h", 3_600),
    ("m", 60),
    ("s", 1),
];

/// Formats with at most two adjacent units and drops the rest: `1h 5m`, `14h 5m`, `400ms`.
pub fn format_exact(duration: Duration) -> String {
    render(duration, u64::MAX)
}

/// Like [`format_exact`], but omits the second unit if the first is 10 or more: `1h 5m`, `14h`.
pub fn format_coarse(duration: Duration) -> String {
    render(duration, 10)
}

/// Formats with only the largest unit, rounded down: `1h`, `14h`.
pub fn format_largest_unit(duration: Duration) -> String {
    render(duration, 0)
}

/// Formats without rounding and without spaces, for use as a flag's value: `1h5m30s`.
pub fn format_as_argument(duration: Duration) -> String {
    humantime::format_duration(duration)
        .to_string()
        .replace(' ', "")
}

/// Formats with up to two units. The second is omitted once the count of the first reaches
/// `single_unit_from`.
fn render(duration: Duration, single_unit_from: u64) -> String {
    let seconds = duration.as_secs();
    for (index, (unit, length)) in UNITS.iter().enumerate() {
        let major_count = seconds / length;
        if major_count == 0 {
            continue;
        }

        if let Some((minor_unit, minor_length)) = UNITS.get(index + 1) {
            let minor_count = seconds % length / minor_length;
            if minor_count > 0 && major_count < single_unit_from {
                return format!("{major_count}{unit} {minor_count}{minor_unit}");
            }
        }

        return format!("{major_count}{unit}");
    }

    match duration.subsec_millis() {
        0 => "0s".to_owned(),
        millis => format!("{millis}ms"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn two_units_at_most() {
        let text = |seconds| format_exact(Duration::from_secs(seconds));
        assert_eq!(text(0), "0s");
        assert_eq!(text(59), "59s");
        assert_eq!(text(90), "1m 30s");
        assert_eq!(text(3_601), "1h");
        assert_eq!(text(50_700), "14h 5m");
        assert_eq!(text(86_400 + 60), "1d");
        assert_eq!(text(31_557_600 * 2 + 86_400), "2y 1d");
        assert_eq!(format_exact(Duration::from_millis(400)), "400ms");
        assert_eq!(format_coarse(Duration::from_secs(50_700)), "14h");
    }

    proptest! {
        #[test]
        fn any_duration_renders(seconds: u64, nanos in 0_u32..1_000_000_000) {
            prop_assert!(format_exact(Duration::new(seconds, nanos)).len() < 20);
        }
    }
}

//! Compares the durations in two runs of a test.
//!
//! An age or a countdown depends on how fast the test ran, but can't be off by more than the test
//! took. A setting has to be exact if the words before it show that it is one, as in "every 10m".

use std::sync::LazyLock;
use std::time::Duration;

use regex_lite::Regex;

const MINUTE: Duration = Duration::from_secs(60);

/// How long the run that recorded a snapshot may have taken, which the snapshot doesn't say.
const RECORDING_TIME: Duration = Duration::from_secs(45);

/// What comes before a duration that no clock affects. After `[`, it is the code of a colour.
const BEFORE_SETTING: &str = r"\b(?:every|at least|after|timeout:|SLA of) |--[a-z-]+[ =]\+?|\[";

struct ShownDuration<'t> {
    text: &'t str,
    is_setting: bool,
}

impl ShownDuration<'_> {
    fn agrees_with(&self, other: &Self, drift: Duration) -> bool {
        if self.is_setting {
            return self.text == other.text;
        }

        // Without its seconds, a duration is rounded down, and a small drift can change it.
        let has_seconds = self.text.ends_with('s') && other.text.ends_with('s');
        let rounding = if has_seconds { Duration::ZERO } else { MINUTE };
        self.value().abs_diff(other.value()) <= drift + rounding
    }

    fn value(&self) -> Duration {
        humantime::parse_duration(self.text).unwrap()
    }
}

/// Whether a run that took `test_time` shows the recorded durations, apart from the time that passed.
pub fn durations_agree(recorded: &str, current: &str, test_time: Duration) -> bool {
    let drift = test_time.max(RECORDING_TIME);
    let recorded = find_durations(recorded);
    let current = find_durations(current);

    let mut pairs = recorded.iter().zip(&current);
    recorded.len() == current.len() && pairs.all(|(one, other)| one.agrees_with(other, drift))
}

fn find_durations(text: &str) -> Vec<ShownDuration<'_>> {
    // The first two alternatives skip what another run may not show as a duration: a last column
    // that is cut, and an age that may be "now".
    static PATTERN: LazyLock<Regex> = LazyLock::new(|| {
        let duration = r"\d+(?:ms|[dhms])(?: \d+[hms])*";
        Regex::new(&format!(
            r"(?m)  (?:\S ?)+…$|\b\d+m?s ago\b|({BEFORE_SETTING})?\b({duration})\b"
        ))
        .unwrap()
    });

    let shown = PATTERN.captures_iter(text).filter_map(|found| {
        Some(ShownDuration {
            text: found.get(2)?.as_str(),
            is_setting: found.get(1).is_some(),
        })
    });
    shown.collect()
}

#[test]
fn only_the_time_that_a_test_takes_may_change_a_duration() {
    let agree = |recorded, current| durations_agree(recorded, current, Duration::from_secs(5));

    assert!(agree("retry in 3m 59s", "retry in 3m 41s"));
    assert!(agree("runs in 2h", "runs in 1h 59m"));
    assert!(agree("waited 838ms, held now", "waited 4s, held 3s ago"));

    assert!(!agree("retry in 3m 59s", "retry in 1m 59s"));
    assert!(!agree("waited 1h", "waited 2h"));
    assert!(!agree("every 10m", "every 9m"));
    assert!(!agree("--scan-limit 30s", "--scan-limit 20s"));
}

#[test]
fn a_slow_test_may_drift_further() {
    let slow = Duration::from_secs(130);
    assert!(durations_agree("in 3m 59s", "in 1m 59s", slow));
}

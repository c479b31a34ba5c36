//! Makes the output of different runs comparable, while keeping its alignment.
//!
//! [`redact`] prepares a screen for its snapshot. [`for_comparison`] then masks the values that
//! depend on how fast the test ran.

use std::sync::LazyLock;

use regex_lite::{Captures, Regex, escape};

/// What differs between runs and machines, apart from ids, times and ages, with its placeholder.
const ENVIRONMENT: [(&str, &str); 12] = [
    (r"\buntil \d\d:\d\d UTC", "until 00:00 UTC"),
    (r"\btest_[0-9a-f]{32}\b", "[database]"),
    (r"\brole_[0-9a-f]{32}\b", "[role]"),
    (r"(?:/|%2F)[\w/%.-]*whizbang-tests-[\w/%.-]+", "[socket]"),
    (r"/[\w/.-]*\.tmp[0-9A-Za-z]{6}", "[temp]"),
    (
        r"(port[= ]|\]:|127\.0\.0\.1:|localhost:)\d{4,5}\b",
        "${1}[port]",
    ),
    (r"\b(session |pg_terminate_backend\()\d+", "${1}[pid]"),
    (r"\b[0-9a-f]{64}\b", "[hash]"),
    (
        r"\bPostgreSQL \d+[\w.]*(?: \([^)]*\))?",
        "PostgreSQL [version]",
    ),
    (r"\bera (?:A|B|C\+?|D|E\+?)([:,; ])", "era [era]$1"),
    (r"\b[\w.-]+@HOST\b", "[actor]"),
    ("VERSION", "[version]"),
];

/// Times and ages, with their masks.
const TIMING: [(&str, &str); 6] = [
    (TIME, "[time]"),
    (r"\b\d+ms ago\b", "now"),
    (r"\b\d+(?:\.\d+)? ?(?:ms|µs|us|ns)\b", "[span]"),
    (r"\b\d+[dhm](?: \d+[hms])*\b", "[span]"),
    (r"\b(?:\d+s ago|just now)\b", "now"),
    (r"\b\d+s\b", "[span]"),
];

const UUID: &str = r"(?i)\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b";
const TIME: &str =
    r"\b\d{4}-\d\d-\d\d[ T]\d\d:\d\d(?::\d\d)?(?:\.\d+)?(?:Z|[+-]\d\d(?::\d\d)?| UTC)?\b";

/// Replaces ids, times and the details of the test's environment, without moving any column.
pub fn redact(text: &str) -> String {
    static PATTERNS: LazyLock<[(Regex, &str); 12]> = LazyLock::new(|| {
        let host = nix::unistd::gethostname().unwrap();
        ENVIRONMENT.map(|(pattern, placeholder)| {
            let pattern = pattern
                .replace("VERSION", &escape(env!("CARGO_PKG_VERSION")))
                .replace("HOST", &escape(&host.to_string_lossy()));
            (Regex::new(&pattern).unwrap(), placeholder)
        })
    });

    let text = reset_times(&number_ids(text));
    let redact_line = |line: &str| {
        let mut line = line.trim_end().to_owned();
        for (pattern, placeholder) in PATTERNS.iter() {
            line = replace_in_columns(&line, pattern, placeholder);
        }
        line
    };

    let lines: Vec<String> = text.lines().map(redact_line).collect();
    lines.join("\n")
}

/// Numbers the ids in the order of their first appearance. A short id stays short.
pub fn number_ids(text: &str) -> String {
    // Other words are matched too, so that no part of one is taken for a short id, and so are
    // styles, whose last letter would become part of the next word.
    static PATTERN: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(&format!(r"({UUID})|\x1b\[[0-9;]*m|\w+(?:\.\w+)*")).unwrap());

    let mut seen: Vec<String> = Vec::new();
    let numbered = PATTERN.replace_all(text, |found: &Captures| {
        let is_short = is_short_id(&found[0]);
        if !is_short && found.get(1).is_none() {
            return found[0].to_owned();
        }

        let id = found[0].to_ascii_lowercase();
        let index = seen
            .iter()
            .position(|known| known.ends_with(&id))
            .unwrap_or_else(|| {
                seen.push(id);
                seen.len() - 1
            });

        if is_short {
            format!("{:08}", index + 1)
        } else {
            format!("00000000-0000-0000-0000-{:012}", index + 1)
        }
    });
    numbered.into_owned()
}

pub fn is_short_id(word: &str) -> bool {
    word.len() == 8
        && word
            .bytes()
            .all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

/// Sets each time to the start of the year 2000, in the format that it had.
fn reset_times(text: &str) -> String {
    static PATTERN: LazyLock<Regex> = LazyLock::new(|| Regex::new(TIME).unwrap());
    const DATE: &str = "2000-01-01";

    let reset = PATTERN.replace_all(text, |found: &Captures| {
        let time_of_day = found[0][DATE.len()..].replace(|c: char| c.is_ascii_digit(), "0");
        format!("{DATE}{time_of_day}")
    });
    reset.into_owned()
}

/// Replaces a pattern in each column of a line, and adjusts the padding before the next column.
fn replace_in_columns(line: &str, pattern: &Regex, placeholder: &str) -> String {
    static COLUMN: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"(.+?)(  +|$)").unwrap());

    if !pattern.is_match(line) {
        return line.to_owned();
    }

    let replaced = COLUMN.replace_all(line, |column: &Captures| {
        let cell = pattern.replace_all(&column[1], placeholder);
        if column[2].is_empty() {
            return cell.into_owned();
        }

        let width = column[0].chars().count() - 2;
        format!("{cell:width$}  ")
    });
    replaced.into_owned()
}

/// Masks the times and ages in a redacted screen.
///
/// A value whose length varies also moves the columns around it. Padding and indentation are
/// therefore ignored in a paragraph that has such a value, and compared exactly everywhere else. So
/// is the point at which a last column is cut.
pub fn for_comparison(redacted: &str) -> String {
    static MASKS: LazyLock<[(Regex, &str); 6]> =
        LazyLock::new(|| TIMING.map(|(pattern, mask)| (Regex::new(pattern).unwrap(), mask)));
    static VARIES: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"\[(time|span|socket|temp|port|version|era|actor)\]|\bnow\b").unwrap()
    });
    static PADDING: LazyLock<Regex> = LazyLock::new(|| Regex::new("  +").unwrap());
    static CUT_CELL: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?m)(  (?:\S ?){8})(?:\S ?)*…$").unwrap());

    let mut masked = redacted.to_owned();
    for (pattern, mask) in MASKS.iter() {
        masked = pattern.replace_all(&masked, *mask).into_owned();
    }

    let paragraphs: Vec<_> = masked
        .split("\n\n")
        .map(|paragraph| {
            if VARIES.is_match(paragraph) {
                let unpadded = PADDING.replace_all(paragraph, "  ");
                CUT_CELL.replace_all(&unpadded, "$1…").into_owned()
            } else {
                paragraph.to_owned()
            }
        })
        .collect();
    paragraphs.join("\n\n")
}

#[test]
fn redacting_keeps_the_columns_in_place() {
    let screen = "\
ID                                    SINCE              ROLE                                   N
019a0c1e-0000-7000-8000-00000000000A  2026-11-30T19:18Z  role_0123456789abcdef0123456789abcdef  1
019a0c1e-0000-7000-8000-00000000000b  2026-11-30 19:18   postgres                               2
019A0c1e-0000-7000-8000-00000000000a  2026-11-30         postgres                               3";

    let expected = "\
ID                                    SINCE              ROLE                                   N
00000000-0000-0000-0000-000000000001  2000-01-01T00:00Z  [role]                                 1
00000000-0000-0000-0000-000000000002  2000-01-01 00:00   postgres                               2
00000000-0000-0000-0000-000000000001  2026-11-30         postgres                               3";
    assert_eq!(redact(screen), expected);
}

#[test]
fn a_slow_run_has_the_same_screen_as_a_fast_one() {
    let fast = "parked just now by maria   in 5m      took 3ms\nheld 1m 2s ago, last: now";
    let slow = "parked 3s ago by maria  in 4m 57s  took 12.5 ms\nheld 1m 5s ago, last: 2s ago";
    assert_eq!(for_comparison(fast), for_comparison(slow));
}

#[test]
fn a_continuation_line_may_move_with_an_age() {
    let fast = "  now  Dead-lettered\n       the stream refused it";
    let slow = "  1s ago  Dead-lettered\n          the stream refused it";
    assert_eq!(for_comparison(fast), for_comparison(slow));
}

#[test]
fn a_column_that_moves_for_no_reason_is_a_difference() {
    let aligned = "TABLE   ROWS\noutbox     3\n\nwaited 5m";
    let misaligned = "TABLE   ROWS\noutbox  3\n\nwaited 5m";
    assert_ne!(for_comparison(aligned), for_comparison(misaligned));
}

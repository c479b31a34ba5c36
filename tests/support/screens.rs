//! Pins what commands print: one snapshot for each test, with the exit code, stdout and stderr of
//! each command.
//!
//! After a change of wording, run `INSTA_UPDATE=always cargo test -- --include-ignored` and review
//! the diff.

use std::fmt::Write;
use std::path::Path;
use std::sync::LazyLock;
use std::thread;

use regex_lite::Regex;

use super::command::Output;
use super::redact::redact;

/// The screens of one test. They are compared with the test's snapshot when this is dropped.
pub struct Screens {
    name: String,
    transcript: String,
}

impl Screens {
    /// For screens that are the same in every era that the test runs on.
    pub fn new() -> Self {
        let name = test_name();
        Self::named(
            name.rsplit_once("::era_")
                .map_or(&name, |(function, _)| function),
        )
    }

    /// For screens that differ between eras. Each era gets a snapshot.
    pub fn per_era() -> Self {
        Self::named(&test_name())
    }

    fn named(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            transcript: String::new(),
        }
    }

    pub fn add(&mut self, output: &Output) {
        let _ = writeln!(
            self.transcript,
            "$ whizbang {}\nexit {}",
            output.args, output.status
        );

        for (name, text) in [("stdout", &output.stdout), ("stderr", &output.stderr)] {
            if !text.is_empty() {
                let _ = writeln!(self.transcript, "--- {name}\n{}", text.trim_end());
            }
        }

        self.transcript.push('\n');
    }

    /// Adds prose that is not a whole screen, such as a message in JSON or a part of a file.
    pub fn add_text(&mut self, label: &str, text: impl std::fmt::Display) {
        let _ = writeln!(
            self.transcript,
            "# {label}\n{}\n",
            text.to_string().trim_end()
        );
    }
}

impl Drop for Screens {
    fn drop(&mut self) {
        if thread::panicking() {
            return;
        }
        assert!(!self.transcript.is_empty(), "the test added no screen");

        let (folder, name) = self.name.split_once("::").unwrap_or(("", &self.name));
        insta::with_settings!({
            snapshot_path => Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/snapshots").join(folder),
            prepend_module_to_snapshot => false,
            omit_expression => true,
        }, {
            insta::assert_snapshot!(name.replace("::", "."), normalized(&self.transcript));
        });
    }
}

/// The test harness names each test's thread after the test.
fn test_name() -> String {
    thread::current()
        .name()
        .filter(|name| *name != "main")
        .expect("a test on a thread of its own")
        .to_owned()
}

/// What differs between runs and machines besides ids and times, with its replacement.
const VARYING: [(&str, &str); 13] = [
    (r"\btest_[0-9a-f]{32}\b", "[database]"),
    (r"\brole_[0-9a-f]{32}\b", "[role]"),
    (r"(/|%2F)[\w/%.-]*whizbang-tests-[\w/%.-]+", "[socket]"),
    (r"/[\w/.-]*\.tmp[0-9A-Za-z]{6}", "[temp]"),
    (
        r"(port[= ]|\]:|127\.0\.0\.1:|localhost:)\d{4,5}\b",
        "${1}[port]",
    ),
    (r"\b[0-9a-f]{64}\b", "[hash]"),
    (
        r"\bPostgreSQL \d+[\w.]*( \([^)]*\))?",
        "PostgreSQL [version]",
    ),
    (r"\bera (A|B|C\+?|D|E\+?)([:,; ])", "era [era]$2"),
    // Ages depend on how fast the test ran.
    (r"\b\d+[dhm]( \d+[hms])*\b", "[span]"),
    (r"\b\d+s ago\b", "now"),
    (r"\b\d+s\b|\[duration\]", "[span]"),
    // So do the widths of the columns that hold any of the above.
    (r"(\S)  +", "$1  "),
    (r" +$", ""),
];

fn normalized(transcript: &str) -> String {
    static PATTERNS: LazyLock<Vec<(Regex, &str)>> = LazyLock::new(|| {
        let actor = format!(r"\b[\w.-]+@{}\b", regex_lite::escape(&host_name()));
        let version = regex_lite::escape(env!("CARGO_PKG_VERSION"));
        let own = [(actor.as_str(), "[actor]"), (version.as_str(), "[version]")];
        own.into_iter()
            .chain(VARYING)
            .map(|(pattern, to)| (Regex::new(pattern).unwrap(), to))
            .collect()
    });

    let line = |line: &str| {
        PATTERNS
            .iter()
            .fold(line.to_owned(), |line, (pattern, to)| {
                pattern.replace_all(&line, *to).into_owned()
            })
    };

    redact(transcript)
        .lines()
        .map(line)
        .collect::<Vec<_>>()
        .join("\n")
}

fn host_name() -> String {
    nix::unistd::gethostname()
        .unwrap()
        .to_string_lossy()
        .into_owned()
}

#[test]
fn a_slow_run_has_the_same_screen_as_a_fast_one() {
    let fast = "parked now by maria   in 5m      waits for 1h\nheld 1m 2s ago, last: now";
    let slow = "parked 3s ago by maria  in 4m 57s  waits for 1h 1m\nheld 1m 5s ago, last: 2s ago";
    assert_eq!(normalized(fast), normalized(slow));
    assert_eq!(
        normalized(fast),
        "parked now by maria  in [span]  waits for [span]\nheld [span] ago, last: now"
    );
}

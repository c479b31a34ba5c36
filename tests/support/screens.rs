//! Compares what commands print with snapshots. A test has one snapshot, which shows each command
//! line with its output.
//!
//! After a change of wording, run `.ci/run regenerate` and review the diff.

use std::fmt::Display;
use std::path::Path;
use std::thread;

use insta::{Comparator, Snapshot};
use serde_json::Value;

use super::command::Output;
use super::durations::durations_agree;
use super::era::Era;
use super::redact::{for_comparison, redact};
use super::test_run::TestRun;

/// The screens of one test. They are compared with the test's snapshot when this is dropped.
pub struct Screens {
    snapshot_name: String,
    screens: Vec<String>,
}

impl Screens {
    /// For screens that are the same in every era that the test runs on.
    pub fn new() -> Self {
        Self::named(TestRun::current().function.to_owned())
    }

    /// For screens that differ between eras. List the eras in which they change, oldest first.
    ///
    /// With `&[Era::V0_2603]`, the test has the snapshots `before_era_0_2603` and `since_era_0_2603`.
    pub fn changing_in(changes: &[Era]) -> Self {
        let TestRun { function, era, .. } = TestRun::current();
        let era = era.expect("a test that runs on several eras");

        let variant = match changes.iter().rfind(|change| **change <= era) {
            Some(change) => format!("since_era_{}", change.name()),
            None => format!("before_era_{}", changes[0].name()),
        };
        Self::named(format!("{function}.{variant}"))
    }

    fn named(snapshot_name: String) -> Self {
        Self {
            snapshot_name,
            screens: Vec::new(),
        }
    }

    /// Adds everything that a command printed.
    pub fn add(&mut self, output: &Output) {
        self.add_sections(
            output,
            &[("stdout", &output.stdout), ("stderr", &output.stderr)],
        );
    }

    /// Adds only standard error. Use it if standard output is data that the test checks itself.
    pub fn add_stderr(&mut self, output: &Output) {
        self.add_sections(output, &[("stderr", &output.stderr)]);
    }

    /// Adds the prose in one field of a JSON report. `pointer` is a JSON pointer, such as
    /// `/data/0/warnings`.
    #[track_caller]
    pub fn add_field(&mut self, output: &Output, pointer: &str) {
        let report = output.json();
        let field = report
            .pointer(pointer)
            .unwrap_or_else(|| panic!("no {pointer} in {report:#}"));
        self.add_part(output, pointer, readable(field));
    }

    /// Adds a part of what a command printed or wrote. Use it only if the rest varies between runs.
    pub fn add_part(&mut self, output: &Output, label: &str, text: impl Display) {
        self.add_sections(output, &[(label, &text.to_string())]);
    }

    /// Adds text that doesn't come from one finished command, such as the body of a notification.
    pub fn add_text(&mut self, label: &str, text: impl Display) {
        self.screens
            .push(format!("# {label}\n{}\n", text.to_string().trim_end()));
    }

    fn add_sections(&mut self, output: &Output, sections: &[(&str, &str)]) {
        let mut screen = format!("$ whizbang {}\nexit {}\n", output.args, output.status);
        for (label, text) in sections {
            if !text.is_empty() {
                screen += &format!("--- {label}\n{}\n", text.trim_end());
            }
        }
        self.screens.push(screen);
    }
}

impl Drop for Screens {
    fn drop(&mut self) {
        if thread::panicking() {
            return;
        }
        assert!(!self.screens.is_empty(), "the test added no screen");

        // The folders below `tests/snapshots` are the modules of the test.
        let mut modules: Vec<&str> = self.snapshot_name.split("::").collect();
        let name = modules.pop().unwrap();
        let mut folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/snapshots");
        folder.extend(modules);

        let mut settings = insta::Settings::clone_current();
        settings.set_snapshot_path(folder);
        settings.set_prepend_module_to_snapshot(false);
        settings.set_omit_expression(true);
        settings.set_comparator(Box::new(IgnoringTiming));

        let transcript = redact(&self.screens.join("\n"));
        settings.bind(|| insta::assert_snapshot!(name, transcript));
    }
}

/// Lets a snapshot keep the ages of the run that recorded it, so that its columns line up.
struct IgnoringTiming;

impl Comparator for IgnoringTiming {
    fn matches(&self, reference: &Snapshot, test: &Snapshot) -> bool {
        let (Some(recorded), Some(current)) = (reference.as_text(), test.as_text()) else {
            return false;
        };
        let (recorded, current) = (recorded.to_string(), current.to_string());
        let test_time = TestRun::current().started_at.elapsed();

        for_comparison(&recorded) == for_comparison(&current)
            && durations_agree(&recorded, &current, test_time)
    }

    fn dyn_clone(&self) -> Box<dyn Comparator> {
        Box::new(Self)
    }
}

/// Shows a string without quotes, and a list of strings with one on each line.
fn readable(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) if !items.is_empty() && items.iter().all(Value::is_string) => {
            let lines: Vec<String> = items.iter().map(readable).collect();
            lines.join("\n")
        }
        _ => format!("{value:#}"),
    }
}

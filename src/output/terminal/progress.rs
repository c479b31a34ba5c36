//! Counts the items of a long step, for the [`StatusLine`] or a host to show.

use indicatif::{HumanCount, HumanDuration, ProgressBar, ProgressDrawTarget};

use super::status_line::StatusLine;

/// A count that is shown until it is dropped. Notes appear above it.
pub struct ProgressIndicator {
    /// This only counts, and estimates the pace. It is never drawn.
    bar: ProgressBar,
    status_line: StatusLine,
}

impl ProgressIndicator {
    /// Creates an indicator. `label` is a phrase such as "looking at the items".
    pub(super) fn new(label: &str, total: Option<u64>, status_line: StatusLine) -> Self {
        let bar = ProgressBar::with_draw_target(total, ProgressDrawTarget::hidden());
        bar.set_prefix(label.to_owned());
        Self { bar, status_line }
    }

    pub(super) fn reader(&self) -> ProgressReader {
        ProgressReader(self.bar.clone())
    }

    /// Restarts the count once the total is known.
    pub fn begin(&self, total: u64) {
        self.bar.set_length(total);
        self.bar.reset();
    }

    pub fn set_position(&self, count: u64) {
        self.bar.set_position(count);
    }

    pub fn advance(&self, count: u64) {
        self.bar.inc(count);
    }

    /// Shows extra detail next to the count.
    pub fn set_detail(&self, text: &str) {
        self.bar.set_message(format!(", {text}"));
    }
}

impl Drop for ProgressIndicator {
    fn drop(&mut self) {
        self.bar.finish();
        self.status_line.erase();
    }
}

/// Reads the progress of a command from another thread.
pub struct ProgressReader(ProgressBar);

impl ProgressReader {
    /// Describes the progress, as in `replay: 500 of 1,200, paused`. Returns `None` once the step
    /// has ended.
    pub fn describe(&self) -> Option<String> {
        self.describe_with("")
    }

    /// Adds the rate, and the remaining time if the total is known. Before the first item, it adds
    /// how long that has taken.
    pub(super) fn describe_with_pace(&self) -> Option<String> {
        let bar = &self.0;
        let pace = match (bar.position(), bar.length()) {
            (0, _) => format!(", {}s so far", bar.elapsed().as_secs()),
            (_, None) => format!(", {:.0}/s", bar.per_sec()),
            (_, Some(_)) => format!(
                ", {:.0}/s, {} left",
                bar.per_sec(),
                HumanDuration(bar.eta())
            ),
        };
        self.describe_with(&pace)
    }

    fn describe_with(&self, pace: &str) -> Option<String> {
        let bar = &self.0;
        if bar.is_finished() {
            return None;
        }

        let count = match (bar.position(), bar.length()) {
            (position, Some(total)) => {
                format!(": {} of {}", HumanCount(position), HumanCount(total))
            }
            (0, None) => String::new(),
            (position, None) => format!(": {}", HumanCount(position)),
        };
        Some(format!("{}{count}{pace}{}", bar.prefix(), bar.message()))
    }
}

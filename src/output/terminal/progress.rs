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
        let is_first_batch = self.bar.position() == 0;
        self.bar.set_position(count);

        // A rate limit lets the first batch through at once, which would inflate the pace.
        if is_first_batch {
            self.bar.reset_eta();
        }
    }

    pub fn advance(&self, count: u64) {
        self.set_position(self.bar.position() + count);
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

    /// Adds the rate, and a bar and the remaining time if the total is known. Until the rate is
    /// known, it adds how long the step has taken.
    pub(super) fn describe_with_pace(&self) -> Option<String> {
        let bar = &self.0;
        let rate = Some(bar.per_sec()).filter(|rate| *rate > 0.0);
        let pace = match (rate, bar.length()) {
            (None, _) => format!(", {}s so far", bar.elapsed().as_secs()),
            (Some(rate), None) => format!(", {rate:.0}/s"),
            (Some(rate), Some(_)) => format!(", {rate:.0}/s, {} left", HumanDuration(bar.eta())),
        };
        Some(self.draw_bar().unwrap_or_default() + &self.describe_with(&pace)?)
    }

    /// Draws the share that is done, if the total is known. The bar is narrow, so that the count
    /// and the pace still fit on 80 columns.
    fn draw_bar(&self) -> Option<String> {
        const WIDTH: usize = 16;

        let total = self.0.length().filter(|total| *total > 0)?;
        let filled = self.0.position().min(total) * WIDTH as u64 / total;
        Some(format!("[{:-<WIDTH$}] ", "#".repeat(filled as usize)))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_batch_has_no_rate() {
        let progress = ProgressIndicator::new("replay", Some(2000), StatusLine::default());
        progress.advance(500);

        let text = progress.reader().describe_with_pace().unwrap();
        assert!(
            text.starts_with("[####------------] replay: 500 of 2,000, "),
            "{text}"
        );
        assert!(text.ends_with("s so far"), "{text}");
    }
}

//! Progress bars, drawn on standard error if it is a terminal.

use std::fmt::Write;
use std::time::Duration;

use indicatif::{HumanDuration, ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};
use tokio::task::JoinHandle;

/// The delay before progress appears, so that quick work shows none.
pub(super) const SHOW_AFTER: Duration = Duration::from_millis(500);
const REDRAW_INTERVAL: Duration = Duration::from_millis(250);

/// A progress bar that is shown until it is dropped. Notes appear above it.
pub struct ProgressIndicator {
    bar: ProgressBar,
    /// The task that reveals the bar after [`SHOW_AFTER`].
    reveal_task: Option<JoinHandle<()>>,
}

impl ProgressIndicator {
    /// Creates an indicator. `label` is a phrase such as "looking at the items".
    pub(super) fn new(label: &str, total: Option<u64>, is_shown: bool) -> Self {
        let bar = ProgressBar::with_draw_target(total, ProgressDrawTarget::hidden());
        bar.set_style(bar_style(total.is_some()));
        bar.set_prefix(label.to_owned());

        let reveal_task = is_shown.then(|| tokio::spawn(reveal_after_delay(bar.clone())));
        Self { bar, reveal_task }
    }

    pub(super) fn bar(&self) -> ProgressBar {
        self.bar.clone()
    }

    pub(super) fn reader(&self) -> ProgressReader {
        ProgressReader(self.bar.clone())
    }

    /// Restarts the count once the total is known.
    pub fn begin(&self, total: u64) {
        self.bar.set_length(total);
        self.bar.set_style(bar_style(true));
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

/// Reads the progress of a command from another thread.
pub struct ProgressReader(ProgressBar);

impl ProgressReader {
    /// Describes the progress, as in `replay: 500 of 1200, paused`. Returns `None` once the step
    /// has ended.
    pub fn describe(&self) -> Option<String> {
        let bar = &self.0;
        if bar.is_finished() {
            return None;
        }

        let count = match (bar.position(), bar.length()) {
            (position, Some(total)) => format!(": {position} of {total}"),
            (0, None) => String::new(),
            (position, None) => format!(": {position}"),
        };
        Some(format!("{}{count}{}", bar.prefix(), bar.message()))
    }
}

async fn reveal_after_delay(bar: ProgressBar) {
    tokio::time::sleep(SHOW_AFTER).await;
    bar.set_draw_target(ProgressDrawTarget::stderr());
    bar.enable_steady_tick(REDRAW_INTERVAL);
}

fn bar_style(has_total: bool) -> ProgressStyle {
    let template = if has_total {
        "{prefix}: {human_pos} of {human_len}{pace}{msg}"
    } else {
        "{prefix}: {human_pos}{pace}{msg}"
    };
    ProgressStyle::with_template(template)
        .unwrap_or_else(|_| ProgressStyle::default_bar())
        .with_key("pace", write_pace)
}

/// Writes the rate, and the remaining time if the total is known. Before the first item, it writes
/// how long that has taken.
fn write_pace(state: &ProgressState, text: &mut dyn Write) {
    if state.pos() == 0 {
        let _ = write!(text, " after {}s", state.elapsed().as_secs());
        return;
    }

    let remaining = match state.len() {
        Some(_) => format!(", {} left", HumanDuration(state.eta())),
        None => String::new(),
    };

    // A failure to draw progress is not worth reporting.
    let _ = write!(text, ", {:.0}/s{remaining}", state.per_sec());
}

impl Drop for ProgressIndicator {
    fn drop(&mut self) {
        if let Some(task) = &self.reveal_task {
            task.abort();
        }
        self.bar.finish_and_clear();
    }
}

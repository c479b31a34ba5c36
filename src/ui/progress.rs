//! How far long work is, drawn on standard error where that is a terminal.

use std::fmt::Write;
use std::time::Duration;

use indicatif::{HumanDuration, ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};
use tokio::task::JoinHandle;

/// What is over sooner is drawn nowhere.
const LONG: Duration = Duration::from_secs(1);
/// How often it is drawn anew.
const EVERY: Duration = Duration::from_millis(250);

/// One piece of long work. It is drawn until this is dropped; notes go above it.
pub struct Progress {
    bar: ProgressBar,
    begins: Option<JoinHandle<()>>,
}

impl Progress {
    /// `what`: as a phrase, "looking at the items". `total`: how much there is to do, where that is known.
    pub(super) fn new(what: &str, total: Option<u64>, is_shown: bool) -> Self {
        let bar = ProgressBar::with_draw_target(total, ProgressDrawTarget::hidden());
        bar.set_style(style(total.is_some()));
        bar.set_prefix(what.to_owned());
        let shown = bar.clone();
        let begins = is_shown.then(|| {
            tokio::spawn(async move {
                tokio::time::sleep(LONG).await;
                shown.set_draw_target(ProgressDrawTarget::stderr());
                shown.enable_steady_tick(EVERY);
            })
        });
        Self { bar, begins }
    }

    /// What notes have to go above.
    pub(super) fn bar(&self) -> ProgressBar {
        self.bar.clone()
    }

    /// Begins to count anew, now that it is known how much there is to do.
    pub fn begin(&self, total: u64) {
        self.bar.set_length(total);
        self.bar.set_style(style(true));
        self.bar.reset();
    }

    /// So much is done by now.
    pub fn set(&self, done: u64) {
        self.bar.set_position(done);
    }

    /// So much more is done.
    pub fn add(&self, done: u64) {
        self.bar.inc(done);
    }

    /// What else is to be known of it.
    pub fn say(&self, text: &str) {
        self.bar.set_message(format!(", {text}"));
    }
}

fn style(has_total: bool) -> ProgressStyle {
    let template = match has_total {
        true => "{prefix}: {human_pos} of {human_len}{pace}{msg}",
        false => "{prefix}: {human_pos}{pace}{msg}",
    };
    let style = ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar());
    style.with_key("pace", pace)
}

/// The rate and, where the end is known, the time that is left; nothing before there is anything to go by.
fn pace(state: &ProgressState, text: &mut dyn Write) {
    if state.pos() == 0 {
        return;
    }
    let left = state.len().map(|_| format!(", {} left", HumanDuration(state.eta()))).unwrap_or_default();
    // Nobody is told where this cannot be written.
    let _ = write!(text, ", {:.0} a second{left}", state.per_sec());
}

impl Drop for Progress {
    fn drop(&mut self) {
        if let Some(begins) = &self.begins {
            begins.abort();
        }
        self.bar.finish_and_clear();
    }
}

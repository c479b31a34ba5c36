//! A line on standard error that says what a slow command is waiting for.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use super::progress::SHOW_AFTER;

const REDRAW_INTERVAL: Duration = Duration::from_millis(50);
/// Waits that are at most this far apart count as one, so that many short transactions are shown
/// too.
const MAX_GAP: Duration = Duration::from_millis(100);

/// Shows a wait once it has lasted long enough to be noticed. Clones share the line.
#[derive(Clone, Default)]
pub struct WaitIndicator(Arc<Mutex<WaitState>>);

#[derive(Default)]
struct WaitState {
    is_enabled: bool,
    wait: Option<CurrentWait>,
    /// The line, while it is on the screen.
    line: Option<ProgressBar>,
    /// The latest progress bar. It says more, so it has the screen until it is finished.
    progress_bar: Option<ProgressBar>,
}

struct CurrentWait {
    text: String,
    started_at: Instant,
    ended_at: Option<Instant>,
}

impl WaitIndicator {
    /// Starts to draw waits. It takes a thread, because a command may be too busy to redraw.
    pub(super) fn enable(&self) {
        let state = Arc::downgrade(&self.0);
        let spawned = thread::Builder::new().spawn(move || redraw_until_dropped(&state));
        self.state().is_enabled = spawned.is_ok();
    }

    pub(super) fn disable(&self) {
        self.end();
        self.state().is_enabled = false;
    }

    pub(super) fn give_way_to(&self, progress_bar: ProgressBar) {
        self.end();
        self.state().progress_bar = Some(progress_bar);
    }

    /// Begins a wait, or changes the text of the current one.
    pub fn describe(&self, text: String) {
        let mut state = self.state();
        let now = Instant::now();
        let started_at = match &state.wait {
            Some(wait) if wait.ended_at.is_none_or(|end| now - end <= MAX_GAP) => wait.started_at,
            _ => now,
        };

        state.wait = Some(CurrentWait {
            text,
            started_at,
            ended_at: None,
        });
        if state.line.is_none() {
            state.redraw();
        }
    }

    /// Ends the wait, and erases its line before returning.
    pub fn end(&self) {
        let mut state = self.state();
        if let Some(wait) = &mut state.wait {
            wait.ended_at.get_or_insert_with(Instant::now);
        }
        if let Some(line) = state.line.take() {
            line.finish_and_clear();
        }
    }

    fn state(&self) -> MutexGuard<'_, WaitState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl WaitState {
    fn redraw(&mut self) {
        let Some(wait) = &self.wait else {
            return;
        };
        let elapsed = wait.started_at.elapsed();
        let is_noticeable = wait.ended_at.is_none() && elapsed >= SHOW_AFTER;
        let has_screen = self.progress_bar.iter().all(ProgressBar::is_finished);

        if self.is_enabled && is_noticeable && has_screen {
            let text = format!("{:.1}s {}", elapsed.as_secs_f64(), wait.text);
            self.line.get_or_insert_with(new_line).set_message(text);
        }
    }
}

fn new_line() -> ProgressBar {
    // A wide message is cut to the terminal's width.
    let style = ProgressStyle::with_template("{wide_msg}")
        .unwrap_or_else(|_| ProgressStyle::default_spinner());
    ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr()).with_style(style)
}

fn redraw_until_dropped(state: &Weak<Mutex<WaitState>>) {
    while let Some(state) = state.upgrade() {
        WaitIndicator(state).state().redraw();
        thread::sleep(REDRAW_INTERVAL);
    }
}

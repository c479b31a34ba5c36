//! A line on standard error that says what a slow command is waiting for.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread;
use std::time::{Duration, Instant};

use dialoguer::console::Term;
use indicatif::{ProgressBar, ProgressDrawTarget};
use nix::unistd::{getpgrp, tcgetpgrp};

use super::progress::SHOW_AFTER;
use crate::base::text::{escape_terminal, truncate_width};

const REDRAW_INTERVAL: Duration = Duration::from_millis(50);
/// Waits that are at most this far apart count as one, so that many short transactions are shown
/// too.
const MAX_GAP: Duration = Duration::from_millis(100);
/// The columns left free for the echo of Ctrl-C. If that wrapped, the wrong row would be erased.
const ECHO_COLUMNS: usize = 3;

/// Shows a wait once it has lasted long enough to be noticed. Clones share the line.
#[derive(Clone, Default)]
pub struct WaitIndicator(Arc<Mutex<WaitState>>);

#[derive(Default)]
struct WaitState {
    is_enabled: bool,
    wait: Option<CurrentWait>,
    is_on_screen: bool,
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
        // This also tells whether the terminal is too dumb to erase a line.
        if ProgressDrawTarget::stderr().is_hidden() {
            return;
        }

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
        if !state.is_on_screen {
            state.redraw();
        }
    }

    /// Ends the wait, and erases its line before returning.
    pub fn end(&self) {
        let mut state = self.state();
        if let Some(wait) = &mut state.wait {
            wait.ended_at.get_or_insert_with(Instant::now);
        }
        if std::mem::take(&mut state.is_on_screen) {
            replace_line("");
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

        if self.is_enabled && is_noticeable && has_screen && !is_background_job() {
            replace_line(&format!("{:.1}s {}", elapsed.as_secs_f64(), wait.text));
            self.is_on_screen = true;
        }
    }
}

/// Replaces the cursor's line. indicatif would pad it to the full width, which leaves no room for
/// an echo.
fn replace_line(text: &str) {
    let terminal = Term::buffered_stderr();
    let (_rows, columns) = terminal.size();
    let text = escape_terminal(text);
    let text = truncate_width(&text, usize::from(columns).saturating_sub(ECHO_COLUMNS));

    // A failure to draw progress is not worth reporting.
    let _ = terminal
        .clear_line()
        .and_then(|()| terminal.write_str(&text))
        .and_then(|()| terminal.flush());
}

/// Whether another job, such as the shell's prompt, has the terminal.
fn is_background_job() -> bool {
    tcgetpgrp(std::io::stderr()).is_ok_and(|foreground| foreground != getpgrp())
}

fn redraw_until_dropped(state: &Weak<Mutex<WaitState>>) {
    while let Some(state) = state.upgrade() {
        WaitIndicator(state).state().redraw();
        thread::sleep(REDRAW_INTERVAL);
    }
}

//! The line on standard error that shows how far a slow command has come, or what it waits for.

use std::io::{self, Read};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread;
use std::time::{Duration, Instant};

use dialoguer::console::Term;
use indicatif::ProgressDrawTarget;

use super::progress::ProgressReader;
use crate::base::text::{escape_terminal, truncate_width};
use crate::platform::terminal::is_background_job;

/// The delay before the line appears, so that quick work shows none.
const SHOW_AFTER: Duration = Duration::from_millis(500);
const REDRAW_INTERVAL: Duration = Duration::from_millis(100);
/// Waits that are at most this far apart count as one, so that many short transactions are shown
/// too.
const MAX_GAP: Duration = Duration::from_millis(100);
/// The columns left free for the echo of Ctrl-C. If that wrapped, the wrong row would be erased.
const ECHO_COLUMNS: usize = 3;

/// Shows work once it has lasted long enough to be noticed. Clones share the line.
#[derive(Clone, Default)]
pub struct StatusLine(Arc<Mutex<StatusState>>);

#[derive(Default)]
struct StatusState {
    is_drawing: bool,
    shows_waits: bool,
    is_on_screen: bool,
    /// Whether the previous command of a pipeline may still be running, and so may be prompting.
    has_upstream: bool,
    /// The step that is being counted. It says more than a wait, so it has the line until it ends.
    step: Option<CountedStep>,
    wait: Option<CurrentWait>,
}

struct CountedStep {
    progress: ProgressReader,
    started_at: Instant,
}

struct CurrentWait {
    text: String,
    started_at: Instant,
    ended_at: Option<Instant>,
}

impl StatusLine {
    pub(super) fn show_waits(&self) {
        self.start_drawing();
        self.state().shows_waits = true;
    }

    pub(super) fn hide_waits(&self) {
        self.end_wait();
        self.state().shows_waits = false;
    }

    pub(super) fn show_progress(&self, progress: ProgressReader) {
        self.start_drawing();
        self.state().step = Some(CountedStep {
            progress,
            started_at: Instant::now(),
        });
    }

    /// Draws nothing until `pipe` has been read to its end.
    pub(super) fn hold_back_for(&self, pipe: Box<dyn Read>) -> Box<dyn Read> {
        self.state().has_upstream = true;
        Box::new(UpstreamPipe {
            pipe,
            status_line: self.clone(),
        })
    }

    /// Begins a wait, or changes the text of the current one.
    pub fn describe_wait(&self, text: String) {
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

    /// Ends the wait, and erases its text before returning.
    pub fn end_wait(&self) {
        let mut state = self.state();
        state.end_wait();
        if state.text().is_none() {
            state.erase();
        }
    }

    pub(super) fn erase(&self) {
        self.state().erase();
    }

    /// Runs `print` on an empty line. A wait has ended by then, but a count returns below the text.
    pub(super) fn make_room_for<T>(&self, print: impl FnOnce() -> T) -> T {
        let mut state = self.state();
        state.end_wait();
        state.erase();
        print()
    }

    /// Drawing takes a thread, because a command may be too busy to redraw.
    fn start_drawing(&self) {
        let mut state = self.state();
        // This also tells whether the terminal is too dumb to erase a line.
        if state.is_drawing || ProgressDrawTarget::stderr().is_hidden() {
            return;
        }

        let shared = Arc::downgrade(&self.0);
        let spawned = thread::Builder::new().spawn(move || redraw_until_dropped(&shared));
        state.is_drawing = spawned.is_ok();
    }

    fn state(&self) -> MutexGuard<'_, StatusState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl StatusState {
    /// The text to show now, if any work has lasted long enough.
    fn text(&self) -> Option<String> {
        if let Some(step) = &self.step
            && let Some(count) = step.progress.describe_with_pace()
        {
            return (step.started_at.elapsed() >= SHOW_AFTER).then_some(count);
        }

        let wait = self.wait.as_ref()?;
        let elapsed = wait.started_at.elapsed();
        let is_noticeable = wait.ended_at.is_none() && elapsed >= SHOW_AFTER;
        (self.shows_waits && is_noticeable)
            .then(|| format!("{:.1}s {}", elapsed.as_secs_f64(), wait.text))
    }

    fn redraw(&mut self) {
        if self.is_drawing
            && !self.has_upstream
            && let Some(text) = self.text()
            && !is_background_job(io::stderr())
        {
            replace_line(&text);
            self.is_on_screen = true;
        }
    }

    fn erase(&mut self) {
        if std::mem::take(&mut self.is_on_screen) {
            replace_line("");
        }
    }

    fn end_wait(&mut self) {
        if let Some(wait) = &mut self.wait {
            wait.ended_at.get_or_insert_with(Instant::now);
        }
    }
}

struct UpstreamPipe {
    pipe: Box<dyn Read>,
    status_line: StatusLine,
}

impl Read for UpstreamPipe {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.pipe.read(buffer)?;
        if length == 0 && !buffer.is_empty() {
            self.status_line.state().has_upstream = false;
        }
        Ok(length)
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

fn redraw_until_dropped(state: &Weak<Mutex<StatusState>>) {
    while let Some(state) = state.upgrade() {
        StatusLine(state).state().redraw();
        thread::sleep(REDRAW_INTERVAL);
    }
}

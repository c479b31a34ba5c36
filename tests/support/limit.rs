//! Aborts the test binary if a test hangs, and prints that test's name.
//!
//! `cargo test` has no timeout. Most waits have their own timeout and fail only their test; this
//! module catches the rest.

use std::io::Write;
use std::sync::{Mutex, Once, PoisonError};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

/// How long a test may run. This is far more than any test takes on a busy machine, and equals the
/// shared server's idle timeout.
const TEST_TIMEOUT: Duration = Duration::from_secs(600);

static RUNNING: Mutex<Vec<RunningTest>> = Mutex::new(Vec::new());

/// A running test, and the thread that runs it.
struct RunningTest {
    thread: ThreadId,
    name: String,
    started_at: Instant,
}

/// Watches the calling thread's test until it is dropped.
pub struct Timeout(ThreadId);

impl Timeout {
    pub fn start(name: String) -> Self {
        static START_WATCHDOG: Once = Once::new();
        START_WATCHDOG.call_once(|| drop(thread::spawn(run_watchdog)));

        let thread = thread::current().id();
        let mut running = RUNNING.lock().unwrap_or_else(PoisonError::into_inner);
        running.push(RunningTest {
            thread,
            name,
            started_at: Instant::now(),
        });
        Self(thread)
    }
}

impl Drop for Timeout {
    fn drop(&mut self) {
        RUNNING
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .retain(|test| test.thread != self.0);
    }
}

/// Gives the calling test its whole time again. A long simulation calls this after each step,
/// which shows that it doesn't hang.
pub fn restart_timeout() {
    let mut running = RUNNING.lock().unwrap_or_else(PoisonError::into_inner);
    for test in running.iter_mut() {
        if test.thread == thread::current().id() {
            test.started_at = Instant::now();
        }
    }
}

#[expect(
    clippy::disallowed_methods,
    reason = "the harness would hold back `eprintln!`"
)]
fn run_watchdog() {
    loop {
        thread::sleep(Duration::from_secs(10));
        let running = RUNNING.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(name) = find_overdue_test(&running, Instant::now()) {
            let _ = writeln!(
                std::io::stderr(),
                "\ntest {name} still runs after {TEST_TIMEOUT:?}: it hangs"
            );
            std::process::abort();
        }
    }
}

fn find_overdue_test(running: &[RunningTest], now: Instant) -> Option<&str> {
    running
        .iter()
        .find(|test| now.duration_since(test.started_at) > TEST_TIMEOUT)
        .map(|test| test.name.as_str())
}

#[suite::test(quick)]
fn a_test_that_hangs_is_named() {
    let running = RUNNING.lock().unwrap();
    let current_test = running
        .iter()
        .find(|test| test.thread == thread::current().id())
        .unwrap();
    assert!(
        current_test.name.ends_with("a_test_that_hangs_is_named"),
        "{}",
        current_test.name
    );
    assert_eq!(find_overdue_test(&running, current_test.started_at), None);
    assert!(find_overdue_test(&running, Instant::now() + TEST_TIMEOUT).is_some());
}

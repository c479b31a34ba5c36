//! Names a hanging test and exits the test binary, so that a run always ends.
//!
//! `cargo test` has no timeout. Most waits have their own and fail only their test; this catches
//! the rest.

use std::io::Write;
use std::sync::{Mutex, Once, PoisonError};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

/// Much longer than any test takes on a busy machine. The shared server ends after the same time
/// without use.
const LIMIT: Duration = Duration::from_secs(600);

static RUNNING: Mutex<Vec<Test>> = Mutex::new(Vec::new());

thread_local! {
    static WATCHED: Watched = Watched::begin();
}

/// A running test. The harness gives each test its own thread, named after the test.
struct Test {
    thread: ThreadId,
    name: String,
    started: Instant,
}

/// Lives as long as the thread of a test.
struct Watched(ThreadId);

impl Watched {
    fn begin() -> Self {
        let thread = thread::current();
        if let Some(name) = thread.name() {
            let test = Test {
                thread: thread.id(),
                name: name.to_owned(),
                started: Instant::now(),
            };

            RUNNING
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .push(test);
        }
        Self(thread.id())
    }
}

impl Drop for Watched {
    fn drop(&mut self) {
        RUNNING
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .retain(|test| test.thread != self.0);
    }
}

/// Sets the limit for the calling test. The servers and programs of `support` do this for every
/// test that uses them.
pub fn set() {
    static WATCH: Once = Once::new();
    WATCH.call_once(|| drop(thread::spawn(watch)));
    WATCHED.with(|_| ());
}

fn watch() {
    loop {
        thread::sleep(Duration::from_secs(10));
        let running = RUNNING.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(name) = overdue(&running, Instant::now()) {
            // Bypass the harness, which would hold the output until the test ends.
            let _ = writeln!(
                std::io::stderr(),
                "\ntest {name} still runs after {LIMIT:?}: it hangs"
            );
            std::process::abort();
        }
    }
}

fn overdue(running: &[Test], now: Instant) -> Option<&str> {
    running
        .iter()
        .find(|test| now.duration_since(test.started) > LIMIT)
        .map(|test| test.name.as_str())
}

#[test]
fn a_test_that_hangs_is_named() {
    set();
    let running = RUNNING.lock().unwrap();
    let this = running
        .iter()
        .find(|test| test.thread == thread::current().id())
        .unwrap();
    assert!(
        this.name.ends_with("a_test_that_hangs_is_named"),
        "{}",
        this.name
    );
    assert_eq!(overdue(&running, this.started), None);
    assert!(overdue(&running, Instant::now() + LIMIT).is_some());
}

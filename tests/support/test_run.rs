//! Runs the body of a `#[suite::test]`, and knows which test the calling thread belongs to.
//!
//! The bodies are boxed, so that the code that runs them is compiled once and not for each test.

use std::cell::Cell;
use std::fmt;
use std::fs::File;
use std::io::Write;
use std::pin::Pin;
use std::time::Instant;

use super::database::TestDatabase;
use super::era::Era;
use super::limit::Timeout;
use super::real_schema;

type TestFuture = Pin<Box<dyn Future<Output = ()>>>;
pub type EraTest = fn(TestDatabase) -> TestFuture;

thread_local! {
    static CURRENT: Cell<Option<TestRun>> = const { Cell::new(None) };
}

#[derive(Clone, Copy)]
pub struct TestRun {
    /// The function's path without the crate, such as `park::a_rule`.
    pub function: &'static str,
    pub era: Option<Era>,
    pub started_at: Instant,
}

impl TestRun {
    pub fn current() -> Self {
        CURRENT
            .get()
            .expect("declare the test with `#[suite::test]`, and call this on its own thread")
    }

    fn start(path: &'static str, era: Option<Era>) -> Self {
        let (_, function) = path.split_once("::").unwrap();
        let run = Self {
            function,
            era,
            started_at: Instant::now(),
        };
        CURRENT.set(Some(run));
        run
    }

    fn execute(self, body: &dyn Fn()) {
        let _timeout = Timeout::start(self.to_string());
        body();
        self.record_time();
    }

    /// Appends a line to the file from which `.ci/run` prints the slowest tests. The harness can
    /// report times only on nightly Rust.
    fn record_time(self) {
        if let Some(path) = std::env::var_os("WHIZBANG_TEST_TIMES") {
            let line = format!("{:.1} {self}\n", self.started_at.elapsed().as_secs_f64());
            let mut file = File::options()
                .create(true)
                .append(true)
                .open(path)
                .unwrap();
            file.write_all(line.as_bytes()).unwrap();
        }
    }
}

impl fmt::Display for TestRun {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.era {
            Some(era) => write!(formatter, "{}::era_{}", self.function, era.name()),
            None => formatter.write_str(self.function),
        }
    }
}

pub fn run(path: &'static str, test: fn()) {
    TestRun::start(path, None).execute(&test);
}

pub fn run_async(path: &'static str, test: fn() -> TestFuture) {
    TestRun::start(path, None).execute(&|| block_on(test()));
}

pub fn run_on(era: Era, path: &'static str, test: EraTest) {
    let run = TestRun::start(path, Some(era));
    if real_schema::includes(era) {
        run.execute(&|| block_on(async { test(TestDatabase::new(era).await).await }));
    } else {
        real_schema::report_skipped("it needs the schema of another era");
    }
}

fn block_on(test: impl Future<Output = ()>) {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    runtime.enable_all().build().unwrap().block_on(test);
}

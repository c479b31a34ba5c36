//! What is compared, and how long it takes.

use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};

use super::answers::{self, Answer};
use super::data::{Bench, Database};

/// Pairs of runs for a fast command. Odd, so that the median is a real run.
const RUNS: usize = 25;
/// Pairs of runs of a command that takes longer than [`SLOW`].
const FEW_RUNS: usize = 15;
const SLOW: Duration = Duration::from_millis(100);

static QUICK: AtomicBool = AtomicBool::new(false);

/// Measures from a third of the runs.
pub fn be_quick(quick: bool) {
    QUICK.store(quick, Ordering::Relaxed);
}

/// Returns `usual`, or a third of it in quick mode. Odd numbers stay odd.
pub fn runs(usual: usize) -> usize {
    if QUICK.load(Ordering::Relaxed) {
        (usual / 3) | 1
    } else {
        usual
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Transport {
    Socket,
    Tls,
}

/// How much slower than psql a read may be: by this factor, or by [`SLACK`] if that is more.
pub const TARGET: f64 = 1.5;
pub const SLACK: Duration = Duration::from_millis(25);

/// A command, its arguments, and the queries that answer the same.
pub struct Case {
    pub name: &'static str,
    arguments: &'static [&'static str],
    subject: Subject,
    query: [&'static str; 2],
    answer: Answer,
}

#[derive(Clone, Copy)]
enum Subject {
    None,
    Message,
    Stream,
}

/// One query for 0.1024, and one for later eras, which keep inbox state in a separate table.
macro_rules! query {
    ($name:literal) => {
        [include_str!(concat!("../sql/", $name, ".sql")); 2]
    };
    ($name:literal by era) => {
        [
            include_str!(concat!("../sql/", $name, "_c.sql")),
            include_str!(concat!("../sql/", $name, "_d.sql")),
        ]
    };
}

/// The cases whose names contain one of the words; every case where there are none.
pub fn cases(words: &[String]) -> impl Iterator<Item = &'static Case> {
    let words = words.to_vec();
    CASES
        .iter()
        .filter(move |case| words.is_empty() || words.iter().any(|word| case.name.contains(word)))
}

const CASES: &[Case] = &[
    case(
        "dlq list",
        &["dlq", "list"],
        Subject::None,
        query!("dlq_list"),
        answers::DEAD_LETTERS,
    ),
    case(
        "poison list",
        &["poison", "list"],
        Subject::None,
        query!("poison_list" by era),
        answers::MESSAGES,
    ),
    case(
        "message show ID",
        &["message", "show"],
        Subject::Message,
        query!("message_show" by era),
        answers::MESSAGE,
    ),
    case(
        "stream blocked ID",
        &["stream", "blocked", "--scan-limit", "10s"],
        Subject::Stream,
        query!("stream_blocked_one" by era),
        answers::HEAD,
    ),
    case(
        "dlq histogram",
        &["dlq", "histogram"],
        Subject::None,
        query!("dlq_histogram"),
        answers::COUNTS_AND_NEEDS,
    ),
    case(
        "poison histogram",
        &["poison", "histogram"],
        Subject::None,
        query!("poison_histogram" by era),
        answers::COUNTS,
    ),
    case(
        "stream blocked",
        &["stream", "blocked"],
        Subject::None,
        query!("stream_blocked" by era),
        answers::HEADS,
    ),
    case(
        "overview",
        &["overview"],
        Subject::None,
        query!("overview" by era),
        answers::OVERVIEW,
    ),
    // No check may alert, because any state but OK would count as a failed run.
    case(
        "check",
        EVERY_CHECK,
        Subject::None,
        query!("check" by era),
        answers::CHECK,
    ),
];

/// Every check. The sample data raises some alarms, which must not count as a failed run.
pub const EVERY_CHECK: &[&str] = &[
    "check",
    "--exit-zero",
    "-w=dead-letters=~:",
    "-c=dead-letters=~:",
    "-w=oldest=~:",
    "-c=oldest=~:",
    "-w=poison=~:",
    "-c=poison=~:",
    "-w=blocked-streams=~:",
    "-c=blocked-streams=~:",
    "-w=stalled-streams=~:",
    "-c=stalled-streams=~:",
    "-w=backlog=~:",
    "-c=backlog=~:",
    "-w=invariants=~:",
    "-c=invariants-critical=~:",
    "-w=invariants-checked=~:",
    "-c=instances=~:",
];

const fn case(
    name: &'static str,
    arguments: &'static [&'static str],
    subject: Subject,
    query: [&'static str; 2],
    answer: Answer,
) -> Case {
    Case {
        name,
        arguments,
        subject,
        query,
        answer,
    }
}

impl Case {
    pub fn program(&self, bench: &Bench, database: &Database, way: Transport) -> Command {
        let mut command = bench.whizbang(&url(bench, database, way));
        command.args(self.arguments);
        match self.subject {
            Subject::None => {}
            Subject::Message => drop(command.arg(&database.message)),
            Subject::Stream => drop(command.arg(&database.stream)),
        }
        command
    }

    pub fn psql(&self, bench: &Bench, database: &Database, way: Transport) -> Command {
        let mut command = bench.psql(&url(bench, database, way));
        command.args(["-c", &self.query(database)]);
        command
    }

    /// Fails the whole bench where the program and psql do not answer the same.
    pub fn compare(&self, bench: &Bench, database: &Database) {
        let psql = bench.psql(&url(bench, database, Transport::Socket));
        let program = self.program(bench, database, Transport::Socket);
        answers::compare(
            self.name,
            &self.answer,
            program,
            psql,
            &self.query(database),
        );
    }

    fn query(&self, database: &Database) -> String {
        let query = self.query[usize::from(database.era != "c")];
        let is_there = |statement: &&str| {
            database.tracks_receptors || !statement.contains("wh_receptor_processing")
        };
        let query: Vec<&str> = query.split(';').filter(is_there).collect();

        query
            .join(";")
            .replace(":message", &database.message)
            .replace(":stream", &database.stream)
    }
}

fn url(bench: &Bench, database: &Database, way: Transport) -> String {
    match way {
        Transport::Socket => bench.socket_url(database),
        Transport::Tls => bench.tls_url(database),
    }
}

/// Alternates the two commands and returns their median times, ignoring warm-up runs.
pub fn in_turn(mut first: Command, mut second: Command) -> Result<(Duration, Duration)> {
    let mut warm = Duration::ZERO;
    for _ in 0..2 {
        warm = time(&mut first)?.max(time(&mut second)?);
    }

    let runs = runs(if warm > SLOW { FEW_RUNS } else { RUNS });
    let mut firsts = Vec::new();
    let mut seconds = Vec::new();
    for _ in 0..runs {
        firsts.push(time(&mut first)?);
        seconds.push(time(&mut second)?);
    }

    Ok((median(firsts), median(seconds)))
}

/// Times a process from start to exit, including its output.
pub fn time(command: &mut Command) -> Result<Duration> {
    command
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped());

    let begun = Instant::now();
    let output = command
        .spawn()
        .and_then(Child::wait_with_output)
        .context("cannot be run")?;
    let elapsed = begun.elapsed();
    if output.status.success() {
        return Ok(elapsed);
    }

    bail!(
        "{}: {}",
        output.status,
        String::from_utf8_lossy(&output.stderr).trim_end()
    )
}

pub fn median(mut times: Vec<Duration>) -> Duration {
    times.sort();
    times[times.len() / 2]
}

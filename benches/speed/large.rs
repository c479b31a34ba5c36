//! Times the reports on 10,000,000 outbox rows and 1,000,000 dead letters, and complete scans on a
//! tenth of that. Both use the newest schema.
//!
//! `WHIZBANG_BENCH_URL` names a database that is already filled. It is only read.

use std::time::{Duration, Instant};

use super::data::Bench;
use super::measure::{self, median, runs};

const TARGET: Duration = Duration::from_secs(1);

const COMMANDS: [&str; 24] = [
    "overview",
    "watch --quick --samples 1 -o ndjson",
    "check",
    "metrics --quick",
    "dlq groups",
    "dlq groups --status undecided",
    "dlq histogram",
    "dlq list",
    "dlq list --type Unknown",
    "dlq list --error-contains unknown",
    "dlq list --where scope.t=unknown",
    "dlq list --verdict page",
    "dlq groups --where scope.t=unknown",
    "dlq due",
    "poison list",
    "poison list --verdict page",
    "poison histogram",
    "stream blocked",
    "stream blocked --oldest",
    "backlog",
    "dlq campaigns",
    "doctor",
    "find SO-77",
    "report --since 3d",
];

/// One pass over the outbox that no index can answer.
const OUTBOX_SCAN: &str = "SELECT count(*) FROM wh_outbox WHERE error IS NOT NULL";
const BODY_SEARCH: &str = "SELECT count(*) FROM wh_outbox WHERE event_data::text LIKE '%SO-77x%'";

/// Commands that read everything, each with the query that it is compared with. Their time limits
/// are long enough to never cut them short.
const SCANS: [(&str, &str); 6] = [
    ("overview", OUTBOX_SCAN),
    ("check", OUTBOX_SCAN),
    ("report --since 3d --within 10m", OUTBOX_SCAN),
    ("report --since 40d --within 10m", OUTBOX_SCAN),
    ("dlq groups -o json", OUTBOX_SCAN),
    ("find SO-77x --within 10m", BODY_SEARCH),
];

pub fn scans() {
    let bench = Bench::start(false);
    let url = fill(&bench, 1_000_000);
    println!(
        "{:<36} {:>9} {:>9} {:>7}",
        "command", "whizbang", "psql", "ratio"
    );

    for (line, query) in SCANS {
        let (_, left_out) = time(&bench, &url, line);
        assert!(!left_out, "{line} left something out");

        let mut psql = bench.psql(&url);
        psql.args(["-c", query]);
        let (program_times, psql_times) = (0..runs(9))
            .map(|_| {
                (
                    time(&bench, &url, line).0,
                    measure::time(&mut psql).unwrap(),
                )
            })
            .unzip();

        let program = median(program_times);
        let psql = median(psql_times);
        println!(
            "{line:<36} {:>6} ms {:>6} ms {:>7.1}",
            program.as_millis(),
            psql.as_millis(),
            program.div_duration_f64(psql)
        );
    }
}

/// The URL of a database with this many outbox rows.
pub fn fill(bench: &Bench, rows: u64) -> String {
    std::env::var("WHIZBANG_BENCH_URL").unwrap_or_else(|_| {
        println!("filling: {rows} outbox rows, {} dead letters", rows / 10);
        bench.create(
            "e",
            "large",
            "benches/sql/large.sql",
            &format!("SET bench.rows = {rows}"),
        );
        bench.url("large")
    })
}

pub fn run() {
    let bench = Bench::start(false);
    let url = fill(&bench, 10_000_000);
    println!(
        "{:<36} {:>9}  {:<10}  left something out",
        "command", "median", "target 1 s"
    );

    for line in COMMANDS {
        let (_, left_out) = time(&bench, &url, line);
        let took = median((0..runs(9)).map(|_| time(&bench, &url, line).0).collect());
        let target = if took <= TARGET { "met" } else { "MISSED" };
        println!(
            "{line:<36} {:>6} ms  {target:<10}  {}",
            took.as_millis(),
            if left_out { "yes" } else { "no" }
        );
    }
}

/// How long one run takes, and whether it leaves something out.
fn time(bench: &Bench, url: &str, line: &str) -> (Duration, bool) {
    let begun = Instant::now();
    let output = bench.whizbang(url).args(line.split(' ')).output().unwrap();
    let took = begun.elapsed();
    let notes = String::from_utf8_lossy(&output.stderr);

    // Such a backlog is CRITICAL (2), and a report with gaps exits with 3.
    let expected: &[i32] = if line == "check" { &[2] } else { &[0, 3] };
    assert!(
        expected.contains(&output.status.code().unwrap()),
        "{line}: {notes}"
    );

    (
        took,
        notes.contains("--thorough") || notes.contains("--within"),
    )
}

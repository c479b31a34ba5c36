//! Times the reports on 10,000,000 outbox rows and 1,000,000 dead letters, and complete scans on a
//! tenth of that. Both use the stand-alone schema, or a [real one](real_schema).
//!
//! `WHIZBANG_BENCH_URL` names a database that is already filled. It is only read.

use std::io::{BufRead, BufReader};
use std::time::{Duration, Instant};

use serde_json::Value;

use super::data::Bench;
use super::measure::{self, median, runs};
use super::{real_schema, terminal};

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
const ERROR_HASHES: &str = "SELECT count(md5(error_text)) FROM wh_dead_letters";
const BODY_SEARCH: &str = "SELECT count(*) FROM wh_outbox WHERE event_data::text LIKE '%SO-77x%'";

/// Commands that read everything, each with the query that it is compared with. Their time limits
/// are long enough to never cut them short.
pub const SCANS: [(&str, &str); 8] = [
    ("overview", OUTBOX_SCAN),
    ("check", OUTBOX_SCAN),
    ("report --within 10m", OUTBOX_SCAN),
    ("report --since 3d --within 10m", OUTBOX_SCAN),
    ("report --since 40d --within 10m", OUTBOX_SCAN),
    ("dlq groups", ERROR_HASHES),
    ("dlq groups -o json", ERROR_HASHES),
    ("find SO-77x --within 10m", BODY_SEARCH),
];

/// Replays that are too large to check exactly. Each asks for a reason after its preview.
const PREVIEWS: [&str; 2] = ["replay --all", "replay --cause transient"];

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

    println!(
        "find needs a time limit of {:.1} s for all payloads and errors",
        time_for_payloads(&bench, &url).as_secs_f64()
    );
    for line in PREVIEWS {
        let times = (0..runs(9)).map(|_| time_until_question(&bench, &url, line));
        println!(
            "{line} asks after {} ms",
            median(times.collect()).as_millis()
        );
    }
}

/// The shortest `--within`, in steps of half a second, in which `find` finishes the payloads.
fn time_for_payloads(bench: &Bench, url: &str) -> Duration {
    let is_enough = |limit: &Duration| {
        let within = format!("{}ms", limit.as_millis());
        let mut find = bench.whizbang(url);
        find.args(["find", "SO-77x", "-o", "json", "--within", &within]);

        let report: Value = serde_json::from_slice(&find.output().unwrap().stdout).unwrap();
        let places = report["summary"]["searched"].as_array().unwrap();
        places
            .iter()
            .all(|place| place["payloads_complete"] == true)
    };

    let mut limits = (1..).map(|steps| Duration::from_millis(500 * steps));
    limits.find(is_enough).unwrap()
}

fn time_until_question(bench: &Bench, url: &str, line: &str) -> Duration {
    let begun = Instant::now();
    let (child, screen) = terminal::spawn(bench, env!("CARGO_BIN_EXE_whizbang"), url, line);

    let mut screen = BufReader::new(screen);
    let mut shown = Vec::new();
    while !String::from_utf8_lossy(&shown).contains("Reason") {
        let read = screen.read_until(b':', &mut shown);
        assert!(read.is_ok_and(|length| length > 0), "{line} asked nothing");
    }

    let took = begun.elapsed();
    terminal::stop(child);
    took
}

/// The URL of a database with this many outbox rows.
pub fn fill(bench: &Bench, rows: u64) -> String {
    std::env::var("WHIZBANG_BENCH_URL").unwrap_or_else(|_| {
        println!("filling: {rows} outbox rows, {} dead letters", rows / 10);
        bench.create(
            real_schema::eras_or(&["e"])[0],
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

//! Runs the main reads and the bulk changes on the data of an outage, at two sizes, on 0.4521.
//!
//! The work of every command should grow no faster than the data. `WHIZBANG_BENCH_ROWS` (100,000)
//! sets the larger number of outbox rows, and `benches/sql/outage.sql` describes the shapes.
//! `cargo bench -- outage hot` measures only that one.

use std::time::{Duration, Instant};

use super::child::usage_of;
use super::data::Bench;

const DATABASE: &str = "outage";
const HOT_STREAM: &str = "019b0000-0000-7000-8000-000000000001";
const MAX_GROWTH: f64 = 15.0;
const MAX_MIB: f64 = 50.0;

const READS: [&str; 8] = [
    "overview",
    "check --exit-zero",
    "stream blocked",
    "poison list",
    "poison histogram",
    "dlq groups",
    "find SO-0 --within 5m",
    "replay --all --table outbox --dry-run",
];

/// Each change works on what the earlier ones have left.
const CHANGES: [&str; 4] = [
    "replay --all --table outbox --allow-unknown-order",
    "undo",
    "park --table outbox --error-contains ServiceBus",
    "promote --table outbox --error-contains ServiceBus",
];
const CHANGES_OF_HOT_STREAM: [&str; 4] = [
    "replay --stream ID --table outbox --allow-unknown-order",
    "undo",
    "stream park ID --accept-deletion",
    "stream unpark ID",
];

const SHAPES: [(&str, [&str; 4]); 3] = [
    ("failing", CHANGES),
    ("hot", CHANGES_OF_HOT_STREAM),
    ("drained", CHANGES),
];

struct Measurement {
    command: &'static str,
    time: Duration,
    peak_mib: f64,
}

pub fn run(words: &[String]) {
    let rows = std::env::var("WHIZBANG_BENCH_ROWS").map_or(100_000, |rows| rows.parse().unwrap());
    let bench = Bench::start(false);

    let is_named = |shape: &str| words.iter().any(|word| word == shape);
    let wants_all = !SHAPES.iter().any(|(shape, _)| is_named(shape));

    for (shape, changes) in SHAPES {
        if !wants_all && !is_named(shape) {
            continue;
        }
        let small = measure_shape(&bench, shape, rows / 10, &changes);
        let large = measure_shape(&bench, shape, rows, &changes);

        println!("\n{shape:<56} {:>9} {rows:>9}  ratio  MiB", rows / 10);
        for (small, large) in small.iter().zip(large) {
            let growth = large.time.div_duration_f64(small.time);
            let is_missed = growth > MAX_GROWTH || large.peak_mib > MAX_MIB;
            println!(
                "{:<56} {:>6} ms {:>6} ms {growth:>6.1} {:>4.0}{}",
                large.command,
                small.time.as_millis(),
                large.time.as_millis(),
                large.peak_mib,
                if is_missed { "  missed" } else { "" }
            );
        }
    }
}

fn measure_shape(
    bench: &Bench,
    shape: &str,
    rows: u64,
    changes: &[&'static str],
) -> Vec<Measurement> {
    let settings = format!("SET bench.rows = {rows}; SET bench.shape = {shape}");
    bench.remove(DATABASE);
    bench.create_without_analyzing("s", DATABASE, "benches/sql/outage.sql", &settings);

    let mut measurements = Vec::new();
    for command in READS {
        let mut runs = [(); 3].map(|()| measure(bench, command, &[]));
        runs.sort_by_key(|run| run.time);
        let [_, median, _] = runs;
        measurements.push(median);
    }
    for command in changes {
        let flags = ["--yes", "--reason", "bench", "--max-items", "10000000"];
        measurements.push(measure(bench, command, &flags));
        // The next operation is then missing from the statistics, as it is on a real server.
        bench.query(DATABASE, "ANALYZE whizbang_operator.all_items");
    }
    measurements
}

fn measure(bench: &Bench, command: &'static str, flags: &[&str]) -> Measurement {
    let mut program = bench.whizbang(&bench.url(DATABASE));
    program.args(command.replace("ID", HOT_STREAM).split(' '));
    // A slow statement should show as a ratio, and not end the benchmark.
    program.args(flags).args(["--statement-timeout", "10m"]);

    let started = Instant::now();
    let usage = usage_of(&program).unwrap_or_else(|| panic!("`{command}` has failed"));
    Measurement {
        command,
        time: started.elapsed(),
        peak_mib: usage.peak_mib,
    }
}

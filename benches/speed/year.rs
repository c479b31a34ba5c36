//! A quiet year of the shipped jobs: the size that it leaves, and what everyday commands cost
//! after a year of the runs that 0.4.0 stored.

use std::process::Stdio;
use std::time::Duration;

use crate::data::Bench;

/// The runs of the circuit breaker, the healing runbook and the nightly job in a year.
const RUNS_IN_A_YEAR: u64 = 365 * (24 * 60 + 24 * 6 + 1);
/// The benchmark has no autovacuum, which would run far more often than this.
const RUNS_BETWEEN_VACUUMS: u64 = 1000;
/// A year of one job every five minutes and one every ten.
const STORED_RUNS: u64 = 365 * 24 * 18;

const COMMANDS: [&str; 7] = [
    "audit list",
    "undo --dry-run",
    "operation list",
    "metrics",
    "report --since 12h",
    "find INC-1",
    "check",
];

pub fn run() {
    let bench = Bench::start(false);
    for (name, runs) in [
        ("week", STORED_RUNS / 52),
        ("year", STORED_RUNS),
        ("quiet", 0),
    ] {
        let size = format!("SET bench.runs = {runs}");
        bench.create("e", name, "benches/sql/quiet_runs.sql", &size);
    }

    println!("buffers of the audit log after a week, and after a year, of 0.4.0's runs");
    for line in COMMANDS {
        let [week, year] = ["week", "year"].map(|name| count_buffers(&bench, name, line));
        println!("{line:20} {week:>6} {year:>6}");
    }
    println!("that year takes {}", measure_size(&bench, "year"));

    bench.query("quiet", include_str!("../sql/run_quietly.sql"));
    for _ in 0..RUNS_IN_A_YEAR.div_ceil(RUNS_BETWEEN_VACUUMS) {
        bench.query(
            "quiet",
            &format!("CALL run_quietly({RUNS_BETWEEN_VACUUMS})"),
        );
        let tables =
            ["operations", "all_items", "jobs"].map(|name| format!("whizbang_operator.{name}"));
        bench.query("quiet", &format!("VACUUM {}", tables.join(", ")));
    }
    let size = measure_size(&bench, "quiet");
    println!("{RUNS_IN_A_YEAR} quiet runs of this version leave {size}");
}

fn count_buffers(bench: &Bench, database: &str, line: &str) -> i64 {
    let total = || -> i64 {
        // A session reports its statistics when it ends.
        std::thread::sleep(Duration::from_millis(300));
        let sql = "SELECT sum(heap_blks_hit + heap_blks_read + idx_blks_hit + idx_blks_read)
                   FROM pg_statio_user_tables WHERE schemaname = 'whizbang_operator'";
        bench.query(database, sql).parse().unwrap()
    };

    let before = total();
    let mut command = bench.whizbang(&bench.url(database));
    command.args(line.split(' ')).stdin(Stdio::null());
    command.output().unwrap();
    total() - before
}

fn measure_size(bench: &Bench, database: &str) -> String {
    let sql = "SELECT pg_size_pretty(sum(pg_total_relation_size(relid)))
               FROM pg_stat_user_tables WHERE schemaname = 'whizbang_operator'";
    bench.query(database, sql)
}

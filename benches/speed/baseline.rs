//! Compares this build with the one that `WHIZBANG_BENCH_BASELINE` names, on the same databases.

use std::path::PathBuf;
use std::process::Command;

use super::data::Bench;
use super::large;
use super::measure::{self, Transport, in_turn};

pub fn path() -> Option<PathBuf> {
    std::env::var_os("WHIZBANG_BENCH_BASELINE").map(PathBuf::from)
}

/// Times the read-only commands on each era, and then the complete scans.
pub fn run(rows: u64) {
    let Some(baseline) = path() else {
        panic!("WHIZBANG_BENCH_BASELINE must name another build");
    };
    let bench = Bench::start(false);
    let compare = |name: &str, this: Command| {
        let mut other = bench.command(&baseline);
        other.args(this.get_args());
        other.envs(
            this.get_envs()
                .filter_map(|(key, value)| Some((key, value?))),
        );

        let (this, other) = in_turn(this, other).unwrap();
        println!(
            "{name:<36} {:>9.1} {:>9.1} {:>7.2}",
            this.as_secs_f64() * 1000.0,
            other.as_secs_f64() * 1000.0,
            this.div_duration_f64(other)
        );
    };

    println!(
        "{:<36} {:>9} {:>9} {:>7}",
        "median in ms", "this", "baseline", "ratio"
    );
    for era in super::real_schema::eras_or(&["c", "d", "e"]) {
        let database = bench.fill(era, rows);
        for case in measure::cases(&[]) {
            let program = case.program(&bench, &database, Transport::Socket);
            compare(&format!("{era} {}", case.name), program);
        }
    }

    let url = large::fill(&bench, rows);
    for (line, _) in large::SCANS {
        let mut program = bench.whizbang(&url);
        // Such a backlog is critical, which would count as a failed run.
        match line {
            "check" => program.args(measure::EVERY_CHECK),
            _ => program.args(line.split(' ')),
        };
        compare(line, program);
    }
}

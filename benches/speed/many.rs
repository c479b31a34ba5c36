//! Times commands that read very many dead letters: `dlq export` against psql's COPY of the same
//! JSON, and `dlq groups` against a GROUP BY with the signature rules as regular expressions.
//!
//! `WHIZBANG_BENCH_LETTERS` sets the number of dead letters. The targets assume the defaults:
//! 1,000,000 for export and 100,000 for groups.

use std::process::Command;
use std::time::Instant;

use super::bulk;
use super::child::usage_of;
use super::data::Bench;
use super::measure::{median, time};
use super::tables::verdict;

/// Pairs of runs. Odd, so that the median is a real run.
const RUNS: usize = 5;
const PEAK_MIB: f64 = 64.0;
const COPY: &str = "COPY (SELECT row_to_json(d) FROM wh_dead_letters AS d) TO STDOUT";

/// A `dlq` command with its baseline, number of dead letters and maximum time ratio.
struct Case {
    name: &'static str,
    arguments: &'static [&'static str],
    sql: &'static str,
    letters: u32,
    target: f64,
}

const CASES: [Case; 2] = [
    Case {
        name: "export",
        arguments: &["dlq", "export"],
        sql: COPY,
        letters: 1_000_000,
        target: 1.2,
    },
    Case {
        name: "groups",
        arguments: &["dlq", "groups"],
        sql: include_str!("../sql/dlq_groups.sql"),
        letters: 100_000,
        target: 2.0,
    },
];

fn wanted(words: &[String]) -> impl Iterator<Item = &'static Case> {
    CASES.iter().filter(|case| {
        words.is_empty() || words.iter().any(|word| case.name.contains(word.as_str()))
    })
}

pub fn is_wanted(words: &[String]) -> bool {
    wanted(words).next().is_some()
}

pub fn run(words: &[String]) {
    let begun = Instant::now();
    let bench = Bench::start(false);
    println!("\nVery many dead letters, medians of {RUNS} whole processes in s");
    println!(
        "{:<4} {:<12} {:>9} {:>9} {:>9} {:>7} {:>7}",
        "era", "command", "letters", "whizbang", "psql", "ratio", "target"
    );

    for case in wanted(words) {
        let letters = bulk::letters(case.letters);
        let database = format!("many_{}", case.name);
        bench.create(
            "d",
            &database,
            "benches/sql/bulk.sql",
            &format!("SET bench.letters = {letters}"),
        );

        case.run(&bench, &database, letters);
        bench.remove(&database);
    }

    println!("\ntook {:.0} s", begun.elapsed().as_secs_f64());
}

impl Case {
    fn run(&self, bench: &Bench, database: &str, letters: u32) {
        let url = bench.url(database);
        let mut program = bench.whizbang(&url);
        program.args(self.arguments);

        let mut psql: Command = bench.psql(&url);
        psql.args(["-c", self.sql]);
        let mut programs = Vec::new();
        let mut others = Vec::new();
        for _ in 0..RUNS {
            programs.push(time(&mut program).unwrap());
            others.push(time(&mut psql).unwrap());
        }

        let ours = median(programs).as_secs_f64();
        let theirs = median(others).as_secs_f64();
        let ratio = ours / theirs;
        println!(
            "{:<4} {:<12} {letters:>9} {ours:>9.2} {theirs:>9.2} {ratio:>7.2} {:>7.1} {}",
            "d",
            format!("dlq {}", self.name),
            self.target,
            verdict(ratio <= self.target)
        );

        let usage = usage_of(&program).unwrap();
        println!(
            "{:<4} {:<12} peak memory {:.0} MiB of {PEAK_MIB} {}, CPU time of the program {:.1} s",
            "d",
            format!("dlq {}", self.name),
            usage.peak_mib,
            verdict(usage.peak_mib < PEAK_MIB),
            usage.cpu_ms / 1000.0
        );
    }
}

//! Times whole runs of the program against `psql -c` with the best query for the same answer.
//!
//! `cargo bench` starts its own server and fills one database per era: `c` for Whizbang 0.1024, `d`
//! for 0.2603 and `e` for the stand-alone schema. Each has only its era's indexes, one live
//! instance and fresh statistics. The bench first compares the answers and fails if they differ. It
//! then alternates the two programs and prints ratios of medians. A missed target is reported but
//! still exits with 0, because a machine's speed varies.
//!
//! `cargo bench -- message overview` measures only commands whose names contain one of the words.
//! `bulk` measures a large replay (see [`bulk`]); `export` and `groups` read very many dead letters
//! (see [`many`]). `quick` measures the reads and the replay with a third of the runs.
//! `large` measures only the reports on ten million rows and `scans` only the commands
//! that read every row (see [`large`]). `fleet` measures only ten databases at once, and
//! `watch` only the triage screen. `year` simulates a year of jobs (see [`year`]). `baseline`
//! compares two builds (see [`baseline`]). `outage` measures how commands scale on the data of an
//! outage (see [`outage`]). `waves` times a replay in waves beside a worker (see [`waves`]).
//! `sagas` measures repairs among very many overdue sagas (see [`sagas`]).
//!
//! `WHIZBANG_BENCH_ROWS` (1,000,000) sets the number of outbox rows. There are a tenth as many dead
//! letters and streams. `WHIZBANG_BENCH_SCHEMA` replaces the eras of the read-only commands by the
//! schema of a real service (see [`real_schema`]).
#![allow(clippy::unwrap_used, clippy::print_stdout, missing_docs)]

mod answers;
mod baseline;
mod bulk;
mod child;
mod data;
mod fleet;
mod large;
mod many;
mod measure;
mod outage;
mod real_schema;
mod sagas;
mod tables;
mod terminal;
mod tls;
mod watch;
mod waves;
mod year;

use std::time::Instant;

use data::{Bench, Database};
use measure::Transport;

fn main() {
    let mut arguments = std::env::args().skip(1).peekable();
    if arguments.next_if(|first| first == child::FLAG).is_some() {
        return child::run(arguments);
    }

    // Cargo adds flags of its own.
    let mut words: Vec<String> = arguments
        .filter(|argument| !argument.starts_with("--"))
        .collect();
    let quick = words.iter().any(|word| word == "quick");
    words.retain(|word| word != "quick");
    measure::be_quick(quick);

    if words.iter().any(|word| word == "baseline") {
        return baseline::run(outbox_rows());
    }
    if words.iter().any(|word| word == "outage") {
        return outage::run(&words);
    }
    if words.iter().any(|word| word == "large") {
        return large::run();
    }
    if words.iter().any(|word| word == "scans") {
        return large::scans();
    }
    if words.iter().any(|word| word == "watch") {
        return watch::run();
    }
    if words.iter().any(|word| word == "sagas") {
        return sagas::run();
    }
    if words.iter().any(|word| word == "waves") {
        return waves::run();
    }
    if words.iter().any(|word| word == "year") {
        return year::run();
    }
    if words.iter().any(|word| word == "fleet") {
        return fleet::run();
    }
    if measure::cases(&words).next().is_some() {
        reads(&words);
    }
    if bulk::is_wanted(&words) {
        bulk::run();
    }
    if many::is_wanted(&words) && !(quick && words.is_empty()) {
        many::run(&words);
    }
}

fn outbox_rows() -> u64 {
    std::env::var("WHIZBANG_BENCH_ROWS").map_or(1_000_000, |rows| rows.parse().unwrap())
}

/// Times the read-only commands.
fn reads(words: &[String]) {
    let started = Instant::now();
    let rows = outbox_rows();
    let bench = Bench::start(false);
    println!(
        "filling: {rows} outbox rows, {0} streams, {0} dead letters; and a tenth of all that",
        rows / 10
    );

    let databases: Vec<(Database, Database)> = real_schema::eras_or(&["c", "d", "e"])
        .iter()
        .map(|era| (bench.fill(era, rows / 10), bench.fill(era, rows)))
        .collect();
    println!("filled after {:.0} s", started.elapsed().as_secs_f64());

    for (_, large) in &databases {
        for case in measure::cases(words) {
            case.compare(&bench, large);
        }
    }

    println!("the program and psql answer the same");

    tables::against_psql(
        &bench,
        databases.iter().map(|(_, large)| large),
        Transport::Socket,
        words,
    );

    if bench.tls() {
        tables::against_psql(
            &bench,
            databases.iter().map(|(_, large)| large),
            Transport::Tls,
            words,
        );
    } else {
        println!("\nover TLS: left out, because there is no openssl to make a certificate with");
    }

    tables::scaling(&bench, &databases, words);
    tables::usage(&bench, databases.iter().map(|(_, large)| large), words);
    println!("\ntook {:.0} s", started.elapsed().as_secs_f64());
}

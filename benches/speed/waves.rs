//! Times a replay in waves against the time that a worker needs to send the same messages, on 0.4521.
//!
//! `WHIZBANG_BENCH_ROWS` (10,000) sets the number of messages, which are in streams of five.

use std::process::{Child, Stdio};
use std::time::Instant;

use super::data::Bench;

const DATABASE: &str = "waves";

pub fn run() {
    let rows = std::env::var("WHIZBANG_BENCH_ROWS").map_or(10_000, |rows| rows.parse().unwrap());
    let bench = Bench::start(false);

    fill(&bench, rows, "ascending");
    let ascending = seconds(|| replay(&bench, &[]));

    fill(&bench, rows, "descending");
    let at_once = seconds(|| replay(&bench, &["--no-waves"]));
    bench.query(DATABASE, "ANALYZE wh_outbox");
    let worker_alone = seconds(|| wait(start_worker(&bench, rows)));

    let [beside_worker, in_waves] = [&["--no-waves"][..], &[]].map(|flags| {
        fill(&bench, rows, "descending");
        seconds(|| {
            let worker = start_worker(&bench, rows);
            replay(&bench, flags);
            wait(worker);
        })
    });

    for (task, time) in [
        ("a worker sends what is queued", worker_alone),
        ("a replay of ascending ids", ascending),
        ("a replay with --no-waves", at_once),
        ("the same, until a worker has sent all", beside_worker),
        ("a replay in waves, until a worker has sent all", in_waves),
    ] {
        println!("{task:<48} {time:>5.1} s {:>5.1}", time / worker_alone);
    }
}

fn fill(bench: &Bench, rows: u64, ids: &str) {
    let settings = format!("SET bench.rows = {rows}; SET bench.ids = {ids}");
    bench.remove(DATABASE);
    bench.create("s", DATABASE, "benches/sql/waves.sql", &settings);
}

fn replay(bench: &Bench, flags: &[&str]) {
    let line = "replay --all --allow-unknown-order --yes --reason bench --max-items 10000000";
    let mut program = bench.whizbang(&bench.url(DATABASE));
    let output = program.args(line.split(' ')).args(flags).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

fn start_worker(bench: &Bench, rows: u64) -> Child {
    let mut psql = bench.psql(&bench.url(DATABASE));
    psql.args(["-c", &format!("CALL send_all({rows})")]);
    psql.stdout(Stdio::null()).spawn().unwrap()
}

fn wait(mut worker: Child) {
    assert!(worker.wait().unwrap().success());
}

fn seconds(work: impl FnOnce()) -> f64 {
    let started = Instant::now();
    work();
    started.elapsed().as_secs_f64()
}

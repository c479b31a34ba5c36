//! Compares a large replay with the manual alternatives, then its undo with the replay.
//!
//! The alternatives all call the service's recovery function: in a shell loop with one psql per
//! letter, in one psql with a transaction per letter, and in a single bare statement, which keeps
//! no record and restores nothing.
//!
//! The server syncs commits to disk. Each run gets a copy of a database that is filled once per
//! era, with one live instance and fresh statistics. The loops take minutes, so they are
//! extrapolated from a sample.
//!
//! `WHIZBANG_BENCH_LETTERS` (100,000) sets the number of dead letters. `WHIZBANG_BENCH_ERA` is `e`
//! (with positions), `c` or `d`. `e` leaves out inbox messages, because the service puts those
//! back itself.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant, SystemTime};

use super::child::usage_of;
use super::data::Bench;
use super::measure::{median, runs, time};
use super::tables::verdict;

/// Runs per measurement; the loops run once. Odd, so that the median is a real run.
const RUNS: usize = 3;
/// Sample sizes for the statement loop and the shell loop.
const LOOP: u32 = 5_000;
const SHELL_LOOP: u32 = 300;
/// Targets: the minimum time ratio of loop to program, and the maximum of program to single
/// statement.
const LOOP_TARGET: f64 = 8.0;
const STATEMENT_TARGET: f64 = 1.5;
/// Minimum throughput of the undo, relative to the replay.
const UNDO_TARGET: f64 = 0.5;
/// Maximum time ratio of a plan, including its preview, to a bare INSERT .. SELECT of its keys.
const PLAN_TARGET: f64 = 4.0;
const PEAK_MIB: f64 = 64.0;
/// Minimum throughput of a worker during a replay, relative to its usual throughput.
const WORKER_TARGET: f64 = 0.8;
/// How long the worker runs alone, before and after the replay.
const WORKER_ALONE: Duration = Duration::from_secs(8);
/// How much of psql's latest output may be lost when it is stopped.
const UNWRITTEN: Duration = Duration::from_secs(3);

const STATEMENT: &str = "SELECT count(recover_dead_letter(dead_letter_id)) FROM wh_dead_letters";
const STATEMENT_OF_E: &str = "SELECT count(wh_recover_dead_letter(dead_letter_id, 10000)) \
                              FROM wh_dead_letters WHERE source_table <> 'wh_inbox'";
const KEYS: &str = "CREATE TABLE keys (operation_id uuid, ordinal integer, id uuid,
                      source_table text, message_id uuid,
                        stream_id uuid, PRIMARY KEY (operation_id, ordinal));
                    INSERT INTO keys
                      SELECT '00000000-0000-4000-8000-000000000000',
                      row_number() OVER (ORDER BY stream_id, source_id),
                        dead_letter_id, source_table, source_id, stream_id
                    FROM wh_dead_letters";
/// One worker round: claim the next rows, commit, print the time and count, and pause. The worker
/// remembers its position, so every round costs the same.
const ROUND: &str = "WITH next AS (
                             SELECT w.message_id FROM wh_outbox AS w
                             WHERE w.message_id > :'last' AND w.processed_at IS NULL
                               AND w.instance_id IS NULL
                             ORDER BY w.message_id LIMIT 10 FOR UPDATE SKIP LOCKED
                         ), claimed AS (
                             UPDATE wh_outbox AS w
                               SET instance_id = gen_random_uuid(),
                               lease_expiry = now() + interval '1 minute'
                             FROM next WHERE w.message_id = next.message_id RETURNING w.message_id
                         ) SELECT coalesce(max(message_id::text), :'last') AS last, extract(epoch
                           FROM clock_timestamp()) AS at, count(*) AS rows
                         FROM claimed \\gset
                         \\echo :at :rows
                         DO 'BEGIN PERFORM pg_sleep(0.005); END';
                     ";
/// The worker's maximum rounds and claims per second, given the pause and the limit in [`ROUND`].
const MAX_ROUND_RATE: u32 = 200;
const MAX_CLAIM_RATE: u32 = MAX_ROUND_RATE * 10;
/// The seconds that the worker runs outside the replay.
const WORKER_SECONDS: u32 = 30;
/// The replay's minimum dead letters per second.
const MIN_REPLAY_RATE: u32 = 250;
/// Adds rows to the same streams so that the worker does not run out. Each copy sits next to its
/// original.
const MORE_ROWS: &str = "INSERT INTO wh_outbox (message_id, destination, message_type,
                           envelope_type, event_data, metadata, scope,
                             stream_id, partition_number, created_at)
                         SELECT (left(w.message_id::text, 24) || left(md5(w.message_id::text || n),
                           12))::uuid, w.destination, w.message_type,
                             w.envelope_type, w.event_data, w.metadata, w.scope, w.stream_id,
                               w.partition_number, w.created_at
                         FROM wh_outbox AS w, generate_series(1, :copies) AS n;
                         ANALYZE wh_outbox; CHECKPOINT";
/// The worker's starting position.
const FIRST: &str = "\\set last 00000000-0000-0000-0000-000000000000\n";

pub fn is_wanted(words: &[String]) -> bool {
    words.is_empty()
        || words
            .iter()
            .any(|word| "bulk replay".contains(word.as_str()))
}

/// The configured number of dead letters, or `default`.
pub fn letters(default: u32) -> u32 {
    std::env::var("WHIZBANG_BENCH_LETTERS").map_or(default, |count| count.parse().unwrap())
}

pub fn run() {
    let letters = letters(100_000);
    let started = Instant::now();
    let bench = Bench::start(true);
    println!(
        "\nReplay of {letters} dead letters over {} streams, medians of {} in s",
        letters / 5,
        runs(RUNS)
    );
    println!(
        "{:<4} {:<34} {:>9} {:>9} {:>7} {:>7}",
        "era", "against", "whizbang", "other", "ratio", "target"
    );

    let wanted = std::env::var("WHIZBANG_BENCH_ERA");
    let era = match wanted.as_deref() {
        Err(_) | Ok("e") => "e",
        Ok("c") => "c",
        Ok("d") => "d",
        Ok(other) => panic!("WHIZBANG_BENCH_ERA is {other}, which is none of c, d and e"),
    };

    let era = BulkBench {
        bench: &bench,
        era,
        letters,
    };
    let size = format!("SET bench.letters = {letters}");
    bench.create(era.era, &era.name("full"), "benches/sql/bulk.sql", &size);
    era.replay();
    era.plan();
    era.worker();

    println!("\ntook {:.0} s", started.elapsed().as_secs_f64());
}

struct BulkBench<'a> {
    bench: &'a Bench,
    era: &'static str,
    letters: u32,
}

impl BulkBench<'_> {
    fn name(&self, what: &str) -> String {
        format!("bulk_{}_{what}", self.era)
    }

    /// A database as it is before a run.
    fn fresh(&self) -> String {
        let name = self.name("run");
        self.bench.copy(&self.name("full"), &name);
        name
    }

    fn whizbang(&self, database: &str, mode: &[&str]) -> Command {
        let mut command = self.bench.whizbang(&self.bench.url(database));
        command.args([
            "dlq",
            "replay",
            "--all",
            "--allow-out-of-order",
            "--allow-lossy",
            "--reason",
            "bench",
        ]);

        if self.era == "e" {
            command.args(["--table", "outbox", "--table", "perspective"]);
        }

        command.args(mode);
        command
    }

    /// How many of the dead letters are replayed.
    fn count(&self) -> String {
        let count = if self.era == "e" {
            self.letters / 10 * 8
        } else {
            self.letters
        };
        count.to_string()
    }

    fn psql(&self, database: &str, sql: &str) -> Command {
        let mut command = self.bench.psql(&self.bench.url(database));
        command.args(["-v", "ON_ERROR_STOP=1", "-c", sql]);
        command
    }

    fn line(&self, against: &str, program: Duration, other: Duration, target: f64, at_least: bool) {
        let program = program.as_secs_f64();
        let other = other.as_secs_f64();
        let ratio = if at_least {
            other / program
        } else {
            program / other
        };
        let good = if at_least {
            ratio >= target
        } else {
            ratio <= target
        };
        let era = self.era;

        println!(
            "{era:<4} {against:<34} {program:>9.2} {other:>9.2} {ratio:>7.2} {target:>7.1} {}",
            verdict(good)
        );
    }

    fn replay(&self) {
        let mut programs = Vec::new();
        let mut undos = Vec::new();
        let mut statements = Vec::new();
        let count = self.count();
        let statement = if self.era == "e" {
            STATEMENT_OF_E
        } else {
            STATEMENT
        };

        for _ in 0..runs(RUNS) {
            let database = self.fresh();
            let before = self.row_counts(&database);
            programs
                .push(time(&mut self.whizbang(&database, &["--yes", "--expect", &count])).unwrap());

            let replayed = self.row_counts(&database);
            let mut undo = self.bench.whizbang(&self.bench.url(&database));
            undos.push(time(undo.args(["undo", "--reason", "bench", "--yes"])).unwrap());
            assert_eq!(
                before,
                self.row_counts(&database),
                "the undo (right) left something"
            );

            let database = self.fresh();
            statements.push(time(&mut self.psql(&database, statement)).unwrap());
            assert_eq!(
                replayed,
                self.row_counts(&database),
                "the program (left) and the statement put back differently many"
            );
        }

        let database = self.fresh();
        let looped = self.looped(&database, LOOP, |file| {
            let mut psql = self.bench.psql(&self.bench.url(&database));
            psql.arg("-f").arg(file);
            psql
        });
        let shell_looped = self.looped(&database, SHELL_LOOP, |file| {
            self.shell_loop(&database, file)
        });

        let program = median(programs);
        self.line(
            "its undo: share of its speed",
            median(undos),
            program,
            UNDO_TARGET,
            true,
        );
        self.line(
            "a loop of psql, one a letter",
            program,
            shell_looped,
            LOOP_TARGET,
            true,
        );
        self.line("a loop in one psql", program, looped, LOOP_TARGET, true);
        self.line(
            "one bare statement over all",
            program,
            median(statements),
            STATEMENT_TARGET,
            false,
        );

        self.report_usage();
    }

    /// A shell that starts one psql for each statement in `file`.
    fn shell_loop(&self, database: &str, file: &Path) -> Command {
        let script =
            "while read -r sql; do \"$2\" -X -q -d \"$1\" -c \"$sql\" >/dev/null; done <\"$0\"";
        let psql = self.bench.psql("");

        let mut shell = self.bench.command("sh");
        shell
            .args(["-c", script])
            .arg(file)
            .arg(self.bench.url(database))
            .arg(psql.get_program())
            .env("PGOPTIONS", Bench::pgoptions());
        shell
    }

    /// Prints the peak memory and the CPU time of a replay.
    fn report_usage(&self) {
        let count = self.count();
        let database = self.fresh();
        let usage = usage_of(&self.whizbang(&database, &["--yes", "--expect", &count])).unwrap();

        let verdict = verdict(usage.peak_mib < PEAK_MIB);
        println!(
            "{:<4} peak memory {:.0} MiB of {PEAK_MIB} {verdict}, CPU time of the program {:.1} s",
            self.era,
            usage.peak_mib,
            usage.cpu_ms / 1000.0
        );
    }

    /// Extrapolates the time to recover all letters one by one from a sample. `command` gets a file
    /// of statements.
    fn looped(
        &self,
        database: &str,
        part: u32,
        command: impl FnOnce(&Path) -> Command,
    ) -> Duration {
        let part = part.min(self.letters);
        let sql = format!(
            "SELECT 'SELECT recover_dead_letter(''' || dead_letter_id || ''');'
             FROM wh_dead_letters WHERE recovered_at IS NULL LIMIT {part}"
        );
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), self.bench.query(database, &sql)).unwrap();

        time(&mut command(file.path())).unwrap() * self.letters / part
    }

    /// Messages in the work tables, and dead letters that are recovered.
    fn row_counts(&self, database: &str) -> String {
        self.bench.query(
            database,
            "SELECT (SELECT count(*) FROM wh_outbox), (SELECT count(*) FROM wh_inbox),
                       (SELECT count(*) FROM wh_perspective_events),
                       (SELECT count(*) FROM wh_dead_letters WHERE recovered_at IS NOT NULL)",
        )
    }

    fn plan(&self) {
        let mut programs = Vec::new();
        let mut inserts = Vec::new();
        for _ in 0..runs(RUNS) {
            let database = self.fresh();
            programs.push(time(&mut self.whizbang(&database, &["--plan-only"])).unwrap());
            inserts.push(time(&mut self.psql(&database, KEYS)).unwrap());
        }

        self.line(
            "a plan: INSERT of its keys",
            median(programs),
            median(inserts),
            PLAN_TARGET,
            false,
        );
    }

    /// A worker claims alone, then while messages are replayed, and then alone again.
    fn worker(&self) {
        let database = self.fresh();
        let seconds = WORKER_SECONDS + self.letters / MIN_REPLAY_RATE;
        let letters = self.letters;
        let copies = seconds * MAX_CLAIM_RATE / letters;
        self.bench.query(
            &database,
            &MORE_ROWS.replace(":copies", &copies.to_string()),
        );

        let script = tempfile::NamedTempFile::new().unwrap();
        let all_rounds = ROUND.repeat((seconds * MAX_ROUND_RATE) as usize);
        std::fs::write(script.path(), format!("{FIRST}{all_rounds}")).unwrap();
        let rounds = tempfile::NamedTempFile::new().unwrap();
        let mut psql = self.bench.psql(&self.bench.url(&database));
        psql.arg("-f")
            .arg(script.path())
            .stdout(rounds.reopen().unwrap());

        let mut worker = psql.spawn().unwrap();
        std::thread::sleep(UNWRITTEN);
        let started = now();
        std::thread::sleep(WORKER_ALONE);

        let replay = now();
        let count = self.count();
        time(&mut self.whizbang(&database, &["--yes", "--expect", &count])).unwrap();

        let replayed = now();
        std::thread::sleep(WORKER_ALONE);
        let end = now();
        std::thread::sleep(UNWRITTEN);
        worker.kill().unwrap();
        worker.wait().unwrap();

        let text = std::fs::read_to_string(rounds.path()).unwrap();
        // The last line may be cut off.
        let lines = text.lines().filter_map(|line| line.split_once(' '));
        let rounds: Vec<(f64, f64)> = lines
            .filter_map(|(at, rows)| at.parse().ok().zip(rows.parse().ok()))
            .collect();
        // Otherwise the rate after the replay would be too low, and the share too high.
        assert!(
            rounds.iter().any(|(at, rows)| *at >= end && *rows > 0.0),
            "the worker ran out of work, so lower MIN_REPLAY_RATE"
        );

        let [before, during, after] = [(started, replay), (replay, replayed), (replayed, end)]
            .map(|(from, to)| WorkerStats::between(&rounds, from, to));
        let share = during.rate / f64::midpoint(before.rate, after.rate);

        println!(
            "{:<4} a worker claims {:.0} rows/s before, {:.0} in the {:.0} s while messages are \
             replayed, {:.0} after: {share:.2}, target {WORKER_TARGET} {}; longest round {:.0}, \
             {:.0}, {:.0} ms",
            self.era,
            before.rate,
            during.rate,
            replayed - replay,
            after.rate,
            verdict(share >= WORKER_TARGET),
            before.longest_ms,
            during.longest_ms,
            after.longest_ms
        );
    }
}

/// A worker's performance over an interval.
struct WorkerStats {
    /// Rows per second.
    rate: f64,
    /// The longest time between two rounds.
    longest_ms: f64,
}

impl WorkerStats {
    fn between(rounds: &[(f64, f64)], from: f64, to: f64) -> Self {
        let rounds: Vec<(f64, f64)> = rounds
            .iter()
            .copied()
            .filter(|(at, _)| (from..to).contains(at))
            .collect();
        let rows: f64 = rounds.iter().map(|(_, rows)| rows).sum();
        let longest = rounds
            .windows(2)
            .map(|pair| pair[1].0 - pair[0].0)
            .fold(0.0, f64::max);

        Self {
            rate: rows / (to - from),
            longest_ms: longest * 1000.0,
        }
    }
}

/// Seconds since 1970.
fn now() -> f64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs_f64()
}

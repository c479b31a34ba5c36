//! A stress test in which two operators and a worker act on the same few messages at once. The
//! operators run random verbs, and some of their runs are killed. The worker claims, fails,
//! completes, dead-letters and recovers messages. Afterwards each message must be in one place or
//! have been done once, and the audit log must match the reports.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use uuid::Uuid;

use super::conservation::{Verb, count_runnable_copies};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::worker::Worker;
use crate::{EXIT_CONFLICT, EXIT_KILLED, EXIT_OK, EXIT_PARTIAL};

const STORM_DURATION: Duration = Duration::from_secs(4);
/// Minimum runs per operator, even on a busy machine.
const MIN_RUNS: usize = 10;
/// The number of messages, half of which start as dead letters. It is small to provoke contention.
const MESSAGES: usize = 24;
const STREAMS: usize = 3;
/// Verbs that move messages are repeated, so that they are picked more often.
const VERBS: [Verb; 16] = [
    Verb::Promote,
    Verb::Promote,
    Verb::PromoteForTheService,
    Verb::Replay,
    Verb::Replay,
    Verb::Replay,
    Verb::Replay,
    Verb::Retry,
    Verb::Retry,
    Verb::Park,
    Verb::Unpark,
    Verb::Release,
    Verb::Hold,
    Verb::Unhold,
    Verb::GiveUp,
    Verb::RetryByService,
];

#[suite::test(quick, era(StandAlone))]
async fn outbox(db: TestDatabase) {
    no_message_is_lost_or_doubled(db, WorkTable::Outbox).await;
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521))]
async fn outbox_in_older_eras(db: TestDatabase) {
    no_message_is_lost_or_doubled(db, WorkTable::Outbox).await;
}

#[suite::test(each_era)]
async fn inbox(db: TestDatabase) {
    no_message_is_lost_or_doubled(db, WorkTable::Inbox).await;
}

#[suite::test(each_era)]
async fn projections(db: TestDatabase) {
    no_message_is_lost_or_doubled(db, WorkTable::Perspective).await;
}

async fn no_message_is_lost_or_doubled(db: TestDatabase, table: WorkTable) {
    let db = Arc::new(db);
    let messages = insert_messages(&db, table).await;
    let deadline = Instant::now() + STORM_DURATION;
    let operators = [(); 2].map(|()| {
        let db = Arc::clone(&db);
        let messages = messages.clone();
        tokio::task::spawn_blocking(move || run_operator(&db, &messages, deadline))
    });
    let done = run_worker(&db, table, || {
        operators.iter().all(|operator| operator.is_finished())
    })
    .await;
    let mut reports = Vec::new();

    for operator in operators {
        reports.extend(operator.await.unwrap());
    }

    wait_for_sessions_to_end(&db).await;

    for message in messages {
        let copy_count = count_runnable_copies(&db, message).await;
        assert_eq!(
            copy_count,
            i64::from(!done.contains(&message)),
            "places of {message}:\n{}",
            fetch_history(&db, message).await
        );
    }

    assert_audit_log_matches(&db, &reports).await;
}

/// Lists the changes to a message and its dead letters. A run cannot be repeated, so the failure
/// message must explain what happened.
async fn fetch_history(db: &TestDatabase, message: Uuid) -> String {
    db.scalar(&format!(
        "SELECT coalesce(string_agg(at::time || ' ' || what, E'\\n' ORDER BY at), '') FROM (
             SELECT o.started_at, concat_ws(' ', o.action, i.dead_letter_id, i.message)
               FROM whizbang_operator.operations AS o JOIN whizbang_operator.items AS i
                 USING (operation_id)
              WHERE i.message_id = '{message}' AND i.result = 'done'
             UNION ALL
             SELECT dead_lettered_at,
               format('dead letter %s, status %s, disposition %s, recovered at %s',
                                             dead_letter_id, recovery_status, operator_disposition,
                                               recovered_at)
               FROM wh_dead_letters WHERE source_id = '{message}'
         ) AS events (at, what)"
    ))
    .await
}

async fn insert_messages(db: &TestDatabase, table: WorkTable) -> Vec<Uuid> {
    let streams = [(); STREAMS].map(|()| Uuid::now_v7());
    let mut messages = Vec::new();
    for (number, stream) in (0..MESSAGES).zip(streams.iter().cycle()) {
        let version = i32::try_from(number / STREAMS).unwrap() + 1;
        let event = db.insert(Row::stored_event(*stream, version)).await;
        let is_dead_letter = number % 2 == 1;
        let row = if is_dead_letter {
            table.dead_letter().source(event)
        } else {
            table.row().id(event)
        };
        db.insert(row.stream(*stream).event(event).attempts(5).failures(5))
            .await;
        messages.push(event);
    }

    messages
}

/// Runs the worker until `should_stop` returns true, and returns the messages that it completed.
/// Completing one twice fails the test.
async fn run_worker(
    db: &TestDatabase,
    table: WorkTable,
    should_stop: impl Fn() -> bool,
) -> BTreeSet<Uuid> {
    let mut dice = Dice::new();
    let mut worker = Worker::start(db).await;

    // The lease is short, so that unfinished rows can soon be claimed again.
    worker.lease = Duration::from_millis(200);
    let mut done = BTreeSet::new();
    while !should_stop() {
        for id in worker.claim(table).await {
            // Give the operators time to interfere.
            tokio::time::sleep(Duration::from_millis(dice.below(20))).await;
            if worker.is_past_cap(table, id).await {
                worker.give_up(table, id).await;
                continue;
            }

            match dice.below(5) {
                0 => {
                    let finished = worker.complete(table, id).await;
                    assert!(!finished || done.insert(id), "{id} ran to its end twice");
                }
                1..3 => {
                    worker
                        .fail(table, id, "System.TimeoutException: boom")
                        .await;
                }
                _ => {}
            }
        }

        if dice.below(8) == 0 {
            worker.recover_due(1).await;
        }

        tokio::time::sleep(Duration::from_millis(dice.below(30))).await;
    }

    done
}

/// The operation id and number of done items from a run that was not killed.
struct Report {
    operation: Uuid,
    done_count: i64,
}

/// Runs random commands until `deadline`, and until at least `MIN_RUNS` have printed a report.
fn run_operator(db: &TestDatabase, messages: &[Uuid], deadline: Instant) -> Vec<Report> {
    let mut dice = Dice::new();
    let mut reports = Vec::new();
    while Instant::now() < deadline || reports.len() < MIN_RUNS {
        let (args, override_flags) = dice.pick(&VERBS).args_and_overrides();
        let ids = [(); 3].map(|()| dice.pick(messages).to_string());
        let mut program = Whizbang::new(db)
            .args(args)
            .args(&ids[dice.below(3) as usize..])
            .args([
                "--reason",
                "storm",
                "--yes",
                "-o",
                "json",
                "--lock-timeout",
                "500ms",
            ]);
        if dice.below(4) > 0 {
            program = program.args(override_flags);
        }

        let running = program.spawn();
        let should_kill = dice.below(3) == 0;
        if should_kill {
            std::thread::sleep(Duration::from_millis(dice.below(120)));
            running.signal(Signal::SIGKILL);
        }

        let output = running.wait();
        if should_kill && output.status == EXIT_KILLED {
            continue;
        }
        assert!(
            matches!(output.status, EXIT_OK | EXIT_PARTIAL | EXIT_CONFLICT),
            "{args:?}: {output:#?}"
        );

        if !output.stdout.is_empty() {
            let summary = output.json()["summary"].clone();
            let operation = summary["operation_id"].as_str().unwrap().parse().unwrap();
            // An item that was handed to the service is pending in the report, and done in the
            // audit log.
            let count = |name: &str| summary[name].as_i64().unwrap();
            reports.push(Report {
                operation,
                done_count: count("done") + count("pending"),
            });
        }
    }

    reports
}

/// Waits until the server has noticed that the killed programs are gone.
async fn wait_for_sessions_to_end(db: &TestDatabase) {
    db.wait_until(
        "SELECT count(*) = 0 FROM pg_stat_activity
         WHERE datname = current_database() AND application_name = 'whizbang-cli'",
    )
    .await;
}

async fn assert_audit_log_matches(db: &TestDatabase, reports: &[Report]) {
    Whizbang::new(db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);

    for Report {
        operation,
        done_count,
    } in reports
    {
        let recorded: Option<i64> = db
            .scalar(&format!(
                "SELECT (SELECT done FROM whizbang_operator.operations
                 WHERE operation_id = '{operation}' AND settled_at IS NOT NULL)"
            ))
            .await;
        assert_eq!(recorded, Some(*done_count), "{operation}");
    }

    for (violation, count_query) in [
        (
            "an operation that is still open",
            "SELECT count(*) FROM whizbang_operator.operations \
             WHERE state = 'running' OR settled_at IS NULL",
        ),
        (
            "an operation without its one audit record",
            "SELECT count(*) FROM whizbang_operator.operations AS o
             WHERE (SELECT count(*) FROM whizbang_operator.audit AS a
               WHERE a.operation_id = o.operation_id) <> 1",
        ),
        (
            "a promote without its dead letter",
            "SELECT count(*) FROM whizbang_operator.items AS i JOIN whizbang_operator.operations
               USING (operation_id)
             WHERE action = 'promote' AND result = 'done'
               AND NOT EXISTS (SELECT FROM wh_dead_letters AS d
                 WHERE d.dead_letter_id = i.dead_letter_id)",
        ),
        (
            "a promoted dead letter of nobody's",
            "SELECT count(*) FROM wh_dead_letters AS d
             WHERE d.generation = 'g1'
               AND NOT EXISTS (SELECT FROM whizbang_operator.items AS i
                                WHERE i.dead_letter_id = d.dead_letter_id AND i.result = 'done')",
        ),
        (
            "a replay of what was never recovered",
            "SELECT count(*) FROM whizbang_operator.items AS i JOIN whizbang_operator.operations
               USING (operation_id)
             WHERE action = 'replay' AND result = 'done' AND i.code IS DISTINCT FROM 'handed-over'
               AND NOT EXISTS (SELECT FROM wh_dead_letters AS d
                                WHERE d.dead_letter_id = i.dead_letter_id
                                  AND d.last_recovery_at IS NOT NULL)",
        ),
    ] {
        assert_eq!(db.scalar::<i64>(count_query).await, 0, "{violation}");
    }
}

/// A source of unseeded random numbers.
struct Dice(TestRunner);

impl Dice {
    fn new() -> Self {
        Self(TestRunner::new(Config {
            rng_seed: RngSeed::Random,
            ..Config::default()
        }))
    }

    fn below(&mut self, bound: u64) -> u64 {
        (0..bound).new_tree(&mut self.0).unwrap().current()
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len() as u64) as usize]
    }
}

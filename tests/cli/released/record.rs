//! What a release recorded can still be shown, verified, applied, undone and restored.
//!
//! No test here may depend on a record's age, which grows every day.

use serde_json::{Value, json};
use whizbang::testing::{RepairKey, SagaRepair};

use super::recorded::{self, Recorded};
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;

/// The newest release is named apart, because its record needs no migration.
macro_rules! on_every_release {
    ($($name:ident $(and $newest:ident)?),+ $(,)?) => {
        $(mod $name {
            #[suite::test]
            async fn release_130171d() {
                super::$name(super::Fixture::open(&super::recorded::FIRST).await).await;
            }

            #[suite::test]
            async fn release_1f0b279() {
                super::$name(super::Fixture::open(&super::recorded::SECOND).await).await;
            }

            #[suite::test]
            async fn release_c641d06() {
                super::$name(super::Fixture::open(&super::recorded::THIRD).await).await;
            }

            #[suite::test]
            async fn release_bb15ff6() {
                super::$name(super::Fixture::open(&super::recorded::FOURTH).await).await;
            }

            #[suite::test]
            async fn release_0da195f() {
                super::$name(super::Fixture::open(&super::recorded::FIFTH).await).await;
            }

            #[suite::test]
            async fn release_0fe407a() {
                super::$name(super::Fixture::open(&super::recorded::SIXTH).await).await;
            }

            #[suite::test]
            async fn release_647c236() {
                super::$name(super::Fixture::open(&super::recorded::SEVENTH).await).await;
            }

            #[suite::test]
            async fn release_8c4fc21() {
                super::$name(super::Fixture::open(&super::recorded::EIGHTH).await).await;
            }

            #[suite::test]
            async fn release_43388ce() {
                super::$name(super::Fixture::open(&super::recorded::NINTH).await).await;
            }

            #[suite::test]
            async fn release_dc6db82() {
                super::$name(super::Fixture::open(&super::recorded::TENTH).await).await;
            }

            #[suite::test]
            async fn release_50dea2d() {
                super::$name(super::Fixture::open(&super::recorded::ELEVENTH).await).await;
            }

            $(
                #[suite::test(quick)]
                async fn $newest() {
                    super::$name(super::Fixture::open(&super::recorded::TWELFTH).await).await;
                }
            )?
        })+
    };
}

on_every_release!(
    what_was_recorded_is_shown_and_verified and release_91c8b91,
    a_repaired_saga_shows_its_repair_and_is_not_repaired_again and release_91c8b91,
    a_saved_plan_is_applied and release_91c8b91,
    operations_are_undone_to_the_last_column and release_91c8b91,
    before_the_migration_reads_work_and_only_stops_are_made,
);

/// The database of a release, before any newer migration.
struct Fixture {
    db: TestDatabase,
    recorded: &'static Recorded,
}

impl Fixture {
    async fn open(recorded: &'static Recorded) -> Self {
        Self {
            db: TestDatabase::from_release(recorded.release).await,
            recorded,
        }
    }

    fn json_command(&self, args: &[&str]) -> Whizbang {
        let config = self.recorded.release.read("sagas.toml");
        Whizbang::new(&self.db)
            .config(&config)
            .args(args)
            .args(["-o", "json"])
    }

    fn run(&self, args: &[&str]) -> Output {
        self.json_command(args).run()
    }

    fn run_change(&self, args: &[&str]) -> Output {
        self.run(&[args, &["--reason", "a later version", "--yes"]].concat())
    }

    /// The overrides that the refusals of a change name.
    fn required_overrides(&self, args: &[&str]) -> Vec<&'static str> {
        let preview = Whizbang::new(&self.db).args(args).args(["--dry-run"]).run();
        let mut flags = vec![
            "--include-postponed",
            "--allow-unknown-order",
            "--allow-lossy",
        ];
        flags.retain(|flag| preview.stdout.contains(&format!("Use {flag} ")));
        flags
    }

    fn migrate(&self) -> Value {
        self.json_command(&["migrate", "run", "--reason", "upgrade", "--yes"])
            .by_owner()
            .run()
            .expect_status(0)
            .json()
    }

    fn assert_audit_log_is_intact(&self) {
        let verified = rows(&self.run(&["audit", "verify"]).expect_status(0)).remove(0);
        assert_eq!(verified["result"], "whole");
        assert_eq!(verified["first"], 1);
    }

    async fn row_counts(&self) -> (i64, i64) {
        let count = async |table| {
            self.db
                .scalar(&format!("SELECT count(*) FROM orders.{table}"))
                .await
        };
        (count("wh_outbox").await, count("wh_dead_letters").await)
    }
}

fn rows(output: &Output) -> Vec<Value> {
    output.json()["data"].as_array().unwrap().clone()
}

fn column(output: &Output, key: &str) -> Vec<Value> {
    rows(output)
        .into_iter()
        .map(|row| row[key].clone())
        .collect()
}

fn totals(summary: &Value) -> [u64; 5] {
    ["matched", "done", "skipped", "failed", "pending"].map(|name| summary[name].as_u64().unwrap())
}

async fn before_the_migration_reads_work_and_only_stops_are_made(fixture: Fixture) {
    let Fixture { db, recorded } = &fixture;
    let show = |line: &str| Whizbang::new(db).args(line.split(' ')).run();
    for line in [
        "dlq list",
        "dlq groups",
        "dlq histogram",
        "poison list",
        "stream blocked",
        "metrics",
        &format!("message show {}", recorded.message),
        &format!("find {}", recorded.message),
    ] {
        show(line).expect_status(0);
    }
    show("overview").assert_stderr_contains("migrate run");
    let check = show("check");
    check.assert_stderr_contains("migrate run");
    check.assert_stdout_contains("dead-letters");

    let copy_letter = "
        INSERT INTO orders.wh_dead_letters
        SELECT (jsonb_populate_record(d, jsonb_build_object(
            'dead_letter_id', gen_random_uuid(), 'source_id', gen_random_uuid(), 'recovered_at', NULL,
            'recovery_status', 0, 'operator_disposition', 0))).*
        FROM orders.wh_dead_letters AS d WHERE source_table = 'wh_outbox' LIMIT 1
        RETURNING dead_letter_id::text";
    let copy_row = "
        INSERT INTO orders.wh_outbox
        SELECT (jsonb_populate_record(w, jsonb_build_object(
            'message_id', gen_random_uuid(), 'stream_id', gen_random_uuid(), 'scheduled_for', NULL,
            'instance_id', NULL, 'lease_expiry', NULL, 'processed_at', NULL, 'attempts', 0))).*
        FROM orders.wh_outbox AS w LIMIT 1
        RETURNING message_id::text";
    let letter: String = db.scalar(copy_letter).await;
    let row: String = db.scalar(copy_row).await;

    let before = db.checksum_wh_tables().await;
    for change in [
        &["replay", &letter][..],
        &["dlq", "give-up", &letter],
        &["promote", &row],
        &["operation", "apply", recorded.plan.id],
    ] {
        let refused = fixture.run_change(change).expect_status(7);
        refused.assert_stderr_contains("migrate run");
    }
    assert_eq!(db.checksum_wh_tables().await, before);
    let runner = show("runner --once").expect_status(7);
    runner.assert_stderr_contains("migrate run");

    let status = if recorded.migrations.contains(&23) {
        0
    } else {
        7
    };
    for stop in [&["park", &row][..], &["dlq", "hold", &letter]] {
        fixture.run_change(stop).expect_status(status);
    }

    fixture.migrate();
    fixture.assert_audit_log_is_intact();
    assert!(!show("overview").stderr.contains("migrate run"));
}

async fn what_was_recorded_is_shown_and_verified(fixture: Fixture) {
    let recorded = fixture.recorded;
    let read = |args: &[&str]| fixture.run(args).expect_status(0);
    let status = read(&["migrate", "status"]);
    let applied = rows(&status)
        .into_iter()
        .filter(|row| row["state"] == "applied");
    assert_eq!(
        applied
            .map(|row| row["version"].clone())
            .collect::<Vec<_>>(),
        recorded.migrations
    );
    assert_eq!(
        fixture.migrate()["summary"]["done"],
        status.json()["summary"]["pending"]
    );

    fixture.assert_audit_log_is_intact();
    let (length, hash) = recorded.chain;
    assert_eq!(
        column(&read(&["audit", "export"]), "hash")[length - 1],
        hash
    );
    assert_eq!(
        column(&read(&["operation", "list"]), "operation_id"),
        [recorded.plan.id]
    );

    assert_operations_are_shown(&fixture);
    assert_findings_and_history_are_shown(&fixture);
}

fn assert_operations_are_shown(fixture: &Fixture) {
    let recorded = fixture.recorded;
    let read = |args: &[&str]| fixture.run(args).expect_status(0);

    // Filter by action, because newer migrations have operations too.
    let actions: Vec<&str> = recorded
        .operations
        .iter()
        .flat_map(|(_, action, ..)| ["--action", action])
        .collect();
    let listed = read(&[&["audit", "list", "--sort", "oldest"], &actions[..]].concat());
    let ids: Vec<&str> = recorded.operations.iter().map(|(id, ..)| *id).collect();
    let shown = read(&[&["audit", "show"], &ids[..]].concat());

    for report in [&listed, &shown] {
        assert_eq!(column(report, "operation_id"), ids);

        for (row, (id, action, state, expected)) in rows(report).iter().zip(recorded.operations) {
            assert_eq!(row["action"], json!(action), "{id}");
            assert_eq!(row["state"], json!(state), "{id}");
            assert_eq!(totals(row), *expected, "{id}");
        }
    }

    assert_eq!(rows(&listed)[0]["actor"], "maria@oncall-2");
    assert_eq!(
        rows(&listed)[1]["ticket"],
        json!(recorded.ticket_of_promote)
    );

    for (row, (id, .., expected)) in rows(&shown).iter().zip(recorded.operations) {
        assert_eq!(
            row["items"].as_array().unwrap().len() as u64,
            expected[0],
            "{id}"
        );

        let mut progress = *expected;
        // A message that was handed over to the service is pending until the service requeues it.
        let handed_over = row["items"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|item| item["code"] == "handed-over")
            .count() as u64;
        progress[1] -= handed_over;
        progress[4] += handed_over;
        assert_eq!(
            totals(&read(&["operation", "show", id]).json()["summary"]),
            progress,
            "{id}"
        );
    }
}

fn assert_findings_and_history_are_shown(fixture: &Fixture) {
    let recorded = fixture.recorded;
    let read = |args: &[&str]| fixture.run(args).expect_status(0);

    let findings = column(&read(&["finding", "list"]), "state");
    let closed = findings.iter().filter(|state| *state == "closed").count();
    assert_eq!((findings.len(), closed), recorded.findings);

    let timeline = rows(&read(&["message", "show", recorded.message]))[0]["timeline"].clone();
    let entries = timeline
        .as_array()
        .unwrap()
        .iter()
        .filter(|entry| entry["what"] == "operator");
    let history: Vec<_> = recorded
        .history_of_message
        .iter()
        .map(|&index| recorded.operations[index].0)
        .collect();
    assert_eq!(
        entries.map(|entry| &entry["id"]).collect::<Vec<_>>(),
        history
    );
}

async fn a_repaired_saga_shows_its_repair_and_is_not_repaired_again(fixture: Fixture) {
    let repaired = &fixture.recorded.saga;
    let action_sql = format!(
        "SELECT action = 'complete' FROM whizbang_operator.repairs WHERE saga_id = '{}'",
        repaired.id
    );
    let was_completed: bool = fixture.db.scalar(&action_sql).await;
    let (state, version) = if was_completed {
        ("COMPLETED", "5")
    } else {
        ("FAILED", "6")
    };

    fixture.migrate();
    let saga = rows(&fixture.run(&["saga", "show", repaired.id]).expect_status(0)).remove(0);
    assert_eq!(saga["state"], state);
    assert_eq!(saga["version"], version);

    let timeline = saga["timeline"].as_array().unwrap();
    let repairs = timeline
        .iter()
        .filter(|entry| entry["what"] == "repair")
        .map(|entry| &entry["at"]);
    assert_eq!(repairs.collect::<Vec<_>>(), repaired.times);

    let payments_sql =
        "SELECT md5(string_agg(p::text, ',' ORDER BY key)) FROM orders.payments AS p";
    let before: String = fixture.db.scalar(payments_sql).await;
    if was_completed {
        assert_is_not_completed_again(&fixture);
    } else {
        assert_is_not_compensated_again(&fixture);
    }
    assert_eq!(fixture.db.scalar::<String>(payments_sql).await, before);
}

fn assert_is_not_compensated_again(fixture: &Fixture) {
    let repaired = &fixture.recorded.saga;
    let again = fixture
        .run_change(&["saga", "compensate", repaired.id])
        .expect_status(6);
    assert_eq!(column(&again, "code"), ["repaired"]);

    // Participants recognize a repair by its key, and make it only once.
    assert_eq!(
        column(&again, "after")[0]["repair_key"],
        repaired.repair_key
    );
}

fn assert_is_not_completed_again(fixture: &Fixture) {
    let repaired = &fixture.recorded.saga;

    // A completion needs approval, so it is refused before it is planned, and prints no report.
    fixture
        .run_change(&["saga", "complete", repaired.id])
        .expect_status(6);
    let preview = fixture
        .run(&["saga", "complete", repaired.id, "--dry-run"])
        .expect_status(6);
    assert_eq!(column(&preview, "code"), ["repaired"]);

    let key = RepairKey {
        service: "orders".to_owned(),
        saga: "checkout".to_owned(),
        saga_id: repaired.id.to_owned(),
        invariant: "checkout:past-deadline".to_owned(),
        repair: SagaRepair::Complete,
    };
    assert_eq!(key.id().to_string(), repaired.repair_key);
}

async fn a_saved_plan_is_applied(fixture: Fixture) {
    let plan = &fixture.recorded.plan;
    fixture.migrate();
    let applied = fixture
        .run_change(&["operation", "apply", plan.id])
        .expect_status(plan.status);
    assert_eq!(totals(&applied.json()["summary"]), plan.totals);
    assert_eq!(json!(column(&applied, "code")), json!(plan.codes));

    let requeued_sql = format!(
        "SELECT count(*) FROM whizbang_operator.items JOIN orders.wh_outbox USING (message_id)
          JOIN orders.wh_dead_letters USING (dead_letter_id)
         WHERE operation_id = '{}' AND recovery_status = {}",
        plan.id,
        fixture.db.era().status_once_back()
    );
    assert_eq!(
        fixture.db.scalar::<i64>(&requeued_sql).await,
        plan.in_outbox
    );

    fixture.assert_audit_log_is_intact();
}

/// Counts the items of an operation whose rows match their earlier state in every column.
async fn count_restored(db: &TestDatabase, operation: &str) -> u64 {
    let count: i64 = db
        .scalar(&format!(
            "SELECT count(*) FROM whizbang_operator.items AS i
             WHERE operation_id = '{operation}' AND result = 'done' AND (
                   EXISTS (SELECT FROM orders.wh_outbox AS o WHERE o.message_id = i.message_id
                              AND to_jsonb(o) =
                                to_jsonb(jsonb_populate_record(NULL::orders.wh_outbox, before)))
                OR EXISTS (SELECT FROM orders.wh_dead_letters AS d
                  WHERE d.dead_letter_id = i.dead_letter_id
                              AND to_jsonb(d) =
                                to_jsonb(jsonb_populate_record(NULL::orders.wh_dead_letters,
                                before))))"
        ))
        .await;

    count.try_into().unwrap()
}

/// Counts the dead letters of a replay that its undo has put on hold, and that match their earlier
/// state in every other column.
async fn count_restored_on_hold(db: &TestDatabase, operation: &str) -> u64 {
    let count: i64 = db
        .scalar(&format!(
            "SELECT count(*) FROM whizbang_operator.items AS i
             JOIN orders.wh_dead_letters AS d USING (dead_letter_id),
                  jsonb_populate_record(NULL::orders.wh_dead_letters, i.before) AS was,
                  CAST('{{recovery_status, next_recovery_at, operator_disposition, operator_actor,
                          operator_notes}}' AS text[]) AS of_hold
             WHERE operation_id = '{operation}' AND result = 'done'
               AND was.recovery_status = 0 AND d.recovery_status = 2 AND d.operator_disposition = 2
               AND starts_with(d.operator_notes, coalesce(was.operator_notes, ''))
               AND to_jsonb(d) - of_hold = to_jsonb(was) - of_hold"
        ))
        .await;

    count.try_into().unwrap()
}

async fn operations_are_undone_to_the_last_column(fixture: Fixture) {
    let recorded = fixture.recorded;
    fixture.migrate();
    assert_eq!(fixture.row_counts().await, recorded.rows);

    for &(operation, done, rows) in recorded.reversals {
        let is = |name| {
            let mut operations = recorded.operations.iter();
            operations.any(|&(id, action, ..)| (id, action) == (operation, name))
        };
        let is_replay = is("replay") || is("edit");
        let command = if is("purge") {
            ["dlq", "restore", operation]
        } else {
            ["operation", "undo", operation]
        };
        assert_eq!(
            count_restored(&fixture.db, operation).await,
            0,
            "{operation}"
        );

        let overrides = if is_replay {
            Vec::new()
        } else {
            fixture.required_overrides(&command)
        };
        let report = fixture
            .run_change(&[&command[..], &overrides].concat())
            .expect_status(0);
        assert_eq!(
            totals(&report.json()["summary"]),
            [done, done, 0, 0, 0],
            "{operation}"
        );
        let mut restored = count_restored(&fixture.db, operation).await;
        if is_replay {
            restored += count_restored_on_hold(&fixture.db, operation).await;
        }
        assert_eq!(restored, done, "{operation}");
        assert_eq!(fixture.row_counts().await, rows, "{operation}");
    }

    fixture.assert_audit_log_is_intact();
}

#[suite::test]
async fn a_finished_request_keeps_its_reply_and_its_requester() {
    for recorded in [
        &recorded::THIRD,
        &recorded::FOURTH,
        &recorded::FIFTH,
        &recorded::SIXTH,
        &recorded::SEVENTH,
        &recorded::EIGHTH,
        &recorded::NINTH,
        &recorded::TENTH,
        &recorded::ELEVENTH,
        &recorded::TWELFTH,
    ] {
        let fixture = Fixture::open(recorded).await;
        let requests_sql = "SELECT jsonb_agg(to_jsonb(r) - 'is_abandoned')
                            FROM whizbang_operator.requests AS r";
        let before: Value = fixture.db.scalar(requests_sql).await;
        assert_eq!(before[0]["state"], "finished");

        fixture.migrate();

        assert_eq!(fixture.db.scalar::<Value>(requests_sql).await, before);

        let operation = before[0]["operation_id"].as_str().unwrap();
        let shown = fixture.run(&["audit", "show", operation]).expect_status(0);
        assert_eq!(column(&shown, "database_role"), ["rota"]);
    }
}

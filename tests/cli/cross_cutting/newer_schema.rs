//! Services whose rules are only assumed. Reads say nothing about that, and a change first tries
//! the rules that it relies on.

use serde_json::Value;
use uuid::Uuid;

use crate::support::change::change;
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

const ASSUMPTION: &str = "Whizbang 0.9500.0 is newer";

/// Makes the service's recovery give up, and nothing else.
const BREAK_RECOVERY: &str = "
    CREATE OR REPLACE FUNCTION wh_recover_dead_letter(p_dead_letter_id uuid, p_partition_count integer)
    RETURNS boolean LANGUAGE sql AS 'SELECT false'";

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

async fn record_version(db: &TestDatabase, version: &str) {
    db.execute(&format!(
        "INSERT INTO wh_schema_versions (library_version) VALUES ('{version}')"
    ))
    .await;
}

/// The findings of `doctor` about the release, each followed by its remedies.
fn release_findings(db: &TestDatabase) -> String {
    let report = run(db, "doctor -o json").json();
    let checks = ["era", "trial", "unknown-schema", "dead-lettering"];
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();

    let mut lines = Vec::new();
    for row in report["data"].as_array().unwrap() {
        if checks.iter().any(|check| row["check"] == *check) {
            let cells = ["check", "status", "finding"].map(|name| text(&row[name]));
            lines.push(cells.join(" | "));
            lines.extend(row["remedies"].as_array().unwrap().iter().map(text));
        }
    }
    lines.join("\n")
}

#[suite::test(era(V0_4521))]
async fn doctor_names_the_version_that_was_recorded_last(db: TestDatabase) {
    // What a passed trial lists depends on the schema's functions, and not on the version.
    let findings = || {
        let findings = release_findings(&db);
        let lines = findings.lines().filter(|it| !it.starts_with("trial | ok"));
        Vec::from_iter(lines).join("\n")
    };
    let mut screens = Screens::new();
    record_version(&db, "0.4457.0").await;

    // The next release has the same SQL, so only its instance shows the upgrade.
    let instance = Row::live_instance().column("library_version", "0.4521.0+8c1f2e7");
    db.insert(instance).await;
    db.execute("UPDATE wh_service_instances SET started_at = now()")
        .await;
    screens.add_text("an instance of 0.4521.0", findings());

    for version in ["0.4600.0-alpha.3", "0.2626.0", "?", "0.9500.0", "0.4457.0"] {
        record_version(&db, version).await;
        screens.add_text(version, findings());
    }
}

#[suite::test(quick, era(StandAlone))]
async fn only_a_change_mentions_a_newer_release(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    record_version(&db, "0.9500.0").await;
    db.execute("ALTER TABLE wh_outbox ADD COLUMN tier int NOT NULL DEFAULT 7")
        .await;

    assert_eq!(run(&db, "check").expect_status(0).stderr, "");
    for line in ["overview", "dlq list", "poison list", "stream blocked"] {
        let output = run(&db, line).expect_status(0);
        assert!(!output.stderr.contains("doctor"), "{}", output.stderr);
        assert!(!output.stderr.contains(ASSUMPTION), "{}", output.stderr);
    }

    let id = db.insert(Row::outbox()).await.to_string();
    for args in [
        ["promote", &id, "--generation=1"],
        ["replay", &id, "--allow-out-of-order"],
    ] {
        let output = change(&db, &args).run().expect_status(0);
        assert_eq!(output.stderr.matches(ASSUMPTION).count(), 1);
    }
    assert_eq!(db.scalar::<i32>("SELECT tier FROM wh_outbox").await, 7);

    let quiet = change(&db, &["park", &id, "--quiet"]).run();
    assert!(!quiet.expect_status(0).stderr.contains(ASSUMPTION));
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901))]
async fn the_trial_passes_and_leaves_nothing_behind(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    db.insert(Row::outbox().stream(Uuid::now_v7())).await;
    let before = db.checksum_wh_tables().await;

    let findings = release_findings(&db);

    assert!(!findings.contains("problem"), "{findings}");
    assert!(findings.contains("confirmed dead-lettering"), "{findings}");
    assert_eq!(db.checksum_wh_tables().await, before);
}

#[suite::test(quick, era(StandAlone))]
async fn a_failed_trial_refuses_only_the_changes_that_rely_on_its_rule(db: TestDatabase) {
    let mut screens = Screens::new();
    db.execute(BREAK_RECOVERY).await;
    record_version(&db, "0.9500.0").await;
    screens.add_text("doctor", release_findings(&db));

    let letter = DeadLetter::outbox_since_0_2624();
    let letter = db.insert(letter).await.to_string();
    let before = db.checksum_wh_tables().await;
    screens.add(&change(&db, &["replay", &letter]).run().expect_status(7));
    change(&db, &["dlq", "retry-by-service", &letter])
        .run()
        .expect_status(7);
    assert_eq!(db.checksum_wh_tables().await, before);

    let row = db.insert(Row::outbox()).await.to_string();
    for args in [
        &[
            "dlq",
            "retry-by-service",
            &letter,
            "--allow-unknown-schema",
            "--allow-unknown-order",
        ][..],
        &["dlq", "hold", &letter],
        &["park", &row],
        &["promote", &row, "--generation=1"],
    ] {
        change(&db, args).run().expect_status(0);
    }
}

#[suite::test(era(StandAlone))]
async fn a_stored_plan_is_not_applied_after_its_rule_has_changed(db: TestDatabase) {
    let letter = DeadLetter::outbox_since_0_2624();
    let letter = db.insert(letter).await.to_string();
    let plan = run(
        &db,
        &format!("replay {letter} --plan-only --reason r -o json"),
    );
    let plan = plan.expect_status(0).json()["summary"]["operation_id"].clone();

    db.execute(BREAK_RECOVERY).await;
    record_version(&db, "0.9500.0").await;

    for flags in [&["--dry-run"][..], &[]] {
        let apply = change(&db, &["operation", "apply", plan.as_str().unwrap()]);
        let refused = apply.args(flags).run().expect_status(7);
        refused.assert_stderr_contains("a trial");
        assert!(!refused.stderr.contains("resume"), "{}", refused.stderr);
    }
}

#[suite::test(era(V0_4521))]
async fn a_known_release_gets_a_trial_only_if_it_has_unknown_objects(db: TestDatabase) {
    record_version(&db, "0.4521.0").await;
    let letter = DeadLetter::outbox_since_0_2624();
    let letter = db.insert(letter).await.to_string();
    let retry = change(&db, &["dlq", "retry-by-service", &letter, "--dry-run"]);

    db.execute(BREAK_RECOVERY).await;
    assert!(!retry.run().expect_status(0).stderr.contains("assumes"));

    db.execute("ALTER TABLE wh_outbox ADD COLUMN tier int NOT NULL DEFAULT 7")
        .await;
    retry.run().expect_status(7);
}

#[suite::test(era(StandAlone))]
async fn a_reworded_note_fails_the_trial(db: TestDatabase) {
    db.execute(
        "CREATE FUNCTION reword() RETURNS trigger LANGUAGE plpgsql AS
             'BEGIN NEW.operator_notes := replace(NEW.operator_notes, ''again'', ''anew'');
                    RETURN NEW; END';
         CREATE TRIGGER reword BEFORE UPDATE ON wh_dead_letters FOR EACH ROW
           EXECUTE FUNCTION reword()",
    )
    .await;

    Screens::new().add_text("doctor", release_findings(&db));
}

#[suite::test(era(V0_8901))]
async fn the_newest_release_is_known_and_confirms_every_rule(db: TestDatabase) {
    record_version(&db, "0.8901.0").await;
    Screens::new().add_text("doctor", release_findings(&db));
}

#[suite::test(era(V0_8901))]
async fn a_replay_is_refused_if_the_workers_sort_by_id_again(db: TestDatabase) {
    record_version(&db, "0.9500.0").await;
    db.execute(
        "DROP FUNCTION fetch_outbox_batch_in_stream_order;
         CREATE FUNCTION fetch_outbox_batch_in_stream_order(streams uuid[], instance uuid)
         RETURNS TABLE (message_id uuid) LANGUAGE sql
         AS 'SELECT message_id FROM wh_outbox
             WHERE stream_id = ANY (streams) AND instance_id = instance ORDER BY 1'",
    )
    .await;
    let letter = DeadLetter::outbox_since_0_2624();
    let letter = db.insert(letter).await.to_string();

    let refused = change(&db, &["replay", &letter]).run().expect_status(7);

    refused.assert_stderr_contains("sorted a stream by its ids");
}

/// Inserts a stream of two outbox messages, and returns the id of the first.
async fn insert_stream(db: &TestDatabase, head: Row) -> String {
    let stream = Uuid::now_v7();
    let head = db.insert(head.stream(stream).at("-2m")).await;
    db.insert(Row::outbox().stream(stream).at("-1m")).await;
    head.to_string()
}

#[suite::test(era(StandAlone))]
async fn a_trial_row_that_is_refused_disproves_nothing(db: TestDatabase) {
    db.execute("ALTER TABLE wh_perspective_events ADD COLUMN lane int NOT NULL")
        .await;
    let row = db.insert(Row::outbox()).await.to_string();

    let promote = change(&db, &["promote", &row, "--generation=1"]);
    promote.run().expect_status(0);
}

#[suite::test(era(V0_8901))]
async fn on_a_newer_release_only_a_confirmed_hold_is_promised(db: TestDatabase) {
    record_version(&db, "0.9500.0").await;
    let head = insert_stream(&db, Row::outbox().attempts(1).failed("boom")).await;
    let park = change(&db, &["park", &head, "--until=+1h", "--dry-run"]);
    park.run().assert_stderr_contains("it blocks its stream");

    db.execute("ALTER FUNCTION fetch_outbox_batch_in_stream_order RENAME TO fetch_outbox_anew")
        .await;

    park.run().assert_stderr_contains("can't confirm");
    let retry = change(&db, &["retry", &head, "--at=+1h", "--dry-run"]);
    retry.run().assert_stderr_contains("can't confirm");
}

/// A prerelease can have a release's rule before it has that release's marker.
#[suite::test(era(V0_8901))]
async fn a_park_works_but_promises_nothing_that_the_trial_has_disproved(db: TestDatabase) {
    let mut screens = Screens::new();
    db.execute("ALTER TABLE wh_dead_letters DROP COLUMN held_by_operator CASCADE")
        .await;
    record_version(&db, "0.8000.0-alpha.1").await;
    let head = insert_stream(&db, Row::outbox()).await;

    let preview = change(&db, &["park", &head, "--dry-run"]).run();
    screens.add(&preview.expect_status(0));
    screens.add(&change(&db, &["park", &head]).run().expect_status(0));
    change(&db, &["stream", "set-aside", &head])
        .run()
        .expect_status(7);
}

#[suite::test(era(V0_8901))]
async fn a_reader_is_promised_nothing_that_it_cannot_try(db: TestDatabase) {
    let (role, url) = db.create_role().await;
    let grants = run(&db, &format!("migrate grants --read-only --role {role}"));
    db.psql(&grants.expect_status(0).stdout).expect_status(0);

    let doctor = Whizbang::without_database().args(["doctor", "--database-url", &url]);
    let output = doctor.run();

    output.assert_stdout_contains("weren't tried");
    assert!(!output.stdout.contains("confirmed"), "{}", output.stdout);

    let head = insert_stream(&db, Row::outbox().attempts(1).failed("boom")).await;
    let park = [
        "park",
        &head,
        "--until=+1h",
        "--dry-run",
        "--database-url",
        &url,
    ];
    let park = Whizbang::without_database().args(park);
    park.run().assert_stderr_contains("it blocks its stream");

    record_version(&db, "0.9500.0").await;
    park.run().assert_stderr_contains("can't confirm");
}

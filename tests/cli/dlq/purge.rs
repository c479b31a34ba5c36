//! `dlq purge` deletes finished dead letters, and `dlq restore` brings them back unchanged.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::row::{Row, time};
use crate::support::services::add_billing_service;

fn dlq(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db)
        .args(["dlq"])
        .args(args)
        .args(["--reason", "old", "-o", "json"])
        .run()
}

fn purge(db: &TestDatabase, args: &[&str]) -> Output {
    dlq(
        db,
        &[&["purge", "--older-than", "30d", "--yes"], args].concat(),
    )
}

fn operation_id(output: &Output) -> String {
    output.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

fn totals(output: &Output) -> [u64; 3] {
    let summary = &output.json()["summary"];
    ["done", "skipped", "failed"].map(|name| summary[name].as_u64().unwrap())
}

fn finished_dead_letter(letter: Row, status: i32, at: &str) -> Row {
    let letter = letter.at("-60d").status(status);
    if status == 3 {
        letter.column("recovered_at", time(at))
    } else {
        letter
    }
}

async fn fetch_dead_letters(db: &TestDatabase) -> Value {
    db.scalar(
        "SELECT coalesce(jsonb_agg(to_jsonb(d) ORDER BY d.dead_letter_id), '[]') \
         FROM wh_dead_letters AS d",
    )
    .await
}

async fn count_dead_letters(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM wh_dead_letters").await
}

#[suite::test(quick, any_era)]
async fn a_purge_takes_only_old_finished_dead_letters(db: TestDatabase) {
    let mut gone = Vec::new();
    for table in WorkTable::ALL {
        gone.push(
            db.insert(finished_dead_letter(table.dead_letter(), 4, ""))
                .await,
        );
        gone.push(
            db.insert(finished_dead_letter(table.dead_letter(), 3, "-40d"))
                .await,
        );
        db.insert(finished_dead_letter(table.dead_letter(), 3, "-1d"))
            .await;

        for status in [0, 1, 2] {
            db.insert(table.dead_letter().at("-60d").status(status))
                .await;
        }

        db.insert(table.dead_letter().at("-1d").given_up()).await;
    }

    let before = fetch_dead_letters(&db).await;
    assert_eq!(
        purge(&db, &[]).expect_status(0).json()["summary"]["matched"],
        gone.len()
    );

    let left: Vec<Value> = before
        .as_array()
        .unwrap()
        .iter()
        .filter(|letter| {
            !gone
                .iter()
                .any(|id| letter["dead_letter_id"] == id.to_string())
        })
        .cloned()
        .collect();
    assert_eq!(fetch_dead_letters(&db).await, json!(left));

    let kept: i64 = db
        .scalar("SELECT (parameters ->> 'keep_seconds')::bigint FROM whizbang_operator.operations")
        .await;
    assert_eq!(kept, 30 * 86_400);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(any_era)]
async fn a_purge_needs_a_bound_on_age(db: TestDatabase) {
    db.insert(finished_dead_letter(DeadLetter::outbox(), 4, ""))
        .await;
    for args in [
        &["purge", "--yes"][..],
        &["purge", "--status", "given-up", "--yes"],
    ] {
        assert!(
            dlq(&db, args)
                .expect_status(2)
                .stderr
                .contains("--older-than")
        );
    }

    dlq(&db, &["purge", "--older-than", "30d", "--dry-run"]).expect_status(0);
    assert_eq!(count_dead_letters(&db).await, 1);
}

#[suite::test(quick, any_era)]
async fn what_was_purged_comes_back_as_it_was(db: TestDatabase) {
    for table in WorkTable::ALL {
        let odd = finished_dead_letter(table.dead_letter(), 4, "")
            .error("a 'quoted' \\ text\nwith ünïcode")
            .column("next_recovery_at", "infinity")
            .column("retried_on_generations", json!(["a,b", "{c}", ""]))
            .column("dead_lettered_at", "2021-03-04T05:06:07.123456Z");
        db.insert(odd).await;
        db.insert(finished_dead_letter(table.dead_letter(), 3, "-40d"))
            .await;
    }

    let exact =
        r#"{"event_data": {"n": 12345678901234567890.1200, "e": [null, 1e-7]}, "metadata": null}"#;
    db.execute(&format!(
        "UPDATE wh_dead_letters SET envelope = '{exact}' WHERE source_table = 'wh_inbox'"
    ))
    .await;

    let before = db.checksum_wh_tables().await;
    let purged = purge(&db, &["--chunk", "4", "--keep", "90d"]).expect_status(0);
    assert_eq!(
        (totals(&purged), count_dead_letters(&db).await),
        ([6, 0, 0], 0)
    );

    let restore_command = format!("whizbang dlq restore {}", operation_id(&purged));
    purged.assert_stderr_contains(&restore_command);

    let restore = ["restore", &operation_id(&purged), "--chunk", "4"];
    dlq(&db, &[&restore[..], &["--dry-run"]].concat()).expect_status(0);
    assert_eq!(count_dead_letters(&db).await, 0);

    let plan = dlq(&db, &[&restore[..], &["--plan-only"]].concat()).expect_status(0);
    let apply = [
        "operation",
        "apply",
        &operation_id(&plan),
        "--yes",
        "--reason",
        "r",
        "-o",
        "json",
    ];
    assert_eq!(
        totals(&Whizbang::new(&db).args(apply).run().expect_status(0)),
        [6, 0, 0]
    );
    assert_eq!(before, db.checksum_wh_tables().await);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(any_era)]
async fn single_dead_letters_are_restored_by_id(db: TestDatabase) {
    let mut ids = Vec::new();
    for _ in 0..3 {
        ids.push(
            db.insert(finished_dead_letter(DeadLetter::outbox(), 4, ""))
                .await
                .to_string(),
        );
    }

    let purged = operation_id(&purge(&db, &[]).expect_status(0));
    let unknown = Uuid::now_v7().to_string();
    let restored = dlq(
        &db,
        &["restore", &purged, &ids[1], &ids[1], &unknown, "--yes"],
    )
    .expect_status(3);
    assert_eq!(
        (totals(&restored), count_dead_letters(&db).await),
        ([1, 0, 1], 1)
    );

    // Only a purge can be restored.
    let restored = operation_id(&restored);
    dlq(&db, &["restore", &restored, &ids[1], "--yes"]).expect_status(6);
}

#[suite::test(any_era)]
async fn restore_does_not_overwrite_existing_rows(db: TestDatabase) {
    let id = db
        .insert(finished_dead_letter(DeadLetter::outbox(), 4, ""))
        .await;
    let purged = operation_id(&purge(&db, &[]).expect_status(0));
    db.insert(DeadLetter::inbox().id(id)).await;

    let before = fetch_dead_letters(&db).await;
    assert_eq!(
        totals(&dlq(&db, &["restore", &purged, "--yes"]).expect_status(6)),
        [0, 1, 0]
    );
    assert_eq!(before, fetch_dead_letters(&db).await);
}

#[suite::test(any_era)]
async fn a_dead_letter_that_is_no_longer_finished_is_not_purged(db: TestDatabase) {
    let id = db
        .insert(finished_dead_letter(DeadLetter::outbox(), 4, ""))
        .await;
    let plan = dlq(&db, &["purge", "--older-than", "30d", "--plan-only"]).expect_status(0);
    db.execute(&format!(
        "UPDATE wh_dead_letters SET recovery_status = 0 WHERE dead_letter_id = '{id}'"
    ))
    .await;

    let apply = [
        "operation",
        "apply",
        &operation_id(&plan),
        "--yes",
        "--reason",
        "r",
        "-o",
        "json",
    ];
    let output = Whizbang::new(&db).args(apply).run().expect_status(6);
    output.assert_stdout_contains("\"unfinished\"");
    assert_eq!(count_dead_letters(&db).await, 1);
}

#[suite::test(any_era)]
async fn evidence_that_a_message_ran_is_kept_while_needed(db: TestDatabase) {
    let message = Uuid::now_v7();
    let open = db
        .insert(
            DeadLetter::outbox()
                .source(message)
                .at("-90d")
                .needs_decision(),
        )
        .await;
    db.insert(finished_dead_letter(
        DeadLetter::outbox().source(message),
        3,
        "-40d",
    ))
    .await;

    let output = purge(&db, &[]).expect_status(6);
    output.assert_stdout_contains("still-needed");

    db.execute(&format!(
        "UPDATE wh_dead_letters SET recovery_status = 4 WHERE dead_letter_id = '{open}'"
    ))
    .await;

    // The given-up dead letter could still be replayed. Once it is gone, nothing depends on this
    // one.
    assert_eq!(totals(&purge(&db, &[])), [1, 1, 0]);
    assert_eq!(totals(&purge(&db, &[])), [1, 0, 0]);
}

#[suite::test(any_era)]
async fn purging_a_possibly_foreign_dead_letter_needs_a_flag(db: TestDatabase) {
    add_billing_service(&db).await;
    db.insert(finished_dead_letter(DeadLetter::outbox(), 4, ""))
        .await;
    db.execute("INSERT INTO billing_svc.wh_dead_letters TABLE wh_dead_letters")
        .await;
    let our_schema = ["--schema", "orders_svc"];

    assert!(
        purge(&db, &our_schema)
            .expect_status(6)
            .stdout
            .contains("owner-unknown")
    );

    purge(&db, &[&our_schema[..], &["--assume-own"]].concat()).expect_status(0);
    assert_eq!(count_dead_letters(&db).await, 0);
}

#[suite::test(quick, any_era)]
async fn a_dead_letter_that_could_not_be_restored_is_not_purged(db: TestDatabase) {
    db.insert(finished_dead_letter(DeadLetter::outbox(), 4, ""))
        .await;
    db.execute("UPDATE wh_dead_letters SET envelope = 'null'")
        .await;

    let output = purge(&db, &[]).expect_status(6);

    output.assert_stdout_contains("odd-body");
    assert_eq!(count_dead_letters(&db).await, 1);
}

#[suite::test(era(V0_4521))]
async fn a_purge_says_how_long_the_bodies_stay(db: TestDatabase) {
    for _ in 0..2 {
        db.insert(DeadLetter::outbox().given_up().at("-60d")).await;
    }
    let says = |args: &str, expected: &str| {
        let line = format!("dlq purge --older-than 30d --reason old {args}");
        let output = Whizbang::new(&db).args(line.split(' ')).run();
        let words = Vec::from_iter(output.stdout.split_whitespace());
        assert!(words.join(" ").contains(expected), "{output:?}");
    };

    says("--help", "--keep DURATION How long `audit prune` must");
    says(
        "--dry-run",
        "audit log for 30d, and then until `audit prune` deletes them",
    );
    says(
        "--keep 0s --yes",
        "audit log until `audit prune` deletes them",
    );
}

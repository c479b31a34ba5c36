//! `audit prune` removes only expired row images, and verification can tell that from tampering.

use serde_json::Value;

use crate::migrate::psql;
use crate::support::change::run_change;
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[track_caller]
fn plan(db: &TestDatabase, args: &[&str]) -> Output {
    let fixed = ["--plan-only", "--reason", "r", "-o", "json"];
    Whizbang::new(db)
        .args(args)
        .args(fixed)
        .run()
        .expect_status(0)
}

#[track_caller]
fn operation(output: &Output) -> String {
    output.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

fn prune(db: &TestDatabase, args: &[&str]) -> Output {
    run_change(
        db,
        &[&["audit", "prune", "--older-than", "180d"], args].concat(),
    )
}

#[track_caller]
fn verify(db: &TestDatabase, status: i32) -> Value {
    Whizbang::new(db)
        .args(["audit", "verify", "-o", "json"])
        .run()
        .expect_status(status)
        .json()
}

/// Backdates all operations by 200 days, keeping the chain valid.
pub(super) async fn backdate_operations(db: &TestDatabase) {
    db.execute(
        "SET session_replication_role = replica;
         SET timezone = 'UTC';
         UPDATE whizbang_operator.operations SET settled_at = settled_at - interval '200 days'
         WHERE settled_at > now() - interval '100 days';
         DO $$
         DECLARE
             v_record whizbang_operator.audit;
             v_hash bytea := sha256('whizbang operator audit');
             v_body text;
         BEGIN
             FOR v_record IN SELECT * FROM whizbang_operator.audit ORDER BY sequence LOOP
                 SELECT CASE WHEN v_record.body::jsonb ->> 'settled_at' IS NULL THEN v_record.body
                     ELSE (v_record.body::jsonb || jsonb_build_object('settled_at',
                       o.settled_at))::text END
                 INTO v_body FROM whizbang_operator.operations AS o
                   WHERE o.operation_id = v_record.operation_id;
                 UPDATE whizbang_operator.audit SET body = v_body, previous_hash = v_hash,
                     hash = sha256(v_hash || convert_to(sequence::text || E'\\n' || v_body, 'UTF8'))
                 WHERE sequence = v_record.sequence RETURNING hash INTO v_hash;
             END LOOP;
             UPDATE whizbang_operator.audit_head SET hash = v_hash;
         END $$;",
    )
    .await;
}

async fn count_images(db: &TestDatabase) -> i64 {
    db.scalar(
        "SELECT count(*) FROM whizbang_operator.items \
         WHERE before IS NOT NULL OR jsonb_typeof(after) <> 'null'",
    )
    .await
}

/// Parks a message and deletes its row. Returns the operation id.
async fn park_and_delete(db: &TestDatabase) -> String {
    let id = db.insert(Row::outbox()).await;
    let parked = operation(&run_change(db, &["park", &id.to_string()]).expect_status(0));
    db.execute(&format!("DELETE FROM wh_outbox WHERE message_id = '{id}'"))
        .await;
    parked
}

#[suite::test(quick, any_era)]
async fn a_prune_removes_only_old_row_images(db: TestDatabase) {
    let parked = park_and_delete(&db).await;
    backdate_operations(&db).await;
    let young = park_and_delete(&db).await;
    verify(&db, 0);

    let other_columns_sql =
        "SELECT jsonb_agg(to_jsonb(i) - '{before,after}'::text[] ORDER BY i.operation_id)
                FROM whizbang_operator.items AS i JOIN whizbang_operator.operations AS o
                  USING (operation_id) WHERE o.action = 'park'";
    let before: Value = db.scalar(other_columns_sql).await;
    let pruned = prune(&db, &["--expect", "1"]).expect_status(0);
    assert_eq!(pruned.json()["data"][0]["id"], parked);
    assert_eq!(pruned.json()["summary"]["done"], 1);
    assert_eq!(db.scalar::<Value>(other_columns_sql).await, before);

    let left: Vec<String> = db
        .scalar(
            "SELECT array_agg(operation_id::text) FROM whizbang_operator.items \
             WHERE before IS NOT NULL",
        )
        .await;
    assert_eq!(left, [young]);

    verify(&db, 0);

    // A prune that matches nothing adds no audit record.
    let records: i64 = db
        .scalar("SELECT count(*) FROM whizbang_operator.audit")
        .await;
    assert_eq!(
        prune(&db, &[]).expect_status(0).json()["summary"]["matched"],
        0
    );
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.audit")
            .await,
        records
    );

    let found = Whizbang::new(&db)
        .args(["audit", "list", "--target", &parked, "-o", "ids"])
        .run();
    assert_eq!(
        found.expect_status(0).stdout.lines().count(),
        2,
        "the operation, and what pruned it"
    );

    // An old prune operation is never pruned itself, because verification relies on its record.
    backdate_operations(&db).await;
    prune(&db, &["--expect", "1"]).expect_status(0);
    verify(&db, 0);
}

#[suite::test(any_era)]
async fn images_of_waiting_or_dead_messages_are_kept(db: TestDatabase) {
    let mut screens = Screens::new();
    for table in WorkTable::ALL {
        let row = db.insert(table.row()).await.to_string();
        run_change(&db, &["park", "--accept-deletion", &row]).expect_status(0);
        let row = db.insert(table.row().attempts(12)).await.to_string();
        run_change(&db, &["promote", "--generation", "1", &row]).expect_status(0);
    }

    let finished = db
        .insert(DeadLetter::outbox().at("-400d").given_up())
        .await
        .to_string();

    let purge = [
        "dlq",
        "purge",
        "--older-than",
        "90d",
        "--keep",
        "300d",
        "--assume-own",
    ];
    let purge = operation(&run_change(&db, &purge).expect_status(0));
    backdate_operations(&db).await;

    let pruned = prune(&db, &[]).expect_status(0);
    assert_eq!(pruned.json()["summary"]["matched"], 0);
    screens.add_stderr(&pruned);

    run_change(&db, &["dlq", "restore", &purge]).expect_status(0);
    Whizbang::new(&db)
        .args(["dlq", "show", &finished])
        .run()
        .expect_status(0);

    // An operation can be pruned in parts, as each of its messages disappears.
    let ids = [
        db.insert(Row::outbox()).await.to_string(),
        db.insert(Row::outbox()).await.to_string(),
    ];
    run_change(&db, &["park", &ids[0], &ids[1]]).expect_status(0);
    backdate_operations(&db).await;
    db.execute(&format!(
        "DELETE FROM wh_outbox WHERE message_id = '{}'",
        ids[0]
    ))
    .await;

    let before = count_images(&db).await;
    prune(&db, &["--expect", "1"]).expect_status(0);

    // The prune removed one image, and added one for its own item.
    assert_eq!(count_images(&db).await, before - 1 + 1);

    verify(&db, 0);
    db.execute("DELETE FROM wh_outbox").await;
    prune(&db, &[]).expect_status(0);
    verify(&db, 0);
}

#[suite::test(era(V0_1024))]
async fn images_that_an_open_undo_needs_are_kept(db: TestDatabase) {
    let mut screens = Screens::new();
    let parked = park_and_delete(&db).await;
    backdate_operations(&db).await;

    let undo = operation(&plan(&db, &["operation", "undo", &parked]));
    let pruned = prune(&db, &[]).expect_status(0);
    screens.add_stderr(&pruned);
    assert_eq!(pruned.json()["summary"]["matched"], 0);

    run_change(&db, &["operation", "cancel", &undo]).expect_status(0);
    prune(&db, &["--expect", "1"]).expect_status(0);
    verify(&db, 0);
}

#[suite::test(any_era)]
async fn a_dry_run_reports_and_changes_nothing(db: TestDatabase) {
    let mut screens = Screens::new();
    let parked = park_and_delete(&db).await;
    backdate_operations(&db).await;

    let before = count_images(&db).await;
    let dry_run = prune(&db, &["--dry-run"]).expect_status(0);
    assert_eq!(dry_run.json()["data"][0]["id"], parked);
    assert_eq!(dry_run.json()["summary"]["pending"], 1);
    screens.add_field(&dry_run, "/data/0/message");

    prune(&db, &["--expect", "2"]).expect_status(6);
    let unconfirmed = Whizbang::new(&db)
        .args(["audit", "prune", "--older-than", "180d", "--reason", "r"])
        .run();
    unconfirmed.expect_status(5);

    for (words, status) in [
        (&["--older-than", "3h"][..], 2),
        (&[], 2),
        (&["--older-than", "1y"], 0),
    ] {
        run_change(&db, &[&["audit", "prune"], words].concat()).expect_status(status);
    }

    assert_eq!(count_images(&db).await, before);
}

#[suite::test(era(V0_1024))]
async fn the_configuration_says_how_long_images_stay(db: TestDatabase) {
    park_and_delete(&db).await;
    backdate_operations(&db).await;

    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("config.toml");
    for (items, matched) in [("1y", 0), ("180d", 1)] {
        std::fs::write(&file, format!("[retention]\nitems = \"{items}\"\n")).unwrap();
        let args = ["audit", "prune", "--reason", "r", "--yes", "-o", "json"];
        let pruned = Whizbang::new(&db)
            .env("WHIZBANG_CONFIG", file.to_str().unwrap())
            .args(args)
            .run();
        assert_eq!(
            pruned.expect_status(0).json()["summary"]["matched"],
            matched,
            "{items}"
        );
    }

    let args = ["audit", "prune", "--reason", "r", "--yes"];
    Whizbang::new(&db)
        .config("[retention]\nitems = 5")
        .args(args)
        .run()
        .expect_status(78);
}

#[suite::test(any_era)]
async fn commands_report_that_an_operation_was_pruned(db: TestDatabase) {
    let mut screens = Screens::new();
    let parked = park_and_delete(&db).await;
    db.insert(DeadLetter::outbox().at("-400d").given_up()).await;

    let purge = [
        "dlq",
        "purge",
        "--older-than",
        "90d",
        "--keep",
        "1d",
        "--assume-own",
    ];
    let purge = operation(&run_change(&db, &purge).expect_status(0));
    backdate_operations(&db).await;

    let prune_id = operation(&prune(&db, &[]).expect_status(0));
    let read = |args: &[&str]| Whizbang::new(&db).args(args).args(["-o", "json"]).run();

    let refused = run_change(&db, &["operation", "undo", &parked]).expect_status(6);
    assert_eq!(refused.json()["data"][0]["code"], "pruned");
    refused.assert_stdout_contains(&prune_id);

    let refused = run_change(&db, &["dlq", "restore", &purge]).expect_status(6);
    assert_eq!(refused.json()["data"][0]["code"], "pruned");
    refused.assert_stdout_contains(&prune_id);

    let shown = read(&["audit", "show", &parked]).expect_status(0);
    let parked_row = shown.json()["data"]
        .as_array()
        .unwrap()
        .iter()
        .find(|row| row["operation_id"] == parked)
        .cloned();
    assert_eq!(parked_row.unwrap()["pruned_by"], prune_id);
    shown.assert_stderr_contains(&prune_id);
    assert!(
        read(&["operation", "show", &parked])
            .expect_status(0)
            .stderr
            .contains(&prune_id)
    );
    assert!(
        read(&["operation", "show", "--outcomes", &parked])
            .expect_status(0)
            .stderr
            .contains(&prune_id)
    );

    let refused = run_change(&db, &["operation", "undo", &prune_id]).expect_status(6);
    screens.add_stderr(&refused);
}

#[suite::test(any_era)]
async fn many_chunks_are_pruned_and_verified(db: TestDatabase) {
    let template = db
        .insert(DeadLetter::outbox().message_type("Bulk.Placed"))
        .await;
    db.execute(&format!(
        "INSERT INTO wh_dead_letters
         SELECT (jsonb_populate_record(d, jsonb_build_object('dead_letter_id', gen_random_uuid(),
           'source_id', gen_random_uuid()))).*
         FROM wh_dead_letters AS d, generate_series(2, 40) WHERE d.dead_letter_id = '{template}'"
    ))
    .await;

    run_change(&db, &["dlq", "hold", "--type", "Bulk.*", "--chunk", "7"]).expect_status(0);
    let planned = operation(&plan(&db, &["dlq", "give-up", "--status", "on-hold"]));
    run_change(&db, &["operation", "cancel", &planned]).expect_status(0);
    db.execute("DELETE FROM wh_dead_letters").await;
    backdate_operations(&db).await;
    prune(&db, &["--expect", "1"]).expect_status(0);

    let left: i64 = db
        .scalar("SELECT count(*) FROM whizbang_operator.items WHERE before IS NOT NULL")
        .await;
    assert_eq!(left, 0);

    verify(&db, 0);
    let replica = "SET session_replication_role = replica;";
    db.execute(&format!(
        "{replica} UPDATE whizbang_operator.items SET message = 'x' WHERE chunk IS NOT NULL AND \
         ordinal = (SELECT max(ordinal) FROM whizbang_operator.items)"
    ))
    .await;
    assert_eq!(verify(&db, 1)["data"][0]["code"], "items");
}

#[suite::test]
async fn a_prune_hides_no_change() {
    let replica = "SET session_replication_role = replica;";

    // An operation that was tampered with before the prune is reported and not pruned.
    let db = TestDatabase::new(Era::V0_1024).await;
    let parked = park_and_delete(&db).await;
    backdate_operations(&db).await;

    db.execute(&format!(
        "{replica} UPDATE whizbang_operator.items SET message = 'x' WHERE operation_id = '{parked}'"
    ))
    .await;

    let refused = prune(&db, &[]).expect_status(6);
    assert_eq!(refused.json()["data"][0]["code"], "changed");
    assert_eq!(verify(&db, 1)["data"][0]["operation_id"], parked);

    // Tampering after the prune is detected too.
    for tampering in [
        "UPDATE whizbang_operator.items SET message = 'x' \
         WHERE before IS NULL AND message_id IS NOT NULL",
        "DELETE FROM whizbang_operator.items WHERE before IS NULL AND message_id IS NOT NULL",
        "UPDATE whizbang_operator.items SET before = '{}' \
         WHERE before IS NULL AND message_id IS NOT NULL",
        // Without its proof, a prune looks like tampering.
        "DELETE FROM whizbang_operator.pruned",
    ] {
        let db = TestDatabase::new(Era::V0_1024).await;
        let parked = park_and_delete(&db).await;
        backdate_operations(&db).await;
        prune(&db, &[]).expect_status(0);
        verify(&db, 0);
        db.execute(&format!("{replica} {tampering}")).await;

        let broken = verify(&db, 1);
        assert_eq!(broken["data"][0]["operation_id"], parked, "{tampering}");
        assert_eq!(broken["data"][0]["code"], "items", "{tampering}");
    }

    // A row in `pruned` that no prune in the hash chain backs is detected.
    let db = TestDatabase::new(Era::V0_1024).await;
    let parked = park_and_delete(&db).await;
    let other = park_and_delete(&db).await;
    db.execute(&format!(
        "{replica} UPDATE whizbang_operator.items SET before = NULL, after = NULL
         WHERE operation_id = '{parked}';
         INSERT INTO whizbang_operator.pruned (operation_id, chunk, pruned_by, images, kept)
         VALUES ('{parked}', NULL, '{other}', 1, 0)"
    ))
    .await;

    assert_eq!(verify(&db, 1)["data"][0]["operation_id"], parked);
}

#[suite::test(era(V0_1024))]
async fn after_a_prune_only_the_broken_record_is_named(db: TestDatabase) {
    park_and_delete(&db).await;
    backdate_operations(&db).await;

    let prune_id = operation(&prune(&db, &[]).expect_status(0));
    for tampering in ["body = body || ' '", "body = 'no JSON'"] {
        let db_change = format!(
            "SET session_replication_role = replica; \
             UPDATE whizbang_operator.audit SET {tampering} WHERE operation_id = '{prune_id}'"
        );
        db.execute(&db_change).await;

        let broken = verify(&db, 1);
        assert_eq!(broken["data"][0]["operation_id"], prune_id, "{tampering}");
        assert_eq!(broken["data"][0]["code"], "hash", "{tampering}");
    }
}

#[suite::test(era(V0_1024))]
async fn only_a_prune_may_remove_images(db: TestDatabase) {
    let parked = park_and_delete(&db).await;
    let refused = |sql: &str, error: &str| {
        let output = psql(&db, sql);
        assert_ne!(output.status, 0, "{sql}");
        assert!(output.stderr.contains(error), "{sql}: {}", output.stderr);
    };

    let prune = |age: &str| {
        format!(
            "BEGIN; INSERT INTO whizbang_operator.operations (operation_id, action, service, actor,
               os_user, host, reason, tool_version, era)
             VALUES ('00000000-0000-4000-8000-000000000001', 'prune', 'orders_svc', 'a', 'a', 'h',
               'r', '0', 'C');
             SELECT whizbang_operator.prune_items('00000000-0000-4000-8000-000000000001', {age},
               '{{{parked}}}', '{{NULL}}', '{{}}', '{{}}')"
        )
    };
    refused(&prune("interval '180 days'"), "open or too young");
    refused(&prune("interval '1 hour'"), "for a day at least");
    refused(&prune("NULL"), "for a day at least");

    let not_a_prune_sql = format!(
        "SELECT whizbang_operator.prune_items('{parked}', interval '1 day', '{{{parked}}}', \
         '{{NULL}}', '{{}}', '{{}}')"
    );
    refused(&not_a_prune_sql, "no prune of role");
    refused(
        "UPDATE whizbang_operator.items SET before = NULL, after = NULL",
        "is settled",
    );
    refused("DELETE FROM whizbang_operator.items", "append-only");
    refused("DELETE FROM whizbang_operator.pruned", "append-only");
    verify(&db, 0);
}

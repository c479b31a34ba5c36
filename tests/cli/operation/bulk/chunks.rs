//! A bulk change is applied and recorded chunk by chunk.

use serde_json::Value;
use uuid::Uuid;

use super::{
    OVERRIDES, assert_audit_has_items, change_command, count_requeued, insert_dead_letters,
    replay_command, summary, totals,
};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(quick, each_era(V0_1024, V0_2603, StandAlone))]
async fn a_selection_is_replayed_chunk_by_chunk(db: TestDatabase) {
    insert_dead_letters(&db, 130).await;
    db.insert(DeadLetter::outbox().message_type("Other.Placed"))
        .await;

    let plan = replay_command(&db, &["--dry-run"]).run().expect_status(0);
    assert_eq!(
        (
            plan.json()["kind"].as_str(),
            summary(&plan)["matched"].as_u64()
        ),
        (Some("plan"), Some(130))
    );
    assert_eq!(summary(&plan)["ready"], 130);
    assert_eq!(
        count_requeued(&db).await,
        (0, 0),
        "a dry run changes nothing"
    );
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );

    let done = replay_command(&db, &["--yes", "--expect", "130", "--chunk", "50"])
        .run()
        .expect_status(0);
    assert_eq!(totals(&done), [130, 130, 0, 0, 0]);
    assert_eq!(count_requeued(&db).await, (130, 130));

    assert_audit_has_items(&db, 130).await;
    let operation: (String, i32) = (
        db.scalar("SELECT state FROM whizbang_operator.operations")
            .await,
        db.scalar("SELECT chunks FROM whizbang_operator.operations")
            .await,
    );
    assert_eq!(operation, ("settled".to_owned(), 3));

    // The hash chain has one link for the plan, and one for each chunk.
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.audit")
            .await,
        4
    );

    // Within each stream, the messages keep their order.
    let order_column = if db.era() >= Era::StandAlone {
        "emission_position"
    } else {
        "created_at"
    };
    let unordered: i64 = db
        .scalar(&format!(
            "SELECT count(*) FROM wh_outbox AS a JOIN wh_outbox AS b ON a.stream_id = b.stream_id
             WHERE a.message_id < b.message_id AND a.{order_column} > b.{order_column}"
        ))
        .await;
    assert_eq!(unordered, 0);
}

#[suite::test(full, any_era)]
async fn chunks_are_larger_when_each_scans_the_whole_outbox(db: TestDatabase) {
    insert_dead_letters(&db, 510).await;
    let chunks = async |operation: &Output| -> i32 {
        let id = summary(operation)["operation_id"]
            .as_str()
            .unwrap()
            .to_owned();

        db.scalar(&format!(
            "SELECT chunks FROM whizbang_operator.operations WHERE operation_id = '{id}'"
        ))
        .await
    };

    let later = [
        "dlq",
        "retry-by-service",
        "--at",
        "+1h",
        "--assume-own",
        "--allow-out-of-order",
        "--allow-lossy",
        "--all",
        "--yes",
        "--expect",
        "510",
    ];
    assert_eq!(
        chunks(&change_command(&db, &later).run().expect_status(0)).await,
        2
    );

    let indexed: bool = db
        .scalar("SELECT to_regclass('idx_outbox_stream_run') IS NOT NULL")
        .await;
    let done = replay_command(&db, &["--yes", "--expect", "510"])
        .run()
        .expect_status(0);
    assert_eq!(chunks(&done).await, if indexed { 2 } else { 1 });

    // A paced run keeps its chunks small, so that it can check the backlog often.
    insert_dead_letters(&db, 510).await;
    let flags = [
        "--yes",
        "--expect",
        "510",
        "--status",
        "undecided",
        "--max-waiting",
        "100000",
        "--no-waves",
    ];
    let paused = replay_command(&db, &flags).run().expect_status(0);
    assert_eq!(chunks(&paused).await, 2);
}

#[suite::test(any_era)]
async fn an_item_that_cannot_be_replayed_stops_no_other(db: TestDatabase) {
    insert_dead_letters(&db, 20).await;

    // One message is already in the outbox, and another has no body.
    let back: Uuid = db
        .scalar("SELECT source_id FROM wh_dead_letters ORDER BY source_id LIMIT 1")
        .await;
    db.insert(Row::outbox().id(back)).await;
    db.execute(
        "UPDATE wh_dead_letters SET envelope = '{}' \
         WHERE source_id = (SELECT max(source_id::text)::uuid FROM wh_dead_letters)",
    )
    .await;

    let done = replay_command(&db, &["--yes", "--chunk", "5"])
        .run()
        .expect_status(3);
    assert_eq!(totals(&done), [20, 18, 2, 0, 0]);

    let codes: Vec<Value> = done.json()["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["code"].clone())
        .collect();
    assert_eq!(
        codes.iter().filter(|code| !code.is_null()).count(),
        2,
        "{codes:?}"
    );

    assert_audit_has_items(&db, 20).await;
}

#[suite::test(any_era)]
async fn what_a_chunk_recorded_cannot_be_changed_unnoticed(db: TestDatabase) {
    insert_dead_letters(&db, 30).await;
    replay_command(&db, &["--yes", "--chunk", "10"])
        .run()
        .expect_status(0);

    let changes = [
        "UPDATE whizbang_operator.items SET message = 'nothing' WHERE chunk = 10 AND ordinal = 15",
        "DELETE FROM whizbang_operator.items WHERE chunk = 0",
        "UPDATE whizbang_operator.operations SET chunks = 4",
        "INSERT INTO whizbang_operator.items (operation_id, ordinal, named, result)
         SELECT operation_id, 99, '', 'done' FROM whizbang_operator.operations",
    ];

    for change in changes {
        // The triggers refuse any direct change to the record.
        let refused = sqlx::raw_sql(change)
            .execute(&mut db.connect().await)
            .await
            .unwrap_err();
        assert!(
            refused.to_string().contains("refused"),
            "{change}: {refused}"
        );
    }

    let disabled = "SET session_replication_role = replica";
    db.execute(&format!("{disabled}; {}", changes[0])).await;
    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(1);
}

#[suite::test(any_era)]
async fn ids_beyond_a_chunk_are_one_operation(db: TestDatabase) {
    insert_dead_letters(&db, 25).await;
    let ids: String = db
        .scalar(
            "SELECT string_agg(dead_letter_id::text, E'\n' ORDER BY source_id) \
             FROM wh_dead_letters",
        )
        .await;

    let args = [&["replay", "-", "--chunk", "10"], &OVERRIDES[..]].concat();
    change_command(&db, &[&args[..], &["--yes", "--max-items", "24"]].concat())
        .stdin(&*ids)
        .run()
        .expect_status(6);
    assert_eq!(count_requeued(&db).await, (0, 0));

    let planned = change_command(&db, &[&args[..], &["--plan-only"]].concat())
        .stdin(&*ids)
        .run()
        .expect_status(0);
    let operation = summary(&planned)["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    change_command(&db, &["operation", "cancel", &operation])
        .run()
        .expect_status(0);

    let done = change_command(&db, &[&args[..], &["--yes"]].concat())
        .stdin(ids)
        .run()
        .expect_status(0);
    assert_eq!(totals(&done), [25, 25, 0, 0, 0]);
    assert_eq!(count_requeued(&db).await, (25, 25));

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(any_era(V0_1024, V0_2603, StandAlone))]
async fn the_printed_command_undoes_a_selection(db: TestDatabase) {
    insert_dead_letters(&db, 101).await;
    let done = replay_command(&db, &["--yes", "--expect", "101", "--chunk", "40"])
        .run()
        .expect_status(0);
    assert_eq!(count_requeued(&db).await, (101, 101));

    change_command(&db, &done.undo_command())
        .args(["--yes"])
        .run()
        .expect_status(0);
    assert_eq!(
        count_requeued(&db).await,
        (0, 0),
        "{:?}",
        done.undo_command()
    );
}

#[suite::test(full, any_era)]
async fn every_decision_about_dead_letters_takes_a_selection(db: TestDatabase) {
    insert_dead_letters(&db, 12).await;
    let decided = async |status: &str| -> i64 {
        db.scalar(&format!(
            "SELECT count(*) FROM wh_dead_letters WHERE {status}"
        ))
        .await
    };

    let hand_over = "--assume-own --allow-unknown-order --allow-lossy";
    let decisions = [
        (
            "hold".to_owned(),
            "recovery_status = 2 AND operator_disposition = 2",
        ),
        (
            format!("unhold --include-postponed {hand_over}"),
            "recovery_status = 0",
        ),
        (
            format!("retry-by-service --at +1h {hand_over}"),
            "next_recovery_at > now() + interval '50 minutes'",
        ),
        (
            "give-up --include-postponed".to_owned(),
            "recovery_status = 4",
        ),
        (
            "hold --override-disposition".to_owned(),
            "recovery_status = 2 AND operator_disposition = 2",
        ),
    ];

    for (nth, (verb, after)) in decisions.into_iter().enumerate() {
        let line = format!("dlq {verb} --type Bulk.*");
        let args = Vec::from_iter(line.split(' '));
        change_command(&db, &[&args[..], &["--dry-run"]].concat())
            .run()
            .expect_status(0);
        assert_eq!(decided(after).await, 0, "{verb:?}");

        let done = if nth % 2 == 0 {
            // The plan's options apply regardless of who applies it.
            let plan = change_command(&db, &[&args[..], &["--plan-only"]].concat())
                .run()
                .expect_status(0);
            let operation = summary(&plan)["operation_id"].as_str().unwrap().to_owned();

            change_command(
                &db,
                &[
                    "operation",
                    "apply",
                    &operation,
                    "--yes",
                    "--chunk",
                    "5",
                    "--actor",
                    "bea",
                ],
            )
            .run()
        } else {
            change_command(&db, &[&args[..], &["--yes", "--chunk", "5"]].concat()).run()
        };
        assert_eq!(
            totals(&done.expect_status(0)),
            [12, 12, 0, 0, 0],
            "{verb:?}"
        );
        assert_eq!(decided(after).await, 12, "{verb:?}");
    }

    assert_eq!(
        decided("operator_notes LIKE '%bea: hold: the broker is back%'").await,
        12
    );

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(any_era)]
async fn a_chunk_whose_record_fails_does_not_deny_the_chunks_before_it(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_dead_letters(&db, 4).await;
    db.execute(
        "CREATE FUNCTION public.full() RETURNS trigger LANGUAGE plpgsql AS $$
           BEGIN RAISE 'no room'; END $$;
         CREATE TRIGGER no_room BEFORE INSERT ON whizbang_operator.audit FOR EACH ROW
             WHEN ((NEW.body::jsonb ->> 'chunk')::int >= 2) EXECUTE FUNCTION public.full()",
    )
    .await;

    // A rate keeps the chunks on one connection, and so in their order.
    let stopped = replay_command(&db, &["--yes", "--chunk", "2", "--rate", "1000/s"])
        .run()
        .expect_status(11);
    assert_eq!(count_requeued(&db).await, (2, 2));
    screens.add_stderr(&stopped);
    stopped.assert_stderr_contains("operation resume");
}

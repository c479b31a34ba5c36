//! Items that the server refuses to change.

use serde_json::Value;
use uuid::Uuid;

use super::{
    OVERRIDES, assert_audit_has_items, change_command, count_requeued, insert_dead_letters,
    replay_command, totals,
};
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;

/// Makes the server reject `event` on the rows of `table` that meet `condition`.
async fn make_server_refuse(db: &TestDatabase, event: &str, table: &str, condition: &str) {
    db.execute(&format!(
        "CREATE FUNCTION refuse_{table}() RETURNS trigger LANGUAGE plpgsql AS $$
         BEGIN RAISE EXCEPTION 'not this one'; END $$;
         CREATE TRIGGER refuse BEFORE {event} ON {table} FOR EACH ROW WHEN ({condition})
             EXECUTE FUNCTION refuse_{table}()"
    ))
    .await;
}

/// The dead letter and the message of an item in the middle of the second of three chunks.
async fn middle_item(db: &TestDatabase) -> (Uuid, Uuid) {
    let nth = "FROM wh_dead_letters ORDER BY stream_id, source_id LIMIT 1 OFFSET 7";
    (
        db.scalar(&format!("SELECT dead_letter_id {nth}")).await,
        db.scalar(&format!("SELECT source_id {nth}")).await,
    )
}

fn server_refused(output: &Output) -> u64 {
    let json = output.json();
    let refused: Vec<&Value> = json["data"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|row| row["code"] == "server-refused")
        .collect();
    assert_eq!(refused.len(), 1, "{json}");
    assert!(
        refused[0]["message"]
            .as_str()
            .unwrap()
            .contains("not this one"),
        "{json}"
    );

    refused[0]["count"].as_u64().unwrap()
}

#[suite::test(any_era)]
async fn a_decision_that_the_server_refuses_stops_no_other_of_its_chunk(db: TestDatabase) {
    insert_dead_letters(&db, 12).await;
    let (letter, _) = middle_item(&db).await;
    make_server_refuse(
        &db,
        "UPDATE",
        "wh_dead_letters",
        &format!("OLD.dead_letter_id = '{letter}'"),
    )
    .await;

    let decisions: [&[&str]; 4] = [
        &["hold"],
        &[
            "unhold",
            "--assume-own",
            "--allow-unknown-order",
            "--allow-lossy",
        ],
        &[
            "retry-by-service",
            "--at",
            "+1h",
            "--assume-own",
            "--allow-unknown-order",
            "--allow-lossy",
        ],
        &["give-up"],
    ];

    for verb in decisions {
        let args = [
            &["dlq"],
            verb,
            &["--type", "Bulk.*", "--yes", "--chunk", "5"],
        ]
        .concat();
        let done = change_command(&db, &args).run();

        if verb[0] == "unhold" {
            // It was never held, so `unhold` ignores it.
            assert_eq!(totals(&done.expect_status(0)), [11, 11, 0, 0, 0]);
        } else {
            let done = done.expect_status(3);
            assert_eq!(totals(&done), [12, 11, 0, 1, 0], "{verb:?}");
            assert_eq!(server_refused(&done), 1, "{verb:?}");
        }
    }

    let left: i64 = db
        .scalar("SELECT count(*) FROM wh_dead_letters WHERE recovery_status <> 4")
        .await;
    assert_eq!(left, 1);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(any_era)]
async fn a_replay_that_the_server_refuses_stops_no_other_of_its_chunk(db: TestDatabase) {
    insert_dead_letters(&db, 15).await;
    let (_, message) = middle_item(&db).await;
    make_server_refuse(
        &db,
        "INSERT",
        "wh_outbox",
        &format!("NEW.message_id = '{message}'"),
    )
    .await;

    // A dry run makes the change and rolls it back, so it sees the refusal too.
    let dry_run = replay_command(&db, &["--dry-run"])
        .run()
        .expect_status(0)
        .json();
    assert_eq!(dry_run["summary"]["ready"], 14, "{dry_run}");

    let objection = dry_run["data"]
        .as_array()
        .unwrap()
        .iter()
        .find(|line| line["by"] == "objection")
        .unwrap();
    assert!(
        objection["value"]
            .as_str()
            .unwrap()
            .starts_with("server-refused: ")
            && objection["count"] == 1
    );
    assert_eq!(count_requeued(&db).await, (0, 0));

    let done = replay_command(&db, &["--yes", "--chunk", "5"])
        .run()
        .expect_status(3);
    assert_eq!(totals(&done), [15, 14, 0, 1, 0]);
    assert_eq!(server_refused(&done), 1);
    assert_eq!(count_requeued(&db).await, (14, 14));

    assert_audit_has_items(&db, 15).await;
    db.execute("DROP TRIGGER refuse ON wh_outbox").await;
    let rest = change_command(
        &db,
        &[
            &[
                "replay",
                "--type",
                "Bulk.*",
                "--status",
                "undecided",
                "--yes",
            ],
            &OVERRIDES[..],
        ]
        .concat(),
    );
    assert_eq!(totals(&rest.run().expect_status(0)), [1, 1, 0, 0, 0]);
}

#[suite::test(quick, each_era(V0_1024, V0_2603, StandAlone))]
async fn an_item_that_the_server_refuses_halfway_is_rolled_back_completely(db: TestDatabase) {
    insert_dead_letters(&db, 15).await;
    let (letter, _) = middle_item(&db).await;
    make_server_refuse(
        &db,
        "UPDATE",
        "wh_dead_letters",
        &format!("OLD.dead_letter_id = '{letter}'"),
    )
    .await;

    let done = replay_command(&db, &["--yes", "--chunk", "5"])
        .run()
        .expect_status(3);
    assert_eq!(totals(&done), [15, 14, 0, 1, 0]);
    assert_eq!(server_refused(&done), 1);
    assert_eq!(count_requeued(&db).await, (14, 14));

    assert_audit_has_items(&db, 15).await;
    let before_images: i64 = db
        .scalar("SELECT count(before) FROM whizbang_operator.items")
        .await;
    assert_eq!(before_images, 14, "of what was changed, and nothing else");
}

//! `audit list`.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{audit, change_dead_letter};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

fn list_ids(db: &TestDatabase, args: &[&str]) -> Vec<String> {
    let output = audit(db, &[&["list", "-o", "ids"], args].concat()).expect_status(0);
    output.stdout.lines().map(str::to_owned).collect()
}

#[suite::test(any_era)]
async fn operations_are_listed_newest_first_by_every_filter(db: TestDatabase) {
    let message = Uuid::now_v7();
    let stream = Uuid::now_v7();
    let first = db
        .insert(DeadLetter::outbox().source(message).stream(stream))
        .await;
    let second = db.insert(DeadLetter::inbox()).await;
    let hold = change_dead_letter(&db, "hold", first, &["--actor", "ana", "--ticket", "INC-7"]);
    let give_up = change_dead_letter(&db, "give-up", second, &["--actor", "bob"]);
    let refused = change_dead_letter(&db, "unhold", second, &["--actor", "bob"]);

    let listed = |args: &[&str]| list_ids(&db, args);
    assert_eq!(listed(&[]), [&*refused, &*give_up, &*hold]);
    assert_eq!(listed(&["--actor", "b?b"]), [&*refused, &*give_up]);
    assert_eq!(
        listed(&["--action", "hold", "--action", "give-up"]),
        [&*give_up, &*hold]
    );
    assert_eq!(listed(&["--ticket", "INC-*"]), [&*hold]);
    assert_eq!(listed(&["--state", "refused"]), [&*refused]);

    for target in [
        &first.to_string(),
        &message.to_string(),
        &stream.to_string(),
        &hold,
    ] {
        assert_eq!(listed(&["--target", target]), [&*hold], "{target}");
    }

    assert_eq!(listed(&["--since", "1h"]).len(), 3);
    assert_eq!(listed(&["--until", "2026-01-01T00:00:00Z"]), [""; 0]);
    assert_eq!(listed(&["--schema", "orders_svc"]).len(), 3);

    let page = audit(&db, &["list", "--limit", "2", "-o", "json"]).json();
    let cursor = page["page"]["next"].as_str().unwrap();
    assert_eq!(listed(&["--after", cursor]), [&*hold]);
    assert_eq!(
        listed(&["--sort", "oldest"]),
        [&*hold, &*give_up, &*refused]
    );

    let page = audit(
        &db,
        &["list", "--sort", "oldest", "--limit", "1", "-o", "json"],
    )
    .json();
    let oldest = page["page"]["next"].as_str().unwrap();
    assert_eq!(
        listed(&["--sort", "oldest", "--after", oldest]),
        [&*give_up, &*refused]
    );

    audit(&db, &["list", "--after", oldest]).expect_status(2);
    audit(&db, &["list", "--sort", "oldest", "--after", cursor]).expect_status(2);

    // Ages are computed from the server's clock, not the client's.
    for clock in ["2020-01-01T00:00:00Z", "2100-01-01T00:00:00Z"] {
        let lines = |args: &[&str]| {
            let output = Whizbang::new(&db)
                .with_clock(clock)
                .args(["audit"])
                .args(args)
                .run()
                .expect_status(0);
            output.stdout.lines().count()
        };
        assert_eq!(lines(&["list", "--since", "1h", "-o", "ids"]), 3, "{clock}");
        assert_eq!(lines(&["list", "--until", "1h", "-o", "ids"]), 0, "{clock}");
        assert_eq!(lines(&["export", "--since", "1h"]), 3, "{clock}");
    }

    assert_eq!(
        audit(&db, &["list", "--ticket", "none", "--fail-if-empty"]).status,
        4
    );
    assert_eq!(audit(&db, &["list", "--action", "explode"]).status, 2);
}

#[suite::test(era(V0_4521))]
async fn the_suggestion_to_list_everything_keeps_the_filter(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox()).await;
    change_dead_letter(&db, "hold", letter, &[]);

    let filter = ["--since", "1h", "--until", "0s", "--actor", "*@*"];
    let list = audit(
        &db,
        &[&["list"], &filter[..], &["--ticket", "INC 7"]].concat(),
    );
    list.expect_status(0).assert_stderr_contains(
        "audit list --since 1h --until 0s --actor '*@*' --ticket 'INC 7' --all",
    );
}

#[suite::test(any_era)]
async fn a_list_shows_what_was_undone(db: TestDatabase) {
    let mut screens = Screens::new();
    let kept = db.insert(DeadLetter::outbox()).await;
    let other = db.insert(DeadLetter::outbox()).await;
    let undone = change_dead_letter(&db, "hold", other, &[]);
    change_dead_letter(&db, "hold", kept, &[]);

    let undo = ["undo", &undone, "--reason", "a mistake", "--yes"];
    let undo = Whizbang::new(&db).args(undo);
    undo.args(["--allow-lossy", "--allow-unknown-order"])
        .run()
        .expect_status(0);

    let list = audit(&db, &["list", "-o", "json"]).expect_status(0).json();
    let action_and_undone = |row: &Value| (row["action"].clone(), row["undone"].clone());
    let listed: Vec<_> = list["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(action_and_undone)
        .collect();
    let hold = json!("hold");
    assert_eq!(
        listed,
        [
            (json!("undo"), json!(null)),
            (hold.clone(), json!(null)),
            (hold, json!(1))
        ]
    );

    // Only human-readable output suggests a next step.
    let table = audit(&db, &["list"]).expect_status(0);
    screens.add(&table);
    let newest = list["data"][0]["operation_id"].as_str().unwrap();
    assert_eq!(table.next_steps()[0], format!("audit show {newest}"));
    assert_eq!(
        audit(&db, &["list", "-o", "ndjson"])
            .expect_status(0)
            .stderr,
        ""
    );

    let items = |result: &str| {
        let shown = audit(&db, &["show", &undone, "--result", result, "-o", "json"])
            .expect_status(0)
            .json();
        shown["data"][0]["items"].as_array().unwrap().len()
    };
    assert_eq!((items("done"), items("skipped")), (1, 0));
}

#[suite::test(era(V0_1024))]
async fn a_record_cannot_control_the_terminal(db: TestDatabase) {
    db.execute(
        r"WITH o AS (
            INSERT INTO whizbang_operator.operations
                (operation_id, action, service, actor, os_user, host, reason, argv, tool_version,
                 era)
            VALUES ('01a22e01-eab2-7656-ba04-bf658bc5d84c', 'hold', 's', E'a\x1b[2J', 'o', 'h',
                    E'r\x1b]0;x\x07', ARRAY[E'\x1b[2J'], '0', 'C')
            RETURNING operation_id
        ) SELECT * FROM o",
    )
    .await;

    for args in [
        &["list"][..],
        &["list", "--wide"],
        &["show", "01a22e01-eab2-7656-ba04-bf658bc5d84c"],
    ] {
        let output = audit(&db, args).expect_status(0);
        assert!(
            !output.stdout.contains('\u{1b}') && output.stdout.contains("u{1b}"),
            "{}",
            output.stdout
        );
    }
}

//! The undo command that a change prints works when pasted.

use serde_json::{Value, json};

use super::{fetch_column, first_item, run_change, text};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::row::Row;

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn undo_changes_only_the_original_table_if_an_id_is_in_two(db: TestDatabase) {
    for verb in [&["park"][..], &["unpark"], &["retry"]] {
        let id = db.insert(Row::outbox().scheduled_in("1h")).await;
        db.insert(Row::inbox().id(id)).await;
        if verb == ["unpark"] {
            run_change(&db, 0, &["park", &text(id), "--table", "outbox"]);
        }

        let before = fetch_column(&db, WorkTable::Outbox, id, "scheduled_for").await;
        let output = run_change(&db, 0, &[verb, &[&text(id), "--table", "outbox"]].concat());
        run_change(&db, 0, &output.undo_command());
        assert_eq!(
            fetch_column(&db, WorkTable::Outbox, id, "scheduled_for").await,
            before,
            "{verb:?}"
        );
    }

    let id = db.insert(Row::inbox()).await;
    let letter = db.insert(DeadLetter::outbox().source(id)).await;
    let replay = [
        "replay",
        &text(letter),
        "--allow-lossy",
        "--allow-out-of-order",
    ];
    let output = run_change(&db, 0, &replay);
    run_change(&db, 0, &output.undo_command());
    assert_eq!(
        db.scalar::<i64>(&format!(
            "SELECT count(*) FROM wh_outbox WHERE message_id = '{id}'"
        ))
        .await,
        0
    );
    assert_eq!(
        fetch_column(&db, WorkTable::Inbox, id, "message_id").await,
        Some(text(id))
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_result_has_the_previous_schedule_and_cap_and_can_be_undone(db: TestDatabase) {
    let cases: [(&[&str], Row, Value, bool); 4] = [
        (&["park"], Row::outbox(), Value::Null, false),
        (
            &["unpark", "--include-postponed"],
            Row::outbox().parked(),
            json!("infinity"),
            false,
        ),
        (
            &["retry", "--include-postponed"],
            Row::outbox().parked(),
            json!("infinity"),
            false,
        ),
        (
            &["retry", "--reset-attempts", "--include-postponed"],
            Row::inbox().attempts(10).parked(),
            json!("infinity"),
            true,
        ),
    ];

    for (verb, row, scheduled_for, at_cap) in cases {
        let id = text(db.insert(row).await);
        let output = run_change(&db, 0, &[verb, &[&id]].concat());
        let after = &first_item(&output)["after"];
        assert_eq!(
            after.get("scheduled_for_before"),
            Some(&scheduled_for),
            "{verb:?}"
        );
        assert_eq!(after["at_cap_before"], at_cap, "{verb:?}");
        assert_eq!(
            first_item(&run_change(&db, 0, &output.undo_command()))["result"],
            "done",
            "{verb:?}"
        );
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_undo_command_names_the_service(db: TestDatabase) {
    let ids = [
        db.insert(Row::outbox().failed("boom").scheduled_in("5m"))
            .await,
        db.insert(Row::outbox().failed("boom").scheduled_in("5m"))
            .await,
    ]
    .map(text);
    let output = run_change(
        &db,
        0,
        &["retry", &ids[0], &ids[1], "--schema", "orders_svc"],
    );
    let undo = output.undo_command();

    assert_eq!(
        (undo[0], &undo[2..]),
        ("undo", &["--schema", "orders_svc"][..])
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_undo_command_repeats_the_url_without_its_password(db: TestDatabase) {
    let id = text(db.insert(Row::outbox()).await);
    run_change(&db, 0, &["park", &id]);
    for (url, printed_url) in [
        (db.operator_url(), db.operator_url()),
        (db.operator_tcp_url(), "..".to_owned()),
    ] {
        let printed_url = format!(" --database-url '{printed_url}'");
        let blocked = [
            "stream",
            "blocked",
            &id,
            "-o",
            "json",
            "--database-url",
            &url,
        ];
        let output = Whizbang::new(&db).args(blocked).run().expect_status(0);
        output.assert_stdout_contains(&printed_url);

        let output = run_change(&db, 0, &["retry", &id, "--database-url", &url]);
        output.assert_stderr_contains(&printed_url);

        run_change(&db, 0, &["park", &id]);
    }
}

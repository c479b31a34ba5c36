//! `park`.

mod holds;
mod unpark;

use serde_json::json;
use uuid::Uuid;

use crate::cross_cutting::work_rows::{fetch_column, first_item, item_codes, run_change, text};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::{RowOutcome, Worker};

#[suite::test(quick, any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_parked_outbox_row_blocks_its_followers_until_it_is_unparked(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_4521]);
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let head = db.insert(Row::outbox().stream(stream).at("-2m")).await;
    let follower = db.insert(Row::outbox().stream(stream).at("-1m")).await;

    let output = run_change(&db, 0, &["park", &text(head)]);

    screens.add_field(&output, "/data/0/warnings");
    assert_eq!(
        fetch_column(&db, WorkTable::Outbox, head, "scheduled_for")
            .await
            .as_deref(),
        Some("infinity")
    );
    assert_eq!(worker.claim(WorkTable::Outbox).await, Vec::<Uuid>::new());

    let output = run_change(&db, 0, &["unpark", &text(head)]);
    screens.add_field(&output, "/data/0/message");

    // Whizbang 0.2603.0 claims one row of a stream at a time, while earlier releases claim them
    // all.
    let ran = worker
        .process_batch(WorkTable::Outbox, |_| RowOutcome::Done)
        .await;
    assert_eq!(ran[0], head);

    let rest = worker
        .process_batch(WorkTable::Outbox, |_| RowOutcome::Done)
        .await;
    assert!(ran.contains(&follower) || rest.contains(&follower));
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_parked_projection_row_blocks_its_perspective_alone(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let head = db.insert(Row::perspective_event().stream(stream)).await;
    db.insert(Row::perspective_event().stream(stream)).await;

    let other = db
        .insert(Row::perspective_event().stream(stream).perspective("Other"))
        .await;

    let output = run_change(&db, 0, &["park", &text(head)]);

    screens.add_field(&output, "/data/0/warnings");
    assert_eq!(worker.claim(WorkTable::Perspective).await, [other]);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_parked_inbox_row_does_not_block_its_stream(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let head = db.insert(Row::inbox().stream(stream).at("-2m")).await;
    let next = db.insert(Row::inbox().stream(stream).at("-1m")).await;

    let output = run_change(&db, 0, &["park", &text(head), "--until", "+1d"]);

    screens.add_field(&output, "/data/0/warnings");
    assert_eq!(worker.claim(WorkTable::Inbox).await, [next]);
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_inbox_row_is_not_parked_past_its_deletion(db: TestDatabase) {
    let id = db.insert(Row::inbox().at("-2d")).await;
    let before = db.checksum_wh_tables().await;

    for args in [
        &["park", &text(id)][..],
        &["park", &text(id), "--until", "+5d"],
    ] {
        let output = run_change(&db, 6, args);
        assert_eq!(item_codes(&output), [json!("deletion")]);

        let message = first_item(&output)["message"].as_str().unwrap().to_owned();
        assert!(
            message.contains(&format!("whizbang promote {id}")),
            "{message}"
        );
        assert!(message.contains("--accept-deletion"), "{message}");
    }

    assert_eq!(before, db.checksum_wh_tables().await);

    // The row is deleted in four days, and an instance gets one day to claim it, which leaves
    // three.
    run_change(&db, 0, &["park", &text(id), "--until", "+3d"]);
    run_change(&db, 0, &["park", &text(id), "--accept-deletion"]);

    let id = db.insert(Row::inbox().at("-2d")).await;
    db.execute(
        "UPDATE wh_settings SET setting_value = '30' \
         WHERE setting_key = 'stuck_inbox_retention_days'",
    )
    .await;
    run_change(&db, 0, &["park", &text(id), "--until", "+26d"]);
    run_change(&db, 6, &["park", &text(id), "--until", "+28d"]);

    // The deletion time is never guessed. Rows that are never deleted do not need it.
    db.execute(
        "UPDATE wh_settings SET setting_value = 'a month' \
         WHERE setting_key = 'stuck_inbox_retention_days'",
    )
    .await;

    let output = run_change(&db, 78, &["park", &text(id), "--until", "+2d"]);
    output.assert_stderr_contains("stuck_inbox_retention_days");

    let outbox_row = text(db.insert(Row::outbox()).await);
    run_change(&db, 0, &["park", &outbox_row, "--until", "+2d"]);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_timed_park_is_not_permanent(db: TestDatabase) {
    for table in WorkTable::ALL {
        let id = db.insert(table.row()).await;

        run_change(&db, 0, &["park", &text(id), "--until", "+2h"]);
        let soon: bool = fetch_column(
            &db,
            table,
            id,
            "(scheduled_for BETWEEN now() + interval '110m' AND now() + interval '2h')",
        )
        .await
        .is_some_and(|answer| answer == "true");
        assert!(soon, "{table:?}");

        let recorded: bool = db
            .scalar(
                "SELECT (parameters ->> 'until')::timestamptz BETWEEN now() + interval '110m'
                   AND now() + interval '2h'
                 FROM whizbang_operator.operations ORDER BY operation_id DESC LIMIT 1",
            )
            .await;
        assert!(recorded, "{table:?}");

        run_change(&db, 0, &["unpark", &text(id)]);
        assert_eq!(
            fetch_column(&db, table, id, "scheduled_for").await,
            None,
            "{table:?}"
        );
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_time_that_has_passed_is_a_usage_error(db: TestDatabase) {
    let id = text(db.insert(Row::outbox()).await);
    for args in [
        ["park", &id, "--until", "2h ago"],
        ["park", &id, "--until", "soon"],
        ["retry", &id, "--at", "now"],
    ] {
        run_change(&db, 2, &args);
    }

    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn ones_own_park_is_not_repeated(db: TestDatabase) {
    let id = db.insert(Row::outbox()).await;
    run_change(&db, 0, &["park", &text(id)]);

    assert_eq!(
        item_codes(&run_change(&db, 6, &["park", &text(id)])),
        [json!("parked")]
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_person_is_warned_and_asked_before_a_stream_freezes(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let head = db.insert(Row::outbox().stream(stream).at("-2m")).await;
    db.insert(Row::outbox().stream(stream).at("-1m")).await;

    for (answer, status, schedule) in [("n", 5, None), ("y", 0, Some("infinity"))] {
        let program = Whizbang::new(&db).args(["park", &text(head), "--reason", "test"]);
        let mut terminal = program.spawn_on_terminal();
        terminal.expect("blocks its stream, so 1 message waits behind it");
        terminal.expect("Continue?");
        terminal.send_line(answer);
        terminal.finish().expect_status(status);
        assert_eq!(
            fetch_column(&db, WorkTable::Outbox, head, "scheduled_for")
                .await
                .as_deref(),
            schedule
        );
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_yes_does_not_cover_what_was_shown_as_refused(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    for kind in ["By.Ids", "By.Filter"] {
        let free = db.insert(Row::outbox().message_type(kind)).await;
        let held = db
            .insert(Row::outbox().message_type(kind).leased_by(instance, "1h"))
            .await;
        let selection = if kind == "By.Ids" {
            [text(free), text(held)]
        } else {
            ["--type".into(), kind.into()]
        };
        let mut terminal = Whizbang::new(&db)
            .args(["park", "--reason", "test"])
            .args(selection)
            .spawn_on_terminal();
        terminal.expect("Continue?");
        db.execute("UPDATE wh_outbox SET instance_id = NULL, lease_expiry = NULL")
            .await;
        terminal.send_line("y");

        let done = terminal.finish().expect_status(3);
        done.assert_stdout_contains("not part of the change that you confirmed");

        let schedule = async |id| fetch_column(&db, WorkTable::Outbox, id, "scheduled_for").await;
        assert_eq!(schedule(free).await.as_deref(), Some("infinity"), "{kind}");
        assert_eq!(schedule(held).await, None, "{kind}");
    }
}

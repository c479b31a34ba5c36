//! `message show`: where it finds a message, and what it says happens next.

use serde_json::json;
use uuid::Uuid;

use super::{message_in, show, show_json, timeline};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::services::{BILLING, add_billing_service};
use crate::support::worker::Worker;

#[suite::test(quick, each_era)]
async fn a_waiting_message_shows_its_row_and_what_comes_next(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_2603]);
    let gone = db.insert(Row::gone_instance()).await;
    let live = db.insert(Row::live_instance()).await;
    for table in WorkTable::ALL {
        // Snapshots hide durations, so those are checked here.
        for (row, time_left) in [
            (table.row(), None),
            (table.row().parked(), None),
            (
                table
                    .row()
                    .attempts(4)
                    .failures(4)
                    .failed("boom")
                    .scheduled_in("4m"),
                Some("3m 5"),
            ),
            (table.row().attempts(11).failures(11).failed("boom"), None),
            (table.row().leased_by(live, "5m"), Some("4m 5")),
            (table.row().leased_by(gone, "5m"), None),
            (table.row().processed("-1m"), None),
        ] {
            let output = show_json(&db, db.insert(row).await);
            let message = message_in(&output);
            screens.add_part(
                &output,
                &format!("now and next ({})", table.name()),
                format!("now: {}\nnext: {}", message["now"], message["next"]),
            );

            if let Some(time_left) = time_left {
                assert!(
                    message["next"].as_str().unwrap().contains(time_left),
                    "{table:?}: {message}"
                );
            }

            assert_eq!(message["work_rows"].as_array().unwrap().len(), 1);
        }
    }
}

#[suite::test(any_era(V0_2603, StandAlone))]
async fn an_inbox_row_without_state_can_never_be_claimed(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(Row::inbox().without_state()).await;

    let output = show_json(&db, id);

    screens.add_part(&output, "next", &message_in(&output)["next"]);
}

#[suite::test(any_era)]
async fn unknown_ids_are_reported_and_the_rest_is_shown(db: TestDatabase) {
    let mut screens = Screens::new();
    let known = db.insert(Row::outbox()).await;
    let unknown = Uuid::now_v7();

    let shown = Whizbang::new(&db)
        .args(["message", "show", "-", "-o", "ids"])
        .stdin(format!("{unknown}\nnonsense\n{known}\n{known}\n"))
        .run()
        .expect_status(3);

    assert_eq!(shown.stdout, format!("{known}\n"));
    screens.add(&shown);
}

#[suite::test(each_era)]
async fn a_large_table_without_an_index_is_skipped_with_a_warning(db: TestDatabase) {
    let schedule = db.insert(Row::schedule(1)).await;
    let id = db.insert(Row::outbox().occurrence_of(schedule, 1)).await;
    db.insert(Row::schedule_run(schedule, id)).await;

    let quiet = show(&db, id, &["-o", "json"]).expect_status(0);
    assert!(
        !quiet.stderr.contains("wh_schedule_runs"),
        "{}",
        quiet.stderr
    );
    assert!(
        timeline(&quiet.json()["data"][0]).contains(&"schedule fired"),
        "{}",
        quiet.stdout
    );

    // Insert 68 MB in rows that fill a page each, which is quick without compression or TOAST.
    db.execute(
        "ALTER TABLE wh_schedule_runs ALTER COLUMN error_message SET STORAGE PLAIN;
         INSERT INTO wh_schedule_runs (schedule_id, occurrence_id, status, error_message)
         SELECT gen_random_uuid(), gen_random_uuid(), 1, repeat('x', 7900)
           FROM generate_series(1, 8300)",
    )
    .await;

    let mut large = vec!["wh_schedule_runs"];
    // Whizbang 0.2624.0 has no such table.
    if db.era() < Era::V0_2624 {
        db.execute(
            "ALTER TABLE wh_receptor_processing ALTER COLUMN error SET STORAGE PLAIN;
             INSERT INTO wh_receptor_processing (id, event_id, receptor_name, stream_id, error)
             SELECT gen_random_uuid(), gen_random_uuid(), 'r', gen_random_uuid(), repeat('x', 7900)
             FROM generate_series(1, 8300)",
        )
        .await;

        large.push("wh_receptor_processing");
    }

    let output = show(&db, id, &["-o", "json"]).expect_status(0);
    for table in large {
        assert!(output.stderr.contains(table), "{}", output.stderr);
    }

    let message = &output.json()["data"][0];
    assert_eq!(message["message_id"], json!(id));
    assert!(!timeline(message).contains(&"schedule fired"), "{message}");
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_message_is_found_in_the_service_that_has_it(db: TestDatabase) {
    add_billing_service(&db).await;
    let ours = db.insert(Row::outbox()).await;
    let theirs = db.insert(Row::outbox()).await;
    let dead = db.insert(DeadLetter::outbox().source(theirs)).await;
    db.execute(&format!(
        "WITH moved AS (DELETE FROM wh_outbox WHERE message_id = '{theirs}' RETURNING *)
         INSERT INTO {BILLING}.wh_outbox SELECT * FROM moved"
    ))
    .await;

    let services = |id: Uuid| {
        let output = show(&db, id, &["--all-schemas", "-o", "json"])
            .expect_status(0)
            .json();
        let rows = output["data"].as_array().unwrap().iter();
        rows.map(|row| row["service"].as_str().unwrap().to_owned())
            .collect::<Vec<_>>()
    };
    assert_eq!(services(ours), ["orders_svc"]);

    // On 0.962.0 the dead letter is in `public`. On later releases, the service that stores it is
    // listed too.
    let expected = if db.era() == Era::V0_962 {
        vec![BILLING]
    } else {
        vec![BILLING, "orders_svc"]
    };
    assert_eq!(services(theirs), expected);

    if db.era() == Era::V0_962 {
        db.execute(&format!("DELETE FROM {BILLING}.wh_outbox"))
            .await;
        assert_eq!(services(dead), ["public"]);
    }
}

#[suite::test(any_era)]
async fn odd_work_rows_are_shown(db: TestDatabase) {
    for table in WorkTable::ALL {
        for row in [
            table
                .row()
                .at("294276-12-31T23:59:59.999999Z")
                .scheduled_in("-infinity"),
            table
                .row()
                .at("-infinity")
                .status(-1)
                .reason(42)
                .attempts(i32::MAX),
            table
                .row()
                .stream(Uuid::nil())
                .failed(&format!("\u{1b}[2J\u{202e}{}", "x".repeat(2_000_000))),
        ] {
            let id = db.insert(row).await;
            let table = show(&db, id, &[]).expect_status(0).stdout;
            assert!(
                !table.contains(['\u{1b}', '\u{202e}']) && table.len() < 20_000,
                "{table}"
            );
            show(&db, id, &["-o", "json"]).expect_status(0).json();
        }
    }
}

#[suite::test(any_era)]
async fn a_lease_without_an_expiry_is_reported_with_its_remedy(db: TestDatabase) {
    let mut screens = Screens::new();
    let worker = Worker::start(&db).await;
    let gone = Uuid::now_v7();
    for (holder, steal) in [(gone, ""), (worker.instance(), " --steal")] {
        let id = db
            .insert(
                Row::outbox()
                    .at("-5m")
                    .column("instance_id", holder.to_string().as_str()),
            )
            .await;

        let output = show_json(&db, id);

        screens.add_field(&output, "/data/0/next");

        let explain = Whizbang::new(&db).args(["stream", "blocked", &id.to_string()]);
        let explained = explain.run();
        let release = format!("release-lease {id}{steal}");
        assert_eq!(explained.next_steps()[0], release, "{explained:?}");
    }
}

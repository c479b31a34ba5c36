//! `unpark`.

use serde_json::json;
use uuid::Uuid;

use crate::cross_cutting::work_rows::{fetch_column, first_item, item_codes, run_change, text};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn unpark_goes_back_to_the_schedule_from_before(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    for table in WorkTable::ALL {
        let id = db
            .insert(table.row().failed("boom").scheduled_in("3m"))
            .await;
        let before = fetch_column(&db, table, id, "scheduled_for").await;
        run_change(
            &db,
            0,
            &["park", &text(id), "--accept-deletion", "--actor", "ada"],
        );

        let output = run_change(&db, 0, &["unpark", &text(id), "--actor", "ada"]);
        assert_eq!(
            fetch_column(&db, table, id, "scheduled_for").await,
            before,
            "{table:?}"
        );
        screens.add_field(&output, "/data/0/message");
        assert_eq!(worker.claim(table).await, Vec::<Uuid>::new(), "{table:?}");
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_row_that_others_parked_is_claimable_now(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for table in WorkTable::ALL {
        let id = db.insert(table.row().parked()).await;
        assert_eq!(worker.claim(table).await, Vec::<Uuid>::new());

        let refused = run_change(&db, 6, &["unpark", &text(id)]);
        assert_eq!(item_codes(&refused), [json!("postponed")]);

        run_change(&db, 0, &["unpark", &text(id), "--include-postponed"]);
        assert!(
            fetch_column(&db, table, id, "scheduled_for")
                .await
                .is_some(),
            "{table:?}"
        );
        assert_eq!(worker.claim(table).await, [id]);
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn retry_and_unpark_say_who_parked_the_row(db: TestDatabase) {
    for verb in ["retry", "unpark"] {
        for by_id in [true, false] {
            let id = text(db.insert(Row::outbox().message_type("Parked.Placed")).await);
            run_change(&db, 0, &["park", &id, "--actor", "ada"]);
            let words = if by_id {
                vec![verb, &id, "--include-postponed"]
            } else {
                vec![verb, "--type", "Parked.*", "--include-postponed"]
            };

            for more in [&["--dry-run"][..], &[]] {
                let output = run_change(&db, 0, &[&words[..], more].concat());
                assert!(
                    output.stdout.contains("ada "),
                    "{words:?} {more:?}: {}",
                    output.stdout
                );
            }

            db.execute("DELETE FROM wh_outbox").await;
        }
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_row_that_changed_since_our_park_does_not_count_as_parked(db: TestDatabase) {
    let id = db.insert(Row::outbox()).await;
    assert_eq!(
        item_codes(&run_change(&db, 6, &["unpark", &text(id)])),
        [json!("not-parked")]
    );

    run_change(&db, 0, &["park", &text(id), "--until", "+2h"]);

    // A worker that had claimed the row reports a failure, which overwrites the schedule.
    db.execute("UPDATE wh_outbox SET scheduled_for = now() + interval '5m'")
        .await;
    assert_eq!(
        item_codes(&run_change(&db, 6, &["unpark", &text(id)])),
        [json!("not-parked")]
    );
}

#[suite::test(full, any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_park_that_was_ended_is_credited_to_nobody(db: TestDatabase) {
    let credited = |id: Uuid| {
        let lanes = Whizbang::new(&db)
            .args(["stream", "blocked", &text(id), "-o", "json"])
            .run()
            .json();
        let lane = lanes["data"]
            .as_array()
            .unwrap()
            .iter()
            .find(|lane| lane["message_id"] == json!(id))
            .cloned();

        let flags = ["--reset-attempts", "--include-postponed", "--dry-run"];
        let dry_run = run_change(&db, 0, &[&["unpark", &text(id)], &flags[..]].concat());
        let restores_schedule = first_item(&dry_run)["message"]
            .as_str()
            .unwrap()
            .contains("as before the park");

        (
            lane.is_some_and(|lane| lane["operation_id"].is_string()),
            restores_schedule,
        )
    };

    let endings: [&[&[&str]]; 5] = [
        &[],
        &[&["unpark"]],
        &[&["retry"]],
        &[
            &["promote", "--generation", "g"],
            &["replay", "--allow-out-of-order"],
        ],
        // A worker has claimed the row since, so the park must have ended.
        &[&["worker"]],
    ];

    for table in [WorkTable::Outbox, WorkTable::Perspective] {
        for ending in endings {
            let stream = Uuid::now_v7();
            let event = Uuid::now_v7();
            db.insert(Row::stored_event(stream, 1).id(event)).await;

            let row = table.row().stream(stream).event(event).scheduled_in("1h");
            let id = db.insert(row).await;
            run_change(&db, 0, &["park", &text(id), "--actor", "ada"]);

            for verb in ending {
                if *verb == ["worker"] {
                    let name = table.name();
                    let key = table.key_column();
                    db.execute(&format!(
                        "UPDATE {name} SET attempts = attempts + 1 WHERE {key} = '{id}'"
                    ))
                    .await;
                } else {
                    run_change(
                        &db,
                        0,
                        &[verb, &[text(id).as_str(), "--actor", "ada"][..]].concat(),
                    );
                }
            }

            // Then the row is parked again, outside of whizbang.
            let name = table.name();
            let key = table.key_column();
            db.execute(&format!(
                "UPDATE {name} SET scheduled_for = 'infinity' WHERE {key} = '{id}'"
            ))
            .await;
            let ours = ending.is_empty();
            // The application's time still stands, unless a retry has ended it.
            let is_scheduled = table == WorkTable::Outbox && ending != [["retry"]];
            assert_eq!(
                credited(id),
                (ours, ours || is_scheduled),
                "{table:?} {ending:?}"
            );
        }
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn unpark_refuses_a_row_at_the_cap(db: TestDatabase) {
    for table in WorkTable::ALL {
        let id = db
            .insert(table.row().attempts(12).failures(12).parked())
            .await;
        assert_eq!(
            item_codes(&run_change(
                &db,
                6,
                &["unpark", &text(id), "--include-postponed"]
            )),
            [json!("at-cap")],
            "{table:?}"
        );

        run_change(
            &db,
            0,
            &[
                "unpark",
                &text(id),
                "--include-postponed",
                "--reset-attempts",
            ],
        );
        assert_eq!(
            fetch_column(&db, table, id, "attempts").await.as_deref(),
            Some("0"),
            "{table:?}"
        );

        let id = db
            .insert(table.row().attempts(12).failures(12).parked())
            .await;
        run_change(
            &db,
            0,
            &[
                "unpark",
                &text(id),
                "--include-postponed",
                "--keep-attempts",
            ],
        );
        assert_eq!(
            fetch_column(&db, table, id, "attempts").await.as_deref(),
            Some("12"),
            "{table:?}"
        );
    }
}

//! The guards of every verb that hands a dead letter over to the service's recovery.

use serde_json::json;
use uuid::Uuid;

use super::run;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};
use crate::support::services::add_billing_service;

#[suite::test(full, any_era)]
async fn an_occurrence_that_runs_at_most_once_is_kept_from_the_service(db: TestDatabase) {
    let schedule = Uuid::now_v7();
    for place in ["envelope", "metadata"] {
        let occurrence = json!({"scheduleId": schedule, "deliveryGuarantee": 1});
        let row = DeadLetter::outbox_without_stream()
            .needs_decision()
            .column("operator_disposition", 3);
        let row = if place == "envelope" {
            row.column(place, json!({"event_data": {}, "metadata": occurrence}))
        } else {
            row.column(place, occurrence)
        };
        let id = db.insert(row).await.to_string();

        for verb in HANDOVERS {
            for (flag, code) in [
                ("--override-disposition", "at-most-once"),
                ("--break-at-most-once", "given-up"),
            ] {
                let output = run(
                    &db,
                    &[verb, &[&id, flag, "--allow-lossy", "-o", "json"]].concat(),
                )
                .expect_status(6);
                assert_eq!(output.json()["data"][0]["code"], code, "{verb:?} {flag}");
            }
        }

        run(
            &db,
            &[
                "unhold",
                &id,
                "--override-disposition",
                "--break-at-most-once",
                "--allow-lossy",
            ],
        )
        .expect_status(0);

        // Holding needs no flag, even if the service may already run the message.
        run(&db, &["hold", &id]).expect_status(0);
    }
}

#[suite::test]
async fn a_later_death_in_the_inbox_supersedes_no_dead_letter_of_the_outbox() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let message = Uuid::now_v7();
    let first = db
        .insert(
            DeadLetter::outbox()
                .source(message)
                .at("-3m")
                .needs_decision(),
        )
        .await;

    db.insert(DeadLetter::outbox().source(message).at("-2m").on_hold())
        .await;

    db.insert(DeadLetter::inbox().source(message).at("-1m"))
        .await;

    let refused =
        run(&db, &["retry-by-service", &first.to_string(), "-o", "json"]).expect_status(6);
    assert_eq!(refused.json()["data"][0]["code"], "other-incarnation");
}

#[suite::test]
async fn one_change_revives_only_the_newest_dead_letter_of_a_message() {
    for verb in ["unhold", "retry-by-service"] {
        let db = TestDatabase::new(Era::StandAlone).await;
        let message = Uuid::now_v7();
        let mut ids = Vec::new();
        for at in ["-3m", "-2m", "-1m"] {
            ids.push(
                db.insert(DeadLetter::outbox().source(message).at(at).given_up())
                    .await
                    .to_string(),
            );
        }

        run(
            &db,
            &[
                verb,
                &ids[0],
                &ids[1],
                &ids[2],
                "--override-disposition",
                "--allow-unknown-order",
            ],
        )
        .expect_status(3);

        let pending_sql = "SELECT string_agg(dead_letter_id::text, ' ') FROM wh_dead_letters \
                           WHERE recovery_status = 0";
        assert_eq!(db.scalar::<String>(pending_sql).await, ids[2]);
    }
}

/// Verbs that let the service run a message, now or later.
const HANDOVERS: [&[&str]; 2] = [&["unhold"], &["retry-by-service"]];

#[suite::test(full, any_era(V0_1024, V0_2603, V0_4521, StandAlone))]
async fn what_the_service_would_run_twice_is_not_handed_over(db: TestDatabase) {
    for table in WorkTable::ALL {
        let work = table.row();
        let message = work.key();

        // Disposition 3 can be overridden, but the objection to running twice cannot.
        let older = table
            .dead_letter()
            .source(message)
            .at("-2h")
            .needs_decision();
        let older = db.insert(older.column("operator_disposition", 3)).await;
        let newer = db
            .insert(
                table
                    .dead_letter()
                    .source(message)
                    .at("-1h")
                    .needs_decision(),
            )
            .await;

        let assert_refused = |code: &str, named: Option<Uuid>| {
            for verb in HANDOVERS {
                let flags = [
                    "--override-disposition",
                    "--break-at-most-once",
                    "--assume-own",
                    "-o",
                    "json",
                ];

                let output =
                    run(&db, &[verb, &[&older.to_string()], &flags].concat()).expect_status(6);
                let item = &output.json()["data"][0];
                assert_eq!(item["code"], code, "{verb:?} {table:?}: {item}");

                let message = item["message"].as_str().unwrap();
                assert!(
                    named.is_none_or(|id| message.contains(&id.to_string())),
                    "{item}"
                );
                assert!(
                    !output.stdout.contains("whizbang replay"),
                    "{verb:?}: {}",
                    output.stdout
                );
            }
        };
        assert_refused("other-incarnation", Some(newer));

        let where_newer = format!("WHERE dead_letter_id = '{newer}'");
        let recovered = "SET recovery_status = 3, recovered_at = now()";
        db.execute(&format!("UPDATE wh_dead_letters {recovered} {where_newer}"))
            .await;
        assert_refused("ran-since", Some(newer));

        db.execute(&format!("DELETE FROM wh_dead_letters {where_newer}"))
            .await;
        db.insert(work).await;
        assert_refused("already-back", None);
    }
}

#[suite::test(any_era)]
async fn an_earlier_recovery_does_not_prevent_a_handover(db: TestDatabase) {
    let message = Uuid::now_v7();
    let dead = |at| DeadLetter::outbox().source(message).at(at);
    let recovered = dead("-3h").recovered().column("recovered_at", time("-2h"));
    db.insert(recovered).await;
    db.insert(dead("-90min").given_up()).await;

    let last = db.insert(dead("-1h").needs_decision()).await.to_string();
    run(
        &db,
        &["unhold", &last, "--allow-unknown-order", "--allow-lossy"],
    )
    .expect_status(0);
    run(
        &db,
        &[
            "retry-by-service",
            &last,
            "--allow-unknown-order",
            "--allow-lossy",
        ],
    )
    .expect_status(0);
}

#[suite::test(full, any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn another_services_dead_letter_is_not_handed_to_this_one(db: TestDatabase) {
    add_billing_service(&db).await;
    let mover = Uuid::now_v7();
    db.execute(&format!(
        "INSERT INTO billing_svc.wh_service_instances (instance_id, service_name, host_name,
           process_id, started_at, last_heartbeat_at)
         VALUES ('{mover}', 'billing', 'host', 1, now(), now())"
    ))
    .await;

    for table in WorkTable::ALL {
        let letter = table.dead_letter().on_hold();
        let id = db
            .insert(letter.column("dead_lettered_by", json!(mover)))
            .await
            .to_string();
        let before = db.checksum_wh_tables().await;

        for verb in HANDOVERS {
            let flags = ["--schema", "orders_svc", "--assume-own", "-o", "json"];
            let output = run(&db, &[verb, &[&id], &flags].concat()).expect_status(6);
            assert_eq!(
                output.json()["data"][0]["code"],
                "foreign",
                "{verb:?} {table:?}"
            );
            output.assert_stdout_contains("billing_svc");
        }

        assert_eq!(before, db.checksum_wh_tables().await);

        // Only in a shared table is it the other service's only copy. Elsewhere, a warning suffices.
        let status = if db.era() == Era::V0_962 { 6 } else { 0 };
        let give_up = [
            "give-up",
            &id,
            "--include-postponed",
            "--schema",
            "orders_svc",
            "-o",
            "json",
        ];
        let output = run(&db, &give_up).expect_status(status);
        output.assert_stdout_contains("billing_svc");
    }
}

#[suite::test(full, any_era)]
async fn handing_over_a_dead_letter_of_unknown_owner_needs_assume_own(db: TestDatabase) {
    let instance = db.insert(Row::gone_instance()).await;
    for verb in HANDOVERS {
        let verb = &[
            verb,
            &[
                "--include-postponed",
                "--allow-unknown-order",
                "--allow-lossy",
            ],
        ]
        .concat()[..];
        let held = || DeadLetter::inbox().on_hold();

        // With only one service in the database, the owner is never in doubt.
        run(
            &db,
            &[verb, &[&db.insert(held()).await.to_string()]].concat(),
        )
        .expect_status(0);

        let unknown = db.insert(held()).await.to_string();
        let own = db
            .insert(held().column("dead_lettered_by", json!(instance)))
            .await
            .to_string();
        add_billing_service(&db).await;
        if db.era() > Era::V0_962 {
            db.execute("INSERT INTO billing_svc.wh_dead_letters TABLE wh_dead_letters")
                .await;
        }

        let schema = ["--schema", "orders_svc", "-o", "json"];
        let output = run(&db, &[verb, &[&unknown], &schema].concat()).expect_status(6);
        assert_eq!(
            output.json()["data"][0]["code"],
            "owner-unknown",
            "{verb:?}"
        );

        run(&db, &[verb, &[&unknown, "--assume-own"], &schema].concat()).expect_status(0);
        run(&db, &[verb, &[&own], &schema].concat()).expect_status(0);
        db.execute("DROP SCHEMA billing_svc CASCADE").await;
    }
}

//! An undo leaves every table as it was before the change.

use serde_json::json;
use uuid::Uuid;

use super::{
    BODY, OVERRIDES, change_command, export_and_delete, message_tables, run_change, skip_reason,
    undo,
};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};

/// Accepts the hazards of leaving a test's dead letters to the service's own retry.
const RETRY_HAZARDS: [&str; 2] = ["--allow-unknown-order", "--allow-lossy"];

/// Asserts that a change has an effect, and that undoing it leaves no trace.
async fn assert_undo_restores(db: &TestDatabase, args: &[&str]) {
    assert_undo_restores_with(db, args, "").await;
}

async fn assert_undo_restores_with(db: &TestDatabase, args: &[&str], input: &str) {
    assert_undo_restores_despite(db, args, input, &[]).await;
}

/// For an undo that lets a message run, and needs `undo_flags` for that.
async fn assert_undo_restores_despite(
    db: &TestDatabase,
    args: &[&str],
    input: &str,
    undo_flags: &[&str],
) {
    let before = db.checksum_wh_tables().await;
    let changed = change_command(db, args).stdin(input).run().expect_status(0);
    assert_ne!(
        db.checksum_wh_tables().await,
        before,
        "{args:?} changed nothing"
    );

    change_command(db, &changed.undo_command())
        .args(undo_flags)
        .run()
        .expect_status(0);
    assert_eq!(db.checksum_wh_tables().await, before, "{args:?}");

    // A second undo skips everything, even with the flags that the first one needed.
    let operation = changed.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let again = undo(db, &operation, &["--break-at-most-once"]).expect_status(6);
    assert_eq!(skip_reason(&again).0, "already-undone", "{args:?}");
    assert_eq!(db.checksum_wh_tables().await, before, "{args:?}");

    Whizbang::new(db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(full, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_undone_change_of_work_rows_leaves_every_table_as_it_was(db: TestDatabase) {
    let gone = db.insert(Row::gone_instance()).await;
    let steps: [&[&str]; 6] = [
        &["park"],
        &["park", "--until", "+2h"],
        &["unpark", "--keep-attempts", "--include-postponed"],
        &["retry", "--keep-attempts"],
        &["retry", "--at", "+3h", "--reset-attempts"],
        &["release-lease"],
    ];

    for table in WorkTable::ALL {
        let row = || table.row().attempts(12).failures(11).failed("no");
        for step in steps {
            let id = match step[0] {
                "unpark" => db.insert(row().parked()).await,
                "release-lease" => db.insert(row().leased_by(gone, "-5m")).await,
                _ => {
                    db.insert(row().scheduled_in("4m").leased_by(gone, "-5m"))
                        .await
                }
            };

            let accept: &[&str] = if ["park", "unpark", "retry"].contains(&step[0]) {
                &["--accept-deletion"]
            } else {
                &[]
            };

            let past_cap = step[0] == "park" && table == WorkTable::Inbox;
            let reset: &[&str] = if past_cap { &["--reset-attempts"] } else { &[] };
            assert_undo_restores(&db, &[step, accept, reset, &[&id.to_string()]].concat()).await;
        }
    }

    if db.era() >= Era::V0_2603 {
        let stateless = db
            .insert(Row::inbox().at("-8d").without_state())
            .await
            .to_string();
        assert_undo_restores(&db, &["retry", &stateless]).await;
    }
}

#[suite::test(full, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_undone_promote_leaves_every_table_as_it_was(db: TestDatabase) {
    let message = db.insert(Row::inbox()).await;
    db.execute("DELETE FROM wh_message_deduplication").await;
    db.insert(Row::deduplication(message, 3)).await;
    for table in WorkTable::ALL {
        for row in [
            table
                .row()
                .with_tenant()
                .attempts(12)
                .failures(11)
                .failed("no")
                .scheduled_in("4m")
                .at("-20h"),
            table.row().parked(),
            table.row(),
        ] {
            let id = db.insert(row).await.to_string();
            for fate in [None, Some("--give-up"), Some("--let-service-recover")] {
                let mut args = vec!["promote", "--generation", "1.0", &id, "--include-postponed"];
                args.extend(fate);
                if fate == Some("--let-service-recover") {
                    args.push("--allow-lossy");
                }
                assert_undo_restores_despite(&db, &args, "", &["--allow-unknown-order"]).await;
            }
        }
    }

    // JSON null differs from SQL NULL.
    let id = db
        .insert(Row::outbox().column("stream_id", json!(null)))
        .await
        .to_string();
    db.execute("UPDATE wh_outbox SET event_data = 'null', metadata = 'null', scope = 'null'")
        .await;
    assert_undo_restores(&db, &["promote", "--generation", "1.0", &id]).await;

    // One change of many tables.
    let mut ids = Vec::new();
    for table in WorkTable::ALL {
        ids.push(
            db.insert(table.row().attempts(10).failures(10))
                .await
                .to_string(),
        );
    }

    let ids: Vec<&str> = ids.iter().map(String::as_str).collect();
    for selection in [&ids[..], &["--attempts", "10"]] {
        assert_undo_restores_despite(
            &db,
            &[&["promote", "--generation", "1.0"], selection].concat(),
            "",
            &["--allow-unknown-order"],
        )
        .await;
    }
}

#[suite::test(quick, each_era)]
async fn an_undone_replay_leaves_every_table_as_it_was(db: TestDatabase) {
    for table in WorkTable::replayed_by_whizbang(db.era()) {
        let row = table
            .dead_letter()
            .at("-1h")
            .needs_decision()
            .column("operator_notes", "first\nsecond")
            .column("recovery_attempts", 2);
        let message = Uuid::now_v7();
        let letter = db.insert(row.source(message)).await;

        if table == WorkTable::Perspective {
            let stream: Uuid = db
                .scalar(&format!(
                    "SELECT stream_id FROM wh_dead_letters WHERE dead_letter_id = '{letter}'"
                ))
                .await;
            let event: Uuid = db
                .scalar(&format!(
                    "SELECT (envelope ->> 'event_id')::uuid FROM wh_dead_letters \
                     WHERE dead_letter_id = '{letter}'"
                ))
                .await;

            db.insert(Row::stored_event(stream, 1).id(event)).await;
        }

        if table == WorkTable::Inbox {
            db.insert(Row::deduplication(message, 4)).await;
        }

        for flags in [&[][..], &["--reset-observations"]] {
            let id = letter.to_string();
            let args = [&["replay"], flags, &OVERRIDES[..], &[&id]].concat();
            assert_undo_restores(&db, &args).await;
        }
    }

    // An older dead letter of the message is given up with it.
    let message = Uuid::now_v7();
    db.insert(
        DeadLetter::outbox()
            .source(message)
            .at("-2h")
            .needs_decision()
            .column("operator_notes", "look"),
    )
    .await;

    let newest = db
        .insert(
            DeadLetter::outbox()
                .source(message)
                .at("-1h")
                .needs_decision(),
        )
        .await
        .to_string();

    assert_undo_restores(
        &db,
        &[&["replay", "--supersede-older"], &OVERRIDES[..], &[&newest]].concat(),
    )
    .await;
}

#[suite::test(each_era(V0_1024, V0_4521))]
async fn an_undone_replay_returns_on_hold_only_if_the_retry_is_a_hazard(db: TestDatabase) {
    let (harmless, hazardous) = if db.era() == Era::V0_1024 {
        // The retry damages messages, but not the items of a projection.
        let stream = Uuid::now_v7();
        let event = db.insert(Row::stored_event(stream, 1)).await;
        db.insert(Row::cursor(stream, None)).await;
        let item = DeadLetter::perspective().stream(stream).event(event);
        (item, DeadLetter::outbox_without_stream())
    } else {
        // Only a message with a stream has a question of order.
        let letter = DeadLetter::outbox_since_0_2624;
        (letter().stream(Uuid::nil()), letter())
    };
    let due = || {
        db.scalar::<Vec<Uuid>>(
            "SELECT ARRAY(SELECT dead_letter_id FROM fetch_dead_letters_due(now(), 100))",
        )
    };

    let harmless = db.insert(harmless.at("-1h")).await;
    assert_undo_restores(&db, &["replay", &harmless.to_string()]).await;
    assert_eq!(due().await, [harmless]);

    let hazardous = db.insert(hazardous.at("-1h")).await;
    assert!(due().await.contains(&hazardous));
    let id = hazardous.to_string();
    let operation = run_change(&db, &[&["replay", &id], &OVERRIDES[..]].concat());
    undo(&db, &operation, &["--actor", "ada"]).expect_status(0);

    let is_held: bool = db
        .scalar(&format!(
            "SELECT (recovery_status, operator_disposition, operator_actor) = (2, 2, 'ada')
               AND NOT EXISTS (SELECT FROM wh_outbox)
             FROM wh_dead_letters WHERE dead_letter_id = '{id}'"
        ))
        .await;
    assert!(is_held);
    assert_eq!(due().await, [harmless]);

    // The hold belongs to whoever undid the replay.
    let replay_as = |actor: &str| {
        let replay = change_command(&db, &["replay", &id, "--actor", actor]);
        replay.args(OVERRIDES).run()
    };
    assert_eq!(
        skip_reason(&replay_as("bob").expect_status(6)).0,
        "postponed"
    );
    replay_as("ada").expect_status(0);
}

#[suite::test(each_era(V0_1024, V0_4521))]
async fn an_undone_replay_leaves_no_superseded_dead_letter_to_a_hazardous_retry(db: TestDatabase) {
    let message = Uuid::now_v7();
    let letter = |at| DeadLetter::outbox().source(message).at(at);
    db.insert(letter("-2h")).await;
    let newest = db.insert(letter("-1h")).await.to_string();

    let replay = [&["replay", "--supersede-older", &newest], &OVERRIDES[..]].concat();
    undo(&db, &run_change(&db, &replay), &[]).expect_status(0);

    let due_sql = "SELECT count(*) FROM fetch_dead_letters_due(now(), 100)";
    assert_eq!(db.scalar::<i64>(due_sql).await, 0);
}

#[suite::test(full, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_undone_decision_leaves_every_table_as_it_was(db: TestDatabase) {
    let pending = db.insert(DeadLetter::outbox()).await.to_string();
    let held = db.insert(DeadLetter::outbox().on_hold()).await.to_string();

    let given_up = db
        .insert(
            DeadLetter::inbox()
                .given_up()
                .column("operator_notes", "no use"),
        )
        .await
        .to_string();

    // Their undo hands a dead letter back to the service.
    let stops: [&[&str]; 3] = [
        &["dlq", "hold", &pending],
        &["dlq", "give-up", &pending],
        &["dlq", "hold", "--status", "undecided"],
    ];
    for step in stops {
        assert_undo_restores_despite(&db, step, "", &RETRY_HAZARDS).await;
    }

    assert_undo_restores(&db, &["dlq", "note", &pending, "seen"]).await;

    let handovers: [&[&str]; 3] = [
        &["dlq", "unhold", "--include-postponed", &held],
        &["dlq", "retry-by-service", "--at", "+1h", &pending],
        &[
            "dlq",
            "retry-by-service",
            "--override-disposition",
            &given_up,
        ],
    ];
    for step in handovers {
        assert_undo_restores(&db, &[step, &["--assume-own"], &RETRY_HAZARDS].concat()).await;
    }
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_undone_sweep_leaves_every_table_as_it_was(db: TestDatabase) {
    const PENDING: i32 = 0;
    const RECOVERING: i32 = 1;

    for table in WorkTable::ALL {
        let letter = || {
            table
                .dead_letter()
                .at("-1h")
                .column("retried_on_generations", json!(["0.9", "a,\"b"]))
        };

        db.insert(letter().column("next_recovery_at", time("3h")))
            .await;

        // From 0.2624.0 on, a recovering dead letter is not swept, because its message is already
        // requeued.
        let status = if db.era() < Era::V0_2624 {
            RECOVERING
        } else {
            PENDING
        };
        db.insert(letter().status(status).column("operator_notes", "look"))
            .await;
    }

    let sweep = ["dlq", "sweep", "--generation", "2.0"];
    for flags in [&[][..], &["--table", "inbox", "--chunk", "1"]] {
        assert_undo_restores(&db, &[&sweep[..], &RETRY_HAZARDS, flags].concat()).await;
    }
}

#[suite::test(each_era)]
async fn an_undone_edit_leaves_every_table_as_it_was(db: TestDatabase) {
    for table in message_tables(&db) {
        let row = table
            .dead_letter()
            .at("-1h")
            .needs_decision()
            .column("operator_notes", "first\nsecond");
        let letter = db.insert(row).await.to_string();
        let args = ["dlq", "edit", &letter, "--body", "-"];

        assert_undo_restores_with(&db, &[&args[..], &OVERRIDES[..]].concat(), BODY).await;
    }

    // An older dead letter of the message is given up with it.
    let message = Uuid::now_v7();
    db.insert(
        DeadLetter::outbox()
            .source(message)
            .at("-2h")
            .needs_decision()
            .column("operator_notes", "look"),
    )
    .await;

    let newest = db
        .insert(
            DeadLetter::outbox()
                .source(message)
                .at("-1h")
                .needs_decision(),
        )
        .await
        .to_string();
    let args = ["dlq", "edit", &newest, "--body", "-", "--supersede-older"];
    assert_undo_restores_with(&db, &[&args[..], &OVERRIDES[..]].concat(), BODY).await;
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_undone_import_leaves_every_table_as_it_was(db: TestDatabase) {
    for table in WorkTable::ALL {
        db.insert(table.dead_letter().at("-1h")).await;
        db.insert(
            table
                .dead_letter()
                .at("-1h")
                .given_up()
                .column("operator_notes", "no use"),
        )
        .await;

        db.insert(
            table
                .dead_letter()
                .at("-1h")
                .recovered()
                .column("recovered_at", time("-1min")),
        )
        .await;
    }

    let lines = export_and_delete(&db).await;
    let other = db.insert(DeadLetter::outbox()).await;
    let import = ["dlq", "import", "-", "--max-items", "9"];
    assert_undo_restores_with(&db, &import, &lines).await;

    assert_undo_restores_with(
        &db,
        &[
            &import[..],
            &["--as-they-were", "--allow-lossy", "--chunk", "2"],
        ]
        .concat(),
        &lines,
    )
    .await;

    let left: Vec<Uuid> = db
        .scalar("SELECT array_agg(dead_letter_id) FROM wh_dead_letters")
        .await;
    assert_eq!(
        left,
        [other],
        "what was there before is no part of the import"
    );
}

#[suite::test(each_era)]
async fn a_dead_letter_that_the_service_deleted_is_recreated(db: TestDatabase) {
    for table in message_tables(&db) {
        let letter = db
            .insert(table.dead_letter().at("-1h").needs_decision())
            .await
            .to_string();
        if table == WorkTable::Inbox {
            db.execute("UPDATE wh_dead_letters SET metadata = 'null'")
                .await;
        }

        let before = db.checksum_wh_tables().await;
        let operation = run_change(&db, &[&["replay"], &OVERRIDES[..], &[&letter]].concat());
        db.execute(&format!(
            "DELETE FROM wh_dead_letters WHERE dead_letter_id = '{letter}'"
        ))
        .await;

        undo(&db, &operation, &[]).expect_status(0);
        assert_eq!(db.checksum_wh_tables().await, before, "{table:?}");
    }
}

// Earlier operations determine who parked a row and what ending a park, quarantine or hold
// restores.
#[suite::test(each_era)]
async fn later_operations_ignore_an_undone_one(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let row = db
        .insert(Row::outbox().stream(stream).scheduled_in("3h"))
        .await;
    let letter = db
        .insert(DeadLetter::outbox().column("next_recovery_at", "2126-01-01T00:00:00Z"))
        .await;
    let row = row.to_string();
    let letter = letter.to_string();
    let stream = stream.to_string();

    let schedules = || {
        db.scalar::<i64>(
            "SELECT (SELECT count(*) FROM wh_outbox WHERE scheduled_for < now() + interval '4h')
             + (SELECT count(*) FROM wh_dead_letters
               WHERE next_recovery_at = '2126-01-01T00:00:00Z')",
        )
    };

    for (keep, free) in [
        (
            vec!["park", &row, "--actor", "ada"],
            vec!["unpark", &row, "--actor", "ada"],
        ),
        (
            vec!["stream", "park", &stream, "--actor", "ada"],
            vec!["stream", "unpark", &stream, "--actor", "ada"],
        ),
        (
            vec!["dlq", "hold", &letter],
            [&["dlq", "unhold", &letter], &RETRY_HAZARDS[..]].concat(),
        ),
        (
            vec!["dlq", "give-up", &letter],
            [
                &["dlq", "unhold", "--override-disposition", &letter],
                &RETRY_HAZARDS[..],
            ]
            .concat(),
        ),
    ] {
        run_change(&db, &keep);
        let freed = run_change(&db, &free);
        assert_eq!(schedules().await, 2, "{keep:?}");

        undo(&db, &freed, &[]).expect_status(0);
        assert_eq!(schedules().await, 1, "{keep:?}");

        if keep.contains(&"ada") {
            let blocked = Whizbang::new(&db)
                .args(["stream", "blocked", &stream])
                .run()
                .expect_status(0);
            assert!(
                blocked.stdout.contains("by ada"),
                "{keep:?}: {}",
                blocked.stdout
            );
        }

        run_change(&db, &free);
        assert_eq!(schedules().await, 2, "{keep:?}");
    }
}

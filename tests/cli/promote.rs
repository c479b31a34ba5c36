//! `promote`: work row to dead letter.

use serde_json::json;
use uuid::Uuid;

use crate::cross_cutting::work_rows::{first_item, item_codes, run_change, text};
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, GENERATION, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::real_schema;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::services::add_billing_service;
use crate::support::worker::Worker;

const ERROR: &str = "System.TimeoutException: no answer\n   at Shop.Orders.Publisher.Send()";

/// Inserts a dead letter, from which `promote` takes the generation.
async fn seed_generation(db: &TestDatabase) {
    db.insert(DeadLetter::outbox().given_up()).await;
}

#[suite::test(quick, any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn promote_frees_the_followers_of_an_outbox_row(db: TestDatabase) {
    let mut screens = Screens::new();
    seed_generation(&db).await;
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let head = db
        .insert(
            Row::outbox()
                .stream(stream)
                .at("-2m")
                .failed(ERROR)
                .scheduled_in("5m"),
        )
        .await;

    let follower = db.insert(Row::outbox().stream(stream).at("-1m")).await;
    assert_eq!(worker.claim(WorkTable::Outbox).await, Vec::<Uuid>::new());

    let output = run_change(&db, 0, &["promote", &text(head)]);

    screens.add_field(&output, "/data/0/message");
    screens.add_field(&output, "/data/0/warnings");
    assert_eq!(worker.claim(WorkTable::Outbox).await, [follower]);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 1);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_id_in_two_tables_keeps_the_error_of_each(db: TestDatabase) {
    let id = db.insert(Row::outbox().failed("not sent")).await;
    db.insert(Row::inbox().id(id).failed("not handled")).await;

    run_change(&db, 0, &["promote", "--all", "--generation", "g"]);

    let errors: Vec<String> = db
        .scalar("SELECT array_agg(error_text ORDER BY source_table) FROM wh_dead_letters")
        .await;
    assert_eq!(errors, ["not handled", "not sent"]);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn promote_frees_the_followers_of_a_projection(db: TestDatabase) {
    let mut screens = Screens::new();
    seed_generation(&db).await;
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let head = db
        .insert(
            Row::perspective_event()
                .stream(stream)
                .failed(ERROR)
                .parked(),
        )
        .await;

    let follower = db.insert(Row::perspective_event().stream(stream)).await;
    let elsewhere = db
        .insert(
            Row::perspective_event()
                .stream(stream)
                .perspective("Other")
                .parked(),
        )
        .await;
    assert_eq!(
        worker.claim(WorkTable::Perspective).await,
        Vec::<Uuid>::new()
    );

    let output = run_change(&db, 0, &["promote", &text(head), "--include-postponed"]);

    screens.add_field(&output, "/data/0/message");
    assert_eq!(worker.claim(WorkTable::Perspective).await, [follower]);
    assert_ne!(elsewhere, follower);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn promote_names_the_rows_that_still_block_the_stream(db: TestDatabase) {
    let mut screens = Screens::new();
    seed_generation(&db).await;
    let mut worker = Worker::start(&db).await;
    for (table, row) in [
        (WorkTable::Outbox, Row::outbox as fn() -> Row),
        (WorkTable::Perspective, Row::perspective_event),
    ] {
        let stream = Uuid::now_v7();
        let row = |when: &str| row().stream(stream).event(Uuid::now_v7()).at(when);
        let head = text(db.insert(row("-5m").parked().attempts(7).failures(7)).await);
        let free = db.insert(row("-4m")).await;
        let blocker = db
            .insert(row("-3m").scheduled_in("2099-01-01T00:00:00.000000Z"))
            .await;
        db.insert(row("-2m")).await;

        let names_the_blocker =
            |text: &str| text.contains(&blocker.to_string()) && text.contains("2099-01-01");
        let mut check_message = |output: &Output| {
            let message = first_item(output)["message"].as_str().unwrap().to_owned();
            assert!(names_the_blocker(&message), "{message}");
            screens.add_field(output, "/data/0/message");
        };
        check_message(&run_change(
            &db,
            0,
            &["promote", &head, "--include-postponed", "--dry-run"],
        ));

        let found = run_change(
            &db,
            0,
            &[
                "promote",
                "--dry-run",
                "--stream",
                &text(stream),
                "--attempts",
                "7",
                "--include-postponed",
            ],
        );
        assert!(names_the_blocker(&found.stdout), "{}", found.stdout);

        db.insert(row("-1m").parked()).await;
        check_message(&run_change(
            &db,
            0,
            &["promote", &head, "--include-postponed"],
        ));
        assert_eq!(worker.claim(table).await, [free]);
    }
}

#[suite::test]
async fn a_coalescing_row_waits_behind_nothing_and_a_leased_one_is_not_freed() {
    let mut screens = Screens::new();
    for era in [Era::V0_1024, Era::V0_2603] {
        let db = TestDatabase::new(era).await;
        seed_generation(&db).await;
        let row = |when: &str| Row::outbox().stream(Uuid::from_u128(7)).at(when);
        let head = db.insert(row("-4m").parked()).await;
        db.insert(row("-3m")).await;
        db.insert(row("-2m").leased_by(Uuid::now_v7(), "5m")).await;

        let coalescing = db
            .insert(
                row("-1m")
                    .scheduled_in("1m")
                    .column("coalesce_group", "orders"),
            )
            .await;

        for id in [head, coalescing] {
            let output = run_change(&db, 0, &["promote", &text(id), "--dry-run"]);
            let message = &first_item(&output)["message"];
            screens.add_part(
                &output,
                &format!("message in era {era:?}"),
                message.as_str().unwrap(),
            );
        }
    }
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_promoted_row_is_kept_from_recovery_and_deploys(db: TestDatabase) {
    seed_generation(&db).await;
    let mut worker = Worker::start(&db).await;
    for table in WorkTable::ALL {
        // The service would retry this failure reason three times.
        let row = table.row().failed(ERROR).attempts(10).failures(10);
        let id = db.insert(row).await;
        let output = run_change(
            &db,
            0,
            &["promote", &text(id), "--actor", "ada", "--ticket", "INC-7"],
        );
        assert_eq!(first_item(&output)["result"], "done");

        let (status, disposition, actor, notes, has_no_instance): (i32, i32, String, String, bool) =
            sqlx::query_as(sqlx::AssertSqlSafe(format!(
                "SELECT recovery_status, operator_disposition, operator_actor, operator_notes,
               dead_lettered_by IS NULL
             FROM wh_dead_letters WHERE source_id = '{id}'"
            )))
            .fetch_one(&mut db.connect().await)
            .await
            .unwrap();
        assert_eq!((status, disposition), (2, 2));
        assert_eq!(actor, "ada");
        assert!(has_no_instance);
        assert!(notes.ends_with("Z ada: promote: test [INC-7]"), "{notes}");
    }

    assert_eq!(worker.recover_due(10).await, []);

    db.execute("SELECT reset_dead_letters_for_generation('the next build')")
        .await;
    assert_eq!(worker.recover_due(10).await, []);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn give_up_settles_the_dead_letter(db: TestDatabase) {
    seed_generation(&db).await;
    let id = db.insert(Row::outbox()).await;

    run_change(&db, 0, &["promote", &text(id), "--give-up"]);

    let kept: bool = db
        .scalar(&format!(
            "SELECT (recovery_status, operator_disposition) = (4, 3) FROM wh_dead_letters \
             WHERE source_id = '{id}'"
        ))
        .await;
    assert!(kept);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn let_service_recover_leaves_it_due_and_says_what_follows(db: TestDatabase) {
    let mut screens = Screens::new();
    seed_generation(&db).await;
    let mut worker = Worker::start(&db).await;
    let id = db.insert(Row::outbox().failed(ERROR)).await;
    let output = run_change(
        &db,
        0,
        &[
            "promote",
            &text(id),
            "--let-service-recover",
            "--allow-lossy",
        ],
    );
    screens.add_field(&output, "/data/0/message");
    assert_eq!(worker.recover_due(10).await.len(), 1);

    let id = db.insert(Row::outbox().reason(4)).await;
    let output = run_change(&db, 0, &["promote", &text(id), "--let-service-recover"]);
    screens.add_field(&output, "/data/0/message");
}

async fn error_text(db: &TestDatabase, id: Uuid) -> Option<String> {
    db.scalar(&format!(
        "SELECT error_text FROM wh_dead_letters WHERE source_id = '{id}'"
    ))
    .await
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_last_real_error_is_kept_exactly_once(db: TestDatabase) {
    seed_generation(&db).await;
    for table in WorkTable::ALL {
        let long = format!("{ERROR}\n{}", "x".repeat(20_000));
        for (row, expected) in [
            (
                table.row().failed(ERROR).attempts(11).failures(11),
                Some(ERROR),
            ),
            (table.row().failed(&long), Some(long.as_str())),
            (table.row(), None),
        ] {
            let id = db.insert(row).await;
            run_change(&db, 0, &["promote", &text(id)]);
            assert_eq!(error_text(&db, id).await.as_deref(), expected, "{table:?}");
        }
    }
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_error_with_a_backslash_is_promoted_and_undone_unchanged(db: TestDatabase) {
    const WITH_BACKSLASH: &str = r"cannot open C:\temp\x.json";

    seed_generation(&db).await;
    if !real_schema::replaces(db.era()) {
        // Like version 2 of the library's fingerprint, this fails on the backslash (facts §18.7).
        db.execute(
            "CREATE OR REPLACE FUNCTION compute_dead_letter_fingerprint(p_error_text text)
             RETURNS text LANGUAGE sql AS 'SELECT left(md5($1::bytea), 16)'",
        )
        .await;
    }

    for table in WorkTable::ALL {
        let id = db.insert(table.row().failed(WITH_BACKSLASH)).await;
        let promoted = run_change(&db, 0, &["promote", &text(id)]).json();
        assert_eq!(error_text(&db, id).await.unwrap(), WITH_BACKSLASH);

        // The service fails on the text again if it finds that the fingerprint is outdated.
        db.execute("SELECT aggregate_dead_letters()").await;

        let operation = promoted["summary"]["operation_id"].as_str().unwrap();
        run_change(&db, 0, &["undo", operation, "--allow-unknown-order"]);
        let list = ["poison", "list", "--min-attempts", "0", "-o", "json"];
        let listed = Whizbang::new(&db).args(list).run().json();
        let mut rows = listed["data"].as_array().unwrap().iter();
        let row = rows.find(|row| row["message_id"] == text(id)).unwrap();
        assert_eq!(row["error"], WITH_BACKSLASH);
    }
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_error_is_kept_however_the_service_function_treats_it(db: TestDatabase) {
    seed_generation(&db).await;

    // Make the column from which we infer the function's behaviour misleading.
    db.execute(match db.era() {
        Era::V0_962 => {
            "ALTER TABLE wh_message_deduplication ADD COLUMN observation_count int NOT NULL \
             DEFAULT 1"
        }
        // These eras split the inbox, so the behaviour of 0.962.0 is impossible.
        Era::V0_2603 | Era::V0_2624 | Era::V0_4521 | Era::StandAlone | Era::V0_8901 => return,
        _ => "ALTER TABLE wh_message_deduplication DROP COLUMN observation_count",
    })
    .await;

    for table in WorkTable::ALL {
        let id = db.insert(table.row().failed(ERROR)).await;
        run_change(&db, 0, &["promote", &text(id)]);
        assert_eq!(
            error_text(&db, id).await.as_deref(),
            Some(ERROR),
            "{table:?}"
        );

        let same: bool = db
            .scalar(&format!(
                "SELECT error_fingerprint = compute_dead_letter_fingerprint(error_text)
                 FROM wh_dead_letters WHERE source_id = '{id}'"
            ))
            .await;

        assert!(same);
    }
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_reason_is_that_of_the_row_unless_a_flag_sets_another(db: TestDatabase) {
    seed_generation(&db).await;
    let reason = async |row: Row, args: &[&str]| {
        let id = text(db.insert(row).await);
        let mut words = vec!["promote", &id];
        words.extend(args);
        run_change(&db, 0, &words);

        db.scalar::<i32>(&format!(
            "SELECT failure_reason FROM wh_dead_letters WHERE source_id = '{id}'"
        ))
        .await
    };

    for table in WorkTable::ALL {
        let failed = |count| table.row().failed(ERROR).attempts(count).failures(count);
        let recover = ["--let-service-recover", "--allow-lossy"];
        let lower = [
            "--let-service-recover",
            "--allow-lossy",
            "--max-attempts",
            "3",
        ];
        for (count, flags, expected) in [
            (10, &[][..], 2),
            (10, &["--give-up"], 2),
            (9, &recover, 2),
            (10, &recover, 5),
            (3, &lower, 5),
        ] {
            let actual = reason(failed(count), flags).await;
            assert_eq!(actual, expected, "{table:?} {count} {flags:?}");
        }

        let given_reason = ["--failure-reason", "ValidationError"];
        assert_eq!(
            reason(table.row().attempts(12).failures(12), &given_reason).await,
            4,
            "{table:?}"
        );
    }

    // A projection row that never failed has no reason.
    assert_eq!(reason(Row::perspective_event(), &[]).await, 99);

    if db.era() >= Era::V0_2603 {
        assert_eq!(
            reason(
                Row::perspective_event().reason(2).attempts(30).failures(1),
                &["--let-service-recover"]
            )
            .await,
            2
        );
    }
}

#[suite::test(quick, any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_filter_takes_only_attempted_messages_unless_it_asks_for_more(db: TestDatabase) {
    let mut screens = Screens::new();
    seed_generation(&db).await;
    let row = || Row::outbox().column("scope", json!({"t": "acme"}));
    let healthy = db.insert(row()).await;
    db.insert(row().attempts(1)).await;
    db.insert(row().failed(ERROR).attempts(0)).await;
    let waiting = async || -> Vec<Uuid> {
        db.scalar("SELECT coalesce(array_agg(message_id), '{}') FROM wh_outbox")
            .await
    };

    screens.add_stderr(&run_change(&db, 0, &["promote", "--all"]));
    assert_eq!(waiting().await, [healthy]);

    screens.add_stderr(&run_change(&db, 6, &["promote", "--all"]));
    run_change(&db, 6, &["promote", "--all", "--dry-run"]);
    run_change(&db, 6, &["promote", "--tenant", "acme"]);
    run_change(&db, 0, &["promote", "--type", "Shop.Absent"]);
    run_change(&db, 0, &["promote", "--min-attempts", "10"]);
    assert_eq!(waiting().await, [healthy]);

    for flags in [
        &["--min-attempts", "0"][..],
        &["--attempts", "0"],
        &["--never-attempted"],
        &["--where", "scope.t=acme"],
    ] {
        db.insert(row()).await;
        run_change(&db, 0, &[&["promote", "--all"], flags].concat());
        assert!(waiting().await.is_empty(), "{flags:?}");
    }
}

async fn generation_of(db: &TestDatabase, id: Uuid) -> String {
    db.scalar(&format!(
        "SELECT generation FROM wh_dead_letters WHERE source_id = '{id}'"
    ))
    .await
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_generation_is_that_of_the_newest_dead_letter(db: TestDatabase) {
    db.insert(DeadLetter::outbox().generation("0.9").at("0s"))
        .await;
    db.insert(DeadLetter::outbox().at("-1h")).await;

    let id = db.insert(Row::outbox()).await;
    let output = run_change(&db, 0, &["promote", &text(id)]);
    assert_eq!(generation_of(&db, id).await, GENERATION);
    assert_eq!(first_item(&output)["after"]["generation"], GENERATION);

    let recorded_sql = "SELECT parameters ->> 'generation' FROM whizbang_operator.operations";
    assert_eq!(db.scalar::<String>(recorded_sql).await, GENERATION);

    let id = db.insert(Row::outbox()).await;
    run_change(&db, 0, &["promote", &text(id), "--generation", "2.0+abc"]);
    assert_eq!(generation_of(&db, id).await, "2.0+abc");

    run_change(&db, 2, &["promote", &text(id), "--generation", " "]);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_placeholder_is_never_taken_for_the_services_generation(db: TestDatabase) {
    let promote = async |by_id: bool| {
        let id = db.insert(Row::outbox().attempts(1)).await;
        let selection = if by_id { text(id) } else { "--all".to_owned() };
        run_change(&db, 0, &["promote", &selection]);
        generation_of(&db, id).await
    };
    assert_eq!(promote(true).await, "unknown");
    assert_eq!(promote(false).await, "unknown");

    db.execute("UPDATE wh_schema_versions SET library_version = '0.900.0'")
        .await;
    assert_eq!(promote(false).await, "unknown");

    // A newer placeholder doesn't hide the generation of an older dead letter.
    db.execute("UPDATE wh_dead_letters SET generation = 'unknown'")
        .await;
    db.execute(
        "UPDATE wh_dead_letters SET generation = 'orders-7' WHERE dead_letter_id =
             (SELECT dead_letter_id FROM wh_dead_letters ORDER BY dead_letter_id LIMIT 1)",
    )
    .await;
    assert_eq!(promote(true).await, "orders-7");
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_row_is_kept_if_the_service_function_makes_no_dead_letter_of_it(db: TestDatabase) {
    seed_generation(&db).await;
    let good = db.insert(Row::outbox()).await;
    let bad = db.insert(Row::outbox().failed(ERROR)).await;
    let raising = db.insert(Row::outbox()).await;
    db.execute(&format!(
        "ALTER FUNCTION move_to_dead_letters RENAME TO really_move;
         CREATE FUNCTION move_to_dead_letters(a uuid, b text, c uuid, d int, e text, f uuid,
           g text) RETURNS uuid
         LANGUAGE plpgsql AS $$ BEGIN
             IF c = '{raising}' THEN RAISE EXCEPTION 'no such luck'; END IF;
             IF c <> '{bad}' THEN RETURN really_move(a, b, c, d, e, f, g); END IF;
             DELETE FROM wh_outbox WHERE message_id = c;
             RETURN NULL;
         END $$"
    ))
    .await;

    let output = run_change(
        &db,
        3,
        &["promote", &text(good), &text(bad), &text(raising)],
    );
    assert_eq!(
        item_codes(&output),
        [json!(null), json!("not-moved"), json!("not-moved")]
    );
    output.assert_stdout_contains("no such luck");

    let left: Vec<Uuid> = sqlx::query_scalar("SELECT message_id FROM wh_outbox ORDER BY 1")
        .fetch_all(&mut db.connect().await)
        .await
        .unwrap();
    assert_eq!(left, [bad, raising]);

    let summary = output.json()["summary"].clone();
    assert_eq!(
        (&summary["done"], &summary["failed"], &summary["matched"]),
        (&json!(1), &json!(2), &json!(3))
    );
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_row_is_recorded_as_it_was(db: TestDatabase) {
    seed_generation(&db).await;
    for table in WorkTable::ALL {
        let id = db.insert(table.row().failed(ERROR).attempts(7)).await;
        let output = run_change(&db, 0, &["promote", &text(id), "--ticket", "INC-7"]);
        let recorded: bool = db
            .scalar(&format!(
                "SELECT i.before ->> 'error' LIKE 'System.TimeoutException%'
                       AND (i.before ->> 'attempts')::int = 7 AND i.before ? 'stream_id'
                       AND i.dead_letter_id = d.dead_letter_id AND i.result = 'done'
                       AND o.ticket = 'INC-7' AND o.action = 'promote' AND o.state = 'settled'
                  FROM whizbang_operator.items AS i
                  JOIN whizbang_operator.operations AS o USING (operation_id)
                  JOIN wh_dead_letters AS d ON d.source_id = i.message_id
                 WHERE o.operation_id = '{}'",
                output.json()["summary"]["operation_id"].as_str().unwrap()
            ))
            .await;
        assert!(recorded, "{table:?}");
    }
}

#[suite::test(era(V0_2603))]
async fn an_inbox_row_without_state_row_is_refused_by_name(db: TestDatabase) {
    seed_generation(&db).await;
    let id = db.insert(Row::inbox().without_state()).await;
    let before = db.checksum_wh_tables().await;

    let output = run_change(&db, 6, &["promote", &text(id)]);

    assert_eq!(item_codes(&output), [json!("state-missing")]);
    assert!(
        first_item(&output)["message"]
            .as_str()
            .unwrap()
            .contains(&format!("whizbang retry {id}"))
    );
    assert_eq!(before, db.checksum_wh_tables().await);
}

#[suite::test(era(V0_962))]
async fn a_shared_table_still_gives_the_services_own_generation(db: TestDatabase) {
    add_billing_service(&db).await;

    let own = text(db.insert(Row::live_instance()).await);
    db.insert(
        DeadLetter::outbox()
            .generation("own")
            .column("dead_lettered_by", own),
    )
    .await;

    db.insert(
        DeadLetter::outbox()
            .generation("foreign")
            .column("dead_lettered_by", text(Uuid::now_v7())),
    )
    .await;

    let id = db.insert(Row::outbox()).await;
    run_change(&db, 2, &["promote", &text(id)]);
    run_change(&db, 0, &["promote", &text(id), "--schema", "orders_svc"]);
    assert_eq!(generation_of(&db, id).await, "own");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_dry_run_names_no_dead_letter(db: TestDatabase) {
    seed_generation(&db).await;
    for table in WorkTable::ALL {
        let id = text(db.insert(table.row().failed(ERROR)).await);
        let preview = first_item(&run_change(&db, 0, &["promote", &id, "--dry-run"]));
        assert_eq!(
            (&preview["result"], &preview["dead_letter_id"]),
            (&json!("pending"), &json!(null))
        );

        let done = first_item(&run_change(&db, 0, &["promote", &id]));
        let letter = done["dead_letter_id"].as_str().unwrap();
        let message = done["message"].as_str().unwrap();
        let without_id = message.replace(&format!(" Its dead letter is {letter}."), "");
        assert_ne!(without_id, message, "{table:?}");
        let predicted = preview["message"].as_str().unwrap();
        assert!(without_id.starts_with(predicted), "{table:?}: {predicted}");
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn no_earlier_dead_letter_brings_a_promoted_message_back(db: TestDatabase) {
    seed_generation(&db).await;
    let mut worker = Worker::start(&db).await;
    for (row, letter) in [
        (
            Row::outbox as fn() -> Row,
            DeadLetter::outbox as fn() -> Row,
        ),
        (Row::inbox, DeadLetter::inbox),
    ] {
        let message = db.insert(row()).await;
        let earlier = db.insert(letter().source(message).at("-1h")).await;
        let output = run_change(&db, 0, &["promote", &text(message)]);
        assert_eq!(first_item(&output)["warnings"], json!([]));

        let is_held: bool = db
            .scalar(&format!(
                "SELECT (recovery_status, operator_disposition) = (2, 2) FROM wh_dead_letters \
                 WHERE dead_letter_id = '{earlier}'"
            ))
            .await;
        assert!(is_held);
        assert_eq!(worker.recover_due(10).await, []);
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_unreplayable_row_gets_a_warning_and_can_be_undone(db: TestDatabase) {
    let mut screens = Screens::new();
    seed_generation(&db).await;
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;

    let row = || Row::perspective_event().attempts(3);
    let good = db.insert(row().stream(stream).event(event)).await;
    let gone = db
        .insert(row().stream(Uuid::now_v7()).event(Uuid::now_v7()))
        .await;
    let zero = db
        .insert(row().stream(Uuid::nil()).event(event).perspective("other"))
        .await;
    let [good, gone, zero] = &[good, gone, zero].map(text);

    let mut add_warnings = |output: &Output| {
        for index in 0..output.json()["data"].as_array().unwrap().len() {
            screens.add_field(output, &format!("/data/{index}/warnings"));
        }
    };
    add_warnings(&run_change(
        &db,
        0,
        &["promote", good, gone, zero, "--dry-run"],
    ));

    let output = run_change(&db, 0, &["promote", gone, zero]);
    add_warnings(&output);
    let mut undo = output.undo_command();
    undo.push("--allow-unknown-order");
    run_change(&db, 0, &undo);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_perspective_events")
            .await,
        3
    );
}

#[suite::test(full, era(V0_1024))]
async fn a_report_says_when_it_leaves_messages_of_the_operation_out(db: TestDatabase) {
    const PROMOTE: &str = "promote --report --generation g --reason test --yes";

    let mut screens = Screens::new();
    for count in [50, 51] {
        let mut promote = PROMOTE.to_owned();
        for _ in 0..count {
            promote.push_str(&format!(" {}", db.insert(Row::outbox()).await));
        }

        let mut output = Whizbang::new(&db)
            .args(promote.split(' '))
            .run()
            .expect_status(0);

        assert_eq!(output.stdout.matches("- message: ").count(), 50);

        // The ids would make the command line of the screen too long to read.
        output.args = format!("{PROMOTE} [{count} ids]");
        screens.add_stderr(&output);
    }
}

//! Which service owns a dead letter, when two services share a database.

use serde_json::json;
use uuid::Uuid;

use super::{
    OUT_OF_ORDER, expect_done, expect_done_item, expect_refused_item, fetch_dead_letter,
    replay_command,
};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::services::{BILLING, add_billing_service};

/// Adds a second service with its own tables and functions.
async fn add_service_with_functions(db: &TestDatabase) {
    add_billing_service(db).await;
    db.execute(&format!(
        "SET check_function_bodies = off;
         DO $$ DECLARE definition text; BEGIN
             FOR definition IN SELECT pg_get_functiondef(p.oid) FROM pg_proc AS p
                 WHERE p.pronamespace = '{SCHEMA}'::regnamespace AND p.prokind = 'f' LOOP
                 EXECUTE replace(definition, '{SCHEMA}', '{BILLING}');
             END LOOP;
         END $$"
    ))
    .await;
}

/// Inserts and promotes a message in one service. Returns the message and its dead letter.
async fn promote_in(db: &TestDatabase, schema: &str, table: WorkTable) -> (Uuid, Uuid) {
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;

    let message = db.insert(table.row().stream(stream).event(event)).await;
    if schema == BILLING {
        let halves: &[&str] = match (table, db.era()) {
            (
                WorkTable::Inbox,
                Era::V0_2603 | Era::V0_2624 | Era::V0_4521 | Era::StandAlone | Era::V0_8901,
            ) => &["wh_inbox_state", "wh_inbox"],
            (table, _) => &[table.name()],
        };

        for name in halves {
            db.execute(&format!(
                "WITH moved AS (DELETE FROM {SCHEMA}.{name} WHERE {key} = '{message}' RETURNING *)
                 INSERT INTO {BILLING}.{name} SELECT * FROM moved",
                key = table.key_column()
            ))
            .await;
        }
    }

    let args = [
        "promote",
        "--schema",
        schema,
        "--reason",
        "test",
        "--yes",
        "--generation",
        "1",
        "-o",
        "json",
    ];

    let output = Whizbang::new(db)
        .args(args)
        .args([message.to_string()])
        .run()
        .expect_status(0);

    (
        message,
        serde_json::from_value(output.json()["data"][0]["dead_letter_id"].clone()).unwrap(),
    )
}

/// Copies a dead letter to the other service, as happened when services stopped sharing the table
/// of 0.962.0.
async fn copy_dead_letter(db: &TestDatabase, letter: Uuid, from: &str, to: &str) {
    if db.era() != Era::V0_962 {
        db.execute(&format!(
            "INSERT INTO {to}.wh_dead_letters SELECT * FROM {from}.wh_dead_letters \
             WHERE dead_letter_id = '{letter}'"
        ))
        .await;
    }
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn what_another_service_promoted_is_foreign(db: TestDatabase) {
    add_service_with_functions(&db).await;
    for table in WorkTable::replayed_by_whizbang(db.era()) {
        let (message, letter) = promote_in(&db, BILLING, table).await;
        if db.era() != Era::V0_962 {
            // After 0.962.0 each service has its own dead-letter table, so the id is not found in
            // this one.
            let output = replay_command(&db, &[letter], &[])
                .run()
                .expect_status(6)
                .json();
            assert_eq!(output["data"][0]["code"], "not-found");
        }

        copy_dead_letter(&db, letter, BILLING, SCHEMA).await;
        let before = db.checksum_wh_tables().await;
        for id in [letter, message] {
            let everything = [
                OUT_OF_ORDER,
                "--assume-own",
                "--allow-lossy",
                "--again",
                "--override-disposition",
            ];
            let item = expect_refused_item(&db, id, &everything, "foreign");
            let expected =
                format!("It belongs to another service (promoted in service '{BILLING}').");
            assert_eq!(item["message"], json!(expected), "{table:?}");
        }

        assert_eq!(db.checksum_wh_tables().await, before, "{table:?}");
    }
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn what_we_promoted_is_ours_whoever_else_has_a_copy(db: TestDatabase) {
    add_service_with_functions(&db).await;
    for table in
        WorkTable::replayed_by_whizbang(db.era()).filter(|&table| table != WorkTable::Perspective)
    {
        let (_, letter) = promote_in(&db, SCHEMA, table).await;
        copy_dead_letter(&db, letter, SCHEMA, BILLING).await;
        let item = expect_done_item(&db, letter, &[OUT_OF_ORDER]);
        assert_eq!(item["after"]["owner"], "own", "{item}");

        if db.era() != Era::V0_962 {
            assert!(item["warnings"].to_string().contains(BILLING), "{item}");
        }
        assert_eq!(
            fetch_dead_letter(&db, letter).await["recovery_status"],
            db.era().status_once_back()
        );
    }
}

/// A second service of the same database.
async fn add_second_service(db: &TestDatabase) {
    db.execute(
        "CREATE SCHEMA billing;
         CREATE TABLE billing.wh_outbox (LIKE wh_outbox);
         CREATE TABLE billing.wh_service_instances (LIKE wh_service_instances);
         CREATE TABLE billing.wh_message_deduplication (LIKE wh_message_deduplication);
         CREATE TABLE billing.wh_event_store (LIKE wh_event_store);",
    )
    .await;
    if db.era() > Era::V0_962 {
        db.execute("CREATE TABLE billing.wh_dead_letters (LIKE wh_dead_letters)")
            .await;
    }
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn another_services_dead_letter_is_refused(db: TestDatabase) {
    add_second_service(&db).await;
    let mover = Uuid::now_v7();
    db.execute(&format!(
        "INSERT INTO billing.wh_service_instances (instance_id, service_name, host_name,
           process_id, started_at, last_heartbeat_at)
         VALUES ('{mover}', 'billing', 'host', 1, now(), now())"
    ))
    .await;

    let letter = db
        .insert(DeadLetter::outbox_without_stream().column("dead_lettered_by", json!(mover)))
        .await;

    let item = expect_refused_item(&db, letter, &["--assume-own"], "foreign");
    assert!(
        item["message"].as_str().unwrap().contains("billing"),
        "{item}"
    );
}

// From 0.2624.0 on, inbox messages return through the service's store (see received.rs).
#[suite::test(any_era(V0_962, V0_1024, V0_2603))]
async fn a_message_that_only_another_service_received_is_refused(db: TestDatabase) {
    add_second_service(&db).await;
    let message = Uuid::now_v7();
    db.insert(Row::deduplication(message, 1)).await;
    db.execute(
        "INSERT INTO billing.wh_message_deduplication SELECT * FROM wh_message_deduplication;
         DELETE FROM wh_message_deduplication",
    )
    .await;
    let letter = db.insert(DeadLetter::inbox().source(message)).await;

    expect_refused_item(&db, letter, &["--assume-own"], "foreign");
}

#[suite::test(each_era)]
async fn a_dead_letter_without_a_copy_is_its_tables_own(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    add_second_service(&db).await;

    assert_eq!(expect_done_item(&db, letter, &[])["after"]["owner"], "own");
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_unknown_owner_needs_assume_own_among_several_services(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    add_second_service(&db).await;
    copy_dead_letter(&db, letter, SCHEMA, "billing").await;

    expect_refused_item(&db, letter, &[], "owner-unknown");
    assert_eq!(
        expect_done_item(&db, letter, &["--assume-own"])["after"]["owner"],
        "unknown"
    );

    // A dead letter belongs to this service if one of its instances created it.
    let instance = db.insert(Row::gone_instance()).await;
    let letter = db
        .insert(DeadLetter::outbox_without_stream().column("dead_lettered_by", json!(instance)))
        .await;
    assert_eq!(expect_done_item(&db, letter, &[])["after"]["owner"], "own");
}

// From 0.2624.0 on, inbox messages return through the service's store (see received.rs).
#[suite::test(any_era(V0_962, V0_1024, V0_2603))]
async fn a_message_that_this_service_received_is_its_own(db: TestDatabase) {
    db.insert(Row::unrelated_stored_event()).await;
    add_second_service(&db).await;
    let message = Uuid::now_v7();
    db.insert(Row::deduplication(message, 1)).await;
    let letter = db.insert(DeadLetter::inbox().source(message)).await;

    assert_eq!(expect_done_item(&db, letter, &[])["after"]["owner"], "own");
}

#[suite::test(any_era)]
async fn a_copy_elsewhere_is_named(db: TestDatabase) {
    let mut screens = Screens::new();
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    db.execute("CREATE TABLE public.wh_dead_letters AS SELECT * FROM orders_svc.wh_dead_letters")
        .await;

    screens.add_field(&expect_done(&db, letter, &[]), "/data/0/warnings");

    let copy: bool = db
        .scalar("SELECT recovered_at IS NULL FROM public.wh_dead_letters")
        .await;
    assert!(copy, "the copy is left alone");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn another_services_incarnation_is_never_superseded(db: TestDatabase) {
    add_second_service(&db).await;
    let message = Uuid::now_v7();
    let mover = Uuid::now_v7();
    db.execute(&format!(
        "INSERT INTO billing.wh_service_instances (instance_id, service_name, host_name,
           process_id, started_at, last_heartbeat_at)
         VALUES ('{mover}', 'billing', 'host', 1, now(), now())"
    ))
    .await;

    let instance = db.insert(Row::live_instance()).await;
    let theirs = DeadLetter::outbox_without_stream()
        .source(message)
        .at("-2h")
        .column("dead_lettered_by", json!(mover));
    let theirs = db.insert(theirs).await;
    let ours = DeadLetter::outbox_without_stream()
        .source(message)
        .at("-1h")
        .column("dead_lettered_by", json!(instance));
    db.insert(ours).await;

    expect_done_item(&db, message, &["--supersede-older"]);
    assert_eq!(fetch_dead_letter(&db, theirs).await["recovery_status"], 0);
}

#[suite::test(era(V0_962))]
async fn nobody_is_advised_to_give_up_what_another_service_can_replay(db: TestDatabase) {
    add_billing_service(&db).await;
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let letter = DeadLetter::perspective().stream(stream).event(event);
    let id = db
        .insert(letter.column("recovery_attempts", 9))
        .await
        .to_string();

    let show = Whizbang::new(&db).args(["dlq", "show", &id, "--schema", BILLING]);
    let output = show.run().expect_status(0);

    assert!(!output.stdout.contains("give-up"), "{output:#?}");
    Screens::new().add(&output);
}

#[suite::test(any_era(V0_962, V0_1024))]
async fn giving_up_is_still_advised_if_the_only_service_lacks_the_event(db: TestDatabase) {
    let letter = DeadLetter::perspective().column("recovery_attempts", 9);
    let id = db.insert(letter).await.to_string();

    let output = Whizbang::new(&db).args(["dlq", "show", &id]).run();

    output
        .expect_status(0)
        .assert_stdout_contains(&format!("whizbang dlq give-up {id}"));
}

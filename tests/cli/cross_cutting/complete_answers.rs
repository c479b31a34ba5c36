//! A list says when it is incomplete, and a filter or a piped table selects exactly what it names.

use serde_json::json;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

fn with_payload(payload: &serde_json::Value) -> Row {
    let envelope = json!({"event_data": {"p": payload}, "metadata": {}});
    DeadLetter::outbox_without_stream().column("envelope", envelope)
}

async fn list_held(db: &TestDatabase) -> Vec<Uuid> {
    db.scalar(
        "SELECT ARRAY(SELECT dead_letter_id FROM wh_dead_letters WHERE operator_disposition = 2)",
    )
    .await
}

#[suite::test(era(StandAlone))]
async fn a_list_that_is_cut_off_says_how_to_get_all(db: TestDatabase) {
    for _ in 0..51 {
        db.insert(DeadLetter::outbox()).await;
    }

    for flags in [
        "-o json -q",
        "-o table",
        "-o json --columns dead_letter_id,payload.Total",
    ] {
        let list = run(&db, &format!("dlq list {flags}")).expect_status(0);
        list.assert_stderr_contains("50 of 51 rows. Use --limit 51");
    }
    run(&db, "dlq list --all").assert_stderr_contains("--limit");
    assert_eq!(run(&db, "dlq list -o csv --limit 51").stderr, "");
    assert_eq!(run(&db, "dlq list -o csv --limit 5 -q").stderr, "");
}

#[suite::test(each_era(V0_1024, StandAlone))]
async fn values_of_one_path_are_alternatives_also_for_projections(db: TestDatabase) {
    for (order, shop) in [("A", 1), ("B", 1), ("B", 2), ("C", 1)] {
        db.insert(with_payload(&json!({"Order": order, "Shop": shop})))
            .await;
    }
    let event = Row::stored_event(Uuid::now_v7(), 1).column("event_data", json!({"Order": "A"}));
    let event = db.insert(event).await;
    db.insert(DeadLetter::perspective().event(event)).await;

    let count = |filter| {
        run(&db, &format!("dlq list -o ids {filter}"))
            .stdout
            .lines()
            .count()
    };
    let either = "--where payload.Order=A --where payload.Order=B";
    assert_eq!(count(either), 4);
    assert_eq!(count(&format!("{either} --where payload.Shop=1")), 2);
}

#[suite::test(era(StandAlone))]
async fn a_table_gives_only_its_id_column(db: TestDatabase) {
    let mentioned = db.insert(DeadLetter::outbox()).await;
    let letter = with_payload(&json!({"CausedBy": mentioned})).message_type("Receipt");
    let letter = db.insert(letter).await;
    let list = |flags| run(&db, &format!("dlq list --type Receipt --columns {flags}")).stdout;
    let hold = |input: &str| {
        let hold = ["dlq", "hold", "-", "--reason", "r", "--yes"];
        Whizbang::new(&db).args(hold).stdin(input).run()
    };

    hold(&format!("{letter}\tReceipt\t{mentioned}\n")).expect_status(2);
    hold(&list("payload.CausedBy,message_type"));
    hold(&list("payload.CausedBy,message_type -o markdown"));
    let table = run(
        &db,
        "dlq list --type Receipt --columns payload.CausedBy,dead_letter_id",
    );
    table.assert_stderr_contains("keep its header");
    hold(&Vec::from_iter(table.stdout.lines().rev()).join("\n")).expect_status(2);
    assert!(list_held(&db).await.is_empty());

    for input in [
        list("payload.CausedBy,dead_letter_id"),
        list("dead_letter_id,payload.CausedBy,message_type"),
        format!("Failed parcels,,\n,,\ndead_letter_id,type,order\n{letter},Receipt,SO-1\n"),
    ] {
        hold(&input).expect_status(0);
        assert_eq!(list_held(&db).await, [letter], "{input}");
        db.execute("UPDATE wh_dead_letters SET operator_disposition = 0, recovery_status = 0")
            .await;
    }
}

#[suite::test(era(StandAlone))]
async fn find_begins_with_its_verdict(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let payload = json!({"Order": "SO-7"});
    for version in [1, 2] {
        db.insert(Row::stored_event(stream, version).column("event_data", payload.clone()))
            .await;
    }
    let verdict = || {
        run(&db, "find SO-7")
            .stdout
            .lines()
            .next()
            .unwrap()
            .to_owned()
    };
    assert!(verdict().starts_with("SO-7 has no queued or failed"));

    db.insert(Row::outbox().stream(stream).at("-1h").parked())
        .await;
    db.insert(Row::outbox().stream(stream).body(json!({"p": payload})))
        .await;
    assert!(verdict().ends_with("is blocked."), "{}", verdict());
    db.execute("DELETE FROM wh_outbox").await;

    let message = Uuid::now_v7();
    let letter = || with_payload(&payload).stream(stream).source(message);
    db.insert(letter().recovered().at("-2h")).await;
    let letter = db.insert(letter().needs_decision().at("-5m")).await;
    assert!(verdict().starts_with("SO-7 has been stuck for at least 2h"));
    run(&db, "find SO-7 --in events").assert_stdout_contains("The search is incomplete");

    run(&db, &format!("dlq give-up {letter} --reason r --yes")).expect_status(0);
    assert!(verdict().ends_with("will never run."));

    let row = Row::outbox().stream(stream).body(json!({"p": payload}));
    db.insert(row.scheduled_in("2 days")).await;
    assert!(verdict().starts_with("SO-7 is held up"));
}

#[suite::test(era(StandAlone))]
async fn find_reports_an_order_whose_saga_is_stuck(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = Row::stored_event(stream, 1).column("event_data", json!({"Order": "SO-7"}));
    db.insert(event).await;

    for (state, is_stuck) in [("PAID", true), ("DONE", false)] {
        let config = format!(
            r#"[saga.order]
               query = """SELECT '{stream}'::uuid AS saga_id, '{state}' AS state,
                          now() - interval '3h' AS started_at, now() - interval '3h' AS updated_at"""
               terminal = ["DONE"]
               sla = '30m'"#
        );
        let find = Whizbang::new(&db).config(&config).args(["find", "SO-7"]);
        let find = find.run().expect_status(0);
        assert_eq!(find.stdout.starts_with("The order saga of SO-7"), is_stuck);
        assert_eq!(find.stderr.contains("saga show"), is_stuck);
    }
}

#[suite::test(era(StandAlone))]
async fn find_advises_on_the_dead_letter_that_needs_a_person(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let letter = |key: &str| with_payload(&json!({key: "SO-7"})).stream(stream);
    let closed = db.insert(letter("Reference").recovered()).await;
    db.insert(letter("Order").error("deadlock").at("-90m"))
        .await;
    db.insert(letter("Order").error("a bug").needs_decision().at("-1h"))
        .await;

    let find = run(&db, "find SO-7");

    assert_eq!(find.stdout.lines().nth(1), Some("  a bug"));
    assert!(!find.stdout.contains("was recovered"), "{find:#?}");
    assert!(!find.stderr.contains(&closed.to_string()), "{find:#?}");
}

#[suite::test]
fn config_check_warns_about_every_profile() {
    let config = "[profile.eu]\nurl = 'postgresql://db.example/a'\n\
                  [[classify]]\nname = 'r'\nsignature = '0123456789abcdef'\nverdict = 'compensate'";
    for flags in [&[][..], &["--profile", "eu"]] {
        let check = Whizbang::without_database().config(config);
        let check = check.args(["config", "check"]).args(flags).run();
        assert_eq!(
            check.stdout.matches("no job refunds").count(),
            1,
            "{check:?}"
        );
    }
}

#[suite::test(era(StandAlone))]
async fn a_refused_approver_is_not_told_to_get_write_access(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    db.execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('hold', 0)")
        .await;
    run(&db, &format!("dlq hold {letter} --reason r --yes")).expect_status(5);
    let plan = "SELECT operation_id::text FROM whizbang_operator.operations WHERE action = 'hold'";
    let plan: String = db.scalar(plan).await;
    let (role, url) = db.create_role().await;
    let grants = run(&db, &format!("migrate grants --role {role} --read-only"));
    db.execute(&grants.stdout).await;

    let approve = format!("operation approve {plan} --reason r --yes --database-url");
    let refused = Whizbang::new(&db)
        .args(approve.split(' '))
        .args([url])
        .run();

    let refused = refused.expect_status(9);
    assert_eq!(refused.stderr.matches("hint:").count(), 1, "{refused:#?}");
    refused.assert_stderr_contains("--approver");
}

#[suite::test(era(StandAlone))]
async fn a_list_says_how_many_rows_lack_a_payload_field(db: TestDatabase) {
    for payload in [
        json!({"Order": "A", "Sum": 1}),
        json!({"OrderNo": "B", "Sum": 2}),
    ] {
        db.insert(DeadLetter::outbox().body(json!({"p": payload})))
            .await;
    }
    let list = |flags: &str| {
        let line = format!("dlq list -o csv --columns {flags}");
        Whizbang::new(&db)
            .args(line.split(' '))
            .run()
            .expect_status(0)
            .stderr
    };

    assert!(list("payload.Order").contains("1 of 2"));
    assert!(!list("payload.Sum").contains("of 2"));
    assert_eq!(list("payload.Order --quiet"), "");
}

//! The arguments of `stream blocked`: ids of any kind, `--where`, `--wide` and `--schema`.

use serde_json::json;
use uuid::Uuid;

use super::{find_remedy, run};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(any_era)]
async fn any_id_leads_to_its_stream(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let head = db
        .insert(Row::outbox().stream(stream).at("-9m").parked())
        .await;
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let message = Uuid::now_v7();
    let dead = db
        .insert(DeadLetter::outbox().stream(stream).source(message))
        .await;

    for id in [stream, head, event, message, dead] {
        let report = run(&db, &["stream", "blocked", &id.to_string()]);
        assert_eq!(report["data"][0]["message_id"], json!(head), "{id}");
        assert_eq!(report["summary"]["dead_letters"], 1);
        let show = run(&db, &["stream", "show", &id.to_string()]);
        assert_eq!(show["data"].as_array().unwrap().len(), 2, "{id}");
    }

    let past = Uuid::now_v7();
    db.insert(Row::stored_event(past, 1)).await;
    let nothing = Whizbang::new(&db)
        .args(["stream", "blocked", &past.to_string(), "--fail-if-empty"])
        .run()
        .expect_status(4);
    screens.add(&nothing);

    Whizbang::new(&db)
        .args(["stream", "blocked", "no-id"])
        .run()
        .expect_status(2);
}

#[suite::test(quick, any_era)]
async fn an_unknown_id_is_not_reported_as_unblocked(db: TestDatabase) {
    let mut screens = Screens::new();
    let typo = Uuid::now_v7().to_string();
    for verb in ["blocked", "show"] {
        let answer = Whizbang::new(&db)
            .args(["stream", verb, &typo])
            .run()
            .expect_status(6);
        screens.add(&answer);
    }

    let inbox = Uuid::now_v7();
    db.insert(Row::inbox().stream(inbox)).await;
    for verb in ["blocked", "show"] {
        Whizbang::new(&db)
            .args(["stream", verb, &inbox.to_string()])
            .run()
            .expect_status(0);
    }
}

#[suite::test(any_era)]
async fn a_table_in_which_the_stream_is_not_blocked_is_only_mentioned(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    db.insert(Row::outbox().stream(stream).at("-9m").parked())
        .await;

    let inbox = db.insert(Row::inbox().stream(stream).at("-9m")).await;
    let shown = Whizbang::new(&db)
        .args(["stream", "blocked", &stream.to_string()])
        .run()
        .expect_status(0);
    shown.assert_stderr_contains("whizbang promote");
    assert!(!shown.stdout.contains(&inbox.to_string()), "{shown:?}");
    screens.add(&shown);

    let wide = Whizbang::new(&db)
        .args(["stream", "blocked", &stream.to_string(), "--wide"])
        .run()
        .expect_status(0);
    wide.assert_stdout_contains(&inbox.to_string());
    screens.add(&wide);

    let json = run(&db, &["stream", "blocked", &stream.to_string()]);
    let remedies = json["data"][1]["remedies"].as_array().unwrap();
    assert_eq!(
        remedies.len(),
        1,
        "nobody is alive to take it, which no verb changes"
    );
}

#[suite::test(any_era)]
async fn commands_name_the_schema_that_was_given(db: TestDatabase) {
    db.insert(DeadLetter::outbox()).await;
    let stream = Uuid::now_v7();
    let head = db
        .insert(Row::outbox().stream(stream).at("-9m").parked())
        .await;

    let report = run(
        &db,
        &[
            "stream",
            "blocked",
            &stream.to_string(),
            "--schema",
            "orders_svc",
        ],
    );
    assert_eq!(
        find_remedy(&report["data"][0], "promote")["command"],
        format!("whizbang promote {head} --schema orders_svc --reason '..'")
    );

    let table = Whizbang::new(&db)
        .args(["stream", "blocked", &stream.to_string()])
        .run()
        .expect_status(0);
    table.assert_stdout_contains("is stuck in the outbox");
    table.assert_stderr_contains(&format!(" whizbang promote {head} --reason '..'"));

    let ids = Whizbang::new(&db)
        .args(["stream", "blocked", &stream.to_string(), "-o", "ids"])
        .run();
    assert_eq!(ids.stdout, format!("{head}\n"));
}

#[suite::test(any_era)]
async fn the_where_flag_leads_from_an_order_to_its_stream(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let other = Uuid::now_v7();
    for (stream, order) in [(stream, "4712"), (other, "4713")] {
        db.insert(Row::outbox().stream(stream).at("-9m").parked())
            .await;

        // The order is in a follower, not in the head.
        db.insert(
            Row::outbox()
                .stream(stream)
                .at("-8m")
                .body(json!({"order": {"no": order}})),
        )
        .await;
    }

    let blocked = run(&db, &["stream", "blocked", "--where", "order.no=4712"]);
    let streams: Vec<_> = blocked["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| &row["stream_id"])
        .collect();
    assert_eq!(streams, [&json!(stream)]);

    let show = run(&db, &["stream", "show", "--where", "order.no=4712"]);
    let rows = show["data"].as_array().unwrap();
    assert_eq!(rows.len(), 2, "the whole stream");
    assert!(rows.iter().all(|row| row["stream_id"] == json!(stream)));

    let within = run(
        &db,
        &[
            "stream",
            "show",
            &stream.to_string(),
            "--where",
            "order.no=4712",
        ],
    );
    assert_eq!(
        within["data"].as_array().unwrap().len(),
        1,
        "the message alone"
    );

    let projection = Uuid::now_v7();
    let event = db
        .insert(Row::stored_event(projection, 1).body(json!({"order": {"no": "4714"}})))
        .await;
    db.insert(
        Row::perspective_event()
            .stream(projection)
            .event(event)
            .parked(),
    )
    .await;
    let blocked = run(&db, &["stream", "blocked", "--where", "order.no=4714"]);
    assert_eq!(blocked["data"][0]["stream_id"], json!(projection));
}

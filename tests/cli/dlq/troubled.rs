//! `dlq list --work`, and the columns that all lists of messages share.

use std::collections::BTreeMap;

use serde_json::json;
use uuid::Uuid;

use super::{data_rows, run};
use crate::support::change::make_change;
use crate::support::command::Output;
use crate::support::data::{DeadLetter, PERSPECTIVE};
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::row::Row;
use crate::support::screens::Screens;

const ERROR: &str = "System.TimeoutException: no mail server\n   at Shop.Mail.Send()";

fn run_line(db: &TestDatabase, line: &str) -> Output {
    run(db, &Vec::from_iter(line.split(' '))).expect_status(0)
}

fn list_statuses(db: &TestDatabase, flags: &str) -> BTreeMap<Uuid, String> {
    let rows = data_rows(&run_line(db, &format!("dlq list --work {flags}")));
    let to_entry = |row: &serde_json::Value| {
        let text = |key: &str| row[key].as_str().unwrap().to_owned();
        (text("id").parse().unwrap(), text("status"))
    };
    rows.iter().map(to_entry).collect()
}

/// Returns the status of each message that is in trouble.
async fn insert_incident(db: &TestDatabase) -> BTreeMap<Uuid, String> {
    let [failing, parked, healthy] = std::array::from_fn(|_| Uuid::now_v7());
    let in_stream = |stream, at| Row::outbox().stream(stream).at(at);
    let head = in_stream(failing, "-9m").attempts(3).failed(ERROR);
    let troubled = [
        (head.scheduled_in("2m"), "failing"),
        (in_stream(failing, "-8m").with_tenant(), "blocked"),
        (Row::inbox().at("-7m").attempts(3), "failing"),
        (in_stream(parked, "-6m"), "parked"),
        (in_stream(parked, "-5m"), "blocked"),
        (
            DeadLetter::outbox().at("-4m").needs_decision(),
            "needs-decision",
        ),
    ];

    db.insert(in_stream(failing, "-10m")).await;
    let mut statuses = BTreeMap::new();
    for (row, status) in troubled {
        statuses.insert(db.insert(row).await, status.to_owned());
    }
    for row in [
        in_stream(healthy, "-3m").scheduled_in("1h"),
        in_stream(healthy, "-2m"),
        DeadLetter::outbox().recovered(),
    ] {
        db.insert(row).await;
    }

    let (head, _) = statuses
        .iter()
        .find(|(_, status)| *status == "parked")
        .unwrap();
    make_change(db, &format!("park {head} --until +2h"));
    statuses
}

#[suite::test(quick, any_era)]
async fn it_lists_what_is_dead_failing_parked_or_behind_those(db: TestDatabase) {
    let expected = insert_incident(&db).await;

    assert_eq!(list_statuses(&db, "-o json"), expected);
    assert_eq!(list_statuses(&db, "--since 330s -o json").len(), 2);
    assert_eq!(list_statuses(&db, "--table inbox -o json").len(), 1);
    assert_eq!(
        list_statuses(&db, "--error-contains mail --cause transient -o json").len(),
        1
    );
    let without_error = list_statuses(&db, "--group none -o json");
    assert!(without_error.values().any(|status| status == "failing"));
    assert!(without_error.values().all(|status| status != "blocked"));
    let of_tenant = list_statuses(&db, "--tenant acme -o json");
    assert_eq!(Vec::from_iter(of_tenant.values()), ["blocked"]);
}

#[suite::test(era(V0_8901))]
async fn pages_have_each_message_once_in_either_order(db: TestDatabase) {
    insert_incident(&db).await;
    Screens::new().add(&run_line(&db, "dlq list --work"));

    for order in ["newest", "oldest"] {
        let list = format!("dlq list --work --sort {order} -o json");
        let mut paged = Vec::new();
        let mut start = String::new();
        loop {
            let page = run_line(&db, &format!("{list} --limit 2{start}"));
            paged.extend(data_rows(&page));
            match page.json()["page"]["next"].as_str() {
                Some(cursor) => start = format!(" --after {cursor}"),
                None => break,
            }
        }
        assert_eq!(paged, data_rows(&run_line(&db, &list)));
    }
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn every_list_names_a_projection_item_in_the_same_way(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let stored = |version| Row::stored_event(stream, version).with_tenant();
    let event = db.insert(stored(1).body(json!({"Order": "SO-7"}))).await;
    let letter = DeadLetter::perspective().stream(stream).event(event);
    db.insert(letter.error(ERROR).at("-1h")).await;
    let item = Row::perspective_event().stream(stream).event(event);
    db.insert(
        item.attempts(11)
            .failures(11)
            .failed(ERROR)
            .scheduled_in("2m"),
    )
    .await;
    let follower = Row::perspective_event().stream(stream);
    db.insert(follower.event(db.insert(stored(2)).await)).await;

    let columns = "service,tenant,message_type,type,headline,event_id,event_type,payload.Order";
    let expected = format!(
        "{SCHEMA},acme,{PERSPECTIVE},{PERSPECTIVE},Timeout: no mail server,{event},OrderPlaced,SO-7"
    );
    let show = format!("stream show {stream}");
    for list in [
        "dlq list",
        "dlq list --work",
        "dlq due",
        "poison list",
        "stream blocked",
        &show,
    ] {
        let csv = run_line(&db, &format!("{list} -o csv --columns {columns}")).stdout;
        assert!(csv.lines().any(|line| line == expected), "{list}: {csv}");

        let rows = data_rows(&run_line(&db, &format!("{list} -o json")));
        let failed = rows.iter().find(|row| !row["error"].is_null()).unwrap();
        assert_eq!(failed["service"], SCHEMA, "{list}");
        assert!(
            list == show || failed["cause"] == "transient",
            "{list}: {failed}"
        );
    }
}

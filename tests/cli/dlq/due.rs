//! `dlq due`: which dead letters the service will recover automatically, and when.

use serde_json::{Value, json};

use super::dispositions::is_due;
use super::{data_rows, run};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::time;
use crate::support::screens::Screens;

#[suite::test(quick, each_era)]
async fn due_lists_what_the_service_recovers_by_itself(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_2603, Era::V0_4521]);
    let letter = DeadLetter::outbox;
    let later = db
        .insert(letter().column("next_recovery_at", time("2h")).reason(2))
        .await;
    let once = db.insert(letter().at("-2h").reason(5)).await;

    let overdue = db
        .insert(
            letter()
                .at("-2h")
                .column("next_recovery_at", time("-1h"))
                .reason(4),
        )
        .await;

    let began = db.insert(letter().at("-30m").recovering()).await;
    for row in [
        letter().needs_decision(),
        letter().given_up(),
        letter().column("operator_disposition", 2),
        letter().column("operator_disposition", 3),
        letter().recovered().column("recovered_at", time("0s")),
    ] {
        db.insert(row).await;
    }

    let due = run(&db, &["dlq", "due", "-o", "json"]).expect_status(0);
    let rows: Vec<_> = data_rows(&due)
        .iter()
        .map(|row| {
            (
                row["dead_letter_id"].clone(),
                row["what"].clone(),
                row["attempt"].clone(),
            )
        })
        .collect();

    let mut expected = vec![
        (json!(once), json!("recover"), json!("1 of 1")),
        (json!(overdue), json!("hold"), Value::Null),
        (json!(began), json!("nothing"), Value::Null),
        (json!(later), json!("recover"), json!("1 of 3")),
    ];

    if db.era() >= Era::V0_2624 {
        // The third dead letter is not due, because its message is already requeued.
        expected.remove(2);
    }

    assert_eq!(rows, expected);

    // The service's own function fetches the same rows once they are due.
    let fetched: i64 = db
        .scalar("SELECT count(*) FROM fetch_dead_letters_due(now() + interval '1 day', 100)")
        .await;
    assert_eq!(fetched, 4);

    let table = run(&db, &["dlq", "due"]).expect_status(0);
    screens.add_stderr(&table);
    table.assert_stderr_contains("10m");
    assert!(
        table.stdout.contains("in 2h") || table.stdout.contains("in 1h 59m"),
        "{}",
        table.stdout
    );
}

#[suite::test(any_era)]
async fn due_pages_by_time(db: TestDatabase) {
    let mut expected = Vec::new();
    for minutes in [30, 10, 20] {
        let row = DeadLetter::inbox().column("next_recovery_at", time(&format!("{minutes}m")));
        expected.push((minutes, db.insert(row).await));
    }

    expected.sort();
    let mut seen = Vec::new();
    let mut after = None::<String>;
    loop {
        let mut args = vec!["dlq", "due", "--limit", "1", "-o", "json"];
        if let Some(cursor) = &after {
            args.extend(["--after", cursor]);
        }

        let page = run(&db, &args).expect_status(0);
        seen.extend(
            data_rows(&page)
                .iter()
                .map(|row| row["dead_letter_id"].clone()),
        );
        after = page.json()["page"]["next"].as_str().map(str::to_owned);
        if after.is_none() {
            break;
        }
    }

    assert_eq!(
        seen,
        expected.iter().map(|(_, id)| json!(id)).collect::<Vec<_>>()
    );
}

#[suite::test(each_era)]
async fn due_at_once_comes_before_due_never(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_2603, Era::V0_4521]);
    let never = db
        .insert(DeadLetter::inbox().column("next_recovery_at", "infinity"))
        .await;
    let at_once = db
        .insert(DeadLetter::inbox().column("dead_lettered_at", "infinity"))
        .await;

    let listed = run(&db, &["dlq", "due", "-o", "ids"])
        .expect_status(0)
        .stdout;
    assert_eq!(listed, format!("{at_once}\n{never}\n"));

    // An infinite due time means never. An infinite time of a past event is not reworded.
    let columns = ["--columns", "due_at,dead_lettered_at"];
    let table = run(&db, &[&["dlq", "due"], &columns[..]].concat()).expect_status(0);
    screens.add(&table);
}

#[suite::test(each_era)]
async fn due_takes_the_filters_of_the_list(db: TestDatabase) {
    let mut screens = Screens::new();
    let error = "System.TimeoutException: timed out";
    let wanted = DeadLetter::outbox()
        .reason(8)
        .error(error)
        .destination("billing")
        .at("-3h");
    let wanted = db
        .insert(
            wanted
                .body(json!({"order": 4711}))
                .message_type("Shop.Bill, Shop"),
        )
        .await;

    let other = db.insert(DeadLetter::inbox().recovering().at("-10m")).await;
    let due = |args: &[&str]| -> Vec<String> {
        let output = run(&db, &[&["dlq", "due", "-o", "ids"], args].concat()).expect_status(0);
        output.stdout.lines().map(str::to_owned).collect()
    };
    let listed = run(&db, &["dlq", "list", "--table", "outbox", "-o", "json"]);
    let signature = data_rows(&listed)[0]["signature"]
        .as_str()
        .unwrap()
        .to_owned();

    for filter in [
        ["--table", "outbox"],
        ["--failed-with", "throttled"],
        ["--type", "Shop.Bill*"],
        ["--status", "will-be-retried"],
        ["--error-contains", "timed out"],
        ["--signature", &signature],
        ["--older-than", "1h"],
        ["--destination", "bill*"],
        ["--where", "order=4711"],
    ] {
        assert_eq!(due(&filter), [wanted.to_string()], "{filter:?}");
    }

    let began = if db.era() >= Era::V0_2624 {
        vec![]
    } else {
        vec![other.to_string()]
    };
    assert_eq!(due(&["--status", "needs-decision"]), began);

    let never = run(&db, &["dlq", "due", "--status", "on-hold"]).expect_status(2);
    screens.add(&never);
}

#[suite::test(each_era)]
async fn due_does_not_promise_to_recover_into_an_unknown_table(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db
        .insert(DeadLetter::outbox().column("source_table", "wh_archive"))
        .await;

    let output = run(&db, &["dlq", "due", "-o", "json"]).expect_status(0);

    let due = data_rows(&output);
    assert_eq!(
        (&due[0]["what"], &due[0]["attempt"]),
        (&json!("unknown"), &Value::Null)
    );
    screens.add_field(&output, "/data/0/outlook");

    // The service cannot recover it either. Before 0.2624.0, the attempt leaves it marked as
    // recovering.
    let recovered: bool = db
        .scalar(&format!("SELECT recover_dead_letter('{id}')"))
        .await;
    let status: i32 = db
        .scalar(&format!(
            "SELECT recovery_status FROM wh_dead_letters WHERE dead_letter_id = '{id}'"
        ))
        .await;
    assert_eq!(
        (recovered, status),
        (false, i32::from(db.era() < Era::V0_2624))
    );
}

#[suite::test(any_era)]
async fn due_continues_after_a_row_that_cannot_be_read(db: TestDatabase) {
    let mut due = Vec::new();
    for minutes in [1, 2, 3] {
        let row = DeadLetter::inbox().column("next_recovery_at", time(&format!("{minutes}m")));
        due.push(db.insert(row).await);
    }

    db.execute(&format!(
        "ALTER TABLE wh_dead_letters ALTER failure_reason DROP NOT NULL;
         UPDATE wh_dead_letters SET failure_reason = NULL WHERE dead_letter_id = '{}'",
        due[1]
    ))
    .await;

    let first = run(&db, &["dlq", "due", "--limit", "2", "-o", "json"]).expect_status(0);
    assert_eq!(data_rows(&first)[1]["dead_letter_id"], json!(due[1]));

    let cursor = first.json()["page"]["next"].as_str().unwrap().to_owned();
    let last = run(&db, &["dlq", "due", "--after", &cursor, "-o", "ids"]).expect_status(0);
    assert_eq!(last.stdout.trim(), due[2].to_string());
}

#[suite::test(any_era)]
async fn a_cursor_that_begins_with_a_minus_sign_is_accepted(db: TestDatabase) {
    let first = db
        .insert(DeadLetter::outbox().column("dead_lettered_at", "-infinity"))
        .await;
    let second = db
        .insert(DeadLetter::outbox().column("dead_lettered_at", "1969-07-20T20:17:40Z"))
        .await;
    let third = db.insert(DeadLetter::outbox()).await;
    let mut shown = Vec::new();
    let mut after = None::<String>;

    for _ in 0..3 {
        let cursor = after.iter().flat_map(|cursor| ["--after", cursor]);
        let page = Whizbang::new(&db)
            .args(["dlq", "due", "-o", "json", "--limit", "1"])
            .args(cursor)
            .run()
            .expect_status(0)
            .json();

        shown.push(
            page["data"][0]["dead_letter_id"]
                .as_str()
                .unwrap()
                .to_owned(),
        );
        after = page["page"]["next"].as_str().map(str::to_owned);
    }

    assert_eq!(shown, [first, second, third].map(|id| id.to_string()));
    assert_eq!(after, None);
}

#[suite::test(any_era)]
async fn a_dead_letter_without_a_time_of_its_own_is_due_now_at_the_latest(db: TestDatabase) {
    let later = db
        .insert(DeadLetter::outbox().column("dead_lettered_at", "294000-01-01T00:00:00Z"))
        .await;
    assert!(is_due(&db, later).await);

    let shown = Whizbang::new(&db)
        .args(["dlq", "due"])
        .run()
        .expect_status(0)
        .stdout;
    assert!(
        shown
            .lines()
            .any(|line| line.contains(&format!("{later}  now"))),
        "{shown}"
    );
}

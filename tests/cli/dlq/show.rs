//! `dlq show`, `dlq due` and `dlq histogram`.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::on_every_era;
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, GENERATION, MESSAGE_TYPE};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::time;
use crate::support::screens::Screens;
use crate::support::services::{BILLING, add_billing_service};

on_every_era!(
    bodies_are_shown_redacted_or_verbatim_on_request_only,
    show_says_which_ids_are_unknown_and_does_the_rest,
    due_pages_by_time,
    due_at_once_comes_before_due_never,
    due_continues_after_a_row_that_cannot_be_read,
    histograms_count_what_the_list_shows,
    lists_and_histograms_report_an_unmatched_where_alike,
    a_histogram_by_signature_groups_similar_errors,
);
on_every_era!(
    always:
    show_gives_all_incarnations_of_a_message_newest_first,
    show_names_what_the_recovery_policy_will_do,
    copies_in_other_schemas_are_named,
    due_lists_what_the_service_recovers_by_itself,
    due_takes_the_filters_of_the_list,
    due_does_not_promise_to_recover_into_an_unknown_table,
);

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(args.iter().copied()).run()
}

fn data(output: &Output) -> Vec<Value> {
    output.json()["data"].as_array().unwrap().clone()
}

async fn show_gives_all_incarnations_of_a_message_newest_first(db: TestDatabase) {
    let message = Uuid::now_v7();
    let recovered = time("-1h");
    let first = db
        .insert(
            DeadLetter::outbox()
                .source(message)
                .status(3)
                .column("recovered_at", recovered),
        )
        .await;

    let second = db
        .insert(
            DeadLetter::outbox()
                .source(message)
                .column("operator_notes", "broker outage\nsee INC-7")
                .column("operator_actor", "ann@desk")
                .column("operator_disposition", 2)
                .status(2),
        )
        .await;

    db.insert(DeadLetter::outbox()).await;
    for id in [message, first, second] {
        let show = run(&db, &["dlq", "show", &id.to_string(), "-o", "json"]).expect_status(0);
        assert_eq!(show.json()["kind"], "dead-letter");

        let rows = data(&show);
        let ids: Vec<_> = rows
            .iter()
            .map(|row| row["dead_letter_id"].clone())
            .collect();
        assert_eq!(ids, [json!(second), json!(first)], "by {id}");
        assert_eq!(rows[0]["operator_notes"], "broker outage\nsee INC-7");
        assert_eq!(
            (&rows[0]["operator_actor"], &rows[0]["next"]),
            (&json!("ann@desk"), &json!("held"))
        );

        // From era E on the service holds what a newer one supersedes.
        assert_eq!(
            rows[1]["next"],
            if db.era() >= Era::E { "held" } else { "done" }
        );
        assert_eq!(rows[0]["envelope"], Value::Null);
    }

    let table = run(&db, &["dlq", "show", &message.to_string()])
        .expect_status(0)
        .stdout;
    assert!(
        table.contains(
            "\nError:\n  System.TimeoutException: the broker did not answer\n     at Shop"
        ),
        "{table}"
    );
    assert!(
        table.contains("\nNotes:\n  broker outage\n  see INC-7\n"),
        "{table}"
    );
}

async fn show_names_what_the_recovery_policy_will_do(db: TestDatabase) {
    let mut screens = Screens::new();
    let letter = |reason| {
        DeadLetter::outbox()
            .reason(reason)
            .column("recovery_attempts", 1)
    };
    let mut outlooks = Vec::new();

    for (case, row) in [
        ("tries are left", letter(2)),
        ("no try is left", letter(5)),
        ("never tried", letter(4)),
        ("held", letter(2).status(2)),
        ("recovering", letter(2).status(1)),
        ("given up", letter(2).status(4)),
        ("unknown status", letter(2).status(9)),
    ] {
        let id = db.insert(row).await.to_string();
        let show = run(&db, &["dlq", "show", &id, "-o", "json"]).expect_status(0);
        let outlook = data(&show)[0]["outlook"].as_str().unwrap().to_owned();
        screens.add_part(&show, &format!("outlook: {case}"), &outlook);
        outlooks.push(outlook);
    }

    assert!(
        outlooks[0].contains("1h"),
        "the wait between tries: {}",
        outlooks[0]
    );
}

async fn bodies_are_shown_redacted_or_verbatim_on_request_only(db: TestDatabase) {
    let body = json!({"customerEmail": "ann@example.com", "iban": "DE1", "total": 5});
    let id = db
        .insert(
            DeadLetter::broker()
                .column("source_table", "wh_inbox")
                .body(body),
        )
        .await
        .to_string();

    db.execute(
        "UPDATE wh_dead_letters
         SET envelope = jsonb_set(envelope, '{event_data,total}',
           '1.500000000000000000000000000000000000000')",
    )
    .await;

    let show = |flag: &str| {
        let config = "[redact]\nkeys = [\"iban\"]\n";
        Whizbang::new(&db)
            .config(config)
            .args(["dlq", "show", &id, flag, "-o", "json"])
            .run()
            .expect_status(0)
    };
    let redacted = show("--payload");
    assert!(
        !redacted.stdout.contains("ann@example.com") && !redacted.stdout.contains("DE1"),
        "{}",
        redacted.stdout
    );
    assert!(
        redacted
            .stdout
            .contains("1.500000000000000000000000000000000000000")
    );

    let stored: String = db
        .scalar("SELECT envelope::text FROM wh_dead_letters")
        .await;
    assert!(
        show("--raw")
            .stdout
            .contains(&format!("\"envelope\":{stored},")),
        "not to the letter"
    );
    assert!(
        !run(&db, &["dlq", "show", &id])
            .stdout
            .contains("ann@example.com")
    );

    run(&db, &["dlq", "show", &id, "--payload", "--raw"]).expect_status(2);
}

async fn show_says_which_ids_are_unknown_and_does_the_rest(db: TestDatabase) {
    let mut screens = Screens::new();
    let known = db.insert(DeadLetter::inbox()).await.to_string();
    let unknown = Uuid::now_v7().to_string();

    let show = run(
        &db,
        &["dlq", "show", &unknown, "x\u{1b}y", &known, "-o", "ids"],
    )
    .expect_status(3);
    assert_eq!(show.stdout, format!("{known}\n"));
    screens.add_stderr(&show);
    assert!(
        show.stderr.contains(&unknown) && show.stderr.contains("x\\u{1b}y"),
        "{}",
        show.stderr
    );

    run(&db, &["dlq", "show", "nonsense"]).expect_status(2);
}

async fn copies_in_other_schemas_are_named(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(DeadLetter::outbox()).await.to_string();
    let show = || {
        data(
            &run(
                &db,
                &["dlq", "show", &id, "-o", "json", "--schema", "orders_svc"],
            )
            .expect_status(0),
        )
    };
    assert_eq!(show()[0]["also_in"], Value::Null);

    add_billing_service(&db).await;
    let source = format!("{}.wh_dead_letters", db.era().dead_letter_schema());

    // Era B keeps them in public; a migrated neighbour has its own copy (facts §0).
    let copy = if db.era() == Era::B {
        BILLING
    } else {
        "public"
    };
    db.execute(&format!(
        "CREATE TABLE IF NOT EXISTS {copy}.wh_dead_letters (LIKE {source} INCLUDING ALL);
         INSERT INTO {copy}.wh_dead_letters SELECT * FROM {source};
         UPDATE {copy}.wh_dead_letters SET recovered_at = now()"
    ))
    .await;

    let own = show();
    assert_eq!(
        (own.len(), &own[0]["also_in"]),
        (1, &json!([format!("{copy} (recovered)")]))
    );

    let (role, url) = db.create_role().await;
    db.execute(&format!(
        "GRANT USAGE ON SCHEMA orders_svc TO {role};
           GRANT SELECT ON ALL TABLES IN SCHEMA orders_svc TO {role};
         GRANT SELECT ON {source} TO {role}; REVOKE ALL ON {copy}.wh_dead_letters FROM PUBLIC"
    ))
    .await;

    let closed = Whizbang::new(&db)
        .env("WHIZBANG_DATABASE_URL", url)
        .args(["dlq", "show", &id, "--schema", "orders_svc"])
        .run()
        .expect_status(0);
    screens.add_stderr(&closed);
}

async fn due_lists_what_the_service_recovers_by_itself(db: TestDatabase) {
    let mut screens = Screens::new();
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

    let began = db.insert(letter().at("-30m").status(1)).await;
    for row in [
        letter().status(2),
        letter().status(4),
        letter().column("operator_disposition", 2),
        letter().column("operator_disposition", 3),
        letter().status(3).column("recovered_at", time("0s")),
    ] {
        db.insert(row).await;
    }

    let due = run(&db, &["dlq", "due", "-o", "json"]).expect_status(0);
    let rows: Vec<_> = data(&due)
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

    if db.era() >= Era::E {
        // Its message waits in its queue.
        expected.remove(2);
    }

    assert_eq!(rows, expected);

    // The same rows as the service's own function fetches, once their time has come.
    let fetched: i64 = db
        .scalar("SELECT count(*) FROM fetch_dead_letters_due(now() + interval '1 day', 100)")
        .await;
    assert_eq!(fetched, 4);

    let table = run(&db, &["dlq", "due"]).expect_status(0);
    screens.add_stderr(&table);
    assert!(table.stderr.contains("10m"), "{}", table.stderr);
    assert!(
        table.stdout.contains("in 2h") || table.stdout.contains("in 1h 59m"),
        "{}",
        table.stdout
    );
}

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
        seen.extend(data(&page).iter().map(|row| row["dead_letter_id"].clone()));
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

async fn due_at_once_comes_before_due_never(db: TestDatabase) {
    let mut screens = Screens::new();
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

    let other = db.insert(DeadLetter::inbox().status(1).at("-10m")).await;
    let due = |args: &[&str]| -> Vec<String> {
        let output = run(&db, &[&["dlq", "due", "-o", "ids"], args].concat()).expect_status(0);
        output.stdout.lines().map(str::to_owned).collect()
    };
    let listed = run(&db, &["dlq", "list", "--table", "outbox", "-o", "json"]);
    let signature = data(&listed)[0]["signature"].as_str().unwrap().to_owned();

    for filter in [
        ["--table", "outbox"],
        ["--failure-reason", "throttled"],
        ["--type", "Shop.Bill*"],
        ["--status", "pending"],
        ["--error-contains", "timed out"],
        ["--signature", &signature],
        ["--older-than", "1h"],
        ["--destination", "bill*"],
        ["--where", "order=4711"],
    ] {
        assert_eq!(due(&filter), [wanted.to_string()], "{filter:?}");
    }

    let began = if db.era() >= Era::E {
        vec![]
    } else {
        vec![other.to_string()]
    };
    assert_eq!(due(&["--status", "recovering"]), began);

    let never = run(&db, &["dlq", "due", "--status", "held"]).expect_status(2);
    screens.add(&never);
}

async fn due_does_not_promise_to_recover_into_an_unknown_table(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db
        .insert(DeadLetter::outbox().column("source_table", "wh_archive"))
        .await;

    let output = run(&db, &["dlq", "due", "-o", "json"]).expect_status(0);

    let due = data(&output);
    assert_eq!(
        (&due[0]["what"], &due[0]["attempt"]),
        (&json!("unknown"), &Value::Null)
    );
    screens.add_field(&output, "/data/0/outlook");

    // The service itself does not, and before era E it leaves it recovering.
    let recovered: bool = db
        .scalar(&format!("SELECT recover_dead_letter('{id}')"))
        .await;
    let status: i32 = db
        .scalar(&format!(
            "SELECT recovery_status FROM wh_dead_letters WHERE dead_letter_id = '{id}'"
        ))
        .await;
    assert_eq!((recovered, status), (false, i32::from(db.era() < Era::E)));
}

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
    assert_eq!(data(&first)[1]["dead_letter_id"], json!(due[1]));

    let cursor = first.json()["page"]["next"].as_str().unwrap().to_owned();
    let last = run(&db, &["dlq", "due", "--after", &cursor, "-o", "ids"]).expect_status(0);
    assert_eq!(last.stdout.trim(), due[2].to_string());
}

fn histogram(db: &TestDatabase, args: &[&str]) -> Output {
    run(db, &[&["dlq", "histogram"], args, &["-o", "json"]].concat()).expect_status(0)
}

async fn histograms_count_what_the_list_shows(db: TestDatabase) {
    let stream = Uuid::now_v7();
    for _ in 0..3 {
        db.insert(DeadLetter::outbox().stream(stream).reason(8).at("-2h"))
            .await;
    }

    let recovered = DeadLetter::inbox()
        .status(3)
        .column("recovered_at", time("0s"))
        .reason(42)
        .generation("9.9.9")
        .message_type("Other, Other")
        .at("-10m");
    db.insert(recovered).await;

    let stream = stream.to_string();
    for (by, first, second) in [
        ("reason", "throttled", "reason-42"),
        ("type", MESSAGE_TYPE, "Other, Other"),
        ("status", "pending", "recovered"),
        ("generation", GENERATION, "9.9.9"),
        ("stream", &stream, ""),
    ] {
        let output = histogram(&db, &["--by", by]);
        let rows = data(&output);
        assert_eq!(
            (&rows[0]["group"], &rows[0]["count"], &rows[0]["share"]),
            (&json!(first), &json!(3), &json!(0.75))
        );
        assert!(
            second.is_empty() || rows[1]["group"] == second,
            "{by}: {rows:?}"
        );
        assert_eq!(
            output.json()["summary"],
            json!({"by": by, "groups": 2, "total": 4})
        );
        assert!(rows[0].get("bar").is_none());
    }

    let most = histogram(&db, &["--by", "stream", "--limit", "1"]);
    assert_eq!(data(&most).len(), 1);
    assert_eq!(data(&most)[0]["group"], stream);
    assert_eq!(
        most.json()["summary"],
        json!({"by": "stream", "groups": 2, "total": 4})
    );

    let ages: Vec<_> = data(&histogram(&db, &["--by", "age"]))
        .iter()
        .map(|row| (row["group"].clone(), row["count"].clone()))
        .collect();
    assert_eq!(
        ages,
        [
            (json!("5m to 15m"), json!(1)),
            (json!("1h to 6h"), json!(3))
        ]
    );

    // The flags are those of the list.
    let filtered = histogram(&db, &["--status", "recovered"]);
    assert_eq!(filtered.json()["summary"]["total"], 1);

    let empty = ["dlq", "histogram", "--status", "held", "--fail-if-empty"];
    run(&db, &empty).expect_status(4);

    let odd = run(&db, &["dlq", "histogram", "--by", "colour"]).expect_status(2);
    assert!(odd.stderr.contains("generation"), "{}", odd.stderr);

    // Era B: one table for all services is counted once.
    add_billing_service(&db).await;
    let all = histogram(&db, &["--all-schemas"]);
    assert_eq!(all.json()["summary"]["total"], 4);
}

async fn lists_and_histograms_report_an_unmatched_where_alike(db: TestDatabase) {
    let mut screens = Screens::new();
    for words in [
        ["dlq", "list"],
        ["dlq", "due"],
        ["dlq", "histogram"],
        ["poison", "list"],
        ["poison", "histogram"],
    ] {
        for filter in [&["--where", "t=nobody"][..], &[]] {
            screens.add(&run(&db, &[&words, filter].concat()).expect_status(0));
        }
    }
}

async fn a_histogram_by_signature_groups_similar_errors(db: TestDatabase) {
    for order in [4711, 4712] {
        let error = format!(
            "System.InvalidOperationException: no invoice {order}\n   at Shop.Billing.Run()"
        );
        db.insert(DeadLetter::inbox().error(&error)).await;
    }

    db.insert(DeadLetter::inbox().column("error_text", Value::Null))
        .await;

    let rows = data(&histogram(&db, &["--by", "signature"]));
    assert_eq!(
        (&rows[0]["count"], &rows[1]["count"], &rows[1]["group"]),
        (&json!(2), &json!(1), &Value::Null)
    );

    let signature = rows[0]["group"].as_str().unwrap();
    assert!(
        rows[0]["example"]
            .as_str()
            .unwrap()
            .starts_with("System.InvalidOperationException: no invoice <")
    );

    let list = run(
        &db,
        &["dlq", "list", "--signature", signature, "-o", "json"],
    )
    .expect_status(0);
    assert_eq!(data(&list).len(), 2);

    let by_reason = histogram(&db, &["--signature", signature]);
    assert_eq!(by_reason.json()["summary"]["total"], 2);
}

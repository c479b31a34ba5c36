//! `dlq list`: order, filters, pages, odd rows, several services, round trips.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, GENERATION};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::proxy::Proxy;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::services::{BILLING, add_billing_service};

fn dlq_list(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(["dlq", "list"]).args(args).run()
}

fn list_ids(db: &TestDatabase, args: &[&str]) -> Vec<Uuid> {
    let output = dlq_list(db, &[args, &["-o", "ids"]].concat()).expect_status(0);
    output
        .stdout
        .lines()
        .map(|line| line.parse().unwrap())
        .collect()
}

#[suite::test(quick, any_era)]
async fn dead_letters_are_newest_first_and_closed_ones_are_left_out(db: TestDatabase) {
    let old = db
        .insert(
            DeadLetter::outbox()
                .recovered()
                .column("recovered_at", "2026-01-01T00:00:00Z"),
        )
        .await;

    let middle = db.insert(DeadLetter::inbox()).await;
    let new = db.insert(DeadLetter::perspective().given_up()).await;
    assert_eq!(list_ids(&db, &[]), [middle]);
    assert_eq!(
        list_ids(&db, &["--status", "undecided,closed"]),
        [new, middle, old]
    );
}

/// The plain first page uses a different statement.
#[suite::test(any_era)]
async fn both_first_page_statements_agree(db: TestDatabase) {
    db.insert(
        DeadLetter::outbox()
            .error("boom\n   at Shop.Pay()")
            .needs_decision(),
    )
    .await;

    db.insert(
        DeadLetter::perspective()
            .stream(Uuid::now_v7())
            .generation("9.9.9+abc"),
    )
    .await;

    let data =
        |args: &[&str]| dlq_list(&db, &[&["-o", "json"], args].concat()).json()["data"].clone();
    assert_eq!(data(&[]).as_array().map(Vec::len), Some(2));
    assert_eq!(data(&[]), data(&["--newer-than", "1000d"]));
}

/// A dead letter that differs from the default one in everything that a filter can ask for.
fn distinctive_letter(stream: Uuid) -> Row {
    DeadLetter::outbox()
        .message_type("Shop.Billing.InvoiceDue, Shop.Billing")
        .destination("billing_in")
        .stream(stream)
        .reason(8)
        .needs_decision()
        .generation("9.9.9+abc")
        .error("Npgsql.NpgsqlException: 100% of the_pool is used\n   at Shop.Billing.Store.Open()")
        .body(json!({"customer": {"id": 42, "name": "Ann"}}))
        .metadata(json!({"tenant": "acme"}))
        .at("-3h")
}

#[suite::test(any_era)]
async fn every_filter_narrows_the_list(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let wanted = db.insert(distinctive_letter(stream)).await;
    let other = db.insert(DeadLetter::inbox().at("-10m")).await;
    assert_eq!(list_ids(&db, &[]), [other, wanted]);

    let signature = dlq_list(&db, &["--status", "needs-decision", "-o", "json"]).json()["data"][0]
        ["signature"]
        .clone();
    let stream = stream.to_string();
    for filter in [
        &["--table", "outbox"][..],
        &["--table", "wh_outbox", "--table", "broker"],
        &["--failed-with", "throttled"],
        &["--failed-with", "8"],
        &["--failed-with", "throttled,validation-error"],
        &["--type", "Shop.Billing.*"],
        &["--type", "InvoiceDue"],
        &["--stream", &stream],
        &["--status", "needs-decision"],
        &["--generation", "9.9.9+abc"],
        &["--signature", signature.as_str().unwrap()],
        &["--error-contains", "100% of the_pool"],
        &["--older-than", "1h"],
        &["--older-than", "1h ago"],
        &["--destination", "billing?in"],
        &["--where", "customer.id=42"],
        &["--where", "tenant=acme", "--where", "customer.name=Ann"],
        &[
            "--where",
            "metadata.tenant=acme",
            "--where",
            "body.customer.name=Ann",
        ],
    ] {
        assert_eq!(list_ids(&db, filter), [wanted], "{filter:?}");
    }

    for filter in [
        &["--newer-than", "1h"][..],
        &["--since", "1h"],
        &["--table", "inbox"],
        &["--failed-with", "max-attempts-exceeded"],
        &["--generation", GENERATION],
        &["--where", "payload.OrderId=4711"],
    ] {
        assert_eq!(list_ids(&db, filter), [other], "{filter:?}");
    }
}

#[suite::test(any_era)]
async fn filters_explain_local_times_empty_results_and_unknown_values(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(distinctive_letter(Uuid::now_v7())).await;
    db.insert(DeadLetter::inbox().at("-10m")).await;

    // The output says how a local time was interpreted.
    let local = Whizbang::new(&db)
        .env("TZ", "Asia/Kolkata")
        .args(["dlq", "list", "--since", "2026-01-01 22:00"])
        .run()
        .expect_status(0);
    local.assert_stderr_contains("2026-01-01T22:00:00+05:30");

    // A percent sign is a literal, not a wildcard, and all conditions must match.
    assert!(list_ids(&db, &["--error-contains", "100%pool"]).is_empty());
    assert!(
        list_ids(
            &db,
            &["--where", "tenant=acme", "--where", "customer.name=Bob"]
        )
        .is_empty()
    );

    // A wrong path prefix looks like an empty result, so it gets a hint.
    assert!(list_ids(&db, &["--where", "body.tenant=acme"]).is_empty());

    let empty = dlq_list(&db, &["--where", "name=Ann"]).expect_status(0);
    screens.add(&empty);

    dlq_list(
        &db,
        &[
            "--status",
            "needs-decision",
            "--table",
            "inbox",
            "--fail-if-empty",
        ],
    )
    .expect_status(4);

    let unknown = dlq_list(&db, &["--status", "lost"]).expect_status(2);
    unknown.assert_stderr_contains("needs-decision, will-be-retried, on-hold");
}

#[suite::test(any_era)]
async fn a_page_ends_with_a_cursor_that_leads_to_the_next(db: TestDatabase) {
    let mut all = Vec::new();
    for _ in 0..5 {
        all.insert(0, db.insert(DeadLetter::outbox()).await);
    }

    let first = dlq_list(&db, &["--limit", "2", "-o", "json"])
        .expect_status(0)
        .json();
    let cursor = first["page"]["next"].as_str().unwrap().to_owned();

    // A dead letter that arrives between two pages does not shift them.
    db.insert(DeadLetter::outbox()).await;
    assert_eq!(
        list_ids(&db, &["--limit", "3", "--after", &cursor]),
        all[2..]
    );

    let last = dlq_list(&db, &["--limit", "3", "--after", &cursor, "-o", "json"]).json();
    assert_eq!(last["page"]["next"], Value::Null);

    let note = dlq_list(&db, &["--limit", "2"]).expect_status(0).stderr;
    assert!(note.contains("--after '"), "{note}");

    dlq_list(&db, &["--after", "nonsense"]).expect_status(2);
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn oldest_first_reverses_the_list(db: TestDatabase) {
    let mut screens = Screens::new();
    add_billing_service(&db).await;
    let mut all = Vec::new();
    for _ in 0..4 {
        all.push(db.insert(DeadLetter::outbox()).await);
    }

    if db.era() != Era::V0_962 {
        db.execute(&format!(
            "WITH moved AS (DELETE FROM wh_dead_letters WHERE dead_letter_id IN ('{}', '{}')
               RETURNING *)
             INSERT INTO {BILLING}.wh_dead_letters SELECT * FROM moved",
            all[0], all[2]
        ))
        .await;
    }

    let oldest = ["--all-schemas", "--sort", "oldest"];
    assert_eq!(list_ids(&db, &oldest), all);

    let mut paged = Vec::new();
    let mut after = None::<String>;
    while paged.len() < 4 {
        let mut args = [&oldest[..], &["--limit", "1", "-o", "json"]].concat();
        args.extend(after.iter().flat_map(|cursor| ["--after", cursor.as_str()]));
        let page = dlq_list(&db, &args).expect_status(0).json();
        paged.push(page["data"][0]["dead_letter_id"].clone());
        after = page["page"]["next"].as_str().map(str::to_owned);
    }

    assert_eq!(
        (paged, after),
        (all.iter().map(|id| json!(id)).collect(), None)
    );

    for (order, other) in [("oldest", "newest"), ("newest", "oldest")] {
        let args = [
            "--all-schemas",
            "--limit",
            "1",
            "-o",
            "json",
            "--sort",
            order,
        ];

        let cursor = dlq_list(&db, &args).json()["page"]["next"]
            .as_str()
            .unwrap()
            .to_owned();
        let mut refused =
            dlq_list(&db, &["--all-schemas", "--sort", other, "--after", &cursor]).expect_status(2);

        // The cursor differs between runs.
        refused.args = refused.args.replace(&cursor, "[cursor]");
        screens.add(&refused);
    }

    let unknown = dlq_list(&db, &["--sort", "size"]).expect_status(2);
    unknown.assert_stderr_contains("newest, oldest");
}

#[suite::test(any_era)]
async fn ages_use_the_server_clock(db: TestDatabase) {
    let old = db.insert(DeadLetter::outbox().at("-3h")).await.to_string();
    let new = db.insert(DeadLetter::outbox().at("-10m")).await.to_string();
    for (flag, wanted) in [("--older-than", &old), ("--newer-than", &new)] {
        for clock in ["2020-01-01T00:00:00Z", "2100-01-01T00:00:00Z"] {
            let run = |args: &[&str]| {
                let ages = [flag, "1h"];
                Whizbang::new(&db)
                    .with_clock(clock)
                    .args(args)
                    .args(ages)
                    .run()
                    .expect_status(0)
            };
            assert_eq!(
                run(&["dlq", "list", "-o", "ids"]).stdout.trim(),
                wanted,
                "{flag} at {clock}"
            );
            assert_eq!(
                run(&["dlq", "due", "-o", "ids"]).stdout.trim(),
                wanted,
                "{flag} at {clock}"
            );

            let counted = run(&["dlq", "histogram", "-o", "json"]).json();
            assert_eq!(counted["summary"]["total"], 1, "{flag} at {clock}");
        }
    }
}

const FORTY_DIGITS: &str = "1234567890123456789012345678901234567890";

/// Inserts dead letters with extreme or invalid values, and returns their ids, newest first. The
/// body of the dead letter `id` has a number of forty digits.
async fn insert_odd_rows(db: &TestDatabase, id: Uuid) -> Vec<Uuid> {
    let evil = format!(
        "\u{1b}]0;owned\u{7}\u{202e}evil\nSystem.Exception: {}",
        "x".repeat(500_000)
    );
    let huge = Uuid::now_v7();
    let odd = [
        DeadLetter::outbox()
            .at("294276-12-31T23:59:59.999999Z")
            .column("next_recovery_at", "-infinity"),
        DeadLetter::inbox()
            .at("-infinity")
            .column("recovered_at", "infinity")
            .recovered(),
        DeadLetter::outbox()
            .status(42)
            .reason(9)
            .column("operator_disposition", 18),
        DeadLetter::perspective().stream(Uuid::nil()).reason(-1),
        DeadLetter::outbox().error(&evil),
        DeadLetter::outbox().id(huge),
        DeadLetter::inbox()
            .column("stream_id", Value::Null)
            .column("error_text", Value::Null)
            .column("message_type", "")
            .body(json!(null)),
        DeadLetter::outbox().column("source_table", "wh_archive"),
        DeadLetter::outbox()
            .column("source_table", "broker")
            .body(json!("not { json"))
            .id(id),
    ];

    let mut letters = Vec::new();
    for row in odd {
        letters.insert(0, db.insert(row).await);
    }

    db.execute(&format!(
        "UPDATE wh_dead_letters SET envelope =
           '{{\"event_data\": \"{{\\\"n\\\": {FORTY_DIGITS}}}\", \"n\": {FORTY_DIGITS}}}'
           WHERE dead_letter_id = '{id}';
         UPDATE wh_dead_letters SET envelope = jsonb_build_object('event_data', repeat('y',
           5000000)) WHERE dead_letter_id = '{huge}'"
    ))
    .await;

    // The first one has the latest time, and the second the earliest.
    letters.rotate_right(1);
    letters
}

// This test is slow, so it lists only two eras.
#[suite::test(full, any_era(V0_1024, StandAlone))]
async fn list_and_show_survive_odd_rows(db: TestDatabase) {
    let id = Uuid::now_v7();
    let letters = insert_odd_rows(&db, id).await;

    assert_eq!(list_ids(&db, &["--status", "open,closed"]), letters);

    for format in [
        &["-o", "json"][..],
        &["-o", "csv"],
        &["-o", "ndjson"],
        &[],
        &["--wide"],
    ] {
        let list = dlq_list(&db, format).expect_status(0);
        assert!(!list.stderr.contains("warning"), "{}", list.stderr);
        assert!(
            list.stdout.len() < 100_000,
            "a list holds no bodies and the beginning of errors: {format:?}"
        );

        let for_programs = format.first() == Some(&"-o");
        assert!(
            for_programs || !list.stdout.contains(['\u{1b}', '\u{202e}', '\u{7}']),
            "{format:?}"
        );
    }

    let all: Vec<String> = letters.iter().map(Uuid::to_string).collect();
    for args in [
        &["--payload", "-o", "json"][..],
        &["--raw"],
        &["-o", "json"],
        &[],
    ] {
        let show = Whizbang::new(&db)
            .args(["dlq", "show"])
            .args(&all)
            .args(args);
        let show = show.run().expect_status(0);
        assert!(
            all.iter().all(|letter| show.stdout.contains(letter)),
            "{args:?}"
        );

        let for_programs = args.contains(&"json");
        assert!(
            for_programs || !show.stdout.contains(['\u{1b}', '\u{202e}', '\u{7}']),
            "{args:?}"
        );

        let wants_bodies = args.first().is_some_and(|flag| *flag != "-o");
        assert_eq!(
            show.stdout.len() > 5_000_000,
            wants_bodies,
            "bodies only on request: {args:?}"
        );
    }

    let show = |flag: &str| {
        Whizbang::new(&db)
            .args(["dlq", "show", &id.to_string(), flag, "-o", "json"])
            .run()
            .expect_status(0)
            .stdout
    };
    let raw = show("--raw");
    let envelope_sql =
        format!("SELECT envelope::text FROM wh_dead_letters WHERE dead_letter_id = '{id}'");
    let stored: String = db.scalar(&envelope_sql).await;
    assert!(raw.contains(&format!("\"envelope\":{stored}")), "{raw}");

    let redacted = show("--payload");
    assert_eq!(redacted.matches(FORTY_DIGITS).count(), 2, "{redacted}");
}

#[suite::test(quick, each_era)]
async fn a_row_that_cannot_be_read_is_a_placeholder(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_2603, Era::V0_4521]);
    let good = db.insert(DeadLetter::outbox()).await;
    let odd = db.insert(DeadLetter::inbox()).await;
    db.execute(&format!(
        "ALTER TABLE wh_dead_letters ALTER failure_reason DROP NOT NULL;
         UPDATE wh_dead_letters SET failure_reason = NULL WHERE dead_letter_id = '{odd}'"
    ))
    .await;

    let list = dlq_list(&db, &["-o", "json"]).expect_status(0);
    let data = list.json()["data"].clone();
    assert_eq!(
        (&data[0]["dead_letter_id"], &data[1]["dead_letter_id"]),
        (&json!(odd), &json!(good))
    );
    assert_eq!(
        data[0]["attempts"],
        Value::Null,
        "nothing is claimed of a row that could not be read"
    );
    list.assert_stderr_contains(&odd.to_string());
    screens.add_stderr(&list);
    assert!(
        data[0]["error"]
            .as_str()
            .unwrap()
            .contains("failure_reason"),
        "{data}"
    );

    for args in [["dlq", "show"], ["dlq", "due"]] {
        let mut show = Whizbang::new(&db).args(args);
        if args[1] == "show" {
            show = show.args([odd.to_string()]);
        }
        let show = show.run().expect_status(0);
        screens.add_stderr(&show);
        assert!(show.stdout.contains(&odd.to_string()));
    }
}

#[suite::test(any_era)]
async fn a_table_shows_the_first_line_of_an_error_escaped(db: TestDatabase) {
    db.insert(DeadLetter::outbox().error("\r\n  boom \u{1b}[31m\r\n   at Shop.Orders.Run()"))
        .await;

    let table = dlq_list(&db, &["--columns", "error"])
        .expect_status(0)
        .stdout;
    assert_eq!(table, "ERROR\nboom \\u{1b}[31m\n");
}

#[suite::test(quick, era(V0_1024))]
async fn no_format_lets_an_error_control_the_terminal(db: TestDatabase) {
    db.insert(DeadLetter::outbox().error("boom \u{9b}2J\u{1b}[31m\u{202e}\r!"))
        .await;

    for format in ["table", "json", "ndjson", "csv"] {
        let list = Whizbang::new(&db).args(["dlq", "list", "--columns", "error", "-o", format]);
        let screen = list
            .env("NO_COLOR", "1")
            .spawn_on_terminal()
            .finish()
            .expect_status(0)
            .stdout
            .replace("\r\n", "\n");
        assert!(screen.contains("boom \\u"), "{format}: {screen}");
        assert!(
            !screen.contains(['\u{9b}', '\u{1b}', '\u{202e}', '\r']),
            "{format}: {screen:?}"
        );

        if format == "ndjson" {
            let row: Value = serde_json::from_str(&screen).unwrap();
            assert_eq!(row["error"], "boom \u{9b}2J\u{1b}[31m\u{202e}\r!");
        }
    }
}

#[suite::test(any_era)]
async fn the_list_takes_eight_round_trips_at_most(db: TestDatabase) {
    db.insert(DeadLetter::outbox()).await;
    let proxy = Proxy::new(&db);

    Whizbang::new(&db)
        .env("WHIZBANG_DATABASE_URL", proxy.url())
        .args(["dlq", "list"])
        .run()
        .expect_status(0);

    let trips = proxy.round_trips();
    assert!((1..=8).contains(&trips), "{trips} round trips");
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn several_services_are_merged_newest_first(db: TestDatabase) {
    add_billing_service(&db).await;
    let shared = db.era() == Era::V0_962;
    let home = if shared { "public" } else { BILLING };
    let mut expected = Vec::new();
    for number in 0..6 {
        let id = db.insert(DeadLetter::outbox()).await;
        let billing = number % 2 == 1;
        if billing && !shared {
            db.execute(&format!(
                "WITH moved AS (DELETE FROM wh_dead_letters WHERE dead_letter_id = '{id}'
                   RETURNING *)
                 INSERT INTO {BILLING}.wh_dead_letters SELECT * FROM moved"
            ))
            .await;
        }

        let service = if shared || billing {
            home
        } else {
            "orders_svc"
        };
        expected.insert(0, (json!(id), json!(service)));
    }

    let pairs = |output: Output| -> Vec<(Value, Value)> {
        let json = output.json();
        let rows = json["data"].as_array().unwrap().iter();
        rows.map(|row| (row["dead_letter_id"].clone(), row["service"].clone()))
            .collect()
    };

    dlq_list(&db, &[]).expect_status(2);
    for scope in [
        &["--all-schemas"][..],
        &["--schema", "orders_svc", "--schema", BILLING],
    ] {
        let all = dlq_list(&db, &[scope, &["-o", "json"]].concat()).expect_status(0);
        assert_eq!(pairs(all), expected, "{scope:?}");

        let mut paged = Vec::new();
        let mut after = None::<String>;
        loop {
            let mut args = [scope, &["-o", "json", "--limit", "1"]].concat();
            if let Some(cursor) = &after {
                args.extend(["--after", cursor]);
            }

            let page = dlq_list(&db, &args).expect_status(0);
            after = page.json()["page"]["next"].as_str().map(str::to_owned);
            paged.extend(pairs(page));
            if after.is_none() {
                break;
            }
        }

        assert_eq!(paged, expected, "{scope:?}");
    }

    let single_service = dlq_list(&db, &["--schema", "orders_svc", "-o", "json"])
        .expect_status(0)
        .json();
    assert_eq!(
        single_service["data"].as_array().unwrap().len(),
        if shared { 6 } else { 3 }
    );
    assert!(single_service["data"][0]["service"].is_string());
}

//! Formats, pages, times and exit codes of read commands.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(quick, any_era)]
async fn every_format_carries_the_same_rows(db: TestDatabase) {
    for number in 0..3 {
        db.insert(
            DeadLetter::outbox()
                .id(Uuid::from_u128(number + 1))
                .error("a \"quoted\", text"),
        )
        .await;
    }

    let run = |format: &str| {
        Whizbang::new(&db)
            .args(["dlq", "list", "-o", format])
            .run()
            .expect_status(0)
            .stdout
    };
    let json: Value = serde_json::from_str(&run("json")).unwrap();
    let keys: Vec<&String> = json.as_object().unwrap().keys().collect();
    assert_eq!(
        keys,
        ["kind", "version", "generated_at", "data", "page", "summary"]
    );

    let rows = json["data"].as_array().unwrap();
    let lines: Vec<Value> = run("ndjson")
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    assert_eq!(&lines, rows);

    let ids: Vec<String> = run("ids").lines().map(str::to_owned).collect();
    assert_eq!(
        ids,
        rows.iter()
            .map(|row| row["dead_letter_id"].as_str().unwrap().to_owned())
            .collect::<Vec<_>>()
    );

    let csv = run("csv");
    let fields: Vec<&str> = rows[0]
        .as_object()
        .unwrap()
        .keys()
        .map(String::as_str)
        .collect();
    assert_eq!(csv.lines().next().unwrap(), fields.join(","));
    assert!(csv.contains("\"a \"\"quoted\"\", text\""), "{csv}");
    assert!(csv.contains("\r\n"));
}

#[suite::test(any_era)]
async fn an_empty_list_succeeds_without_fail_if_empty(db: TestDatabase) {
    let list = |extra_args: &[&str]| {
        Whizbang::new(&db)
            .args(["dlq", "list"])
            .args(extra_args)
            .run()
    };
    let output = list(&["-o", "json"]).expect_status(0);
    assert_eq!(output.json()["data"], json!([]));
    assert_eq!(list(&["--fail-if-empty"]).status, 4);

    let unknown = list(&["--columns", "nonsense"]);
    assert_eq!(unknown.status, 2);
    unknown.assert_stderr_contains("dead_letter_id");
}

#[suite::test(quick, any_era)]
async fn pages_follow_each_other_without_gap_or_repetition(db: TestDatabase) {
    for number in 0..7 {
        db.insert(DeadLetter::outbox().id(Uuid::from_u128(number + 1)))
            .await;
    }

    let mut seen = Vec::new();
    let mut after: Option<String> = None;
    loop {
        let mut program = Whizbang::new(&db).args(["dlq", "list", "--limit", "3", "-o", "json"]);
        if let Some(cursor) = &after {
            program = program.args(["--after", cursor]);
        }
        let output = program.run();

        let json = output.expect_status(0).json();
        seen.extend(
            json["data"]
                .as_array()
                .unwrap()
                .iter()
                .map(|row| row["dead_letter_id"].clone()),
        );

        match json["page"]["next"].as_str() {
            Some(next) => after = Some(next.to_owned()),
            None => break,
        }
    }

    let expected: Vec<Value> = (1..=7)
        .rev()
        .map(|number| json!(Uuid::from_u128(number)))
        .collect();
    assert_eq!(seen, expected);
}

#[suite::test(any_era)]
async fn the_error_for_a_too_small_number_names_the_minimum(db: TestDatabase) {
    let mut screens = Screens::new();
    for words in [
        ["dlq", "list", "--limit=0"],
        ["poison", "list", "--min-attempts=-1"],
    ] {
        screens.add(&Whizbang::new(&db).args(words).run().expect_status(2));
    }
}

#[suite::test(any_era)]
async fn a_list_fits_the_terminal_and_is_whole_in_a_pipe(db: TestDatabase) {
    let type_name =
        "Company.Shop.Orders.Contracts.Events.OrderPlaced, Company.Shop.Orders.Contracts";
    let row = Row::outbox()
        .message_type(type_name)
        .failed(&"a long error text ".repeat(20))
        .attempts(12);
    let id = db.insert(row).await;

    let shown = Whizbang::new(&db)
        .args(["poison", "list", "--no-color"])
        .spawn_on_terminal()
        .finish();

    let widest = shown
        .stdout
        .lines()
        .map(|line| line.chars().count())
        .max()
        .unwrap();
    assert!(widest <= 100, "{widest}: {}", shown.stdout);

    let line = shown
        .stdout
        .lines()
        .find(|line| line.starts_with(&id.to_string()[28..]))
        .unwrap();
    assert!(
        line.contains("OrderPlaced") && line.contains("a long error"),
        "{}",
        shown.stdout
    );

    // Piped output is never truncated.
    let piped = Whizbang::new(&db)
        .args(["poison", "list"])
        .run()
        .expect_status(0);
    assert!(
        piped.stdout.contains(&id.to_string())
            && piped.stdout.matches("a long error text").count() == 20,
        "{}",
        piped.stdout
    );
}

#[suite::test(full, any_era)]
async fn an_unknown_id_exits_6_alone_and_3_among_known_ones(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await.to_string();
    let unknown = Uuid::now_v7().to_string();
    let run = |args: &[&str]| Whizbang::new(&db).args(args).run();
    run(&["dlq", "hold", &id, "--reason", "r", "--yes"]).expect_status(0);

    for show in [
        &["message", "show"][..],
        &["dlq", "show"],
        &["audit", "show"],
    ] {
        let show_with = |extra_args: &[&str]| run(&[show, extra_args].concat());
        show_with(&[&id]).expect_status(0);
        let output = show_with(&[&unknown, "-o", "json"]).expect_status(6);
        assert_eq!(output.json()["data"], json!([]), "{show:?}");
        assert!(
            output.stderr.contains(&unknown),
            "{show:?}: {}",
            output.stderr
        );

        let output = show_with(&[&unknown, &id]).expect_status(3);
        assert!(
            output.stderr.contains(&unknown),
            "{show:?}: {}",
            output.stderr
        );

        show_with(&["nonsense", &unknown]).expect_status(6);
        show_with(&["nonsense", &id]).expect_status(3);
        show_with(&["nonsense"]).expect_status(2);
        show_with(&[&unknown, "--fail-if-empty"]).expect_status(4);
    }

    for explain in ["blocked", "show"] {
        let output = run(&["stream", explain, &unknown, "-o", "json"]).expect_status(6);
        assert_eq!(output.json()["data"], json!([]), "{explain}");
        assert!(
            output.stderr.contains(&unknown),
            "{explain}: {}",
            output.stderr
        );

        run(&["stream", explain, &unknown, "--fail-if-empty"]).expect_status(4);
    }

    run(&["promote", &unknown, "--reason", "r", "--yes"]).expect_status(6);
}

#[suite::test(any_era)]
async fn utc_and_local_affect_only_tables(db: TestDatabase) {
    let id = db
        .insert(Row::outbox().column("created_at", "2026-01-02T03:04:05.000006Z"))
        .await
        .to_string();
    let show = |extra_args: &[&str]| {
        let program = Whizbang::new(&db)
            .env("TZ", "Asia/Kolkata")
            .with_clock("2026-01-02T04:04:05Z");
        program
            .args(["message", "show", &id])
            .args(extra_args)
            .run()
            .expect_status(0)
            .stdout
    };

    let utc = "2026-01-02T03:04:05.000006Z";
    let local = "2026-01-02T08:34:05.000006+05:30";
    assert!(
        show(&[]).contains("59m") && !show(&[]).contains("2026-01-02"),
        "{}",
        show(&[])
    );
    assert!(
        show(&["--utc"]).contains(utc) && !show(&["--utc"]).contains("59m"),
        "{}",
        show(&["--utc"])
    );
    assert!(
        show(&["--local"]).contains(local) && !show(&["--local"]).contains(utc),
        "{}",
        show(&["--local"])
    );
    assert!(show(&["--wide"]).contains(utc), "{}", show(&["--wide"]));

    for format in ["json", "ndjson", "csv"] {
        // Machine-readable formats always use UTC, even with `--local`.
        assert!(show(&["--local", "-o", format]).contains(utc), "{format}");
    }

    Whizbang::new(&db)
        .args(["message", "show", &id, "--utc", "--local"])
        .run()
        .expect_status(2);
}

//! Verdicts must agree between the lists, the `--verdict` filter and `classify`.

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::row::Row;

const CONFIG: &str = r#"
[[classify]]
name = "card-service"
verdict = "page"
message_type = "Sel.Card*"
status = 503
[judgement]
same_error = 4
[[judgement.by_type]]
message_type = "Sel.Patient"
same_error = 9
"#;

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).config(CONFIG).args(args).run()
}

/// The given columns of a list, one line per row, sorted.
fn list_columns(db: &TestDatabase, args: &[&str], columns: &[&str]) -> Vec<String> {
    let report = run(db, &[args, &["-o", "json"]].concat())
        .expect_status(0)
        .json();
    let line = |row: &Value| {
        columns
            .iter()
            .map(|key| row[key].as_str().unwrap_or("-"))
            .collect::<Vec<_>>()
            .join(" ")
    };

    let mut lines: Vec<String> = report["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(line)
        .collect();
    lines.sort();
    lines
}

fn http_error(code: u16) -> String {
    format!(
        "System.Net.Http.HttpRequestException: Response status code does not indicate success: \
         {code}."
    )
}

fn assert_dead_letter_verdict(db: &TestDatabase, id: &str, verdict: &str, rule: &str) {
    let listed = list_columns(
        db,
        &["dlq", "list", "--verdict", verdict],
        &["dead_letter_id", "rule"],
    );
    assert_eq!(listed, [format!("{id} {rule}")]);

    let groups = list_columns(db, &["dlq", "groups", "--verdict", verdict], &["verdict"]);
    assert_eq!(groups, [verdict]);

    let explained = run(db, &["classify", id, "-o", "json"])
        .expect_status(0)
        .json();
    assert_eq!(explained["data"][0]["rule"], rule);
}

fn assert_work_row_verdict(db: &TestDatabase, id: &str, verdict: &str, rule: &str) {
    let expected = [format!("{id} {rule}")];
    let columns = ["message_id", "rule"];
    let poison = [
        "poison",
        "list",
        "--min-attempts",
        "0",
        "--verdict",
        verdict,
    ];
    assert_eq!(list_columns(db, &poison, &columns), expected);
    let blocked = ["stream", "blocked", "--verdict", verdict];
    assert_eq!(list_columns(db, &blocked, &columns), expected);

    let explained = run(db, &["classify", id, "-o", "json"])
        .expect_status(0)
        .json();
    assert_eq!(explained["data"][0]["verdict"], verdict);
    assert_eq!(explained["data"][0]["rule"], rule);

    let promote = [
        "promote",
        "--verdict",
        verdict,
        "--reason",
        "r",
        "--dry-run",
        "-o",
        "json",
    ];
    let preview = run(db, &promote).expect_status(0).json();
    assert_eq!(preview["summary"]["matched"], 1, "{verdict}");
}

#[suite::test(full, each_era)]
async fn verdicts_are_the_same_in_lists_changes_and_explanations(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let mut expected = Vec::new();
    let schedule = Uuid::now_v7();

    for (name, error, verdict, rule) in [
        ("Sel.Order", http_error(503), "retry", "transient"),
        (
            "Sel.Order",
            "card declined".to_owned(),
            "compensate",
            "declined",
        ),
        (
            "Sel.Order",
            "System.Text.Json.JsonException: no".to_owned(),
            "quarantine",
            "unreadable",
        ),
        ("Sel.Card", http_error(503), "page", "card-service"),
        ("Sel.PayOut", http_error(504), "probe", "at-most-once"),
    ] {
        let row = Row::outbox()
            .message_type(name)
            .stream(Uuid::now_v7())
            .attempts(2)
            .failed(&error);
        let row = if rule == "at-most-once" {
            row.parked().occurrence_of(schedule, 1)
        } else {
            row.scheduled_in("4m")
        };
        expected.push((db.insert(row).await.to_string(), verdict, rule));

        let letter = DeadLetter::outbox()
            .message_type(name)
            .error(&error)
            .column("attempts_when_dlq", 2);
        let letter = match rule {
            "at-most-once" => letter.occurrence_of(schedule, 1),
            _ => letter,
        };
        let id = db.insert(letter).await.to_string();
        assert_dead_letter_verdict(&db, &id, verdict, rule);
    }

    for (id, verdict, rule) in &expected {
        assert_work_row_verdict(&db, id, verdict, rule);
    }
}

#[suite::test(any_era)]
async fn errors_that_repeat_are_found_by_type(db: TestDatabase) {
    let mut repeating = Vec::new();
    for table in WorkTable::ALL {
        for (name, tries, repeats) in [
            ("Sel.Order", 3, false),
            ("Sel.Order", 4, true),
            ("Sel.Patient", 8, false),
            ("Sel.Patient", 9, true),
        ] {
            let row = table
                .row()
                .attempts(tries)
                .failures(tries)
                .failed("boom")
                .scheduled_in("1h");

            let row = if table == WorkTable::Perspective {
                row.perspective(name)
            } else {
                row.message_type(name)
            };
            let id = db.insert(row).await.to_string();
            if repeats {
                repeating.push(id);
            }
        }

        // A row without an error text matches no other.
        db.insert(table.row().attempts(20).failures(20)).await;
    }

    repeating.sort();
    assert_eq!(
        list_columns(&db, &["poison", "list", "--by-signature"], &["message_id"]),
        repeating
    );
}

#[suite::test(era(V0_1024))]
async fn rare_matches_are_found_in_few_queries(db: TestDatabase) {
    let rare = db
        .insert(
            Row::outbox()
                .attempts(1)
                .failed("card declined")
                .scheduled_in("1h"),
        )
        .await
        .to_string();

    db.execute(
        "INSERT INTO wh_outbox (message_id, message_type, event_data, metadata, attempts, error,
           created_at)
         SELECT gen_random_uuid(), 'Sel.Order', '{}', '{}', g % 3,
           CASE WHEN g % 3 > 0 THEN 'boom' END, now()
         FROM generate_series(1, 6000) AS g",
    )
    .await;

    for (filter, found) in [
        (
            &["--verdict", "compensate", "--min-attempts", "0"][..],
            vec![rare],
        ),
        (&["--by-signature"], vec![]),
    ] {
        let output = run(
            &db,
            &[&["poison", "list", "-v", "-o", "ids"], filter].concat(),
        )
        .expect_status(0);
        assert_eq!(
            output.stdout.lines().collect::<Vec<_>>(),
            found,
            "{filter:?}"
        );

        let queries = output.stderr.matches("list the poison candidates").count();
        assert!((1..=10).contains(&queries), "{filter:?}: {queries} queries");
    }
}

#[suite::test(quick, era(V0_1024))]
async fn invalid_rules_stop_only_commands_that_need_a_verdict(db: TestDatabase) {
    let broken = |args: &[&str]| {
        let whizbang = Whizbang::new(&db)
            .config("[[classify]]\nname = \"x\"\n")
            .args(args);
        whizbang.stdin("boom").run()
    };

    for args in [
        &["classify", "--stdin"][..],
        &["poison", "list", "--verdict", "retry"],
        &["dlq", "list", "--verdict", "retry"],
    ] {
        let output = broken(args).expect_status(78);
        assert_eq!(output.stdout, "", "{args:?}");
    }

    broken(&["poison", "list"]).expect_status(0);
}

#[suite::test]
async fn an_error_has_one_verdict_however_it_was_saved() {
    let error = "System.TimeoutException: The operation has timed out.";
    let marked = format!("\u{feff}{error}");
    let classify = |bytes: Vec<u8>| {
        let command = Whizbang::without_database().args(["classify", "--stdin", "-o", "json"]);
        command.stdin(bytes).run().json()["data"].clone()
    };

    let expected = classify(error.into());
    assert_eq!(expected[0]["verdict"], "retry");
    let utf16 = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(classify(utf16), expected);
    assert_eq!(classify(marked.into()), expected);

    let unmarked = Vec::from_iter(error.encode_utf16().flat_map(u16::to_le_bytes));
    let command = Whizbang::without_database().args(["classify", "--stdin"]);
    command.stdin(unmarked).run().expect_status(2);
}

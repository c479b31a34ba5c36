//! `dlq export`: exact columns, paging and atomic files.

use std::fs;
use std::time::Duration;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;
use crate::support::services::add_billing_service;

fn export(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(["dlq", "export"]).args(args).run()
}

/// Returns the expected export, as serialized by PostgreSQL itself.
async fn expected_export(db: &TestDatabase) -> String {
    let mut connection = db.connect().await;
    sqlx::query("SET timezone = 'UTC'")
        .execute(&mut connection)
        .await
        .unwrap();

    let lines_sql = "\
        SELECT string_agg(row_to_json(d)::text || E'\\n', '' ORDER BY d.dead_letter_id) \
        FROM wh_dead_letters AS d";
    sqlx::query_scalar::<_, Option<String>>(lines_sql)
        .fetch_one(&mut connection)
        .await
        .unwrap()
        .unwrap_or_default()
}

#[suite::test(quick, any_era)]
async fn every_column_is_exported_as_the_server_writes_it(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(
        DeadLetter::outbox()
            .error("two\nlines \"quoted\" \u{1b}[2J \u{1f600}")
            .at("infinity"),
    )
    .await;

    let odd = db
        .insert(DeadLetter::inbox().column("retried_on_generations", json!(["1.0", "a,\"b\""])))
        .await;
    db.execute(&format!(
        "UPDATE wh_dead_letters SET envelope =
           '{{\"event_data\": {{\"n\": 1234567890123456789012345678901234567890.10, \
           \"b\": \"\\u00e9\"}}}}'
         WHERE dead_letter_id = '{odd}'"
    ))
    .await;

    db.insert(DeadLetter::perspective()).await;

    let output = export(&db, &[]).expect_status(0);
    assert_eq!(output.stdout, expected_export(&db).await);
    output.assert_stdout_contains("1234567890123456789012345678901234567890.10");
    screens.add_stderr(&output);

    for line in output.stdout.lines() {
        serde_json::from_str::<Value>(line).unwrap();
    }
}

#[suite::test(any_era)]
async fn csv_has_every_column_and_distinguishes_null_from_empty(db: TestDatabase) {
    assert_eq!(
        export(&db, &["-o", "csv"])
            .expect_status(0)
            .stdout
            .lines()
            .count(),
        1
    );

    let id = db
        .insert(
            DeadLetter::inbox()
                .error("a,\"b\"\nc")
                .column("operator_notes", ""),
        )
        .await;

    let output = export(&db, &["-o", "csv"]).expect_status(0).stdout;
    let (heading, row) = output.split_once("\r\n").unwrap();
    let columns: Vec<String> = db
        .scalar(
            "SELECT array_agg(attname::text ORDER BY attnum) FROM pg_attribute
             WHERE attrelid = 'wh_dead_letters'::regclass AND attnum > 0 AND NOT attisdropped",
        )
        .await;
    assert_eq!(heading, columns.join(",") + ",formulas_escaped");
    assert!(row.starts_with(&format!("{id},wh_inbox,")), "{row}");
    assert!(
        row.contains(",\"a,\"\"b\"\"\nc\",") && row.contains(",\"\","),
        "{row}"
    );
}

#[suite::test(any_era)]
async fn what_the_filter_leaves_out_is_not_exported(db: TestDatabase) {
    let wanted = db
        .insert(DeadLetter::outbox().error("A.OneException: one"))
        .await;
    db.insert(DeadLetter::outbox().error("A.TwoException: two"))
        .await;
    db.insert(DeadLetter::inbox().error("A.OneException: one"))
        .await;

    let signature = Whizbang::new(&db)
        .args(["dlq", "list", "--error-contains", "One", "-o", "json"])
        .run()
        .json()["data"][0]["signature"]
        .as_str()
        .unwrap()
        .to_owned();
    let output = export(&db, &["--table", "outbox", "--signature", &signature]).expect_status(0);
    let ids: Vec<Value> = output
        .stdout
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).unwrap()["dead_letter_id"].clone())
        .collect();
    assert_eq!(ids, [json!(wanted)]);

    export(&db, &["--destination", "nowhere", "--fail-if-empty"]).expect_status(4);
}

#[suite::test(any_era)]
async fn ids_of_dead_letters_and_of_messages_are_exported_alone(db: TestDatabase) {
    let message = Uuid::now_v7();
    let named = db.insert(DeadLetter::outbox()).await;
    let of_message = db.insert(DeadLetter::inbox().source(message)).await;
    db.insert(DeadLetter::outbox()).await;

    let exported = |args: &[&str], status: i32| {
        let output = export(&db, args).expect_status(status);
        let id = |line| serde_json::from_str::<Value>(line).unwrap()["dead_letter_id"].clone();
        output.stdout.lines().map(id).collect::<Vec<_>>()
    };
    let named = named.to_string();
    let message = message.to_string();
    let unknown = Uuid::now_v7().to_string();
    let mut both = [json!(named), json!(of_message)];
    both.sort_by_key(Value::to_string);
    assert_eq!(exported(&[&message, &named], 0), both);
    assert_eq!(
        exported(&[&message, &named, "--table", "inbox"], 0),
        [json!(of_message)]
    );
    assert_eq!(exported(&[&named, &unknown], 3), [json!(named)]);
    assert_eq!(exported(&[&unknown], 6), [json!(null); 0]);

    // A list that found nothing exports nothing.
    let piped = Whizbang::new(&db)
        .args(["dlq", "export", "-"])
        .stdin("")
        .run()
        .expect_status(0);
    assert_eq!(piped.stdout, "");
}

// This test is slow, so it lists only two eras.
#[suite::test(full, any_era(V0_1024, StandAlone))]
async fn an_export_takes_as_many_pages_as_it_needs(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(DeadLetter::outbox()).await;

    // More rows than fit on the first page, then rows so large that few fit on a page.
    db.execute(
        "INSERT INTO wh_dead_letters
           SELECT (jsonb_populate_record(NULL::wh_dead_letters,
           to_jsonb(d) || jsonb_build_object('dead_letter_id', gen_random_uuid()))).*
         FROM wh_dead_letters AS d CROSS JOIN generate_series(1, 2500)",
    )
    .await;

    db.execute(
        "INSERT INTO wh_dead_letters
           SELECT (jsonb_populate_record(NULL::wh_dead_letters, to_jsonb(d) || jsonb_build_object(
             'dead_letter_id', ('ffffffff-ffff-ffff-ffff-' || lpad(n::text, 12, '0'))::uuid,
               'error_text', repeat('x', 3000000)))).*
         FROM (SELECT * FROM wh_dead_letters LIMIT 1) AS d CROSS JOIN generate_series(1, 7) AS n",
    )
    .await;

    let output = export(&db, &[]).expect_status(0);
    let expected = expected_export(&db).await;
    assert!(
        output.stdout == expected,
        "{} bytes, not {}",
        output.stdout.len(),
        expected.len()
    );
    screens.add_stderr(&output);
}

#[suite::test(any_era)]
async fn a_file_is_written_atomically_and_never_replaced_by_accident(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(DeadLetter::outbox()).await;
    let program = |args: &[&str]| {
        Whizbang::new(&db)
            .args(["dlq", "export", "--to"])
            .args(args)
    };
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("letters.ndjson");
    let name = file.to_str().unwrap();

    let first = program(&[name]).run().expect_status(0);
    assert_eq!(first.stdout, "");
    assert_eq!(
        fs::read_to_string(&file).unwrap(),
        expected_export(&db).await
    );

    let mode = std::os::unix::fs::PermissionsExt::mode(&fs::metadata(&file).unwrap().permissions());
    assert_eq!(mode & 0o777, 0o600);

    fs::write(&file, "mine").unwrap();
    let refused = program(&[name]).run().expect_status(6);
    screens.add(&refused);
    assert_eq!(fs::read_to_string(&file).unwrap(), "mine");

    let directory = program(&[dir.path().to_str().unwrap()]).run();
    screens.add(&directory.expect_status(6));

    // An export that fails midway leaves no file behind.
    program(&[name, "--force", "--error-matches", "("]).run();
    assert_eq!(fs::read_to_string(&file).unwrap(), "mine");

    program(&[name, "--force"]).run().expect_status(0);
    assert_eq!(
        fs::read_to_string(&file).unwrap(),
        expected_export(&db).await
    );
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);

    program(&[dir.path().join("no/such/folder").to_str().unwrap()])
        .run()
        .expect_status(74);
}

#[suite::test(quick, any_era)]
async fn no_transaction_is_open_while_the_reader_is_slow(db: TestDatabase) {
    db.insert(DeadLetter::outbox().error(&"x".repeat(500_000)))
        .await;
    let dir = tempfile::tempdir().unwrap();
    let pipe = dir.path().join("pipe");
    nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();

    let path = pipe.clone();
    let program = Whizbang::new(&db).args(["dlq", "export"]);
    let running = std::thread::spawn(move || program.run_with_stdout(&path));

    // Open the pipe without reading, so that it fills up long before the first page is written.
    let reader = fs::File::open(&pipe).unwrap();
    let sessions_sql = "SELECT coalesce(string_agg(state, ',' ORDER BY state), 'none')
                          FROM pg_stat_activity
                        WHERE application_name = 'whizbang-cli' AND datname = current_database()
                          OR state LIKE '%transaction%' AND datname = current_database()
                          AND pid <> pg_backend_pid()";
    let mut seen = String::new();

    for _ in 0..100 {
        std::thread::sleep(Duration::from_millis(20));
        seen = db.scalar(sessions_sql).await;
        if !seen.contains("transaction") && !seen.contains("active") {
            break;
        }
    }

    assert!(
        !seen.contains("transaction") && !running.is_finished(),
        "{seen}"
    );

    drop(reader);
    running.join().unwrap();
}

#[suite::test(any_era)]
async fn an_export_needs_one_service_and_a_lossless_format(db: TestDatabase) {
    let mut screens = Screens::new();
    for format in ["json", "ids"] {
        let refused = export(&db, &["-o", format]).expect_status(2);
        screens.add(&refused);
    }

    add_billing_service(&db).await;
    export(&db, &[]).expect_status(2);
    export(&db, &["--schema", "orders_svc"]).expect_status(0);
}

#[suite::test(full, era(V0_2603))]
async fn an_export_of_a_large_group_has_every_member(db: TestDatabase) {
    db.insert(DeadLetter::outbox()).await;
    db.execute(
        "ALTER TABLE wh_dead_letters DISABLE TRIGGER USER;
         INSERT INTO wh_dead_letters
         SELECT copy.*
         FROM wh_dead_letters AS d, generate_series(1, 21000),
              jsonb_populate_record(d, jsonb_build_object(
                  'dead_letter_id', md5(generate_series::text)::uuid, 'error_text', null)) AS copy",
    )
    .await;

    let output = export(&db, &["--group", "none"]).expect_status(0);
    assert_eq!(output.stdout.lines().count(), 21_000);
}

#[suite::test(any_era)]
async fn a_dash_never_names_a_file(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox()).await;

    let exported = export(&db, &["--to", "-"]).expect_status(0);
    exported.assert_stdout_contains(&letter.to_string());

    let report = Whizbang::new(&db).args(["report", "--to", "-"]);
    report.run().expect_status(2);
}

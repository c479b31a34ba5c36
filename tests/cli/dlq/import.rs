//! `dlq import`: exported rows come back exactly, held, only once, and without overwriting
//! anything.

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::change::change;
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::screens::Screens;

fn export(db: &TestDatabase) -> String {
    export_as(db, "ndjson")
}

fn export_as(db: &TestDatabase, format: &str) -> String {
    Whizbang::new(db)
        .args(["dlq", "export", "-o", format])
        .run()
        .expect_status(0)
        .stdout
}

fn import(db: &TestDatabase, lines: &str, args: &[&str]) -> Output {
    Whizbang::new(db)
        .args([
            "dlq",
            "import",
            "-",
            "--reason",
            "moved here",
            "--actor",
            "ana",
            "-o",
            "json",
        ])
        .args(args)
        .stdin(lines)
        .run()
}

#[suite::test(each_era)]
async fn csv_round_trips_exactly(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_2603, Era::V0_8901]);
    insert_dead_letters(&db).await;
    let before = db.checksum_wh_tables().await;
    let csv = export_as(&db, "csv");
    let count: i64 = db.scalar("SELECT count(*) FROM wh_dead_letters").await;
    for more in [&[][..], &["--chunk", "1", "--max-items", "50"]] {
        delete_dead_letters(&db).await;
        let args = [&["--as-they-were", "--allow-lossy", "--yes"], more].concat();
        let done = import(&db, &csv, &args).expect_status(0);
        assert_eq!(done.json()["summary"]["done"], count);
        assert_eq!(db.checksum_wh_tables().await, before, "{more:?}");
    }

    let again = import(&db, &csv, &["--as-they-were", "--allow-lossy", "--yes"]).expect_status(6);
    assert_eq!(again.json()["summary"]["skipped"], count);

    // Errors are reported with their line number before anything changes.
    let heading = csv.lines().next().unwrap();
    for (text, status) in [
        ("dead_letter_id\r\n1\r\n".to_owned(), 7),
        ("a,b\r\n1,2\r\n".to_owned(), 2),
        (format!("{heading}\r\na,b\r\n"), 2),
        (format!("{heading}\r\n\"a\r\nb\r\n"), 2),
    ] {
        screens.add(&import(&db, &text, &["--yes"]).expect_status(status));
    }

    assert_eq!(db.checksum_wh_tables().await, before);
}

async fn delete_dead_letters(db: &TestDatabase) {
    db.execute("DELETE FROM wh_dead_letters").await;
}

/// Returns `lines` with `column` set to `value` in each line.
fn with_column(lines: &str, column: &str, value: &Value) -> String {
    let change = |line: &str| {
        let mut row: Value = serde_json::from_str(line).unwrap();
        row[column] = value.clone();
        format!("{row}\n")
    };
    lines.lines().map(change).collect()
}

async fn insert_dead_letters(db: &TestDatabase) -> Vec<Uuid> {
    let odd = db
        .insert(
            DeadLetter::outbox()
                .error("two\nlines \"quoted\" \u{1b}[2J \u{1f600}")
                .at("infinity")
                .column("retried_on_generations", json!(["1.0", "a,\"b\"", ""])),
        )
        .await;

    db.execute(&format!(
        "UPDATE wh_dead_letters SET envelope =
           '{{\"event_data\": {{\"n\": 1234567890123456789012345678901234567890.10, \"b\": null}}}}'
         WHERE dead_letter_id = '{odd}'"
    ))
    .await;

    let recovered = db
        .insert(
            DeadLetter::inbox()
                .recovered()
                .column("recovered_at", "2026-01-01T00:00:00Z"),
        )
        .await;

    vec![
        odd,
        recovered,
        db.insert(DeadLetter::perspective().given_up()).await,
    ]
}

#[suite::test(quick, any_era)]
async fn an_export_round_trips_exactly(db: TestDatabase) {
    insert_dead_letters(&db).await;
    let before = db.checksum_wh_tables().await;
    let lines = export(&db);
    delete_dead_letters(&db).await;

    let output =
        import(&db, &lines, &["--yes", "--as-they-were", "--allow-lossy"]).expect_status(0);
    assert_eq!(output.json()["summary"]["done"], 3);
    assert_eq!(db.checksum_wh_tables().await, before);
    assert_eq!(export(&db), lines);
}

#[suite::test(any_era)]
async fn unsettled_dead_letters_are_imported_as_held(db: TestDatabase) {
    let ids = insert_dead_letters(&db).await;
    for table in WorkTable::ALL {
        db.insert(table.row()).await;
    }

    let lines = export(&db);
    delete_dead_letters(&db).await;

    import(&db, &lines, &["--yes"]).expect_status(0);

    let due: i64 = db
        .scalar("SELECT count(*) FROM fetch_dead_letters_due(now(), 100)")
        .await;
    assert_eq!(due, 0);

    db.execute("SELECT reset_dead_letters_for_generation('the-next-build')")
        .await;
    let state = |id: Uuid| {
        format!(
            "SELECT recovery_status || '/' || operator_disposition || '/' ||
               coalesce(operator_notes, '')
             FROM wh_dead_letters WHERE dead_letter_id = '{id}'"
        )
    };
    let held: String = db.scalar(&state(ids[0])).await;
    assert!(
        held.starts_with("2/2/") && held.ends_with("Z ana: import: moved here"),
        "{held}"
    );

    for (id, settled) in [(ids[1], "3/0/"), (ids[2], "4/0/")] {
        assert_eq!(db.scalar::<String>(&state(id)).await, settled);
    }

    for table in WorkTable::ALL {
        assert_eq!(
            db.scalar::<i64>(&format!("SELECT count(*) FROM {}", table.name()))
                .await,
            1
        );
    }
}

#[suite::test(any_era)]
async fn a_second_import_changes_nothing(db: TestDatabase) {
    insert_dead_letters(&db).await;
    let lines = export(&db);
    delete_dead_letters(&db).await;

    let first = import(&db, &lines, &["--yes"]).expect_status(0).json();
    let operation = first["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let record = Whizbang::new(&db)
        .args(["audit", "show", &operation, "-o", "json"])
        .run()
        .expect_status(0)
        .json();
    assert_eq!(record["data"][0]["action"], "import");

    let before = db.checksum_wh_tables().await;
    let again = import(&db, &lines, &["--yes"]).expect_status(6).json();
    let items = again["data"].as_array().unwrap();
    assert!(
        items.iter().all(|item| item["code"] == "already-there"),
        "{items:?}"
    );
    assert_eq!(again["summary"]["skipped"], 3);
    assert_eq!(db.checksum_wh_tables().await, before);

    // A dead letter still counts as the same one after an operator has changed its disposition.
    db.execute("UPDATE wh_dead_letters SET operator_notes = 'seen', recovery_attempts = 7")
        .await;
    let again = import(&db, &lines, &["--yes"]).expect_status(6).json();
    assert_eq!(again["data"][0]["code"], "already-there");
}

#[suite::test(quick, any_era)]
async fn what_would_be_overwritten_is_refused(db: TestDatabase) {
    db.insert(DeadLetter::outbox()).await;
    let lines = export(&db);
    let before = db.checksum_wh_tables().await;

    for (column, value) in [
        ("error_text", json!("another")),
        ("envelope", json!({"event_data": {"orderId": 1}})),
    ] {
        let output = import(&db, &with_column(&lines, column, &value), &["--yes"])
            .expect_status(6)
            .json();
        assert_eq!(output["data"][0]["code"], "differs");
    }

    assert_eq!(db.checksum_wh_tables().await, before);

    let id = json!(Uuid::now_v7());
    let strange = with_column(
        &with_column(&lines, "dead_letter_id", &id),
        "source_table",
        &json!("wh_archive"),
    );
    let output = import(&db, &strange, &["--yes"]).expect_status(6).json();
    assert_eq!(output["data"][0]["code"], "unknown-table");
    assert_eq!(db.checksum_wh_tables().await, before);
}

#[suite::test(any_era)]
async fn an_invalid_line_stops_the_import_before_any_change(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(DeadLetter::outbox()).await;
    let line = export(&db);
    delete_dead_letters(&db).await;

    let extra = with_column(&line, "colour", &json!("red"));
    let mut short: Value = serde_json::from_str(&line).unwrap();
    short.as_object_mut().unwrap().remove("generation");

    for (lines, status) in [
        (format!("{line}\n{}", &line[..70]), 2),
        (format!("{line}[1]\n"), 2),
        (format!("{line}{line}"), 2),
        (with_column(&line, "dead_letter_id", &json!("x")), 2),
        (with_column(&line, "envelope", &Value::Null), 2),
        (format!("{line}{extra}"), 7),
        (format!("{short}\n"), 7),
    ] {
        screens.add(&import(&db, &lines, &["--yes"]).expect_status(status));
    }

    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_dead_letters")
            .await,
        0
    );

    let refused = import(&db, &line, &[]).expect_status(5);
    screens.add_stderr(&refused);

    Whizbang::new(&db)
        .args(["dlq", "import", "/no/such/file", "--reason", "r", "--yes"])
        .run()
        .expect_status(2);
}

#[suite::test(each_era)]
async fn a_value_that_does_not_fit_its_column_stops_the_whole_import(db: TestDatabase) {
    db.insert(DeadLetter::outbox()).await;
    let line = export(&db);
    delete_dead_letters(&db).await;

    for (column, value) in [
        ("attempts_when_dlq", json!("many")),
        ("failure_reason", json!(1_u64 << 40)),
        ("source_id", json!("x")),
        ("dead_lettered_at", json!("2026-02-30T00:00:00Z")),
        ("retried_on_generations", json!(7)),
        ("envelope", json!({"a": "\0"})),
    ] {
        let bad = with_column(
            &with_column(&line, "dead_letter_id", &json!(Uuid::now_v7())),
            column,
            &value,
        );
        let output =
            import(&db, &format!("{line}{bad}"), &["--yes", "--chunk", "1"]).expect_status(2);
        output.assert_stderr_contains("line 2");
        output.assert_stderr_contains(&format!("column {column}"));
    }

    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_dead_letters")
            .await,
        0
    );
}

#[suite::test(any_era)]
async fn a_dry_run_imports_nothing(db: TestDatabase) {
    insert_dead_letters(&db).await;
    let lines = export(&db);
    delete_dead_letters(&db).await;

    let before = db.checksum_wh_tables().await;
    let output = import(&db, &lines, &["--dry-run"]).expect_status(0).json();
    assert_eq!(
        (&output["kind"], &output["summary"]["pending"]),
        (&json!("preview"), &json!(3))
    );
    assert_eq!(db.checksum_wh_tables().await, before);

    import(&db, &lines, &["--yes", "--expect", "2"]).expect_status(6);
    import(&db, &lines, &["--yes", "--max-items", "2"]).expect_status(6);
    assert_eq!(db.checksum_wh_tables().await, before);
}

#[suite::test(any_era)]
async fn a_large_import_is_one_operation_of_several_chunks(db: TestDatabase) {
    insert_dead_letters(&db).await;
    for _ in 0..4 {
        db.insert(DeadLetter::outbox()).await;
    }

    let lines = export(&db);
    delete_dead_letters(&db).await;

    // Import only the first lines, as if an earlier import had been interrupted.
    let first_lines: String = lines
        .lines()
        .take(3)
        .map(|line| format!("{line}\n"))
        .collect();
    import(
        &db,
        &first_lines,
        &["--yes", "--as-they-were", "--allow-lossy"],
    )
    .expect_status(0);

    let output = import(
        &db,
        &lines,
        &["--yes", "--as-they-were", "--allow-lossy", "--chunk", "2"],
    )
    .expect_status(3)
    .json();
    let summary = &output["summary"];
    assert_eq!(
        [
            &summary["matched"],
            &summary["done"],
            &summary["skipped"],
            &summary["pending"]
        ],
        [&json!(7), &json!(4), &json!(3), &json!(0)]
    );
    assert_eq!(export(&db), lines);

    let operation = summary["operation_id"].as_str().unwrap();
    let chunks: i32 = db
        .scalar(&format!(
            "SELECT chunks FROM whizbang_operator.operations WHERE operation_id = '{operation}'"
        ))
        .await;
    assert_eq!(chunks, 4);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);

    let preview = import(&db, &lines, &["--dry-run", "--chunk", "2"])
        .expect_status(0)
        .json();
    assert_eq!(preview["kind"], "preview");
}

#[suite::test(any_era)]
async fn an_import_that_was_killed_is_resumed_from_its_file(db: TestDatabase) {
    // An older service's retry would damage them, so it would refuse any that it retries.
    for _ in 0..60 {
        db.insert(DeadLetter::outbox().on_hold()).await;
    }

    let lines = export(&db);
    delete_dead_letters(&db).await;
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("letters.ndjson");
    std::fs::write(&file, &lines).unwrap();

    let args = ["--as-they-were", "--reason", "r", "--yes", "--chunk", "1"];
    let running = Whizbang::new(&db)
        .args(["dlq", "import", file.to_str().unwrap()])
        .args(args)
        .spawn();
    db.wait_until("SELECT count(*) >= 3 FROM wh_dead_letters")
        .await;
    running.signal(Signal::SIGKILL);
    assert_eq!(running.wait().status, -9);

    let operation: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations")
        .await;
    let operation = operation.to_string();
    let resume =
        Whizbang::new(&db).args(["operation", "resume", &operation, "--reason", "r", "--yes"]);
    let moved = dir.path().join("moved");
    std::fs::rename(&file, &moved).unwrap();

    let refused = resume.run().expect_status(2);
    refused.assert_stderr_contains("whizbang dlq import");

    std::fs::rename(&moved, &file).unwrap();
    let summary = resume.args(["-o", "json"]).run().expect_status(0).json()["summary"].clone();
    assert_eq!(
        (&summary["matched"], &summary["done"]),
        (&json!(60), &json!(60))
    );
    assert_eq!(export(&db), lines);
}

#[suite::test(any_era)]
async fn a_column_added_since_the_export_stays_empty(db: TestDatabase) {
    db.insert(DeadLetter::outbox()).await;
    let mut line: Value = serde_json::from_str(&export(&db)).unwrap();
    line.as_object_mut()
        .unwrap()
        .remove("error_fingerprint_version");
    delete_dead_letters(&db).await;

    import(&db, &format!("{line}\n"), &["--yes"]).expect_status(0);

    let empty_sql = "SELECT count(*) FROM wh_dead_letters WHERE error_fingerprint_version IS NULL";
    assert_eq!(db.scalar::<i64>(empty_sql).await, 1);
}

/// Rewrites the CSV with `write`, adding `more` empty columns.
fn rewrite_csv(csv: &str, write: &mut csv::WriterBuilder, more: usize) -> String {
    let mut writer = write.from_writer(Vec::new());
    let mut reader = csv::ReaderBuilder::new()
        .has_headers(false)
        .from_reader(csv.as_bytes());

    for record in reader.records() {
        writer
            .write_record(record.unwrap().iter().chain(vec![""; more]))
            .unwrap();
    }

    String::from_utf8(writer.into_inner().unwrap()).unwrap()
}

fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect()
}

#[suite::test]
async fn an_export_is_read_in_every_form_that_programs_save_it_in() {
    let db = TestDatabase::new(Era::StandAlone).await;
    insert_dead_letters(&db).await;
    let before = db.checksum_wh_tables().await;
    let lines = export(&db);
    let csv = export_as(&db, "csv");
    let (heading, rows) = csv.split_once("\r\n").unwrap();
    let width = heading.split(',').count();
    let forms: [(&str, Vec<u8>); 9] = [
        (
            "ndjson with a byte-order mark",
            format!("\u{feff}{lines}").into(),
        ),
        (
            "ndjson in UTF-16 with Windows' line ends",
            utf16(&lines.replace('\n', "\r\n")),
        ),
        (
            "csv with a byte-order mark",
            format!("\u{feff}{csv}").into(),
        ),
        ("csv in UTF-16", utf16(&csv)),
        (
            "semicolons",
            rewrite_csv(&csv, csv::WriterBuilder::new().delimiter(b';'), 0).into(),
        ),
        (
            "tabs in UTF-16",
            utf16(&rewrite_csv(
                &csv,
                csv::WriterBuilder::new().delimiter(b'\t'),
                0,
            )),
        ),
        (
            "everything in quotes",
            rewrite_csv(
                &csv,
                csv::WriterBuilder::new().quote_style(csv::QuoteStyle::Always),
                0,
            )
            .into(),
        ),
        (
            "a title, capitals and empty rows",
            format!(
                "Dead letters\r\n\r\n{}\r\n{rows}{}\r\n",
                heading.to_uppercase(),
                ",".repeat(width - 1)
            )
            .into(),
        ),
        (
            "more columns than names",
            rewrite_csv(&csv, &mut csv::WriterBuilder::new(), 2).into(),
        ),
    ];

    for (form, text) in forms {
        delete_dead_letters(&db).await;
        let args = [
            "dlq",
            "import",
            "-",
            "--reason",
            "r",
            "--yes",
            "--as-they-were",
        ];

        Whizbang::new(&db)
            .args(args)
            .stdin(text)
            .run()
            .expect_status(0);
        assert_eq!(db.checksum_wh_tables().await, before, "{form}");
    }
}

#[suite::test]
async fn ambiguous_or_invalid_input_is_refused_with_its_position() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox()).await;

    let line = export(&db);
    delete_dead_letters(&db).await;
    for text in [
        with_column(&line, "dead_lettered_at", &json!("03.04.2026 10:00")).into_bytes(),
        [line.as_bytes(), b"{\"a\": \"M\xfcller\"}\n"].concat(),
        format!("[{line}]").into_bytes(),
        b"PK\x03\x04\x14\0 and so on".to_vec(),
    ] {
        let refused = Whizbang::new(&db)
            .args(["dlq", "import", "-", "--reason", "r", "--yes"])
            .stdin(text)
            .run()
            .expect_status(2);
        screens.add(&refused);
    }

    for empty in ["", "\n\n", export_as(&db, "csv").as_str()] {
        let output = import(&db, empty, &["--yes"]).expect_status(0);
        screens.add_stderr(&output);
    }

    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_dead_letters")
            .await,
        0
    );
}

#[suite::test(any_era)]
async fn a_file_that_is_edited_after_the_question_is_not_imported(db: TestDatabase) {
    db.insert(DeadLetter::outbox().message_type("Shop.Paid"))
        .await;
    let lines = export(&db);
    let file = tempfile::NamedTempFile::new().unwrap();
    delete_dead_letters(&db).await;
    std::fs::write(&file, &lines).unwrap();

    let program = Whizbang::new(&db).args([
        "dlq",
        "import",
        file.path().to_str().unwrap(),
        "--reason",
        "r",
    ]);
    let mut terminal = program.spawn_on_terminal();
    terminal.expect("Continue?");

    // The length stays the same, so the line is still where it was.
    std::fs::write(&file, lines.replace("Shop.Paid", "Shop.Sent")).unwrap();
    terminal.send_line("y");
    let stopped = terminal.finish().expect_status(1);
    stopped.assert_stdout_contains("the file changed while it was being read");
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_dead_letters")
            .await,
        0
    );
}

#[suite::test(era(StandAlone))]
async fn the_answers_name_the_format_and_only_what_is_due(db: TestDatabase) {
    let due = db.insert(DeadLetter::outbox()).await;
    db.insert(DeadLetter::outbox().column("recovery_status", 2))
        .await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("letters.csv");
    let export = Whizbang::new(&db).args(["dlq", "export", "--to", file.to_str().unwrap()]);
    let exported = export.run();
    exported.assert_stderr_contains("as NDJSON");
    exported.assert_stderr_contains("-o csv");

    delete_dead_letters(&db).await;
    let lines = std::fs::read_to_string(file).unwrap();
    let imported = import(&db, &lines, &["--as-they-were", "--yes"]).json();
    for item in imported["data"].as_array().unwrap() {
        let has_warning = item["warnings"].to_string().contains("immediately");
        assert_eq!(
            has_warning,
            item["dead_letter_id"] == due.to_string(),
            "{item}"
        );
    }
}

async fn insert_order(db: &TestDatabase, currency: &str) {
    let id = db.insert(DeadLetter::outbox_without_stream()).await;
    db.execute(&format!(
        r#"UPDATE wh_dead_letters
           SET envelope = jsonb_set(envelope, '{{event_data,p}}',
                 '{{"Currency": "{currency}", "Total": 175.70, "Password": "hunter2"}}')
           WHERE dead_letter_id = '{id}'"#
    ))
    .await;
}

#[suite::test(any_era)]
async fn a_corrected_export_is_neither_imported_nor_replayed(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_order(&db, "USD").await;
    insert_order(&db, "EURO").await;
    let before = db.checksum_wh_tables().await;

    for format in ["ndjson", "csv"] {
        let corrected = export_as(&db, format).replace("EURO", "EUR");
        let run = |line: &str| change(&db, line).stdin(corrected.clone()).run();

        screens.add(&run("replay -").expect_status(6));
        run("dlq retry-by-service -").expect_status(6);
        let imported = run("dlq import -");
        assert_ne!(imported.status, 0);
        imported.assert_stdout_contains("dlq edit");
    }
    assert_eq!(db.checksum_wh_tables().await, before);

    // A hold sends nothing, so the bodies don't matter.
    let corrected = export(&db).replace("EURO", "EUR");
    change(&db, "dlq hold -")
        .stdin(corrected)
        .run()
        .expect_status(0);
}

#[suite::test(any_era)]
async fn an_export_with_the_stored_bodies_is_a_list_of_ids(db: TestDatabase) {
    insert_order(&db, "EUR").await;
    let exported = export(&db);
    let mut saved_again: Value = serde_json::from_str(&exported).unwrap();
    saved_again.sort_all_objects();
    let id = saved_again["dead_letter_id"].as_str().unwrap();
    let show = Whizbang::new(&db).args(["dlq", "show", id, "--payload", "-o", "json"]);
    let redacted = show.run().expect_status(0).stdout;
    assert!(!redacted.contains("hunter2"));

    for list in [
        exported,
        export_as(&db, "csv"),
        format!("[{saved_again:#}]").replace("175.70", "175.7"),
        redacted,
    ] {
        let preview = change(&db, "replay - --dry-run -o json").stdin(list).run();
        assert_eq!(preview.expect_status(0).json()["summary"]["matched"], 1);
    }
}

#[suite::test(any_era)]
async fn csv_has_no_formula_and_every_apostrophe_survives(db: TestDatabase) {
    for error in ["=SUM(1,2)", "'=1+1", "'Name' is empty", "\t@cmd", "-5", "'"] {
        db.insert(DeadLetter::outbox().error(error)).await;
    }
    let before = db.checksum_wh_tables().await;

    let escaped = export_as(&db, "csv");
    for record in csv::Reader::from_reader(escaped.as_bytes()).records() {
        let is_formula = |field: &str| field.trim_start().starts_with(['=', '@']);
        assert!(!record.unwrap().iter().any(is_formula), "{escaped}");
    }

    let exact = Whizbang::new(&db).args(["dlq", "export", "-o", "csv", "--exact"]);
    let exact = exact.run().stdout;
    assert!(exact.contains(",\"=SUM(1,2)\","), "{exact}");
    assert!(!exact.contains("formulas_escaped"), "{exact}");

    let table: String = db.scalar("SELECT format('%s.%s', relnamespace::regnamespace, relname) FROM pg_class WHERE oid = 'wh_dead_letters'::regclass").await;
    let from_psql = db.psql(&format!("COPY {table} TO STDOUT (FORMAT csv, HEADER)"));
    delete_dead_letters(&db).await;
    db.psql(&format!(
        "COPY {table} FROM STDIN (FORMAT csv, HEADER);\n{exact}\\.\r\n"
    ))
    .expect_status(0);
    assert_eq!(db.checksum_wh_tables().await, before);

    for file in [escaped, exact, from_psql.stdout] {
        delete_dead_letters(&db).await;
        import(&db, &file, &["--as-they-were", "--allow-lossy", "--yes"]).expect_status(0);
        assert_eq!(db.checksum_wh_tables().await, before, "{file}");
    }
}

#[suite::test(quick, era(V0_8901))]
async fn an_older_export_gets_the_new_columns_and_a_new_one_keeps_them(db: TestDatabase) {
    let letter = DeadLetter::outbox_without_stream().needs_decision();
    let letter = letter.column("failure_count", 3);
    db.insert(letter.column("held_by_operator", true)).await;
    let new = export(&db);
    let mut older: Value = serde_json::from_str(&new).unwrap();
    for column in ["failure_count", "last_failed_at", "held_by_operator"] {
        older.as_object_mut().unwrap().remove(column).unwrap();
    }

    for (line, expected) in [(new, "(3,t)"), (older.to_string(), "(1,f)")] {
        delete_dead_letters(&db).await;
        import(&db, &line, &["--as-they-were", "--yes"]).expect_status(0);

        let columns = "SELECT (failure_count, held_by_operator)::text FROM wh_dead_letters";
        assert_eq!(db.scalar::<String>(columns).await, expected);
    }
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn the_recovered_dead_letters_of_one_message_stay_closed(db: TestDatabase) {
    let message = Uuid::now_v7();
    for age in ["-2h", "-1h"] {
        let letter = DeadLetter::outbox_without_stream().source(message);
        db.insert(letter.at(age)).await;
    }
    db.execute(
        "UPDATE wh_dead_letters SET recovery_status = 3, recovered_at = now(),
             last_recovery_at = now()",
    )
    .await;
    let before = db.checksum_wh_tables().await;
    let ids: Vec<String> = db
        .scalar("SELECT array_agg(dead_letter_id::text) FROM wh_dead_letters")
        .await;
    let export = Whizbang::new(&db).args(["dlq", "export"]).args(ids);
    let lines = export.run().expect_status(0).stdout;
    delete_dead_letters(&db).await;

    import(&db, &lines, &["--yes"]).expect_status(0);

    assert_eq!(db.checksum_wh_tables().await, before);
}

//! `dlq edit` replaces a dead letter with a new message that has a different body.

use std::os::unix::fs::PermissionsExt;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

const OUT_OF_ORDER: &str = "--allow-out-of-order";

fn edit_command(db: &TestDatabase, id: Uuid, flags: &[&str]) -> Whizbang {
    let fixed = [
        "dlq",
        "edit",
        "--schema",
        "orders_svc",
        "--reason",
        "a wrong sku",
        "-o",
        "json",
    ];

    Whizbang::new(db)
        .args(fixed)
        .args([id.to_string()])
        .args(flags)
}

/// Edits with a body from standard input.
fn edit_from_stdin(db: &TestDatabase, id: Uuid, body: &str, flags: &[&str]) -> Output {
    edit_command(db, id, &[&["--body", "-", "--yes"], flags].concat())
        .stdin(body)
        .run()
}

#[track_caller]
fn new_message(output: &Output) -> Uuid {
    let item = &output.json()["data"][0];
    assert_eq!(item["result"], "done", "{item}");
    item["after"]["message_id"]
        .as_str()
        .unwrap()
        .parse()
        .unwrap()
}

async fn fetch_row(db: &TestDatabase, table: &str, message: Uuid) -> Value {
    let split: bool = db
        .scalar("SELECT to_regclass('wh_inbox_state') IS NOT NULL")
        .await;
    let state = if split && table == "wh_inbox" {
        format!(
            " || (SELECT to_jsonb(s) FROM wh_inbox_state AS s WHERE s.message_id = '{message}')"
        )
    } else {
        String::new()
    };

    db.scalar(&format!(
        "SELECT to_jsonb(r){state} FROM {table} AS r WHERE r.message_id = '{message}'"
    ))
    .await
}

async fn fetch_dead_letter(db: &TestDatabase, id: Uuid) -> Value {
    db.scalar(&format!(
        "SELECT to_jsonb(d) FROM wh_dead_letters AS d WHERE d.dead_letter_id = '{id}'"
    ))
    .await
}

fn differing_columns(left: &Value, right: &Value) -> Vec<String> {
    let left = left.as_object().unwrap();
    let right = right.as_object().unwrap();
    let mut names: Vec<String> = left
        .iter()
        .filter(|(name, value)| right[*name] != **value)
        .map(|(name, _)| name.clone())
        .collect();
    names.sort();
    names
}

/// Inserts a work row and promotes it. Returns the id of its dead letter.
async fn insert_and_promote(db: &TestDatabase, row: Row) -> Uuid {
    let message = db.insert(row).await;
    let report = Whizbang::new(db)
        .args(["promote", "--reason", "r", "--yes"])
        .args(["--generation", "1.0.0", "-o", "json"])
        .args([message.to_string()])
        .run()
        .expect_status(0)
        .json();
    serde_json::from_value(report["data"][0]["dead_letter_id"].clone()).unwrap()
}

/// Checks the new body and status of an edited row. Returns the columns in which it unexpectedly
/// differs from a replayed row. `time` names the column that holds the row's creation time.
#[track_caller]
fn compare_with_replay(mut edited: Value, replayed: &Value, time: &str) -> Vec<String> {
    assert_eq!(edited["event_data"]["p"], json!({"sku": "B-2"}));
    assert_eq!(edited["status"], replayed["status"].as_i64().unwrap() & !6);
    edited["status"] = replayed["status"].clone();

    // The two databases have different service ids.
    if let Some(service) = replayed.get("source_service_id") {
        edited["source_service_id"] = service.clone();
    }

    // An edit creates a new message, so its row is not linked to the old dead letter.
    assert_eq!(edited["metadata"]["MessageId"], edited["message_id"]);
    edited["metadata"]["MessageId"] = replayed["message_id"].clone();
    let ignored = [time, "recovered_from_dead_letter_id", "chain_emitted_at"];
    let mut differences = differing_columns(&edited, replayed);
    differences.retain(|name| !ignored.contains(&name.as_str()));
    differences
}

#[suite::test(each_era)]
async fn an_edit_equals_a_replay_except_for_id_and_body(db: TestDatabase) {
    let other = TestDatabase::new(db.era()).await;
    for (table, time) in [
        (WorkTable::Outbox, "created_at"),
        (WorkTable::Inbox, "received_at"),
    ] {
        if db.era() >= Era::V0_2624 && table == WorkTable::Inbox {
            continue; // The service alone puts it back.
        }

        // Three cases: promoted by us (all columns come back), known only from its dead letter, and
        // with a stored event.
        for (promoted, stored) in [(true, false), (false, false), (false, true)] {
            let stream = Uuid::now_v7();
            let message = Uuid::now_v7();
            let mut letters = Vec::new();
            for db in [&db, &other] {
                if stored {
                    db.insert(Row::stored_event(stream, 1).id(message)).await;
                }

                letters.push(if promoted {
                    let row = table.row().stream(stream).id(message).status(3).at("-1h");
                    insert_and_promote(db, row).await
                } else {
                    db.insert(table.dead_letter().stream(stream).source(message).at("-1h"))
                        .await
                });
            }

            let flags = [OUT_OF_ORDER, "--allow-lossy"];
            let output = edit_from_stdin(&db, letters[0], r#"{"sku": "B-2"}"#, &flags);

            if stored {
                assert_eq!(
                    output.expect_status(6).json()["data"][0]["code"],
                    "event-stored"
                );
                continue;
            }

            let new = new_message(&output.expect_status(0));
            Whizbang::new(&other)
                .args(["replay", "--reason", "r", "--yes"])
                .args(flags)
                .args([letters[1].to_string()])
                .run()
                .expect_status(0);

            let name = table.name();
            let edited = fetch_row(&db, name, new).await;
            let replayed = fetch_row(&other, name, message).await;
            assert_eq!(
                compare_with_replay(edited, &replayed, time),
                ["event_data", "message_id"],
                "{table:?} {promoted} {stored}"
            );

            let old_rows_sql =
                format!("SELECT count(*) FROM {name} WHERE message_id = '{message}'");
            assert_eq!(db.scalar::<i64>(&old_rows_sql).await, 0);
        }
    }

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(quick, any_era)]
async fn the_old_dead_letter_is_given_up_and_names_the_new_message(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(DeadLetter::outbox()).await;
    let before = fetch_dead_letter(&db, id).await;

    let output = edit_from_stdin(&db, id, r#"{"sku": "B-2"}"#, &[OUT_OF_ORDER]).expect_status(0);
    let new = new_message(&output);
    let after = fetch_dead_letter(&db, id).await;

    let changed = [
        "operator_actor",
        "operator_disposition",
        "operator_notes",
        "recovery_status",
    ];
    assert_eq!(differing_columns(&before, &after), changed);
    assert_eq!(
        (&after["recovery_status"], &after["operator_disposition"]),
        (&json!(4), &json!(3))
    );
    screens.add_field(&output, "/data/0/warnings");

    let notes = after["operator_notes"].as_str().unwrap();
    assert!(notes.contains(&new.to_string()), "{notes}");
    screens.add_part(&output, "operator_notes", notes);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_dead_letters")
            .await,
        1,
        "the edit leaves no temporary dead letter"
    );

    let image: Value = db
        .scalar("SELECT before FROM whizbang_operator.items")
        .await;
    let new_row: Value = db.scalar("SELECT after FROM whizbang_operator.items").await;
    assert_eq!(image, before, "the old body is kept");
    assert_eq!(
        (&new_row["message_id"], &new_row["event_data"]["p"]),
        (&json!(new), &json!({"sku": "B-2"}))
    );
    assert_eq!(new_row["supersedes_message_id"], before["source_id"]);

    let operation = output.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let shown = Whizbang::new(&db)
        .args(["audit", "show", &operation, "-o", "json"])
        .run()
        .expect_status(0);
    assert!(
        shown.stdout.contains(&new.to_string()) && !shown.stdout.contains("B-2"),
        "{}",
        shown.stdout
    );

    // The new message's id leads to the edit too, even after its row is gone.
    let listed = Whizbang::new(&db)
        .args(["audit", "list", "--target", &new.to_string(), "-o", "ids"])
        .run();
    assert_eq!(listed.expect_status(0).stdout.trim(), operation);

    for _ in 0..2 {
        let shown = Whizbang::new(&db)
            .args(["message", "show", &new.to_string()])
            .run()
            .expect_status(0);
        shown.assert_stdout_contains(&operation);
        db.execute("DELETE FROM wh_outbox").await;
    }

    // A dead letter can be edited only once.
    edit_from_stdin(&db, id, r#"{"sku": "C-3"}"#, &[OUT_OF_ORDER]).expect_status(6);
}

#[suite::test(quick, any_era)]
async fn numbers_keep_every_digit(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await;
    let body = r#"{"n": 12345678901234567890.1200, "m": 1e-30}"#;
    db.execute(&format!(
        "UPDATE wh_dead_letters SET envelope = jsonb_set(envelope, '{{event_data}}', '{body}')"
    ))
    .await;

    let edited = body.replace("1200", "12000");
    let output =
        edit_from_stdin(&db, id, &edited, &[OUT_OF_ORDER, "--allow-lossy"]).expect_status(0);
    let mut lines = output.stderr.lines();
    let shows_both_numbers = |line: &str| {
        line.matches("12345678901234567890.1200").count() == 2 && line.contains(".12000")
    };
    assert!(lines.any(shows_both_numbers), "{}", output.stderr);

    let same: bool = db
        .scalar(&format!(
            "SELECT event_data::text = '{edited}'::jsonb::text FROM wh_outbox"
        ))
        .await;

    assert!(same);
}

#[suite::test(any_era)]
async fn an_unchanged_body_changes_nothing(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(DeadLetter::outbox()).await;
    let body: String = db
        .scalar("SELECT (envelope -> 'event_data')::text FROM wh_dead_letters")
        .await;
    let before = db.checksum_wh_tables().await;

    let output = edit_from_stdin(&db, id, &body, &[OUT_OF_ORDER]).expect_status(0);

    screens.add_stderr(&output);
    assert_eq!(before, db.checksum_wh_tables().await);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}

#[suite::test(each_era)]
async fn an_invalid_body_is_refused(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(DeadLetter::outbox()).await;
    for body in ["", "{\"sku\": }", "{} {}", r#"{"sku": "\u0000"}"#] {
        let output = edit_from_stdin(&db, id, body, &[OUT_OF_ORDER]).expect_status(2);
        screens.add_part(
            &output,
            &format!("stderr for the body '{body}'"),
            &output.stderr,
        );
    }

    edit_command(&db, id, &["--body", "/nowhere/body.json", "--yes"])
        .run()
        .expect_status(2);

    let output = edit_command(&db, id, &["--yes"]).run().expect_status(2);
    output.assert_stderr_contains("--body FILE");
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );

    let output =
        edit_from_stdin(&db, id, r#"{"p": {"sku": "B-2"}}"#, &[OUT_OF_ORDER]).expect_status(2);
    screens.add_part(
        &output,
        "stderr for an envelope without its id",
        &output.stderr,
    );

    edit_from_stdin(&db, id, "null", &[OUT_OF_ORDER]).expect_status(2);

    // Any JSON is accepted if the old body is not an envelope.
    let bare = db
        .insert(DeadLetter::outbox().body(json!({"sku": "A-1"})))
        .await;
    let null = edit_from_stdin(&db, bare, "null", &[OUT_OF_ORDER, "--allow-lossy"]);
    let null = null.expect_status(0);
    assert!(fetch_row(&db, "wh_outbox", new_message(&null)).await["event_data"].is_null());
}

#[suite::test(any_era)]
async fn edit_refuses_whatever_replay_refuses(db: TestDatabase) {
    let event = Uuid::now_v7();
    let stream = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;

    let projection = db
        .insert(DeadLetter::perspective().stream(stream).event(event))
        .await;
    let waiting = Row::outbox();
    let back = db.insert(DeadLetter::outbox().source(waiting.key())).await;
    db.insert(waiting).await;

    let given_up = db.insert(DeadLetter::outbox().given_up()).await;
    let recovered = db
        .insert(
            DeadLetter::outbox()
                .recovered()
                .column("recovered_at", "2026-01-01T00:00:00Z"),
        )
        .await;

    let message = Uuid::now_v7();
    db.insert(
        DeadLetter::outbox_without_stream()
            .source(message)
            .at("-2h"),
    )
    .await;

    let newer = db
        .insert(
            DeadLetter::outbox_without_stream()
                .source(message)
                .at("-1h"),
        )
        .await;
    let before = db.checksum_wh_tables().await;

    let refusals = [
        (projection, "no-body"),
        (back, "already-back"),
        (given_up, "given-up"),
        (recovered, "recovered"),
        (newer, "older-incarnations"),
        (Uuid::now_v7(), "not-found"),
    ];

    for (id, code) in refusals {
        let output = edit_from_stdin(&db, id, "{}", &[OUT_OF_ORDER]).expect_status(6);
        assert_eq!(output.json()["data"][0]["code"], code, "{output:?}");
    }

    assert_eq!(before, db.checksum_wh_tables().await);

    edit_from_stdin(
        &db,
        given_up,
        "{}",
        &[OUT_OF_ORDER, "--allow-lossy", "--override-disposition"],
    )
    .expect_status(0);

    edit_from_stdin(
        &db,
        newer,
        "{}",
        &["--supersede-older", "--again", "--allow-lossy"],
    )
    .expect_status(0);

    let open: i64 = db
        .scalar(&format!(
            "SELECT count(*) FROM wh_dead_letters \
             WHERE source_id = '{message}' AND recovery_status <> 4"
        ))
        .await;
    assert_eq!(open, 0, "the older one of the message is given up as well");
}

#[suite::test(any_era)]
async fn a_body_that_changed_meanwhile_is_left_alone(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await;
    let editor = create_editor(r#"echo '{"sku": "B-2"}' > "$1""#);
    let mut terminal = edit_with_editor(&db, id, &editor).spawn_on_terminal();
    terminal.expect("Continue?");
    db.execute(
        r#"UPDATE wh_dead_letters SET envelope = '{"event_data": {"other": 1}, "metadata": {}}'"#,
    )
    .await;
    terminal.send("y\r");

    let output = terminal.finish();
    assert_eq!(output.status, 6, "{}", output.stdout);

    let rows: i64 = db
        .scalar("SELECT (SELECT count(*) FROM wh_outbox) + (SELECT count(*) FROM wh_dead_letters)")
        .await;
    assert_eq!(
        (
            rows,
            fetch_dead_letter(&db, id).await["recovery_status"].clone()
        ),
        (1, json!(0))
    );
}

#[suite::test(any_era)]
async fn a_dry_run_sends_nothing(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(DeadLetter::outbox_without_stream()).await;
    let before = db.checksum_wh_tables().await;

    let output = edit_command(&db, id, &["--body", "-", "--dry-run"])
        .stdin("{}")
        .run()
        .expect_status(0);

    screens.add_field(&output, "/data/0/message");
    assert_eq!(before, db.checksum_wh_tables().await);
}

#[suite::test(each_era(V0_1024, V0_2603))]
async fn a_brokers_message_can_be_edited(db: TestDatabase) {
    let broker = db.insert(DeadLetter::broker()).await;

    let output = edit_from_stdin(&db, broker, r#"{"sku": "B-2"}"#, &["--allow-lossy"]);

    let message = new_message(&output.expect_status(0));
    let row = fetch_row(&db, "wh_inbox", message).await;
    assert_eq!(row["event_data"]["p"], json!({"sku": "B-2"}));
    assert_eq!(row["event_data"]["id"], json!(message));

    let original = fetch_dead_letter(&db, broker).await;
    assert_ne!(original["source_id"], json!(message));
    assert_eq!(original["recovery_status"], 4, "it is given up");
}

/// Creates a fake editor that runs `script`, with the file to edit in `$1`.
fn create_editor(script: &str) -> tempfile::TempDir {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("editor");
    std::fs::write(&path, format!("#!/bin/sh\n{script}\n")).unwrap();
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
    dir
}

fn edit_with_editor(db: &TestDatabase, id: Uuid, editor: &tempfile::TempDir) -> Whizbang {
    Whizbang::new(db)
        .args(["dlq", "edit", "--reason", "a wrong sku", OUT_OF_ORDER])
        .args([id.to_string()])
        .env("EDITOR", "false")
        .env("VISUAL", editor.path().join("editor"))
        .env("TMPDIR", editor.path())
}

#[suite::test(any_era)]
async fn the_editor_shows_the_body_and_asks(db: TestDatabase) {
    for (answer, status) in [("n", 5), ("y", 0)] {
        let id = db.insert(DeadLetter::outbox()).await;
        let script = r#"stat -c %a "$1" "$(dirname "$1")" > "$TMPDIR/modes"
                        cp "$1" "$TMPDIR/seen"
                        echo '{"sku": "B-2"}' > "$1""#;
        let editor = create_editor(script);
        let mut terminal = edit_with_editor(&db, id, &editor).spawn_on_terminal();
        terminal.expect("sku: ");
        terminal.expect("Continue?");
        terminal.send(&format!("{answer}\r"));

        let output = terminal.finish();
        assert_eq!(output.status, status, "{}", output.stdout);

        let read = |name: &str| std::fs::read_to_string(editor.path().join(name)).unwrap();
        assert_eq!(read("modes"), "600\n700\n");

        let seen: Value = serde_json::from_str(&read("seen")).unwrap();
        assert_eq!(
            seen,
            fetch_dead_letter(&db, id).await["envelope"]["event_data"]
        );
        assert!(read("seen").lines().count() > 1, "laid out");

        // The draft is gone.
        assert_eq!(std::fs::read_dir(editor.path()).unwrap().count(), 3);

        let waiting: i64 = db.scalar("SELECT count(*) FROM wh_outbox").await;
        assert_eq!(waiting, i64::from(status == 0));
    }
}

#[suite::test(any_era)]
async fn a_draft_that_was_only_reencoded_is_removed(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await;
    let editor = create_editor(r#"iconv -f UTF-8 -t UTF-16 "$1" > "$1.new"; mv "$1.new" "$1""#);

    let terminal = edit_with_editor(&db, id, &editor).spawn_on_terminal();

    let output = terminal.finish().expect_status(0);
    assert!(output.stdout.contains("is unchanged"), "{output:#?}");
    assert!(!output.stdout.contains("was saved"), "{output:#?}");
    assert_eq!(std::fs::read_dir(editor.path()).unwrap().count(), 1);
}

#[suite::test(any_era)]
async fn a_body_in_another_encoding_can_be_saved_again(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await;
    let editor = create_editor(r#"printf '{"city": "Z\374rich"}' > "$1""#);
    let mut terminal = edit_with_editor(&db, id, &editor).spawn_on_terminal();

    terminal.expect("isn't saved as UTF-8");
    terminal.expect("again?");
    terminal.send("n\r");

    terminal.finish().expect_status(5);
}

#[suite::test(any_era)]
async fn the_reason_is_asked_for_after_the_preview_until_there_is_one(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await;
    let editor = create_editor(r#"echo '{"sku": "B-2"}' > "$1""#);
    let edit = Whizbang::new(&db)
        .args(["dlq", "edit", OUT_OF_ORDER, &id.to_string()])
        .env("VISUAL", editor.path().join("editor"))
        .env("TMPDIR", editor.path());

    let mut terminal = edit.spawn_on_terminal();
    terminal.expect("sku: ");
    terminal.expect("Reason");
    terminal.send_line("");
    terminal.expect("required");
    terminal.send_line("a wrong sku");
    terminal.expect("Continue?");
    terminal.send_line("y");
    terminal.finish().expect_status(0);

    let letter = fetch_dead_letter(&db, id).await;
    let notes = letter["operator_notes"].as_str().unwrap();
    assert!(notes.ends_with(": a wrong sku"), "{notes}");
}

#[suite::test(any_era)]
async fn a_body_that_is_not_json_can_be_edited_again(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await;
    let script =
        r#"if grep -q oops "$1"; then echo '{"sku": "B-2"}' > "$1"; else echo '{oops' > "$1"; fi"#;
    for (again, status) in [(false, 5), (true, 0)] {
        let editor = create_editor(script);
        let mut terminal = edit_with_editor(&db, id, &editor).spawn_on_terminal();
        terminal.expect("the body is not valid JSON");
        terminal.expect("Edit it again?");
        terminal.send_line(if again { "y" } else { "n" });

        if again {
            terminal.expect("Continue?");
            terminal.send("y\r");
        }

        let output = terminal.finish();
        assert_eq!(output.status, status, "{}", output.stdout);
    }

    // An editor that fails changes nothing.
    let other = db.insert(DeadLetter::outbox()).await;
    let output = edit_with_editor(&db, other, &create_editor("exit 3"))
        .spawn_on_terminal()
        .finish();
    assert_eq!(output.status, 5, "{}", output.stdout);
}

#[suite::test(any_era)]
async fn sensitive_values_are_not_printed(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await;
    let body = r#"{"card": {"number": "4111"}, "note": {"password": "hunter2", "x": 1}}"#;

    let stderr = edit_from_stdin(&db, id, body, &[OUT_OF_ORDER])
        .expect_status(0)
        .stderr;
    assert!(
        stderr.contains("note") && stderr.contains("[redacted]"),
        "{stderr}"
    );
    assert!(
        !stderr.contains("4111") && !stderr.contains("hunter2"),
        "{stderr}"
    );
}

#[suite::test(quick, any_era)]
async fn a_body_that_was_copied_from_redacted_output_is_refused(db: TestDatabase) {
    let mut screens = Screens::new();
    let payload = json!({"Total": 12, "CustomerEmail": "ada@example.com"});
    let body = json!({"id": Uuid::now_v7(), "p": payload, "h": []});
    let id = db
        .insert(DeadLetter::outbox_without_stream().body(body))
        .await;
    let edit_what_is_shown = |flag| {
        let shown = Whizbang::new(&db)
            .args(["dlq", "show", &id.to_string(), flag, "-o", "json"])
            .run()
            .expect_status(0);
        let mut body = shown.json()["data"][0]["envelope"]["event_data"].clone();
        body["p"]["Total"] = json!(13);
        edit_from_stdin(&db, id, &body.to_string(), &["--allow-lossy"])
    };

    screens.add_stderr(&edit_what_is_shown("--payload").expect_status(2));

    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 0);

    let message = new_message(&edit_what_is_shown("--raw").expect_status(0));
    assert_eq!(
        fetch_row(&db, "wh_outbox", message).await["event_data"]["p"],
        json!({"Total": 13, "CustomerEmail": "ada@example.com"})
    );
}

#[suite::test(each_era)]
async fn the_copy_has_its_own_id_everywhere(db: TestDatabase) {
    let original = Uuid::now_v7();
    let row = Row::outbox()
        .id(original)
        .body(json!({"id": original, "p": {"Total": 12}, "h": []}))
        .metadata(json!({"MessageId": original, "Hops": []}));
    let id = insert_and_promote(&db, row).await;

    let edited = edit_from_stdin(&db, id, r#"{"Total": 13}"#, &[OUT_OF_ORDER]);

    let message = new_message(&edited.expect_status(0));
    let copy = fetch_row(&db, "wh_outbox", message).await;
    assert_eq!(copy["event_data"]["id"], json!(message));
    assert_eq!(copy["metadata"], json!({"MessageId": message, "Hops": []}));
}

#[suite::test(each_era)]
async fn the_copy_keeps_its_place_if_the_followers_return_later(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let mut rows = Vec::new();
    for step in 1..=3 {
        let row = Row::outbox()
            .stream(stream)
            .body(json!({"p": {"step": step}}));
        rows.push(db.insert(row).await.to_string());
    }
    let promote = Whizbang::new(&db).args("promote --generation 1 --reason r --yes".split(' '));
    promote.args(&rows).run().expect_status(0);

    let body = r#"{"p": {"step": 1, "fixed": true}}"#;
    edit_from_stdin(&db, rows[0].parse().unwrap(), body, &[OUT_OF_ORDER]).expect_status(0);
    let replay = Whizbang::new(&db).args(["replay", OUT_OF_ORDER, "--reason", "r", "--yes"]);
    replay.args(&rows[1..]).run().expect_status(0);

    // Older workers sort by id, and the claim by time.
    let mut orders = vec!["message_id", "created_at, message_id"];
    orders.extend((db.era() >= Era::StandAlone).then_some("emission_position"));
    for order in orders {
        let steps = format!(
            "SELECT array_agg((event_data #>> '{{p,step}}')::int ORDER BY {order}) FROM wh_outbox"
        );
        assert_eq!(db.scalar::<Vec<i32>>(&steps).await, [1, 2, 3], "{order}");
    }
}

//! One odd row or setting must not break a command.

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::Row;

const NO_SESSION_SQL: &str = "SELECT NOT EXISTS (SELECT FROM pg_stat_activity
                              WHERE datname = current_database()
                                AND application_name = 'whizbang-cli')";

fn whizbang(db: &TestDatabase, line: &str) -> Whizbang {
    Whizbang::new(db).args(line.split(' '))
}

fn fetch_rows(db: &TestDatabase, line: &str) -> Vec<Value> {
    let output = whizbang(db, line)
        .args(["-o", "json"])
        .run()
        .expect_status(0);
    output.json()["data"].as_array().unwrap().clone()
}

/// Sets a parameter for new sessions.
async fn set_parameter(db: &TestDatabase, setting: &str) {
    db.execute(&format!("ALTER DATABASE {} SET {setting}", db.name()))
        .await;
}

/// Relabels a database. Its contents are ASCII, which is valid in every encoding.
async fn database_in_encoding(encoding: &str) -> TestDatabase {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.execute(&format!(
        "UPDATE pg_database SET encoding = pg_char_to_encoding('{encoding}'), datcollate = 'C',
           datctype = 'C'
         WHERE datname = current_database()"
    ))
    .await;

    db.close_idle_connection();
    db
}

#[suite::test]
async fn find_searches_documents_of_any_depth() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(Row::outbox()).await;
    db.execute(
        r#"UPDATE wh_outbox SET event_data =
           ('{"p":{"ref":"TREE-1","c":' || repeat('{"c":[', 200) || '"LEAF-2"'
             || repeat(']}', 200) || '}}')::jsonb"#,
    )
    .await;

    for text in ["TREE-1", "LEAF-2"] {
        assert_eq!(fetch_rows(&db, &format!("find {text}")).len(), 1, "{text}");
    }
}

#[suite::test]
async fn an_invalid_byte_hides_no_dead_letter() {
    let db = database_in_encoding("SQL_ASCII").await;
    db.insert(DeadLetter::outbox()).await;
    let odd = db.insert(DeadLetter::outbox()).await;
    db.execute(&format!(
        r"UPDATE wh_dead_letters SET error_text = E'ung\xfcltig' WHERE dead_letter_id = '{odd}'"
    ))
    .await;

    for (line, count) in [
        ("dlq list", 2),
        ("dlq groups", 2),
        (
            "dlq list --verdict retry --verdict compensate --verdict quarantine --verdict probe \
             --verdict page",
            2,
        ),
        ("find ltig", 1),
    ] {
        assert_eq!(fetch_rows(&db, line).len(), count, "{line}");
    }

    // An export is exact or fails.
    let export = whizbang(&db, "dlq export").run().expect_status(1);
    export.assert_stderr_contains(&odd.to_string());

    let doctor = fetch_rows(&db, "doctor");
    let encoding = doctor
        .iter()
        .find(|row| row["check"] == "encoding")
        .unwrap();
    assert!(
        encoding["finding"]
            .as_str()
            .unwrap()
            .contains(&odd.to_string()),
        "{encoding}"
    );
}

#[suite::test]
async fn our_sql_works_in_other_encodings() {
    let config = "[[invariant]]\nname = 'none'\nquery = \"SELECT 'a' AS key WHERE false\"";
    for encoding in ["LATIN1", "KOI8R"] {
        let db = database_in_encoding(encoding).await;
        let id = db
            .insert(DeadLetter::outbox_without_stream().error("timeout"))
            .await;

        whizbang(&db, "invariant check none")
            .config(config)
            .run()
            .expect_status(0);
        assert_eq!(
            fetch_rows(&db, "dlq list --error-contains timeout").len(),
            1
        );

        whizbang(&db, &format!("replay {id} --reason fixed --yes"))
            .run()
            .expect_status(0);
    }
}

#[suite::test]
async fn text_filters_work_under_a_nondeterministic_collation() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let id = db
        .insert(DeadLetter::outbox_without_stream().error("timeout"))
        .await;
    db.insert(Row::outbox().attempts(20).failed("timeout"))
        .await;
    db.execute(
        "CREATE COLLATION loose (provider = icu, locale = 'en-u-ks-primary', \
         deterministic = false)",
    )
    .await;

    for (table, error) in [
        ("wh_dead_letters", "error_text"),
        ("wh_dead_letters", "operator_notes"),
        ("wh_outbox", "error"),
    ] {
        for column in [error, "message_type", "destination"] {
            db.execute(&format!(
                "ALTER TABLE {table} ALTER {column} TYPE text COLLATE {SCHEMA}.loose"
            ))
            .await;
        }
    }

    for list in ["dlq list", "dlq groups", "poison list"] {
        for filter in [
            "--error-contains timeout",
            "--error-matches time.ut",
            "--type *Order*",
        ] {
            assert_eq!(
                fetch_rows(&db, &format!("{list} {filter}")).len(),
                1,
                "{list} {filter}"
            );
        }
    }

    assert_eq!(fetch_rows(&db, "find timeout").len(), 2);

    for verb in ["dlq hold", "dlq unhold", "replay"] {
        whizbang(&db, &format!("{verb} {id} --reason test --yes"))
            .run()
            .expect_status(0);
    }
}

#[suite::test]
async fn backslashes_mean_the_same_without_standard_conforming_strings() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let grants = || {
        whizbang(&db, "migrate grants --role someone")
            .run()
            .expect_status(0)
            .stdout
    };
    let before = grants();

    set_parameter(&db, "standard_conforming_strings = off").await;
    assert_eq!(grants(), before);

    let config = "[[invariant]]\nname = 'plain'\n\
                  query = 'SELECT 1 AS key FROM pg_settings WHERE name = \
                  $$standard_conforming_strings$$ AND setting = $$off$$'";
    whizbang(&db, "invariant check plain")
        .config(config)
        .run()
        .expect_status(0);
}

#[suite::test]
async fn an_answer_survives_the_idle_session_timeout() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let id = db.insert(DeadLetter::outbox()).await;
    let hold = whizbang(&db, &format!("dlq hold {id} --reason wait"));
    set_parameter(&db, "idle_session_timeout = '1s'").await;

    let mut terminal = hold.spawn_on_terminal();
    terminal.expect("[y/N]");
    db.wait_until(NO_SESSION_SQL).await;
    terminal.send_line("y");
    terminal.finish().expect_status(0);

    assert_eq!(fetch_rows(&db, "dlq list --status on-hold").len(), 1);
}

#[suite::test(full)]
async fn loops_outlast_a_restart_of_the_server() {
    let db = TestDatabase::on_private_server(Era::StandAlone).await;
    let config =
        "[[invariant]]\nname = 'none'\nquery = 'SELECT message_id::text AS key FROM wh_outbox'";
    for (line, result) in [
        ("watch --every 1s", "\"service\""),
        ("invariant check none --every 1s", "\"verdict\""),
    ] {
        let command = whizbang(&db, line).args(["-o", "ndjson"]).config(config);
        let mut terminal = command.spawn_on_terminal();
        terminal.expect(result);
        db.cluster().stop();
        terminal.expect("warning");
        db.cluster().start_again();
        terminal.expect(result);
    }
}

#[suite::test]
async fn a_failed_edit_keeps_the_text() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let id: Uuid = db.insert(DeadLetter::outbox_without_stream()).await;
    let edit_with = |editor: &str| -> (Output, String) {
        let dir = tempfile::tempdir().unwrap();
        let edit = whizbang(&db, &format!("dlq edit {id} --reason typo --yes"));
        let output = edit
            .env("VISUAL", editor)
            .env("TMPDIR", dir.path())
            .spawn_on_terminal()
            .finish();

        let draft = std::fs::read_dir(dir.path())
            .unwrap()
            .next()
            .unwrap()
            .unwrap()
            .path()
            .join("body.json");
        assert!(
            output.stdout.contains(draft.to_str().unwrap()),
            "{output:?}"
        );

        (output, std::fs::read_to_string(draft).unwrap())
    };

    // The first body lacks a part of the envelope, and the second editor fails after saving.
    for (editor, status) in [
        (r#"echo '{"p": 1}' >"#, 2),
        (r#"f() { echo '{"p": 1}' > "$1"; false; }; f"#, 5),
    ] {
        let (output, text) = edit_with(editor);
        assert_eq!((output.status, text.trim()), (status, r#"{"p": 1}"#));
    }
}

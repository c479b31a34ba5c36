//! Secrets in a payload, an error or a filter are shown only on request, and can be erased.

use std::process::Command;

use serde_json::json;
use uuid::Uuid;

use super::mixed_schemas::read_commands;
use super::rerun::{operation_id, purge_stream};
use crate::support::change::run_change;
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::limit;
use crate::support::row::Row;

/// Every secret contains this.
const MARK: &str = "mauve";
const CONFIG: &str = "[redact]\nkeys = ['badge']\n";
const ERROR: &str = "Shop.StoreException: Host=db;Password=mauve1;Badge=mauve2; no mailbox \
                     mauve3@example.com\n   at Shop.Store.Save()";
const ADDRESS: &str = "mauve4@example.com";

struct Planted {
    stream: Uuid,
    letter: Uuid,
    row: Uuid,
    operations: [String; 2],
}

fn change_without_leak(db: &TestDatabase, args: &[&str]) -> Output {
    let change = Whizbang::new(db).config(CONFIG).args(args);
    let output = change.args(["--reason", "r", "--yes", "-o", "json"]).run();
    assert!(!output.stdout.contains(MARK), "{output:?}");
    output
}

async fn plant_secrets(db: &TestDatabase) -> Planted {
    let stream = Uuid::now_v7();
    let body = json!({"p": {"to": ADDRESS, "apiKey": "mauve5"}});
    let letter = || {
        DeadLetter::outbox()
            .stream(stream)
            .at("-1h")
            .body(body.clone())
            .error(ERROR)
    };
    db.insert(Row::live_instance()).await;

    // A replayed message that fails again brings its error into the outcomes.
    let replayed = db.insert(letter()).await.to_string();
    let replay = [
        "replay",
        &replayed,
        "--allow-unknown-order",
        "--allow-lossy",
    ];
    let replay = operation_id(change_without_leak(db, &replay));
    db.execute(&format!(
        "UPDATE wh_outbox SET error = '{ERROR}', attempts = 6, status = status | 32768,
                              scheduled_for = now() + interval '4 minutes'"
    ))
    .await;
    let row = db.scalar("SELECT message_id FROM wh_outbox").await;
    for table in WorkTable::ALL {
        let failing = table.row().stream(stream).attempts(9).failures(9);
        db.insert(failing.failed(ERROR).scheduled_in("4m")).await;
    }

    db.insert(letter().column("recovery_status", 0)).await;
    let letter = db.insert(letter()).await;
    let filter = format!("payload.to={ADDRESS}");
    let hold = [
        "dlq",
        "hold",
        "--status=undecided",
        "--status=will-be-retried",
        "--where",
        &filter,
        "--error-contains",
        "mauve3@example.com",
        r"--error-matches=mauve3@example\.com",
    ];
    let hold = operation_id(change_without_leak(db, &hold));
    let last = DeadLetter::outbox().stream(stream).error(ERROR);
    let last = db.insert(last).await.to_string();
    for verb in ["give-up", "retry-by-service", "hold"] {
        change_without_leak(db, &["dlq", verb, &last, "--dry-run"]);
    }

    Planted {
        stream,
        letter,
        row,
        operations: [replay, hold],
    }
}

fn command_lines(planted: &Planted) -> Vec<String> {
    let Planted {
        stream,
        letter,
        row,
        operations,
    } = planted;

    let mut lines = Vec::from(
        [
            "poison histogram --by signature",
            "dlq histogram --by signature",
        ]
        .map(String::from),
    );
    for command in read_commands() {
        let arguments = match command.as_str() {
            "dlq export" => continue,
            "stream blocked" => vec![String::new(), stream.to_string()],
            "stream show" => vec![stream.to_string()],
            "message show" => vec![format!("{letter} --payload"), row.to_string()],
            "message report" | "message journey" | "classify" => {
                vec![letter.to_string(), row.to_string()]
            }
            "dlq show" => vec![format!("{letter} --payload")],
            "dlq diff" => vec![format!("{letter} {letter}")],
            "find" => vec![
                "StoreException".to_owned(),
                stream.to_string(),
                row.to_string(),
            ],
            "watch" => vec!["--samples 1".to_owned()],
            "migrate grants" => vec!["--role oncall".to_owned()],
            _ => vec![String::new()],
        };
        lines.extend(arguments.iter().map(|it| format!("{command} {it}")));
    }
    lines.push(format!("operation show {} --outcomes", operations[0]));
    for operation in operations {
        for command in ["audit show", "audit show --each", "operation show"] {
            lines.push(format!("{command} {operation}"));
        }
    }
    lines.extend([
        format!("replay {letter} --dry-run"),
        format!("promote {row} --dry-run"),
    ]);
    lines
}

fn printed(output: &Output) -> String {
    format!("{}{}", output.stdout, output.stderr)
}

#[suite::test(era(StandAlone))]
async fn no_command_shows_a_secret_unless_it_is_asked_to(db: TestDatabase) {
    let planted = plant_secrets(&db).await;
    let (role, url) = db.create_role().await;
    let grants = Whizbang::new(&db).by_owner();
    let grants = grants.args(["migrate", "grants", "--read-only", "--role", &role]);
    db.psql(&grants.run().stdout).expect_status(0);
    let read = |line: &str| {
        let reader = Whizbang::without_database().env("WHIZBANG_DATABASE_URL", &url);
        reader.config(CONFIG).args(line.split_whitespace())
    };

    let mut leaks = Vec::new();
    for line in command_lines(&planted) {
        limit::restart_timeout();
        let formats = [
            "--wide",
            "-o json",
            "-o ndjson",
            "-o csv",
            "-o markdown",
            "-o ids",
        ];
        let mut outputs = Vec::from(formats.map(|it| read(&format!("{line} {it}")).run()));
        outputs.push(read(&line).run());

        let is_answered = |it: &Output| !it.stdout.is_empty() && !it.stderr.contains("Usage:");
        assert!(outputs.iter().any(is_answered), "{line}: {outputs:?}");
        for text in outputs.iter().map(printed) {
            let leaked = text.lines().filter(|it| it.contains(MARK));
            leaks.extend(leaked.map(|it| format!("{line}: {it}")));
        }
    }
    assert!(leaks.is_empty(), "{}", leaks.join("\n"));

    let Planted { letter, row, .. } = planted;
    read("dlq list --error-contains mauve2 -o json")
        .run()
        .assert_stdout_contains("Host=db;Password=[redacted];Badge=[redacted]; no mailbox");
    for line in [
        format!("dlq show {letter} --raw"),
        format!("dlq show {letter} --raw -o json"),
        format!("message show {row} --raw"),
        format!("message show {row} --raw -o json"),
        "dlq export".to_owned(),
    ] {
        read(&line).run().assert_stdout_contains("Password=mauve1");
    }
}

#[suite::test(era(StandAlone))]
async fn a_dump_has_no_secret_of_an_erased_stream(db: TestDatabase) {
    let planted = plant_secrets(&db).await;
    run_change(&db, &["promote", &planted.row.to_string()]).expect_status(0);
    db.execute("CREATE TABLE public.wh_dead_letters AS TABLE wh_dead_letters")
        .await;
    // The library's purge deletes the stream's work.
    db.execute("DELETE FROM wh_outbox; DELETE FROM wh_inbox; DELETE FROM wh_inbox_state; DELETE FROM wh_perspective_events").await;
    purge_stream(&db, planted.stream).await;

    let by_owner = |line: &str| Whizbang::new(&db).by_owner().args(line.split(' ')).run();
    by_owner("stream erase --all --reason r --yes").expect_status(0);

    let mut dump = Command::new(db.cluster().psql().with_file_name("pg_dump"));
    let dump = dump.args(["--dbname", &db.url()]).output().unwrap().stdout;
    let dump = String::from_utf8(dump).unwrap();
    assert!(dump.contains("payload.to=[redacted]"));
    assert_eq!(dump.lines().find(|line| line.contains(MARK)), None);
    by_owner("audit verify").expect_status(0);
}

#[suite::test(era(StandAlone))]
async fn a_suggested_command_keeps_the_values_of_its_filter(db: TestDatabase) {
    db.insert(DeadLetter::outbox().needs_decision().error(ERROR))
        .await;
    let run = |line: &str| Whizbang::new(&db).args(line.split(' ')).run();

    let groups = run("dlq groups --error-contains mauve3@example.com").expect_status(0);
    groups.assert_stderr_contains("--error-contains 'mauve3@example.com'");
    run("dlq list --error-contains Password=[redacted]").assert_stderr_contains("Leave out");
}

#[suite::test(era(StandAlone))]
async fn an_edit_does_not_print_the_secrets_of_its_body(db: TestDatabase) {
    let body = |count: u8| json!({"p": {"Password": MARK, "Count": count}});
    let letter = db
        .insert(DeadLetter::outbox_without_stream().body(body(1)))
        .await;
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, body(2).to_string()).unwrap();

    let (letter, file) = (letter.to_string(), file.path().to_str().unwrap());
    let edit = ["dlq", "edit", &letter, "--body", file, "--allow-lossy"];
    let edited = change_without_leak(&db, &edit).expect_status(0);
    edited.assert_stdout_contains(r#""Password":"[redacted]""#);
}

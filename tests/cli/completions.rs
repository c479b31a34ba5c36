//! Dynamic shell completion.

use uuid::Uuid;

use crate::on_every_era;
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::proxy::Proxy;
use crate::support::row::Row;
use crate::support::screens::Screens;

on_every_era!(database_values_are_offered_with_descriptions);

/// Requests completions as the fish script does, with the cursor at the end of the line.
fn ask(program: Whizbang, line: &str) -> Output {
    let words: Vec<&str> = line.split(' ').collect();
    let program = program
        .env("WHIZBANG_COMPLETE", "fish")
        .args([words.len().to_string()])
        .args(words);
    let output = program.run().expect_status(0);
    assert_eq!(output.stderr, "", "{line}");
    output
}

/// With time enough for a busy machine.
fn offered(db: &TestDatabase, line: &str) -> Vec<(String, String)> {
    let output = ask(
        Whizbang::new(db).env("WHIZBANG_COMPLETE_TIMEOUT", "1m"),
        line,
    );
    let parted = |line: &str| {
        let (value, about) = line.split_once('\t').unwrap_or((line, ""));
        (value.to_owned(), about.to_owned())
    };

    output.stdout.lines().map(parted).collect()
}

async fn database_values_are_offered_with_descriptions(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let message = db
        .insert(
            Row::outbox()
                .stream(stream)
                .failed("it's \"odd\": a\tb\nmore")
                .parked(),
        )
        .await;

    let letter = db
        .insert(DeadLetter::outbox().reason(3).message_type("Orders.Placed"))
        .await
        .to_string();

    for line in ["whizbang stream blocked ", "whizbang dlq list --stream "] {
        let found = offered(&db, line);
        assert_eq!(
            found,
            [(stream.to_string(), r#"it's "odd": a\tb"#.to_owned())],
            "{line}"
        );
    }

    assert_eq!(offered(&db, "whizbang promote ")[0].0, message.to_string());

    let (id, about) = &offered(&db, "whizbang replay ")[0];
    assert!(*id == letter && about.contains("Placed"), "{id} {about}");

    let reasons = offered(&db, "whizbang dlq list --failure-reason ");
    assert_eq!(reasons[0].0, "serialization-error");
    screens.add_text("description of a failure reason", &reasons[0].1);
    assert!(
        reasons.iter().any(|(reason, _)| reason == "throttled"),
        "{reasons:?}"
    );
    assert_eq!(offered(&db, "whizbang overview --schema ")[0].0, SCHEMA);

    let hold = [
        "dlq",
        "hold",
        &letter,
        "--reason",
        "wait for the fix",
        "--yes",
    ];
    Whizbang::new(&db).args(hold).run().expect_status(0);

    let (_, about) = &offered(&db, "whizbang undo ")[0];
    assert!(
        about.starts_with("hold, settled, ") && about.ends_with(": wait for the fix"),
        "{about}"
    );

    let plan = [
        "dlq",
        "give-up",
        &letter,
        "--reason",
        "later",
        "--plan-only",
    ];
    Whizbang::new(&db).args(plan).run().expect_status(0);

    for line in ["whizbang operation cancel ", "whizbang undo "] {
        assert!(
            offered(&db, line)[0].1.starts_with("give-up, planned, "),
            "open ones come first"
        );
    }
}

#[tokio::test]
async fn completion_is_silent_when_the_database_does_not_answer() {
    let db = TestDatabase::new(Era::C).await;
    db.insert(DeadLetter::outbox()).await;
    let stalled = Proxy::new(&db);
    stalled.freeze();

    let gone = Proxy::new(&db);
    gone.cut();
    let program = || Whizbang::without_database();
    for program in [
        program(),
        program().config("profile = 7"),
        // It would find everything, but might ask for a password first.
        program().config(&format!(
            "default_profile = 'a'\n[profile.a]\nurl_command = \"echo '{}'\"",
            db.operator_url()
        )),
        program().env("WHIZBANG_DATABASE_URL", stalled.url()),
        program().env("WHIZBANG_DATABASE_URL", gone.url()),
        Whizbang::new(&db).env("WHIZBANG_SCHEMA", "nowhere"),
    ] {
        let text = ask(program, "whizbang dlq show ").stdout;
        assert!(text.lines().all(|line| line.starts_with('-')), "{text}");
    }
}

#[test]
fn profiles_and_commands_need_no_database() {
    let mut screens = Screens::new();
    let program = || {
        Whizbang::without_database()
            .config("[profile.one]\nurl = 'postgresql://h'\n[profile.two]\nurl = 'postgresql://h'")
    };
    assert_eq!(
        ask(program(), "whizbang overview --profile ").stdout,
        "one\ntwo\n"
    );
    assert_eq!(
        ask(program(), "whizbang dlq --profile=t").stdout,
        "--profile=two\n"
    );

    let of_profile = ask(program(), "whizbang --profile demo dlq his").stdout;
    assert!(of_profile.starts_with("histogram\t"), "{of_profile}");
    screens.add(&ask(program(), "whizbang dlq his"));
    screens.add(&ask(program(), "whizbang invariant check past"));
}

#[test]
fn a_script_is_for_the_name_by_which_the_program_was_called() {
    let folder = tempfile::tempdir().unwrap();
    let link = folder.path().join("whizbang-ops");
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_whizbang"), &link).unwrap();

    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let output = std::process::Command::new(&link)
            .args(["completions", shell])
            .output()
            .unwrap();
        let script = String::from_utf8(output.stdout).unwrap();
        assert!(script.lines().count() < 50, "{script}");
        assert!(
            script
                .replace("whizbang-ops", "")
                .matches("whizbang ")
                .count()
                == 0,
            "{script}"
        );
        assert!(
            script.contains(&format!("WHIZBANG_COMPLETE={shell} whizbang-ops"))
                || shell == "powershell"
        );
    }
}

//! Dynamic shell completion.

use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::proxy::Proxy;
use crate::support::row::Row;
use crate::support::screens::Screens;

/// Requests completions as the fish script does, with the cursor at the end of the line.
fn complete(program: Whizbang, line: &str) -> Output {
    let words: Vec<&str> = line.split(' ').collect();
    let program = program
        .env("WHIZBANG_COMPLETE", "fish")
        .args([words.len().to_string()])
        .args(words);
    let output = program.run().expect_status(0);
    assert_eq!(output.stderr, "", "{line}");
    output
}

/// Returns the completion candidates and their descriptions. The timeout allows for a busy machine.
fn fetch_candidates(db: &TestDatabase, line: &str) -> Vec<(String, String)> {
    parse_candidates(&complete_with_long_timeout(db, line))
}

fn complete_with_long_timeout(db: &TestDatabase, line: &str) -> Output {
    complete(
        Whizbang::new(db).env("WHIZBANG_COMPLETE_TIMEOUT", "1m"),
        line,
    )
}

fn parse_candidates(output: &Output) -> Vec<(String, String)> {
    let split_candidate = |line: &str| {
        let (value, description) = line.split_once('\t').unwrap_or((line, ""));
        (value.to_owned(), description.to_owned())
    };

    output.stdout.lines().map(split_candidate).collect()
}

#[suite::test(quick, any_era)]
async fn database_values_are_offered_with_descriptions(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let message = db
        .insert(
            Row::outbox()
                .stream(stream)
                .failed("it's \"odd\": a\tb\n   at A.B()")
                .parked(),
        )
        .await;

    let letter = db
        .insert(DeadLetter::outbox().reason(3).message_type("Orders.Placed"))
        .await
        .to_string();

    for line in ["whizbang stream blocked ", "whizbang dlq list --stream "] {
        let found = fetch_candidates(&db, line);
        assert_eq!(
            found,
            [(stream.to_string(), r#"it's "odd": a b"#.to_owned())],
            "{line}"
        );
    }

    assert_eq!(
        fetch_candidates(&db, "whizbang promote ")[0].0,
        message.to_string()
    );

    let (id, description) = &fetch_candidates(&db, "whizbang replay ")[0];
    assert!(
        *id == letter && description.contains("Placed"),
        "{id} {description}"
    );

    let output = complete_with_long_timeout(&db, "whizbang dlq list --failed-with ");
    let reasons = parse_candidates(&output);
    assert_eq!(reasons[0].0, "serialization-error");
    screens.add_part(&output, "first description", &reasons[0].1);
    assert!(
        reasons.iter().any(|(reason, _)| reason == "throttled"),
        "{reasons:?}"
    );
    assert_eq!(
        fetch_candidates(&db, "whizbang overview --schema ")[0].0,
        SCHEMA
    );

    let hold = [
        "dlq",
        "hold",
        &letter,
        "--reason",
        "wait for the fix",
        "--yes",
    ];
    Whizbang::new(&db).args(hold).run().expect_status(0);

    let (_, description) = &fetch_candidates(&db, "whizbang undo ")[0];
    assert!(
        description.starts_with("hold, settled, ") && description.ends_with(": wait for the fix"),
        "{description}"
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
            fetch_candidates(&db, line)[0]
                .1
                .starts_with("give-up, planned, "),
            "open ones come first"
        );
    }
}

#[suite::test(era(V0_1024))]
async fn completion_is_silent_when_the_database_does_not_answer(db: TestDatabase) {
    db.insert(DeadLetter::outbox()).await;
    let stalled = Proxy::new(&db);
    stalled.freeze();
    let gone = Proxy::new(&db);
    gone.cut();

    let program = || Whizbang::without_database();
    for program in [
        program(),
        program().config("profile = 7"),
        // This profile works, but completion must not run `url_command`, which might prompt for a
        // password.
        program().config(&format!(
            "default_profile = 'a'\n[profile.a]\nurl_command = \"echo '{}'\"",
            db.operator_url()
        )),
        program().env("WHIZBANG_DATABASE_URL", stalled.url()),
        program().env("WHIZBANG_DATABASE_URL", gone.url()),
        Whizbang::new(&db).env("WHIZBANG_SCHEMA", "nowhere"),
    ] {
        let text = complete(program, "whizbang dlq show ").stdout;
        assert!(text.lines().all(|line| line.starts_with('-')), "{text}");
    }
}

#[suite::test]
fn profiles_and_commands_need_no_database() {
    let mut screens = Screens::new();
    let program = || {
        Whizbang::without_database()
            .config("[profile.one]\nurl = 'postgresql://h'\n[profile.two]\nurl = 'postgresql://h'")
    };

    assert_eq!(
        complete(program(), "whizbang overview --profile ").stdout,
        "one\ntwo\n"
    );
    assert_eq!(
        complete(program(), "whizbang dlq --profile=t").stdout,
        "--profile=two\n"
    );

    let with_profile = complete(program(), "whizbang --profile demo dlq his").stdout;
    assert!(with_profile.starts_with("histogram\t"), "{with_profile}");
    screens.add(&complete(program(), "whizbang dlq his"));
    screens.add(&complete(program(), "whizbang invariant check past"));
}

#[suite::test]
fn a_script_uses_the_name_that_whizbang_was_called_by() {
    let dir = tempfile::tempdir().unwrap();
    let link = dir.path().join("whizbang-ops");
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_whizbang"), &link).unwrap();

    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let output = std::process::Command::new(&link)
            .args(["completions", shell])
            .output()
            .unwrap();
        let script = String::from_utf8(output.stdout).unwrap();

        assert!(script.lines().count() < 50, "{script}");
        assert!(
            !script.replace("whizbang-ops", "").contains("whizbang "),
            "{script}"
        );
        assert!(
            script.contains(&format!("WHIZBANG_COMPLETE={shell} whizbang-ops"))
                || shell == "powershell"
        );
    }
}

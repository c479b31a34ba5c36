//! Printed commands with concrete arguments work when pasted.

use std::fs;
use std::path::Path;

use clap::Parser;
use clap::error::ErrorKind;
use uuid::Uuid;
use whizbang::testing::{Cli, SuggestedCommand};

use crate::on_every_era;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::{Row, time};

on_every_era!(a_command_in_a_refusal_works_when_pasted);

/// The backquoted commands in a text.
fn commands(text: &str) -> Vec<&str> {
    text.split('`')
        .skip(1)
        .step_by(2)
        .filter(|command| command.starts_with("whizbang "))
        .collect()
}

/// Splits a command as a shell would, and fills in a reason.
fn words(command: &str) -> Vec<String> {
    command
        .replace("'..'", "test")
        .split_whitespace()
        .map(str::to_owned)
        .collect()
}

/// Fills the database, and returns command lines whose output suggests other commands. `twice` gets
/// a row in two tables.
async fn lines_with_suggestions(db: &TestDatabase, twice: Uuid) -> Vec<Vec<String>> {
    db.insert(DeadLetter::outbox().status(4)).await;
    let live = db
        .insert(Row::live_instance().column("last_heartbeat_at", time("1h")))
        .await;

    let old = Uuid::now_v7();
    let parked = Uuid::now_v7();
    let waiting = Uuid::now_v7();
    db.insert(Row::inbox().id(old).at("-6d")).await;
    db.insert(Row::inbox().id(twice).at("-6d")).await;
    db.insert(Row::outbox().id(twice)).await;
    db.insert(Row::outbox().id(parked).parked()).await;
    db.insert(Row::outbox().id(waiting).scheduled_in("1h"))
        .await;

    let held = db
        .insert(
            DeadLetter::alone()
                .status(2)
                .column("operator_disposition", 2),
        )
        .await;

    let dead = db.insert(DeadLetter::inbox()).await;
    let begun = db.insert(DeadLetter::inbox().status(1)).await;
    let endless = db
        .insert(Row::outbox().column("instance_id", live.to_string()))
        .await;

    let mut changes = vec![
        ("park", old),
        ("park --table inbox", twice),
        ("unpark", waiting),
        ("park", dead),
        ("retry", dead),
        ("promote", dead),
        ("dlq unhold", held),
    ];
    let mut reads = vec![
        ("message", parked),
        ("message", endless),
        ("message", twice),
    ];

    // From era E on, a recovering dead letter means that its message is requeued, so no command is
    // suggested.
    if db.era() < Era::E {
        changes.push(("replay", begun));
        reads.push(("dlq", begun));
    }

    let mut lines = Vec::new();
    for (verb, id) in changes {
        lines.push(words(&format!(
            "{verb} {id} --dry-run --reason test -o json"
        )));
    }
    for (noun, id) in reads {
        lines.push(words(&format!("{noun} show {id} -o json")));
    }
    lines
}

async fn a_command_in_a_refusal_works_when_pasted(db: TestDatabase) {
    let twice = Uuid::now_v7();
    let lines = lines_with_suggestions(&db, twice).await;

    for line in &lines {
        let output = Whizbang::new(&db)
            .args(line)
            .args(["--schema", SCHEMA])
            .run();
        let text = [output.stdout.as_str(), &output.stderr].concat();
        let printed = commands(&text);
        assert!(!printed.is_empty(), "{line:?}: {text}");

        for command in printed {
            assert!(
                command.contains(&format!(" --schema {SCHEMA}")),
                "{line:?}: {command}"
            );
            assert!(
                !line.contains(&twice.to_string())
                    || line[0] == "message"
                    || command.contains("--table inbox"),
                "{command}"
            );

            let words = words(command);
            let dry_run: &[&str] = if words.iter().any(|word| word == "--reason") {
                &["--dry-run", "-o", "json"]
            } else {
                &[]
            };
            let pasted = Whizbang::new(&db)
                .args(&words[1..])
                .args(dry_run)
                .run()
                .expect_status(0);
            assert!(
                !pasted.stdout.contains("\"ambiguous\""),
                "{command}: {}",
                pasted.stdout
            );
        }
    }

    db.execute("DROP SCHEMA whizbang_operator CASCADE").await;
    let output = Whizbang::new(&db)
        .args(["doctor", "--schema", SCHEMA])
        .run()
        .expect_status(0);
    let remedy = format!("`whizbang migrate run --schema {SCHEMA} --reason '..'`");
    let text = output
        .stdout
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ");
    assert!(text.contains(&remedy), "{text}");
}

/// Replaces each `{placeholder}` of a command with a value that fits it.
fn fill_placeholders(command: &str) -> String {
    let mut parts = command.split('{');
    let mut filled = parts.next().unwrap().to_owned();
    for part in parts {
        let (name, rest) = part.split_once('}').unwrap();
        let value = match name {
            "repairs" => "3",
            "name" => "poison",
            "reasons" => "throttled,transport-exception",
            "place_name" => "work",
            _ if filled.ends_with("--table ") => "inbox",
            "within" => "30s",
            "filter" => "--type x",
            "signature" => "f330e5307ef2f8c2",
            _ if filled.ends_with(' ') => "0198c9a4-0000-7000-8000-000000000001",
            // A flag, or nothing.
            _ => "",
        };
        filled = [&filled, value, rest].concat();
    }
    filled
}

/// Parses every command in the sources, with an id for each placeholder.
#[test]
fn every_printed_command_is_one_that_the_program_takes() {
    let mut seen = 0;
    let mut mentioned = 0;
    let mut rejected = Vec::new();
    let mut folders = vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("src")];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                folders.push(path);
                continue;
            }

            let text = fs::read_to_string(&path).unwrap();
            let defines_the_macro = path.ends_with("domain/printed.rs");
            for line in text
                .lines()
                .filter(|line| !defines_the_macro && !line.trim_start().starts_with("//"))
            {
                let printed = line
                    .split("command!(\"")
                    .skip(1)
                    .map(|rest| rest.split('"').next().unwrap());

                // Skip commands whose name is itself a placeholder.
                for command in
                    printed.filter(|command| !command.starts_with('{') && !command.contains("_ID"))
                {
                    seen += 1;
                    let line = SuggestedCommand::new(fill_placeholders(command)).line();
                    match Cli::try_parse_from(words(&line)) {
                        Ok(_) => {}
                        Err(error) if error.kind() == ErrorKind::DisplayHelp => {}
                        Err(error) => rejected.push(format!("{}: {line}: {error}", path.display())),
                    }
                }

                // Other commands are only mentioned, without arguments.
                for command in commands(line)
                    .into_iter()
                    .filter(|command| !command.contains(" .."))
                {
                    mentioned += 1;
                    match Cli::try_parse_from(words(command)) {
                        Ok(_) => {}
                        Err(error)
                            if matches!(
                                error.kind(),
                                ErrorKind::DisplayHelp
                                    | ErrorKind::MissingRequiredArgument
                                    | ErrorKind::ValueValidation
                            ) => {}
                        Err(error) => panic!("{}: {command}: {error}", path.display()),
                    }
                }
            }
        }
    }

    assert!(rejected.is_empty(), "{}", rejected.join("\n"));
    assert!(seen > 60 && mentioned > 10, "{seen} {mentioned}");
}

#[tokio::test]
async fn a_suggested_command_keeps_awkward_values_when_pasted_into_a_shell() {
    let db = TestDatabase::new(Era::EPlus).await;
    db.insert(DeadLetter::outbox().error("other")).await;

    for value in ["-1 left", "a\tb", "c\nd's \\ é", "e --reason f"] {
        let id = db
            .insert(DeadLetter::outbox().error(&format!("failed: {value}")))
            .await;
        let list = Whizbang::new(&db)
            .args(["dlq", "list", &format!("--error-contains={value}")])
            .run();
        let suggested = list
            .stderr
            .lines()
            .find_map(|line| line.split_once("whizbang dlq groups "));
        let (_, flags) = suggested.unwrap_or_else(|| panic!("{list:?}"));
        let script = format!("exec \"$0\" dlq list -o ids {flags}");
        let pasted = Whizbang::new(&db)
            .through(["bash", "-c", &script])
            .run()
            .expect_status(0);
        assert_eq!(pasted.stdout.trim(), id.to_string(), "{flags}");
    }
}

//! Printed commands with concrete arguments work when pasted.

use std::fs;
use std::path::{Path, PathBuf};

use clap::Parser;
use clap::error::ErrorKind;
use regex_lite::Regex;
use uuid::Uuid;
use whizbang::testing::{Cli, SuggestedCommand};

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::{Row, time};

/// The backquoted commands in a text.
fn backquoted_commands(text: &str) -> Vec<&str> {
    text.split('`')
        .skip(1)
        .step_by(2)
        .filter(|command| command.starts_with("whizbang "))
        .collect()
}

/// Splits a command as a shell would, and fills in a reason.
fn split_command(command: &str) -> Vec<String> {
    command
        .replace("'..'", "test")
        .split_whitespace()
        .map(str::to_owned)
        .collect()
}

/// Fills the database, and returns command lines whose output suggests other commands. `twice` gets
/// a row in two tables.
async fn lines_with_suggestions(db: &TestDatabase, twice: Uuid) -> Vec<Vec<String>> {
    db.insert(DeadLetter::outbox().given_up()).await;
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
        .insert(DeadLetter::outbox_without_stream().on_hold())
        .await;

    let dead = db.insert(DeadLetter::inbox()).await;
    let begun = db.insert(DeadLetter::inbox().recovering()).await;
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

    // From 0.2624.0 on, a recovering dead letter means that its message is requeued, so no command
    // is suggested.
    if db.era() < Era::V0_2624 {
        changes.push(("replay", begun));
        reads.push(("dlq", begun));
    }

    let mut lines = Vec::new();
    for (verb, id) in changes {
        lines.push(split_command(&format!(
            "{verb} {id} --dry-run --reason test -o json"
        )));
    }
    for (noun, id) in reads {
        lines.push(split_command(&format!("{noun} show {id} -o json")));
    }
    lines
}

#[suite::test(full, any_era)]
async fn a_command_in_a_refusal_works_when_pasted(db: TestDatabase) {
    let twice = Uuid::now_v7();
    let lines = lines_with_suggestions(&db, twice).await;

    for line in &lines {
        let output = Whizbang::new(&db)
            .args(line)
            .args(["--schema", SCHEMA])
            .run();
        let text = [output.stdout.as_str(), &output.stderr].concat();
        let printed = backquoted_commands(&text);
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

            let words = split_command(command);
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

/// Replaces each `{placeholder}` of a command with a value that suits the word before it.
fn fill_placeholders(command: &str) -> String {
    let mut parts = command.split('{');
    let mut filled = parts.next().unwrap().to_owned();
    for part in parts {
        let (name, rest) = part.split_once('}').unwrap();
        let previous_word = filled
            .strip_suffix(' ')
            .and_then(|text| text.rsplit(' ').next());
        let value = match previous_word {
            // A placeholder that is attached to a word holds optional flags.
            None => "",
            Some("check" | "--ack" | "--unack") => "poison",
            Some("--in") => "work",
            Some("--canary" | "--max-repairs" | "--over") => "3",
            Some("set") => "unhold",
            Some("--cause") => "transient",
            Some("--group" | "--signature") => "f330e5307ef2f8c2",
            Some("--since" | "--within") => "30s",
            Some("--status") => "on-hold",
            Some("--table") => "inbox",
            Some(_) if name == "id_flags" => "--id=x",
            Some(_) if name == "filter" => "--type x",
            Some(_) => "0198c9a4-0000-7000-8000-000000000001",
        };
        filled = [&filled, value, rest].concat();
    }
    filled
}

/// Each file below `dir` with its text. Comments are removed, and wrapped strings are joined.
fn sources(dir: &Path) -> Vec<(PathBuf, String)> {
    let comment_or_continuation = Regex::new(r"(?m)^ *//.*$|\\\n *").unwrap();

    let mut sources_in_dir = Vec::new();
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            sources_in_dir.extend(sources(&path));
        } else if !path.ends_with("invocation/suggest.rs") {
            // That file defines `command!`, and tests it with commands that don't exist.
            let text = fs::read_to_string(&path).unwrap();
            let code = comment_or_continuation.replace_all(&text, "").into_owned();
            sources_in_dir.push((path, code));
        }
    }
    sources_in_dir
}

#[suite::test]
fn every_suggested_command_in_the_sources_parses() {
    let suggestion = Regex::new(r#"command!\(\s*"([^"]*)""#).unwrap();

    let mut checked_count = 0;
    let mut rejected = Vec::new();
    for (path, code) in sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src")) {
        for captures in suggestion.captures_iter(&code) {
            let command = &captures[1];
            // Skip commands whose name is a placeholder, and those that the user has to complete.
            if command.starts_with('{') || command.contains("_ID") {
                continue;
            }

            checked_count += 1;
            let line = SuggestedCommand::new(fill_placeholders(command)).line();
            if let Err(error) = Cli::try_parse_from(split_command(&line))
                && error.kind() != ErrorKind::DisplayHelp
            {
                rejected.push(format!("{}: {line}: {error}", path.display()));
            }
        }
    }

    assert!(rejected.is_empty(), "{}", rejected.join("\n"));
    assert!(checked_count > 100, "only {checked_count} commands");
}

/// A message may also mention a command in backquotes, without its arguments.
#[suite::test]
fn every_mentioned_command_in_the_sources_exists() {
    let acceptable = [
        ErrorKind::DisplayHelp,
        ErrorKind::MissingRequiredArgument,
        ErrorKind::ValueValidation,
    ];

    let mut checked_count = 0;
    for (path, code) in sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src")) {
        for command in code.lines().flat_map(backquoted_commands) {
            if command.contains(" ..") {
                continue;
            }

            checked_count += 1;
            if let Err(error) = Cli::try_parse_from(split_command(command)) {
                let file = path.display();
                assert!(
                    acceptable.contains(&error.kind()),
                    "{file}: {command}: {error}"
                );
            }
        }
    }

    assert!(checked_count > 10, "only {checked_count} commands");
}

#[suite::test]
async fn a_suggested_command_keeps_awkward_values_when_pasted_into_a_shell() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox().error("other")).await;

    for value in ["-1 left", "a\tb", "c\nd's \\ é", "e --reason f"] {
        let id = db
            .insert(DeadLetter::outbox().error(&format!("failed: {value}")))
            .await;
        let list = Whizbang::new(&db)
            .args(["dlq", "list", &format!("--error-contains={value}")])
            .run();
        let suggested = list
            .next_steps()
            .into_iter()
            .find_map(|step| step.strip_prefix("dlq groups "));
        let flags = suggested.unwrap_or_else(|| panic!("{list:?}"));
        let script = format!("exec \"$0\" dlq list -o ids {flags}");
        let pasted = Whizbang::new(&db)
            .with_wrapper(["bash", "-c", &script])
            .run()
            .expect_status(0);
        assert_eq!(pasted.stdout.trim(), id.to_string(), "{flags}");
    }
}

//! Every command's JSON report is a single object with exactly the documented fields.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::{Value, json};
use uuid::Uuid;
use whizbang::testing::Cli;
use whizbang::testing::ReportOutline;
use whizbang::testing::all_report_kinds;

use crate::saga;
use crate::support::change::make_change;
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, GENERATION};
use crate::support::database::TestDatabase;
use crate::support::row::Row;

/// Commands that this test skips, mostly because they print plain text or need their own server.
const NO_REPORT: [&str; 15] = [
    "connect",
    "runner",
    "completions",
    "dlq export",
    // The test schemas lack the service's functions for these. Their own tests create them.
    "dlq release-cohort",
    "stream rebuild",
    "help",
    "man",
    "message report",
    "metrics",
    "migrate plan",
    "migrate grants",
    "demo start",
    "demo stop",
    "demo work",
];

/// Arguments that give each command a non-empty report. The placeholders are:
///
/// - ROW: an outbox row, which blocks the stream STREAM.
/// - LEASED: a leased inbox row, and FINDING: a finding about it.
/// - PARKED: a parked row.
/// - DEAD, HELD, EDITED: dead letters. OTHER: a dead letter with a different body.
/// - OPERATION: a finished change. PURGED: a purge.
/// - SETTLED: a finished operation whose rows are gone.
/// - FIRST, SECOND, THIRD: planned operations. AWAITS: an operation that needs approval.
/// - FILE: an export. BOOK: a runbook. SAGA: a stuck saga.
const ARGUMENTS: &[(&str, &str)] = &[
    ("overview", ""),
    ("report", "--amount total"),
    ("find", "ROW"),
    ("poison list", "--min-attempts 1"),
    ("poison histogram", "--by reason"),
    ("classify", "ROW DEAD"),
    ("backlog", ""),
    ("check", "poison -w 1000"),
    ("watch", "--samples 1"),
    ("stream blocked", ""),
    ("stream blocked", "STREAM"),
    ("stream show", "STREAM"),
    ("message show", "ROW"),
    ("dlq list", ""),
    ("dlq list", "--work"),
    ("dlq show", "DEAD"),
    ("dlq groups", ""),
    ("dlq diff", "DEAD OTHER"),
    ("dlq histogram", "--by reason"),
    ("dlq due", ""),
    ("saga list", ""),
    ("runbook", "BOOK"),
    ("saga stuck", ""),
    ("saga report", "--by day"),
    ("saga show", "SAGA"),
    ("saga probe", "SAGA"),
    ("reconcile", "checkout CHANGE"),
    ("saga complete", "SAGA --break-glass CHANGE"),
    ("saga compensate", "SAGA CHANGE"),
    ("audit list", ""),
    ("audit show", "OPERATION"),
    ("audit show", "OPERATION --each"),
    ("audit verify", ""),
    ("audit export", ""),
    ("invariant list", ""),
    ("invariant check", ""),
    ("finding list", ""),
    ("finding show", "FINDING"),
    ("finding resolve", "FINDING --evidence seen CHANGE"),
    ("audit prune", "--older-than 1d CHANGE"),
    ("doctor", ""),
    ("migrate status", ""),
    ("migrate run", "CHANGE"),
    ("config show", ""),
    ("config check", ""),
    ("demo status", ""),
    ("park", "ROW 0198c9a4-0000-7000-8000-000000000009 CHANGE"),
    ("unpark", "PARKED CHANGE"),
    ("retry", "ROW CHANGE"),
    ("release-lease", "LEASED CHANGE"),
    ("dlq note", "DEAD text CHANGE"),
    ("dlq hold", "DEAD CHANGE"),
    ("dlq campaigns", ""),
    ("dlq import", "FILE CHANGE"),
    (
        "dlq unhold",
        "DEAD --allow-lossy --allow-unknown-order CHANGE",
    ),
    (
        "dlq retry-by-service",
        "DEAD --allow-lossy --allow-unknown-order CHANGE",
    ),
    ("replay", "DEAD --allow-lossy --allow-out-of-order CHANGE"),
    (
        "replay",
        "--type Many.* --allow-lossy --allow-out-of-order CHANGE",
    ),
    ("operation list", ""),
    ("operation show", "FIRST"),
    ("operation apply", "FIRST CHANGE"),
    ("operation show", "FIRST --outcomes"),
    ("operation resume", "SECOND CHANGE"),
    ("operation cancel", "THIRD CHANGE"),
    ("operation watch", "SETTLED"),
    ("stream park", "STREAM CHANGE"),
    ("stream unpark", "STREAM CHANGE"),
    ("stream set-aside", "STREAM CHANGE"),
    ("stream erase", "--all CHANGE"),
    ("operation undo", "FIRST CHANGE"),
    ("undo", "SECOND CHANGE"),
    ("operation approve", "AWAITS --reason r --dry-run"),
    ("operation reject", "AWAITS --reason r --dry-run"),
    ("policy show", ""),
    ("policy set", "hold --over 1000 CHANGE"),
    ("policy reset-production", "CHANGE"),
    ("dlq give-up", "HELD CHANGE"),
    (
        "dlq edit",
        "EDITED --body - --allow-lossy --allow-out-of-order CHANGE",
    ),
    (
        "dlq sweep",
        "--generation g --allow-lossy --allow-unknown-order CHANGE",
    ),
    ("dlq purge", "--older-than 1d CHANGE"),
    ("dlq restore", "PURGED CHANGE"),
    ("promote", "ROW CHANGE"),
];

fn collect_leaf_commands(command: &clap::Command, path: &str, found: &mut BTreeSet<String>) {
    for sub in command.get_subcommands() {
        let path = format!("{path} {}", sub.get_name()).trim_start().to_owned();
        if sub.has_subcommands() {
            collect_leaf_commands(sub, &path, found);
        } else {
            found.insert(path);
        }
    }
}

#[suite::test(quick)]
fn no_report_is_left_out_of_the_test_of_reports() {
    let mut commands = BTreeSet::new();
    collect_leaf_commands(&Cli::full_command(), "", &mut commands);
    let tested = ARGUMENTS
        .iter()
        .map(|(command, _)| *command)
        .chain(NO_REPORT)
        .map(str::to_owned)
        .collect();

    // `dlq replay` is `replay` under another name.
    commands.remove("dlq replay");
    assert_eq!(commands, tested);
}

/// Each flag that changes share must take effect, be refused, or draw a warning that names it.
fn check_that_no_flag_is_ignored(command: &str, dry_run: impl Fn(&[&str]) -> Output) {
    let program = Cli::full_command();
    let definition = command.split(' ').fold(&program, |parent, name| {
        parent.find_subcommand(name).unwrap()
    });
    let argument = |flag: &str| {
        definition
            .get_arguments()
            .find(|argument| argument.get_long() == flag.strip_prefix("--"))
    };
    let mut flags: Vec<&[&str]> = vec![&["--expect", "999"]];

    // Only the report of a single transaction lists overrides. These flags act between
    // transactions.
    if dry_run(&[]).stdout.contains("\"overrides\"") {
        flags.push(&["--reserve"]);
        flags.push(&["--max-drift", "5%"]);
        flags.push(&["--max-waiting", "999"]);
        flags.push(&["--canary", "999"]);
        flags.push(&["--stop-on-refailure", "5%"]);
    }

    flags.push(&["--canary-wait", "1m"]);
    if argument("--break-glass").is_some_and(clap::Arg::is_hide_set) {
        flags.push(&["--break-glass"]);
    }

    for flag in flags.into_iter().filter(|flag| argument(flag[0]).is_some()) {
        let output = dry_run(flag);
        let text = format!("{}{}", output.stdout, output.stderr);
        assert!(
            output.status == 2 || text.contains(flag[0]),
            "`{command}` ignores {flag:?}: {text}"
        );
    }
}

/// The value of each placeholder in [`ARGUMENTS`].
type Placeholders = BTreeMap<&'static str, String>;

async fn add_work_rows(db: &TestDatabase) -> Placeholders {
    let stream = Uuid::now_v7();
    let failed = Row::outbox()
        .stream(stream)
        .failed("boom")
        .attempts(3)
        .scheduled_in("1h");
    let row = db.insert(failed).await;
    db.insert(Row::outbox().stream(stream)).await;
    let leased = db
        .insert(Row::inbox().leased_by(Uuid::now_v7(), "-1h"))
        .await;

    let parked = db.insert(Row::outbox()).await.to_string();
    let operation = make_change(db, &["park", &parked]);

    Placeholders::from([
        ("STREAM", stream.to_string()),
        ("ROW", row.to_string()),
        ("LEASED", leased.to_string()),
        ("PARKED", parked),
        ("OPERATION", operation),
    ])
}

async fn add_stuck_saga(db: &TestDatabase) -> Placeholders {
    saga::create_tables(db).await;
    saga::repair::create_refunds_table(db).await;
    let insert = async |number| {
        saga::checkout(number, "PAID")
            .times("-2h", "-1h")
            .insert(db)
            .await
    };
    let (stuck, planned) = (insert(1).await, insert(2).await);
    db.execute("INSERT INTO captures SELECT id, 5 FROM checkouts")
        .await;

    Whizbang::new(db)
        .config(&saga::repair::sql_compensation_config())
        .args(["saga", "complete", &planned, "--reason", "r", "--yes"])
        .run()
        .expect_status(5);
    let awaiting_approval: Uuid = db
        .scalar(
            "SELECT operation_id FROM whizbang_operator.operations \
             WHERE state = 'awaiting-approval'",
        )
        .await;

    Placeholders::from([("SAGA", stuck), ("AWAITS", awaiting_approval.to_string())])
}

async fn add_dead_letters(db: &TestDatabase) -> Placeholders {
    let held = db.insert(DeadLetter::outbox()).await;
    let dead = db.insert(DeadLetter::outbox().generation(GENERATION)).await;
    let other = DeadLetter::outbox()
        .message_type("Many.Placed")
        .body(json!({"total": 1}));
    let other = db.insert(other).await;

    Placeholders::from([
        ("HELD", held.to_string()),
        ("DEAD", dead.to_string()),
        ("OTHER", other.to_string()),
    ])
}

async fn add_operations(db: &TestDatabase) -> Placeholders {
    let mut operations = Placeholders::new();

    for (placeholder, name) in [("FIRST", "First"), ("SECOND", "Second"), ("THIRD", "Third")] {
        db.insert(DeadLetter::outbox().message_type(name)).await;
        let plan = Whizbang::new(db)
            .args(["replay", "--type", name, "--plan-only"])
            .args(["--allow-lossy", "--allow-out-of-order"])
            .args(["--reason", "r", "-o", "ids"])
            .run()
            .expect_status(0);
        operations.insert(placeholder, plan.stdout.trim().to_owned());
    }

    let gone = db
        .insert(DeadLetter::outbox().message_type("Gone"))
        .await
        .to_string();
    let settled = make_change(
        db,
        &["replay", &gone, "--allow-lossy", "--allow-out-of-order"],
    );
    db.execute("DELETE FROM wh_outbox WHERE message_type = 'Gone'")
        .await;
    operations.insert("SETTLED", settled);

    db.insert(DeadLetter::outbox().at("-2d").given_up()).await;
    operations.insert(
        "PURGED",
        make_change(db, &["dlq", "purge", "--older-than", "1d"]),
    );

    // The tested `dlq purge` needs something to delete, too.
    db.insert(DeadLetter::outbox().at("-2d").given_up()).await;
    operations
}

async fn add_finding(db: &TestDatabase) -> Uuid {
    Whizbang::new(db)
        .args(["invariant", "check", "lease-of-gone-instance"])
        .run()
        .expect_status(1);
    db.scalar("SELECT finding_id FROM whizbang_operator.findings")
        .await
}

fn write_files(db: &TestDatabase, dir: &Path) -> Placeholders {
    let exported = Whizbang::new(db)
        .args(["dlq", "export", "--generation", GENERATION])
        .run();
    let line = exported.stdout.lines().next().unwrap().replacen(
        "\"dead_letter_id\":\"0",
        "\"dead_letter_id\":\"f",
        1,
    );
    let file = dir.join("letters.ndjson");
    std::fs::write(&file, line).unwrap();

    let book = dir.join("book.toml");
    std::fs::write(&book, "[[step]]\nname = \"look\"\nrun = [\"overview\"]\n").unwrap();

    Placeholders::from([
        ("FILE", file.to_str().unwrap().to_owned()),
        ("BOOK", book.to_str().unwrap().to_owned()),
    ])
}

/// Runs a command, and checks its report. A change is first tried as a dry run. Returns the names
/// of the reports' kinds.
fn check_command(db: &TestDatabase, command: &str, arguments: &[&str]) -> Vec<String> {
    let (arguments, modes): (&[&str], &[&[&str]]) = match arguments.split_last() {
        Some((&"CHANGE", rest)) => (
            rest,
            &[&["--reason", "r", "--dry-run"], &["--reason", "r", "--yes"]],
        ),
        _ => (arguments, &[&[]]),
    };

    let run = |flags: &[&str]| {
        let mut program = Whizbang::new(db);
        if command == "policy reset-production" {
            db.psql("INSERT INTO whizbang_operator.production_services VALUES ('orders_svc')");
        }
        if ["migrate run", "policy set", "policy reset-production"].contains(&command) {
            program = program.by_owner();
        }
        program
            .config(&saga::repair::sql_compensation_config())
            .args(command.split(' '))
            .args(arguments)
            .args(flags)
            .args(["-o", "json"])
            .stdin("{}")
            .run()
    };
    if let [dry_run, _] = modes {
        check_that_no_flag_is_ignored(command, |flag| run(&[dry_run, flag].concat()));
    }

    let mut kind_names = Vec::new();
    for mode in modes {
        let output = run(mode);
        let context = format!("{command} {arguments:?} {mode:?}");

        // One row is leased by an instance that is gone.
        let violated = command == "invariant check" && output.status == 1;
        assert!(
            violated || [0, 3].contains(&output.status),
            "{context}: {output:#?}"
        );
        kind_names.push(check_report(&output.json(), &context));
    }
    kind_names
}

// This test is slow, so it lists only two eras.
#[suite::test(full, any_era(V0_1024, StandAlone))]
async fn json_of_every_command_is_one_object_of_documented_fields(db: TestDatabase) {
    let dir = tempfile::tempdir().unwrap();
    let mut placeholders = add_work_rows(&db).await;
    placeholders.extend(add_stuck_saga(&db).await);
    placeholders.extend(add_dead_letters(&db).await);
    placeholders.extend(add_operations(&db).await);
    placeholders.insert("EDITED", db.insert(DeadLetter::outbox()).await.to_string());
    placeholders.insert("FINDING", add_finding(&db).await.to_string());
    placeholders.extend(write_files(&db, dir.path()));

    let mut seen = BTreeSet::new();
    for (command, arguments) in ARGUMENTS {
        let arguments: Vec<&str> = arguments
            .split_whitespace()
            .map(|word| placeholders.get(word).map_or(word, String::as_str))
            .collect();
        seen.extend(check_command(&db, command, &arguments));
    }

    // The demo, fleets and `connect` have their own tests.
    let elsewhere = [
        "demo-work",
        "fleet-groups",
        "fleet-commands",
        "message-journey",
        "profile",
        "rebuild-outcomes",
    ];
    let all: BTreeSet<&str> = all_report_kinds()
        .iter()
        .map(|kind| kind.name)
        .filter(|name| !elsewhere.contains(name))
        .collect();
    assert_eq!(
        seen.iter().map(String::as_str).collect::<BTreeSet<_>>(),
        all,
        "every kind was seen"
    );
}

/// Checks a report against its kind, and returns the kind's name.
fn check_report(report: &Value, context: &str) -> String {
    let kinds_by_name: BTreeMap<&str, ReportOutline> = all_report_kinds()
        .into_iter()
        .map(|kind| (kind.name, kind))
        .collect();
    let keys = |value: &Value| {
        value
            .as_object()
            .unwrap()
            .keys()
            .cloned()
            .collect::<Vec<String>>()
    };
    assert_eq!(
        keys(report),
        ["kind", "version", "generated_at", "data", "page", "summary"],
        "{context}"
    );

    let name = report["kind"].as_str().unwrap();
    let kind = kinds_by_name
        .get(name)
        .unwrap_or_else(|| panic!("{context}: unknown kind {name}"));
    assert_eq!(report["version"], kind.version, "{context}");

    let mut columns: Vec<&str> = kind
        .columns
        .iter()
        .filter(|column| !column.table_only && !column.is_per_service)
        .map(|column| column.key)
        .collect();
    columns.extend(kind.lists_messages().then_some("service"));

    let rows = report["data"]
        .as_array()
        .unwrap_or_else(|| panic!("{context}: data is no array"));
    let may_be_empty = [
        "migrate run",
        "config check",
        "audit prune",
        "dlq campaigns",
        "stream erase",
        "stream set-aside",
    ]
    .iter()
    .any(|command| context.starts_with(command));
    assert!(
        may_be_empty || !rows.is_empty(),
        "{context}: no rows to look at: {report}"
    );

    for row in rows {
        assert_eq!(keys(row), columns, "{context}");
    }

    for key in keys(&report["summary"]) {
        assert!(
            kind.summary.iter().any(|(known, _)| *known == key),
            "{context}: summary has {key}"
        );
    }

    let page = &report["page"];
    assert!(
        page.is_null() || keys(page) == ["limit", "count", "next"],
        "{context}: {page}"
    );

    name.to_owned()
}

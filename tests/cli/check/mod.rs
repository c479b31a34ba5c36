//! `check`: states, exit codes and output by the guidelines of the Monitoring Plugins, and
//! acknowledgements.

mod acknowledge;

use std::collections::BTreeMap;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::on_every_era;
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::proxy::Proxy;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::services::{BILLING, add_billing_service};

on_every_era!(
    each_state_has_its_exit_code,
    every_check_is_ok_where_nothing_is_wrong,
    each_check_counts_what_it_is_about,
    a_check_that_cannot_know_is_unknown_and_stops_no_other,
    an_acknowledgement_silences_while_nothing_gets_worse,
    a_check_runs_only_the_queries_it_declared,
);
on_every_era!(always: parked_rows_past_their_time_are_found);

/// One piece of performance data.
#[derive(Clone, Debug, PartialEq)]
struct Perf {
    value: Option<f64>,
    unit: String,
    warning: String,
    critical: String,
}

/// Plugin output, parsed strictly by the guidelines.
#[derive(Debug)]
struct Answer {
    status: i32,
    first: String,
    perf: BTreeMap<String, Perf>,
    long: Vec<String>,
}

impl Answer {
    fn value(&self, label: &str) -> Option<f64> {
        self.perf
            .get(label)
            .unwrap_or_else(|| panic!("no {label} in {self:#?}"))
            .value
    }

    fn long(&self, check: &str) -> &str {
        let begin = format!("{check} ");
        self.long
            .iter()
            .find(|line| line.starts_with(&begin))
            .unwrap_or_else(|| panic!("no {check}: {self:#?}"))
    }
}

#[track_caller]
fn read(output: &Output) -> Answer {
    assert!((0..=3).contains(&output.status), "{output:#?}");

    let mut lines = output.stdout.lines();
    let first = lines
        .next()
        .unwrap_or_else(|| panic!("no first line: {output:#?}"));
    let words = ["OK", "WARNING", "CRITICAL", "UNKNOWN"];
    let begin = format!(
        "WHIZBANG {}: ",
        words[usize::try_from(output.status).unwrap()]
    );
    assert!(first.starts_with(&begin), "{first}");

    let (text, data) = first.split_once('|').unwrap_or((first, ""));
    let long: Vec<String> = lines.map(str::to_owned).collect();
    for line in &long {
        assert!(
            !line.contains('|'),
            "it would be taken for performance data: {line}"
        );
    }

    let first = text.trim_end().to_owned();
    let perf = performance_data(data.trim());
    Answer {
        status: output.status,
        first,
        perf,
        long,
    }
}

/// `'label'=value[UOM];[warn];[crit];[min];[max]`, separated by blanks; quotes in a label are
/// doubled.
fn performance_data(mut text: &str) -> BTreeMap<String, Perf> {
    let mut found = BTreeMap::new();
    while !text.is_empty() {
        let mut label = String::new();
        let mut rest = text
            .strip_prefix('\'')
            .unwrap_or_else(|| panic!("no label in {text}"));

        loop {
            let end = rest
                .find('\'')
                .unwrap_or_else(|| panic!("a label without end: {text}"));
            label.push_str(&rest[..end]);
            rest = &rest[end + 1..];

            match rest.strip_prefix('\'') {
                Some(more) => {
                    label.push('\'');
                    rest = more;
                }
                None => break,
            }
        }

        assert!(!label.contains('=') && !label.is_empty(), "{label}");

        let rest = rest
            .strip_prefix('=')
            .unwrap_or_else(|| panic!("no value for {label}"));
        let (fields, after) = rest.split_once(' ').unwrap_or((rest, ""));
        let fields: Vec<&str> = fields.split(';').collect();
        assert!(fields.len() <= 5, "{fields:?}");

        let digits = |c: char| c.is_ascii_digit() || matches!(c, '-' | '.');
        let unit = fields[0].trim_start_matches(digits);
        let value = match fields[0] {
            "U" => None,
            text => Some(text[..text.len() - unit.len()].parse().unwrap()),
        };
        let unit = if value.is_none() { "" } else { unit };
        assert!(
            ["", "s", "us", "ms", "%", "B", "KB", "MB", "TB", "c"].contains(&unit),
            "{unit}"
        );

        let field = |number: usize| fields.get(number).copied().unwrap_or_default();
        for range in [field(1), field(2)] {
            assert!(
                range
                    .chars()
                    .all(|c| digits(c) || matches!(c, '@' | '~' | ':')),
                "{range}"
            );
        }

        for bound in [field(3), field(4)] {
            assert!(bound.is_empty() || bound.parse::<f64>().is_ok(), "{bound}");
        }

        let perf = Perf {
            value,
            unit: unit.to_owned(),
            warning: field(1).to_owned(),
            critical: field(2).to_owned(),
        };
        assert!(found.insert(label.clone(), perf).is_none(), "{label} twice");

        text = after.trim_start();
    }
    found
}

#[track_caller]
fn ask(db: &TestDatabase, args: &[&str]) -> Answer {
    read(
        &Whizbang::new(db)
            .args(["check"])
            .args(args.iter().copied())
            .run(),
    )
}

fn record(db: &TestDatabase, args: &[&str]) -> Value {
    Whizbang::new(db)
        .args(["check"])
        .args(args.iter().copied())
        .args(["-o", "json"])
        .run()
        .json()
}

async fn each_state_has_its_exit_code(db: TestDatabase) {
    for _ in 0..3 {
        db.insert(Row::outbox().attempts(12).failed("boom").scheduled_in("4m"))
            .await;
    }

    for (ranges, status) in [
        (&["-w", "5", "-c", "10"][..], 0),
        (&["-w", "2", "-c", "10"], 1),
        (&["-w", "1", "-c", "2"], 2),
        (&["--critical", "4:"], 2),
        (&["-c", "@3:3"], 2),
        (&["-w", "~:3", "-c", "~:3"], 0),
        (&["-w", "-5:-1", "-c", "100"], 1),
        (&["-w", "poison=2"], 1),
    ] {
        let answer = ask(&db, &[&["poison"], ranges].concat());
        assert_eq!(answer.status, status, "{ranges:?}: {answer:#?}");
        assert_eq!((answer.value("poison"), answer.long.len()), (Some(3.0), 0));
    }

    let perf = &ask(&db, &["poison", "-w", "5:", "-c", "@1:2"]).perf["poison"];
    assert_eq!(
        (perf.warning.as_str(), perf.critical.as_str()),
        ("5:", "@1:2")
    );
}

#[tokio::test]
async fn any_failure_gives_the_unknown_state() {
    let db = TestDatabase::new(Era::C).await;
    let whizbang = || Whizbang::new(&db).args(["check"]);
    for args in [
        &["nonsense"][..],
        &["--nonsense"],
        &["-w", "5"],
        &["poison", "-w", "x"],
        &["poison", "-c", "20:10"],
        &["-w", "nothing=5"],
        &["--schema", "nowhere"],
        &["--profile", "nobody"],
        &["--timeout", "1ns"],
        &["--ack", "poison", "--until", "+1h"],
        &["--ack", "poison", "--reason", "r"],
        &["--ack", "poison", "--until", "1h ago", "--reason", "r"],
        &["--fail-if-empty", "--columns", "nothing"],
    ] {
        let output = whizbang().args(args.iter().copied()).run();
        assert_eq!(read(&output).status, 3, "{args:?}");
    }

    let nowhere =
        Whizbang::without_database().args(["check", "--database-url", "postgres://127.0.0.1:1/x"]);
    assert_eq!(read(&nowhere.run()).status, 3);

    let before = Whizbang::new(&db).args(["-o", "table", "check", "--nonsense"]);
    assert_eq!(read(&before.run()).status, 3, "flags may come first");
    assert_eq!(
        whizbang()
            .run_into(std::path::Path::new("/dev/full"))
            .status,
        3
    );

    let json = whizbang()
        .args(["--schema", "nowhere", "-o", "json"])
        .run()
        .expect_status(3);
    assert_eq!(json.stdout, "", "no half of a report");
    assert_eq!(whizbang().args(["--help"]).run().status, 0);
}

/// A service that is alive, and whose invariants were checked.
async fn healthy(db: &TestDatabase) {
    db.insert(Row::live_instance()).await;
    Whizbang::new(db)
        .args(["invariant", "check"])
        .run()
        .expect_status(0);
}

async fn every_check_is_ok_where_nothing_is_wrong(db: TestDatabase) {
    let mut screens = Screens::new();
    healthy(&db).await;
    let answer = ask(&db, &[]);
    assert_eq!(answer.status, 0, "{answer:#?}");
    screens.add_text("first line", &answer.first);
    assert_eq!(answer.long.len(), 12);

    let report = record(&db, &[]);
    let names: Vec<&str> = report["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["check"].as_str().unwrap())
        .collect();

    for (name, line) in names.iter().zip(&answer.long) {
        assert!(line.starts_with(&format!("{name} OK: ")), "{line}");
        assert!(answer.perf.contains_key(*name));
    }
}

async fn each_check_counts_what_it_is_about(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    db.insert(Row::gone_instance()).await;

    // Undecided: one is pending and one held by the service; an operator holds one, two are
    // finished.
    for letter in [
        DeadLetter::outbox().at("-2h"),
        DeadLetter::inbox().status(2).at("-1m"),
        DeadLetter::outbox()
            .status(2)
            .column("operator_disposition", 2),
        DeadLetter::outbox().status(4),
        DeadLetter::outbox()
            .status(3)
            .column("recovered_at", "2026-01-01T00:00:00Z"),
    ] {
        db.insert(letter).await;
    }

    let stream = Uuid::now_v7();
    db.insert(Row::outbox().stream(stream).at("-3h").parked())
        .await;
    db.insert(Row::outbox().stream(stream).at("-2h")).await;

    let retrying = Uuid::now_v7();
    db.insert(
        Row::outbox()
            .stream(retrying)
            .at("-10m")
            .failed("boom")
            .attempts(10)
            .scheduled_in("4m"),
    )
    .await;

    db.insert(Row::inbox().at("-1m")).await;
    let answer = ask(&db, &[]);
    for (label, value) in [
        ("dead-letters", 2.0),
        ("poison", 1.0),
        ("blocked-streams", 2.0),
        ("stalled-streams", 1.0),
        ("backlog", 3.0),
        ("parked-overdue", 0.0),
        ("pending-approvals", 0.0),
        ("broken-glass", 0.0),
        ("instances", 1.0),
        ("instances-gone", 1.0),
        ("audit-chain", 0.0),
    ] {
        assert_eq!(answer.value(label), Some(value), "{label}");
    }

    let age = answer.value("oldest").unwrap();
    assert!((7200.0..7300.0).contains(&age), "{age}");
    assert_eq!(answer.perf["oldest"].unit, "s");

    // The command that is named shows what was counted.
    for (args, count) in [
        (&["dead-letters"][..], 2.0),
        (&["dead-letters", "--new-within", "1h30m"], 1.0),
    ] {
        let answer = ask(&db, &[args, &["-w", "0"]].concat());
        assert_eq!(answer.value("dead-letters"), Some(count));

        let command = &answer.first[answer.first.rfind(": whizbang ").unwrap() + 2..];
        let shown = Whizbang::new(&db)
            .args(command.split(' ').skip(1))
            .args(["-o", "ids"])
            .run();
        assert_eq!(
            shown.stdout.lines().count().to_string(),
            count.to_string(),
            "{command}"
        );
    }

    assert_eq!(
        ask(&db, &["poison", "--min-attempts", "11"]).value("poison"),
        Some(0.0)
    );

    // Worst first, and each that is not OK ends with a command that whizbang takes.
    assert!(
        answer.long[0].starts_with("oldest CRITICAL: "),
        "{answer:#?}"
    );

    for line in answer
        .long
        .iter()
        .chain([&answer.first])
        .filter(|line| !line.contains(" OK: "))
    {
        let command = &line[line
            .rfind(": whizbang ")
            .unwrap_or_else(|| panic!("{line}"))
            + 2..];
        let shown = Whizbang::new(&db).args(command.split(' ').skip(1)).run();
        assert_eq!(shown.status, 0, "{command}: {shown:#?}");
    }

    let aimed = ask(&db, &["poison", "--schema", SCHEMA]);
    assert!(
        aimed
            .first
            .ends_with(&format!(": whizbang poison list --schema {SCHEMA}")),
        "{aimed:#?}"
    );
}

#[tokio::test]
async fn critical_outranks_unknown_which_outranks_warning() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::A).await;
    db.insert(Row::live_instance()).await;
    db.insert(Row::outbox().attempts(12).failed("boom").scheduled_in("4m"))
        .await;
    assert_eq!(ask(&db, &["poison"]).status, 1);

    let unknown = ask(&db, &["dead-letters"]);
    assert_eq!(
        (unknown.status, unknown.value("dead-letters")),
        (3, None),
        "era A has none to count"
    );
    assert_eq!(ask(&db, &["poison", "dead-letters"]).status, 3);

    let worst = ask(&db, &["poison", "dead-letters", "-c", "poison=0"]);
    assert_eq!(worst.status, 2);
    screens.add_text("first line", &worst.first);
}

async fn a_check_that_cannot_know_is_unknown_and_stops_no_other(db: TestDatabase) {
    let mut screens = Screens::new();
    healthy(&db).await;
    let letters = format!("{}.wh_dead_letters", db.era().dead_letter_schema());

    // The statement fails, and the transaction with it.
    db.execute(&format!(
        "ALTER TABLE {letters} RENAME COLUMN recovered_at TO was_recovered_at"
    ))
    .await;

    let answer = ask(&db, &[]);
    assert_eq!(answer.status, 3);
    assert!(
        answer
            .long("dead-letters")
            .starts_with("dead-letters UNKNOWN: "),
        "{answer:#?}"
    );
    assert_eq!(answer.value("dead-letters"), None);
    assert_eq!(
        answer
            .long
            .iter()
            .filter(|line| line.contains(" OK: "))
            .count(),
        11,
        "{answer:#?}"
    );

    db.execute(&format!(
        "ALTER TABLE {letters} RENAME COLUMN was_recovered_at TO recovered_at"
    ))
    .await;

    // Several checks share one query, which is not retried for each.
    db.execute("ALTER TABLE wh_outbox RENAME COLUMN attempts TO was_attempts")
        .await;
    let answer = ask(&db, &[]);
    for name in ["oldest", "poison", "blocked-streams", "backlog"] {
        assert!(
            answer.long(name).starts_with(&format!("{name} UNKNOWN: ")),
            "{answer:#?}"
        );
    }

    assert!(answer.long("instances").starts_with("instances OK: "));

    db.execute(
        "ALTER TABLE wh_outbox RENAME COLUMN was_attempts TO attempts; \
         DROP SCHEMA whizbang_operator CASCADE",
    )
    .await;

    let answer = ask(&db, &[]);
    for name in [
        "parked-overdue",
        "invariants",
        "pending-approvals",
        "audit-chain",
    ] {
        let line = answer.long(name);
        assert!(line.starts_with(&format!("{name} UNKNOWN: ")), "{line}");
        screens.add_text(name, line);
    }

    assert_eq!(
        answer
            .long
            .iter()
            .filter(|line| line.contains(" OK: "))
            .count(),
        8,
        "{answer:#?}"
    );
}

#[tokio::test]
async fn a_check_that_fails_on_a_busy_server_stops_no_other() {
    let db = TestDatabase::new(Era::C).await;
    healthy(&db).await;
    db.execute("ALTER TABLE wh_dead_letters RENAME COLUMN recovered_at TO was_recovered_at")
        .await;

    let proxy = Proxy::new(&db);
    proxy.be_ready_late();
    let answer = read(
        &Whizbang::new(&db)
            .env("WHIZBANG_DATABASE_URL", proxy.url())
            .args(["check"])
            .run(),
    );
    assert_eq!(
        answer
            .long
            .iter()
            .filter(|line| line.contains(" OK: "))
            .count(),
        11,
        "{answer:#?}"
    );
}

#[tokio::test]
async fn open_findings_count_by_severity() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::C).await;
    let invariants = |severity: &str| {
        format!(
            "[[invariant]]\nname = \"one\"\nseverity = \"{severity}\"\n\
             query = \"SELECT key FROM public.wrong\"\n"
        )
    };

    let run = |config: &str, args: &[&str]| {
        Whizbang::new(&db)
            .config(config)
            .args(args.iter().copied())
            .run()
    };

    let ask = |config: &str, args: &[&str]| {
        read(&run(config, &[&["check", "invariants"], args].concat()))
    };
    let warning = invariants("warning");
    let critical = invariants("critical");
    db.execute("CREATE TABLE public.wrong (key text)").await;

    let never = ask(&warning, &[]);
    assert_eq!(
        (never.status, never.value("invariants-checked")),
        (3, None),
        "{never:#?}"
    );
    assert!(
        never.first.ends_with(": whizbang invariant check"),
        "{never:#?}"
    );

    run(&warning, &["invariant", "check"]).expect_status(0);
    assert_eq!(ask(&warning, &[]).status, 0);

    // The state is unknown for a new invariant and for one that cannot be queried.
    let another = warning.replace("one", "another");
    assert_eq!(ask(&format!("{warning}{another}"), &[]).status, 3);

    db.execute("ALTER TABLE public.wrong RENAME TO away").await;
    run(&warning, &["invariant", "check"]).expect_status(3);
    let unknown = ask(&warning, &[]);
    assert_eq!(unknown.status, 3, "{unknown:#?}");
    screens.add_text("an invariant that cannot be queried", &unknown.first);
    assert_eq!(ask("", &[]).status, 0, "it is no invariant any more");

    db.execute(
        "ALTER TABLE public.away RENAME TO wrong; INSERT INTO public.wrong VALUES ('a'), ('b')",
    )
    .await;

    for (config, status, bad) in [(&warning, 1, 0.0), (&critical, 2, 2.0)] {
        run(config, &["invariant", "check"]).expect_status(1);
        let answer = ask(config, &[]);
        assert_eq!(
            (answer.status, answer.value("invariants")),
            (status, Some(2.0)),
            "{answer:#?}"
        );
        assert_eq!(answer.value("invariants-critical"), Some(bad));
        assert!(
            answer
                .first
                .ends_with(": whizbang finding list --state open"),
            "{answer:#?}"
        );
    }

    let ids = run("", &["finding", "list", "-o", "ids"]).stdout;
    let resolve = [
        "finding",
        "resolve",
        "--evidence",
        "seen to",
        "--reason",
        "r",
        "--yes",
    ];

    Whizbang::new(&db)
        .args(resolve)
        .args(ids.lines())
        .run()
        .expect_status(0);
    assert_eq!(ask(&critical, &[]).status, 0, "a person settled them");

    // An invariant that is no longer checked is ignored.
    db.execute(
        "UPDATE whizbang_operator.invariant_checks SET checked_at = now() - interval '2 days'",
    )
    .await;

    let old = ask(&critical, &[]);
    assert!(
        old.status == 1 && old.first.ends_with(": whizbang invariant check"),
        "{old:#?}"
    );
}

#[tokio::test]
async fn a_statement_that_takes_too_long_is_unknown() {
    let db = TestDatabase::new(Era::C).await;
    db.insert(Row::live_instance()).await;

    // Each row of it takes a second.
    db.execute(
        "CREATE FUNCTION slow() RETURNS boolean
           LANGUAGE sql VOLATILE AS 'SELECT pg_sleep(1) IS NOT NULL';
         ALTER TABLE wh_dead_letters RENAME TO real_dead_letters;
         CREATE VIEW wh_dead_letters AS SELECT * FROM real_dead_letters WHERE orders_svc.slow()",
    )
    .await;

    db.execute(
        "INSERT INTO real_dead_letters
           SELECT (jsonb_populate_record(NULL::real_dead_letters, jsonb_build_object(
         'dead_letter_id', gen_random_uuid(), 'source_table', 'wh_outbox', 'source_id',
           gen_random_uuid(),
         'message_type', 't', 'envelope', '{}'::jsonb, 'metadata', '{}'::jsonb, 'failure_reason',
           99,
         'attempts_when_dlq', 1, 'dead_lettered_at', now(), 'recovery_status', 0,
           'recovery_attempts', 0,
         'generation', 'g', 'retried_on_generations', '[]'::jsonb, 'operator_disposition', 0))).*",
    )
    .await;

    let answer = ask(
        &db,
        &["dead-letters", "instances", "--statement-timeout", "200ms"],
    );
    assert_eq!(answer.status, 3);
    assert!(
        answer.long("dead-letters").contains("timeout"),
        "{answer:#?}"
    );
    assert!(answer.long("instances").contains(" OK: "), "{answer:#?}");
}

async fn an_acknowledgement_silences_while_nothing_gets_worse(db: TestDatabase) {
    let mut screens = Screens::new();
    let poison = || {
        WorkTable::Inbox
            .row()
            .attempts(12)
            .failed("boom")
            .scheduled_in("4m")
    };
    let first = db.insert(poison()).await;
    assert_eq!(ask(&db, &["poison"]).status, 1);

    let acknowledge = |args: &[&str]| {
        let whizbang = Whizbang::new(&db).args(["check", "--ack", "poison", "--actor", "ana"]);
        whizbang.args(args.iter().copied()).run()
    };

    let given = [
        "--until",
        "+1h",
        "--reason",
        "known | since monday",
        "--ticket",
        "T-1",
    ];

    let checksums = db.checksum_wh_tables().await;
    acknowledge(&[&given[..], &["--dry-run"]].concat()).expect_status(0);
    assert_eq!(ask(&db, &["poison"]).status, 1, "a dry run changes nothing");

    acknowledge(&given).expect_status(0);
    assert_eq!(db.checksum_wh_tables().await, checksums);

    let silenced = ask(&db, &["poison"]);
    assert_eq!((silenced.status, silenced.value("poison")), (0, Some(1.0)));
    screens.add_text("acknowledged", &silenced.first);

    let report = record(&db, &["poison", "instances", "-c", "instances=0:"]);
    assert_eq!(
        (
            &report["summary"]["acknowledged"],
            &report["summary"]["warning"]
        ),
        (&json!(1), &json!(0))
    );
    assert_eq!(
        (
            &report["data"][0]["state"],
            &report["data"][0]["acknowledged_by"]
        ),
        (&json!("warning"), &json!("ana"))
    );

    // The acknowledgement is recorded, and the audit is intact.
    let audit = Whizbang::new(&db)
        .args(["audit", "list", "--action", "acknowledge", "-o", "json"])
        .run()
        .json();
    assert_eq!(
        (&audit["data"][0]["reason"], &audit["data"][1]),
        (&json!("known | since monday"), &Value::Null)
    );

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);

    // The check alerts when things get worse, and goes silent when they return to the acknowledged
    // level.
    assert_eq!(
        ask(&db, &["poison", "-c", "0"]).status,
        2,
        "another state is worse"
    );

    let second = db.insert(poison()).await;
    assert_eq!(ask(&db, &["poison"]).status, 1);

    db.execute(&format!(
        "DELETE FROM wh_inbox WHERE message_id = '{second}'"
    ))
    .await;
    assert_eq!(ask(&db, &["poison"]).status, 0);

    // The latest acknowledgement wins, and it expires.
    acknowledge(&["--until", "+1s", "--reason", "r"]).expect_status(0);
    tokio::time::sleep(std::time::Duration::from_millis(1100)).await;
    assert_eq!(ask(&db, &["poison"]).status, 1);

    db.execute(&format!(
        "DELETE FROM wh_inbox WHERE message_id = '{first}'"
    ))
    .await;
    let nothing = acknowledge(&["--until", "+1h", "--reason", "r"]);
    screens.add(&nothing.expect_status(3));
}

async fn parked_rows_past_their_time_are_found(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let mut rows = Vec::new();
    for table in WorkTable::ALL {
        rows.push(db.insert(table.row()).await.to_string());
    }

    let park = |id: &str, until: &[&str]| {
        let whizbang = Whizbang::new(&db).args(["park", id, "--reason", "r", "--yes"]);
        whizbang.args(until.iter().copied()).run().expect_status(0)
    };
    rows.iter()
        .for_each(|id| drop(park(id, &["--until", "+1h"])));
    park(&db.insert(Row::outbox()).await.to_string(), &[]);
    assert_eq!(ask(&db, &["parked-overdue"]).status, 0);

    // Two hours go by.
    let inbox = if db.era() >= Era::D {
        "wh_inbox_state"
    } else {
        "wh_inbox"
    };

    let earlier = |table: &str| {
        format!(
            "UPDATE {table} SET scheduled_for = scheduled_for - interval '2 hours' \
             WHERE scheduled_for < 'infinity';"
        )
    };

    db.execute(&format!(
        "SET session_replication_role = replica; {}{}{}
         UPDATE whizbang_operator.items SET after = jsonb_set(after, '{{scheduled_for}}',
             to_jsonb((after ->> 'scheduled_for')::timestamptz - interval '2 hours'))
         WHERE after ->> 'scheduled_for' <> 'infinity'",
        earlier("wh_outbox"),
        earlier(inbox),
        earlier("wh_perspective_events"),
    ))
    .await;

    let answer = ask(&db, &["parked-overdue"]);
    assert_eq!(
        (answer.status, answer.value("parked-overdue")),
        (1, Some(3.0)),
        "{answer:#?}"
    );

    Whizbang::new(&db)
        .args(["retry", &rows[0], "--reason", "r", "--yes"])
        .run()
        .expect_status(0);
    assert_eq!(
        ask(&db, &["parked-overdue"]).value("parked-overdue"),
        Some(2.0),
        "what was scheduled since is not overdue"
    );
}

#[tokio::test]
async fn the_end_of_the_audit_is_verified_in_bounded_time() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::C).await;
    let id = db.insert(DeadLetter::outbox()).await.to_string();
    Whizbang::new(&db)
        .args(["dlq", "note", &id, "text", "--reason", "r", "--yes"])
        .run()
        .expect_status(0);

    db.execute(
        "SET LOCAL SESSION AUTHORIZATION whizbang_test_operator;
           SET search_path = whizbang_operator;
         DO $$ DECLARE id uuid := (SELECT operation_id FROM operations ORDER BY started_at DESC
           LIMIT 1);
         BEGIN FOR i IN 1..300 LOOP PERFORM append_audit(id); END LOOP; END $$",
    )
    .await;

    let whole = ask(&db, &["audit-chain"]);
    assert_eq!(whole.status, 0, "{whole:#?}");

    let last: i64 = db
        .scalar("SELECT max(sequence) FROM whizbang_operator.audit")
        .await;
    assert!(
        whole.first.contains(&(last - 199).to_string()),
        "only the last 200: {whole:#?}"
    );
    screens.add_text("first line", &whole.first);

    for tampering in [
        format!(
            "UPDATE audit SET body = body || ' ' WHERE sequence = {}",
            last - 3
        ),
        format!("DELETE FROM audit WHERE sequence = {}", last - 5),
        format!("DELETE FROM audit WHERE sequence = {last}"),
        "DELETE FROM audit_head".to_owned(),
    ] {
        let db = TestDatabase::new(Era::C).await;
        let id = db.insert(DeadLetter::outbox()).await.to_string();
        Whizbang::new(&db)
            .args(["dlq", "note", &id, "text", "--reason", "r", "--yes"])
            .run()
            .expect_status(0);

        db.execute(&format!(
            "SET LOCAL SESSION AUTHORIZATION whizbang_test_operator;
               SET search_path = whizbang_operator;
             DO $$ DECLARE id uuid := (SELECT operation_id FROM operations ORDER BY started_at DESC
               LIMIT 1);
             BEGIN WHILE (SELECT sequence FROM audit_head) < {last} LOOP PERFORM append_audit(id);
               END LOOP; END $$;
             RESET SESSION AUTHORIZATION; SET session_replication_role = replica; {tampering}"
        ))
        .await;

        let broken = ask(&db, &["audit-chain"]);
        assert_eq!(
            (broken.status, broken.value("audit-chain")),
            (2, Some(1.0)),
            "{tampering}: {broken:#?}"
        );
        assert!(
            broken.first.ends_with(": whizbang audit verify"),
            "{broken:#?}"
        );
    }
}

#[tokio::test]
async fn several_services_answer_together() {
    let db = TestDatabase::new(Era::C).await;
    add_billing_service(&db).await;
    db.insert(Row::outbox().attempts(12).failed("boom").scheduled_in("4m"))
        .await;

    let answer = ask(&db, &["poison", "oldest", "--all-schemas"]);
    assert_eq!(answer.status, 1);
    assert_eq!(answer.value(&format!("{SCHEMA}/poison")), Some(1.0));
    assert_eq!(answer.value(&format!("{BILLING}/poison")), Some(0.0));
    assert!(
        answer.long[0].starts_with(&format!("{SCHEMA} poison WARNING: ")),
        "{answer:#?}"
    );
    assert!(
        answer.long[0].ends_with(&format!(" --schema {SCHEMA}")),
        "the command means the one: {answer:#?}"
    );

    let many = Whizbang::new(&db).args([
        "check",
        "--all-schemas",
        "--ack",
        "poison",
        "--until",
        "+1h",
        "--reason",
        "r",
    ]);
    assert_eq!(
        many.run().status,
        3,
        "an acknowledgement is about one service"
    );
}

/// Round trips are slow far from the database. A check declares its queries in `ahead` separately
/// from running them, and any mismatch costs an extra trip.
async fn a_check_runs_only_the_queries_it_declared(db: TestDatabase) {
    healthy(&db).await;
    let trips = |check: &str| {
        let proxy = Proxy::new(&db);
        let program = Whizbang::new(&db).env("WHIZBANG_DATABASE_URL", proxy.url());
        program.args(["check", check]).run().expect_status(0);
        proxy.round_trips()
    };

    let checks = record(&db, &[]);
    // Where none was interrupted, operations are left out unless they are asked for.
    let names = checks["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["check"].as_str().unwrap());

    // Without sagas it asks nothing.
    let least = trips("stuck-sagas");
    for name in names.chain(["interrupted-operations"]) {
        // The stream search depends on an earlier answer, so it takes one more trip.
        assert_eq!(
            trips(name),
            least + usize::from(name == "blocked-streams"),
            "{name}"
        );
    }
}

/// Three trips: to begin, and into the first check.
#[tokio::test]
async fn check_answers_in_time_when_the_server_hangs() {
    let db = TestDatabase::new(Era::C).await;
    for (unreachable, status) in [(&[][..], 3), (&["--unreachable", "critical"], 2)] {
        for round_trips in [0, 2] {
            let proxy = Proxy::new(&db);
            proxy.freeze_after(round_trips);
            let program = Whizbang::new(&db).env("WHIZBANG_DATABASE_URL", proxy.url());
            let output = program
                .args(["check", "-t", "1"])
                .args(unreachable.iter().copied())
                .run();
            let answer = read(&output);
            assert_eq!(answer.status, status, "{answer:#?}");
            assert!(answer.first.contains("timed out"), "{answer:#?}");
        }
    }
}

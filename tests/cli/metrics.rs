//! `metrics`: the text format of Prometheus, by its rules, and the file for a collector.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::PermissionsExt;

use uuid::Uuid;

use crate::on_every_era;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::services::{BILLING, add_billing_service};

on_every_era!(metrics_say_what_the_overview_says);

type Labels = BTreeMap<String, String>;

/// The samples of an exposition, by name and labels.
struct Metrics(BTreeMap<(String, Labels), f64>);

impl Metrics {
    fn of(&self, name: &str, labels: &[(&str, &str)]) -> Option<f64> {
        let mut wanted: Labels = labels
            .iter()
            .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
            .collect();
        wanted
            .entry("service".to_owned())
            .or_insert_with(|| SCHEMA.to_owned());

        self.0.get(&(name.to_owned(), wanted)).copied()
    }

    fn values(&self, name: &str, label: &str) -> BTreeSet<String> {
        self.0
            .keys()
            .filter(|(of, _)| of == name)
            .filter_map(|(_, labels)| labels.get(label).cloned())
            .collect()
    }
}

fn is_name(text: &str, colon: bool) -> bool {
    let first = |c: char| c.is_ascii_alphabetic() || c == '_' || (colon && c == ':');
    text.starts_with(first) && text.chars().all(|c| first(c) || c.is_ascii_digit())
}

/// Reads the format strictly: HELP and TYPE once and before the samples, the samples of a name
/// together, each sample once, escapes in label values as they are defined, a line feed at the end.
#[track_caller]
fn parse(text: &str) -> Metrics {
    assert!(text.ends_with('\n'), "{text}");

    let mut helped = BTreeSet::new();
    let mut typed = BTreeMap::new();
    let mut closed = BTreeSet::new();
    let mut current = String::new();
    let mut found = BTreeMap::new();
    for line in text.lines() {
        if let Some(comment) = line.strip_prefix("# ") {
            let (word, rest) = comment.split_once(' ').unwrap();
            let (name, rest) = rest.split_once(' ').unwrap();
            assert!(is_name(name, true), "{line}");

            if name != current {
                closed.insert(std::mem::replace(&mut current, name.to_owned()));
                assert!(!closed.contains(name), "{name} is in two places");
            }

            match word {
                "HELP" => {
                    assert!(helped.insert(name.to_owned()) && !rest.is_empty(), "{line}");
                    unescape(rest, false);
                }
                "TYPE" => {
                    assert!(["gauge", "counter"].contains(&rest), "{line}");
                    assert!(
                        typed.insert(name.to_owned(), rest.to_owned()).is_none(),
                        "{line}"
                    );
                    assert_eq!(name.ends_with("_total"), rest == "counter", "{line}");
                }
                _ => panic!("{line}"),
            }

            continue;
        }

        let (name, rest) = line
            .split_once('{')
            .unwrap_or_else(|| panic!("no labels: {line}"));
        assert!(
            is_name(name, true) && name.starts_with("whizbang_") && name == current,
            "{line}"
        );
        assert!(helped.contains(name) && typed.contains_key(name), "{line}");

        let mut labels = Labels::new();
        let mut rest = rest;
        while !rest.starts_with('}') {
            let (key, value) = rest.split_once("=\"").unwrap_or_else(|| panic!("{line}"));
            assert!(is_name(key, false) && !key.starts_with("__"), "{line}");

            let mut end = 0;
            while !value[end..].starts_with('"') {
                end += if value[end..].starts_with('\\') {
                    2
                } else {
                    value[end..].chars().next().unwrap().len_utf8()
                };
            }

            assert!(
                labels
                    .insert(key.to_owned(), unescape(&value[..end], true))
                    .is_none(),
                "{line}"
            );

            rest = &value[end + 1..];
            rest = rest.strip_prefix(',').unwrap_or(rest);
        }

        let value: f64 = rest[1..]
            .strip_prefix(' ')
            .unwrap()
            .parse()
            .unwrap_or_else(|_| panic!("{line}"));
        assert!(value >= 0.0, "{line}");
        assert!(
            labels
                .remove("database")
                .is_some_and(|database| !database.is_empty()),
            "{line}"
        );
        assert!(
            found.insert((name.to_owned(), labels), value).is_none(),
            "twice: {line}"
        );
    }

    Metrics(found)
}

fn unescape(text: &str, quotes: bool) -> String {
    let mut plain = String::new();
    let mut characters = text.chars();
    while let Some(c) = characters.next() {
        plain.push(match c {
            '\\' => match characters.next() {
                Some('\\') => '\\',
                Some('n') => '\n',
                Some('"') if quotes => '"',
                other => panic!("\\{other:?} is no escape"),
            },
            '"' if quotes => panic!("a quote within quotes"),
            c => c,
        });
    }

    plain
}

#[track_caller]
fn metrics(db: &TestDatabase, args: &[&str]) -> Metrics {
    let output = Whizbang::new(db)
        .args(["metrics"])
        .args(args.iter().copied())
        .run()
        .expect_status(0);
    assert_eq!(output.stderr, "");
    parse(&output.stdout)
}

async fn metrics_say_what_the_overview_says(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    db.insert(Row::gone_instance()).await;
    let stream = Uuid::now_v7();
    let id = db
        .insert(
            Row::outbox()
                .stream(stream)
                .failed("boom")
                .attempts(12)
                .at("-2h"),
        )
        .await
        .to_string();

    db.insert(Row::outbox().stream(stream).at("-1h")).await;
    db.insert(Row::inbox().at("-1m")).await;
    let odd = "a\"b\\c\nd";
    for (reason, name) in [
        (5, "Orders.Placed"),
        (5, "Orders.Placed"),
        (8, odd),
        (42, "x"),
        (43, "other"),
    ] {
        db.insert(DeadLetter::outbox().reason(reason).message_type(name))
            .await;
    }

    db.insert(DeadLetter::outbox().status(4)).await;
    let park = Whizbang::new(&db).args(["park", &id, "--reason", "r", "--yes"]);
    park.run().expect_status(0);
    assert_eq!(
        metrics(&db, &[]).of("whizbang_open_findings", &[("severity", "warning")]),
        None
    );

    db.insert(Row::inbox().attempts(11)).await;
    let check = Whizbang::new(&db).args(["invariant", "check", "past-cap-without-error"]);
    check.run().expect_status(1);

    let all = metrics(&db, &[]);
    for (name, labels, value) in [
        (
            "whizbang_open_findings",
            &[("severity", "warning")][..],
            1.0,
        ),
        ("whizbang_open_findings", &[("severity", "critical")], 0.0),
        (
            "whizbang_work_rows",
            &[("table", "outbox"), ("state", "waiting")][..],
            1.0,
        ),
        (
            "whizbang_work_rows",
            &[("table", "outbox"), ("state", "parked")],
            1.0,
        ),
        (
            "whizbang_work_rows",
            &[("table", "perspective"), ("state", "leased")],
            0.0,
        ),
        ("whizbang_failed_work_rows", &[("table", "outbox")], 1.0),
        ("whizbang_poison_candidates", &[("table", "outbox")], 1.0),
        ("whizbang_blocked_streams", &[("table", "outbox")], 1.0),
        ("whizbang_stalled_streams", &[("table", "outbox")], 1.0),
        (
            "whizbang_oldest_waiting_row_age_seconds",
            &[("table", "perspective")],
            0.0,
        ),
        ("whizbang_dead_letters", &[("status", "pending")], 5.0),
        ("whizbang_dead_letters", &[("status", "given-up")], 1.0),
        ("whizbang_dead_letters", &[("status", "held")], 0.0),
        (
            "whizbang_unrecovered_dead_letters_by_reason",
            &[("reason", "max-attempts-exceeded")],
            2.0,
        ),
        (
            "whizbang_unrecovered_dead_letters_by_reason",
            &[("reason", "other")],
            2.0,
        ),
        (
            "whizbang_unrecovered_dead_letters_by_type",
            &[("type", odd)],
            1.0,
        ),
        (
            "whizbang_unrecovered_dead_letters_by_type",
            &[("type", "other")],
            1.0,
        ),
        ("whizbang_instances", &[("state", "live")], 1.0),
        ("whizbang_instances", &[("state", "gone")], 1.0),
        ("whizbang_open_operations", &[], 0.0),
        (
            "whizbang_operations_total",
            &[("action", "park"), ("state", "settled")],
            1.0,
        ),
        (
            "whizbang_operation_items_total",
            &[("action", "park"), ("result", "done")],
            1.0,
        ),
    ] {
        assert_eq!(all.of(name, labels), Some(value), "{name} {labels:?}");
    }

    let age = all
        .of(
            "whizbang_oldest_waiting_row_age_seconds",
            &[("table", "outbox")],
        )
        .unwrap();
    assert!((3600.0..3700.0).contains(&age), "{age}");

    let collected = all.of("whizbang_collected_timestamp_seconds", &[]).unwrap();
    let now: f64 = db.scalar("SELECT extract(epoch FROM now())::float8").await;
    assert!((now - collected).abs() < 60.0, "{collected}");
    assert!(
        all.of("whizbang_blocked_streams", &[("table", "inbox")])
            .is_none(),
        "nothing blocks there"
    );
}

#[tokio::test]
async fn the_number_of_type_labels_is_limited() {
    let db = TestDatabase::new(Era::C).await;
    for (name, count) in [("A", 3), ("B", 2), ("C", 1), ("D", 1)] {
        for _ in 0..count {
            db.insert(DeadLetter::outbox().message_type(name)).await;
        }
    }

    let name = "whizbang_unrecovered_dead_letters_by_type";
    for (types, labels, other) in [("2", &["A", "B", "other"][..], 2.0), ("0", &["other"], 7.0)] {
        let all = metrics(&db, &["--types", types]);
        assert_eq!(
            all.values(name, "type"),
            labels.iter().map(|label| (*label).to_owned()).collect()
        );
        assert_eq!(all.of(name, &[("type", "other")]), Some(other));
    }
}

#[tokio::test]
async fn what_a_service_does_not_have_has_no_samples() {
    let db = TestDatabase::new(Era::A).await;
    db.execute("DROP SCHEMA IF EXISTS whizbang_operator CASCADE")
        .await;

    let all = metrics(&db, &[]);
    for name in [
        "whizbang_dead_letters",
        "whizbang_unrecovered_dead_letters_by_type",
        "whizbang_open_operations",
    ] {
        assert!(all.values(name, "service").is_empty(), "{name}");
    }

    assert_eq!(all.values("whizbang_work_rows", "table").len(), 3);
}

#[tokio::test]
async fn several_services_stand_under_one_family() {
    let db = TestDatabase::new(Era::C).await;
    add_billing_service(&db).await;
    let all = metrics(&db, &["--all-schemas"]);
    assert_eq!(
        all.values("whizbang_work_rows", "service"),
        [BILLING.to_owned(), SCHEMA.to_owned()].into()
    );
}

#[tokio::test]
async fn a_textfile_is_complete_readable_and_untouched_by_a_failed_run() {
    let db = TestDatabase::new(Era::C).await;
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("whizbang.prom");
    let write = || Whizbang::new(&db).args(["metrics", "--textfile", path.to_str().unwrap()]);
    let output = write().run().expect_status(0);
    assert_eq!(output.stdout, "");

    let first = std::fs::read_to_string(&path).unwrap();
    parse(&first);
    assert_eq!(
        std::fs::metadata(&path).unwrap().permissions().mode() & 0o777,
        0o644
    );

    write().args(["--schema", "nowhere"]).run().expect_status(7);
    assert_eq!(std::fs::read_to_string(&path).unwrap(), first);

    db.insert(Row::outbox()).await;
    write().run().expect_status(0);
    assert_ne!(
        std::fs::read_to_string(&path).unwrap(),
        first,
        "it is replaced"
    );
    assert_eq!(
        std::fs::read_dir(folder.path()).unwrap().count(),
        1,
        "nothing else is left"
    );

    let nowhere = Whizbang::new(&db)
        .args(["metrics", "--textfile", "/nowhere/x.prom"])
        .run();
    assert_eq!(nowhere.status, 74);

    let format = Whizbang::new(&db)
        .args(["metrics", "-o", "json"])
        .run()
        .expect_status(2);
    assert_eq!(format.stdout, "");
}

/// A mistyped metric name means an alert that never fires.
#[test]
fn rules_and_dashboard_name_only_existing_metrics() {
    let known: BTreeSet<&str> = whizbang::testing::metrics::names().collect();
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("monitoring");
    for file in [
        "prometheus-rules.yml",
        "prometheus-rules.test.yml",
        "grafana-dashboard.json",
    ] {
        let text = std::fs::read_to_string(folder.join(file)).unwrap();
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
        let named: BTreeSet<&str> = words.filter(|word| word.starts_with("whizbang_")).collect();
        assert!(named.len() > 5, "{file} names {named:?}");
        assert_eq!(
            named.difference(&known).collect::<Vec<_>>(),
            Vec::<&&str>::new(),
            "{file}"
        );
    }
}

#[tokio::test]
async fn services_of_the_same_name_are_told_apart_by_their_database() {
    let one = TestDatabase::new(Era::C).await;
    let other = TestDatabase::new(Era::C).await;
    let samples = |db: &TestDatabase| -> BTreeSet<String> {
        let text = Whizbang::new(db)
            .args(["metrics"])
            .run()
            .expect_status(0)
            .stdout;
        let samples = text.lines().filter(|line| !line.starts_with('#'));

        samples
            .map(|line| line.rsplit_once(' ').unwrap().0.to_owned())
            .collect()
    };
    assert_eq!(samples(&one).intersection(&samples(&other)).count(), 0);
}

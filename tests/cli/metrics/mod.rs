//! `metrics`: the Prometheus text format, and the file for a textfile collector.

mod exposition;

use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt;

use uuid::Uuid;

use self::exposition::{Metrics, parse};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::services::{BILLING, add_billing_service};

#[track_caller]
fn metrics(db: &TestDatabase, args: &[&str]) -> Metrics {
    let output = Whizbang::new(db)
        .args(["metrics"])
        .args(args)
        .run()
        .expect_status(0);
    assert_eq!(output.stderr, "");
    parse(&output.stdout)
}

/// A message type that needs every escape of a label value.
const ODD_TYPE: &str = "a\"b\\c\nd";

/// The name, labels and value of a sample.
type Sample = (&'static str, &'static [(&'static str, &'static str)], f64);

const EXPECTED_SAMPLES: &[Sample] = &[
    ("whizbang_open_findings", &[("severity", "warning")], 1.0),
    ("whizbang_open_findings", &[("severity", "critical")], 0.0),
    (
        "whizbang_work_rows",
        &[("table", "outbox"), ("state", "waiting")],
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
        "whizbang_unrecovered_dead_letters_by_type_name",
        &[("type", ODD_TYPE)],
        1.0,
    ),
    (
        "whizbang_unrecovered_dead_letters_by_type_name",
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
];

#[suite::test(quick, any_era)]
async fn metrics_count_the_same_as_the_overview(db: TestDatabase) {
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
    for (reason, name) in [
        (5, "Orders.Placed"),
        (5, "Orders.Placed"),
        (8, ODD_TYPE),
        (42, "x"),
        (43, "other"),
    ] {
        db.insert(DeadLetter::outbox().reason(reason).message_type(name))
            .await;
    }

    db.insert(DeadLetter::outbox().given_up()).await;
    let park = Whizbang::new(&db).args(["park", &id, "--reason", "r", "--yes"]);
    park.run().expect_status(0);
    assert_eq!(
        metrics(&db, &[]).value("whizbang_open_findings", &[("severity", "warning")]),
        None
    );

    db.insert(Row::inbox().attempts(11)).await;
    let check = Whizbang::new(&db).args(["invariant", "check", "past-cap-without-error"]);
    check.run().expect_status(1);

    let all = metrics(&db, &[]);
    for &(name, labels, value) in EXPECTED_SAMPLES {
        assert_eq!(all.value(name, labels), Some(value), "{name} {labels:?}");
    }

    let age = all
        .value(
            "whizbang_oldest_waiting_row_age_seconds",
            &[("table", "outbox")],
        )
        .unwrap();
    assert!((3600.0..3700.0).contains(&age), "{age}");

    let collected = all
        .value("whizbang_collected_timestamp_seconds", &[])
        .unwrap();
    let now: f64 = db.scalar("SELECT extract(epoch FROM now())::float8").await;
    assert!((now - collected).abs() < 60.0, "{collected}");
    assert!(
        all.value("whizbang_blocked_streams", &[("table", "inbox")])
            .is_none(),
        "nothing blocks there"
    );
}

#[suite::test(era(V0_1024))]
async fn the_number_of_type_labels_is_limited(db: TestDatabase) {
    for (name, count) in [("A", 3), ("B", 2), ("C", 1), ("D", 1)] {
        for _ in 0..count {
            db.insert(DeadLetter::outbox().message_type(name)).await;
        }
    }

    let name = "whizbang_unrecovered_dead_letters_by_type_name";
    for (types, labels, other) in [("2", &["A", "B", "other"][..], 2.0), ("0", &["other"], 7.0)] {
        let all = metrics(&db, &["--types", types]);
        assert_eq!(
            all.values(name, "type"),
            labels.iter().map(|label| (*label).to_owned()).collect()
        );
        assert_eq!(all.value(name, &[("type", "other")]), Some(other));
    }
}

#[suite::test(era(V0_1024))]
async fn several_services_share_a_metric_family(db: TestDatabase) {
    add_billing_service(&db).await;

    let all = metrics(&db, &["--all-schemas"]);

    assert_eq!(
        all.values("whizbang_work_rows", "service"),
        [BILLING.to_owned(), SCHEMA.to_owned()].into()
    );
}

#[suite::test(era(V0_1024))]
async fn a_textfile_is_complete_readable_and_never_up_after_a_failed_run(db: TestDatabase) {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("whizbang.prom");
    let write = || Whizbang::new(&db).args(["metrics", "--textfile", path.to_str().unwrap()]);

    let output = write().run().expect_status(0);
    assert_eq!(output.stdout, "");

    let first = std::fs::read_to_string(&path).unwrap();
    parse(&first);
    assert_eq!(
        std::fs::metadata(&path).unwrap().permissions().mode() & 0o777,
        0o644
    );

    let down = format!("whizbang_up{{database=\"{}\"}} 0", db.name());
    for failure in [
        ["--schema", "nowhere"],
        ["--timeout", "1ns"],
        ["--profile", "nobody"],
    ] {
        write().run().expect_status(0);
        assert_ne!(write().args(failure).run().status, 0);
        let text = std::fs::read_to_string(&path).unwrap();
        let samples = Vec::from_iter(text.lines().filter(|line| !line.starts_with('#')));
        assert_eq!(samples, [&down], "{failure:?}");
    }

    db.insert(Row::outbox()).await;
    write().run().expect_status(0);
    assert_ne!(
        std::fs::read_to_string(&path).unwrap(),
        first,
        "it is replaced"
    );
    assert_eq!(
        std::fs::read_dir(dir.path()).unwrap().count(),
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
#[suite::test]
fn rules_and_dashboard_name_only_existing_metrics() {
    let known: BTreeSet<&str> = whizbang::testing::metrics::names().collect();
    let dir = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("monitoring");
    for file in [
        "prometheus-rules.yml",
        "prometheus-rules.test.yml",
        "grafana-dashboard.json",
    ] {
        let text = std::fs::read_to_string(dir.join(file)).unwrap();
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

#[suite::test]
async fn services_of_the_same_name_are_told_apart_by_their_database() {
    let one = TestDatabase::new(Era::V0_1024).await;
    let other = TestDatabase::new(Era::V0_1024).await;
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

//! A report is never all clear if rows are hidden from the role or the server is a standby.

use serde_json::{Value, json};

use crate::saga::repair;
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::services::{BILLING, add_billing_service};

const CONFIG: &str = r#"
[[invariant]]
name = "no-dead-letters"
query = "SELECT dead_letter_id::text AS key FROM wh_dead_letters"
"#;
const HIDE: &str = "ALTER TABLE wh_dead_letters ENABLE ROW LEVEL SECURITY";

fn whizbang(db: &TestDatabase, line: &str) -> Whizbang {
    Whizbang::new(db).config(CONFIG).args(line.split(' '))
}

fn run(db: &TestDatabase, line: &str) -> Output {
    whizbang(db, line).run()
}

/// The row of a check in the JSON of `check` or `doctor`.
fn check_row(output: &Output, check: &str) -> Value {
    let report = output.json();
    let found = report["data"]
        .as_array()
        .unwrap()
        .iter()
        .find(|row| row["check"] == check);

    found
        .unwrap_or_else(|| panic!("no {check} in {report}"))
        .clone()
}

/// The value of the first sample of a metric that has `label`.
fn metric_value<'o>(output: &'o Output, name: &str, label: &str) -> Option<&'o str> {
    let mut samples = output
        .stdout
        .lines()
        .filter(|line| line.starts_with(&format!("{name}{{")));

    samples
        .find(|line| line.contains(label))?
        .rsplit(' ')
        .next()
}

#[suite::test(quick)]
async fn hidden_rows_are_an_error() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox()).await;
    db.execute(HIDE).await;

    let list = run(&db, "dlq list --fail-if-found").expect_status(9);
    list.assert_stderr_contains("--partial-view");
    assert_eq!(
        check_row(
            &run(&db, "check dead-letters -o json").expect_status(3),
            "dead-letters"
        )["state"],
        "unknown"
    );
    assert_eq!(
        check_row(&run(&db, "doctor -o json"), "row-security")["status"],
        "problem"
    );
    assert_eq!(
        metric_value(&run(&db, "metrics").expect_status(9), "whizbang_up", ""),
        Some("0")
    );
}

#[suite::test]
async fn a_partial_view_is_marked_and_changes_nothing() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox()).await;
    let shown = db.insert(DeadLetter::outbox()).await;
    db.execute(&format!(
        "{HIDE}; CREATE POLICY one ON wh_dead_letters USING (dead_letter_id = '{shown}')"
    ))
    .await;

    let list = "dlq list -o json";
    let profile = format!(
        "[profile.tenant]\nurl = '{}'\npartial_view = true",
        db.operator_url()
    );

    for declared in [
        whizbang(&db, list).args(["--partial-view"]),
        whizbang(&db, list).env("WHIZBANG_PARTIAL_VIEW", "1"),
        whizbang(&db, list)
            .config(&profile)
            .args(["--profile", "tenant"]),
    ] {
        let report = declared.run().expect_status(0).json();
        assert_eq!(report["data"].as_array().unwrap().len(), 1);
        assert_eq!(report["summary"]["partial_view"], true);
    }

    run(&db, "check dead-letters -w 5").expect_status(3);
    run(&db, "check dead-letters -w 5 --partial-view").expect_status(3);
    run(&db, "check dead-letters -c 0 --partial-view").expect_status(2);
    assert_eq!(
        metric_value(&run(&db, "metrics --partial-view"), "whizbang_partial", ""),
        Some("1")
    );
    assert_eq!(
        run(&db, "report --partial-view -o json").json()["data"][0]["left_out"][0]["part"],
        "dead-letters"
    );

    let before = db.checksum_wh_tables().await;
    run(
        &db,
        &format!("dlq hold {shown} --reason wait --yes --partial-view"),
    )
    .expect_status(9);
    assert_eq!(db.checksum_wh_tables().await, before);
}

#[suite::test]
async fn hidden_rows_close_no_findings() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox()).await;
    run(&db, "invariant check no-dead-letters").expect_status(1);
    db.execute(HIDE).await;
    run(&db, "invariant check no-dead-letters").expect_status(3);

    run(&db, "invariant check no-dead-letters --partial-view").expect_status(3);

    assert_eq!(
        db.scalar::<String>("SELECT state FROM whizbang_operator.findings")
            .await,
        "open"
    );
}

#[suite::test(full)]
async fn a_standby_of_unknown_lag_is_never_ok() {
    let db = TestDatabase::on_private_server(Era::StandAlone).await;
    db.insert(Row::gone_instance()).await;
    run(&db, "check dead-letters standby").expect_status(0);
    db.cluster().restart_as_standby();

    let check = run(&db, "check dead-letters instances -o json").expect_status(3);
    for name in ["standby", "dead-letters", "instances"] {
        assert_eq!(check_row(&check, name)["state"], "unknown", "{name}");
    }

    let doctor = run(&db, "doctor -o json");
    assert_eq!(check_row(&doctor, "standby")["status"], "warning");
    assert_eq!(check_row(&doctor, "instances")["status"], "note");

    let metrics = run(&db, "metrics").expect_status(0);
    assert_eq!(
        metric_value(&metrics, "whizbang_check_state", "\"standby\""),
        Some("3")
    );
    assert_eq!(metric_value(&metrics, "whizbang_instances", ""), None);
    let overview = run(&db, "overview -o json").json();
    let mut needs = overview["data"][0]["needs"].as_array().unwrap().iter();
    let first_unknown = needs.find(|it| it["state"] == "unknown").unwrap();
    assert_eq!(first_unknown["check"], json!("standby"));

    db.execute("SELECT pg_wal_replay_pause()").await;
    assert_eq!(
        check_row(&run(&db, "check standby -o json"), "standby")["measures"][1]["value"],
        1
    );
}

#[suite::test]
async fn an_acknowledgement_survives_later_runs_and_reaches_the_metrics() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox()).await;
    run(&db, "invariant check").expect_status(1);

    let before = run(&db, "metrics").expect_status(0);
    assert_eq!(metric_value(&before, "whizbang_up", ""), Some("1"));
    assert_eq!(
        metric_value(&before, "whizbang_check_acknowledged", "\"invariants\""),
        Some("0")
    );
    assert_eq!(
        metric_value(
            &before,
            "whizbang_operation_items_total",
            "action=\"park\",result=\"done\""
        ),
        Some("0")
    );

    run(
        &db,
        "check --ack invariants --until +1h --reason known --yes",
    )
    .expect_status(0);
    db.execute("UPDATE whizbang_operator.invariant_checks SET checked_at = now()")
        .await;
    run(&db, "check invariants").expect_status(0);
    assert_eq!(
        metric_value(
            &run(&db, "metrics"),
            "whizbang_check_acknowledged",
            "\"invariants\""
        ),
        Some("1")
    );
}

#[suite::test]
async fn hidden_sagas_close_no_findings() {
    let (db, _) = repair::database_with_checkout("PAID").await;
    let config = repair::config("settle = \"1ms\"", &format!("sql = \"{}\"", repair::REFUND));
    let reconcile = || whizbang(&db, "reconcile checkout").config(&config);
    reconcile().run().expect_status(0);
    db.execute("ALTER TABLE checkouts ENABLE ROW LEVEL SECURITY")
        .await;
    reconcile().run().expect_status(9);

    reconcile().args(["--partial-view"]).run().expect_status(0);

    assert_eq!(
        db.scalar::<String>("SELECT state FROM whizbang_operator.findings")
            .await,
        "open"
    );
}

#[suite::test]
async fn each_service_has_its_own_recovery_rules() {
    let db = TestDatabase::new(Era::StandAlone).await;
    add_billing_service(&db).await;
    for letter in [
        DeadLetter::outbox(),
        DeadLetter::inbox(),
        DeadLetter::broker(),
        DeadLetter::outbox().recovering(),
    ] {
        db.insert(letter).await;
    }

    // Without this column, billing runs a version of the library whose recovery doesn't follow the
    // message.
    db.execute(&format!(
        "INSERT INTO {BILLING}.wh_dead_letters SELECT * FROM wh_dead_letters;
         ALTER TABLE {BILLING}.wh_outbox DROP recovered_from_dead_letter_id CASCADE"
    ))
    .await;

    let due = |scope: &str| {
        run(
            &db,
            &format!(
                "dlq due {scope} -o json --columns service,dead_letter_id,what,attempt,outlook"
            ),
        )
        .expect_status(0)
        .json()["data"]
            .clone()
    };
    let together = due("--all-schemas");

    for service in [BILLING, SCHEMA] {
        let own: Vec<&Value> = together
            .as_array()
            .unwrap()
            .iter()
            .filter(|row| row["service"] == service)
            .collect();
        assert!(!own.is_empty());
        assert_eq!(json!(own), due(&format!("--schema {service}")));
    }
}

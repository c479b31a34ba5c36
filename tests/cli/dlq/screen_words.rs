//! The words and ids that screens print can be typed, and select what the screens show.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

fn list(db: &TestDatabase, flags: &[&str]) -> Vec<Uuid> {
    let command = Whizbang::new(db).args(["dlq", "list", "-o", "ids"]);
    let ids = command.args(flags).run().expect_status(0).stdout;
    ids.lines().map(|id| id.parse().unwrap()).collect()
}

/// Inserts a dead letter that needs a decision, and then sets the given columns.
async fn insert(db: &TestDatabase, error: &str, columns: Value) -> Uuid {
    let mut row = DeadLetter::outbox()
        .column("error_text", json!(error))
        .column("recovery_status", json!(2));
    for (column, value) in columns.as_object().unwrap() {
        row = row.column(column, value.clone());
    }
    db.insert(row).await
}

const TIMEOUT: &str = "System.TimeoutException: no answer";

#[suite::test(any_era(V0_2603, StandAlone))]
async fn each_status_selects_the_dead_letters_that_show_it(db: TestDatabase) {
    let states = [
        ("needs-decision", json!({})),
        ("will-be-retried", json!({"recovery_status": 0})),
        ("on-hold", json!({"operator_disposition": 2})),
        ("given-up", json!({"recovery_status": 4})),
        (
            "requeued",
            json!({"recovery_status": 3, "recovered_at": "2026-01-01T00:00:00Z"}),
        ),
    ];
    let mut expected = Vec::new();
    for (label, columns) in states {
        expected.push((label, insert(&db, TIMEOUT, columns).await));
    }

    let table = run(&db, "dlq list --status open,closed").stdout;
    for (label, id) in expected {
        let row = table.lines().find(|row| row.contains(&id.to_string()));
        assert!(row.unwrap().contains(label), "{table}");
        assert_eq!(list(&db, &["--status", label]), [id], "{label}");
    }
}

#[suite::test(era(StandAlone))]
async fn a_cause_selects_what_the_screens_show(db: TestDatabase) {
    let certificate = "System.Security.Authentication.AuthenticationException: The remote \
                       certificate is invalid according to the validation procedure.";
    let once = json!({"metadata": {"scheduleId": Uuid::now_v7(), "deliveryGuarantee": 1}});
    let causes = [
        ("transient", insert(&db, TIMEOUT, json!({})).await),
        (
            "check first",
            insert(&db, "System.TimeoutException: no payout", once).await,
        ),
        ("needs a fix", insert(&db, certificate, json!({})).await),
        (
            "unknown",
            insert(
                &db,
                "Shop.OddException: odd",
                json!({"attempts_when_dlq": 1}),
            )
            .await,
        ),
    ];

    for (label, id) in causes {
        assert_eq!(list(&db, &["--cause", label]), [id]);
        let name = label.replace(' ', "-");
        run(&db, &format!("dlq show {id}")).assert_stdout_contains(label);

        let groups = Whizbang::new(&db).args(["dlq", "groups", "--cause", &name]);
        let table = groups.run_on_terminal().stdout;
        let row = table.lines().find(|row| row.contains(label)).unwrap();
        let group = row.split(' ').next().unwrap();
        assert_eq!(group.len(), 8, "{table}");
        assert_eq!(list(&db, &["--group", group]), [id]);
    }
    assert_eq!(list(&db, &["--verdict", "page"]).len(), 2);
    run(&db, "dlq groups").assert_stdout_contains("check first");
}

#[suite::test(era(StandAlone))]
async fn closed_groups_never_hide_an_open_one(db: TestDatabase) {
    for name in ["Old", "Old", "Older", "Older"] {
        let error = format!("Shop.{name}Exception: gone");
        insert(&db, &error, json!({"recovery_status": 4})).await;
    }
    insert(&db, "Shop.PaymentException: ledger is closed", json!({})).await;

    let screen = run(&db, "dlq groups --limit 1");
    screen.assert_stdout_contains("ledger is closed");
    screen.assert_stderr_contains("4 are closed.");
    assert_eq!(list(&db, &["--status", "closed"]).len(), 4);
    run(&db, "dlq groups --limit 1 --wide").assert_stdout_contains("ledger is closed");

    // A replay is never suggested for what somebody has put on hold.
    insert(&db, TIMEOUT, json!({})).await;
    run(&db, "dlq hold --all --reason r --yes").expect_status(0);
    for line in ["dlq groups", "dlq groups --status on-hold"] {
        assert!(!run(&db, line).stderr.contains("whizbang replay"), "{line}");
    }
    run(&db, "dlq groups").assert_stderr_contains("No dead letters need a decision.");

    let closed = run(&db, "dlq groups --status given-up").stdout;
    assert!(!closed.contains("(new)"), "{closed}");
    let report = run(&db, "dlq groups -o json").json();
    assert_eq!(report["data"][0]["count"], 1);
}

#[suite::test(era(StandAlone))]
async fn a_group_counts_what_its_flag_selects(db: TestDatabase) {
    insert(&db, TIMEOUT, json!({})).await;
    insert(&db, TIMEOUT, json!({"recovery_status": 0})).await;
    insert(
        &db,
        "Shop.OtherException: retried",
        json!({"recovery_status": 0}),
    )
    .await;

    let screen = run(&db, "dlq groups");
    screen.assert_stderr_contains("1 dead letter needs a decision.");
    let rows: Vec<&str> = screen.stdout.lines().skip(1).collect();
    let [row] = rows[..] else {
        panic!("{screen:?}")
    };
    let cells: Vec<&str> = row.split_whitespace().collect();

    assert_eq!(cells[1..3], ["2", "1"]);
    let hold = run(
        &db,
        &format!("dlq hold --group {} --dry-run -o json", cells[0]),
    );
    assert_eq!(hold.json()["summary"]["matched"], 2);
}

#[suite::test(era(StandAlone))]
async fn the_name_of_a_projection_is_a_type(db: TestDatabase) {
    let letter = DeadLetter::perspective().perspective("Shop.Read_Models.TimelineProjection");
    let id = db.insert(letter).await;

    for name in ["TimelineProjection", "Shop.Read_Models.TimelineProjection"] {
        assert_eq!(list(&db, &["--type", name]), [id]);
    }
    assert!(list(&db, &["--type", "Shop.*"]).is_empty());
}

#[suite::test(era(StandAlone))]
async fn mistakes_get_a_hint(db: TestDatabase) {
    let mut screens = Screens::new();
    insert(
        &db,
        r#"Shop.ApiException: {"customer":"M\u00FCller"}"#,
        json!({}),
    )
    .await;
    let group = run(&db, "dlq groups -o ids").stdout;

    for line in [
        "replay --verdict transient",
        "replay --cause quarantine",
        "dlq list --signature 0badc0de",
        "dlq list --group 0badc0de",
        "replay --type A,B --dry-run",
        "dlq list --type !A",
        "dlq list --error-contains Müller",
        "dlq show 0badc0de",
        &format!("dlq show {}", &group[..8]),
        &format!("dlq show {}", group.trim()),
        &format!("replay {} --yes --reason r", &group[..8]),
    ] {
        screens.add(&run(&db, line));
    }
}

#[suite::test(era(StandAlone))]
async fn a_report_with_sorted_keys_is_a_list_of_ids(db: TestDatabase) {
    let id = insert(&db, TIMEOUT, json!({})).await;
    let mut report = run(&db, "dlq list -o json").json();
    report.sort_all_objects();

    let hold = Whizbang::new(&db).args(["dlq", "hold", "-", "--dry-run", "-o", "ids"]);
    let held = hold.stdin(report.to_string()).run().expect_status(0);
    held.assert_stdout_contains(&id.to_string());
}

//! A stored plan is dated, credited and checked when it is applied, and keeps its warnings.

use serde_json::{Value, json};

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

fn run_as(db: &TestDatabase, actor: &str, args: &[&str]) -> Output {
    Whizbang::new(db)
        .args(["--actor", actor])
        .args(args)
        .args(["--reason", "test", "--yes", "-o", "json"])
        .run()
}

fn operation_id(output: &Output) -> String {
    output.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

async fn plan_hold(db: &TestDatabase) -> String {
    for _ in 0..2 {
        db.insert(DeadLetter::outbox()).await;
    }

    let plan = [
        "--actor",
        "ann",
        "dlq",
        "hold",
        "--all",
        "--plan-only",
        "--reason",
        "test",
        "-o",
        "json",
    ];

    operation_id(&Whizbang::new(db).args(plan).run().expect_status(0))
}

fn list_operations(db: &TestDatabase, flags: &[&str]) -> Vec<Value> {
    let report = Whizbang::new(db)
        .args(["audit", "list", "-o", "json"])
        .args(flags)
        .run()
        .expect_status(0)
        .json();
    report["data"].as_array().unwrap().clone()
}

fn operation_ids(rows: &[Value]) -> Value {
    rows.iter().map(|row| row["operation_id"].clone()).collect()
}

#[suite::test(era(V0_1024))]
async fn a_plan_is_found_by_when_and_by_whom_it_was_applied(db: TestDatabase) {
    let plan = plan_hold(&db).await;
    let row = db.insert(Row::outbox()).await.to_string();
    let park = operation_id(&run_as(&db, "bob", &["park", &row]).expect_status(0));
    let between: String = db
        .scalar("SELECT to_json(clock_timestamp()) #>> '{}'")
        .await;

    run_as(&db, "bob", &["operation", "apply", &plan]).expect_status(0);

    assert_eq!(
        operation_ids(&list_operations(&db, &[])),
        json!([plan, park])
    );
    assert_eq!(
        operation_ids(&list_operations(&db, &["--since", &between])),
        json!([plan])
    );
    assert_eq!(
        operation_ids(&list_operations(&db, &["--until", &between])),
        json!([park])
    );
    assert_eq!(
        operation_ids(&list_operations(&db, &["--actor", "bob"])),
        json!([plan, park])
    );

    let by_planner = list_operations(&db, &["--actor", "ann"]).remove(0);
    assert_eq!(
        json!([by_planner["actor"], by_planner["applied_by"]]),
        json!(["ann", "bob"])
    );

    let report = Whizbang::new(&db)
        .args(["report", "--since", &between, "-o", "json"])
        .run()
        .expect_status(0)
        .json();
    let change = &report["data"][0]["changes"][0];
    assert_eq!(
        json!([change["operation_id"], change["actor"]]),
        json!([plan, "bob"])
    );

    run_as(
        &db,
        "bob",
        &["undo", "--allow-unknown-order", "--allow-lossy"],
    )
    .expect_status(0);
    assert_eq!(list_operations(&db, &["--action", "hold"])[0]["undone"], 2);
}

#[suite::test(era(V0_1024))]
async fn a_new_rule_of_the_policy_applies_to_a_stored_plan(db: TestDatabase) {
    let plan = plan_hold(&db).await;
    let owner = |args: &[&str]| {
        Whizbang::new(&db)
            .by_owner()
            .args(args)
            .args(["--reason", "test", "--yes"])
            .run()
    };
    owner(&["policy", "set", "hold", "--over", "1"]).expect_status(0);

    assert_eq!(
        operation_ids(&list_operations(&db, &["--state", "awaiting-approval"])),
        json!([plan])
    );

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
    run_as(&db, "ann", &["operation", "apply", &plan]).expect_status(5);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_dead_letters WHERE recovery_status = 2")
            .await,
        0
    );

    owner(&["operation", "approve", &plan]).expect_status(0);
    let applied = run_as(&db, "ann", &["operation", "apply", &plan]).expect_status(0);
    assert_eq!(applied.json()["summary"]["done"], 2);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

/// Plans a replay whose message loses its tenant, and returns the operation.
async fn lossy_plan(db: &TestDatabase) -> String {
    db.insert(DeadLetter::outbox()).await;
    let plan = [
        "replay",
        "--all",
        "--plan-only",
        "--allow-lossy",
        "--allow-out-of-order",
        "--reason",
        "r",
    ];

    Whizbang::new(db)
        .args(plan)
        .args(["-o", "ids"])
        .run()
        .expect_status(0)
        .stdout
        .trim()
        .to_owned()
}

#[suite::test(any_era)]
async fn a_stored_plan_keeps_its_warnings(db: TestDatabase) {
    let mut screens = Screens::new();
    let plan = lossy_plan(&db).await;
    let apply = |extra_args: &[&str]| {
        Whizbang::new(&db)
            .args(["operation", "apply", &plan, "--yes"])
            .args(extra_args)
            .run()
            .expect_status(0)
    };

    let dry_run = apply(&["--dry-run"]);
    assert!(!dry_run.stderr.contains("--yes"), "{}", dry_run.stderr);
    screens.add(&dry_run);

    screens.add(&apply(&[]));
}

#[suite::test(any_era)]
async fn a_plan_with_an_unknown_action_is_left_alone(db: TestDatabase) {
    let plan = lossy_plan(&db).await;
    let rename_sql = "UPDATE whizbang_operator.operations SET action = 'teleport'";
    db.execute(&format!(
        "BEGIN; SET LOCAL session_replication_role = replica; {rename_sql}; COMMIT"
    ))
    .await;

    for verb in ["apply", "approve", "cancel"] {
        Whizbang::new(&db)
            .args(["operation", verb, &plan, "--reason", "r", "--yes"])
            .run()
            .expect_status(7);
    }

    assert_eq!(
        db.scalar::<String>("SELECT state FROM whizbang_operator.operations")
            .await,
        "planned"
    );
}

#[suite::test(era(V0_1024))]
async fn nobody_is_asked_about_a_plan_that_can_change_nothing(db: TestDatabase) {
    let plan = plan_hold(&db).await;
    db.execute("DELETE FROM wh_dead_letters").await;

    let resume = Whizbang::new(&db).args(["operation", "resume", &plan]);
    let refused = resume.run_on_terminal().expect_status(6);
    refused.assert_stdout_contains("operation cancel");
}

#[suite::test(any_era)]
async fn the_dry_run_of_a_plan_shows_what_would_be_skipped(db: TestDatabase) {
    let letters = [
        db.insert(DeadLetter::outbox()).await,
        db.insert(DeadLetter::outbox()).await,
    ];
    let run = |line: &str| {
        Whizbang::new(&db)
            .args(line.split(' '))
            .run()
            .expect_status(0)
    };
    let plan = run("dlq give-up --all --plan-only --reason r -o json").json();
    let apply = format!(
        "operation apply {} --dry-run",
        plan["summary"]["operation_id"].as_str().unwrap()
    );

    for (letter, headline) in letters
        .into_iter()
        .zip(["This would give up", "Nothing can be changed"])
    {
        run(&format!("dlq hold {letter} --actor maria --reason r --yes"));

        let preview = run(&apply);
        assert!(preview.stdout.starts_with(headline), "{preview:#?}");
        preview.assert_stdout_contains("put on hold by maria");
    }
}

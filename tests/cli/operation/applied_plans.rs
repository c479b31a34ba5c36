//! A stored plan is dated, credited and checked by when it is applied.

use serde_json::{Value, json};

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

fn run_as(db: &TestDatabase, actor: &str, words: &[&str]) -> Output {
    Whizbang::new(db)
        .args(["--actor", actor])
        .args(words)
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

fn listed(db: &TestDatabase, flags: &[&str]) -> Vec<Value> {
    let report = Whizbang::new(db)
        .args(["audit", "list", "-o", "json"])
        .args(flags)
        .run()
        .expect_status(0)
        .json();
    report["data"].as_array().unwrap().clone()
}

fn ids(rows: &[Value]) -> Value {
    rows.iter().map(|row| row["operation_id"].clone()).collect()
}

#[tokio::test]
async fn a_plan_is_found_by_when_and_by_whom_it_was_applied() {
    let db = TestDatabase::new(Era::C).await;
    let plan = plan_hold(&db).await;
    let row = db.insert(Row::outbox()).await.to_string();
    let park = operation_id(&run_as(&db, "bob", &["park", &row]).expect_status(0));
    let between: String = db
        .scalar("SELECT to_json(clock_timestamp()) #>> '{}'")
        .await;

    run_as(&db, "bob", &["operation", "apply", &plan]).expect_status(0);

    assert_eq!(ids(&listed(&db, &[])), json!([plan, park]));
    assert_eq!(ids(&listed(&db, &["--since", &between])), json!([plan]));
    assert_eq!(ids(&listed(&db, &["--until", &between])), json!([park]));
    assert_eq!(ids(&listed(&db, &["--actor", "bob"])), json!([plan, park]));

    let by_planner = listed(&db, &["--actor", "ann"]).remove(0);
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

    run_as(&db, "bob", &["undo"]).expect_status(0);
    assert_eq!(listed(&db, &["--action", "hold"])[0]["undone"], 2);
}

#[tokio::test]
async fn a_new_rule_of_the_policy_applies_to_a_stored_plan() {
    let db = TestDatabase::new(Era::C).await;
    let plan = plan_hold(&db).await;
    let owner = |words: &[&str]| {
        Whizbang::new(&db)
            .by_owner()
            .args(words)
            .args(["--reason", "test", "--yes"])
            .run()
    };
    owner(&["policy", "set", "hold", "--over", "1"]).expect_status(0);

    assert_eq!(
        ids(&listed(&db, &["--state", "awaiting-approval"])),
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

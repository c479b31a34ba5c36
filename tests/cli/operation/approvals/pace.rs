//! An approval covers the plan's pace.

use super::GuardedDatabase;
use crate::support::command::Whizbang;
use crate::support::screens::Screens;

fn plan_with_rate(guarded: &GuardedDatabase) -> String {
    let args = ["dlq", "hold", "--all", "--rate", "100/s", "--plan-only"];
    let planned = guarded.run(&guarded.maria, &args).expect_status(0).json();
    let id = planned["summary"]["operation_id"].as_str().unwrap();
    id.to_owned()
}

#[suite::test]
async fn flags_cannot_weaken_an_approved_pace() {
    let mut screens = Screens::new();
    let guarded = GuardedDatabase::new(3).await;
    let id = plan_with_rate(&guarded);
    guarded.approve(&id).expect_status(0);
    let apply = |rate: &str| {
        let args = ["operation", "apply", &id, "--yes", "--rate", rate];
        guarded.run(&guarded.maria, &args)
    };

    screens.add(&apply("101/s").expect_status(5));
    assert_eq!(guarded.count_held().await, 0);

    apply("50/s").expect_status(0);
    for command in ["operation", "audit"] {
        let shown = Whizbang::new(&guarded.db).args([command, "show", &id]);
        shown
            .run()
            .assert_stderr_contains("applied with --rate 50/s");
    }
}

#[suite::test]
async fn weakening_an_approved_pace_with_break_glass_is_recorded() {
    let guarded = GuardedDatabase::new(3).await;
    let id = plan_with_rate(&guarded);
    guarded.approve(&id).expect_status(0);

    let args = [
        "operation",
        "apply",
        &id,
        "--yes",
        "--rate",
        "900/s",
        "--break-glass",
    ];
    guarded.run(&guarded.maria, &args).expect_status(0);

    let recorded_sql = "SELECT glass_broken_at IS NOT NULL FROM whizbang_operator.operations";
    assert!(guarded.db.scalar::<bool>(recorded_sql).await);
}

//! `--break-glass` skips an approval, and leaves a permanent trace.

use super::GuardedDatabase;
use crate::support::command::{Output, Whizbang};
use crate::support::screens::Screens;

#[suite::test(quick)]
async fn a_skipped_approval_is_recorded_permanently() {
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();

    let broken = || async {
        guarded
            .db
            .scalar::<i64>(
                "SELECT count(*) FROM whizbang_operator.operations \
                 WHERE glass_broken_at IS NOT NULL",
            )
            .await
    };

    guarded
        .run(
            &guarded.maria,
            &["operation", "apply", &id, "--yes", "--break-glass"],
        )
        .expect_status(0);

    assert_eq!((guarded.count_held().await, broken().await), (3, 1));

    let overrides = ["--allow-unknown-order", "--allow-lossy"];
    for (action, flags) in [("unhold", &overrides[..]), ("hold", &[])] {
        guarded
            .db
            .execute(&format!(
                "INSERT INTO whizbang_operator.policy (action, over_items) \
                 VALUES ('{action}', 1) ON CONFLICT DO NOTHING"
            ))
            .await;

        let change = ["dlq", action, "--type", "Dual.*", "--yes", "--break-glass"];
        guarded
            .run(&guarded.maria, &[&change[..], flags].concat())
            .expect_status(0);
    }

    assert_eq!((guarded.count_held().await, broken().await), (3, 3));

    let unbreak_sql = "UPDATE whizbang_operator.operations SET glass_broken_at = NULL";
    assert_eq!(
        guarded.execute_as(&guarded.maria, unbreak_sql).await,
        Err("42501".to_owned())
    );

    guarded.verify_audit();

    // `--break-glass` has no effect if no approval is needed.
    let letter: String = guarded
        .db
        .scalar("SELECT dead_letter_id::text FROM wh_dead_letters LIMIT 1")
        .await;
    guarded
        .run(
            &guarded.maria,
            &["dlq", "note", &letter, "--yes", "--break-glass", "x"],
        )
        .expect_status(0);
    assert_eq!(broken().await, 3);
}

#[suite::test]
async fn check_warns_of_pending_approvals_and_for_a_day_after_broken_glass() {
    let mut screens = Screens::new();
    let guarded = GuardedDatabase::new(3).await;
    let check = |status| {
        Whizbang::new(&guarded.db)
            .args(["check", "pending-approvals"])
            .run()
            .expect_status(status)
    };
    let mut first_line = |output: Output| {
        let line = output.stdout.lines().next().unwrap();
        screens.add_part(&output, "first line", line);
        line.to_owned()
    };
    first_line(check(0));

    let id = guarded.hold();
    let waiting = first_line(check(1));
    assert!(
        waiting.contains(&format!(": whizbang operation show {id}")),
        "{waiting}"
    );

    guarded
        .run(
            &guarded.maria,
            &["operation", "apply", &id, "--yes", "--break-glass"],
        )
        .expect_status(0);

    let broken = first_line(check(1));
    assert!(
        broken.contains(&format!("whizbang audit show {id}")),
        "{broken}"
    );

    guarded
        .db
        .execute(
            "SET session_replication_role = replica; \
             UPDATE whizbang_operator.operations \
             SET glass_broken_at = glass_broken_at - interval '1 day'",
        )
        .await;

    check(0);
}

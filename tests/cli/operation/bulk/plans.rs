//! Stored plans, which are applied, resumed or cancelled later.

use std::time::Duration;

use nix::sys::signal::Signal;

use super::{
    assert_audit_has_items, change_command, count_requeued, insert_dead_letters, plan_replay,
    resume_command, show_operation, summary, totals,
};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

#[suite::test(quick, any_era)]
async fn a_plan_is_applied_later_and_by_another_person(db: TestDatabase) {
    insert_dead_letters(&db, 30).await;
    let operation = plan_replay(&db);
    assert_eq!(count_requeued(&db).await, (0, 0));

    // A message that is dead-lettered after planning is not included.
    db.insert(DeadLetter::outbox().message_type("Bulk.Placed"))
        .await;
    let listed = Whizbang::new(&db)
        .args(["operation", "list", "-o", "ids"])
        .run()
        .expect_status(0);
    assert_eq!(listed.stdout, format!("{operation}\n"));

    let apply = ["operation", "apply", &operation, "--yes", "--actor", "bea"];
    let applied = change_command(&db, &apply).run().expect_status(0);
    assert_eq!(totals(&applied), [30, 30, 0, 0, 0]);
    assert_eq!(count_requeued(&db).await, (30, 30));

    let actor: String = db
        .scalar(
            "SELECT body::jsonb #>> '{by,actor}' \
             FROM whizbang_operator.audit ORDER BY sequence DESC LIMIT 1",
        )
        .await;
    assert_eq!(actor, "bea");

    assert_audit_has_items(&db, 30).await;
    change_command(&db, &apply).run().expect_status(6);
}

#[suite::test(any_era)]
async fn resuming_reuses_the_reason_of_the_operation(db: TestDatabase) {
    insert_dead_letters(&db, 2).await;
    for (verb, done) in [("cancel", 0), ("apply", 2)] {
        let operation = plan_replay(&db);
        let whizbang =
            Whizbang::new(&db).args(["operation", verb, &operation, "--yes", "-o", "json"]);
        assert_eq!(totals(&whizbang.run().expect_status(0))[1], done);

        let reason: String = db
            .scalar(
                "SELECT body::jsonb #>> '{by,reason}' \
                 FROM whizbang_operator.audit ORDER BY sequence DESC LIMIT 1",
            )
            .await;
        assert_eq!(reason, "the broker is back");
    }
}

#[suite::test(quick, any_era)]
async fn cancelled_items_are_not_applied(db: TestDatabase) {
    insert_dead_letters(&db, 12).await;
    let operation = plan_replay(&db);

    let cancelled = change_command(&db, &["operation", "cancel", &operation])
        .run()
        .expect_status(0);
    assert_eq!(totals(&cancelled), [12, 0, 12, 0, 0]);

    change_command(&db, &["operation", "apply", &operation, "--yes"])
        .run()
        .expect_status(6);
    assert_eq!(count_requeued(&db).await, (0, 0));

    assert_audit_has_items(&db, 12).await;

    // A cancelled work row must not be described as a dead letter.
    db.insert(Row::outbox().message_type("Bulk.Waits")).await;
    let park = change_command(&db, &["park", "--type", "Bulk.Waits", "--plan-only"])
        .run()
        .expect_status(0);
    let operation = summary(&park)["operation_id"].as_str().unwrap().to_owned();
    change_command(&db, &["operation", "cancel", &operation])
        .run()
        .expect_status(0);

    let letters_sql =
        "SELECT count(dead_letter_id) FROM whizbang_operator.items WHERE operation_id";
    assert_eq!(
        db.scalar::<i64>(&format!("{letters_sql} = '{operation}'"))
            .await,
        0
    );
}

#[suite::test(each_era(V0_1024, V0_2603, StandAlone))]
async fn a_killed_replay_resumes_where_it_stopped(db: TestDatabase) {
    insert_dead_letters(&db, 200).await;
    let operation = plan_replay(&db);
    let mut killed = 0;
    for wait in [80, 140, 200, 260, 320] {
        let running = resume_command(&db, &operation).spawn();
        tokio::time::sleep(Duration::from_millis(wait)).await;
        running.signal(Signal::SIGKILL);

        if running.wait().status == -9 {
            killed += 1;
        }

        // At any moment, the requeued messages match the recovered dead letters.
        let (waiting, recovered) = count_requeued(&db).await;
        assert_eq!(waiting, recovered);
    }

    assert!(killed > 0, "nothing was killed");

    let shown = show_operation(&db, &operation);
    let [matched, done, skipped, failed, pending] = totals(&shown);
    assert_eq!(matched, done + skipped + failed + pending);

    if pending > 0 {
        assert_eq!(
            totals(&resume_command(&db, &operation).run().expect_status(0)),
            [200, 200, 0, 0, 0]
        );
    }

    assert_eq!(count_requeued(&db).await, (200, 200));

    assert_audit_has_items(&db, 200).await;
}

#[suite::test(full, any_era)]
async fn two_processes_that_apply_the_same_operation_share_the_work(db: TestDatabase) {
    insert_dead_letters(&db, 200).await;
    let operation = plan_replay(&db);

    let runs = [
        resume_command(&db, &operation).spawn(),
        resume_command(&db, &operation).spawn(),
    ];

    for run in runs {
        let output = run.wait();
        // A process that arrives too late reports that the operation has ended.
        assert!(matches!(output.status, 0 | 6), "{}", output.stderr);
    }

    assert_eq!(
        totals(&show_operation(&db, &operation)),
        [200, 200, 0, 0, 0]
    );
    assert_eq!(count_requeued(&db).await, (200, 200));

    assert_audit_has_items(&db, 200).await;
}

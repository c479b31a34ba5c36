//! Repeated crashes during a large replay.

use std::time::Duration;

use nix::sys::signal::Signal;

use super::{
    assert_audit_has_items, change_command, count_requeued, insert_dead_letters, plan_replay,
    show_operation, totals,
};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;

#[suite::test(era(V0_2603))]
async fn two_thousand_are_each_put_back_once_over_four_crashes(db: TestDatabase) {
    replay_with_crashes(db, 2_000, 4).await;
}

#[suite::test(full, era(V0_2603))]
async fn ten_thousand_are_each_put_back_once_over_twenty_crashes(db: TestDatabase) {
    replay_with_crashes(db, 10_000, 20).await;
}

/// Kills whizbang at arbitrary moments, and resumes immediately each time.
async fn replay_with_crashes(db: TestDatabase, message_count: i64, crash_count: u32) {
    insert_dead_letters(&db, usize::try_from(message_count).unwrap()).await;
    db.execute("UPDATE wh_dead_letters SET source_table = 'wh_inbox' WHERE source_id::text < '4'")
        .await;
    db.execute("DELETE FROM whizbang_operator.policy").await;

    let operation = plan_replay(&db);
    let resume = || {
        change_command(
            &db,
            &["operation", "resume", &operation, "--yes", "--chunk", "100"],
        )
    };

    let mut killed = 0;
    for nth in 0..60_u64 {
        let running = resume().spawn();
        tokio::time::sleep(Duration::from_millis(60 + nth * 7919 % 211)).await;
        running.signal(Signal::SIGKILL);
        if running.wait().status == -9 {
            killed += 1;
        }
        if killed == crash_count {
            break;
        }
    }

    let shown = totals(&show_operation(&db, &operation));
    assert_eq!(killed, crash_count, "{shown:?}");
    assert_eq!(shown[0], shown[1..].iter().sum::<u64>());
    assert!(shown[4] > 0, "nothing was left to do: {shown:?}");

    let listed = Whizbang::new(&db)
        .args(["operation", "list"])
        .run()
        .expect_status(0);
    let undone = Whizbang::new(&db)
        .args(["undo", "--reason", "r", "--yes"])
        .run()
        .expect_status(6);

    // The suggested command depends on whether a chunk was committed, so only check for the id.
    for next in [listed, undone] {
        next.assert_stderr_contains(&operation);
    }

    let all = message_count.unsigned_abs();
    assert_eq!(
        totals(&resume().run().expect_status(0)),
        [all, all, 0, 0, 0]
    );

    let inbox: i64 = db
        .scalar("SELECT count(*) FROM wh_inbox JOIN wh_inbox_state USING (message_id)")
        .await;
    let (outbox, recovered) = count_requeued(&db).await;
    assert_eq!((outbox + inbox, recovered), (message_count, message_count));

    assert_audit_has_items(&db, message_count).await;
}

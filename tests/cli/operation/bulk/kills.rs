//! Twenty crashes during a replay of ten thousand messages.

use std::time::Duration;

use nix::sys::signal::Signal;

use super::{
    assert_audit_has_items, change_command, count_requeued, insert_dead_letters, plan_replay,
    show_operation, totals,
};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;

const MESSAGES: i64 = 10_000;

/// Kills whizbang at arbitrary moments, and resumes immediately each time.
#[suite::test(era(D))]
async fn ten_thousand_are_each_put_back_once_over_twenty_crashes(db: TestDatabase) {
    insert_dead_letters(&db, usize::try_from(MESSAGES).unwrap()).await;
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
        if killed == 20 {
            break;
        }
    }

    let shown = totals(&show_operation(&db, &operation));
    assert_eq!(killed, 20, "{shown:?}");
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

    assert_eq!(
        totals(&resume().run().expect_status(0)),
        [10_000, 10_000, 0, 0, 0]
    );

    let inbox: i64 = db
        .scalar("SELECT count(*) FROM wh_inbox JOIN wh_inbox_state USING (message_id)")
        .await;
    let (outbox, recovered) = count_requeued(&db).await;
    assert_eq!((outbox + inbox, recovered), (MESSAGES, MESSAGES));

    assert_audit_has_items(&db, MESSAGES).await;
}

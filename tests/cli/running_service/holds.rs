//! The limits of a stream's hold: claims that check only the lease again, and streams that can't
//! be held.

use nix::sys::signal::Signal;
use sqlx::{AssertSqlSafe, Executor};
use uuid::Uuid;

use super::{die, queue_up, run_all};
use crate::support::change::change;
use crate::support::data::WorkTable::{Inbox, Outbox, Perspective};
use crate::support::database::TestDatabase;
use crate::support::message::{Message, MessageKind};
use crate::support::pause::PausedChange;
use crate::support::worker::Worker;

#[suite::test(any_era(V0_2603, StandAlone))]
async fn a_claim_that_began_before_a_park_finds_its_rows_leased(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let cases = [
        (Perspective, "wh_perspective_events", 120),
        (Inbox, "wh_inbox_state", 1),
    ];

    for (table, name, length) in cases {
        let messages = queue_up(&db, table, Uuid::now_v7(), length, "-50m").await;

        // Killing the park between its two transactions keeps the state that such a claim meets.
        let park = change(&db, &format!("park {} --accept-deletion", messages[0])).json_output();
        let event = format!("UPDATE ON {name}");
        let ends_lease = "OLD.instance_id IS NOT NULL AND NEW.instance_id IS NULL";
        let park = PausedChange::at(&db, &event, ends_lease, park).await;
        park.command.signal(Signal::SIGKILL);
        park.finish().await;

        let claimable = format!(
            "SELECT count(*) FROM {name} WHERE instance_id IS NULL
             OR lease_expiry < (SELECT max(started_at) FROM whizbang_operator.operations)"
        );
        assert_eq!(db.scalar::<i64>(&claimable).await, 0);

        db.wait_until(&format!(
            "SELECT bool_and(lease_expiry < now()) FROM {name}"
        ))
        .await;
        assert_eq!(
            run_all(&mut worker, table).await,
            [] as [Uuid; 0],
            "{table:?}"
        );
        change(&db, "undo").json_output().run().expect_status(0);
        assert_eq!(run_all(&mut worker, table).await, messages);
    }
}

#[suite::test(any_era(V0_2603, StandAlone))]
async fn a_change_that_waited_for_another_holds_the_stream_that_it_released(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = queue_up(&db, Outbox, Uuid::now_v7(), 3, "-50m").await;
    let command = |verb: &str| change(&db, &format!("{verb} {}", messages[0])).json_output();
    command("park").run().expect_status(0);

    // The second change is refused, and stops just before it records that.
    db.execute(
        "CREATE FUNCTION public.linger() RETURNS trigger LANGUAGE plpgsql AS $$
         BEGIN PERFORM pg_advisory_xact_lock_shared(64); RETURN NEW; END $$;
         CREATE TRIGGER linger BEFORE INSERT ON whizbang_operator.all_items
         FOR EACH ROW WHEN (NEW.result = 'skipped') EXECUTE FUNCTION public.linger()",
    )
    .await;
    let mut blocker = db.connect().await;
    blocker
        .execute("SELECT pg_advisory_lock(64)")
        .await
        .unwrap();

    let first = PausedChange::before_commit(&db, command("retry")).await;
    let second = command("unpark").args(["--lock-timeout", "5m"]).spawn();
    db.wait_until(
        "SELECT count(*) = 2 FROM pg_stat_activity
         WHERE datname = current_database() AND wait_event_type = 'Lock'",
    )
    .await;
    first.finish().await.expect_status(0);
    db.wait_until(
        "SELECT EXISTS (SELECT FROM pg_locks JOIN pg_database AS d ON d.oid = database
                        WHERE objid = 64 AND NOT granted AND d.datname = current_database())",
    )
    .await;

    let claimed = worker.claim(Outbox).await;
    drop(blocker);
    second.wait().expect_status(6);
    assert!(claimed.is_empty(), "{claimed:?}");
    assert_eq!(run_all(&mut worker, Outbox).await, messages);
}

#[suite::test(any_era(V0_2603, StandAlone))]
async fn a_hold_leaves_no_lease_behind(db: TestDatabase) {
    for table in [Perspective, Inbox] {
        let messages = queue_up(&db, table, Uuid::now_v7(), 3, "-50m").await;
        let before = db.checksum_wh_tables().await;
        change(&db, &format!("park {} --accept-deletion", messages[0]))
            .json_output()
            .run()
            .expect_status(0);
        change(&db, "undo").json_output().run().expect_status(0);
        assert_eq!(db.checksum_wh_tables().await, before);
    }
}

#[suite::test(any_era(V0_2603, StandAlone))]
async fn every_verb_reports_a_stream_that_it_could_not_hold(db: TestDatabase) {
    for verb in ["park", "retry --at +1h", "promote --generation g"] {
        let messages = queue_up(&db, Outbox, Uuid::now_v7(), 3, "-50m").await;
        let mut other = db.connect().await;
        other.execute("BEGIN").await.unwrap();
        let lock = format!(
            "SELECT FROM wh_outbox WHERE message_id = '{}' FOR SHARE",
            messages[2]
        );
        other.execute(AssertSqlSafe(lock)).await.unwrap();

        let changed = change(&db, &format!("{verb} {}", messages[0]))
            .json_output()
            .run();
        let warnings = changed.expect_status(0).json()["data"][0]["warnings"].to_string();
        assert!(
            warnings.contains("may run out of order"),
            "{verb}: {warnings}"
        );
    }
}

#[suite::test(era(StandAlone))]
async fn an_edit_holds_its_stream(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let messages = [1, 2, 3].map(|number| Message::new(MessageKind::Command, stream, number));
    for message in &messages {
        message.send(&db).await;
    }
    let letter = die(&mut worker, &messages[0]).await;

    let edit = change(
        &db,
        &format!("dlq edit {letter} --body - --allow-unknown-order"),
    )
    .json_output()
    .stdin(r#"{"Fixed": true}"#);
    let edit = PausedChange::before_commit(&db, edit).await;
    let claimed = worker.claim(Outbox).await;
    edit.finish().await.expect_status(0);

    assert!(claimed.is_empty(), "{claimed:?}");
    assert_eq!(
        run_all(&mut worker, Outbox).await[1..],
        [messages[1].id, messages[2].id]
    );
}

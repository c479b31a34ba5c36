//! The order in which the worker sends a stream after a change.

use chrono::TimeDelta;
use serde_json::Value;
use uuid::Uuid;

use super::{StoreCalls, create_stream, emit, kill, refusal_code, send_all};
use crate::support::change::run_change;
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::message::Message;
use crate::support::worker::Worker;

const REPLAY: &str = "replay --allow-unknown-order";
const BOTH: [StoreCalls; 2] = [StoreCalls::One, StoreCalls::Several];

async fn edit(db: &TestDatabase, message: &Message) {
    let id = message.id;
    let body: String = db
        .scalar(&format!(
            "SELECT jsonb_set(envelope -> 'event_data', '{{p,Town}}', '1')::text
             FROM wh_dead_letters WHERE source_id = '{id}'"
        ))
        .await;

    let line = format!("dlq edit {id} --body - --allow-unknown-order --reason r --yes");
    let edit = Whizbang::new(db).args(line.split(' ')).stdin(body);
    edit.run().expect_status(0);
}

#[suite::test(quick, era(StandAlone))]
async fn dead_messages_return_among_those_that_wait(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for calls in BOTH {
        for (pattern, dead) in [
            ("eeee", 0..4),
            ("eeee", 0..1),
            ("cccc", 1..3),
            ("ecce", 0..3),
        ] {
            let messages = emit(&db, pattern, calls).await;
            kill(&mut worker, &messages[dead.clone()]).await;

            run_change(&db, &format!("{REPLAY} --all")).expect_status(0);

            let sent = send_all(&mut worker, &messages).await;
            assert_eq!(sent, [1, 2, 3, 4], "{calls:?} {pattern} {dead:?}");
        }
    }
}

#[suite::test(full, era(StandAlone))]
async fn chunks_and_canaries_begin_with_the_first_message(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let by_letters = "SELECT string_agg(dead_letter_id::text, ' ' ORDER BY source_id)
                      FROM wh_dead_letters WHERE recovery_status = 0";
    let by_messages = by_letters.replace("dead_letter_id", "source_id");

    for selection in ["SELECT '--all'", by_letters, &by_messages] {
        let messages = emit(&db, "ecec", StoreCalls::One).await;
        kill(&mut worker, &messages).await;
        let selection: String = db.scalar(selection).await;

        run_change(&db, &format!("{REPLAY} {selection} --chunk 1")).expect_status(0);

        assert_eq!(send_all(&mut worker, &messages).await, [1, 2, 3, 4]);
    }

    let messages = emit(&db, "eee", StoreCalls::Several).await;
    kill(&mut worker, &messages).await;
    let canary = "replay --all --canary 1 --reason r --yes";
    let mut replay = Whizbang::new(&db).args(canary.split(' ')).spawn();
    let mut sent = Vec::new();
    while replay.is_running() {
        // A worker beside the rest of the replay could hold a follower, which would stop it.
        if sent.is_empty() {
            sent = send_all(&mut worker, &messages).await;
        }
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    }
    replay.wait().expect_status(0);
    sent.extend(send_all(&mut worker, &messages).await);
    assert_eq!(sent, [1, 2, 3]);
}

#[suite::test(era(StandAlone))]
async fn a_promoted_stream_returns_one_command_at_a_time(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for calls in BOTH {
        let messages = emit(&db, "eec", calls).await;
        let promote = format!("promote {} --with-followers", messages[0].id);
        let promoted = run_change(&db, &promote).expect_status(0).json();
        assert_eq!(promoted["summary"]["done"], 3, "{calls:?}");

        for message in &messages {
            run_change(&db, &format!("{REPLAY} {}", message.id)).expect_status(0);
        }

        assert_eq!(send_all(&mut worker, &messages).await, [1, 2, 3]);
    }
}

#[suite::test(each_era(V0_2603, StandAlone))]
async fn the_followers_of_one_store_call_are_promoted_with_their_head(db: TestDatabase) {
    let messages = emit(&db, "ccc", StoreCalls::One).await;

    let head = messages[0].id;
    run_change(
        &db,
        &format!("promote {head} --with-followers --generation g1"),
    )
    .expect_status(0);

    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 0);
}

#[suite::test(era(StandAlone))]
async fn chunks_of_one_store_call_go_by_position(db: TestDatabase) {
    let messages = emit(&db, "ccc", StoreCalls::One).await;

    run_change(&db, "park --all --chunk 1").expect_status(0);

    let parked: Vec<Uuid> = db
        .scalar(
            "SELECT array_agg(message_id ORDER BY ordinal) FROM whizbang_operator.items
                 WHERE message_id IS NOT NULL",
        )
        .await;
    assert_eq!(parked, Vec::from_iter(messages.iter().map(|it| it.id)));
}

#[suite::test(era(StandAlone))]
async fn a_promoted_message_follows_those_that_the_service_dead_lettered(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for chunk in [1, 500] {
        let messages = emit(&db, "ecee", StoreCalls::One).await;
        kill(&mut worker, &messages[..2]).await;
        run_change(&db, &format!("promote {}", messages[2].id)).expect_status(0);

        let ids = Vec::from_iter(messages[..3].iter().map(|it| it.id.to_string())).join(" ");
        run_change(&db, &format!("{REPLAY} {ids} --chunk {chunk}")).expect_status(0);

        assert_eq!(send_all(&mut worker, &messages).await, [1, 2, 3, 4]);
    }
}

#[suite::test(era(StandAlone))]
async fn a_promotion_from_one_store_call_is_undone(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = emit(&db, "eee", StoreCalls::One).await;
    run_change(&db, &format!("promote {}", messages[0].id)).expect_status(0);

    run_change(&db, "undo").expect_status(0);

    assert_eq!(send_all(&mut worker, &messages).await, [1, 2, 3]);
}

#[suite::test(era(StandAlone))]
async fn a_message_of_the_same_store_call_that_was_sent_first_is_no_follower(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = emit(&db, "ee", StoreCalls::One).await;
    run_change(&db, &format!("promote {}", messages[1].id)).expect_status(0);

    assert_eq!(send_all(&mut worker, &messages).await, [1]);

    assert_eq!(refusal_code(&db, &messages[1]), Value::Null);
}

#[suite::test(era(StandAlone))]
async fn an_edited_command_is_sent_before_its_followers(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = emit(&db, "ccc", StoreCalls::Several).await;
    kill(&mut worker, &messages[..1]).await;

    edit(&db, &messages[0]).await;

    // The copy has an id of its own.
    assert_eq!(send_all(&mut worker, &messages).await, [0, 2, 3]);
}

#[suite::test(era(StandAlone))]
async fn a_promoted_message_returns_behind_an_edited_copy(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = emit(&db, "cc", StoreCalls::One).await;
    // The database's clock is behind that of the sender.
    db.execute("UPDATE wh_outbox SET created_at = created_at - interval '1 minute'")
        .await;
    kill(&mut worker, &messages[..1]).await;
    run_change(&db, &format!("promote {}", messages[1].id)).expect_status(0);

    edit(&db, &messages[0]).await;
    run_change(&db, &format!("{REPLAY} {}", messages[1].id)).expect_status(0);

    assert_eq!(send_all(&mut worker, &messages).await, [0, 2]);
}

#[suite::test(each_era(V0_2603, StandAlone))]
async fn the_second_command_waits_for_the_first(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = emit(&db, "cc", StoreCalls::Several).await;
    kill(&mut worker, &messages).await;

    assert_eq!(refusal_code(&db, &messages[0]), Value::Null);
    assert_eq!(refusal_code(&db, &messages[1]), "out-of-order");
}

#[suite::test(era(StandAlone))]
async fn the_service_may_retry_a_stream_that_died_in_its_order(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = emit(&db, "ccc", StoreCalls::Several).await;
    for message in messages.chunks(1) {
        kill(&mut worker, message).await;
    }
    db.execute("UPDATE wh_dead_letters SET next_recovery_at = now() + interval '1 hour'")
        .await;

    let retry = format!(
        "dlq retry-by-service --stream {} --allow-unknown-order",
        messages[0].stream
    );
    let retried = run_change(&db, &retry).expect_status(0);

    assert_eq!(retried.json()["summary"]["done"], 3);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_leased_follower_with_a_lower_id_is_seen(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = emit(&db, "ee", StoreCalls::Several).await;
    kill(&mut worker, &messages[..1]).await;

    assert_eq!(worker.claim(WorkTable::Outbox).await, [messages[1].id]);

    assert_eq!(refusal_code(&db, &messages[0]), "out-of-order");
}

#[suite::test(era(StandAlone))]
async fn events_follow_their_versions_whatever_the_clocks_say(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for chunk in [1, 500] {
        let mut messages = create_stream("ecee");
        messages[2].emitted_at += TimeDelta::seconds(2);
        for message in &messages {
            message.send(&db).await;
        }
        kill(&mut worker, &messages).await;

        run_change(&db, &format!("{REPLAY} --all --chunk {chunk}")).expect_status(0);

        assert_eq!(send_all(&mut worker, &messages).await, [1, 2, 3, 4]);
    }
}

#[suite::test(era(StandAlone))]
async fn a_message_that_died_twice_keeps_its_place(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = emit(&db, "ccc", StoreCalls::Several).await;
    kill(&mut worker, &messages[..1]).await;
    assert_eq!(worker.recover_due(10).await.len(), 1);
    kill(&mut worker, &messages[..1]).await;

    let replay = format!("{REPLAY} {} --max-incarnations 3", messages[0].id);
    run_change(&db, &replay).expect_status(0);

    assert_eq!(send_all(&mut worker, &messages).await, [1, 2, 3]);
}

#[suite::test(era(StandAlone))]
async fn a_damaged_time_fails_no_command(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = emit(&db, "eee", StoreCalls::Several).await;
    db.execute(
        "UPDATE wh_outbox SET metadata = jsonb_set(metadata, '{Hops,0,ts}', '\"2026-02-30T00:00:00Z\"')",
    )
    .await;
    kill(&mut worker, &messages[..2]).await;

    let show = ["stream", "show", &messages[0].stream.to_string()];
    Whizbang::new(&db).args(show).run().expect_status(0);
    run_change(&db, "replay --all --chunk 1").expect_status(0);

    assert_eq!(send_all(&mut worker, &messages).await, [1, 2, 3]);
}

#[suite::test(each_era(V0_2603, StandAlone))]
async fn nothing_warns_about_ids_if_the_order_is_kept(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let expect_no_warning = |line: &str| {
        let report = run_change(&db, line).expect_status(0).json();
        assert!(!report.to_string().contains("out of order"), "{report}");
    };

    // These ids ascend wherever the worker depends on that.
    let events = Message::events::<3>();
    Message::send_together(&db, &events).await;
    kill(&mut worker, &events[..2]).await;
    expect_no_warning("replay --all");
    assert_eq!(send_all(&mut worker, &events).await, [1, 2, 3]);

    // One at a time, they need no waves.
    let events = emit(&db, "ee", StoreCalls::Several).await;
    kill(&mut worker, &events).await;
    for event in &events {
        expect_no_warning(&format!("replay {}", event.id));
        assert_eq!(send_all(&mut worker, &events).await, [event.number]);
    }
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_replayed_command_does_not_make_the_order_of_the_events_unknown(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = emit(&db, "cee", StoreCalls::Several).await;
    kill(&mut worker, &messages).await;

    run_change(&db, &format!("{REPLAY} {}", messages[0].id)).expect_status(0);
    run_change(&db, &format!("replay {} --no-waves", messages[1].id)).expect_status(0);

    // A command that never died shows that the stream has messages which leave no trace.
    let messages = emit(&db, "eec", StoreCalls::Several).await;
    kill(&mut worker, &messages[..2]).await;
    let refused = run_change(&db, &format!("replay {}", messages[0].id)).expect_status(6);
    assert_eq!(refused.json()["data"][0]["code"], "order-unknown");
}

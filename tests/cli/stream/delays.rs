//! Causes of delay outside a stream are reported, with a remedy, by every relevant command.

use serde_json::Value;
use uuid::Uuid;

use super::{fetch_lane, json_output};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

#[suite::test(any_era(V0_1024, V0_2603, StandAlone))]
async fn messages_that_are_late_to_be_grouped_are_named(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let row = Row::outbox()
        .stream(stream)
        .at("-1h")
        .column("coalesce_group", "totals");
    let grouped = db.insert(row.scheduled_in("4m")).await;
    db.insert(Row::outbox().stream(stream).at("-8m")).await;

    // The grouped row is not overdue yet, so no command mentions it, although it has a follower.
    assert_eq!(mentioned_by(&db, grouped, "coalesce worker"), [false; 4]);
    add_next_step(&mut screens, &db, grouped);

    for since in ["now() - interval '20 minutes'", "NULL"] {
        db.execute(&format!(
            "UPDATE wh_outbox SET scheduled_for = {since} WHERE coalesce_group IS NOT NULL"
        ))
        .await;
        assert_eq!(
            mentioned_by(&db, grouped, "coalesce worker"),
            [true; 4],
            "{since}"
        );
    }
}

#[suite::test(each_era)]
async fn a_message_that_starves_the_inbox_is_named(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let hog = db
        .insert(Row::inbox().column("stream_id", Value::Null).at("-9m"))
        .await;

    if db.era() >= Era::V0_2603 {
        db.execute("UPDATE wh_inbox SET priority = 50; UPDATE wh_inbox_state SET priority = 50")
            .await;
    }

    let remedy = format!("promote {hog} --table inbox");
    assert_eq!(
        mentioned_by(&db, hog, &remedy),
        [db.era() >= Era::V0_2603; 4]
    );
}

/// Adds what `message show` says will happen to the message.
fn add_next_step(screens: &mut Screens, db: &TestDatabase, message: Uuid) {
    let output = json_output(db, &["message", "show", &message.to_string()]);
    screens.add_field(&output, "/data/0/next");
}

/// Whether `words` appears in the overview, the stream list, `message show` and `doctor`.
fn mentioned_by(db: &TestDatabase, message: Uuid, words: &str) -> [bool; 4] {
    let message = message.to_string();
    let commands: [&[&str]; 4] = [
        &["overview"],
        &["stream", "blocked", "--stuck"],
        &["message", "show", &message],
        &["doctor"],
    ];

    commands.map(|command| {
        let output = Whizbang::new(db).args(command).run().expect_status(0);
        let text = format!("{} {}", output.stdout, output.stderr).to_lowercase();

        text.split_whitespace()
            .collect::<Vec<_>>()
            .join(" ")
            .contains(&words.to_lowercase())
    })
}

#[suite::test]
async fn messages_that_wait_for_their_commit_sequence_are_named() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(
        Row::stored_event(stream, 1)
            .id(event)
            .column("commit_sequence", Value::Null),
    )
    .await;

    let held = Row::outbox()
        .id(event)
        .stream(stream)
        .at("-9m")
        .column("sequence_hold_until", time("1h"));
    db.insert(held).await;
    db.insert(Row::outbox().stream(stream).at("-8m")).await;
    assert_eq!(mentioned_by(&db, event, "commit stamper"), [true; 4]);

    let explained = fetch_lane(&db, stream, WorkTable::Outbox);
    assert_eq!(explained["cause"], "awaits-commit-sequence");
    assert_eq!(explained["state"], "blocked");
    assert_eq!(explained["followers"], 1);

    db.execute("UPDATE wh_event_store SET commit_sequence = 1")
        .await;
    assert_eq!(mentioned_by(&db, event, "commit stamper"), [false; 4]);
}

#[suite::test(full)]
async fn partitions_without_a_live_owner_are_named() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::StandAlone).await;
    let live = db.insert(Row::live_instance()).await;
    db.execute(&format!(
        "INSERT INTO orders_svc.wh_partition_ownership
           VALUES (0, gen_random_uuid(), 1), (1, '{live}', 1);
         INSERT INTO orders_svc.wh_published_partition_assignment
             VALUES (true, 'partition-assigner', 1, 1, '{live}', ARRAY['{live}'::uuid], now(),
               '1h', now() + '1h');
         INSERT INTO orders_svc.wh_settings (setting_key, setting_value, value_type)
             VALUES ('partition_ownership_mode', 'map', 'string')"
    ))
    .await;

    let stream = Uuid::now_v7();
    let message = db.insert(Row::outbox().stream(stream).at("-9m")).await;
    assert_eq!(mentioned_by(&db, message, "partition 0"), [true; 4]);

    let explained = fetch_lane(&db, stream, WorkTable::Outbox);
    assert_eq!(explained["cause"], "partition-without-owner");
    assert_eq!(explained["stalled"], true);

    let hand_over = |deadline: &str| {
        format!(
            "INSERT INTO orders_svc.wh_partition_ownership
             VALUES (0, '{live}', 1, 'handing_over', gen_random_uuid(),
               now() + interval '{deadline}')
             ON CONFLICT (partition_number) DO UPDATE
             SET owner_instance_id = excluded.owner_instance_id, state = excluded.state,
                 next_owner_instance_id = excluded.next_owner_instance_id,
                   handover_deadline = excluded.handover_deadline"
        )
    };

    for (deadline, is_overdue) in [("1h", false), ("-1h", true)] {
        db.execute(&hand_over(deadline)).await;
        assert_eq!(
            fetch_lane(&db, stream, WorkTable::Outbox)["cause"] == "partition-handover-overdue",
            is_overdue
        );
        assert_eq!(
            mentioned_by(&db, message, "is late handing over"),
            [is_overdue, is_overdue, false, is_overdue]
        );
        add_next_step(&mut screens, &db, message);
    }

    db.execute("DELETE FROM orders_svc.wh_partition_ownership WHERE partition_number = 0")
        .await;

    // Without the setting, the map is ignored.
    db.execute("DELETE FROM orders_svc.wh_settings WHERE setting_key = 'partition_ownership_mode'")
        .await;
    assert_eq!(mentioned_by(&db, message, "partition 0"), [false; 4]);
}

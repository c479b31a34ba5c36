//! Notifications after a change, which get a row claimed without waiting for the next poll.

use std::time::Duration;

use serde_json::json;
use sqlx::postgres::PgListener;
use uuid::Uuid;

use super::{change_command, long_lived_instance, run_change, text};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

/// Listens for notifications to some instances.
struct Wakeups {
    listener: PgListener,
}

impl Wakeups {
    async fn listen(db: &TestDatabase, instances: &[Uuid]) -> Self {
        let mut listener = PgListener::connect(&db.url()).await.unwrap();
        let channels: Vec<String> = instances.iter().map(|id| channel(*id)).collect();
        listener
            .listen_all(channels.iter().map(String::as_str))
            .await
            .unwrap();
        Self { listener }
    }

    /// Channels and payloads received since the last call.
    async fn received(&mut self) -> Vec<(String, String)> {
        let mut received = Vec::new();
        while let Ok(notification) =
            tokio::time::timeout(Duration::from_millis(300), self.listener.recv()).await
        {
            let notification = notification.unwrap();
            received.push((
                notification.channel().to_owned(),
                notification.payload().to_owned(),
            ));
        }

        received.sort();
        received.dedup();
        received
    }
}

fn channel(instance: Uuid) -> String {
    format!("wh_work_i_{instance}")
}

fn payload(table: WorkTable) -> String {
    let name = match table {
        WorkTable::Outbox => "outbox",
        WorkTable::Inbox => "inbox",
        WorkTable::Perspective => "perspective",
    };
    name.to_owned()
}

/// Inserts a row, and discards the notification that the service's store function may send.
async fn insert_quietly(db: &TestDatabase, row: Row, wakeups: &mut Wakeups) -> Uuid {
    let id = db.insert(row).await;
    wakeups.received().await;
    id
}

#[suite::test(full, any_era)]
async fn the_owner_of_the_stream_is_notified(db: TestDatabase) {
    let mut screens = Screens::new();
    let owner = db.insert(long_lived_instance()).await;
    let other = db.insert(long_lived_instance()).await;
    let gone = db.insert(Row::gone_instance()).await;
    let mut wakeups = Wakeups::listen(&db, &[owner, other]).await;

    let verbs: [&[&str]; 4] = [
        &["retry", "--include-postponed"],
        &["unpark", "--include-postponed"],
        &["release-lease"],
        &["promote", "--generation", "g", "--include-postponed"],
    ];

    for table in WorkTable::ALL {
        for verb in verbs {
            // An inbox row has no followers, so promoting it sends no wakeup.
            if verb[0] == "promote" && table == WorkTable::Inbox {
                continue;
            }

            let stream = Uuid::now_v7();
            db.insert(Row::active_stream(stream, Some(owner))).await;
            let row = table.row().stream(stream);
            let row = if verb[0] == "release-lease" {
                row.leased_by(gone, "5m")
            } else {
                row.parked()
            };
            let id = text(insert_quietly(&db, row, &mut wakeups).await);

            run_change(&db, 0, &[verb, &["--dry-run", &id]].concat());
            assert_eq!(
                wakeups.received().await,
                [],
                "a dry run notifies nobody: {verb:?} {table:?}"
            );

            let output = run_change(&db, 0, &[verb, &[&id]].concat());
            screens.add_field(&output, "/data/0/message");

            // The service's own trigger also notifies its recovery worker of the new dead letter.
            let mut received = wakeups.received().await;
            received.retain(|(_, payload)| payload != "deadletter");
            assert_eq!(
                received,
                [(channel(owner), payload(table))],
                "{verb:?} {table:?}"
            );
        }
    }

    // Without a stream or an owner, all instances are notified.
    let id = db
        .insert(
            Row::outbox()
                .column("stream_id", json!(null))
                .scheduled_in("5m"),
        )
        .await;
    let output = run_change(&db, 0, &["retry", &text(id)]);
    screens.add_field(&output, "/data/0/message");

    let mut both = [channel(owner), channel(other)].map(|channel| (channel, "outbox".to_owned()));
    both.sort();
    assert_eq!(wakeups.received().await, both);

    let id = db.insert(Row::outbox().scheduled_in("5m")).await;
    db.execute("UPDATE wh_service_instances SET last_heartbeat_at = now() - interval '1h'")
        .await;
    let output = run_change(&db, 0, &["retry", &text(id)]);
    screens.add_field(&output, "/data/0/message");
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521, StandAlone))]
async fn promoting_a_row_that_blocks_nothing_notifies_no_worker(db: TestDatabase) {
    let owner = db.insert(long_lived_instance()).await;
    let mut wakeups = Wakeups::listen(&db, &[owner]).await;

    for row in [Row::inbox(), Row::outbox().column("stream_id", json!(null))] {
        let id = text(insert_quietly(&db, row, &mut wakeups).await);
        run_change(&db, 0, &["promote", "--generation", "g", &id]);

        let mut received = wakeups.received().await;
        received.retain(|(_, payload)| payload != "deadletter");
        assert_eq!(received, []);
    }
}

#[suite::test(any_era(V0_2603, V0_4521, V0_8901))]
async fn what_the_service_queued_is_sent_after_the_commit(db: TestDatabase) {
    let owner = db.insert(long_lived_instance()).await;
    let id = db.insert(Row::outbox().scheduled_in("5m")).await;
    let mut wakeups = Wakeups::listen(&db, &[owner]).await;

    // Imitate a service function that runs as part of the change.
    db.execute(&format!(
        "CREATE FUNCTION queue() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path
           FROM CURRENT AS $$
         BEGIN
             INSERT INTO wh_doorbell_queue (channel, payload) VALUES ('{}', 'schedule');
             RETURN NEW;
         END $$;
         CREATE TRIGGER queue AFTER UPDATE ON wh_outbox FOR EACH ROW EXECUTE FUNCTION queue()",
        channel(owner)
    ))
    .await;

    let (role, url) = db.create_role().await;
    let grants = Whizbang::new(&db)
        .args(["migrate", "grants", "--role", &role])
        .run()
        .expect_status(0);
    db.execute(&grants.stdout).await;

    let retry = |args: &[&str]| {
        let id = text(id);
        let args = [&["retry", "--allow-unknown-schema", &id], args].concat();
        change_command(&db, &args)
            .env("WHIZBANG_DATABASE_URL", &url)
            .run()
            .expect_status(0)
    };
    retry(&["--dry-run"]);
    assert_eq!(wakeups.received().await, []);

    retry(&[]);
    assert!(
        wakeups
            .received()
            .await
            .contains(&(channel(owner), "schedule".to_owned()))
    );
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_doorbell_queue")
            .await,
        0
    );
}

//! The circuit breaker's runbook, beside a worker whose receiver is down for two hours.

use std::collections::BTreeSet;

use serde_json::Value;
use uuid::Uuid;

use super::change;
use crate::cross_cutting::notify::Webhook;
use crate::on_eras;
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::message::{Message, MessageKind};
use crate::support::row::Row;
use crate::support::worker::{RowOutcome, Worker};

on_eras!([D] it_changes_no_schedule_that_someone_else_has_set);

const RUNBOOK: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/docs/jobs/circuit-breaker.toml"
);

/// The simulation advances five minutes at a time.
const OUTAGE_STEPS: usize = 24;
const RECOVERY_STEPS: usize = 8;

/// A service that sends commands to a receiver that is down, and events to one that works.
struct Drill {
    db: TestDatabase,
    worker: Worker,
    commands: BTreeSet<Uuid>,
    delivered: Vec<Uuid>,
}

impl Drill {
    async fn start() -> Self {
        let db = TestDatabase::new(Era::EPlus).await;
        let worker = Worker::start(&db).await;
        Self {
            db,
            worker,
            commands: BTreeSet::new(),
            delivered: Vec::new(),
        }
    }

    async fn send(&self, kind: MessageKind) -> Uuid {
        let message = Message::new(kind, Uuid::now_v7(), 1);
        message.send(&self.db).await;
        message.id
    }

    /// Sends new messages, and lets the worker try everything that is due.
    async fn work(&mut self, new_commands: usize, is_down: bool) {
        for _ in 0..new_commands {
            let command = self.send(MessageKind::Command).await;
            self.commands.insert(command);
        }
        let event = self.send(MessageKind::Event).await;

        let mut deliver = |id| {
            if is_down && self.commands.contains(&id) {
                return RowOutcome::Failed("System.TimeoutException: no answer".to_owned());
            }
            self.delivered.push(id);
            RowOutcome::Done
        };
        for _ in 0..3 {
            self.worker
                .process_batch(WorkTable::Outbox, &mut deliver)
                .await;
        }
        assert!(self.delivered.contains(&event));
    }

    /// Moves every recorded time back, as if five minutes had passed.
    async fn wait(&self) {
        let sql = "
            SET session_replication_role = replica;
            UPDATE wh_outbox SET scheduled_for = scheduled_for - interval '5 min';
            UPDATE whizbang_operator.operations SET started_at = started_at - interval '5 min',
                settled_at = settled_at - interval '5 min';
            UPDATE whizbang_operator.items
            SET after = after || jsonb_build_object(
                'scheduled_for', (after ->> 'scheduled_for')::timestamptz - interval '5 min')
            WHERE after ? 'scheduled_for';
            RESET session_replication_role";
        self.db.execute(sql).await;
    }

    /// Runs the outage and the recovery, and calls `cron` at each step.
    async fn run(&mut self, mut cron: impl FnMut(&TestDatabase)) {
        for step in 0..OUTAGE_STEPS + RECOVERY_STEPS {
            let is_down = step < OUTAGE_STEPS;
            let new_commands = match step {
                0 => 12,
                _ if is_down => 2,
                _ => 0,
            };

            self.work(new_commands, is_down).await;
            cron(&self.db);
            self.wait().await;
        }
    }

    async fn count(&self, table: &str) -> i64 {
        let sql = format!("SELECT count(*) FROM {table}");
        self.db.scalar(&sql).await
    }
}

#[tokio::test]
#[ignore = "full suite"]
async fn far_fewer_messages_die_and_one_alert_is_posted() {
    let mut unprotected = Drill::start().await;
    unprotected.run(|_| {}).await;
    let dead = unprotected.count("wh_dead_letters").await;
    assert!(dead > 30, "{dead}");

    let webhook = Webhook::start();
    let mut posts: Vec<Value> = Vec::new();
    let mut drill = Drill::start().await;
    drill
        .run(|db| {
            let (output, posted) = webhook.run(Whizbang::new(db), "json", &["runbook", RUNBOOK]);
            assert!([0, 12].contains(&output.status), "{output:?}");
            posts.extend(posted);
        })
        .await;

    assert_eq!(drill.count("wh_dead_letters").await, 0);
    assert_eq!(drill.count("wh_outbox").await, 0);
    let distinct = BTreeSet::from_iter(drill.delivered.iter().copied());
    assert_eq!(distinct.len(), drill.delivered.len());
    assert!(distinct.is_superset(&drill.commands));

    // The second post says that the problem has cleared.
    assert_eq!(posts.len(), 2, "{posts:#?}");

    let parks = drill
        .count("whizbang_operator.operations WHERE action = 'park'")
        .await;
    let listed = Whizbang::new(&drill.db).args(["audit", "list"]).run();
    let runs = listed.stdout.matches("runbook circuit-breaker").count();
    assert!((1..=parks as usize).contains(&runs), "{listed:?}");
}

async fn it_changes_no_schedule_that_someone_else_has_set(db: TestDatabase) {
    let failed = || Row::outbox().attempts(2).failed("timeout");
    let mut expected = BTreeSet::from([db.insert(Row::outbox()).await]);
    for _ in 0..2 {
        expected.insert(db.insert(failed().scheduled_in("2m")).await);
    }

    db.insert(failed().parked()).await;
    db.insert(Row::outbox().scheduled_in("1d")).await;
    db.insert(failed().scheduled_in("2m").message_type("Shop.Rare"))
        .await;
    for until in ["+3m", "+3h"] {
        let id = db.insert(failed()).await;
        let park = format!("park {id} --until {until}");
        change(&db, &park).run().expect_status(0);
    }

    let trip = |failures: u32| {
        let park = format!("park --failing-types {failures} --until +20m");
        change(&db, &park).run().expect_status(0).json()["summary"]["done"].clone()
    };
    assert_eq!(trip(3), 0);
    assert_eq!(trip(2), 3);
    assert_eq!(trip(1), 1, "only the other type has failed since");

    let parked: Vec<Uuid> = db
        .scalar(
            "SELECT array_agg(message_id) FROM wh_outbox WHERE message_type <> 'Shop.Rare'
             AND scheduled_for BETWEEN now() + '10 min' AND now() + '20 min'",
        )
        .await;
    assert_eq!(BTreeSet::from_iter(parked), expected);
}

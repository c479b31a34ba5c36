//! A bad week for the jobs in `docs/jobs`, beside a running service and on a simulated clock.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;
use tempfile::TempDir;
use uuid::Uuid;

use super::change;
use super::circuit_breaker::BREAKER;
use crate::cross_cutting::notify::Webhook;
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::housekeeping::advance_clock;
use crate::support::message::{Message, MessageKind};
use crate::support::worker::{RowOutcome, Worker};

const HEALING_RUNBOOK: &str = include_str!("../../../docs/jobs/transient.toml");
/// How often `check` runs, which is the step of the simulation.
const STEP_MINUTES: i64 = 5;

/// A service that sends events to a receiver that may be down, and commands to one that works.
struct Week {
    db: TestDatabase,
    worker: Worker,
    webhook: Webhook,
    state: TempDir,
    steps: i64,
    is_receiver_down: bool,
    events: BTreeSet<Uuid>,
    poison: Option<Uuid>,
    delivered: BTreeSet<Uuid>,
    posts: Vec<Value>,
}

impl Week {
    async fn start() -> Self {
        let db = TestDatabase::new(Era::EPlus).await;
        let mut week = Self {
            worker: Worker::start(&db).await,
            db,
            webhook: Webhook::start(),
            state: tempfile::tempdir().unwrap(),
            steps: 0,
            is_receiver_down: false,
            events: BTreeSet::new(),
            poison: None,
            delivered: BTreeSet::new(),
            posts: Vec::new(),
        };
        week.check();
        week
    }

    async fn send(&self, kind: MessageKind) -> Uuid {
        let message = Message::new(kind, Uuid::now_v7(), 1);
        message.send(&self.db).await;
        message.id
    }

    /// Lets the service and the jobs run once, and then five minutes pass.
    async fn step(&mut self, new_events: usize) {
        for _ in 0..new_events {
            let event = self.send(MessageKind::Event).await;
            self.events.insert(event);
        }
        let command = self.send(MessageKind::Command).await;

        // A busy service scans only a few dead letters, once an hour (facts §16.3).
        self.steps += 1;
        if new_events == 0 {
            self.worker.scan(200).await.unwrap();
        } else if self.steps % (60 / STEP_MINUTES) == 0 {
            self.worker.scan(20).await.unwrap();
        }
        let has_failures = self.work().await;
        assert!(
            self.delivered.contains(&command),
            "another type has stopped"
        );

        // The other runs of the breaker would only look.
        if has_failures {
            let breaker = Whizbang::new(&self.db).args(["runbook", BREAKER]);
            breaker.run().expect_status(0);
        }
        self.check();
        self.pass(STEP_MINUTES).await;
    }

    /// Tries everything that is due, and returns whether anything failed.
    async fn work(&mut self) -> bool {
        let mut has_failures = false;
        let mut deliver = |id| {
            let error = if self.poison == Some(id) {
                "System.Text.Json.JsonException: The JSON value could not be converted to Money."
            } else if self.is_receiver_down && self.events.contains(&id) {
                "System.TimeoutException: no answer"
            } else {
                assert!(self.delivered.insert(id), "{id} was delivered twice");
                return RowOutcome::Done;
            };
            has_failures = true;
            RowOutcome::Failed(error.to_owned())
        };

        let due =
            "SELECT EXISTS (SELECT FROM wh_outbox WHERE coalesce(scheduled_for <= now(), true))";
        while self.db.scalar(due).await {
            let table = WorkTable::Outbox;
            self.worker.process_batch(table, &mut deliver).await;
        }
        has_failures
    }

    fn check(&mut self) {
        let program = Whizbang::new(&self.db).env("XDG_STATE_HOME", self.state.path());
        // The simulated clock alters the audit log.
        let check = ["check", "-c", "audit-chain=1"];
        let (_, posts) = self.webhook.run(program, "json", &check);
        self.posts.extend(posts);
    }

    async fn heal(&mut self) {
        let file = self.state.path().join("transient.toml");
        std::fs::write(&file, HEALING_RUNBOOK).unwrap();

        let runbook = Whizbang::new(&self.db).args(["runbook"]).args([file]);
        let mut running = runbook.spawn();
        while running.is_running() {
            self.work().await;
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        running.wait().expect_status(0);
    }

    async fn pass(&self, minutes: i64) {
        self.webhook.pass_minutes(minutes);
        advance_clock(&self.db, &format!("{minutes} min")).await;

        // A row counts as paused only while it has the schedule that the audit log records.
        let sql = format!(
            "SET session_replication_role = replica;
             UPDATE whizbang_operator.items
             SET after = after || jsonb_build_object(
                 'scheduled_for', (after ->> 'scheduled_for')::timestamptz - interval '{minutes} min')
             WHERE (after ->> 'scheduled_for')::timestamptz > now();
             RESET session_replication_role"
        );
        self.db.execute(&sql).await;
    }

    /// Waits for longer than an all-clear does.
    async fn calm_down(&mut self) {
        self.step(0).await;
        self.pass(60).await;
        self.step(0).await;
    }

    /// The event and the state of each post.
    fn posted(&self) -> Vec<String> {
        let describe =
            |post: &Value| format!("{} {}", post["event"], post["state"]).replace('"', "");
        self.posts.iter().map(describe).collect()
    }

    fn titles(&self) -> Vec<&Value> {
        self.posts.iter().map(|post| &post["title"]).collect()
    }

    async fn count(&self, rows: &str) -> i64 {
        let sql = format!("SELECT count(*) FROM {rows}");
        self.db.scalar(&sql).await
    }
}

#[tokio::test]
#[ignore = "full suite"]
async fn short_flaps_post_nothing() {
    let mut week = Week::start().await;
    for _ in 0..34 {
        week.is_receiver_down = true;
        week.step(10).await;
        week.is_receiver_down = false;

        // The checks in the middle of a pause find the same as those at its ends.
        week.pass(2 * STEP_MINUTES).await;
        week.step(0).await;
        week.pass(STEP_MINUTES).await;
        week.step(0).await;
        week.pass(95).await;
    }

    assert_eq!(week.posted(), [""; 0], "{:#?}", week.titles());
    let pauses = "whizbang_operator.operations WHERE action = 'park'";
    assert_eq!(week.count(pauses).await, 34);
    assert!(week.delivered.is_superset(&week.events));
}

#[tokio::test]
#[ignore = "full suite"]
async fn an_outage_of_eight_hours_posts_a_handful_and_ends_with_an_all_clear() {
    let mut week = Week::start().await;
    week.is_receiver_down = true;
    for step in 0..8 * 60 / STEP_MINUTES {
        week.step(if step == 0 { 12 } else { 3 }).await;
        if step == 2 * 60 / STEP_MINUTES {
            assert_eq!(week.count("wh_dead_letters").await, 0);
        }
    }
    assert_ne!(week.count("wh_dead_letters").await, 0);

    week.is_receiver_down = false;
    for _ in 0..2 {
        week.heal().await;
        week.step(3).await;
        week.step(3).await;
    }

    // The service leaves these behind if its scan meets a message that it has requeued.
    let close = change(&week.db, "dlq give-up --status detached");
    close.run().expect_status(0);
    week.calm_down().await;

    let posted = week.posted();
    assert!(posted.len() <= 6, "{:#?}", week.titles());
    assert_eq!(posted[..2], ["problem warning", "worse critical"]);
    assert_eq!(
        posted.last().unwrap(),
        "resolved ok",
        "{:#?}",
        week.titles()
    );
    assert!(week.delivered.is_superset(&week.events));

    // It turns critical while the messages still have attempts.
    assert_eq!(week.posts[1]["problems"].as_array().unwrap().len(), 1);
}

#[tokio::test]
#[ignore = "full suite"]
async fn a_poison_message_posts_once() {
    let mut week = Week::start().await;
    week.poison = Some(week.send(MessageKind::Event).await);
    for _ in 0..30 {
        week.step(0).await;
    }

    assert_eq!(week.count("wh_dead_letters").await, 2, "it died twice");
    assert_eq!(week.posted(), ["problem warning"], "{:#?}", week.titles());
}

#[tokio::test]
#[ignore = "full suite"]
async fn a_database_that_is_down_for_an_hour_posts_once_and_then_an_all_clear() {
    let mut week = Week::start().await;
    let name = week.db.name().to_owned();
    let limit = |limit: i32| format!("ALTER DATABASE {name} CONNECTION LIMIT {limit}");

    week.db.execute(&limit(0)).await;
    for _ in 0..60 / STEP_MINUTES {
        week.check();
        week.webhook.pass_minutes(STEP_MINUTES);
    }
    week.db.execute(&limit(-1)).await;
    week.calm_down().await;

    assert_eq!(week.posted(), ["problem unknown", "resolved ok"]);
}

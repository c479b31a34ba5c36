//! A bad week for the jobs in `docs/jobs`, beside a running service and on a simulated clock.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use tempfile::TempDir;
use uuid::Uuid;

use super::circuit_breaker::BREAKER;
use crate::cross_cutting::notify::Webhook;
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::housekeeping::advance_clock;
use crate::support::limit;
use crate::support::living_service::LivingService;
use crate::support::message::{Message, MessageKind};

/// How often `check` runs, which is the step of the simulation.
const STEP_MINUTES: i64 = 5;

/// A service that sends events to a receiver that may be down, and commands to one that works.
struct Week<'d> {
    db: &'d TestDatabase,
    service: LivingService<'d>,
    webhook: Webhook,
    state: TempDir,
    steps: i64,
    is_receiver_down: bool,
    events: Vec<Message>,
    posts: Vec<Value>,
}

impl<'d> Week<'d> {
    async fn start(db: &'d TestDatabase) -> Self {
        let mut week = Self {
            db,
            service: LivingService::start(db).await,
            webhook: Webhook::start(),
            state: tempfile::tempdir().unwrap(),
            steps: 0,
            is_receiver_down: false,
            events: Vec::new(),
            posts: Vec::new(),
        };
        week.check();
        week
    }

    async fn send(&self, kind: MessageKind, stream: Uuid) -> Message {
        let message = Message::new(kind, stream, 1);
        message.send(self.db).await;
        message
    }

    /// Lets the service and the jobs run once, and then five minutes pass.
    async fn step(&mut self, new_events: usize) {
        self.work(new_events).await;
        self.check();
        self.pass(STEP_MINUTES).await;
    }

    /// Lets the service and the breaker run once.
    async fn work(&mut self, new_events: usize) {
        for _ in 0..new_events {
            let event = self.send(MessageKind::Event, Uuid::now_v7()).await;
            self.events.push(event);
        }
        let command = self.send(MessageKind::Command, Uuid::now_v7()).await;

        // A busy service scans only a few dead letters, once an hour (facts §16.3).
        self.steps += 1;
        if new_events == 0 {
            self.service.scan(200).await;
        } else if self.steps % (60 / STEP_MINUTES) == 0 {
            self.service.scan(20).await;
        }

        let failing = self.events.iter().filter(|_| self.is_receiver_down);
        self.service.timing_out = failing.map(|event| event.id).collect();
        let attempts_before = self.count_attempts().await;
        self.service.work().await;
        let has_run = self.service.ran.contains(&command.id);
        assert!(has_run, "another type has stopped");

        // The other runs of the breaker would only look.
        if self.count_attempts().await > attempts_before {
            let breaker = Whizbang::new(self.db).args(["runbook", BREAKER]);
            breaker.run().expect_status(0);
        }
    }

    async fn count_attempts(&self) -> i64 {
        let sql = "SELECT coalesce(sum(attempts), 0) FROM wh_outbox";
        self.db.scalar(sql).await
    }

    fn assert_each_event_ran_once(&self) {
        let ran = BTreeSet::from_iter(&self.service.ran);
        assert_eq!(ran.len(), self.service.ran.len());
        assert!(self.events.iter().all(|event| ran.contains(&event.id)));
    }

    fn check(&mut self) {
        let program = Whizbang::new(self.db).env("XDG_STATE_HOME", self.state.path());
        // The simulated clock alters the audit log.
        let check = ["check", "-c", "audit-chain=1"];
        let (_, posts) = self.webhook.run(program, "json", &check);
        self.posts.extend(posts);
    }

    async fn pass(&self, minutes: i64) {
        limit::restart_timeout();
        self.webhook.pass_minutes(minutes);
        advance_clock(self.db, &format!("{minutes} min")).await;

        // A row counts as paused only while it has the schedule that the audit log records.
        let sql = format!(
            "SET session_replication_role = replica;
             UPDATE whizbang_operator.items
             SET after = after || jsonb_build_object(
                 'scheduled_for', (after ->> 'scheduled_for')::timestamptz - interval '{minutes} min')
             WHERE (after ->> 'scheduled_for')::timestamptz > now() - interval '2 days';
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

#[suite::test(full, era(StandAlone))]
async fn a_few_short_flaps_post_nothing(db: TestDatabase) {
    assert_flaps_post_nothing(&db, 4).await;
}

#[suite::test(full, era(StandAlone))]
async fn short_flaps_post_nothing(db: TestDatabase) {
    assert_flaps_post_nothing(&db, 34).await;
}

async fn assert_flaps_post_nothing(db: &TestDatabase, flap_count: i64) {
    let mut week = Week::start(db).await;
    for _ in 0..flap_count {
        week.is_receiver_down = true;
        week.step(10).await;
        week.is_receiver_down = false;

        // The checks in the middle of a pause find the same as those at its ends.
        week.pass(STEP_MINUTES).await;
        week.step(0).await;
        week.pass(STEP_MINUTES).await;
        week.step(0).await;
        week.pass(95).await;
    }

    assert_eq!(week.posted(), [""; 0], "{:#?}", week.titles());
    let pauses = "whizbang_operator.operations WHERE action = 'park'";
    assert_eq!(week.count(pauses).await, flap_count);
    week.assert_each_event_ran_once();
}

#[suite::test(full, era(StandAlone))]
async fn an_outage_of_ninety_minutes_costs_no_message_its_place(db: TestDatabase) {
    assert_outage_is_survived(&db, 90).await;
}

#[suite::test(full, era(StandAlone))]
async fn an_outage_of_twelve_hours_costs_no_message_its_place_and_posts_a_handful(
    db: TestDatabase,
) {
    let posts = assert_outage_is_survived(&db, 12 * 60).await;

    // No message has died or could overtake, so the all-clear has no warning about order.
    assert_eq!(posts.last().unwrap()["notes"], json!([]), "{posts:#?}");
}

/// Returns what was posted.
async fn assert_outage_is_survived(db: &TestDatabase, minutes: i64) -> Vec<Value> {
    let mut week = Week::start(db).await;
    let mut receipts = Vec::new();

    week.is_receiver_down = true;
    for step in 0..minutes / STEP_MINUTES {
        // After some hours, these are more than a claim looks at.
        for event in &week.events[receipts.len()..] {
            receipts.push(week.send(MessageKind::Command, event.stream).await.id);
        }
        // A trickle is the harder case for the breaker, but bursts are faster to simulate.
        let new_events = match step {
            0 => 10,
            1..24 => 2,
            _ if step % 12 == 0 => 24,
            _ => 0,
        };
        week.work(new_events).await;
        if step % 6 == 0 {
            week.check();
        }
        week.pass(STEP_MINUTES).await;
    }
    assert_eq!(week.count("wh_dead_letters").await, 0);
    let parks = "whizbang_operator.items JOIN whizbang_operator.operations USING (operation_id)
                 WHERE action = 'park'";
    assert!(week.count(parks).await < 400, "a renewal records no item");

    week.is_receiver_down = false;
    for _ in 0..20 / STEP_MINUTES {
        week.step(0).await;
    }
    week.assert_each_event_ran_once();
    let position = |id: Uuid| week.service.ran.iter().position(|ran| *ran == id).unwrap();
    for (event, receipt) in week.events.iter().zip(receipts) {
        assert!(position(event.id) < position(receipt));
    }

    week.calm_down().await;
    let posted = week.posted();
    assert!(posted.len() <= 6, "{:#?}", week.titles());
    assert_eq!(posted[0], "problem warning");
    assert_eq!(posted.last().unwrap(), "resolved ok");

    // The text says how to end the pause, but the command that people paste must only look.
    let problems = week
        .posts
        .iter()
        .flat_map(|post| post["problems"].as_array().unwrap());
    let commands = Vec::from_iter(problems.filter_map(|problem| problem["command"].as_str()));
    assert!(!commands.is_empty());
    assert!(!commands.concat().contains("unpark"), "{commands:?}");
    week.posts
}

#[suite::test(full)]
async fn a_poison_message_posts_once() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let mut week = Week::start(&db).await;
    let poison = week.send(MessageKind::Event, Uuid::now_v7()).await;
    week.service.rejected.insert(poison.id);
    for _ in 0..30 {
        week.step(0).await;
    }

    assert_eq!(week.count("wh_dead_letters").await, 2, "it died twice");
    assert_eq!(week.posted(), ["problem warning"], "{:#?}", week.titles());
}

#[suite::test]
async fn a_database_that_is_down_for_an_hour_posts_once_and_then_an_all_clear() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let mut week = Week::start(&db).await;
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

//! A model-based test of one property: what the overview, `check` and `stream blocked` predict
//! comes true.
//!
//! It generates outages, parks, timers, deploys and dead instances, waits until the default
//! thresholds have passed, and asks. Then the service runs on, without an operator or a new fault.
//! The all-clear means that everything due or backing off runs, and "stuck" means that it doesn't.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::sample::select;
use serde_json::Value;
use uuid::Uuid;

use crate::EXIT_OK;
use crate::support::command::{Output, Whizbang};
use crate::support::data::WorkTable::{self, Inbox, Outbox, Perspective};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::living_service::{Broker, LivingService};
use crate::support::row::Row;
use crate::support::seeds::{generate, seeds};

const RUNS: u64 = 6;
/// The minutes until the `oldest` check is critical.
const THRESHOLD_MINUTES: u64 = 31;
/// Long enough for a message that keeps failing to be dead-lettered.
const FUTURE_MINUTES: u64 = 50;

/// Each stream's queue, and how many messages it gets at a time. Twelve blocked ones can stop a
/// queue, if 110 received events use up the inbox's budget.
const STREAMS: [(WorkTable, i32); 8] = [
    (Outbox, 1),
    (Outbox, 3),
    (Outbox, 12),
    (Inbox, 2),
    (Inbox, 110),
    (Perspective, 2),
    (Perspective, 12),
    (Outbox, 1),
];
const PROJECTIONS: [&str; 2] = ["Revenue", "OrderSummary"];

const PARK: &str = "park --accept-deletion";
const TIMED_PARK: &str = "park --until +24h";

/// These show that the model makes both kinds of prediction.
#[suite::test(quick, each_era(V0_4521, StandAlone, V0_8901))]
async fn chosen_predictions_come_true(db: TestDatabase) {
    assert!(run(db.era(), &[Step::Send(3)]).await.is_all_clear);
    assert!(!run(db.era(), &[Step::Set(Broker::Down)]).await.is_all_clear);

    // The instance has to lease the received events before the other streams get their messages.
    let parks = [
        Step::SendAndPark(4, TIMED_PARK),
        Step::SendAndPark(2, PARK),
        Step::RunFor(1),
    ];
    let stuck = run(db.era(), &parks).await.will_not_run;
    // The parked stream has twelve messages. Before 0.8901.0, they stop the other streams too.
    let stops_outbox = db.era() != Era::V0_8901;
    assert!(stuck.len() >= 12, "{stuck:?}");
    assert_eq!(stuck.len() > 12, stops_outbox, "{stuck:?}");
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901))]
async fn no_outage_gets_an_all_clear(db: TestDatabase) {
    for broker in [Broker::Failing, Broker::Down] {
        assert!(!run(db.era(), &[Step::Set(broker)]).await.is_all_clear);
    }
}

#[suite::test(each_era(V0_1024, V0_2603, V0_4521, StandAlone, V0_8901))]
async fn generated_predictions_come_true(db: TestDatabase) {
    for seed in seeds(RUNS) {
        run(
            db.era(),
            &generate(prop::collection::vec(step(), 1..7), seed),
        )
        .await;
    }
}

#[derive(Clone, Copy, Debug)]
enum Step {
    Send(usize),
    /// Sends messages, and parks the first with these flags.
    SendAndPark(usize, &'static str),
    /// Sends outbox messages, of which the transport rejects the first.
    SendRejected(usize),
    /// Sends an outbox message that is due in three days.
    SendTimer(usize),
    Set(Broker),
    Deploy,
    KillInstance,
    StartInstance,
    RunFor(u64),
}

fn step() -> impl Strategy<Value = Step> {
    let stream = || 0..STREAMS.len();
    let park = select(&[PARK, TIMED_PARK][..]);
    let broker = select(&[Broker::Down, Broker::Down, Broker::Failing, Broker::Up][..]);

    prop_oneof![
        4 => stream().prop_map(Step::Send),
        3 => (stream(), park).prop_map(|(at, park)| Step::SendAndPark(at, park)),
        1 => (0..3_usize).prop_map(Step::SendRejected),
        2 => (0..3_usize).prop_map(Step::SendTimer),
        1 => Just(Step::Deploy),
        3 => broker.prop_map(Step::Set),
        1 => Just(Step::KillInstance),
        1 => Just(Step::StartInstance),
        1 => (1..20_u64).prop_map(Step::RunFor),
    ]
}

#[derive(Debug, Default)]
struct Predictions {
    is_all_clear: bool,
    will_run: BTreeSet<Uuid>,
    will_not_run: BTreeSet<Uuid>,
}

async fn run(era: Era, steps: &[Step]) -> Predictions {
    let db = TestDatabase::new(era).await;
    let mut model = Model {
        db: &db,
        service: LivingService::start(&db).await,
        streams: STREAMS.map(|_| (Uuid::now_v7(), 0)),
    };
    for &step in steps {
        model.apply(step).await;
    }
    // Whatever has happened, the application goes on sending. These messages have no followers,
    // whose wait would give an outage away.
    for stream in [0, 5, 7] {
        model.send(stream).await;
    }

    model.service.run_for(THRESHOLD_MINUTES).await;
    let predictions = model.ask(steps).await;
    model.service.run_for(FUTURE_MINUTES).await;

    let ran = BTreeSet::from_iter(model.service.ran);
    let left = predictions.will_run.difference(&ran).count();
    assert_eq!(left, 0, "due messages didn't run after {steps:?}");
    let escaped = predictions.will_not_run.intersection(&ran).count();
    assert_eq!(escaped, 0, "stuck messages ran after {steps:?}");
    predictions
}

struct Model<'d> {
    db: &'d TestDatabase,
    service: LivingService<'d>,
    /// Each stream's id and version.
    streams: [(Uuid, i32); STREAMS.len()],
}

impl Model<'_> {
    async fn apply(&mut self, step: Step) {
        match step {
            Step::Send(stream) => drop(self.send(stream).await),
            Step::SendAndPark(stream, park) => {
                let first = self.send(stream).await[0];
                let parked = self.whizbang(&format!("{park} {first} --reason r --yes"));
                parked.expect_status(EXIT_OK);
            }
            Step::SendRejected(stream) => {
                let first = self.send(stream).await[0];
                self.service.rejected.insert(first);
            }
            Step::SendTimer(stream) => {
                let timer = Row::outbox().stream(self.streams[stream].0);
                self.db.insert(timer.scheduled_in("72h")).await;
            }
            Step::Deploy => {
                self.service.start_instance().await;
                self.service.kill_instance().await;
            }
            Step::Set(broker) => self.service.broker = broker,
            Step::KillInstance => self.service.kill_instance().await,
            Step::StartInstance => self.service.start_instance().await,
            Step::RunFor(minutes) => self.service.run_for(minutes).await,
        }
    }

    async fn send(&mut self, index: usize) -> Vec<Uuid> {
        let (table, count) = STREAMS[index];
        let (stream, version) = &mut self.streams[index];
        let mut connection = self.db.connect().await;

        let mut ids = Vec::new();
        for _ in 0..count {
            *version += 1;
            let rows = match table {
                Outbox => vec![Row::outbox()],
                Inbox => vec![Row::inbox().unstored()],
                Perspective => {
                    let event = Row::stored_event(*stream, *version)
                        .insert(&mut connection)
                        .await;
                    let item = |name| Row::perspective_event().event(event).perspective(name);
                    PROJECTIONS.map(item).into()
                }
            };
            for row in rows {
                ids.push(row.stream(*stream).insert(&mut connection).await);
            }
        }
        ids
    }

    fn whizbang(&self, line: &str) -> Output {
        Whizbang::new(self.db).args(line.split(' ')).run()
    }

    async fn ask(&mut self, steps: &[Step]) -> Predictions {
        let overview = self.whizbang("overview").expect_status(0).stdout;
        if overview.contains("broker") {
            assert_ne!(
                self.service.broker,
                Broker::Up,
                "{overview} after {steps:?}"
            );
        }

        // Nobody has checked the invariants, which the overview counts as unknown.
        let is_all_clear = [
            "No message is stuck or needs a decision",
            "No problems were found",
        ]
        .iter()
        .any(|all_clear| overview.contains(all_clear))
            || self.whizbang("check").status == EXIT_OK;
        let mut predictions = Predictions {
            is_all_clear,
            ..Predictions::default()
        };
        if is_all_clear {
            predictions.will_run.extend(self.due_rows("true").await);
            predictions.will_run.extend(self.retried_rows().await);
        }

        for lane in self.list("stream blocked --stuck") {
            self.add_stuck(&lane, &mut predictions).await;
        }
        for (stream, _) in self.streams.into_iter().filter(|&(_, version)| version > 0) {
            // The instances would count as gone if asking took long.
            self.service.send_heartbeats().await;
            let lanes = self.list(&format!("stream blocked {stream}"));
            if lanes.iter().all(|lane| lane["state"] == "moving") {
                let in_stream = format!("stream_id = '{stream}'");
                predictions.will_run.extend(self.due_rows(&in_stream).await);
            }
            for lane in lanes.iter().filter(|lane| lane["stalled"] == true) {
                self.add_stuck(lane, &mut predictions).await;
            }
        }
        predictions
    }

    fn list(&self, line: &str) -> Vec<Value> {
        let report = self.whizbang(&format!("{line} -o json")).json();
        report["data"].as_array().unwrap().clone()
    }

    /// Adds the head of a stuck lane, and the followers that are said to wait for it.
    async fn add_stuck(&self, lane: &Value, predictions: &mut Predictions) {
        let head = lane["message_id"].as_str().unwrap();
        predictions.will_not_run.insert(head.parse().unwrap());

        // The screens say that a projection's items can overtake its head.
        if lane["followers"].as_i64() > Some(0) && lane["table"] != "perspective" {
            let stream = lane["stream_id"].as_str().unwrap();
            let behind_head = format!("stream_id = '{stream}' AND id > '{head}'");
            predictions
                .will_not_run
                .extend(self.due_rows(&behind_head).await);
        }
    }

    /// The messages that are backing off. A rejected one is reported later, as poison.
    async fn retried_rows(&self) -> Vec<Uuid> {
        let sql = "SELECT coalesce(array_agg(message_id), '{}') FROM wh_outbox
                   WHERE error IS NOT NULL AND scheduled_for < now() + interval '6 minutes'";
        let mut ids: Vec<Uuid> = self.db.scalar(sql).await;
        ids.retain(|id| !self.service.rejected.contains(id));
        ids
    }

    async fn due_rows(&self, condition: &str) -> Vec<Uuid> {
        let inbox = self.db.era().inbox_states();
        let sql = format!(
            "SELECT coalesce(array_agg(id), '{{}}') FROM (
                 SELECT message_id, stream_id, scheduled_for FROM wh_outbox
                 UNION ALL SELECT message_id, stream_id, scheduled_for FROM {inbox}
                 UNION ALL SELECT event_work_id, stream_id, scheduled_for FROM wh_perspective_events
             ) AS queued (id, stream_id, scheduled_for)
             WHERE coalesce(scheduled_for <= now(), true) AND {condition}"
        );
        self.db.scalar(&sql).await
    }
}

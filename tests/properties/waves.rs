//! Replays random streams with random ids beside the test service, which sends what it claims by id.
//! Meanwhile new messages arrive, publishes fail, and the replay is killed and resumed.
//!
//! Every message is sent once, and the dead letters of a stream in their order. New messages follow
//! them, unless the waves of their stream have ended.

use std::collections::BTreeSet;
use std::time::Duration;

use nix::sys::signal::Signal;
use proptest::prelude::*;
use uuid::Uuid;

use crate::support::change::change;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::living_service::LivingService;
use crate::support::message::{Message, MessageKind};
use crate::support::seeds::{generate, seeds};
use crate::support::worker::Worker;
use crate::{EXIT_CONFLICT, EXIT_OK, EXIT_PARTIAL};

const RUNS: u64 = 4;
const STREAMS: usize = 6;
const MAX_LENGTH: usize = 6;
const STEPS: usize = 12;
const REPLAY: &str = "replay --all --allow-out-of-order --allow-unknown-order --chunk 12";
const LAST_REPLAY: &str = "SELECT operation_id FROM whizbang_operator.operations WHERE action = 'replay' \
                           ORDER BY started_at DESC LIMIT 1";

#[derive(Clone, Copy, Debug)]
enum Step {
    Work,
    /// A new message of this stream, with these bits as its id.
    Arrival(usize, u64),
    /// The next message of this stream fails once.
    Failure(usize),
    KillAndResume,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        4 => Just(Step::Work),
        3 => (0..STREAMS, any::<u64>()).prop_map(|(stream, id)| Step::Arrival(stream, id)),
        1 => (0..STREAMS).prop_map(Step::Failure),
        1 => Just(Step::KillAndResume),
    ]
}

#[suite::test(era(V0_4521))]
async fn a_replay_sends_every_stream_once_and_in_order(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    for seed in seeds(RUNS) {
        let ids = prop::collection::vec(any::<u64>(), 1..=MAX_LENGTH);
        let streams = prop::collection::vec(ids, STREAMS);
        let (ids, steps) = generate((streams, prop::collection::vec(step(), STEPS)), seed);

        let mut streams = Vec::new();
        for ids in ids {
            streams.push(Stream::dead_letter(&db, &ids).await);
        }
        replay(&db, &mut service, &mut streams, &steps).await;
        for stream in streams {
            stream.check(&service.ran, seed);
        }
    }
}

struct Stream {
    id: Uuid,
    messages: Vec<Uuid>,
    dead_letter_count: usize,
    /// Whether new messages must follow its dead letters.
    is_strict: bool,
}

impl Stream {
    async fn dead_letter(db: &TestDatabase, ids: &[u64]) -> Self {
        let mut stream = Self {
            id: Uuid::now_v7(),
            messages: Vec::new(),
            dead_letter_count: ids.len(),
            is_strict: true,
        };
        for &id in ids {
            stream.emit(db, id).await;
        }

        let mut worker = Worker::start(db).await;
        for &id in &stream.messages {
            let letter = worker.dead_letter(WorkTable::Outbox, id, Some("System.TimeoutException"));
            letter.await.unwrap();
        }
        worker.crash().await;
        stream
    }

    async fn emit(&mut self, db: &TestDatabase, id_bits: u64) {
        let number = i32::try_from(self.messages.len() + 1).unwrap();
        let (time, _) = self.id.as_u64_pair();
        let message = Message {
            id: Uuid::from_u64_pair(time, 1 << 63 | id_bits >> 2),
            ..Message::new(MessageKind::Event, self.id, number)
        };
        message.send(db).await;
        self.messages.push(message.id);
    }

    /// Whether a message that arrives now is sure to be seen before the last wave is released.
    ///
    /// That takes a due message ahead of the waves. One behind them doesn't delay their release.
    async fn has_waves_to_go(&self, db: &TestDatabase) -> bool {
        db.scalar(&format!(
            "SELECT (min(created_at) FILTER (WHERE scheduled_for IS NULL)
                     < min(created_at) FILTER (WHERE scheduled_for > now())) IS TRUE
             FROM wh_outbox WHERE stream_id = '{}'",
            self.id
        ))
        .await
    }

    fn check(&self, ran: &[Uuid], seed: u64) {
        let places = ran
            .iter()
            .filter_map(|id| self.messages.iter().position(|it| it == id));
        let places = Vec::from_iter(places);
        let all = Vec::from_iter(0..self.messages.len());

        let mut sorted = places.clone();
        sorted.sort_unstable();
        assert_eq!(sorted, all, "seed {seed}");
        let ordered = places
            .iter()
            .filter(|&&place| self.is_strict || place < self.dead_letter_count);
        assert!(ordered.is_sorted(), "seed {seed}: {places:?}");
    }
}

async fn replay(
    db: &TestDatabase,
    service: &mut LivingService<'_>,
    streams: &mut [Stream],
    steps: &[Step],
) {
    let mut running = change(db, REPLAY).spawn();
    db.wait_until("SELECT count(*) > 0 FROM wh_outbox").await;

    for &step in steps {
        match step {
            Step::Work => service.work().await,
            Step::Arrival(index, id) if streams[index].has_waves_to_go(db).await => {
                streams[index].emit(db, id).await;
            }
            Step::Arrival(..) => {}
            Step::Failure(index) => {
                let stream = &mut streams[index];
                stream.is_strict = false;
                // A transport that fails one message of a batch would itself reorder the stream.
                service.timing_out = BTreeSet::from_iter(stream.messages.iter().copied());
                service.work().await;
                service.timing_out.clear();
            }
            Step::KillAndResume => {
                running.signal(Signal::SIGKILL);
                running.wait();
                let operation: Uuid = db.scalar(LAST_REPLAY).await;
                running = change(db, &format!("operation resume {operation}")).spawn();
            }
        }
        tokio::time::sleep(Duration::from_millis(30)).await;
    }

    let output = service.work_beside(running).await;
    let statuses = [EXIT_OK, EXIT_PARTIAL, EXIT_CONFLICT];
    assert!(statuses.contains(&output.status), "{output:#?}");

    // The failed messages go after their back-offs, and the same command sends those that have returned.
    db.execute("UPDATE wh_outbox SET scheduled_for = now() WHERE error IS NOT NULL")
        .await;
    service.work().await;
    let output = service.work_beside(change(db, REPLAY).spawn()).await;
    output.expect_status(EXIT_OK);
}

//! Replays random streams with random ids beside the test service, which sends what it claims by id.
//! Meanwhile new messages arrive, publishes fail, a colleague retries or parks messages, and the
//! replay is cancelled, or killed with or without a resume.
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
use crate::support::housekeeping::advance_clock;
use crate::support::living_service::LivingService;
use crate::support::message::{Message, MessageKind};
use crate::support::seeds::{generate, seeds};
use crate::support::worker::Worker;
use crate::{EXIT_CONFLICT, EXIT_OK, EXIT_PARTIAL};

const RUNS: u64 = 6;
const STREAMS: usize = 6;
const MAX_LENGTH: usize = 6;
const STEPS: usize = 12;
const REPLAY: &str = "replay --all --allow-out-of-order --allow-unknown-order --chunk 12";
const LAST_REPLAY: &str = "SELECT operation_id FROM whizbang_operator.operations WHERE action = 'replay' \
                           ORDER BY started_at DESC LIMIT 1";

const IS_HEALTHY: &str =
    "SELECT count(*) = 0 FROM wh_outbox WHERE error IS NOT NULL OR scheduled_for = 'infinity'";
/// In seconds, for streams as short as these.
const LONGEST_ABANDONED_WAIT: usize = 900;

#[derive(Clone, Copy, Debug)]
enum Step {
    Work,
    /// A new message of this stream, with these bits as its id.
    Arrival(usize, u64),
    /// The next message of this stream fails once.
    Failure(usize),
    KillAndResume,
    Cancel,
    Retry,
    /// Parks a message of this stream that waits in a later wave.
    Park(usize),
    /// The service has to send the rest by itself.
    Kill,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        8 => Just(Step::Work),
        6 => (0..STREAMS, any::<u64>()).prop_map(|(stream, id)| Step::Arrival(stream, id)),
        2 => (0..STREAMS).prop_map(Step::Failure),
        2 => Just(Step::KillAndResume),
        1 => Just(Step::Cancel),
        2 => Just(Step::Retry),
        2 => (0..STREAMS).prop_map(Step::Park),
        2 => Just(Step::Kill),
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

    async fn park_one(&mut self, db: &TestDatabase) {
        let second_waiting = format!(
            "SELECT (array_agg(message_id ORDER BY created_at) FILTER (WHERE scheduled_for > now()))[2]
             FROM wh_outbox WHERE stream_id = '{}' HAVING bool_and(error IS NULL AND scheduled_for IS DISTINCT FROM 'infinity')",
            self.id
        );
        if let Some(id) = db
            .scalar::<Option<Uuid>>(&format!("SELECT ({second_waiting})"))
            .await
        {
            change(db, &format!("park {id}")).run();
            self.is_strict = false;
        }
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
            Step::Cancel => {
                let operation: Uuid = db.scalar(LAST_REPLAY).await;
                let cancel = change(db, &format!("operation cancel {operation}"));
                service.work_beside(cancel.spawn()).await;
                relax(streams);
            }
            Step::Retry => drop(change(db, "retry --table outbox --all").run()),
            Step::Park(index) => streams[index].park_one(db).await,
            Step::Kill if db.scalar(IS_HEALTHY).await => {
                running.signal(Signal::SIGKILL);
                running.wait();
                relax(streams);
                leave_to_service(db, service).await;
                return send_the_rest(db, service).await;
            }
            Step::Kill => {}
        }
        tokio::time::sleep(Duration::from_millis(30)).await;
    }

    let output = service.work_beside(running).await;
    let statuses = [EXIT_OK, EXIT_PARTIAL, EXIT_CONFLICT];
    assert!(statuses.contains(&output.status), "{output:#?}");
    send_the_rest(db, service).await;
}

/// Lets new messages overtake the dead letters, because the waves of all streams have ended.
fn relax(streams: &mut [Stream]) {
    for stream in streams {
        stream.is_strict = false;
    }
}

/// An idle worker looks for work every 20 seconds.
async fn leave_to_service(db: &TestDatabase, service: &mut LivingService<'_>) {
    for _ in 0..LONGEST_ABANDONED_WAIT / 20 {
        service.work().await;
        if db.scalar("SELECT count(*) = 0 FROM wh_outbox").await {
            return;
        }
        advance_clock(db, "20 seconds").await;
    }
    panic!("the abandoned waves have not left");
}

/// The failed messages go after their back-offs, and the same command sends those that have
/// returned. A parked message has to wait for those before it, and the rest for it.
async fn send_the_rest(db: &TestDatabase, service: &mut LivingService<'_>) {
    db.execute("UPDATE wh_outbox SET scheduled_for = now() WHERE error IS NOT NULL")
        .await;
    service.work().await;

    let mut last_round = None;
    for _ in 0..MAX_LENGTH {
        let replay = service.work_beside(change(db, REPLAY).spawn()).await;
        if replay.status == EXIT_OK && db.scalar("SELECT count(*) = 0 FROM wh_outbox").await {
            return;
        }
        last_round = Some([replay, change(db, "unpark --all").run()]);
        service.work().await;
    }
    panic!("some messages can't be sent: {last_round:#?}");
}

//! A simulated service that runs by itself, as the library's workers do (facts §18).
//!
//! A [`Worker`] does what a test tells it to. Here a test only sets the conditions and lets time
//! pass. The workers call `claim_work` and the fetch functions: those of a real schema, or else the
//! stand-ins in `tests/fixtures/worker_functions.sql`. Era 0.8901 has its own fetches of messages.

use std::collections::BTreeSet;
use std::time::Duration;

use sqlx::postgres::PgRow;
use sqlx::{AssertSqlSafe, FromRow};
use uuid::Uuid;
use whizbang::testing::tables;

use super::command::{Output, Running};
use super::data::WorkTable;
use super::database::{SCHEMA, TestDatabase};
use super::era::Era;
use super::housekeeping::{advance_clock, age_messages};
use super::real_schema;
use super::worker::Worker;

pub const UNREACHABLE: &str = "RabbitMQ.Client.Exceptions.BrokerUnreachableException: None of the \
                               specified endpoints were reachable";
pub const TOO_LARGE: &str =
    "System.InvalidOperationException: The message is larger than the broker allows.";

/// The time between two rounds of work. A lease outlasts one such step, but not two.
const STEP: Duration = Duration::from_secs(200);
const MAX_ATTEMPTS: i32 = 10;
/// How many streams an instance asks for, unless it holds as many inbox rows as its budget allows.
const STREAM_WINDOW: i32 = 25;
const INBOX_BUDGET: i64 = 100;
/// How many outbox rows one claim may lease, in all and of one stream.
const MAX_OUTBOX_ROWS: i32 = 1000;
const OUTBOX_RUN_LENGTH: i32 = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Broker {
    Up,
    /// The connection is closed. From 0.2624 on, the workers notice that and don't try to publish.
    Down,
    /// Every attempt to publish fails.
    Failing,
}

pub struct LivingService<'d> {
    db: &'d TestDatabase,
    instances: Vec<Worker>,
    /// The schema of the functions that the workers call.
    functions: &'static str,
    pub broker: Broker,
    /// The outbox messages that the transport rejects, while it sends the others of their batch.
    pub rejected: BTreeSet<Uuid>,
    /// The outbox messages whose receiver doesn't answer, which fails their whole batch.
    pub timing_out: BTreeSet<Uuid>,
    /// The messages and projection items that have run, in order.
    pub ran: Vec<Uuid>,
}

#[derive(FromRow)]
struct FetchedMessage {
    message_id: Uuid,
    stream_id: Option<Uuid>,
    attempts: i32,
}

impl<'d> LivingService<'d> {
    /// Starts the service with one instance.
    pub async fn start(db: &'d TestDatabase) -> Self {
        let functions = install_worker_functions(db).await;

        Self {
            db,
            instances: vec![Worker::start(db).await],
            functions,
            broker: Broker::Up,
            rejected: BTreeSet::new(),
            timing_out: BTreeSet::new(),
            ran: Vec::new(),
        }
    }

    pub async fn start_instance(&mut self) {
        self.instances.push(Worker::start(self.db).await);
    }

    /// Kills the oldest instance just after it has claimed work.
    pub async fn kill_instance(&mut self) {
        if !self.instances.is_empty() {
            let mut worker = self.instances.remove(0);
            self.claim_work(&mut worker).await;
            worker.crash().await;
        }
    }

    pub async fn send_heartbeats(&mut self) {
        for worker in &mut self.instances {
            worker.send_heartbeat().await;
        }
    }

    /// Lets an instance requeue up to `limit` dead letters.
    pub async fn scan(&mut self, limit: i32) {
        self.instances[0].scan(limit).await.unwrap();
    }

    /// Lets the service work for at least this many minutes.
    pub async fn run_for(&mut self, minutes: u64) {
        let step = format!("{} seconds", STEP.as_secs());
        self.work().await;
        for _ in 0..(minutes * 60).div_ceil(STEP.as_secs()) {
            advance_clock(self.db, &step).await;
            age_messages(self.db, &step).await;
            self.work().await;
        }
    }

    /// Lets the instances poll until none makes progress. No time passes.
    pub async fn work(&mut self) {
        self.send_heartbeats().await;
        let mut instances = std::mem::take(&mut self.instances);

        // A poll without progress may still have claimed only a part of what is due.
        let mut idle_polls = 0;
        while idle_polls < 2 {
            idle_polls += 1;
            for worker in &mut instances {
                let held_before = self.count_held_inbox_rows(worker).await;
                let finished_count = self.poll(worker).await;

                // Beyond its budget, an instance leases one more inbox row with each poll.
                if finished_count > 0 || self.count_held_inbox_rows(worker).await > held_before {
                    idle_polls = 0;
                }
            }
        }
        self.instances = instances;
    }

    /// Works until a command has ended, and then until nothing is left.
    pub async fn work_beside(&mut self, mut command: Running) -> Output {
        while command.is_running() {
            self.work().await;
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        self.work().await;
        command.wait()
    }

    /// Returns the number of rows that have left their queues or failed.
    async fn poll(&mut self, worker: &mut Worker) -> usize {
        let streams = self.claim_work(worker).await;
        let in_queue = |queue: &str| -> Vec<Uuid> {
            let listed = streams.iter().filter(|(source, _)| source == queue);
            listed.filter_map(|&(_, stream)| stream).collect()
        };

        self.publish(worker, &in_queue("outbox")).await
            + self.dispatch(worker, &in_queue("inbox")).await
            + self.project(worker, &in_queue("perspective_stream")).await
    }

    /// Passes the bounds that a worker has by default. Without them, a real schema leases only one
    /// row for each stream of the window.
    async fn claim_work(&self, worker: &mut Worker) -> Vec<(String, Option<Uuid>)> {
        let headroom = INBOX_BUDGET - self.count_held_inbox_rows(worker).await;
        let sql = format!(
            "SELECT source::text, coalesce(work_stream_id, work_id)
             FROM {}.claim_work($1, 'Shop.Orders', 'orders-1', 1, {}, p_max_rows => {},
                 p_max_outbox_rows => {MAX_OUTBOX_ROWS}, p_outbox_run_length => {OUTBOX_RUN_LENGTH})",
            self.functions,
            if headroom > 0 { STREAM_WINDOW } else { 1 },
            headroom.max(1),
        );
        let claim = sqlx::query_as(AssertSqlSafe(sql)).bind(worker.instance());
        claim.fetch_all(worker.connection()).await.unwrap()
    }

    async fn count_held_inbox_rows(&self, worker: &mut Worker) -> i64 {
        let table = self.db.era().inbox_states();
        let sql = format!("SELECT count(*) FROM {table} WHERE instance_id = $1");
        let count = sqlx::query_scalar(AssertSqlSafe(sql)).bind(worker.instance());
        count.fetch_one(worker.connection()).await.unwrap()
    }

    /// Calls a fetch function. In `call`, `$1` stands for the streams and `$2` for the instance.
    async fn fetch<T>(
        &self,
        worker: &mut Worker,
        columns: &str,
        call: &str,
        streams: &[Uuid],
    ) -> Vec<T>
    where
        T: for<'r> FromRow<'r, PgRow> + Send + Unpin,
    {
        if streams.is_empty() {
            return Vec::new();
        }
        let is_in_service = self.db.era() >= Era::V0_8901 && call.starts_with("fetch_");
        let schema = if is_in_service {
            SCHEMA
        } else {
            self.functions
        };
        let sql = format!("SELECT {columns} FROM {schema}.{call}");
        let fetch = sqlx::query_as(AssertSqlSafe(sql))
            .bind(streams)
            .bind(worker.instance());
        fetch.fetch_all(worker.connection()).await.unwrap()
    }

    /// Does what the outbox's worker does (facts §18.1, §18.2).
    async fn publish(&mut self, worker: &mut Worker, streams: &[Uuid]) -> usize {
        let call = if self.db.era() >= Era::StandAlone {
            "fetch_outbox_batch_in_stream_order($1, $2)"
        } else {
            "fetch_outbox_batch($1, $2) ORDER BY stream_id, message_id"
        };
        let fetched: Vec<FetchedMessage> = self.fetch(worker, "*", call, streams).await;

        let sees_broker_down = self.broker == Broker::Down && self.db.era() >= Era::V0_2624;
        if sees_broker_down || self.is_read_only().await {
            let renew = sqlx::query(
                "UPDATE wh_outbox SET lease_expiry = now() + interval '5 minutes'
                 WHERE message_id = ANY ($1)",
            );
            let ids = Vec::from_iter(fetched.iter().map(|message| message.message_id));
            renew.bind(ids).execute(worker.connection()).await.unwrap();
            return 0;
        }

        for batch in fetched.chunk_by(|one, next| one.stream_id == next.stream_id) {
            self.publish_stream(worker, batch).await;
        }
        fetched.len()
    }

    /// Whether the operating mode holds the outbox. That looks like a broker that is down.
    async fn is_read_only(&self) -> bool {
        let is_requested = "SELECT EXISTS (SELECT FROM wh_operating_state WHERE mode = 'ReadOnly')";
        self.db.era() >= Era::V0_8901 && self.db.scalar(is_requested).await
    }

    async fn publish_stream(&mut self, worker: &mut Worker, batch: &[FetchedMessage]) {
        let mut sent = Vec::new();
        let mut failures = Vec::new();
        let times_out = batch
            .iter()
            .any(|message| self.timing_out.contains(&message.message_id));
        for &FetchedMessage {
            message_id: id,
            attempts,
            ..
        } in batch
        {
            if attempts > MAX_ATTEMPTS {
                worker.give_up(WorkTable::Outbox, id).await;
            } else if self.broker != Broker::Up {
                failures.push((id, UNREACHABLE));
            } else if times_out {
                failures.push((id, "System.TimeoutException: no answer"));
            } else if self.rejected.contains(&id) {
                failures.push((id, TOO_LARGE));
            } else {
                sent.push(id);
            }
        }
        self.finish(worker, tables::WorkTable::Outbox, sent).await;

        // From 0.2603 on, the first failure returns the rest of the stream.
        if self.db.era() >= Era::V0_2603 {
            failures.truncate(1);
        }
        for (id, error) in failures {
            worker.fail(WorkTable::Outbox, id, error).await;
        }
    }

    /// Completes inbox rows. The worker does so even if an ordinary receptor throws (facts §18.3).
    async fn dispatch(&mut self, worker: &mut Worker, streams: &[Uuid]) -> usize {
        let call = if self.db.era() >= Era::V0_8901 {
            "fetch_inbox_batch_stored($1, $2)"
        } else {
            "fetch_inbox_batch($1, $2)"
        };
        let fetched: Vec<(Uuid,)> = self.fetch(worker, "message_id", call, streams).await;
        let ids = fetched.into_iter().map(|(id,)| id).collect();
        self.finish(worker, tables::WorkTable::Inbox, ids).await
    }

    /// Applies all due items of these streams, and moves their cursors (facts §18.4).
    async fn project(&mut self, worker: &mut Worker, streams: &[Uuid]) -> usize {
        let columns = "out_event_work_id, out_stream_id, out_perspective_name::text, out_event_id";
        let mut items: Vec<(Uuid, Uuid, String, Uuid)> = self
            .fetch(worker, columns, "get_stream_events($2, $1)", streams)
            .await;
        if self.db.era() < Era::StandAlone {
            items.sort_by_key(|&(_, stream, _, event)| (stream, event));
        }

        for (_, stream, projection, event) in &items {
            let advance = sqlx::query(
                "INSERT INTO wh_perspective_cursors (stream_id, perspective_name, last_event_id, status)
                 VALUES ($1, $2, $3, 2)
                 ON CONFLICT (stream_id, perspective_name) DO UPDATE SET last_event_id = $3",
            );
            let advance = advance.bind(stream).bind(projection).bind(event);
            advance.execute(worker.connection()).await.unwrap();
        }
        let ids = items.iter().map(|&(id, ..)| id).collect();
        self.finish(worker, tables::WorkTable::Perspective, ids)
            .await
    }

    async fn finish(
        &mut self,
        worker: &mut whizbang::testing::worker::Worker,
        table: tables::WorkTable,
        ids: Vec<Uuid>,
    ) -> usize {
        if ids.is_empty() {
            return 0;
        }
        let completed = worker.complete(table, &ids).await.unwrap();
        self.ran.extend(ids);
        completed.len()
    }
}

/// Returns the schema of the functions that the workers call. A real schema has them already.
pub async fn install_worker_functions(db: &TestDatabase) -> &'static str {
    if real_schema::replaces(db.era()) {
        return SCHEMA;
    }
    db.execute(&stand_ins(db.era())).await;
    "workers"
}

fn stand_ins(era: Era) -> String {
    let run_arguments = if era >= Era::V0_2603 {
        ", p_outbox_run_length, p_max_streams"
    } else {
        ""
    };
    let is_runnable = if era >= Era::V0_4521 {
        "stream_id IS NOT NULL AND (NOT is_event OR chain_emitted_at IS NOT NULL)"
    } else {
        "true"
    };

    // Up to 0.4521, the workers sort by message id alone.
    let (outbox_position, inbox_position, event_version) = if era >= Era::StandAlone {
        ("emission_position", "i.arrival_position", "e.version")
    } else {
        ("message_id", "r.message_id", "NULL::integer")
    };

    include_str!("../fixtures/worker_functions.sql")
        .replace("{inbox_states}", era.inbox_states())
        .replace("{run_arguments}", run_arguments)
        .replace("{is_runnable}", is_runnable)
        .replace("{outbox_position}", outbox_position)
        .replace("{inbox_position}", inbox_position)
        .replace("{event_version}", event_version)
}

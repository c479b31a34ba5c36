//! Simulates the service's instances in the demo.
//!
//! The outage is over: messages that hit broker errors or timeouts now succeed, while bad messages
//! fail again.

use std::time::{Duration, Instant};

use sqlx::FromRow;
use sqlx::postgres::PgConnection;
use tokio::time::{sleep, timeout};
use uuid::Uuid;

use super::database::DemoDatabase;
use super::incident::SCHEMA;
use super::worker::{Worker, WorkerVersion};
use crate::domain::replay::waves::MARK_OFFSET;
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;

/// Words of the errors in `sql/02_errors.sql` whose cause has gone away. A dead letter's reason
/// can't tell, because it is the same for every row that has used up its attempts.
const PASSING_ERRORS: [&str; 8] = [
    "(ServiceTimeout)",
    "(ServiceBusy)",
    "Publish timed out",
    "HttpClient.Timeout",
    "Too Many Requests",
    "deadlock detected",
    "idx_event_store_stream",
    "without a reported outcome",
];

/// Reads the generation that `sql/03_service.sql` has given the service. It differs in the demos of
/// earlier releases.
const READ_GENERATION: &str = "SELECT format('whizbang/%s+8c1f2e7', library_version) FROM wh_schema_versions WHERE notes = 'demo'";

/// This worker sends by id, as Whizbang 0.4521.0 does. It also runs on the stand-alone schema, which
/// earlier demos have.
const WORKER_VERSION: WorkerVersion = WorkerVersion::V0_2624;

/// How many rows an instance claims at a time. It finishes its batch before it stops.
const BATCH_SIZE: i32 = 500;

/// How long to sleep when idle.
const IDLE_SLEEP: Duration = Duration::from_millis(100);

/// A generous limit for finishing the last batch.
const GRACE_PERIOD: Duration = Duration::from_secs(30);

/// Short timeouts and leases keep the worker from waiting on a user's locks or holding unfinished
/// rows.
const SESSION_SETTINGS: &str =
    "SET search_path = orders; SET lock_timeout = '1s'; SET statement_timeout = '5s'";
const LEASE: Duration = Duration::from_secs(10);

/// Message counts by outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WorkerTally {
    pub processed: i64,
    /// Processed messages that came back from the dead letters.
    pub replayed: i64,
    /// Processed messages that had failed before.
    pub retried: i64,
    pub failed: i64,
    pub dead_lettered: i64,
}

#[derive(FromRow)]
struct ClaimedRow {
    id: Uuid,
    failed_before: bool,
    replayed: bool,
    error: Option<String>,
    reason: i32,
}

impl ClaimedRow {
    /// The error with which the row fails again, if it does.
    fn lasting_error(&self) -> Option<&str> {
        let error = self.error.as_deref()?;
        let has_passed = PASSING_ERRORS.iter().any(|words| error.contains(words));
        (!has_passed).then_some(error)
    }
}

/// How long to work.
#[derive(Clone, Copy, Debug)]
pub enum WorkDuration {
    /// Work until no message can run, but no longer than this. Short waits are skipped.
    UntilIdle(Duration),
    /// Work for this long, even if there is nothing to do.
    Fixed(Duration),
}

impl WorkDuration {
    fn max_duration(self) -> Duration {
        let (Self::UntilIdle(duration) | Self::Fixed(duration)) = self;
        duration
    }
}

/// Processes messages as each registered instance, until the time is up or `is_interrupted` returns
/// true. Fails if another version of whizbang created the incident.
pub async fn work(
    database: &DemoDatabase,
    duration: WorkDuration,
    is_interrupted: impl Fn() -> bool,
) -> Result<WorkerTally> {
    let started_at = Instant::now();
    let should_stop = || is_interrupted() || started_at.elapsed() >= duration.max_duration();

    let rounds = run_rounds(database, duration, should_stop);
    match timeout(duration.max_duration() + GRACE_PERIOD, rounds).await {
        Ok(result) => result,
        Err(_) => Err(Error::new(
            ExitStatus::Failed,
            "the demo server is not responding",
        )),
    }
}

/// Sends the messages that later waves wait for, until `should_stop` returns true. The rest of the incident
/// stays as it is.
pub async fn send_waves(database: &DemoDatabase, should_stop: impl Fn() -> bool) -> Result<()> {
    let mut connection = connect(database).await?;
    let instance = sqlx::query_scalar("SELECT instance_id FROM wh_service_instances LIMIT 1");
    let instance = instance
        .fetch_one(&mut connection)
        .await
        .map_err(worker_error)?;
    let generation = sqlx::query_scalar(READ_GENERATION).fetch_one(&mut connection);
    let generation: String = generation.await.map_err(worker_error)?;
    let mut worker = Worker::new(connection, instance, WORKER_VERSION, &generation);

    while !should_stop() {
        let round = async {
            let ids: Vec<Uuid> = sqlx::query_scalar(include_str!("sql/claim_waves.sql"))
                .bind(instance)
                .bind(MARK_OFFSET.as_secs_f64())
                .fetch_all(worker.connection())
                .await?;
            process_batch(
                &mut worker,
                WorkTable::Outbox,
                &ids,
                &mut WorkerTally::default(),
            )
            .await
        };
        match round.await {
            Err(error) if !is_contention(&error) => return Err(worker_error(error)),
            _ => sleep(IDLE_SLEEP).await,
        }
    }
    Ok(())
}

async fn run_rounds(
    database: &DemoDatabase,
    duration: WorkDuration,
    should_stop: impl Fn() -> bool,
) -> Result<WorkerTally> {
    let mut workers = connect_workers(database).await?;
    let mut tally = WorkerTally::default();
    let mut was_idle = false;

    while !should_stop() {
        let previous_tally = tally;
        let mut was_contended = false;
        for (index, worker) in workers.iter_mut().enumerate() {
            // Like the service, recover dead letters only while idle (facts §16.3). One scan is
            // enough, and a second would hold those whose messages the first has just requeued.
            let should_scan = was_idle && index == 0;
            match run_round(worker, should_scan, &should_stop, &mut tally).await {
                Ok(()) => {}
                Err(error) if is_contention(&error) => was_contended = true,
                Err(error) => return Err(worker_error(error)),
            }
        }

        // Time passes first, because a scan would hold the letters of messages that still wait.
        let runs_until_idle = matches!(duration, WorkDuration::UntilIdle(_));
        let is_idle =
            tally == previous_tally && !(runs_until_idle && skip_ahead(&mut workers).await?);
        if is_idle && was_idle {
            if runs_until_idle && !was_contended {
                break;
            }
            sleep(IDLE_SLEEP).await;
        }
        was_idle = is_idle;
    }

    Ok(tally)
}

/// Lets time pass, so that nobody has to sit through ten backoffs. Returns whether more messages
/// may now be able to run.
async fn skip_ahead(workers: &mut [Worker]) -> Result<bool> {
    let Some(worker) = workers.first_mut() else {
        return Ok(false);
    };

    let query = sqlx::query_scalar::<_, i64>(include_str!("sql/skip_ahead.sql"));
    match query.fetch_one(worker.connection()).await {
        Ok(due_count) => Ok(due_count > 0),
        Err(error) if is_contention(&error) => Ok(true),
        Err(error) => Err(worker_error(error)),
    }
}

/// Connects one worker for each registered instance, which counts as its restart.
async fn connect_workers(database: &DemoDatabase) -> Result<Vec<Worker>> {
    let mut connection = connect(database).await?;
    let restart = "WITH restarted AS (
                       UPDATE wh_service_instances SET started_at = now() RETURNING instance_id
                   )
                   SELECT instance_id FROM restarted ORDER BY 1";
    let instance_ids: Vec<Uuid> = sqlx::query_scalar(restart)
        .fetch_all(&mut connection)
        .await
        .map_err(worker_error)?;

    let generation: String = sqlx::query_scalar(READ_GENERATION)
        .fetch_one(&mut connection)
        .await
        .map_err(worker_error)?;

    let mut workers = Vec::new();
    for instance in instance_ids {
        let connection = connect(database).await?;
        let mut worker = Worker::new(connection, instance, WORKER_VERSION, &generation);
        worker.lease = LEASE;
        worker.batch_size = BATCH_SIZE;
        worker.run_length = BATCH_SIZE;
        workers.push(worker);
    }

    Ok(workers)
}

async fn connect(database: &DemoDatabase) -> Result<PgConnection> {
    let mut connection = database.connect().await?;
    debug_assert!(SESSION_SETTINGS.contains(SCHEMA));
    sqlx::raw_sql(SESSION_SETTINGS)
        .execute(&mut connection)
        .await
        .map_err(worker_error)?;
    Ok(connection)
}

/// Claims and finishes one batch from each table, optionally after recovering due dead letters.
async fn run_round(
    worker: &mut Worker,
    should_scan: bool,
    should_stop: &impl Fn() -> bool,
    tally: &mut WorkerTally,
) -> sqlx::Result<()> {
    if should_scan {
        worker.scan(BATCH_SIZE).await?;
    }
    for table in WorkTable::ALL {
        if should_stop() {
            break;
        }
        let ids = worker.claim(table).await?;
        if !ids.is_empty() {
            process_batch(worker, table, &ids, tally).await?;
        }
    }
    Ok(())
}

async fn process_batch(
    worker: &mut Worker,
    table: WorkTable,
    ids: &[Uuid],
    tally: &mut WorkerTally,
) -> sqlx::Result<()> {
    let claimed: Vec<ClaimedRow> = sqlx::query_as(include_str!("sql/claimed.sql"))
        .bind(ids)
        .bind(table.wh_name())
        .fetch_all(worker.connection())
        .await?;
    let exhausted_ids = worker.find_exhausted(table, ids).await?;

    let mut succeeded = Vec::new();
    for message in claimed {
        if exhausted_ids.contains(&message.id) {
            if worker.give_up(table, message.id).await?.is_some() {
                tally.dead_lettered += 1;
            }
        } else if let Some(error) = message.lasting_error() {
            worker
                .fail(table, message.id, message.reason, error)
                .await?;
            tally.failed += 1;
        } else {
            succeeded.push(message);
        }
    }

    let succeeded_ids: Vec<Uuid> = succeeded.iter().map(|message| message.id).collect();
    if table == WorkTable::Outbox {
        sqlx::query(include_str!("sql/effects.sql"))
            .bind(&succeeded_ids)
            .execute(worker.connection())
            .await?;
    }

    let completed_ids = worker.complete(table, &succeeded_ids).await?;
    for message in succeeded
        .iter()
        .filter(|message| completed_ids.contains(&message.id))
    {
        tally.processed += 1;
        if message.replayed {
            tally.replayed += 1;
        }
        if message.failed_before {
            tally.retried += 1;
        }
    }

    Ok(())
}

/// Whether the error comes from contention: a lock timeout, a statement timeout or a deadlock.
fn is_contention(error: &sqlx::Error) -> bool {
    let code = error.as_database_error().and_then(|error| error.code());
    code.is_some_and(|code| ["55P03", "57014", "40P01"].contains(&code.as_ref()))
}

fn worker_error(error: sqlx::Error) -> Error {
    Error::new(
        ExitStatus::Failed,
        "the worker cannot process the demo's messages",
    )
    .because(error)
    .hint(format!(
        "recreate the incident with {}",
        command!("demo start --fresh")
    ))
}

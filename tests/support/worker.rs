//! A simulated service instance that does what a test tells it to. Use it only on a test's own
//! database, because it registers as an instance and uses up attempts (facts §3.3).

use std::ops::{Deref, DerefMut};

use sqlx::Connection;
use uuid::Uuid;
use whizbang::testing::tables;
use whizbang::testing::worker;

use super::data::{GENERATION, WorkTable};
use super::database::TestDatabase;
use super::era::Era;
use super::inbox_chain::{self, ChainOutcome};
use super::row::{Row, time};

/// The failure reason that the worker reports.
const TRANSPORT_EXCEPTION: i32 = 2;

/// The outcome that a test chooses for a claimed row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowOutcome {
    /// The message is handled and its row is removed.
    Done,
    /// The handler fails with this error, and the row is retried later.
    Failed(String),
    /// The row stays leased, as if the worker had crashed.
    Kept,
}

pub struct Worker(worker::Worker);

impl Deref for Worker {
    type Target = worker::Worker;

    fn deref(&self) -> &worker::Worker {
        &self.0
    }
}

impl DerefMut for Worker {
    fn deref_mut(&mut self) -> &mut worker::Worker {
        &mut self.0
    }
}

impl Worker {
    /// Registers a live instance.
    pub async fn start(db: &TestDatabase) -> Self {
        let mut connection = db.connect().await;
        let instance = Row::live_instance().insert(&mut connection).await;
        Self(worker::Worker::new(
            connection,
            instance,
            db.era().shape(),
            GENERATION,
        ))
    }

    async fn set_heartbeat(&mut self, when: &str) {
        let instance = self.instance();
        sqlx::query(
            "UPDATE wh_service_instances SET last_heartbeat_at = $2::timestamptz \
             WHERE instance_id = $1",
        )
        .bind(instance)
        .bind(time(when))
        .execute(self.connection())
        .await
        .unwrap();
    }

    /// Sends a heartbeat and claims rows. Returns them in the order in which they run.
    pub async fn claim(&mut self, table: WorkTable) -> Vec<Uuid> {
        self.set_heartbeat("0s").await;
        self.0.claim(to_crate_table(table)).await.unwrap()
    }

    /// Claims inbox rows and stores the events among them, as the library's claim does.
    ///
    /// Returns the rows that may run now, and the chain's outcome for each previously unstored
    /// event.
    pub async fn claim_received(&mut self, era: Era) -> (Vec<Uuid>, Vec<(Uuid, ChainOutcome)>) {
        let mut claimed = self.claim(WorkTable::Inbox).await;
        let instance = self.instance();
        let outcomes = inbox_chain::run(self.connection(), era, instance, &claimed).await;
        claimed.retain(|id| {
            outcomes
                .iter()
                .all(|(event, outcome)| event != id || *outcome == ChainOutcome::Stored)
        });
        (claimed, outcomes)
    }

    /// Reports a failure, which sets the Failed bit, stores the error and schedules a retry.
    pub async fn fail(&mut self, table: WorkTable, id: Uuid, error: &str) {
        self.0
            .fail(to_crate_table(table), id, TRANSPORT_EXCEPTION, error)
            .await
            .unwrap();
    }

    /// Completes a row. Returns false if this worker no longer holds it.
    pub async fn complete(&mut self, table: WorkTable, id: Uuid) -> bool {
        self.0.complete(to_crate_table(table), &[id]).await.unwrap() == [id]
    }

    /// Dead-letters a row as if it had run out of attempts. Returns the dead letter's id, or `None`
    /// if the row is gone.
    pub async fn dead_letter(
        &mut self,
        table: WorkTable,
        id: Uuid,
        error: Option<&str>,
    ) -> Option<Uuid> {
        self.0
            .move_to_dead_letters(to_crate_table(table), id, error)
            .await
            .unwrap()
    }

    /// Like [`Worker::dead_letter`], with the text that the library's worker passes.
    pub async fn give_up(&mut self, table: WorkTable, id: Uuid) -> Option<Uuid> {
        self.0.give_up(to_crate_table(table), id).await.unwrap()
    }

    /// Claims and processes one batch of rows. Rows that have run out of attempts are dead-lettered
    /// without running, and `step` chooses the outcome of the others. Returns the rows that ran, in
    /// order.
    pub async fn process_batch(
        &mut self,
        table: WorkTable,
        mut step: impl FnMut(Uuid) -> RowOutcome,
    ) -> Vec<Uuid> {
        let mut ran = Vec::new();
        for id in self.claim(table).await {
            if self.is_past_cap(table, id).await {
                self.give_up(table, id).await;
                continue;
            }

            ran.push(id);
            match step(id) {
                RowOutcome::Done => drop(self.complete(table, id).await),
                RowOutcome::Failed(error) => self.fail(table, id, &error).await,
                RowOutcome::Kept => {}
            }
        }
        ran
    }

    /// Whether the service would dead-letter the row without running it.
    pub async fn is_past_cap(&mut self, table: WorkTable, id: Uuid) -> bool {
        self.0
            .find_exhausted(to_crate_table(table), &[id])
            .await
            .unwrap()
            == [id]
    }

    /// Runs the service's recovery. Returns each due dead letter and whether its message was
    /// requeued.
    pub async fn recover_due(&mut self, limit: i32) -> Vec<(Uuid, bool)> {
        self.0.recover_due(limit).await.unwrap()
    }

    /// Simulates a crash: the leases stay, the heartbeat becomes an hour old, and the connection is
    /// closed.
    pub async fn crash(mut self) -> Uuid {
        self.set_heartbeat("-1h").await;
        let instance = self.instance();
        self.0.into_connection().close().await.unwrap();
        instance
    }
}

fn to_crate_table(table: WorkTable) -> tables::WorkTable {
    match table {
        WorkTable::Outbox => tables::WorkTable::Outbox,
        WorkTable::Inbox => tables::WorkTable::Inbox,
        WorkTable::Perspective => tables::WorkTable::Perspective,
    }
}

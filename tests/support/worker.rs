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
use super::inbox_chain::{self, Link};
use super::row::{Row, time};

/// What becomes of a claimed row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// It was handled; the row is gone.
    Done,
    /// It failed with this text and is retried later.
    Failed(String),
    /// The worker dies while holding it.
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

    async fn beat(&mut self, when: &str) {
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

    /// Sends a heartbeat and claims rows, in the order that the claim function returns them.
    pub async fn claim(&mut self, table: WorkTable) -> Vec<Uuid> {
        self.beat("0s").await;
        self.0.claim(known(table)).await.unwrap()
    }

    /// Claims inbox rows and stores the events among them, as the library's claim does.
    ///
    /// Returns the rows that may run now, and what became of each event that was not stored before.
    pub async fn claim_received(&mut self, era: Era) -> (Vec<Uuid>, Vec<(Uuid, Link)>) {
        let mut claimed = self.claim(WorkTable::Inbox).await;
        let links = inbox_chain::run(self.connection(), era, &claimed).await;
        claimed.retain(|id| {
            links
                .iter()
                .all(|(event, link)| event != id || *link == Link::Stored)
        });
        (claimed, links)
    }

    /// Reports a failure, which sets the Failed bit, stores the error and schedules a retry.
    pub async fn fail(&mut self, table: WorkTable, id: Uuid, error: &str) {
        self.0.fail(known(table), id, 2, error).await.unwrap();
    }

    /// Completes a row. Returns false if this worker no longer holds it.
    pub async fn complete(&mut self, table: WorkTable, id: Uuid) -> bool {
        self.0.complete(known(table), &[id]).await.unwrap() == [id]
    }

    /// Dead-letters a row, as at the cap. Returns `None` if the row is gone.
    pub async fn dead_letter(
        &mut self,
        table: WorkTable,
        id: Uuid,
        error: Option<&str>,
    ) -> Option<Uuid> {
        self.0.dead_letter(known(table), id, error).await.unwrap()
    }

    /// Claims rows of a table. Those past the cap become dead letters without running, and `step`
    /// decides about each of the others. Returns the rows that ran, in order.
    pub async fn round(
        &mut self,
        table: WorkTable,
        mut step: impl FnMut(Uuid) -> Step,
    ) -> Vec<Uuid> {
        let mut ran = Vec::new();
        for id in self.claim(table).await {
            if self.past_cap(table, id).await {
                self.dead_letter(
                    table,
                    id,
                    Some("MaxAttemptsExceeded: given up by the worker"),
                )
                .await;
                continue;
            }

            ran.push(id);
            match step(id) {
                Step::Done => drop(self.complete(table, id).await),
                Step::Failed(error) => self.fail(table, id, &error).await,
                Step::Kept => {}
            }
        }
        ran
    }

    /// Whether the service would dead-letter the row without running it.
    pub async fn past_cap(&mut self, table: WorkTable, id: Uuid) -> bool {
        self.0.past_cap(known(table), &[id]).await.unwrap() == [id]
    }

    /// Runs the service's recovery. Returns each due dead letter and whether its message came back.
    pub async fn recover_due(&mut self, limit: i32) -> Vec<(Uuid, bool)> {
        self.0.recover_due(limit).await.unwrap()
    }

    /// Simulates a crash: the leases stay, the heartbeat becomes an hour old, and the connection is
    /// closed.
    pub async fn vanish(mut self) -> Uuid {
        self.beat("-1h").await;
        let instance = self.instance();
        self.0.into_connection().close().await.unwrap();
        instance
    }
}

fn known(table: WorkTable) -> tables::WorkTable {
    match table {
        WorkTable::Outbox => tables::WorkTable::Outbox,
        WorkTable::Inbox => tables::WorkTable::Inbox,
        WorkTable::Perspective => tables::WorkTable::Perspective,
    }
}

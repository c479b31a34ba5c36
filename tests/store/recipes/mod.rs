//! How the test databases behave, one scenario per test (facts §11), including the differences
//! between eras.

mod claims;
mod held_streams;
mod holds_and_waits;
mod library_rules;
mod linked_recovery;
mod order_by_id;
mod recovery;
mod streams_and_roles;

use serde_json::Value;
use uuid::Uuid;

use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::worker::Worker;

const NOTHING: [usize; 0] = [];

/// A service with one live instance, and the rows of one stream.
struct Scene {
    db: TestDatabase,
    worker: Worker,
    stream: Uuid,
    rows: Vec<Uuid>,
}

impl Scene {
    async fn new(db: TestDatabase) -> Self {
        let mut worker = Worker::start(&db).await;
        worker.run_length = 100;
        Self {
            db,
            worker,
            stream: Uuid::now_v7(),
            rows: Vec::new(),
        }
    }

    /// Builds the next row, which is a minute newer than the previous one.
    fn next_row(&self, table: WorkTable) -> Row {
        table
            .row()
            .stream(self.stream)
            .at(&format!("-{}m", 10 - self.rows.len()))
    }

    async fn add(&mut self, row: Row) -> Uuid {
        let id = self.db.insert(row).await;
        self.rows.push(id);
        id
    }

    /// Creates a scene with `count` rows that differ only in their time.
    async fn with_rows(db: TestDatabase, table: WorkTable, count: usize) -> Self {
        let mut scene = Self::new(db).await;
        for _ in 0..count {
            scene.add(scene.next_row(table)).await;
        }
        scene
    }

    /// Claims rows and returns their numbers, which start at 1.
    async fn claim(&mut self, table: WorkTable) -> Vec<usize> {
        let claimed = self.worker.claim(table).await;
        let mut claimed = self.numbers(&claimed);
        claimed.sort_unstable();
        claimed
    }

    fn numbers(&self, ids: &[Uuid]) -> Vec<usize> {
        ids.iter()
            .map(|id| self.rows.iter().position(|row| row == id).unwrap() + 1)
            .collect()
    }

    /// The numbers of the outbox rows in the order of the stream.
    async fn outbox_order(&self) -> Vec<usize> {
        let place = if self.era() >= Era::StandAlone {
            "emission_position"
        } else {
            "created_at"
        };
        let ids: Vec<Uuid> = self
            .db
            .scalar(&format!(
                "SELECT array_agg(message_id ORDER BY {place}) FROM wh_outbox"
            ))
            .await;
        self.numbers(&ids)
    }

    /// The numbers of the rows whose ids a query returns. `ids` is what follows its SELECT.
    async fn select(&self, ids: &str) -> Vec<usize> {
        let ids: Vec<Uuid> = self.db.scalar(&format!("SELECT ARRAY(SELECT {ids})")).await;
        self.numbers(&ids)
    }

    async fn stored(&self) -> Vec<usize> {
        self.select("event_id FROM wh_event_store ORDER BY version")
            .await
    }

    async fn fetched_by(&self, function: &str) -> Vec<usize> {
        let arguments = format!("'{{{}}}', '{}'", self.stream, self.worker.instance());
        self.select(&format!("message_id FROM {function}({arguments})"))
            .await
    }

    fn era(&self) -> Era {
        self.db.era()
    }

    /// Moves the row of that number to the dead letters.
    async fn dead_letter(&mut self, table: WorkTable, number: usize) -> Uuid {
        self.worker
            .dead_letter(table, self.rows[number - 1], Some("boom"))
            .await
            .unwrap()
    }

    /// Calls `recover_dead_letter`, and returns its result or the SQLSTATE of its error.
    async fn recover(&self, letter: Uuid) -> Result<bool, String> {
        let answer = sqlx::query_scalar("SELECT recover_dead_letter($1)")
            .bind(letter)
            .fetch_one(&mut self.db.connect().await)
            .await;

        answer.map_err(|error| {
            error
                .as_database_error()
                .unwrap()
                .code()
                .unwrap()
                .into_owned()
        })
    }

    /// Fetches a dead letter's recovery_status and operator_disposition.
    async fn fetch_status_and_disposition(&self, letter: Uuid) -> (i32, i32) {
        sqlx::query_as(
            "SELECT recovery_status, operator_disposition FROM wh_dead_letters \
             WHERE dead_letter_id = $1",
        )
        .bind(letter)
        .fetch_one(&mut self.db.connect().await)
        .await
        .unwrap()
    }

    async fn count_due(&self) -> i64 {
        self.db
            .scalar("SELECT count(*) FROM fetch_dead_letters_due(now(), 10)")
            .await
    }

    /// Fetches the only row of a table, without the columns that vary between rows.
    async fn fetch_only_row(&self, table: WorkTable) -> Value {
        let own = "{created_at,partition_number,emission_position,recovered_from_dead_letter_id}";
        self.db
            .scalar(&format!(
                "SELECT to_jsonb(w) - '{own}'::text[] FROM {} w",
                table.name()
            ))
            .await
    }

    async fn count_rows(&self, table: WorkTable) -> i64 {
        self.db
            .scalar(&format!("SELECT count(*) FROM {}", table.name()))
            .await
    }
}

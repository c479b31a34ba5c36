//! Stops a change in the middle of its transaction, so that a test can act at an exact moment.

use std::time::Duration;

use sqlx::Executor;
use sqlx::postgres::PgConnection;

use super::command::{Output, Running, Whizbang};
use super::database::TestDatabase;

const PAUSE_LOCK: i64 = 63;

/// A change that waits in a trigger, or that ended without reaching it.
pub struct PausedChange {
    pub command: Running,
    blocker: PgConnection,
}

impl PausedChange {
    /// Runs a change until it has changed some items, and only their audit record is left to write.
    pub async fn before_commit(db: &TestDatabase, change: Whizbang) -> Self {
        let event = "UPDATE ON whizbang_operator.operations";
        Self::at(db, event, "NEW.done > 0", change).await
    }

    /// Runs a change until it writes a row that meets `condition`.
    pub async fn at(db: &TestDatabase, event: &str, condition: &str, change: Whizbang) -> Self {
        db.execute(&format!(
            "CREATE OR REPLACE FUNCTION public.pause() RETURNS trigger LANGUAGE plpgsql AS $$
             BEGIN PERFORM pg_advisory_xact_lock_shared({PAUSE_LOCK}); RETURN NEW; END $$;
             CREATE OR REPLACE TRIGGER pause BEFORE {event}
             FOR EACH ROW WHEN ({condition}) EXECUTE FUNCTION public.pause()"
        ))
        .await;

        let mut blocker = db.connect().await;
        let lock = sqlx::query("SELECT pg_advisory_lock($1)").bind(PAUSE_LOCK);
        blocker.execute(lock).await.unwrap();

        let patient = ["--lock-timeout", "5m", "--statement-timeout", "5m"];
        let mut command = change.args(patient).spawn();
        let is_waiting = format!(
            "SELECT EXISTS (SELECT FROM pg_locks JOIN pg_database AS d ON d.oid = database
                            WHERE objid = {PAUSE_LOCK} AND NOT granted
                              AND d.datname = current_database())"
        );
        while command.is_running() && !db.scalar::<bool>(&is_waiting).await {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }

        Self { command, blocker }
    }

    pub async fn finish(mut self) -> Output {
        let unlock = "SELECT pg_advisory_unlock_all()";
        self.blocker.execute(unlock).await.unwrap();
        self.command.wait()
    }
}

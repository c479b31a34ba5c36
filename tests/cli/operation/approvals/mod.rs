//! Dual control: the database refuses a change that needs two people, whichever client sends it.

mod break_glass;
mod decisions;
mod enforcement;
mod guarded_changes;
mod pace;
mod policy;
mod screens;

use crate::migrate::{migrate, psql};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

/// A person who may both make and approve changes.
struct Operator {
    role: String,
    url: String,
}

/// A database in which holding more than two dead letters needs approval.
struct GuardedDatabase {
    db: TestDatabase,
    maria: Operator,
    omar: Operator,
}

impl GuardedDatabase {
    async fn new(letters: usize) -> Self {
        Self::with_database(TestDatabase::new(Era::V0_1024).await, letters).await
    }

    async fn with_database(db: TestDatabase, letters: usize) -> Self {
        db.execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('hold', 2)")
            .await;
        for _ in 0..letters {
            db.insert(DeadLetter::outbox().message_type("Dual.Placed"))
                .await;
        }

        let mut people = Vec::new();
        for _ in 0..2 {
            let (role, url) = db.create_role().await;
            for more in [&[][..], &["--approver"]] {
                let grants =
                    migrate(&db, &[&["grants", "--role", &role], more].concat()).expect_status(0);
                psql(&db, &grants.stdout).expect_status(0);
            }
            people.push(Operator { role, url });
        }

        let omar = people.remove(1);
        let maria = people.remove(0);
        Self { db, maria, omar }
    }

    fn run(&self, operator: &Operator, args: &[&str]) -> Output {
        Whizbang::new(&self.db)
            .env("WHIZBANG_DATABASE_URL", &operator.url)
            .args(args)
            .args(["--reason", "known cause", "-o", "json"])
            .run()
    }

    /// Has Maria hold all dead letters. Returns the id of the operation, which awaits approval.
    fn hold(&self) -> String {
        let held = self
            .run(&self.maria, &["dlq", "hold", "--type", "Dual.*", "--yes"])
            .expect_status(5);
        let id = held.json()["summary"]["operation_id"]
            .as_str()
            .unwrap()
            .to_owned();
        held.assert_stderr_contains(&format!("whizbang operation approve {id}"));

        id
    }

    /// Has Omar approve an operation.
    fn approve(&self, id: &str) -> Output {
        self.run(&self.omar, &["operation", "approve", id, "--yes"])
    }

    fn apply(&self, id: &str) -> Output {
        self.run(&self.maria, &["operation", "apply", id, "--yes"])
    }

    /// Runs a statement directly as `operator`. On failure, returns the SQLSTATE.
    async fn execute_as(&self, operator: &Operator, sql: &str) -> Result<(), String> {
        let mut connection = <sqlx::PgConnection as sqlx::Connection>::connect(&operator.url)
            .await
            .unwrap();
        let result = sqlx::raw_sql(sqlx::AssertSqlSafe(sql))
            .execute(&mut connection)
            .await;

        result.map(drop).map_err(|error| {
            error
                .as_database_error()
                .and_then(|error| error.code())
                .unwrap_or_default()
                .into_owned()
        })
    }

    async fn count_held(&self) -> i64 {
        self.db
            .scalar("SELECT count(*) FROM wh_dead_letters WHERE operator_disposition = 2")
            .await
    }

    async fn operation_state(&self, id: &str) -> String {
        let state_sql = "SELECT state FROM whizbang_operator.operations WHERE operation_id";
        self.db.scalar(&format!("{state_sql} = '{id}'")).await
    }

    fn verify_audit(&self) {
        Whizbang::new(&self.db)
            .args(["audit", "verify"])
            .run()
            .expect_status(0);
    }
}

//! Requesters have no write privileges. They use the usual commands, and a runner makes their
//! changes.

mod access;
mod approved_repairs;
mod cancel;
mod confirmation;
mod credit;
mod deployment;
mod doubtful_money;
mod failures;
mod model;
mod rejections;
mod repair_facts;
mod repairs;
mod requests;
mod service_boundary;
mod untrusted;

use sqlx::Connection;
use uuid::Uuid;

use crate::support::command::{Output, Running, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

const HELD_COUNT_SQL: &str = "SELECT count(*) FROM wh_dead_letters WHERE operator_disposition = 2";

struct Role {
    name: String,
    url: String,
}

/// A database with a requester and a runner's role, which have exactly the printed grants.
struct Team {
    db: TestDatabase,
    config: String,
    requester: Role,
    runner: Role,
}

impl Team {
    async fn new() -> Self {
        Self::for_database(TestDatabase::new(Era::V0_1024).await, "").await
    }

    async fn for_database(db: TestDatabase, config: &str) -> Self {
        let requester = create_role(&db, config, &["--requester"]).await;
        let runner = create_role(&db, config, &["--runner"]).await;
        Self {
            db,
            config: config.to_owned(),
            requester,
            runner,
        }
    }

    fn command(&self, role: &Role, args: &[&str]) -> Whizbang {
        let program = Whizbang::without_database().config(&self.config);
        program.env("WHIZBANG_DATABASE_URL", &role.url).args(args)
    }

    /// A change by the requester.
    fn change_command(&self, args: &[&str]) -> Whizbang {
        self.command(&self.requester, args)
            .env("WHIZBANG_REASON", "INC-1")
    }

    fn request(&self, args: &[&str]) -> Output {
        self.change_command(args).args(["--yes"]).run()
    }

    /// Stores a plan as the requester, and returns its id.
    fn plan(&self, args: &[&str]) -> String {
        let command = self.change_command(args).args(["--plan-only", "-o", "ids"]);
        command.run().expect_status(0).stdout.trim().to_owned()
    }

    async fn state_of(&self, operation: &str) -> String {
        let sql = format!(
            "SELECT state FROM whizbang_operator.operations WHERE operation_id = '{operation}'"
        );
        self.db.scalar(&sql).await
    }

    /// Starts a runner and waits for its first heartbeat.
    async fn start_runner(&self) -> Process {
        self.start(self.command(&self.runner, &["runner"])).await
    }

    async fn start(&self, command: Whizbang) -> Process {
        let runners_sql = "SELECT count(*) FROM whizbang_operator.runners";
        let before: i64 = self.db.scalar(runners_sql).await;
        let running = command.spawn();
        self.db
            .wait_until(&format!("SELECT ({runners_sql}) > {before}"))
            .await;

        Process {
            running,
            _home: command,
        }
    }

    async fn insert_dead_letters(&self, count: usize) -> Vec<String> {
        let mut ids = Vec::new();
        for _ in 0..count {
            let message = Uuid::now_v7();
            self.db
                .insert(DeadLetter::outbox_without_stream().source(message))
                .await;
            ids.push(message.to_string());
        }
        ids
    }

    /// Makes compensations need approval, requests one and approves it. Returns the operation's id.
    async fn approved_compensation(&self, saga_id: &str) -> String {
        self.db
            .execute(
                "INSERT INTO whizbang_operator.policy (action, over_items) \
                 VALUES ('compensate', 0) ON CONFLICT DO NOTHING",
            )
            .await;

        let approver = create_role(&self.db, &self.config, &["--approver"]).await;
        self.request(&["saga", "compensate", saga_id])
            .expect_status(5);

        let listed = self
            .command(&self.requester, &["operation", "list", "-o", "ids"])
            .run()
            .stdout;
        let operation = listed.trim();
        self.request(&["operation", "apply", operation])
            .expect_status(5);

        let approve = [
            "operation",
            "approve",
            operation,
            "--reason",
            "checked",
            "--yes",
        ];
        self.command(&approver, &approve).run().expect_status(0);
        operation.to_owned()
    }

    async fn count_held(&self) -> i64 {
        self.db.scalar(HELD_COUNT_SQL).await
    }

    async fn count_rows(&self, table: &str) -> i64 {
        self.db
            .scalar(&format!("SELECT count(*) FROM {table}"))
            .await
    }

    /// The state of the only checkout.
    async fn checkout_state(&self) -> String {
        self.db.scalar("SELECT state FROM checkouts").await
    }

    fn assert_audit_log_is_intact(&self) {
        self.command(&self.requester, &["audit", "verify"])
            .run()
            .expect_status(0);
    }
}

struct Process {
    running: Running,
    _home: Whizbang,
}

async fn create_role(db: &TestDatabase, config: &str, kinds: &[&str]) -> Role {
    let (name, url) = db.create_role().await;
    for kind in kinds {
        let grants = Whizbang::new(db)
            .by_owner()
            .config(config)
            .args(["migrate", "grants", "--role", &name, kind]);
        db.psql(&grants.run().expect_status(0).stdout)
            .expect_status(0);
    }
    Role { name, url }
}

/// Runs a query as `role`, as if from psql. Returns its first value, or the SQLSTATE.
async fn query_as_role(role: &Role, query: &str) -> Result<Option<String>, String> {
    let mut connection = sqlx::PgConnection::connect(&role.url).await.unwrap();
    let row = sqlx::query_scalar(sqlx::AssertSqlSafe(query))
        .fetch_optional(&mut connection)
        .await;

    row.map(Option::flatten).map_err(|error| {
        error
            .as_database_error()
            .unwrap()
            .code()
            .unwrap()
            .into_owned()
    })
}

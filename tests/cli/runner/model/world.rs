//! The sagas, processes and people of one scenario, and the steps that they take.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use serde_json::json;
use sqlx::Connection;
use tempfile::TempDir;

use super::{Meddling, Step};
use crate::runner::failures::wait_for_open_requests;
use crate::runner::{Process, Role, Team, create_role};
use crate::saga::repair::{insert_captured_checkout, job_config};
use crate::saga::{checkout_id, database};
use crate::support::command::{Output, Whizbang};
use crate::support::row::Row;

pub const SAGA_COUNT: usize = 3;
/// The saga whose message was lost, so that it is quiet from the start.
pub const QUIET_SAGA: usize = 2;
const DEAD_LETTER_COUNT: usize = 6;

/// The exit codes of a requester: done, too late, partly done, not approved, refused, and no
/// runner.
const EXPECTED_STATUSES: [i32; 6] = [0, 1, 3, 5, 6, 8];

const RUNBOOK: &str = "reason = 'r'\nyes = true\n[[step]]\nname = 'job'\n\
                       run = ['reconcile', 'checkout', '--apply', '--rate', '1000']";

pub struct World {
    pub team: Team,
    approver: Role,
    /// Has the gate, and the files `begun` and `refunded`, to which the script appends its saga. It
    /// also appends the file with the saga's current money to `paid`.
    dir: TempDir,
    /// The runner that accepts requests, if there is one.
    runner: Option<(Process, String)>,
    terminated_runners: Vec<Process>,
    /// The commands that may still be waiting for a script or a runner.
    commands: Vec<Process>,
    runbooks: Vec<Process>,
    /// The operations whose cancellation or rejection was reported as successful.
    pub stopped_operations: Vec<String>,
    /// The sagas whose own refund message has been published.
    pub published: BTreeSet<usize>,
}

pub fn saga_id(index: usize) -> String {
    checkout_id(u32::try_from(index).unwrap())
}

fn build_config(dir: &TempDir, job_repairs: bool) -> String {
    let script = format!(
        r#"cd '{}' && cat "$1" >> paid && echo "$1" >> begun
           while [ -e begun ] && [ ! -e gate ]; do sleep 0.05; done
           echo "$1" >> refunded"#,
        dir.path().display()
    );
    let command = json!(["sh", "-c", script, "refund", "{saga_id}", "{repair_key}"]);
    let policy = if job_repairs { "compensate" } else { "human" };

    let keys = format!("settle = \"1h\"\nquiet_period = \"2h\"\nrepair = \"{policy}\"");
    let config = job_config(&keys, &format!("command = {command}"));
    let config = config.replace("quiet_period = \"0s\"\n", "");
    config.replace("\"20s\"", "\"10m\"")
}

impl World {
    pub async fn new(job_repairs: bool) -> Self {
        let db = database().await;
        for number in (0..).take(SAGA_COUNT) {
            let id = insert_captured_checkout(&db, number, "PAID").await;
            // The saga's own refund. For convenience, it has the saga's id.
            let id = id.parse().unwrap();
            if number as usize != QUIET_SAGA {
                db.insert(Row::outbox().id(id).stream(id)).await;
            }
        }
        db.execute(
            "INSERT INTO whizbang_operator.policy (action, over_items)
             VALUES ('any', 0), ('compensate', 0)",
        )
        .await;

        let dir = tempfile::tempdir().unwrap();
        let team = Team::for_database(db, &build_config(&dir, job_repairs)).await;
        team.insert_dead_letters(DEAD_LETTER_COUNT).await;

        let mut world = Self {
            approver: create_role(&team.db, &team.config, &["--approver"]).await,
            team,
            dir,
            runner: None,
            terminated_runners: Vec::new(),
            commands: Vec::new(),
            runbooks: Vec::new(),
            stopped_operations: Vec::new(),
            published: BTreeSet::new(),
        };
        std::fs::write(world.dir.path().join("job.toml"), RUNBOOK).unwrap();
        for saga in 0..SAGA_COUNT {
            world.change_money(saga, "SELECT $1").await;
        }
        world.pass_quiet_period().await;
        world.start_runner().await;
        world
    }

    /// The sagas that the script has written to a file, once for each time.
    pub fn logged(&self, file: &str) -> Vec<String> {
        let text = std::fs::read_to_string(self.dir.path().join(file)).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }

    pub async fn take(&mut self, step: Step) {
        match step {
            Step::RequestRefund(saga) => {
                self.start_runner().await;
                self.request(&["saga", "compensate", &saga_id(saga)]).await;
            }
            Step::RequestReplay => {
                self.start_runner().await;
                let filter = ["--status", "undecided", "--rate", "2/s", "--chunk", "1"];
                self.request(&[&["replay"], &filter[..]].concat()).await;
            }
            Step::Approve(index) => self.decide("approve", index).await,
            Step::Reject(index) => self.decide("reject", index).await,
            Step::Apply(index) => self.apply(index).await,
            Step::ApproveAndApply(index) => {
                self.start_runner().await;
                self.decide("approve", index).await;
                self.apply(index).await;
            }
            Step::Cancel(index) => self.cancel(index).await,
            Step::Deploy => self.deploy().await,
            Step::Kill(is_replaced) => self.kill(is_replaced).await,
            Step::Reconcile => {
                let job = self.run_in_background(self.job()).await;
                self.commands.push(job);
            }
            Step::StartRunbook => {
                let file = self.dir.path().join("job.toml");
                let command = self.operator(&["runbook", file.to_str().unwrap()]);
                let runbook = self.run_in_background(command).await;
                self.runbooks.push(runbook);
            }
            Step::StopRunbook(signal) => {
                for runbook in &mut self.runbooks {
                    if runbook.running.is_running() {
                        runbook.running.signal(signal);
                    }
                }
            }
            Step::RaiseAmount(saga) => {
                let raise = "UPDATE checkouts SET amount = amount + 100 WHERE id = $1::uuid";
                self.change_money(saga, raise).await;
            }
            Step::ChargeAgain(saga) => {
                let charge =
                    "INSERT INTO captures SELECT * FROM captures WHERE checkout = $1::uuid";
                self.change_money(saga, charge).await;
            }
            Step::Expire => assert_expected(&self.impatient_job().run()),
            Step::ToggleGate => self.toggle_gate(),
            Step::Meddle(saga, how) => self.meddle(saga, how).await,
            Step::Publish(saga) => self.publish(saga).await,
            Step::PassQuietPeriod => self.pass_quiet_period().await,
            Step::EndTimedParks => {
                let end =
                    "UPDATE wh_outbox SET scheduled_for = now() WHERE isfinite(scheduled_for)";
                self.team.db.execute(end).await;
            }
            Step::CatchUp => self.catch_up().await,
        }
    }

    /// Lets everything that is under way finish, and then ends the open operations as an operator
    /// would.
    pub async fn wind_down(&mut self) {
        std::fs::write(self.dir.path().join("gate"), "").unwrap();
        self.start_runner().await;
        wait_for_open_requests(&self.team, 0).await;

        for command in self.commands.drain(..) {
            assert_expected(&command.running.wait());
        }
        for runbook in self.runbooks.drain(..) {
            runbook.running.wait();
        }
        for runner in self.terminated_runners.drain(..) {
            runner.running.wait().expect_status(0);
        }

        // The script of a killed runner is still running by itself.
        let deadline = Instant::now() + Duration::from_secs(20);
        while self.logged("refunded").len() < self.logged("begun").len() {
            assert!(Instant::now() < deadline, "a script was cut short");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        self.catch_up().await;

        self.impatient_job().run();

        for id in self.open_operations().await {
            let cancel = self.operator(&["operation", "cancel", &id]);
            cancel.run().expect_status(0);
        }
    }

    pub async fn open_operations(&self) -> Vec<String> {
        let sql = "SELECT coalesce(array_agg(operation_id::text ORDER BY started_at), '{}')
                   FROM whizbang_operator.operations WHERE settled_at IS NULL";
        self.team.db.scalar(sql).await
    }

    async fn pick_operation(&self, index: usize) -> Option<String> {
        let operations = self.open_operations().await;
        let index = index.checked_rem(operations.len())?;
        Some(operations[index].clone())
    }

    fn operator(&self, args: &[&str]) -> Whizbang {
        let program = Whizbang::new(&self.team.db).config(&self.team.config);
        program.args(args).args(["--reason", "r", "--yes"])
    }

    fn job(&self) -> Whizbang {
        self.operator(&["reconcile", "checkout", "--apply", "--rate", "1000"])
    }

    /// Without a timeout and a settle time, a repair that left no trace gets its verdict at once.
    /// Without a policy, the job starts nothing new.
    fn impatient_job(&self) -> Whizbang {
        let config = self.team.config.replace("repair = \"compensate\"", "");
        let config = config
            .replace("\"1h\"", "\"1ms\"")
            .replace("\"10m\"", "\"1ms\"");
        self.job().config(&config)
    }

    async fn request(&mut self, args: &[&str]) {
        let command = self.team.change_command(args).args(["--yes"]);
        let request = self.run_in_background(command).await;
        self.commands.push(request);
    }

    async fn publish(&mut self, saga: usize) {
        let sql = format!(
            "WITH sent AS (
                 DELETE FROM wh_outbox
                 WHERE message_id = '{}' AND (scheduled_for > now()) IS NOT TRUE RETURNING 1)
             SELECT EXISTS (TABLE sent)",
            saga_id(saga)
        );
        if self.team.db.scalar(&sql).await {
            self.published.insert(saga);
        }
    }

    /// No time passes unless the receiver has caught up.
    async fn pass_quiet_period(&self) {
        let look = [
            "reconcile",
            "checkout",
            "--rate",
            "1000",
            "--skip-if-running",
        ];
        assert_expected(&self.operator(&look).run());

        let refund = "DELETE FROM captures WHERE checkout = $1::uuid";
        for saga in &self.published {
            if !self.change_money(*saga, refund).await {
                return;
            }
        }

        let age = "UPDATE whizbang_operator.findings
                   SET quiet_since = quiet_since - interval '2 hours',
                       changed_at = changed_at - interval '2 hours';
                   UPDATE wh_service_instances SET started_at = started_at - interval '2 hours'";
        self.team.db.execute(age).await;
    }

    async fn meddle(&mut self, saga: usize, how: Meddling) {
        if saga == QUIET_SAGA || self.published.contains(&saga) {
            return;
        }

        let message = saga_id(saga);
        let last_stop_sql = format!(
            "SELECT max(o.operation_id::text)
             FROM whizbang_operator.items AS i JOIN whizbang_operator.operations AS o USING (operation_id)
             WHERE i.message_id = '{message}' AND i.result = 'done'
               AND o.action IN ('park', 'promote', 'hold')"
        );
        let lines = match how {
            Meddling::Park => vec![format!("park {message}")],
            Meddling::ParkForAnHour => vec![format!("park {message} --until +1h")],
            Meddling::Promote => vec![format!("promote {message} --generation 1")],
            Meddling::GiveUp => vec![
                format!("promote {message} --generation 1"),
                format!("dlq give-up {message}"),
            ],
            Meddling::Release => {
                let last_stop: Option<String> = self.team.db.scalar(&last_stop_sql).await;
                let undo = last_stop.map(|id| format!("undo {id}"));
                let others = [format!("unpark {message}"), format!("dlq unhold {message}")];
                undo.into_iter().chain(others).collect()
            }
        };

        // Skipping the approval is no way around a guard.
        for line in lines {
            let colleague = Whizbang::new(&self.team.db).args(line.split(' '));
            let flags = ["--break-glass", "--reason", "meddling", "--yes"];
            assert_expected(&colleague.args(flags).run());
        }
    }

    /// Changes a saga's money, and tells the script. It does nothing during a repair, because no
    /// check can see a change between itself and the start of the script. Returns whether it did.
    async fn change_money(&self, saga: usize, sql: &'static str) -> bool {
        let id = saga_id(saga);
        let mut connection = self.team.db.connect().await;
        let mut tx = connection.begin().await.unwrap();

        let lock_sql = "SELECT pg_try_advisory_xact_lock(hashtext('whizbang-cli'),
                            hashtext('repair orders_svc checkout ' || $1))";
        let lock = sqlx::query_scalar(lock_sql).bind(&id);
        let is_locked: bool = lock.fetch_one(&mut *tx).await.unwrap();
        if !is_locked {
            return false;
        }

        sqlx::query(sql).bind(&id).execute(&mut *tx).await.unwrap();
        let money_sql = "SELECT concat_ws(' ', id, amount,
                             (SELECT count(*) FROM captures WHERE checkout = id)) || E'\\n'
                         FROM checkouts WHERE id = $1::uuid";
        let money = sqlx::query_scalar(money_sql).bind(&id);
        let money: String = money.fetch_one(&mut *tx).await.unwrap();
        std::fs::write(self.dir.path().join(&id), money).unwrap();
        tx.commit().await.unwrap();
        true
    }

    /// Starts a command, and waits until it has ended, started a script or replayed a message, or
    /// is waiting for one of its role's slots.
    async fn run_in_background(&self, command: Whizbang) -> Process {
        let signs_of_progress = async |world: &Self| {
            let replayed_sql = "SELECT coalesce(sum(done), 0)::bigint
                                FROM whizbang_operator.operations WHERE action = 'replay'";
            let replayed_count: i64 = world.team.db.scalar(replayed_sql).await;
            (world.logged("begun").len(), replayed_count)
        };
        let is_queued_sql = "SELECT count(*) > 4 FROM whizbang_operator.requests
                             WHERE state IN ('waiting', 'running')";

        let before = signs_of_progress(self).await;
        let mut running = command.spawn();
        while running.is_running()
            && signs_of_progress(self).await == before
            && !self.team.db.scalar::<bool>(is_queued_sql).await
        {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }

        Process {
            running,
            _home: command,
        }
    }

    async fn decide(&mut self, verb: &str, index: usize) {
        let Some(id) = self.pick_operation(index).await else {
            return;
        };
        let args = ["operation", verb, &id, "--reason", "checked", "--yes"];
        let output = self.team.command(&self.approver, &args).run();

        assert_expected(&output);
        if verb == "reject" && output.status == 0 {
            self.stopped_operations.push(id);
        }
    }

    async fn apply(&mut self, index: usize) {
        let Some(id) = self.pick_operation(index).await else {
            return;
        };

        // The job's plans are not the requester's to apply.
        if self.is_requested(&id).await {
            self.request(&["operation", "apply", &id]).await;
        } else {
            let apply = self.operator(&["operation", "apply", &id]);
            let apply = self.run_in_background(apply).await;
            self.commands.push(apply);
        }
    }

    async fn cancel(&mut self, index: usize) {
        let Some(id) = self.pick_operation(index).await else {
            return;
        };
        let output = if self.is_requested(&id).await {
            self.team.request(&["operation", "cancel", &id])
        } else {
            self.operator(&["operation", "cancel", &id]).run()
        };

        assert_expected(&output);
        if output.status == 0 {
            self.stopped_operations.push(id);
        }
    }

    async fn is_requested(&self, id: &str) -> bool {
        let sql = format!(
            "SELECT selection ? 'runner' FROM whizbang_operator.operations
             WHERE operation_id = '{id}'"
        );
        self.team.db.scalar(&sql).await
    }

    async fn start_runner(&mut self) {
        if self.runner.is_none() {
            let process = self.team.start_runner().await;
            let id_sql = "SELECT max(runner_id::text) FROM whizbang_operator.runners";
            self.runner = Some((process, self.team.db.scalar(id_sql).await));
        }
    }

    async fn deploy(&mut self) {
        if let Some((runner, _)) = self.runner.take() {
            runner.running.signal(Signal::SIGTERM);
            self.terminated_runners.push(runner);
        }
        self.start_runner().await;
    }

    async fn kill(&mut self, is_replaced: bool) {
        if let Some((runner, id)) = self.runner.take() {
            runner.running.signal(Signal::SIGKILL);
            runner.running.wait();

            // Skip the ten seconds for which a silent runner keeps its requests.
            let expire_sql = format!(
                "UPDATE whizbang_operator.runners SET expected_until = now()
                 WHERE runner_id = '{id}'"
            );
            self.team.db.execute(&expire_sql).await;
        }

        if is_replaced {
            self.start_runner().await;
        }
    }

    fn toggle_gate(&self) {
        let gate = self.dir.path().join("gate");
        if std::fs::remove_file(&gate).is_err() {
            std::fs::write(gate, "").unwrap();
        }
    }

    async fn catch_up(&self) {
        for id in self.logged("refunded") {
            let sql = format!(
                "DELETE FROM captures WHERE checkout = '{id}';
                 UPDATE checkouts SET state = 'COMPENSATED' WHERE id = '{id}'"
            );
            self.team.db.execute(&sql).await;
        }
    }
}

#[track_caller]
fn assert_expected(output: &Output) {
    assert!(EXPECTED_STATUSES.contains(&output.status), "{output:#?}");
}

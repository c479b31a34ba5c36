//! Whoever finds that a failed compensation has taken effect after all records that.

use tempfile::TempDir;

use super::{
    compensate, config, confirm_refund, count_rows, database_with_checkout, logged_keys, script,
    state_of_repair,
};
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;

struct LateRefund {
    db: TestDatabase,
    id: String,
    config: String,
    dir: TempDir,
}

impl LateRefund {
    /// A compensation that has failed, because its refund arrived only after the settle time.
    async fn new() -> Self {
        let (db, id) = database_with_checkout("PAID").await;
        let dir = tempfile::tempdir().unwrap();
        let config = config("settle = \"1ms\"", &script(dir.path(), ""));
        compensate(&db, &config, &id, &[]).expect_status(1);
        confirm_refund(&db).await;
        Self {
            db,
            id,
            config,
            dir,
        }
    }

    fn run(&self, args: &[&str]) -> Output {
        let program = Whizbang::new(&self.db).config(&self.config);
        program.args(args).env("WHIZBANG_REASON", "r").run()
    }

    async fn assert_is_confirmed(&self) {
        assert_eq!(state_of_repair(&self.db).await, "done");
        assert_eq!(logged_keys(self.dir.path()).len(), 1);
        assert_eq!(
            count_rows(&self.db, "whizbang_operator.findings WHERE state = 'open'").await,
            0
        );
        self.run(&["check", "compensation-failed"]).expect_status(0);
        self.run(&["audit", "list"])
            .assert_stdout_contains("confirmed 1");
    }
}

#[suite::test]
async fn reconcile_suggests_the_command_that_confirms_it() {
    let refund = LateRefund::new().await;

    let proposal = refund.run(&["reconcile", "checkout"]).expect_status(0);
    let suggestion: Vec<&str> = proposal.next_steps()[0].split(' ').collect();
    refund
        .run(&[&suggestion[..], &["--yes"]].concat())
        .expect_status(0);

    refund.assert_is_confirmed().await;
}

#[suite::test]
async fn a_repetition_only_confirms_it() {
    let refund = LateRefund::new().await;

    compensate(&refund.db, &refund.config, &refund.id, &["--again"]).expect_status(0);

    refund.assert_is_confirmed().await;
}

#[suite::test]
async fn a_dry_run_of_reconcile_changes_no_finding() {
    let (db, _) = database_with_checkout("PAID").await;
    let config = super::sql_compensation_config();
    let dry_run = [
        "reconcile",
        "checkout",
        "--apply",
        "--dry-run",
        "-o",
        "json",
    ];

    let output = Whizbang::new(&db).config(&config).args(dry_run).run();

    assert_eq!(output.expect_status(0).json()["summary"]["human"], 1);
    for table in ["findings", "invariant_checks"] {
        assert_eq!(
            count_rows(&db, &format!("whizbang_operator.{table}")).await,
            0
        );
    }
}

#[suite::test]
async fn a_repetition_warns_if_only_the_saga_has_yet_to_end() {
    let refund = LateRefund::new().await;
    refund
        .db
        .execute("UPDATE checkouts SET state = 'PAID'")
        .await;

    let repetition = compensate(&refund.db, &refund.config, &refund.id, &["--again"]);

    repetition.assert_stderr_contains("has already undone every step");
}

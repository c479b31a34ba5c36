//! A job that stops or keeps failing is a problem, and so is a forgotten plan.

use super::{HEAL, Job};
use crate::support::data::DeadLetter;
use crate::support::screens::Screens;

impl Job {
    async fn wait_two_hours(&self) {
        let sql = "UPDATE whizbang_operator.jobs
                   SET finished_at = finished_at - interval '2 h', worked_at = worked_at - interval '2 h'";
        self.db.execute(sql).await;
    }

    fn check_status(&self) -> i32 {
        self.command("check jobs").run().status
    }
}

#[suite::test]
async fn a_job_that_has_stopped_is_reported_until_it_is_retired() {
    let job = Job::new(HEAL).await;
    let mut screens = Screens::new();
    job.run().expect_status(0);
    assert_eq!(job.check_status(), 0);

    job.wait_two_hours().await;
    screens.add(&job.command("check jobs").run().expect_status(1));
    let overview = job.command("overview").run();
    overview.assert_stdout_contains("job `heal` last ran 2h ago");

    screens.add(&job.change("runbook --retire hael").expect_status(6));
    screens.add(&job.change("runbook --retire heal").expect_status(0));
    assert_eq!(job.check_status(), 0);
}

#[suite::test]
async fn a_job_keeps_failing_only_if_it_cannot_do_its_work() {
    let page = "expect_every = '10m'\n[[step]]\nname = 'page'\n\
                run = ['dlq', 'list', '--fail-if-found']";
    let job = Job::new(page).await;
    job.db.insert(DeadLetter::outbox()).await;

    job.run().expect_status(12);
    job.wait_two_hours().await;
    job.run().expect_status(12);
    assert_eq!(job.check_status(), 0);

    job.rewrite(&HEAL.replace("\"--all\"", "\"--all\", \"--expect\", \"9\""));
    job.wait_two_hours().await;
    job.run().expect_status(6);
    let check = job.command("check jobs").run().expect_status(1);
    check.assert_stdout_contains("has not succeeded for 2h");
    check.assert_stdout_contains("exits with 6 (");

    // Only a job that says how often it runs is watched.
    job.change("runbook --retire heal").expect_status(0);
    job.rewrite(&HEAL.replace("expect_every = \"10m\"", ""));
    job.run().expect_status(0);
    job.wait_two_hours().await;
    assert_eq!(job.check_status(), 0);
}

#[suite::test]
async fn a_job_that_waits_for_an_approver_is_not_failing() {
    let job = Job::new(HEAL).await;
    job.db.insert(DeadLetter::outbox_without_stream()).await;
    let freeze = "INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('any', 0)";
    job.db.execute(freeze).await;

    job.run().expect_status(5);
    job.wait_two_hours().await;
    job.run().expect_status(5);
    assert_eq!(job.check_status(), 0);

    let waiting = "SELECT operation_id::text FROM whizbang_operator.operations
                   WHERE state = 'awaiting-approval'";
    let plan: String = job.db.scalar(waiting).await;
    let approve = job.command(&format!("operation approve {plan} --reason r --yes"));
    approve.by_owner().run().expect_status(0);
    let check = job.command("check pending-approvals").run();
    check.expect_status(1).assert_stdout_contains("not applied");
}

#[suite::test]
async fn a_plan_that_has_waited_for_a_week_is_reported() {
    let job = Job::new(HEAL).await;
    job.db.insert(DeadLetter::outbox()).await;
    let plan = job.command("dlq hold --all --plan-only --reason r -o ids");
    let plan = plan.run().expect_status(0).stdout;
    job.command("check old-plans").run().expect_status(0);

    job.db
        .execute(
            "SET session_replication_role = replica;
             UPDATE whizbang_operator.operations SET started_at = now() - interval '9 days';
             RESET session_replication_role",
        )
        .await;

    let overview = job.command("overview").run();
    overview.assert_stdout_contains("1 plan has waited for more than a week");
    let applied = job.change(&format!("operation apply {}", plan.trim()));
    applied.assert_stderr_contains("this plan was made 9d ago");
}

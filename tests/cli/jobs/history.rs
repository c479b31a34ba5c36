//! The audit log grows with changes, and not with time.

use super::{HEAL, Job};
use crate::support::data::DeadLetter;
use crate::support::row::Row;

#[suite::test]
async fn only_the_latest_quiet_run_is_kept() {
    let job = Job::new(HEAL).await;
    let run = || job.run().expect_status(0).json()["summary"]["operation_id"].take();
    let show = |id: &serde_json::Value| job.command("audit show").args(id.as_str()).run();

    let first = run();
    let stored = job.count_stored().await;
    let second = run();
    assert_eq!(job.count_stored().await, stored);
    show(&second).expect_status(0);
    show(&first).expect_status(6);

    job.db.insert(DeadLetter::outbox_without_stream()).await;
    let changing = run();
    run();
    show(&changing).expect_status(0);
    job.command("audit verify").run().expect_status(0);
}

#[suite::test]
async fn a_step_reports_its_skips_without_recording_them() {
    for flags in ["", ", '--canary=1', '--canary-wait=1ms'"] {
        let job = Job::new(&HEAL.replace("\"--all\"", &format!("'--all'{flags}"))).await;
        job.db.insert(DeadLetter::outbox()).await;
        let run = || job.run().json()["data"][0].take();

        job.run().assert_stderr_contains("Newer messages");
        assert_eq!(run()["exit_code"], 6);
        let stored = job.count_stored().await;
        job.db.insert(DeadLetter::outbox()).await;
        let summary = &run()["summary"];
        assert_eq!(summary["skipped"], 2);
        assert!(summary["operation_id"].is_null(), "{summary}");
        assert_eq!(job.count_stored().await, stored);

        job.db.insert(DeadLetter::outbox_without_stream()).await;
        let step = run();
        assert_eq!(step["exit_code"], 3);
        assert_eq!(step["summary"]["skipped"], 2);
        assert_eq!(step["summary"]["done"], 1);
        let items = "SELECT count(*) FROM whizbang_operator.items WHERE message_id IS NOT NULL";
        assert_eq!(job.db.scalar::<i64>(items).await, 1);
    }
}

#[suite::test]
async fn the_history_of_a_message_folds_repeated_skips() {
    let job = Job::new(HEAL).await;
    let letter = job.db.insert(DeadLetter::outbox()).await;
    for _ in 0..3 {
        job.change("replay --all").expect_status(6);
    }

    let history = job.command(&format!("message show {letter}")).run();

    assert_eq!(history.stdout.matches("ran `replay`").count(), 1);
    history.assert_stdout_contains("(and 2 times before)");
}

#[suite::test]
async fn a_failure_is_recorded_when_it_is_new() {
    let failing = |flags| HEAL.replace("\"--all\"", &format!("\"--all\", {flags}"));
    let job = Job::new(&failing("\"--fail-if-empty\"")).await;
    let records = async || -> i64 {
        let sql = "SELECT count(*) FROM whizbang_operator.audit";
        job.db.scalar(sql).await
    };
    let before = records().await;

    for _ in 0..2 {
        job.run().expect_status(4);
        assert_eq!(records().await, before + 1);
    }
    job.rewrite(&failing("\"--expect\", \"1\""));
    job.run().expect_status(6);
    assert_eq!(records().await, before + 2);
}

#[suite::test]
async fn a_recorded_run_cannot_be_deleted_even_by_the_owner() {
    let job = Job::new(HEAL).await;
    job.db.insert(DeadLetter::outbox_without_stream()).await;
    job.run().expect_status(0);

    let runs = "SELECT operation_id FROM whizbang_operator.operations WHERE action = 'runbook'";
    for table in ["items", "operations"] {
        let delete =
            format!("DELETE FROM whizbang_operator.{table} WHERE operation_id IN ({runs})");
        assert_ne!(job.db.psql(&delete).status, 0, "{table}");
    }
}

#[suite::test]
async fn parking_a_message_again_saves_no_second_body_and_can_be_undone() {
    let job = Job::new(HEAL).await;
    for row in [Row::outbox(), Row::inbox()] {
        let id = job.db.insert(row).await;
        job.change(&format!("park {id} --until +1h"))
            .expect_status(0);
        let parked = job.db.checksum_wh_tables().await;
        job.change(&format!("park {id} --until +2h"))
            .expect_status(0);

        let copies = format!(
            "SELECT count(*) FROM whizbang_operator.items
             WHERE message_id = '{id}' AND before ? 'event_data'"
        );
        assert_eq!(job.db.scalar::<i64>(&copies).await, 1);

        job.db
            .execute(
                "SET session_replication_role = replica;
                 UPDATE whizbang_operator.items SET before = NULL WHERE before ? 'event_data';
                 RESET session_replication_role",
            )
            .await;
        job.change("undo").expect_status(0);
        assert_eq!(job.db.checksum_wh_tables().await, parked);
    }
}

#[suite::test]
async fn people_find_and_undo_their_own_changes_among_those_of_a_job() {
    let job = Job::new(HEAL).await;
    let row = job.db.insert(Row::outbox()).await;
    let park = job.change(&format!("park {row} -o json")).json();
    for _ in 0..2 {
        job.db.insert(DeadLetter::outbox_without_stream()).await;
        job.run().expect_status(0);
    }

    let list = job.command("audit list --limit 2").run();
    list.assert_stdout_contains("ran runbook heal 2 times");
    list.assert_stdout_contains("parked");

    let refused = job.change("undo").expect_status(5);
    refused.assert_stderr_contains("the job `heal`");
    refused.assert_stderr_contains(park["summary"]["operation_id"].as_str().unwrap());

    let other_role = job.command("undo --reason r --yes").by_owner().run();
    other_role.assert_stderr_contains("has no changes to undo");
}

#[suite::test]
async fn everyday_commands_pass_over_the_quiet_runs_of_earlier_versions() {
    const RUNS: i64 = 20_000;
    let job = Job::new(HEAL).await;
    let script = include_str!("../../../benches/sql/quiet_runs.sql");
    job.db
        .psql(&format!(
            "SET bench.runs = {RUNS}; SET search_path = orders_svc; {script}"
        ))
        .expect_status(0);
    job.db.execute("VACUUM ANALYZE").await;

    // A session reports its statistics when it ends.
    let rows_read = async || -> i64 {
        let has_ended = "SELECT count(*) = 0 FROM pg_stat_activity
                         WHERE datname = current_database() AND application_name LIKE 'whizbang%'";
        job.db.wait_until(has_ended).await;
        let sql = "SELECT sum(seq_tup_read + idx_tup_fetch)::bigint FROM pg_stat_user_tables
                   WHERE schemaname = 'whizbang_operator'";
        job.db.scalar(sql).await
    };
    for (line, status) in [
        ("audit list", 0),
        ("undo --dry-run", 6),
        ("operation list", 0),
        ("metrics", 0),
        ("report --since 1h", 0),
        ("find INC-1", 0),
        ("check parked-overdue", 0),
    ] {
        let before = rows_read().await;
        job.command(line).run().expect_status(status);
        let count = rows_read().await - before;
        assert!(count < RUNS / 4, "`{line}` read {count} rows");
    }
}

#[suite::test]
async fn the_saved_rows_of_a_former_service_can_be_pruned() {
    let job = Job::new(HEAL).await;
    let row = job.db.insert(Row::outbox()).await;
    let prune = "audit prune --older-than 1d --former-service";
    job.change(&format!("{prune} orders_svc")).expect_status(2);

    job.change(&format!("park {row}")).expect_status(0);
    job.db
        .execute(
            "DELETE FROM wh_outbox;
             SET session_replication_role = replica;
             UPDATE whizbang_operator.operations
             SET service = 'old', settled_at = now() - interval '2 days' WHERE action = 'park';
             RESET session_replication_role",
        )
        .await;

    let report = job.change(&format!("{prune} old -o json")).json();
    assert_eq!(report["summary"]["done"], 1, "{report}");
}

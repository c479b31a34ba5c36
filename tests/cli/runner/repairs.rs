//! Saga repairs that a requester asks for.

use nix::sys::signal::Signal;

use super::failures::{expire_runners, fetch_operation_id, start_slow_replay};
use super::{Team, create_role};
use crate::saga;
use crate::support::row::Row;

#[suite::test]
async fn a_requester_is_told_once_that_findings_are_not_recorded() {
    let (db, _) = saga::repair::database_with_checkout("PAID").await;
    let invariant = |name: &str| {
        format!(
            "[[invariant]]\nname = \"{name}\"\nsaga = \"checkout\"\n\
             query = \"SELECT 'a' AS key WHERE false\"\n"
        )
    };

    let team = Team::for_database(
        db,
        &format!(
            "{}{}{}",
            saga::repair::sql_compensation_config(),
            invariant("one"),
            invariant("two")
        ),
    )
    .await;

    let output = team
        .command(&team.requester, &["reconcile", "checkout"])
        .run();
    assert_eq!(
        output.stderr.matches("findings were not recorded").count(),
        1,
        "{output:#?}"
    );
}

#[suite::test]
async fn a_repair_runs_with_the_runners_configuration() {
    let (db, id) = saga::repair::database_with_checkout("PAID").await;
    let mut team = Team::for_database(db, &saga::repair::sql_compensation_config()).await;
    team.db
        .insert(Row::outbox().stream(id.parse().unwrap()))
        .await;

    let _runner = team.start_runner().await;
    team.config = saga::repair::config(
        "settle = \"1ms\"",
        "sql = \"UPDATE checkouts SET state = 'FAILED' WHERE id = $1::uuid\"",
    );

    team.request(&["saga", "compensate", &id]).expect_status(0);
    assert_eq!(team.checkout_state().await, "COMPENSATED");

    let roles_sql = "SELECT array_agg(DISTINCT database_role) FROM whizbang_operator.operations";
    assert_eq!(
        team.db.scalar::<Vec<String>>(roles_sql).await,
        [team.requester.name.as_str()]
    );

    team.assert_audit_log_is_intact();
}

#[suite::test(full)]
async fn an_approved_repair_is_recorded_under_its_requester_whichever_runner_applies_it() {
    let (db, id) = saga::repair::database_with_checkout("PAID").await;
    let mut team = Team::for_database(db, &saga::repair::sql_compensation_config()).await;
    team.db
        .insert(Row::outbox().stream(id.parse().unwrap()))
        .await;

    let first = team.start_runner().await;
    let operation = team.approved_compensation(&id).await;
    assert_eq!(team.checkout_state().await, "PAID");

    drop(first);
    team.runner = create_role(&team.db, &team.config, &["--runner"]).await;
    let _second = team.start_runner().await;
    team.request(&["operation", "apply", &operation])
        .expect_status(0);
    assert_eq!(team.checkout_state().await, "COMPENSATED");

    let holds_sql = "SELECT array_agg(database_role) FROM whizbang_operator.operations \
                     WHERE parent_id IS NOT NULL";
    assert_eq!(
        team.db.scalar::<Vec<String>>(holds_sql).await,
        [team.requester.name.as_str()]
    );

    team.assert_audit_log_is_intact();
}

#[suite::test]
async fn a_saga_that_changes_during_the_prompt_is_not_repaired() {
    let (db, id) = saga::repair::database_with_checkout("PAID").await;
    let team = Team::for_database(db, &saga::repair::sql_compensation_config()).await;
    let _runner = team.start_runner().await;
    let command = team.change_command(&["saga", "compensate", &id]);
    let compensate = || {
        let mut terminal = command.spawn_on_terminal();
        terminal.expect("[y/N]");
        terminal
    };
    let mut stale = compensate();
    team.db
        .execute("UPDATE checkouts SET state = 'COMPLETED', version = version + 1")
        .await;
    stale.send_line("y");
    assert!(
        stale
            .finish()
            .expect_status(6)
            .stdout
            .contains("has changed since the preview")
    );
    assert_eq!(team.checkout_state().await, "COMPLETED");

    let mut current = compensate();
    current.send_line("y");
    current.finish().expect_status(0);
    assert_eq!(team.checkout_state().await, "COMPENSATED");
}

#[suite::test]
async fn a_repair_that_the_runners_preview_refuses_is_not_submitted() {
    let (db, id) = saga::repair::database_with_checkout("PAID").await;
    let config = saga::repair::sql_compensation_config();
    let mut team = Team::for_database(db, &config).await;

    // Only the requester believes that there is a compensation.
    team.config = saga::CONFIG.to_owned();
    let _runner = team.start_runner().await;
    team.config = config;

    let command = team.change_command(&["saga", "compensate", &id]);
    command.spawn_on_terminal().finish().expect_status(6);
    command.run().expect_status(6);
    assert_eq!(team.count_rows("whizbang_operator.operations").await, 0);
}

/// Adds a probe that needs a key, and prints it in an error if the file `broken` exists.
fn with_keyed_probe(config: &str, dir: &std::path::Path) -> String {
    let script = format!(
        r#"touch '{dir}'/"probed-with-${{PROVIDER_KEY:-no-key}}"
           if [ -e '{dir}/broken' ]; then echo "denied; api_key=$PROVIDER_KEY" >&2; exit 1; fi
           echo "{{\"durable\": false, \"token\": \"$PROVIDER_KEY\"}}""#,
        dir = dir.display()
    );
    let command = serde_json::json!(["sh", "-c", script, "probe", "{saga_id}"]);
    format!("{config}\n[saga.checkout.probes.provider]\ncommand = {command}\n")
}

#[suite::test(full)]
async fn probes_run_only_on_the_runner_and_its_keys_stay_there() {
    let (db, id) = saga::repair::database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let config = with_keyed_probe(&saga::repair::sql_compensation_config(), dir.path());
    let team = Team::for_database(db, &config).await;
    let runner = team.command(&team.runner, &["runner"]);
    let _runner = team.start(runner.env("PROVIDER_KEY", "hunter2")).await;

    let previews: [&[&str]; 3] = [
        &["saga", "compensate", &id, "--dry-run"],
        &["saga", "probe", &id],
        &["reconcile", "checkout"],
    ];
    let run = |args| team.change_command(args).args(["-o", "json"]).run();
    for args in previews {
        let output = run(args).expect_status(0);
        assert!(!output.stdout.contains("hunter2"), "{output:#?}");
    }

    let broken = dir.path().join("broken");
    std::fs::write(&broken, "").unwrap();
    for &args in &previews[..2] {
        let output = run(args);
        output.assert_stdout_contains("denied");
        assert!(!output.stdout.contains("hunter2"), "{output:#?}");
    }

    std::fs::remove_file(broken).unwrap();
    team.change_command(&["saga", "compensate", "-", "--yes"])
        .stdin(id)
        .run()
        .expect_status(0);
    assert!(!dir.path().join("probed-with-no-key").exists());
}

#[suite::test(full)]
async fn a_terminated_runner_finishes_its_repair_and_hands_over_the_rest() {
    let (db, id) = saga::repair::database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let team = Team::for_database(db, &saga::repair::gated_config(dir.path())).await;
    let first = team.start_runner().await;

    let repair = team.change_command(&["saga", "compensate", &id, "--yes"]);
    let repair = repair.spawn();
    saga::repair::wait_for_script(dir.path()).await;
    let replay = start_slow_replay(&team).await;

    first.running.signal(Signal::SIGTERM);
    let _second = team.start_runner().await;
    replay.wait().expect_status(0);

    saga::repair::confirm_refund(&team.db).await;
    saga::repair::open_gate(dir.path());
    repair.wait().expect_status(0);
    first.running.wait().expect_status(0);
    assert!(dir.path().join("finished").exists());
}

#[suite::test(full)]
async fn a_takeover_asks_the_participants_and_never_repeats_the_script() {
    for needs_approval in [false, true] {
        let (db, id) = saga::repair::database_with_checkout("PAID").await;
        let dir = tempfile::tempdir().unwrap();
        let team = Team::for_database(db, &saga::repair::gated_config(dir.path())).await;
        let first = team.start_runner().await;

        let command = if needs_approval {
            team.change_command(&["operation", "apply", &team.approved_compensation(&id).await])
        } else {
            team.change_command(&["saga", "compensate", &id, "--again"])
        };
        let command = command.args(["--yes"]);
        let requester = command.spawn();
        saga::repair::wait_for_script(dir.path()).await;

        // A refused cancellation changes nothing about what follows.
        let operation = fetch_operation_id(&team).await;
        team.request(&["operation", "cancel", &operation])
            .expect_status(6);

        first.running.signal(Signal::SIGKILL);
        expire_runners(&team).await;
        let _second = team.start_runner().await;

        let stderr = requester.wait().expect_status(3).stderr;
        assert!(stderr.contains("operation resume"), "{stderr}");
        assert!(!stderr.contains("cancelled"), "{stderr}");

        saga::repair::confirm_refund(&team.db).await;
        team.request(&["saga", "compensate", &id]).expect_status(0);
        assert_eq!(
            saga::repair::repair_operations(&team.db).await,
            ["compensate settled 1"]
        );
        assert_eq!(saga::repair::logged_keys(dir.path()).len(), 1);
    }
}

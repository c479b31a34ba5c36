//! Saga repairs that a requester asks for.

use super::{Team, create_role};
use crate::saga;
use crate::support::row::Row;

#[tokio::test]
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

#[tokio::test]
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

#[tokio::test]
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

#[tokio::test]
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

#[tokio::test]
async fn a_repair_that_the_preview_refuses_is_not_submitted() {
    let (db, id) = saga::repair::database_with_checkout("PAID").await;
    let mut team = Team::for_database(db, &saga::repair::sql_compensation_config()).await;
    let _runner = team.start_runner().await;

    // Only the runner knows how to compensate.
    team.config = saga::CONFIG.to_owned();
    team.change_command(&["saga", "compensate", &id])
        .spawn_on_terminal()
        .finish()
        .expect_status(6);
    team.change_command(&["saga", "compensate", &id])
        .run()
        .expect_status(6);
    assert_eq!(team.checkout_state().await, "PAID");

    team.change_command(&["saga", "compensate", "-", "--yes"])
        .stdin(id)
        .run()
        .expect_status(0);
    assert_eq!(team.checkout_state().await, "COMPENSATED");
}

//! A production profile: its target is shown, and the name of the database has to be typed.

use uuid::Uuid;

use crate::support::change::change;
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

async fn database_with_a_row() -> (TestDatabase, String) {
    let db = TestDatabase::new(Era::V0_1024).await;
    let id = db
        .insert(
            Row::outbox()
                .stream(Uuid::from_u128(7))
                .failed("boom")
                .scheduled_in("5m"),
        )
        .await;
    (db, id.to_string())
}

fn production_command(db: &TestDatabase) -> Whizbang {
    let config = format!(
        "[profile.live]\nurl = '{}'\nschema = 'orders_svc'\nenvironment = 'production'\n",
        db.operator_url()
    );

    Whizbang::new(db)
        .without_env("WHIZBANG_DATABASE_URL")
        .config(&config)
        .args(["--profile", "live"])
}

async fn count_parked(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM orders_svc.wh_outbox WHERE scheduled_for > '9000-01-01'")
        .await
}

#[suite::test]
async fn the_target_is_shown_and_yes_skips_the_prompt() {
    let (db, id) = database_with_a_row().await;

    let output = production_command(&db)
        .args(["park", &id, "--reason", "r", "--yes"])
        .run()
        .expect_status(0);

    let shown = output.stderr.lines().next().unwrap();
    assert!(
        shown.contains("production") && shown.contains(db.name()) && shown.contains("orders_svc"),
        "{shown}"
    );
    assert_eq!(count_parked(&db).await, 1);
}

#[suite::test(quick)]
async fn without_a_terminal_it_is_not_approved() {
    let (db, id) = database_with_a_row().await;

    assert_eq!(
        production_command(&db)
            .args(["park", &id, "--reason", "r"])
            .run()
            .status,
        5
    );
    assert_eq!(count_parked(&db).await, 0);
}

#[suite::test(quick)]
async fn the_name_of_the_database_has_to_be_typed() {
    let (db, id) = database_with_a_row().await;

    for (typed, status, expected) in [("y", 5, 0), (db.name(), 0, 1)] {
        let program = production_command(&db).args(["park", &id, "--reason", "r"]);
        let mut terminal = program.spawn_on_terminal();
        terminal.expect("database name");
        terminal.send_line(typed);

        let output = terminal.finish();
        assert_eq!(
            (output.status, count_parked(&db).await),
            (status, expected),
            "{typed}: {}",
            output.stdout
        );
    }
}

#[suite::test(quick)]
async fn a_password_is_never_shown() {
    let (db, id) = database_with_a_row().await;

    let url = format!("{}&password=hunter2", db.operator_url());
    let config = format!("[profile.live]\nurl = '{url}'\nenvironment = 'production'\n");
    let program = Whizbang::new(&db)
        .without_env("WHIZBANG_DATABASE_URL")
        .config(&config);
    let output = program
        .args([
            "--profile",
            "live",
            "-v",
            "park",
            &id,
            "--reason",
            "r",
            "--yes",
        ])
        .run()
        .expect_status(0);

    assert!(!format!("{}{}", output.stdout, output.stderr).contains("hunter2"));

    let records_with_password: i64 = db
        .scalar("SELECT count(*) FROM whizbang_operator.audit WHERE body LIKE '%hunter2%'")
        .await;

    assert_eq!(records_with_password, 0);
}

/// Runs `line` on a profile with these keys, with a reason and `--yes`.
fn change_in(db: &TestDatabase, keys: &str, line: &str) -> Output {
    let config = format!("[profile.p]\nurl = '{}'\n{keys}", db.operator_url());
    let program = change(db, line).without_env("WHIZBANG_DATABASE_URL");
    program.config(&config).args(["--profile", "p"]).run()
}

fn set_rule(db: &TestDatabase, action: &str, environment: &str) {
    let line = format!("policy set {action} --over 0 --environment {environment}");
    change(db, &line).by_owner().run().expect_status(0);
}

#[suite::test]
async fn the_first_operation_of_a_production_profile_marks_the_service() {
    let (db, id) = database_with_a_row().await;
    set_rule(&db, "unpark", "production");
    let production = "environment = 'production'";
    let views = "SELECT count(*) FROM whizbang_operator.operations WHERE action = 'look'";
    let view = Whizbang::new(&db).args(["message", "show", &id, "--payload"]);

    change_in(&db, production, &format!("park {id} --dry-run")).expect_status(0);
    view.run().expect_status(0);
    assert_eq!(db.scalar::<i64>(views).await, 0);

    let first = change_in(&db, production, &format!("park {id}")).expect_status(0);
    first.assert_stderr_contains("now marked as production");
    let second = change_in(&db, production, &format!("park {id}"));
    assert!(!second.stderr.contains("marked"), "{}", second.stderr);

    let unpark = format!("unpark {id}");
    let by_url = change(&db, &unpark).run().expect_status(5);
    by_url.assert_stderr_contains("production");
    change_in(&db, "production = false", &unpark).expect_status(5);
    view.run().expect_status(0);
    assert_eq!(db.scalar::<i64>(views).await, 1);

    let reset = || change(&db, "policy reset-production");
    reset().run().expect_status(9);
    reset().by_owner().run().expect_status(0);
    reset().by_owner().run().expect_status(6);
    change(&db, &unpark).run().expect_status(0);
    let verify = Whizbang::new(&db).args(["audit", "verify"]);
    verify.run().expect_status(0);
}

#[suite::test]
async fn a_production_environment_keeps_its_own_rules() {
    let (db, id) = database_with_a_row().await;
    set_rule(&db, "park", "production");
    let [park, promote] = ["park", "promote"].map(|verb| format!("{verb} {id}"));

    for keys in [
        "environment = 'pre-prod'",
        "environment = 'products'",
        "environment = 'prod-copy'\nproduction = false",
    ] {
        change_in(&db, keys, &park).expect_status(0);
        change_in(&db, keys, &format!("unpark {id}")).expect_status(0);
    }
    change_in(&db, "environment = 'Prod-EU'", &park).expect_status(5);
    // The rules of an audit log that isn't migrated yet know only this column.
    let recorded = "SELECT environment FROM whizbang_operator.operations ORDER BY started_at DESC";
    assert_eq!(db.scalar::<String>(recorded).await, "prod-eu");

    set_rule(&db, "promote", "prod-eu");
    set_rule(&db, "promote", "eu");
    for keys in [
        "environment = 'Prod-EU'",
        "environment = 'eu'\nproduction = true",
        "environment = 'eu'",
    ] {
        change_in(&db, keys, &promote).expect_status(5);
    }
    change_in(&db, "environment = 'prod-us'", &promote).expect_status(0);
}

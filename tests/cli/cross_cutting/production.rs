//! A production profile: its target is shown, and the name of the database has to be typed.

use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

async fn database_with_a_row() -> (TestDatabase, String) {
    let db = TestDatabase::new(Era::C).await;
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
    db.scalar("SELECT count(*) FROM orders_svc.wh_outbox WHERE scheduled_for = 'infinity'")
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

#[suite::test]
async fn overriding_a_production_profile_by_variable_is_reported() {
    let mut screens = Screens::new();
    let (db, id) = database_with_a_row().await;
    let config = |environment: &str| {
        format!(
            "default_profile = 'live'\n[profile.live]\nurl = '{}'\nenvironment = '{environment}'\n",
            db.operator_url()
        )
    };

    let park = |program: Whizbang| program.args(["park", &id, "--reason", "r", "--yes"]).run();
    let overridden = park(Whizbang::new(&db).config(&config("Production"))).expect_status(0);
    let warning = &overridden.stderr;
    assert!(
        warning.contains("WHIZBANG_DATABASE_URL") && warning.contains(db.name()),
        "{warning}"
    );
    screens.add(&overridden);

    for program in [
        Whizbang::new(&db).config(&config("staging")),
        Whizbang::new(&db)
            .config(&config("production"))
            .args(["--profile", "live"]),
        Whizbang::new(&db)
            .config(&config("production"))
            .args(["--database-url", &db.operator_url()]),
    ] {
        screens.add_stderr(&park(program));
    }

    let read = Whizbang::new(&db)
        .config(&config("production"))
        .args(["overview"])
        .run()
        .expect_status(0);
    assert!(
        !read.stderr.contains("WHIZBANG_DATABASE_URL"),
        "a read has no question to miss: {}",
        read.stderr
    );
}

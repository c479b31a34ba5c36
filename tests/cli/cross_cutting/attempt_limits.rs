//! Forecasts, guards and checks follow the service's limit of attempts, whether a profile states
//! it or the rows show it.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

const ERROR: &str = "System.TimeoutException: no answer";

fn run(db: &TestDatabase, line: &str) -> Output {
    let program = Whizbang::new(db).env("WHIZBANG_REASON", "r");
    program.args(line.split(' ')).run()
}

fn run_with_limit(db: &TestDatabase, limit: &str, line: &str) -> Output {
    let url = db.operator_url();
    Whizbang::new(db)
        .without_env("WHIZBANG_DATABASE_URL")
        .env("WHIZBANG_PROFILE", "shop")
        .env("WHIZBANG_REASON", "r")
        .config(&format!(
            "[profile.shop]\nurl = '{url}'\nmax_attempts = {limit}"
        ))
        .args(line.split(' '))
        .run()
}

fn backing_off(row: Row, attempts: i32) -> Row {
    row.attempts(attempts).failed(ERROR).scheduled_in("4m")
}

fn field(output: &Output, name: &str) -> Vec<Value> {
    let rows = output.json()["data"].as_array().unwrap().clone();
    rows.iter().map(|row| row[name].clone()).collect()
}

fn has_stuck_stream(db: &TestDatabase) -> bool {
    let is_reported = run(db, "check blocked-streams").status == 1;
    let listed = field(&run(db, "stream blocked --stuck -o json"), "why");
    assert_eq!(is_reported, listed.contains(&json!("retried-past-limit")));
    is_reported
}

fn doctor_finding(output: &Output) -> Option<Value> {
    let findings = output.json()["data"].as_array().unwrap().clone();
    findings
        .into_iter()
        .find(|it| it["check"] == "max-attempts")
}

#[suite::test(quick, each_era(V0_1024, V0_4521, V0_8901))]
async fn a_row_that_is_retried_past_the_limit_ends_every_forecast_of_its_table(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    let at_limit = db.insert(backing_off(Row::outbox(), 10)).await;
    db.insert(backing_off(Row::inbox(), 10)).await;
    assert!(!has_stuck_stream(&db));
    run(&db, &format!("retry {at_limit} --yes")).expect_status(6);

    let endless = db.insert(backing_off(Row::outbox().at("-3d"), 800)).await;
    assert!(has_stuck_stream(&db));
    screens.add(&run(&db, &format!("stream blocked {endless}")));
    let has_forecast = |table| {
        let list = run(&db, &format!("poison list --table {table} -o json"));
        field(&list, "dies_in").iter().any(|time| !time.is_null())
    };
    assert!(!has_forecast("outbox"));
    assert!(has_forecast("inbox"), "each table has its own limit");
    assert!(doctor_finding(&run(&db, "doctor -o json")).is_some());

    run(&db, &format!("retry {at_limit} --yes")).expect_status(0);
    run(&db, &format!("retry {endless} --yes")).expect_status(0);
}

#[suite::test(each_era(V0_1024, V0_4521))]
async fn parking_the_row_that_disproves_the_limit_brings_no_forecast_back(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    db.insert(backing_off(Row::outbox(), 10)).await;
    let endless = db.insert(backing_off(Row::outbox(), 800)).await;
    run(&db, &format!("park {endless} --yes")).expect_status(0);

    let forecasts = field(&run(&db, "poison list -o json"), "dies_in");
    assert_eq!(forecasts, [Value::Null, Value::Null]);
    run(&db, &format!("unpark {endless} --yes")).expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn an_outage_an_operators_time_and_an_items_eleventh_failure_prove_nothing(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    db.insert(Row::outbox().attempts(30).leased_by(instance, "4m"))
        .await;
    let item = backing_off(Row::perspective_event(), 40).failures(11);
    db.insert(item).await;
    let postponed = db.insert(Row::outbox().attempts(30).failed(ERROR)).await;
    run(&db, &format!("park {postponed} --until +4m --yes")).expect_status(0);

    assert!(!has_stuck_stream(&db));
    assert_eq!(doctor_finding(&run(&db, "doctor -o json")), None);

    let item = backing_off(Row::perspective_event(), 40).failures(12);
    db.insert(item).await;
    let finding = doctor_finding(&run(&db, "doctor -o json")).unwrap();
    assert_eq!(finding["status"], "warning");
}

#[suite::test(each_era(V0_1024, V0_4521))]
async fn an_inbox_message_without_a_limit_is_said_to_be_deleted(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    let id = db.insert(backing_off(Row::inbox().at("-8d"), 1700)).await;
    assert!(has_stuck_stream(&db));
    run(&db, "check poison").assert_stdout_contains("deletes failing inbox messages");

    for line in ["poison list".to_owned(), format!("message show {id}")] {
        let output = run_with_limit(&db, "'unlimited'", &line);
        let linked = run_with_limit(&db, "'unlimited'", output.next_steps().last().unwrap());
        assert!(linked.next_steps()[0].starts_with("promote"), "{linked:?}");
        // The history differs between the eras.
        let above_history = output.stdout.split("History").next().unwrap();
        let text = format!("{above_history}{}", output.stderr);
        screens.add_part(&output, "without the history", text);
    }

    let due = Row::inbox().at("-8d").attempts(1700).failed(ERROR);
    let due = db.insert(due.scheduled_in("-2s")).await;
    for line in [
        format!("message show {due}"),
        format!("stream blocked {due}"),
    ] {
        run_with_limit(&db, "'unlimited'", &line).assert_stdout_contains("will delete it");
    }
}

#[suite::test(era(V0_4521))]
async fn a_lower_limit_guards_and_alerts_sooner(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let id = db.insert(backing_off(Row::outbox(), 3)).await;
    let retry = format!("retry {id} --yes");

    run_with_limit(&db, "3", "check poison").expect_status(1);
    run_with_limit(&db, "3", &retry).expect_status(6);
    run_with_limit(&db, "{ inbox = 3 }", "check poison").expect_status(0);
    run_with_limit(&db, "3", &format!("{retry} --max-attempts 4")).expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn each_table_has_the_limit_that_the_profile_gives_it(db: TestDatabase) {
    let outbox = db.insert(Row::outbox().attempts(12).failed(ERROR)).await;
    let inbox = db.insert(Row::inbox().attempts(12).failed(ERROR)).await;
    let limit = "{ inbox = 20 }";

    let listed = run_with_limit(&db, limit, "poison list -o json");
    assert_eq!(field(&listed, "message_id"), [json!(outbox)]);

    let park = format!("park {inbox} --until +1h --yes");
    run(&db, &park).expect_status(6);
    run_with_limit(&db, limit, &park).expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn doctor_names_the_key_if_the_dead_letters_show_another_limit(db: TestDatabase) {
    let letter = |attempts: i32| {
        DeadLetter::inbox()
            .column("attempts_when_dlq", attempts)
            .column("dead_lettered_by", Uuid::now_v7().to_string())
    };
    db.insert(letter(26)).await;

    let finding = doctor_finding(&run(&db, "doctor -o json")).unwrap();
    assert!(finding["remedies"].to_string().contains("{ inbox = 25 }"));
    let doctor = |limit| doctor_finding(&run_with_limit(&db, limit, "doctor -o json"));
    assert_eq!(doctor("25"), None);
    assert!(doctor("'unlimited'").is_some());

    // A crash or an outage adds attempts, so the lowest number counts.
    db.insert(letter(11)).await;
    assert_eq!(doctor("10"), None);
}

#[suite::test(era(V0_4521))]
async fn an_invalid_limit_is_a_configuration_error(db: TestDatabase) {
    let mut screens = Screens::new();
    for limit in ["0", "'none'", "{ outbx = 3 }", "{ inbox = 2.5 }"] {
        screens.add_stderr(&run_with_limit(&db, limit, "poison list").expect_status(78));
    }
}

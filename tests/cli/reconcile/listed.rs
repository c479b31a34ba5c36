//! A job does only what the team has listed, and says what it has paid.

use serde_json::Value;
use uuid::Uuid;

use super::guesses::prompt_config;
use super::posts::Team;
use super::quiet::{insert_sagas, run_job, ship, undecided};
use super::{APPLY, reconcile};
use crate::saga::repair::{REFUND, insert_captured_checkout};
use crate::saga::{rows, saga_with};
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::row::Row;

const JOB: &str = "name = 'repair'\nallow = [3]\nrun = ['reconcile', 'checkout', '--apply']";

fn run(db: &TestDatabase, config: &str, line: &str) -> Output {
    Whizbang::new(db).config(config).args(line.split(' ')).run()
}

fn details(problem: &Value) -> Vec<&str> {
    let lines = problem["details"].as_array().unwrap().iter();
    lines.map(|line| line.as_str().unwrap()).collect()
}

async fn count_refunds(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM refunds").await
}

#[suite::test(era(StandAlone))]
async fn a_saga_in_an_unlisted_state_is_left_to_a_person(db: TestDatabase) {
    let mut team = Team::new(&db);
    insert_sagas::<1>(&db).await;
    let delivered = insert_captured_checkout(&db, 2, "FULFILLED").await;
    insert_captured_checkout(&db, 3, "FULFILLED").await;
    insert_captured_checkout(&db, 4, "REFUNDING").await;
    let config = prompt_config();

    let problems = team.run_job("renamed states", &config, JOB);

    assert_eq!(count_refunds(&db).await, 1);
    assert_eq!(details(&problems[0]).len(), 2);
    let stuck = rows(&saga_with(&db, &config, &["stuck", "-o", "json"]));
    assert!(stuck.len() == 3 && stuck.iter().all(|row| row["needs"] == "decision"));
    let by_hand = saga_with(&db, &config, &["compensate", &delivered, "--dry-run"]);
    let text = format!("{}{}", by_hand.stdout, by_hand.stderr);
    assert!(text.contains("the state FULFILLED"), "{text}");
}

#[suite::test(era(StandAlone))]
async fn orders_in_a_renamed_state_neither_delay_a_refund_nor_count_if_unpaid(db: TestDatabase) {
    let mut team = Team::new(&db);
    insert_sagas::<0>(&db).await;
    let cart = insert_captured_checkout(&db, 1, "PAYING").await;
    db.execute(&format!("DELETE FROM captures WHERE checkout = '{cart}'"))
        .await;
    let problems = team.run_job("a cart", &prompt_config(), JOB);
    assert!(!problems[0].to_string().contains("EUR"));

    for (number, state) in [(2, "FULFILLED"), (3, "FULFILLED"), (4, "PAID")] {
        insert_captured_checkout(&db, number, state).await;
    }
    let job = JOB.replace("'--apply'", "'--apply', '--limit', '1'");
    team.run_job("more than the limit", &prompt_config(), &job);
    assert_eq!(count_refunds(&db).await, 1);
}

#[suite::test(era(StandAlone))]
async fn each_failed_compensation_is_posted_even_if_the_count_stays(db: TestDatabase) {
    let mut team = Team::new(&db);
    let check = ["check", "compensation-failed"];

    for saga in insert_sagas::<2>(&db).await {
        db.execute(&format!(
            "UPDATE checkouts
             SET state = CASE id WHEN '{saga}' THEN 'COMPENSATION_FAILED' ELSE 'PAID' END"
        ))
        .await;
        assert_eq!(team.run("a failure", &prompt_config(), &check).len(), 1);
    }
}

#[suite::test(era(StandAlone))]
async fn the_offered_rule_does_not_refund_a_timeout_of_the_same_form(db: TestDatabase) {
    let [declined, timed_out] = insert_sagas(&db).await;
    let answer = |text| format!(r#"BankException: It answered {{"failureText":"{text}"}}"#);
    let letter = undecided(declined).error(&answer("Insufficient funds"));
    let letter = db.insert(letter).await;
    db.insert(undecided(timed_out).error(&answer("Issuer timed out")))
        .await;

    let classify = format!("classify {letter}");
    let advice = run(&db, &prompt_config(), &classify).stdout;
    let config = prompt_config() + &advice[advice.find("[[classify]]").unwrap()..];

    assert_eq!(run_job(&db, &config).await, [declined]);
}

#[suite::test(era(StandAlone))]
async fn an_offered_rule_is_about_one_type_and_one_reason(db: TestDatabase) {
    let [wrapped, plain, other_type, unknown, refused, later] = insert_sagas(&db).await;
    let fail = async |saga, name: &str, error: &str| {
        let letter = undecided(saga).message_type(&format!("Shop.{name}, Shop"));
        db.insert(letter.error(error)).await
    };
    let decline = "Shop.BankException: Payment declined: Insufficient funds";
    let wrapper = format!("System.AggregateException: One or more errors occurred. ---> {decline}");
    let answer = |reason| format!(r#"BankException: It answered {{"reason":"{reason}"}}"#);
    let declined = fail(wrapped, "Capture", &wrapper).await;
    fail(plain, "Capture", decline).await;
    fail(
        later,
        "Capture",
        "Shop.BankException: Payment declined: try again later",
    )
    .await;
    fail(other_type, "BuyLabel", &wrapper).await;
    let unknown = fail(unknown, "Capture", &answer("Acquirer Error")).await;
    let refused = fail(refused, "Capture", &answer("FRAUD")).await;

    let mut config = prompt_config();
    for letter in [declined, unknown] {
        let advice = run(&db, &prompt_config(), &format!("classify {letter}")).stdout;
        config += &advice[advice.find("[[classify]]").unwrap()..];
    }

    assert_eq!(run_job(&db, &config).await, [wrapped, plain]);
    let report = run(&db, &config, &format!("classify {refused} -o json"));
    assert_eq!(rows(&report)[0]["cause"], "unknown");
}

#[suite::test(any_era(V0_1024, StandAlone))]
async fn a_message_that_was_discarded_with_any_note_never_ran(db: TestDatabase) {
    let [discarded, requeued] = insert_sagas(&db).await;
    let closed = |saga| {
        let letter = undecided(saga).at("-3h").recovered();
        letter.column("recovered_at", "2020-01-01T00:00:00Z")
    };
    let letter = closed(discarded).column("last_recovery_at", Value::Null);
    let letter = db
        .insert(letter.column("operator_notes", "the warehouse is closed"))
        .await;
    db.insert(closed(requeued)).await;

    assert_eq!(run_job(&db, &prompt_config()).await, [requeued]);
    let show = run(&db, "", &format!("dlq show {letter} -o json"));
    assert_eq!(rows(&show)[0]["never_ran"], true);
}

#[suite::test(era(StandAlone))]
async fn the_post_has_the_refunds_and_the_largest_paid_sagas(db: TestDatabase) {
    let mut team = Team::new(&db);
    let sagas: [Uuid; 9] = insert_sagas(&db).await;
    let (cart, largest) = (sagas[2], sagas[8]);
    for &saga in &sagas[2..] {
        let reminder = Row::outbox().message_type("Shop.SendReminder, Shop");
        db.insert(reminder.stream(saga).parked()).await;
    }
    db.execute(&format!(
        "DELETE FROM captures WHERE checkout = '{cart}';
         UPDATE captures SET amount = 890 WHERE checkout = '{largest}';
         UPDATE checkouts SET amount = 890 WHERE id = '{largest}';
         UPDATE checkouts SET started_at = now() - interval '9 hours' WHERE id = '{cart}'"
    ))
    .await;
    let config = prompt_config();

    let problems = team.run_job("the first night", &config, JOB);

    assert!(team.posts[0]["notes"][0].to_string().contains("25.00 EUR"));
    let lines = details(&problems[0]);
    assert!(lines.len() == 6 && lines[0].contains(&largest.to_string()));
    assert!(!lines.concat().contains(&cart.to_string()));

    team.run_job("nothing is new", &config, JOB);
    assert!(team.posts.is_empty());

    let program = Whizbang::new(&db).config(&config);
    let stuck = program.args(["saga", "stuck", "--wide"]).run_on_terminal();
    stuck.assert_stdout_contains("952.50");
    let last = stuck.stdout.lines().rfind(|line| line.starts_with("ID "));
    assert!(last.unwrap().ends_with(&cart.to_string()), "{last:?}");
}

#[suite::test(era(StandAlone))]
async fn a_refund_that_was_paid_is_posted_although_another_step_remains(db: TestDatabase) {
    let mut team = Team::new(&db);
    let [saga] = insert_sagas(&db).await;
    ship(&db, saga).await;
    let config = prompt_config()
        .replace("irreversible = true", "irreversible = false")
        .replace(
            "sum(amount) AS captured",
            "coalesce(sum(amount), 0) AS captured",
        );

    let problems = team.run_job("the parcel remains", &config, JOB);

    assert!(team.posts[0]["notes"][0].to_string().contains("Refunded"));
    assert!(details(&problems[0])[0].contains("No money"));
}

#[suite::test(era(StandAlone))]
async fn a_night_of_refunds_needs_no_all_clear(db: TestDatabase) {
    let mut team = Team::new(&db);
    insert_sagas::<2>(&db).await;

    team.run_job("refunds", &prompt_config(), JOB);
    assert_eq!(team.posts[0]["state"], "ok");

    team.webhook.pass_minutes(24 * 60);
    team.run_job("the next night", &prompt_config(), JOB);
    assert!(team.posts.is_empty());
}

#[suite::test(full, era(StandAlone))]
async fn two_failed_calls_in_a_row_leave_the_rest_for_the_next_run(db: TestDatabase) {
    let mut team = Team::new(&db);
    insert_sagas::<5>(&db).await;
    db.execute("ALTER TABLE refunds ADD CONSTRAINT provider_is_down CHECK (false)")
        .await;

    let problems = team.run_job("an outage", &prompt_config(), JOB);
    assert_eq!(problems[0]["state"], "critical");
    let attempts = "SELECT count(*) FROM whizbang_operator.repairs";
    assert_eq!(db.scalar::<i64>(attempts).await, 2);

    db.execute("ALTER TABLE refunds DROP CONSTRAINT provider_is_down")
        .await;
    team.run_job("the next night", &prompt_config(), JOB);
    assert_eq!(count_refunds(&db).await, 3);
}

#[suite::test(era(StandAlone))]
async fn failed_calls_that_alternate_with_good_ones_stop_nothing(db: TestDatabase) {
    let [first, _, third, _] = insert_sagas(&db).await;
    db.execute(&format!(
        "ALTER TABLE refunds ADD CHECK (checkout NOT IN ('{first}', '{third}'))"
    ))
    .await;

    reconcile(&db, &prompt_config(), APPLY).expect_status(1);

    assert_eq!(count_refunds(&db).await, 2);
}

/// A compensation that is accepted, but returns no money.
fn with_refunds_that_never_arrive() -> String {
    let only_asks = "UPDATE checkouts SET state = 'COMPENSATED' WHERE id = $1::uuid AND $2 <> ''";
    prompt_config()
        .replace(REFUND, only_asks)
        .replace("settle = \"1ms\"", "settle = \"5m\"")
}

#[suite::test(era(StandAlone))]
async fn a_refund_that_is_not_confirmed_is_posted_as_requested(db: TestDatabase) {
    let mut team = Team::new(&db);
    insert_sagas::<2>(&db).await;

    team.run_job("no money yet", &with_refunds_that_never_arrive(), JOB);

    let notes = team.posts[0]["notes"].to_string();
    assert!(
        notes.contains("EUR") && !notes.contains("Refunded"),
        "{notes}"
    );
}

#[suite::test(era(StandAlone))]
async fn the_second_job_notices_a_refund_that_never_arrives(db: TestDatabase) {
    insert_sagas::<2>(&db).await;
    let config = with_refunds_that_never_arrive();
    let one_repair = ["--apply", "--max-repairs", "1", "--reason", "r"];
    reconcile(&db, &config, &one_repair).expect_status(3);
    db.execute(
        "SET session_replication_role = replica;
         UPDATE whizbang_operator.repairs SET started_at = started_at - interval '15 minutes';
         RESET session_replication_role",
    )
    .await;
    run(&db, &config, "check compensation-failed").expect_status(0);

    db.insert(Row::live_instance()).await;
    let job = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/docs/jobs/confirm-repairs.toml"
    );
    Whizbang::new(&db)
        .config(&config)
        .args(["runbook", job])
        .run();

    run(&db, &config, "check compensation-failed").expect_status(2);
    saga_with(&db, &config, &["stuck"]).assert_stderr_contains("the compensation of 1 saga");
    let attempts = "SELECT count(*) FROM whizbang_operator.repairs";
    assert_eq!(db.scalar::<i64>(attempts).await, 1);
}

#[suite::test(era(StandAlone))]
async fn a_repair_that_holds_a_message_sends_no_cron_mail(db: TestDatabase) {
    let [saga] = insert_sagas(&db).await;
    db.insert(undecided(saga).error("PaymentException: card declined"))
        .await;

    db.insert(Row::live_instance()).await;
    let job = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/jobs/repair-sagas.toml");
    let program = Whizbang::new(&db).config(&prompt_config());
    let output = program.args(["runbook", job, "-q"]).run().expect_status(0);

    assert_eq!(count_refunds(&db).await, 1);
    assert_eq!(output.stdout + &output.stderr, "");
}

#[suite::test(era(StandAlone))]
async fn a_plan_waits_for_approval_only_until_its_saga_moves_on(db: TestDatabase) {
    let [saga] = insert_sagas(&db).await;
    db.execute(
        "INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('compensate', 0)",
    )
    .await;
    let config = prompt_config();
    let plan = format!("saga compensate {saga} --reason r --yes");
    run(&db, &config, &plan).expect_status(5);
    run(&db, &config, "check pending-approvals").expect_status(1);

    db.execute("UPDATE checkouts SET state = 'COMPLETED'").await;

    run(&db, &config, "check pending-approvals").expect_status(0);
}

#[suite::test(era(StandAlone))]
async fn a_runbook_shows_the_warnings_of_its_steps_unless_it_is_quiet(db: TestDatabase) {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("night.toml");
    let runbook = "reason = 'r'\nyes = true\n[[step]]\nname = 'move'\n\
                   run = ['promote', '--min-attempts', '10']";
    std::fs::write(&file, runbook).unwrap();

    for (flag, is_shown) in [(None, true), (Some("-q"), false)] {
        let stream = Uuid::now_v7();
        let row = Row::outbox().stream(stream).failed("Transport unavailable");
        db.insert(row.at("-1m").attempts(10).scheduled_in("4m"))
            .await;
        db.insert(Row::outbox().stream(stream)).await;

        let program = Whizbang::new(&db).args(["runbook"]).args([&file]);
        let output = program.args(flag).run().expect_status(0);

        let stderr = output.stderr;
        assert_eq!(stderr.contains("will run without it"), is_shown, "{stderr}");
    }
}

#[suite::test(era(StandAlone))]
async fn the_healing_job_leaves_old_messages_to_a_person(db: TestDatabase) {
    for age in ["-3d", "-95d"] {
        let letter = undecided(Uuid::nil()).error("TimeoutException: no answer");
        db.insert(letter.at(age)).await;
    }

    let job = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/jobs/transient.toml");
    let program = Whizbang::new(&db).args(["runbook", job, "--dry-run", "-o", "json"]);

    assert_eq!(rows(&program.run())[0]["summary"]["matched"], 1);
}

#[suite::test(era(StandAlone))]
async fn a_paid_order_in_an_unlisted_state_is_news_after_a_cart(db: TestDatabase) {
    let mut team = Team::new(&db);
    insert_sagas::<0>(&db).await;
    insert_captured_checkout(&db, 1, "PAYING").await;
    db.execute("DELETE FROM captures").await;
    team.run_job("a cart", &prompt_config(), JOB);

    insert_captured_checkout(&db, 2, "PAYING").await;

    assert_eq!(team.run_job("a paid order", &prompt_config(), JOB).len(), 1);
}

#[suite::test(era(V0_4521))]
async fn a_failed_call_is_one_problem_whose_post_quotes_nothing(db: TestDatabase) {
    let mut team = Team::new(&db);
    insert_sagas::<1>(&db).await;
    let config = prompt_config().replace(REFUND, "SELECT ('secret' || $1 || $2)::int");

    let problems = team.run_job("the job", &config, JOB);
    let post = problems[0].to_string();
    assert!(
        post.contains("SQLSTATE 22P02") && !post.contains("secret"),
        "{post}"
    );

    let check = ["check", "compensation-failed", "stuck-sagas", "invariants"];
    assert_eq!(team.run("check", &config, &check).len(), 1);
}

#[suite::test(era(V0_4521))]
async fn an_order_that_keeps_polling_is_reported_but_not_refunded(db: TestDatabase) {
    insert_sagas::<1>(&db).await;
    db.execute(
        "UPDATE checkouts
         SET started_at = now() - interval '4 days', updated_at = now(), deadline = NULL",
    )
    .await;

    run(&db, &prompt_config(), "check stuck-sagas").expect_status(1);
    assert!(run_job(&db, &prompt_config()).await.is_empty());
}

#[suite::test(era(V0_4521))]
async fn a_polling_order_is_news_beside_other_stuck_sagas(db: TestDatabase) {
    let mut team = Team::new(&db);
    let [polling, ..] = insert_sagas::<3>(&db).await;
    let check = ["check", "stuck-sagas"];
    team.run("at first", &prompt_config(), &check);
    db.execute(&format!(
        "UPDATE checkouts SET started_at = now() - interval '4 days', updated_at = now(),
           deadline = NULL WHERE id = '{polling}'"
    ))
    .await;

    let problems = team.run("later", &prompt_config(), &check);

    assert!(problems[0].to_string().contains(&polling.to_string()));
    assert!(team.run("again", &prompt_config(), &check).is_empty());
}

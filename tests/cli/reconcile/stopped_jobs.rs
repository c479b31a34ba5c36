//! However a job ends, the team learns what it has paid.

use std::path::Path;

use nix::sys::signal::Signal;
use serde_json::Value;

use super::bad_nights::shipped_job;
use super::guesses::prompt_config;
use super::quiet::{change, insert_sagas, undecided};
use crate::cross_cutting::notify::Webhook;
use crate::saga::repair::{REFUND, open_gate, script, wait_for_script};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

/// A configuration whose refund waits for [`open_gate`], and is then still to be confirmed.
fn gated_config(dir: &Path) -> String {
    let dir_name = dir.display();
    let wait =
        format!("while [ -d '{dir_name}' ] && [ ! -e '{dir_name}/gate' ]; do sleep 0.05; done");
    let config = prompt_config().replace(&format!("sql = \"{REFUND}\""), &script(dir, &wait));
    config.replace("settle = \"1ms\"", "settle = \"1h\"")
}

fn job(db: &TestDatabase, config: &str, webhook: &Webhook) -> Whizbang {
    let team = format!("[notify.team]\nurl = '{}'\nformat = 'json'", webhook.url);
    let program = Whizbang::new(db).config(config).more_config(&team);
    program.args(["runbook", &shipped_job("repair-sagas"), "--notify", "team"])
}

fn posted_notes(webhook: &Webhook) -> String {
    let posts = webhook.take_posts().into_iter();
    Value::from_iter(posts.map(|post| post["notes"].clone())).to_string()
}

#[suite::test(era(V0_4521))]
async fn a_job_that_is_stopped_during_a_refund_posts_it(db: TestDatabase) {
    insert_sagas::<2>(&db).await;
    let dir = tempfile::tempdir().unwrap();
    let webhook = Webhook::start();
    let program = job(&db, &gated_config(dir.path()), &webhook);
    let running = program.spawn();
    wait_for_script(dir.path()).await;

    running.signal(Signal::SIGTERM);
    tokio::time::sleep(std::time::Duration::from_millis(500)).await;
    open_gate(dir.path());

    let output = running.wait().expect_status(130);
    output.assert_stderr_contains("requested refunds of up to");
    assert!(posted_notes(&webhook).contains("Requested refunds of up to"));
}

#[suite::test(full, era(V0_4521))]
async fn a_job_that_times_out_between_two_refunds_posts_the_first(db: TestDatabase) {
    let [_, second] = insert_sagas(&db).await;
    let webhook = Webhook::start();
    // This probe of the second saga hangs once the first has been refunded.
    let config = prompt_config().replace(
        "FROM checkout_steps WHERE checkout = $1::uuid'",
        &format!(
            "FROM checkout_steps WHERE checkout = $1::uuid HAVING (SELECT count(pg_sleep(300)) \
             FROM refunds WHERE $1::uuid = $${second}$$) >= 0'\ntimeout = '10m'"
        ),
    );
    let program = job(&db, &config, &webhook).args(["--timeout", "15s"]);

    program.run().expect_status(10);

    assert!(posted_notes(&webhook).contains("Refunded 12.50 EUR for 1 checkout saga"));
}

#[suite::test(era(V0_4521))]
async fn a_step_that_is_killed_during_a_refund_is_posted_with_its_saga(db: TestDatabase) {
    let [saga] = insert_sagas(&db).await;
    let dir = tempfile::tempdir().unwrap();
    let webhook = Webhook::start();
    let kill = script(dir.path(), "kill -9 $PPID");
    let config = prompt_config().replace(&format!("sql = \"{REFUND}\""), &kill);

    job(&db, &config, &webhook).run();

    assert!(posted_notes(&webhook).contains(&format!("12.50 EUR for the checkout saga {saga}")));
}

#[suite::test(era(V0_4521))]
async fn a_job_whose_output_is_lost_posts_its_refunds(db: TestDatabase) {
    insert_sagas::<1>(&db).await;
    let webhook = Webhook::start();

    let output = job(&db, &prompt_config(), &webhook).run_with_stdout(Path::new("/dev/full"));

    assert_ne!(output.status, 0);
    assert!(posted_notes(&webhook).contains("Refunded 12.50 EUR"));
}

#[suite::test(era(V0_4521))]
async fn a_job_that_loses_its_lock_says_so_and_posts_its_refund(db: TestDatabase) {
    insert_sagas::<1>(&db).await;
    let dir = tempfile::tempdir().unwrap();
    let config = gated_config(dir.path());
    let webhook = Webhook::start();
    let program = job(&db, &config, &webhook);
    let running = program.spawn();
    wait_for_script(dir.path()).await;

    db.execute(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity
         WHERE datname = current_database() AND application_name LIKE 'whizbang%'",
    )
    .await;
    db.wait_until(
        "SELECT NOT EXISTS (SELECT FROM pg_stat_activity
                   WHERE datname = current_database() AND application_name LIKE 'whizbang%')",
    )
    .await;
    let next_run = Whizbang::new(&db).config(&config);
    next_run
        .args(["runbook", &shipped_job("repair-sagas")])
        .run();
    open_gate(dir.path());

    let output = running.wait().expect_status(8);
    output.assert_stderr_contains("another run has taken over");
    assert!(posted_notes(&webhook).contains("12.50 EUR"));
}

#[suite::test(era(V0_4521))]
async fn the_handover_tells_a_call_from_a_skipped_attempt(db: TestDatabase) {
    let [saga] = insert_sagas(&db).await;
    let dir = tempfile::tempdir().unwrap();
    open_gate(dir.path());
    let config = gated_config(dir.path());
    let run = |line: &str| {
        let program = Whizbang::new(&db).config(&config);
        program
            .env("WHIZBANG_REASON", "r")
            .args(line.split(' '))
            .run()
    };
    let compensate = format!("saga compensate {saga} --yes");

    run(&compensate);
    run(&format!("{compensate} --again")).assert_stderr_contains("repeats an attempt");
    run(&format!("{compensate} --invariant other")).expect_status(6);

    let report = run("report --since 1h --within 1m -o markdown").stdout;
    assert_eq!(
        report.matches("begun, but not confirmed").count(),
        2,
        "{report}"
    );
    assert_eq!(report.matches("attempt skipped").count(), 1, "{report}");
}

#[suite::test(era(V0_4521))]
async fn the_handover_names_refunds_give_ups_and_waiting_sagas(db: TestDatabase) {
    let [refunded, waiting] = insert_sagas(&db).await;
    let letter = db.insert(undecided(waiting)).await;
    let cancelled = db.insert(Row::outbox()).await;
    change(&db, &format!("saga compensate {refunded}")).expect_status(0);
    change(&db, &format!("dlq hold {letter}")).expect_status(0);
    change(&db, &format!("promote {cancelled} --give-up")).expect_status(0);

    let run = |line: &str| {
        let program = Whizbang::new(&db).config(&prompt_config());
        program.args(line.split(' ')).run().stdout
    };
    let report = run("report --since 1h --within 1m -o markdown");

    let verdict = report.lines().nth(2).unwrap();
    let (first_sentence, rest) = verdict.split_once(". ").unwrap();
    assert!(run("overview").contains(first_sentence), "{report}");
    assert!(rest.contains(&waiting.to_string()), "{report}");
    let refund = format!("a refund of 12.50 EUR for the checkout saga {refunded}");
    assert!(
        report.contains(&refund) && report.contains("1 given up"),
        "{report}"
    );
}

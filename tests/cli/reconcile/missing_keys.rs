//! A key that is left out has its safe value, and both `config check` and the job name it.

use super::guesses::prompt_config;
use super::posts::Team;
use super::quiet::{
    DECLINED, change, insert_sagas, pass_quiet_period, quiet_config, run_job, ship, undecided,
};
use crate::saga::rows;
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;

const JOB: &str = "name = 'repair'\nallow = [3]\nrun = ['reconcile', 'checkout', '--apply']";

async fn assert_refunds_nothing_without(db: &TestDatabase, config: &str, key: &str) {
    let problems = Team::new(db).run_job(key, config, JOB);
    assert!(
        problems[0]["details"].to_string().contains(key),
        "{problems:?}"
    );
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 0);

    let check = Whizbang::new(db).config(config).args(["config", "check"]);
    check.run().assert_stdout_contains(key);
}

#[suite::test(era(V0_4521))]
async fn the_quiet_period_is_an_hour(db: TestDatabase) {
    let sagas = insert_sagas::<1>(&db).await;
    let config = quiet_config().replace("quiet_period = \"1h\"", "");

    assert!(run_job(&db, &config).await.is_empty());
    pass_quiet_period(&db).await;
    assert_eq!(run_job(&db, &config).await, sagas);
}

#[suite::test(era(V0_4521))]
async fn without_running_only_a_person_repairs(db: TestDatabase) {
    let [saga] = insert_sagas(&db).await;
    let config = prompt_config().replace("running =", "# running =");

    assert_refunds_nothing_without(&db, &config, "`running`").await;

    let by_hand = format!("saga compensate {saga} --reason r --yes");
    let program = Whizbang::new(&db).config(&config).args(by_hand.split(' '));
    program.run().expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn a_finished_step_without_a_sum_may_be_a_shipment(db: TestDatabase) {
    let [shipped] = insert_sagas(&db).await;
    ship(&db, shipped).await;
    let config = prompt_config().replace("irreversible = true", "");
    let config = config.replace("irreversible = false", "");

    assert_refunds_nothing_without(&db, &config, "`irreversible`").await;

    // Neither the payment nor a step that hasn't happened needs the key.
    db.execute("DELETE FROM checkout_steps").await;
    assert_eq!(run_job(&db, &config).await, [shipped]);
}

#[suite::test(era(V0_4521))]
async fn a_signature_alone_confirms_no_rejection(db: TestDatabase) {
    let [saga] = insert_sagas(&db).await;
    let letter = db.insert(undecided(saga).error(DECLINED)).await;
    let classify = Whizbang::new(&db).args(["classify", &letter.to_string()]);
    let signature = &rows(&classify.json_output().run())[0]["signature"];
    let by_signature = format!("signature = {signature}");
    let config = prompt_config().replace("exception = 'PaymentException'", &by_signature);

    assert_refunds_nothing_without(&db, &config, "`error_contains`").await;

    let config = format!("{config}error_contains = 'declined'");
    assert_eq!(run_job(&db, &config).await, [saga]);
    let check = Whizbang::new(&db).config(&config).args(["config", "check"]);
    assert!(!check.run().stdout.contains("`error_contains`"));
}

#[suite::test(era(V0_4521))]
async fn no_refund_follows_a_released_message_without_again(db: TestDatabase) {
    let [recent, earlier] = insert_sagas(&db).await;
    for (saga, age) in [(recent, "5 minutes"), (earlier, "61 minutes")] {
        let letter = db.insert(undecided(saga)).await;
        db.execute(&format!(
            "UPDATE wh_dead_letters SET recovery_status = 3, recovered_at = now() - interval '{age}'
             WHERE dead_letter_id = '{letter}'"
        ))
        .await;
    }
    change(&db, &format!("saga compensate {earlier}")).expect_status(0);

    for flags in ["--dry-run -o json", "-o json"] {
        let refused = change(&db, &format!("saga compensate {recent} {flags}")).expect_status(6);
        assert_eq!(rows(&refused)[0]["code"], "compensating");
    }
    // The prompt of `reconcile` has no `--again`, so it doesn't offer the saga.
    let attended = Whizbang::new(&db).config(&quiet_config());
    let attended = attended.args("reconcile checkout --apply --reason r".split(' '));
    attended.run_on_terminal().expect_status(0);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 1);

    change(&db, &format!("saga compensate {recent} --again")).expect_status(0);
}

//! A job compensates only a saga that has gone quiet.

use serde_json::json;
use uuid::Uuid;

use super::{APPLY, config_with_policy, reconcile};
use crate::saga::repair::{
    LOCKED_SQL, create_refunds_table, insert_captured_checkout, kill_while_holding_messages,
};
use crate::saga::{create_tables, rows, saga_with};
use crate::support::change::change_because;
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;
use crate::support::worker::Worker;

pub(super) const DECLINED: &str = "PaymentException: The card was declined.";
const UNREADABLE: &str = "System.Text.Json.JsonException: The JSON value could not be converted.";

/// A configuration with a quiet period, a shipment that can't be undone, and a rule for declines.
pub(super) fn quiet_config() -> String {
    let config = config_with_policy("compensate");
    let config = config.replace("quiet_period = \"0s\"", "quiet_period = \"1h\"");
    let config = config.replace("count(*) AS captures", "sum(amount) AS captured");
    let config = config.replace(
        "count(*) > 0 AS durable",
        "coalesce(sum(amount), 0) > 0 AS durable",
    );
    format!(
        "{config}[saga.checkout.probes.shipment]\nirreversible = true\n\
         sql = 'SELECT count(*) > 0 AS durable FROM checkout_steps WHERE checkout = $1::uuid'\n\
         [[classify]]\nname = 'card'\nverdict = 'compensate'\nexception = 'PaymentException'\n"
    )
}

/// Inserts paid sagas that are overdue. The id of each is also that of its stream.
pub(super) async fn insert_sagas<const N: usize>(db: &TestDatabase) -> [Uuid; N] {
    create_tables(db).await;
    create_refunds_table(db).await;

    let mut ids = [Uuid::nil(); N];
    for (number, id) in (1..).zip(&mut ids) {
        let saga_id = insert_captured_checkout(db, number, "PAID").await;
        *id = saga_id.parse().unwrap();
    }
    ids
}

pub(super) async fn ship(db: &TestDatabase, saga: Uuid) {
    db.execute(&format!(
        "INSERT INTO checkout_steps VALUES ('{saga}', 'SHIPPED')"
    ))
    .await;
}

pub(super) fn change(db: &TestDatabase, line: &str) -> Output {
    change_because(db, line, "r").config(&quiet_config()).run()
}

/// Plans a compensation that the policy covers, and approves it. Returns the id of the plan.
pub(super) async fn approve_compensation(
    db: &TestDatabase,
    saga: impl std::fmt::Display,
) -> String {
    change(db, &format!("saga compensate {saga}")).expect_status(5);
    let newest = "SELECT operation_id::text FROM whizbang_operator.operations
                      WHERE action = 'compensate' ORDER BY started_at DESC LIMIT 1";
    let plan: String = db.scalar(newest).await;
    let approve = ["operation", "approve", &plan, "--reason", "r", "--yes"];
    let approver = Whizbang::new(db).by_owner().config(&quiet_config());
    approver.args(approve).run().expect_status(0);
    plan
}

/// A dead letter that the service won't retry.
pub(super) fn undecided(saga: Uuid) -> Row {
    DeadLetter::outbox_since_0_2624()
        .stream(saga)
        .column("recovery_status", 2)
}

pub(super) async fn pass_quiet_period(db: &TestDatabase) {
    db.execute(
        "UPDATE whizbang_operator.findings
         SET quiet_since = quiet_since - interval '1 hour', changed_at = changed_at - interval '1 hour';
         UPDATE wh_service_instances SET started_at = started_at - interval '1 hour'",
    )
    .await;
}

/// Runs the job, and returns all sagas that have been refunded so far.
pub(super) async fn run_job(db: &TestDatabase, config: &str) -> Vec<Uuid> {
    reconcile(db, config, APPLY).expect_status(0);
    db.scalar("SELECT ARRAY(SELECT checkout FROM refunds ORDER BY 1)")
        .await
}

#[suite::test(full, each_era)]
async fn an_unfinished_message_protects_its_saga(db: TestDatabase) {
    let [
        lost,
        given_up,
        rejected,
        with_tick,
        broken,
        transient,
        retried,
        held,
        parked,
        queued,
    ] = insert_sagas(&db).await;
    let abandoned = db.insert(undecided(given_up)).await;
    db.insert(undecided(rejected).error(DECLINED)).await;
    let tick =
        Row::outbox().message_type("Whizbang.Sagas.SagaCompletionWatchdogTickEvent, Whizbang");
    db.insert(tick.stream(with_tick).scheduled_in("10m")).await;
    db.insert(Row::perspective_event().stream(with_tick)).await;
    let unreadable = db.insert(undecided(broken).error(UNREADABLE)).await;
    db.insert(undecided(transient)).await;
    db.insert(DeadLetter::outbox().stream(retried).error(DECLINED))
        .await;
    let on_hold = db.insert(undecided(held).error(DECLINED)).await;
    let put_off = db.insert(Row::outbox().stream(parked)).await;
    db.insert(Row::outbox().stream(queued)).await;

    change(&db, &format!("dlq give-up {abandoned}")).assert_stderr_contains("cancel and refund");
    change(&db, &format!("dlq hold {on_hold}")).assert_stderr_contains("won't be refunded");
    change(&db, &format!("park {put_off} --until +12h")).expect_status(0);

    let config = quiet_config();
    let stuck = saga_with(&db, &config, &["stuck", "--saga", "checkout", "-o", "json"]);
    let stuck = rows(&stuck);
    let needs = Vec::from_iter(stuck.iter().map(|row| row["needs"].as_str().unwrap()));
    assert_eq!(
        needs.join(" "),
        "decision refund refund decision fix replay time decision decision time"
    );
    assert_eq!(stuck[4]["waits_for"], json!(unreadable));

    // A dry run is no look.
    reconcile(&db, &config, &["--dry-run"]).expect_status(0);
    pass_quiet_period(&db).await;
    assert!(run_job(&db, &config).await.is_empty());
    assert!(run_job(&db, &config).await.is_empty());

    pass_quiet_period(&db).await;
    assert_eq!(
        run_job(&db, &config).await,
        [lost, given_up, rejected, with_tick]
    );

    // Only the overview takes a saga with a held message to be postponed.
    let run = |args: &[&str]| Whizbang::new(&db).config(&config).args(args).run();
    let overview = run(&["overview"]);
    overview.assert_stdout_contains("1 stuck saga waits for a message on hold");
    overview.assert_stdout_contains("5 other sagas are stuck");
    assert!(!overview.stdout.contains("finding"), "{}", overview.stdout);
    run(&["check", "stuck-sagas"]).assert_stdout_contains("6 sagas are stuck");
}

#[suite::test(full, any_era)]
async fn a_published_message_protects_its_saga_for_the_quiet_period(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let mut publish = async || {
        for id in worker.claim(WorkTable::Outbox).await {
            assert!(worker.complete(WorkTable::Outbox, id).await);
        }
    };
    let config = quiet_config();
    let [replayed, backlogged, unparked, advanced, with_event] = insert_sagas(&db).await;
    let letter = db.insert(undecided(replayed).error(DECLINED)).await;
    assert!(run_job(&db, &config).await.is_empty());

    // One run sees this message, and none sees the others.
    db.insert(Row::outbox().stream(backlogged)).await;
    reconcile(&db, &config, &[]).expect_status(0);
    change(
        &db,
        &format!("replay {letter} --allow-unknown-order --allow-lossy"),
    )
    .expect_status(0);
    let row = db.insert(Row::outbox().stream(unparked).parked()).await;
    change(&db, &format!("unpark {row} --include-postponed")).expect_status(0);
    publish().await;
    db.insert(Row::stored_event(with_event, 1)).await;
    db.execute(&format!(
        "UPDATE checkouts SET version = 4 WHERE id = '{advanced}'"
    ))
    .await;

    pass_quiet_period(&db).await;
    assert!(run_job(&db, &config).await.is_empty());
    pass_quiet_period(&db).await;
    assert_eq!(run_job(&db, &config).await.len(), 5);
}

#[suite::test(era(V0_8901))]
async fn a_recovery_protects_its_saga_even_if_the_dead_letter_stays_open(db: TestDatabase) {
    let [recovered, forgotten] = insert_sagas(&db).await;

    // A sweep has reset these while their messages were queued, so their runs didn't close them.
    for (saga, age) in [(recovered, "-1m"), (forgotten, "-2h")] {
        let letter = DeadLetter::outbox_since_0_2624().stream(saga).at("-3h");
        let letter = letter.column("recovery_attempts", 1).needs_decision();
        let letter = letter.column("last_recovery_at", time(age));
        db.insert(letter.error(DECLINED)).await;
    }

    let refused = change(&db, &format!("saga compensate {recovered}")).expect_status(6);
    assert!(
        format!("{refused:?}").contains("was released"),
        "{refused:?}"
    );
    change(&db, &format!("saga compensate {forgotten}")).expect_status(0);
}

#[suite::test(full, era(StandAlone))]
async fn a_message_counts_in_whichever_way_it_names_the_saga(db: TestDatabase) {
    let [with_row, with_letter, in_own_stream, lost] = insert_sagas(&db).await;
    db.insert(undecided(in_own_stream)).await;
    let naming = |row: Row, payload| {
        row.column("stream_id", json!(null))
            .body(json!({"p": payload}))
    };
    let another_spelling = with_letter.simple().to_string().to_uppercase();
    db.insert(naming(Row::outbox(), json!({"CheckoutId": with_row})))
        .await;
    db.insert(naming(
        DeadLetter::outbox_since_0_2624(),
        json!({"checkoutId": another_spelling}),
    ))
    .await;

    // Without a quiet period, the first run pays.
    let config = config_with_policy("compensate").replace("\"stream\"", "\"payload.CheckoutId\"");
    assert_eq!(run_job(&db, &config).await, [lost]);

    // An event in the saga's own stream starts the period again, although it has left its queue.
    let config = quiet_config().replace("\"stream\"", "\"payload.CheckoutId\"");
    db.execute("DELETE FROM wh_outbox; DELETE FROM wh_dead_letters")
        .await;
    reconcile(&db, &config, &[]).expect_status(0);
    db.insert(Row::stored_event(with_row, 1)).await;
    pass_quiet_period(&db).await;
    assert_eq!(
        run_job(&db, &config).await,
        [with_letter, in_own_stream, lost]
    );

    let config = quiet_config().replace("messages = \"stream\"", "");
    let checked = Whizbang::new(&db).config(&config).args(["config", "check"]);
    checked.run().assert_stdout_contains("compensates none");
}

#[suite::test(era(StandAlone))]
async fn an_approved_plan_is_checked_again_before_it_pays(db: TestDatabase) {
    let [saga] = insert_sagas(&db).await;
    let config = quiet_config();
    db.execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('reconcile', 0)")
        .await;
    reconcile(&db, &config, &[]).expect_status(0);
    pass_quiet_period(&db).await;
    let planned = reconcile(&db, &config, APPLY).expect_status(3);
    let plan = rows(&planned)[0]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    saga_with(&db, &config, &["show", &saga.to_string()]).assert_stdout_contains("awaits approval");

    db.insert(Row::outbox().stream(saga)).await;
    let approve = ["operation", "approve", &plan, "--reason", "r", "--yes"];
    let approved = Whizbang::new(&db).by_owner().config(&config).args(approve);
    approved
        .run()
        .assert_stderr_contains("is still in its queue");
    let apply = || change(&db, &format!("operation apply {plan}"));
    apply()
        .expect_status(6)
        .assert_stderr_contains("is still in its queue");

    db.execute("DELETE FROM wh_outbox").await;
    apply()
        .expect_status(6)
        .assert_stderr_contains("stay unchanged");

    reconcile(&db, &config, &[]).expect_status(0);
    pass_quiet_period(&db).await;
    assert_eq!(run_job(&db, &config).await, [saga]);
}

#[suite::test(era(StandAlone))]
async fn a_persons_plan_is_refused_after_a_replay(db: TestDatabase) {
    let [saga] = insert_sagas(&db).await;
    let letter = db.insert(undecided(saga)).await;
    db.execute(
        "INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('compensate', 0)",
    )
    .await;

    let plan = approve_compensation(&db, saga).await;
    change(&db, &format!("replay {letter} --allow-unknown-order")).expect_status(0);
    db.execute("DELETE FROM wh_outbox").await;
    let refused = change(&db, &format!("operation apply {plan}")).expect_status(6);
    refused.assert_stderr_contains("requeued message");

    let plan = approve_compensation(&db, format!("{saga} --again")).await;
    change(&db, &format!("operation apply {plan}")).expect_status(0);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 1);
}

#[suite::test(era(StandAlone))]
async fn a_refused_repair_does_not_use_up_the_limit(db: TestDatabase) {
    let [refused, first, _] = insert_sagas(&db).await;
    let shared = Uuid::now_v7();
    let naming = undecided(shared).body(json!({"p": {"CheckoutId": refused}}));
    let letter = db.insert(naming).await;
    change(&db, &format!("dlq give-up {letter}")).expect_status(0);
    db.insert(Row::outbox().stream(shared)).await;

    let config = config_with_policy("compensate").replace("\"stream\"", "\"payload.CheckoutId\"");
    let job = reconcile(
        &db,
        &config,
        &["--apply", "--max-repairs", "1", "--reason", "r"],
    );
    job.expect_status(3)
        .assert_stdout_contains("belong to the saga");
    let refunded = "SELECT array_agg(checkout) FROM refunds";
    assert_eq!(db.scalar::<Vec<Uuid>>(refunded).await, [first]);
}

#[suite::test(era(StandAlone))]
async fn an_interrupted_repair_resumes_although_it_holds_a_message(db: TestDatabase) {
    let [saga] = insert_sagas(&db).await;
    kill_while_holding_messages(&db, &saga.to_string(), &[]).await;
    db.wait_until(&format!("SELECT NOT ({LOCKED_SQL})")).await;

    assert_eq!(run_job(&db, &quiet_config()).await, [saga]);
}

#[suite::test(era(StandAlone))]
async fn a_person_need_not_wait_and_is_not_asked_in_vain(db: TestDatabase) {
    let mut screens = Screens::new();
    let [lost, disturbed, waiting] = insert_sagas(&db).await;
    db.insert(undecided(waiting).error(UNREADABLE)).await;
    let program = || {
        let args = ["reconcile", "checkout", "--apply"];
        Whizbang::new(&db).config(&quiet_config()).args(args)
    };

    let only_waiting = program().args(["--id", &waiting.to_string()]);
    screens.add(&only_waiting.run_on_terminal().expect_status(0));

    let with_reason = program().args(["--reason", "r"]);
    let mut terminal = with_reason.spawn_on_terminal();
    terminal.expect("Include them anyway?");
    terminal.send_line("");
    terminal.finish().expect_status(0);

    let mut terminal = with_reason.spawn_on_terminal();
    terminal.expect("may still be in progress");
    terminal.expect("[y/N]");
    terminal.send_line("y");
    terminal.expect("Continue? [y/N]");
    db.insert(undecided(disturbed)).await;
    terminal.send_line("y");
    terminal.finish().expect_status(3);

    let refunded: Vec<Uuid> = db.scalar("SELECT array_agg(checkout) FROM refunds").await;
    assert_eq!(refunded, [lost]);

    // The confirmation doesn't count for a plan that is applied later.
    db.execute(
        "DELETE FROM wh_dead_letters;
         INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('reconcile', 0)",
    )
    .await;
    let only_one = program().args(["--id", &waiting.to_string(), "--reason", "r"]);
    let mut terminal = only_one.spawn_on_terminal();
    terminal.expect("anyway? [y/N]");
    terminal.send_line("y");
    terminal.expect("Continue? [y/N]");
    terminal.send_line("y");
    terminal.finish();
    let plan: String = db
        .scalar(
            "SELECT operation_id::text FROM whizbang_operator.operations
             WHERE state = 'awaiting-approval'",
        )
        .await;
    let approve = ["operation", "approve", &plan, "--reason", "r", "--yes"];
    let approver = Whizbang::new(&db).by_owner().config(&quiet_config());
    approver.args(approve).run().expect_status(0);
    change(&db, &format!("operation apply {plan}"))
        .expect_status(6)
        .assert_stderr_contains("stay unchanged");
}

#[suite::test(era(StandAlone))]
async fn a_shipment_an_excess_and_the_services_own_refund_are_left_to_a_person(db: TestDatabase) {
    let mut screens = Screens::new();
    let [shipped, overpaid, compensating] = insert_sagas(&db).await;
    ship(&db, shipped).await;
    db.execute(&format!(
        "UPDATE captures SET amount = 1000 WHERE checkout = '{overpaid}';
         UPDATE checkouts SET state = 'COMPENSATING' WHERE id = '{compensating}'"
    ))
    .await;
    let refund = db.insert(undecided(compensating)).await;

    reconcile(&db, &quiet_config(), &[]).expect_status(0);
    pass_quiet_period(&db).await;
    screens.add(&change(&db, "reconcile checkout --apply").expect_status(0));
    let repair_count: i64 = db
        .scalar("SELECT count(*) FROM whizbang_operator.repairs")
        .await;
    assert_eq!(repair_count, 0);
    screens.add(&change(&db, &format!("replay {refund} --allow-unknown-order")).expect_status(6));

    // The shipment stays, and that is no failure of the compensation.
    screens.add(&change(&db, &format!("saga compensate {shipped}")).expect_status(0));
}

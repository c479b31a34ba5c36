//! A job never pays on a guess, and a refund that is due isn't held up by other sagas.

use uuid::Uuid;

use super::quiet::{
    DECLINED, approve_compensation, change, insert_sagas, quiet_config, run_job, ship, undecided,
};
use super::{APPLY, config_with_policy, reconcile};
use crate::saga::{rows, saga_with};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::publish;

/// With this configuration, the first run pays.
pub(super) fn prompt_config() -> String {
    quiet_config().replace("quiet_period = \"1h\"", "quiet_period = \"0s\"")
}

/// Makes the probe `shipment` give no answer for these sagas.
pub(super) fn silent_for(sagas: &[Uuid]) -> String {
    let ids = Vec::from_iter(sagas.iter().map(|id| format!("$${id}$$"))).join(", ");
    let durable = format!("CASE WHEN $1::text NOT IN ({ids}) THEN false END AS durable");
    prompt_config().replace(
        "count(*) > 0 AS durable FROM checkout_steps WHERE checkout = $1::uuid",
        &durable,
    )
}

#[suite::test(full, era(StandAlone))]
async fn only_a_rule_of_the_team_or_a_person_makes_a_rejection_final(db: TestDatabase) {
    let mut screens = Screens::new();
    let [no_route, ruled, presumed, accepted] = insert_sagas(&db).await;
    db.insert(undecided(no_route).error("HttpRequestException: 404 (Not Found)"))
        .await;
    db.insert(undecided(ruled).error(DECLINED)).await;
    let other_decline = |saga| undecided(saga).error("BankException: insufficient funds");
    let letter = db.insert(other_decline(presumed)).await;
    db.insert(other_decline(accepted)).await;
    let config = prompt_config();

    assert_eq!(run_job(&db, &config).await, [ruled]);

    screens.add(&saga_with(&db, &config, &["show", &presumed.to_string()]));
    screens.add(
        &Whizbang::new(&db)
            .args(["classify", &letter.to_string()])
            .run(),
    );

    let line = format!("reconcile checkout --apply --reason r --id {accepted}");
    let program = Whizbang::new(&db).config(&config).args(line.split(' '));
    let mut terminal = program.spawn_on_terminal();
    terminal.expect("rejected");
    terminal.expect("[y/N]");
    terminal.send_line("y");
    terminal.finish().expect_status(0);

    change(&db, &format!("dlq give-up {letter}")).expect_status(0);
    assert_eq!(run_job(&db, &config).await, [ruled, presumed, accepted]);
}

#[suite::test(era(StandAlone))]
async fn a_job_does_not_pay_because_the_service_has_given_up(db: TestDatabase) {
    let [timed_out, declined, discarded] = insert_sagas(&db).await;
    let letter = undecided(timed_out).error("TimeoutException: no answer");
    let letter = db.insert(letter).await;
    db.insert(undecided(declined).error(DECLINED)).await;
    db.execute("SELECT mark_dead_letter_permanently_failed(dead_letter_id) FROM wh_dead_letters")
        .await;
    let other = db.insert(undecided(discarded)).await;
    let discard = format!("SELECT mark_dead_letter_discarded('{other}', 'discarded: turned off')");
    db.execute(&discard).await;
    let config = prompt_config();

    assert_eq!(run_job(&db, &config).await, [declined]);
    Screens::new().add(&saga_with(&db, &config, &["show", &timed_out.to_string()]));

    change(&db, &format!("dlq give-up {letter}")).expect_status(0);
    assert_eq!(run_job(&db, &config).await, [timed_out, declined]);
}

/// The state of a saga's message when its refund is planned.
#[derive(Clone, Copy)]
enum Start {
    Parked,
    Leased,
    /// It is parked, and another message waits behind it.
    Blocking,
    Dead,
    Held,
}

/// Each change that a colleague can make to a message, and whether it lets one run.
const CHANGES: &[(Start, &str, bool)] = &[
    (Start::Parked, "unpark ID", true),
    (Start::Parked, "retry ID", true),
    (Start::Parked, "park ID --until +1m", true),
    (Start::Parked, "undo", true),
    (Start::Parked, "promote ID --generation 1", false),
    (Start::Blocking, "promote ID --generation 1", true),
    (Start::Leased, "release-lease ID", true),
    (Start::Leased, "park ID", false),
    (Start::Dead, "replay ID --allow-unknown-order", true),
    (
        Start::Dead,
        "dlq edit ID --body - --allow-unknown-order",
        true,
    ),
    (
        Start::Dead,
        "dlq retry-by-service ID --allow-unknown-order",
        true,
    ),
    (Start::Dead, "dlq hold ID", false),
    (Start::Dead, "dlq note ID checked", false),
    (Start::Dead, "dlq give-up ID", false),
    (Start::Held, "dlq unhold ID --allow-unknown-order", true),
];

async fn insert_message(db: &TestDatabase, saga: Uuid, start: Start) -> Uuid {
    let row = || Row::outbox().stream(saga);
    let (id, first_change) = match start {
        Start::Parked | Start::Blocking => (db.insert(row().at("-1m")).await, Some("park")),
        Start::Leased => (db.insert(row().leased_by(Uuid::nil(), "-5m")).await, None),
        Start::Dead => (db.insert(undecided(saga)).await, None),
        Start::Held => (db.insert(undecided(saga)).await, Some("dlq hold")),
    };
    if let Some(verb) = first_change {
        change(db, &format!("{verb} {id}")).expect_status(0);
    }
    if matches!(start, Start::Blocking) {
        db.insert(row()).await;
    }
    id
}

#[suite::test(full, era(StandAlone))]
async fn a_planned_refund_is_refused_once_someone_has_let_a_message_run(db: TestDatabase) {
    let sagas = insert_sagas::<{ CHANGES.len() }>(&db).await;
    db.execute(
        "INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('compensate', 0)",
    )
    .await;
    for (saga, &(start, line, lets_run)) in sagas.into_iter().zip(CHANGES) {
        let id = insert_message(&db, saga, start).await;
        let last = "SELECT coalesce(max(operation_id::text), '') FROM whizbang_operator.operations";
        let first_change: String = db.scalar(last).await;
        let plan = approve_compensation(&db, saga).await;

        let line = line.replace("ID", &id.to_string());
        let line = line.replace("undo", &format!("undo {first_change}"));
        let colleague = Whizbang::new(&db).args(line.split(' ')).stdin("{}");
        let colleague = colleague.args(["--reason", "r", "--yes"]);
        colleague.run().expect_status(0);
        publish(&db, &format!("{lets_run} AND stream_id = '{saga}'")).await;

        let applied = change(&db, &format!("operation apply {plan}"));
        let expected = if lets_run { 6 } else { 0 };
        assert_eq!(applied.status, expected, "{line}: {}", applied.stderr);
    }
}

#[suite::test(era(StandAlone))]
async fn a_few_silent_sagas_are_no_outage(db: TestDatabase) {
    let [silent, also_silent, due] = insert_sagas(&db).await;

    for _ in 0..2 {
        reconcile(&db, &silent_for(&[silent, also_silent, due]), APPLY).expect_status(1);
    }
    let explicit = [APPLY, &["--max-unknown", "10%"]].concat();
    reconcile(&db, &silent_for(&[silent]), &explicit).expect_status(1);

    let config = silent_for(&[silent, also_silent]);
    assert_eq!(run_job(&db, &config).await, [due]);
    saga_with(&db, &config, &["stuck"]).assert_stdout_contains("gave no answer");

    // Now they are the only ones left, but are known to fail by themselves.
    assert_eq!(run_job(&db, &config).await, [due]);
}

#[suite::test(era(StandAlone))]
async fn paid_sagas_are_repaired_first(db: TestDatabase) {
    let [_, _, paid] = insert_sagas(&db).await;
    db.execute(&format!("DELETE FROM captures WHERE checkout <> '{paid}'"))
        .await;

    let only_one = ["--apply", "--max-repairs", "1", "--reason", "r"];
    let job = reconcile(&db, &config_with_policy("compensate"), &only_one).expect_status(3);

    assert_eq!(rows(&job)[0]["saga_id"], paid.to_string());
    assert_eq!(rows(&job)[0]["result"], "done");
}

#[suite::test(era(StandAlone))]
async fn the_screens_say_what_the_last_probes_have_shown(db: TestDatabase) {
    let mut screens = Screens::new();
    let [paid, unpaid, shipped, moved_on, distant, soon] = insert_sagas(&db).await;
    db.execute(&format!("DELETE FROM captures WHERE checkout = '{unpaid}'"))
        .await;
    ship(&db, shipped).await;
    db.insert(Row::outbox().stream(distant).scheduled_in("14d"))
        .await;
    db.insert(Row::outbox().stream(soon).scheduled_in("10m"))
        .await;
    let config = quiet_config();
    let list_needs = || {
        let stuck = rows(&saga_with(&db, &config, &["stuck", "-o", "json"]));
        Vec::from_iter(stuck.iter().map(|row| row["needs"].as_str().unwrap())).join(" ")
    };

    reconcile(&db, &config, &["--dry-run"]).expect_status(0);
    assert_eq!(
        list_needs(),
        "decision decision decision decision decision time"
    );

    reconcile(&db, &config, &[]).expect_status(0);
    db.execute(&format!(
        "UPDATE checkouts SET version = 4 WHERE id = '{moved_on}'"
    ))
    .await;

    assert_eq!(
        list_needs(),
        "refund refund decision decision decision time"
    );
    screens.add(&saga_with(&db, &config, &["stuck"]));
    screens.add(&saga_with(&db, &config, &["show", &paid.to_string()]));
}

#[suite::test(era(StandAlone))]
async fn unpaid_sagas_do_not_hide_a_paid_one_beyond_the_limit(db: TestDatabase) {
    let [_, _, paid] = insert_sagas(&db).await;
    db.execute(&format!("DELETE FROM captures WHERE checkout <> '{paid}'"))
        .await;
    let is_examined = || {
        let look = reconcile(&db, &prompt_config(), &["--limit", "2"]);
        look.stdout.contains(&paid.to_string())
    };

    assert_eq!(
        [is_examined(), is_examined(), is_examined()],
        [false, true, true]
    );
}

#[suite::test(era(StandAlone))]
async fn the_original_of_an_edited_message_is_no_reason_for_a_refund(db: TestDatabase) {
    let [saga] = insert_sagas(&db).await;
    let letter = db.insert(undecided(saga)).await;
    let edit = format!("dlq edit {letter} --body - --allow-unknown-order --reason r --yes");
    let edit = Whizbang::new(&db).args(edit.split(' ')).stdin("{}");
    edit.run().expect_status(0);
    publish(&db, "true").await;

    let config = quiet_config().replace("quiet_period = \"1h\"", "quiet_period = \"1ms\"");
    let stuck = rows(&saga_with(&db, &config, &["stuck", "-o", "json"]));

    assert_eq!(stuck[0]["needs"], "decision");
}

#[suite::test(era(StandAlone))]
async fn sagas_that_need_a_person_do_not_fill_the_limit_of_every_run(db: TestDatabase) {
    let [first, second, due] = insert_sagas(&db).await;
    for saga in [first, second] {
        db.insert(undecided(saga)).await;
    }

    let flags = [APPLY, &["--limit", "2"]].concat();
    reconcile(&db, &prompt_config(), &flags);
    reconcile(&db, &prompt_config(), &flags);

    assert_eq!(db.scalar::<Uuid>("SELECT checkout FROM refunds").await, due);
}

#[suite::test(era(StandAlone))]
async fn many_silent_sagas_stop_only_one_run(db: TestDatabase) {
    let [silent @ .., due] = insert_sagas::<7>(&db).await;
    let config = silent_for(&silent);

    reconcile(&db, &config, APPLY).expect_status(1);

    assert_eq!(run_job(&db, &config).await, [due]);
}

#[suite::test(era(StandAlone))]
async fn silence_about_refunded_sagas_is_no_outage(db: TestDatabase) {
    let sagas = insert_sagas::<2>(&db).await;
    assert_eq!(run_job(&db, &prompt_config()).await, sagas);
    reconcile(&db, &prompt_config(), &[]).expect_status(0);
    super::aftermath::pass_days(&db, 7).await;

    let job = reconcile(&db, &silent_for(&sagas), APPLY).expect_status(0);

    assert_eq!(rows(&job).len(), 2);
}

#[suite::test(era(StandAlone))]
async fn the_totals_of_many_stuck_sagas_stay_in_view(db: TestDatabase) {
    let [first, ..] = insert_sagas::<20>(&db).await;
    db.insert(undecided(first).error("TimeoutException: no answer"))
        .await;
    reconcile(&db, &quiet_config(), &[]).expect_status(0);

    let stuck = Whizbang::new(&db)
        .config(&quiet_config())
        .args(["saga", "stuck"]);
    let screen = stuck.spawn_on_terminal_with_size(24, 80).finish().stdout;

    assert!(screen.lines().count() < 24, "{screen}");
}

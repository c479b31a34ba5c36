//! From 0.2624.0 on, a message that dies twice leaves a first dead letter that looks like an
//! operator's hold, and that maintenance never deletes (facts §6.32).

use uuid::Uuid;

use super::{data_rows, run};
use crate::support::change::run_change;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::message::Message;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

struct TwoDeaths {
    replaced: Uuid,
    successor: Uuid,
}

async fn die(worker: &mut Worker, message: &Message) -> Uuid {
    let letter = worker.give_up(WorkTable::Outbox, message.id).await;
    letter.unwrap()
}

async fn recover(db: &TestDatabase, letter: Uuid) {
    let sql = format!("SELECT recover_dead_letter('{letter}')");
    assert!(db.scalar::<bool>(&sql).await);
}

async fn die_twice(db: &TestDatabase, worker: &mut Worker, message: &Message) -> TwoDeaths {
    message.send(db).await;
    let replaced = die(worker, message).await;
    recover(db, replaced).await;

    TwoDeaths {
        replaced,
        successor: die(worker, message).await,
    }
}

/// The message runs from `letter`, and a week later maintenance deletes that dead letter.
async fn run_and_expire(db: &TestDatabase, letter: Uuid, message: &Message) {
    recover(db, letter).await;
    db.execute(&format!(
        "SELECT complete_outbox_published('{{{}}}');
         UPDATE wh_dead_letters
            SET recovered_at = now() - interval '8 days', dead_lettered_at = now() - interval '8 days'
          WHERE recovery_status = 3;
         SELECT perform_maintenance()",
        message.id
    ))
    .await;

    let remaining =
        format!("SELECT count(*) FROM wh_dead_letters WHERE dead_letter_id = '{letter}'");
    assert_eq!(db.scalar::<i64>(&remaining).await, 0);
}

fn list(db: &TestDatabase, status: &str) -> Vec<Uuid> {
    let listed = run(db, &["dlq", "list", "--status", status, "-o", "ids"]).expect_status(0);
    listed
        .stdout
        .lines()
        .map(|id| id.parse().unwrap())
        .collect()
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_replaced_dead_letter_counts_as_closed(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [message] = Message::events();
    let TwoDeaths {
        replaced,
        successor,
    } = die_twice(&db, &mut worker, &message).await;

    assert_eq!(list(&db, "requeued"), [replaced]);
    assert!(list(&db, "on-hold").is_empty());
    let closed = run(&db, &["dlq", "list", "--status", "closed", "-o", "json"]);
    let row = &data_rows(&closed)[0];
    assert_eq!(row["replaced_by"], successor.to_string());
    assert_eq!(row["recovery_status"], "held");
    assert!(row["held_by"].is_null() && row["held_until"].is_null());

    for command in ["overview", "report"] {
        let shown = run(&db, &[command]).stdout.to_lowercase();
        assert!(!shown.contains("on hold"), "{shown}");
    }
    run(&db, &["report"]).assert_stdout_contains("2 (1 not recovered)");
    Screens::new().add(&run(&db, &["dlq", "list"]));
}

#[suite::test(quick, each_era(V0_4521, StandAlone))]
async fn a_replaced_dead_letter_never_runs_its_message_again(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [first, second] = Message::events();
    let deaths = die_twice(&db, &mut worker, &first).await;
    run_and_expire(&db, deaths.successor, &first).await;

    for command in [
        "replay --all --again --override-disposition",
        "dlq retry-by-service --all --again --override-disposition",
        "dlq unhold --all --again --override-disposition",
    ] {
        let unchanged = run_change(&db, command).expect_status(0);
        assert_eq!(unchanged.json()["summary"]["done"], 0, "{command}");
    }

    // It is no earlier dead letter of its stream either.
    second.send(&db).await;
    let later = die(&mut worker, &second).await;
    run_change(&db, &format!("replay {later}")).expect_status(0);
    assert_eq!(worker.claim(WorkTable::Outbox).await, [second.id]);

    let given_up = run_change(&db, &format!("dlq give-up {}", deaths.replaced)).expect_status(0);
    assert!(!given_up.stdout.contains("never be retried"));
    assert!(list(&db, "requeued").contains(&deaths.replaced));

    let replay = "replay --status closed --again --override-disposition --allow-out-of-order";
    assert_eq!(run_change(&db, replay).json()["summary"]["done"], 0);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_replaced_dead_letter_does_not_hide_that_its_message_ran(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [first, second] = Message::events();
    first.send(&db).await;
    let earlier = die(&mut worker, &first).await;
    let deaths = die_twice(&db, &mut worker, &second).await;
    run_and_expire(&db, deaths.successor, &second).await;

    let refused = run_change(&db, &format!("replay {earlier}")).expect_status(6);

    assert_eq!(data_rows(&refused)[0]["code"], "out-of-order");
}

#[suite::test(each_era(V0_4521, StandAlone))]
async fn show_says_what_became_of_the_newer_dead_letter(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let mut screens = Screens::new();
    let mut show = |deaths: &TwoDeaths| {
        let shown = run(&db, &["dlq", "show", &deaths.replaced.to_string()]).expect_status(0);
        screens.add_part(&shown, "state", shown.stdout.lines().nth(1).unwrap());
    };

    let [message] = Message::events();
    let deaths = die_twice(&db, &mut worker, &message).await;
    show(&deaths);
    run_and_expire(&db, deaths.successor, &message).await;
    show(&deaths);

    let [message] = Message::events();
    let deaths = die_twice(&db, &mut worker, &message).await;
    run_change(&db, &format!("dlq give-up {}", deaths.successor)).expect_status(0);
    run_change(&db, "dlq purge --status given-up --older-than 0s").expect_status(0);
    show(&deaths);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_replaced_dead_letter_that_an_operator_holds_again_is_on_hold(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [message] = Message::events();
    let TwoDeaths {
        replaced,
        successor,
    } = die_twice(&db, &mut worker, &message).await;
    db.execute(&format!(
        "DELETE FROM wh_dead_letters WHERE dead_letter_id = '{successor}'"
    ))
    .await;

    run_change(&db, &format!("dlq unhold {replaced} --again")).expect_status(0);
    run_change(&db, &format!("dlq hold {replaced}")).expect_status(0);

    assert_eq!(list(&db, "on-hold"), [replaced]);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn giving_up_a_replaced_dead_letter_warns_only_if_the_newer_one_stays(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [message] = Message::events();
    let TwoDeaths {
        replaced,
        successor,
    } = die_twice(&db, &mut worker, &message).await;

    let names_successor = |selection: &str| {
        let preview = run(&db, &["dlq", "give-up", selection, "--dry-run"]).expect_status(0);
        preview.stderr.contains(&successor.to_string())
    };
    assert!(names_successor(&replaced.to_string()));
    assert!(!names_successor("--all"));
}

//! Which messages a change affected, and what became of them.

use serde_json::{Value, json};
use uuid::Uuid;

use super::prune::backdate_operations;
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

/// Makes a change, and returns its operation id.
fn change(db: &TestDatabase, line: &str) -> String {
    let output = run(db, &format!("{line} --yes --reason test -o json"));
    let summary = &output.expect_status(0).json()["summary"];
    summary["operation_id"].as_str().unwrap().to_owned()
}

fn list_affected(db: &TestDatabase, operation: &str, columns: &str) -> Value {
    let line = format!("audit show {operation} --each -o json --columns {columns}");
    run(db, &line).expect_status(0).json()["data"].clone()
}

fn count_outcomes(db: &TestDatabase, operation: &str) -> Value {
    let line = format!("operation show {operation} --outcomes -o json");
    run(db, &line).expect_status(0).json()["summary"].clone()
}

fn order(number: usize) -> Value {
    json!({"p": {"OrderNumber": format!("SO-{number}"), "Channel": "web"}, "h": []})
}

#[suite::test(full, era(StandAlone))]
async fn a_wrong_replay_is_traced_to_its_orders(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let messages = [(); 3].map(|()| Uuid::now_v7());
    for (number, message) in messages.into_iter().enumerate() {
        let letter = DeadLetter::outbox_since_0_2624()
            .source(message)
            .with_tenant();
        db.insert(letter.body(order(number))).await;
    }

    let replay = change(
        &db,
        "replay --where payload.Channel=web --allow-unknown-order",
    );
    assert_eq!(worker.claim(WorkTable::Outbox).await.len(), 3);
    worker.complete(WorkTable::Outbox, messages[0]).await;
    let error = Some("TimeoutException: no answer");
    worker
        .dead_letter(WorkTable::Outbox, messages[1], error)
        .await;

    let row = |number: usize, outcome: &str| {
        let order = format!("SO-{number}");
        json!({"payload.OrderNumber": order, "outcome": outcome, "possibly_late": true})
    };
    assert_eq!(
        list_affected(&db, &replay, "payload.OrderNumber,outcome,possibly_late"),
        json!([row(0, "sent"), row(1, "failed again"), row(2, "waiting")])
    );

    for command in ["audit", "operation"] {
        let show = Whizbang::new(&db).args([command, "show", &replay]);
        screens.add(&show.run_on_terminal().expect_status(0));
    }

    let undo = run(&db, &format!("undo {replay} --yes --reason test")).expect_status(6);
    assert_eq!(undo.next_steps()[0], format!("audit show {replay}"));

    let report = run(&db, "report -o json").expect_status(0).json();
    let reported = &report["data"][0]["changes"][0];
    assert_eq!(reported["filter"], "--where payload.Channel=..");
    assert_eq!(reported["accepted_risks"], json!(["--allow-unknown-order"]));

    // Every change of a message agrees on its state.
    worker.fail(WorkTable::Outbox, messages[2], "down").await;
    let retry = change(&db, &format!("retry {}", messages[2]));
    let outcomes = |operation: &str| list_affected(&db, operation, "outcome");
    change(&db, &format!("dlq give-up {}", messages[1]));
    assert_eq!(outcomes(&replay)[1]["outcome"], "given-up");
    assert_eq!(worker.claim(WorkTable::Outbox).await, [messages[2]]);
    worker.complete(WorkTable::Outbox, messages[2]).await;
    assert_eq!(outcomes(&retry)[0], outcomes(&replay)[2]);

    // A message that was discarded must not look like a success.
    change(&db, "dlq purge --older-than 0s --status given-up");
    assert_eq!(outcomes(&replay)[1]["outcome"], "deleted");

    // The audit log has the rest when the service has deleted the dead letters.
    let columns = "message_type,tenant,payload.OrderNumber";
    let before = list_affected(&db, &replay, columns);
    assert!(before[0]["message_type"].is_string() && before[0]["tenant"].is_string());
    db.execute("DELETE FROM wh_dead_letters").await;
    assert_eq!(list_affected(&db, &replay, columns), before);
}

#[suite::test(full, era(StandAlone))]
async fn a_purge_does_not_change_what_happened(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [sent, failed] = [(); 2].map(|()| Uuid::now_v7());
    let letter = |message: Uuid| DeadLetter::outbox_since_0_2624().source(message);
    db.insert(letter(sent)).await;
    let replaced = db.insert(letter(failed)).await;

    let replay = change(&db, "replay --all --expect 2 --allow-unknown-order");
    assert_eq!(worker.claim(WorkTable::Outbox).await.len(), 2);
    worker.complete(WorkTable::Outbox, sent).await;
    worker
        .dead_letter(WorkTable::Outbox, failed, Some("boom"))
        .await;
    let give_up = change(&db, &format!("dlq give-up {failed}"));

    let before = count_outcomes(&db, &replay);
    assert_eq!(before["dead_again"], 1);
    assert_eq!(count_outcomes(&db, &give_up)["not_requeued"], 1);

    let purge = change(
        &db,
        "dlq purge --older-than 0s --status requeued --status given-up",
    );
    assert_eq!(count_outcomes(&db, &replay), before);
    assert_eq!(count_outcomes(&db, &give_up)["not_requeued"], 1);
    assert_eq!(count_outcomes(&db, &purge)["not_requeued"], 1);
    for operation in [&replay, &purge] {
        let affected = list_affected(&db, operation, "message_id,outcome");
        for (message, outcome) in [(sent, "sent"), (failed, "deleted")] {
            let row = json!({"message_id": message, "outcome": outcome});
            assert!(affected.as_array().unwrap().contains(&row), "{affected}");
        }
    }

    let report = run(&db, "report --since 1h -o json")
        .expect_status(0)
        .json();
    assert_eq!(report["data"][0]["not_recovered"], 1);

    let mut screens = Screens::new();
    for line in [
        format!("operation show {replay} --outcomes"),
        format!("operation show {purge} --outcomes"),
        format!("replay {replaced} --dry-run"),
    ] {
        screens.add(&run(&db, &line));
    }
    let shown = run(&db, &format!("message show {failed}"));
    let (state, _) = shown.stdout.split_once("\n\n").unwrap();
    screens.add_part(&shown, "state", state);

    // A restored dead letter counts once.
    change(&db, &format!("dlq restore {purge}"));
    assert_eq!(count_outcomes(&db, &replay), before);

    // Without the saved rows, neither message may be taken for a success.
    change(&db, &format!("dlq give-up {replaced}"));
    change(&db, "dlq purge --older-than 0s --keep 0s");
    backdate_operations(&db).await;
    change(&db, "audit prune --older-than 90d");
    assert_eq!(count_outcomes(&db, &replay)["maybe_deleted"], 2);
}

#[suite::test(era(V0_1024))]
async fn a_purge_hides_neither_damage_nor_a_later_failure(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [damaged, failed] = [(); 2].map(|()| Uuid::now_v7());
    let letter = db.insert(DeadLetter::outbox().source(damaged)).await;
    db.insert(DeadLetter::outbox().source(failed)).await;

    let retry = change(
        &db,
        &format!("dlq retry-by-service {letter} --allow-lossy --allow-unknown-order"),
    );
    db.execute(&format!("SELECT recover_dead_letter('{letter}')"))
        .await;
    change(&db, &format!("replay {failed} --allow-unknown-order"));
    assert_eq!(worker.claim(WorkTable::Outbox).await.len(), 2);
    worker.complete(WorkTable::Outbox, damaged).await;
    worker
        .dead_letter(WorkTable::Outbox, failed, Some("boom"))
        .await;

    let purge = change(&db, "dlq purge --older-than 0s");
    assert_eq!(count_outcomes(&db, &retry)["sent_damaged"], 1);
    let counts = count_outcomes(&db, &purge);
    assert_eq!(counts["sent_damaged"], 1);
    assert_eq!(counts["dead_again"], 1);
}

#[suite::test(era(StandAlone))]
async fn a_message_that_the_service_discarded_has_not_run(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox_since_0_2624()).await;
    let retry = change(
        &db,
        &format!("dlq retry-by-service {letter} --allow-unknown-order"),
    );
    db.execute(&format!(
        "SELECT mark_dead_letter_discarded('{letter}', 'auto-discarded: its subsystem is off')"
    ))
    .await;

    assert_eq!(count_outcomes(&db, &retry)["refused"], 1);
    let shown = run(&db, &format!("dlq show {letter} -o json")).json();
    assert_eq!(shown["data"][0]["never_ran"], true);

    let purge = change(&db, "dlq purge --older-than 0s");
    assert_eq!(
        list_affected(&db, &purge, "outcome")[0]["outcome"],
        "deleted"
    );
}

#[suite::test(era(StandAlone))]
async fn an_operators_note_is_not_taken_for_a_discard(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let message = Uuid::now_v7();
    let letter = DeadLetter::outbox_since_0_2624().source(message);
    let letter = db.insert(letter).await;
    change(&db, &format!("dlq note {letter} not-auto-discarded"));

    let replay = change(&db, &format!("replay {letter} --allow-unknown-order"));
    assert_eq!(worker.claim(WorkTable::Outbox).await, [message]);
    worker.complete(WorkTable::Outbox, message).await;

    assert_eq!(list_affected(&db, &replay, "outcome")[0]["outcome"], "sent");
    let shown = run(&db, &format!("dlq show {letter} -o json")).json();
    assert_eq!(shown["data"][0]["never_ran"], Value::Null);
}

#[suite::test(any_era)]
async fn an_outcome_without_evidence_claims_no_success(db: TestDatabase) {
    let failed = Row::outbox().attempts(1).failed("TimeoutException");
    let message = db.insert(failed.scheduled_in("1m")).await;
    let outcome = |operation: &str| list_affected(&db, operation, "outcome")[0]["outcome"].clone();

    let park = change(&db, &format!("park {message}"));
    assert_eq!(outcome(&park), "parked");
    change(&db, &format!("undo {park}"));
    assert_eq!(outcome(&park), "undone");

    let retry = change(&db, &format!("retry {message}"));
    assert_eq!(outcome(&retry), "waiting");
    db.execute("DELETE FROM wh_outbox").await;
    assert_eq!(outcome(&retry), "left the queue");

    // A change that lets nothing run has the message's state now too.
    let message = db.insert(Row::outbox()).await;
    let park = change(&db, &format!("park {message}"));
    change(&db, &format!("promote {message} --generation whizbang/1"));
    assert_eq!(outcome(&park), "promoted");
    db.execute("DELETE FROM wh_dead_letters").await;
    assert_eq!(outcome(&park), "left the queue");
}

#[suite::test(era(V0_1024))]
async fn a_large_change_is_abridged_but_can_be_listed_in_full(db: TestDatabase) {
    for _ in 0..24 {
        db.insert(DeadLetter::outbox()).await;
    }
    let hold = change(&db, "dlq hold --all");

    let show = Whizbang::new(&db).args(["audit", "show", &hold]);
    let shown = show.run_on_terminal().expect_status(0);
    Screens::new().add(&shown);

    let whole_list = format!("audit show {hold} --each -o csv");
    assert!(shown.next_steps()[1].ends_with("--each -o csv"));
    let csv = run(&db, &whole_list).expect_status(0).stdout;
    assert_eq!(
        csv.lines().filter(|row| row.contains(",on-hold,")).count(),
        24
    );
}

#[suite::test(any_era)]
async fn a_projection_item_that_has_run_keeps_the_tenant_and_the_order_of_its_event(
    db: TestDatabase,
) {
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1).with_tenant()).await;
    let item = Row::perspective_event().stream(stream).event(event);
    let item = db.insert(item.scheduled_in("1m")).await;

    let retry = change(&db, &format!("retry {item}"));
    db.execute("DELETE FROM wh_perspective_events").await;

    let listed = &list_affected(&db, &retry, "tenant,payload.OrderId")[0];
    assert!(listed["tenant"].is_string(), "{listed}");
    assert_eq!(listed["payload.OrderId"], "4711");
}

//! Before 0.2624.0, the service's recovery damages the messages that it retries.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{confirm, die, first_command, send_stream};
use crate::support::change::change;
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::housekeeping::advance_clock;
use crate::support::living_service::{Broker, LivingService};
use crate::support::message::{BrokerImport, Message, MessageKind};
use crate::support::screens::Screens;
use crate::support::worker::{Worker, publish};

fn read(db: &TestDatabase, line: &str) -> Whizbang {
    Whizbang::new(db).args(line.split(' '))
}

/// The number that a check measures, and the command that it suggests.
fn run_check(db: &TestDatabase, name: &str) -> (Value, String) {
    let report = read(db, &format!("check {name} -o json")).run().json();
    let check = &report["data"][0];
    let command = check["command"].as_str().unwrap();
    let arguments = command.strip_prefix("whizbang ").unwrap();
    let arguments = arguments.split(" --reason ").next().unwrap();
    (check["measures"][0]["value"].clone(), arguments.to_owned())
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603))]
async fn the_overview_leads_to_the_repair_of_outbox_messages(db: TestDatabase) {
    // Before 0.1024.0, services share their dead letters, so the overview only points to the
    // manual.
    let mut screens = Screens::changing_in(&[Era::V0_1024]);
    let mut worker = Worker::start(&db).await;
    let [retried] = send_stream(&db).await;
    let [due] = send_stream(&db).await;
    die(&mut worker, &retried).await;
    worker.scan(10).await.unwrap();
    let letter = die(&mut worker, &due).await;

    screens.add(&read(&db, "overview").run());
    read(&db, &format!("dlq show {letter}"))
        .run()
        .assert_stdout_contains("receivers can't");
    let plain = read(&db, "check -o json").run().stdout;
    assert!(plain.contains("lossy-recovery") && plain.contains("damaged-messages"));
    let metrics = read(&db, "metrics").run().stdout;
    assert!(!metrics.contains("lossy") && !metrics.contains("damaged"));

    for name in ["lossy-recovery", "damaged-messages"] {
        let (count, remedy) = run_check(&db, name);
        assert_eq!(count, json!(1));
        change(&db, &remedy).json_output().run().expect_status(0);
        assert_eq!(run_check(&db, name).0, json!(0));
    }

    for selection in ["--status promoted", "--status on-hold"] {
        let replay = change(&db, &format!("replay --table outbox {selection}"))
            .json_output()
            .run();
        assert_eq!(replay.expect_status(0).json()["summary"]["done"], 1);
    }
    for message in [retried, due] {
        let identity = message.fetch_identity(&db, "wh_outbox").await;
        assert_eq!(identity, Some(message.identity()));
    }
    assert_eq!(run_check(&db, "damaged-messages").0, json!(0));
}

/// Emits the next event of each stream.
async fn emit_next(db: &TestDatabase, streams: &mut [Vec<Message>]) {
    for events in streams {
        let last = events.last().unwrap();
        let next = Message::new(MessageKind::Event, last.stream, last.number + 1);
        next.send(db).await;
        events.push(next);
    }
}

#[suite::test(era(V0_1024))]
async fn the_repair_keeps_the_order_through_a_long_outage(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    service.broker = Broker::Failing;
    let mut streams = [
        send_stream::<1>(&db).await.to_vec(),
        send_stream::<1>(&db).await.to_vec(),
    ];
    for _ in 0..3 {
        service.run_for(60).await;
        service.scan(100).await;
        emit_next(&db, &mut streams).await;
    }
    let is_any_held = "SELECT bool_or(recovery_status = 2) FROM wh_dead_letters";
    assert!(db.scalar::<bool>(is_any_held).await);

    let overview = read(&db, "overview").run();
    let promoted = confirm(&db, first_command(&overview));
    let replay = promoted.next_steps()[0];
    overview.assert_stdout_contains(replay);
    confirm(&db, replay);
    confirm(&db, "park --table outbox --all --reset-attempts");

    for _ in 0..2 {
        emit_next(&db, &mut streams).await;
        service.run_for(60).await;
        service.scan(100).await;
    }
    service.broker = Broker::Up;
    confirm(&db, "unpark --table outbox --all");
    assert_eq!(run_check(&db, "damaged-messages").0, json!(0));
    service.run_for(10).await;

    for events in streams {
        let ids = Vec::from_iter(events.iter().map(|event| event.id));
        let sent = service.ran.iter().filter(|id| ids.contains(id));
        assert_eq!(Vec::from_iter(sent.copied()), ids);
    }
}

#[suite::test(era(V0_1024))]
async fn the_repair_by_filter_skips_a_colleagues_decision(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let [damaged] = send_stream(&db).await;
    die(&mut worker, &damaged).await;
    worker.scan(10).await.unwrap();

    let [other] = send_stream(&db).await;
    let promote = format!("promote {} --reason r --yes --actor colleague", other.id);
    let promoted = read(&db, &promote).run().expect_status(0);
    assert!(!promoted.stderr.contains("older-services"), "{promoted:#?}");

    let overview = read(&db, "overview").run();
    let promoted = change(&db, first_command(&overview)).run().expect_status(0);
    screens.add_stderr(&promoted);
    let replay = promoted.next_steps()[0];
    overview.assert_stdout_contains(replay);
    change(&db, replay).run().expect_status(3);

    let identity = damaged.fetch_identity(&db, "wh_outbox").await;
    assert_eq!(identity, Some(damaged.identity()));
    assert_eq!(other.fetch_identity(&db, "wh_outbox").await, None);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603))]
async fn a_damaged_message_is_reported_after_it_was_sent(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [replayed] = send_stream(&db).await;
    let [retried] = send_stream(&db).await;
    let intact = die(&mut worker, &replayed).await;
    let damaged = die(&mut worker, &retried).await;
    let run = |line: &str| change(&db, line).json_output().run().json();
    run(&format!("replay {damaged}"));
    run("undo");
    run(&format!("replay {intact}"));
    let handover = run(&format!("dlq retry-by-service {damaged} --allow-lossy"));
    assert_eq!(handover["summary"]["done"], 1, "{handover}");
    worker.scan(10).await.unwrap();
    assert_eq!(run_check(&db, "damaged-deliveries").0, json!(0));

    for id in worker.claim(WorkTable::Outbox).await {
        assert!(worker.complete(WorkTable::Outbox, id).await);
    }

    let (count, list) = run_check(&db, "damaged-deliveries");
    assert_eq!(count, json!(1));
    let listed = read(&db, &format!("{list} -o ids")).run().stdout;
    assert_eq!(listed.trim(), damaged.to_string());
    let plain = read(&db, "check -o json").run();
    plain.assert_stdout_contains("damaged-deliveries");
    assert_ne!(plain.status, 0);

    let overview = read(&db, "overview").run().stdout;
    let acknowledge = overview.split('`').find(|it| it.contains("--ack")).unwrap();
    read(&db, acknowledge).run().expect_status(0);
    read(&db, "check damaged-deliveries").run().expect_status(0);

    let operation = handover["summary"]["operation_id"].as_str().unwrap();
    let watched = read(&db, &format!("operation watch {operation}")).run();
    watched.assert_stdout_contains("receivers can't read");
    assert_ne!(watched.status, 0);
    for (letter, is_damaged) in [(intact, false), (damaged, true)] {
        for command in ["dlq show", "message show"] {
            let shown = read(&db, &format!("{command} {letter}")).run();
            let shown = shown.stdout + &shown.stderr;
            assert_eq!(shown.contains("receivers can't"), is_damaged, "{shown}");
        }
    }
}

#[suite::test(each_era(V0_1024, V0_2603, StandAlone))]
async fn doctor_reports_the_events_that_were_never_stored(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    db.execute(&format!(
        "INSERT INTO wh_message_associations (message_type, association_type, target_name, service_name)
         VALUES ('{}', 'perspective', 'Stock', 'orders')",
        MessageKind::Event.type_name()
    ))
    .await;
    let mut letters = Vec::new();
    for kind in [MessageKind::Event, MessageKind::Command] {
        let message = Message::new(kind, Uuid::now_v7(), 1);
        let import = BrokerImport {
            has_session: true,
            has_envelope_type: false,
        };
        letters.push(message.import(&db, import).await);
    }

    worker.scan(10).await.unwrap();
    for id in worker.claim_received().await.0 {
        assert!(worker.complete(WorkTable::Inbox, id).await);
    }

    let report = read(&db, "doctor -o json").run().stdout;
    let is_reported = |letter: Uuid| report.contains(&letter.to_string());
    assert_eq!(is_reported(letters[0]), db.era() < Era::V0_2624, "{report}");
    assert!(!is_reported(letters[1]), "{report}");
}

#[suite::test(era(V0_1024))]
async fn a_damaged_delivery_counts_for_a_week_from_its_recovery(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [message] = send_stream(&db).await;
    let letter = die(&mut worker, &message).await;
    advance_clock(&db, "120 days").await;
    worker.scan(10).await.unwrap();
    publish(&db, "true").await;

    for (interval, count) in [("6 days", 1), ("2 days", 0)] {
        advance_clock(&db, interval).await;
        assert_eq!(run_check(&db, "damaged-deliveries").0, json!(count));
    }

    let listed = read(&db, "dlq list --status sent-damaged -o ids").run();
    assert_eq!(listed.stdout.trim(), letter.to_string());
}

#[suite::test(era(V0_1024))]
async fn a_message_that_the_service_never_sent_is_not_damaged(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [discarded] = send_stream(&db).await;
    let letter = die(&mut worker, &discarded).await;
    let [local] = send_stream(&db).await;
    db.execute(
        "UPDATE wh_outbox SET destination = NULL;
         UPDATE wh_dead_letters
         SET recovery_status = 3, recovered_at = now(), operator_notes = 'order cancelled'",
    )
    .await;
    die(&mut worker, &local).await;
    worker.scan(10).await.unwrap();
    publish(&db, "true").await;

    assert_eq!(run_check(&db, "damaged-deliveries").0, json!(0));
    let mut screens = Screens::new();
    for flags in ["--dry-run", "--dry-run --resend"] {
        screens.add(&read(&db, &format!("replay {letter} {flags}")).run());
    }
}

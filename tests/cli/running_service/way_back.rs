//! The screens lead from a rejected publish to an empty outbox, and lose nothing on the way.

use super::{change, die, run};
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::living_service::LivingService;
use crate::support::message::Message;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

const WARNING: i32 = 1;
const NO_EXCHANGE: &str = "RabbitMQ.Client.Exceptions.AlreadyClosedException: Already closed: AMQP \
    close-reason, initiated by Peer, code=404, text='NOT_FOUND - no exchange', classId=60, \
    methodId=40";

/// Runs a suggested change, and accepts its prompt.
fn confirm(db: &TestDatabase, line: &str) {
    let command = Whizbang::new(db).env("WHIZBANG_REASON", "broker");
    let command = command.args(shlex::split(line).unwrap());
    let mut terminal = command.spawn_on_terminal();
    terminal.expect("[y/N]");
    terminal.send_line("y");
    terminal.finish().expect_status(0);
}

fn first_command(overview: &Output) -> &str {
    let (_, rest) = overview.stdout.split_once("whizbang ").unwrap();
    let line = rest.lines().next().unwrap();
    line.trim_end_matches(" --reason '..'")
}

#[suite::test(quick, era(S))]
async fn every_parked_message_arrives_once_and_in_order(db: TestDatabase) {
    let mut screens = Screens::new();
    let streams = [(); 4].map(|()| Message::events_with_ids([1, 2, 3]));
    let [unwanted] = Message::events();
    for message in streams.iter().flatten().chain([&unwanted]) {
        message.send(&db).await;
    }
    let mut worker = Worker::start(&db).await;
    die(&mut worker, &streams[0][0]).await;
    let heads = streams[1..].iter().map(|stream| &stream[0]);
    for message in heads.chain([&streams[0][1], &unwanted]) {
        worker
            .fail(WorkTable::Outbox, message.id, NO_EXCHANGE)
            .await;
    }
    worker.crash().await;
    let mut service = LivingService::start(&db).await;
    let park = change(&db, &format!("park {} --actor colleague", unwanted.id));
    park.run().expect_status(0);

    for verb in ["park", "dlq hold"] {
        let overview = run(&db, "overview");
        assert!(first_command(&overview).starts_with(verb), "{overview:#?}");
        overview.assert_stdout_contains("the exchange and its bindings");
        confirm(&db, first_command(&overview));
    }
    service.run_for(10).await;
    assert!(service.ran.is_empty());

    let blocked = run(&db, first_command(&run(&db, "overview")));
    screens.add_stderr(&blocked);
    let explained = run(&db, &format!("stream blocked {}", streams[0][1].id));
    assert_eq!(explained.next_steps(), blocked.next_steps());
    assert!(!explained.stdout.contains("Retries will fail"));

    for (step, sent_count) in blocked.next_steps().into_iter().zip([1, 3, 12]) {
        confirm(&db, step);
        service.run_for(10).await;
        assert_eq!(service.ran.len(), sent_count, "{step}");
    }

    for stream in streams {
        let ids = stream.map(|message| message.id);
        let arrived = service.ran.iter().filter(|id| ids.contains(id));
        assert_eq!(Vec::from_iter(arrived.copied()), ids);
    }
    let last = run(&db, &format!("stream blocked {}", unwanted.id));
    last.assert_stdout_contains("Ask colleague before you change it.");
    assert!(!run(&db, "stream blocked").stderr.contains("unpark"));
}

#[suite::test(era(S))]
async fn the_next_shift_gets_the_steps_too(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let row = Row::outbox().failed(NO_EXCHANGE).scheduled_in("1m");
    db.insert(row).await;
    confirm(&db, first_command(&run(&db, "overview")));

    let next_shift = Whizbang::new(&db).env("WHIZBANG_ACTOR", "colleague");
    let blocked = next_shift.args(["stream", "blocked"]).run();

    assert!(
        blocked.next_steps()[0].starts_with("unpark"),
        "{blocked:#?}"
    );
}

#[suite::test(era(S))]
async fn an_old_park_warns_and_refuses_until_it_is_given_up(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let row = Row::outbox().failed(NO_EXCHANGE).parked().at("-21d");
    let parked = db.insert(row).await;
    for _ in 0..5 {
        db.insert(DeadLetter::outbox()).await;
    }
    let replay = "replay --all --allow-out-of-order --dry-run";

    run(&db, "check past-rejections").expect_status(WARNING);
    Screens::new().add(&run(&db, replay));

    let give_up = change(&db, &format!("promote {parked} --give-up"));
    give_up.run().expect_status(0);
    run(&db, "check past-rejections").expect_status(0);
    run(&db, replay).assert_stderr_contains("5 would be replayed");
}

#[suite::test(era(S))]
async fn no_step_releases_or_overtakes_a_colleagues_hold(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let stream = uuid::Uuid::now_v7();
    let letter = db.insert(DeadLetter::outbox().stream(stream)).await;
    let hold = change(&db, &format!("dlq hold {letter} --actor colleague"));
    hold.run().expect_status(0);
    let row = Row::outbox().failed(NO_EXCHANGE).scheduled_in("1m");
    db.insert(row.stream(stream)).await;
    confirm(&db, first_command(&run(&db, "overview")));

    let blocked = run(&db, "stream blocked");

    assert_eq!(blocked.next_steps(), [format!("stream blocked {stream}")]);

    let explained = run(&db, blocked.next_steps()[0]);
    assert_eq!(explained.next_steps()[0], format!("dlq show {letter}"));
    let unpark = run(&db, &format!("{} --dry-run", explained.next_steps()[1]));
    unpark.assert_stderr_contains("will overtake the dead letters");
}

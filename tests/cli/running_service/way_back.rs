//! The screens lead from a rejected publish to an empty outbox, and lose nothing on the way.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::{confirm, die, first_command, run};
use crate::support::change::change;
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::living_service::LivingService;
use crate::support::message::{Message, MessageKind};
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

const WARNING: i32 = 1;
const NO_EXCHANGE: &str = "RabbitMQ.Client.Exceptions.AlreadyClosedException: Already closed: AMQP \
    close-reason, initiated by Peer, code=404, text='NOT_FOUND - no exchange', classId=60, \
    methodId=40";

#[suite::test(quick, era(V0_4521))]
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
    let park = change(&db, &format!("park {} --actor colleague", unwanted.id)).json_output();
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
    assert_eq!(explained.next_steps()[..2], blocked.next_steps()[..2]);
    assert!(!explained.stdout.contains("Retries will fail"));

    for (step, sent_count) in blocked.next_steps().into_iter().zip([1, 2]) {
        confirm(&db, step);
        service.run_for(10).await;
        assert_eq!(service.ran.len(), sent_count, "{step}");
    }
    let blocked = run(&db, "stream blocked");
    screens.add_stderr(&blocked);
    confirm(&db, blocked.next_steps()[1]);
    service.run_for(10).await;

    for stream in streams {
        let ids = stream.map(|message| message.id);
        let arrived = service.ran.iter().filter(|id| ids.contains(id));
        assert_eq!(Vec::from_iter(arrived.copied()), ids);
    }
    let last = run(&db, &format!("stream blocked {}", unwanted.id));
    last.assert_stdout_contains("Ask colleague before you change it.");
    assert!(!run(&db, "stream blocked").stderr.contains("unpark"));
}

/// Queues a stream with a message for each destination, and lets the broker reject its head.
async fn queue_rejected(db: &TestDatabase, destinations: &[&str]) -> Vec<Uuid> {
    let stream = Uuid::now_v7();
    let mut ids = Vec::new();
    for (index, destination) in destinations.iter().enumerate() {
        let mut row = Row::outbox().stream(stream).destination(destination);
        if index == 0 {
            row = row.failed(NO_EXCHANGE).attempts(1).scheduled_in("4m");
        }
        ids.push(db.insert(row.at(&format!("-{}s", 30 - index))).await);
    }
    ids
}

#[suite::test(each_era(V0_1024, V0_4521, V0_8901))]
async fn a_broker_that_is_half_fixed_loses_nothing(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let alone = queue_rejected(&db, &["orders"]).await;
    let long = queue_rejected(&db, &["parcels"; 4]).await;
    let mixed = queue_rejected(&db, &["orders", "parcels", "parcels"]).await;
    let short = queue_rejected(&db, &["parcels"; 2]).await;
    confirm(&db, first_command(&run(&db, "overview")));
    let mut follow = async |index: usize| {
        let blocked = run(&db, "stream blocked");
        change(&db, blocked.next_steps()[index])
            .run()
            .expect_status(0);
        service.work().await;
        std::mem::take(&mut service.ran)
    };

    // The exchanges are back without their bindings, so the trial is dropped twice.
    for _ in 0..3 {
        assert_eq!(
            BTreeSet::from_iter(follow(0).await),
            [mixed[0], short[0]].into()
        );
        change(&db, "unpark --trial").run().expect_status(6);
    }

    let mut rest = follow(1).await;
    service.run_for(10).await;
    rest.append(&mut service.ran);
    for expected in [&alone, &long, &mixed[1..], &short[1..]] {
        let arrived = rest.iter().filter(|id| expected.contains(id));
        assert_eq!(Vec::from_iter(arrived.copied()), expected);
    }
    assert_eq!(rest.len(), 8);
    assert!(run(&db, "stream blocked").next_steps().is_empty());
    run(&db, "audit verify").expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn a_destination_behind_the_heads_gets_the_next_trial(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;
    let stream = queue_rejected(&db, &["orders", "parcels", "orders"]).await;
    confirm(&db, first_command(&run(&db, "overview")));

    for (step, sent_count) in [(0, 1), (1, 2), (1, 3)] {
        let explained = run(&db, &format!("stream blocked {}", stream[2]));
        let output = confirm(&db, explained.next_steps()[step]);
        screens.add(&explained);
        screens.add(&output);
        service.run_for(10).await;
        assert_eq!(service.ran, stream[..sent_count]);
    }
}

#[suite::test(era(V0_4521))]
async fn a_trial_that_is_refused_or_only_planned_changes_nothing(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let stream = queue_rejected(&db, &["orders"; 2]).await;
    change(&db, "unpark --trial").run().expect_status(6);
    confirm(&db, first_command(&run(&db, "overview")));

    change(&db, "unpark --trial --all").run().expect_status(2);
    change(&db, "unpark --trial --actor colleague")
        .run()
        .expect_status(6);
    run(&db, "unpark --trial --dry-run").expect_status(0);
    let plan = run(&db, "unpark --trial --plan-only --reason r -o json").expect_status(0);
    service.run_for(10).await;
    assert!(service.ran.is_empty());
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_dead_letters")
            .await,
        0
    );

    let plan = plan.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    change(&db, &format!("operation apply {plan}"))
        .run()
        .expect_status(0);
    service.run_for(10).await;
    assert_eq!(service.ran, stream[..1]);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_dead_letters")
            .await,
        1
    );
}

#[suite::test(era(V0_4521))]
async fn a_dead_command_ahead_of_the_trial_is_replayed_as_suggested(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let stream = Uuid::now_v7();
    let messages = [1, 2].map(|number| Message::new(MessageKind::Command, stream, number));
    for message in &messages {
        message.send(&db).await;
    }
    let mut worker = Worker::start(&db).await;
    die(&mut worker, &messages[0]).await;
    worker
        .fail(WorkTable::Outbox, messages[1].id, NO_EXCHANGE)
        .await;
    worker.crash().await;
    confirm(&db, first_command(&run(&db, "overview")));

    change(&db, "unpark --trial").run().expect_status(6);
    // The first replay doesn't arrive, so the next screen offers to repeat it.
    for index in [0, 0, 1] {
        change(&db, run(&db, "stream blocked").next_steps()[index])
            .run()
            .expect_status(0);
        service.work().await;
    }
    assert_eq!(service.ran, [0, 0, 1].map(|index| messages[index].id));
}

#[suite::test(era(V0_4521))]
async fn the_next_shift_finishes_a_trial_once_it_has_left(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let stream = queue_rejected(&db, &["orders"; 2]).await;
    queue_rejected(&db, &["orders"; 3]).await;
    confirm(&db, first_command(&run(&db, "overview")));
    for action in ["park", "promote", "replay"] {
        let policy = change(&db, &format!("policy set {action} --over 0")).by_owner();
        policy.run().expect_status(0);
    }
    let steps = || {
        let next_shift = Whizbang::new(&db).env("WHIZBANG_ACTOR", "colleague");
        let blocked = next_shift.args(["stream", "blocked"]).run();
        Vec::from_iter(blocked.next_steps().into_iter().map(str::to_owned))
    };
    let follow = |step: &str| {
        change(&db, step)
            .env("WHIZBANG_ACTOR", "colleague")
            .run()
            .expect_status(0)
    };

    follow(&steps()[0]);
    assert_eq!(steps()[0], format!("message show {}", stream[0]));
    assert!(!steps().concat().contains("unpark"));

    service.work().await;
    follow(&steps()[1]);
    service.run_for(10).await;
    assert_eq!(service.ran.len(), 5);
}

#[suite::test(era(V0_4521))]
async fn the_park_on_the_screen_of_one_stream_leads_to_the_trial_too(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let long = queue_rejected(&db, &["parcels"; 4]).await;
    queue_rejected(&db, &["parcels"]).await;

    let explain = format!("stream blocked {}", long[0]);
    confirm(&db, run(&db, &explain).next_steps()[0]);

    assert_eq!(run(&db, &explain).next_steps()[0], "unpark --trial");
}

#[suite::test(quick, era(V0_4521))]
async fn the_way_back_follows_the_park_of_later_failures(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    let trial = queue_rejected(&db, &["orders"]).await;
    let rest = queue_rejected(&db, &["orders"; 2]).await;
    let stream = format!(
        "SELECT stream_id FROM wh_outbox WHERE message_id = '{}'",
        rest[0]
    );
    let letter = DeadLetter::outbox().stream(db.scalar(&stream).await);
    db.insert(letter).await;
    confirm(&db, first_command(&run(&db, "overview")));
    let late = queue_rejected(&db, &["parcels"]).await;

    screens.add(&run(&db, "overview"));
    let blocked = run(&db, "stream blocked");
    screens.add_stderr(&blocked);
    let steps = blocked.next_steps();
    let verbs = steps.iter().map(|step| step.split(' ').next().unwrap());
    assert_eq!(Vec::from_iter(verbs), ["park", "replay", "unpark"]);
    for id in [trial[0], late[0]] {
        assert_eq!(
            run(&db, &format!("stream blocked {id}")).next_steps(),
            steps
        );
    }
}

#[suite::test(era(V0_4521))]
async fn an_unpark_warns_once_and_says_when_it_is_due(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    let head = queue_rejected(&db, &["orders"; 2]).await[0];
    screens.add(&run(&db, &format!("stream blocked {head}")));
    queue_rejected(&db, &["parcels"]).await;
    confirm(&db, first_command(&run(&db, "overview")));

    let unparked = confirm(&db, "unpark --table outbox --all --assume-broker-fixed");

    let (_, result) = unparked.stdout.split_once("[y/N]").unwrap();
    assert!(result.contains("be due in "), "{result}");
    screens.add(&unparked);
}

#[suite::test(any_era(V0_1024, V0_4521, V0_8901))]
async fn a_stream_with_a_colleagues_park_is_left_out(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let behind = queue_rejected(&db, &["orders"; 2]).await;
    let ahead = queue_rejected(&db, &["orders", "orders", "parcels"]).await;
    let free = queue_rejected(&db, &["orders"; 3]).await;
    for id in [behind[0], ahead[2]] {
        let park = change(&db, &format!("park {id} --actor colleague")).json_output();
        park.run().expect_status(0);
    }
    db.execute(&format!(
        "UPDATE wh_outbox SET status = 32769, error = $${NO_EXCHANGE}$$ WHERE message_id = '{}'",
        behind[1]
    ))
    .await;
    confirm(&db, first_command(&run(&db, "overview")));

    let blocked = run(&db, "stream blocked");
    assert!(!blocked.stderr.contains("parcels"), "{blocked:#?}");
    assert!(!blocked.stderr.contains("the rest"), "{blocked:#?}");
    let trial = confirm(&db, blocked.next_steps()[0]);
    service.run_for(10).await;
    confirm(&db, trial.next_steps()[1]);
    service.run_for(10).await;

    assert_eq!(service.ran, free);
    run(&db, "check rejected-publishes").expect_status(0);
    blocked.assert_stderr_contains("leave out 2 streams");
    let explained = run(&db, &format!("stream blocked {}", ahead[0]));
    explained.assert_stderr_contains("after the fix, send a trial");
}

#[suite::test(era(V0_4521))]
async fn a_missing_permission_gets_only_its_own_remedy(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let error = NO_EXCHANGE.replace("404, text='NOT_FOUND - no exchange", "403, text='refused");
    let row = Row::outbox().failed(&error).scheduled_in("1m");
    let id = db.insert(row).await;
    let letter = db.insert(DeadLetter::outbox()).await;
    run(&db, "overview").assert_stdout_contains("AMQP 403: refused");

    let expect_only_permission = |line: &str| {
        let output = run(&db, line);
        let screen = output.stdout + &output.stderr;
        assert!(screen.contains("the permission"), "{screen}");
        assert!(!screen.contains("bindings"), "{screen}");
    };
    let explain = format!("stream blocked {id}");
    let screens = ["overview", "stream blocked", &explain];
    for screen in screens {
        expect_only_permission(screen);
    }
    expect_only_permission("poison list --min-attempts 0");
    expect_only_permission(&format!("replay {letter} --dry-run"));

    confirm(&db, first_command(&run(&db, "overview")));
    for screen in screens {
        expect_only_permission(screen);
    }
    expect_only_permission(&format!("unpark {id} --dry-run"));
}

#[suite::test(era(V0_4521))]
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

#[suite::test(era(V0_4521))]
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

    let give_up = format!("promote {parked} --give-up --include-postponed");
    change(&db, &give_up).json_output().run().expect_status(0);
    run(&db, "check past-rejections").expect_status(0);
    run(&db, replay).assert_stderr_contains("5 would be replayed");
}

#[suite::test(era(V0_4521))]
async fn no_step_releases_or_overtakes_a_colleagues_hold(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let letter = db.insert(DeadLetter::outbox().stream(stream)).await;
    let hold = change(&db, &format!("dlq hold {letter} --actor colleague")).json_output();
    hold.run().expect_status(0);
    let row = Row::outbox().failed(NO_EXCHANGE).scheduled_in("1m");
    db.insert(row.stream(stream)).await;
    confirm(&db, first_command(&run(&db, "overview")));

    let blocked = run(&db, "stream blocked");

    assert_eq!(blocked.next_steps(), [format!("stream blocked {stream}")]);

    let explained = run(&db, blocked.next_steps()[0]);
    assert_eq!(explained.next_steps()[0], format!("dlq show {letter}"));
    let unpark = run(&db, &format!("{} --dry-run", explained.next_steps()[1]));
    unpark.assert_stderr_contains("could run before an earlier message");
}

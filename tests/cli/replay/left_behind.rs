//! A replay says how many later dead letters remain in its streams.

use uuid::Uuid;

use super::emission_order::{StoreCalls, emit, kill};
use crate::support::change::run_change;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn promoted_followers_are_not_forgotten(db: TestDatabase) {
    let mut screens = Screens::new();
    for (pattern, flags) in [("ee", ""), ("eee", " --chunk 1")] {
        let events = emit(&db, pattern, StoreCalls::Several).await;
        let head = events[0].id;
        let promote = format!("promote {head} --with-followers --generation g1");
        run_change(&db, &promote).expect_status(0);

        let replay = run_change(&db, &format!("replay {head}{flags}")).expect_status(0);

        screens.add_stderr(&replay);
    }
}

#[suite::test(era(StandAlone))]
async fn a_stored_plan_reports_them_once_it_is_applied(db: TestDatabase) {
    let head = emit(&db, "eee", StoreCalls::Several).await[0].id;
    run_change(&db, &format!("promote {head} --with-followers")).expect_status(0);

    let plan = ["replay", &head.to_string(), "--plan-only", "--reason", "r"];
    let plan = Whizbang::new(&db).args(plan).run().expect_status(0);
    assert!(!plan.stderr.contains("later dead"), "{}", plan.stderr);

    let plan: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations WHERE state = 'planned'")
        .await;
    run_change(&db, &format!("operation apply {plan}"))
        .expect_status(0)
        .assert_stderr_contains("2 later dead letters");
}

#[suite::test(era(StandAlone))]
async fn the_suggested_command_shows_those_of_many_streams(db: TestDatabase) {
    db.insert(DeadLetter::outbox().needs_decision()).await;
    let mut heads = Vec::new();
    for _ in 0..4 {
        heads.push(emit(&db, "ee", StoreCalls::Several).await[0].id.to_string());
    }
    let heads = heads.join(" ");
    run_change(&db, &format!("promote {heads} --with-followers")).expect_status(0);

    let replay = run_change(&db, &format!("replay {heads}")).expect_status(0);

    let suggested = replay.stderr.split('`').nth(1).unwrap();
    let groups = Whizbang::new(&db).args(suggested.split(' ').skip(1));
    let groups = groups.args(["-o", "json"]).run().expect_status(0).json();
    assert_eq!(groups["data"][0]["count"], 4, "{groups}");
}

#[suite::test(era(StandAlone))]
async fn skipped_dead_letters_are_counted_but_not_reported_twice(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let events = emit(&db, "eee", StoreCalls::Several).await;
    kill(&mut worker, &events).await;
    let replay = format!("replay {} {}", events[0].id, events[2].id);
    run_change(&db, &replay)
        .expect_status(3)
        .assert_stderr_contains("2 later dead letters");

    let mixed = emit(&db, "ec", StoreCalls::Several).await;
    kill(&mut worker, &mixed).await;
    let replay = format!("replay --stream {}", mixed[0].stream);
    let replay = run_change(&db, &replay).expect_status(3);
    assert!(!replay.stderr.contains("later dead"), "{}", replay.stderr);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn earlier_closed_and_unrelated_dead_letters_are_not_counted(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let events = emit(&db, "eee", StoreCalls::Several).await;
    kill(&mut worker, &events).await;
    kill(&mut worker, &emit(&db, "ee", StoreCalls::Several).await).await;
    db.insert(DeadLetter::inbox().stream(events[0].stream))
        .await;
    run_change(&db, &format!("dlq give-up {}", events[2].id)).expect_status(0);

    let replay = format!("replay {} --allow-out-of-order", events[1].id);
    let replay = run_change(&db, &replay).expect_status(0);

    assert!(!replay.stderr.contains("later dead"), "{}", replay.stderr);
}

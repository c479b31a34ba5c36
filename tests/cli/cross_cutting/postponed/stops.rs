//! A stop ends only if a command names it and it is the operator's own, and it really stops.

use uuid::Uuid;

use super::{COLLEAGUE, ME, change, command, count_queued};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

#[track_caller]
fn operation(db: &TestDatabase, actor: &str, line: &str) -> String {
    let report = change(db, actor, &format!("{line} -o json")).expect_status(0);
    report.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

/// The status and the disposition of each dead letter, oldest first.
async fn states(db: &TestDatabase) -> String {
    db.scalar(
        "SELECT string_agg(recovery_status || '/' || operator_disposition, ' ' ORDER BY dead_lettered_at)
         FROM wh_dead_letters",
    )
    .await
}

async fn schedule(db: &TestDatabase, id: Uuid) -> String {
    db.scalar(&format!(
        "SELECT CASE WHEN scheduled_for > '9000-01-01' THEN 'infinity' ELSE scheduled_for::text END
         FROM wh_outbox WHERE message_id = '{id}'"
    ))
    .await
}

#[suite::test(quick, any_era)]
async fn a_stop_must_be_named_and_ones_own(db: TestDatabase) {
    let mut screens = Screens::new();
    let failed = || Row::outbox().stream(Uuid::nil()).failed("timeout");
    for actor in [ME, COLLEAGUE] {
        let id = db.insert(failed()).await;
        operation(&db, actor, &format!("promote {id} --generation 1"));
    }

    screens.add(&change(&db, ME, "replay --all").expect_status(6));
    assert_eq!(count_queued(&db).await, 0);

    screens.add(&change(&db, ME, "replay --status promoted").expect_status(3));
    assert_eq!(count_queued(&db).await, 1);

    let included = change(&db, ME, "replay --status promoted --include-postponed");
    screens.add(&included.expect_status(0));
    assert_eq!(count_queued(&db).await, 2);
}

#[suite::test(any_era)]
async fn a_plan_ends_its_planners_stops_whoever_applies_it(db: TestDatabase) {
    let [own, others] = [
        db.insert(DeadLetter::outbox_without_stream()).await,
        db.insert(DeadLetter::outbox_without_stream()).await,
    ];
    operation(&db, ME, &format!("dlq hold {own}"));
    operation(&db, COLLEAGUE, &format!("dlq hold {others}"));
    let plan = command(&db, ME, "replay --status on-hold --plan-only -o ids").run();

    change(
        &db,
        COLLEAGUE,
        &format!("operation apply {}", plan.stdout.trim()),
    )
    .expect_status(3);

    let still_held = "SELECT dead_letter_id FROM wh_dead_letters WHERE recovery_status = 2";
    assert_eq!(db.scalar::<Uuid>(still_held).await, others);
    assert_eq!(count_queued(&db).await, 1);
}

#[suite::test(any_era)]
async fn a_plan_by_filter_skips_what_its_planner_has_held_since(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox_without_stream()).await;
    let plan = command(&db, ME, "replay --all --plan-only -o ids").run();
    operation(&db, ME, &format!("dlq hold {id}"));

    change(&db, ME, &format!("operation apply {}", plan.stdout.trim())).expect_status(6);
    assert_eq!(count_queued(&db).await, 0);
}

#[suite::test(full, any_era(V0_4521, V0_8901))]
async fn each_persons_hold_outlasts_the_others(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox_without_stream()).await;
    let people = [ME, COLLEAGUE, "noor"];

    for order in [[0, 1, 2], [2, 1, 0], [1, 2, 0]] {
        for person in people {
            operation(&db, person, "dlq hold --all");
            change(&db, person, &format!("dlq hold {id}")).expect_status(6);
        }
        for person in order.map(|index| people[index]) {
            assert_eq!(states(&db).await, "2/2", "{order:?}");
            let is_last = person == people[order[2]];
            if !is_last {
                change(&db, person, &format!("replay {id}")).expect_status(6);
            }

            operation(&db, person, &format!("dlq unhold {id}"));
            change(&db, person, &format!("dlq unhold {id}")).expect_status(6);
        }
        assert_eq!(states(&db).await, "0/0", "{order:?}");
    }
}

#[suite::test(any_era)]
async fn each_persons_park_outlasts_the_others(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let id = db
        .insert(Row::outbox().stream(stream).scheduled_in("14d"))
        .await;
    let original = schedule(&db, id).await;

    for [first, last] in [[ME, COLLEAGUE], [COLLEAGUE, ME]] {
        let own = operation(&db, ME, "park --all");
        operation(&db, COLLEAGUE, &format!("stream park {stream}"));
        change(&db, ME, &format!("park {id}")).expect_status(6);
        change(&db, ME, &format!("undo {own}")).expect_status(6);
        change(&db, ME, &format!("retry {id}")).expect_status(6);

        let unpark = |person| match person {
            ME => format!("unpark {id}"),
            _ => format!("stream unpark {stream}"),
        };
        operation(&db, first, &unpark(first));
        change(&db, first, &format!("unpark {id}")).expect_status(6);
        assert_eq!(schedule(&db, id).await, "infinity");

        operation(&db, last, &unpark(last));
        assert_eq!(schedule(&db, id).await, original);
    }
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_stop_without_a_record_outlasts_ones_own(db: TestDatabase) {
    let row = db.insert(Row::outbox().parked()).await;
    db.insert(DeadLetter::outbox_without_stream().on_hold())
        .await;

    for line in ["park", "unpark", "dlq hold", "dlq unhold"] {
        operation(&db, ME, &format!("{line} --all"));
    }
    for line in ["unpark --all", "dlq unhold --all"] {
        change(&db, ME, line).expect_status(6);
    }
    assert_eq!(schedule(&db, row).await, "infinity");
    assert_eq!(states(&db).await, "2/2");

    for line in ["unpark", "dlq unhold"] {
        operation(&db, ME, &format!("{line} --all --include-postponed"));
    }
    assert_ne!(schedule(&db, row).await, "infinity");
    assert_eq!(states(&db).await, "0/0");
}

#[suite::test(each_era(V0_1024, V0_4521))]
async fn a_stop_covers_the_older_dead_letters_of_its_message(db: TestDatabase) {
    let message = Uuid::now_v7();
    let letter = |age| DeadLetter::outbox_without_stream().source(message).at(age);
    db.insert(DeadLetter::inbox().source(message).at("-3h"))
        .await;
    let older = db.insert(letter("-2h")).await;
    let newer = db.insert(letter("-1h")).await;

    for (line, expected) in [
        (format!("dlq hold {newer}"), "0/0 2/2 2/2"),
        (format!("dlq give-up {newer}"), "0/0 4/3 4/3"),
    ] {
        operation(&db, ME, &line);
        assert_eq!(states(&db).await, expected, "{line}");
        operation(&db, ME, "undo --allow-lossy");
        assert_eq!(states(&db).await, "0/0 0/0 0/0", "{line}");
    }

    db.insert(
        Row::outbox()
            .id(message)
            .stream(Uuid::nil())
            .failed("timeout"),
    )
    .await;
    operation(&db, ME, &format!("promote {message} --generation 1"));
    assert_eq!(states(&db).await, "0/0 2/2 2/2 2/2");
    operation(&db, ME, "undo");
    assert_eq!(states(&db).await, "0/0 0/0 0/0");

    operation(&db, ME, &format!("dlq give-up {older}"));
    assert_eq!(states(&db).await, "0/0 4/3 0/0");
}

#[suite::test(era(V0_4521))]
async fn an_undo_stays_with_a_change_while_a_flag_could_undo_more(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let unrelated = db
        .insert(DeadLetter::outbox_without_stream().at("-3h"))
        .await;
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    db.insert(Row::stored_event(stream, 2)).await;
    let overtaken = DeadLetter::outbox_since_0_2624().stream(stream);
    db.insert(overtaken.source(event).at("-2h")).await;
    // This one only needs a decision again, so its order is no reason to refuse.
    let undecided = DeadLetter::outbox_since_0_2624().stream(Uuid::now_v7());
    db.insert(undecided.needs_decision().at("-1h")).await;
    operation(&db, ME, &format!("dlq hold {unrelated}"));
    operation(&db, ME, "dlq hold --status undecided");

    change(&db, ME, "undo").expect_status(3);
    assert_eq!(states(&db).await, "2/2 2/2 2/0");

    change(&db, ME, "undo --allow-out-of-order").expect_status(3);
    assert_eq!(states(&db).await, "2/2 0/0 2/0");

    change(&db, ME, "undo").expect_status(5);
    assert_eq!(states(&db).await, "2/2 0/0 2/0");
}

#[suite::test(era(V0_4521))]
async fn a_parked_receptor_needs_no_flag_once_the_service_has_restarted(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let id = db
        .insert(Row::inbox().failed("Lifecycle stage PreInbox failed: no"))
        .await;
    operation(&db, ME, &format!("park {id} --accept-deletion"));

    let refusal = change(&db, ME, &format!("unpark {id} -o json")).expect_status(6);
    assert_eq!(refusal.json()["data"][0]["code"], "receptors-skipped");

    db.execute("UPDATE wh_service_instances SET started_at = now()")
        .await;
    command(&db, ME, &format!("unpark {id} --yes"))
        .run()
        .expect_status(0);
}

/// A newer service closes the older dead letter itself.
#[suite::test(era(V0_1024))]
async fn a_replay_does_not_supersede_a_colleagues_hold(db: TestDatabase) {
    let message = Uuid::now_v7();
    let letter = |age| DeadLetter::outbox_without_stream().source(message).at(age);
    let older = db.insert(letter("-2h")).await;
    operation(&db, COLLEAGUE, &format!("dlq hold {older}"));
    let newer = db.insert(letter("-1h")).await;
    let replay = format!("replay {newer} --supersede-older");

    let refused = change(&db, ME, &replay).expect_status(6);
    refused.assert_stdout_contains(COLLEAGUE);
    assert_eq!(count_queued(&db).await, 0);

    operation(&db, ME, &format!("{replay} --include-postponed"));
    assert_eq!(count_queued(&db).await, 1);
}

#[suite::test(any_era)]
async fn a_timed_park_keeps_a_later_schedule_of_the_application(db: TestDatabase) {
    let id = db.insert(Row::outbox().scheduled_in("3d")).await;
    let scheduled = schedule(&db, id).await;

    for line in [
        "park ID --until +1h",
        "park ID",
        "park ID --until +2h",
        "unpark ID",
    ] {
        operation(&db, ME, &line.replace("ID", &id.to_string()));
        if line != "park ID" {
            assert_eq!(schedule(&db, id).await, scheduled, "{line}");
        }
    }
}

const SOON: &str = "2099-01-01T00:00:00Z";
const LATER: &str = "2099-02-01T00:00:00Z";

#[suite::test(full, any_era)]
async fn a_shorter_park_is_recorded_beside_a_colleagues(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    let id = db.insert(Row::outbox().scheduled_in("14d")).await;
    let original = schedule(&db, id).await;
    let parked_by = || {
        let report = Whizbang::new(&db)
            .args(["report", "-o", "json"])
            .run()
            .json();
        let holds = report["data"][0]["on_hold"].to_string();
        [ME, COLLEAGUE].map(|name| holds.contains(name))
    };

    for selection in [id.to_string(), "--all".to_owned()] {
        operation(&db, COLLEAGUE, &format!("park {id}"));
        let park = format!("park {selection} --until {SOON}");
        screens.add(&change(&db, ME, &park).expect_status(0));
        change(&db, ME, &park).expect_status(6);
        assert_eq!(schedule(&db, id).await, "infinity");
        assert_eq!(parked_by(), [true, true]);
        let explained = Whizbang::new(&db)
            .args(["stream", "blocked", &id.to_string()])
            .run();
        explained.assert_stdout_contains(&format!("Ask {COLLEAGUE} and {ME}"));

        operation(&db, COLLEAGUE, &format!("unpark {id}"));
        change(&db, COLLEAGUE, &format!("unpark {id}")).expect_status(6);
        assert!(schedule(&db, id).await.starts_with("2099-01-01"));
        assert_eq!(parked_by(), [true, false]);

        operation(&db, ME, &format!("unpark {selection}"));
        assert_eq!(schedule(&db, id).await, original);
    }
}

/// Each step is a change of someone's park, and the row must wait for the longest that remains.
#[suite::test(full, any_era)]
async fn a_row_waits_for_the_longest_of_everyones_parks(db: TestDatabase) {
    const NOOR: &str = "noor";
    let (soon, later) = (
        format!("park --until {SOON}"),
        format!("park --until {LATER}"),
    );
    let replace = format!("{soon} --include-postponed");

    for steps in [
        vec![
            (ME, "park", "infinity"),
            (COLLEAGUE, &soon, "infinity"),
            (NOOR, &later, "infinity"),
            (ME, "unpark", "2099-02"),
            (NOOR, "unpark", "2099-01"),
        ],
        vec![
            (ME, "park", "infinity"),
            (COLLEAGUE, "park", "infinity"),
            (COLLEAGUE, &soon, "infinity"),
            (ME, "unpark", "2099-01"),
        ],
        vec![
            (COLLEAGUE, "park", "infinity"),
            (ME, &later, "infinity"),
            (COLLEAGUE, &soon, "2099-02"),
            (ME, "unpark", "2099-01"),
        ],
        vec![
            (COLLEAGUE, &later, "2099-02"),
            (ME, &soon, "2099-02"),
            (ME, "unpark", "2099-02"),
        ],
        vec![(ME, "park", "infinity"), (COLLEAGUE, &replace, "2099-01")],
    ] {
        let id = db.insert(Row::outbox().scheduled_in("14d")).await;
        let original = schedule(&db, id).await;

        for (actor, line, expected) in &steps {
            operation(&db, actor, &format!("{line} {id}"));
            let actual = schedule(&db, id).await;
            assert!(actual.starts_with(expected), "{actual}, {line}, {steps:?}");
        }
        operation(&db, COLLEAGUE, &format!("unpark {id}"));
        assert_eq!(schedule(&db, id).await, original, "{steps:?}");
    }
}

#[suite::test(any_era)]
async fn an_undo_does_not_bring_back_a_park_that_has_ended(db: TestDatabase) {
    let id = db.insert(Row::outbox().scheduled_in("14d")).await;
    let original = schedule(&db, id).await;
    let first = operation(&db, COLLEAGUE, &format!("park {id} --until {SOON}"));
    let own = operation(&db, ME, &format!("park {id} --until {LATER}"));
    let refused = change(&db, COLLEAGUE, &format!("undo {first}")).expect_status(6);
    refused.assert_stdout_contains("unpark");
    operation(&db, COLLEAGUE, &format!("unpark {id}"));

    let refused = change(&db, ME, &format!("undo {own}")).expect_status(6);
    refused.assert_stdout_contains("unpark");
    operation(&db, ME, &format!("unpark {id}"));
    assert_eq!(schedule(&db, id).await, original);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn an_undo_of_a_hold_suggests_unhold_after_a_note(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox_without_stream()).await;
    let hold = operation(&db, ME, &format!("dlq hold {id}"));
    operation(&db, COLLEAGUE, &format!("dlq note {id} seen"));

    let refused = change(&db, ME, &format!("undo {hold}")).expect_status(6);
    refused.assert_stdout_contains("dlq unhold");
    operation(&db, ME, &format!("dlq unhold {id}"));
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn the_service_does_not_bring_back_a_park_that_a_promotion_has_ended(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;

    for lines in [
        &[
            "park",
            "promote --generation 1",
            "dlq unhold --allow-unknown-order",
        ][..],
        &["park", "promote --generation 1 --let-service-recover"],
    ] {
        let id = db.insert(Row::outbox().scheduled_in("14d")).await;
        let original = schedule(&db, id).await;
        for line in lines {
            operation(&db, ME, &format!("{line} {id}"));
        }

        worker.recover_due(10).await;
        assert_eq!(schedule(&db, id).await, original, "{lines:?}");
    }
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_stream_park_says_what_it_has_not_stopped(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let letter = db
        .insert(DeadLetter::outbox().stream(stream).at("-2h"))
        .await;
    let park = format!("stream park {stream}");
    screens.add(&change(&db, COLLEAGUE, &park).expect_status(6));

    db.insert(Row::outbox().stream(stream)).await;
    screens.add(&change(&db, COLLEAGUE, &park).expect_status(0));
    change(&db, COLLEAGUE, &park).expect_status(0);

    for (actor, selection) in [(ME, letter.to_string()), (COLLEAGUE, "--all".to_owned())] {
        let replay = format!("replay {selection} --allow-unknown-order");
        let refused = change(&db, actor, &replay).expect_status(6);
        refused.assert_stdout_contains("parked by");
        assert!(!refused.stderr.contains("--all --allow"), "{refused:?}");
    }
    operation(
        &db,
        COLLEAGUE,
        &format!("replay {letter} --allow-unknown-order"),
    );
}

#[suite::test(any_era)]
async fn an_undo_does_not_run_ahead_of_a_colleagues_stream_park(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let head = db
        .insert(Row::outbox().stream(stream).at("-2m").failed("timeout"))
        .await;
    db.insert(Row::outbox().stream(stream).at("-1m")).await;
    operation(&db, ME, &format!("promote {head} --generation 1"));
    operation(&db, COLLEAGUE, &format!("stream park {stream}"));

    let refused = change(&db, ME, "undo --allow-unknown-order").expect_status(6);
    refused.assert_stdout_contains(&format!("parked by {COLLEAGUE}"));
    assert_eq!(count_queued(&db).await, 1);
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_time_does_not_let_a_message_overtake_the_park_of_its_store_call(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let head = db.insert(Row::outbox().stream(stream)).await;
    let follower = db.insert(Row::outbox().stream(stream)).await;
    db.execute("UPDATE wh_outbox SET created_at = now()").await;
    operation(&db, COLLEAGUE, &format!("park {head}"));

    for line in ["park ID --until +1h", "retry ID --at +1h"] {
        change(&db, ME, &line.replace("ID", &follower.to_string())).expect_status(6);
    }
    change(&db, ME, "park --all --until +1h").expect_status(3);
    assert_eq!(schedule(&db, follower).await, "infinity");

    operation(
        &db,
        COLLEAGUE,
        &format!("park {head} {follower} --until +1h"),
    );
    assert_eq!(schedule(&db, follower).await, schedule(&db, head).await);
}

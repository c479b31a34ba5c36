//! What the circuit breaker pauses, and how a pause shows. `week.rs` runs it through an outage.

use std::collections::BTreeSet;

use serde_json::json;
use uuid::Uuid;

use super::run;
use crate::cross_cutting::notify::Webhook;
use crate::support::change::change;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::housekeeping::{advance_clock, age_messages};
use crate::support::living_service::LivingService;
use crate::support::row::Row;
use crate::support::screens::Screens;

pub const BREAKER: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/docs/jobs/circuit-breaker.toml"
);

const TIMEOUT: &str = "Azure.ServiceBusException: The operation timed out. (ServiceTimeout)";

fn message(name: &str, tenant: &str) -> Row {
    Row::outbox().message_type(name).scope(json!({"t": tenant}))
}

async fn add_failures(db: &TestDatabase, count: usize, row: impl Fn(usize) -> Row, error: &str) {
    for index in 0..count {
        db.insert(row(index).attempts(1).failed(error).scheduled_in("4m"))
            .await;
    }
}

async fn add_outage(db: &TestDatabase) {
    let parcel = |index| message("Shop.ShipParcel, Shop", &format!("tenant-{}", index % 2));
    add_failures(db, 12, parcel, TIMEOUT).await;
}

#[suite::test(era(StandAlone))]
async fn it_trips_only_if_waiting_can_help(db: TestDatabase) {
    let invalid = "System.ComponentModel.DataAnnotations.ValidationException: Street is required.";
    let rejected = "Shop.PaymentException: status 422";
    add_failures(&db, 10, |_| message("Invalid", "a"), invalid).await;
    add_failures(&db, 10, |_| message("Rejected", "a"), rejected).await;
    let bug =
        "System.NullReferenceException: Object reference not set to an instance of an object.";
    add_failures(&db, 10, |_| message("Bug", "a"), bug).await;
    let vague = "System.InvalidOperationException: Sequence contains no elements";
    add_failures(&db, 10, |_| message("Vague", "a"), vague).await;
    let wrapped = format!("System.InvalidOperationException: Could not send.\n ---> {TIMEOUT}");
    add_failures(&db, 10, |_| message("Wrapped", "a"), &wrapped).await;
    add_failures(
        &db,
        10,
        |_| message("Unknown", "a"),
        "Shop.CarrierException: closed",
    )
    .await;
    add_failures(&db, 10, |_| message("OneTenant", "a"), TIMEOUT).await;
    let versioned = |index: usize| {
        let name = format!("Versioned, Shop, Version=1.{}.0.0", index % 2);
        message(&name, &format!("tenant-{}", index % 3))
    };
    add_failures(&db, 10, versioned, TIMEOUT).await;

    for name in [
        "Invalid",
        "Rejected",
        "OneTenant",
        "Versioned, Shop, Version=2.0.0.0",
    ] {
        db.insert(message(name, "a")).await;
        db.insert(message(name, "b")).await;
    }
    let breaker = Whizbang::new(&db).args(["runbook", BREAKER]);
    breaker.run().expect_status(0);

    let paused: Vec<String> = db
        .scalar(
            "SELECT array_agg(type || ' ' || count ORDER BY type) FROM (
                 SELECT split_part(message_type, ',', 1) AS type, count(*) FROM wh_outbox
                 WHERE scheduled_for > now() + '10 min' GROUP BY 1) AS paused",
        )
        .await;
    assert_eq!(
        paused,
        ["OneTenant 11", "Unknown 10", "Versioned 12", "Wrapped 10"]
    );
}

#[suite::test(era(StandAlone))]
async fn it_leaves_out_projections_and_unstored_events(db: TestDatabase) {
    add_failures(&db, 10, |_| Row::perspective_event(), TIMEOUT).await;
    add_failures(&db, 10, |_| Row::inbox(), TIMEOUT).await;
    let unstored = db.insert(Row::inbox().unstored()).await;
    let stored = db.insert(Row::inbox()).await;

    let paused = change(&db, "park --failing-types 10 --until +20m")
        .json_output()
        .run();

    assert_eq!(paused.json()["summary"]["done"], 11);
    let recorded: Vec<Uuid> = db
        .scalar("SELECT array_agg(message_id) FROM whizbang_operator.items WHERE source_table = 'inbox'")
        .await;
    assert_eq!(recorded.len(), 11);
    assert!(recorded.contains(&stored) && !recorded.contains(&unstored));
}

#[suite::test(era(StandAlone))]
async fn a_pause_is_shown_and_can_be_ended_alone(db: TestDatabase) {
    let mut screens = Screens::new();
    let command = |line: &str| Whizbang::new(&db).args(line.split(' '));
    db.insert(Row::live_instance()).await;
    add_outage(&db).await;
    let untried = db.insert(message("Shop.ShipParcel, Shop", "c")).await;
    let by_hand = db.insert(message("Shop.ShipParcel, Shop", "c")).await;
    let park = change(&db, &format!("park {by_hand} --until +1h")).json_output();
    park.run().expect_status(0);
    command("check paused-types").run().expect_status(0);

    command("runbook").args([BREAKER]).run().expect_status(0);
    for line in [
        "overview",
        "stream blocked --limit 2",
        &format!("stream blocked {untried}"),
    ] {
        screens.add(&command(line).run_on_terminal());
    }
    let (check, posts) = Webhook::start().run(Whizbang::new(&db), "json", &["check"]);
    assert_eq!(check.status, 1);
    screens.add_text("post", &posts[0]["problems"][0]["text"]);

    db.execute("UPDATE wh_outbox SET attempts = 8 WHERE attempts = 1")
        .await;
    command("check paused-types").run().expect_status(2);
    db.execute("UPDATE wh_outbox SET attempts = 1 WHERE attempts = 8")
        .await;

    let resumed = change(&db, "unpark --paused --type ShipParcel")
        .json_output()
        .run();
    assert_eq!(resumed.expect_status(0).json()["summary"]["done"], 13);
    command("check paused-types").run().expect_status(0);
    let parked =
        "SELECT array_agg(message_id) FROM wh_outbox WHERE scheduled_for > now() + '10 min'";
    assert_eq!(db.scalar::<Vec<Uuid>>(parked).await, [by_hand]);
}

#[suite::test(any_era(V0_1024, StandAlone))]
async fn a_renewed_pause_is_still_a_pause(db: TestDatabase) {
    let pause = |until: &str| {
        let park = change(&db, &format!("park --failing-types 10 --until {until}")).json_output();
        park.run().expect_status(0).json()["summary"]["done"].clone()
    };
    add_outage(&db).await;
    add_failures(&db, 12, |_| Row::inbox(), TIMEOUT).await;
    assert_eq!(pause("+10m"), 24);

    // A stray failure doesn't prolong a first pause.
    add_failures(&db, 1, |_| message("Shop.ShipParcel, Shop", "a"), TIMEOUT).await;
    assert_eq!(pause("+10m"), 0);

    for table in ["wh_outbox", db.era().inbox_states()] {
        db.execute(&format!(
            "UPDATE {table} SET attempts = 2, scheduled_for = now() + '1 min'
             WHERE message_id = (SELECT message_id FROM {table} ORDER BY scheduled_for DESC LIMIT 1)"
        ))
        .await;
    }
    assert_eq!(pause("+30m"), 2);
    for table in ["wh_outbox", db.era().inbox_states()] {
        let counts = format!(
            "SELECT ARRAY[count(*) FILTER (WHERE scheduled_for BETWEEN now() + '29 min' AND now() + '30 min'),
                          count(*) FILTER (WHERE scheduled_for BETWEEN now() + '34 min' AND now() + '35 min')]
             FROM {table}"
        );
        assert_eq!(db.scalar::<Vec<i64>>(&counts).await, [1, 11], "{table}");
    }
    assert_eq!(pause("+30m"), 0, "it may be a healthy tenant's");
    db.execute("UPDATE wh_outbox SET attempts = 2 WHERE scheduled_for < now() + '5 min'")
        .await;
    assert_eq!(pause("+30m"), 1, "a repeated failure joins a renewed pause");
    let trials = "SELECT count(*) FROM wh_outbox WHERE scheduled_for < now() + '34 min'";
    assert_eq!(
        db.scalar::<i64>(trials).await,
        1,
        "it waits with the others"
    );

    let resumed = change(&db, "unpark --paused --all")
        .json_output()
        .run()
        .expect_status(0);
    assert_eq!(resumed.json()["summary"]["done"], 25);
    let waiting = "SELECT count(*) FROM wh_outbox WHERE scheduled_for > now() + '5 min'";
    assert_eq!(db.scalar::<i64>(waiting).await, 0);
}

#[suite::test(era(StandAlone))]
async fn half_the_threshold_is_enough_after_a_pause(db: TestDatabase) {
    let pause = || {
        let park = change(&db, "park --failing-types 10 --until +15m")
            .json_output()
            .run();
        park.json()["summary"]["done"].clone()
    };
    let fail_all_but = async |count: usize| {
        db.execute(&format!(
            "DELETE FROM wh_outbox WHERE message_id IN (SELECT message_id FROM wh_outbox LIMIT {count});
             UPDATE wh_outbox SET attempts = attempts + 1, scheduled_for = now() + '1 min'"
        ))
        .await;
    };
    add_outage(&db).await;
    add_failures(&db, 9, |_| message("Shop.SendReceipt, Shop", "a"), TIMEOUT).await;
    assert_eq!(pause(), 12);
    db.execute("DELETE FROM wh_outbox WHERE message_type LIKE '%Receipt%'")
        .await;

    fail_all_but(3).await;
    assert_eq!(pause(), 9);
    fail_all_but(5).await;
    assert_eq!(pause(), 0, "a few stragglers don't keep their type paused");
}

#[suite::test(era(StandAlone))]
async fn a_message_that_waits_behind_another_is_never_the_trial(db: TestDatabase) {
    let pause = || {
        change(&db, "park --failing-types 10 --until +15m")
            .json_output()
            .run()
    };
    let stream = Uuid::now_v7();
    db.insert(Row::outbox().stream(stream).at("-1h").parked())
        .await;
    let parcel = message("Shop.ShipParcel, Shop", "tenant-0");
    db.insert(parcel.stream(stream)).await;
    add_outage(&db).await;
    pause().expect_status(0);

    db.execute(
        "UPDATE wh_outbox SET attempts = 7, scheduled_for = now() + '4 min' WHERE attempts = 1",
    )
    .await;
    pause().expect_status(0);
    let trials = "SELECT array_agg(attempts) FROM wh_outbox WHERE scheduled_for < now() + '16 min'";
    assert_eq!(db.scalar::<Vec<i32>>(trials).await, [7]);
}

#[suite::test(full, era(StandAlone))]
async fn a_freeze_leaves_one_request_and_does_not_outlast_itself(db: TestDatabase) {
    let set_policy = |rule: &str| {
        let policy = change(&db, &format!("policy set any {rule}"))
            .json_output()
            .by_owner();
        policy.run().expect_status(0);
    };
    let run_breaker = async || {
        let breaker = Whizbang::new(&db).args(["runbook", BREAKER]);
        breaker.run().expect_status(0);
        let states = "SELECT array_agg(state ORDER BY started_at) FROM whizbang_operator.operations
                      WHERE action = 'park'";
        db.scalar::<Vec<String>>(states).await
    };
    add_outage(&db).await;
    set_policy("--over 0");

    let alter_request = async |change: &str| {
        db.execute(&format!(
            "SET session_replication_role = replica;
             UPDATE whizbang_operator.operations SET {change} WHERE action = 'park';
             RESET session_replication_role"
        ))
        .await;
    };
    assert_eq!(run_breaker().await, ["awaiting-approval"]);
    alter_request("started_at = started_at - interval '1 hour'").await;
    assert_eq!(run_breaker().await, ["awaiting-approval"]);

    alter_request("parameters = parameters || jsonb_build_object('until', now())").await;
    assert_eq!(run_breaker().await, ["cancelled", "awaiting-approval"]);

    set_policy("--never");
    assert_eq!(run_breaker().await, ["cancelled", "cancelled", "settled"]);
}

#[suite::test(era(StandAlone))]
async fn an_approved_pause_needs_attention_until_it_is_applied(db: TestDatabase) {
    let check = Whizbang::new(&db).args(["check", "pending-approvals"]);
    add_outage(&db).await;
    let freeze = change(&db, "policy set any --over 0")
        .json_output()
        .by_owner();
    let frozen = freeze.run().expect_status(0);
    frozen.assert_stderr_contains("circuit breaker");

    // Another request, which has been posted already, must not hide the pause.
    let webhook = Webhook::start();
    let post_count = || {
        let check = ["check", "pending-approvals"];
        webhook.run(Whizbang::new(&db), "json", &check).1.len()
    };
    let letter = db.insert(DeadLetter::outbox()).await;
    let other = change(&db, &format!("dlq hold {letter}")).json_output();
    other.run().expect_status(5);
    assert_eq!(post_count(), 1);

    let breaker = Whizbang::new(&db).args(["runbook", BREAKER]);
    breaker.run().expect_status(0);
    assert_eq!(post_count(), 1);

    let plan: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations WHERE action = 'park'")
        .await;
    let approve = change(&db, &format!("operation approve {plan}"))
        .json_output()
        .by_owner();
    let approved = approve.run().expect_status(0);
    approved.assert_stderr_contains("can be applied until");
    assert_eq!(post_count(), 1);

    let apply = change(&db, &format!("operation apply {plan}")).json_output();
    apply.run().expect_status(0);
    assert!(!check.run().stdout.contains("circuit breaker"));
}

#[suite::test(era(StandAlone))]
async fn it_pauses_as_much_of_a_backlog_as_needs_no_approval(db: TestDatabase) {
    let untried = || message("Shop.ShipParcel, Shop", "c");
    let oldest = db.insert(untried().at("-2h")).await;
    let left = db.insert(untried().at("-1h")).await;
    add_outage(&db).await;
    let policy = change(&db, "policy set park --over 13")
        .json_output()
        .by_owner();
    policy.run().expect_status(0);

    let breaker = Whizbang::new(&db).args(["runbook", BREAKER]);
    breaker.run().expect_status(0);
    let unpaused = "SELECT array_agg(message_id) FROM wh_outbox
                    WHERE (scheduled_for > now() + '10 min') IS NOT TRUE";
    assert_eq!(
        db.scalar::<Vec<Uuid>>(unpaused).await,
        [left],
        "not {oldest}"
    );
}

#[suite::test(full, era(StandAlone))]
async fn an_acknowledgement_covers_only_the_types_and_tenants_that_were_paused(db: TestDatabase) {
    let pause = async |name: &str, tenant: &str| {
        add_failures(&db, 1, |_| message(name, tenant), TIMEOUT).await;
        let park = change(&db, "park --failing-types 1 --until +20m").json_output();
        park.run().expect_status(0);
    };
    let resume = || {
        change(&db, "unpark --paused --all")
            .json_output()
            .run()
            .expect_status(0)
    };
    let check = || {
        Whizbang::new(&db)
            .args(["check", "paused-types"])
            .run()
            .status
    };

    pause("Ship", "a").await;
    let acknowledge = change(&db, "check --ack paused-types --until +4h").json_output();
    acknowledge.run().expect_status(0);
    resume();
    db.execute("DELETE FROM wh_outbox").await;
    assert_eq!(check(), 0);

    pause("Ship", "a").await;
    assert_eq!(check(), 0, "the gap between two pauses doesn't end it");
    pause("Ship", "b").await;
    assert_eq!(check(), 1);
    acknowledge.run().expect_status(0);
    pause("Ship", "c").await;
    assert_eq!(check(), 1);

    for (name, tenant) in [("Charge", "a"), ("Ship", "d")] {
        db.execute("DELETE FROM wh_outbox").await;
        pause(name, tenant).await;
        assert_eq!(check(), 1, "{name} for {tenant}");
    }
}

#[suite::test(era(StandAlone))]
async fn a_message_that_has_just_been_unparked_is_not_late(db: TestDatabase) {
    let check = Whizbang::new(&db).args(["check", "oldest"]);
    let id = db.insert(Row::outbox().at("-2h")).await;
    for verb in ["park", "unpark"] {
        change(&db, &format!("{verb} {id}"))
            .json_output()
            .run()
            .expect_status(0);
    }
    check.run().expect_status(0);

    let late = db.insert(Row::outbox().at("-1h")).await;
    check.run().expect_status(2);
    let explain = Whizbang::new(&db).args(["stream", "blocked", "--oldest", "-o", "json"]);
    assert!(explain.run().stdout.contains(&late.to_string()));
}

#[suite::test(era(StandAlone))]
async fn a_message_whose_pause_has_just_ended_is_not_late(db: TestDatabase) {
    let check = Whizbang::new(&db).args(["check", "oldest"]);
    db.insert(Row::outbox().at("-2h").scheduled_in("-1s")).await;
    check.run().expect_status(0);

    db.insert(Row::outbox().at("-2h").scheduled_in("-1h")).await;
    check.run().expect_status(2);
}

#[suite::test(era(V0_2603))]
async fn it_changes_no_schedule_that_someone_else_has_set(db: TestDatabase) {
    let failed = || Row::outbox().attempts(2).failed("timeout");
    let mut expected = BTreeSet::from([db.insert(Row::outbox()).await]);
    for _ in 0..2 {
        expected.insert(db.insert(failed().scheduled_in("2m")).await);
    }

    db.insert(failed().parked()).await;
    db.insert(Row::outbox().scheduled_in("1d")).await;
    db.insert(failed().scheduled_in("2m").message_type("Shop.Rare"))
        .await;
    for until in ["+3m", "+3h"] {
        let id = db.insert(failed()).await;
        let park = format!("park {id} --until {until}");
        change(&db, &park).json_output().run().expect_status(0);
    }

    let trip = |failures: u32| {
        let park = format!("park --failing-types {failures} --until +20m");
        change(&db, &park)
            .json_output()
            .run()
            .expect_status(0)
            .json()["summary"]["done"]
            .clone()
    };
    assert_eq!(trip(3), 0);
    assert_eq!(trip(2), 3);
    assert_eq!(trip(1), 1, "only the other type has failed since");

    let parked: Vec<Uuid> = db
        .scalar(
            "SELECT array_agg(message_id) FROM wh_outbox WHERE message_type <> 'Shop.Rare'
             AND scheduled_for BETWEEN now() + '10 min' AND now() + '20 min'",
        )
        .await;
    assert_eq!(BTreeSet::from_iter(parked), expected);
}

/// Runs the breaker's park, and returns the id of its operation.
async fn pause_until(db: &TestDatabase, until: &str) -> Uuid {
    change(db, &format!("park --failing-types 10 --until {until}"))
        .json_output()
        .run()
        .expect_status(0);
    db.scalar(
        "SELECT operation_id FROM whizbang_operator.operations ORDER BY started_at DESC LIMIT 1",
    )
    .await
}

#[suite::test(any_era)]
async fn nothing_hurries_a_paused_message_or_predicts_its_dead_letter(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    add_outage(&db).await;
    let stream = Uuid::now_v7();
    let parcel = message("Shop.ShipParcel, Shop", "a")
        .stream(stream)
        .at("-2h");
    let head = db
        .insert(parcel.attempts(4).failed(TIMEOUT).scheduled_in("4m"))
        .await;
    db.insert(Row::outbox().stream(stream).at("-1h")).await;
    pause_until(&db, "+15m").await;

    let mut screens = Screens::changing_in(&[Era::V0_2603]);
    for line in [
        &format!("stream blocked {stream}"),
        &format!("message show {head}"),
        "poison list --min-attempts 4",
    ] {
        let output = run(&db, line);
        let steps = output.next_steps().concat();
        assert!(
            !["unpark", "retry", "promote"]
                .iter()
                .any(|verb| steps.contains(verb)),
            "{steps}"
        );
        screens.add(&output);
    }
}

#[suite::test(each_era(V0_1024, StandAlone))]
async fn a_renewed_pause_can_be_undone(db: TestDatabase) {
    let tables = ["wh_outbox", db.era().inbox_states()];
    add_outage(&db).await;
    add_failures(&db, 12, |_| Row::inbox(), TIMEOUT).await;
    pause_until(&db, "+15m").await;
    for table in tables {
        db.execute(&format!(
            "UPDATE {table} SET attempts = 2, scheduled_for = now() + '2 min'"
        ))
        .await;
    }
    let renewal = pause_until(&db, "+15m").await;

    let undone = change(&db, &format!("undo {renewal}"))
        .json_output()
        .run()
        .expect_status(0);

    assert_eq!(undone.json()["summary"]["done"], 24);
    run(&db, "check paused-types").expect_status(0);
}

#[suite::test(any_era)]
async fn the_undo_of_a_trial_says_how_to_end_the_rest_of_the_pause(db: TestDatabase) {
    add_outage(&db).await;
    pause_until(&db, "+10m").await;
    db.execute(
        "UPDATE wh_outbox SET attempts = 2, scheduled_for = now() + '2 min'
         WHERE message_id = (SELECT message_id FROM wh_outbox ORDER BY 1 LIMIT 1)",
    )
    .await;
    let trial = pause_until(&db, "+30m").await;

    let undone = change(&db, &format!("undo {trial}"))
        .json_output()
        .run()
        .expect_status(0);

    undone.assert_stdout_contains("unpark --paused --type ShipParcel");
}

#[suite::test(era(StandAlone))]
async fn the_all_clear_mentions_order_only_if_it_may_be_lost(db: TestDatabase) {
    let tie = "UPDATE wh_outbox SET created_at = now(), stream_id = (SELECT gen_random_uuid())";
    let die =
        "SELECT move_to_dead_letters(gen_random_uuid(), 'wh_outbox', message_id, 5, 'e', NULL, 'g')
               FROM wh_outbox";
    let send = "DELETE FROM wh_outbox";

    for (beginning, end, is_mentioned) in [
        ("SELECT", send, false),
        (tie, send, true),
        ("SELECT", die, true),
    ] {
        let db = TestDatabase::new(db.era()).await;
        let webhook = Webhook::start();
        let post = || {
            webhook
                .run(Whizbang::new(&db), "json", &["check", "paused-types"])
                .1
        };
        add_outage(&db).await;
        db.execute(beginning).await;
        pause_until(&db, "+15m").await;
        assert_eq!(post().len(), 1);

        db.execute(end).await;
        webhook.pass_minutes(31);

        let all_clear = &post()[0];
        assert_eq!(all_clear["event"], "resolved");
        assert_eq!(
            all_clear.to_string().contains("Order may"),
            is_mentioned,
            "{all_clear}"
        );
    }
}

#[suite::test(full, era(V0_4521))]
async fn check_stays_critical_beside_a_poison_message(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let head = Row::outbox()
        .failed(TIMEOUT)
        .attempts(7)
        .scheduled_in("20s");
    let head = db.insert(head.stream(stream).at("-36m")).await;
    db.insert(Row::outbox().stream(stream).at("-35m")).await;
    let mut service = LivingService::start(&db).await;
    service.timing_out.insert(head);

    // The breaker runs every minute. `check` runs every five, here just after the worker's retry.
    for minute in 0..=5 {
        Whizbang::new(&db)
            .args(["runbook", BREAKER])
            .run()
            .expect_status(0);
        advance_clock(&db, "1 minute").await;
        age_messages(&db, "1 minute").await;
        service.work().await;
        if minute % 5 == 0 {
            run(&db, "check oldest").expect_status(2);
        }
    }
    assert!(service.ran.is_empty());
}

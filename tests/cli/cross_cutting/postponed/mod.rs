//! A change leaves alone what someone has postponed, unless it asks for that.

mod pairs;
mod stops;
mod table;
mod until_deploy;

use serde_json::json;
use uuid::Uuid;

use crate::support::change::hold_until_deploy;
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::library::envelope;
use crate::support::row::Row;
use crate::support::screens::Screens;

const ME: &str = "oncall";
const COLLEAGUE: &str = "maria";

fn command(db: &TestDatabase, actor: &str, line: &str) -> Whizbang {
    let attribution = ["--actor", actor, "--reason", "the order was cancelled"];
    Whizbang::new(db).args(line.split(' ')).args(attribution)
}

#[track_caller]
fn change(db: &TestDatabase, actor: &str, line: &str) -> Output {
    command(db, actor, line).args(["--yes"]).run()
}

async fn count_queued(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM wh_outbox").await
}

#[suite::test(quick, any_era)]
async fn a_note_is_only_a_note(db: TestDatabase) {
    let held = db.insert(DeadLetter::outbox_without_stream()).await;
    change(&db, COLLEAGUE, &format!("dlq hold {held}")).expect_status(0);

    for text in ["promote: not needed", "reconcile: by hand", "hold: mine"] {
        let note = command(&db, ME, &format!("dlq note {held} --yes")).args([text]);
        note.run().expect_status(0);

        change(&db, ME, "replay --all").expect_status(6);
        assert_eq!(count_queued(&db).await, 0, "{text}");
        let give_up = change(&db, ME, "dlq give-up --all").expect_status(6);
        give_up.assert_stderr_contains("1 match that maria has put on hold");
    }
}

#[suite::test(any_era)]
async fn a_filter_says_what_it_leaves_out_and_an_id_what_it_overrides(db: TestDatabase) {
    let mut screens = Screens::new();
    let failed = || Row::outbox().failed("timeout").scheduled_in("2m");
    db.insert(failed()).await;
    let scheduled = db.insert(Row::outbox().scheduled_in("14d")).await;
    let parked = db.insert(failed()).await;
    change(&db, COLLEAGUE, &format!("park {parked}")).expect_status(0);

    screens.add(&change(&db, ME, "retry --all --expect 1").expect_status(0));
    for id in [scheduled, parked] {
        let preview = change(&db, ME, &format!("retry {id} --dry-run"));
        screens.add_stderr(&preview.expect_status(0));
    }
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_release_asks_separately_about_other_peoples(db: TestDatabase) {
    for (postpone, release, still_postponed) in [
        (
            "park",
            "unpark --all",
            "SELECT count(*) FROM wh_outbox WHERE scheduled_for > '9000-01-01'",
        ),
        (
            "dlq hold",
            "dlq unhold --status on-hold",
            "SELECT count(*) FROM wh_dead_letters WHERE operator_disposition = 2",
        ),
    ] {
        for actor in [ME, COLLEAGUE] {
            let row = match postpone {
                "park" => Row::outbox(),
                _ => DeadLetter::outbox_without_stream(),
            };
            let id = db.insert(row).await;
            change(&db, actor, &format!("{postpone} {id}")).expect_status(0);
        }

        for (answer, remaining, status) in [("n", 1, 3), ("y", 0, 0)] {
            let mut terminal = command(&db, ME, release).spawn_on_terminal();
            terminal.expect("by maria");
            terminal.expect("anyway?");
            terminal.send_line(answer);
            terminal.expect("Continue?");
            terminal.send_line("y");

            terminal.finish().expect_status(status);
            let count: i64 = db.scalar(still_postponed).await;
            assert_eq!(count, remaining, "{release}");
        }
    }
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_sweep_and_a_stored_plan_respect_a_retry_time(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    let row = db.insert(Row::outbox().failed("timeout")).await;
    let plans = ["dlq give-up", "retry"].map(|verb| {
        let plan = command(&db, ME, &format!("{verb} --all --plan-only -o json"));
        let plan = plan.run().json();
        plan["summary"]["operation_id"].as_str().unwrap().to_owned()
    });
    for verb in [
        format!("dlq retry-by-service {letter}"),
        format!("retry {row}"),
    ] {
        change(&db, COLLEAGUE, &format!("{verb} --at +5h")).expect_status(0);
    }
    let before = db.checksum_wh_tables().await;

    for plan in plans {
        let apply = ["operation", "apply", &plan, "--actor", ME, "--yes"];
        Whizbang::new(&db).args(apply).run().expect_status(6);
    }
    let sweep = change(&db, ME, "dlq sweep --generation 2").expect_status(0);
    sweep.assert_stderr_contains("1 match that maria has postponed");
    assert_eq!(db.checksum_wh_tables().await, before);

    change(&db, ME, "dlq sweep --generation 2 --include-postponed").expect_status(0);
    assert_ne!(db.checksum_wh_tables().await, before);
}

#[suite::test(any_era)]
async fn unpark_ends_all_parks_of_one_person_and_no_other(db: TestDatabase) {
    let id = db.insert(Row::outbox()).await;
    let hours_to_wait =
        "SELECT coalesce(ceil(extract(epoch FROM scheduled_for - now()) / 3600), 0)::int
         FROM wh_outbox";
    change(&db, COLLEAGUE, &format!("park {id} --until +2h")).expect_status(0);
    for until in ["+30d", "+5h", "+6h"] {
        change(&db, ME, &format!("park {id} --until {until}")).expect_status(0);
    }

    change(&db, ME, "unpark --all").expect_status(0);
    assert_eq!(db.scalar::<i32>(hours_to_wait).await, 2);

    change(&db, COLLEAGUE, &format!("unpark {id}")).expect_status(0);
    assert_eq!(db.scalar::<i32>(hours_to_wait).await, 0);
}

#[suite::test(any_era)]
async fn a_scheduled_message_is_not_failing(db: TestDatabase) {
    let stream = Uuid::now_v7();
    db.insert(Row::live_instance()).await;
    db.insert(Row::outbox().stream(stream).scheduled_in("14d"))
        .await;

    let blocked = Whizbang::new(&db).args(["stream", "blocked", &stream.to_string()]);
    let blocked = blocked.run();

    blocked.assert_stdout_contains("The application scheduled it");
    assert_eq!(blocked.next_steps(), [""; 0]);
}

#[suite::test(any_era)]
async fn an_edited_original_is_refused_and_names_its_copy(db: TestDatabase) {
    let letter = DeadLetter::outbox_without_stream();
    let mut body = envelope(json!({"fixed": true}));
    body["id"] = json!(letter.message_id());
    let original = db.insert(letter).await;
    let edit = command(&db, ME, &format!("dlq edit {original} --body - --yes"));
    edit.stdin(body.to_string()).run().expect_status(0);
    let copy: String = db.scalar("SELECT message_id::text FROM wh_outbox").await;

    for verb in ["replay", "dlq retry-by-service"] {
        for flag in ["", " --override-disposition"] {
            let refusal = change(&db, ME, &format!("{verb} {original}{flag}")).expect_status(6);
            refusal.assert_stdout_contains(&copy);
            // An older service's retry is also refused as lossy, and that flag can't run it twice.
            let text = refusal
                .stdout
                .replace("Use --allow-lossy to allow this", "");
            assert!(!text.contains("to allow this"), "{refusal:?}");
        }

        let by_filter = format!("{verb} --status given-up --override-disposition --again");
        let ignored = change(&db, ME, &by_filter).expect_status(0);
        ignored.assert_stderr_contains("replaced by an edited copy");
    }
    assert_eq!(count_queued(&db).await, 1);

    for line in ["dlq list --status given-up -o ids", "dlq export"] {
        let listed = Whizbang::new(&db).args(line.split(' ')).run();
        listed.assert_stdout_contains(&original.to_string());
    }
    let purge = "dlq purge --status given-up --older-than 0s --dry-run -o json";
    assert_eq!(change(&db, ME, purge).json()["summary"]["matched"], 1);
}

#[suite::test(any_era)]
async fn the_healing_job_leaves_a_promoted_message_alone(db: TestDatabase) {
    let timeout = "System.TimeoutException: The operation has timed out.";
    let row = Row::outbox().stream(Uuid::nil()).failed(timeout);
    let promoted = db.insert(row).await;
    change(
        &db,
        COLLEAGUE,
        &format!("promote {promoted} --generation 1"),
    )
    .expect_status(0);

    let job = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/jobs/transient.toml");
    let heal = Whizbang::new(&db).args(["runbook", job]);
    heal.run().expect_status(0);
    assert_eq!(count_queued(&db).await, 0);

    change(&db, COLLEAGUE, "replay --cause transient --status promoted").expect_status(0);
    assert_eq!(count_queued(&db).await, 1);
}

#[suite::test(any_era)]
async fn a_shared_login_is_two_people_unless_they_choose_one_name(db: TestDatabase) {
    let run = |program: Whizbang, line: &str| {
        let line = format!("{line} --reason r --yes");
        program.args(line.split(' ')).run()
    };
    let given_up = "SELECT count(*) FROM wh_dead_letters WHERE recovery_status = 4";
    for (program, name) in [
        (Whizbang::new(&db), ""),
        (Whizbang::new(&db).by_owner(), ""),
        (Whizbang::new(&db).by_owner(), " --actor deploy"),
    ] {
        let id = db.insert(DeadLetter::outbox_without_stream()).await;
        run(program, &format!("dlq hold {id}{name}")).expect_status(0);
    }

    run(Whizbang::new(&db), "dlq give-up --status on-hold").assert_stdout_contains("(role ");
    assert_eq!(db.scalar::<i64>(given_up).await, 1);

    run(
        Whizbang::new(&db),
        "dlq give-up --status on-hold --actor deploy",
    );
    assert_eq!(db.scalar::<i64>(given_up).await, 2);
}

#[suite::test(any_era)]
async fn a_hold_covers_a_promotion_until_its_holder_ends_it(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db
        .insert(Row::outbox().stream(Uuid::nil()).failed("timeout"))
        .await;
    change(&db, COLLEAGUE, &format!("promote {id} --generation 1")).expect_status(0);

    screens.add(&change(&db, ME, "dlq hold --all").expect_status(0));
    change(&db, COLLEAGUE, "replay --status on-hold").expect_status(6);
    assert_eq!(count_queued(&db).await, 0);
    for verb in ["replay", "dlq give-up"] {
        let preview = change(&db, ME, &format!("{verb} {id} --dry-run"));
        assert!(
            format!("{preview:?}").contains("promoted by maria"),
            "{verb}"
        );
    }

    let unhold = change(&db, ME, "dlq unhold --all").expect_status(0);
    screens.add(&unhold);
    screens.add(&change(&db, ME, "dlq give-up --all").expect_status(6));

    // After an undo, the hold covers the promotion again.
    change(&db, ME, "undo").expect_status(0);
    change(&db, ME, "dlq unhold --status on-hold").expect_status(0);
    change(&db, COLLEAGUE, "replay --status promoted").expect_status(0);
    assert_eq!(count_queued(&db).await, 1);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn an_unhold_ends_what_it_covers_if_that_is_asked_for_or_ones_own(db: TestDatabase) {
    for (decider, unholder, unhold) in [
        (COLLEAGUE, ME, "ID --include-postponed"),
        (COLLEAGUE, ME, "--all --include-postponed"),
        (COLLEAGUE, "tom", "--all --include-postponed"),
        (ME, ME, "--all"),
    ] {
        let id = db.insert(DeadLetter::outbox_without_stream()).await;
        hold_until_deploy(&db, decider, id).await;
        change(&db, ME, &format!("dlq hold {id}")).expect_status(0);

        let line = format!("dlq unhold {}", unhold.replace("ID", &id.to_string()));
        change(&db, unholder, &line).expect_status(0);

        let held = "SELECT count(*) FROM wh_dead_letters WHERE recovery_status = 2";
        assert_eq!(db.scalar::<i64>(held).await, 0, "{line}");
    }
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn an_unhold_does_not_let_a_follower_overtake_what_it_restores(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let letter = |age| DeadLetter::outbox().stream(stream).at(age);
    let first = db.insert(letter("-2m")).await;
    db.insert(letter("-1m")).await;
    hold_until_deploy(&db, COLLEAGUE, first).await;
    change(&db, ME, "dlq hold --all").expect_status(0);

    change(&db, ME, "dlq unhold --all").expect_status(3);

    let held = "SELECT count(*) FROM wh_dead_letters WHERE recovery_status = 2";
    assert_eq!(db.scalar::<i64>(held).await, 2);
}

#[suite::test(any_era)]
async fn a_stored_plan_extends_a_later_decision_but_does_not_shorten_it(db: TestDatabase) {
    let short = db.insert(Row::outbox()).await;
    let long = db.insert(Row::outbox()).await;
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    let plans = ["park --until +8h", "dlq hold"].map(|verb| {
        let plan = command(&db, ME, &format!("{verb} --all --plan-only -o ids"));
        plan.run().stdout.trim().to_owned()
    });
    for line in [
        format!("park {short} --until +2h"),
        format!("park {long} --until +20h"),
        format!("dlq hold {letter}"),
    ] {
        change(&db, COLLEAGUE, &line).expect_status(0);
    }

    for plan in &plans {
        let apply = ["operation", "apply", plan, "--actor", ME, "--yes"];
        Whizbang::new(&db).args(apply).run().expect_status(0);
    }

    let hours = "SELECT array_agg(ceil(extract(epoch FROM scheduled_for - now()) / 3600)::int
                                  ORDER BY scheduled_for)
                 FROM wh_outbox";
    assert_eq!(db.scalar::<Vec<i32>>(hours).await, [8, 20]);
    change(&db, ME, &format!("unpark {short}")).expect_status(0);
    assert_eq!(db.scalar::<Vec<i32>>(hours).await, [2, 20]);
}

#[suite::test(each_era(V0_1024, V0_2603, V0_4521))]
async fn followers_are_treated_like_the_matches_of_a_filter(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let row = |age| Row::outbox().stream(stream).at(age);
    let head = db.insert(row("-9m").failed("timeout")).await;
    db.insert(row("-8m").failed("timeout").scheduled_in("2m"))
        .await;
    db.insert(row("-7m").scheduled_in("-1m")).await;
    let own = db.insert(row("-6m")).await;
    db.insert(row("-5m").scheduled_in("14d")).await;
    let parked = db.insert(row("-4m")).await;
    db.insert(row("-3m")).await;
    change(&db, ME, &format!("park {own} {head}")).expect_status(0);
    change(&db, COLLEAGUE, &format!("park {parked}")).expect_status(0);

    let promote = format!("promote {head} --with-followers --generation 1");
    let all = format!("{promote} --include-postponed --dry-run -o json");
    assert_eq!(change(&db, ME, &all).json()["summary"]["matched"], 7);
    let result = change(&db, ME, &promote).expect_status(0);

    result.assert_stderr_contains("1 follower that maria has parked");
    result.assert_stderr_contains("1 that the application has scheduled");
    assert_eq!(count_queued(&db).await, 2);
}

#[suite::test(any_era)]
async fn a_whole_problem_leaves_out_what_a_filter_would(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let parked = db.insert(Row::outbox().failed("timeout")).await;
    change(&db, COLLEAGUE, &format!("park {parked}")).expect_status(0);
    // The service has stopped this one, and not a person.
    db.insert(
        Row::outbox()
            .occurrence_of(Uuid::now_v7(), 1)
            .failed("timeout")
            .parked(),
    )
    .await;

    let mut screen = crate::watch::open_screen(&db, &["--actor", ME]);
    screen.select_problem("Stuck streams");
    screen.expect_screen("This leaves out 1");
    screen.use_offer("d promote");
    screen.confirm("INC-1");

    screen.expect_number("Stuck streams", Some(1));
    screen.quit();
    assert_eq!(count_queued(&db).await, 1);
}

#[suite::test]
fn the_flag_is_listed_as_an_override() {
    for page in ["overrides", "skill"] {
        let help = Whizbang::without_database().args(["help", page]).run();
        help.assert_stdout_contains("--include-postponed");
    }
}

#[suite::test(any_era)]
async fn a_hold_covers_a_reservation(db: TestDatabase) {
    db.insert(DeadLetter::outbox_without_stream()).await;
    let plan = command(&db, COLLEAGUE, "replay --all --plan-only --reserve");
    plan.run().expect_status(0);
    change(&db, ME, "dlq hold --all").expect_status(0);

    let give_up = change(&db, ME, "dlq give-up --status on-hold --dry-run").expect_status(0);

    assert!(format!("{give_up:?}").contains("reserved for a replay by maria"));
}

#[suite::test(any_era)]
async fn a_stored_unhold_restores_a_decision_whoever_applies_it(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox_without_stream()).await;
    hold_until_deploy(&db, COLLEAGUE, id).await;
    // An operation that ends late must not count as the later decision.
    db.execute(
        "SET session_replication_role = replica;
         UPDATE whizbang_operator.operations SET settled_at = now() + '1 hour';
         RESET session_replication_role",
    )
    .await;
    change(&db, ME, "dlq hold --all").expect_status(0);
    let plan = command(&db, ME, "dlq unhold --all --plan-only -o ids").run();

    let apply = format!("operation apply {}", plan.stdout.trim());
    change(&db, "tom", &apply).expect_status(0);

    let give_up = change(&db, ME, "dlq give-up --all").expect_status(6);
    give_up.assert_stderr_contains("maria has held until the next deploy");
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_retry_time_that_an_unhold_keeps_is_still_respected(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox_without_stream()).await;
    change(
        &db,
        COLLEAGUE,
        &format!("dlq retry-by-service {id} --at +2d"),
    )
    .expect_status(0);
    change(&db, "tom", "dlq hold --all").expect_status(0);
    change(&db, ME, "dlq unhold --all --include-postponed").expect_status(0);

    let give_up = change(&db, ME, "dlq give-up --all").expect_status(0);

    give_up.assert_stderr_contains("1 match that maria has postponed");
}

#[suite::test(any_era)]
async fn a_stored_plan_skips_what_was_postponed_with_sql_since(db: TestDatabase) {
    for (verb, status) in [
        ("retry --all", 3),
        ("park --all --until +1h", 3),
        ("promote --all --min-attempts 0 --give-up --generation 1", 3),
        ("park --all --until +30d", 0),
        ("retry --all --include-postponed", 0),
    ] {
        let failed = || Row::outbox().failed("timeout").scheduled_in("2m");
        db.insert(failed()).await;
        let id = db.insert(failed()).await;
        let plan = command(&db, ME, &format!("{verb} --plan-only -o ids")).run();
        db.execute(&format!(
            "UPDATE wh_outbox SET scheduled_for = now() + '14 days' WHERE message_id = '{id}'"
        ))
        .await;

        let apply = change(&db, ME, &format!("operation apply {}", plan.stdout.trim()));

        assert_eq!(apply.status, status, "{verb}");
        db.execute("DELETE FROM wh_outbox").await;
    }
}

#[suite::test(any_era)]
async fn a_stored_plan_skips_a_dead_letter_that_was_held_with_sql_since(db: TestDatabase) {
    for (verb, status) in [
        ("dlq give-up --all", 3),
        ("dlq give-up --status will-be-retried", 3),
        ("dlq give-up --all --include-postponed", 0),
    ] {
        db.insert(DeadLetter::outbox_without_stream()).await;
        let id = db.insert(DeadLetter::outbox_without_stream()).await;
        let plan = command(&db, ME, &format!("{verb} --plan-only -o ids")).run();
        db.execute(&format!(
            "UPDATE wh_dead_letters SET recovery_status = 2, operator_disposition = 2
             WHERE dead_letter_id = '{id}'"
        ))
        .await;

        let apply = change(&db, ME, &format!("operation apply {}", plan.stdout.trim()));

        assert_eq!(apply.status, status, "{verb}");
        db.execute("DELETE FROM wh_dead_letters").await;
    }
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_stored_plan_respects_a_later_decision_below_the_planners_own(db: TestDatabase) {
    let row = db.insert(Row::outbox().failed("timeout")).await;
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;

    for (id, [verb, theirs, own]) in [
        (row, ["retry", "park --until +3h", "park --until +5h"]),
        (
            letter,
            ["dlq give-up", "dlq retry-by-service --at +3h", "dlq hold"],
        ),
    ] {
        let plan = command(&db, ME, &format!("{verb} {id} --plan-only -o ids")).run();
        change(&db, COLLEAGUE, &format!("{theirs} {id}")).expect_status(0);
        change(&db, ME, &format!("{own} {id}")).expect_status(0);

        change(&db, ME, &format!("operation apply {}", plan.stdout.trim())).expect_status(6);
    }
}

#[suite::test(any_era)]
async fn a_stored_plan_ignores_a_later_park_that_has_expired(db: TestDatabase) {
    let id = db.insert(Row::outbox().failed("timeout")).await;
    let plan = command(
        &db,
        ME,
        &format!("promote {id} --generation 1 --plan-only -o ids"),
    )
    .run();
    change(&db, COLLEAGUE, &format!("park {id} --until +1h")).expect_status(0);
    db.execute("UPDATE wh_outbox SET scheduled_for = now() - interval '1 minute'")
        .await;

    change(&db, ME, &format!("operation apply {}", plan.stdout.trim())).expect_status(0);
}

#[suite::test(any_era)]
async fn a_pause_does_not_stop_a_stored_plan(db: TestDatabase) {
    let failed = Row::outbox().failed("timeout").attempts(3);
    db.insert(failed.scheduled_in("2m")).await;
    let plan = command(&db, ME, "retry --all --plan-only -o ids").run();
    let pause = change(
        &db,
        "breaker",
        "park --failing-types 1 --until +15m -o json",
    );
    assert_eq!(pause.json()["summary"]["done"], 1);

    change(&db, ME, &format!("operation apply {}", plan.stdout.trim())).expect_status(0);
}

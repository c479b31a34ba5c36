//! A filter leaves alone what someone else has postponed.

mod table;

use serde_json::json;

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

        change(&db, ME, "replay --all").expect_status(0);
        assert_eq!(count_queued(&db).await, 0, "{text}");
        let give_up = change(&db, ME, "dlq give-up --all").expect_status(0);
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

    // A script may count the matches with a list, which includes all three.
    screens.add(&change(&db, ME, "retry --all --expect 3").expect_status(0));
    for id in [scheduled, parked] {
        let preview = change(&db, ME, &format!("retry {id} --dry-run"));
        screens.add_stderr(&preview.expect_status(0));
    }
}

#[suite::test(any_era)]
async fn a_release_asks_separately_about_other_peoples(db: TestDatabase) {
    for (postpone, release, still_postponed) in [
        (
            "park",
            "unpark --all",
            "SELECT count(*) FROM wh_outbox WHERE scheduled_for = 'infinity'",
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

        for (answer, remaining) in [("n", 1), ("y", 0)] {
            let mut terminal = command(&db, ME, release).spawn_on_terminal();
            terminal.expect("by maria");
            terminal.expect("too?");
            terminal.send_line(answer);
            terminal.expect("Continue?");
            terminal.send_line("y");

            terminal.finish().expect_status(0);
            let count: i64 = db.scalar(still_postponed).await;
            assert_eq!(count, remaining, "{release}");
        }
    }
}

#[suite::test(any_era)]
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
        change(&db, ME, &format!("park --all --until {until}")).expect_status(0);
    }

    change(&db, ME, "unpark --all").expect_status(0);
    assert_eq!(db.scalar::<i32>(hours_to_wait).await, 2);

    change(&db, COLLEAGUE, &format!("unpark {id}")).expect_status(0);
    assert_eq!(db.scalar::<i32>(hours_to_wait).await, 0);
}

#[suite::test(any_era)]
async fn a_scheduled_message_is_not_failing(db: TestDatabase) {
    let stream = uuid::Uuid::now_v7();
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
            assert!(!refusal.stdout.contains("to allow this"), "{refusal:?}");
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
    let row = Row::outbox().stream(uuid::Uuid::nil()).failed(timeout);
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

    change(&db, ME, "replay --cause transient").expect_status(0);
    assert_eq!(count_queued(&db).await, 1);
}

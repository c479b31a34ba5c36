//! A dry run makes no trial that would lock a row that a worker could claim. Its preview then says
//! what the trial would have.

use serde_json::Value;
use sqlx::Executor;
use uuid::Uuid;

use super::{die, send_stream};
use crate::support::change::change;
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::message::{Message, MessageKind};
use crate::support::worker::Worker;

const NO_TRIAL: &str = "a trial would lock";

/// A stream whose first message is dead, and whose other two wait.
struct WaitingStream {
    dead_letter: Uuid,
    head: Uuid,
}

impl WaitingStream {
    async fn insert(db: &TestDatabase) -> Self {
        let mut worker = Worker::start(db).await;
        let [dead, head, _] = send_stream(db).await;
        Self {
            dead_letter: die(&mut worker, &dead).await,
            head: head.id,
        }
    }
}

/// The transactions that last locked the rows of a table. A rollback leaves them in place.
async fn fetch_last_lockers(db: &TestDatabase, table: &str) -> String {
    let sql = format!("SELECT string_agg(xmax::text, ' ' ORDER BY ctid) FROM {table}");
    db.scalar(&sql).await
}

fn dry_run(db: &TestDatabase, line: &str) -> Whizbang {
    change(db, &format!("{line} --dry-run --wide")).json_output()
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_dry_run_locks_nothing_that_could_be_claimed(db: TestDatabase) {
    let WaitingStream { dead_letter, head } = WaitingStream::insert(&db).await;
    let lockers = fetch_last_lockers(&db, "wh_outbox").await;

    for line in [
        format!("replay {dead_letter}"),
        format!("park {head}"),
        format!("promote {head}"),
    ] {
        let item = dry_run(&db, &line).run().json()["data"][0].clone();

        let new_lockers = fetch_last_lockers(&db, "wh_outbox").await;
        assert_eq!(new_lockers, lockers, "{line}");
        assert!(
            item["code"].is_null() && item["after"].is_object(),
            "{item}"
        );
    }
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_dry_run_without_a_trial_locks_no_dead_letter(db: TestDatabase) {
    let WaitingStream { dead_letter, .. } = WaitingStream::insert(&db).await;
    let lockers = fetch_last_lockers(&db, "wh_dead_letters").await;

    for line in [format!("replay {dead_letter}"), "replay --all".to_owned()] {
        let output = dry_run(&db, &line).run().expect_status(0);

        assert!(output.stderr.contains(NO_TRIAL), "{output:?}");
        let new_lockers = fetch_last_lockers(&db, "wh_dead_letters").await;
        assert_eq!(new_lockers, lockers, "{line}");
    }
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn a_row_that_arrives_while_a_dry_run_waits_is_not_locked(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [dead] = send_stream(&db).await;
    let dead_letter = die(&mut worker, &dead).await;
    let mut holder = db.connect().await;
    let hold = "BEGIN; SELECT FROM wh_dead_letters FOR UPDATE";
    holder.execute(hold).await.unwrap();

    let replay = dry_run(&db, &format!("replay {dead_letter} --lock-timeout 1m")).spawn();
    db.wait_until(
        "SELECT EXISTS (SELECT FROM pg_stat_activity
                        WHERE datname = current_database() AND wait_event_type = 'Lock')",
    )
    .await;
    let arrival = Message::new(MessageKind::Event, dead.stream, 2);
    arrival.send(&db).await;
    let lockers = fetch_last_lockers(&db, "wh_outbox").await;
    holder.execute("ROLLBACK").await.unwrap();
    let output = replay.wait();

    assert!(output.stderr.contains(NO_TRIAL), "{output:?}");
    assert_eq!(fetch_last_lockers(&db, "wh_outbox").await, lockers);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_preview_says_how_a_replay_would_leave_the_dead_letter(db: TestDatabase) {
    let WaitingStream { dead_letter, .. } = WaitingStream::insert(&db).await;
    let line = format!("replay {dead_letter}");
    let left = |report: Value| {
        let mut image = report["data"][0]["after"]["left"].clone();
        assert!(image["last_recovery_at"].take().is_string(), "{report}");
        image
    };

    let previewed = dry_run(&db, &line).run();
    assert!(previewed.stderr.contains(NO_TRIAL), "{previewed:?}");
    let applied = change(&db, &line).json_output().run();

    assert_eq!(left(previewed.json()), left(applied.json()));
}

#[suite::test(any_era)]
async fn a_dry_run_without_a_trial_still_checks_the_grants(db: TestDatabase) {
    let WaitingStream { head, .. } = WaitingStream::insert(&db).await;

    for privilege in ["UPDATE ON wh_outbox", "INSERT ON whizbang_operator.items"] {
        let (role, url) = db.create_role().await;
        let grants = Whizbang::new(&db).args(["migrate", "grants", "--role", &role]);
        db.execute(&grants.run().stdout).await;
        db.execute(&format!("REVOKE {privilege} FROM {role}")).await;

        let park = dry_run(&db, &format!("park {head}")).env("WHIZBANG_DATABASE_URL", &url);
        let output = park.run().expect_status(0);

        let refusal = "The real run would fail";
        assert!(output.stderr.contains(refusal), "{privilege}: {output:?}");
    }
}

#[suite::test(any_era)]
async fn a_dry_run_without_a_trial_still_asks_the_policy(db: TestDatabase) {
    let WaitingStream { head, .. } = WaitingStream::insert(&db).await;
    let needs_approval = || {
        let output = dry_run(&db, &format!("park {head}")).run();
        assert!(output.stderr.contains(NO_TRIAL), "{output:?}");
        output.stderr.contains("approv")
    };
    assert!(!needs_approval());

    let policy = change(&db, "policy set park --over 0")
        .json_output()
        .by_owner();
    policy.run().expect_status(0);

    assert!(needs_approval());
}

//! The overview is never calmer than `check`, and the screens give the same advice.

use sqlx::Executor;
use uuid::Uuid;

use crate::saga::{CONFIG, checkout, checkout_id, database};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

const TIMEOUT: &str = "System.TimeoutException: no answer";

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

fn run_with_sagas(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).config(CONFIG).args(line.split(' ')).run()
}

fn suggests_replay(screen: &Output) -> bool {
    screen.stdout.contains("whizbang replay") || screen.stderr.contains("whizbang replay")
}

/// Inserts an overdue checkout with an event that needs a decision, and returns its dead letter.
async fn insert_blocked_checkout(db: &TestDatabase, state: &str) -> Uuid {
    db.insert(Row::live_instance()).await;
    checkout(1, state).times("-3h", "-3h").insert(db).await;

    let (stream, event) = (checkout_id(1).parse().unwrap(), Uuid::now_v7());
    db.insert(Row::stored_event(stream, 1).id(event)).await;
    let letter = DeadLetter::outbox()
        .source(event)
        .stream(stream)
        .error(TIMEOUT);
    db.insert(letter.at("-2h").column("recovery_attempts", 9))
        .await
}

#[suite::test]
async fn a_refund_that_is_owed_stays_red_until_it_is_acknowledged() {
    let db = database().await;
    let letter = insert_blocked_checkout(&db, "COMPENSATION_FAILED").await;
    run_with_sagas(&db, &format!("dlq hold {letter} --reason r --yes")).expect_status(0);

    let overview = run_with_sagas(&db, "overview");
    overview.assert_stdout_contains("● 1 compensation failed");
    overview.assert_stdout_contains("owed a refund");

    let acknowledge = "check --ack compensation-failed --until +1h --reason r --yes";
    run_with_sagas(&db, acknowledge).expect_status(0);
    run_with_sagas(&db, "overview").assert_stdout_contains("Nothing is urgent");
}

#[suite::test(era(StandAlone))]
async fn a_critical_check_is_named_although_nothing_needs_a_decision(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    for _ in 0..101 {
        db.insert(DeadLetter::outbox()).await;
    }

    run(&db, "check").expect_status(2);
    run(&db, "overview").assert_stdout_contains("● `whizbang check` is still critical");

    db.insert(
        Row::outbox()
            .failed(TIMEOUT)
            .attempts(10)
            .scheduled_in("4m"),
    )
    .await;
    let with_warning = run(&db, "overview");
    with_warning.assert_stdout_contains("▲ 1 message keeps failing");
    with_warning.assert_stdout_contains("▲ `whizbang check` is still critical");
}

#[suite::test]
async fn a_replay_that_would_be_refused_is_recommended_nowhere() {
    let db = database().await;
    let letter = insert_blocked_checkout(&db, "COMPENSATION_FAILED").await;

    for line in ["saga stuck", "dlq groups", &format!("dlq show {letter}")] {
        let screen = run_with_sagas(&db, line);
        let mut replays = screen.next_steps();
        replays.retain(|step| step.starts_with("replay") && !step.contains("--dry-run"));
        assert!(replays.is_empty(), "{screen:#?}");
    }
    let groups = run_with_sagas(&db, "dlq groups");
    assert!(
        groups.next_steps()[2].starts_with("dlq hold"),
        "{groups:#?}"
    );
}

#[suite::test]
async fn other_screens_suggest_a_replay_only_if_dlq_show_does() {
    let db = database().await;
    let letter = insert_blocked_checkout(&db, "PAID").await;
    let saga = checkout_id(1);
    let screens = [
        "saga stuck".to_owned(),
        format!("saga show {saga}"),
        format!("saga show {saga} --wide"),
        format!("find {saga}"),
    ];
    let assert_no_replay = || {
        for line in &screens {
            let screen = run_with_sagas(&db, line);
            assert!(!suggests_replay(&screen), "{screen:#?}");
        }
    };
    let stuck = run_with_sagas(&db, "saga stuck");
    assert!(suggests_replay(&stuck), "{stuck:#?}");

    for _ in 0..4 {
        db.insert(Row::outbox().failed(TIMEOUT).attempts(3).scheduled_in("4m"))
            .await;
    }
    run(&db, &format!("dlq show {letter}")).assert_stdout_contains("Don't replay yet");
    run_with_sagas(&db, "saga stuck").assert_stdout_contains("once its error has passed");
    assert_no_replay();

    db.execute("DELETE FROM wh_outbox").await;
    run(
        &db,
        &format!("dlq hold {letter} --actor maria --reason r --yes"),
    )
    .expect_status(0);
    assert_no_replay();
}

#[suite::test(era(StandAlone))]
async fn a_migration_that_waits_for_a_backup_is_reported(db: TestDatabase) {
    let mut backup = db.connect().await;
    let read = "SET application_name = 'pg_dump'; BEGIN; LOCK wh_outbox IN ACCESS SHARE MODE";
    backup.execute(read).await.unwrap();
    assert!(!run(&db, "doctor").stdout.contains("is locked"));

    let mut deploy = db.connect().await;
    let migration =
        deploy.execute("SET application_name = 'Shop'; BEGIN; LOCK wh_outbox; ROLLBACK");
    let look = async {
        let is_waiting = "SELECT count(*) > 0 FROM pg_stat_activity
                          WHERE datname = current_database() AND wait_event_type = 'Lock'";
        while !db.scalar::<bool>(is_waiting).await {
            tokio::task::yield_now().await;
        }
        let screens =
            ["overview", "doctor"].map(|it| run(&db, &format!("{it} --lock-timeout 100ms")));
        backup.execute("ROLLBACK").await.unwrap();
        screens
    };
    let (migrated, [overview, doctor]) = tokio::join!(migration, look);
    migrated.unwrap();

    overview.assert_stdout_contains("● The outbox is locked");
    assert!(!overview.stdout.contains("No problems"), "{overview:#?}");
    doctor.assert_stdout_contains("(Shop)");
    doctor.assert_stdout_contains("(pg_dump)");
    assert!(!doctor.stdout.contains("--lock-timeout"), "{doctor:#?}");
    assert!(!run(&db, "overview").stdout.contains("is locked"));
}

#[suite::test(any_era)]
async fn a_refused_retry_links_to_the_park(db: TestDatabase) {
    let id = db.insert(Row::outbox().failed(TIMEOUT).attempts(11)).await;
    run(&db, &format!("park {id} --actor maria --reason r --yes")).expect_status(0);

    for actor in ["maria", "tom"] {
        let refusal = run(&db, &format!("retry {id} --actor {actor} --reason r --yes"));
        let [show] = refusal.next_steps()[..] else {
            panic!("{refusal:#?}")
        };
        run(&db, show).assert_stdout_contains("maria");
    }
}

#[suite::test(era(StandAlone))]
async fn advice_against_a_replay_names_no_override(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let letter = DeadLetter::outbox_since_0_2624().needs_decision();
    let id = db
        .insert(letter.error("JsonException: order SO-77 is unreadable"))
        .await;

    for line in [&format!("dlq show {id}"), "dlq groups"] {
        let screen = run(&db, line);
        assert!(
            screen.next_steps()[0].starts_with("dlq hold"),
            "{screen:#?}"
        );
        assert!(!suggests_replay(&screen), "{screen:#?}");
    }

    let screen = run(&db, &format!("dlq show {id}")).stdout;
    assert!(screen.contains("Don't replay yet"), "{screen}");
    assert!(!screen.contains("--allow"), "{screen}");
}

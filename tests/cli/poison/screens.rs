//! What `poison` and `backlog` show on a terminal.

use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(quick)]
async fn failing_messages_are_listed_counted_and_scheduled() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let mut screens = Screens::new();
    let mut show = |line: &str| {
        let program = Whizbang::new(&db).args(line.split(' '));
        screens.add(&program.run_on_terminal().expect_status(0));
    };
    show("backlog");

    let timeout = "System.TimeoutException: the carrier did not answer in time";
    let failed = |attempts| Row::outbox().attempts(attempts).failed(timeout).reason(2);
    db.insert(Row::outbox().attempts(16).scheduled_in("2h 30m"))
        .await;
    db.insert(failed(10).scheduled_in("4m 30s")).await;
    db.insert(failed(11).reason(4).parked()).await;
    db.insert(failed(4).scheduled_in("3m 30s")).await;

    for line in [
        "poison list",
        "poison list --min-attempts 1",
        "poison list --limit 2",
        "poison histogram",
        "backlog",
    ] {
        show(line);
    }
}

const BAD_JSON: &str = "JsonException: The JSON value could not be converted to System.Decimal.";

/// Inserts a message without attempts left, with followers. Returns its stream and its id.
async fn insert_poison(
    db: &TestDatabase,
    row: fn() -> Row,
    error: &str,
    follower_count: usize,
) -> (Uuid, Uuid) {
    let stream = Uuid::now_v7();
    let head = row().stream(stream).at("-3m").attempts(10).failed(error);
    let head = db.insert(head.scheduled_in("4m 30s")).await;
    for _ in 0..follower_count {
        db.insert(row().stream(stream).at("-2m")).await;
    }
    (stream, head)
}

fn run_as(db: &TestDatabase, actor: &str, line: &str) -> Output {
    let program = Whizbang::new(db).env("WHIZBANG_ACTOR", actor);
    program.args(line.split(' ')).run().expect_status(0)
}

#[suite::test(quick, any_era)]
async fn the_first_change_on_offer_keeps_the_streams_in_order(db: TestDatabase) {
    let mut screens = Screens::new();
    let run = |line: &str| run_as(&db, "maria", line);
    db.insert(Row::live_instance()).await;
    let (stream, first) = insert_poison(&db, Row::outbox, BAD_JSON, 2).await;
    insert_poison(&db, Row::outbox, BAD_JSON, 1).await;
    let unaffected = [
        insert_poison(&db, Row::outbox, "TimeoutException: no answer", 1).await,
        insert_poison(&db, Row::outbox, BAD_JSON, 0).await,
        insert_poison(&db, Row::inbox, BAD_JSON, 1).await,
    ];

    let blocked = run(&format!("stream blocked {stream}"));
    assert_eq!(blocked.next_steps()[0], format!("park {first}"));
    screens.add(&blocked);
    for (stream, _) in unaffected {
        let blocked = run(&format!("stream blocked {stream}"));
        let steps = blocked.next_steps();
        assert!(!steps.iter().any(|it| it.starts_with("park")), "{steps:?}");
    }

    let list = run("poison list");
    assert_eq!(list.next_steps()[1], format!("stream blocked {first}"));
    screens.add_stderr(&list);
}

#[suite::test(any_era)]
async fn only_whoever_parked_a_message_is_offered_to_unpark_it(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    let (stream, head) = insert_poison(&db, Row::outbox, BAD_JSON, 2).await;
    run_as(&db, "maria", &format!("park {head} --reason bug --yes"));
    let explain = format!("stream blocked {stream}");

    let colleague = run_as(&db, "ada", &explain);
    assert!(!colleague.next_steps().concat().contains("unpark"));
    screens.add(&colleague);

    let own = run_as(&db, "maria", &explain);
    let unpark = own.next_steps()[0];
    assert_eq!(unpark, format!("unpark {head} --reset-attempts"));
    screens.add(&own);
    let shown = run_as(&db, "maria", &format!("message show {head}"));
    assert_eq!(shown.next_steps(), [format!("stream blocked {head}")]);
    run_as(&db, "maria", &format!("{unpark} --reason fixed --yes"));
}

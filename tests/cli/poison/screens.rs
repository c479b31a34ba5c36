//! What `poison` and `backlog` show on a terminal.

use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(quick)]
async fn failing_messages_are_listed_counted_and_scheduled() {
    let db = TestDatabase::new(Era::EPlus).await;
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
    db.insert(failed(12).scheduled_in("4m 30s")).await;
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

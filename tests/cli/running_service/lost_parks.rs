//! A park that the service has overwritten is reported (facts §18.5).

use uuid::Uuid;

use super::run;
use crate::support::change::change;
use crate::support::data::WorkTable::Outbox;
use crate::support::database::TestDatabase;
use crate::support::living_service::{LivingService, UNREACHABLE};
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

fn is_reported(db: &TestDatabase, id: Uuid) -> [bool; 2] {
    ["message show", "stream blocked"].map(|command| {
        let output = run(db, &format!("{command} {id}"));
        (output.stdout + &output.stderr).contains("no longer parked")
    })
}

#[suite::test(any_era)]
async fn a_late_failure_report_ends_a_park(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let id = db.insert(Row::outbox()).await;
    assert_eq!(worker.claim(Outbox).await, [id]);
    change(&db, &format!("park {id} --steal"))
        .json_output()
        .run()
        .expect_status(0);
    assert_eq!(is_reported(&db, id), [false, false]);

    worker.fail(Outbox, id, UNREACHABLE).await;

    assert_eq!(is_reported(&db, id), [true, true]);
    Screens::new().add(&run(&db, &format!("stream blocked {id}")));

    worker.give_up(Outbox, id).await;
    assert!(
        is_reported(&db, id)[0],
        "as a dead letter, it may still run"
    );
}

#[suite::test(full, any_era)]
async fn a_park_that_ended_as_intended_is_not_lost(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let succeed = |line: &str| change(&db, line).json_output().run().expect_status(0);

    for ending in ["unpark ID", "retry ID", "undo", "promote ID --generation g"] {
        let id = db.insert(Row::outbox()).await;
        succeed(&format!("park {id}"));
        succeed(&ending.replace("ID", &id.to_string()));
        assert_eq!(is_reported(&db, id), [false, false], "{ending}");
    }

    let id = db.insert(Row::outbox()).await;
    succeed(&format!("park {id} --until +5s"));
    db.execute("SELECT pg_sleep_until(max(scheduled_for)) FROM wh_outbox")
        .await;
    service.rejected.insert(id);
    service.work().await;
    assert_eq!(is_reported(&db, id), [false, false], "a timed park");
}

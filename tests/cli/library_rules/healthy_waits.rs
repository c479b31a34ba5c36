//! A wait that the service intends, or that it ends by itself, is not reported as a problem.

use serde_json::Value;
use uuid::Uuid;

use super::{first_row, run};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

#[suite::test(each_era)]
async fn a_stopped_owner_is_blamed_only_where_the_claim_respects_it(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let owner = db.insert(Row::gone_instance()).await;
    db.insert(Row::active_stream(stream, Some(owner))).await;
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let item = Row::perspective_event().stream(stream).event(event);
    db.insert(item.at("-9m")).await;

    let lane = first_row(&db, &format!("stream blocked {stream}"));
    let listed = first_row(&db, "stream blocked");

    let is_stuck = worker.claim(WorkTable::Perspective).await.is_empty();
    assert_eq!(is_stuck, db.era() < Era::V0_2624);
    assert_eq!(lane["state"] == "stalled", is_stuck, "{lane}");
    assert_eq!(listed != Value::Null, is_stuck, "{listed}");
}

#[suite::test(era(StandAlone))]
async fn only_a_row_that_starves_the_inbox_is_said_to(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let interactive = Row::inbox().column("priority", 50);
    db.insert(interactive.column("stream_id", Value::Null).at("-9m"))
        .await;
    let is_reported = || {
        let [doctor, overview] = ["doctor -o json", "overview"]
            .map(|command| run(&db, command).stdout.contains("inbox is stuck"));
        assert_eq!(doctor, overview);
        doctor
    };

    for (schedule, starves) in [("NULL", true), ("'infinity'", false)] {
        let reschedule =
            format!("UPDATE wh_inbox_state SET scheduled_for = {schedule} WHERE stream_id IS NULL");
        db.execute(&reschedule).await;
        db.insert(Row::inbox()).await;

        assert_eq!(is_reported(), starves, "{schedule}");
        assert_eq!(worker.claim(WorkTable::Inbox).await.is_empty(), starves);
    }

    // Each of two instances that hold streams ignores the row.
    let rival = db.insert(Row::live_instance()).await;
    let held = Row::active_stream(Uuid::now_v7(), Some(rival));
    db.insert(held.leased_by(rival, "5m")).await;
    db.execute("UPDATE wh_inbox_state SET scheduled_for = NULL")
        .await;
    db.insert(Row::inbox()).await;

    assert!(!is_reported());
    assert_eq!(worker.claim(WorkTable::Inbox).await.len(), 1);
}

#[suite::test(each_era(V0_2603, StandAlone))]
async fn idle_work_is_late_after_four_hours_or_without_an_instance(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let idle = |row: Row| row.stream(stream).column("priority", 450).at("-50m");
    db.insert(idle(Row::inbox())).await;
    db.insert(idle(Row::perspective_event().event(event))).await;
    let check = || {
        let backlog = run(&db, "check backlog --critical 0").status;
        assert_eq!(run(&db, "check oldest").status, backlog);
        backlog
    };
    let explain = format!("stream blocked {stream}");

    assert_eq!(check(), 2);
    assert_eq!(first_row(&db, &explain)["cause"], "unclaimed-no-instance");

    db.insert(Row::live_instance()).await;
    assert_eq!(check(), 0);
    for table in ["inbox", "perspective"] {
        let lane = first_row(&db, &format!("{explain} --table {table}"));
        assert_eq!(lane["cause"], "idle-work", "{table}");
    }
    let mut screens = Screens::new();
    screens.add(&run(&db, "stream blocked --oldest --table inbox"));
    screens.add(&run(&db, "check oldest backlog"));

    // The service doesn't postpone an event that an instance has abandoned.
    let abandon = "UPDATE wh_inbox_state SET instance_id = gen_random_uuid(), lease_expiry = now()";
    db.execute(abandon).await;
    assert_eq!(check(), 2);
    db.execute("UPDATE wh_inbox_state SET instance_id = NULL, lease_expiry = NULL")
        .await;

    // A command has no idle priority, and a late message is explained first.
    let command = Row::inbox()
        .column("is_event", false)
        .column("priority", 450);
    let command = db.insert(command.at("-40m")).await;
    assert_eq!(check(), 2);
    let oldest = first_row(&db, "stream blocked --oldest");
    assert_eq!(oldest["message_id"], command.to_string());

    db.execute(
        "DELETE FROM wh_inbox WHERE NOT is_event;
         UPDATE wh_perspective_events SET created_at = now() - interval '5 hours'",
    )
    .await;
    assert_eq!(check(), 2);
    let late = first_row(&db, &format!("{explain} --table perspective"));
    assert_eq!(late["cause"], "unclaimed");
}

//! Counting a row's followers is optional, so it is limited to half a second.

use uuid::Uuid;

use super::{fetch_column, first_item, run_change, text};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

/// Makes `now()`, which the counts call, outlast their timeout. Other statements keep their speed.
const SLOW_COUNTS: &str = "
    ALTER FUNCTION pg_catalog.now() RENAME TO real_now;
    CREATE FUNCTION pg_catalog.now() RETURNS timestamptz STABLE LANGUAGE plpgsql AS $$
    BEGIN
        IF current_setting('statement_timeout') = '500ms' THEN PERFORM pg_sleep(1); END IF;
        RETURN real_now();
    END $$;
    GRANT EXECUTE ON FUNCTION pg_catalog.now() TO PUBLIC";

// This test is slow, so it lists only two eras.
#[suite::test(each_era(V0_1024, StandAlone))]
async fn a_count_that_takes_over_half_a_second_is_unknown(db: TestDatabase) {
    let mut screens = Screens::new();
    db.execute(SLOW_COUNTS).await;

    for table in [WorkTable::Outbox, WorkTable::Perspective] {
        let stream = Uuid::now_v7();
        let head = db.insert(table.row().stream(stream).at("-9m")).await;
        db.insert(table.row().stream(stream).at("-1m")).await;

        let parked = run_change(&db, 0, &["park", &text(head)]);
        assert_eq!(first_item(&parked)["result"], "done", "{parked:?}");
        screens.add_field(&parked, "/data/0/warnings");

        // The timeout cancelled only the count, not the transaction.
        assert_eq!(
            fetch_column(&db, table, head, "scheduled_for")
                .await
                .as_deref(),
            Some("infinity"),
            "{table:?}"
        );

        let last = db
            .insert(
                table
                    .row()
                    .stream(stream)
                    .failed("The message is too large.")
                    .attempts(3)
                    .scheduled_in("5m"),
            )
            .await;
        let retried = run_change(&db, 0, &["retry", &text(last)]);
        screens.add_field(&retried, "/data/0/warnings");

        let promoted = run_change(&db, 0, &["promote", &text(head), "--generation", "g"]);
        let message = first_item(&promoted)["message"].to_string();
        assert!(message.contains("They were not counted."), "{message}");

        // Without a count, a park has to assume that the followers fill the window of a claim. That
        // would cost a projection its order.
        let sets_aside = db.era() != Era::V0_1024 && table == WorkTable::Outbox;
        assert_eq!(message.contains("set aside"), sets_aside, "{message}");
    }
}

#[suite::test(any_era)]
async fn a_count_that_is_too_large_is_unknown(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_4521]);
    let stream = Uuid::now_v7();
    let head = db.insert(Row::outbox().stream(stream).at("-9m")).await;
    db.execute(&format!(
        "INSERT INTO wh_outbox (message_id, destination, message_type, envelope_type, event_data,
           metadata, stream_id, created_at)
         SELECT gen_random_uuid(), 'orders', 'X', 'E', '{{}}', '{{}}', '{stream}', now()
           FROM generate_series(1, 10000)"
    ))
    .await;

    let output = run_change(&db, 0, &["park", &text(head), "--dry-run"]);
    screens.add_field(&output, "/data/0/warnings");

    db.execute(
        "DELETE FROM wh_outbox WHERE message_type = 'X' AND ctid IN (SELECT ctid FROM wh_outbox \
         WHERE message_type = 'X' LIMIT 9000)",
    )
    .await;

    let output = run_change(&db, 0, &["park", &text(head), "--dry-run"]);
    screens.add_field(&output, "/data/0/warnings");
}

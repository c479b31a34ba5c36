//! Counting a row's followers is optional, so it is limited to half a second.

use uuid::Uuid;

use super::{item, program, state, text};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::{on_eras, on_every_era};

on_every_era!(a_count_that_is_too_large_is_unknown);
// It takes long: two eras are enough.
on_eras!([era_c C, era_e_plus EPlus] a_count_that_takes_over_half_a_second_is_unknown);

/// Makes `now()`, which the counts call, outlast their timeout. Other statements keep their speed.
const SLOW_COUNTS: &str = "
                           ALTER FUNCTION pg_catalog.now() RENAME TO real_now;
                           CREATE FUNCTION pg_catalog.now() RETURNS timestamptz STABLE
                             LANGUAGE plpgsql AS $$ BEGIN
                               IF current_setting('statement_timeout') = '500ms' THEN PERFORM
                                 pg_sleep(1); END IF;
                               RETURN real_now();
                           END $$;
                           GRANT EXECUTE ON FUNCTION pg_catalog.now() TO PUBLIC";

async fn a_count_that_takes_over_half_a_second_is_unknown(db: TestDatabase) {
    let mut screens = Screens::new();
    db.execute(SLOW_COUNTS).await;
    for table in [WorkTable::Outbox, WorkTable::Perspective] {
        let stream = Uuid::now_v7();
        let head = db.insert(table.row().stream(stream).at("-9m")).await;
        db.insert(table.row().stream(stream).at("-1m")).await;

        let change = |args: &[&str]| item(&program(&db, args).run().expect_status(0));
        let parked = change(&["park", &text(head)]);
        assert_eq!(parked["result"], "done", "{parked}");
        screens.add_text("warnings", &parked["warnings"]);

        // The timeout cancelled only the count, not the transaction.
        assert_eq!(
            state(&db, table, head, "scheduled_for").await.as_deref(),
            Some("infinity"),
            "{table:?}"
        );

        let last = db
            .insert(
                table
                    .row()
                    .stream(stream)
                    .failed("boom")
                    .attempts(3)
                    .scheduled_in("5m"),
            )
            .await;
        let retried = change(&["retry", &text(last)]);
        screens.add_text("warnings", &retried["warnings"]);

        let promoted = change(&["promote", &text(head), "--generation", "g"]);
        screens.add_text("message", &promoted["message"]);
    }
}

async fn a_count_that_is_too_large_is_unknown(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let head = db.insert(Row::outbox().stream(stream).at("-9m")).await;
    db.execute(&format!(
        "INSERT INTO wh_outbox (message_id, destination, message_type, envelope_type, event_data,
           metadata, stream_id, created_at)
         SELECT gen_random_uuid(), 'orders', 'X', 'E', '{{}}', '{{}}', '{stream}', now()
           FROM generate_series(1, 10000)"
    ))
    .await;

    let output = program(&db, &["park", &text(head), "--dry-run"])
        .run()
        .expect_status(0);
    screens.add_text("warnings", &item(&output)["warnings"]);

    db.execute(
        "DELETE FROM wh_outbox WHERE message_type = 'X' AND ctid IN (SELECT ctid FROM wh_outbox \
         WHERE message_type = 'X' LIMIT 9000)",
    )
    .await;

    let output = program(&db, &["park", &text(head), "--dry-run"])
        .run()
        .expect_status(0);
    screens.add_text("warnings", &item(&output)["warnings"]);
}

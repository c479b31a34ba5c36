//! Counting a row's followers is optional, so it is limited to half a second.

use std::time::{Duration, Instant};

use uuid::Uuid;

use super::{item, program, state, text};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::{on_eras, on_every_era};

on_every_era!(a_count_that_is_too_large_is_unknown);
// It takes long: two eras are enough.
on_eras!([era_c C, era_e_plus EPlus] a_count_that_takes_over_half_a_second_is_unknown);

/// Makes each row take 40 ms to read for a role with the printed grants. Returns the role's URL.
async fn slow_operator(db: &TestDatabase, table: WorkTable) -> String {
    let (role, url) = db.create_role().await;
    let grants = Whizbang::new(db).args(["migrate", "grants", "--role", &role]).run().expect_status(0);
    db.execute(&grants.stdout).await;
    // The function is volatile on purpose: a look-up by id must use its index under such a policy too.
    db.execute(&format!(
        "CREATE OR REPLACE FUNCTION public.see_slowly(int) RETURNS boolean VOLATILE LANGUAGE plpgsql COST 10000
         AS $$ BEGIN PERFORM pg_catalog.pg_sleep(0.04); RETURN true; END $$;
         ALTER TABLE {name} ENABLE ROW LEVEL SECURITY;
         CREATE POLICY slow_{role} ON {name} TO {role} USING (public.see_slowly(status))",
        name = table.name()
    ))
    .await;
    url
}

async fn a_count_that_takes_over_half_a_second_is_unknown(db: TestDatabase) {
    let mut screens = Screens::per_era();
    for table in [WorkTable::Outbox, WorkTable::Perspective] {
        let stream = Uuid::now_v7();
        let head = db.insert(table.row().stream(stream).at("-9m")).await;
        for _ in 0..40 {
            db.insert(table.row().stream(stream).at("-1m")).await;
        }
        let url = slow_operator(&db, table).await;
        let change = |args: &[&str]| {
            let begun = Instant::now();
            let output = program(&db, args).env("WHIZBANG_DATABASE_URL", &url).run().expect_status(0);
            // All 41 would take more than 1.6 s.
            assert!(begun.elapsed() < Duration::from_secs(4), "{args:?}: {:?}", begun.elapsed());
            item(&output)
        };
        let parked = change(&["park", &text(head)]);
        assert_eq!(parked["result"], "done", "{parked}");
        screens.add_text("warnings", &parked["warnings"]);
        // The timeout cancelled only the count, not the transaction.
        assert_eq!(state(&db, table, head, "scheduled_for").await.as_deref(), Some("infinity"), "{table:?}");

        let last = db.insert(table.row().stream(stream).failed("boom").attempts(3).scheduled_in("5m")).await;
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
        "INSERT INTO wh_outbox (message_id, destination, message_type, envelope_type, event_data, metadata, stream_id, created_at)
         SELECT gen_random_uuid(), 'orders', 'X', 'E', '{{}}', '{{}}', '{stream}', now() FROM generate_series(1, 10000)"
    ))
    .await;
    let output = program(&db, &["park", &text(head), "--dry-run"]).run().expect_status(0);
    screens.add_text("warnings", &item(&output)["warnings"]);
    db.execute("DELETE FROM wh_outbox WHERE message_type = 'X' AND ctid IN (SELECT ctid FROM wh_outbox WHERE message_type = 'X' LIMIT 9000)").await;
    let output = program(&db, &["park", &text(head), "--dry-run"]).run().expect_status(0);
    screens.add_text("warnings", &item(&output)["warnings"]);
}

//! The SQL macros for the wait of a row agree with `RowWait`.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::sample::select;
use sqlx::AssertSqlSafe;
use uuid::Uuid;
use whizbang::testing::Query;
use whizbang::testing::work_rows::fetch_rows_with_context;

use crate::approvals::open_store;
use crate::queries::probe_capabilities;
use crate::support::command::Whizbang;
use crate::support::data::WorkTable::{self, Inbox, Outbox, Perspective};
use crate::support::database::TestDatabase;
use crate::support::seeds::generate;

const WAITS: Query = Query {
    name: "waits",
    parts: &[
        "SELECT r.message_id, wait_kind_of(r), is_due(r)
             AND is_late(due_since(r), r.message_id, coalesce(r.stream_id, r.message_id), r.attempts)
         FROM (SELECT outbox_columns(w) FROM outbox_rows AS w
               UNION ALL SELECT inbox_columns(w) FROM inbox_rows AS w
               UNION ALL SELECT projection_item_columns(w) FROM perspective_rows AS w) AS r",
    ],
    needs: &[],
    tables: &[],
};

/// Inserts rows, and returns the parked ones. No time is close to a threshold, because the two
/// sides read the clock at different moments.
async fn insert_generated_rows(db: &TestDatabase) -> Vec<Uuid> {
    let row = (
        select::<WorkTable>(&[Outbox, Inbox, Perspective][..]),
        1..40_u128,
        select(&["-1s", "-10m", "-2h"][..]),
        prop::option::of(select(&["-1h", "-1s", "4m", "1h", "infinity"][..])),
        0..4,
        any::<bool>(),
        0..10,
    );

    let mut connection = db.connect().await;
    let mut parked = Vec::new();
    for (table, stream, age, schedule, attempts, has_failed, oddity) in
        generate(prop::collection::vec(row, 300), 0)
    {
        let mut row = table
            .row()
            .stream(Uuid::from_u128(stream))
            .at(age)
            .attempts(attempts);
        if has_failed {
            row = row.failed("System.TimeoutException");
        }
        row = match schedule {
            Some("infinity") => row.scheduled_in("infinity"),
            Some(time) => row.scheduled_in(time),
            None => row,
        };
        match (table, oddity) {
            (Outbox, 0) => row = row.column("coalesce_group", "audit"),
            // This is the mark of a row that is set aside.
            (Outbox, 1) => row = row.column("lease_expiry", "1970-01-01T00:00:00Z"),
            _ if schedule == Some("infinity") => parked.push(row.key()),
            _ => {}
        }
        row.insert(&mut connection).await;
    }
    parked
}

#[suite::test(quick, each_era(V0_1024, V0_4521, StandAlone, V0_8901))]
async fn sql_and_rust_agree_on_generated_rows(db: TestDatabase) {
    let parked = insert_generated_rows(&db).await;
    let unpark =
        Whizbang::new(&db).args(["unpark", "--include-postponed", "--reason", "r", "--yes"]);
    let ids = parked.iter().step_by(2).map(Uuid::to_string);
    unpark.args(ids).run().expect_status(0);

    let sql = WAITS.sql_for(&probe_capabilities(&db).await, None);
    let query = sqlx::query_as::<_, (Uuid, Option<String>, bool)>(AssertSqlSafe(sql));
    let by_sql = query.fetch_all(&mut db.connect().await).await.unwrap();

    let ids = Vec::from_iter(by_sql.iter().map(|(id, ..)| *id));
    let (rows, now) = open_store(&db.url())
        .read(async |tx| Ok((fetch_rows_with_context(tx, &ids, None).await?, tx.now())))
        .await
        .unwrap();
    assert_eq!(rows.len(), by_sql.len());

    let mut seen = BTreeSet::new();
    for (_, facts) in rows {
        let facts = facts.into_read().unwrap();
        let kind = facts.wait.postponed_as().map(|kind| kind.name().to_owned());
        let is_late = facts.wait.is_late(now);
        seen.insert((kind.clone(), is_late));
        assert!(
            by_sql.contains(&(facts.row.message_id, kind, is_late)),
            "{facts:#?}"
        );
    }
    assert_eq!(seen.len(), 6, "every kind of wait occurs: {seen:?}");
}

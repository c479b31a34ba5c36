//! `backlog`: which rows are scheduled for later, and why.

use serde_json::{Value, json};

use super::{first_json_record, nested_row};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

#[suite::test(quick, any_era)]
async fn the_backlog_explains_delays_by_the_back_off_rule(db: TestDatabase) {
    for table in WorkTable::ALL {
        let row = |attempts| table.row().attempts(attempts).failures(attempts);
        db.insert(row(1).failed("boom").scheduled_in("50s")).await;
        db.insert(row(12).failed("boom").scheduled_in("4m")).await;

        // The back-off rule doesn't explain these rows: they are scheduled too late, never failed,
        // are processed, or are already due.
        db.insert(row(1).failed("boom").scheduled_in("2h")).await;
        db.insert(row(1).scheduled_in("50s")).await;
        db.insert(row(1).failed("boom").scheduled_in("50s").processed("-1s"))
            .await;
        db.insert(row(1).failed("boom").scheduled_in("-1s")).await;
    }

    let backlog = first_json_record(&db, "backlog");

    for name in ["outbox", "inbox", "perspective"] {
        let counts = nested_row(&backlog, "tables", "table", name);
        assert_eq!(counts["scheduled"], 4, "{name}");
        assert_eq!(counts["back_off"], 2, "{name}");
        assert_eq!(counts["planned"], 2, "{name}");
        assert!(counts["next"].as_str() < counts["latest"].as_str());
    }

    let delays: Vec<_> = backlog["delays"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| (row["delay"].clone(), row["count"].clone()))
        .collect();
    assert_eq!(
        delays,
        [
            (json!("1m"), json!(3)),
            (json!("5m"), json!(3)),
            (Value::Null, json!(6))
        ]
    );

    for (due_in, count) in [
        ("under 1m", 6),
        ("1m to 5m", 3),
        ("5m to 15m", 0),
        ("1h to 6h", 3),
    ] {
        assert_eq!(
            nested_row(&backlog, "spread", "due_in", due_in)["count"],
            count,
            "{due_in}"
        );
    }
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_backlog_keeps_parked_rows_apart(db: TestDatabase) {
    let empty = || {
        Whizbang::new(&db)
            .args(["backlog", "--fail-if-empty"])
            .run()
            .status
    };
    assert_eq!(empty(), 4);

    db.insert(Row::inbox().failed("boom").attempts(3).parked())
        .await;
    if db.era() != Era::V0_962 {
        db.insert(
            Row::outbox()
                .scheduled_in("1h")
                .column("coalesce_group", "daily"),
        )
        .await;
    }

    assert_eq!(empty(), 0);

    let backlog = first_json_record(&db, "backlog");
    assert_eq!(backlog["scheduled"], 0);
    assert_eq!(backlog["latest"], Value::Null);
    assert_eq!(backlog["parked"], 1);
    assert_eq!(backlog["coalescing"], i32::from(db.era() != Era::V0_962));
    assert_eq!(backlog["spread"], json!([]));
    assert_eq!(backlog["delays"], json!([]));
}

//! The samples that `watch` prints without a terminal.

use serde_json::{Value, json};

use super::insert_blocked_stream;
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(quick, any_era)]
async fn samples_show_totals_arrivals_and_departures(db: TestDatabase) {
    let stream = insert_blocked_stream(&db).await;
    let file = tempfile::NamedTempFile::new().unwrap();
    let printed = || std::fs::read_to_string(file.path()).unwrap();
    let mut watch = Whizbang::new(&db)
        .args(["watch", "-o", "ndjson", "--every", "4s", "--samples", "2"])
        .spawn_writing_to(file.path());
    while watch.is_running() && printed().is_empty() {
        tokio::time::sleep(std::time::Duration::from_millis(20)).await;
    }

    for _ in 0..3 {
        db.insert(Row::outbox()).await;
    }

    db.close_idle_connection();

    let output = watch.wait().expect_status(0);
    let samples: Vec<Value> = printed()
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    let [first, second] = samples.as_slice() else {
        panic!("{samples:?} {output:?}")
    };

    assert_eq!(first["since"], Value::Null);
    assert_eq!(second["since"], first["at"]);

    let outbox = |sample: &Value, field: &str| sample["tables"][0][field].clone();
    assert_eq!(outbox(first, "waiting"), json!(1));
    assert_eq!(outbox(first, "parked"), json!(1));
    assert_eq!(outbox(second, "waiting"), json!(4));
    assert_eq!(outbox(first, "stored"), Value::Null);

    // Server statistics lag, so they may include rows from before the first sample.
    assert!(outbox(second, "stored").as_i64().unwrap() >= 3, "{second}");
    assert_eq!(outbox(second, "taken"), json!(0));
    assert_eq!(
        first["reasons"],
        json!([{"failure_reason": "max-attempts-exceeded", "count": 1}])
    );
    assert_eq!(first["blocked_streams"], 1);
    assert_eq!(first["stalled_streams"], 1);

    let worst = &first["worst_streams"][0];
    assert_eq!(worst["stream_id"], json!(stream));
    assert_eq!(worst["stalled"], true);
    assert_eq!(first["instances_live"], 1);
    assert_eq!(first["operations"], json!([]));
}

#[suite::test(era(V0_1024))]
async fn without_a_terminal_watch_can_only_print_samples(db: TestDatabase) {
    let mut screens = Screens::new();

    let refused = Whizbang::new(&db).args(["watch"]).run().expect_status(2);
    assert_eq!(refused.stdout, "");
    screens.add(&refused);

    for args in [
        &["-o", "json"][..],
        &["-o", "ndjson", "--every", "1ms"],
        &["--all-schemas", "-o", "ndjson"],
    ] {
        Whizbang::new(&db)
            .args(["watch"])
            .args(args)
            .run()
            .expect_status(2);
    }

    let csv = Whizbang::new(&db)
        .args(["watch", "--samples", "1", "-o", "csv"])
        .run()
        .expect_status(0);
    assert!(
        csv.stdout.starts_with("service,at,since,"),
        "{}",
        csv.stdout
    );
}

//! The sweep with which every instance starts must not undo an operator's decision (facts §3.1).

use uuid::Uuid;

use crate::support::change::change;
use crate::support::data::{DeadLetter, GENERATION};
use crate::support::database::TestDatabase;
use crate::support::housekeeping::sweep;

const NEXT_GENERATION: &str = "whizbang/0.901.0";

/// Whether the service will retry the dead letter within an hour.
async fn is_due_soon(db: &TestDatabase, letter: Uuid) -> bool {
    db.scalar(&format!(
        "SELECT EXISTS (SELECT FROM fetch_dead_letters_due(now() + interval '1 hour', 10)
                        WHERE dead_letter_id = '{letter}')"
    ))
    .await
}

#[suite::test(each_era(V0_1024, StandAlone))]
async fn a_retry_time_lasts_until_the_next_generation(db: TestDatabase) {
    let letter = db.insert(DeadLetter::perspective()).await;
    let line =
        format!("dlq retry-by-service {letter} --at 2100-01-01T00:00:00Z --allow-unknown-order");
    change(&db, &line).json_output().run().expect_status(0);

    sweep(&db, GENERATION).await;
    assert!(!is_due_soon(&db, letter).await);

    sweep(&db, NEXT_GENERATION).await;
    assert!(is_due_soon(&db, letter).await);
}

#[suite::test(each_era(V0_1024, V0_4521))]
async fn a_decision_warns_exactly_if_a_restart_can_end_it(db: TestDatabase) {
    const RUNNING: &str = "whizbang/0.4521.0+8c1f2e7d";
    const RETRY_LATER: &str = "retry-by-service --at +8h --allow-unknown-order";
    db.execute("INSERT INTO wh_schema_versions (library_version) VALUES ('0.4521.0')")
        .await;

    for (generation, decision, ends) in [
        ("unknown", RETRY_LATER, true),
        ("unknown", "hold", false),
        (GENERATION, RETRY_LATER, true),
        (RUNNING, RETRY_LATER, false),
        (RUNNING, "hold", false),
    ] {
        let letter = db
            .insert(DeadLetter::perspective().generation(generation))
            .await;
        let output = change(&db, &format!("dlq {decision} {letter}"))
            .json_output()
            .run();
        let warnings = output.expect_status(0).json()["data"][0]["warnings"].to_string();

        sweep(&db, RUNNING).await;

        assert_eq!(is_due_soon(&db, letter).await, ends, "{decision}");
        assert_eq!(warnings.contains("restart"), ends, "{decision}: {warnings}");
    }
}

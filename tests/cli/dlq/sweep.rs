//! `dlq sweep`: the service's sweep of a new generation, with a plan and a record.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::time;

const NEXT: &str = "2.0.0+next";

fn sweep(db: &TestDatabase, args: &[&str]) -> Output {
    let fixed = [
        "dlq",
        "sweep",
        "--generation",
        NEXT,
        "--reason",
        "the fix is out",
        "-o",
        "json",
    ];

    Whizbang::new(db).args(fixed).args(args).run()
}

/// All dead letters by id, without the values that only we write, and with times reduced to set or
/// unset.
async fn fetch_dead_letters(db: &TestDatabase) -> Value {
    db.scalar(
        "SELECT coalesce(jsonb_object_agg(d.dead_letter_id,
           to_jsonb(d) - '{operator_notes,operator_actor}'::text[]
             || jsonb_build_object('next_recovery_at',
               CASE WHEN d.next_recovery_at > now() THEN 'later'
                 WHEN d.next_recovery_at IS NOT NULL THEN 'now' END)), '{}')
         FROM wh_dead_letters AS d",
    )
    .await
}

#[suite::test(quick, each_era)]
async fn a_sweep_has_the_same_result_as_that_of_the_service(db: TestDatabase) {
    let other = TestDatabase::new(db.era()).await;
    for table in WorkTable::ALL {
        for (status, disposition) in [
            (0, 0),
            (0, 1),
            (1, 0),
            (2, 0),
            (2, 2),
            (0, 2),
            (4, 0),
            (4, 3),
            (3, 0),
        ] {
            if status == 1 && db.era() >= Era::V0_2624 {
                continue; // What was put back would run twice: ours leaves it alone.
            }

            for swept in [false, true] {
                let mut letter = table
                    .dead_letter()
                    .at("-1h")
                    .status(status)
                    .column("operator_disposition", disposition)
                    .column("next_recovery_at", time("1h"));
                if status == 3 {
                    letter = letter.column("recovered_at", time("-30min"));
                }
                if swept {
                    letter = letter.column("retried_on_generations", json!([NEXT]));
                }

                db.insert(letter.clone()).await;
                other.insert(letter).await;
            }
        }
    }

    let before = fetch_dead_letters(&db).await;
    assert_eq!(before, fetch_dead_letters(&other).await);

    let released: i32 = other
        .scalar(&format!(
            "SELECT reset_dead_letters_for_generation('{NEXT}')"
        ))
        .await;
    let dry_run = sweep(
        &db,
        &["--dry-run", "--allow-unknown-order", "--allow-lossy"],
    )
    .expect_status(0)
    .json()["summary"]
        .clone();
    assert_eq!(
        (&dry_run["matched"], &dry_run["ready"]),
        (&json!(released), &json!(released))
    );
    assert_eq!(before, fetch_dead_letters(&db).await);

    let output = sweep(
        &db,
        &[
            "--yes",
            "--chunk",
            "4",
            "--allow-unknown-order",
            "--allow-lossy",
        ],
    )
    .expect_status(0);
    assert_eq!(output.json()["summary"]["done"], released);
    assert_eq!(
        fetch_dead_letters(&db).await,
        fetch_dead_letters(&other).await
    );
    assert_eq!(
        sweep(&db, &["--yes"]).expect_status(0).json()["summary"]["matched"],
        0
    );

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

async fn was_swept(db: &TestDatabase, id: Uuid) -> bool {
    db.scalar(&format!(
        "SELECT recovery_status = 0 AND next_recovery_at <= now()
           AND coalesce(operator_notes, '') LIKE '%sweep: the fix is out%'
         FROM wh_dead_letters WHERE dead_letter_id = '{id}'"
    ))
    .await
}

#[suite::test(any_era)]
async fn a_sweep_takes_only_what_matches_the_filter(db: TestDatabase) {
    let ours = db
        .insert(
            DeadLetter::outbox()
                .message_type("Ours.Placed")
                .generation("old"),
        )
        .await;

    db.insert(
        DeadLetter::outbox()
            .message_type("Ours.Placed")
            .generation("older"),
    )
    .await;

    db.insert(
        DeadLetter::outbox()
            .message_type("Other.Placed")
            .generation("old"),
    )
    .await;

    let filter = [
        "--type",
        "Ours.*",
        "--died-under",
        "old",
        "--yes",
        "--allow-unknown-order",
        "--allow-lossy",
    ];
    assert_eq!(
        sweep(&db, &filter).expect_status(0).json()["summary"]["matched"],
        1
    );
    assert!(was_swept(&db, ours).await);

    sweep(&db, &["--generation", "", "--yes"]).expect_status(2);
}

#[suite::test(quick, any_era)]
async fn what_the_service_would_run_twice_is_not_swept(db: TestDatabase) {
    let row = WorkTable::Outbox.row();
    let back = db
        .insert(DeadLetter::outbox().source(row.key()).recovering())
        .await;
    db.insert(row).await;

    // A given-up dead letter is skipped. The service's sweep would make it pending, but its
    // recovery would then ignore it.
    let given_up = db
        .insert(DeadLetter::outbox().column("operator_disposition", 3))
        .await;
    let before = fetch_dead_letters(&db).await;

    let output = sweep(&db, &["--yes", "--assume-own", "--break-at-most-once"]).expect_status(6);
    assert_eq!(output.json()["summary"]["skipped"], 2);

    let codes: String = db
        .scalar("SELECT string_agg(code, ' ' ORDER BY code) FROM whizbang_operator.items")
        .await;
    assert_eq!(codes, "already-back given-up");
    assert_eq!(before, fetch_dead_letters(&db).await, "{back} {given_up}");
}

#[suite::test(any_era)]
async fn a_planned_sweep_is_applied_later(db: TestDatabase) {
    let id = db.insert(DeadLetter::inbox()).await;
    let held = db.insert(DeadLetter::inbox()).await;
    let plan = sweep(&db, &["--plan-only", "--allow-lossy"])
        .expect_status(0)
        .json();
    let operation = plan["summary"]["operation_id"].as_str().unwrap();
    db.execute(&format!(
        "UPDATE wh_dead_letters SET operator_disposition = 2 WHERE dead_letter_id = '{held}'"
    ))
    .await;

    let apply = [
        "operation",
        "apply",
        operation,
        "--yes",
        "--reason",
        "the fix is out",
        "-o",
        "json",
    ];
    let summary = Whizbang::new(&db).args(apply).run().expect_status(3).json()["summary"].clone();
    assert_eq!(
        (&summary["done"], &summary["skipped"]),
        (&json!(1), &json!(1))
    );
    assert!(was_swept(&db, id).await && !was_swept(&db, held).await);
}

//! Changes that select their rows by a filter.

use uuid::Uuid;

use super::{change_command, done_count, fill_work_rows, json_command, matched_count};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

/// Counts the work rows whose type or projection is `Sel.*` and that meet `condition`.
async fn count_selected_rows(db: &TestDatabase, condition: &str) -> i64 {
    let inbox = if db.era() >= Era::V0_2603 {
        "wh_inbox AS i JOIN wh_inbox_state USING (message_id)"
    } else {
        "wh_inbox"
    };

    db.scalar(&format!(
        "SELECT (SELECT count(*) FROM wh_outbox WHERE message_type LIKE 'Sel.%' AND {condition})
              + (SELECT count(*) FROM {inbox} WHERE message_type LIKE 'Sel.%' AND {condition})
              + (SELECT count(*) FROM wh_perspective_events
                 WHERE perspective_name LIKE 'Sel.%' AND {condition})"
    ))
    .await
}

/// Plans a change and applies it as another actor. The plan's options must still apply.
fn plan_and_apply(db: &TestDatabase, args: &[&str]) -> Output {
    let plan = change_command(db, &[args, &["--plan-only"]].concat())
        .run()
        .expect_status(0)
        .json();
    let operation = plan["summary"]["operation_id"].as_str().unwrap();

    let apply = [
        "operation",
        "apply",
        operation,
        "--yes",
        "--chunk",
        "4",
        "--actor",
        "bea",
    ];
    change_command(db, &apply).run()
}

#[suite::test(full, each_era)]
async fn every_verb_on_work_rows_takes_a_selection(db: TestDatabase) {
    fill_work_rows(&db).await;
    if db.era() >= Era::V0_4521 {
        // `park` refuses an inbox row that the service's maintenance would dead-letter.
        db.execute("UPDATE wh_inbox_state SET attempts = least(attempts, 3)")
            .await;
    }

    let steps: [(&[&str], &str, i64); 5] = [
        (
            &["park", "--accept-deletion"],
            "scheduled_for > '9000-01-01'",
            18,
        ),
        (
            &["unpark", "--keep-attempts", "--include-postponed"],
            "scheduled_for > now() AND scheduled_for < '9000-01-01'",
            18,
        ),
        (
            &["retry", "--reset-attempts", "--include-postponed"],
            "scheduled_for IS NULL AND attempts = 0",
            18,
        ),
        (
            &["retry", "--at", "+2h"],
            "scheduled_for > now() + interval '1h'",
            18,
        ),
        (
            &[
                "promote",
                "--min-attempts",
                "0",
                "--failed-with",
                "5",
                "--failed-with",
                "1",
                "--failure-reason",
                "4",
                "--generation",
                "g",
            ],
            "true",
            0,
        ),
    ];

    for (nth, (verb, after, expected)) in steps.into_iter().enumerate() {
        let words = [verb, &["--type", "Sel.*", "--chunk", "5"]].concat();
        let changed = if nth % 2 == 0 {
            plan_and_apply(&db, &words)
        } else {
            change_command(&db, &[&words[..], &["--yes"]].concat()).run()
        };

        assert_eq!(done_count(&changed.expect_status(0)), 18, "{verb:?}");
        assert_eq!(count_selected_rows(&db, after).await, expected, "{verb:?}");
    }

    assert_eq!(
        db.scalar::<i64>(
            "SELECT count(*) FROM wh_dead_letters WHERE failure_reason = 4 AND recovery_status = 2"
        )
        .await,
        18
    );

    // No row is leased, so there is nothing to release.
    let released = change_command(&db, &["release-lease", "--all", "--yes"])
        .run()
        .expect_status(0);
    assert_eq!(matched_count(&released), 0);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(each_era)]
async fn an_id_in_two_tables_is_changed_only_where_the_filter_matches(db: TestDatabase) {
    let ids: Vec<Uuid> = (0..6).map(|_| Uuid::now_v7()).collect();
    for &id in &ids {
        db.insert(Row::outbox().id(id).message_type("Twin")).await;
        db.insert(Row::inbox().id(id).message_type("Twin")).await;
    }

    let parked = async |db: &TestDatabase| -> (i64, i64) {
        let inbox = if db.era() >= Era::V0_2603 {
            "wh_inbox_state"
        } else {
            "wh_inbox"
        };
        let count = |table: &str| {
            format!("SELECT count(*) FROM {table} WHERE scheduled_for > '9000-01-01'")
        };

        (
            db.scalar(&count("wh_outbox")).await,
            db.scalar(&count(inbox)).await,
        )
    };

    let park = [
        "park",
        "--type",
        "Twin",
        "--accept-deletion",
        "--yes",
        "--chunk",
        "4",
    ];

    let changed = change_command(&db, &[&park[..], &["--table", "inbox"]].concat())
        .run()
        .expect_status(0);
    assert_eq!((done_count(&changed), parked(&db).await), (6, (0, 6)));

    let changed = change_command(&db, &park).run().expect_status(0);
    assert_eq!(
        (
            matched_count(&changed),
            done_count(&changed),
            parked(&db).await
        ),
        (6, 6, (6, 6))
    );

    let changed = change_command(&db, &["unpark", "--type", "Twin", "--yes", "--chunk", "4"])
        .run()
        .expect_status(0);
    assert_eq!((done_count(&changed), parked(&db).await), (12, (0, 0)));
}

// We print `promote $ID --table outbox`. With an empty variable, only the table remains.
#[suite::test(any_era)]
async fn a_table_alone_selects_nothing(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::outbox().attempts(1)).await;
    db.insert(DeadLetter::outbox()).await;

    let verbs: [&[&str]; 4] = [
        &["promote", "--generation", "g"],
        &["park"],
        &["replay"],
        &["dlq", "note", "seen"],
    ];

    for verb in verbs {
        let lost = [verb, &["--table", "outbox", "--yes"]].concat();
        let refused = change_command(&db, &lost).run().expect_status(2);
        screens.add(&refused);

        let all = [verb, &["--table", "outbox", "--all", "--dry-run"]].concat();
        assert_eq!(
            matched_count(&change_command(&db, &all).run().expect_status(0)),
            1,
            "{verb:?}"
        );
    }
}

#[suite::test(any_era)]
async fn a_note_is_added_to_all_that_a_filter_finds(db: TestDatabase) {
    for name in ["Noted.A", "Noted.B", "Other"] {
        db.insert(DeadLetter::outbox().message_type(name)).await;
    }

    let noted = change_command(
        &db,
        &[
            "dlq",
            "note",
            "--type",
            "Noted.*",
            "seen by the vendor",
            "--yes",
        ],
    )
    .run();
    assert_eq!(done_count(&noted.expect_status(0)), 2);

    let noted_letters: i64 = db
        .scalar(
            "SELECT count(*) FROM wh_dead_letters WHERE operator_notes LIKE '%seen by the vendor%'",
        )
        .await;

    assert_eq!(noted_letters, 2);
}

#[suite::test(any_era)]
async fn an_invalid_regular_expression_is_named(db: TestDatabase) {
    let failed = json_command(&db, &["dlq", "list", "--error-matches", "("])
        .run()
        .expect_status(2);
    failed.assert_stderr_contains("regular expression");
}

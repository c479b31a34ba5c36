//! `saga show` and `finding show` check a finding again before they suggest a fix.

use serde_json::{Value, json};

use super::{CONFIG, checkout, database, rows};
use crate::migrate::{migrate, psql};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

const INVARIANT: &str = r#"
[[invariant]]
name = "captured-twice"
saga = "checkout"
query = """
SELECT checkout AS saga_id, sum(amount) - 10 AS amount FROM captures
 GROUP BY checkout HAVING sum(amount) > 10
"""
"#;

fn whizbang(db: &TestDatabase, args: &[&str]) -> Whizbang {
    Whizbang::new(db)
        .config(&format!("{CONFIG}{INVARIANT}"))
        .args(args)
}

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    whizbang(db, args).run().expect_status(0)
}

fn show_finding(db: &TestDatabase, saga: &str) -> Value {
    rows(&run(db, &["finding", "show", saga, "-o", "json"])).remove(0)
}

async fn book(db: &TestDatabase, saga: &str, amount: i32) {
    let insert = format!("INSERT INTO orders_svc.captures VALUES ('{saga}', {amount})");
    db.execute(&insert).await;
}

/// Inserts a completed checkout that was paid twice, and records its finding.
async fn paid_twice(db: &TestDatabase) -> String {
    let saga = checkout(1, "COMPLETED").insert(db).await;
    book(db, &saga, 20).await;
    let check = whizbang(db, &["invariant", "check", "captured-twice"]);
    check.run().expect_status(1);
    saga
}

#[suite::test]
async fn a_fix_by_hand_is_suggested_only_for_what_is_still_owed() {
    let db = database().await;
    let saga = paid_twice(&db).await;

    for (refund, still_applies) in [(-4, true), (-6, false)] {
        book(&db, &saga, refund).await;

        for topic in ["saga", "finding"] {
            let shown = run(&db, &[topic, "show", &saga]);
            let text = format!("{}{}", shown.stdout, shown.stderr);
            assert_eq!(text.contains("by hand"), still_applies, "{text}");
            assert_eq!(
                text.contains("no longer violates"),
                !still_applies,
                "{text}"
            );
            let names_rest = text.contains("Amount  6") || text.contains("amount 6");
            assert_eq!(names_rest, still_applies, "{text}");
        }

        let finding = show_finding(&db, &saga);
        assert_eq!(finding["still_applies"], still_applies);
        let amount = if still_applies { "6" } else { "10" };
        assert_eq!(finding["details"]["amount"], amount);
        assert_eq!(finding["next"].is_string(), still_applies);
        assert_eq!(
            (&finding["state"], &finding["occurrences"]),
            (&json!("open"), &json!(1)),
            "a read-only command records nothing"
        );
    }
}

#[suite::test]
async fn a_query_that_fails_proves_no_correction() {
    let db = database().await;
    let saga = paid_twice(&db).await;
    let (role, url) = db.create_role().await;
    let grants = migrate(&db, &["grants", "--role", &role, "--read-only"]).expect_status(0);
    psql(&db, &grants.stdout).expect_status(0);
    db.execute(&format!(
        "GRANT SELECT ON orders_svc.checkouts, orders_svc.checkout_steps TO {role}"
    ))
    .await;

    let assert_unknown = || {
        for topic in ["saga", "finding"] {
            let show = whizbang(&db, &[topic, "show", &saga]).env("WHIZBANG_DATABASE_URL", &url);
            let shown = show.run().expect_status(0);
            shown.assert_stdout_contains("Can't tell whether the violation has been corrected");
            shown.assert_stderr_contains("could not check captured-twice again");
        }
    };
    assert_unknown();

    // A policy hides the payments, which must not look like a refund.
    db.execute(&format!(
        "GRANT SELECT ON orders_svc.captures TO {role};
         ALTER TABLE orders_svc.captures ENABLE ROW LEVEL SECURITY"
    ))
    .await;
    assert_unknown();
}

#[suite::test]
async fn a_finding_is_of_use_without_its_invariant() {
    let db = database().await;
    let saga = paid_twice(&db).await;

    let show = Whizbang::new(&db).args(["finding", "show", &saga]);
    let shown = show.run().expect_status(0);

    shown.assert_stdout_contains("violated captured-twice at the last check");
    shown.assert_stderr_contains("captured-twice is not in the configuration");
}

#[suite::test]
async fn a_saga_that_cannot_be_read_is_not_called_missing() {
    let db = database().await;
    let saga = paid_twice(&db).await;
    db.execute("DROP TABLE orders_svc.checkouts").await;

    let shown = whizbang(&db, &["saga", "show", &saga]).run();

    assert_ne!(shown.status, 0);
    assert!(!shown.stderr.contains("not found"), "{shown:#?}");
}

#[suite::test]
async fn a_finding_says_if_the_messages_of_its_saga_are_unknown() {
    const DOUBT: &str = "Can't tell whether a message may still run";
    let db = database().await;
    let saga = paid_twice(&db).await;
    let show = || run(&db, &["finding", "show", &saga]);
    let readable = show();
    assert!(!readable.stdout.contains(DOUBT), "{readable:#?}");

    db.execute("DROP TABLE orders_svc.checkouts").await;
    show().assert_stdout_contains(DOUBT);

    book(&db, &saga, -10).await;
    let corrected = show();
    corrected.assert_stdout_contains("no longer violates");
    corrected.assert_stdout_contains(DOUBT);
}

#[suite::test]
async fn a_waiting_message_is_named_before_and_after_a_fix_by_hand() {
    let db = database().await;
    let saga = paid_twice(&db).await;
    let stream = saga.parse().unwrap();
    // These are worse off than the refund, but must not hide it.
    for _ in 0..3 {
        let unrelated = DeadLetter::outbox().stream(stream).needs_decision();
        db.insert(unrelated).await;
    }
    let queued = db.insert(Row::outbox().stream(stream)).await;

    let assert_warns = |warning| {
        for topic in ["saga", "finding"] {
            let shown = run(&db, &[topic, "show", &saga]);
            shown.assert_stdout_contains(&format!("{queued} is still in its queue"));
            shown.assert_stdout_contains(warning);
        }
    };

    assert_warns("Before you fix the data by hand");
    book(&db, &saga, -10).await;
    assert_warns("would repeat the fix");
    run(&db, &["invariant", "check", "captured-twice"]);
    assert_warns("would repeat the fix");
}

#[suite::test]
async fn a_stuck_saga_shows_what_else_it_violates() {
    let db = database().await;
    let saga = paid_twice(&db).await;
    db.execute("UPDATE orders_svc.checkouts SET state = 'ON_HOLD'")
        .await;

    let shown = run(&db, &["saga", "show", &saga]);

    shown.assert_stdout_contains("amount 10");
}

#[suite::test]
async fn a_replayed_message_may_still_correct_a_violation() {
    let db = database().await;
    let saga = paid_twice(&db).await;
    let refund = DeadLetter::outbox().stream(saga.parse().unwrap());
    let refund = db.insert(refund).await;
    let replay = ["replay", &refund.to_string(), "--reason", "r", "--yes"];
    let overrides = ["--allow-unknown-order", "--include-closed-sagas"];
    run(&db, &[&replay[..], &overrides].concat());
    // The service publishes the message.
    db.execute("DELETE FROM orders_svc.wh_outbox").await;
    let shown = run(&db, &["saga", "show", &saga]).stdout;
    assert!(!shown.contains("didn't run"), "{shown}");

    let unrelated = DeadLetter::outbox().stream(saga.parse().unwrap());
    db.insert(unrelated.needs_decision()).await;

    for topic in ["saga", "finding"] {
        run(&db, &[topic, "show", &saga]).assert_stdout_contains("A receiver may still act");
    }
}

#[suite::test]
async fn only_a_saga_that_has_ended_warns_of_an_ordinary_message() {
    let db = database().await;
    for (number, state, is_named) in [(1, "PAID", false), (2, "FAILED", true)] {
        let saga = checkout(number, state).insert(&db).await;
        db.insert(Row::outbox().stream(saga.parse().unwrap())).await;

        let shown = run(&db, &["saga", "show", &saga]).stdout;

        assert_eq!(shown.contains("is still in its queue"), is_named, "{shown}");
        assert!(!shown.contains("by hand"), "{shown}");
    }
}

#[suite::test]
async fn a_saga_that_has_ended_is_no_longer_past_its_deadline() {
    let db = database().await;
    let saga = checkout(1, "PAID").times("-3h", "-2h").insert(&db).await;
    whizbang(&db, &["reconcile", "checkout"]).run();
    assert_eq!(show_finding(&db, &saga)["still_applies"], true);

    db.execute("UPDATE orders_svc.checkouts SET state = 'COMPLETED'")
        .await;

    assert_eq!(show_finding(&db, &saga)["still_applies"], false);
    let shown = run(&db, &["saga", "show", &saga]);
    shown.assert_stdout_contains("succeeded");
    let probe = format!("saga probe {saga}");
    assert_eq!(shown.next_steps(), ["reconcile checkout", &probe]);
    run(&db, &["finding", "show", &saga]).assert_stdout_contains("Saga state  COMPLETED");
}

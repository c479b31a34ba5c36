//! `operation approve`, `reject` and `cancel` on an operation that awaits approval.

use serde_json::Value;

use super::GuardedDatabase;
use crate::support::command::Whizbang;

#[suite::test(quick)]
async fn a_guarded_change_waits_for_a_second_persons_approval() {
    let guarded = GuardedDatabase::new(3).await;

    let id = guarded.hold();
    assert_eq!(
        (
            guarded.count_held().await,
            guarded.operation_state(&id).await.as_str()
        ),
        (0, "awaiting-approval")
    );

    // The approver can see the items.
    let items = || {
        let shown = Whizbang::new(&guarded.db)
            .env("WHIZBANG_DATABASE_URL", &guarded.omar.url)
            .args(["audit", "show", &id, "-o", "json"]);
        let items = shown.run().expect_status(0).json()["data"][0]["items"].clone();
        let item = |item: &Value| (item["dead_letter_id"].clone(), item["result"].clone());

        items
            .as_array()
            .unwrap()
            .iter()
            .map(item)
            .collect::<Vec<_>>()
    };
    let planned = items();
    assert_eq!(planned.len(), 3);
    assert!(
        planned
            .iter()
            .all(|(letter, result)| letter.is_string() && result == "pending"),
        "{planned:?}"
    );

    guarded.apply(&id).expect_status(5);
    guarded.approve(&id).expect_status(0);
    assert_eq!(guarded.count_held().await, 0);

    let done = guarded.apply(&id).expect_status(0).json();
    assert_eq!(
        (&done["summary"]["done"], guarded.count_held().await),
        (&Value::from(3), 3)
    );
    assert!(
        items()
            .iter()
            .zip(&planned)
            .all(|(now, then)| now.0 == then.0 && now.1 == "done")
    );

    // The operation cannot be applied twice.
    guarded.apply(&id).expect_status(6);
    guarded.approve(&id).expect_status(6);
    guarded.verify_audit();
}

#[suite::test]
async fn an_approval_expires_and_can_be_given_again() {
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();

    guarded.approve(&id).expect_status(0);
    guarded.approve(&id).expect_status(6);
    guarded
        .db
        .execute("UPDATE whizbang_operator.approvals SET expires_at = now() - interval '1 second'")
        .await;
    guarded.apply(&id).expect_status(5);

    // A direct UPDATE is refused too, although the stored state doesn't show the expiry.
    let mark_done_sql = format!(
        "UPDATE whizbang_operator.operations SET done = 3, pending = 0 WHERE operation_id = '{id}'"
    );
    assert_eq!(
        guarded.execute_as(&guarded.maria, &mark_done_sql).await,
        Err("WB001".to_owned())
    );

    guarded.approve(&id).expect_status(0);
    guarded.apply(&id).expect_status(0);
    assert_eq!(guarded.count_held().await, 3);

    guarded.verify_audit();
}

#[suite::test(quick)]
async fn rejection_ends_an_operation() {
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();

    guarded
        .run(&guarded.omar, &["operation", "reject", &id])
        .expect_status(0);
    assert_eq!(guarded.operation_state(&id).await, "cancelled");

    guarded.apply(&id).expect_status(6);
    guarded.approve(&id).expect_status(6);

    let skipped: i64 = guarded
        .db
        .scalar("SELECT count(*) FROM whizbang_operator.items WHERE code = 'rejected'")
        .await;
    assert_eq!((skipped, guarded.count_held().await), (3, 0));

    guarded.verify_audit();
}

#[suite::test]
async fn an_approval_can_be_withdrawn_while_something_is_left_to_do() {
    let guarded = GuardedDatabase::new(3).await;
    for more in ["", "expires_at = now() - interval '1 second'"] {
        let id = guarded.hold();
        guarded.approve(&id).expect_status(0);

        if !more.is_empty() {
            guarded
                .db
                .execute(&format!("UPDATE whizbang_operator.approvals SET {more}"))
                .await;
        }

        let own = guarded
            .run(&guarded.maria, &["operation", "reject", &id])
            .expect_status(9);
        let cancel = format!("`whizbang operation cancel {id}");
        own.assert_stderr_contains(&cancel);

        guarded
            .run(&guarded.omar, &["operation", "reject", &id])
            .expect_status(0);
        assert_eq!(guarded.operation_state(&id).await, "cancelled");

        guarded.apply(&id).expect_status(6);
    }

    // A used approval cannot be withdrawn, because its effect may be outside the database.
    let id = guarded.hold();
    guarded.approve(&id).expect_status(0);
    guarded
        .db
        .execute("UPDATE whizbang_operator.approvals SET used_at = now()")
        .await;
    guarded
        .run(&guarded.omar, &["operation", "reject", &id])
        .expect_status(6);
    assert_eq!(guarded.count_held().await, 0);

    guarded.verify_audit();
}

#[suite::test]
async fn the_planner_may_cancel_a_waiting_operation() {
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();

    guarded
        .run(&guarded.maria, &["operation", "cancel", &id])
        .expect_status(0);
    assert_eq!(guarded.operation_state(&id).await, "cancelled");
    guarded.verify_audit();
}

//! The database enforces dual control, also against statements that are sent directly.

use super::GuardedDatabase;
use crate::support::screens::Screens;

#[suite::test(quick)]
async fn nobody_approves_what_they_planned_not_even_through_psql() {
    let mut screens = Screens::new();
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();
    let refused = guarded
        .run(&guarded.maria, &["operation", "approve", &id, "--yes"])
        .expect_status(9);
    screens.add(&refused);

    let decide_sql = format!(
        "SELECT whizbang_operator.decide_operation(operation_id, plan_digest, 'approved',
           '{{\"reason\": \"r\"}}')
         FROM whizbang_operator.operations WHERE operation_id = '{id}'"
    );
    assert_eq!(
        guarded.execute_as(&guarded.maria, &decide_sql).await,
        Err("WB003".to_owned())
    );

    // Switching to the other person's role doesn't help the planner either.
    guarded
        .db
        .execute(&format!(
            "GRANT {} TO {}",
            guarded.omar.role, guarded.maria.role
        ))
        .await;

    let as_omar = format!("SET ROLE {}; {decide_sql}", guarded.omar.role);
    assert_eq!(
        guarded.execute_as(&guarded.maria, &as_omar).await,
        Err("WB003".to_owned())
    );

    guarded
        .db
        .execute(&format!(
            "REVOKE {} FROM {}",
            guarded.omar.role, guarded.maria.role
        ))
        .await;

    assert_eq!(
        guarded
            .execute_as(&guarded.maria, &format!("SET ROLE {}", guarded.omar.role))
            .await,
        Err("42501".to_owned())
    );
    assert_eq!(guarded.execute_as(&guarded.omar, &decide_sql).await, Ok(()));
}

/// Statements that try to get around the approval of the operation `id`, and that the database
/// refuses for lack of that approval.
fn unapproved_changes(id: &str) -> Vec<String> {
    let update = |set: &str| {
        format!("UPDATE whizbang_operator.operations SET {set} WHERE operation_id = '{id}'")
    };

    vec![
        update("state = 'planned'"),
        update("state = 'running', done = 3, pending = 0"),
        update("done = 3, pending = 0"),
        // Settle an operation that never had a plan.
        format!(
            "{}; UPDATE whizbang_operator.operations SET state = 'settled', settled_at = \
             now(), matched = 3, done = 3 WHERE action = 'hold' AND state = 'running'",
            begin_operation_sql("era", "'C'")
        ),
    ]
}

/// Like [`unapproved_changes`], for statements that no operator may run at all.
fn forbidden_changes(id: &str, other_role: &str) -> Vec<String> {
    let update = |table: &str, set: &str| {
        format!("UPDATE whizbang_operator.{table} SET {set} WHERE operation_id = '{id}'")
    };

    vec![
        update("operations", "matched = 1, pending = 1"),
        update("operations", "database_role = 'x'"),
        update("operations", "action = 'note'"),
        update("operations", "parameters = '{}'"),
        update("operations", "plan_digest = NULL"),
        update("members", "id = gen_random_uuid()"),
        format!(
            "INSERT INTO whizbang_operator.members (operation_id, ordinal, id) \
             VALUES ('{id}', 9, gen_random_uuid())"
        ),
        format!(
            "INSERT INTO whizbang_operator.items (operation_id, ordinal, named, result) \
             VALUES ('{id}', 9, 'x', 'done')"
        ),
        update(
            "approvals",
            "decision = 'approved', plan_digest = 'x', database_role = 'x', reason = 'x', \
             decided_at = now(), expires_at = 'infinity'",
        ),
        format!("DELETE FROM whizbang_operator.approvals WHERE operation_id = '{id}'"),
        "UPDATE whizbang_operator.policy SET over_items = 9".to_owned(),
        "DELETE FROM whizbang_operator.policy".to_owned(),
        "TRUNCATE whizbang_operator.policy".to_owned(),
        // Begin an operation under another person's role, or as if it were already planned.
        begin_operation_sql("database_role", &format!("'{other_role}'")),
        begin_operation_sql("state", "'planned'"),
        begin_operation_sql("plan_digest", "'x'"),
    ]
}

#[suite::test(quick)]
async fn no_operator_grant_bypasses_approval() {
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();
    let grant = format!(
        "GRANT ALL ON ALL TABLES IN SCHEMA whizbang_operator TO {}",
        guarded.maria.role
    );
    guarded.db.execute(&grant).await;

    for (statements, code) in [
        (unapproved_changes(&id), "WB001"),
        (forbidden_changes(&id, &guarded.omar.role), "42501"),
    ] {
        for sql in statements {
            let result = guarded.execute_as(&guarded.maria, &sql).await;
            assert_eq!(result, Err(code.to_owned()), "{sql}");
        }
    }

    assert_eq!(guarded.operation_state(&id).await, "awaiting-approval");

    guarded.apply(&id).expect_status(5);
    assert_eq!(guarded.count_held().await, 0);
}

/// SQL that begins an operation as an operator may, except for one column.
fn begin_operation_sql(column: &str, value: &str) -> String {
    let era = if column == "era" { "" } else { "era, " };
    let letter = if column == "era" { "" } else { "'C', " };
    format!(
        "INSERT INTO whizbang_operator.operations (operation_id, action, service, actor, os_user,
           host, reason, tool_version, {era}{column})
         VALUES (gen_random_uuid(), 'hold', 's', 'a', 'o', 'h', 'r', '0', {letter}{value})"
    )
}

#[suite::test(quick)]
async fn an_approval_covers_only_the_reviewed_plan() {
    let guarded = GuardedDatabase::new(3).await;
    let id = guarded.hold();

    let decide_sql = format!(
        "SELECT whizbang_operator.decide_operation('{id}', 'another', 'approved', \
         '{{\"reason\": \"r\"}}')"
    );
    assert_eq!(
        guarded.execute_as(&guarded.omar, &decide_sql).await,
        Err("WB002".to_owned())
    );

    guarded.approve(&id).expect_status(0);

    // Even with every trigger bypassed, the approval is for a different plan.
    guarded
        .db
        .execute(
            "SET session_replication_role = replica; \
             UPDATE whizbang_operator.operations SET plan_digest = 'x' \
             WHERE plan_digest IS NOT NULL",
        )
        .await;

    guarded.apply(&id).expect_status(5);
    assert_eq!(guarded.count_held().await, 0);
}

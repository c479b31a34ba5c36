//! What must hold after each step of a scenario, and at its end.

use std::collections::BTreeSet;

use super::world::{QUIET_SAGA, SAGA_COUNT, World, saga_id};

/// The operations that began to take effect without an earlier approval in the audit log. A job
/// needs none for a repair that holds no messages, and the steps of a repair inherit its own.
const UNAPPROVED_SQL: &str = "
    SELECT DISTINCT a.operation_id::text AS found
    FROM whizbang_operator.audit AS a
    JOIN whizbang_operator.operations AS o USING (operation_id)
    WHERE (a.body::jsonb -> 'by' ? 'begun' OR (a.body::jsonb ->> 'done')::int > 0)
      AND o.action <> 'runbook' AND o.reason <> 'meddling'
      AND NOT (o.action = 'reconcile' AND o.parameters -> 'holds' = '[]')
      AND NOT EXISTS (
          SELECT FROM whizbang_operator.audit AS earlier
          WHERE earlier.operation_id IN (o.parent_id, o.operation_id)
            AND earlier.sequence < a.sequence AND earlier.body::jsonb ->> 'decision' = 'approved')";

/// The money of each saga, as the plan that began its repair showed it.
const SHOWN_MONEY_SQL: &str = "
    SELECT concat_ws(' ', r.saga_id, o.parameters #>> '{facts,amount}',
                     o.parameters #>> '{facts,steps,0,details,0,value}') AS found
    FROM whizbang_operator.repairs AS r
    JOIN whizbang_operator.operations AS o USING (operation_id)";

/// The operations that began a refund although a plan for it was rejected after their own was made.
/// The job may not begin one after any rejection. No saga gets a new version.
const BEGUN_AFTER_REJECTION_SQL: &str = "
    SELECT begun.operation_id::text AS found
    FROM whizbang_operator.audit AS begun
    JOIN whizbang_operator.operations AS own USING (operation_id)
    JOIN whizbang_operator.operations AS other ON other.parameters -> 'saga_id' = own.parameters -> 'saga_id'
    JOIN whizbang_operator.approvals AS a ON a.operation_id = other.operation_id AND a.decision = 'rejected'
    WHERE begun.body::jsonb -> 'by' ? 'begun' AND a.decided_at < begun.recorded_at - interval '1 second'
      AND (own.action = 'reconcile' OR own.started_at < a.decided_at)
      AND NOT EXISTS (
          SELECT FROM whizbang_operator.audit AS overruling
          WHERE overruling.body::jsonb -> 'by' ? 'begun' AND overruling.sequence < begun.sequence
            AND overruling.body::jsonb #> '{parameters,saga_id}' = own.parameters -> 'saga_id')";

/// The sagas whose script the job has started.
const BEGUN_BY_JOB_SQL: &str = "
    SELECT r.saga_id AS found
    FROM whizbang_operator.repairs AS r
    JOIN whizbang_operator.operations AS o USING (operation_id)
    WHERE r.outside AND o.action = 'reconcile'";

/// The messages that the job has had to hold, although a quiet saga has none that could run.
const HELD_BY_JOB_SQL: &str = "
    SELECT step.operation_id::text AS found
    FROM whizbang_operator.operations AS step
    JOIN whizbang_operator.operations AS repair ON repair.operation_id = step.parent_id
    WHERE repair.action = 'reconcile' AND step.action IN ('promote', 'hold') AND step.done > 0";

/// The dead letters that were replayed more than once, or not as often as the audit log says.
const MISCOUNTED_REPLAYS_SQL: &str = "
    SELECT d.source_id::text AS found
    FROM wh_dead_letters AS d
    WHERE d.stream_id IS NULL
      AND (SELECT count(*) FROM wh_outbox AS w WHERE w.message_id = d.source_id)
          <> (SELECT count(*) FROM whizbang_operator.items AS i
              WHERE i.dead_letter_id = d.dead_letter_id AND i.result = 'done')";

/// The sagas whose own refund message will run without any further change.
const RUNNABLE_REFUNDS_SQL: &str = "
    SELECT stream_id::text AS found FROM wh_outbox
    WHERE stream_id IS NOT NULL AND scheduled_for IS DISTINCT FROM 'infinity'
    UNION ALL
    SELECT stream_id::text FROM wh_dead_letters
    WHERE stream_id IS NOT NULL AND recovered_at IS NULL AND operator_disposition < 2";

/// The sagas of the repair operations that match a condition on `o`, once for each operation.
fn sagas_with_operation_sql(condition: &str) -> String {
    format!(
        "SELECT o.parameters ->> 'saga_id' AS found FROM whizbang_operator.operations AS o
         WHERE o.parameters ? 'repair_key' AND {condition}"
    )
}

async fn find(world: &World, query: &str) -> Vec<String> {
    let sql =
        format!("SELECT coalesce(array_agg(found ORDER BY found), '{{}}') FROM ({query}) AS q");
    world.team.db.scalar(&sql).await
}

pub async fn assert_safety(world: &World) {
    let begun = world.logged("begun");
    let distinct: BTreeSet<&String> = begun.iter().collect();
    assert_eq!(distinct.len(), begun.len(), "a script ran twice");

    let runnable = find(world, RUNNABLE_REFUNDS_SQL).await;
    assert!(
        !begun.iter().any(|saga| runnable.contains(saga)),
        "a refund could run twice: {begun:?} {runnable:?}"
    );

    let nothing = Vec::<String>::new();
    assert_eq!(find(world, UNAPPROVED_SQL).await, nothing);
    assert_eq!(find(world, MISCOUNTED_REPLAYS_SQL).await, nothing);
    assert_eq!(find(world, BEGUN_AFTER_REJECTION_SQL).await, nothing);

    let paid = world.logged("paid");
    let shown = find(world, SHOWN_MONEY_SQL).await;
    assert!(
        paid.iter().all(|money| shown.contains(money)),
        "{paid:?} {shown:?}"
    );

    // A line of `paid` ends with the number of payments that the script found.
    let by_job = find(world, BEGUN_BY_JOB_SQL).await;
    for saga in world.published.iter().copied().map(saga_id) {
        let has_paid = paid
            .iter()
            .any(|money| money.starts_with(&saga) && !money.ends_with(" 0"));
        assert!(
            !(has_paid && by_job.contains(&saga)),
            "{saga} is refunded twice"
        );
    }
    assert_eq!(find(world, HELD_BY_JOB_SQL).await, nothing);

    // A script belongs to an operation that doesn't deny it.
    let admitting = sagas_with_operation_sql(
        "o.skipped = 0 AND o.operation_id IN (
             SELECT r.operation_id FROM whizbang_operator.repairs AS r WHERE r.outside)",
    );
    let admitted = find(world, &admitting).await;
    assert!(
        begun.iter().all(|saga| admitted.contains(saga)),
        "{begun:?}"
    );

    for id in &world.stopped_operations {
        assert_eq!(world.team.state_of(id).await, "cancelled");
    }
}

pub async fn assert_ended_truthfully(world: &World) {
    assert_eq!(world.open_operations().await, Vec::<String>::new());
    world.team.assert_audit_log_is_intact();

    // Exactly one operation has the credit for each refund. It is the one that began it, unless it
    // says that it only confirmed a late one.
    let mut refunded = world.logged("refunded");
    refunded.sort();
    let credited = sagas_with_operation_sql("o.done > 0");
    assert_eq!(find(world, &credited).await, refunded);

    let credited_and_begun = sagas_with_operation_sql(
        "o.done > 0 AND EXISTS (
             SELECT FROM whizbang_operator.audit AS a
             WHERE a.operation_id = coalesce((o.parameters ->> 'confirms')::uuid, o.operation_id)
               AND a.body::jsonb -> 'by' ? 'begun')",
    );
    assert_eq!(find(world, &credited_and_begun).await, refunded);

    // A saga's message is still pending if no repair had an effect and no colleague stopped it.
    let attempted = find(world, &sagas_with_operation_sql("o.done + o.failed > 0")).await;
    let meddled_sql = "
        SELECT i.stream_id::text AS found
        FROM whizbang_operator.items AS i JOIN whizbang_operator.operations AS o USING (operation_id)
        WHERE o.reason = 'meddling' AND i.result = 'done'";
    let meddled = find(world, meddled_sql).await;
    let runnable = find(world, RUNNABLE_REFUNDS_SQL).await;
    let has_message = |saga: &usize| *saga != QUIET_SAGA && !world.published.contains(saga);
    for saga in (0..SAGA_COUNT).filter(has_message).map(saga_id) {
        if !meddled.contains(&saga) {
            assert_ne!(
                attempted.contains(&saga),
                runnable.contains(&saga),
                "{saga}"
            );
        }
    }
}

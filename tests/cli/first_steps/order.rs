//! What is known about the order of a promoted command, which leaves no trace once it is sent.

use uuid::Uuid;

use super::{change, id, insert_failing, insert_plain, read, stand_alone_database};
use crate::support::database::TestDatabase;

/// The code with which a script's replay would skip the message, if it would.
fn refusal_code(db: &TestDatabase, message: Uuid) -> Option<String> {
    let preview = read(db, &format!("replay {message} --dry-run -o json")).expect_status(0);
    preview.json()["data"][0]["code"].as_str().map(Into::into)
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn followers_can_prove_only_that_it_is_late(db: TestDatabase) {
    let head = insert_failing(&db, 1, 1).await;
    for number in 2..=8 {
        insert_plain(&db, number, 1).await;
    }
    change(&db, &format!("promote {head}")).expect_status(0);

    // Others may have overtaken it before the promotion.
    assert_eq!(refusal_code(&db, head).unwrap(), "order-unknown");

    db.execute(&format!(
        "DELETE FROM wh_outbox WHERE message_id = '{}'",
        id(8)
    ))
    .await;
    assert_eq!(refusal_code(&db, head).unwrap(), "out-of-order");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_lone_command_is_refused_on_a_services_own_schema(db: TestDatabase) {
    let message = insert_failing(&db, 1, 1).await;
    change(&db, &format!("promote {message}")).expect_status(0);

    // An instance that stops cleanly deletes its row.
    db.execute("DELETE FROM wh_service_instances").await;
    assert_eq!(refusal_code(&db, message).unwrap(), "order-unknown");
}

#[suite::test(full)]
async fn a_stand_alone_schema_proves_the_order_until_an_instance_has_run() {
    let db = stand_alone_database().await;
    let message = insert_failing(&db, 1, 1).await;
    insert_plain(&db, 2, 2).await;
    change(&db, &format!("promote {message}")).expect_status(0);

    for (leave_trace, remove_trace) in [
        (
            "INSERT INTO wh_service_instances (instance_id, service_name, host_name, process_id)
             VALUES (gen_random_uuid(), 's', 'h', 1)",
            "DELETE FROM wh_service_instances",
        ),
        (
            "INSERT INTO wh_log (log_level, source, error_message) VALUES (1, 'shutdown', '')",
            "DELETE FROM wh_log",
        ),
        (
            "INSERT INTO wh_schema_migrations (file_name, content_hash, version_id)
             VALUES ('001', '', 1)",
            "DELETE FROM wh_schema_migrations",
        ),
        (
            "INSERT INTO wh_active_streams (stream_id, partition_number)
             VALUES (gen_random_uuid(), 0)",
            "DELETE FROM wh_active_streams",
        ),
        (
            "UPDATE wh_outbox SET published_at = now()",
            "UPDATE wh_outbox SET published_at = NULL",
        ),
        (
            "UPDATE wh_dead_letters SET dead_lettered_by = gen_random_uuid()",
            "UPDATE wh_dead_letters SET dead_lettered_by = NULL",
        ),
    ] {
        assert_eq!(refusal_code(&db, message), None, "{leave_trace}");
        db.execute(leave_trace).await;
        let code = refusal_code(&db, message);
        assert_eq!(code.as_deref(), Some("order-unknown"), "{leave_trace}");
        db.execute(remove_trace).await;
    }
}

#[suite::test(full)]
async fn promoted_messages_with_random_ids_keep_their_order() {
    let db = stand_alone_database().await;

    // One statement gives all rows the same time. These ids sort the wrong way, and one has a time.
    db.execute(&format!(
        "INSERT INTO wh_outbox (message_id, stream_id, message_type, event_data, metadata)
         SELECT CASE n WHEN 3 THEN '{}' ELSE lpad((1000 - n)::text, 32, '0') END::uuid,
                '{}', 'SendEmail', to_jsonb(n), '{{}}'
         FROM generate_series(1, 150) AS n",
        id(1),
        id(2)
    ))
    .await;
    let fetch_queue = async || -> Vec<Uuid> {
        db.scalar(
            "SELECT array_agg(message_id ORDER BY created_at, emission_position) FROM wh_outbox",
        )
        .await
    };
    let before = fetch_queue().await;
    change(&db, &format!("promote {}", before[1])).expect_status(0);
    change(&db, "undo").expect_status(0);
    assert_eq!(fetch_queue().await, before);

    change(&db, "promote --all --never-attempted --expect 150").expect_status(0);

    for later in [1, 2, 149] {
        assert_eq!(refusal_code(&db, before[later]).unwrap(), "out-of-order");
    }
    change(&db, &format!("replay {}", before[0])).expect_status(0);
    change(&db, "replay --status promoted --expect 149").expect_status(0);
    assert_eq!(fetch_queue().await, before);
}

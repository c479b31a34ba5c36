//! `audit export`.

use serde_json::Value;

use super::{audit, record_operations, verify_audit};
use crate::support::database::TestDatabase;

#[suite::test(quick, era(V0_1024))]
async fn the_export_holds_every_record_as_it_was_hashed(db: TestDatabase) {
    let operations = record_operations(&db, 3).await;

    let lines = audit(&db, &["export"]).expect_status(0).stdout;
    let records: Vec<Value> = lines
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    assert_eq!(records.len(), 3);

    for (record, operation) in records.iter().zip(&operations) {
        assert_eq!(&record["operation_id"], operation);
        let body: String = db
            .scalar(&format!(
                "SELECT body FROM whizbang_operator.audit WHERE operation_id = '{operation}'"
            ))
            .await;
        assert_eq!(record["body"], body);
    }

    assert_eq!(records[1]["hash"], records[2]["previous_hash"]);

    let csv = audit(&db, &["export", "-o", "csv"]).expect_status(0).stdout;
    assert!(
        csv.starts_with("sequence,recorded_at,operation_id,previous_hash,hash,body"),
        "{csv}"
    );

    let third = records[2]["recorded_at"].as_str().unwrap();
    assert_eq!(
        audit(&db, &["export", "--since", third])
            .stdout
            .lines()
            .count(),
        1
    );
}

#[suite::test(era(V0_1024))]
async fn the_record_of_a_long_chain_is_read_in_pages(db: TestDatabase) {
    db.execute(
        "DO $$ DECLARE v_id uuid; BEGIN FOR n IN 1..350 LOOP
             INSERT INTO whizbang_operator.operations
                 (operation_id, action, service, actor, os_user, host, reason, tool_version, era)
             VALUES (gen_random_uuid(), 'hold', 's', 'a', 'o', 'h', 'r', '0', 'C')
               RETURNING operation_id INTO v_id;
             PERFORM whizbang_operator.append_audit(v_id);
         END LOOP; END $$",
    )
    .await;

    assert_eq!(verify_audit(&db)["records"], 350);
    assert_eq!(
        audit(&db, &["export", "-o", "ids"]).stdout.lines().count(),
        350
    );

    db.execute(
        "SET session_replication_role = replica; \
         UPDATE whizbang_operator.audit SET body = body || ' ' WHERE sequence = 301",
    )
    .await;
    assert_eq!(verify_audit(&db)["broken_record"], 301);
}

//! The privileges for reading and writing the audit log.

use uuid::Uuid;

use super::{audit, record_operations, verify_audit};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;

#[suite::test(quick, era(V0_1024))]
async fn even_the_owner_cannot_change_the_record(db: TestDatabase) {
    record_operations(&db, 1).await;

    for sql in [
        "UPDATE whizbang_operator.audit SET body = ''",
        "DELETE FROM whizbang_operator.audit",
        "TRUNCATE whizbang_operator.audit",
        "DELETE FROM whizbang_operator.audit_head",
        "UPDATE whizbang_operator.operations SET reason = 'routine'",
        "DELETE FROM whizbang_operator.operations",
        "UPDATE whizbang_operator.items SET before = NULL",
        "INSERT INTO whizbang_operator.items (operation_id, ordinal, named) \
         SELECT operation_id, 9, 'x' FROM whizbang_operator.operations",
        "TRUNCATE whizbang_operator.all_items",
    ] {
        let error = sqlx::raw_sql(sql)
            .execute(&mut db.connect().await)
            .await
            .unwrap_err();
        let code = error
            .as_database_error()
            .and_then(|error| error.code())
            .unwrap_or_default()
            .into_owned();
        assert_eq!(code, "42501", "{sql}: {error}");
    }
}

#[suite::test(era(V0_1024))]
async fn an_operator_can_append_only_own_records_to_the_real_chain(db: TestDatabase) {
    record_operations(&db, 1).await;
    let (role, url) = db.create_role().await;
    db.execute(&format!(
        "GRANT USAGE ON SCHEMA whizbang_operator TO {role};
         GRANT SELECT, INSERT, UPDATE
           ON whizbang_operator.operations, whizbang_operator.items TO {role};
         GRANT EXECUTE ON FUNCTION whizbang_operator.append_audit TO {role};
         GRANT TEMPORARY ON DATABASE {} TO {role}",
        db.name()
    ))
    .await;

    let mut operator = <sqlx::PgConnection as sqlx::Connection>::connect(&url)
        .await
        .unwrap();
    let insert_sql = "INSERT INTO whizbang_operator.operations
                      (operation_id, action, service, actor, os_user, host, database_role, reason,
                        tool_version, era)
                      VALUES (gen_random_uuid(), 'hold', 's', 'a', 'o', 'h', $1, 'r', '0', 'C')
                        RETURNING operation_id";
    let forged = sqlx::query_scalar::<_, Uuid>(insert_sql)
        .bind("postgres")
        .fetch_one(&mut operator)
        .await;
    assert!(forged.is_err());

    let append_sql = "SELECT whizbang_operator.append_audit($1)";
    let foreign_operation: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations")
        .await;
    assert!(
        sqlx::query(append_sql)
            .bind(foreign_operation)
            .execute(&mut operator)
            .await
            .is_err()
    );
    assert!(
        sqlx::raw_sql("DELETE FROM whizbang_operator.audit")
            .execute(&mut operator)
            .await
            .is_err()
    );

    // A temporary table of the same name must not shadow the real one.
    sqlx::raw_sql(
        "CREATE TEMPORARY TABLE audit_head AS \
         SELECT true AS only_row, 100::bigint AS sequence, ''::bytea AS hash",
    )
    .execute(&mut operator)
    .await
    .unwrap();

    let own: Uuid = sqlx::query_scalar(insert_sql)
        .bind(&role)
        .fetch_one(&mut operator)
        .await
        .unwrap();
    let sequence: i64 = sqlx::query_scalar(append_sql)
        .bind(own)
        .fetch_one(&mut operator)
        .await
        .unwrap();
    assert_eq!(sequence, 2);
    assert_eq!(verify_audit(&db)["result"], "whole");
}

#[suite::test]
async fn the_audit_needs_only_its_own_schema() {
    let db = TestDatabase::empty().await;
    for args in [
        &["list"][..],
        &["verify"],
        &["export"],
        &["show", "01a22e01-eab2-7656-ba04-bf658bc5d84c"],
    ] {
        let output = audit(&db, args).expect_status(7);
        output.assert_stderr_contains("migrate run");
    }

    let mut connection = db.connect().await;
    whizbang::testing::migrate::apply(&mut connection)
        .await
        .unwrap();

    for command in ["list", "verify", "export"] {
        // `migrate grants` needs a service, so no operator exists here.
        Whizbang::new(&db)
            .by_owner()
            .args(["audit", command])
            .run()
            .expect_status(0);
    }
}

#[suite::test(any_era)]
async fn a_role_that_may_not_see_the_record_can_still_read(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await;
    let (role, url) = db.create_role().await;
    db.execute(&format!(
        "GRANT USAGE ON SCHEMA orders_svc TO {role};
           GRANT SELECT ON ALL TABLES IN SCHEMA orders_svc TO {role};
         GRANT SELECT ON {}.wh_dead_letters TO {role}",
        db.era().dead_letter_schema()
    ))
    .await;

    let list = Whizbang::new(&db)
        .args(["dlq", "list", "-o", "ids"])
        .env("WHIZBANG_DATABASE_URL", &url);
    assert_eq!(list.run().expect_status(0).stdout.trim(), id.to_string());

    Whizbang::new(&db)
        .args(["audit", "list"])
        .env("WHIZBANG_DATABASE_URL", &url)
        .run()
        .expect_status(9);
}

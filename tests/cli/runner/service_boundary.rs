//! The roles of one service can neither read the saved rows of another nor approve its plans, and
//! backups still work.

use std::process::Command;

use serde_json::json;

use super::{Role, Team, query_as_role};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::release::Release;
use crate::support::services::{BILLING, add_billing_service};

const APPROVE_SQL: &str = "
    SELECT whizbang_operator.decide_operation(operation_id, plan_digest, 'approved',
                                              '{\"reason\": \"r\"}')::text
    FROM whizbang_operator.operations WHERE settled_at IS NULL";
const TABLE_SQL: &str = "SELECT count(*)::text FROM whizbang_operator.all_items";
/// The manual of 0.10.0 offered this to keep services apart.
const ENABLE_ROW_SECURITY: &str = "ALTER TABLE whizbang_operator.items ENABLE ROW LEVEL SECURITY";

async fn create_role_for(db: &TestDatabase, service: &str, config: &str, kind: &[&str]) -> Role {
    let (name, url) = db.create_role().await;
    let grants = Whizbang::new(db).by_owner().config(config);
    let grants = grants.args(["--schema", service, "migrate", "grants", "--role", &name]);
    db.psql(&grants.args(kind).run().expect_status(0).stdout)
        .expect_status(0);
    Role { name, url }
}

fn command(role: &Role, service: &str, line: &str) -> Whizbang {
    Whizbang::without_database()
        .env("WHIZBANG_DATABASE_URL", &role.url)
        .env("WHIZBANG_REASON", "r")
        .args(["--schema", service])
        .args(line.split(' '))
}

fn run(role: &Role, service: &str, line: &str) -> Output {
    command(role, service, line).run()
}

#[suite::test(full)]
async fn another_service_can_neither_read_nor_approve() {
    let db = Team::new().await.db;
    let body = json!({"p": {"salary": "mauve"}});
    db.insert(DeadLetter::outbox_without_stream().body(body))
        .await;
    add_billing_service(&db).await;
    let operator = create_role_for(&db, SCHEMA, "", &[]).await;
    let outsider = create_role_for(&db, BILLING, "", &["--approver"]).await;
    let approver = create_role_for(&db, SCHEMA, "", &["--approver"]).await;
    db.execute("UPDATE whizbang_operator.policy SET over_items = 0 WHERE action = 'give-up'")
        .await;

    run(&operator, SCHEMA, "dlq hold --all --yes").expect_status(0);
    let hold = run(&operator, SCHEMA, "audit list -o ids").stdout;
    let hold = hold.lines().next().unwrap();
    for view in ["items", "masked_items"] {
        let saved_sql = format!("SELECT count(before)::text FROM whizbang_operator.{view}");
        // The error of a cast would quote the row.
        let prying_sql = format!("{saved_sql} WHERE before::text::int = 0");
        let count = |count: &str| Ok(Some(count.to_owned()));
        assert_eq!(query_as_role(&approver, &saved_sql).await, count("1"));
        assert_eq!(query_as_role(&outsider, &saved_sql).await, count("0"));
        assert_eq!(query_as_role(&outsider, &prying_sql).await, count("0"));
    }
    assert_eq!(
        query_as_role(&outsider, TABLE_SQL).await,
        Err("42501".to_owned())
    );

    let record = run(&outsider, BILLING, &format!("audit show {hold} --raw")).expect_status(0);
    record.assert_stderr_contains("your role can't read service");
    assert!(!record.stdout.contains("mauve"), "{record:?}");
    run(&operator, SCHEMA, &format!("audit show {hold} --raw")).assert_stdout_contains("mauve");
    run(&outsider, BILLING, &format!("operation show {hold}")).expect_status(9);
    run(&outsider, BILLING, "audit verify").expect_status(0);
    let doctor = run(&operator, SCHEMA, "doctor");
    assert!(!doctor.stdout.contains("limits what"), "{doctor:?}");

    run(&operator, SCHEMA, "dlq give-up --status on-hold --yes").expect_status(5);
    assert_eq!(
        query_as_role(&outsider, APPROVE_SQL).await,
        Err("42501".to_owned())
    );
    assert!(query_as_role(&approver, APPROVE_SQL).await.is_ok());

    let plan = run(&operator, SCHEMA, "operation list -o ids").stdout;
    let apply = format!("operation apply {} --yes", plan.trim());
    run(&operator, SCHEMA, &apply).expect_status(0);
    run(&operator, SCHEMA, "undo --yes").expect_status(0);
}

/// Creates the kind of role that a managed server's nightly backup uses.
async fn create_backup_role(db: &TestDatabase) -> Role {
    let (name, url) = db.create_role().await;
    db.execute(&format!("GRANT pg_read_all_data TO {name}"))
        .await;
    Role { name, url }
}

/// Returns a dump of the database, unless that fails.
fn dump(db: &TestDatabase, role: &Role) -> Option<String> {
    let mut dump = Command::new(db.cluster().psql().with_file_name("pg_dump"));
    let output = dump.args(["--dbname", &role.url]).output().unwrap();
    output
        .status
        .success()
        .then(|| String::from_utf8(output.stdout).unwrap())
}

#[suite::test(era(V0_1024))]
async fn a_backup_has_the_saved_rows_of_every_service(db: TestDatabase) {
    let backup = create_backup_role(&db).await;
    add_billing_service(&db).await;
    let operator = create_role_for(&db, SCHEMA, "", &[]).await;
    let body = json!({"p": {"salary": "mauve"}});
    db.insert(DeadLetter::outbox().body(body)).await;
    run(&operator, SCHEMA, "dlq hold --all --yes").expect_status(0);
    db.execute("DELETE FROM wh_dead_letters").await;

    assert!(dump(&db, &backup).unwrap().contains("mauve"));
}

#[suite::test]
async fn a_copy_of_the_outbox_is_not_a_service() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let reader = create_role_for(&db, SCHEMA, "", &["--read-only"]).await;
    db.execute("CREATE SCHEMA before_fix; CREATE TABLE before_fix.wh_outbox AS TABLE wh_outbox")
        .await;

    let list = Whizbang::without_database().env("WHIZBANG_DATABASE_URL", &reader.url);
    list.args(["dlq", "list"]).run().expect_status(0);
}

/// Adds a second service to the database of a release.
async fn share_released_database(release: Release) -> TestDatabase {
    let db = TestDatabase::from_release(release).await;
    db.execute(
        "CREATE SCHEMA billing;
         CREATE TABLE billing.wh_outbox (LIKE orders.wh_outbox);
         CREATE TABLE billing.wh_dead_letters (LIKE orders.wh_dead_letters);
         CREATE TABLE billing.wh_service_instances (LIKE orders.wh_service_instances)",
    )
    .await;
    db
}

fn migrate(db: &TestDatabase, verb: &[&str]) -> Output {
    let command = Whizbang::new(db).by_owner().env("WHIZBANG_REASON", "r");
    let command = command.args(["--schema", "orders", "migrate"]).args(verb);
    command.run().expect_status(0)
}

#[suite::test]
async fn no_way_of_migrating_breaks_the_backups() {
    for is_new in [false, true] {
        for by_script in [false, true] {
            let db = share_released_database(Release::FOURTH).await;
            let backup = create_backup_role(&db).await;
            if is_new {
                db.execute("DROP SCHEMA whizbang_operator CASCADE").await;
            }

            if by_script {
                db.psql(&migrate(&db, &["plan"]).stdout).expect_status(0);
            } else {
                migrate(&db, &["run", "--yes"]);
            }

            let case = format!("new: {is_new}, by script: {by_script}");
            assert!(dump(&db, &backup).is_some(), "{case}");
        }
    }
}

#[suite::test]
async fn migrating_takes_the_table_from_readers_but_not_from_backups() {
    let db = share_released_database(Release::ELEVENTH).await;
    let outsider = create_role_for(&db, "billing", "", &["--read-only"]).await;
    let (name, url) = db.create_role().await;
    let schemas = "SCHEMA orders, billing, whizbang_operator";
    db.execute(&format!(
        "GRANT USAGE ON {schemas} TO {name};
         GRANT SELECT ON ALL TABLES IN {schemas} TO {name};
         GRANT SELECT ON ALL SEQUENCES IN {schemas} TO {name}"
    ))
    .await;
    let backup = Role { name, url };
    let saved_sql = "SELECT (count(before) > 0)::text FROM whizbang_operator.items";
    let sees_rows = async |role| query_as_role(role, saved_sql).await.unwrap().unwrap();
    assert_eq!(sees_rows(&outsider).await, "true");

    migrate(&db, &["run", "--yes"]);

    assert_eq!(sees_rows(&outsider).await, "false");
    assert_eq!(
        query_as_role(&outsider, TABLE_SQL).await,
        Err("42501".to_owned())
    );
    assert!(query_as_role(&backup, TABLE_SQL).await.is_ok());
}

#[suite::test]
async fn roles_that_see_too_few_or_too_many_saved_rows_are_named() {
    let db = share_released_database(Release::ELEVENTH).await;
    let reader = create_role_for(&db, "orders", "", &["--read-only"]).await;
    let (backup, _) = db.create_role().await;
    let schemas = "SCHEMA orders, whizbang_operator";
    db.execute(&format!(
        "GRANT SELECT ON ALL TABLES IN {schemas} TO {backup};
         GRANT SELECT ON ALL SEQUENCES IN {schemas} TO {backup}"
    ))
    .await;

    let migrated = migrate(&db, &["run", "--yes"]);
    let grant = format!("GRANT SELECT ON whizbang_operator.all_items TO {backup};");
    migrated.assert_stderr_contains(&grant);
    assert!(!migrated.stderr.contains(&reader.name), "{migrated:?}");

    db.execute(&grant).await;
    db.execute(&grant.replace(&backup, &reader.name)).await;
    let doctor = run(&reader, "orders", "doctor -o json").stdout;
    let revoke = format!(
        "REVOKE SELECT ON whizbang_operator.all_items FROM {};",
        reader.name
    );
    assert!(doctor.contains(&revoke), "{doctor}");
    assert_eq!(doctor.matches("whizbang_operator.all_items").count(), 1);
}

#[suite::test]
async fn row_security_works_until_the_views_replace_it() {
    let db = share_released_database(Release::ELEVENTH).await;
    let operator = create_role_for(&db, "orders", "", &[]).await;
    let backup = create_backup_role(&db).await;
    db.execute(ENABLE_ROW_SECURITY).await;
    run(&operator, "orders", "audit list").expect_status(0);

    // A policy on any other table is still an error.
    db.execute("ALTER TABLE orders.wh_dead_letters ENABLE ROW LEVEL SECURITY")
        .await;
    run(&operator, "orders", "dlq list").expect_status(9);
    db.execute("ALTER TABLE orders.wh_dead_letters DISABLE ROW LEVEL SECURITY")
        .await;

    migrate(&db, &["run", "--yes"]);

    assert!(dump(&db, &backup).is_some());
}

#[suite::test]
async fn only_the_owner_applies_a_pending_security_migration() {
    let db = share_released_database(Release::ELEVENTH).await;
    let operator = create_role_for(&db, "orders", "", &[]).await;
    let items_sql = "SELECT count(*)::text FROM whizbang_operator.items
                     JOIN whizbang_operator.operations USING (operation_id) WHERE action <> 'migrate'";
    let items = query_as_role(&operator, items_sql).await;

    let check = run(&operator, "orders", "check audit-chain").expect_status(0);
    check.assert_stdout_contains("migrate run");
    let refused = run(&operator, "orders", "migrate run --yes").expect_status(9);
    refused.assert_stderr_contains("only the owner");

    migrate(&db, &["run", "--yes"]);

    assert_eq!(query_as_role(&operator, items_sql).await, items);
    run(&operator, "orders", "audit verify").expect_status(0);
    let check = run(&operator, "orders", "check audit-chain").expect_status(0);
    assert!(!check.stdout.contains("migrate"), "{check:?}");
}

//! The roles of one service can't approve the plans of another. If a DBA enables row-level
//! security, they can't read its saved rows either, and some backups fail.

use std::process::Command;

use serde_json::Value;

use super::{Role, Team, query_as_role};
use crate::saga::repair::{database_with_checkout, sql_compensation_config};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::release::Release;
use crate::support::screens::Screens;
use crate::support::services::{BILLING, add_billing_service};

const HAS_ROW_SECURITY_SQL: &str =
    "SELECT relrowsecurity FROM pg_class WHERE oid = 'whizbang_operator.items'::regclass";
const APPROVE_SQL: &str = "
    SELECT whizbang_operator.decide_operation(operation_id, plan_digest, 'approved',
                                              '{\"reason\": \"r\"}')::text
    FROM whizbang_operator.operations WHERE settled_at IS NULL";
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

#[suite::test]
async fn another_service_can_neither_read_nor_approve() {
    let db = Team::new().await.db;
    db.insert(DeadLetter::outbox_without_stream()).await;
    add_billing_service(&db).await;
    db.execute(ENABLE_ROW_SECURITY).await;
    let operator = create_role_for(&db, SCHEMA, "", &[]).await;
    let outsider = create_role_for(&db, BILLING, "", &["--approver"]).await;
    let approver = create_role_for(&db, SCHEMA, "", &["--approver"]).await;
    db.execute("UPDATE whizbang_operator.policy SET over_items = 0 WHERE action = 'give-up'")
        .await;

    run(&operator, SCHEMA, "dlq hold --all --yes").expect_status(0);
    let hold = run(&operator, SCHEMA, "audit list -o ids").stdout;
    let hold = hold.lines().next().unwrap();
    let saved_sql = "SELECT count(before)::text FROM whizbang_operator.items";
    assert_eq!(
        query_as_role(&outsider, saved_sql).await,
        Ok(Some("0".to_owned()))
    );
    assert_eq!(
        query_as_role(&approver, saved_sql).await,
        Ok(Some("1".to_owned()))
    );

    let record = run(&outsider, BILLING, &format!("audit show {hold} --raw")).expect_status(0);
    record.assert_stderr_contains("your role can't read service");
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

#[suite::test]
async fn a_policy_on_any_other_table_is_still_an_error() {
    let (db, id) = database_with_checkout("PAID").await;
    add_billing_service(&db).await;
    db.execute(ENABLE_ROW_SECURITY).await;
    let config = sql_compensation_config();
    let operator = create_role_for(&db, SCHEMA, &config, &[]).await;
    let compensate = format!("saga compensate {id} --yes");
    let compensate = || {
        command(&operator, SCHEMA, &compensate)
            .config(&config)
            .run()
    };

    // Without the error, the probe would say that nothing was captured.
    db.execute("ALTER TABLE captures ENABLE ROW LEVEL SECURITY")
        .await;
    compensate()
        .expect_status(6)
        .assert_stdout_contains("row-level security");
    db.execute("ALTER TABLE captures DISABLE ROW LEVEL SECURITY")
        .await;
    compensate().expect_status(0);

    db.execute("ALTER TABLE wh_dead_letters ENABLE ROW LEVEL SECURITY")
        .await;
    run(&operator, SCHEMA, "dlq list").expect_status(9);
}

/// Creates the kind of role that a managed server's nightly backup uses.
async fn create_backup_role(db: &TestDatabase) -> Role {
    let (name, url) = db.create_role().await;
    db.execute(&format!("GRANT pg_read_all_data TO {name}"))
        .await;
    Role { name, url }
}

fn can_dump(db: &TestDatabase, role: &Role, flags: &[&str]) -> bool {
    let mut dump = Command::new(db.cluster().psql().with_file_name("pg_dump"));
    dump.args(flags).args(["--dbname", &role.url]);
    dump.output().unwrap().status.success()
}

fn boundary_finding(role: &Role) -> Value {
    let report = run(role, SCHEMA, "doctor -o json").expect_status(0).json();
    let mut findings = report["data"].as_array().unwrap().iter();
    let finding = findings.find(|finding| finding["check"] == "service-boundary");
    finding.cloned().unwrap_or_default()
}

/// The statement that a finding ends with.
fn suggested_statement(finding: &Value) -> &str {
    let remedies = finding["remedies"].as_array().unwrap();
    remedies.last().unwrap().as_str().unwrap()
}

#[suite::test(era(C))]
async fn only_a_dba_turns_row_security_on_or_off(db: TestDatabase) {
    let reader = create_role_for(&db, SCHEMA, "", &["--read-only"]).await;
    let backup = create_backup_role(&db).await;
    let mut screens = Screens::new();
    let grants = || {
        let args = ["--schema", SCHEMA, "migrate", "grants", "--role", "nobody"];
        Whizbang::new(&db).by_owner().args(args).run()
    };
    assert_eq!(boundary_finding(&reader), Value::Null);
    assert_eq!(grants().stderr, "");

    add_billing_service(&db).await;
    create_role_for(&db, BILLING, "", &[]).await;
    assert!(can_dump(&db, &backup, &[]));
    let visible = boundary_finding(&reader);
    assert_eq!(visible["status"], "note");
    grants().assert_stderr_contains(suggested_statement(&visible));

    db.execute(suggested_statement(&visible)).await;
    create_role_for(&db, BILLING, "", &[]).await;
    assert!(!can_dump(&db, &backup, &[]));
    assert!(can_dump(&db, &backup, &["--enable-row-security"]));
    let hidden = boundary_finding(&reader);
    assert_eq!(hidden["status"], "warning");
    assert!(hidden["finding"].as_str().unwrap().contains(&backup.name));
    grants().assert_stderr_contains(suggested_statement(&hidden));

    db.execute(suggested_statement(&hidden)).await;
    create_role_for(&db, BILLING, "", &[]).await;
    assert!(can_dump(&db, &backup, &[]));

    // The list of backup roles includes those of other tests, which share the server.
    for finding in [visible, hidden] {
        let text = format!("{}\n{:#}", finding["finding"], finding["remedies"]);
        let roles = regex_lite::Regex::new(r#"such as [^."]*"#).unwrap();
        screens.add_text("doctor", roles.replace_all(&text, "such as ROLES"));
    }
}

#[suite::test]
async fn a_copy_of_the_outbox_is_not_a_service() {
    let db = TestDatabase::new(Era::EPlus).await;
    let reader = create_role_for(&db, SCHEMA, "", &["--read-only"]).await;
    db.execute("CREATE SCHEMA before_fix; CREATE TABLE before_fix.wh_outbox AS TABLE wh_outbox")
        .await;

    assert_eq!(boundary_finding(&reader), Value::Null);
    let list = Whizbang::without_database().env("WHIZBANG_DATABASE_URL", &reader.url);
    list.args(["dlq", "list"]).run().expect_status(0);
}

/// Adds a second service to the database of a release.
async fn share_released_database(release: Release) -> TestDatabase {
    let db = TestDatabase::from_release(release).await;
    db.execute(
        "CREATE SCHEMA billing;
         CREATE TABLE billing.wh_outbox (LIKE orders.wh_outbox);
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
            assert!(can_dump(&db, &backup, &[]), "{case}");
        }
    }
}

#[suite::test]
async fn a_database_that_has_row_security_keeps_it() {
    for release in [Release::FOURTH, Release::FIFTH] {
        let db = share_released_database(release).await;
        db.execute(ENABLE_ROW_SECURITY).await;

        migrate(&db, &["run", "--yes"]);

        assert!(db.scalar::<bool>(HAS_ROW_SECURITY_SQL).await, "{release:?}");
    }
}

#[suite::test]
async fn an_outsider_cannot_approve_without_row_security_either() {
    let db = Team::new().await.db;
    db.insert(DeadLetter::outbox_without_stream()).await;
    add_billing_service(&db).await;
    let operator = create_role_for(&db, SCHEMA, "", &[]).await;
    let outsider = create_role_for(&db, BILLING, "", &["--approver"]).await;
    db.execute("UPDATE whizbang_operator.policy SET over_items = 0 WHERE action = 'give-up'")
        .await;
    run(&operator, SCHEMA, "dlq give-up --all --yes").expect_status(5);

    assert!(!db.scalar::<bool>(HAS_ROW_SECURITY_SQL).await);
    assert_eq!(
        query_as_role(&outsider, APPROVE_SQL).await,
        Err("42501".to_owned())
    );
}

#[suite::test]
async fn only_the_owner_applies_a_pending_security_migration() {
    let db = share_released_database(Release::FOURTH).await;
    let operator = create_role_for(&db, "orders", "", &[]).await;
    let items_sql = "SELECT count(*)::text FROM whizbang_operator.items
                     JOIN whizbang_operator.operations USING (operation_id) WHERE action <> 'migrate'";
    let items = query_as_role(&operator, items_sql).await;

    let check = run(&operator, "orders", "check audit-chain").expect_status(0);
    check.assert_stdout_contains("A security migration is pending");
    let refused = run(&operator, "orders", "migrate run --yes").expect_status(9);
    refused.assert_stderr_contains("only the owner");

    migrate(&db, &["run", "--yes"]);
    db.execute(ENABLE_ROW_SECURITY).await;

    assert_eq!(query_as_role(&operator, items_sql).await, items);
    run(&operator, "orders", "audit verify").expect_status(0);
    let check = run(&operator, "orders", "check audit-chain").expect_status(0);
    assert!(!check.stdout.contains("migration"), "{check:?}");
}

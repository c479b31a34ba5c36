//! The roles of one service can't read the saved rows of another, or approve its plans.

use super::{Role, Team, query_as_role};
use crate::saga::repair::{database_with_checkout, sql_compensation_config};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::release::Release;
use crate::support::services::{BILLING, add_billing_service};

const HAS_ROW_SECURITY_SQL: &str =
    "SELECT relrowsecurity FROM pg_class WHERE oid = 'whizbang_operator.items'::regclass";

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

#[tokio::test]
#[ignore = "full suite"]
async fn another_service_can_neither_read_nor_approve() {
    let db = Team::new().await.db;
    db.insert(DeadLetter::outbox_without_stream()).await;
    assert!(!db.scalar::<bool>(HAS_ROW_SECURITY_SQL).await);

    add_billing_service(&db).await;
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
    assert!(!doctor.stdout.contains("BYPASSRLS"), "{doctor:?}");

    run(&operator, SCHEMA, "dlq give-up --all --yes").expect_status(5);
    let decide_sql = "SELECT whizbang_operator.decide_operation(operation_id, plan_digest,
                          'approved', '{\"reason\": \"r\"}')::text
                      FROM whizbang_operator.operations WHERE settled_at IS NULL";
    assert_eq!(
        query_as_role(&outsider, decide_sql).await,
        Err("42501".to_owned())
    );
    assert!(query_as_role(&approver, decide_sql).await.is_ok());

    let plan = run(&operator, SCHEMA, "operation list -o ids").stdout;
    let apply = format!("operation apply {} --yes", plan.trim());
    run(&operator, SCHEMA, &apply).expect_status(0);
    run(&operator, SCHEMA, "undo --yes").expect_status(0);
}

#[tokio::test]
#[ignore = "full suite"]
async fn a_policy_on_any_other_table_is_still_an_error() {
    let (db, id) = database_with_checkout("PAID").await;
    add_billing_service(&db).await;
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

#[tokio::test]
#[ignore = "full suite"]
async fn doctor_reports_a_service_that_was_added_without_new_grants() {
    let db = TestDatabase::new(Era::C).await;
    let reader = create_role_for(&db, SCHEMA, "", &["--read-only"]).await;
    add_billing_service(&db).await;

    run(&reader, SCHEMA, "doctor -o json").assert_stdout_contains("ENABLE ROW LEVEL SECURITY");
}

#[tokio::test]
#[ignore = "full suite"]
async fn released_grants_keep_working_after_the_owner_has_migrated() {
    let db = TestDatabase::from_release(Release::FOURTH).await;
    db.execute("CREATE SCHEMA billing; CREATE TABLE billing.wh_outbox (LIKE orders.wh_outbox)")
        .await;
    let (name, url) = db.create_role().await;
    db.psql(
        &Release::FOURTH
            .grants("grants-operator.sql", &name)
            .replace(SCHEMA, "orders"),
    )
    .expect_status(0);
    let operator = Role { name, url };
    let items_sql = "SELECT count(*)::text FROM whizbang_operator.items
                     JOIN whizbang_operator.operations USING (operation_id) WHERE action <> 'migrate'";
    let items = query_as_role(&operator, items_sql).await;

    let check = run(&operator, "orders", "check audit-chain").expect_status(0);
    check.assert_stdout_contains("A security migration is pending");
    let refused = run(&operator, "orders", "migrate run --yes").expect_status(9);
    refused.assert_stderr_contains("only the owner");

    let migrate = [
        "--schema", "orders", "migrate", "run", "--reason", "r", "--yes",
    ];
    Whizbang::new(&db)
        .by_owner()
        .args(migrate)
        .run()
        .expect_status(0);

    assert!(db.scalar::<bool>(HAS_ROW_SECURITY_SQL).await);
    assert_eq!(query_as_role(&operator, items_sql).await, items);
    run(&operator, "orders", "audit verify").expect_status(0);
    let check = run(&operator, "orders", "check audit-chain").expect_status(0);
    assert!(!check.stdout.contains("migration"), "{check:?}");
}

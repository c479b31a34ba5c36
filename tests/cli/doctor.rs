//! `doctor`: each finding with its remedy, each check on its own.

use serde_json::Value;
use sqlx::Executor;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::pooler::Pooler;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

fn run_doctor(db: &TestDatabase, url: &str) -> Output {
    Whizbang::new(db)
        .env("WHIZBANG_DATABASE_URL", url)
        .args(["doctor", "-o", "json"])
        .run()
        .expect_status(0)
}

fn findings_in(output: &Output) -> Vec<Value> {
    output.json()["data"].as_array().unwrap().clone()
}

fn fetch_findings(db: &TestDatabase, url: &str) -> Vec<Value> {
    findings_in(&run_doctor(db, url))
}

/// Runs `doctor` as the owner and returns the finding of `check`, whose text goes in the snapshot.
fn snapshot_finding(screens: &mut Screens, db: &TestDatabase, check: &str) -> Value {
    let output = run_doctor(db, &db.url());
    let found = finding(&findings_in(&output), check);
    screens.add_part(&output, check, found["finding"].as_str().unwrap());
    found
}

fn finding(findings: &[Value], check: &str) -> Value {
    let found = findings.iter().find(|finding| finding["check"] == check);
    found
        .unwrap_or_else(|| panic!("no {check} in {findings:#?}"))
        .clone()
}

fn status(findings: &[Value], check: &str) -> String {
    finding(findings, check)["status"]
        .as_str()
        .unwrap()
        .to_owned()
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_healthy_service_has_no_problem(db: TestDatabase) {
    db.insert(Row::live_instance()).await;

    let findings = fetch_findings(&db, &db.url());

    assert!(
        findings
            .iter()
            .all(|finding| finding["status"] != "problem"),
        "{findings:#?}"
    );

    for check in [
        "server",
        "tls",
        "access",
        "pooler",
        "clock",
        "services",
        "operator-schema",
        "era",
        "trial",
        "functions",
        "privileges",
        "instances",
    ] {
        assert_eq!(status(&findings, check), "ok", "{check}: {findings:#?}");
    }

    let era = finding(&findings, "era")["finding"]
        .as_str()
        .unwrap()
        .to_owned();
    let version = match db.era() {
        Era::V0_502 | Era::V0_962 => "of 0.958.0",
        Era::V0_1024 => "of 0.1024.0",
        Era::V0_2603 => "of 0.2603.0",
        Era::V0_2624 => "of 0.2624.0",
        Era::V0_4521 => "of 0.4457.0",
        Era::StandAlone => "of December 2026",
        Era::V0_8901 => "of 0.8901.0",
    };
    assert!(era.contains(version), "{era}");
}

#[suite::test]
async fn an_outbox_row_that_waits_for_its_sequence_number_is_named() {
    let db = TestDatabase::new(Era::StandAlone).await;
    assert_eq!(
        status(&fetch_findings(&db, &db.url()), "outbox-sequence"),
        "ok"
    );

    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(
        Row::stored_event(stream, 1)
            .id(event)
            .column("commit_sequence", Value::Null),
    )
    .await;

    db.insert(
        Row::outbox()
            .id(event)
            .stream(stream)
            .at("-5m")
            .column("sequence_hold_until", time("1h")),
    )
    .await;

    let findings = fetch_findings(&db, &db.url());
    let found = finding(&findings, "outbox-sequence");
    assert!(
        found["status"] == "warning"
            && found["finding"]
                .as_str()
                .unwrap()
                .contains(&event.to_string())
    );
}

#[suite::test(any_era)]
async fn a_missing_operator_schema_names_migrate_run(db: TestDatabase) {
    db.execute("DROP SCHEMA whizbang_operator CASCADE").await;

    let found = finding(&fetch_findings(&db, &db.url()), "operator-schema");

    assert_eq!(found["status"], "warning");
    assert!(
        found["remedies"]
            .to_string()
            .contains("whizbang migrate run"),
        "{found}"
    );
}

#[suite::test(any_era)]
async fn a_stale_overload_is_found_with_the_statement_that_drops_it(db: TestDatabase) {
    db.execute(&format!(
        "CREATE FUNCTION {SCHEMA}.mark_dead_letter_holding(p_id uuid, p_note text) RETURNS void \
         LANGUAGE sql AS ''"
    ))
    .await;

    let found = finding(&fetch_findings(&db, &db.url()), "functions");

    assert_eq!(found["status"], "problem");
    assert!(
        found["remedies"]
            .to_string()
            .contains("DROP FUNCTION mark_dead_letter_holding(p_id uuid, p_note text);"),
        "{found}"
    );
}

#[suite::test(any_era)]
async fn a_service_without_a_live_instance_gets_a_warning(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::gone_instance()).await;

    let found = snapshot_finding(&mut screens, &db, "instances");

    assert_eq!(found["status"], "warning");
}

#[suite::test(any_era)]
async fn a_missing_privilege_stops_no_other_check(db: TestDatabase) {
    let (role, url) = db.create_role().await;
    // With no privileges, the server is checked and the service is skipped with a reason.
    let findings = fetch_findings(&db, &url);
    assert_eq!(status(&findings, "server"), "ok");
    assert_eq!(status(&findings, "operator-schema"), "problem");
    assert!(
        finding(&findings, "era")["remedies"]
            .to_string()
            .contains("whizbang migrate grants")
    );

    // The role can read everything except the instances.
    db.execute(&format!(
        "GRANT USAGE ON SCHEMA {SCHEMA}, whizbang_operator, public TO {role};
         GRANT SELECT ON ALL TABLES IN SCHEMA {SCHEMA}, whizbang_operator, public TO {role};
         REVOKE SELECT ON {SCHEMA}.wh_service_instances FROM {role}"
    ))
    .await;

    let findings = fetch_findings(&db, &url);
    assert_eq!(status(&findings, "instances"), "problem");
    assert_eq!(status(&findings, "functions"), "ok");

    let missing = findings
        .iter()
        .find(|finding| finding["check"] == "privileges" && finding["status"] == "warning");
    let remedies = missing.unwrap()["remedies"].as_array().unwrap();
    let grant = format!("GRANT SELECT ON TABLE {SCHEMA}.wh_service_instances TO \"{role}\";");
    assert!(remedies.contains(&Value::from(grant)), "{findings:#?}");
}

#[suite::test(each_era)]
async fn missing_indexes_come_with_a_statement_that_works(db: TestDatabase) {
    let missing = |findings: Vec<Value>| -> Vec<String> {
        let missing = findings
            .into_iter()
            .filter(|finding| finding["check"] == "indexes" && finding["status"] != "ok");
        missing
            .map(|finding| finding["remedies"][0].as_str().unwrap().to_owned())
            .collect()
    };

    let statements = missing(fetch_findings(&db, &db.url()));

    let followers =
        format!("CREATE INDEX CONCURRENTLY ON {SCHEMA}.wh_outbox (stream_id, created_at)");
    assert_eq!(
        statements
            .iter()
            .any(|statement| statement.starts_with(&followers)),
        db.era() < Era::V0_2603,
        "{statements:?}"
    );

    for statement in &statements {
        db.execute(statement).await;
    }

    assert_eq!(
        missing(fetch_findings(&db, &db.url())),
        Vec::<String>::new()
    );
}

#[suite::test(era(V0_1024))]
async fn dead_letters_in_public_and_in_the_service_are_counted(db: TestDatabase) {
    let mut screens = Screens::new();
    db.execute(&format!(
        "CREATE TABLE public.wh_dead_letters (LIKE {SCHEMA}.wh_dead_letters)"
    ))
    .await;

    let id = db.insert(DeadLetter::outbox()).await;
    db.insert(DeadLetter::outbox()).await;
    assert_eq!(
        status(&fetch_findings(&db, &db.url()), "twin-dead-letters"),
        "ok"
    );

    db.execute(&format!(
        "INSERT INTO public.wh_dead_letters SELECT * FROM {SCHEMA}.wh_dead_letters \
         WHERE dead_letter_id = '{id}'"
    ))
    .await;

    let found = snapshot_finding(&mut screens, &db, "twin-dead-letters");
    assert_eq!(found["status"], "warning");
}

#[suite::test(era(V0_2603))]
async fn inbox_rows_without_a_state_row_are_a_problem(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::inbox()).await;
    assert_eq!(status(&fetch_findings(&db, &db.url()), "inbox-state"), "ok");

    let id = db.insert(Row::inbox().at("-2h").without_state()).await;
    let found = snapshot_finding(&mut screens, &db, "inbox-state");
    assert_eq!(found["status"], "problem");

    let text = found["finding"].as_str().unwrap();
    assert!(text.contains(&id.to_string()), "{text}");

    for _ in 0..5 {
        db.insert(Row::inbox().without_state()).await;
    }

    let found = snapshot_finding(&mut screens, &db, "inbox-state");

    // No list shows such a row, so the remedy is a complete command.
    let command = found["remedies"]
        .as_array()
        .unwrap()
        .last()
        .unwrap()
        .as_str()
        .unwrap()
        .to_owned();

    let words = command
        .strip_prefix("whizbang ")
        .unwrap()
        .replace("'..'", "test");
    Whizbang::new(&db)
        .args(words.split(' '))
        .args(["--yes"])
        .run()
        .expect_status(0);

    snapshot_finding(&mut screens, &db, "inbox-state");
}

#[suite::test]
async fn a_pooler_a_plain_connection_and_a_superuser_are_found() {
    let db = TestDatabase::new(Era::V0_1024).await;
    let pooler = Pooler::new(&db);
    let findings = fetch_findings(
        &db,
        &pooler.url().replace("sslmode=disable", "sslmode=prefer"),
    );
    assert_eq!(status(&findings, "pooler"), "note");
    assert_eq!(
        status(&findings, "tls"),
        "warning",
        "that of the pooler to the server is not ours"
    );
    assert_eq!(status(&findings, "role"), "ok");
    assert_eq!(status(&fetch_findings(&db, &db.url()), "role"), "warning");

    let plain = format!(
        "{}?sslmode=disable",
        db.tcp_url().split('?').next().unwrap()
    );
    assert_eq!(status(&fetch_findings(&db, &plain), "tls"), "warning");
}

#[suite::test(era(V0_1024))]
async fn a_read_only_server_is_noted(db: TestDatabase) {
    db.execute(&format!(
        "ALTER DATABASE {} SET default_transaction_read_only = on",
        db.name()
    ))
    .await;
    assert_eq!(status(&fetch_findings(&db, &db.url()), "access"), "note");
}

#[suite::test(era(V0_1024))]
async fn every_service_of_the_database_is_checked(db: TestDatabase) {
    db.execute(
        "CREATE SCHEMA billing_svc;
         CREATE TABLE billing_svc.wh_outbox (message_id uuid PRIMARY KEY);
         CREATE TABLE billing_svc.wh_service_instances ()",
    )
    .await;

    let findings = fetch_findings(&db, &db.url());
    assert_eq!(status(&findings, "services"), "note");

    for service in [SCHEMA, "billing_svc"] {
        assert!(
            findings
                .iter()
                .any(|finding| finding["check"] == "era" && finding["service"] == service),
            "{findings:#?}"
        );
    }
}

#[suite::test]
async fn a_database_without_a_service_names_the_stand_alone_schema() {
    let db = TestDatabase::empty().await;

    let found = finding(&fetch_findings(&db, &db.url()), "services");

    assert_eq!(found["status"], "problem");
    assert!(
        found["remedies"].to_string().contains("--stand-alone"),
        "{found}"
    );
}

#[suite::test]
async fn without_a_server_it_exits_8() {
    let id = Uuid::now_v7().simple();
    let url = format!("postgresql://postgres@127.0.0.1:1/{id}");
    Whizbang::without_database()
        .args(["doctor", "--database-url", &url])
        .run()
        .expect_status(8);
}

#[suite::test(quick)]
async fn the_screen_begins_with_the_problems_and_their_remedies() {
    let mut screens = Screens::new();
    let db = TestDatabase::empty().await;

    let output = Whizbang::new(&db)
        .args(["doctor"])
        .run_on_terminal()
        .expect_status(0);

    // The warnings that follow depend on how the test server is reached.
    let paragraphs: Vec<&str> = output.stdout.split("\n\n").collect();
    assert!(paragraphs[0].starts_with("Found 1 problem"), "{output:?}");
    screens.add_part(&output, "first finding", paragraphs[1]);
}

#[suite::test]
fn a_connection_string_given_as_the_schema_is_not_repeated() {
    for text in ["Host=x;PSW=secret", "User Id=a;Password=secret"] {
        let doctor = || Whizbang::without_database().args(["doctor"]);
        let by_flag = doctor().args(["--schema", text]).run().expect_status(2);
        let by_variable = doctor().env("WHIZBANG_SCHEMA", text).run();

        for output in [by_flag, by_variable] {
            let shown = format!("{}{}", output.stdout, output.stderr);
            assert!(shown.contains("must be a name"), "{shown}");
            assert!(!shown.contains("secret"), "{shown}");
        }
    }
}

#[suite::test(full)]
async fn a_bloated_queue_is_reported_only_if_something_holds_back_its_cleanup() {
    // The transactions of other tests would count too.
    let db = TestDatabase::on_private_server(Era::StandAlone).await;

    // The role of an operator can't see when another role's transaction began.
    let find_bloat = || {
        [Whizbang::new(&db), Whizbang::new(&db).by_owner()].map(|program| {
            let findings = findings_in(&program.args(["doctor", "-o", "json"]).run());
            findings.into_iter().find(|it| it["check"] == "queue-bloat")
        })
    };

    let other_database = db.url().replace(db.name(), "postgres");
    let mut old = <sqlx::PgConnection as sqlx::Connection>::connect(&other_database)
        .await
        .unwrap();
    let begin = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT txid_current()";
    old.execute(begin).await.unwrap();
    let pid = sqlx::query_scalar::<_, i32>("SELECT pg_backend_pid()");
    let session = format!("session {} ", pid.fetch_one(&mut old).await.unwrap());

    db.execute("ALTER TABLE wh_outbox SET (autovacuum_enabled = false)")
        .await;
    db.execute(
        "INSERT INTO wh_outbox (message_id, message_type, event_data, metadata)
         SELECT gen_random_uuid(), 'Shop.OrderPlaced', '{}', '{}' FROM generate_series(1, 10000);
         DELETE FROM wh_outbox",
    )
    .await;
    db.wait_until("SELECT pg_stat_get_dead_tuples('wh_outbox'::regclass) > 0")
        .await;
    assert_eq!(find_bloat(), [None, None], "no vacuum has tried yet");

    let mut recent = db.connect().await;
    recent
        .execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1")
        .await
        .unwrap();
    db.execute("VACUUM ANALYZE wh_outbox").await;
    let [by_operator, by_owner] = find_bloat().map(|finding| finding.unwrap().to_string());
    assert!(by_owner.contains(&session), "{by_owner}");
    assert!(!by_operator.contains("session "), "{by_operator}");

    recent.execute("COMMIT").await.unwrap();
    old.execute("COMMIT").await.unwrap();
    assert_eq!(find_bloat(), [None, None]);
}

#[suite::test(era(V0_4521))]
async fn an_operator_who_owns_the_audit_log_is_reported(db: TestDatabase) {
    let (role, url) = db.create_role().await;
    let is_reported = || {
        fetch_findings(&db, &db.url())
            .iter()
            .any(|it| it["check"] == "audit-log-owner")
    };
    db.execute(&format!(
        "DROP SCHEMA whizbang_operator CASCADE; GRANT CREATE ON DATABASE {} TO {role};
         GRANT USAGE ON SCHEMA {SCHEMA} TO {role};
         CREATE SCHEMA whizbang_operator AUTHORIZATION {role}",
        db.name()
    ))
    .await;
    let migrate = Whizbang::new(&db)
        .by_owner()
        .env("WHIZBANG_DATABASE_URL", url);
    migrate
        .args(["migrate", "run", "--reason", "r", "--yes"])
        .run()
        .expect_status(0);
    assert!(!is_reported(), "a role that only migrates is no operator");

    db.execute(&format!("GRANT UPDATE ON wh_outbox TO {role}"))
        .await;
    assert!(is_reported());

    db.execute(&format!("REASSIGN OWNED BY {role} TO CURRENT_USER"))
        .await;
    assert!(!is_reported());

    db.execute(&format!("ALTER SCHEMA whizbang_operator OWNER TO {role}"))
        .await;
    assert!(is_reported(), "the schema's owner can drop its objects");

    db.execute(&format!(
        "REASSIGN OWNED BY {role} TO CURRENT_USER;
         ALTER TABLE whizbang_operator.policy OWNER TO {role}"
    ))
    .await;
    assert!(is_reported(), "the table's owner can delete the rules");
}

#[suite::test(era(V0_4521))]
async fn a_publication_that_stops_updates_is_named(db: TestDatabase) {
    let is_reported = || {
        let findings = fetch_findings(&db, &db.operator_url());
        findings.iter().any(|it| it["check"] == "publications")
    };
    let message = db.insert(Row::outbox()).await.to_string();
    db.execute("CREATE PUBLICATION capture FOR TABLE wh_outbox")
        .await;
    assert!(!is_reported());

    db.execute("ALTER TABLE wh_outbox REPLICA IDENTITY NOTHING")
        .await;
    assert!(is_reported());

    // PostgreSQL 14 has no row filters.
    let version: i32 = db
        .scalar("SELECT current_setting('server_version_num')::int")
        .await;
    if version >= 150_000 {
        db.execute(
            "ALTER TABLE wh_outbox REPLICA IDENTITY DEFAULT;
             ALTER PUBLICATION capture SET TABLE wh_outbox WHERE (destination = 'orders')",
        )
        .await;
        assert!(is_reported());
        let park = Whizbang::new(&db).args(["park", &message, "--yes", "--reason", "r"]);
        park.run().assert_stdout_contains("replica identity");
    }
}

//! `migrate grants` prints all the grants that a reader's and an operator's commands need.

use uuid::Uuid;

use crate::migrate::{migrate, psql};
use crate::saga::repair::with_job_keys;
use crate::saga::repair::{
    database_with_checkout, insert_captured_checkout, sql_compensation_config,
};
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::upgrade::upgrade_sql;

/// Every read command that needs privileges. ID stands for a message whose stream has the same id.
const READS: &[&[&str]] = &[
    &["audit", "list"],
    &["audit", "verify"],
    &["audit", "export"],
    &["backlog"],
    &["dlq", "due"],
    &["dlq", "histogram", "--by", "reason"],
    &["dlq", "list"],
    &["dlq", "list", "--where", "t=acme"],
    &["dlq", "show", "ID"],
    &["dlq", "show", "ID", "--raw"],
    &["message", "show", "ID"],
    &["message", "show", "ID", "--payload"],
    &["migrate", "status"],
    &["operation", "list"],
    &["overview"],
    &["poison", "histogram", "--by", "reason"],
    &["poison", "list"],
    &["poison", "list", "--where", "t=acme"],
    &["stream", "blocked"],
    &["stream", "blocked", "--count-followers"],
    &["stream", "blocked", "ID"],
    &["stream", "show", "ID"],
    &["stream", "show", "--where", "t=acme"],
];

/// Creates a role with only the printed grants, in a database where every function needs a grant.
/// Returns its name and login URL.
async fn create_granted_role(db: &TestDatabase, flags: &[&str]) -> (String, String) {
    let (role, url) = db.create_role().await;
    grant(db, &role, flags);
    (role, url)
}

fn grant(db: &TestDatabase, role: &str, flags: &[&str]) {
    let grants = migrate(db, &[&["grants", "--role", role], flags].concat()).expect_status(0);
    db.psql(&grants.stdout).expect_status(0);
}

fn run_as(db: &TestDatabase, url: &str, args: &[&str]) -> Output {
    Whizbang::new(db)
        .env("WHIZBANG_DATABASE_URL", url)
        .args(args)
        .run()
}

fn change_as(db: &TestDatabase, url: &str, args: &[&str]) -> Output {
    run_as(db, url, &[args, &["--yes", "--reason", "x"]].concat())
}

/// Cuts each line where PostgreSQL's own error text begins.
fn without_server_errors(text: &str) -> String {
    text.lines()
        .filter_map(|line| line.split("permission denied").next())
        .collect::<Vec<_>>()
        .join("\n")
}

#[suite::test(full, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn read_only_commands_need_the_read_only_grants(db: TestDatabase) {
    let (role, url) = db.create_role().await;
    let id = Uuid::now_v7();
    db.insert(Row::outbox().id(id).stream(id)).await;
    db.insert(DeadLetter::outbox().source(id).stream(id)).await;

    let read = |args: &[&str]| {
        let args: Vec<String> = args
            .iter()
            .map(|word| word.replace("ID", &id.to_string()))
            .collect();

        run_as(
            &db,
            &url,
            &args.iter().map(String::as_str).collect::<Vec<_>>(),
        )
    };

    for args in READS {
        let output = read(args).expect_status(9);
        assert!(
            output.stderr.contains("whizbang migrate grants"),
            "{args:?}: {}",
            output.stderr
        );
    }

    grant(&db, &role, &["--read-only"]);
    for args in READS {
        read(args).expect_status(0);
    }

    Whizbang::new(&db)
        .args(["park", &id.to_string(), "--yes", "--reason", "x"])
        .run()
        .expect_status(0);
    read(&["audit", "show", "ID"]).expect_status(0);
    read(&["message", "show", "ID"]).expect_status(0);
}

#[suite::test(full, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_reader_can_see_what_a_filter_would_change(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_1024, Era::V0_2603, Era::V0_4521]);
    let (_, url) = create_granted_role(&db, &["--read-only"]).await;
    for table in WorkTable::ALL {
        db.insert(table.row().failed("boom: 1").attempts(11).failures(11))
            .await;
        db.insert(
            table
                .dead_letter()
                .at("-200d")
                .given_up()
                .error("System.OneException: 1"),
        )
        .await;
    }

    db.insert(DeadLetter::outbox().error("System.TwoException: 2"))
        .await;
    let before = db.checksum_wh_tables().await;

    let previews: [(&[&str], u64); 8] = [
        (&["replay", "--all", "--override-disposition"], 4),
        (&["dlq", "hold", "--table", "outbox", "--all"], 1),
        (
            &[
                "dlq",
                "hold",
                "--table",
                "outbox",
                "--error-contains",
                "Two",
            ],
            1,
        ),
        (&["dlq", "sweep", "--generation", "9"], 1),
        (&["dlq", "purge", "--older-than", "90d"], 3),
        (&["park", "--min-attempts", "10"], 3),
        (
            &["promote", "--table", "inbox", "--all", "--generation", "1"],
            1,
        ),
        (&["retry", "--error-contains", "nowhere"], 0),
    ];

    for (words, count) in previews {
        let fixed = ["--dry-run", "--reason", "r", "-o", "json"];
        let output = run_as(&db, &url, &[words, &fixed].concat()).expect_status(0);
        let summary = &output.json()["summary"];
        assert_eq!(summary["matched"], count, "{words:?}");
        assert_eq!(summary["digest"], serde_json::Value::Null, "{words:?}");
        screens.add_part(&output, "stderr", without_server_errors(&output.stderr));

        run_as(
            &db,
            &url,
            &[words, &["--dry-run", "--reason", "r", "--expect", "9"]].concat(),
        )
        .expect_status(6);
    }

    assert_eq!(db.checksum_wh_tables().await, before);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_reader_can_change_nothing(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_1024, Era::V0_2603, Era::V0_4521]);
    let (_, url) = create_granted_role(&db, &["--read-only"]).await;
    let row = db.insert(Row::outbox()).await.to_string();
    let letter = db.insert(DeadLetter::outbox()).await.to_string();
    let before = db.checksum_wh_tables().await;

    let verbs: [&[&str]; 11] = [
        &["park", &row],
        &["unpark", &row],
        &["retry", &row],
        &["release-lease", &row],
        &["promote", &row, "--generation", "v1"],
        &["replay", &letter, "--allow-out-of-order"],
        &["dlq", "hold", &letter],
        &["dlq", "unhold", &letter],
        &["dlq", "give-up", &letter],
        &["dlq", "retry-by-service", &letter],
        &["dlq", "note", &letter, "text"],
    ];

    for verb in verbs {
        let output = change_as(&db, &url, verb).expect_status(9);
        assert!(
            output.stderr.contains("whizbang migrate grants"),
            "{verb:?}: {}",
            output.stderr
        );

        let output = change_as(&db, &url, &[verb, &["--dry-run"]].concat()).expect_status(0);
        screens.add_part(&output, "stderr", without_server_errors(&output.stderr));
    }

    assert_eq!(before, db.checksum_wh_tables().await);
}

#[suite::test(full, each_era)]
async fn an_operator_can_do_everything_to_work_rows(db: TestDatabase) {
    let (role, url) = create_granted_role(&db, &[]).await;
    act_on_work_rows(&db, &url).await;

    let forged = psql(
        &db,
        &format!(
            "SET ROLE {role}; INSERT INTO whizbang_operator.audit \
             VALUES (9, now(), gen_random_uuid(), '', '', '')"
        ),
    );
    assert!(
        forged.status != 0 && forged.stderr.contains("permission denied"),
        "{}",
        forged.stderr
    );
}

#[suite::test(era(V0_2603))]
async fn a_role_is_told_what_a_newer_service_needs(db: TestDatabase) {
    let (role, url) = create_granted_role(&db, &[]).await;
    let letter = db.insert(DeadLetter::outbox()).await.to_string();
    db.execute(&upgrade_sql(&db, Era::StandAlone).await).await;

    let before = db.checksum_wh_tables().await;
    let args = ["replay", "--assume-own", "--allow-out-of-order", &letter];

    // A check can't read its table, so the replay doesn't get as far as writing.
    let unchecked = change_as(&db, &url, &args).expect_status(6);
    unchecked.assert_stdout_contains("wh_stream_purge_markers");
    let grant = unchecked.stdout.split('`').nth(1).unwrap();
    psql(&db, grant).expect_status(0);

    let refused = change_as(&db, &url, &args).expect_status(9);
    let missing = format!("GRANT USAGE ON SEQUENCE {SCHEMA}.");
    refused.assert_stderr_contains(&missing);
    assert_eq!(db.checksum_wh_tables().await, before);

    // The suggested grants are enough.
    let suggested = refused
        .stderr
        .split('`')
        .filter(|word| word.starts_with("GRANT "));
    psql(&db, &suggested.collect::<Vec<_>>().join("\n")).expect_status(0);
    change_as(&db, &url, &args).expect_status(0);
    refused.assert_stderr_contains(&role);
}

/// Runs every verb on work rows.
async fn act_on_work_rows(db: &TestDatabase, url: &str) {
    let replay: &[&str] = &[
        "replay",
        "--assume-own",
        "--allow-lossy",
        "--allow-out-of-order",
        "--reset-observations",
        "--again",
    ];

    let gone = db.insert(Row::gone_instance()).await;
    for table in WorkTable::ALL {
        let stream = Uuid::now_v7();
        let event = Uuid::now_v7();
        db.insert(Row::stored_event(stream, 1).id(event)).await;

        let row = table
            .row()
            .stream(stream)
            .event(event)
            .leased_by(gone, "-1m");
        let id = db.insert(row).await.to_string();

        let mut verbs: &[&[&str]] = &[
            &["release-lease"],
            &["park", "--accept-deletion"],
            &["unpark"],
            &["park", "--until", "+1h"],
            &["retry", "--at", "+2h"],
            &["retry", "--reset-attempts"],
            &["promote", "--generation", "v1"],
            replay,
            &[
                "promote",
                "--generation",
                "v1",
                "--let-service-recover",
                "--allow-lossy",
            ],
            replay,
            &["promote", "--generation", "v1", "--give-up"],
            &[replay, &["--override-disposition"]].concat(),
        ];

        if db.era() >= Era::V0_2624 && table == WorkTable::Inbox {
            // Only the service can replay these messages.
            verbs = &verbs[..7];
        }

        for verb in verbs {
            change_as(db, url, &[*verb, &[&*id, "--dry-run"]].concat()).expect_status(0);
            let output = change_as(db, url, &[*verb, &[&*id]].concat());
            assert_eq!(
                output.status, 0,
                "{verb:?} on {table:?}: {}{}",
                output.stdout, output.stderr
            );
        }
    }

    if db.era() >= Era::V0_2603 {
        let id = db.insert(Row::inbox().without_state()).await;
        change_as(db, url, &["retry", &id.to_string()]).expect_status(0);
        let states: i64 = db
            .scalar(&format!(
                "SELECT count(*) FROM wh_inbox_state WHERE message_id = '{id}'"
            ))
            .await;
        assert_eq!(states, 1);
    }
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn an_operator_replays_through_the_services_functions(db: TestDatabase) {
    let (role, url) = create_granted_role(&db, &[]).await;
    for table in [WorkTable::Outbox, WorkTable::Perspective] {
        let stream = Uuid::now_v7();
        let event = Uuid::now_v7();
        db.insert(Row::stored_event(stream, 1).id(event)).await;

        let id = db
            .insert(table.row().stream(stream).event(event))
            .await
            .to_string();
        change_as(&db, &url, &["promote", "--generation", "v1", &id]).expect_status(0);

        change_as(
            &db,
            &url,
            &["replay", "--assume-own", "--allow-out-of-order", &id],
        )
        .expect_status(0);
    }

    // A role that was made for an older release of the service, which lacked the function.
    db.execute(&format!(
        "REVOKE EXECUTE ON FUNCTION wh_recover_dead_letter FROM {role}"
    ))
    .await;

    let letter = db.insert(DeadLetter::outbox()).await.to_string();
    let before = db.checksum_wh_tables().await;
    let args = [
        "replay",
        "--assume-own",
        "--allow-out-of-order",
        "--allow-lossy",
        &letter,
    ];
    let refused = change_as(&db, &url, &args).expect_status(9);
    let missing = format!("GRANT EXECUTE ON FUNCTION {SCHEMA}.wh_recover_dead_letter(");
    refused.assert_stderr_contains(&missing);
    assert_eq!(db.checksum_wh_tables().await, before);
}

/// Creates a function that runs whenever a row is added to the outbox, as a replay does.
async fn run_on_store(db: &TestDatabase, body: &str) {
    db.execute(&format!(
        "CREATE FUNCTION on_store() RETURNS trigger LANGUAGE plpgsql
             AS $$ BEGIN {body}; RETURN NULL; END $$;
         CREATE TRIGGER on_store AFTER INSERT ON wh_outbox EXECUTE FUNCTION on_store()"
    ))
    .await;
}

/// Lists the privileges other than SELECT that a role has on the service's tables and functions
/// with these names.
async fn list_granted(db: &TestDatabase, role: &str, names: &str) -> Vec<String> {
    db.scalar(&format!(
        "SELECT ARRAY(
             SELECT privilege_type || ' ' || name
             FROM (SELECT grantee, privilege_type, table_name
                   FROM information_schema.table_privileges
                   UNION ALL
                   SELECT grantee, privilege_type, routine_name
                   FROM information_schema.routine_privileges) AS p (grantee, privilege_type, name)
             WHERE grantee = '{role}' AND privilege_type <> 'SELECT' AND name ~ '{names}'
             ORDER BY name, privilege_type)"
    ))
    .await
}

#[suite::test(quick, era(StandAlone))]
async fn comments_and_strings_neither_hide_nor_add_a_privilege(db: TestDatabase) {
    db.execute(
        "CREATE TABLE wh_x_counted (id int PRIMARY KEY);
         CREATE TABLE wh_x_locked (note text);
         CREATE TABLE wh_x_mentioned ();
         CREATE FUNCTION wh_x_called() RETURNS int LANGUAGE sql AS 'SELECT 1';
         CREATE FUNCTION wh_x_uncalled() RETURNS int LANGUAGE sql AS 'SELECT 1'",
    )
    .await;
    let body = "
        INSERT INTO wh_x_counted -- It's counted once; don't DELETE FROM wh_x_mentioned.
        VALUES (1) /* Not wh_x_uncalled(); */ ON CONFLICT (id) DO UPDATE SET id = 1;
        PERFORM FROM wh_x_locked WHERE note IN (';', '--', wh_x_called()::text) FOR SHARE";
    run_on_store(&db, body).await;

    let (role, url) = create_granted_role(&db, &[]).await;
    let expected = [
        "EXECUTE wh_x_called",
        "INSERT wh_x_counted",
        "UPDATE wh_x_counted",
        "UPDATE wh_x_locked",
    ];
    assert_eq!(list_granted(&db, &role, "^wh_x_").await, expected);

    let letter = db.insert(DeadLetter::outbox_since_0_2624()).await;
    let replay = ["replay", "--allow-out-of-order", &letter.to_string()];
    change_as(&db, &url, &replay).expect_status(0);
}

#[suite::test(quick, era(StandAlone))]
async fn the_grants_leave_out_the_branches_that_no_replay_takes(db: TestDatabase) {
    db.execute(
        "CREATE TABLE wh_x_archive ();
         CREATE FUNCTION _wh_start_new_generations() RETURNS void LANGUAGE sql
             AS 'DELETE FROM wh_x_archive';
         CREATE FUNCTION _wh_touch_sealed_epochs() RETURNS void LANGUAGE sql
             AS 'UPDATE wh_settings SET setting_value = setting_value'",
    )
    .await;
    let body = "PERFORM _wh_start_new_generations(), _wh_touch_sealed_epochs() WHERE random() > 1";
    run_on_store(&db, body).await;

    let (role, url) = create_granted_role(&db, &[]).await;
    let granted = list_granted(&db, &role, "^(wh_x_archive|wh_settings)$").await;
    assert_eq!(granted, [""; 0]);

    let letter = db.insert(DeadLetter::outbox_since_0_2624()).await;
    let replay = ["replay", "--allow-out-of-order", &letter.to_string()];
    change_as(&db, &url, &replay).expect_status(0);
}

#[suite::test(quick, era(V0_4521))]
async fn an_operator_may_call_the_fetch_that_the_workers_use(db: TestDatabase) {
    for fetch in ["fetch_outbox_batch", "fetch_outbox_batch_in_stream_order"] {
        db.execute(&format!(
            "DROP FUNCTION IF EXISTS {fetch};
             CREATE FUNCTION {fetch}() RETURNS int LANGUAGE sql AS 'SELECT 1'"
        ))
        .await;

        let (operator, _) = create_granted_role(&db, &[]).await;
        let granted = list_granted(&db, &operator, "^fetch_outbox").await;
        assert_eq!(granted, [format!("EXECUTE {fetch}")]);
    }

    let (reader, _) = create_granted_role(&db, &["--read-only"]).await;
    assert_eq!(list_granted(&db, &reader, "^fetch_outbox").await, [""; 0]);
}

#[suite::test(each_era(V0_962, StandAlone))]
async fn every_kind_of_role_can_read_the_recorded_versions(db: TestDatabase) {
    for kind in ["", "--read-only", "--approver", "--requester", "--runner"] {
        let (role, _) = create_granted_role(&db, &Vec::from_iter(kind.split_whitespace())).await;
        let can_read =
            format!("SELECT has_table_privilege('{role}', 'wh_schema_versions', 'SELECT')");
        assert!(db.scalar::<bool>(&can_read).await, "{kind}");
    }
}

#[suite::test]
async fn an_operator_can_repair_sagas() {
    let (db, to_undo) = database_with_checkout("PAID").await;
    let to_complete = insert_captured_checkout(&db, 2, "WAITING").await;
    let to_sweep = insert_captured_checkout(&db, 3, "PAID").await;
    db.insert(Row::outbox().stream(to_undo.parse().unwrap()))
        .await;

    let url = db.operator_url();
    let config = with_job_keys(&sql_compensation_config())
        .replace("messages = ", "repair = \"compensate\"\nmessages = ");
    let act = |url: &str, args: &[&str]| {
        let program = Whizbang::new(&db)
            .env("WHIZBANG_DATABASE_URL", url)
            .config(&config);
        program.args(args).args(["--reason", "x", "--yes"]).run()
    };

    act(&url, &["saga", "compensate", &to_undo]).expect_status(0);
    act(&url, &["saga", "complete", &to_complete]).expect_status(5);

    let planned: String = db
        .scalar(
            "SELECT operation_id::text FROM whizbang_operator.operations WHERE action = 'complete'",
        )
        .await;
    act(&db.url(), &["operation", "approve", &planned]).expect_status(0);
    act(&url, &["operation", "apply", &planned]).expect_status(0);
    act(&url, &["reconcile", "checkout", "--apply"]).expect_status(0);

    let swept_sql = format!("SELECT state FROM checkouts WHERE id = '{to_sweep}'");
    assert_eq!(db.scalar::<String>(&swept_sql).await, "COMPENSATED");
}

#[suite::test(each_era)]
async fn an_operator_can_do_everything_to_dead_letters(db: TestDatabase) {
    let (_, url) = create_granted_role(&db, &[]).await;
    let id = db.insert(DeadLetter::outbox()).await.to_string();
    let [lossy, unordered] = ["--allow-lossy", "--allow-unknown-order"];
    let verbs: &[&[&str]] = &[
        &["dlq", "hold", &id],
        &["dlq", "unhold", &id, lossy, unordered],
        &[
            "dlq",
            "retry-by-service",
            &id,
            "--at",
            "+1h",
            lossy,
            unordered,
        ],
        &["dlq", "retry-by-service", &id, lossy, unordered],
        &["dlq", "note", &id, "called the broker team"],
        &["dlq", "sweep", "--generation", "v2", lossy, unordered],
        &["dlq", "give-up", &id],
        &["dlq", "purge", "--older-than", "1us"],
    ];

    for verb in verbs {
        change_as(&db, &url, &[*verb, &["--dry-run"]].concat()).expect_status(0);
        let output = change_as(&db, &url, verb);
        assert_eq!(
            output.status, 0,
            "{verb:?}: {}{}",
            output.stdout, output.stderr
        );
    }

    edit_a_dead_letter(&db, &url).await;

    let purge: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations WHERE action = 'purge'")
        .await;
    change_as(&db, &url, &["dlq", "restore", &purge.to_string()]).expect_status(0);

    replay_in_every_way(&db, &url).await;
}

async fn edit_a_dead_letter(db: &TestDatabase, url: &str) {
    let edited = db.insert(DeadLetter::outbox()).await.to_string();
    Whizbang::new(db)
        .env("WHIZBANG_DATABASE_URL", url)
        .args(["dlq", "edit", &edited, "--body", "-"])
        .args(["--assume-own", "--allow-lossy", "--allow-out-of-order"])
        .args(["--yes", "--reason", "x"])
        .stdin("{}")
        .run()
        .expect_status(0);
}

/// Replays by a filter, a message with two dead letters, and a dead letter from the broker.
async fn replay_in_every_way(db: &TestDatabase, url: &str) {
    db.insert(DeadLetter::outbox().message_type("Many.Placed"))
        .await;
    db.insert(DeadLetter::outbox().message_type("Many.Placed"))
        .await;

    let many = [
        "replay",
        "--type",
        "Many.*",
        "--assume-own",
        "--allow-lossy",
        "--allow-out-of-order",
    ];
    change_as(db, url, &[&many[..], &["--dry-run"]].concat()).expect_status(0);
    change_as(db, url, &many).expect_status(0);

    let message = Uuid::now_v7();
    db.insert(
        DeadLetter::outbox_without_stream()
            .source(message)
            .at("-2h"),
    )
    .await;
    db.insert(
        DeadLetter::outbox_without_stream()
            .source(message)
            .at("-1h"),
    )
    .await;
    db.insert(Row::deduplication(message, 3)).await;

    let id = message.to_string();
    let supersede = [
        "replay",
        &id,
        "--supersede-older",
        "--assume-own",
        "--again",
    ];
    change_as(db, url, &supersede).expect_status(0);

    if db.era() != Era::V0_962 && db.era() < Era::V0_2624 {
        let broker = db.insert(DeadLetter::broker()).await.to_string();
        change_as(
            db,
            url,
            &["replay", &broker, "--assume-own", "--allow-lossy"],
        )
        .expect_status(0);
    }
}

#[suite::test]
async fn the_grants_revoke_what_a_restore_has_given_to_public() {
    let db = TestDatabase::empty().await;
    let as_owner = |line: &str| {
        let program = Whizbang::without_database().env("WHIZBANG_DATABASE_URL", db.url());
        program.args(line.split(' ')).run().expect_status(0)
    };
    as_owner("migrate run --stand-alone --schema orders --reason r --yes");

    let public_sql = "SELECT array_agg(proname::text ORDER BY proname) FROM pg_proc
                      WHERE pronamespace = 'whizbang_operator'::regnamespace
                        AND has_function_privilege('public', oid, 'EXECUTE')";
    let as_migrated: Vec<String> = db.scalar(public_sql).await;
    let find_problem = || {
        let findings = as_owner("doctor -o json").json();
        let mut findings = findings["data"].as_array().unwrap().iter();
        findings
            .find(|finding| finding["check"] == "public-functions")
            .cloned()
    };
    assert_eq!(find_problem(), None);

    let restore = "GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA whizbang_operator TO PUBLIC";
    db.execute(restore).await;
    let problem = find_problem().unwrap();
    assert_eq!(problem["status"], "problem");
    db.execute(problem["remedies"][1].as_str().unwrap()).await;
    assert_eq!(db.scalar::<Vec<String>>(public_sql).await, as_migrated);

    db.execute(restore).await;
    let (role, _) = db.create_role().await;
    let grants = as_owner(&format!("migrate grants --read-only --role {role}"));
    psql(&db, &grants.stdout).expect_status(0);
    assert_eq!(db.scalar::<Vec<String>>(public_sql).await, as_migrated);
}

#[suite::test]
async fn default_privileges_make_nobody_an_approver_or_a_requester() {
    let db = TestDatabase::empty().await;
    let (role, _) = db.create_role().await;
    db.execute(&format!(
        "ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO {role}"
    ))
    .await;
    super::run(&db, &["--stand-alone", "--schema", SCHEMA]).expect_status(0);
    let count_abilities = format!(
        "SELECT count(*) FROM pg_proc WHERE proname IN ('decide_operation', 'submit_request')
           AND has_function_privilege('{role}', oid, 'EXECUTE')"
    );
    let find_revocation = || {
        let doctor = Whizbang::new(&db).by_owner().args(["doctor"]).run().stdout;
        let start = doctor.find("REVOKE ALL ON FUNCTION")?;
        doctor[start..]
            .split_inclusive(';')
            .next()
            .map(str::to_owned)
    };
    assert_eq!(db.scalar::<i64>(&count_abilities).await, 0);
    assert_eq!(find_revocation(), None);

    // This is what an earlier version has left.
    db.execute(&format!(
        "GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA whizbang_operator TO {role}"
    ))
    .await;
    db.execute(&find_revocation().unwrap()).await;
    assert_eq!(db.scalar::<i64>(&count_abilities).await, 0);

    grant(&db, &role, &["--approver"]);
    assert_eq!(db.scalar::<i64>(&count_abilities).await, 1);
    assert_eq!(find_revocation(), None);
}

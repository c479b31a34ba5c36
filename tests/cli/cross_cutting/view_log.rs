//! Viewing a message body in production is recorded by every command, and recording never blocks
//! the viewer.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

/// The program with a profile for `environment`.
fn command_in_environment(
    environment: &str,
    url: &str,
    db: &TestDatabase,
    args: &[&str],
) -> Whizbang {
    let profile = format!(
        "[profile.p]\nurl = '{url}'\nschema = 'orders_svc'\nenvironment = '{environment}'\n"
    );
    let program = Whizbang::new(db)
        .without_env("WHIZBANG_DATABASE_URL")
        .config(&profile);
    program.args(["--profile", "p"]).args(args)
}

fn production_command(db: &TestDatabase, args: &[&str]) -> Whizbang {
    command_in_environment("production", &db.operator_url(), db, args)
}

/// Fetches the recorded views of message bodies that match `extra_args`, newest first.
fn fetch_recorded_views(db: &TestDatabase, extra_args: &[&str]) -> Vec<Value> {
    let list = [
        &["audit", "list", "--action", "look", "-o", "json"],
        extra_args,
    ]
    .concat();
    let listed = Whizbang::new(db).args(list).run().expect_status(0).json();
    listed["data"].as_array().unwrap().clone()
}

async fn insert_dead_letter(db: &TestDatabase) -> (String, String) {
    let message = Uuid::now_v7();
    let body = json!({"p": {"sku": "A-1", "customer": {"name": "Maria Lopez"}}});
    let letter = db
        .insert(
            DeadLetter::outbox_without_stream()
                .source(message)
                .body(body),
        )
        .await;
    (message.to_string(), letter.to_string())
}

#[suite::test(full, any_era)]
async fn whatever_shows_a_body_in_production_leaves_a_record(db: TestDatabase) {
    let mut screens = Screens::new();
    let (message, letter) = insert_dead_letter(&db).await;
    let (_, other) = insert_dead_letter(&db).await;
    production_command(
        &db,
        &["dlq", "note", &letter, "seen", "--reason", "r", "--yes"],
    )
    .run()
    .expect_status(0);

    let edit = [
        "dlq",
        "edit",
        &letter,
        "--body",
        "-",
        "--allow-lossy",
        "--dry-run",
    ];

    let commands: [&[&str]; 9] = [
        &["message", "show", &message, "--payload"],
        &["message", "show", &letter, "--raw", "-o", "json"],
        &["message", "report", &message],
        &["dlq", "show", &letter, "--payload"],
        &["dlq", "diff", &letter, &other],
        &["dlq", "export", &letter],
        &["dlq", "export", &message, "-o", "csv"],
        &["audit", "show", &letter, "--raw"],
        &edit,
    ];

    for (index, command) in commands.into_iter().enumerate() {
        let reason = format!("look {index}");
        let program = production_command(&db, &[command, &["--reason", &reason]].concat());
        let shown = program.stdin(r#"{"sku": "A-2"}"#).run();
        shown.expect_status(0);

        let records = fetch_recorded_views(
            &db,
            &["--target", if index % 2 == 0 { &letter } else { &message }],
        );
        assert_eq!(
            (records.len(), &records[0]["reason"]),
            (index + 1, &json!(reason)),
            "{command:?}"
        );
    }

    for quiet in [
        &["message", "show", &message][..],
        &["dlq", "show", &letter],
        &["dlq", "list"],
    ] {
        production_command(&db, quiet).run().expect_status(0);
    }

    assert_eq!(fetch_recorded_views(&db, &[]).len(), commands.len());

    let records_with_body: i64 = db
        .scalar("SELECT count(*) FROM whizbang_operator.audit WHERE body LIKE '%Maria%'")
        .await;
    assert_eq!(
        records_with_body, 0,
        "what was seen is no part of the record"
    );

    production_command(&db, &["audit", "verify"])
        .run()
        .expect_status(0);
    assert_view_is_not_a_change(&mut screens, &db, &message, &letter);
}

/// Asserts that a recorded view is not on the message's timeline and cannot be undone.
fn assert_view_is_not_a_change(
    screens: &mut Screens,
    db: &TestDatabase,
    message: &str,
    letter: &str,
) {
    let timeline = production_command(db, &["message", "show", message, "-o", "json"])
        .run()
        .json();
    assert!(
        !timeline["data"][0]["timeline"].to_string().contains("look"),
        "{timeline}"
    );

    let undone = production_command(db, &["undo", "--reason", "r", "--yes"])
        .run()
        .expect_status(0);
    screens.add(&undone);

    let look = fetch_recorded_views(db, &[])[0]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let refused = production_command(db, &["undo", &look, "--reason", "r", "--yes"])
        .run()
        .expect_status(6);
    screens.add(&refused);

    let shown = production_command(db, &["audit", "show", &look])
        .run()
        .expect_status(0);
    let line = shown.stdout.lines().find(|line| line.contains(letter));
    screens.add_part(&shown, "what was seen", line.unwrap());
}

#[suite::test(era(V0_1024))]
async fn the_record_has_no_value_of_a_key_that_the_configuration_redacts(db: TestDatabase) {
    db.insert(DeadLetter::outbox().metadata(json!({"iban": "DE89370400"})))
        .await;

    let hold = [
        "dlq",
        "hold",
        "--where",
        "iban=DE89370400",
        "--reason",
        "disputed",
        "--yes",
    ];

    Whizbang::new(&db)
        .config("[redact]\nkeys = ['iban']")
        .args(hold)
        .run()
        .expect_status(0);

    let recorded: String = db
        .scalar("SELECT o::text FROM whizbang_operator.operations AS o")
        .await;
    assert!(
        recorded.contains("iban=[redacted]") && !recorded.contains("DE89"),
        "{recorded}"
    );
}

#[suite::test(era(V0_1024))]
async fn an_export_is_recorded_by_its_filter_and_its_number(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_dead_letter(&db).await;
    insert_dead_letter(&db).await;

    let where_flag = ["--where", "payload.customer.name=Maria Lopez"];
    production_command(&db, &[&["dlq", "export"], &where_flag[..]].concat())
        .run()
        .expect_status(0);

    let selection: Value = db
        .scalar("SELECT selection FROM whizbang_operator.operations WHERE action = 'look'")
        .await;
    let filter = json!({"where": ["payload.customer.name=[redacted]"]});
    assert_eq!(selection, json!({"filter": filter, "messages": 2}));

    let listed = Whizbang::new(&db)
        .args(["audit", "list"])
        .run()
        .expect_status(0);

    screens.add(&listed);
}

#[suite::test(quick, era(V0_1024))]
async fn the_policy_says_where_looks_are_recorded(db: TestDatabase) {
    let mut screens = Screens::new();
    let (message, _) = insert_dead_letter(&db).await;
    let look = |environment: &str| {
        let shown = command_in_environment(
            environment,
            &db.operator_url(),
            &db,
            &["message", "show", &message, "--payload"],
        )
        .run();
        assert!(!shown.expect_status(0).stderr.contains("not recorded"));
        fetch_recorded_views(&db, &[]).len()
    };

    let set = |args: &[&str]| {
        let fixed = ["--reason", "agreed", "--yes"];
        let set = Whizbang::new(&db)
            .by_owner()
            .args(["policy", "set", "look"])
            .args(args)
            .args(fixed);
        set.run().expect_status(0)
    };
    assert_eq!((look("staging"), look("prod")), (0, 1));

    set(&["--never", "--environment", "production"]);
    assert_eq!(look("production"), 1);

    screens.add(&set(&["--over", "0"]));
    assert_eq!((look("staging"), look("production")), (2, 3));

    set(&["--over", "1"]);
    assert_eq!(look("staging"), 3);
}

#[suite::test(era(V0_1024))]
async fn a_look_that_cannot_be_recorded_proceeds_with_a_warning(db: TestDatabase) {
    let mut screens = Screens::new();
    let (message, _) = insert_dead_letter(&db).await;
    let look = |environment: &str, url: &str| -> Output {
        let shown = command_in_environment(
            environment,
            url,
            &db,
            &["message", "show", &message, "--payload"],
        )
        .run();
        let shown = shown.expect_status(0);
        shown.assert_stdout_contains("A-1");
        shown
    };

    let assert_warns = |url: &str, why: &str| {
        let stderr = look("production", url).stderr;
        assert!(
            stderr.contains("warning: ") && stderr.contains(why),
            "{why}: {stderr}"
        );
    };

    // A read-only role can record a view without any privilege to change data.
    let (role, reader) = db.create_role().await;
    let grants = Whizbang::new(&db)
        .args(["migrate", "grants", "--read-only", "--role", &role])
        .run();
    db.execute(&grants.expect_status(0).stdout).await;
    look("production", &reader).assert_stderr_contains("now marked as production");
    assert_eq!(fetch_recorded_views(&db, &[])[0]["database_role"], role);

    let read_only = format!(
        "{}&options=-c%20default_transaction_read_only%3Don",
        db.operator_url()
    );
    assert_warns(&read_only, "read-only transaction");

    let mut busy = db.connect().await;
    sqlx::raw_sql("BEGIN; SELECT FROM whizbang_operator.audit_head FOR UPDATE")
        .execute(&mut busy)
        .await
        .unwrap();
    assert_warns(&db.operator_url(), "lock");
    sqlx::raw_sql("ROLLBACK").execute(&mut busy).await.unwrap();

    db.execute(&format!(
        "REVOKE ALL ON SCHEMA whizbang_operator FROM {role}"
    ))
    .await;
    assert_warns(&reader, "whizbang migrate grants");

    db.execute("DROP FUNCTION whizbang_operator.record_look")
        .await;
    screens.add_stderr(&look("production", &db.operator_url()));

    db.execute("DROP SCHEMA whizbang_operator CASCADE").await;
    assert_warns(&db.operator_url(), "whizbang migrate run");
    assert!(
        !look("staging", &db.operator_url())
            .stderr
            .contains("warning"),
        "the policy begins with production alone"
    );
}

#[suite::test(any_era)]
async fn a_payload_column_is_redacted_and_counts_as_a_view(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let body = json!({"p": {"sku": "A-1", "customer": {"name": "Maria Lopez"}}});
    let failing = Row::outbox().stream(stream).attempts(12).failed("down");
    let failing = failing.scheduled_in("1m").body(body);
    let message = db.insert(failing).await.to_string();
    db.insert(Row::outbox().stream(stream)).await;
    let (_, letter) = insert_dead_letter(&db).await;

    let list = |command: &str, columns: &str| {
        let line = format!("{command} -o json --columns {columns}");
        production_command(&db, &Vec::from_iter(line.split(' '))).run()
    };
    list("dlq list", "dead_letter_id").expect_status(0);
    list("dlq list", "payload..sku").expect_status(2);
    list("dlq groups", "payload.sku").expect_status(2);
    assert!(fetch_recorded_views(&db, &[]).is_empty());

    for (command, id) in [
        ("dlq list", &letter),
        ("dlq due", &letter),
        ("poison list", &message),
        ("stream blocked", &message),
        (&format!("stream show {stream}"), &message),
    ] {
        let view_count = fetch_recorded_views(&db, &["--target", id]).len();
        let listed = list(command, "payload.sku,payload.customer.name,payload.absent");
        assert_eq!(
            listed.expect_status(0).json()["data"][0],
            json!({
                "payload.sku": "A-1",
                "payload.customer.name": "[redacted]",
                "payload.absent": null,
            }),
            "{command}"
        );

        let views = fetch_recorded_views(&db, &["--target", id]);
        assert_eq!(views.len(), view_count + 1, "{command}");
    }
}

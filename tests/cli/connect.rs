//! `whizbang connect`, and the profile settings for teams: `url_from`, `password_command` and
//! `trace_url`.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::json;

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

/// Returns an Npgsql connection string for the database, and the password separately.
fn npgsql_connection(db: &TestDatabase) -> (String, String) {
    let url = url::Url::parse(&db.tcp_url()).unwrap();
    let host = url.host_str().unwrap();
    let port = url.port().unwrap();
    let user = url.username();

    (
        format!(
            "Host={host};Port={port};Username={user};Database={}",
            db.name()
        ),
        url.password().unwrap().to_owned(),
    )
}

fn connection_string_with_password(db: &TestDatabase) -> String {
    let (string, password) = npgsql_connection(db);
    format!("{string};Password={password}")
}

fn write_file(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
}

/// Creates a .NET solution with one service, whose real connection string is in its user secrets.
fn create_solution(db: &TestDatabase, home: &Path) -> PathBuf {
    let project = home.join("shop/src/Orders");
    let settings = "\u{feff}{ // checked in\n \"ConnectionStrings\": { \"orders-db\": \
                    \"Host=db.invalid;Database=orders\", \"cache\": \"localhost:6379\", }, }";
    write_file(&project.join("appsettings.json"), settings);
    write_file(&project.join("bin/Debug/appsettings.json"), settings);
    write_file(
        &project.join("Orders.csproj"),
        "<Project><UserSecretsId>id-1</UserSecretsId></Project>",
    );

    let secrets = json!({"ConnectionStrings:orders-db": connection_string_with_password(db)});
    write_file(
        &home.join(".microsoft/usersecrets/id-1/secrets.json"),
        &secrets.to_string(),
    );

    home.join("shop")
}

fn config_path(program: &Whizbang) -> PathBuf {
    program.home().join("config/whizbang/config.toml")
}

#[suite::test(quick)]
async fn a_profile_refers_to_the_string_that_the_service_would_use() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let before = "# my settings\r\n[redact]\r\nkeys = [\"iban\"]  # keep";
    let program = Whizbang::without_database()
        .config(before)
        .env("DOTNET_ENVIRONMENT", "Development");
    let dir = create_solution(&db, program.home());
    let home = program.home().to_owned();
    let config = config_path(&program);
    let program = program
        .args(["connect", "--name", "orders", "--yes", "-o", "json"])
        .args([&dir]);

    let saved = program.run().expect_status(0).json()["data"][0].clone();
    assert_eq!(saved["schema"], "orders_svc");
    assert_eq!(saved["environment"], json!(null));
    assert_eq!(saved["default"], true);

    let text = fs::read_to_string(&config).unwrap();
    assert!(
        text.contains(before)
            && text.contains("secrets.json")
            && !text.contains(&npgsql_connection(&db).1),
        "{text}"
    );

    let list = Whizbang::without_database()
        .env("WHIZBANG_CONFIG", &config)
        .args(["dlq", "list"]);
    list.run().expect_status(0);
    assert!(
        program
            .run()
            .expect_status(2)
            .stderr
            .contains("already has a profile named orders")
    );
    assert_eq!(fs::read_to_string(&config).unwrap(), text);

    write_file(&home.join(".microsoft/usersecrets/id-1/secrets.json"), "{}");
    assert!(
        list.run()
            .expect_status(78)
            .stderr
            .contains("ConnectionStrings:orders-db, which is not in")
    );
}

#[suite::test]
async fn the_environment_flag_chooses_the_string_as_dotnet_would() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let program = Whizbang::without_database();
    let project = program.home().join("Billing.Api");
    let settings =
        |string: &str| json!({"ConnectionStrings": {"DefaultConnection": string}}).to_string();
    write_file(
        &project.join("appsettings.json"),
        &settings("Host=db.invalid;Database=billing"),
    );
    write_file(
        &project.join("appsettings.Development.json"),
        &settings(&connection_string_with_password(&db)),
    );
    write_file(&project.join("Billing.Api.csproj"), "<Project/>");

    let connect = [
        "connect",
        "Billing.Api/Billing.Api.csproj",
        "--environment",
        "Development",
        "--yes",
        "-o",
        "json",
    ];
    let saved = program.args(connect).run().expect_status(0).json()["data"][0].clone();
    assert_eq!(saved["profile"], "billing-api");
    assert_eq!(saved["source"], "appsettings.Development.json");
}

#[suite::test]
async fn a_parameter_that_cannot_be_honoured_is_overridden_only_on_request() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let program = Whizbang::without_database();
    let config = config_path(&program);
    let string = connection_string_with_password(&db) + ";Check Certificate Revocation=true";
    let settings = json!({"ConnectionStrings": {"orders": string}});
    write_file(
        &program.home().join("appsettings.json"),
        &settings.to_string(),
    );

    let program = program.args(["connect", "--yes"]);
    program
        .run()
        .expect_status(78)
        .assert_stderr_contains("--set");
    assert!(!config.exists());

    let program = program.args(["--set", "Check Certificate Revocation="]);
    let output = program.run().expect_status(0);
    output.assert_stderr_contains("orders from appsettings.json");

    Whizbang::without_database()
        .env("WHIZBANG_CONFIG", &config)
        .args(["dlq", "list"])
        .run()
        .expect_status(0);
}

#[suite::test]
async fn on_a_terminal_the_user_chooses() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let program = Whizbang::without_database();
    let dir = create_solution(&db, program.home());
    let config = config_path(&program);
    let program = program.args(["connect"]).args([dir]);

    let mut terminal = program.spawn_on_terminal_with_size(24, 200);
    terminal.expect("secrets.json");
    terminal.send("j\r");
    terminal.expect("Profile name");
    terminal.send("\r");
    terminal.expect("Is this production?");
    terminal.send_line("y");
    terminal.finish().expect_status(0);

    let text = fs::read_to_string(config).unwrap();
    assert!(
        text.contains("[profile.orders-db]") && text.contains("environment = \"production\""),
        "{text}"
    );
}

#[suite::test]
async fn variables_of_aspire_and_app_service_are_found_and_nothing_is_guessed() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let connect = |extra_args: &[&str]| {
        let program = Whizbang::without_database()
            .env(
                "POSTGRESQLCONNSTR_orders",
                connection_string_with_password(&db),
            )
            .env(
                "ConnectionStrings__orders-init",
                "Host=db.invalid;Database=orders",
            )
            .env("CHAT_DB_URI", "postgresql://127.0.0.1:1/chat");
        let home = program.home().to_owned();
        let config = config_path(&program);
        let output = program.args(["connect"]).args([home]).args(extra_args);

        (output.run(), fs::read_to_string(config).unwrap_or_default())
    };

    let (output, saved) = connect(&["--yes"]);
    let stderr = output.expect_status(2).stderr;
    assert!(
        stderr.contains("chat-db in $CHAT_DB_URI")
            && !stderr.contains("orders-init")
            && saved.is_empty(),
        "{stderr}"
    );

    let (output, saved) = connect(&["--yes", "--connection", "chat-db"]);
    assert_eq!(output.status, 8);
    assert_eq!(saved, "", "a profile that doesn't work is not saved");

    let (output, saved) = connect(&["--yes", "--connection", "ORDERS"]);
    output.expect_status(0);
    assert!(
        saved.contains("url_from = { env = \"POSTGRESQLCONNSTR_orders\" }"),
        "{saved}"
    );
    assert_eq!(connect(&[]).0.status, 2, "there is no terminal");
}

#[suite::test]
async fn the_search_path_chooses_among_several_services() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.execute(
        "CREATE SCHEMA billing;
         CREATE TABLE billing.wh_outbox ();
         CREATE TABLE billing.wh_service_instances ()",
    )
    .await;

    let list = |more: &str| {
        Whizbang::without_database()
            .env(
                "WHIZBANG_DATABASE_URL",
                connection_string_with_password(&db) + more,
            )
            .args(["dlq", "list"])
            .run()
    };

    list("").expect_status(2);
    list(";Search Path=public,orders_svc,billing").expect_status(0);
}

fn profile_config(db: &TestDatabase, password_command: &str) -> String {
    format!(
        "default_profile = 'p'\n[profile.p]\nurl = '{};Password=stale'\n\
         password_command = '{password_command}'",
        npgsql_connection(db).0
    )
}

#[suite::test]
async fn each_new_connection_gets_a_fresh_token() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let (role, _) = db.create_role().await;

    db.execute(&format!(
        "GRANT pg_read_all_data TO {role}; ALTER ROLE {role} PASSWORD 'a&b=1'"
    ))
    .await;

    let program = Whizbang::without_database().config(&format!(
        "{}\nuser = '{role}'",
        profile_config(&db, "cat ~/token")
    ));
    let token = program.home().join("token");
    write_file(&token, "a&b=1\n");

    let program = program.args(["watch", "-o", "ndjson", "--every", "500ms"]);
    let running = program.spawn();
    let sessions = format!("FROM pg_stat_activity WHERE usename = '{role}' AND state = 'idle'");
    db.wait_until(&format!(
        "SELECT count(*) > 0 {sessions} AND query = 'ROLLBACK' AND now() - backend_start > '2s'"
    ))
    .await;
    write_file(&token, "second\n");
    db.execute(&format!("ALTER ROLE {role} PASSWORD 'second'"))
        .await;

    let renewed: String = db.scalar("SELECT now()::text").await;
    db.execute(&format!(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{role}'"
    ))
    .await;
    db.wait_until(&format!(
        "SELECT count(*) > 0 {sessions} AND backend_start > '{renewed}'"
    ))
    .await;
    running.signal(nix::sys::signal::Signal::SIGTERM);
    assert!(!running.wait().stderr.contains("second"));

    write_file(&token, "expired\n");
    let stderr = program.run().expect_status(8).stderr;
    assert!(
        stderr.contains("came from password_command") && !stderr.contains("expired"),
        "{stderr}"
    );
}

#[suite::test]
async fn a_password_command_may_prompt_only_on_a_terminal() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let config = profile_config(&db, "echo Token: >&2; read token && echo $token");
    let program = Whizbang::without_database()
        .config(&config)
        .args(["dlq", "list"]);
    let mut terminal = program.spawn_on_terminal();
    terminal.expect("Token:");
    terminal.send(&format!("{}\r", npgsql_connection(&db).1));
    terminal.finish().expect_status(0);

    let stderr = program
        .stdin(npgsql_connection(&db).1 + "\n")
        .run()
        .expect_status(78)
        .stderr;
    assert!(
        stderr.contains("the password_command of profile p"),
        "{stderr}"
    );
}

#[suite::test]
async fn a_message_links_to_its_trace() {
    const TRACE: &str = "4bf92f3577b34da6a3ce929d0e0e4736";

    let db = TestDatabase::new(Era::StandAlone).await;
    let metadata =
        json!({"traceparent": format!("00-{TRACE}-00f067aa0ba902b7-01"), "CorrelationId": "a b&c"});
    let traced = db
        .insert(DeadLetter::outbox().metadata(metadata))
        .await
        .to_string();
    let untraced = DeadLetter::outbox().metadata(json!({})).body(json!({}));
    let untraced = db.insert(untraced).await.to_string();
    let config = format!(
        "default_profile = 'p'\n[profile.p]\nurl = '{}'\n\
         trace_url = 'https://traces.example/{{trace_id}}?c={{correlation_id}}'",
        db.url()
    );
    let run = |args: &[&str]| {
        Whizbang::without_database()
            .config(&config)
            .args(args)
            .run()
            .expect_status(0)
    };

    let link = format!("https://traces.example/{TRACE}?c=a%20b%26c");
    assert_eq!(
        run(&["message", "show", &traced, "-o", "json"]).json()["data"][0]["trace_url"],
        link
    );
    assert!(
        run(&["message", "report", &traced])
            .stdout
            .contains(&format!("- trace: <{link}>"))
    );
    assert!(
        run(&["message", "show", &untraced, "-o", "json"]).json()["data"][0]["trace_url"].is_null()
    );
}

/// Every connection string in the manual and in the manifests is accepted as it is written.
#[suite::test]
fn the_shipped_connection_strings_are_valid() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let folders = ["docs", "docs/jobs", "docs/tasks", "packaging/kubernetes"]
        .map(|folder| fs::read_dir(root.join(folder)).unwrap());
    let files = folders
        .into_iter()
        .flatten()
        .map(|entry| entry.unwrap().path())
        .chain([root.join("README.md")]);
    let text: String = files
        .filter_map(|file| fs::read_to_string(file).ok())
        .collect();
    let pattern = regex_lite::Regex::new(
        r#"(jdbc:)?postgres(ql)?://[^\s'"`]*example[^\s'"`]*|Host=[^'"`\n]+"#,
    )
    .unwrap();
    let strings: Vec<&str> = pattern
        .find_iter(&text)
        .map(|found| found.as_str())
        .collect();
    assert!(strings.len() >= 8, "{strings:?}");

    let certificate = root.join("tests/fixtures/certificates/version_1.pem");
    let file = regex_lite::Regex::new(r"sslrootcert=[^&]*\.pem").unwrap();
    for string in strings {
        let string = file.replace(string, format!("sslrootcert={}", certificate.display()));
        Whizbang::without_database()
            .env("WHIZBANG_DATABASE_URL", &*string)
            .args(["config", "check"])
            .run()
            .expect_status(0);
    }
}

#[suite::test]
async fn the_cron_job_runs_with_the_services_own_connection_string() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(crate::support::row::Row::live_instance()).await;
    let manifest = include_str!("../../packaging/kubernetes/cronjob.yaml");
    let args = manifest
        .lines()
        .find_map(|line| line.trim().strip_prefix("args: [")?.strip_suffix(']'))
        .unwrap();
    let variable = manifest
        .lines()
        .find_map(|line| line.trim().strip_prefix("- name: WHIZBANG_"))
        .unwrap();
    let string =
        connection_string_with_password(&db) + ";Maximum Pool Size=50;Search Path=orders_svc";

    let program = Whizbang::without_database()
        .env(format!("WHIZBANG_{variable}"), string)
        .without_env("HOME");
    assert!(
        program
            .args(args.split(", "))
            .run()
            .expect_status(0)
            .stdout
            .starts_with("WHIZBANG OK")
    );
}

#[suite::test]
async fn a_database_without_tables_gets_no_hint_that_acts_on_another() {
    let db = TestDatabase::empty().await;
    let program = Whizbang::without_database();
    let file = program.home().join(".env");
    let string = connection_string_with_password(&db);
    write_file(&file, &format!("ConnectionStrings__orders={string}"));

    let refused = program.args(["connect", "--yes"]).args([&file]).run();
    let refused = refused.expect_status(7);
    assert!(refused.stderr.contains(db.name()), "{refused:?}");
    assert!(!refused.stderr.contains("`whizbang "), "{refused:?}");
}

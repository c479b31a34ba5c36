//! `config show` and `config check`: what the settings are, without a database.

use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

const CONFIG: &str = r#"
[profile.live]
url = "postgresql://oncall:hunter2@db.example/orders"
environment = "production"
schema = "orders_svc"
"#;

#[suite::test(quick)]
fn show_prints_each_value_and_its_origin_but_no_password() {
    let mut screens = Screens::new();
    let program = Whizbang::without_database()
        .config(CONFIG)
        .env("WHIZBANG_TICKET", "INC-1");

    let output = program
        .args(["config", "show", "--origin", "--profile", "live"])
        .run()
        .expect_status(0);

    let line = |key: &str| {
        let found = output.stdout.lines().find(|line| line.starts_with(key));
        found
            .unwrap_or_else(|| panic!("{key} in {}", output.stdout))
            .to_owned()
    };
    assert!(line("host ").contains("db.example"));
    screens.add_part(&output, "host line", line("host "));
    assert!(line("ticket").contains("WHIZBANG_TICKET"));
    assert!(
        line("statement_timeout").contains("30s") && line("statement_timeout").contains("default")
    );
    assert!(!output.stdout.contains("hunter2"));
}

/// Scripts select a setting by its name, so the names are as stable as JSON fields.
#[suite::test(quick)]
fn show_keeps_the_released_names_of_the_settings() {
    let released = [
        "profile",
        "environment",
        "host",
        "hostaddr",
        "port",
        "target_session_attrs",
        "load_balance_hosts",
        "database",
        "user",
        "password",
        "sslmode",
        "protection",
        "sslrootcert",
        "sslcert",
        "sslkey",
        "options",
        "schema",
        "trace_url",
        "partial_view",
        "library_sagas",
        "statement_timeout",
        "lock_timeout",
        "connect_timeout",
        "timeout",
        "actor",
        "reason",
        "ticket",
        "retention_items",
        "redact_keys",
        "invariants",
        "sagas",
        "classify",
        "judgement_attempts",
        "judgement_same_error",
        "judgement_after_retries",
    ];

    let report = Whizbang::without_database()
        .env("DATABASE_URL", "postgresql://u@db.example/orders")
        .args(["config", "show", "-o", "json"])
        .run()
        .expect_status(0)
        .json();

    let rows = report["data"].as_array().unwrap();
    for name in released {
        assert!(
            rows.iter().any(|row| row["setting"] == name),
            "{name} is missing"
        );
    }
}

#[suite::test]
fn show_without_origin_leaves_it_out_of_the_table_only() {
    let program = |extra_args: &[&str]| {
        let program =
            Whizbang::without_database().env("DATABASE_URL", "postgresql://u@db.example/orders");
        program
            .args(["config", "show"])
            .args(extra_args)
            .run()
            .expect_status(0)
    };

    for flags in [&[][..], &["--origin"]] {
        assert_eq!(program(flags).stdout.contains("ORIGIN"), !flags.is_empty());
    }

    let rows = program(&["-o", "json"]).json();
    let host = rows["data"]
        .as_array()
        .unwrap()
        .iter()
        .find(|row| row["setting"] == "host")
        .unwrap()
        .clone();
    assert_eq!(host["value"].as_str(), Some("db.example"));
    assert_eq!(host["origin"].as_str(), Some("DATABASE_URL"));
}

#[suite::test(quick)]
fn check_lists_everything_that_is_wrong_and_exits_78() {
    let program = Whizbang::without_database()
        .config(CONFIG)
        .env("PGSSLMODE", "verify_full");

    let output = program
        .args(["config", "check", "-o", "json"])
        .run()
        .expect_status(78);

    let report = output.json();
    assert!(
        report["summary"]["problems"].as_u64().unwrap() >= 1,
        "{report}"
    );

    let text = report["data"].to_string();
    assert!(
        text.contains("PGSSLMODE") && !text.contains("hunter2"),
        "{text}"
    );
}

#[suite::test]
fn check_of_valid_settings_names_the_database() {
    let mut screens = Screens::new();
    let program = Whizbang::without_database()
        .config("")
        .env("DATABASE_URL", "postgresql://u@db.example/orders");

    let output = program.args(["config", "check"]).run().expect_status(0);

    screens.add(&output);
}

#[suite::test(era(V0_1024))]
async fn a_typo_in_the_file_stops_only_commands_that_need_it(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(Row::outbox()).await.to_string();
    let typo = "[redact]\nkeys = [\"iban\"]\n[profile.live]\nurl = \"postgresql://db.example/x\"\n\
                shema = \"x\"\n";
    let run = |program: Whizbang, args: &[&str]| program.config(typo).args(args).run();
    let named = || Whizbang::new(&db);
    let unnamed = || Whizbang::without_database();

    let output = run(named(), &["message", "show", &id, "-o", "ids"]).expect_status(0);
    assert_eq!(output.stdout.trim(), id);
    screens.add(&output);

    run(
        unnamed(),
        &["overview", "--database-url", &db.operator_url()],
    )
    .expect_status(0);
    run(named(), &["config", "show"]).expect_status(0);

    // The file is needed because it lists the keys to redact.
    let output = run(named(), &["message", "show", &id, "--payload"]).expect_status(78);
    assert_eq!(output.stdout, "");

    run(named(), &["message", "show", &id, "--raw"]).expect_status(0);

    for args in [&["overview", "--profile", "live"][..], &["overview"]] {
        let output = run(unnamed().env("DATABASE_URL", db.operator_url()), args).expect_status(78);
        screens.add(&output);
    }

    run(named(), &["config", "check"]).expect_status(78);
}

#[suite::test]
fn a_file_that_cannot_be_used_is_reported_with_its_line_and_exits_78() {
    let mut screens = Screens::new();
    for text in [
        "[profile.live\n",
        "default_profile = \"gone\"\n",
        "default_profile = \"live\"\n[profile.live]\nschema = \"x\"\n",
        "default_profile = \"a\"\n[profile.a]\nurl_command = \"echo locked >&2; exit 3\"\n",
        "default_profile = \"a\"\n[profile.a]\nurl = \"mysql://db\"\n",
    ] {
        let output = Whizbang::without_database()
            .config(text)
            .args(["overview"])
            .run()
            .expect_status(78);
        screens.add(&output);
        assert_eq!(output.stdout, "");
    }

    let absent = Whizbang::without_database().env("WHIZBANG_CONFIG", "/nowhere/config.toml");
    absent.args(["overview"]).run().expect_status(78);
}

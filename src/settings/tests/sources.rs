//! Tests the precedence of sources, and the origin of each value.

use std::time::Duration;

use super::*;
use crate::domain::scope::ServiceScope;

const CONFIGURATION: &str = r#"
default_profile = "orders"

[profile.orders]
url = "postgres://bob:pw@orders-db/orders"
schema = "orders"
environment = "production"
statement_timeout = "45s"

[profile.billing]
url_command = "echo postgres://$BILLING_USER@billing-db/billing"

[redact]
keys = ["iban"]
"#;

/// Writes [`CONFIGURATION`] under `home`, and returns an environment that uses it.
fn configured_env(home: &Path) -> Env {
    write_config(home, CONFIGURATION);
    env_with_home(home)
        .with_var("PATH", std::env::var_os("PATH").unwrap())
        .with_var("BILLING_USER", "bill")
}

#[track_caller]
fn assert_host(settings: &Settings, host: &str, origin: &str) {
    assert_eq!(settings.target.server.host.value.to_string(), host);
    assert_eq!(settings.target.server.host.origin.to_string(), origin);
}

/// Asserts that the host comes from `origin`, and that no profile is active.
#[track_caller]
fn assert_source(flags: &ConnectionArgs, env: &Env, host: &str, origin: &str) {
    let settings = resolve(flags, env).unwrap();
    assert_host(&settings, host, origin);
    assert_eq!(settings.profile, None);
}

/// Asserts that the host comes from the profile `name`, and that `selected_by` selected it.
#[track_caller]
fn assert_profile(flags: &ConnectionArgs, env: &Env, name: &str, selected_by: &str) {
    let settings = resolve(flags, env).unwrap();
    let origin = format!("profile {name} in ~/.config/whizbang/config.toml");
    assert_host(&settings, &format!("{name}-db"), &origin);
    assert_eq!(settings.profile.unwrap().origin.to_string(), selected_by);
}

#[test]
fn the_url_comes_from_the_first_source_that_has_one() {
    let home = tempfile::tempdir().unwrap();
    let no_flags = ConnectionArgs::default();
    let url_flag = with_url("postgres://flag");
    let env_with_all_sources = configured_env(home.path())
        .with_var("DATABASE_URL", "postgres://du")
        .with_var("PGHOST", "pg");

    let env = env_with_all_sources
        .clone()
        .with_var("WHIZBANG_DATABASE_URL", "postgres://wdu");
    assert_source(&url_flag, &env, "flag", "--database-url");
    assert_profile(&with_profile("orders"), &env, "orders", "--profile");
    assert_source(&no_flags, &env, "wdu", "WHIZBANG_DATABASE_URL");

    let env = env_with_all_sources
        .clone()
        .with_var("WHIZBANG_PROFILE", "billing");
    assert_source(&url_flag, &env, "flag", "--database-url");
    assert_profile(&no_flags, &env, "billing", "WHIZBANG_PROFILE");

    assert_profile(
        &no_flags,
        &env_with_all_sources,
        "orders",
        "~/.config/whizbang/config.toml",
    );

    // Without a configuration file.
    let env = env_with_home(tempfile::tempdir().unwrap().path());
    assert_source(&no_flags, &env, "localhost", "default");
    let env = env.with_var("PGHOST", "pg");
    assert_source(&no_flags, &env, "pg", "PGHOST");
    let env = env.with_var("DATABASE_URL", "postgres://du");
    assert_source(&no_flags, &env, "du", "DATABASE_URL");
}

#[test]
fn a_url_and_a_profile_with_equal_precedence_conflict() {
    let home = tempfile::tempdir().unwrap();
    let env = configured_env(home.path());
    let both = ConnectionArgs {
        database_url: Some("postgres://db".to_owned()),
        ..with_profile("orders")
    };
    assert_eq!(
        resolve(&both, &env).unwrap_err().status(),
        ExitStatus::Usage
    );

    let env = env
        .with_var("WHIZBANG_DATABASE_URL", "postgres://db")
        .with_var("WHIZBANG_PROFILE", "orders");
    assert!(config_error(&ConnectionArgs::default(), &env).contains("both set"));
}

#[test]
fn production_applies_only_to_the_database_of_the_profile() {
    let home = tempfile::tempdir().unwrap();
    let env = configured_env(home.path());
    let settings = resolve(&ConnectionArgs::default(), &env).unwrap();
    assert!(settings.is_production());
    assert_eq!(
        settings.schemas.value,
        ServiceScope::for_schema("orders".to_owned())
    );
    assert_eq!(settings.statement_timeout.value, Duration::from_secs(45));

    let settings = resolve(&with_url("postgres://db"), &env).unwrap();
    assert!(!settings.is_production());
    assert_eq!(settings.schemas.value, ServiceScope::Only);
    assert!(
        !resolve(&with_profile("billing"), &env)
            .unwrap()
            .is_production()
    );

    // This setting does not depend on the profile.
    assert_eq!(settings.redact_keys.or_default().value, ["iban"]);
    assert_eq!(
        settings.redact_keys.or_default().origin.to_string(),
        "~/.config/whizbang/config.toml"
    );
}

#[test]
fn timeouts_come_from_a_flag_then_a_variable_then_the_profile() {
    let home = tempfile::tempdir().unwrap();
    let env = configured_env(home.path());
    let flags = ConnectionArgs {
        statement_timeout: Some(Duration::from_secs(1)),
        lock_timeout: Some(Duration::from_secs(2)),
        connect_timeout: Some(Duration::from_secs(3)),
        timeout: Some(Duration::from_secs(4)),
        ..ConnectionArgs::default()
    };

    let variables = env
        .clone()
        .with_var("WHIZBANG_STATEMENT_TIMEOUT", "11s")
        .with_var("WHIZBANG_LOCK_TIMEOUT", "12s")
        .with_var("WHIZBANG_CONNECT_TIMEOUT", "13s")
        .with_var("WHIZBANG_TIMEOUT", "14s");

    let resolve_timeouts = |flags: &ConnectionArgs, env: &Env| {
        let settings = resolve(flags, env).unwrap();
        [
            Some(settings.statement_timeout),
            Some(settings.lock_timeout),
            Some(settings.connect_timeout),
            settings.timeout,
        ]
        .map(|timeout| timeout.map(|timeout| (timeout.value.as_secs(), timeout.origin.to_string())))
    };

    let sourced = |seconds: u64, origin: &str| Some((seconds, origin.to_owned()));
    assert_eq!(
        resolve_timeouts(&flags, &variables),
        [
            sourced(1, "--statement-timeout"),
            sourced(2, "--lock-timeout"),
            sourced(3, "--connect-timeout"),
            sourced(4, "--timeout")
        ]
    );
    assert_eq!(
        resolve_timeouts(&ConnectionArgs::default(), &variables),
        [
            sourced(11, "WHIZBANG_STATEMENT_TIMEOUT"),
            sourced(12, "WHIZBANG_LOCK_TIMEOUT"),
            sourced(13, "WHIZBANG_CONNECT_TIMEOUT"),
            sourced(14, "WHIZBANG_TIMEOUT")
        ]
    );
    assert_eq!(
        resolve_timeouts(
            &ConnectionArgs::default(),
            &env.with_var("PGCONNECT_TIMEOUT", "23")
        ),
        [
            sourced(45, "profile orders in ~/.config/whizbang/config.toml"),
            sourced(2, "default"),
            sourced(23, "PGCONNECT_TIMEOUT"),
            None
        ]
    );

    let env = empty_env();
    assert_eq!(
        resolve_timeouts(&ConnectionArgs::default(), &env),
        [
            sourced(30, "default"),
            sourced(2, "default"),
            sourced(10, "default"),
            None
        ]
    );
    assert_eq!(
        resolve_timeouts(&with_url("postgres://db?connect_timeout=7"), &env)[2],
        sourced(7, "--database-url")
    );
    assert_eq!(
        resolve_timeouts(&with_url("postgres://db?connect_timeout=0"), &env)[2],
        sourced(10, "default")
    );
}

#[test]
fn a_timeout_that_the_server_would_treat_as_unlimited_is_refused() {
    for timeout in [
        Duration::ZERO,
        Duration::from_micros(999),
        Duration::from_secs(30 * 24 * 3600),
    ] {
        let flags = ConnectionArgs {
            lock_timeout: Some(timeout),
            ..ConnectionArgs::default()
        };
        assert_eq!(
            resolve(&flags, &empty_env()).unwrap_err().status(),
            ExitStatus::Usage,
            "{timeout:?}"
        );
    }

    for text in ["0s", "30", "soon", "100us"] {
        let env = empty_env().with_var("WHIZBANG_STATEMENT_TIMEOUT", text);
        assert!(
            config_error(&ConnectionArgs::default(), &env).contains("WHIZBANG_STATEMENT_TIMEOUT")
        );
    }
}

#[test]
fn schemas_come_from_flags_then_a_variable_then_the_profile() {
    let home = tempfile::tempdir().unwrap();
    let env = configured_env(home.path());
    let with_schemas = |names: &[&str]| ConnectionArgs {
        schemas: names.iter().map(|name| (*name).to_owned()).collect(),
        ..ConnectionArgs::default()
    };
    let single = |name: &str| ServiceScope::for_schema(name.to_owned());
    let with_variable = env.clone().with_var("WHIZBANG_SCHEMA", "v");

    for (flags, env, expected, origin) in [
        (
            with_schemas(&["a"]),
            &with_variable,
            single("a"),
            "--schema",
        ),
        (
            with_schemas(&["a", "a"]),
            &with_variable,
            single("a"),
            "--schema",
        ),
        (
            with_schemas(&["a", "b"]),
            &env,
            ServiceScope::Named(vec!["a".to_owned(), "b".to_owned()]),
            "--schema",
        ),
        (
            ConnectionArgs {
                all_schemas: true,
                ..with_schemas(&[])
            },
            &with_variable,
            ServiceScope::All,
            "--all-schemas",
        ),
        (
            with_schemas(&[]),
            &with_variable,
            single("v"),
            "WHIZBANG_SCHEMA",
        ),
        (
            with_schemas(&[]),
            &env,
            single("orders"),
            "profile orders in ~/.config/whizbang/config.toml",
        ),
        (
            with_schemas(&[]),
            &empty_env(),
            ServiceScope::Only,
            "default",
        ),
    ] {
        let schemas = resolve(&flags, env).unwrap().schemas;
        assert_eq!(schemas.value, expected);
        assert_eq!(schemas.origin.to_string(), origin);
    }

    let both = ConnectionArgs {
        all_schemas: true,
        ..with_schemas(&["a"])
    };
    assert_eq!(
        resolve(&both, &env).unwrap_err().status(),
        ExitStatus::Usage
    );
    assert_eq!(
        resolve(&with_schemas(&[" "]), &env).unwrap_err().status(),
        ExitStatus::Usage
    );
}

#[test]
fn actor_reason_and_ticket_are_texts_without_control_characters() {
    let env = empty_env()
        .with_var("WHIZBANG_ACTOR", "bot")
        .with_var("WHIZBANG_REASON", " fix ")
        .with_var("WHIZBANG_TICKET", "  ");
    let settings = resolve(&ConnectionArgs::default(), &env).unwrap();
    assert_eq!(settings.actor.unwrap().value, "bot");
    assert_eq!(settings.reason.unwrap().value, "fix");
    assert_eq!(settings.ticket, None);

    let flags = ConnectionArgs {
        actor: Some("carla".to_owned()),
        ..ConnectionArgs::default()
    };
    let actor = resolve(&flags, &env).unwrap().actor.unwrap();
    assert_eq!(actor.origin.to_string(), "--actor");

    for variable in ["WHIZBANG_ACTOR", "WHIZBANG_REASON", "WHIZBANG_TICKET"] {
        let env = env.clone().with_var(variable, "a\u{1b}[2Jb");
        assert!(config_error(&ConnectionArgs::default(), &env).contains("control characters"));
    }
}

#[test]
fn a_variable_that_is_not_utf_8_is_refused_and_not_taken_as_unset() {
    use std::os::unix::ffi::OsStringExt;

    let invalid_utf8 = std::ffi::OsString::from_vec(vec![b'a', 0xff]);
    let env = empty_env().with_var("PGSSLMODE", invalid_utf8.clone());
    assert!(
        config_error(&ConnectionArgs::default(), &env).contains("PGSSLMODE is not valid UTF-8")
    );
    assert!(
        resolve(
            &ConnectionArgs::default(),
            &empty_env().with_var("HOME", invalid_utf8)
        )
        .is_ok()
    );
}

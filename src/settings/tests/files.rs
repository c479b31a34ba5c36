//! Tests loading the user's configuration file and the demo's.

use super::*;
use crate::domain::scope::ServiceScope;
use crate::settings::demo_config_path;
use crate::settings::file::config_path;

/// Asserts that each `(text, expected)` file fails with that message and a line number, and that no
/// part of the password `s3cret` is shown.
#[track_caller]
fn assert_file_errors(cases: &[(&str, &str)]) {
    for (text, expected) in cases {
        let message = file_error(text);
        assert!(
            message.starts_with("~/.config/whizbang/config.toml, line "),
            "{message}"
        );
        assert!(message.contains(expected), "{text}: {message}");
        assert!(!message.contains("cret"), "{message}");
    }
}

#[test]
fn the_path_of_the_file_follows_the_xdg_rules() {
    let path_for = |env: &Env| config_path(env).map(|path| path.display().to_string());
    let env = Env::empty().with_cwd("/w");
    assert_eq!(path_for(&env), None);

    let env = env.with_home("/h");
    assert_eq!(
        path_for(&env).as_deref(),
        Some("/h/.config/whizbang/config.toml")
    );

    let relative = env.clone().with_var("XDG_CONFIG_HOME", "c");
    assert_eq!(
        path_for(&relative).as_deref(),
        Some("/h/.config/whizbang/config.toml")
    );

    let env = env.with_var("XDG_CONFIG_HOME", "/c");
    assert_eq!(path_for(&env).as_deref(), Some("/c/whizbang/config.toml"));
    assert_eq!(
        path_for(&env.with_var("WHIZBANG_CONFIG", "x.toml")).as_deref(),
        Some("/w/x.toml")
    );
}

#[test]
fn unknown_keys_are_reported_with_their_line() {
    assert_file_errors(&[
        (
            "\n\ndefault = 'x'",
            "line 3: unknown key `default`, expected one of `default_profile`, `profile`, \
             `redact`, `invariant`, `saga`, `retention`, `classify`, `judgement`",
        ),
        (
            "[profile.a]\nurl = 'postgres://db'\nshema = 'x'",
            "line 3: unknown key `profile.a.shema`, expected one of `url`, `url_command`, \
             `schema`, `environment`, `production`, `partial_view`, `statement_timeout`",
        ),
        (
            "[retention]\nitem = '180d'",
            "line 2: unknown key `retention.item`, expected one of `items`",
        ),
        (
            "[redact]\nkey = []",
            "line 2: unknown key `redact.key`, expected one of `keys`",
        ),
    ]);
}

#[test]
fn invalid_values_are_reported_with_their_line() {
    assert_file_errors(&[
        (
            "[retention]\nitems = '3h'",
            "line 2: retention.items: must be at least a day, the minimum retention for saved rows",
        ),
        (
            "default_profile = 5",
            "line 1: default_profile is an integer, expected a string",
        ),
        (
            "[profile.a]\nurl = ['postgres://ann:s3cret@db']",
            "line 2: profile.a.url is an array, expected a string",
        ),
        (
            "[profile]\na = 'postgres://ann:s3 cret@db'",
            "line 2: profile.a is a string, expected a table",
        ),
        (
            "profile = 'postgres://ann:s3 cret@db'",
            "line 1: profile is a string, expected a map",
        ),
        (
            "[redact]\nkeys = 'iban'",
            "line 2: redact.keys is a string, expected a sequence",
        ),
        (
            "[profile.a]\nurl = 'postgres://db'\nstatement_timeout = 'soon'",
            "line 3: profile.a.statement_timeout: invalid duration",
        ),
        (
            "[profile.a]\nurl = 'postgres://db'\nstatement_timeout = 30",
            "statement_timeout is an integer, expected a string",
        ),
        (
            "[profile.a]\nurl = 'postgres://db'\nstatement_timeout = '0s'",
            "longer than zero",
        ),
        (
            "[profile.a]\nurl = 'postgres://db'\nurl_command = 'x'",
            "line 3: profile.a has both url and url_command",
        ),
        (
            "[profile.a]\nschema = 'x'",
            "line 2: profile.a has neither url nor url_command",
        ),
        (
            "[profile.demo]\nurl = 'postgres://db'",
            "line 1: the name demo is reserved",
        ),
        ("[profile.a\nurl = 'postgres://ann:s3cret@db'", "line 1: "),
        ("[profile.a]\nurl = 'postgres://ann:s3cret@db", "line 2: "),
        (
            "[profile.a]\nurl = 'postgres://x'\nurl = 'postgres://ann:s3cret@db'",
            "line 3: ",
        ),
    ]);
}

#[test]
fn the_first_of_several_problems_points_to_the_rest() {
    let message = file_error("a = 1\nb = 2\n[profile.c]\nd = 3\nurl = 'postgres://db'");
    assert!(message.contains("line 1: unknown key `a`"), "{message}");
    assert!(message.contains("see all 3 problems"), "{message}");
}

#[test]
fn the_error_for_an_unknown_profile_lists_the_existing_ones() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());
    let flags = with_profile("c");
    assert!(
        config_error(&flags, &env).contains("add [profile.c] to ~/.config/whizbang/config.toml")
    );

    let path = home.path().join(".config/whizbang/config.toml");
    write_private_file(
        &path,
        "[profile.a]\nurl='postgres://db'\n[profile.b]\nurl='postgres://db'",
    );

    let message = config_error(&flags, &env);
    assert!(
        message.contains("unknown profile `c` (from --profile) / use one of a, b from ~/"),
        "{message}"
    );

    write_private_file(
        &path,
        "default_profile='x'\n[profile.a]\nurl='postgres://db'",
    );
    assert!(
        config_error(&ConnectionArgs::default(), &env)
            .contains("unknown profile `x` (from ~/.config")
    );
}

#[test]
fn an_explicit_file_must_exist_and_be_readable() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());
    let message = config_error(
        &ConnectionArgs::default(),
        &env.clone().with_var("WHIZBANG_CONFIG", "x.toml"),
    );
    assert!(message.contains("~/x.toml does not exist"), "{message}");

    std::fs::create_dir_all(home.path().join(".config/whizbang/config.toml")).unwrap();
    assert!(
        config_error(&ConnectionArgs::default(), &env)
            .contains("cannot read ~/.config/whizbang/config.toml")
    );
}

#[test]
fn a_broken_file_stops_only_a_run_that_needs_it() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());
    write_config(home.path(), "[redact]\nkeys = 5");

    let with_whizbang_url = env
        .clone()
        .with_var("WHIZBANG_DATABASE_URL", "postgres://db");
    for settings in [
        resolve(&with_url("postgres://db"), &env),
        resolve(&ConnectionArgs::default(), &with_whizbang_url),
    ] {
        let settings = settings.unwrap();
        assert_eq!(settings.target.to_string(), "ann@db:5432/ann");
        assert!(
            settings
                .config_file_error
                .unwrap()
                .contains("config.toml, line 2: redact.keys is an integer")
        );
    }

    // A default profile in the file would override these variables.
    let with_common_variables = env
        .clone()
        .with_var("DATABASE_URL", "postgres://db")
        .with_var("PGHOST", "db");
    assert!(
        config_error(&ConnectionArgs::default(), &with_common_variables).contains("redact.keys")
    );

    let flags = with_profile("live");
    assert!(config_error(&flags, &with_whizbang_url).contains("redact.keys"));

    write_config(home.path(), "[redact]\nkeys = ['iban']");
    assert_eq!(
        resolve(&with_url("postgres://db"), &env)
            .unwrap()
            .config_file_error,
        None
    );
}

#[test]
fn the_demo_has_its_own_configuration_file() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());
    let flags = with_profile("demo");
    assert!(
        config_error(&flags, &env).contains("the demo is not running / run `whizbang demo start`")
    );

    let path = demo_config_path(&env).unwrap();
    assert_eq!(
        path,
        home.path().join(".local/state/whizbang/demo/config.toml")
    );

    write_private_file(
        &path,
        "[profile.demo]\nurl = 'postgres://ann@/shop?host=/tmp'\nschema = 'shop'\n\
         environment = 'demo'\n[saga.checkout]\nquery = 'SELECT 1 AS saga_id'\nterminal = ['DONE']",
    );

    let settings = resolve(&flags, &env).unwrap();
    assert_eq!(settings.target.to_string(), "ann@/tmp:5432/shop");
    assert_eq!(
        settings.schemas.origin.to_string(),
        "profile demo in ~/.local/state/whizbang/demo/config.toml"
    );
    assert_eq!(
        settings
            .sagas
            .or_default()
            .value
            .first()
            .map(|saga| saga.name.as_str()),
        Some("checkout")
    );

    write_private_file(
        &path,
        "[profile.demo]\nurl = 'postgres://ann@/shop?host=/tmp'\nport = 5",
    );
    assert!(config_error(&flags, &env).contains("line 3: unknown key `profile.demo.port`"));

    let custom_env = env.clone().with_var("XDG_STATE_HOME", "/s");
    assert_eq!(
        demo_config_path(&custom_env).unwrap(),
        Path::new("/s/whizbang/demo/config.toml")
    );

    let custom_env = custom_env.with_var("WHIZBANG_DEMO_DIR", "d");
    assert_eq!(
        demo_config_path(&custom_env).unwrap(),
        home.path().join("d/config.toml")
    );
}

#[test]
fn the_demo_ignores_settings_for_other_databases() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());
    write_private_file(
        &demo_config_path(&env).unwrap(),
        "[profile.demo]\nurl = 'postgres://ann@db/shop'\nschema = 'shop'",
    );
    write_config(home.path(), "[profile.demo]\nurl = 5\nnonsense");

    let variables = [
        ("WHIZBANG_SCHEMA", "other"),
        ("WHIZBANG_CONFIG", "/nowhere/config.toml"),
        ("DATABASE_URL", "nonsense"),
        ("PGOPTIONS", "-c search_path=other"),
        ("PGSERVICE", "other"),
        ("PGPORT", "1"),
    ];
    let env = variables
        .into_iter()
        .fold(env, |env, (name, value)| env.with_var(name, value));
    let flags = with_profile("demo");

    for settings in [
        resolve(&flags, &env),
        resolve(
            &ConnectionArgs::default(),
            &env.clone().with_var("WHIZBANG_PROFILE", "demo"),
        ),
    ] {
        let settings = settings.unwrap();
        assert_eq!(settings.target.to_string(), "ann@db:5432/shop");
        assert_eq!(
            settings.schemas.value,
            ServiceScope::for_schema("shop".to_owned())
        );
        assert!(settings.target.server_options.is_none());
    }

    // An explicit flag still applies, and other profiles are unaffected.
    let with_schema = ConnectionArgs {
        schemas: vec!["own".to_owned()],
        ..flags
    };
    assert_eq!(
        resolve(&with_schema, &env).unwrap().schemas.value,
        ServiceScope::for_schema("own".to_owned())
    );

    let other = with_profile("other");
    assert!(config_error(&other, &env).contains("does not exist"));
}

#[test]
fn the_output_of_url_command_is_parsed_like_any_url() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path()).with_var("PATH", std::env::var_os("PATH").unwrap());
    let path = home.path().join(".config/whizbang/config.toml");
    write_private_file(
        &path,
        "default_profile='a'\n[profile.a]\nurl_command = \"echo mysql://ann:s3cret@db\"",
    );

    let message = config_error(&ConnectionArgs::default(), &env);
    assert!(
        message.contains(
            "string from profile a in ~/.config/whizbang/config.toml is not a PostgreSQL URL"
        ),
        "{message}"
    );
    assert!(!message.contains("s3cret"));

    write_private_file(
        &path,
        "default_profile='a'\n[profile.a]\nurl_command = \"echo locked >&2; exit 1\"",
    );
    assert!(
        config_error(&ConnectionArgs::default(), &env).contains("failed (exit status: 1): locked")
    );
}

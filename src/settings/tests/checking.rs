//! Tests the findings of `config check`.

use super::*;
use crate::settings::{ConfigFinding, ConfigSeverity, check};

fn messages_with_severity(findings: &[ConfigFinding], severity: ConfigSeverity) -> Vec<&str> {
    findings
        .iter()
        .filter(|finding| finding.severity == severity)
        .map(|finding| finding.message.as_str())
        .collect()
}

#[test]
fn all_problems_are_reported_at_once() {
    let env = empty_env()
        .with_var("PGSSLMODE", "requires")
        .with_var("PGCHANNELBINDING", "require")
        .with_var("PGPORT", "x")
        .with_var("WHIZBANG_TIMEOUT", "soon");
    let findings = check(&ConnectionArgs::default(), &env);
    assert_eq!(
        messages_with_severity(&findings, ConfigSeverity::Error),
        [
            "channel_binding from PGCHANNELBINDING has an unsupported value; allowed values: \
             disable, prefer",
            "the port from PGPORT is not a number from 1 to 65535",
            "sslmode from PGSSLMODE has an invalid value",
            "WHIZBANG_TIMEOUT is not a duration: expected number at 0",
        ]
    );
    assert!(
        findings
            .iter()
            .filter(|finding| finding.severity == ConfigSeverity::Error)
            .any(|finding| !finding.remedies.is_empty())
    );
}

#[test]
fn every_error_in_the_file_is_reported() {
    let home = tempfile::tempdir().unwrap();
    let text = "[profile.a]\nurl = 5\nshema = 'x'\n[profile.b]\nurl_command = 'x'\n\
                url = 'postgres://db'\n[redakt]\n";
    write_config(home.path(), text);

    let findings = check(&ConnectionArgs::default(), &env_with_home(home.path()));
    let mut line_numbers: Vec<_> = messages_with_severity(&findings, ConfigSeverity::Error)
        .into_iter()
        .map(|message| {
            let after_line = message.split(" line ").nth(1).unwrap();
            after_line.split(':').next().unwrap()
        })
        .collect();
    line_numbers.sort_unstable();
    assert_eq!(line_numbers, ["2", "3", "6", "7"]);
}

#[test]
fn every_value_of_an_inactive_profile_is_checked() {
    for keys in [
        "url = 'Host=db;Port=99999;Database=orders'",
        "url = 'postgres://db?sslmode=requires'",
        "url = 'postgres://db?connect_timeout=soon'",
        "url = 'postgres://db?target_session_attrs=best'",
        "url = 'postgres://db?sslrootcert=missing.crt'",
        "url_command = 'false'\nschema = ''",
        "url_command = 'false'\nstatement_timeout = '30days'",
    ] {
        let home = tempfile::tempdir().unwrap();
        let text = format!(
            "default_profile = 'a'\n[profile.a]\nurl = 'postgres://db'\n[profile.other]\n{keys}\n"
        );
        write_config(home.path(), &text);

        let findings = check(&ConnectionArgs::default(), &env_with_home(home.path()));
        let errors = messages_with_severity(&findings, ConfigSeverity::Error);
        assert_eq!(errors.len(), 1, "{keys}: {errors:?}");
        assert!(errors[0].contains("profile other"), "{keys}: {errors:?}");
    }
}

#[test]
fn profiles_that_are_not_in_use_are_checked_too() {
    let home = tempfile::tempdir().unwrap();
    let text = "default_profile = 'a'\n\
                [profile.a]\nurl = 'postgres://ann@db'\n\
                [profile.b]\nurl = 'mysql://ann:s3cret@db'\n\
                [profile.c]\nurl = 'postgres://db?require_auth=x'\n";
    write_config(home.path(), text);

    let findings = check(&ConnectionArgs::default(), &env_with_home(home.path()));
    assert_eq!(
        messages_with_severity(&findings, ConfigSeverity::Error),
        [
            "the connection string from profile b in ~/.config/whizbang/config.toml is not a \
             PostgreSQL URL",
            "require_auth from profile c in ~/.config/whizbang/config.toml is not supported",
        ]
    );
    assert_eq!(
        messages_with_severity(&findings, ConfigSeverity::Info),
        [
            "~/.config/whizbang/config.toml is readable and has the profiles a, b, c",
            "commands connect to ann@db:5432/ann (profile a, from ~/.config/whizbang/config.toml)",
            "host, user from profile a in ~/.config/whizbang/config.toml; port, sslmode from \
             default; database from default (the user name)",
            "the connection is encrypted if the server supports it; the server is not verified",
        ]
    );

    let findings = check(&with_profile("b"), &env_with_home(home.path()));
    assert_eq!(
        messages_with_severity(&findings, ConfigSeverity::Error).len(),
        2,
        "the active profile is reported only once: {findings:?}"
    );
}

#[test]
fn an_unknown_default_profile_is_reported_even_if_it_is_overridden() {
    let home = tempfile::tempdir().unwrap();
    write_config(home.path(), "default_profile = 'x'");

    let findings = check(&with_url("postgres://db"), &env_with_home(home.path()));
    assert_eq!(
        messages_with_severity(&findings, ConfigSeverity::Error),
        ["default_profile in ~/.config/whizbang/config.toml refers to `x`, which does not exist"]
    );
}

#[test]
fn a_password_that_others_can_see_is_a_warning() {
    let home = tempfile::tempdir().unwrap();
    let path = home.path().join(".config/whizbang/config.toml");
    let warnings = |text: &str, mode: u32| {
        write_private_file(&path, text);
        set_mode(&path, mode);
        let findings = check(&ConnectionArgs::default(), &env_with_home(home.path()));
        messages_with_severity(&findings, ConfigSeverity::Warning).join("; ")
    };

    let with_password = "[profile.a]\nurl = 'postgres://ann:s3cret@db'";
    assert!(
        warnings(with_password, 0o644)
            .contains("contains a password and is readable by other users")
    );
    assert!(
        warnings(with_password, 0o640)
            .contains("contains a password and is readable by other users")
    );
    assert_eq!(warnings(with_password, 0o600), "");
    assert_eq!(
        warnings("[profile.a]\nurl = 'postgres://ann@db'", 0o644),
        ""
    );

    let findings = check(&with_url("postgres://ann:s3cret@db"), &empty_env());
    assert!(
        messages_with_severity(&findings, ConfigSeverity::Warning)[0]
            .contains("visible to other users")
    );
    assert!(!format!("{findings:?}").contains("s3cret"));
}

#[test]
fn an_ignored_password_file_is_a_warning() {
    let home = tempfile::tempdir().unwrap();
    write_private_file(&home.path().join(".pgpass"), "*:*:*:*:pw");
    set_mode(&home.path().join(".pgpass"), 0o644);
    let findings = check(&with_url("postgres://db"), &env_with_home(home.path()));
    assert!(
        messages_with_severity(&findings, ConfigSeverity::Warning)[0]
            .contains("~/.pgpass is ignored")
    );
}

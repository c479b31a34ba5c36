//! Tests that security settings are honoured or rejected, but never weakened.

use super::*;
use crate::settings::tls::RootCertificates;
use crate::settings::{ConnectTarget, SslMode};

/// Resolution checks only this header. The handshake checks the rest.
const CERTIFICATE: &str = "-----BEGIN CERTIFICATE-----";

fn resolve_target(url: &str, env: &Env) -> ConnectTarget {
    resolve_url(url, env).target
}

#[test]
fn sslmode_accepts_only_the_values_of_libpq() {
    for mode in [
        SslMode::Disable,
        SslMode::Allow,
        SslMode::Prefer,
        SslMode::Require,
    ] {
        let sslmode =
            resolve_target(&format!("postgres://db?sslmode={mode}"), &empty_env()).sslmode;
        assert_eq!(sslmode.value, mode);
        assert_eq!(sslmode.origin.to_string(), "--database-url");

        let sslmode = resolve_target(
            "postgres://db",
            &empty_env().with_var("PGSSLMODE", mode.name()),
        )
        .sslmode;
        assert_eq!(sslmode.value, mode);
        assert_eq!(sslmode.origin.to_string(), "PGSSLMODE");
    }

    for mistyped in ["requires", "Require", "verify_full", "true"] {
        let message = config_error(
            &with_url(&format!("postgres://db?sslmode={mistyped}")),
            &empty_env(),
        );
        assert!(message.contains("has an invalid value"), "{message}");
        assert!(message.contains("verify-full"), "{message}");

        let message = config_error(
            &with_url("postgres://db"),
            &empty_env().with_var("PGSSLMODE", mistyped),
        );
        assert!(message.contains("from PGSSLMODE"), "{message}");
    }

    let default = resolve_target("postgres://db", &empty_env()).sslmode;
    assert_eq!(default.value, SslMode::Prefer);
    assert_eq!(default.origin.to_string(), "default");
    assert_eq!(
        resolve_target("postgres://db?ssl=true", &empty_env())
            .sslmode
            .value,
        SslMode::Require
    );
}

#[test]
fn the_effective_mode_is_never_weaker_than_in_libpq() {
    let home = tempfile::tempdir().unwrap();
    write_private_file(&home.path().join("ca.pem"), CERTIFICATE);
    let env = env_with_home(home.path());
    for (url, expected) in [
        ("postgres://db?sslmode=disable", SslMode::Disable),
        ("postgres://db?sslmode=allow", SslMode::Prefer),
        (
            "postgres://db?sslmode=prefer&sslrootcert=ca.pem",
            SslMode::Prefer,
        ),
        ("postgres://db?sslmode=require", SslMode::Require),
        (
            "postgres://db?sslmode=require&sslrootcert=ca.pem",
            SslMode::VerifyFull,
        ),
        (
            "postgres://db?sslmode=verify-ca&sslrootcert=ca.pem",
            SslMode::VerifyFull,
        ),
        (
            "postgres://db?sslmode=verify-full&sslrootcert=ca.pem",
            SslMode::VerifyFull,
        ),
        ("postgres://db?sslrootcert=system", SslMode::VerifyFull),
        ("postgres:///x?host=/tmp&sslmode=require", SslMode::Disable),
    ] {
        assert_eq!(
            resolve_target(url, &env).effective_sslmode(),
            expected,
            "{url}"
        );
    }

    // libpq's default file has the same effect as `sslrootcert`.
    write_private_file(&home.path().join(".postgresql/root.crt"), CERTIFICATE);
    let with_default_file = resolve_target("postgres://db?sslmode=require", &env);
    assert_eq!(with_default_file.effective_sslmode(), SslMode::VerifyFull);
    assert_eq!(
        with_default_file
            .root_certificates
            .unwrap()
            .origin
            .to_string(),
        "~/.postgresql/root.crt"
    );
}

#[test]
fn verification_without_an_authority_is_refused() {
    for mode in ["verify-ca", "verify-full"] {
        let message = config_error(
            &with_url(&format!("postgres://db?sslmode={mode}")),
            &empty_env(),
        );
        assert!(message.contains("needs a root certificate"), "{message}");
        assert!(message.contains("sslrootcert=system"), "{message}");
    }

    for mode in ["disable", "prefer", "require", "verify-ca"] {
        let message = config_error(
            &with_url(&format!("postgres://db?sslrootcert=system&sslmode={mode}")),
            &empty_env(),
        );
        assert!(message.contains("too weak"), "{message}");
    }

    let with_system_roots = resolve_target(
        "postgres://db?sslrootcert=system&sslmode=verify-full",
        &empty_env(),
    );
    assert_eq!(
        with_system_roots.root_certificates.unwrap().value,
        RootCertificates::System
    );
}

#[test]
fn certificate_and_key_files_must_be_readable_and_valid() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());
    write_private_file(&home.path().join("c.pem"), CERTIFICATE);
    write_private_file(&home.path().join("junk.pem"), "x");
    write_private_file(
        &home.path().join("locked.pem"),
        "-----BEGIN ENCRYPTED PRIVATE KEY-----",
    );

    for (parameters, expected) in [
        (
            "sslmode=verify-full&sslrootcert=missing.pem",
            "cannot read the file",
        ),
        (
            "sslmode=prefer&sslrootcert=missing.pem",
            "cannot read the file",
        ),
        (
            "sslmode=verify-full&sslrootcert=junk.pem",
            "contains no certificate",
        ),
        ("sslcert=missing.pem&sslkey=c.pem", "cannot read the file"),
        ("sslcert=junk.pem&sslkey=c.pem", "contains no certificate"),
        ("sslcert=c.pem&sslkey=junk.pem", "contains no private key"),
        (
            "sslcert=c.pem&sslkey=locked.pem",
            "contains no private key without a passphrase",
        ),
    ] {
        let message = config_error(&with_url(&format!("postgres://db?{parameters}")), &env);
        assert!(message.contains(expected), "{parameters}: {message}");
    }

    // Without TLS, no file is read.
    let url = "postgres://db?sslmode=disable&sslrootcert=missing.pem";
    assert!(resolve_target(url, &env).root_certificates.is_none());
}

#[test]
fn a_note_says_that_system_roots_are_also_trusted() {
    let home = tempfile::tempdir().unwrap();
    write_private_file(&home.path().join("ca.pem"), CERTIFICATE);
    let env = env_with_home(home.path());
    let notes = |mode: &str| {
        let url = format!("postgres://db?sslrootcert=ca.pem&sslmode={mode}");
        resolve_target(&url, &env).notes
    };
    assert!(notes("prefer").is_empty());
    assert!(notes("verify-ca")[0].contains("checked as with verify-full"));
    assert!(notes("require")[0].contains("checked as with verify-full"));
    assert!(notes("verify-full")[0].contains("trusted in addition to sslrootcert"));
}

#[test]
fn a_client_certificate_requires_a_private_key() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());
    write_private_file(&home.path().join("c.pem"), CERTIFICATE);
    write_private_file(&home.path().join("k.pem"), "-----BEGIN PRIVATE KEY-----");
    assert!(
        config_error(&with_url("postgres://db?sslcert=c.pem"), &env).contains("without sslkey")
    );
    assert!(
        config_error(&with_url("postgres://db?sslkey=k.pem"), &env).contains("without sslcert")
    );

    let url = "postgres://db?sslcert=c.pem&sslkey=k.pem";
    assert_eq!(
        resolve_target(url, &env).client_key.unwrap().value,
        home.path().join("k.pem")
    );

    set_mode(&home.path().join("k.pem"), 0o644);
    assert!(config_error(&with_url(url), &env).contains("accessible to other users"));
}

#[test]
fn settings_that_cannot_be_enforced_are_refused() {
    for (parameter, variable, value) in [
        ("gssencmode", "PGGSSENCMODE", "require"),
        ("requirepeer", "PGREQUIREPEER", "postgres"),
        ("require_auth", "PGREQUIREAUTH", "scram-sha-256"),
        ("sslcrl", "PGSSLCRL", "x.crl"),
        ("sslcrldir", "PGSSLCRLDIR", "x"),
        ("sslnegotiation", "PGSSLNEGOTIATION", "direct"),
        (
            "ssl_min_protocol_version",
            "PGSSLMINPROTOCOLVERSION",
            "TLSv1.3",
        ),
        ("requiressl", "PGREQUIRESSL", "1"),
    ] {
        let message = config_error(
            &with_url(&format!("postgres://db?{parameter}={value}")),
            &empty_env(),
        );
        assert!(
            message.starts_with(&format!("{parameter} from --database-url ")),
            "{message}"
        );
        assert!(message.contains("supported"), "{message}");

        let message = config_error(
            &ConnectionArgs::default(),
            &empty_env().with_var(variable, value),
        );
        assert!(
            message.starts_with(&format!("{parameter} from {variable} ")),
            "{message}"
        );
        assert!(message.contains("supported"), "{message}");
        assert!(message.contains(" / "), "no hint: {message}");
    }

    let message = config_error(
        &ConnectionArgs::default(),
        &empty_env().with_var("PGDATABASE", "postgres://ann:s3cret@db"),
    );
    assert!(
        message.contains("looks like a connection string"),
        "{message}"
    );
    assert!(!message.contains("s3cret"), "{message}");
}

#[test]
fn the_channel_binding_hint_uses_the_syntax_of_its_source() {
    let home = tempfile::tempdir().unwrap();
    write_private_file(&home.path().join("ca.pem"), CERTIFICATE);
    let env = env_with_home(home.path());
    let with_binding_variable = env.clone().with_var("PGCHANNELBINDING", "require");
    for (string, env, hint) in [
        (
            "postgres://db/x?sslmode=require&channel_binding=require",
            &env,
            "use `sslmode=verify-full&sslrootcert=system` in place of `sslmode=require` and \
             `channel_binding=require`",
        ),
        (
            "Host=db;SSL Mode=Require;Channel Binding=Require",
            &env,
            "use `sslmode=verify-full;sslrootcert=system` in place of",
        ),
        (
            "postgres://db/x?channel_binding=require&sslrootcert=ca.pem",
            &env,
            "use `sslmode=verify-full` in place of `channel_binding=require`",
        ),
        (
            "postgres://db/x?channel_binding=require&sslmode=verify-full&sslrootcert=ca.pem",
            &env,
            "remove it; ",
        ),
        (
            "postgres://db/x",
            &with_binding_variable,
            "run `unset PGCHANNELBINDING` / \
             run `export PGSSLMODE=verify-full PGSSLROOTCERT=system`",
        ),
        (
            "postgres://db/x?sslmode=require",
            &with_binding_variable,
            "run `unset PGCHANNELBINDING` / \
             use `sslmode=verify-full&sslrootcert=system` in place of `sslmode=require`",
        ),
    ] {
        let message = config_error(&with_url(string), env);
        assert!(
            message.starts_with("channel_binding from "),
            "{string}: {message}"
        );
        assert!(message.contains(hint), "{string}: {message}");
    }
}

#[test]
fn a_url_parameter_overrides_its_variable() {
    let env = empty_env().with_var("PGCHANNELBINDING", "require");
    assert_eq!(
        resolve_target("postgres://db?channel_binding=prefer", &env).to_string(),
        "ann@db:5432/ann"
    );
}

#[test]
fn server_options_pass_through_unless_two_sources_differ() {
    let pgoptions = empty_env().with_var("PGOPTIONS", r"-c search_path=a,\ b");
    let options = resolve_target("postgres://db", &pgoptions)
        .server_options
        .unwrap();
    assert_eq!(
        options.value,
        [("search_path".to_owned(), "a, b".to_owned())]
    );
    assert_eq!(options.origin.to_string(), "PGOPTIONS");

    let url = "postgres://db?options=-c%20geqo%3Doff";
    assert_eq!(
        resolve_target(url, &empty_env())
            .server_options
            .unwrap()
            .value,
        [("geqo".to_owned(), "off".to_owned())]
    );
    assert!(
        config_error(&with_url(url), &pgoptions)
            .contains("options from --database-url and PGOPTIONS differ")
    );
    assert!(
        config_error(
            &ConnectionArgs::default(),
            &empty_env().with_var("PGOPTIONS", "-d 5")
        )
        .contains("-c name=value")
    );
}

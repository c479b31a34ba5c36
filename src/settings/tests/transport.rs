//! Security settings are honoured or rejected, never weakened.

use super::*;
use crate::settings::{ConnectTarget, RootCertificates, SslMode};

/// Resolution checks only this header. The handshake checks the rest.
const CERTIFICATE: &str = "-----BEGIN CERTIFICATE-----";

fn target(url: &str, env: &Env) -> ConnectTarget {
    resolved(url, env).target
}

#[test]
fn sslmode_is_one_of_six_words() {
    for mode in [
        SslMode::Disable,
        SslMode::Allow,
        SslMode::Prefer,
        SslMode::Require,
    ] {
        let found = target(&format!("postgres://db?sslmode={mode}"), &homeless()).sslmode;
        assert_eq!(
            (found.value, found.origin.to_string().as_str()),
            (mode, "--database-url")
        );

        let found = target("postgres://db", &homeless().with("PGSSLMODE", mode.name())).sslmode;
        assert_eq!(
            (found.value, found.origin.to_string().as_str()),
            (mode, "PGSSLMODE")
        );
    }

    for mistyped in ["requires", "Require", "verify_full", "true"] {
        let message = refused(
            &with_url(&format!("postgres://db?sslmode={mistyped}")),
            &homeless(),
        );
        assert!(
            message.contains("has an invalid value") && message.contains("verify-full"),
            "{message}"
        );

        let message = refused(
            &with_url("postgres://db"),
            &homeless().with("PGSSLMODE", mistyped),
        );
        assert!(message.contains("from PGSSLMODE"), "{message}");
    }

    let default = target("postgres://db", &homeless()).sslmode;
    assert_eq!(
        (default.value, default.origin.to_string().as_str()),
        (SslMode::Prefer, "default")
    );
    assert_eq!(
        target("postgres://db?ssl=true", &homeless()).sslmode.value,
        SslMode::Require
    );
}

#[test]
fn the_effective_mode_is_never_weaker_than_libpq_s() {
    let home = tempfile::tempdir().unwrap();
    write(&home.path().join("ca.pem"), CERTIFICATE);
    let env = surroundings(home.path());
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
        assert_eq!(target(url, &env).effective_sslmode(), expected, "{url}");
    }

    // libpq's default file counts as given.
    write(&home.path().join(".postgresql/root.crt"), CERTIFICATE);
    let found = target("postgres://db?sslmode=require", &env);
    assert_eq!(found.effective_sslmode(), SslMode::VerifyFull);
    assert_eq!(
        found.root_certificates.unwrap().origin.to_string(),
        "~/.postgresql/root.crt"
    );
}

#[test]
fn verification_without_an_authority_is_refused() {
    for mode in ["verify-ca", "verify-full"] {
        let message = refused(
            &with_url(&format!("postgres://db?sslmode={mode}")),
            &homeless(),
        );
        assert!(
            message.contains("needs a root certificate") && message.contains("sslrootcert=system"),
            "{message}"
        );
    }

    for mode in ["disable", "prefer", "require", "verify-ca"] {
        let message = refused(
            &with_url(&format!("postgres://db?sslrootcert=system&sslmode={mode}")),
            &homeless(),
        );
        assert!(message.contains("too weak"), "{message}");
    }

    let found = target(
        "postgres://db?sslrootcert=system&sslmode=verify-full",
        &homeless(),
    );
    assert_eq!(
        found.root_certificates.unwrap().value,
        RootCertificates::System
    );
}

#[test]
fn files_that_are_named_must_hold_what_they_should() {
    let home = tempfile::tempdir().unwrap();
    let env = surroundings(home.path());
    write(&home.path().join("c.pem"), CERTIFICATE);
    write(&home.path().join("junk.pem"), "x");
    write(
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
        let message = refused(&with_url(&format!("postgres://db?{parameters}")), &env);
        assert!(message.contains(expected), "{parameters}: {message}");
    }

    // Without TLS no file is looked at.
    assert!(
        target(
            "postgres://db?sslmode=disable&sslrootcert=missing.pem",
            &env
        )
        .root_certificates
        .is_none()
    );
}

#[test]
fn a_note_says_that_system_roots_are_also_trusted() {
    let home = tempfile::tempdir().unwrap();
    write(&home.path().join("ca.pem"), CERTIFICATE);
    let env = surroundings(home.path());
    let notes = |mode: &str| {
        target(
            &format!("postgres://db?sslrootcert=ca.pem&sslmode={mode}"),
            &env,
        )
        .notes
    };
    assert!(notes("prefer").is_empty());
    assert!(notes("verify-ca")[0].contains("checked as with verify-full"));
    assert!(notes("require")[0].contains("checked as with verify-full"));
    assert!(notes("verify-full")[0].contains("trusted in addition to sslrootcert"));
}

#[test]
fn a_client_certificate_comes_with_its_private_key() {
    let home = tempfile::tempdir().unwrap();
    let env = surroundings(home.path());
    write(&home.path().join("c.pem"), CERTIFICATE);
    write(&home.path().join("k.pem"), "-----BEGIN PRIVATE KEY-----");
    assert!(refused(&with_url("postgres://db?sslcert=c.pem"), &env).contains("without sslkey"));
    assert!(refused(&with_url("postgres://db?sslkey=k.pem"), &env).contains("without sslcert"));

    let url = "postgres://db?sslcert=c.pem&sslkey=k.pem";
    assert_eq!(
        target(url, &env).client_key.unwrap().value,
        home.path().join("k.pem")
    );

    restrict(&home.path().join("k.pem"), 0o644);
    assert!(refused(&with_url(url), &env).contains("accessible to other users"));
}

#[test]
fn what_cannot_be_enforced_is_refused() {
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
        let message = refused(
            &with_url(&format!("postgres://db?{parameter}={value}")),
            &homeless(),
        );
        assert!(
            message.starts_with(&format!("{parameter} from --database-url "))
                && message.contains("supported"),
            "{message}"
        );

        let message = refused(&SettingsFlags::default(), &homeless().with(variable, value));
        assert!(
            message.starts_with(&format!("{parameter} from {variable} "))
                && message.contains("supported"),
            "{message}"
        );
        assert!(message.contains(" / "), "no hint: {message}");
    }

    let message = refused(
        &SettingsFlags::default(),
        &homeless().with("PGDATABASE", "postgres://ann:s3cret@db"),
    );
    assert!(
        message.contains("is a connection string") && !message.contains("s3cret"),
        "{message}"
    );
}

#[test]
fn the_channel_binding_hint_uses_the_syntax_of_its_source() {
    let home = tempfile::tempdir().unwrap();
    write(&home.path().join("ca.pem"), CERTIFICATE);
    let env = surroundings(home.path());
    let bound = env.clone().with("PGCHANNELBINDING", "require");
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
            &bound,
            "run `unset PGCHANNELBINDING` / run `export PGSSLMODE=verify-full \
             PGSSLROOTCERT=system`",
        ),
        (
            "postgres://db/x?sslmode=require",
            &bound,
            "run `unset PGCHANNELBINDING` / use `sslmode=verify-full&sslrootcert=system` in place \
             of `sslmode=require`",
        ),
    ] {
        let message = refused(&with_url(string), env);
        assert!(
            message.starts_with("channel_binding from ") && message.contains(hint),
            "{string}: {message}"
        );
    }
}

#[test]
fn a_parameter_of_the_url_hides_its_variable() {
    let env = homeless().with("PGCHANNELBINDING", "require");
    assert_eq!(
        target("postgres://db?channel_binding=prefer", &env).to_string(),
        "ann@db:5432/ann"
    );
}

#[test]
fn server_options_pass_through_unless_two_sources_differ() {
    let pgoptions = homeless().with("PGOPTIONS", r"-c search_path=a,\ b");
    let found = target("postgres://db", &pgoptions).server_options.unwrap();
    assert_eq!(found.value, [("search_path".to_owned(), "a, b".to_owned())]);
    assert_eq!(found.origin.to_string(), "PGOPTIONS");

    let url = "postgres://db?options=-c%20geqo%3Doff";
    assert_eq!(
        target(url, &homeless()).server_options.unwrap().value,
        [("geqo".to_owned(), "off".to_owned())]
    );
    assert!(
        refused(&with_url(url), &pgoptions)
            .contains("options from --database-url and PGOPTIONS differ")
    );
    assert!(
        refused(
            &SettingsFlags::default(),
            &homeless().with("PGOPTIONS", "-d 5")
        )
        .contains("-c name=value")
    );
}

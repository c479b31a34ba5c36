//! Tests that a mistyped connection string is refused, and that its password stays hidden.

use super::*;
use crate::domain::redact::command_line::redact_url;

fn assert_url_errors(cases: &[(&str, &str)]) {
    for (url, expected) in cases {
        let message = config_error(&with_url(url), &empty_env());
        assert!(message.contains(expected), "{url}: {message}");
        assert!(message.contains("--database-url"), "{url}: {message}");
        assert!(!message.contains("s3cret"), "{url}: {message}");
    }
}

#[test]
fn invalid_key_value_pairs_are_refused_without_showing_the_password() {
    assert_url_errors(&[
        (
            "host=db password=my s3cret",
            "a part without `=` after `password`",
        ),
        (
            "host=db password='s3cret",
            "quote in the value of `password`",
        ),
        (
            "Host=db;Password=\"s3cret\"x",
            "quote in the value of `Password`",
        ),
        (
            "Host=db;Uid=ann Pasword=s3cret",
            "a space in the value of `Uid`",
        ),
        (
            "Host=db;Password s3cret==",
            "unknown parameter after `Host`",
        ),
        ("Host=db;Pasword=s3cret", "unknown parameter `Pasword`"),
        ("Host=db;Pwd s3cret=x", "unknown parameter after `Host`"),
        ("s3cret==;Host=db", "unknown parameter at its start"),
        (
            "Host=db;Password=my;s3cret;Username=ann",
            "a part without `=` after `Password`",
        ),
        (
            "Host=db;Password=my;s3cret=1;Username=ann",
            "an unknown parameter after `Password`",
        ),
        (
            "Host=db;Password=s3cret;Integrated Security=true",
            "unsupported parameter `Integrated Security`",
        ),
        (
            "Host=db;Pool Size=3;Password=s3cret",
            "an unknown parameter `Pool Size`",
        ),
        (
            "Host=db;Password=s3cret;Check Certificate Revocation=true",
            "unsupported parameter `Check Certificate Revocation`",
        ),
    ]);
}

#[test]
fn a_parameter_is_never_taken_for_part_of_a_name() {
    assert_url_errors(&[
        ("Host=db,Password=s3cret", "no separator before `Password`"),
        ("Host=db, User Id=ann", "no separator before `User Id`"),
        ("Host=db Port=1;Pwd=s3cret", "no separator before `Port`"),
        ("Host=db;Uid=ann,Pwd=s3cret", "no separator before `Pwd`"),
        ("Host=db;Uid=annPassword=s3cret", "before `Password`"),
        ("host=db user=ann&password=s3cret", "before `password`"),
        ("host=db user=ann;password=s3cret", "before `password`"),
        ("Host=db;Pooling=truePwd=s3cret", "before `Pwd`"),
        ("host=db,Usr=s3cret", "is not a valid host name"),
        ("host=ann:s3cret@db", "not a number"),
        ("host=s3cret@db", "is not a valid host name"),
    ]);
}

/// Everything that may be printed or recorded about a connection string.
fn shown_text(url: &str) -> String {
    match resolve(&with_url(url), &empty_env()) {
        Ok(settings) => format!("{:?} {}", settings.target, redact_url(url)),
        Err(error) => error_text(&error),
    }
}

#[test]
fn no_single_typo_reveals_the_password() {
    // Each string is split where its password goes.
    let strings = [
        ("Host=db;Username=a@b;Password=", ";Database=x;Pooling=true"),
        ("Host=db;Application Name=api;Pwd=", ";User Id=ann"),
        ("Password=", ";Host=db;Search Path=x"),
        ("host=db user=ann password=", " dbname=x"),
        ("postgresql://db:1/x?user=a@b&password=", "&sslmode=require"),
        ("postgresql://ann@db/x?password=", ""),
        ("jdbc:postgresql://db/x?tcpKeepAlive=true&password=", ""),
    ];

    let mut revealing = Vec::new();
    for (before, after) in strings {
        for password in ["s3cret", "s3cret=="] {
            let early = with_one_typo(before).map(|before| format!("{before}{password}{after}"));
            let late = with_one_typo(after).map(|after| format!("{before}{password}{after}"));
            revealing.extend(
                early
                    .chain(late)
                    .filter(|url| shown_text(url).contains("s3cret")),
            );
        }
    }
    assert!(revealing.is_empty(), "{revealing:#?}");
}

/// Yields `text` with one character deleted, replaced or inserted, in every position.
fn with_one_typo(text: &str) -> impl Iterator<Item = String> {
    const TYPOS: [&str; 13] = [
        "", " ", ";", ":", ",", "&", "?", "=", "/", "@", "-", "\"", "x",
    ];

    (0..text.len()).flat_map(move |index| {
        let (start, rest) = text.split_at(index);
        TYPOS.into_iter().flat_map(move |typo| {
            [
                format!("{start}{typo}{}", &rest[1..]),
                format!("{start}{typo}{rest}"),
            ]
        })
    })
}

#[test]
fn a_password_never_becomes_part_of_another_value() {
    let beginnings = [
        "postgresql://db/orders?user=ann",
        "postgresql://db/orders?sslmode=require",
        "postgresql://db/orders",
        "jdbc:postgresql://db/orders?user=ann",
        "postgresql://db/orders?application_name=api",
        "postgresql://db/orders?options=-c%20work_mem=1",
        "jdbc:postgresql://db/orders?ApplicationName=api",
        "jdbc:postgresql://db/orders?prepareThreshold=0",
        "Host=db;Options=-c work_mem=1",
        "Host=db;Username=ann",
        "Host=db;Application Name=api",
        "host=db user=ann",
    ];
    let keys = ["password=", "Pasword=", "Passwrd=", "Pwd=", "Password:"];

    for beginning in beginnings {
        for separator in ["", ",", ";", "&", "?", "&amp;", " "] {
            for key in keys {
                let url = format!("{beginning}{separator}{key}s3cret");
                assert!(!shown_text(&url).contains("s3cret"), "{url}");
            }
        }
    }
}

#[test]
fn an_invalid_url_is_refused_without_showing_the_password() {
    assert_url_errors(&[
        ("", "neither a URL nor"),
        ("db.example", "neither a URL nor"),
        ("mysql://ann:s3cret@db/x", "is not a PostgreSQL URL"),
        (
            "postgres://ann:s3cret@db:port/x",
            "not a number from 1 to 65535",
        ),
        (
            "postgres://ann:s3cret@db:0/x",
            "not a number from 1 to 65535",
        ),
        (
            "postgres://ann:s3cret@db:65536/x",
            "not a number from 1 to 65535",
        ),
        (
            "postgres://ann:s3cret@db:-1/x",
            "not a number from 1 to 65535",
        ),
        ("postgres://ann:pw/s3cret@db/x", "has an unexpected `@`"),
        ("postgres://ann:12/s3cret@db/x", "has an unexpected `@`"),
        ("postgres://db?password=a&s3cret=b", "part of the password"),
        ("postgres://db?passwords3cret=b", "part of the password"),
        ("postgres://db?user=ann&s3cret==", "part of the password"),
        (
            "postgres://db?application_name=a;password=s3cret",
            "within the value",
        ),
        ("postgres://ann;s3cret@db/x", "`;` in the user name"),
        ("postgres://ann:12?s3cret@db/x", "has an unexpected `@`"),
        ("postgres://ann:12?s3cret=1@db/x", "has an unexpected `@`"),
        ("postgres://ann:s3cret", "not a number from 1 to 65535"),
        ("postgres://ann:s3cret%zz@db/x", "hexadecimal"),
        ("postgres://ann:s3cret%4", "hexadecimal"),
        ("postgres://ann:s3cret%00@db/x", "%00"),
        ("postgres://ann:s3cret%ff@db/x", "UTF-8"),
        ("postgres://ann:s3 cret@db/x", "spaces"),
        ("postgres://ann:s3cret@::1/x", "brackets"),
        ("postgres://ann:s3cret@[::1/x", "bracket"),
        (
            "postgres://ann:s3cret@[::1]x/x",
            "between the IPv6 address and the port",
        ),
        ("postgres://ann:s3cret@db/x?host=other", "`host` twice"),
        (
            "postgres://db/x?sslmode=require&sslmode=disable",
            "`sslmode` twice",
        ),
        ("postgres://db/x?s3cret", "without a value"),
        ("postgres://db/x?s3%20cret=x", "invalid parameter name"),
        (
            "postgres://ann:s3cret@db/x?Pooling=true",
            "unknown parameter `Pooling`",
        ),
        ("postgres://db%0a/x", "control characters"),
        ("postgres://a%1bb@db/x", "control characters"),
        ("postgres://db/x%1b", "control characters"),
        ("postgres://db/x?host=@abstract", "has an unexpected `@`"),
        ("postgres://%40abstract/x", "abstract socket"),
        ("postgres://a%ee%80%80b@db/x", "not supported for login"),
        (
            "postgres://db?dbname=postgres://s3cret",
            "looks like a connection string",
        ),
        (
            "postgres://db?connect_timeout=soon",
            "not a number of seconds",
        ),
    ]);
}

//! Redacts secrets from command lines and connection URLs before they are recorded or shown.

use super::passwords::{KEY_PARTS, has_password_key};
use super::{REDACTED, Redactor, redact_credentials};

/// Options that take a connection URL or DSN.
const CONNECTION_OPTIONS: [&str; 2] = ["--database-url", "--url"];
/// URL parameters that often contain `@`. Anywhere else, `@` is assumed to end a password.
const PARAMETERS_WITH_AT: [&str; 4] = ["user", "dbname", "options", "application_name"];

/// Makes arguments safe to record.
///
/// Redacts passwords in URLs, values of sensitive options (`--x-token VALUE`, `--x-token=VALUE`),
/// assignments to sensitive names (`PGPASSWORD=..`, or `customer.email=..` in `--where`), and
/// whatever else would be redacted in an error.
pub fn redact_argv(argv: &[String], redactor: &Redactor) -> Vec<String> {
    redact_arguments(argv, redactor, |argument| {
        // A regular expression escapes the punctuation of an email address.
        let plain = argument.replace('\\', "").replace("[.]", ".");
        let redacted = redactor.redact_text(&redact_urls_in(&plain));
        if redacted == plain {
            argument.to_owned()
        } else {
            redacted
        }
    })
}

/// Redacts only passwords, so that the filters of a suggested command still match.
pub fn hide_passwords(argv: &[String]) -> Vec<String> {
    redact_arguments(argv, &Redactor::new(KEY_PARTS), redact_urls_in)
}

fn redact_arguments(
    argv: &[String],
    redactor: &Redactor,
    redact_other: impl Fn(&str) -> String,
) -> Vec<String> {
    let mut result = Vec::with_capacity(argv.len());
    let mut pending_option: Option<&str> = None;
    for argument in argv {
        if let Some(option) = pending_option.take() {
            result.push(redact_option_value(redactor, option, argument));
        } else if let Some((name, value)) = argument.split_once('=') {
            let redacted = redact_assignment(redactor, name, value);
            result.push(redacted.unwrap_or_else(|| redact_other(argument)));
        } else {
            if takes_secret(redactor, argument) {
                pending_option = Some(argument);
            }
            result.push(redact_other(argument));
        }
    }
    result
}

/// Redacts the argument `name=value`. Returns `None` if it contains no sensitive name.
fn redact_assignment(redactor: &Redactor, name: &str, value: &str) -> Option<String> {
    if takes_secret(redactor, name) {
        let value = redact_option_value(redactor, name, value);
        return Some(format!("{name}={value}"));
    }
    if !name.contains("://") && redactor.is_sensitive(name) {
        return Some(format!("{name}={REDACTED}"));
    }

    // The option's value may itself be an assignment, as in `--where=customer.email=..`.
    let (inner_name, _) = value.split_once('=')?;
    redactor
        .is_sensitive(inner_name)
        .then(|| format!("{name}={inner_name}={REDACTED}"))
}

/// Redacts a URL's password and sensitive parameters: `postgres://user:[redacted]@host/db`. A DSN
/// that mentions a password is redacted whole.
///
/// A password may contain any character unencoded, so anything that might be part of it is redacted
/// too.
pub fn redact_url(url: &str) -> String {
    if url
        .split_once("://")
        .is_some_and(|(scheme, _)| !scheme.contains('='))
    {
        return redact_url_with_scheme(url);
    }

    let has_secret =
        Redactor::default().rules.occur_in(url) || url.contains('@') || has_password_key(url);
    if has_secret {
        REDACTED.to_owned()
    } else {
        url.to_owned()
    }
}

fn redact_url_with_scheme(url: &str) -> String {
    let Some((scheme, original)) = url.split_once("://") else {
        return url.to_owned();
    };
    let rest = redact_query(original);

    // An `@` in a secret parameter could also end a password that contains a question mark.
    let has_hidden_at = rest.matches('@').count() < original.matches('@').count();
    let userinfo_end = if has_hidden_at {
        Some(rest.len())
    } else {
        find_userinfo_end(&rest)
    };

    if let Some(end) = userinfo_end
        && let Some((name, _)) = rest[..end].split_once(':')
    {
        return format!("{scheme}://{name}:{REDACTED}{}", &rest[end..]);
    }
    format!("{scheme}://{rest}")
}

fn redact_query(url: &str) -> String {
    let redactor = Redactor::default();
    let Some((location, query)) = url.split_once('?') else {
        return url.to_owned();
    };

    let query: Vec<String> = query
        .split('&')
        .map(|parameter| match parameter.split_once('=') {
            // An encoded name could hide a sensitive one.
            Some((key, _)) if redactor.is_sensitive(key) || key.contains('%') => {
                format!("{key}={REDACTED}")
            }
            Some((key, value)) if has_password_key(value) => format!("{key}={REDACTED}"),
            _ => parameter.to_owned(),
        })
        .collect();

    format!("{location}?{}", query.join("&"))
}

/// Finds the `@` that ends the user name and password. `rest` is the part of a URL after `://`.
pub(super) fn find_userinfo_end(rest: &str) -> Option<usize> {
    let last_at = rest.rfind('@')?;
    let authority = &rest[..rest.find(['/', '?', '#']).unwrap_or(rest.len())];
    if authority.contains('@') || last_at < authority.len() {
        // A later `@` means that the password contains an unencoded slash or question mark.
        return Some(last_at);
    }

    let (location, query) = rest.split_once('?').unwrap_or((rest, ""));
    let only_in_known_parameters = query
        .split('&')
        .filter(|parameter| parameter.contains('@'))
        .all(|parameter| {
            parameter
                .split_once('=')
                .is_some_and(|(key, _)| PARAMETERS_WITH_AT.contains(&key))
        });
    let port_is_valid = authority
        .rsplit_once(':')
        .is_none_or(|(_, port)| port.parse::<u16>().is_ok());
    let has_no_user = port_is_valid && only_in_known_parameters && !location.contains('@');
    if has_no_user { None } else { Some(last_at) }
}

/// Whether the value of `option` may contain a secret.
fn takes_secret(redactor: &Redactor, option: &str) -> bool {
    CONNECTION_OPTIONS.contains(&option)
        || (option.starts_with("--") && redactor.is_sensitive(option))
}

fn redact_option_value(redactor: &Redactor, option: &str, value: &str) -> String {
    if redactor.is_sensitive(option) {
        REDACTED.to_owned()
    } else {
        redact_url(value)
    }
}

/// Whether a text contains a PostgreSQL connection string with a password.
pub fn has_credentials(text: &str) -> bool {
    let is_secret_url = |word: &str| {
        let is_url = word.contains("postgres://") || word.contains("postgresql://");
        is_url && redact_url_with_scheme(word) != word
    };
    has_secret_pairs(text) || text.split_whitespace().any(is_secret_url)
}

fn has_secret_pairs(text: &str) -> bool {
    let compact = text.to_lowercase().replace(' ', "");
    (compact.contains("host=") || compact.contains("server=")) && has_password_key(text)
}

/// Redacts the URLs and other connection strings in a text, preserving whitespace.
fn redact_urls_in(text: &str) -> String {
    let text = if has_secret_pairs(text) {
        redact_credentials(text)
    } else {
        text.to_owned()
    };

    text.split_inclusive(char::is_whitespace)
        .map(|word| {
            if word.contains("://") {
                redact_url_with_scheme(word)
            } else {
                word.to_owned()
            }
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn an_address_is_redacted_in_a_regular_expression_too() {
        let redact = |it: &str| redact_argv(&[it.to_owned()], &Redactor::default()).concat();

        for pattern in [r"jane\.roe\+shop@my\-shop\.com", "jane[.]roe@example[.]com"] {
            assert_eq!(redact(pattern), REDACTED);
        }
        assert_eq!(redact(r"timeout \d+[.]"), r"timeout \d+[.]");
    }

    #[test]
    fn only_the_password_of_a_url_is_redacted() {
        for (url, expected) in [
            (
                "postgres://ops:s3cret@db:5432/shop?sslmode=require",
                "postgres://ops:[redacted]@db:5432/shop?sslmode=require",
            ),
            ("postgres://ops@db/shop", "postgres://ops@db/shop"),
            ("postgres://db:5432/shop", "postgres://db:5432/shop"),
            (
                "postgres://db:5432/shop?user=ops@tenant",
                "postgres://db:5432/shop?user=ops@tenant",
            ),
            (
                "postgres:///shop?host=/run/pg&password=s3cret",
                "postgres:///shop?host=/run/pg&password=[redacted]",
            ),
            (
                "postgres:///shop?pass%77ord=s3cret",
                "postgres:///shop?pass%77ord=[redacted]",
            ),
            (
                "postgres://ops:s3@cret@db/shop",
                "postgres://ops:[redacted]@db/shop",
            ),
            (
                "postgres://ops:s3/cret@db/shop",
                "postgres://ops:[redacted]@db/shop",
            ),
            (
                "postgres://ops:s3?c#ret@db/shop",
                "postgres://ops:[redacted]@db/shop",
            ),
            (
                "postgres://ops:s3@c/ret@db/shop",
                "postgres://ops:[redacted]@db/shop",
            ),
            (
                "postgres://db/shop?password=s3@cret",
                "postgres://db/shop?password=[redacted]",
            ),
            (
                "postgres://db:1/shop?password=s3@cret",
                "postgres://db:[redacted]",
            ),
            (
                "postgres://ops:s3?token=cret@db",
                "postgres://ops:[redacted]",
            ),
            (
                "postgres://ops@db/shop?password=s3cret&application_name=a@b",
                "postgres://ops@db/shop?password=[redacted]&application_name=a@b",
            ),
            ("host=db password=s3cret", "[redacted]"),
            ("Host=db;Pwd=s3cret", "[redacted]"),
            ("Host=db;Password=s3://cret", "[redacted]"),
            (
                "jdbc:postgresql://db/shop?user=ops&password=s3cret",
                "jdbc:postgresql://db/shop?user=ops&password=[redacted]",
            ),
            ("Host=db;Username=ops", "Host=db;Username=ops"),
            ("ops:s3cret@db", "[redacted]"),
            ("shop", "shop"),
        ] {
            assert_eq!(redact_url(url), expected, "{url}");
        }
    }

    #[test]
    fn a_command_line_keeps_all_but_its_secrets() {
        let argv = |words: &[&str]| {
            words
                .iter()
                .map(|word| (*word).to_owned())
                .collect::<Vec<_>>()
        };

        for (arguments, expected) in [
            (
                &[
                    "whizbang",
                    "--database-url",
                    "postgres://u:p@h/d",
                    "promote",
                ][..],
                &[
                    "whizbang",
                    "--database-url",
                    "postgres://u:[redacted]@h/d",
                    "promote",
                ][..],
            ),
            (
                &["--database-url=host=h password=p"],
                &["--database-url=[redacted]"],
            ),
            (
                &["PGPASSWORD=p", "whizbang"],
                &["PGPASSWORD=[redacted]", "whizbang"],
            ),
            (
                &["--where", "customer.email=a@b.c"],
                &["--where", "customer.email=[redacted]"],
            ),
            (
                &["--where=customer.email=a@b.c"],
                &["--where=customer.email=[redacted]"],
            ),
            (
                &["--api-token", "t", "x"],
                &["--api-token", "[redacted]", "x"],
            ),
            (
                &["--reason", "see https://wiki/x: mail a@b.c"],
                &["--reason", "see https://wiki/x: mail [redacted]"],
            ),
            (
                &["--reason=was postgres://u:p@h/d then"],
                &["--reason=was postgres://u:[redacted]@h/d then"],
            ),
            (
                &["--failure-reason=throttled", "--expect", "3"],
                &["--failure-reason=throttled", "--expect", "3"],
            ),
        ] {
            assert_eq!(
                redact_argv(&argv(arguments), &Redactor::default()),
                argv(expected)
            );
        }
    }

    #[test]
    fn a_misplaced_connection_string_is_recognized_and_redacted() {
        for text in [
            "Host=db;Password=s3cret",
            "failed: Host = db; Password = s3cret;",
            "failed: host=db password = s3cret",
            "failed: Host=db;PSW=s3cret",
            "see https://tickets.example/1 and Host=db;Password=s3cret",
            "see postgresql://ann:s3cret@db/x",
        ] {
            assert!(has_credentials(text), "{text}");
            assert!(!redact_credentials(text).contains("s3cret"), "{text}");

            let argv = ["--error-contains", text].map(str::to_owned);
            assert!(!redact_argv(&argv, &Redactor::default())[1].contains("s3cret"));
        }

        for text in [
            "wrong password for host=db",
            "postgresql://ann@db/x",
            "https://a:b@c",
        ] {
            assert!(!has_credentials(text), "{text}");
        }
    }

    proptest! {
        #[test]
        fn a_password_is_redacted_whatever_it_contains(
            before in "[a-z/?#@:&%.=]{0,6}",
            after in "[a-z/?#@:&%.=]{0,6}",
        ) {
            let url = format!("postgres://ops:{before}HUNTER2{after}@db.internal/shop");
            prop_assert!(!redact_url(&url).contains("HUNTER2"), "{}", redact_url(&url));
        }

        #[test]
        fn no_argument_is_dropped(argv in prop::collection::vec(any::<String>(), 0..5)) {
            prop_assert_eq!(redact_argv(&argv, &Redactor::default()).len(), argv.len());
        }
    }
}

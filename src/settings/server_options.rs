//! Parses `options` and `PGOPTIONS`, which use the server's command-line syntax.
//!
//! sqlx accepts only name-value pairs, so we parse the text the way the server would.

use super::connection_string::SEPARATOR_HINT;
use super::env::Env;
use super::lookup::ParameterLookup;
use super::origin::{Origin, Sourced};
use crate::domain::redact::passwords::has_password_key;
use crate::error::{Error, Result};

/// Settings to start the session with.
pub(super) type ServerOptions = Vec<(String, String)>;

pub(super) fn resolve(
    lookup: &ParameterLookup<'_>,
    env: &Env,
) -> Result<Option<Sourced<ServerOptions>>> {
    let Some(Sourced { value, origin }) = lookup.value("options") else {
        return Ok(None);
    };

    // sqlx always adds PGOPTIONS, so the URL's options cannot replace them as they do in libpq.
    if env.var("PGOPTIONS").is_some_and(|other| other != value) {
        return Err(
            Error::config(format!("options from {origin} and PGOPTIONS differ"))
                .hint("unset PGOPTIONS, or remove the options from the URL"),
        );
    }

    let options = parse(&value).ok_or_else(|| invalid_options_error(&origin))?;
    if options.iter().any(|(_, value)| has_password_key(value)) {
        let message = format!("options from {origin} have a password within a value");
        return Err(Error::config(message).hint(SEPARATOR_HINT));
    }

    Ok(Some(Sourced::new(options, origin)))
}

fn invalid_options_error(origin: &Origin) -> Error {
    Error::config(format!(
        "options from {origin} are not valid session settings"
    ))
    .hint("write each as `-c name=value` or `--name=value`")
}

fn parse(text: &str) -> Option<ServerOptions> {
    let mut options = Vec::new();
    let mut words = split_words(text).into_iter();
    while let Some(word) = words.next() {
        let setting = match word.strip_prefix("--") {
            Some(setting) => setting.to_owned(),
            None if word == "-c" => words.next()?,
            None => word.strip_prefix("-c")?.to_owned(),
        };
        let (name, value) = setting.split_once('=')?;
        let name = name.replace('-', "_");
        let is_name_char = |c: char| c.is_ascii_alphanumeric() || "_.".contains(c);

        // sqlx escapes only spaces. The server would split the value at any other white space.
        let would_split = |c: char| c.is_ascii_whitespace() && c != ' ';
        if name.is_empty() || !name.chars().all(is_name_char) || value.contains(would_split) {
            return None;
        }

        options.push((name, value.to_owned()));
    }

    Some(options)
}

/// Splits text at white space. A backslash escapes the next character.
fn split_words(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        match character {
            '\\' => word.get_or_insert_default().extend(characters.next()),
            space if space.is_ascii_whitespace() => words.extend(word.take()),
            other => word.get_or_insert_default().push(other),
        }
    }

    words.extend(word);
    words
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn options_are_read_as_the_server_reads_them() {
        let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        for (text, expected) in [
            ("-c geqo=off", Some(vec![pair("geqo", "off")])),
            (
                "-cgeqo=off  --work-mem=8MB",
                Some(vec![pair("geqo", "off"), pair("work_mem", "8MB")]),
            ),
            (
                r"-c search_path=a,\ b",
                Some(vec![pair("search_path", "a, b")]),
            ),
            (r"-c x.y=a\\b", Some(vec![pair("x.y", r"a\b")])),
            ("", Some(vec![])),
            ("-c x.y=a\\\tb", None),
            ("-d 5", None),
            ("-c", None),
            ("-c geqo", None),
            ("geqo=off", None),
            ("-c =off", None),
        ] {
            assert_eq!(parse(text), expected, "{text}");
        }
    }
}

//! Answers a shell's completion request.
//!
//! The user is in the middle of typing, so a failure yields fewer candidates and never an error.

use std::ffi::OsString;

use clap_complete::engine::{CompletionCandidate, complete};

use super::values::{Completer, with_values};
use crate::base::text::{escape_terminal, first_line, truncate_width};
use crate::settings::{Env, SettingsFlags};

const DESCRIPTION_WIDTH: usize = 80;

/// Returns the completions for the command line in `argv`, formatted for `shell`.
pub fn answer(shell: &str, program: clap::Command, argv: &[OsString], env: Env) -> String {
    let words: Vec<String> = argv
        .iter()
        .skip(1)
        .map(|word| word.to_string_lossy().into_owned())
        .collect();
    let Some((cursor, words)) = words.split_first() else {
        return String::new();
    };

    // These shells pass words with their quotes.
    let as_typed = ["bash", "powershell"].contains(&shell);
    let words: Vec<String> = words
        .iter()
        .map(|word| {
            if as_typed {
                unquoted(word)
            } else {
                word.clone()
            }
        })
        .collect();

    let cursor = cursor
        .parse()
        .unwrap_or(words.len())
        .clamp(1, words.len() + 1);

    // Some shells leave out a last word that is empty.
    let mut before: Vec<OsString> = words
        .iter()
        .map(OsString::from)
        .chain(std::iter::repeat(OsString::new()))
        .take(cursor)
        .collect();
    leave_out_connection(&mut before);

    let begun = before.last().is_some_and(|word| !word.is_empty());
    let last = before.len().saturating_sub(1);
    let folder = env.working_folder().to_owned();
    let mut program = with_values(program, Completer::new(connection(&words), env));
    let mut found = complete(&mut program, before, last, Some(&folder)).unwrap_or_default();

    // Offer flags only if the user has started typing one, or there is nothing else.
    let is_flag = |one: &CompletionCandidate| one.get_value().to_string_lossy().starts_with('-');
    if !begun && found.iter().any(|one| !is_flag(one)) {
        found.retain(|one| !is_flag(one));
    }

    found.iter().map(|one| line(shell, one)).collect()
}

fn line(shell: &str, candidate: &CompletionCandidate) -> String {
    let value = candidate.get_value().to_string_lossy();
    let value = escape_terminal(&value);
    let about = candidate
        .get_help()
        .map(ToString::to_string)
        .unwrap_or_default();
    let about = escape_terminal(first_line(&about)).into_owned();
    let about = truncate_width(&about, DESCRIPTION_WIDTH);
    let (value, between, about) = match shell {
        // In zsh a colon separates the value from its description.
        "zsh" => (
            value.replace('\\', r"\\").replace(':', r"\:"),
            ':',
            about.replace('\\', r"\\"),
        ),
        _ => (value.into_owned(), '\t', about.into_owned()),
    };

    if about.is_empty() {
        format!("{value}\n")
    } else {
        format!("{value}{between}{about}\n")
    }
}

/// Removes shell quoting from a word.
fn unquoted(word: &str) -> String {
    let mut plain = String::new();
    let mut quote = None;
    let mut characters = word.chars();
    while let Some(c) = characters.next() {
        match (c, quote) {
            ('\'' | '"', None) => quote = Some(c),
            (c, Some(open)) if c == open => quote = None,
            ('\\', None | Some('"')) => plain.extend(characters.next()),
            (c, _) => plain.push(c),
        }
    }
    plain
}

/// The connection flags that take a value.
const CONNECTION: [&str; 3] = ["--database-url", "--profile", "--schema"];

/// Removes the connection flags and their values, except for a value that is being typed.
///
/// The completion engine would otherwise mistake the value in `--profile demo` for the subcommand.
fn leave_out_connection(words: &mut Vec<OsString>) {
    let mut at = 0;
    while at + 2 < words.len() {
        if words[at]
            .to_str()
            .is_some_and(|word| CONNECTION.contains(&word))
        {
            drop(words.drain(at..at + 2))
        } else {
            at += 1
        }
    }
}

/// Extracts the connection flags from anywhere in an unfinished command line.
fn connection(words: &[String]) -> SettingsFlags {
    let mut flags = SettingsFlags::default();
    let mut words = words.iter().map(String::as_str);
    while let Some(word) = words.next() {
        if word == "--all-schemas" {
            flags.all_schemas = true;
            continue;
        }

        let (flag, value) = word
            .split_once('=')
            .map_or((word, None), |(flag, value)| (flag, Some(value)));
        if !CONNECTION.contains(&flag) {
            continue;
        }
        let Some(value) = value
            .or_else(|| words.next())
            .filter(|value| !value.is_empty())
            .map(str::to_owned)
        else {
            continue;
        };

        match flag {
            "--database-url" => flags.database_url = Some(value),
            "--profile" => flags.profile = Some(value),
            _ => flags.schemas.push(value),
        }
    }

    flags
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shell_quotes_are_removed() {
        for (typed, meant) in [
            ("'a b'", "a b"),
            (r#""a \"b""#, r#"a "b"#),
            (r"a\ b", "a b"),
            (r"'a\b", r"a\b"),
            ("--url='x'", "--url=x"),
        ] {
            assert_eq!(unquoted(typed), meant, "{typed}");
        }
    }

    #[test]
    fn connection_flags_are_found_anywhere_in_the_line() {
        let line = "whizbang dlq show  --profile=a --schema s --schema=t --limit 3 --profile";
        let flags = connection(&line.split(' ').map(str::to_owned).collect::<Vec<_>>());
        assert_eq!(flags.profile.as_deref(), Some("a"));
        assert_eq!(flags.schemas, ["s", "t"]);
    }
}

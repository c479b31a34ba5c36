//! Answers a shell's completion request.
//!
//! The user is in the middle of typing, so a failure yields fewer candidates and never an error.

use std::ffi::OsString;

use clap_complete::engine::{CompletionCandidate, complete};

use super::values::{Completer, with_value_completion};
use crate::base::text::{escape_terminal, first_line, truncate_width};
use crate::settings::{ConnectionArgs, Env};

const DESCRIPTION_WIDTH: usize = 80;

/// Returns the completions for the command line in `argv`, formatted for `shell`.
pub fn render_completions(
    shell: &str,
    program: clap::Command,
    argv: &[OsString],
    env: Env,
) -> String {
    let args: Vec<String> = argv
        .iter()
        .skip(1)
        .map(|word| word.to_string_lossy().into_owned())
        .collect();
    let Some((cursor, words)) = args.split_first() else {
        return String::new();
    };

    let words: Vec<String> = match shell {
        // These shells pass words with their quotes.
        "bash" | "powershell" => words.iter().map(|word| unquote(word)).collect(),
        _ => words.to_vec(),
    };
    let cursor = cursor
        .parse()
        .unwrap_or(words.len())
        .clamp(1, words.len() + 1);

    // Some shells leave out a last word that is empty.
    let mut up_to_cursor: Vec<OsString> = words.iter().map(OsString::from).collect();
    up_to_cursor.resize(cursor, OsString::new());
    remove_connection_flags(&mut up_to_cursor);

    let has_prefix = up_to_cursor.last().is_some_and(|word| !word.is_empty());
    let cursor_index = up_to_cursor.len().saturating_sub(1);
    let cwd = env.cwd().to_owned();
    let mut program = with_value_completion(
        program,
        Completer::new(extract_connection_flags(&words), env),
    );
    let mut candidates =
        complete(&mut program, up_to_cursor, cursor_index, Some(&cwd)).unwrap_or_default();

    // Offer flags only if the user has started typing one, or there is nothing else.
    if !has_prefix && !candidates.iter().all(is_flag) {
        candidates.retain(|candidate| !is_flag(candidate));
    }

    candidates
        .iter()
        .map(|candidate| format_candidate(shell, candidate))
        .collect()
}

fn is_flag(candidate: &CompletionCandidate) -> bool {
    candidate.get_value().to_string_lossy().starts_with('-')
}

fn format_candidate(shell: &str, candidate: &CompletionCandidate) -> String {
    let value = candidate.get_value().to_string_lossy();
    let value = escape_terminal(&value);
    let help = candidate
        .get_help()
        .map(ToString::to_string)
        .unwrap_or_default();
    let help = escape_terminal(first_line(&help));
    let help = truncate_width(&help, DESCRIPTION_WIDTH);

    let (value, separator, help) = match shell {
        // In zsh a colon separates the value from its description.
        "zsh" => (
            value.replace('\\', r"\\").replace(':', r"\:"),
            ':',
            help.replace('\\', r"\\"),
        ),
        _ => (value.into_owned(), '\t', help.into_owned()),
    };
    if help.is_empty() {
        format!("{value}\n")
    } else {
        format!("{value}{separator}{help}\n")
    }
}

/// Removes shell quoting from a word.
fn unquote(word: &str) -> String {
    let mut unquoted = String::new();
    let mut quote = None;
    let mut characters = word.chars();
    while let Some(c) = characters.next() {
        match (c, quote) {
            ('\'' | '"', None) => quote = Some(c),
            (c, Some(open)) if c == open => quote = None,
            ('\\', None | Some('"')) => unquoted.extend(characters.next()),
            (c, _) => unquoted.push(c),
        }
    }
    unquoted
}

/// The connection flags that take a value.
const CONNECTION_FLAGS: [&str; 3] = ["--database-url", "--profile", "--schema"];

/// Removes the connection flags and their values, except for a value that is being typed.
///
/// The completion engine would otherwise mistake the value in `--profile demo` for the subcommand.
fn remove_connection_flags(words: &mut Vec<OsString>) {
    let mut index = 0;
    while index + 2 < words.len() {
        if words[index]
            .to_str()
            .is_some_and(|word| CONNECTION_FLAGS.contains(&word))
        {
            words.drain(index..index + 2);
        } else {
            index += 1;
        }
    }
}

/// Extracts the connection flags from anywhere in an unfinished command line.
fn extract_connection_flags(words: &[String]) -> ConnectionArgs {
    let mut flags = ConnectionArgs::default();
    let mut words = words.iter().map(String::as_str);
    while let Some(word) = words.next() {
        if word == "--all-schemas" {
            flags.all_schemas = true;
            continue;
        }

        let (flag, value) = match word.split_once('=') {
            Some((flag, value)) => (flag, Some(value)),
            None => (word, None),
        };
        if !CONNECTION_FLAGS.contains(&flag) {
            continue;
        }
        let value = match value.or_else(|| words.next()) {
            None | Some("") => continue,
            Some(value) => value.to_owned(),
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
        for (input, expected) in [
            ("'a b'", "a b"),
            (r#""a \"b""#, r#"a "b"#),
            (r"a\ b", "a b"),
            (r"'a\b", r"a\b"),
            ("--url='x'", "--url=x"),
        ] {
            assert_eq!(unquote(input), expected, "{input}");
        }
    }

    #[test]
    fn connection_flags_are_found_anywhere_in_the_line() {
        let line = "whizbang dlq show  --profile=a --schema s --schema=t --limit 3 --profile";
        let flags =
            extract_connection_flags(&line.split(' ').map(str::to_owned).collect::<Vec<_>>());
        assert_eq!(flags.profile.as_deref(), Some("a"));
        assert_eq!(flags.schemas, ["s", "t"]);
    }
}

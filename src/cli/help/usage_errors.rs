//! Explains command-line errors in plain words, and suggests corrections.

use std::error::Error as _;

use clap::Command;
use clap::error::{ContextKind, ContextValue, ErrorKind};

use crate::base::ids::MalformedId;
use crate::error::Error;
use crate::invocation::suggest::{self, command, quote};

pub fn explain(program: &Command, error: &clap::Error) -> Error {
    explained(program, error).unwrap_or_else(|| {
        let text = error.to_string();
        let line = text.lines().next().unwrap_or_default();
        Error::usage(line.strip_prefix("error: ").unwrap_or(line))
    })
}

/// Returns `None` if clap's own message is good enough.
fn explained(program: &Command, error: &clap::Error) -> Option<Error> {
    let one = |kind| texts(error, kind).into_iter().next();
    let command = command(error);
    let meant = |kind| one(kind).map(|meant| format!("did you mean `{meant}`?"));
    let flags = format!("run `{command} -h` to list its flags");

    Some(match error.kind() {
        ErrorKind::InvalidSubcommand => {
            let word = one(ContextKind::InvalidSubcommand)?;
            let near = texts(error, ContextKind::SuggestedSubcommand).into_iter();
            let mut meant: Vec<String> = near.map(|name| format!("`{command} {name}`")).collect();
            if meant.is_empty() {
                misspelt(program, &command, &word, &mut meant);
            }

            // `whizbang groups` for `whizbang dlq groups`.
            elsewhere(program, &word, suggest::program(), &mut meant);
            let hint = match meant.as_slice() {
                [] if command == suggest::program() => {
                    format!("run {} to list all commands", command!("help all"))
                }
                [] => format!("run `{command} -h` to list its commands"),
                meant => format!("did you mean {}?", meant.join(" or ")),
            };

            Error::usage(format!("unknown command `{command} {word}`")).hint(hint)
        }
        ErrorKind::UnknownArgument => {
            let word = one(ContextKind::InvalidArg)?;
            let hint = meant(ContextKind::SuggestedArg).unwrap_or(flags);
            let what = if word.starts_with('-') {
                "has no flag"
            } else {
                "got an unexpected argument:"
            };

            Error::usage(format!("`{command}` {what} {word}")).hint(hint)
        }
        ErrorKind::MissingRequiredArgument => {
            let missing = texts(error, ContextKind::InvalidArg).join(" and ");
            Error::usage(format!("`{command}` needs {}", plain(&missing)))
                .hint(format!("run `{command} -h` for examples"))
        }
        ErrorKind::InvalidValue => {
            let flag = one(ContextKind::InvalidArg)?;
            let value = one(ContextKind::InvalidValue)?;
            let known = texts(error, ContextKind::ValidValue).join(", ");
            let error = match value.as_str() {
                "" => Error::usage(format!("{} needs a value", name(&flag))),
                value => Error::usage(format!("{} cannot be '{value}'", name(&flag))),
            };
            let error = meant(ContextKind::SuggestedValue)
                .into_iter()
                .fold(error, Error::hint);

            if known.is_empty() {
                error
            } else {
                error.hint(format!("choose one of: {known}"))
            }
        }
        ErrorKind::ValueValidation => {
            let flag = one(ContextKind::InvalidArg)?;
            let value = one(ContextKind::InvalidValue)?;
            let wrong = Error::usage(format!(
                "{} cannot be '{value}': {}",
                name(&flag),
                error.source()?
            ));

            if error.source()?.is::<MalformedId>() && !value.trim().is_empty() {
                wrong.hint(format!(
                    "to search for messages that contain it, run {}",
                    command!("find {}", quote(&value))
                ))
            } else {
                wrong
            }
        }
        ErrorKind::ArgumentConflict => {
            let flag = one(ContextKind::InvalidArg)?;
            let other = one(ContextKind::PriorArg)?;
            if flag == other {
                return Some(Error::usage(format!(
                    "{} can only be used once",
                    name(&flag)
                )));
            }

            Error::usage(format!(
                "{} and {} cannot be used together",
                name(&flag),
                name(&other)
            ))
            .hint("remove one of them")
        }
        _ => return None,
    })
}

/// Extracts the command, such as `whizbang dlq list`, from the error's usage line.
fn command(error: &clap::Error) -> String {
    let usage = match error.get(ContextKind::Usage) {
        Some(ContextValue::StyledStr(usage)) => usage.to_string(),
        _ => String::new(),
    };
    let usage = usage.trim_start_matches("Usage:").trim();

    // Skip the name of the executable.
    let words = usage.split_whitespace().skip(1);
    let words = words.take_while(|word| word.starts_with(|c: char| c.is_ascii_lowercase()));
    [suggest::program()]
        .into_iter()
        .chain(words)
        .collect::<Vec<_>>()
        .join(" ")
}

fn texts(error: &clap::Error, kind: ContextKind) -> Vec<String> {
    match error.get(kind) {
        Some(ContextValue::String(text)) => vec![text.clone()],
        Some(ContextValue::Strings(texts)) => texts.clone(),
        _ => Vec::new(),
    }
}

/// Turns `--reason <TEXT>` into `--reason TEXT`, as the help pages write it.
fn plain(argument: &str) -> String {
    argument.replace(['<', '>'], "").replace("...", "..")
}

/// Reduces `--reason <TEXT>` to `--reason`, and `[NAME]...` to `NAME`.
fn name(argument: &str) -> String {
    let name = argument.split(' ').next().unwrap_or_default();
    name.trim_matches(['<', '>', '[', ']', '.']).to_owned()
}

/// Finds subcommands of `above` that are anagrams of `word`, such as `dlq` for `dql`. Clap misses
/// this typo in short words.
fn misspelt(program: &Command, above: &str, word: &str, found: &mut Vec<String>) {
    let letters = |word: &str| {
        let mut letters: Vec<char> = word.chars().collect();
        letters.sort_unstable();
        letters
    };
    let command = above
        .split(' ')
        .skip(1)
        .try_fold(program, |above, name| above.find_subcommand(name));
    let below = command
        .into_iter()
        .flat_map(Command::get_subcommands)
        .map(Command::get_name);

    found.extend(
        below
            .filter(|name| letters(name) == letters(word))
            .map(|name| format!("`{above} {name}`")),
    );
}

/// Finds nested subcommands called `name`.
fn elsewhere(above: &Command, name: &str, path: &str, found: &mut Vec<String>) {
    for below in above.get_subcommands() {
        let path = format!("{path} {}", below.get_name());
        let command = format!("`{path}`");
        if below.get_name() == name && !found.contains(&command) && found.len() < 3 {
            found.push(command);
        }
        elsewhere(below, name, &path, found);
    }
}

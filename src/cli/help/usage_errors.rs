//! Explains command-line errors in plain words, and suggests corrections.

use std::error::Error as _;

use clap::Command;
use clap::error::{ContextKind, ContextValue, ErrorKind};

use super::familiar_words;
use crate::base::ids::{MalformedId, ShortId};
use crate::domain::signature::GroupSelector;
use crate::error::Error;
use crate::flags::classes::correct_mix_up;
use crate::flags::ids::unresolved_short_id_error;
use crate::invocation::Flag;
use crate::invocation::suggest::{self, command, quote};

const MAX_SUGGESTIONS: usize = 3;

/// Converts a clap error to a usage error with hints.
pub fn explain(program: &Command, error: &clap::Error) -> Error {
    let explained = match error.kind() {
        ErrorKind::InvalidSubcommand => explain_unknown_command(program, error),
        ErrorKind::UnknownArgument => explain_unknown_argument(program, error),
        ErrorKind::MissingRequiredArgument => Some(explain_missing_argument(error)),
        ErrorKind::InvalidValue => explain_invalid_value(error),
        ErrorKind::ValueValidation => explain_unparsable_value(error),
        ErrorKind::ArgumentConflict => explain_conflict(error),
        _ => None,
    };

    // For anything else, clap's own message is good enough.
    explained.unwrap_or_else(|| {
        let text = error.to_string();
        let line = text.lines().next().unwrap_or_default();
        Error::usage(line.strip_prefix("error: ").unwrap_or(line))
    })
}

fn explain_unknown_command(program: &Command, error: &clap::Error) -> Option<Error> {
    let command = failed_command(error);
    let word = context_value(error, ContextKind::InvalidSubcommand)?;
    let unknown = Error::usage(format!("unknown command `{command} {word}`"));

    // These come first, because a similar spelling might suggest the opposite change.
    let hints = familiar_words::explain_command(command.split(' ').nth(1), &word);
    if !hints.is_empty() {
        return Some(hints.into_iter().fold(unknown, Error::hint));
    }

    let mut suggestions: Vec<String> = context_values(error, ContextKind::SuggestedSubcommand)
        .into_iter()
        .filter(|name| !is_hidden_alias(program, &command, name))
        .map(|name| format!("`{command} {name}`"))
        .collect();
    if suggestions.is_empty() {
        suggestions = suggest_anagrams(program, &command, &word);
    }
    // Suggest `whizbang dlq groups` for `whizbang groups`.
    suggest_nested_commands(program, &word, suggest::program_name(), &mut suggestions);

    let hint = if !suggestions.is_empty() {
        format!("did you mean {}?", suggestions.join(" or "))
    } else if command == suggest::program_name() {
        format!("run {} to list all commands", command!("help all"))
    } else {
        format!("run `{command} -h` to list its commands")
    };
    Some(unknown.hint(hint))
}

/// Clap suggests hidden aliases too, which would offer the same command twice.
fn is_hidden_alias(program: &Command, parent: &str, name: &str) -> bool {
    find_command(program, &format!("{parent} {name}"))
        .is_some_and(|command| command.get_aliases().any(|alias| alias == name))
}

fn explain_unknown_argument(program: &Command, error: &clap::Error) -> Option<Error> {
    let command = failed_command(error);
    let word = context_value(error, ContextKind::InvalidArg)?;

    let problem = if word.starts_with('-') {
        "has no flag"
    } else {
        "got an unexpected argument:"
    };
    let unknown = Error::usage(format!("`{command}` {problem} {word}"));

    let mut hints = find_command(program, &command)
        .map(|found| familiar_words::explain_flag(found, &command, &word))
        .unwrap_or_default();
    if hints.is_empty() {
        let list_flags = format!("run `{}` to list its flags", full_help_command(&command));
        hints.push(match did_you_mean(error, ContextKind::SuggestedArg) {
            // `--reason` is no typo, although clap finds it similar to `--version`.
            Some(similar) if word != Flag::Reason.name() => similar,
            _ => list_flags,
        });
    }
    Some(hints.into_iter().fold(unknown, Error::hint))
}

/// Finds the definition of a command line such as `whizbang dlq list`.
fn find_command<'p>(program: &'p Command, line: &str) -> Option<&'p Command> {
    let mut names = line.split(' ').skip(1);
    names.try_fold(program, |command, name| command.find_subcommand(name))
}

/// The command line that lists every flag of `command`, which begins with the program name.
fn full_help_command(command: &str) -> String {
    let (program, path) = command.split_once(' ').unwrap_or((command, "flags"));
    format!("{program} help {path}")
}

fn explain_missing_argument(error: &clap::Error) -> Error {
    let command = failed_command(error);
    let missing = context_values(error, ContextKind::InvalidArg).join(" and ");
    Error::usage(format!("`{command}` needs {}", without_brackets(&missing)))
        .hint(format!("run `{command} -h` for examples"))
}

/// Explains a value that is missing, or isn't one of the flag's possible values.
fn explain_invalid_value(error: &clap::Error) -> Option<Error> {
    let flag = bare_name(&context_value(error, ContextKind::InvalidArg)?);
    let value = context_value(error, ContextKind::InvalidValue)?;

    let mut explained = if value.is_empty() {
        Error::usage(format!("{flag} needs a value"))
    } else {
        Error::usage(format!("{flag} cannot be '{value}'"))
    };
    if let Some(hint) = correct_mix_up(&flag, &value) {
        return Some(explained.hint(hint));
    }
    if let Some(hint) = did_you_mean(error, ContextKind::SuggestedValue) {
        explained = explained.hint(hint);
    }

    let choices = context_values(error, ContextKind::ValidValue).join(", ");
    if !choices.is_empty() {
        explained = explained.hint(format!("choose one of: {choices}"));
    }
    Some(explained)
}

fn explain_unparsable_value(error: &clap::Error) -> Option<Error> {
    let flag = bare_name(&context_value(error, ContextKind::InvalidArg)?);
    let value = context_value(error, ContextKind::InvalidValue)?;
    let cause = error.source()?;

    if cause.is::<MalformedId>() && ShortId::parse(&value).is_some() {
        return Some(unresolved_short_id_error(&value, ""));
    }

    let mut explained = Error::usage(format!("{flag} cannot be '{value}': {cause}"));
    if flag == "--signature" && value.parse::<GroupSelector>().is_ok() {
        explained = explained.hint(format!("use `--group {value}`"));
    }
    if cause.is::<MalformedId>() && !value.trim().is_empty() {
        explained = explained.hint(format!(
            "to search for messages that contain it, run {}",
            command!("find {}", quote(&value))
        ));
    }
    Some(explained)
}

fn explain_conflict(error: &clap::Error) -> Option<Error> {
    let flag = context_value(error, ContextKind::InvalidArg)?;
    let other = context_value(error, ContextKind::PriorArg)?;
    if flag == other {
        return Some(Error::usage(format!(
            "{} can only be used once",
            bare_name(&flag)
        )));
    }

    let message = format!(
        "{} and {} cannot be used together",
        bare_name(&flag),
        bare_name(&other)
    );
    Some(Error::usage(message).hint("remove one of them"))
}

/// Extracts the command, such as `whizbang dlq list`, from the error's usage line.
fn failed_command(error: &clap::Error) -> String {
    let usage = match error.get(ContextKind::Usage) {
        Some(ContextValue::StyledStr(usage)) => usage.to_string(),
        _ => String::new(),
    };

    let subcommands = usage
        .trim_start_matches("Usage:")
        .split_whitespace()
        .skip(1) // The name of the executable.
        .take_while(|word| word.starts_with(|c: char| c.is_ascii_lowercase()));
    let mut words = vec![suggest::program_name()];
    words.extend(subcommands);
    words.join(" ")
}

fn did_you_mean(error: &clap::Error, kind: ContextKind) -> Option<String> {
    context_value(error, kind).map(|suggestion| format!("did you mean `{suggestion}`?"))
}

fn context_value(error: &clap::Error, kind: ContextKind) -> Option<String> {
    context_values(error, kind).into_iter().next()
}

fn context_values(error: &clap::Error, kind: ContextKind) -> Vec<String> {
    match error.get(kind) {
        Some(ContextValue::String(text)) => vec![text.clone()],
        Some(ContextValue::Strings(texts)) => texts.clone(),
        _ => Vec::new(),
    }
}

/// Turns `--reason <TEXT>` into `--reason TEXT`, as the help pages write it.
fn without_brackets(argument: &str) -> String {
    argument.replace(['<', '>'], "").replace("...", "..")
}

/// Reduces `--reason <TEXT>` to `--reason`, and `[NAME]...` to `NAME`.
fn bare_name(argument: &str) -> String {
    let name = argument.split(' ').next().unwrap_or_default();
    name.trim_matches(['<', '>', '[', ']', '.']).to_owned()
}

/// Finds subcommands of `parent` that are anagrams of `word`, such as `dlq` for `dql`. Clap misses
/// this typo in short words.
fn suggest_anagrams(program: &Command, parent: &str, word: &str) -> Vec<String> {
    let Some(command) = find_command(program, parent) else {
        return Vec::new();
    };

    command
        .get_subcommands()
        .map(Command::get_name)
        .filter(|name| sorted_letters(name) == sorted_letters(word))
        .map(|name| format!("`{parent} {name}`"))
        .collect()
}

fn sorted_letters(word: &str) -> Vec<char> {
    let mut letters: Vec<char> = word.chars().collect();
    letters.sort_unstable();
    letters
}

/// Adds the subcommands called `name`, at any depth, to `suggestions`.
fn suggest_nested_commands(
    parent: &Command,
    name: &str,
    path: &str,
    suggestions: &mut Vec<String>,
) {
    for subcommand in parent.get_subcommands() {
        let path = format!("{path} {}", subcommand.get_name());
        let suggestion = format!("`{path}`");
        if subcommand.get_name() == name
            && !suggestions.contains(&suggestion)
            && suggestions.len() < MAX_SUGGESTIONS
        {
            suggestions.push(suggestion);
        }
        suggest_nested_commands(subcommand, name, &path, suggestions);
    }
}

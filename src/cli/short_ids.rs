//! Expands abbreviated ids in a command line, so that the commands themselves only see whole ones.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::time::{Duration, Instant};

use clap::{ArgMatches, FromArgMatches, value_parser};
use uuid::Uuid;

use crate::base::ids::{ShortId, parse_uuid};
use crate::cli::args::Cli;
use crate::commands::saga::sources::{self, SagaFlags};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::global::{GlobalArgs, innermost_command};
use crate::invocation::catalog;
use crate::output::format::Format;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::messages::short_ids::{self, IdSpace, MAX_CANDIDATES, ShortIdCandidate};

/// The time allowed for finding one id.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Changes that run without a confirmation prompt.
const UNCONFIRMED: [&str; 2] = ["operation cancel", "operation reject"];

/// The abbreviated ids of a command line.
#[derive(Default)]
pub(super) struct ShortIds {
    /// The command, such as `dlq show`.
    path: String,
    words: BTreeMap<String, ShortId>,
    argv: Vec<OsString>,
}

impl ShortIds {
    /// Finds the abbreviations, unless the command would change something without showing the whole
    /// ids first.
    pub fn from_argv(argv: &[OsString], on_terminal: bool) -> Self {
        // Building the whole command tree takes a few milliseconds, so check the words first.
        let has_short_id = argv
            .iter()
            .any(|word| ShortId::parse(value_of(&word.to_string_lossy())).is_some());
        if !has_short_id {
            return Self::default();
        }

        let mut program = with_ids_as_text(Cli::full_command());
        let Ok(matches) = program.try_get_matches_from_mut(argv) else {
            return Self::default();
        };

        let (path, command_matches) = innermost_command(&matches);
        let command = path
            .split(' ')
            .try_fold(&program, |parent, name| parent.find_subcommand(name));
        let (Some(command), Ok(globals)) = (command, GlobalArgs::from_arg_matches(&matches)) else {
            return Self::default();
        };

        let is_confirmed = on_terminal
            && globals.output.format == Format::Table
            && !is_set(command_matches, "yes")
            && !UNCONFIRMED.contains(&path.as_str());
        let is_safe =
            !catalog::is_change(&path) || is_set(command_matches, "dry_run") || is_confirmed;
        if !is_safe || globals.connection.fleet.is_some() {
            return Self::default();
        }

        let words = command
            .get_arguments()
            .filter(|argument| takes_ids(argument))
            .filter_map(|argument| command_matches.get_many::<String>(argument.get_id().as_str()))
            .flatten()
            .filter_map(|word| Some((word.clone(), ShortId::parse(word)?)))
            .collect();

        Self {
            path,
            words,
            argv: argv.to_vec(),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.words.is_empty()
    }

    /// A command line that parses, so that all other mistakes are reported before connecting.
    pub fn with_placeholders(&self, argv: &[OsString]) -> Vec<OsString> {
        let placeholders = self
            .words
            .keys()
            .map(|word| (word.as_str(), Uuid::nil()))
            .collect();
        replace_ids(argv, &placeholders)
    }

    /// The command line with whole ids. A word that matches nothing stays, and the command reports
    /// it.
    pub async fn expand(&self, context: &mut Context<'_>) -> Result<Vec<OsString>> {
        let mut full_ids = BTreeMap::new();
        for (word, short) in &self.words {
            let mut found = match self.path.split(' ').next() {
                Some("saga") => search_sagas(context, word, short).await?,
                _ => search(context, id_spaces(&self.path), word, short).await?,
            };
            found.sort_by_key(|candidate| candidate.id);
            found.dedup_by_key(|candidate| candidate.id);

            match found.as_slice() {
                [] => {}
                [only] => {
                    full_ids.insert(word.as_str(), only.id);
                }
                several => return Err(ambiguous(word, several)),
            }
        }

        Ok(replace_ids(&self.argv, &full_ids))
    }
}

/// What the ids of a command can name.
fn id_spaces(path: &str) -> &'static [IdSpace] {
    match path.split(' ').next() {
        Some("undo" | "operation") => &[IdSpace::Operations],
        Some("finding") => &[IdSpace::Findings],
        Some("audit" | "message") => &[IdSpace::Operations, IdSpace::Messages],
        _ if path == "dlq restore" => &[IdSpace::Operations],
        _ => &[IdSpace::Messages],
    }
}

async fn search(
    context: &mut Context<'_>,
    spaces: &[IdSpace],
    word: &str,
    short: &ShortId,
) -> Result<Vec<ShortIdCandidate>> {
    let deadline = Instant::now() + TIMEOUT;
    let mut found = Vec::new();
    for &space in spaces {
        let search = async |tx: &mut ReadTx<'_>| {
            let remaining = deadline
                .saturating_duration_since(Instant::now())
                .max(Duration::from_millis(1));
            let candidates = short_ids::candidates(tx, space, short, remaining).await?;
            candidates.ok_or_else(|| {
                let message = format!("the search for '{word}' timed out");
                Error::new(ExitStatus::Timeout, message).hint("use the whole id")
            })
        };

        match space {
            IdSpace::Messages => {
                found.extend(context.store.read_each(search).await?.into_iter().flatten());
            }
            // The audit log can be read without a service.
            IdSpace::Operations | IdSpace::Findings => {
                found.extend(context.store.read_bare(search).await?);
            }
        }
    }

    Ok(found)
}

/// Saga ids are free text, so a word that is itself the id of a saga is left alone.
async fn search_sagas(
    context: &mut Context<'_>,
    word: &str,
    short: &ShortId,
) -> Result<Vec<ShortIdCandidate>> {
    let definitions = SagaFlags::default().definitions(context, None).await?;
    let exact_matches = sources::find(context, &definitions, &word.into()).await?;
    if !exact_matches.sagas.is_empty() {
        return Ok(Vec::new());
    }

    let mut found = Vec::new();
    let status = sources::each(context, &definitions, |definition, saga, _| {
        if let Ok(id) = parse_uuid(&saga.saga_id)
            && short.matches(id)
        {
            let kind = format!("saga: {}", definition.name);
            found.push(ShortIdCandidate { id, kind });
        }
    })
    .await?;

    // A query that failed may hide another match.
    if status != ExitStatus::Ok {
        return Ok(Vec::new());
    }
    Ok(found)
}

fn ambiguous(word: &str, candidates: &[ShortIdCandidate]) -> Error {
    let count = if candidates.len() < MAX_CANDIDATES {
        candidates.len().to_string()
    } else {
        "many".to_owned()
    };

    let mut error = Error::usage(format!(
        "'{word}' matches {count} ids; the last digits of an id vary the most"
    ));
    for ShortIdCandidate { id, kind } in candidates.iter().take(MAX_CANDIDATES) {
        error = error.hint(format!("{id} ({kind})"));
    }
    error
}

fn is_set(matches: &ArgMatches, flag: &str) -> bool {
    matches!(matches.try_get_one::<bool>(flag), Ok(Some(true)))
}

fn takes_ids(argument: &clap::Arg) -> bool {
    argument
        .get_value_names()
        .is_some_and(|names| names.iter().any(|name| name == "ID" || name == "OPERATION"))
}

/// Makes the id arguments of all commands accept any word.
fn with_ids_as_text(command: clap::Command) -> clap::Command {
    let as_text = |argument: clap::Arg| {
        if takes_ids(&argument) {
            argument.value_parser(value_parser!(String))
        } else {
            argument
        }
    };

    command.mut_args(as_text).mut_subcommands(with_ids_as_text)
}

/// The value in `--flag=value`, or else the word itself.
fn value_of(word: &str) -> &str {
    word.strip_prefix("--")
        .and_then(|flag| flag.split_once('='))
        .map_or(word, |(_, value)| value)
}

/// Replaces each value that is a key of `ids`, whether it stands alone or follows `--flag=`.
fn replace_ids(argv: &[OsString], ids: &BTreeMap<&str, Uuid>) -> Vec<OsString> {
    let replace = |word: &str| {
        let value = value_of(word);
        let flag = word.strip_suffix(value)?;
        let id = ids.get(value)?;
        Some(OsString::from(format!("{flag}{id}")))
    };

    argv.iter()
        .map(|word| {
            word.to_str()
                .and_then(replace)
                .unwrap_or_else(|| word.clone())
        })
        .collect()
}

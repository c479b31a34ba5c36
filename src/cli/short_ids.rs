//! Expands abbreviated ids in a command line, so that the commands themselves only see whole ones.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::time::{Duration, Instant};

use clap::{ArgMatches, FromArgMatches, value_parser};
use uuid::Uuid;

use crate::base::ids::{IdSpace, ShortId, parse_uuid};
use crate::cli::args::Cli;
use crate::domain::filter::DeadLetterFilter;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::global::GlobalArgs;
use crate::invocation::suggest::command;
use crate::invocation::{Flag, Invocation};
use crate::output::format::Format;
use crate::sagas::commands::saga::sources::{self, SagaFlags};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::groups::{self, GroupDetails};
use crate::store::service::messages::short_ids::{self, MAX_CANDIDATES, ShortIdCandidate};

/// The time allowed for finding one id.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(2);

/// The abbreviated ids of a command line.
#[derive(Default)]
pub(super) struct ShortIds {
    /// Where the command looks for ids.
    spaces: &'static [IdSpace],
    /// The parsed abbreviations, by the word that was typed.
    abbreviations: BTreeMap<String, ShortId>,
    /// Whether the command line has no other ids.
    are_only_ids: bool,
    argv: Vec<OsString>,
}

impl ShortIds {
    /// Finds the abbreviations, unless the command would change something without showing the whole
    /// ids first.
    ///
    /// Returns clap's error if the line asks for help or has another mistake, which an ordinary
    /// parse would blame on the abbreviation.
    pub fn from_argv(argv: &[OsString], on_terminal: bool) -> Result<Self, clap::Error> {
        // Building the whole command tree takes a few milliseconds, so check the words first.
        if !has_short_id(argv) {
            return Ok(Self::default());
        }

        let mut program = command_for(argv);
        let (invocation, matches) = Invocation::parse(&mut program, argv)?;
        let Ok(globals) = GlobalArgs::from_arg_matches(&matches) else {
            return Ok(Self::default());
        };

        let spec = invocation.command.spec();
        let will_prompt = on_terminal
            && globals.output.format == Format::Table
            && !invocation.has(Flag::Yes)
            && spec.prompts;
        let is_safe = !invocation.is_change() || will_prompt;
        if !is_safe || globals.connection.fleet.is_some() {
            return Ok(Self::default());
        }

        let words = find_id_arguments(&program, &matches);
        let parse = |word: &String| Some((word.clone(), ShortId::parse(word)?));
        Ok(Self {
            spaces: spec.id_spaces,
            abbreviations: words.iter().filter_map(parse).collect(),
            are_only_ids: words.iter().all(|word| parse(word).is_some()),
            argv: argv.to_vec(),
        })
    }

    pub fn is_empty(&self) -> bool {
        self.abbreviations.is_empty()
    }

    /// Replaces the abbreviations with nil ids. The result can be parsed, so that any other mistake
    /// is reported before connecting.
    pub fn with_placeholders(&self, argv: &[OsString]) -> Vec<OsString> {
        let placeholders = self
            .abbreviations
            .keys()
            .map(|word| (word.as_str(), Uuid::nil()))
            .collect();
        replace_ids(argv, &placeholders)
    }

    /// Returns the command line with whole ids. An abbreviation that matches nothing is left for
    /// the command to report, if that has other ids to go on with.
    pub async fn expand(&self, context: &mut Context<'_>) -> Result<Vec<OsString>> {
        let mut full_ids = BTreeMap::new();
        for (word, short_id) in &self.abbreviations {
            let mut candidates = search(context, self.spaces, word, short_id).await?;
            candidates.sort_by_key(|candidate| candidate.id);
            candidates.dedup_by_key(|candidate| candidate.id);

            match candidates.as_slice() {
                [] => {}
                [only] => {
                    full_ids.insert(word.as_str(), only.id);
                }
                several => return Err(ambiguous_id_error(word, several)),
            }
        }

        // The id of a saga can be any text.
        if full_ids.is_empty()
            && self.are_only_ids
            && !self.spaces.contains(&IdSpace::Sagas)
            && let Some(word) = self.abbreviations.keys().next()
        {
            return Err(unknown_id_error(context, self.spaces, word).await);
        }
        Ok(replace_ids(&self.argv, &full_ids))
    }
}

/// Builds the whole command tree, so that it accepts any abbreviations in `argv`.
pub(super) fn command_for(argv: &[OsString]) -> clap::Command {
    let program = Cli::full_command();
    if has_short_id(argv) {
        with_ids_as_text(program)
    } else {
        program
    }
}

fn has_short_id(argv: &[OsString]) -> bool {
    argv.iter()
        .any(|word| ShortId::parse(strip_flag_name(&word.to_string_lossy())).is_some())
}

/// Searches the spaces in order, and stops once it has found the id that a screen abbreviated.
///
/// The beginning of an id is a time, which ids in several spaces may share, so that is looked up
/// everywhere.
async fn search(
    context: &mut Context<'_>,
    spaces: &[IdSpace],
    word: &str,
    short_id: &ShortId,
) -> Result<Vec<ShortIdCandidate>> {
    let deadline = Instant::now() + SEARCH_TIMEOUT;
    let mut all_candidates = Vec::new();
    for &space in spaces {
        let search_space = async |tx: &mut ReadTx<'_>| {
            let remaining = deadline
                .saturating_duration_since(Instant::now())
                .max(Duration::from_millis(1));
            let in_space = short_ids::find_candidates(tx, space, short_id, remaining).await?;
            in_space.ok_or_else(|| {
                let message = format!("the search for '{word}' timed out");
                Error::new(ExitStatus::Timeout, message)
                    .hint("use the whole id, which `--wide` shows")
            })
        };

        let candidates = match space {
            IdSpace::DeadLetters | IdSpace::Messages => {
                context.store.read_each(search_space).await?.concat()
            }
            // The audit log can be read without a service.
            IdSpace::Operations | IdSpace::Findings => {
                context.store.read_without_service(search_space).await?
            }
            IdSpace::Sagas => search_sagas(context, word, short_id).await?,
        };

        // The error about several matches has to show their whole ids.
        let is_found = candidates
            .iter()
            .any(|found| ShortId::of(found.id) == *short_id);
        if let [only] = &candidates[..]
            && is_found
        {
            context.console.abbreviate(space, [only.id]);
        }

        all_candidates.extend(candidates);
        if is_found {
            break;
        }
    }

    Ok(all_candidates)
}

/// Finds the sagas that match an abbreviation. Saga ids are free text, so a word that is itself a
/// saga's id has no candidates.
async fn search_sagas(
    context: &mut Context<'_>,
    word: &str,
    short_id: &ShortId,
) -> Result<Vec<ShortIdCandidate>> {
    let definitions = SagaFlags::default().load_definitions(context, None).await?;
    let exact_matches = sources::find(context, &definitions, &word.into()).await?;
    if !exact_matches.sagas.is_empty() {
        return Ok(Vec::new());
    }

    let mut candidates = Vec::new();
    let status = sources::for_each_saga(context, &definitions, |definition, saga, _| {
        if let Ok(id) = parse_uuid(&saga.saga_id)
            && short_id.matches(id)
        {
            let kind = format!("saga: {}", definition.name);
            candidates.push(ShortIdCandidate { id, kind });
        }
    })
    .await?;

    // A query that failed may hide another match.
    if status != ExitStatus::Ok {
        return Ok(Vec::new());
    }
    Ok(candidates)
}

async fn unknown_id_error(context: &mut Context<'_>, spaces: &[IdSpace], word: &str) -> Error {
    let is_for_operations = spaces.contains(&IdSpace::Operations);
    if is_for_operations {
        let check = async |tx: &mut ReadTx<'_>| tx.capabilities().forbid_hidden_audit_log();
        if let Err(error) = context.store.read_without_service(check).await {
            return error.hint(format!(
                "without them, an operation with the id {word} can't be found"
            ));
        }
    }

    let is_for_messages =
        |space: &IdSpace| matches!(space, IdSpace::DeadLetters | IdSpace::Messages);
    if spaces.contains(&IdSpace::Findings) {
        return Error::usage(format!("no finding has the id {word}"))
            .hint("for the findings of a saga or a message, use its whole id");
    }
    if !spaces.iter().any(is_for_messages) {
        return Error::usage(format!("no operation has the id {word}"));
    }

    if is_error_group(context, word).await {
        let list = command!("dlq list --group {word}");
        return Error::usage(format!("{word} is a group of errors"))
            .hint(format!("select its messages with `--group`, as in {list}"));
    }

    let kinds = if is_for_operations {
        "operation, dead letter or queued message"
    } else {
        "dead letter or queued message"
    };
    Error::usage(format!("no {kinds} has the id {word}"))
        .hint("if the message has already been processed, use its whole id")
}

/// Whether dead letters have this group. The answer is no if it would take long.
async fn is_error_group(context: &mut Context<'_>, word: &str) -> bool {
    let Ok(group) = word.parse() else {
        return false;
    };
    let mut filter = DeadLetterFilter::default();
    filter.messages.groups.push(group);

    let count = async |tx: &mut ReadTx<'_>| {
        tx.set_timeout(SEARCH_TIMEOUT).await?;
        let limit = 1;
        let found = groups::group_by_signature(tx, &filter, limit, GroupDetails::default()).await?;
        Ok(found.total)
    };
    let counts = context.store.read_each(count).await;
    counts.is_ok_and(|counts| counts.iter().any(|count| *count > 0))
}

fn ambiguous_id_error(word: &str, candidates: &[ShortIdCandidate]) -> Error {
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

/// Collects the id arguments of the command that was given.
fn find_id_arguments(command: &clap::Command, matches: &ArgMatches) -> Vec<String> {
    if let Some((name, matches)) = matches.subcommand()
        && let Some(subcommand) = command.find_subcommand(name)
    {
        return find_id_arguments(subcommand, matches);
    }

    command
        .get_arguments()
        .filter(|argument| takes_ids(argument))
        .filter_map(|argument| matches.get_many::<String>(argument.get_id().as_str()))
        .flatten()
        .cloned()
        .collect()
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

/// Returns the value in `--flag=value`, or else the whole word.
fn strip_flag_name(word: &str) -> &str {
    word.strip_prefix("--")
        .and_then(|flag| flag.split_once('='))
        .map_or(word, |(_, value)| value)
}

/// Replaces each value that is a key of `ids`, whether it stands alone or follows `--flag=`.
fn replace_ids(argv: &[OsString], ids: &BTreeMap<&str, Uuid>) -> Vec<OsString> {
    let replace = |word: &str| {
        let value = strip_flag_name(word);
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

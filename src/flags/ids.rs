//! Reads ids from the command line, from standard input for `-`, and from files for `@FILE`.

use std::fs::File;
use std::io::Read;

use clap::Args;
use uuid::Uuid;

use crate::base::ids::ShortId;
use crate::base::text::escape_terminal;
use crate::domain::redact::command_line::has_credentials;
use crate::domain::signature::GroupSelector;
use crate::error::{Error, ExitStatus, Result};
use crate::input::blocking::interruptible;
use crate::input::id_list::{IdList, ListedBody, MalformedEntry, ONLY_IDS_HINT};
use crate::input::records::read_error;
use crate::invocation::suggest::{command, quote};
use crate::output::terminal::Console;
use crate::platform::terminal::END_OF_INPUT_KEYS;

#[derive(Args, Clone, Debug)]
pub struct IdArgs {
    /// Ids, or `-` to read them from standard input, or `@FILE` to read them from a file
    #[arg(value_name = "ID", required = true, value_parser = parse_id_argument)]
    pub ids: Vec<String>,
}

/// Accepts any text for a later check, except a connection string with a password. That check
/// prints a malformed id.
pub fn parse_id_argument(argument: &str) -> Result<String, &'static str> {
    // The last argument of `dlq note` is a sentence, which may quote one.
    let first_word = argument.split(' ').next().unwrap_or_default();
    if has_credentials(argument) && (first_word.contains('=') || first_word.contains("://")) {
        return Err("it is a connection string");
    }
    Ok(argument.to_owned())
}

/// The exit code of a command that looks up ids. As for changes, it is 3 if only some ids are known
/// and 6 if none are.
///
/// The report's own `status` is kept if all ids are known, or if `--fail-if-empty` made it 4.
pub fn lookup_status(status: ExitStatus, any_known: bool, any_unknown: bool) -> ExitStatus {
    if status != ExitStatus::Ok || !any_unknown {
        status
    } else if any_known {
        ExitStatus::Partial
    } else {
        ExitStatus::Conflict
    }
}

/// The ids that the user passed to a command that only looks them up.
#[derive(Clone, Debug, Default)]
pub struct NamedIds {
    /// The ids without duplicates, in the order in which they first appear.
    pub ids: Vec<Uuid>,
    /// Input that is not an id, escaped for display.
    pub malformed: Vec<String>,
}

impl IdArgs {
    /// Reads the distinct ids that a command acts on. Fails if there is anything else, because a
    /// word such as "not" may change which ids are meant.
    pub fn read(&self, console: &mut Console) -> Result<Vec<Uuid>> {
        Ok(self.read_with_bodies(console)?.0)
    }

    /// Like [`Self::read`], but also returns the bodies if the list is an export.
    pub fn read_with_bodies(&self, console: &mut Console) -> Result<(Vec<Uuid>, Vec<ListedBody>)> {
        let mut list = self.read_list(console)?;
        if let Some(first) = list.malformed.first() {
            let hint = match first.line {
                Some(_) => ONLY_IDS_HINT,
                None => "pass only the ids that you mean",
            };
            return Err(malformed_error(first, hint.to_owned()));
        }
        let bodies = std::mem::take(&mut list.bodies);
        Ok((distinct_ids(list, console), bodies))
    }

    /// Reads ids that are only shown, which does no harm if one wasn't meant.
    pub fn read_for_lookup(&self, console: &mut Console) -> Result<NamedIds> {
        let mut list = self.read_list(console)?;
        let malformed = std::mem::take(&mut list.malformed);
        Ok(NamedIds {
            ids: distinct_ids(list, console),
            malformed: malformed.into_iter().map(display_name).collect(),
        })
    }

    /// Fails if no valid id was given, except that an empty file or pipe is fine.
    fn read_list(&self, console: &mut Console) -> Result<IdList> {
        let mut list = IdList::default();
        let mut has_read_stream = false;
        for id in &self.ids {
            if let Some((name, text)) = open_id_source(id, console)? {
                list.read(name, text)?;
                has_read_stream = true;
            } else {
                list.add_argument(id)?;
            }
        }

        warn_about_comments(&list.commented_out_lines, console);
        for line in &list.title_lines {
            console.note(&format!("Line {line} is a title, and is ignored."));
        }
        if list.has_report_rows {
            console.note("The list has rows of a table, so only one id is read from each.");
        }

        if list.is_empty() {
            if let Some(first) = list.malformed.first() {
                let search = command!("find {}", quote(&first.word));
                return Err(malformed_error(
                    first,
                    format!("search for it with {search}"),
                ));
            }
            // An empty result from the previous command in a pipe is not an error.
            if !has_read_stream {
                return Err(Error::usage("no ids were given"));
            }
            console.note("no ids were read; nothing to do");
        }
        Ok(list)
    }
}

fn distinct_ids(list: IdList, console: &mut Console) -> Vec<Uuid> {
    let (ids, duplicate_count) = list.into_distinct();
    if duplicate_count > 0 {
        console.note(&format!(
            "{duplicate_count} specified more than once; duplicates are ignored"
        ));
    }
    ids
}

/// The error for an entry that is not an id. `hint` is for a word that doesn't resemble one.
fn malformed_error(entry: &MalformedEntry, hint: String) -> Error {
    let word = &entry.word;
    let location = match entry.line {
        Some(line) if word.is_empty() => {
            return Error::usage(format!("line {line} has no id")).hint(ONLY_IDS_HINT);
        }
        Some(line) => format!(" on line {line}"),
        None => String::new(),
    };

    if ShortId::parse(word).is_some() {
        return unresolved_short_id_error(word, &location);
    }
    Error::usage(format!("'{word}'{location} is not a valid id")).hint(hint)
}

/// The error for a short id that was not looked up. `location` says where it was read, with a
/// leading space.
pub fn unresolved_short_id_error(word: &str, location: &str) -> Error {
    let error = Error::usage(format!("'{word}'{location} is not a whole id")).hint(
        "files, pipes and changes that don't prompt, such as those with `--yes`, need whole ids, \
         which `--wide` prints",
    );

    if location.is_empty() && word.parse::<GroupSelector>().is_ok() {
        error.hint(format!("if it is a group of errors, use `--group {word}`"))
    } else {
        error
    }
}

/// Opens standard input for `-` or a file for `@FILE`, along with a name for error messages.
/// Returns `None` for any other argument.
pub fn open_id_source<'c>(
    argument: &'c str,
    console: &'c mut Console,
) -> Result<Option<(&'c str, Box<dyn Read + 'c>)>> {
    if argument == "-" {
        if console.is_interactive() {
            console.note(&format!(
                "type or paste the ids, one per line, then press {END_OF_INPUT_KEYS} on an empty \
                 line"
            ));
        }
        return Ok(Some(("standard input", Box::new(console.stdin()))));
    }

    let Some(path) = argument.strip_prefix('@') else {
        return Ok(None);
    };

    let file = interruptible(|| File::open(path)).map_err(|error| read_error(path, error))?;
    Ok(Some((path, Box::new(file))))
}

fn warn_about_comments(lines: &[u64], console: &mut Console) {
    match lines {
        [] => {}
        [line] => console.warn(&format!("ignoring the commented-out ids on line {line}")),
        [first, ..] => console.warn(&format!(
            "ignoring the commented-out ids on {} lines, starting with line {first}",
            lines.len()
        )),
    }
}

/// Identifies malformed input by its text, or by its line if it has no text.
fn display_name(input: MalformedEntry) -> String {
    match input.line {
        Some(line) if input.word.is_empty() => format!("line {line}"),
        _ => escape_terminal(&input.word).into_owned(),
    }
}

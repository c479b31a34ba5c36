//! Ids on the command line, on standard input for `-`, and in files for `@FILE`.

use std::fs::File;
use std::io::Read;

use clap::Args;
use uuid::Uuid;

use crate::domain::printed::{command, quote};
use crate::domain::tools::text::escape_terminal;
use crate::error::{Error, ExitStatus, Result};
use crate::input::ids::{IdList, Malformed};
use crate::input::records::unreadable;
use crate::ui::Console;

/// Lines without an id that are named.
const TOLD: usize = 5;

// The ids a command works on.
#[derive(Args, Clone, Debug)]
pub struct IdArgs {
    /// Ids; `-` reads them from standard input, `@FILE` from a file
    #[arg(value_name = "ID", required = true)]
    pub ids: Vec<String>,
}

/// The exit code of a command that shows what ids lead to, by the rule of the changes: 3 where some ids are known and some
/// are not, 6 where none is. `status` is what the report by itself gives, and stays where every id is known or
/// `--fail-if-empty` asked for 4.
pub fn status_of_shown(status: ExitStatus, any_known: bool, any_unknown: bool) -> ExitStatus {
    match (status, any_known, any_unknown) {
        (ExitStatus::Ok, true, true) => ExitStatus::Partial,
        (ExitStatus::Ok, false, true) => ExitStatus::Conflict,
        (status, ..) => status,
    }
}

/// Ids as they were given.
#[derive(Clone, Debug, Default)]
pub struct NamedIds {
    /// Each id once, in the order of the first mention.
    pub ids: Vec<Uuid>,
    /// What was given but is no id, escaped for display.
    pub malformed: Vec<String>,
}

impl IdArgs {
    /// Reads the ids; tells about duplicates, and which lines hold something else.
    ///
    /// # Errors
    /// Usage when nothing was given (an empty text is none), when nothing given is an id, or when a text cannot be read.
    pub fn read(&self, console: &mut Console) -> Result<NamedIds> {
        let (mut list, mut has_text) = (IdList::default(), false);
        for id in &self.ids {
            match text_of(id, console)? {
                Some((name, text)) => list.read(name, text)?,
                None => {
                    list.take(None, id);
                    continue;
                }
            }
            has_text = true;
        }
        let wrong = std::mem::take(&mut list.malformed);
        let (ids, duplicates) = list.distinct();
        // A list that found nothing is no mistake of the command that it feeds.
        if ids.is_empty() && wrong.is_empty() && has_text {
            console.note("no ids were read: nothing to do");
            return Ok(NamedIds::default());
        }
        if ids.is_empty() {
            return Err(match wrong.first() {
                Some(Malformed { line: Some(line), word }) if word.is_empty() => {
                    Error::usage(format!("line {line} holds no id, and no other line does"))
                }
                Some(Malformed { line, word }) => {
                    let place = line.map(|line| format!(" in line {line}")).unwrap_or_default();
                    Error::usage(format!("'{word}'{place} is not an id"))
                        .hint(format!("look for it with {}", command!("find {}", quote(word))))
                }
                None => Error::usage("no ids were given"),
            });
        }
        warn_of_lines(&wrong, console);
        if duplicates > 0 {
            console.note(&format!("{} given more than once; each is done once", duplicates));
        }
        Ok(NamedIds { ids, malformed: wrong.into_iter().map(shown).collect() })
    }
}

/// The text that stands for ids: standard input for `-`, a file for `@FILE`. With the name that refusals call it by.
///
/// # Errors
/// Usage where the file cannot be read.
pub fn text_of<'c>(
    argument: &'c str,
    console: &'c mut Console,
) -> Result<Option<(&'c str, Box<dyn Read + 'c>)>> {
    if argument == "-" {
        if console.interactive() {
            console.note("type or paste the ids, one a line; Ctrl-D on an empty line ends them");
        }
        return Ok(Some(("standard input", Box::new(console.stdin()))));
    }
    let Some(path) = argument.strip_prefix('@') else { return Ok(None) };
    let file = File::open(path).map_err(|error| unreadable(path, error))?;
    Ok(Some((path, Box::new(file))))
}

fn warn_of_lines(wrong: &[Malformed], console: &mut Console) {
    let mut lines = wrong.iter().filter_map(|wrong| Some((wrong.line?, &wrong.word)));
    for (line, word) in lines.by_ref().take(TOLD) {
        console.warn(&match word.as_str() {
            "" => format!("line {line} holds no id"),
            word => format!("line {line} holds what is no id: '{word}'"),
        });
    }
    let more = lines.count();
    if more > 0 {
        console.warn(&format!("{more} more words in the list are no ids"));
    }
}

/// A word as reports name it; a row without one by its line.
fn shown(wrong: Malformed) -> String {
    match wrong.line {
        Some(line) if wrong.word.is_empty() => format!("line {line}"),
        _ => escape_terminal(&wrong.word).into_owned(),
    }
}

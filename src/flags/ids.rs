//! Ids on the command line, on standard input for `-`, and in files for `@FILE`.

use std::fs::File;
use std::io::Read;

use clap::Args;
use uuid::Uuid;

use crate::base::ids::ShortId;
use crate::base::text::escape_terminal;
use crate::error::{Error, ExitStatus, Result};
use crate::input::blocking::interruptible;
use crate::input::ids::{IdList, Malformed};
use crate::input::records::unreadable;
use crate::invocation::suggest::{command, quote};
use crate::output::terminal::Console;

const SHORT_IDS: &str = "a short id must match a queued message, a dead letter or an operation; \
                         files, pipes and changes without a confirmation prompt require full ids";

/// How many malformed lines are reported individually.
const MAX_REPORTED_LINES: usize = 5;

#[derive(Args, Clone, Debug)]
pub struct IdArgs {
    /// Ids, or `-` to read them from standard input, or `@FILE` to read them from a file
    #[arg(value_name = "ID", required = true)]
    pub ids: Vec<String>,
}

/// The exit code of a command that looks up ids. As for changes, it is 3 if only some ids are known
/// and 6 if none are.
///
/// The report's own `status` is kept if all ids are known, or if `--fail-if-empty` made it 4.
pub fn status_of_shown(status: ExitStatus, any_known: bool, any_unknown: bool) -> ExitStatus {
    match (status, any_known, any_unknown) {
        (ExitStatus::Ok, true, true) => ExitStatus::Partial,
        (ExitStatus::Ok, false, true) => ExitStatus::Conflict,
        (status, ..) => status,
    }
}

#[derive(Clone, Debug, Default)]
pub struct NamedIds {
    /// The ids without duplicates, in the order in which they first appear.
    pub ids: Vec<Uuid>,
    /// Input that is not an id, escaped for display.
    pub malformed: Vec<String>,
}

impl IdArgs {
    /// Reads the ids, and reports duplicates and malformed lines. Fails if no valid id was given,
    /// except that an empty file or pipe is fine.
    pub fn read(&self, console: &mut Console) -> Result<NamedIds> {
        let mut list = IdList::default();
        let mut has_text = false;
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

        // An empty result from the previous command in a pipe is not an error.
        if ids.is_empty() && wrong.is_empty() && has_text {
            console.note("no ids were read; nothing to do");
            return Ok(NamedIds::default());
        }

        if ids.is_empty() {
            return Err(match wrong.first() {
                Some(Malformed {
                    line: Some(line),
                    word,
                }) if word.is_empty() => {
                    Error::usage(format!("no id found on line {line} or any other line"))
                }
                Some(Malformed { line, word }) => {
                    let place = line
                        .map(|line| format!(" on line {line}"))
                        .unwrap_or_default();
                    let error = Error::usage(format!("'{word}'{place} is not a valid id"));
                    match ShortId::parse(word) {
                        Some(_) => error.hint(SHORT_IDS),
                        None => error.hint(format!(
                            "search for it with {}",
                            command!("find {}", quote(word))
                        )),
                    }
                }
                None => Error::usage("no ids were given"),
            });
        }

        warn_of_lines(&wrong, console);
        if duplicates > 0 {
            console.note(&format!(
                "{} specified more than once; duplicates are ignored",
                duplicates
            ));
        }

        Ok(NamedIds {
            ids,
            malformed: wrong.into_iter().map(shown).collect(),
        })
    }
}

/// Opens standard input for `-` or a file for `@FILE`, along with a name for error messages.
pub fn text_of<'c>(
    argument: &'c str,
    console: &'c mut Console,
) -> Result<Option<(&'c str, Box<dyn Read + 'c>)>> {
    if argument == "-" {
        if console.interactive() {
            console.note("type or paste the ids, one per line, then press Ctrl-D on an empty line");
        }
        return Ok(Some(("standard input", Box::new(console.stdin()))));
    }

    let Some(path) = argument.strip_prefix('@') else {
        return Ok(None);
    };

    let file = interruptible(|| File::open(path)).map_err(|error| unreadable(path, error))?;
    Ok(Some((path, Box::new(file))))
}

fn warn_of_lines(wrong: &[Malformed], console: &mut Console) {
    let mut lines = wrong
        .iter()
        .filter_map(|wrong| Some((wrong.line?, &wrong.word)));

    for (line, word) in lines.by_ref().take(MAX_REPORTED_LINES) {
        console.warn(&match word.as_str() {
            "" => format!("line {line} has no id"),
            word => format!("line {line}: '{word}' is not a valid id"),
        });
    }

    let more = lines.count();
    if more > 0 {
        console.warn(&format!("other invalid ids in the list: {more}"));
    }
}

/// Identifies malformed input by its text, or by its line if it has no text.
fn shown(wrong: Malformed) -> String {
    match wrong.line {
        Some(line) if wrong.word.is_empty() => format!("line {line}"),
        _ => escape_terminal(&wrong.word).into_owned(),
    }
}

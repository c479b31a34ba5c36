//! Terminal prompts. Callers must check that the session is interactive. Ctrl-C fails with
//! [`ExitStatus::Interrupted`].
//!
//! Only keys that are typed while a prompt is shown can answer it. Anything else, such as the
//! second line of a paste, is discarded.

use std::{fmt, io};

use dialoguer::console::{Key, Term};
use dialoguer::theme::Theme;
use dialoguer::{Input, Select};

use crate::base::text::{escape_terminal, truncate_width};
use crate::error::{Error, ExitStatus, Result};
use crate::output::format::wrap;
use crate::platform::terminal::{discard_typeahead, read_answer};

/// The number of columns reserved for the answer.
const ANSWER_WIDTH: usize = 8;

/// Asks a yes-or-no question that defaults to no.
pub fn confirm(question: &str) -> Result<bool> {
    confirm_with_default(question, false)
}

/// Asks a yes-or-no question until it gets one of those answers, or an empty one for `default`.
pub fn confirm_with_default(question: &str, default: bool) -> Result<bool> {
    let choices = if default { "Y/n" } else { "y/N" };

    loop {
        let answer = ask_for_word(question, choices)?;
        if let Some(is_yes) = parse_yes_or_no(&answer, default) {
            return Ok(is_yes);
        }
        Term::stderr()
            .write_line("Answer yes or no.")
            .map_err(prompt_error)?;
    }
}

/// Reads a whole answer to a yes-or-no question. Returns `None` if it is neither.
pub fn parse_yes_or_no(answer: &str, default: bool) -> Option<bool> {
    match answer.trim().to_lowercase().as_str() {
        "" => Some(default),
        "y" | "yes" => Some(true),
        "n" | "no" => Some(false),
        _ => None,
    }
}

/// Lets the user pick an item with the arrow keys, and returns its index.
pub fn choose(question: &str, items: &[String]) -> Result<usize> {
    // dialoguer can't erase an item that wraps.
    let width = terminal_width().saturating_sub(question.len() + 3);
    let items: Vec<String> = items
        .iter()
        .map(|item| truncate_width(&escape_terminal(item), width).into_owned())
        .collect();

    let question = question.to_owned();
    let chosen = ask(|| {
        Select::new()
            .with_prompt(question)
            .items(items)
            .default(0)
            .interact_opt()
    })?;
    chosen.ok_or_else(declined_error)
}

/// Runs a prompt. Every prompt must go through this, or it would accept keys that were typed ahead,
/// and ignore Ctrl-C on Windows.
fn ask<T: Send + 'static>(
    prompt: impl FnOnce() -> dialoguer::Result<T> + Send + 'static,
) -> Result<T> {
    let answer = read_answer(|| {
        discard_typeahead()?;
        let answer = prompt()?;
        // The shell would run the rest of a paste if no other prompt follows.
        discard_typeahead()?;
        Ok(answer)
    });

    answer.map_err(|error| {
        // A prompt leaves its line unfinished after Ctrl-C, and may have hidden the cursor.
        let terminal = Term::stderr();
        let _ = terminal
            .write_line("")
            .and_then(|()| terminal.show_cursor());
        prompt_error(error)
    })
}

fn terminal_width() -> usize {
    let (_rows, columns) = Term::stderr().size();
    columns.into()
}

/// Asks a question that may be longer than a line, and returns the line that the user typed.
fn ask_question(question: &str) -> Result<String> {
    let mut lines = wrap(question, terminal_width().saturating_sub(ANSWER_WIDTH));
    let last_line = lines.pop().unwrap_or_default();

    ask(move || {
        // dialoguer can redraw only one line.
        for line in &lines {
            Term::stderr().write_line(line)?;
        }

        Input::with_theme(&QuestionTheme)
            .with_prompt(last_line)
            .allow_empty(true)
            .interact_text()
    })
}

/// Asks the user to type `word`, and returns whether they did.
pub fn type_to_confirm(instruction: &str, word: &str) -> Result<bool> {
    let answer = ask_question(&format!("{instruction}:"))?;
    Ok(answer.trim() == word)
}

/// Asks a question with `hint` in brackets after it, and returns the answer in lower case.
pub fn ask_for_word(question: &str, hint: &str) -> Result<String> {
    let answer = ask_question(&format!("{question} [{hint}]"))?;
    Ok(answer.trim().to_lowercase())
}

/// Leaves out the colon that dialoguer puts after a prompt, which doesn't suit a question.
struct QuestionTheme;

impl Theme for QuestionTheme {
    fn format_input_prompt(
        &self,
        f: &mut dyn fmt::Write,
        question: &str,
        _default: Option<&str>,
    ) -> fmt::Result {
        write!(f, "{question} ")
    }

    fn format_input_prompt_selection(
        &self,
        f: &mut dyn fmt::Write,
        question: &str,
        answer: &str,
    ) -> fmt::Result {
        write!(f, "{question} {answer}")
    }
}

/// Asks for a line of text. An empty answer gives `default`, or the empty string.
pub fn prompt_line(question: &str, default: Option<&str>) -> Result<String> {
    let question = question.to_owned();
    let default = default.map(str::to_owned);

    ask(|| {
        let mut input = Input::new().with_prompt(question).allow_empty(true);
        if let Some(default) = default {
            input = input.default(default);
        }
        input.interact_text()
    })
}

/// Waits for Enter or `q`, then erases the question. Returns `true` for Enter.
pub fn wait_for_enter(question: &str) -> Result<bool> {
    let question = question.to_owned();
    ask(move || Ok(read_enter_or_quit(&question)?))
}

fn read_enter_or_quit(question: &str) -> io::Result<bool> {
    let terminal = Term::stderr();
    terminal.write_str(question)?;

    let should_continue = loop {
        match terminal.read_key_raw()? {
            Key::Enter => break true,
            Key::Char('q' | 'Q') | Key::Escape => break false,
            Key::CtrlC => return Err(io::ErrorKind::Interrupted.into()),
            _ => {}
        }
    };

    terminal.clear_line()?;
    Ok(should_continue)
}

fn prompt_error(error: io::Error) -> Error {
    match error.kind() {
        io::ErrorKind::Interrupted => {
            Error::new(ExitStatus::Interrupted, "interrupted; nothing was changed")
        }
        _ => Error::new(ExitStatus::Declined, "could not read the answer").because(error),
    }
}

/// The error for a question that was answered with no.
pub fn declined_error() -> Error {
    Error::answered_no("declined; nothing was changed")
}

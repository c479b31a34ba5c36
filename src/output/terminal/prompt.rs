//! Terminal prompts. Callers must check that the session is interactive. Ctrl-C fails with
//! [`ExitStatus::Interrupted`].

use std::fmt;

use dialoguer::console::{Key, Term};
use dialoguer::theme::Theme;
use dialoguer::{Confirm, Input, Select};

use crate::base::text::{escape_terminal, truncate_width};
use crate::error::{Error, ExitStatus, Result};
use crate::output::format::wrap;
use crate::platform::terminal::{discard_typeahead, read_answer};

/// The number of columns reserved for the answer.
const ANSWER_WIDTH: usize = 12;

/// The triage screen sets this variable for its commands, so that a key meant for the list can't
/// answer a question. It isn't the default, because scripts may type their answers ahead.
pub const DISCARD_TYPEAHEAD: &str = "WHIZBANG_DISCARD_TYPEAHEAD";

/// Asks a yes-or-no question that defaults to no.
pub fn confirm(question: &str) -> Result<bool> {
    confirm_with_default(question, false)
}

/// Asks a yes-or-no question with the given default answer.
pub fn confirm_with_default(question: &str, default: bool) -> Result<bool> {
    let question = print_all_but_last_line(question).map_err(prompt_error)?;
    ask(move || {
        Confirm::new()
            .with_prompt(question)
            .default(default)
            .interact()
    })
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

/// Runs a prompt. Every prompt must go through this, or it would ignore Ctrl-C on Windows.
fn ask<T: Send + 'static>(
    prompt: impl FnOnce() -> dialoguer::Result<T> + Send + 'static,
) -> Result<T> {
    read_answer(|| Ok(prompt()?)).map_err(|error| {
        // A prompt leaves its line unfinished after Ctrl-C, and may have hidden the cursor.
        let terminal = Term::stderr();
        let _ = terminal
            .write_line("")
            .and_then(|()| terminal.show_cursor());
        prompt_error(error.into())
    })
}

fn terminal_width() -> usize {
    let (_rows, columns) = Term::stderr().size();
    columns.into()
}

/// Prints all but the last line of a question and returns that line, because dialoguer can redraw
/// only one line.
fn print_all_but_last_line(question: &str) -> dialoguer::Result<String> {
    if std::env::var_os(DISCARD_TYPEAHEAD).is_some() {
        discard_typeahead()?;
    }

    let mut lines = wrap(question, terminal_width().saturating_sub(ANSWER_WIDTH));
    let last = lines.pop().unwrap_or_default();

    let terminal = Term::stderr();
    for line in &lines {
        terminal.write_line(line)?;
    }
    Ok(last)
}

/// Asks the user to type `word`, and returns whether they did.
pub fn type_to_confirm(question: &str, word: &str) -> Result<bool> {
    let question = print_all_but_last_line(question).map_err(prompt_error)?;
    let answer: String = ask(|| {
        Input::new()
            .with_prompt(question)
            .allow_empty(true)
            .interact_text()
    })?;
    Ok(answer == word)
}

/// Asks the user to choose by typing a word or its first letter, and returns it in lower case.
pub fn ask_for_word(question: &str, default: &str) -> Result<String> {
    let question = print_all_but_last_line(question).map_err(prompt_error)?;
    let default = default.to_owned();
    let answer: String = ask(|| {
        Input::with_theme(&QuestionTheme)
            .with_prompt(question)
            .default(default)
            .interact_text()
    })?;
    Ok(answer.trim().to_lowercase())
}

/// Leaves out the colon that dialoguer puts after a prompt, which doesn't suit a question.
struct QuestionTheme;

impl Theme for QuestionTheme {
    fn format_input_prompt(
        &self,
        f: &mut dyn fmt::Write,
        question: &str,
        default: Option<&str>,
    ) -> fmt::Result {
        write!(f, "{question} [{}] ", default.unwrap_or_default())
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

fn read_enter_or_quit(question: &str) -> std::io::Result<bool> {
    let terminal = Term::stderr();
    terminal.write_str(question)?;

    let should_continue = loop {
        match terminal.read_key_raw()? {
            Key::Enter => break true,
            Key::Char('q' | 'Q') | Key::Escape => break false,
            Key::CtrlC => return Err(std::io::ErrorKind::Interrupted.into()),
            _ => {}
        }
    };

    terminal.clear_line()?;
    Ok(should_continue)
}

fn prompt_error(error: dialoguer::Error) -> Error {
    let dialoguer::Error::IO(error) = error;
    match error.kind() {
        std::io::ErrorKind::Interrupted => {
            Error::new(ExitStatus::Interrupted, "interrupted; nothing was changed")
        }
        _ => Error::new(ExitStatus::Declined, "could not read the answer").because(error),
    }
}

const DECLINED_MESSAGE: &str = "declined; nothing was changed";

/// The error for a question that was answered with no.
pub fn declined_error() -> Error {
    Error::new(ExitStatus::Declined, DECLINED_MESSAGE)
}

/// Whether the user said no. Exit code 5 has other causes too, such as a missing approval.
pub fn is_declined(error: &Error) -> bool {
    error.to_string() == DECLINED_MESSAGE
}

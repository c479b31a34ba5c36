//! The help pages: a first page with the commands for an incident, and for each command a short
//! page (`-h` or `--help`) and a full one (`help COMMAND`).
//!
//! They are built from the clap definitions and `examples.txt`. This module uses neither the
//! commands nor the database.

mod codes;
mod command_page;
pub mod examples;
mod familiar_words;
mod first_page;
mod flags;
mod rare_flags;
mod shared_flags;
mod usage_errors;

use anstyle::Style;
use clap::builder::StyledStr;
use clap::{Args, Command};

pub use codes::code_sections;
pub use examples::examples;
pub use rare_flags::with_flag_headings;
pub use usage_errors::explain;

use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::{command, with_program_name};
use crate::output::terminal::Console;

/// The maximum width of a help page.
const WIDTH: usize = 80;

const SKILL: &str = include_str!("../../../docs/skills/whizbang/SKILL.md");

#[derive(Args, Clone, Debug)]
pub struct HelpArgs {
    /// A command such as `dlq list`, a code such as `out-of-order` or `6`, or a topic: `all`
    /// commands, global `flags`, `filters`, `overrides`, `exit-codes`, or a `skill` for an AI
    /// assistant
    #[arg(value_name = "COMMAND")]
    command: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PageLength {
    /// Only the summary, a few examples, and the everyday flags.
    Short,
    Full,
}

impl HelpArgs {
    /// Prints the full page of a command, or one of the top-level pages.
    pub fn run(&self, console: &mut Console, program: &mut Command) -> Result<ExitStatus> {
        let words: Vec<&str> = self.command.iter().map(String::as_str).collect();
        let text = match words.as_slice() {
            [] => first_page::render(program),
            ["flags"] => first_page::render_global_flags(program),
            ["all"] => first_page::render_all_commands(program),
            ["exit-codes"] => codes::render_exit_codes()?,
            ["skill"] => SKILL.to_owned(),
            ["filters"] => shared_flags::render_filters(program),
            ["overrides"] => shared_flags::render_overrides(program),
            [word] if program.find_subcommand(word).is_none() => {
                codes::render(word)?.ok_or_else(|| unknown_command_error(&words, 0))?
            }
            words => {
                let command = find_command(program, words)?;
                command_page::render(command, PageLength::Full)
            }
        };
        let text = StyledStr::from(with_program_name(&text));

        if console.layout().colour {
            console.print_styled(&text.ansi().to_string())?;
        } else {
            console.print(&text.to_string())?;
        }

        Ok(ExitStatus::Ok)
    }
}

fn format_heading(title: &str) -> String {
    let bold = Style::new().bold();
    format!("{bold}{title}:{bold:#}")
}

fn find_command<'c>(program: &'c mut Command, words: &[&str]) -> Result<&'c mut Command> {
    let mut command = program;
    for (index, word) in words.iter().enumerate() {
        command = command
            .find_subcommand_mut(word)
            .ok_or_else(|| unknown_command_error(words, index))?;
    }
    Ok(command)
}

/// Builds the error for an unknown command. `index` is that of the first unknown word.
fn unknown_command_error(words: &[&str], index: usize) -> Error {
    let parent = words[..index].join(" ");
    let hint = if parent.is_empty() {
        format!("run {} to list all commands", command!("help all"))
    } else {
        format!(
            "run {} to list the available commands",
            command!("help {parent}")
        )
    };

    Error::usage(format!("unknown command '{}'", words[..=index].join(" "))).hint(hint)
}

/// Replaces clap's help with our pages. Only commands whose names pass `is_wanted` are rendered.
pub fn with_pages(program: Command, is_wanted: impl Fn(&str) -> bool) -> Command {
    let page = first_page::render(&program);
    attach_pages(program, page, &is_wanted)
}

/// Attaches the short pages to a command and its subcommands.
fn attach_pages(command: Command, page: String, is_wanted: &dyn Fn(&str) -> bool) -> Command {
    let command = command.help_template("{before-help}").before_help(page);

    command.mut_subcommands(|mut subcommand| {
        if !is_wanted(subcommand.get_name()) && !subcommand.get_all_aliases().any(is_wanted) {
            return subcommand;
        }

        let page = command_page::render(&mut subcommand, PageLength::Short);
        attach_pages(subcommand, page, is_wanted)
    })
}

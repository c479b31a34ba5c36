//! The help pages: a first page with the commands for an incident, and for each command a short
//! page (`-h`) and a long one (`--help`).
//!
//! They are built from the clap definitions and `examples.txt`. This module uses neither the
//! commands nor the database.

mod command_page;
pub mod examples;
mod first_page;
mod flags;
mod usage_errors;

use anstyle::Style;
use clap::builder::StyledStr;
use clap::{Args, Command};

pub use examples::examples;
pub use usage_errors::explain;

use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::{command, named_page};
use crate::output::terminal::Console;

/// The width that every page fits.
const WIDTH: usize = 80;

#[derive(Args, Clone, Debug)]
pub struct Help {
    /// The command, such as `dlq list`; `all` lists all commands
    #[arg(value_name = "COMMAND")]
    command: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Length {
    /// Only the summary, a few examples, and the everyday flags.
    Short,
    Long,
}

impl Help {
    /// Prints the page of a command, as `--help` does.
    pub fn run(&self, console: &mut Console, program: &mut Command) -> Result<ExitStatus> {
        let words: Vec<&str> = self.command.iter().map(String::as_str).collect();
        let text = match words.as_slice() {
            [] => first_page::page(program, Length::Long),
            ["all"] => first_page::every_command(program),
            words => {
                let mut command = program;
                for (known, word) in words.iter().enumerate() {
                    command = match command.find_subcommand_mut(word) {
                        Some(below) => below,
                        None => return Err(unknown(words, known)),
                    };
                }

                command_page::page(command, Length::Long)
            }
        };
        let text = StyledStr::from(named_page(&text));

        if console.layout().colour {
            console.print_styled(&text.ansi().to_string())?;
        } else {
            console.print(&text.to_string())?;
        }

        Ok(ExitStatus::Ok)
    }
}

fn heading(title: &str) -> String {
    let bold = Style::new().bold();
    format!("{bold}{title}:{bold:#}")
}

fn unknown(words: &[&str], known: usize) -> Error {
    let above = words[..known].join(" ");
    Error::usage(format!("unknown command '{}'", words[..=known].join(" "))).hint(
        match above.as_str() {
            "" => format!("run {} to list all commands", command!("help all")),
            above => format!(
                "run {} to list the available commands",
                command!("help {above}")
            ),
        },
    )
}

/// Replaces clap's help with our pages. Only commands whose names pass `may_be_asked` are rendered.
pub fn with_pages(program: Command, may_be_asked: impl Fn(&str) -> bool) -> Command {
    let short = first_page::page(&program, Length::Short);
    let long = first_page::page(&program, Length::Long);
    attach(program, short, long, &may_be_asked)
}

/// Attaches both pages, and leaves it to clap to pick one.
fn attach(
    command: Command,
    short: String,
    long: String,
    may_be_asked: &dyn Fn(&str) -> bool,
) -> Command {
    let command = command
        .help_template("{before-help}")
        .before_help(short)
        .before_long_help(long);

    command.mut_subcommands(|mut below| {
        if !std::iter::once(below.get_name())
            .chain(below.get_all_aliases())
            .any(may_be_asked)
        {
            return below;
        }

        let short = command_page::page(&mut below, Length::Short);
        let long = command_page::page(&mut below, Length::Long);
        attach(below, short, long, may_be_asked)
    })
}

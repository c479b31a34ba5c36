//! `whizbang man`: generates manual pages from the clap definitions.

use std::path::{Path, PathBuf};

use clap::Args;
use clap_mangen::roff::{Roff, bold, roman};

use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::{command, with_program_name};
use crate::output::terminal::Console;
use crate::settings::VARIABLES;

#[derive(Args, Clone, Debug)]
pub struct ManArgs {
    /// Command to show, such as `dlq list` [default: the main page]
    #[arg(value_name = "COMMAND", conflicts_with = "dir")]
    command: Vec<String>,
    /// Write the manual pages for all commands to this directory
    #[arg(long, value_name = "FOLDER")]
    dir: Option<PathBuf>,
}

impl ManArgs {
    /// Prints one page, or writes all pages to `--dir`.
    pub fn run(&self, console: &mut Console, program: clap::Command) -> Result<ExitStatus> {
        let name = page_name(&program, &self.command);
        let pages = render_pages(program)?;

        if let Some(dir) = &self.dir {
            write_pages(dir, &pages)?;
            console.note(&format!(
                "{} pages written to {}",
                pages.len(),
                dir.display()
            ));
            return Ok(ExitStatus::Ok);
        }

        let Some(page) = pages.iter().find(|page| Some(&page.name) == name.as_ref()) else {
            return Err(
                Error::usage(format!("unknown command '{}'", self.command.join(" ")))
                    .hint(format!("run {} to list all commands", command!("help all"))),
            );
        };
        console.print(&page.text)?;
        Ok(ExitStatus::Ok)
    }
}

fn write_pages(dir: &Path, pages: &[ManPage]) -> Result<()> {
    let to_error = |cause| {
        let message = format!("could not write the manual pages to {}", dir.display());
        Error::new(ExitStatus::Failed, message).because(cause)
    };

    std::fs::create_dir_all(dir).map_err(to_error)?;
    for page in pages {
        std::fs::write(dir.join(&page.name), &page.text).map_err(to_error)?;
    }
    Ok(())
}

/// Returns the file name of a command's page, resolving aliases.
fn page_name(program: &clap::Command, command_path: &[String]) -> Option<String> {
    let mut name = program.get_name().to_owned();
    let mut command = program;
    for word in command_path {
        command = command.find_subcommand(word)?;
        name = format!("{name}-{}", command.get_name());
    }
    Some(format!("{name}.1"))
}

#[derive(Clone, Debug)]
pub struct ManPage {
    /// The file name, such as `whizbang-dlq-list.1`.
    pub name: String,
    /// The roff source.
    pub text: String,
}

/// Renders the pages of all commands, sorted by name.
pub fn render_pages(mut program: clap::Command) -> Result<Vec<ManPage>> {
    program.build();
    let mut pages = Vec::new();
    render_recursively(&program, &mut pages)?;

    // The main page is rendered last.
    if let Some(main) = pages.last_mut() {
        main.text.push_str(&exit_status_section());
        main.text.push_str(&environment_section());
    }

    pages.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(pages)
}

/// Renders the pages of a command's subcommands, then its own.
fn render_recursively(command: &clap::Command, pages: &mut Vec<ManPage>) -> Result<()> {
    for subcommand in command
        .get_subcommands()
        .filter(|subcommand| !subcommand.is_hide_set())
    {
        render_recursively(subcommand, pages)?;
    }

    let bug = |cause: anyhow::Error| Error::bug("could not render a manual page").because(cause);
    let page = clap_mangen::Man::new(command.clone())
        .source(concat!("whizbang ", env!("CARGO_PKG_VERSION")));
    let mut text = Vec::new();
    page.render(&mut text).map_err(|error| bug(error.into()))?;

    let text = with_program_name(&String::from_utf8(text).map_err(|error| bug(error.into()))?);
    pages.push(ManPage {
        name: page.get_filename(),
        text,
    });

    Ok(())
}

fn exit_status_section() -> String {
    let mut section = Roff::new();
    section.control("SH", ["EXIT STATUS"]);
    for (status, meaning) in ExitStatus::ALL {
        section.control("TP", []);
        section.text([bold((status as u8).to_string())]);
        section.text([roman(meaning)]);
    }

    section.control("PP", []);
    section.text([roman(
        "The check command is the exception. It always uses the monitoring plugin exit codes, even \
         for errors: 0 OK, 1 WARNING, 2 CRITICAL, 3 UNKNOWN.",
    )]);
    section.to_roff()
}

fn environment_section() -> String {
    let mut section = Roff::new();
    section.control("SH", ["ENVIRONMENT"]);
    for variable in VARIABLES {
        section.control("TP", []);
        section.text([bold(variable.name)]);
        section.text([roman(variable.meaning)]);
    }
    section.to_roff()
}

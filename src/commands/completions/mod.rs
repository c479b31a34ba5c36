//! `whizbang completions`: shell completion. The scripts only call back into whizbang, so they stay
//! correct after upgrades.
//!
//! The script sets [`COMPLETION_VARIABLE`](crate::settings::COMPLETION_VARIABLE) and passes the
//! number of words up to the cursor, followed by all words of the line. Each line of the response
//! is a candidate and its description.

mod answer;
mod values;

use clap::Args;
use clap_complete::Shell;

pub use answer::render_completions;

use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::program_name;
use crate::output::terminal::Console;

const INSTALLATION_HELP: &str = "\
To install completions, add one of these lines to your shell's startup file:
  bash        eval \"$(whizbang completions bash)\"
  zsh         source <(whizbang completions zsh)    # after compinit
  fish        whizbang completions fish | source
  elvish      eval (whizbang completions elvish | slurp)
  PowerShell  whizbang completions powershell | Out-String | Invoke-Expression";

#[derive(Args, Clone, Debug)]
#[command(after_help = INSTALLATION_HELP)]
pub struct CompletionsArgs {
    /// Shell to generate completions for
    #[arg(value_enum)]
    shell: Shell,
}

impl CompletionsArgs {
    /// Prints the completion script, using the program name that whizbang was invoked with.
    pub fn run(&self, console: &mut Console) -> Result<ExitStatus> {
        console.print(&render_script(self.shell, program_name()))?;
        Ok(ExitStatus::Ok)
    }
}

pub fn render_script(shell: Shell, program: &str) -> String {
    let script = match shell {
        Shell::Bash => include_str!("scripts/bash"),
        Shell::Zsh => include_str!("scripts/zsh"),
        Shell::Fish => include_str!("scripts/fish"),
        Shell::Elvish => include_str!("scripts/elvish"),
        _ => include_str!("scripts/powershell"),
    };

    script
        .replace("PROGRAM", program)
        .replace("FUNCTION", &program.replace('-', "_"))
}

/// The files in the repository's `completions` directory, each with its shell.
pub const SCRIPT_FILES: [(&str, Shell); 5] = [
    ("whizbang.bash", Shell::Bash),
    ("_whizbang", Shell::Zsh),
    ("whizbang.fish", Shell::Fish),
    ("_whizbang.ps1", Shell::PowerShell),
    ("whizbang.elv", Shell::Elvish),
];

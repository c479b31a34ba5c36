//! The flags that every command takes, and the command that they stand around.

use clap::{ArgMatches, Args};

use crate::settings::SettingsFlags;
use crate::view::Format;

#[derive(Args, Clone, Debug)]
pub struct Globals {
    /// Where the output goes to and how.
    #[command(flatten)]
    pub output: OutputFlags,
    /// Which database and which service.
    #[command(flatten)]
    pub connection: SettingsFlags,
}

#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Output")]
pub struct OutputFlags {
    /// Format of the output
    #[arg(short = 'o', long = "output", value_enum, default_value_t, global = true, value_name = "FORMAT")]
    pub format: Format,
    /// Show these columns, in this order
    #[arg(long, value_delimiter = ',', global = true, value_name = "KEY,..")]
    pub columns: Option<Vec<String>>,
    /// Show all columns, whole texts and absolute times
    #[arg(long, global = true)]
    pub wide: bool,
    /// With `-o csv`: print texts as they are, also those that a spreadsheet would run as formulas
    #[arg(long, global = true)]
    pub exact: bool,
    /// Exit with 4 when nothing matched
    #[arg(long, global = true)]
    pub fail_if_empty: bool,
    /// Read all of a very large table, however long it takes
    #[arg(long, global = true, conflicts_with = "quick")]
    pub thorough: bool,
    /// Let a report for scripts read only a part of a very large table
    #[arg(long, global = true)]
    pub quick: bool,
    /// No colour (as NO_COLOR does)
    #[arg(long, global = true)]
    pub no_color: bool,
    /// Only data and warnings
    #[arg(short, long, global = true, conflicts_with = "verbose")]
    pub quiet: bool,
    /// Tell what is done on the server; twice for more
    #[arg(short, long, action = clap::ArgAction::Count, global = true)]
    pub verbose: u8,
    /// Show absolute times in tables, in UTC
    #[arg(long, global = true, conflicts_with = "local")]
    pub utc: bool,
    /// Show absolute times in tables, in local time
    #[arg(long, global = true)]
    pub local: bool,
}

/// The name of the command that was given, such as `dlq list`, and its own arguments.
pub fn innermost_command(mut matches: &ArgMatches) -> (String, &ArgMatches) {
    let mut words = Vec::new();
    while let Some((name, below)) = matches.subcommand() {
        words.push(name);
        matches = below;
    }
    (words.join(" "), matches)
}

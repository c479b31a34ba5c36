//! The flags that every command takes.

use clap::Args;

use crate::output::format::Format;
use crate::settings::ConnectionArgs;

#[derive(Args, Clone, Debug)]
pub struct GlobalArgs {
    /// Output options.
    #[command(flatten)]
    pub output: OutputArgs,
    /// Which database and which service.
    #[command(flatten)]
    pub connection: ConnectionArgs,
}

#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Output")]
pub struct OutputArgs {
    /// Output format
    #[arg(
        short = 'o',
        long = "output",
        value_enum,
        default_value_t,
        global = true,
        value_name = "FORMAT"
    )]
    pub format: Format,
    /// Show these columns, in this order. A list of messages also takes paths, such as
    /// `payload.OrderNumber`
    #[arg(long, value_delimiter = ',', global = true, value_name = "KEY,..")]
    pub columns: Option<Vec<String>>,
    /// Show all columns, full text and absolute times
    #[arg(long, global = true)]
    pub wide: bool,
    /// With `-o csv`: don't escape text that a spreadsheet would run as a formula
    #[arg(long, global = true)]
    pub exact: bool,
    /// Exit with code 4 if nothing matches
    #[arg(long, global = true)]
    pub fail_if_empty: bool,
    /// Read very large tables in full, however long it takes
    #[arg(long, global = true, conflicts_with = "quick")]
    pub thorough: bool,
    /// Allow partial reads of very large tables in machine-readable output
    #[arg(long, global = true)]
    pub quick: bool,
    /// Disable colour (same as NO_COLOR)
    #[arg(long, global = true)]
    pub no_color: bool,
    /// Print only data and warnings
    #[arg(short, long, global = true, conflicts_with = "verbose")]
    pub quiet: bool,
    /// Log database activity; repeat for more detail
    #[arg(short, long, action = clap::ArgAction::Count, global = true)]
    pub verbose: u8,
    /// Show absolute times in tables, in UTC
    #[arg(long, global = true, conflicts_with = "local")]
    pub utc: bool,
    /// Show absolute times in tables, in local time
    #[arg(long, global = true)]
    pub local: bool,
}

//! `whizbang config show`: prints the effective settings and the origin of each.

use clap::Args;

use crate::error::{ExitStatus, Result};
use crate::flags::global::GlobalArgs;
use crate::output::format::{ReportKind, ReportShape, Screen, Summary, Text, fields};
use crate::output::terminal::Console;
use crate::settings::{Env, SettingRow, Settings, resolve};

#[derive(Args, Clone, Debug)]
pub struct ConfigShowArgs {
    /// Show where each value comes from
    #[arg(long)]
    origin: bool,
}

impl ConfigShowArgs {
    /// Prints the settings with passwords masked.
    pub fn run(
        &self,
        console: &mut Console,
        globals: &GlobalArgs,
        env: &Env,
    ) -> Result<ExitStatus> {
        let settings = resolve(&globals.connection, env)?;
        console.warn_if_config_ignored(settings.config_file_error.as_deref());

        let rows = settings.describe();
        if console.layout().shows_screen() && !self.origin {
            console.show(&draw(&settings, &rows))?;
            return Ok(ExitStatus::Ok);
        }

        // Never truncate values, because users copy them.
        let layout = console.layout_mut();
        layout.wide = true;
        layout.width = None;

        console.emit(&KIND, &rows, None, &Summary::new())?;
        Ok(ExitStatus::Ok)
    }
}

/// Draws the settings that have a value.
fn draw(settings: &Settings, rows: &[SettingRow]) -> Screen {
    let fields = rows
        .iter()
        .map(|row| (row.key, row.value.as_deref().map(value_text)));

    let mut screen = Screen::with_headline(format!("Commands connect to {}.", settings.target));
    screen.gap().fields(fields).gap().line(Text::muted(
        "--origin also lists the unset settings, and where each value comes from.",
    ));
    screen
}

/// Lets a comma-separated list wrap. Other values stay on one line so that they can be copied.
fn value_text(value: &str) -> Text {
    if value.contains(", ") {
        Text::data(value)
    } else {
        Text::command_line(value).toned(None)
    }
}

pub static KIND: ReportKind<SettingRow> = ReportKind {
    name: "setting",
    version: 1,
    doc: "One effective setting",
    columns: &fields!(|row| {
        /// setting name
        setting: row.key,
        /// setting value; passwords are never shown
        value,
        /// source of the value: a flag, an environment variable, a profile, the configuration file
        /// or the default
        origin,
    }),
    id: "setting",
    shape: ReportShape::List,
    summary: &[],
};

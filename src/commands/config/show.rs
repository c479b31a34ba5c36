//! `whizbang config show`: prints the effective settings and the origin of each.

use clap::Args;

use crate::error::{ExitStatus, Result};
use crate::flags::global::GlobalArgs;
use crate::output::format::{Column, ReportKind, ReportShape, Summary, wrap};
use crate::output::terminal::Console;
use crate::settings::{Env, SettingRow, resolve};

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

        let layout = console.layout_mut();
        let wrap_width = if layout.is_human_readable() && !self.origin {
            layout.width
        } else {
            None
        };

        // Never truncate values, because users copy them.
        layout.wide = true;
        layout.width = None;
        if !self.origin
            && !globals.output.wide
            && layout.columns.is_none()
            && layout.is_human_readable()
        {
            layout.columns = Some(vec!["setting".to_owned(), "value".to_owned()]);
        }

        let rows = settings.describe();
        let key_width = rows
            .iter()
            .map(|row| row.key.len())
            .max()
            .unwrap_or_default();
        let value_width = wrap_width.map(|width| width.saturating_sub(key_width + COLUMN_GAP));
        let rows: Vec<SettingRow> = rows
            .into_iter()
            .flat_map(|row| wrap_row(row, value_width))
            .collect();

        console.emit(&KIND, &rows, None, &Summary::new())?;
        Ok(ExitStatus::Ok)
    }
}

/// The number of spaces between two columns.
const COLUMN_GAP: usize = 2;

/// Wraps a comma-separated list over several rows. Other values stay on one line so that they can
/// be copied.
fn wrap_row(row: SettingRow, width: Option<usize>) -> Vec<SettingRow> {
    let list = row.value.as_ref().filter(|value| value.contains(", "));
    let (Some(width), Some(list)) = (width, list) else {
        return vec![row];
    };

    wrap(list, width)
        .into_iter()
        .enumerate()
        .map(|(index, line)| SettingRow {
            key: if index == 0 { row.key } else { "" },
            value: Some(line),
            origin: row.origin.clone(),
        })
        .collect()
}

pub static KIND: ReportKind<SettingRow> = ReportKind {
    name: "setting",
    version: 1,
    doc: "One effective setting",
    columns: &[
        Column::new("setting", "setting name").with_cell(|row| row.key.into()),
        Column::new("value", "setting value; passwords are never shown")
            .with_cell(|row| row.value.clone().into()),
        Column::new(
            "origin",
            "source of the value: a flag, an environment variable, a profile, the configuration \
             file or the default",
        )
        .wide_only()
        .with_cell(|row| row.origin.clone().into()),
    ],
    id: "setting",
    shape: ReportShape::List,
    summary: &[],
};

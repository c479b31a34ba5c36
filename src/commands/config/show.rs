//! `whizbang config show`: each setting, and where it came from.

use clap::Args;

use crate::error::{ExitStatus, Result};
use crate::flags::global::Globals;
use crate::output::format::{Column, Kind, Shape, Summary, wrap};
use crate::output::terminal::Console;
use crate::settings::{Env, SettingRow, resolve};

#[derive(Args, Clone, Debug)]
pub struct Show {
    /// Show where each value comes from
    #[arg(long)]
    origin: bool,
}

impl Show {
    /// Prints the settings with passwords masked.
    pub fn run(&self, console: &mut Console, globals: &Globals, env: &Env) -> Result<ExitStatus> {
        let settings = resolve(&globals.connection, env)?;
        console.warn_of_configuration(settings.left_out.as_deref());
        let layout = console.layout_mut();
        let room = layout
            .width
            .filter(|_| layout.is_for_people() && !self.origin);

        // Never truncate values, because people copy them.
        layout.wide = true;
        layout.width = None;
        if !self.origin
            && !globals.output.wide
            && layout.columns.is_none()
            && layout.is_for_people()
        {
            layout.columns = Some(vec!["setting".to_owned(), "value".to_owned()]);
        }

        let settings = settings.describe();
        let names = settings
            .iter()
            .map(|row| row.key.len())
            .max()
            .unwrap_or_default()
            + GAP;

        let rows = settings
            .into_iter()
            .flat_map(|row| lines(row, room.map(|room| room.saturating_sub(names))));
        console.emit(&KIND, &rows.collect::<Vec<_>>(), None, &Summary::new())?;
        Ok(ExitStatus::Ok)
    }
}

/// The spaces between two columns.
const GAP: usize = 2;

/// Wraps a comma-separated list over several rows. Other values stay on one line so that they can
/// be copied.
fn lines(row: SettingRow, room: Option<usize>) -> Vec<SettingRow> {
    let (Some(room), Some(list)) = (
        room,
        row.value.as_ref().filter(|value| value.contains(", ")),
    ) else {
        return vec![row];
    };

    let keys = [row.key].into_iter().chain(std::iter::repeat(""));
    let lines = keys.zip(wrap(list, room));
    lines
        .map(|(key, line)| SettingRow {
            key,
            value: Some(line),
            origin: row.origin.clone(),
        })
        .collect()
}

pub static KIND: Kind<SettingRow> = Kind {
    name: "setting",
    version: 1,
    doc: "One effective setting",
    columns: &[
        Column::new("setting", "setting name").shows(|row| row.key.into()),
        Column::new("value", "setting value; passwords are never shown")
            .shows(|row| row.value.clone().into()),
        Column::new(
            "origin",
            "source of the value: a flag, an environment variable, a profile, the configuration \
             file or the default",
        )
        .wide()
        .shows(|row| row.origin.clone().into()),
    ],
    id: "setting",
    shape: Shape::List,
    summary: &[],
};

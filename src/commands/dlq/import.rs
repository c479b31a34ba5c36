//! `whizbang dlq import`: inserts the dead letters of an export file.

use clap::Args;
use serde_json::json;

use crate::changes::engine::bulk::BulkArgs;
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::guards::flags::RerunGuard;
use crate::changes::verbs::import::validate::check_values;
use crate::changes::verbs::import::{ImportVerb, file, scan};
use crate::changes::{self, SelectedItems};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, Result};
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberSelection;

#[derive(Args, Clone, Debug)]
#[command(
    after_long_help = "Dead letters that already exist in the service are left unchanged, so you \
                       can safely rerun an interrupted import with the same file. Importing does \
                       not run any messages; use `whizbang replay` for that."
)]
pub struct DlqImportArgs {
    /// File created by `dlq export`; `-` reads standard input
    #[arg(value_name = "FILE")]
    file: String,
    /// Keep the original statuses, so the service immediately recovers pending dead letters. By
    /// default, dead letters are imported as held unless they were recovered or given up
    #[arg(long)]
    as_they_were: bool,
    #[command(flatten)]
    rerun: RerunGuard,
    #[command(flatten)]
    change: ChangeArgs,
    /// Abort if the file contains more than N dead letters
    #[arg(long, value_name = "N", help_heading = "Many items")]
    max_items: Option<u64>,
    /// Number of dead letters to insert per transaction
    #[arg(
        long,
        value_name = "N",
        default_value_t = 500,
        value_parser = clap::value_parser!(u32).range(1..=10_000),
        help_heading = "Many items"
    )]
    chunk: u32,
}

impl DlqImportArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        // Report a missing reason before reading the file, which may be large.
        changes::reason_before_preview(context, &self.change)?;
        let author = NoteAuthor::with_reason(context)?;
        let file = file::open(&self.file, context.console)?;
        let (lines, ids) = scan(context, &self.file, file).await?;
        let count = ids.len();
        if count == 0 {
            let name = file::display_name(&self.file);
            context.console.warn(&format!(
                "{name} contains no dead letters, so there is nothing to import"
            ));
        }

        if let Some(max) = self.max_items
            && count as u64 > max
        {
            let message = format!(
                "the file contains {count} dead letters but --max-items is {max}; nothing was \
                 changed"
            );
            return Err(Error::conflict(message));
        }

        check_values(context, &self.file, &lines, &ids).await?;
        let verb = ImportVerb {
            file: lines,
            file_name: absolute_path(self.file),
            as_they_were: self.as_they_were,
            rerun: self.rerun,
            author,
        };

        let bulk = BulkArgs {
            max_items: self.max_items,
            chunk: Some(self.chunk),
            ..BulkArgs::default()
        };
        let items = SelectedItems::new(
            MemberSelection::Ids(ids),
            json!({"file": verb.file_name, "ids": count}),
        );
        changes::run(context, &verb, &items, &self.change, &bulk).await
    }
}

/// Makes a path other than `-` absolute, so that the import can be resumed from any directory.
fn absolute_path(name: String) -> String {
    if name == "-" {
        return name;
    }
    let absolute = std::path::absolute(&name).ok();
    absolute
        .and_then(|path| path.into_os_string().into_string().ok())
        .unwrap_or(name)
}

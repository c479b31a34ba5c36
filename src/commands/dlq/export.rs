//! `whizbang dlq export`: complete dead letters, to be copied elsewhere.

use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::Args;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::text::counted;
use crate::changes::selection::ItemFilter;
use crate::domain::filter::DeadLetterFilter;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::ids::{IdArgs, lookup_status};
use crate::invocation::suggest::{program, quote};
use crate::output::format::Format;
use crate::output::terminal::AtomicFile;
use crate::reporting::view_log::{self, ViewReasonArgs};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters;
use crate::store::service::dead_letters::copies::{self, CopyFormat, ExportCursor, csv_line};
use crate::store::service::filters::verdict_filter::AdmittedCases;

#[derive(Args, Clone, Debug)]
#[command(
    after_long_help = "Exports every column of the table, oldest dead letter first, as one JSON \
                       object per line or as CSV with `-o csv`. Use `whizbang dlq import` to load \
                       the file again.\n\nMessage bodies are exported as stored, including any \
                       secrets. CSV values are also written as stored, even those that a \
                       spreadsheet would run as a formula."
)]
pub struct DlqExportArgs {
    /// IDs of dead letters or their messages; `-` reads IDs from standard input. Defaults to every
    /// dead letter that matches the filter
    #[arg(value_name = "ID")]
    ids: Vec<String>,
    #[command(flatten)]
    filter: DeadLetterFilterArgs,
    /// Write the export to a new file
    #[arg(long, value_name = "FILE")]
    to: Option<PathBuf>,
    /// Overwrite the file if it exists
    #[arg(long, requires = "to")]
    force: bool,
    #[command(flatten)]
    look: ViewReasonArgs,
}

impl DlqExportArgs {
    /// Writes the dead letters of one service, including recovered ones unless the filter excludes
    /// them.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let form = match context.console.layout().format {
            Format::Table | Format::Ndjson => CopyFormat::Ndjson,
            Format::Csv => CopyFormat::Csv,
            Format::Json | Format::Ids | Format::Markdown => {
                return Err(Error::usage("exports only support ndjson and csv")
                    .hint("use `-o ndjson` or `-o csv`"));
            }
        };

        let ExportRequest {
            only,
            unknown,
            selection,
        } = self.requested(context).await?;
        let filter = self.filter.clone().filter(&context.settings)?;
        let mut file = match &self.to {
            Some(path) => Some(AtomicFile::create(path, self.force)?),
            None => None,
        };

        let admitted = context
            .store
            .read(async |tx| copies::admitted(tx, &filter).await)
            .await?;
        let source = ExportSource {
            filter,
            only,
            admitted,
            form,
        };
        let expected = source.expected_count(context).await;
        let why = self.look.action_reason(&context.settings);
        view_log::record(context, &why, "", selection, expected).await;

        let count = source.write_all(context, &mut file, expected).await?;
        if let Some(file) = file {
            file.finish()?;
        }

        self.report(context, count, &unknown);
        Ok(lookup_status(
            context.status_of_list(count),
            count > 0,
            !unknown.is_empty(),
        ))
    }

    async fn requested(&self, context: &mut Context<'_>) -> Result<ExportRequest> {
        if self.ids.is_empty() {
            return Ok(ExportRequest {
                only: None,
                unknown: Vec::new(),
                selection: json!({"filter": self.filter.recorded(&context.settings)}),
            });
        }

        let ids = IdArgs {
            ids: self.ids.clone(),
        };
        resolve_ids(context, &ids).await
    }

    fn report(&self, context: &mut Context<'_>, count: u64, unknown: &[String]) {
        let letters = counted(count, "dead letter", "dead letters");
        let note = match &self.to {
            Some(path) => format!("exported {letters} to {}", path.display()),
            None => format!("exported {letters}"),
        };
        context.console.note(&note);

        for id in unknown {
            context
                .console
                .warn(&format!("no dead letter found for {id}"));
        }

        if count > 0
            && let Some(path) = &self.to
        {
            // The connection flags are left out, because the import goes to another database.
            let file = quote(&path.display().to_string());
            context.console.suggest(&format!(
                "to import them elsewhere: {} dlq import {file} --profile NAME",
                program()
            ));
        }
    }
}

/// The dead letters to export, and their format.
struct ExportSource {
    filter: DeadLetterFilter,
    only: Option<Vec<Uuid>>,
    admitted: AdmittedCases,
    form: CopyFormat,
}

impl ExportSource {
    /// More dead letters may arrive before they are read, so a count of zero is treated as unknown.
    async fn expected_count(&self, context: &mut Context<'_>) -> Option<u64> {
        let count = async |tx: &mut ReadTx<'_>| {
            copies::count(tx, &self.filter, self.only.as_deref(), &self.admitted).await
        };
        context
            .store
            .read(count)
            .await
            .ok()
            .filter(|count| *count > 0)
    }

    /// Writes to `file` or else to standard output, and returns the number of dead letters.
    async fn write_all(
        &self,
        context: &mut Context<'_>,
        file: &mut Option<AtomicFile>,
        expected: Option<u64>,
    ) -> Result<u64> {
        if self.form == CopyFormat::Csv {
            let heading = csv_heading(context).await?;
            write(context, file, &heading)?;
        }

        // A progress bar would garble an export that goes to the terminal.
        let progress = (file.is_some() || !context.console.on_terminal())
            .then(|| context.console.progress("exporting dead letters", expected));

        let mut count = 0;
        let mut next = Some(ExportCursor::default());
        while let Some(cursor) = next {
            let read = async |tx: &mut ReadTx<'_>| {
                let only = self.only.as_deref();
                copies::page(tx, &self.filter, only, &self.admitted, self.form, cursor).await
            };
            let page = context.store.read(read).await?;
            write(context, file, &page.text)?;

            count += page.count;
            next = page.next;
            if let Some(progress) = &progress {
                progress.set(count);
            }
        }
        Ok(count)
    }
}

fn write(context: &mut Context<'_>, file: &mut Option<AtomicFile>, text: &str) -> Result<()> {
    match file {
        Some(file) => file.write(text),
        None => context.console.print(text),
    }
}

async fn csv_heading(context: &mut Context<'_>) -> Result<String> {
    let columns = context
        .store
        .read(async |tx| copies::columns(tx).await)
        .await?;
    let names = columns.iter().map(|column| Some(column.name.as_str()));

    let mut heading = String::new();
    csv_line(names, &mut heading);
    Ok(heading)
}

/// What the command line asks to export.
struct ExportRequest {
    /// The dead letters that were named, by their own ids or by those of their messages. `None` if
    /// only the filter selects them.
    only: Option<Vec<Uuid>>,
    /// The ids that name no dead letter.
    unknown: Vec<String>,
    /// For the audit log: the filter, or the ids of the dead letters and of their messages.
    selection: Value,
}

async fn resolve_ids(context: &mut Context<'_>, ids: &IdArgs) -> Result<ExportRequest> {
    let named = ids.read(context.console)?;
    let found = context
        .store
        .read(async |tx| dead_letters::named(tx, &named.ids).await)
        .await?;

    let missing = named
        .ids
        .iter()
        .filter(|id| !found.contains_key(id))
        .map(Uuid::to_string);
    let unknown = named.malformed.iter().cloned().chain(missing).collect();

    let mut letters = Vec::new();
    let mut viewed = BTreeSet::new();
    for named in found.into_values() {
        letters.extend(named.unreadable.iter().map(|letter| letter.dead_letter_id));
        letters.extend(named.found.iter().map(|found| found.letter.dead_letter_id));
        viewed.extend(named.found.iter().map(|found| found.letter.source_id));
    }

    viewed.extend(&letters);
    Ok(ExportRequest {
        only: Some(letters),
        unknown,
        selection: json!({"ids": viewed}),
    })
}

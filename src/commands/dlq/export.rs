//! `whizbang dlq export`: writes complete dead letters in a format that `dlq import` can load.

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
use crate::flags::ids::{IdArgs, lookup_status, parse_id_argument};
use crate::flags::view_reason::ViewReasonArgs;
use crate::invocation::suggest::{program_name, quote};
use crate::output::format::Format;
use crate::output::format::NextStep;
use crate::output::terminal::AtomicFile;
use crate::reporting::view_log::{self};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::copies::{self, CopyFormat, ExportCursor};
use crate::store::service::filters::verdict_filter::AdmittedRows;

#[derive(Args, Clone, Debug)]
#[command(
    after_long_help = "Exports every column of the table, oldest dead letter first, as one JSON \
                       object per line or as CSV with `-o csv`. Use `whizbang dlq import` to load \
                       the file again.\n\nMessage bodies are exported as stored, including any \
                       secrets. In CSV, text that a spreadsheet would run as a formula gets an \
                       apostrophe, and the extra column `formulas_escaped` tells the import to \
                       remove it. Use --exact for psql's \\copy."
)]
pub struct DlqExportArgs {
    /// IDs of dead letters or their messages; `-` reads IDs from standard input. Defaults to every
    /// dead letter that matches the filter
    #[arg(value_name = "ID", value_parser = parse_id_argument)]
    ids: Vec<String>,
    /// Write the export to a new file, or with `-` to standard output
    #[arg(long, value_name = "FILE")]
    to: Option<PathBuf>,
    /// Overwrite the file if it exists
    #[arg(long, requires = "to")]
    force: bool,
    #[command(flatten)]
    filter: DeadLetterFilterArgs,
    #[command(flatten)]
    view_reason: ViewReasonArgs,
}

impl DlqExportArgs {
    /// Writes the dead letters of one service, including recovered ones unless the filter excludes
    /// them.
    pub async fn run(mut self, context: &mut Context<'_>) -> Result<ExitStatus> {
        self.to.take_if(|path| path.as_os_str() == "-");
        let is_exact = context.console.layout().exact_csv;
        let format = match context.console.layout().format {
            Format::Table | Format::Ndjson => CopyFormat::Ndjson,
            Format::Csv => CopyFormat::Csv { is_exact },
            Format::Json | Format::Ids | Format::Markdown => {
                return Err(Error::usage("exports only support ndjson and csv")
                    .hint("use `-o ndjson` or `-o csv`"));
            }
        };

        let ExportRequest {
            only_ids,
            unknown_ids,
            selection,
        } = self.resolve_request(context).await?;
        let filter = self.filter.clone().into_filter(&context.settings)?;
        let mut file = match &self.to {
            Some(path) => Some(AtomicFile::create(path, self.force)?),
            None => None,
        };

        let admitted = context
            .store
            .read(async |tx| copies::evaluate_filter(tx, &filter).await)
            .await?;
        let source = ExportSource {
            filter,
            only_ids,
            admitted,
            format,
        };
        let expected = source.expected_count(context).await;
        let reason = self.view_reason.action_reason(&context.settings)?;
        let default_service = "";
        view_log::record(context, &reason, default_service, selection, expected).await;

        let count = source.write_all(context, &mut file, expected).await?;
        if let Some(file) = file {
            file.finish()?;
        }

        self.print_summary(context, count, format, &unknown_ids);
        Ok(lookup_status(
            context.list_exit_status(count),
            count > 0,
            !unknown_ids.is_empty(),
        ))
    }

    async fn resolve_request(&self, context: &mut Context<'_>) -> Result<ExportRequest> {
        if self.ids.is_empty() {
            return Ok(ExportRequest {
                only_ids: None,
                unknown_ids: Vec::new(),
                selection: json!({"filter": self.filter.to_audit_json(&context.settings)}),
            });
        }

        let ids = IdArgs {
            ids: self.ids.clone(),
        };
        resolve_ids(context, &ids).await
    }

    fn print_summary(
        &self,
        context: &mut Context<'_>,
        count: u64,
        format: CopyFormat,
        unknown_ids: &[String],
    ) {
        let letters = counted(count, "dead letter", "dead letters");
        let format_name = match format {
            CopyFormat::Ndjson => "NDJSON",
            CopyFormat::Csv { .. } => "CSV",
        };
        let note = match &self.to {
            Some(path) => format!("Exported {letters} to {} as {format_name}.", path.display()),
            None => format!("Exported {letters}."),
        };
        context.console.note(&note);

        let extension = self.to.as_ref().and_then(|path| path.extension());
        if format == CopyFormat::Ndjson
            && extension.is_some_and(|it| it.eq_ignore_ascii_case("csv"))
        {
            context
                .console
                .warn("the file's name doesn't choose its format; for CSV, add `-o csv`");
        }

        for id in unknown_ids {
            context
                .console
                .warn(&format!("no dead letter found for {id}"));
        }

        if count > 0
            && let Some(path) = &self.to
        {
            // The connection flags are left out, because the import goes to another database.
            let file = quote(&path.display().to_string());
            context.console.suggest_in_any_format(NextStep {
                line: format!("{} dlq import {file} --profile NAME", program_name()),
                purpose: "import them elsewhere".to_owned(),
            });
        }
    }
}

/// The dead letters to export, and their format.
struct ExportSource {
    filter: DeadLetterFilter,
    only_ids: Option<Vec<Uuid>>,
    admitted: AdmittedRows,
    format: CopyFormat,
}

impl ExportSource {
    /// Counts the dead letters to export, if possible.
    ///
    /// Zero is treated as unknown, because more may arrive before the export reads them.
    async fn expected_count(&self, context: &mut Context<'_>) -> Option<u64> {
        let count = async |tx: &mut ReadTx<'_>| {
            copies::count(tx, &self.filter, self.only_ids.as_deref(), &self.admitted).await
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
        if let CopyFormat::Csv { is_exact } = self.format {
            let header = context
                .store
                .read(async |tx| copies::fetch_csv_header(tx, is_exact).await)
                .await?;
            write_output(context, file, &header)?;
        }

        // A progress bar would garble an export that goes to the terminal.
        let shows_progress = file.is_some() || !context.console.is_on_terminal();
        let console = &mut *context.console;
        console.hide_waits();
        let progress =
            shows_progress.then(|| console.start_progress("exporting dead letters", expected));

        let mut count = 0;
        let mut next = Some(ExportCursor::default());
        while let Some(cursor) = next {
            let read = async |tx: &mut ReadTx<'_>| {
                let only_ids = self.only_ids.as_deref();
                copies::fetch_page(
                    tx,
                    &self.filter,
                    only_ids,
                    &self.admitted,
                    self.format,
                    cursor,
                )
                .await
            };
            let page = context.store.read(read).await?;
            write_output(context, file, &page.text)?;

            count += page.count;
            next = page.next;
            if let Some(progress) = &progress {
                progress.set_position(count);
            }
        }
        Ok(count)
    }
}

fn write_output(
    context: &mut Context<'_>,
    file: &mut Option<AtomicFile>,
    text: &str,
) -> Result<()> {
    match file {
        Some(file) => file.write(text),
        None => context.console.print(text),
    }
}

/// The dead letters that the command line selects.
struct ExportRequest {
    /// The dead letters that were named, by their own ids or by those of their messages. `None` if
    /// only the filter selects them.
    only_ids: Option<Vec<Uuid>>,
    /// The ids that name no dead letter.
    unknown_ids: Vec<String>,
    /// For the audit log: the filter, or the ids of the dead letters and of their messages.
    selection: Value,
}

async fn resolve_ids(context: &mut Context<'_>, ids: &IdArgs) -> Result<ExportRequest> {
    let ids = ids.read(context.console)?;
    let read = async |tx: &mut ReadTx<'_>| copies::find_named(tx, &ids).await;
    let (letters, messages): (Vec<_>, Vec<_>) = context.store.read(read).await?.into_iter().unzip();

    let viewed_ids = BTreeSet::from_iter(letters.iter().copied().chain(messages));
    let unknown_ids = ids.iter().filter(|id| !viewed_ids.contains(id));
    Ok(ExportRequest {
        only_ids: Some(letters),
        unknown_ids: unknown_ids.map(Uuid::to_string).collect(),
        selection: json!({"ids": viewed_ids}),
    })
}

//! `whizbang dlq export`: complete dead letters, to be copied elsewhere.

use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use crate::base::text::counted;
use crate::changes::selection::Filter;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::filters::DeadLetterFlags;
use crate::flags::ids::{IdArgs, status_of_shown};
use crate::invocation::suggest::{program, quote};
use crate::output::format::Format;
use crate::output::terminal::Destination;
use crate::reporting::view_log::{self, LookFlags};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters;
use crate::store::service::dead_letters::copies::{self, Form, Place, csv_line};

#[derive(Args, Clone, Debug)]
#[command(
    after_long_help = "Exports every column of the table, oldest dead letter first, as one JSON \
                       object per line or as CSV with `-o csv`. Use `whizbang dlq import` to load \
                       the file again.\n\nMessage bodies are exported as stored, including any \
                       secrets. CSV values are also written as stored, even those that a \
                       spreadsheet would run as a formula."
)]
pub struct Export {
    /// IDs of dead letters or their messages; `-` reads IDs from standard input. Defaults to every
    /// dead letter that matches the filter
    #[arg(value_name = "ID")]
    ids: Vec<String>,
    #[command(flatten)]
    filter: DeadLetterFlags,
    /// Write the export to a new file
    #[arg(long, value_name = "FILE")]
    to: Option<PathBuf>,
    /// Overwrite the file if it exists
    #[arg(long, requires = "to")]
    force: bool,
    #[command(flatten)]
    look: LookFlags,
}

impl Export {
    /// Writes the dead letters of one service, including recovered ones unless the filter excludes
    /// them.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let form = match context.console.layout().format {
            Format::Table | Format::Ndjson => Form::Ndjson,
            Format::Csv => Form::Csv,
            Format::Json | Format::Ids | Format::Markdown => {
                return Err(Error::usage("exports only support ndjson and csv")
                    .hint("use `-o ndjson` or `-o csv`"));
            }
        };

        let (only, unknown, selection) = match self.ids {
            ids if ids.is_empty() => (
                None,
                Vec::new(),
                json!({"filter": self.filter.recorded(&context.settings)}),
            ),
            ids => {
                let found = find(context, &IdArgs { ids }).await?;
                (
                    Some(found.letters),
                    found.unknown,
                    json!({"ids": found.known}),
                )
            }
        };

        let filter = self.filter.filter(&context.settings)?;
        let mut file = self
            .to
            .as_deref()
            .map(|path| Destination::create(path, self.force))
            .transpose()?;
        let mut write = |context: &mut Context<'_>, text: &str| match &mut file {
            Some(file) => file.write(text),
            None => context.console.print(text),
        };
        let admitted = context
            .store
            .read(async |tx| copies::admitted(tx, &filter).await)
            .await?;
        let all = async |tx: &mut ReadTx<'_>| {
            copies::count(tx, &filter, only.as_deref(), &admitted).await
        };

        // More dead letters may arrive before they are read, so a count of zero is treated as
        // unknown.
        let expected = context
            .store
            .read(all)
            .await
            .ok()
            .filter(|count| *count > 0);

        let why = self.look.why(&context.settings);
        view_log::record(context, &why, "", selection, expected).await;
        if form == Form::Csv {
            let columns = context
                .store
                .read(async |tx| copies::columns(tx).await)
                .await?;
            let mut heading = String::new();
            csv_line(
                columns.iter().map(|column| Some(column.name.as_str())),
                &mut heading,
            );

            write(context, &heading)?;
        }

        // A progress bar would garble an export that goes to the terminal.
        let progress = (self.to.is_some() || !context.console.on_terminal())
            .then(|| context.console.progress("exporting dead letters", expected));
        let mut count = 0;
        let mut next = Some(Place::default());
        while let Some(place) = next {
            let page = context
                .store
                .read(async |tx| {
                    copies::page(tx, &filter, only.as_deref(), &admitted, form, place).await
                })
                .await?;
            write(context, &page.text)?;
            count += page.count;
            next = page.next;

            progress.iter().for_each(|progress| progress.set(count));
        }

        drop(progress);
        if let Some(file) = file {
            file.finish()?;
        }

        let place = self
            .to
            .as_ref()
            .map(|path| format!(" to {}", path.display()))
            .unwrap_or_default();
        context.console.note(&format!(
            "exported {}{place}",
            counted(count, "dead letter", "dead letters")
        ));

        for id in &unknown {
            context
                .console
                .warn(&format!("no dead letter found for {id}"));
        }

        if let Some(path) = self.to.filter(|_| count > 0) {
            // Without our connection flags, because they belong in another database.
            let file = quote(&path.display().to_string());
            context.console.suggest(&format!(
                "to import them elsewhere: {} dlq import {file} --profile NAME",
                program()
            ));
        }

        Ok(status_of_shown(
            context.status_of_list(count),
            count > 0,
            !unknown.is_empty(),
        ))
    }
}

struct ResolvedIds {
    /// The dead letters that were named, by their own ids or by those of their messages.
    letters: Vec<Uuid>,
    /// The ids of these dead letters and of their messages, for the audit log.
    known: BTreeSet<Uuid>,
    /// The ids that name no dead letter.
    unknown: Vec<String>,
}

async fn find(context: &mut Context<'_>, ids: &IdArgs) -> Result<ResolvedIds> {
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
    let mut known = BTreeSet::new();

    for named in found.into_values() {
        letters.extend(named.unreadable.iter().map(|letter| letter.dead_letter_id));
        letters.extend(named.found.iter().map(|found| found.letter.dead_letter_id));
        known.extend(named.found.iter().map(|found| found.letter.source_id));
    }

    known.extend(&letters);
    Ok(ResolvedIds {
        letters,
        known,
        unknown,
    })
}

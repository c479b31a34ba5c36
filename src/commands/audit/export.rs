//! `whizbang audit export`: every record of the chain, oldest first, for a copy elsewhere.

use clap::Args;

use crate::error::{ExitStatus, Result};
use crate::flags::time::bound;
use crate::output::format::{Column, Format, Kind, Shape, Summary};
use crate::output::terminal::output_failure;
use crate::session::context::Context;
use crate::store::operator::audit::{self, Record};

/// Records per query. This is small because record bodies can be long.
const CHUNK: i64 = 100;

#[derive(Args, Clone, Debug)]
pub struct Export {
    /// Export only entries written since this time, such as `2h`
    #[arg(long, alias = "newer-than", value_name = "TIME|DURATION")]
    since: Option<String>,
}

impl Export {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let since = bound("--since", self.since)?;
        // A table is held in memory until its end and is not a faithful copy, so ndjson is the
        // default.
        if context.console.layout().format == Format::Table {
            context.console.layout_mut().format = Format::Ndjson;
        }

        let mut records = context
            .store
            .read_bare(async |tx| audit::records(tx, 0, since.as_ref(), CHUNK).await)
            .await?;
        context.adopt_server_clock();

        let Context { console, store, .. } = context;
        let mut writer = console.report(&KIND)?;
        while let Some(last) = records.last().map(|record| record.sequence) {
            for record in records {
                writer.row(&KIND, &record).map_err(output_failure)?;
            }

            records = store
                .read_bare(async |tx| audit::records(tx, last, since.as_ref(), CHUNK).await)
                .await?;
        }

        let count = writer.count();
        writer
            .finish(None, &Summary::new())
            .map_err(output_failure)?;
        Ok(context.status_of_list(count))
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

pub static KIND: Kind<Record> = Kind {
    name: "audit-records",
    version: 1,
    doc: "One audit log entry, chained to the previous entry by its hash",
    columns: &[
        Column::new("sequence", "sequence number, starting at 1")
            .right()
            .shows(|record| record.sequence.into()),
        Column::new("recorded_at", "when the entry was written")
            .shows(|record| record.recorded_at.into()),
        Column::new("operation_id", "ID of the related operation")
            .shows(|record| record.operation_id.into()),
        Column::new(
            "previous_hash",
            "hash of the previous entry, in hexadecimal",
        )
        .shows(|record| hex(&record.previous_hash).into()),
        Column::new(
            "hash",
            "SHA-256 of the previous hash, sequence, newline and body, in hexadecimal",
        )
        .shows(|record| hex(&record.hash).into()),
        Column::new("body", "the JSON text that was hashed")
            .shows(|record| record.body.clone().into()),
    ],
    id: "operation_id",
    shape: Shape::List,
    summary: &[],
};

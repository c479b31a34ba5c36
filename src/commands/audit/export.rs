//! `whizbang audit export`: prints the audit log, oldest first, so that it can be archived.

use clap::Args;

use crate::error::{ExitStatus, Result};
use crate::flags::time::parse_bound;
use crate::output::format::{Format, ReportKind, ReportShape, Summary, fields};
use crate::output::terminal::output_error;
use crate::session::context::Context;
use crate::store::operator::audit::{self, AuditRecord};

/// Kept small because record bodies can be long.
const RECORDS_PER_QUERY: i64 = 100;

#[derive(Args, Clone, Debug)]
pub struct AuditExportArgs {
    /// Export only entries written since this time, such as `2h`
    #[arg(long, alias = "newer-than", value_name = "TIME|DURATION")]
    since: Option<String>,
}

impl AuditExportArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let since = parse_bound("--since", self.since)?;
        // Default to ndjson, because table output is buffered in memory and is not an exact copy.
        if context.console.layout().format == Format::Table {
            context.console.layout_mut().format = Format::Ndjson;
        }

        let mut records = context
            .store
            .read_without_service(async |tx| {
                audit::fetch_records(tx, 0, since.as_ref(), RECORDS_PER_QUERY).await
            })
            .await?;
        context.update_layout();

        let Context { console, store, .. } = context;
        let mut writer = console.begin_report(&KIND)?;
        while let Some(last_sequence) = records.last().map(|record| record.sequence) {
            for record in records {
                writer.write_row(&KIND, &record).map_err(output_error)?;
            }

            records = store
                .read_without_service(async |tx| {
                    audit::fetch_records(tx, last_sequence, since.as_ref(), RECORDS_PER_QUERY).await
                })
                .await?;
        }

        let count = writer.row_count();
        writer.finish(None, &Summary::new()).map_err(output_error)?;
        Ok(context.list_exit_status(count))
    }
}

pub static KIND: ReportKind<AuditRecord> = ReportKind {
    name: "audit-records",
    version: 1,
    doc: "One audit log entry, chained to the previous entry by its hash",
    columns: &fields!(|record| {
        /// sequence number, starting at 1
        sequence,
        /// when the entry was written
        recorded_at,
        /// ID of the related operation
        operation_id,
        /// hash of the previous entry, in hexadecimal
        previous_hash: hex::encode(&record.previous_hash),
        /// SHA-256 of the previous hash, sequence, newline and body, in hexadecimal
        hash: hex::encode(&record.hash),
        /// the JSON text that was hashed
        body,
    }),
    id: "operation_id",
    shape: ReportShape::List,
    summary: &[],
};

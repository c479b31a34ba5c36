//! Finds the messages that a circuit breaker parks.

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};

use super::WorkItemRow;
use crate::domain::change::ItemRow;
use crate::domain::circuit_breaker::{CURABLE_CAUSES, PauseScope, QueuedType, choose_pauses};
use crate::domain::filter::WorkFilter;
use crate::domain::judgement::ClassFilter;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::service::filters::bind_work_filter;
use crate::store::service::filters::verdict_filter::{self, AdmittedRows};
use crate::store::service::fragments::on_work_rows;

queries! {
    JUST_FAILED = on_work_rows(include_str!("failing_types/just_failed.sql"));
    TO_PAUSE = on_work_rows(include_str!("failing_types/to_pause.sql"));
}

const ERROR_CONTEXT: &str = "find the failing types";

struct FailedRow {
    row: ItemRow,
    queued_type: QueuedType,
    tenant: Option<String>,
}

impl FromRow<'_, PgRow> for FailedRow {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self {
            row: WorkItemRow::from_row(row)?.0,
            queued_type: QueuedType {
                table: super::decode_table(row)?,
                name: row.try_get("type")?,
            },
            tenant: row.try_get("tenant")?,
        })
    }
}

/// Narrows the `admitted` rows to the types of which at least `min_failures` have just failed with
/// an error that may pass, and to the rows that nobody has postponed.
pub(in crate::store) async fn admit(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    admitted: &AdmittedRows,
    min_failures: u32,
) -> Result<AdmittedRows> {
    tx.capabilities().forbid_hidden_audit_log()?;

    let failed = find_curable_failures(tx, filter, admitted, min_failures).await?;
    let failed_ids = Vec::from_iter(failed.iter().map(|failed| failed.row.id));
    let failures = failed
        .into_iter()
        .map(|failed| (failed.queued_type, failed.tenant));
    let (types, scopes): (Vec<_>, Vec<_>) =
        choose_pauses(failures, min_failures).into_iter().unzip();
    if types.is_empty() {
        return Ok(AdmittedRows::from_iter([]));
    }

    let tables = Vec::from_iter(types.iter().map(|queued| queued.table.wh_name()));
    let names = Vec::from_iter(types.into_iter().map(|queued| queued.name));
    let (for_all_tenants, tenants): (Vec<bool>, Vec<Option<String>>) = scopes
        .into_iter()
        .map(|scope| match scope {
            PauseScope::AllTenants => (true, None),
            PauseScope::Tenant(tenant) => (false, tenant),
        })
        .unzip();

    let query = bind_work_filter(TO_PAUSE, filter, admitted, tx.now())
        .param("paused_tables", tables)
        .param("paused_types", names)
        .param("for_all_tenants", for_all_tenants)
        .param("paused_tenants", tenants)
        .param("failed_ids", failed_ids);
    let rows: Vec<WorkItemRow> = tx.fetch_all(ERROR_CONTEXT, query).await?;
    Ok(rows.into_iter().map(|row| row.0).collect())
}

async fn find_curable_failures(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    admitted: &AdmittedRows,
    min_failures: u32,
) -> Result<Vec<FailedRow>> {
    let query = bind_work_filter(JUST_FAILED, filter, admitted, tx.now())
        .param("min_failures", i64::from(min_failures));
    let mut failed: Vec<FailedRow> = tx.fetch_all(ERROR_CONTEXT, query).await?;
    if failed.is_empty() {
        return Ok(failed);
    }

    let mut is_curable = WorkFilter {
        failed_only: true,
        ..filter.clone()
    };
    is_curable.messages.classes = ClassFilter {
        causes: CURABLE_CAUSES.into(),
        ..ClassFilter::default()
    };
    let candidates = failed.iter().map(|failed| failed.row).collect();
    let curable = verdict_filter::admitted_among(tx, &is_curable, &candidates).await?;

    failed.retain(|failed| curable.has(failed.row));
    Ok(failed)
}

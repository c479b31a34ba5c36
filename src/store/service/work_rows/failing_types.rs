//! Finds the messages that a circuit breaker parks.

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};

use super::{WorkItemRow, pauses};
use crate::domain::change::ItemRow;
use crate::domain::circuit_breaker::{
    BreakerLimits, PauseScope, QueuedType, RELAPSE_WEIGHT, choose_pauses,
};
use crate::domain::filter::WorkFilter;
use crate::domain::judgement::{ClassFilter, ErrorCause, FailureCase};
use crate::error::Result;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::ReadTx;
use crate::store::service::filters::bind_work_filter;
use crate::store::service::filters::verdict_filter::{self, AdmittedRows};
use crate::store::service::fragments::{around_work_rows, on_work_rows};

queries! {
    JUST_FAILED = on_work_rows(include_str!("failing_types/just_failed.sql"));

    // If not all rows fit, those that have failed come first, because they have fewer attempts
    // left.
    TO_PAUSE = around_work_rows(
        "SELECT source_table, message_id FROM (",
        include_str!("failing_types/to_pause.sql"),
        ") AS to_pause ORDER BY tries DESC, created_at LIMIT $max_rows::bigint",
    );
}

const ERROR_CONTEXT: &str = "find the failing types";

struct FailedRow {
    row: ItemRow,
    queued_type: QueuedType,
    tenant: Option<String>,
    error: Option<String>,
    attempts: i32,
    was_paused: bool,
}

impl FromRow<'_, PgRow> for FailedRow {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self {
            row: WorkItemRow::from_row(row)?.0,
            queued_type: QueuedType::from_row(row)?,
            tenant: row.try_get("tenant")?,
            error: row.try_get::<LossyText, _>("error")?.into(),
            attempts: row.try_get("attempts")?,
            was_paused: row.try_get("was_paused")?,
        })
    }
}

/// Narrows the `admitted` rows to the types of which enough have just failed with an error that may
/// pass, and to the rows that nobody has postponed. A failure may also join its type's pause.
pub(in crate::store) async fn admit(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    admitted: &AdmittedRows,
    BreakerLimits {
        min_failures,
        max_rows,
    }: BreakerLimits,
) -> Result<AdmittedRows> {
    tx.capabilities().forbid_hidden_audit_log()?;

    let stages = pauses::fetch_stages(tx).await?;
    let paused_types = Vec::from_iter(stages.keys().map(|queued| queued.name.clone()));
    let min_rows = min_failures.div_ceil(RELAPSE_WEIGHT);
    let failed = find_curable_failures(tx, filter, admitted, min_rows, paused_types).await?;
    let joining = failed.iter().filter(|failed| {
        let stage = stages.get(&failed.queued_type);
        stage.is_some_and(|stage| stage.takes_failure(failed.was_paused, failed.attempts))
    });
    let joining_ids = Vec::from_iter(joining.map(|failed| failed.row.id));

    let failed_ids = Vec::from_iter(failed.iter().map(|failed| failed.row.id));
    let failures = failed.into_iter().map(|failed| {
        let weight = if failed.was_paused { RELAPSE_WEIGHT } else { 1 };
        (failed.queued_type, failed.tenant, weight)
    });
    let (types, scopes): (Vec<_>, Vec<_>) =
        choose_pauses(failures, min_failures).into_iter().unzip();
    if types.is_empty() && joining_ids.is_empty() {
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
        .param("failed_ids", failed_ids)
        .param("joining_ids", joining_ids)
        .param("max_rows", max_rows.map(i64::from));
    let rows: Vec<WorkItemRow> = tx.fetch_all(ERROR_CONTEXT, query).await?;
    Ok(rows.into_iter().map(|row| row.0).collect())
}

async fn find_curable_failures(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    admitted: &AdmittedRows,
    min_rows: u32,
    paused_types: Vec<String>,
) -> Result<Vec<FailedRow>> {
    let query = bind_work_filter(JUST_FAILED, filter, admitted, tx.now())
        .param("min_rows", i64::from(min_rows))
        .param("paused_types", paused_types)
        .param("service", tx.service());
    let mut failed: Vec<FailedRow> = tx.fetch_all(ERROR_CONTEXT, query).await?;
    if failed.is_empty() {
        return Ok(failed);
    }

    let mut filter = WorkFilter {
        failed_only: true,
        ..filter.clone()
    };
    filter.messages.classes = ClassFilter {
        causes: vec![
            ErrorCause::Transient,
            ErrorCause::CheckFirst,
            ErrorCause::Unknown,
        ],
        ..ClassFilter::default()
    };
    let candidates = failed.iter().map(|failed| failed.row).collect();
    let may_pass = verdict_filter::admitted_among(tx, &filter, &candidates).await?;

    // A bug needs a fix only once it has repeated, and by then its type would be paused.
    let now = tx.now();
    failed.retain(|failed| {
        may_pass.has(failed.row)
            && !FailureCase::from_error(failed.error.as_deref(), now).is_unlikely_to_pass()
    });
    Ok(failed)
}

//! Finds the tenants of dead letters and work rows.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::histogram::HistogramGroup;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::filters::{self, FilterContext, verdict_filter};
use crate::store::service::fragments::{FILTERED_DEAD_LETTERS, SCOPED};
use crate::store::service::partial_reads;

queries! {
    // Counts dead letters by tenant, or returns the tenant of each given one. A message without a
    // scope has no tenant.
    TENANTS = [FILTERED_DEAD_LETTERS, SCOPED, "
        SELECT CASE WHEN $only_ids::uuid[] IS NOT NULL THEN d.dead_letter_id END AS id,
               d.scope ->> 't' AS tenant, count(*) AS count,
               min(d.dead_lettered_at) AS oldest, max(d.dead_lettered_at) AS newest
        FROM scoped AS d
        WHERE $only_ids::uuid[] IS NULL OR d.dead_letter_id = ANY ($only_ids)
        GROUP BY 1, 2"],
        needs: ["wh_dead_letters"];

    OF_WORK_ROW = ["
        SELECT w.scope ->> 't' FROM outbox_rows AS w WHERE w.message_id = $message
        UNION ALL
        SELECT w.scope ->> 't' FROM inbox_rows AS w WHERE w.message_id = $message
        UNION ALL
        SELECT e.scope ->> 't'
        FROM perspective_rows AS w JOIN event_rows AS e ON e.event_id = w.event_id
        WHERE w.event_work_id = $message"];
}

#[derive(FromRow)]
struct TenantRow {
    id: Option<Uuid>,
    tenant: Option<String>,
    count: i64,
    oldest: Option<Instant>,
    newest: Option<Instant>,
}

/// Counts the matching dead letters by tenant, streaming each count to `on_group`.
pub async fn count(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    mut on_group: impl FnMut(HistogramGroup),
) -> Result<()> {
    partial_reads::narrow_dead_letters(tx, filter).await?;
    let admitted = verdict_filter::admitted_dead_letters(tx, filter).await?;
    let count =
        filters::bind_dead_letter_filter(TENANTS, filter, &admitted, FilterContext::from_tx(tx))
            .param("only_ids", None::<Vec<Uuid>>);

    tx.for_each_row(
        "count the dead letters by tenant",
        count,
        |row: TenantRow| {
            on_group(HistogramGroup {
                key: row.tenant,
                count: row.count,
                oldest: row.oldest,
                newest: row.newest,
                ..HistogramGroup::default()
            });
        },
    )
    .await
}

/// Reads the tenants of these dead letters, omitting dead letters that have no tenant.
pub async fn fetch_by_dead_letter(
    tx: &mut ReadTx<'_>,
    letters: &[Uuid],
) -> Result<BTreeMap<Uuid, String>> {
    if letters.is_empty() {
        return Ok(BTreeMap::new());
    }

    let query = filters::bind_empty_filter(TENANTS, tx)
        .with_scan_cutoff(None)
        .param("only_ids", letters);
    let rows: Vec<TenantRow> = tx.fetch_all("look for the tenants", query).await?;
    Ok(rows
        .into_iter()
        .filter_map(|row| row.id.zip(row.tenant))
        .collect())
}

/// Reads the tenant of a work row. A projection item has the tenant of its event.
pub async fn fetch_for_work_row(tx: &mut ReadTx<'_>, id: Uuid) -> Result<Option<String>> {
    let rows: Vec<(Option<String>,)> = tx
        .fetch_all(
            "look for the tenant",
            statement(OF_WORK_ROW).param("message", id),
        )
        .await?;
    Ok(rows.into_iter().find_map(|(tenant,)| tenant))
}

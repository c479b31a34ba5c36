//! Finds the tenants of dead letters.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use super::filters::{self, FilterContext};
use super::fragments::{PASSING, SCOPED};
use super::{judged, parts};
use crate::domain::filter::DeadLetterFilter;
use crate::domain::histogram::Group;
use crate::domain::tools::instant::Instant;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;

queries! {
    // Counts dead letters by tenant, or returns the tenant of each given one. A message without a scope has no tenant.
    // $18 ids to return individually (null: count all)
    TENANTS = [PASSING, SCOPED, "
        SELECT CASE WHEN $18::uuid[] IS NOT NULL THEN d.dead_letter_id END AS id, d.scope ->> 't' AS tenant,
               count(*) AS count, min(d.dead_lettered_at) AS oldest, max(d.dead_lettered_at) AS newest
        FROM scoped AS d
        WHERE $18::uuid[] IS NULL OR d.dead_letter_id = ANY ($18)
        GROUP BY 1, 2"],
        needs: ["wh_dead_letters"];
}

#[derive(FromRow)]
struct Row {
    id: Option<Uuid>,
    tenant: Option<String>,
    count: i64,
    oldest: Option<Instant>,
    newest: Option<Instant>,
}

/// Counts the matching dead letters by tenant, streaming each count to `take`.
pub async fn count(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    mut take: impl FnMut(Group),
) -> Result<()> {
    tx.capabilities().require_dead_letters()?;
    parts::narrow_dead_letters(tx, filter).await?;
    let (admitted, _) = judged::dead_letters(tx, filter, false).await?;
    let count =
        filters::dead_letters(TENANTS, filter, &admitted, FilterContext::by(tx)).bind(None::<Vec<Uuid>>);
    tx.each("count the dead letters by tenant", count, |row: Row| {
        let Row { tenant: key, count, oldest, newest, .. } = row;
        take(Group { key, count, oldest, newest, ..Group::default() });
    })
    .await
}

/// The tenants of these dead letters; those without one are left out.
pub async fn of(tx: &mut ReadTx<'_>, letters: &[Uuid]) -> Result<BTreeMap<Uuid, String>> {
    if letters.is_empty() {
        return Ok(BTreeMap::new());
    }
    let doing = "look for the tenants";
    let look = filters::unfiltered(TENANTS, tx).up_to(None).bind(letters);
    let rows: Vec<Row> = tx.rows(doing, look).await?;
    Ok(rows.into_iter().filter_map(|row| row.id.zip(row.tenant)).collect())
}

//! Finds the tenants of dead letters.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use super::filters::{self, FilterContext, on_dead_letters};
use super::{judged, parts};
use crate::domain::filter::DeadLetterFilter;
use crate::domain::histogram::Group;
use crate::domain::tools::instant::Instant;
use crate::error::Result;
use crate::store::postgres::batch::Inline;
use crate::store::postgres::read::{ReadTx, read};

const TENANTS: &str = on_dead_letters!("service/dead_letters/scoped.sql", "service/dead_letters/tenants.sql");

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
    let look = Inline::new(TENANTS).nulls(17).ids(letters);
    let [rows] = tx.batch(doing, [look]).await?;
    let rows: Vec<Row> = read(doing, &rows)?;
    Ok(rows.into_iter().filter_map(|row| row.id.zip(row.tenant)).collect())
}

//! Reads the types and tenants that exist, so that an exclusion can be checked for a misspelling.

use std::time::Duration;

use uuid::Uuid;

use super::like_patterns;
use crate::base::glob::Glob;
use crate::domain::exclusion::ExclusionKind;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    OF_DEAD_LETTERS = ["
        SELECT DISTINCT CASE WHEN $wants_tenants THEN dead_letter_scope(d) ->> 't'
                             ELSE coalesce(d.perspective_name, sent_type_of(d)) END AS name
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($ids)"],
        needs: ["wh_dead_letters"];
    OF_WORK_ROWS = [include_str!("names/of_work_rows.sql")];
    IS_TYPE_IN_USE = [include_str!("names/type_in_use.sql")];

    IS_TYPE_REGISTERED = ["
        SELECT EXISTS (
            SELECT FROM wh_message_associations AS a
            WHERE type_is_like(a.message_type, $patterns) OR type_is_like(a.target_name, $patterns)
        )"],
        needs: ["wh_message_associations"];
}

/// The event store has no index for this search, and may be huge.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(5);

/// Lists the types or the tenants of some work rows, or of dead letters if there is no `table`.
pub async fn list(
    tx: &mut ReadTx<'_>,
    kind: ExclusionKind,
    table: Option<WorkTable>,
    ids: &[Uuid],
) -> Result<Vec<String>> {
    let query = match table {
        Some(table) => statement(OF_WORK_ROWS).param("table", table.name()),
        None => statement(OF_DEAD_LETTERS),
    };
    let query = query
        .param("wants_tenants", kind == ExclusionKind::Tenant)
        .param("ids", ids);

    let names: Vec<(Option<String>,)> = tx.fetch_all("check the exclusions", query).await?;
    Ok(names.into_iter().filter_map(|(name,)| name).collect())
}

/// Whether the service is known to have a message type or projection of this name.
pub async fn is_known_type(tx: &mut ReadTx<'_>, name: &Glob) -> Result<bool> {
    let mut queries = vec![IS_TYPE_IN_USE];
    if tx.can_check("wh_message_associations") {
        queries.insert(0, IS_TYPE_REGISTERED);
    }

    for query in queries {
        let query =
            statement(query).param("patterns", like_patterns(&name.with_qualified_variants()));
        let found: Option<Vec<(bool,)>> = tx
            .fetch_with_timeout(Some(SEARCH_TIMEOUT), "look for the excluded type", query)
            .await?;
        if found.is_some_and(|rows| rows == [(true,)]) {
            return Ok(true);
        }
    }
    Ok(false)
}

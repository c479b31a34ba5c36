//! Explains ids of a kind that the command does not take.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::error::Result;
use crate::session::context::Context;
use crate::store::service::messages::other_ids;

/// Explains, for each id, what it identifies and which command takes it. Unknown ids are left out.
pub async fn explain_all(
    context: &mut Context<'_>,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, String>> {
    if ids.is_empty() {
        return Ok(BTreeMap::new());
    }

    let matches_by_service = context
        .store
        .read_each(async |tx| {
            let matches = other_ids::find(tx, ids).await?;
            Ok((tx.capabilities().service.clone(), matches))
        })
        .await?;

    let mut explanations = BTreeMap::new();
    for (service, matches) in matches_by_service {
        for (id, other) in matches {
            explanations
                .entry(id)
                .or_insert_with(|| other.explain(id, &service));
        }
    }

    Ok(explanations)
}

/// Like [`explain_all`] for one id, but an unknown id is explained too.
pub async fn explain(context: &mut Context<'_>, id: Uuid) -> Result<String> {
    Ok(explain_all(context, &[id])
        .await?
        .remove(&id)
        .unwrap_or_else(|| not_found_message(id)))
}

pub fn not_found_message(id: Uuid) -> String {
    format!("no message, dead letter, event or stream has the id {id}")
}

//! Looks up an id using indexes only.

use uuid::Uuid;

use super::group::{self, HitGroup};
use crate::base::instant::Instant;
use crate::domain::other_id::OtherId;
use crate::error::Result;
use crate::store::service::messages::search::{SearchHit, SearchPlace};
use crate::store::service::messages::{other_ids, tenants};
use crate::store::service::{dead_letters, work_rows};
use crate::store::{DecodedRow, ReadTx};

/// Finds the dead letters, work rows and other objects that have this id.
pub async fn find(tx: &mut ReadTx<'_>, id: Uuid) -> Result<Vec<HitGroup>> {
    let mut groups = Vec::new();
    if tx.capabilities().has_dead_letters() {
        let hits = read_dead_letter_hits(tx, id).await?;
        groups.extend(group::group_hits(tx, SearchPlace::DeadLetters, hits).await?);
    }

    for (key, row) in work_rows::fetch_by_id(tx, &[id]).await? {
        let hit = match row {
            DecodedRow::Read(row) => {
                let message_type = row
                    .message_type
                    .as_deref()
                    .or(row.perspective_name.as_deref());
                SearchHit {
                    tenant: tenants::fetch_for_work_row(tx, id).await?,
                    ..SearchHit::by_id(id, row.stream_id, message_type, row.created_at)
                }
            }
            DecodedRow::Unreadable(_) => SearchHit::by_id(id, None, None, Instant::NegInfinity),
        };
        groups.extend(group::group_hits(tx, SearchPlace::for_table(key.table), vec![hit]).await?);
    }

    let service = tx.capabilities().service.clone();
    match other_ids::find(tx, &[id]).await?.remove(&id) {
        Some(OtherId::Message { .. }) | None => {}
        // The audit log would only repeat what the dead letter says.
        Some(OtherId::Recorded { .. }) if !groups.is_empty() => {}
        Some(other) => {
            let mut next_steps: Vec<String> = other
                .suggested_commands(id)
                .into_iter()
                .map(|command| command.for_service(service.as_str()).line())
                .collect();
            if next_steps.is_empty() {
                next_steps.push(other.explain(id, &service));
            }

            groups.push(HitGroup::for_other_id(id, other.name(), next_steps));
        }
    }

    Ok(groups)
}

async fn read_dead_letter_hits(tx: &mut ReadTx<'_>, id: Uuid) -> Result<Vec<SearchHit>> {
    let matches = dead_letters::resolve_ids(tx, &[id])
        .await?
        .remove(&id)
        .unwrap_or_default();
    let letters = matches.resolved.iter().map(|found| &found.letter);
    let ids: Vec<Uuid> = letters
        .clone()
        .map(|letter| letter.dead_letter_id)
        .collect();
    let mut tenants = tenants::fetch_by_dead_letter(tx, &ids).await?;

    let hits = letters.map(|letter| SearchHit {
        tenant: tenants.remove(&letter.dead_letter_id),
        ..SearchHit::by_id(
            letter.dead_letter_id,
            letter.stream_id,
            Some(&letter.message_type),
            letter.dead_lettered_at,
        )
    });
    Ok(hits.collect())
}

//! Looks up an id using indexes only.

use uuid::Uuid;

use super::group::{self, Group};
use crate::base::instant::Instant;
use crate::domain::other_id::OtherId;
use crate::error::Result;
use crate::store::service::messages::search::{Hit, Place};
use crate::store::service::messages::{other_ids, tenants};
use crate::store::service::{dead_letters, work_rows};
use crate::store::{Decoded, ReadTx};

/// The dead letters, rows and whatever else the id names.
pub async fn find(tx: &mut ReadTx<'_>, id: Uuid) -> Result<Vec<Group>> {
    let mut groups = Vec::new();
    if tx.capabilities().dead_letters() {
        let hits = dead_letter_hits(tx, id).await?;
        groups.extend(group::of_hits(tx, Place::DeadLetters, hits).await?);
    }

    for (key, row) in work_rows::by_id(tx, &[id]).await? {
        let hit = match row {
            Decoded::Read(row) => {
                let message_type = row
                    .message_type
                    .as_deref()
                    .or(row.perspective_name.as_deref());
                Hit {
                    tenant: tenants::of_work_row(tx, id).await?,
                    ..Hit::by_id(id, row.stream_id, message_type, row.created_at)
                }
            }
            Decoded::Unreadable(_) => Hit::by_id(id, None, None, Instant::NegInfinity),
        };
        groups.extend(group::of_hits(tx, Place::of_table(key.table), vec![hit]).await?);
    }

    let service = tx.capabilities().service.clone();
    match other_ids::find(tx, &[id]).await?.remove(&id) {
        Some(OtherId::Message { .. }) | None => {}
        // The audit log would only repeat what the dead letter says.
        Some(OtherId::Recorded { .. }) if !groups.is_empty() => {}
        Some(other) => {
            let mut next: Vec<String> = other
                .commands(id)
                .into_iter()
                .map(|command| command.of(service.as_str()).line())
                .collect();
            if next.is_empty() {
                next.push(other.sentence(id, &service));
            }

            groups.push(Group::of_other(id, other.name(), next));
        }
    }

    Ok(groups)
}

async fn dead_letter_hits(tx: &mut ReadTx<'_>, id: Uuid) -> Result<Vec<Hit>> {
    let named = dead_letters::named(tx, &[id])
        .await?
        .remove(&id)
        .unwrap_or_default();
    let letters = named.found.iter().map(|found| &found.letter);
    let ids: Vec<Uuid> = letters
        .clone()
        .map(|letter| letter.dead_letter_id)
        .collect();
    let mut tenants = tenants::of(tx, &ids).await?;

    let hits = letters.map(|letter| Hit {
        tenant: tenants.remove(&letter.dead_letter_id),
        ..Hit::by_id(
            letter.dead_letter_id,
            letter.stream_id,
            Some(&letter.message_type),
            letter.dead_lettered_at,
        )
    });
    Ok(hits.collect())
}

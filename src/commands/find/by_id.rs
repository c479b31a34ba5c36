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
        let named = dead_letters::named(tx, &[id])
            .await?
            .remove(&id)
            .unwrap_or_default();
        let ids: Vec<Uuid> = named
            .found
            .iter()
            .map(|found| found.letter.dead_letter_id)
            .collect();
        let mut tenants = tenants::of(tx, &ids).await?;
        let hits = named.found.iter().map(|found| {
            let letter = &found.letter;
            let hit = Hit::by_id(
                letter.dead_letter_id,
                letter.stream_id,
                Some(&letter.message_type),
                letter.dead_lettered_at,
            );

            Hit {
                tenant: tenants.remove(&letter.dead_letter_id),
                ..hit
            }
        });

        groups.extend(group::of_hits(tx, Place::DeadLetters, hits.collect()).await?);
    }

    for (key, row) in work_rows::by_id(tx, &[id]).await? {
        let hit = match row {
            Decoded::Read(row) => {
                let kind = row
                    .message_type
                    .as_deref()
                    .or(row.perspective_name.as_deref());

                Hit {
                    tenant: tenants::of_work_row(tx, id).await?,
                    ..Hit::by_id(id, row.stream_id, kind, row.created_at)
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
            let commands = other.commands(id).into_iter();
            let mut next: Vec<String> = commands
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

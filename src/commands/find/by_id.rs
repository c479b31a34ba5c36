//! Looks up an id using indexes only.

use uuid::Uuid;

use super::follow_up::FollowUp;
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
    let hits = read_dead_letter_hits(tx, id).await?;
    groups.extend(group::group_hits(tx, SearchPlace::DeadLetters, hits).await?);

    for (key, row) in work_rows::fetch_by_id(tx, &[id]).await? {
        let hit = match row {
            DecodedRow::Read(row) => {
                let message_type = row.subject_name();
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
            let follow_ups = follow_ups(&other, id, &service);
            groups.push(HitGroup::for_other_id(id, other.name(), follow_ups));
        }
    }

    Ok(groups)
}

/// The commands that accept the id, or an explanation if there are none.
fn follow_ups(other: &OtherId, id: Uuid, service: &str) -> Vec<FollowUp> {
    let purposes: &[&str] = match other {
        OtherId::Stream => &["see whether it is blocked", "list its dead letters"],
        OtherId::Operation => &["see what it did"],
        OtherId::Schedule { .. } => &["list its occurrences"],
        _ => &["see what happened to it"],
    };

    let commands = other.suggested_commands(id);
    if commands.is_empty() {
        return vec![FollowUp::Caveat(other.explain(id, service))];
    }
    commands
        .into_iter()
        .zip(purposes)
        .map(|(command, purpose)| FollowUp::run(command, service, purpose))
        .collect()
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
            Some(letter.subject_name()),
            letter.dead_lettered_at,
        )
    });
    Ok(hits.collect())
}

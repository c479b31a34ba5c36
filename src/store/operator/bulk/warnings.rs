//! Builds warnings about a whole plan of dead letters, as opposed to objections to single items.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use super::{MemberKinds, MemberList};
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::dead_letter::NextRecovery;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::health::instances;
use crate::store::service::writes::promotion;

queries! {
    // Counts the members that arrived so often that the service may treat them as poison.
    COUNT_FREQUENT_ARRIVALS = ["
        SELECT count(*) AS count
        FROM wh_dead_letters AS d
        JOIN wh_message_deduplication AS seen ON seen.message_id = d.source_id
        WHERE d.dead_letter_id = ANY ($dead_letters) AND is_received(d)
          AND seen.observation_count >= $min_arrivals"],
        needs: ["wh_dead_letters", "wh_message_deduplication.observation_count"];

    OLD_INSTANCES = [include_str!("warnings/old_instances.sql")], needs: ["wh_dead_letters"];
}

/// After this many arrivals, the service may treat a replay as poison (facts §1.12).
const POISON_ARRIVALS: i32 = 3;

/// Each warning with the number of members or instances that it concerns.
pub type PlanWarnings = Vec<(String, i64)>;

#[derive(FromRow)]
struct MemberCount {
    count: i64,
}

/// Counts the dead letters of these kinds by what would happen to them without a replay.
pub fn status_warnings(kinds: &MemberKinds) -> PlanWarnings {
    let mut counts: BTreeMap<&'static str, i64> = BTreeMap::new();
    for (kind, span) in kinds {
        let due_at = (!kind.due).then_some(Instant::Infinity);
        let description = match NextRecovery::from_name(&kind.next_recovery, due_at) {
            NextRecovery::Service(None) => "due for automatic recovery now",
            NextRecovery::Service(_) => "due for automatic recovery later",
            NextRecovery::HeldUntilDeploy => {
                "due for automatic recovery when the generation changes"
            }
            NextRecovery::Held => "held by an operator",
            NextRecovery::Interrupted => "in a recovery that started but did not finish",
            NextRecovery::InQueue => "already requeued, so their messages will run",
            // Each of these already gets an objection of its own.
            NextRecovery::GivenUp | NextRecovery::Done => continue,
            NextRecovery::HeldUntilCampaign => "held until campaign",
            NextRecovery::Unknown => "unknown",
        };
        *counts.entry(description).or_default() += span.count;
    }

    counts
        .into_iter()
        .map(|(description, count)| (description.to_owned(), count))
        .collect()
}

/// Counts the members, which must be dead letters, that the service may take for poison.
pub async fn fetch_poison_warning(
    tx: &mut ReadTx<'_>,
    members: &MemberList,
) -> Result<Option<(String, i64)>> {
    if !tx
        .capabilities()
        .has_column("wh_message_deduplication", "observation_count")
    {
        return Ok(None);
    }

    let ids = members.claims.iter().flat_map(|claim| &claim.ids);
    let query = statement(COUNT_FREQUENT_ARRIVALS)
        .param("dead_letters", ids.copied().collect::<Vec<Uuid>>())
        .param("min_arrivals", POISON_ARRIVALS);
    let MemberCount { count } = tx.fetch_one("read the delivery counts", query).await?;
    if count == 0 {
        return Ok(None);
    }

    let warning = format!(
        "{} {POISON_ARRIVALS} or more times, so the service may treat a replay as poison. Use \
         `--reset-observations` to avoid that.",
        counted(count, "message has arrived", "messages have arrived")
    );
    Ok(Some((warning, count)))
}

pub async fn fetch_old_instances_warning(tx: &mut ReadTx<'_>) -> Result<Option<(String, i64)>> {
    let live_instances: Vec<Uuid> = instances::fetch_live_ids(tx).await?.into_iter().collect();
    let Some(newest_generation) = promotion::find_generation(tx).await? else {
        return Ok(None);
    };
    if live_instances.is_empty() {
        return Ok(None);
    }

    let query = statement(OLD_INSTANCES)
        .param("instances", live_instances)
        .param("newest_generation", newest_generation.clone());
    let outdated_instances: Vec<Uuid> = tx
        .fetch_ids("read the instances' generations", query)
        .await?;
    if outdated_instances.is_empty() {
        return Ok(None);
    }

    let warning = format!(
        "{} dead letters under a generation older than {newest_generation}, so a fix may not be \
         fully deployed.",
        counted(
            outdated_instances.len(),
            "live instance records",
            "live instances record"
        )
    );
    Ok(Some((
        warning,
        i64::try_from(outdated_instances.len()).unwrap_or(i64::MAX),
    )))
}

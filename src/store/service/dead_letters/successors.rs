//! What became of the dead letters that replaced older ones (facts §6.32).

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::domain::dead_letter::DeadLetter;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    // Those of the dead letters that no longer exist.
    MISSING = ["
        SELECT asked.id FROM unnest($dead_letters::uuid[]) AS asked (id)
         WHERE NOT EXISTS (SELECT FROM wh_dead_letters AS d WHERE d.dead_letter_id = asked.id)"],
        needs: ["wh_dead_letters"];

    // Those of the dead letters that whizbang purged unrecovered.
    PURGED = ["
        SELECT d.dead_letter_id AS id FROM purged_letters AS d
         WHERE d.dead_letter_id = ANY ($dead_letters::uuid[]) AND has_recovery_status(d, 'given-up')"];
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SuccessorFate {
    #[default]
    Present,
    /// It was given up and purged, so its message never ran.
    PurgedUnrecovered,
    /// Something else deleted it, usually the service's maintenance after the message had run.
    Gone,
    /// It is gone, and this role can't read the audit log that says whether it was purged.
    Unexplained,
}

/// Finds the successors of `letters` that no longer exist, by their ids.
pub async fn find_missing(
    tx: &mut ReadTx<'_>,
    letters: impl Iterator<Item = &DeadLetter>,
) -> Result<BTreeMap<Uuid, SuccessorFate>> {
    const ERROR_CONTEXT: &str = "look for newer dead letters";

    let ids: Vec<Uuid> = letters.filter_map(|letter| letter.replaced_by).collect();
    if ids.is_empty() {
        return Ok(BTreeMap::new());
    }

    let missing: Vec<Uuid> = tx
        .fetch_ids(ERROR_CONTEXT, statement(MISSING).param("dead_letters", ids))
        .await?;
    if missing.is_empty() || tx.capabilities().is_audit_log_hidden() {
        return Ok(missing
            .into_iter()
            .map(|id| (id, SuccessorFate::Unexplained))
            .collect());
    }

    let query = statement(PURGED).param("dead_letters", missing.clone());
    let purged: BTreeSet<Uuid> = tx.fetch_ids(ERROR_CONTEXT, query).await?;

    let fates = missing.into_iter().map(|id| {
        if purged.contains(&id) {
            (id, SuccessorFate::PurgedUnrecovered)
        } else {
            (id, SuccessorFate::Gone)
        }
    });
    Ok(fates.collect())
}

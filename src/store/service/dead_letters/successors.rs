//! What became of the dead letters that replaced older ones (facts §6.32).

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::domain::dead_letter::DeadLetter;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    // Those of the dead letters that no longer exist, and whether whizbang purged them unrecovered.
    // $1 dead letters
    MISSING = ["
        SELECT asked.id, EXISTS (
                   SELECT FROM recorded_items AS i JOIN recorded_operations AS o USING (operation_id)
                    WHERE i.dead_letter_id = asked.id AND o.action = 'purge' AND i.result = 'done'
                      AND i.before ->> 'recovery_status' = '4')
          FROM unnest($1::uuid[]) AS asked (id)
         WHERE NOT EXISTS (SELECT FROM wh_dead_letters AS d WHERE d.dead_letter_id = asked.id)"],
        needs: ["wh_dead_letters"];
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SuccessorFate {
    #[default]
    Present,
    /// It was given up and purged, so its message never ran.
    PurgedUnrecovered,
    /// Something else deleted it, usually the service's maintenance after the message had run.
    Gone,
}

/// Finds the successors of `letters` that no longer exist, by their ids.
pub async fn find_missing(
    tx: &mut ReadTx<'_>,
    letters: impl Iterator<Item = &DeadLetter>,
) -> Result<BTreeMap<Uuid, SuccessorFate>> {
    let ids: Vec<Uuid> = letters.filter_map(|letter| letter.replaced_by).collect();
    if ids.is_empty() {
        return Ok(BTreeMap::new());
    }

    let query = statement(MISSING).bind(ids);
    let missing: Vec<(Uuid, bool)> = tx.fetch_all("look for newer dead letters", query).await?;

    let fates = missing.into_iter().map(|(id, was_purged)| {
        let fate = if was_purged {
            SuccessorFate::PurgedUnrecovered
        } else {
            SuccessorFate::Gone
        };
        (id, fate)
    });
    Ok(fates.collect())
}

//! Extends a hold or a give-up to the older dead letters of the same message, because the service
//! could requeue it from any of them (facts §6.24).
//!
//! It never extends to a newer one, so that closing a duplicate leaves the live one alone.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::domain::audit_record::{OlderLetter, SharedFields};
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::dead_letter::DeadLetter;
use crate::domain::effect::Effect;
use crate::domain::replay::choice::{DeadLetterConflict, conflict};
use crate::domain::replay::objections::ownership_objection;
use crate::domain::status::Disposition;
use crate::error::Result;
use crate::store::AuditedTx;
use crate::store::service::dead_letters::replay_owners;
use crate::store::service::writes::dispositions::{self, OperatorDecision, OperatorNote};

/// Applies a decision to the older dead letters of those in `decided`, and records them in their
/// outcomes.
pub async fn decide_too(
    tx: &mut AuditedTx<'_>,
    decided: Vec<(Uuid, &mut ItemOutcome)>,
    decision: OperatorDecision,
    disposition: Disposition,
    note: &OperatorNote,
) -> Result<()> {
    let mut outcomes = BTreeMap::from_iter(decided);
    outcomes.retain(|_, outcome| outcome.result == ItemResult::Done);
    let ids = Vec::from_iter(outcomes.keys().copied());
    let suspects = dispositions::lock_older(tx, &ids).await?;
    if suspects.is_empty() {
        return Ok(());
    }

    let older = find_older(tx, &suspects, &ids).await?;
    let letters = Vec::from_iter(older.iter().map(|(letter, _)| (letter, None)));
    let older_ids = BTreeSet::from_iter(older.iter().map(|(letter, _)| letter.dead_letter_id));
    let mut before = dispositions::fetch_current_states(tx, &older_ids).await?;
    let mut left = dispositions::decide(tx, decision, &letters, disposition, note).await?;

    for (id, outcome) in outcomes {
        let own = older.iter().filter(|(_, newer)| *newer == id);
        let records = own.filter_map(|(letter, _)| {
            let dead_letter_id = letter.dead_letter_id;
            Some(OlderLetter {
                dead_letter_id,
                before: before.remove(&dead_letter_id)?.state,
                left: left.remove(&dead_letter_id)?.state,
            })
        });
        let fields = SharedFields {
            older: records.collect(),
            ..SharedFields::default()
        };
        if !fields.older.is_empty() {
            fields.add_to(&mut outcome.after);
            outcome.effects.push(Effect::new(
                "The same applies to the older dead letters of its message.",
                "The same applies to the older dead letters of their messages.",
            ));
        }
    }
    Ok(())
}

/// Pairs each of `suspects` that is this service's with the decided dead letter that covers it.
async fn find_older(
    tx: &mut AuditedTx<'_>,
    suspects: &BTreeSet<Uuid>,
    decided: &[Uuid],
) -> Result<Vec<(DeadLetter, Uuid)>> {
    let has_several_services = tx.capabilities().services.len() > 1;
    let found = replay_owners::find(tx, &Vec::from_iter(suspects.iter().copied())).await?;
    let is_decided = |letter: &&DeadLetter| decided.contains(&letter.dead_letter_id);

    let own = found.candidates.iter().filter(|other| {
        suspects.contains(&other.letter.dead_letter_id)
            && ownership_objection(other, has_several_services).is_none()
    });
    let pairs = own.filter_map(|other| {
        let letters = found.candidates.iter().map(|it| it.letter.as_ref());
        let newer = letters.filter(is_decided).find(|letter| {
            letter.chronological_key() > other.letter.chronological_key()
                && conflict(letter, other) == Some(DeadLetterConflict::Unrecovered)
        })?;
        Some((DeadLetter::clone(&other.letter), newer.dead_letter_id))
    });
    Ok(pairs.collect())
}

//! Warns about the other dead letters of a message.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::domain::change::PlannedItem;
use crate::domain::replay::choice::replay_table;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::dead_letters::{self, ResolvedLetter};

/// Warns if the service will bring a message back from another dead letter, whatever is decided
/// about this one.
pub async fn warn(tx: &mut ReadTx<'_>, planned: &mut [PlannedItem<ResolvedLetter>]) -> Result<()> {
    let letters = || {
        planned
            .iter()
            .filter_map(|item| item.facts.as_ref())
            .map(|found| &found.letter)
    };
    let messages: BTreeSet<Uuid> = letters().map(|letter| letter.source_id).collect();
    let decided: BTreeSet<Uuid> = letters().map(|letter| letter.dead_letter_id).collect();
    let recovery = tx.capabilities().recovery();
    let by_message = dead_letters::named(tx, &Vec::from_iter(messages)).await?;

    for item in planned {
        let Some(letter) = item.facts.as_ref().map(|found| &found.letter) else {
            continue;
        };
        let Some(incarnations) = by_message.get(&letter.source_id) else {
            continue;
        };

        for other in incarnations.found.iter().map(|found| &found.letter) {
            let comes_back = other.source_id == letter.source_id
                && !decided.contains(&other.dead_letter_id)
                && replay_table(other) == replay_table(letter)
                && other.next(recovery).may_be_recovered();
            if comes_back {
                item.warnings.push(format!(
                    "the service {} requeue the message from its other dead letter {}",
                    other.next(recovery).certainty(),
                    other.dead_letter_id
                ));
            }
        }
        for other in &incarnations.unreadable {
            item.warnings.push(format!(
                "the service may requeue the message from its other dead letter {}",
                other.sentence()
            ));
        }
    }

    Ok(())
}

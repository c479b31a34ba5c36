//! Warns about the other dead letters of a message.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::domain::change::PlannedItem;
use crate::domain::objection::Warning;
use crate::domain::replay::choice::replay_table;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::dead_letters::{self, ResolvedLetter};

const ABOUT_MANY: &str = "The service may requeue their messages from other dead letters.";

/// Warns if the service will requeue a message from another dead letter, regardless of the decision
/// about this one. Returns the dead letters that it has warned about.
pub async fn warn(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<ResolvedLetter>],
) -> Result<BTreeSet<Uuid>> {
    let letters = || {
        planned
            .iter()
            .filter_map(|item| item.facts.as_ref())
            .map(|resolved| &resolved.letter)
    };
    let message_ids: BTreeSet<Uuid> = letters().map(|letter| letter.source_id).collect();
    let decided_ids: BTreeSet<Uuid> = letters().map(|letter| letter.dead_letter_id).collect();
    let by_message = dead_letters::resolve_ids(tx, &Vec::from_iter(message_ids)).await?;

    let mut warned_about = BTreeSet::new();
    for item in planned {
        let Some(letter) = item.facts.as_ref().map(|resolved| &resolved.letter) else {
            continue;
        };
        let Some(incarnations) = by_message.get(&letter.source_id) else {
            continue;
        };

        for other in incarnations
            .resolved
            .iter()
            .map(|resolved| &resolved.letter)
        {
            let may_be_requeued = other.source_id == letter.source_id
                && !decided_ids.contains(&other.dead_letter_id)
                && replay_table(other) == replay_table(letter)
                && other.may_be_requeued();
            if may_be_requeued {
                warned_about.insert(letter.dead_letter_id);
                item.warnings.push(Warning::new(
                    format!(
                        "The service {} requeue the message from its other dead letter {}.",
                        other.next_recovery.will_or_may(),
                        other.dead_letter_id
                    ),
                    ABOUT_MANY,
                ));
            }
        }
        for other in &incarnations.unreadable {
            warned_about.insert(letter.dead_letter_id);
            item.warnings.push(Warning::new(
                format!(
                    "The service may requeue the message from its other dead letter {}.",
                    other.describe()
                ),
                ABOUT_MANY,
            ));
        }
    }

    Ok(warned_about)
}

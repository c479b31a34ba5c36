//! Finds the messages that can run although their saga is compensated.
//!
//! They can't simply be held. One that appears during the repair may be what the compensation itself
//! has sent, and one that lacks the saga's id may belong to something else.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::hold::runnable_type;
use super::task::RepairTask;
use crate::base::sentences::list_in_prose;
use crate::domain::saga::SagaMessageMatch;
use crate::domain::saga::repair::SagaRepair;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::sagas::messages::{self, SagaItemScope};

const MAX_NAMED_MESSAGES: usize = 3;

/// Warns about the runnable messages of a saga, and of the stream that has its id, apart from
/// `held_ids`.
pub(super) async fn warn(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    held_ids: &[Uuid],
) -> Result<Option<String>> {
    let (SagaRepair::Compensate, Some(rule)) = (task.repair, &task.definition.messages) else {
        return Ok(None);
    };
    let mut rules = vec![rule];
    if matches!(rule, SagaMessageMatch::Path(_)) {
        rules.push(&SagaMessageMatch::Stream);
    }

    let read = async |tx: &mut ReadTx<'_>| {
        let mut types = BTreeMap::new();
        for rule in rules {
            let found = messages::fetch_for_saga(tx, rule, task.saga, SagaItemScope::All).await?;
            for entry in found.entries {
                let content = entry.content.as_ref().and_then(|row| row.as_read());
                if let Some(name) = content.and_then(runnable_type)
                    && !held_ids.contains(&entry.message_id)
                {
                    types.insert(entry.message_id, name);
                }
            }
        }
        Ok(types)
    };
    let types = context.store.read(read).await?;

    let named = types.iter().take(MAX_NAMED_MESSAGES);
    let mut names = Vec::from_iter(named.map(|(id, name)| format!("{name} {id}")));
    if names.len() < types.len() {
        names.push(format!("{} more", types.len() - names.len()));
    }
    Ok((!names.is_empty()).then(|| {
        format!(
            "The repair doesn't hold {}. Park any that could repeat the refund, unless the \
             compensation itself has sent it.",
            list_in_prose(&names)
        )
    }))
}

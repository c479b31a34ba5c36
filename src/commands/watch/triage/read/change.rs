//! Reads what has become of a change that was made on the screen.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::base::sentences::as_sentence;
use crate::changes::engine::bulk::pace::runs_messages;
use crate::changes::verbs::undo::check_undoable;
use crate::commands::operation::describe::OperationFacts;
use crate::commands::operation::outcomes;
use crate::commands::operation::show::MAX_DEFAULT_OUTCOMES;
use crate::commands::watch::triage::model::change::{ChangeRecord, MessageOutcomes, RecordStatus};
use crate::domain::outcome::MessageFate;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{self, OperationProgress};
use crate::store::operator::outcomes::{ItemFate, fetch_item_fates};
use crate::store::operator::undo::undone_operation;

pub async fn fetch(context: &mut Context<'_>, id: Uuid) -> Result<RecordStatus> {
    let read_operation = async |tx: &mut ReadTx<'_>| bulk::fetch_operation(tx, id).await;
    let Some(operation) = context.store.read(read_operation).await? else {
        return Ok(RecordStatus::Missing);
    };

    let tally = operation.tally();
    let has_outcomes = operation.action().is_some_and(runs_messages)
        && (1..=MAX_DEFAULT_OUTCOMES).contains(&tally.done);
    let fates = if has_outcomes {
        // The record is useful without them.
        let read_fates = async |tx: &mut ReadTx<'_>| fetch_item_fates(tx, id, None).await;
        context.store.read(read_fates).await.unwrap_or_default()
    } else {
        Vec::new()
    };

    Ok(RecordStatus::Read(Box::new(ChangeRecord {
        operation: id,
        action: operation.action.clone(),
        state: OperationFacts::from(&operation).state.clone(),
        tally,
        undo_refusal: find_undo_refusal(id, &operation, &fates),
        undoes: if tally.done > 0 {
            undone_operation(&operation.parameters)
        } else {
            None
        },
        outcomes: (!fates.is_empty()).then(|| summarize(id, &fates)),
    })))
}

fn find_undo_refusal(
    id: Uuid,
    operation: &OperationProgress,
    fates: &[ItemFate],
) -> Option<String> {
    match check_undoable(id, operation) {
        Err(error) => Some(as_sentence(&error.to_string())),
        Ok(_) if operation.tally().done == 0 => {
            Some("Nothing was changed, so there is nothing to undo.".to_owned())
        }
        Ok(_) if outcomes::have_all_run(fates) => {
            Some("Its messages are no longer waiting, so it can't be undone.".to_owned())
        }
        Ok(_) => None,
    }
}

/// The outcomes that a summary tells apart, in its order.
#[derive(PartialEq, Eq, PartialOrd, Ord, strum::Display)]
enum OutcomeKind {
    #[strum(to_string = "handled")]
    Handled,
    #[strum(to_string = "failed again")]
    FailedAgain,
    #[strum(to_string = "put on hold")]
    Held,
    #[strum(to_string = "possibly deleted")]
    MaybeDeleted,
    #[strum(to_string = "not requeued")]
    NotRequeued,
    #[strum(to_string = "waiting")]
    Waiting,
}

impl From<&ItemFate> for OutcomeKind {
    fn from(item: &ItemFate) -> Self {
        match item.fate {
            _ if item.holder.is_some() => Self::Held,
            MessageFate::Processed | MessageFate::Settled => Self::Handled,
            MessageFate::DeadAgain
            | MessageFate::Refused
            | MessageFate::Failing
            | MessageFate::SentDamaged => Self::FailedAgain,
            MessageFate::MaybeDeleted => Self::MaybeDeleted,
            MessageFate::NotRequeued => Self::NotRequeued,
            MessageFate::Waiting => Self::Waiting,
        }
    }
}

fn summarize(id: Uuid, fates: &[ItemFate]) -> MessageOutcomes {
    let mut counts = BTreeMap::new();
    for item in fates {
        *counts.entry(OutcomeKind::from(item)).or_insert(0_u64) += 1;
    }
    let phrases: Vec<String> = counts
        .iter()
        .map(|(kind, count)| format!("{count} {kind}"))
        .collect();

    MessageOutcomes {
        summary: phrases.join(", "),
        screen: outcomes::draw(id, fates),
        has_failures: counts.contains_key(&OutcomeKind::FailedAgain),
        is_pending: fates.iter().any(|item| item.fate.is_pending()),
    }
}

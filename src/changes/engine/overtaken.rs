//! Takes dead letters out of the service's retries if a change has skipped them because newer
//! messages have run. The service would send them out of order minutes later.
//!
//! That is an operation of its own, because a skipped item changes nothing, and a job or a prompt
//! leaves such items out of its operation.

use serde_json::json;
use uuid::Uuid;

use super::ChangeRun;
use super::any_verb::{AnyVerb, BatchTerms};
use super::bulk::DEFAULT_CHUNK_SIZE;
use super::locks::OnLocked;
use crate::base::text::counted;
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::dead_letters::hold::{HoldKind, HoldVerb};
use crate::domain::change::{ChangeAction, ItemResult};
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::output::terminal;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberClaim;
use crate::store::{AuditedTx, CommitMode, OperationSpec, TxDecision, TxResult};

impl ChangeRun<'_> {
    /// Asks first, for a change that has refused everything, and so was never confirmed.
    pub(super) async fn offer_to_withhold(&mut self, context: &mut Context<'_>) -> Result<()> {
        let console = &mut *context.console;
        if !console.is_interactive() || console.host().is_some() {
            return Ok(());
        }
        let ids = self.verb.take_overtaken();
        if ids.is_empty() {
            return Ok(());
        }

        console.prepare_prompt();
        let letters = counted(ids.len(), "dead letter", "dead letters");
        let question = format!("The service would retry {letters} out of order. Prevent that?");
        if terminal::confirm_with_default(&question, true)? {
            self.ensure_reason(context)?;
            withhold(context, &ids, &self.spec, None).await;
        }
        Ok(())
    }
}

/// Withholds the dead letters that `change` has skipped. That is made, so a failure is only a
/// warning. `follows` is its operation, which stays the one that a bare `undo` reverses.
pub async fn withhold(
    context: &mut Context<'_>,
    ids: &[Uuid],
    change: &OperationSpec,
    follows: Option<Uuid>,
) {
    let mut count = 0;
    for (index, chunk) in ids.chunks(DEFAULT_CHUNK_SIZE as usize).enumerate() {
        match withhold_chunk(context, chunk, change, follows).await {
            Ok(done) => count += done,
            Err(error) => {
                let left = ids.len() - index * DEFAULT_CHUNK_SIZE as usize;
                context.console.warn(&format!(
                    "The service may still retry {} out of order, because {error}. To prevent \
                     that, use {}.",
                    counted(left, "skipped dead letter", "skipped dead letters"),
                    command!("dlq hold")
                ));
                break;
            }
        }
    }

    if count > 0 {
        let (letters, them) = match count {
            1 => ("1 skipped dead letter".to_owned(), "It now needs"),
            _ => (format!("{count} skipped dead letters"), "They now need"),
        };
        context.console.note(&format!(
            "The service won't retry {letters} that newer messages have overtaken. {them} a \
             decision."
        ));
    }
}

/// Returns how many dead letters it has changed.
async fn withhold_chunk(
    context: &mut Context<'_>,
    ids: &[Uuid],
    change: &OperationSpec,
    follows: Option<Uuid>,
) -> Result<usize> {
    let verb = HoldVerb {
        kind: HoldKind::Overtaken,
        ..HoldVerb::new(NoteAuthor::with_reason(context)?)
    };
    let mut spec = OperationSpec {
        operation_id: Uuid::now_v7(),
        action: ChangeAction::Hold,
        selection: json!({"ids": ids.len()}),
        parameters: AnyVerb::parameters(&verb),
        requested_ids: ids.iter().map(Uuid::to_string).collect(),
        ..change.clone()
    };
    if let Some(operation) = follows {
        spec.selection["follows"] = json!(operation);
    }

    let work = async |tx: &mut AuditedTx<'_>| {
        let claim = MemberClaim::from_ids(ids);
        let terms = BatchTerms::new(&[], None);
        let outcomes = verb.change(tx, &claim, terms, OnLocked::Wait).await?;
        Ok(TxDecision::<()>::Done(claim.ordinals, outcomes))
    };
    let store = &mut context.store;
    let result = store.start_operation(&spec, CommitMode::Apply, work).await;
    store.progress().set_unfinished(None);
    match result? {
        TxResult::Done(result) => {
            let outcomes = result.outcomes.iter();
            Ok(outcomes.filter(|it| it.result == ItemResult::Done).count())
        }
        _ => Err(Error::conflict("a hold needs approval")),
    }
}

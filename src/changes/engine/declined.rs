//! Offers to hold the dead letters that an operator has left out because of their order. Otherwise
//! the service would retry them, with the risk that the operator has just declined.

use uuid::Uuid;

use super::agreement::Consent;
use super::bulk::BulkArgs;
use super::preview::Preview;
use super::{ChangeRun, RunMode, run};
use crate::changes::SelectedItems;
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::dead_letters::hold::HoldVerb;
use crate::domain::conclusion::Conclusion;
use crate::domain::runbook::worst_exit_status;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::invocation::suggest::command;
use crate::output::terminal;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberSelection;

/// The key under which the recorded selection of a change names its hold.
pub const HOLD_KEY: &str = "hold";

/// Above this many dead letters, a suggested hold selects them with a filter.
pub const MAX_SUGGESTED_IDS: usize = 20;

/// Tells an operator who has declined the whole change how to keep the service from retrying.
pub(super) fn suggest_hold(error: Error, preview: &Preview) -> Error {
    let letters = &preview.offer.retried_anyway;
    if error.status() != ExitStatus::Declined || letters.is_empty() {
        return error;
    }

    let how = if preview.covers_all_members() && letters.len() <= MAX_SUGGESTED_IDS {
        let ids = Vec::from_iter(letters.values().map(Uuid::to_string)).join(" ");
        command!("dlq hold {ids}").to_string()
    } else {
        let hold = command!("dlq hold --status will-be-retried");
        format!("{hold} with the same filter")
    };
    error.hint(format!("to stop the service's own retry, run {how}"))
}

/// Asks whether to hold the declined dead letters, if there are any and this is a plain prompt.
pub(super) fn ask_to_hold(context: &mut Context<'_>, consent: &Consent) -> Result<bool> {
    let console = &mut *context.console;
    let count = consent.retried_anyway.len();
    if count == 0 || console.host().is_some() || !console.layout().shows_screen() {
        return Ok(false);
    }

    console.prepare_prompt();
    let question = format!("Hold the {count} that the service would retry anyway?");
    terminal::confirm_with_default(&question, true)
}

impl ChangeRun<'_> {
    /// Holds the declined dead letters, and then changes the others.
    ///
    /// The hold comes first, because the service may retry them at any moment. That also makes the
    /// main change the operator's last, which `undo` reverses by default.
    pub(super) async fn hold_and_apply(
        &self,
        context: &mut Context<'_>,
        mut consent: Consent,
    ) -> Result<Conclusion> {
        let held = std::mem::take(&mut consent.retried_anyway);
        // The number of matches has been checked, and each operation has only some of them.
        let flags = ChangeArgs {
            expect: None,
            ..self.flags.clone()
        };
        let hold = hold(context, held.values().copied().collect(), &flags).await?;

        let mut others = SelectedItems::clone(&self.selected);
        others.selection = self.spec.selection.clone();
        if let MemberSelection::Ids(ids) = &mut others.members {
            ids.retain(|id| !held.contains_key(id));
        }
        if let Some(confirmed) = &mut consent.preview {
            confirmed.shown.retain(|(_, id)| !held.contains_key(id));
            confirmed.refused.retain(|id| !held.contains_key(id));
        }
        if let Some(hold) = hold.operation_id {
            others.selection[HOLD_KEY] = hold.to_string().into();
        }

        let mode = RunMode::AskAndApply;
        let mut change = ChangeRun::new(context, &mode, self.verb, &others, &flags, self.bulk)?;
        let conclusion = change.apply(context, &consent).await?;
        if let (Some(hold), Some(_)) = (hold.operation_id, conclusion.operation_id) {
            context
                .console
                .withdraw_suggestion(&command!("undo {hold}"));
        }

        let status = match hold.status {
            ExitStatus::Ok => conclusion.status,
            _ => worst_exit_status([conclusion.status, ExitStatus::Partial]),
        };
        Ok(conclusion.with_status(status))
    }
}

async fn hold(context: &mut Context<'_>, ids: Vec<Uuid>, flags: &ChangeArgs) -> Result<Conclusion> {
    let verb = HoldVerb::new(NoteAuthor::with_reason(context)?);
    let items = SelectedItems::from_ids(ids);
    let flags = ChangeArgs {
        yes: true,
        ..flags.clone()
    };

    let result = Box::pin(run(context, &verb, &items, &flags, &BulkArgs::default())).await;
    result.map_err(|error| error.hint("only the hold was attempted, and not the change itself"))
}

//! Keeps a job from recording the messages that it skips, because it would do so on every run.
//!
//! As after a prompt, what the preview refuses is not part of the operation. The report still
//! counts it.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::ChangeRun;
use super::agreement::Consent;
use super::read_preview::ListedItems;
use crate::domain::change::ItemOutcome;
use crate::error::Result;
use crate::output::terminal::Console;
use crate::session::context::Context;

#[derive(Default)]
pub(super) struct ForeseenSkips {
    pub ids: Vec<Uuid>,
    pub outcomes: Vec<ItemOutcome>,
    /// Whether there are any, and nothing else is left to do.
    pub are_all: bool,
}

impl ForeseenSkips {
    /// Gives each reason once, because the audit log won't.
    pub fn explain(&self, console: &mut Console) {
        let mut by_code: BTreeMap<_, (u64, &ItemOutcome)> = BTreeMap::new();
        for outcome in &self.outcomes {
            by_code.entry(&outcome.code).or_insert((0, outcome)).0 += 1;
        }

        for (count, example) in by_code.into_values() {
            let id = &example.requested_id;
            let why = example.message();
            console.note(&match count {
                1 => format!("Skipping {id}. {why}"),
                _ => format!("Skipping {count} like {id}. {why}"),
            });
        }
    }
}

impl ChangeRun<'_> {
    /// Finds the matches that a step of a runbook would skip. Other changes foresee none.
    pub(super) async fn foresee_skips(
        &self,
        context: &mut Context<'_>,
        consent: &Consent,
    ) -> Result<ForeseenSkips> {
        if !context.is_runbook_step() || consent.preview.is_some() || self.named_ids.is_some() {
            return Ok(ForeseenSkips::default());
        }
        let ListedItems::Selected(members) = self.list_items(context).await? else {
            return Ok(ForeseenSkips::default());
        };

        let will_prompt = false;
        let preview = self.check_all(context, &members, will_prompt).await?;
        let ids = preview.refused_ids;
        Ok(ForeseenSkips {
            are_all: !ids.is_empty() && ids.len() as u64 == members.count(),
            ids,
            outcomes: preview.items,
        })
    }
}

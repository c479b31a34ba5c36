//! Shows what `reconcile --apply` will do and how much money that involves, and asks to continue.

use std::collections::BTreeMap;

use super::cases::{SagaCase, sum_amounts};
use crate::base::text::counted;
use crate::changes::consent::prompt::{ConfirmationQuestion, confirm_change};
use crate::domain::change::ChangeAction;
use crate::domain::saga::repair::RepairProposal;
use crate::error::Result;
use crate::output::format::{Entry, Screen};
use crate::session::context::Context;

/// The work of one run.
pub(super) struct RepairPreview<'c> {
    /// The kind of saga.
    pub kind: &'c str,
    pub due: Vec<&'c SagaCase>,
    /// The number of proposed repairs beyond `max_repairs`.
    pub deferred_count: u64,
    pub max_repairs: u64,
}

impl RepairPreview<'_> {
    /// Prompts on a terminal. Unattended runs don't need `--yes`, because existing jobs lack it.
    pub fn confirm(&self, context: &mut Context<'_>, service: &str, yes: bool) -> Result<()> {
        let ready_count = self.due.len() as u64;
        let question = ConfirmationQuestion {
            action: ChangeAction::Reconcile,
            service,
            ready_count,
        };

        let is_confirmed =
            yes || ready_count + self.deferred_count == 0 || !context.console.is_interactive();
        confirm_change(context, &question, is_confirmed, |console| {
            console.show_before_prompt(&self.draw());
        })?;
        Ok(())
    }

    fn draw(&self) -> Screen {
        let mut groups: BTreeMap<_, Vec<&SagaCase>> = BTreeMap::new();
        for case in &self.due {
            groups.entry(describe_work(case)).or_default().push(case);
        }
        let entries = groups.into_iter().map(|((verb, effect), cases)| {
            Entry::new(format!("{verb} {}", cases.len()))
                .cell(sum_amounts(&cases).to_string())
                .details([effect])
        });

        let count = self.due.len();
        let noun = if count == 1 { "saga" } else { "sagas" };
        let worth = sum_amounts(&self.due).worth_or_unknown();
        let mut screen =
            Screen::with_headline(format!("Repair {count} {} {noun}{worth}", self.kind));
        screen.indented(|list| {
            list.entries(entries);
        });

        screen.gap();
        if self.deferred_count > 0 {
            screen.line(format!(
                "{} left for the next run, because --max-repairs is {}.",
                counted(self.deferred_count, "more is", "more are"),
                self.max_repairs
            ));
        }
        screen.line("Repairs can't be undone.");
        screen
    }
}

/// Returns a verb for the work on a case, and a sentence on its effect.
fn describe_work(case: &SagaCase) -> (&'static str, String) {
    match &case.proposal {
        Some(RepairProposal::Make(repair)) => {
            (repair.name(), repair.describe_effect(&case.answers))
        }
        Some(RepairProposal::NotUndone) => (
            "record",
            "The service's own compensation is recorded as failed. Nothing is undone.".to_owned(),
        ),
        _ => (
            "resume",
            "An unfinished repair is checked, and then finished or abandoned.".to_owned(),
        ),
    }
}

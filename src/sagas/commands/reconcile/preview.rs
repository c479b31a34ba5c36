//! Shows what `reconcile --apply` will do and how much money that involves, and asks to continue.

use std::collections::BTreeMap;

use super::cases::{SagaCase, describe_refunds, describe_worth, sum_amounts};
use crate::base::sentences::{as_clause, as_sentence};
use crate::base::text::counted;
use crate::changes::consent::prompt::{self, ConfirmationQuestion};
use crate::changes::{reason_before_preview, resolve_reason};
use crate::domain::change::ChangeAction;
use crate::domain::saga::repair::RepairProposal;
use crate::error::Result;
use crate::flags::reason::{ActionReason, ChangeArgs};
use crate::output::format::{Entry, Mark, Screen, Text, Tone};
use crate::session::context::Context;

/// The lines of the questions. If they push the headline off the terminal, it is repeated.
const PROMPT_LINES: usize = 3;

/// The work of one run.
pub(super) struct RepairPreview<'c> {
    /// The kind of saga.
    pub kind: &'c str,
    pub due: Vec<&'c SagaCase>,
    /// The number of proposed repairs beyond `max_repairs`.
    pub deferred_count: u64,
    pub max_repairs: u64,
    pub warnings: Vec<String>,
}

impl RepairPreview<'_> {
    /// Returns the reason for the repairs, which is asked for after the preview.
    pub fn confirm(
        &self,
        context: &mut Context<'_>,
        service: &str,
        flags: &ChangeArgs,
    ) -> Result<ActionReason> {
        let ready_count = self.due.len() as u64;
        let question = ConfirmationQuestion {
            action: ChangeAction::Reconcile,
            service,
            ready_count,
        };

        if !prompt::must_ask(context, &question, flags.yes)? {
            // Nobody is asked, but the warnings must still come before money moves.
            for warning in &self.warnings {
                context.console.warn(&as_clause(warning));
            }
            return resolve_reason(context, flags);
        }

        let mut screen = self.draw();
        if !context.console.layout().has_room_for(&screen, PROMPT_LINES) {
            screen.gap().append(self.draw_headline());
        }
        context.console.show_before_prompt(&screen);
        context.console.prepare_prompt();
        let needs_reason = reason_before_preview(context, flags)?.is_none();
        prompt::ask_to_continue(context, needs_reason)?;
        resolve_reason(context, flags)
    }

    /// Says first what can't be taken back.
    fn draw_headline(&self) -> Screen {
        let count = self.due.len();
        let noun = if count == 1 { "saga" } else { "sagas" };
        let worth = describe_worth(&self.due);
        let risk = match describe_refunds(self.due.iter().copied()) {
            Some(refunds) => format!("This refunds {refunds}, and can't be undone."),
            None => "Repairs can't be undone.".to_owned(),
        };

        let mut screen = Screen::default();
        screen.entries([Entry::marked(
            Mark::Warning,
            Text::from(risk).toned(Tone::Urgent),
        )]);
        let title = format!("Repair {count} {} {noun}{worth}", self.kind);
        screen.line(Text::from(title).toned(Tone::Strong));
        screen
    }

    fn draw(&self) -> Screen {
        let mut groups: BTreeMap<_, Vec<&SagaCase>> = BTreeMap::new();
        for case in &self.due {
            groups.entry(describe_work(case)).or_default().push(case);
        }
        let entries = groups.into_iter().map(|((verb, effect), cases)| {
            let mut details = vec![effect];
            details.extend(cases.iter().map(|case| case.describe_briefly()));

            Entry::new(format!("{verb} {}", cases.len()))
                .cell(sum_amounts(&cases).to_string())
                .details(details)
        });

        let mut screen = self.draw_headline();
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
        for warning in &self.warnings {
            screen.line(Text::from(as_sentence(warning)).toned(Tone::Warning));
        }
        screen
    }
}

/// Returns a verb for the work on a case, and a sentence on its effect.
fn describe_work(case: &SagaCase) -> (&'static str, String) {
    match &case.proposal {
        Some(RepairProposal::Make(repair)) => {
            (repair.name(), repair.describe_effect(&case.answers))
        }
        _ => (
            "resume",
            "An unfinished repair is checked, and then finished or abandoned.".to_owned(),
        ),
    }
}

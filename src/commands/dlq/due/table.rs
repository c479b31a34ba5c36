//! The table of `dlq due` for people, and the sentence below it.

use super::{DueDeadLetterRow, policy_step};
use crate::base::ids::IdSpace;
use crate::base::text::counted;
use crate::domain::dead_letter::{NextRecovery, RECOVERY_IS_BEHIND};
use crate::domain::recovery_policy::{PolicyStep, RecoveryEndState};
use crate::output::format::{Cell, Field, InService, Tone, fields};
use crate::reporting::columns::{ERROR, MESSAGE};
use crate::reporting::error_cells::error_cell;

pub(super) const TABLE: &[Field<InService<DueDeadLetterRow>>] = &fields!(|due| {
    [showing("dead_letter_id"), short_ids(IdSpace::DeadLetters)] "ID": due.letter.dead_letter_id,
    [showing("due_at"), future_time] "Due": due.due_at,
    MESSAGE: due.letter.subject_name(),
    "Action": action_cell(due),
    ERROR: error_cell(due.letter.error_text.as_deref()),
});

fn action_cell(due: &DueDeadLetterRow) -> Cell {
    match policy_step(&due.letter, due.next) {
        Some(PolicyStep::Recover { attempt, policy }) => {
            format!("retry {attempt} of {}", policy.max_attempts).into()
        }
        Some(PolicyStep::End { policy }) => match policy.end_state {
            RecoveryEndState::Held => Cell::text("no retry").toned(Tone::Warning),
            RecoveryEndState::GivenUp => Cell::text("give up").toned(Tone::Urgent),
        },
        None if due.next == NextRecovery::Unknown => Cell::Absent("unknown"),
        None => Cell::Absent("nothing"),
    }
}

/// How many of the listed dead letters the service will treat in each way.
#[derive(Default)]
pub(super) struct DueTotals {
    total: u64,
    retried: u64,
    held: u64,
    given_up: u64,
    pub has_overdue: bool,
}

impl DueTotals {
    pub fn add(&mut self, step: Option<PolicyStep>) {
        self.total += 1;
        match step {
            Some(PolicyStep::Recover { .. }) => self.retried += 1,
            Some(PolicyStep::End { policy }) => match policy.end_state {
                RecoveryEndState::Held => self.held += 1,
                RecoveryEndState::GivenUp => self.given_up += 1,
            },
            None => {}
        }
    }

    pub fn is_empty(&self) -> bool {
        self.total == 0
    }

    pub fn describe(&self) -> Option<String> {
        let outcomes = [
            (
                self.retried,
                "dead letter will be retried.",
                "dead letters will be retried.",
            ),
            (
                self.held,
                "dead letter has no retries left and needs a decision.",
                "dead letters have no retries left and need a decision.",
            ),
            (
                self.given_up,
                "dead letter will be given up.",
                "dead letters will be given up.",
            ),
        ];
        let mut sentences: Vec<String> = outcomes
            .into_iter()
            .filter(|(count, ..)| *count > 0)
            .map(|(count, one, many)| counted(count, one, many))
            .collect();
        if self.has_overdue {
            sentences.push(format!(
                "The oldest has been due for over two hours, so {RECOVERY_IS_BEHIND}."
            ));
        }
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }
}

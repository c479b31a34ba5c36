//! The table of stuck sagas, and the sentence above it.

use super::StuckSaga;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::commands::saga::columns::{AMOUNT, ID, id_cell};
use crate::domain::saga::SagaStatus;
use crate::domain::saga::money::MoneyTotals;
use crate::domain::saga::stuck::{StuckCriterion, StuckReason};
use crate::output::format::{Cell, Column, ColumnLookup, Field, Tone};

pub(super) const TABLE: &[Field<StuckSaga>] = &[
    ID.with_cell(|row| id_cell(&row.saga)),
    Column::titled("Saga")
        .medium_priority()
        .with_cell(|row| row.kind.clone().into()),
    AMOUNT.with_cell(|row| row.saga.money().into()),
    Column::titled("Stuck")
        .align_right()
        .with_cell(|row| row.judgement.stuck_since().map(Cell::Age).into()),
    Column::titled("Needs")
        .requires_lookup(ColumnLookup::SagaNeed)
        .with_cell(need_cell),
];

impl StuckSaga {
    fn reason(&self, criterion: StuckCriterion) -> Option<&StuckReason> {
        let reasons = &self.judgement.reasons;
        reasons.iter().find(|reason| reason.criterion == criterion)
    }

    /// Ranks failed compensations first, then the other states that a saga can't leave by itself.
    pub(super) fn severity_tier(&self) -> u8 {
        match self.reason(StuckCriterion::State) {
            Some(_) if self.status == SagaStatus::CompensationFailed => 0,
            Some(_) => 1,
            None => 2,
        }
    }
}

pub fn need_cell(row: &StuckSaga) -> Cell {
    let Some(need) = &row.need else {
        return Cell::None;
    };

    let text = need.summary();
    match row.status {
        SagaStatus::CompensationFailed => Cell::text(text).toned(Tone::Urgent),
        _ => Cell::text(text),
    }
}

/// Totals over the sagas that match the filter, including those that are not on the page.
#[derive(Default)]
pub(super) struct StuckTotals {
    count: u64,
    failed_compensations: u64,
    money: MoneyTotals,
}

impl StuckTotals {
    pub fn add(&mut self, row: &StuckSaga) {
        self.count += 1;
        if row.status == SagaStatus::CompensationFailed {
            self.failed_compensations += 1;
        }
        self.money
            .add(row.saga.amount, row.saga.currency.as_deref());
    }

    pub fn describe(&self) -> String {
        let mut sentences = vec![self.describe_counts()];
        if self.money.has_amounts() {
            sentences.push(format!("The money at risk is {}.", self.money));
        }
        sentences.join(" ")
    }

    /// Gives the total, and the parts into which the overview divides it.
    fn describe_counts(&self) -> String {
        let total = counted(self.count, "saga is stuck", "sagas are stuck");
        let others = self.count - self.failed_compensations;
        let parts = [
            (
                self.failed_compensations,
                "failed compensation",
                "failed compensations",
            ),
            (others, "other", "others"),
        ];
        let parts: Vec<String> = parts
            .into_iter()
            .filter(|(count, ..)| *count > 0)
            .map(|(count, singular, plural)| counted(count, singular, plural))
            .collect();

        if parts.len() > 1 {
            format!("{total} ({}).", list_in_prose(&parts))
        } else {
            format!("{total}.")
        }
    }
}

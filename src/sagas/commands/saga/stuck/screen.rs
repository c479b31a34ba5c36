//! The table of stuck sagas, and the sentence above it.

use std::collections::BTreeMap;

use super::StuckSaga;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::domain::saga::money::MoneyTotals;
use crate::domain::saga::probed::ProbedSaga;
use crate::domain::saga::stuck::{StuckCriterion, StuckReason};
use crate::domain::saga::{SagaDefinition, SagaStatus};
use crate::error::Result;
use crate::output::format::{Cell, ColumnLookup, Field, Tone, fields};
use crate::sagas::commands::saga::columns::{AMOUNT, ID, id_cell};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::probed_sagas;

pub(super) const TABLE: &[Field<StuckSaga>] = &fields!(|row| {
    ID: id_cell(&row.saga),
    [medium_priority] "Saga": row.kind,
    AMOUNT: row.saga.money(),
    "Stuck": row.judgement.stuck_since().map(Cell::Age),
    [requires_lookup(ColumnLookup::SagaNeed)] "Needs": need_cell(row),
});

impl StuckSaga {
    fn reason(&self, criterion: StuckCriterion) -> Option<&StuckReason> {
        let reasons = &self.judgement.reasons;
        reasons.iter().find(|reason| reason.criterion == criterion)
    }

    /// Ranks failed compensations first, then paid sagas, then the other states that a saga can't
    /// leave by itself. Unpaid sagas come last.
    pub(super) fn severity_tier(&self, probed: Option<&ProbedSaga>) -> u8 {
        match self.reason(StuckCriterion::State) {
            Some(_) if self.status == SagaStatus::CompensationFailed => 0,
            _ if probed.is_some_and(ProbedSaga::is_paid) => 1,
            Some(_) => 2,
            None if probed.is_some_and(ProbedSaga::is_unpaid) => 4,
            None => 3,
        }
    }
}

/// What the probes last said about the sagas, by kind and id.
pub(super) struct LastProbes(BTreeMap<String, BTreeMap<String, ProbedSaga>>);

impl LastProbes {
    /// They affect only the screen, so nothing is read for other formats.
    pub async fn fetch(context: &mut Context<'_>, definitions: &[SagaDefinition]) -> Result<Self> {
        let mut by_kind = BTreeMap::new();
        for SagaDefinition { name, probes, .. } in definitions {
            if !probes.is_empty() && context.console.layout().shows_screen() {
                let read = async |tx: &mut ReadTx<'_>| probed_sagas::fetch(tx, name, None).await;
                by_kind.insert(name.clone(), context.store.read(read).await?);
            }
        }
        Ok(Self(by_kind))
    }

    /// Returns `None` if the saga has changed since.
    pub fn find(&self, row: &StuckSaga) -> Option<&ProbedSaga> {
        let probed = self.0.get(&row.kind)?.get(&row.saga.saga_id)?;
        (probed.revision == row.saga.revision()).then_some(probed)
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
    unpaid_count: u64,
    money: MoneyTotals,
}

impl StuckTotals {
    pub fn add(&mut self, row: &StuckSaga, probed: Option<&ProbedSaga>) {
        self.count += 1;
        if row.status == SagaStatus::CompensationFailed {
            self.failed_compensations += 1;
        }
        if row.saga.amount.is_some() && probed.is_some_and(ProbedSaga::is_unpaid) {
            self.unpaid_count += 1;
        } else {
            self.money
                .add(row.saga.amount, row.saga.currency.as_deref());
        }
    }

    pub fn describe(&self) -> String {
        let mut sentences = vec![self.describe_counts()];
        if self.unpaid_count > 0 {
            let unpaid = counted(self.unpaid_count, "was", "were");
            sentences.push(format!("{unpaid} unpaid when last probed."));
        }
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

//! Says what a run has left unfinished, for the post of the job that it is a step of.
//!
//! A probe's error may quote a participant, so only its name is given.

use std::collections::BTreeSet;

use super::cases::{Reconciliation, SagaCase, describe_refunds};
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::domain::change::ItemResult;
use crate::domain::runbook::UnfinishedStep;

const MAX_NAMED_SAGAS: usize = 2;

/// Returns a sentence for each kind of work that `--apply` has left.
pub(super) fn describe(reconciliation: &Reconciliation) -> UnfinishedStep {
    let select = |is_wanted: fn(&SagaCase) -> bool| {
        Vec::from_iter(reconciliation.cases.iter().filter(|case| is_wanted(case)))
    };
    let mut sentences = Vec::new();
    let mut subjects = Vec::new();

    let left = select(|case| case.has_proposed_repair() && case.repair_report.is_none());
    if !left.is_empty() {
        let repairs = counted(left.len(), "repair is", "repairs are");
        sentences.push(format!("{repairs} left for the next run."));
        subjects.push("the limit".to_owned());
        let refunds = describe_refunds(left);
        sentences.extend(refunds.map(|refunds| format!("That run would refund {refunds}.")));
    }

    let unanswered = select(|case| case.silent_probe().is_some());
    let probes = BTreeSet::from_iter(unanswered.iter().filter_map(|case| case.silent_probe()));
    for probe in probes {
        let mut skipped = unanswered.clone();
        skipped.retain(|case| case.silent_probe() == Some(probe));
        let sagas = name_sagas(&skipped);
        sentences.push(format!(
            "It skipped {sagas}, because the probe {probe} gave no answer."
        ));
    }

    // `check` reports the repairs that await approval.
    let unsuccessful = select(|case| {
        let report = case.repair_report.as_ref();
        report.is_some_and(|it| it.outcome.result != ItemResult::Done && !it.is_open)
    });
    let has_begun = |case: &&SagaCase| case.repair_report.iter().any(|it| it.state.is_some());
    let (failed, refused): (Vec<_>, Vec<_>) = unsuccessful.iter().copied().partition(has_begun);
    for (cases, verb) in [(failed, "has failed"), (refused, "was refused")] {
        if !cases.is_empty() {
            sentences.push(format!("The repair of {} {verb}.", name_sagas(&cases)));
        }
    }

    let sagas = unanswered.iter().chain(&unsuccessful);
    subjects.extend(sagas.map(|case| case.saga_id.clone()));
    UnfinishedStep {
        sentences,
        subjects,
    }
}

fn name_sagas(cases: &[&SagaCase]) -> String {
    let named = cases.iter().take(MAX_NAMED_SAGAS);
    let mut names = Vec::from_iter(named.map(|case| case.saga_id.clone()));
    if cases.len() > names.len() {
        names.push(format!("{} more", cases.len() - names.len()));
    }
    let noun = if cases.len() == 1 { "saga" } else { "sagas" };
    format!("the {noun} {}", list_in_prose(&names))
}

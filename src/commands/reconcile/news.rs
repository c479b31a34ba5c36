//! Says what a run has left unfinished, for the post of the job that it is a step of.
//!
//! The error of a probe or a repair may quote a participant, so it is left out.

use std::collections::BTreeMap;

use super::cases::{Reconciliation, SagaCase, describe_refunds, describe_worth};
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::domain::change::ItemResult;
use crate::domain::runbook::UnfinishedStep;
use crate::domain::saga::repair::NextRepairStep;

const MAX_NAMED_SAGAS: usize = 2;

/// Returns a sentence for each kind of work that `--apply` has left, the most urgent first.
pub(super) fn describe(reconciliation: &Reconciliation) -> UnfinishedStep {
    let mut groups = BTreeMap::<Setback<'_>, Vec<&SagaCase>>::new();
    for case in reconciliation
        .cases
        .iter()
        .chain(&reconciliation.unexamined)
    {
        if let Some(setback) = Setback::of(case) {
            groups.entry(setback).or_default().push(case);
        }
    }

    let mut step = UnfinishedStep::default();
    for (setback, mut cases) in groups {
        // Only the first few are named.
        cases.sort_by_key(|case| case.was_silent());
        step.sentences.push(setback.describe(&cases));

        if setback == Setback::OverLimit {
            // The members of a backlog change every night, even while it shrinks.
            let refund_count = cases.iter().filter(|case| case.is_paid()).count();
            step.count += refund_count as u64;
            step.subjects.push("repairs".to_owned());
            step.subjects
                .extend((refund_count > 0).then(|| "refunds".to_owned()));
        } else {
            step.subjects.extend(
                cases
                    .iter()
                    .map(|case| format!("{} {}", case.saga_id, <&str>::from(setback))),
            );
        }
    }

    let unexamined_count = reconciliation.unexamined.len() as u64;
    if unexamined_count > 0 {
        let sagas = counted(unexamined_count, "more saga was", "more sagas were");
        step.sentences.push(format!(
            "{sagas} not examined, and may need a refund. Raise --limit."
        ));
        step.subjects.push("unexamined".to_owned());
        step.count += unexamined_count;
    }
    step
}

/// Why a saga that a job would repair is still not repaired.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
enum Setback<'c> {
    Failed,
    FailedEarlier,
    Refused,
    Anomaly(&'c str),
    OverLimit,
    SilentProbe(&'c str),
}

impl<'c> Setback<'c> {
    fn of(case: &'c SagaCase) -> Option<Self> {
        let next_step = case.open_repair.as_ref().map(|it| it.next_step());
        match &case.repair_report {
            // `check` reports the repairs that await approval.
            Some(report) if report.outcome.result == ItemResult::Done || report.is_open => None,
            Some(report) if report.state.is_some() => Some(Self::Failed),
            Some(_) => Some(Self::Refused),
            None if next_step == Some(NextRepairStep::Human) => Some(Self::FailedEarlier),
            None if case.has_proposed_repair() => Some(Self::OverLimit),
            None if case.is_only_watched() => None,
            None => {
                let known = case.known_answers()?;
                let anomaly = known.anomaly.as_deref().map(Self::Anomaly);
                anomaly.or(known.silent_probe.as_deref().map(Self::SilentProbe))
            }
        }
    }

    fn describe(self, cases: &[&SagaCase]) -> String {
        let sagas = name_sagas(cases);
        match self {
            Self::Failed => format!("The repair of {sagas} has failed."),
            Self::FailedEarlier => {
                format!("An earlier repair of {sagas} didn't succeed, and no job will retry it.")
            }
            Self::Refused => format!("The repair of {sagas} was refused."),
            Self::Anomaly(why) => format!("A person must decide about {sagas}, because {why}."),
            Self::SilentProbe(probe) => {
                format!("The job skipped {sagas}, because the probe {probe} gave no answer.")
            }
            Self::OverLimit => {
                let repairs = counted(cases.len(), "repair is", "repairs are");
                match describe_refunds(cases.iter().copied()) {
                    Some(refunds) => format!("{repairs} left, which would refund {refunds}."),
                    None => format!("{repairs} left for the next run."),
                }
            }
        }
    }
}

fn name_sagas(cases: &[&SagaCase]) -> String {
    let named = cases.iter().take(MAX_NAMED_SAGAS);
    let mut names = Vec::from_iter(named.map(|case| case.saga_id.clone()));
    if cases.len() > names.len() {
        names.push(format!("{} more", cases.len() - names.len()));
    }
    let worth = describe_worth(cases);
    match cases.len() {
        1 => format!("the saga {}{worth}", names[0]),
        count => format!("{count} sagas{worth} ({})", list_in_prose(&names)),
    }
}

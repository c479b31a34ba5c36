//! The report of `reconcile`: one row per saga, with its problems, the participants' answers and
//! the repair.

use serde_json::json;
use uuid::Uuid;

use super::RepairIntent;
use super::cases::{Reconciliation, SagaCase};
use crate::base::text::counted;
use crate::domain::change::ItemResult;
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::repair::RepairProposal;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::{command, quote};
use crate::output::format::{Column, ReportKind, ReportShape, Summary};
use crate::sagas::probe::Prober;
use crate::session::context::Context;

pub(super) fn report(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    found: &Reconciliation,
    questions: Prober,
    intent: RepairIntent,
) -> Result<ExitStatus> {
    let applied = intent == RepairIntent::Apply;
    let status = context.emit(&KIND, &found.cases, &summary(found, questions, applied))?;
    print_warnings(context, found);
    print_next_steps(context, definition, found, intent);
    print_omissions(context, found);

    let results = if applied {
        repair_results(found)
    } else {
        Vec::new()
    };
    Ok(match super::status(&results) {
        ExitStatus::Ok if !found.unchecked.is_empty() => ExitStatus::Partial,
        ExitStatus::Ok => status,
        status => status,
    })
}

fn summary(found: &Reconciliation, questions: Prober, applied: bool) -> Summary {
    let mut summary = Summary::new();
    for name in ["compensate", "complete", "record", "wait", "human"] {
        summary.insert(name.to_owned(), json!(count_proposals(found, name)));
    }
    for (name, number) in [
        ("left_out", found.left_out),
        ("asked", questions.probes_run),
        ("unanswered", questions.unknown),
        ("overdue_unknown", found.unknown),
        ("not_yet_reported", found.not_yet_reported),
        ("uncompared", found.uncompared),
    ] {
        summary.insert(name.to_owned(), json!(number));
    }
    summary.insert("applied".to_owned(), json!(applied));
    summary
}

fn count_proposals(found: &Reconciliation, name: &str) -> usize {
    found
        .cases
        .iter()
        .filter(|case| proposal_name(case) == name)
        .count()
}

/// The result of each repair. One that was proposed but not attempted counts as skipped.
fn repair_results(found: &Reconciliation) -> Vec<ItemResult> {
    found
        .cases
        .iter()
        .filter_map(|case| match &case.repaired {
            Some(repaired) => Some(repaired.outcome.result),
            None if case.is_repair() => Some(ItemResult::Skipped),
            None => None,
        })
        .collect()
}

fn print_warnings(context: &mut Context<'_>, found: &Reconciliation) {
    for (invariant, error) in &found.unchecked {
        let why = error.with_causes();
        context.console.warn(&format!(
            "no sagas can be repaired because invariant {invariant} could not be checked: {why}"
        ));
    }

    for repaired in found.cases.iter().filter_map(|case| case.repaired.as_ref()) {
        let outcome = &repaired.outcome;
        for warning in &outcome.warnings {
            context
                .console
                .warn(&format!("{}: {warning}", outcome.requested_id));
        }
    }
}

fn print_next_steps(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    found: &Reconciliation,
    intent: RepairIntent,
) {
    let repairs = found
        .cases
        .iter()
        .filter(|case| case.is_repair() && case.repaired.is_none())
        .count();
    match intent {
        // While an invariant cannot be checked, `--apply` would be refused, so it is not suggested.
        RepairIntent::Propose if repairs > 0 && found.unchecked.is_empty() => {
            // Suggest the same command, because another ledger or other limits could propose more.
            context.console.note(&format!(
                "Nothing was repaired. To apply all proposed repairs, rerun this command with \
                 `--apply --max-repairs {repairs}`"
            ));
        }
        RepairIntent::Apply if repairs > 0 => {
            context.console.note(&format!(
                "{} left for the next run",
                counted(repairs, "proposed repair is", "proposed repairs are")
            ));
        }
        _ => {}
    }

    let for_review = count_proposals(found, "human");
    if for_review > 0 {
        context.console.note(&format!(
            "{} manual review; list open findings with {}",
            counted(for_review, "saga needs", "sagas need"),
            command!(
                "finding list --saga {} --state open",
                quote(&definition.name)
            )
        ));
    }
}

/// Notes how many sagas were not fully checked, and why.
fn print_omissions(context: &mut Context<'_>, found: &Reconciliation) {
    let mut note = |count: u64, why: &str| {
        if count > 0 {
            context
                .console
                .note(&format!("{} {why}", counted(count, "saga", "sagas")));
        }
    };

    note(
        found.left_out,
        "not examined; raise `--limit` to include more",
    );
    note(
        found.unknown,
        "not checked for delays because the id or a timestamp is missing",
    );
    note(
        found.not_yet_reported,
        "not in the ledger yet (changed after it was generated)",
    );
    note(
        found.uncompared,
        "not compared with the ledger because of a missing amount, a missing timestamp or a \
         duplicate id",
    );
}

/// The stable name of the proposal.
fn proposal_name(case: &SagaCase) -> &'static str {
    match &case.proposal {
        Some(RepairProposal::Make(repair)) => repair.name(),
        Some(RepairProposal::NotUndone) => "record",
        Some(RepairProposal::Human(_)) => "human",
        Some(RepairProposal::Wait(_)) | None => "wait",
    }
}

/// Why no repair is made. Empty if one is.
fn why_not_repaired(case: &SagaCase) -> &str {
    match &case.proposal {
        Some(RepairProposal::Make(_)) => "",
        Some(RepairProposal::NotUndone) => "its own compensation did not finish",
        Some(RepairProposal::Wait(why) | RepairProposal::Human(why)) => why,
        None => "not probed",
    }
}

fn answers(case: &SagaCase) -> Vec<String> {
    case.answers
        .iter()
        .map(|reply| format!("{} {}", reply.probe, reply.answer.name()))
        .collect()
}

fn problems(case: &SagaCase) -> Vec<String> {
    case.problems
        .iter()
        .map(|problem| problem.description.clone())
        .collect()
}

pub(super) fn message(case: &SagaCase) -> String {
    if let Some(repaired) = &case.repaired {
        return repaired.outcome.message.clone();
    }

    let mut parts = vec![
        problems(case).join(", "),
        answers(case).join(", "),
        why_not_repaired(case).to_owned(),
    ];
    parts.retain(|part| !part.is_empty());
    parts.join("; ")
}

fn state(case: &SagaCase) -> Option<String> {
    case.saga.as_ref()?.state.clone()
}

fn amount(case: &SagaCase) -> Option<String> {
    Some(case.saga.as_ref()?.amount?.to_string())
}

fn currency(case: &SagaCase) -> Option<String> {
    case.saga.as_ref()?.currency.clone()
}

fn repair_result(case: &SagaCase) -> Option<&'static str> {
    Some(case.repaired.as_ref()?.outcome.result.name())
}

fn repair_state(case: &SagaCase) -> Option<&'static str> {
    Some(case.repaired.as_ref()?.state?.name())
}

fn repair_operation(case: &SagaCase) -> Option<Uuid> {
    Some(case.repaired.as_ref()?.operation_id)
}

pub static KIND: ReportKind<SagaCase> = ReportKind {
    name: "reconciliation",
    version: 1,
    doc: "One saga with a problem, and the proposed repair",
    columns: &[
        Column::new("saga_id", "saga id")
            .no_truncate()
            .with_cell(|case| case.saga_id.clone().into()),
        Column::new(
            "state",
            "its state, as named by the service; null if the saga was not found",
        )
        .medium_priority()
        .with_cell(|case| state(case).into()),
        Column::new(
            "repair",
            "the proposed action: compensate, complete, record (its own compensation failed), wait \
             (a participant is not responding, or a repair is running) or human (needs a manual \
             decision)",
        )
        .with_cell(|case| proposal_name(case).into()),
        Column::new(
            "result",
            "done, skipped, failed or pending (not confirmed yet); null if nothing was attempted",
        )
        .with_cell(|case| repair_result(case).into()),
        Column::new("amount", "money at risk, as an exact decimal string")
            .align_right()
            .medium_priority()
            .with_cell(|case| amount(case).into()),
        Column::new("currency", "the currency of the amount")
            .low_priority()
            .with_cell(|case| currency(case).into()),
        Column::new("wrong", "what is wrong with it")
            .wide_only()
            .with_cell(|case| problems(case).into()),
        Column::new(
            "probes",
            "each participant's answer: durable, not-durable, repeated or unknown",
        )
        .wide_only()
        .with_cell(|case| answers(case).into()),
        Column::new(
            "repair_state",
            "status of the repair: started, made, unknown, refused, done, compensation-failed or \
             failed",
        )
        .wide_only()
        .with_cell(|case| repair_state(case).into()),
        Column::new("invariant", "the invariant that the repair is for")
            .wide_only()
            .with_cell(|case| {
                case.deciding_problem()
                    .map(|problem| problem.invariant.clone())
                    .into()
            }),
        Column::new("standing", "its standing, as in `saga list`")
            .wide_only()
            .with_cell(|case| case.standing.map(|standing| standing.name()).into()),
        Column::new("overdue_since", "when it became overdue")
            .wide_only()
            .with_cell(|case| case.overdue.into()),
        Column::new("operation_id", "the repair's operation in the audit log")
            .wide_only()
            .with_cell(|case| repair_operation(case).into()),
        Column::new(
            "message",
            "the problem, the probe answers and why no repair was made, or the result of the \
             repair",
        )
        .no_truncate()
        .with_cell(|case| message(case).into()),
    ],
    id: "saga_id",
    shape: ReportShape::List,
    summary: &[
        ("compensate", "sagas that need compensation"),
        ("complete", "sagas that can be completed"),
        ("record", "sagas whose own compensation failed"),
        ("wait", "sagas that have to wait"),
        ("human", "sagas that need a manual decision"),
        ("left_out", "sagas beyond --limit"),
        ("asked", "probes run"),
        ("unanswered", "probes that got no answer"),
        (
            "overdue_unknown",
            "sagas that have no id or could not be checked for delays",
        ),
        (
            "not_yet_reported",
            "sagas that differ from the ledger but changed after it was generated",
        ),
        (
            "uncompared",
            "sagas that could not be compared with the ledger",
        ),
        (
            "applied",
            "whether repairs were applied rather than only proposed",
        ),
    ],
};

//! The report of `reconcile`: one row per saga, with its problems, the participants' answers and
//! the repair.

use serde_json::json;
use uuid::Uuid;

use super::Intent;
use super::cases::{Case, Reconciliation};
use crate::base::text::counted;
use crate::domain::change::ItemResult;
use crate::domain::saga::Definition;
use crate::domain::saga::repair::Proposal;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::{command, quote};
use crate::output::format::{Column, Kind, Shape, Summary};
use crate::sagas::probe::Questions;
use crate::session::context::Context;

pub(super) fn report(
    context: &mut Context<'_>,
    definition: &Definition,
    found: &Reconciliation,
    questions: Questions,
    intent: Intent,
) -> Result<ExitStatus> {
    let applied = intent == Intent::Apply;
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

fn summary(found: &Reconciliation, questions: Questions, applied: bool) -> Summary {
    let mut summary = Summary::new();
    for name in ["compensate", "complete", "record", "wait", "human"] {
        summary.insert(name.to_owned(), json!(count_proposals(found, name)));
    }
    for (name, number) in [
        ("left_out", found.left_out),
        ("asked", questions.asked),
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
                .warn(&format!("{}: {warning}", outcome.named));
        }
    }
}

fn print_next_steps(
    context: &mut Context<'_>,
    definition: &Definition,
    found: &Reconciliation,
    intent: Intent,
) {
    let repairs = found
        .cases
        .iter()
        .filter(|case| case.is_repair() && case.repaired.is_none())
        .count();
    match intent {
        // While an invariant cannot be checked, `--apply` would be refused, so it is not suggested.
        Intent::Propose if repairs > 0 && found.unchecked.is_empty() => {
            // Suggest the same command, because another ledger or other limits could propose more.
            context.console.note(&format!(
                "Nothing was repaired. To apply all proposed repairs, rerun this command with \
                 `--apply --max-repairs {repairs}`"
            ));
        }
        Intent::Apply if repairs > 0 => {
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
fn proposal_name(case: &Case) -> &'static str {
    match &case.proposal {
        Some(Proposal::Make(repair)) => repair.name(),
        Some(Proposal::NotUndone) => "record",
        Some(Proposal::Human(_)) => "human",
        Some(Proposal::Wait(_)) | None => "wait",
    }
}

/// Why no repair is made. Empty if one is.
fn why_not_repaired(case: &Case) -> &str {
    match &case.proposal {
        Some(Proposal::Make(_)) => "",
        Some(Proposal::NotUndone) => "its own compensation did not finish",
        Some(Proposal::Wait(why) | Proposal::Human(why)) => why,
        None => "not probed",
    }
}

fn answers(case: &Case) -> Vec<String> {
    case.answers
        .iter()
        .map(|reply| format!("{} {}", reply.probe, reply.answer.name()))
        .collect()
}

fn problems(case: &Case) -> Vec<String> {
    case.problems
        .iter()
        .map(|problem| problem.what.clone())
        .collect()
}

pub(super) fn message(case: &Case) -> String {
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

fn state(case: &Case) -> Option<String> {
    case.saga.as_ref()?.state.clone()
}

fn amount(case: &Case) -> Option<String> {
    Some(case.saga.as_ref()?.amount?.to_string())
}

fn currency(case: &Case) -> Option<String> {
    case.saga.as_ref()?.currency.clone()
}

fn repair_result(case: &Case) -> Option<&'static str> {
    Some(case.repaired.as_ref()?.outcome.result.name())
}

fn repair_state(case: &Case) -> Option<&'static str> {
    Some(case.repaired.as_ref()?.state?.name())
}

fn repair_operation(case: &Case) -> Option<Uuid> {
    Some(case.repaired.as_ref()?.operation_id)
}

pub static KIND: Kind<Case> = Kind {
    name: "reconciliation",
    version: 1,
    doc: "One saga with a problem, and the proposed repair",
    columns: &[
        Column::new("saga_id", "saga id")
            .whole()
            .shows(|case| case.saga_id.clone().into()),
        Column::new(
            "state",
            "its state, as named by the service; null if the saga was not found",
        )
        .spare_last()
        .shows(|case| state(case).into()),
        Column::new(
            "repair",
            "the proposed action: compensate, complete, record (its own compensation failed), wait \
             (a participant is not responding, or a repair is running) or human (needs a manual \
             decision)",
        )
        .shows(|case| proposal_name(case).into()),
        Column::new(
            "result",
            "done, skipped, failed or pending (not confirmed yet); null if nothing was attempted",
        )
        .shows(|case| repair_result(case).into()),
        Column::new("amount", "money at risk, as an exact decimal string")
            .right()
            .spare_last()
            .shows(|case| amount(case).into()),
        Column::new("currency", "the currency of the amount")
            .spare()
            .shows(|case| currency(case).into()),
        Column::new("wrong", "what is wrong with it")
            .wide()
            .shows(|case| problems(case).into()),
        Column::new(
            "probes",
            "each participant's answer: durable, not-durable, repeated or unknown",
        )
        .wide()
        .shows(|case| answers(case).into()),
        Column::new(
            "repair_state",
            "status of the repair: started, made, unknown, refused, done, compensation-failed or \
             failed",
        )
        .wide()
        .shows(|case| repair_state(case).into()),
        Column::new("invariant", "the invariant that the repair is for")
            .wide()
            .shows(|case| case.chief().map(|problem| problem.invariant.clone()).into()),
        Column::new("standing", "its standing, as in `saga list`")
            .wide()
            .shows(|case| case.standing.map(|standing| standing.name()).into()),
        Column::new("overdue_since", "when it became overdue")
            .wide()
            .shows(|case| case.overdue.into()),
        Column::new("operation_id", "the repair's operation in the audit log")
            .wide()
            .shows(|case| repair_operation(case).into()),
        Column::new(
            "message",
            "the problem, the probe answers and why no repair was made, or the result of the \
             repair",
        )
        .whole()
        .shows(|case| message(case).into()),
    ],
    id: "saga_id",
    shape: Shape::List,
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

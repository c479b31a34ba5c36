//! The report of `reconcile`: one row per saga, with its problems, the participants' answers and
//! the repair.

use serde_json::json;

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
    let count = |wanted: &str| {
        found
            .cases
            .iter()
            .filter(|case| proposed(case).0 == wanted)
            .count()
    };

    let names = ["compensate", "complete", "record", "wait", "human"];
    let mut summary: Summary = names
        .iter()
        .map(|name| ((*name).to_owned(), json!(count(name))))
        .collect();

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
    let status = context.emit(&KIND, &found.cases, &summary)?;
    notes(context, definition, found, intent);

    let results: Vec<ItemResult> = found
        .cases
        .iter()
        .filter(|case| applied && (case.repaired.is_some() || case.is_repair()))
        .map(|case| {
            case.repaired
                .as_ref()
                .map_or(ItemResult::Skipped, |repaired| repaired.outcome.result)
        })
        .collect();

    Ok(match super::status(&results) {
        ExitStatus::Ok if !found.unchecked.is_empty() => ExitStatus::Partial,
        ExitStatus::Ok => status,
        status => status,
    })
}

fn notes(
    context: &mut Context<'_>,
    definition: &Definition,
    found: &Reconciliation,
    intent: Intent,
) {
    let name = &definition.name;
    for (invariant, error) in &found.unchecked {
        let why = error.with_causes();
        context.console.warn(&format!(
            "no sagas can be repaired because invariant {invariant} could not be checked: {why}"
        ));
    }

    for outcome in found
        .cases
        .iter()
        .filter_map(|case| Some(&case.repaired.as_ref()?.outcome))
    {
        outcome.warnings.iter().for_each(|warning| {
            context
                .console
                .warn(&format!("{}: {warning}", outcome.named))
        });
    }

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

    let human = found
        .cases
        .iter()
        .filter(|case| proposed(case).0 == "human")
        .count();

    if human > 0 {
        context.console.note(&format!(
            "{} manual review; list open findings with {}",
            counted(human, "saga needs", "sagas need"),
            command!("finding list --saga {} --state open", quote(name))
        ));
    }

    for (count, what) in [
        (
            found.left_out,
            "not examined; raise `--limit` to include more",
        ),
        (
            found.unknown,
            "not checked for delays because the id or a timestamp is missing",
        ),
        (
            found.not_yet_reported,
            "not in the ledger yet (changed after it was generated)",
        ),
        (
            found.uncompared,
            "not compared with the ledger because of a missing amount, a missing timestamp or a \
             duplicate id",
        ),
    ] {
        if count > 0 {
            context
                .console
                .note(&format!("{} {what}", counted(count, "saga", "sagas")));
        }
    }
}

/// The stable name of the proposal, and the reason if no repair is made.
fn proposed(case: &Case) -> (&'static str, Option<&str>) {
    match &case.proposal {
        Some(Proposal::Make(repair)) => (repair.name(), None),
        Some(Proposal::NotUndone) => ("record", Some("its own compensation did not finish")),
        Some(Proposal::Wait(why)) => ("wait", Some(why)),
        Some(Proposal::Human(why)) => ("human", Some(why)),
        None => ("wait", Some("not probed")),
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

    let why = proposed(case).1.unwrap_or_default();
    let parts = [
        problems(case).join(", "),
        answers(case).join(", "),
        why.to_owned(),
    ];

    parts
        .into_iter()
        .filter(|part| !part.is_empty())
        .collect::<Vec<_>>()
        .join("; ")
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
        .shows(|case| {
            case.saga
                .as_ref()
                .and_then(|saga| saga.state.clone())
                .into()
        }),
        Column::new(
            "repair",
            "the proposed action: compensate, complete, record (its own compensation failed), wait \
             (a participant is not responding, or a repair is running) or human (needs a manual \
             decision)",
        )
        .shows(|case| proposed(case).0.into()),
        Column::new(
            "result",
            "done, skipped, failed or pending (not confirmed yet); null if nothing was attempted",
        )
        .shows(|case| {
            case.repaired
                .as_ref()
                .map(|repaired| repaired.outcome.result.name())
                .into()
        }),
        Column::new("amount", "money at risk, as an exact decimal string")
            .right()
            .spare_last()
            .shows(|case| {
                case.saga
                    .as_ref()
                    .and_then(|saga| Some(saga.amount?.to_string()))
                    .into()
            }),
        Column::new("currency", "the currency of the amount")
            .spare()
            .shows(|case| {
                case.saga
                    .as_ref()
                    .and_then(|saga| saga.currency.clone())
                    .into()
            }),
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
        .shows(|case| {
            case.repaired
                .as_ref()
                .and_then(|repaired| Some(repaired.state?.name()))
                .into()
        }),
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
            .shows(|case| {
                case.repaired
                    .as_ref()
                    .map(|repaired| repaired.operation_id)
                    .into()
            }),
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

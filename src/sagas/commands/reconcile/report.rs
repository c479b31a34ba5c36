//! The report of `reconcile`: one row per saga, with its problems, the participants' answers and
//! the repair.

use serde_json::json;
use uuid::Uuid;

use super::cases::{Reconciliation, SagaCase, describe_refunds};
use super::{RepairIntent, news, screen};
use crate::base::sentences::as_clause;
use crate::base::text::counted;
use crate::domain::change::{ItemOutcome, ItemTally};
use crate::domain::invariant::RepairPolicy;
use crate::domain::objection::WarningKind;
use crate::domain::saga::need::SagaNeed;
use crate::domain::saga::repair::{
    RepairProposal, describe_irreversible_step, first_unproved_answer, holds_money,
};
use crate::domain::saga::{SagaDefinition, SagaStatus};
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::{command, quote};
use crate::output::format::{NextStep, ReportKind, ReportShape, Summary, fields};
use crate::sagas::probe::Prober;
use crate::session::context::Context;

/// What the report needs to know about the command that produced it.
pub(super) struct ReconcileRun<'d> {
    pub definition: &'d SagaDefinition,
    /// The flags with which another run finds the same cases, if they are few enough to suggest.
    pub scope_flags: Option<String>,
}

/// Prints the cases with their warnings and next steps, and returns the exit status.
pub(super) fn print(
    context: &mut Context<'_>,
    run: &ReconcileRun<'_>,
    reconciliation: &Reconciliation,
    prober: Prober,
    intent: RepairIntent,
) -> Result<ExitStatus> {
    let applied = intent == RepairIntent::Apply;
    let is_complete = reconciliation.unchecked_invariants.is_empty()
        && reconciliation.overdue_unknown_count == 0
        && reconciliation.uncompared_count == 0
        && reconciliation.unanswered_afterwards_count == 0
        && !context.store.has_partial_view();

    let cases = &reconciliation.cases;
    let summary = build_summary(reconciliation, prober, applied);
    let status = context.show_or_emit(&KIND, cases, &summary, |layout| {
        screen::draw(&run.definition.name, cases, intent, is_complete, layout)
    })?;
    if let Some(payments) = news::describe_payments(&run.definition.name, cases) {
        context.console.note(&payments);
    }
    print_warnings(context, reconciliation);
    print_next_steps(context, run, reconciliation, intent);
    print_omissions(context, reconciliation);

    let tally = if applied {
        count_results(reconciliation)
    } else {
        ItemTally::default()
    };
    Ok(match super::exit_status(tally) {
        _ if reconciliation.has_stopped => ExitStatus::Partial,
        ExitStatus::Ok if !reconciliation.unchecked_invariants.is_empty() => ExitStatus::Partial,
        ExitStatus::Ok => status,
        status => status,
    })
}

fn build_summary(reconciliation: &Reconciliation, prober: Prober, applied: bool) -> Summary {
    let mut summary = Summary::new();
    for name in ["compensate", "complete", "record", "wait", "human"] {
        summary.insert(
            name.to_owned(),
            json!(count_proposals(reconciliation, name)),
        );
    }
    for (name, number) in [
        ("left_out", reconciliation.unexamined.len() as u64),
        ("asked", prober.probe_count),
        ("unanswered", prober.unknown_count),
        ("overdue_unknown", reconciliation.overdue_unknown_count),
        ("not_yet_reported", reconciliation.not_yet_reported_count),
        ("uncompared", reconciliation.uncompared_count),
    ] {
        summary.insert(name.to_owned(), json!(number));
    }
    summary.insert("applied".to_owned(), json!(applied));
    if !applied {
        summary.insert("ready".to_owned(), json!(reconciliation.proposed_count()));
    }
    summary
}

fn count_proposals(reconciliation: &Reconciliation, name: &str) -> usize {
    reconciliation
        .cases
        .iter()
        .filter(|case| proposal_name(case) == name)
        .count()
}

/// Counts the results of the repairs. One that was proposed but not attempted counts as skipped.
fn count_results(reconciliation: &Reconciliation) -> ItemTally {
    let cases = || reconciliation.cases.iter();
    let reports = cases().filter_map(|case| case.repair_report.as_ref());
    let outcomes: Vec<ItemOutcome> = reports.map(|report| report.outcome.clone()).collect();
    let unattempted =
        cases().filter(|case| case.repair_report.is_none() && case.has_proposed_repair());

    let mut tally = ItemTally::from_outcomes(&outcomes);
    tally.skipped += unattempted.count() as u64;
    tally
}

fn print_warnings(context: &mut Context<'_>, reconciliation: &Reconciliation) {
    for (invariant, error) in &reconciliation.unchecked_invariants {
        let why = error.message_with_causes();
        context.console.warn(&format!(
            "no sagas can be repaired because invariant {invariant} could not be checked: {why}"
        ));
    }

    for repaired in reconciliation
        .cases
        .iter()
        .filter_map(|case| case.repair_report.as_ref())
    {
        let outcome = &repaired.outcome;
        for warning in &outcome.warnings {
            let clause = as_clause(&warning.about_one.to_string());
            let text = format!("{}: {clause}", outcome.requested_id);
            if warning.kind == WarningKind::Routine && context.is_runbook_step() {
                context.console.note(&text);
            } else {
                context.console.warn(&text);
            }
        }
    }

    if reconciliation.has_stopped {
        context.console.warn(&as_clause(news::STOPPED));
    }
}

fn print_next_steps(
    context: &mut Context<'_>,
    run: &ReconcileRun<'_>,
    reconciliation: &Reconciliation,
    intent: RepairIntent,
) {
    let repair_count = reconciliation
        .cases
        .iter()
        .filter(|case| case.has_proposed_repair() && case.repair_report.is_none())
        .count();
    // While an invariant cannot be checked, `--apply` would be refused.
    let can_apply = repair_count > 0
        && !reconciliation.has_stopped
        && intent != RepairIntent::Refuse
        && reconciliation.unchecked_invariants.is_empty();
    let name = quote(&run.definition.name);

    if intent == RepairIntent::Apply && repair_count > 0 {
        context.console.note(&format!(
            "{} left for the next run.",
            counted(repair_count, "proposed repair is", "proposed repairs are")
        ));
    }
    if let Some(scope_flags) = &run.scope_flags
        && can_apply
        && context.console.layout().is_human_readable()
    {
        let purpose = match describe_refunds(&reconciliation.cases) {
            Some(refunds) => format!("repair them, which refunds {refunds}"),
            None => "make the repairs, which can't be undone".to_owned(),
        };
        context.suggest(
            &command!("reconcile {name} --apply --max-repairs {repair_count}{scope_flags}"),
            purpose,
        );
    } else if can_apply && intent == RepairIntent::Propose {
        // Another ledger or other limits could propose other repairs.
        context.console.note(&format!(
            "Nothing was repaired. To apply all proposed repairs, rerun this command with \
             `--apply --max-repairs {repair_count}`."
        ));
    }

    let is_confirmable = reconciliation
        .cases
        .iter()
        .any(SagaCase::is_repair_confirmable);
    if is_confirmable && repair_count == 0 && intent == RepairIntent::Propose {
        context.suggest(
            &command!("reconcile {name} --apply --max-repairs 0"),
            "record the repairs that have taken effect",
        );
    }

    // A further suggestion would push the headline off a short terminal.
    let is_crowded = can_apply && context.console.layout().is_short();
    if !is_crowded {
        suggest_review(context, run.definition, reconciliation);
    }
}

/// Suggests where to go on with the sagas that need a person.
fn suggest_review(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    reconciliation: &Reconciliation,
) {
    let cases = Vec::from_iter(
        reconciliation
            .cases
            .iter()
            .filter(|case| case.needs_person()),
    );
    let name = quote(&definition.name);
    let step = match cases[..] {
        [] => return,
        [case] if case.saga.is_some() => suggest_decision(definition, case),
        _ if cases
            .iter()
            .any(|case| case.need.is_some() && case.overdue_since.is_some()) =>
        {
            NextStep::new(
                &command!("saga stuck --saga {name}"),
                "see what each one needs",
            )
        }
        _ => NextStep::new(
            &command!("finding list --saga {name} --state open"),
            "list the open findings",
        ),
    };

    if !context.console.layout().shows_screen() {
        let sagas = counted(cases.len(), "saga needs", "sagas need");
        context.console.note(&format!("{sagas} a person."));
    }
    context.console.suggest_in_any_format(step);
}

/// `saga show` sends people here to learn what the probes say, so this doesn't send them back.
fn suggest_decision(definition: &SagaDefinition, case: &SagaCase) -> NextStep {
    let id = quote(&case.saga_id);
    let is_running = case.status == Some(SagaStatus::Running);
    // A failed saga that still has the money can't be completed, but a person can refund it.
    let is_unrefunded = case.status == Some(SagaStatus::Failed)
        && case.policy() != RepairPolicy::Human
        && holds_money(&case.answers) == Some(true);
    let is_ours_to_repair = (is_running || is_unrefunded)
        && case.need.is_none()
        && case.open_repair.is_none()
        && !case.answers.is_empty();
    let is_all_done = first_unproved_answer(&case.answers).is_none();

    if is_ours_to_repair && is_running && is_all_done && definition.complete.is_some() {
        let complete = command!("saga complete {id} --dry-run");
        NextStep::new(&complete, "see what a completion would do")
    } else if is_ours_to_repair && describe_irreversible_step(&case.answers).is_some() {
        let probe = command!("saga probe {id}");
        NextStep::new(&probe, "see which steps are left to finish by hand")
    } else if is_ours_to_repair && definition.compensate.is_some() {
        let compensate = command!("saga compensate {id} --dry-run");
        NextStep::new(&compensate, "see what a compensation would do")
    } else {
        NextStep::new(&command!("saga show {id}"), "see what it needs")
    }
}

/// Notes how many sagas were not fully checked, and why.
fn print_omissions(context: &mut Context<'_>, reconciliation: &Reconciliation) {
    for (count, rest) in [
        (
            reconciliation.unexamined.len() as u64,
            "not examined. Raise --limit to include more.",
        ),
        (
            reconciliation.overdue_unknown_count,
            "not checked for delays, because the id or a timestamp is missing.",
        ),
        (
            reconciliation.not_yet_reported_count,
            "changed after the ledger was generated, which may explain a difference.",
        ),
        (
            reconciliation.uncompared_count,
            "not compared with the ledger, because of a missing amount, a missing timestamp or a \
             duplicate id.",
        ),
    ] {
        if count > 0 {
            let sagas = counted(count, "saga was", "sagas were");
            context.console.note(&format!("{sagas} {rest}"));
        }
    }

    if reconciliation.unanswered_afterwards_count > 0 {
        let probes = counted(
            reconciliation.unanswered_afterwards_count,
            "probe",
            "probes",
        );
        context
            .console
            .note(&format!("{probes} of compensated sagas got no answer."));
    }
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

fn answer_names(case: &SagaCase) -> Vec<String> {
    case.answers
        .iter()
        .map(|reply| format!("{} {}", reply.probe, reply.answer.name()))
        .collect()
}

/// Describes the repair's outcome or, if there was none, the problems and the probes' answers.
fn describe_case(case: &SagaCase) -> String {
    if let Some(repaired) = &case.repair_report {
        return repaired.outcome.message();
    }

    let sentences = [
        case.describe_problems(),
        case.describe_answers(),
        case.why_not_repaired(),
        case.advise_on_message(),
    ];
    sentences
        .into_iter()
        .flatten()
        .collect::<Vec<_>>()
        .join(" ")
}

fn state(case: &SagaCase) -> Option<String> {
    case.saga.as_ref()?.state.clone()
}

fn amount(case: &SagaCase) -> Option<String> {
    Some(case.saga.as_ref()?.amount?.to_string())
}

fn captured(case: &SagaCase) -> Option<String> {
    Some(case.facts()?.captured()?.to_string())
}

fn currency(case: &SagaCase) -> Option<String> {
    case.saga.as_ref()?.currency.clone()
}

fn repair_result(case: &SagaCase) -> Option<&'static str> {
    Some(case.repair_report.as_ref()?.outcome.result.name())
}

fn repair_state(case: &SagaCase) -> Option<&'static str> {
    Some(case.repair_report.as_ref()?.state?.name())
}

fn repair_operation(case: &SagaCase) -> Option<Uuid> {
    Some(case.repair_report.as_ref()?.operation_id)
}

pub static KIND: ReportKind<SagaCase> = ReportKind {
    name: "reconciliation",
    version: 1,
    doc: "One saga with a problem, and the proposed repair",
    columns: &fields!(|case| {
        /// saga id
        [no_truncate] saga_id,
        /// its state, as named by the service; null if the saga was not found
        state: state(case),
        /// the proposed action: compensate, complete, record (the service's own compensation is
        /// overdue, which is only reported), wait (a participant is not responding, a repair is
        /// running, or the saga is not quiet yet) or human (needs a manual decision)
        repair: proposal_name(case),
        /// done, skipped, failed or pending (not confirmed yet); null if nothing was attempted
        result: repair_result(case),
        /// money at risk, as an exact decimal string
        [align_right] amount: amount(case),
        /// the currency of the amount
        currency: currency(case),
        /// what is wrong with it
        [wide_only] wrong: case.problem_descriptions(),
        /// each participant's answer: durable, not-durable, repeated or unknown
        [wide_only] probes: answer_names(case),
        /// status of the repair: started, made, unknown, refused, done, compensation-failed or
        /// failed
        [wide_only] repair_state: repair_state(case),
        /// the invariant that the repair is for
        [wide_only] invariant: case.deciding_problem().map(|problem| problem.invariant.clone()),
        /// its standing, as in `saga list`
        [wide_only] standing: case.status.map(|standing| standing.name()),
        /// when it became overdue
        [wide_only] overdue_since,
        /// the repair's operation in the audit log
        [wide_only] operation_id: repair_operation(case),
        /// the problem, the probe answers and why no repair was made, or the result of the repair
        [no_truncate] message: describe_case(case),
        /// the sum that the probes reported before any repair, as an exact decimal string
        [wide_only, align_right] captured: captured(case),
        /// the unfinished message or dead letter that it waits for
        [wide_only] waits_for: case.need.as_deref().and_then(SagaNeed::message_id),
    }),
    id: "saga_id",
    shape: ReportShape::List,
    summary: &[
        ("compensate", "sagas that need compensation"),
        ("complete", "sagas that can be completed"),
        ("record", "sagas whose own compensation is overdue"),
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
        (
            "ready",
            "unless they were applied: repairs that are proposed, before --max-repairs",
        ),
    ],
};

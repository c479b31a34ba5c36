//! `whizbang finding show`: shows findings in full, with their history.

mod screen;

use std::collections::BTreeMap;

use clap::Args;
use uuid::Uuid;

use super::fix_by_hand::FixByHand;
use super::list::selected_services;
use super::recheck::{Rechecker, closing_step};
use crate::base::ids::{IdSpace, parse_uuid};
use crate::base::text::escape_terminal;
use crate::domain::finding::{FindingChange, InvariantFinding, Recheck};
use crate::domain::invariant::{RepairPolicy, ViolationRemedy};
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::need::SagaNeed;
use crate::error::{ExitStatus, Result};
use crate::flags::ids::{lookup_status, parse_id_argument};
use crate::invocation::suggest::{command, quote};
use crate::output::format::{
    Field, NestedRows, NextStep, ReportKind, ReportShape, Screen, Summary, fields,
};
use crate::reporting::answer::interleave_steps;
use crate::sagas::commands::saga::sources::SagaWithDefinition;
use crate::sagas::findings::COMPENSATION_FAILED;
use crate::sagas::needs;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::findings;
use crate::store::service::sagas;

#[derive(Args, Clone, Debug)]
pub struct FindingShowArgs {
    /// IDs of findings, or of the related sagas or messages
    #[arg(value_name = "ID", value_parser = parse_id_argument, required = true)]
    ids: Vec<String>,
}

impl FindingShowArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let services = selected_services(context);
        let sagas = &context.settings.sagas.or_default().value.clone();
        let mut rows = context
            .store
            .read_without_service(async |tx| read_findings(tx, &services, &self.ids, sagas).await)
            .await?;
        bring_up_to_date(context, &mut rows).await;

        let ids = rows.iter().map(|row| row.finding.finding_id);
        context.console.abbreviate(IdSpace::Findings, ids);
        let status = context.show_or_emit(&KIND, &rows, &Summary::new(), |layout| {
            screen::draw(&rows, layout)
        })?;
        let steps = interleave_steps(rows.iter().map(|row| next_steps(row, sagas)));
        context.console.suggest(steps);

        let unmatched: Vec<&String> = self
            .ids
            .iter()
            .filter(|input| !rows.iter().any(|row| matches_input(&row.finding, input)))
            .collect();
        for input in &unmatched {
            context
                .console
                .warn(&format!("no findings for '{}'", escape_terminal(input)));
        }

        Ok(lookup_status(
            status,
            !rows.is_empty(),
            !unmatched.is_empty(),
        ))
    }
}

/// Draws the screen of one finding, and returns it with the command that fixes the finding.
pub async fn explain(
    context: &mut Context<'_>,
    id: Uuid,
) -> Result<(Screen, Option<ViolationRemedy>)> {
    let sagas = &context.settings.sagas.or_default().value;
    let mut rows = context
        .store
        .read_without_service(async |tx| read_findings(tx, &[], &[id.to_string()], sagas).await)
        .await?;
    bring_up_to_date(context, &mut rows).await;

    let screen = screen::draw(&rows, context.console.layout());
    Ok((screen, rows.pop().and_then(|row| row.remedy)))
}

async fn read_findings(
    tx: &mut ReadTx<'_>,
    services: &[String],
    inputs: &[String],
    sagas: &[SagaDefinition],
) -> Result<Vec<FindingWithHistory>> {
    let ids: Vec<_> = inputs
        .iter()
        .filter_map(|input| parse_uuid(input).ok())
        .collect();
    // Keys that are UUIDs are stored in canonical form, so search for that too.
    let mut keys = inputs.to_vec();
    keys.extend(ids.iter().map(ToString::to_string));
    let matches = findings::look_up(tx, services, &ids, &keys).await?;

    let saga_ids: Vec<String> = matches
        .iter()
        .filter_map(|finding| finding.saga_id.clone())
        .collect();
    let related = findings::look_up(tx, services, &[], &saga_ids).await?;

    let finding_ids: Vec<_> = matches.iter().map(|finding| finding.finding_id).collect();
    let mut histories: BTreeMap<_, Vec<FindingChange>> = BTreeMap::new();
    for change in findings::fetch_history(tx, &finding_ids).await? {
        histories.entry(change.finding_id).or_default().push(change);
    }

    let mut rows = Vec::new();
    for finding in matches {
        rows.push(FindingWithHistory {
            history: histories.remove(&finding.finding_id).unwrap_or_default(),
            remedy: suggest_remedy(&finding, &related, sagas),
            need: None,
            pending: Vec::new(),
            saga_state: None,
            recheck: Recheck::Unknown,
            finding,
        });
    }
    Ok(rows)
}

/// Checks each finding again, and adapts its remedy to what is true now.
async fn bring_up_to_date(context: &mut Context<'_>, rows: &mut [FindingWithHistory]) {
    let mut rechecker = Rechecker::default();
    for row in rows {
        let saga = find_saga(context, &row.finding).await;
        let saga = saga.as_ref().map(|it| (&it.definition, &it.saga));
        row.recheck = rechecker.recheck(context, &mut row.finding, saga).await;
        if row.recheck == Recheck::Gone {
            row.remedy = None;
        }

        let fix = FixByHand::of(&row.finding, row.recheck);
        let Some((definition, saga)) = saga else {
            if row.finding.saga.is_some() && row.finding.saga_id.is_some() {
                let doubt = fix.describe_doubt("the saga could not be read");
                row.pending.extend(doubt);
            }
            continue;
        };
        row.saga_state.clone_from(&saga.state);
        match needs::find_one(context, definition, saga).await {
            Ok((need, activity)) => {
                row.pending = fix.describe_pending(context, definition, &activity);
                row.defer_to(need);
            }
            Err(error) => context.console.warn(&error.message_with_causes()),
        }
    }
}

/// Returns `None` unless this session can read the finding's saga. The finding is of use without
/// it.
async fn find_saga(
    context: &mut Context<'_>,
    finding: &InvariantFinding,
) -> Option<SagaWithDefinition> {
    let mut definitions = context.settings.sagas.or_default().value.iter();
    let definition = definitions
        .find(|saga| finding.saga.as_ref() == Some(&saga.name))?
        .clone();
    let ids = [finding.saga_id.clone()?];

    let read = async |tx: &mut ReadTx<'_>| {
        if tx.capabilities().service != finding.service {
            return Ok(None);
        }
        Ok(sagas::find(tx, &definition, &ids).await?.pop())
    };
    let saga = context.store.read(read).await.ok()??;
    Some(SagaWithDefinition { definition, saga })
}

fn matches_input(finding: &InvariantFinding, input: &str) -> bool {
    let input = parse_uuid(input).map_or_else(|_| input.to_owned(), |id| id.to_string());
    finding.finding_id.to_string() == input
        || finding.key == input
        || finding.saga_id.as_ref() == Some(&input)
}

pub struct FindingWithHistory {
    finding: InvariantFinding,
    history: Vec<FindingChange>,
    remedy: Option<ViolationRemedy>,
    /// What its saga needs first, if that waits for a message.
    need: Option<SagaNeed>,
    /// The sentences about its saga's messages that may still take effect.
    pending: Vec<String>,
    /// The current state of its saga.
    saga_state: Option<String>,
    recheck: Recheck,
}

impl FindingWithHistory {
    /// Replaces the remedy if the saga waits for a message, because no job repairs such a saga.
    fn defer_to(&mut self, need: SagaNeed) {
        if let Some(remedy) = &mut self.remedy
            && let Some((command, purpose)) = needs::command_for_message(&need)
            && (need.status.is_terminal() == Some(false) || !self.finding.is_repaired_by_hand())
        {
            let command = command.for_service(self.finding.service.as_str());
            *remedy = ViolationRemedy { command, purpose };
            self.need = Some(need);
        }
    }
}

/// Suggests how to fix an open finding. `related` must include all findings of its saga.
fn suggest_remedy(
    finding: &InvariantFinding,
    related: &[InvariantFinding],
    sagas: &[SagaDefinition],
) -> Option<ViolationRemedy> {
    if !finding.is_open() {
        return None;
    }

    if let Some(built_in) = finding.built_in_invariant() {
        return Some(built_in.suggest_remedy(&finding.key, &finding.service));
    }

    // `reconcile` skips a saga whose compensation has failed, so it must not be suggested then.
    let compensation_failed = related.iter().any(|other| {
        (&other.service, &other.saga, &other.saga_id)
            == (&finding.service, &finding.saga, &finding.saga_id)
            && other.is_open()
            && reports_failed_compensation(other, sagas)
    });

    let saga = finding.saga.as_deref().map(quote);
    let saga_id = finding.saga_id.as_deref().map(quote);
    let (purpose, command) = match (saga, saga_id) {
        (Some(saga), Some(id)) if compensation_failed => (
            "retry the compensation",
            command!("saga compensate {id} --saga {saga} --again"),
        ),
        (Some(saga), Some(id)) if finding.repair != RepairPolicy::Human.name() => (
            "repair its saga, if the probes allow it",
            command!("reconcile {saga} --apply --id {id}"),
        ),
        _ => (
            "resolve it after fixing it by hand",
            command!("finding resolve {} --evidence '..'", finding.finding_id),
        ),
    };

    Some(ViolationRemedy {
        command: command.for_service(finding.service.as_str()),
        purpose,
    })
}

fn next_steps(row: &FindingWithHistory, sagas: &[SagaDefinition]) -> Vec<NextStep> {
    let remedy = row.remedy.as_ref();
    let remedy = remedy.map(|remedy| NextStep::new(&remedy.command, remedy.purpose));
    let show_saga = show_saga_step(&row.finding, sagas);
    let close = closing_step(&row.finding).filter(|_| row.recheck != Recheck::Violated);

    // Resolving a finding fixes nothing, so it is the last resort.
    let steps = if row.finding.is_repaired_by_hand() && row.need.is_none() {
        [show_saga, close, remedy]
    } else {
        [show_saga, remedy, close]
    };
    steps.into_iter().flatten().collect()
}

/// Suggests looking at the finding's saga, if its kind is configured.
fn show_saga_step(finding: &InvariantFinding, sagas: &[SagaDefinition]) -> Option<NextStep> {
    let kind = finding.saga.as_ref()?;
    let show = command!("saga show {}", quote(finding.saga_id.as_ref()?))
        .for_service(finding.service.as_str());

    let is_configured = sagas.iter().any(|saga| saga.name == *kind);
    is_configured.then(|| NextStep::new(&show, "see what the saga needs"))
}

/// Whether the finding is about a failed repair, or saw its saga in a `compensation_failed` state.
fn reports_failed_compensation(finding: &InvariantFinding, sagas: &[SagaDefinition]) -> bool {
    let definitions = sagas
        .iter()
        .filter(|saga| finding.saga.as_ref() == Some(&saga.name));
    finding.invariant.ends_with(COMPENSATION_FAILED)
        || definitions
            .flat_map(|saga| &saga.compensation_failed)
            .any(|state| finding.details["state"] == *state)
}

const HISTORY_COLUMNS: &[Field<FindingChange>] = &fields!(|change| {
    /// when a check or an operator changed it
    at,
    /// opened, reopened, closed or resolved
    change,
    /// who resolved it
    actor,
    /// reason for the change
    reason,
    /// the operation that resolved it
    [low_priority] operation_id,
    /// details returned by the query at that time
    [no_truncate] details,
});

pub static KIND: ReportKind<FindingWithHistory> = ReportKind {
    name: "invariant-finding",
    version: 1,
    doc: "One finding in full",
    columns: &fields!(|row| {
        /// finding ID
        finding_id: row.finding.finding_id,
        /// service schema
        service: row.finding.service,
        /// invariant name
        invariant: row.finding.invariant,
        /// what violated the invariant
        key: row.finding.key,
        /// name of the saga
        saga: row.finding.saga,
        /// the related saga
        saga_id: row.finding.saga_id,
        /// open, closed or resolved
        state: row.finding.state,
        /// when it entered its current state
        changed_at: row.finding.changed_at,
        /// warning or critical
        severity: row.finding.severity,
        /// compensate, probe-and-complete or human
        repair: row.finding.repair,
        /// whether resolving it requires approval because money is at risk
        needs_approval: row.finding.needs_approval,
        /// when it was first seen
        first_seen_at: row.finding.first_seen_at,
        /// when it was last seen
        last_seen_at: row.finding.last_seen_at,
        /// when it was last checked
        checked_at: row.finding.checked_at,
        /// number of checks that found it
        occurrences: row.finding.occurrences,
        /// number of times it was reopened
        reopened: row.finding.reopened,
        /// evidence provided when it was resolved
        evidence: row.finding.evidence,
        /// the operation that resolved it
        operation_id: row.finding.operation_id,
        /// suggested fix for an open finding, unless it no longer applies
        [leading, with_label("Remedy")] next: row.remedy.as_ref().map(ToString::to_string),
        /// latest details returned by the query
        details: row.finding.details,
        /// state changes, oldest first
        [rows_of(&HISTORY_COLUMNS)] history: NestedRows::new(HISTORY_COLUMNS, &row.history),
        /// whether an open finding's violation exists right now; null if unknown
        still_applies: row.recheck.still_applies(),
    }),
    id: "finding_id",
    shape: ReportShape::Record,
    summary: &[],
};

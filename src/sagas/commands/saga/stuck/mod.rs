//! `whizbang saga stuck`: lists stuck sagas, longest stuck first.
//!
//! A saga is stuck if it fails one of three *tests* (see [`StuckCriterion`]): it is too old, it
//! makes no progress, or it is in a state that it can't leave.

pub mod screen;

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use clap::builder::PossibleValuesParser;
use serde_json::json;
use uuid::Uuid;

use self::screen::{LastProbes, StuckTotals, TABLE};
use super::columns::unreadable_values_cell;
use super::pages::{PageCollector, SagaSortKey};
use super::short_ids::SagaIdCollector;
use super::sources::{self, SagaFlags, SagaSource};
use crate::base::text::counted;
use crate::changes::verbs::replay::preview_replays;
use crate::domain::advice::LetterAction;
use crate::domain::invariant::RepairPolicy;
use crate::domain::saga::need::{NeedKind, SagaNeed};
use crate::domain::saga::stuck::{SagaJudgement, StuckCriterion};
use crate::domain::saga::{Saga, SagaDefinition, SagaKey, SagaStatus, library};
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::{command, quote};
use crate::output::format::{
    Cell, ColumnLookup, NextStep, ReportKind, ReportShape, Summary, fields,
};
use crate::reporting::listing::PageArgs;
use crate::sagas::needs;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::repairs;

/// How many dead letters fit into a suggested command.
const MAX_SUGGESTED_IDS: usize = 5;

#[derive(Args, Clone, Debug)]
pub struct SagaStuckArgs {
    #[command(flatten)]
    sagas: SagaFlags,
    /// Only configured sagas, or only library sagas
    #[arg(long, value_enum, value_name = "SOURCE")]
    source: Option<SagaSource>,
    /// Only sagas that fail this test: too old, no progress, or in a dead-end state
    #[arg(long = "test", value_name = "TEST",
          value_parser = PossibleValuesParser::new(StuckCriterion::ALL.map(StuckCriterion::name)))]
    tests: Vec<String>,
    #[command(flatten)]
    page: PageArgs,
}

/// Totals over all sagas, including those that are not on the page.
#[derive(Default)]
struct StuckCounts {
    examined: i64,
    stuck: i64,
    /// The sagas that are past their SLA but still making progress.
    slow: i64,
    /// The sagas that may or may not have ended, by kind.
    unknown_status: BTreeMap<String, i64>,
    by_test: BTreeMap<StuckCriterion, i64>,
    /// The sagas on which a test could not run, by test and kind.
    untested: BTreeMap<(StuckCriterion, String), i64>,
    /// The selected sagas that have unreadable values.
    unreadable: u64,
}

impl SagaStuckArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let definitions = self
            .sagas
            .load_definitions_in_fleet(context, self.source)
            .await?;
        let mut collector = PageCollector::new(context, &self.page, "stuck")?;

        // A terminal prints no cursor, so its order can differ from the one that scripts page
        // through.
        let puts_worst_first = context.console.is_on_terminal()
            && context.console.layout().shows_screen()
            && self.page.after.is_none();
        let scans_every_kind = self.sagas.selects_every_kind() && self.source.is_none();

        let mut ids = SagaIdCollector::start(context.console, scans_every_kind);
        let mut counts = StuckCounts::default();
        let mut totals = StuckTotals::default();
        let mut stuck_keys = BTreeSet::new();
        let last_probes = LastProbes::fetch(context, &definitions).await?;
        let query_status =
            sources::for_each_saga(context, &definitions, |definition, saga, now| {
                ids.add(&saga);
                let judgement = definition.judge(&saga, now);
                counts.add(definition, &saga, judgement.as_ref());
                let Some(judgement) =
                    judgement.filter(|judgement| self.matches_test_filter(judgement))
                else {
                    return;
                };

                let row = StuckSaga::new(definition, saga, judgement);
                counts.unreadable += u64::from(!row.saga.problems.is_empty());
                stuck_keys.insert((row.kind.clone(), row.saga.saga_id.clone()));
                let probed = last_probes.find(&row);
                totals.add(&row, probed);
                let tier = if puts_worst_first {
                    row.severity_tier(probed)
                } else {
                    0
                };
                collector.add(sort_key(&row, tier), row);
            })
            .await?;
        ids.finish(context.console, query_status);

        let mut page = collector.page_mut();
        let columns = context.console.layout().select_columns(&KIND)?;
        if columns.needs(ColumnLookup::SagaNeed) {
            for definition in &definitions {
                let of_kind = page.iter_mut().filter(|row| row.kind == definition.name);
                add_needs(context, definition, of_kind.map(|row| &mut **row).collect()).await?;
            }
        }
        let replay = suggest_replay(context, &page).await?;
        let suggestions = suggest_for_page(&page, &definitions, replay);
        let needs = page.iter().filter_map(|row| row.need.as_ref());
        let probed_at = needs.filter_map(|need| need.probed_at).min();

        let headline = (query_status == ExitStatus::Ok).then(|| totals.describe());
        let shown_count = collector.print(context, &KIND, &counts.summary(), headline)?;
        context.console.suggest(suggestions);
        if let Some(at) = probed_at {
            let when = context.console.layout().format_past(at);
            let note = format!("The NEEDS column uses the last probes by `reconcile` ({when}).");
            context.console.note(&note);
        }
        for note in counts.notes(&definitions) {
            context.console.note(&note);
        }
        sources::note_unreadable(context, counts.unreadable);
        note_failed_refunds(context, &definitions, &stuck_keys).await?;

        Ok(if query_status == ExitStatus::Ok {
            self.page.exit_status(context, shown_count)
        } else {
            query_status
        })
    }

    fn matches_test_filter(&self, judgement: &SagaJudgement) -> bool {
        let is_wanted = |test: StuckCriterion| {
            self.tests.is_empty() || self.tests.iter().any(|name| name == test.name())
        };
        judgement
            .reasons
            .iter()
            .any(|reason| is_wanted(reason.criterion))
    }
}

impl StuckSaga {
    pub fn new(definition: &SagaDefinition, saga: Saga, judgement: SagaJudgement) -> Self {
        Self {
            kind: definition.name.clone(),
            status: definition.status(&saga),
            next_step: definition
                .is_library_saga()
                .then(|| library::stuck_advice(&saga, false)),
            saga,
            judgement,
            need: None,
        }
    }
}

/// Finds out what each of these sagas of one kind needs.
pub async fn add_needs(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    rows: Vec<&mut StuckSaga>,
) -> Result<()> {
    let sagas = Vec::from_iter(rows.iter().map(|row| &row.saga));
    let needs = needs::find(context, definition, &sagas).await?;
    for (row, need) in rows.into_iter().zip(needs) {
        row.need = Some(need);
    }
    Ok(())
}

/// Mentions the refunds that never arrived for sagas that aren't listed, usually because the
/// compensation has ended them. An empty list would otherwise say that nobody is owed money.
async fn note_failed_refunds(
    context: &mut Context<'_>,
    definitions: &[SagaDefinition],
    listed: &BTreeSet<SagaKey>,
) -> Result<()> {
    if !context.console.layout().shows_screen() {
        return Ok(());
    }

    for SagaDefinition { name, .. } in definitions.iter().filter(|it| it.compensate.is_some()) {
        let read = async |tx: &mut ReadTx<'_>| repairs::find_failed_compensations(tx, name).await;
        let mut ids = context.store.read(read).await?;
        ids.retain(|id| !listed.contains(&(name.clone(), id.clone())));
        if !ids.is_empty() {
            let sagas = counted(ids.len(), "saga that isn't", "sagas that aren't");
            let reconcile = command!("reconcile {} --dry-run", quote(name));
            context.console.warn(&format!(
                "the compensation of {sagas} listed here has failed. See {reconcile}"
            ));
        }
    }
    Ok(())
}

/// Suggests replaying the dead letters that the sagas wait for, if that is the advice about them.
async fn suggest_replay(
    context: &mut Context<'_>,
    page: &[&mut StuckSaga],
) -> Result<Option<NextStep>> {
    let needs = page.iter().filter_map(|row| row.need.as_ref());
    let candidates: Vec<(&SagaNeed, Uuid)> = needs
        .filter(|need| {
            need.advise_on_replay(None)
                .is_some_and(|it| it.recommends_replay())
        })
        .filter_map(|need| Some((need, need.message_id()?)))
        .take(MAX_SUGGESTED_IDS)
        .collect();
    if candidates.is_empty() || !context.console.layout().is_human_readable() {
        return Ok(None);
    }

    let read = async |tx: &mut ReadTx<'_>| Ok(tx.capabilities().service.clone());
    let service = context.store.read(read).await?;
    let letters = Vec::from_iter(candidates.iter().map(|(_, id)| (service.clone(), *id)));
    let previews = preview_replays(context, &letters).await?;

    let replay_step = |action, purpose| {
        let advised = candidates.iter().filter(|(need, id)| {
            let preview = previews.get(id);
            let advice = preview.and_then(|it| need.advise_on_replay(it.hazard()));
            advice.is_some_and(|advice| advice.actions.contains(&action))
        });
        let ids = Vec::from_iter(advised.map(|(_, id)| id.to_string())).join(" ");
        (!ids.is_empty()).then(|| NextStep::new(&command!("replay {ids}"), purpose))
    };
    let ready = replay_step(LetterAction::Replay, "replay what blocks them");
    // Only a prompt can ask about order.
    if ready.is_some() || !context.console.is_interactive() {
        return Ok(ready);
    }
    Ok(replay_step(
        LetterAction::DecideOnOrder,
        "replay what blocks them, if it may be late",
    ))
}

/// Suggests the first saga that nobody has postponed, the replays that sagas need, and `reconcile`
/// for the sagas whose messages can't help them.
fn suggest_for_page(
    page: &[&mut StuckSaga],
    definitions: &[SagaDefinition],
    replay: Option<NextStep>,
) -> Vec<NextStep> {
    // A failed compensation may still be refunded. Of the postponed sagas, those that wait for a fix
    // leave the least to do.
    let first = page.iter().min_by_key(|row| {
        let postponed = row.need.as_ref().filter(|need| need.is_postponed());
        let status = row.need.as_ref().map_or(row.status, |need| need.status);
        (
            postponed.is_some(),
            status != SagaStatus::CompensationFailed,
            postponed.is_some_and(|need| need.kind == NeedKind::Fix),
        )
    });
    let mut steps = Vec::from_iter(first.map(|row| {
        let id = quote(&row.saga.saga_id);
        let has_probes = |it: &SagaDefinition| it.name == row.kind && !it.probes.is_empty();
        let has_failed = |need: &SagaNeed| need.status == SagaStatus::CompensationFailed;
        // `saga show` would only lead there too.
        if row.need.as_ref().is_some_and(has_failed) && definitions.iter().any(has_probes) {
            NextStep::new(
                &command!("saga probe {id}"),
                "see whether a refund is still owed",
            )
        } else if let Some(replay) = row.need.as_ref().and_then(needs::suggest_tick_replay) {
            replay
        } else {
            NextStep::new(&command!("saga show {id}"), "see what to do")
        }
    }));

    steps.extend(replay);

    for definition in definitions {
        let is_automatic = definition
            .repair
            .is_some_and(|policy| policy != RepairPolicy::Human);
        let may_be_repaired = |row: &&mut StuckSaga| {
            row.kind == definition.name
                && row.status == SagaStatus::Running
                && row.need.as_ref().is_none_or(|need| need.message.is_none())
        };
        if is_automatic && page.iter().any(may_be_repaired) {
            let reconcile = command!("reconcile {}", quote(&definition.name));
            // `saga show` would only lead there too.
            let position = if first.is_some_and(may_be_repaired) {
                0
            } else {
                steps.len()
            };
            steps.insert(position, NextStep::new(&reconcile, "see which to repair"));
        }
    }
    steps
}

/// Sorts the longest stuck first. Sagas that are stuck for an unknown time come last.
fn sort_key(row: &StuckSaga, tier: u8) -> SagaSortKey {
    SagaSortKey {
        order: "stuck".to_owned(),
        tier,
        rank: row
            .judgement
            .stuck_since()
            .map_or(i64::MAX, |since| since.to_pg_micros()),
        kind: row.kind.clone(),
        saga_id: row.saga.saga_id.clone(),
    }
}

impl StuckCounts {
    fn add(&mut self, definition: &SagaDefinition, saga: &Saga, judgement: Option<&SagaJudgement>) {
        self.examined += 1;
        let Some(judgement) = judgement else {
            if definition.status(saga) == SagaStatus::Unknown {
                *self
                    .unknown_status
                    .entry(definition.name.clone())
                    .or_default() += 1;
            }
            return;
        };

        if !judgement.reasons.is_empty() {
            self.stuck += 1;
        }
        if judgement.is_slow {
            self.slow += 1;
        }

        for reason in &judgement.reasons {
            *self.by_test.entry(reason.criterion).or_default() += 1;
        }
        for &test in &judgement.unknown_criteria {
            *self
                .untested
                .entry((test, definition.name.clone()))
                .or_default() += 1;
        }
    }

    fn summary(&self) -> Summary {
        let untested_count = |wanted: StuckCriterion| {
            self.untested
                .iter()
                .filter(|((test, _), _)| *test == wanted)
                .map(|(_, count)| count)
                .sum::<i64>()
        };

        let mut summary = Summary::new();
        summary.insert("looked_at".to_owned(), json!(self.examined));
        summary.insert("stuck".to_owned(), json!(self.stuck));
        for test in StuckCriterion::ALL {
            let count = self.by_test.get(&test).copied().unwrap_or(0);
            summary.insert(format!("by_{}", test.name()), json!(count));
        }
        summary.insert("slow".to_owned(), json!(self.slow));
        for test in StuckCriterion::ALL {
            summary.insert(
                format!("{}_unknown", test.name()),
                json!(untested_count(test)),
            );
        }
        let unknown_status_count: i64 = self.unknown_status.values().sum();
        summary.insert("standing_unknown".to_owned(), json!(unknown_status_count));
        summary
    }

    /// Explains what could not be determined, and why.
    fn notes(&self, definitions: &[SagaDefinition]) -> Vec<String> {
        let find_definition = |name: &str| {
            definitions
                .iter()
                .find(|definition| definition.name == name)
        };

        let mut notes = Vec::new();
        if self.slow > 0 {
            notes.push(format!(
                "{} but still making progress.",
                counted(
                    self.slow,
                    "more saga is past its SLA",
                    "more sagas are past their SLA"
                )
            ));
        }

        for (name, count) in &self.unknown_status {
            let sagas = counted(*count, "saga has", "sagas have");
            let is_library_saga =
                find_definition(name).is_some_and(SagaDefinition::is_library_saga);
            notes.push(if is_library_saga {
                format!(
                    "Can't tell whether {sagas} ended, because {name} documents lack a `Status`."
                )
            } else {
                format!(
                    "Can't tell whether {sagas} ended. List the final states in `terminal` of \
                     [saga.{name}], or return a `terminal` column from its query."
                )
            });
        }

        for ((test, name), count) in &self.untested {
            let why = why_untested(*test, find_definition(name));
            notes.push(format!(
                "The {} test could not run on {} of [saga.{name}], because {why}.",
                test.name(),
                counted(*count, "saga", "sagas")
            ));
        }

        notes
    }
}

fn why_untested(test: StuckCriterion, definition: Option<&SagaDefinition>) -> &'static str {
    let lacks_sla = definition.is_some_and(|definition| definition.sla.is_none());
    let lacks_no_progress =
        definition.is_some_and(|definition| definition.no_progress_limit.is_none());
    match test {
        StuckCriterion::Age if lacks_sla => "no deadline is set and `sla` is not configured",
        StuckCriterion::Age => "neither deadline nor started_at is set",
        StuckCriterion::Progress if lacks_no_progress => "`no_progress` is not configured",
        StuckCriterion::Progress => "updated_at is not set and progress is not a timestamp",
        StuckCriterion::State => "no state is set",
    }
}

pub struct StuckSaga {
    pub kind: String,
    pub saga: Saga,
    pub status: SagaStatus,
    pub judgement: SagaJudgement,
    pub next_step: Option<&'static str>,
    /// `None` until [`add_needs`] has found it.
    pub need: Option<SagaNeed>,
}

fn test_names_cell(tests: impl Iterator<Item = StuckCriterion>) -> Cell {
    Cell::List(tests.map(|test| test.name().to_owned()).collect())
}

fn reasons_cell(row: &StuckSaga) -> Cell {
    let reasons = &row.judgement.reasons;
    Cell::List(reasons.iter().map(|reason| reason.why.clone()).collect())
}

pub static KIND: ReportKind<StuckSaga> = ReportKind {
    name: "stuck-sagas",
    version: 1,
    doc: "One unfinished saga that at least one test reports as stuck",
    columns: &fields!(|row| {
        /// saga name: NAME in [saga.NAME], or a library saga's SagaName
        saga: row.kind,
        /// saga id
        [no_truncate] saga_id: row.saga.saga_id,
        /// its state, as named by the service
        state: row.saga.state,
        /// the tests it fails: age (past its deadline, or past the SLA without progress), progress
        /// (no recent progress), state (a dead end, abandoned, or without a watchdog)
        tests: test_names_cell(row.judgement.reasons.iter().map(|reason| reason.criterion)),
        /// when it became stuck
        since: row.judgement.stuck_since(),
        /// money at risk, as an exact decimal string
        [align_right] amount: row.saga.amount.map(|amount| amount.to_string()),
        /// the currency of the amount
        currency: row.saga.currency,
        /// its progress, as returned by the query
        progress: row.saga.progress,
        /// when it started
        started_at: row.saga.started_at,
        /// when it last changed
        updated_at: row.saga.updated_at,
        /// when it must finish
        [future_time] deadline: row.saga.deadline,
        /// the version that the next update must match
        version: row.saga.version,
        /// the tests that could not run
        unknown: test_names_cell(row.judgement.unknown_criteria.iter().copied()),
        /// values in its row that could not be read
        odd: unreadable_values_cell(&row.saga),
        /// why it is stuck
        [no_truncate] why: reasons_cell(row),
        /// recommended action (library sagas only)
        [no_truncate] next: row.next_step,
        /// what it needs next: replay, fix, refund, decision or time
        [requires_lookup(ColumnLookup::SagaNeed)]
        needs: row.need.as_ref().map(|need| need.kind.name()),
        /// the unfinished message or dead letter that it waits for
        [requires_lookup(ColumnLookup::SagaNeed)]
        waits_for: row.need.as_ref().and_then(SagaNeed::message_id),
    }),
    id: "saga_id",
    shape: ReportShape::Table(TABLE),
    summary: &[
        ("looked_at", "how many sagas the queries returned"),
        ("stuck", "number of stuck sagas, including those not shown"),
        ("by_age", "sagas that fail the age test"),
        ("by_progress", "sagas that fail the progress test"),
        ("by_state", "sagas that fail the state test"),
        (
            "slow",
            "sagas past their SLA that are still making progress, and so pass the age test",
        ),
        ("age_unknown", "sagas whose age could not be tested"),
        (
            "progress_unknown",
            "sagas whose progress could not be tested",
        ),
        ("state_unknown", "sagas whose state could not be tested"),
        (
            "standing_unknown",
            "sagas that may or may not have ended; these are not listed",
        ),
    ],
};

//! `whizbang stream blocked ID`: explains why a stream's head doesn't run, which messages wait
//! behind it, and which remedies would help.

use std::sync::Arc;
use std::time::Duration;

use serde_json::json;
use uuid::Uuid;

pub use super::lane_report::KIND;
use super::lane_report::LaneReport;
use super::queue::rejection_steps;
use super::screen::StreamScreen;
use crate::base::ids::IdSpace;
use crate::base::sentences::as_clause;
use crate::domain::claim_window::CrowdedQueue;
use crate::domain::diagnosis::{HealthTopic, LaneDiagnosis, LaneStatus};
use crate::domain::filter::MessageFilter;
use crate::domain::judgement::{ClassFilter, Judgement};
use crate::domain::postponement::Operator;
use crate::domain::tables::WorkTable;
use crate::error::{ExitStatus, Result};
use crate::flags::filters::judge_for;
use crate::flags::ids::lookup_status;
use crate::output::format::{ColumnLookup, InService, Layout, NextStep, Screen, Summary};
use crate::output::terminal::Console;
use crate::reporting::answer::{draw_answer, interleave_steps, show_answer};
use crate::reporting::lanes::{DEFAULT_SEARCH, diagnose_lanes};
use crate::reporting::other_ids;
use crate::reporting::outcome_links::resume_step;
use crate::reporting::partial_reads::needs_all_rows;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::waves::find_replays;
use crate::store::service::messages::rejections;
use crate::store::service::streams::{
    self, DiagnosisSubject, ResolvedStream, StreamFacts, StreamScanLimit,
};

/// Selects lanes of the stream. An empty list allows any value.
#[derive(Default)]
pub struct LaneFilter {
    pub tables: Vec<WorkTable>,
    /// Matched against the error of the lane's subject row.
    pub classes: ClassFilter,
    /// Whether to exit with 12 if `stream blocked` would list one of these lanes.
    pub fail_if_found: bool,
}

/// Explains the stream that `id` belongs to, in each selected service that has it.
pub async fn run(
    context: &mut Context<'_>,
    id: Uuid,
    scan_limit: Option<Duration>,
    filter: &LaneFilter,
) -> Result<ExitStatus> {
    let search = StreamScanLimit {
        scan_limit: scan_limit
            .unwrap_or(DEFAULT_SEARCH.scan_limit)
            .min(context.store.timeouts().statement),
        is_explicit: scan_limit.is_some(),
    };
    let columns = context.console.layout().select_columns(&KIND)?;
    let verdict_filter = MessageFilter {
        classes: filter.classes.clone(),
        judge: judge_for(&filter.classes, &context.settings)?,
        ..MessageFilter::default()
    };
    let needs_verdicts = shows_screen(context)
        || columns.needs(ColumnLookup::Verdict)
        || verdict_filter.has_client_side_conditions();

    let reader = context.reader();
    let examine = async |tx: &mut ReadTx<'_>| {
        let tables = &filter.tables;
        let mut diagnosis = examine(
            tx,
            id,
            search,
            tables,
            &verdict_filter,
            needs_verdicts,
            &reader,
        )
        .await?;
        let mut heads = diagnosis.lanes.iter().filter_map(|it| it.0.subject_row());
        let head = heads.find(|head| head.table == WorkTable::Outbox);
        let parks = diagnosis
            .lanes
            .iter()
            .filter_map(|it| it.0.deliberate_park());
        let parks = parks.map(|park| park.operation_id).collect();
        if let Some(head) = head
            && (head.is_rejected_by_broker() || rejections::has_park_of_trial(tx, parks).await?)
        {
            let messages = rejections::fetch_messages(tx, &reader).await?;
            diagnosis.rejection_steps =
                rejection_steps(&messages, Some(head.message_id), &diagnosis.service);
        }
        if let Some(head) = head.filter(|head| head.is_in_wave()) {
            let replays = find_replays(tx, head.stream_id).await?;
            diagnosis.wave_steps = replays.into_iter().map(resume_step).collect();
        }
        if filter.fail_if_found {
            diagnosis.is_listed = diagnosis.find_in_list(tx, id, search).await?;
        }
        Ok(diagnosis)
    };
    let diagnoses = context.store.read_each(examine).await?;
    print(context, id, filter, &diagnoses).await
}

/// Answers `--oldest` when there is nothing to explain.
pub(super) fn report_nothing_waiting(context: &mut Context<'_>) -> Result<ExitStatus> {
    let answer = "No waiting messages are ready to run.";
    if !context.console.layout().shows_screen() {
        context.console.note(answer);
    }

    show_answer(context, &KIND, &[], &summary(0, &[]), Vec::new(), |_| {
        Screen::with_headline(answer)
    })
}

/// The diagnosis of the stream in one service.
pub(super) struct StreamDiagnosis {
    pub service: String,
    pub resolved: ResolvedStream,
    /// The lanes, each with the judgement of its subject's error.
    pub lanes: Vec<(LaneDiagnosis, Option<Judgement>)>,
    /// The searches that didn't finish.
    pub gaps: Vec<String>,
    /// Whether the service has the id, or might have it because a search didn't finish.
    is_known: bool,
    /// Whether the list of blocked streams has one of the lanes. Only `--fail-if-found` asks.
    is_listed: bool,
    /// Problems of the service as a whole.
    pub problems: Vec<String>,
    /// The queues of these lanes that blocked messages have stopped, or can stop.
    pub crowded_queues: Vec<CrowdedQueue>,
    /// The steps after a rejected publish, once some messages have been parked.
    pub rejection_steps: Vec<NextStep>,
    /// The command that takes over the waves of a replay.
    pub wave_steps: Vec<NextStep>,
}

impl StreamDiagnosis {
    /// The stream that `id` belongs to, or `None` for a message without one.
    pub fn stream(&self, id: Uuid) -> Option<Uuid> {
        match self.resolved.subject(id) {
            DiagnosisSubject::Stream(stream) => Some(stream),
            DiagnosisSubject::Message(_) => None,
        }
    }

    /// Runs the search of the list, so that both forms of the command agree.
    async fn find_in_list(
        &self,
        tx: &mut ReadTx<'_>,
        id: Uuid,
        search: StreamScanLimit,
    ) -> Result<bool> {
        let lanes = self.lanes.iter().map(|(lane, _)| lane);
        let Some(stream) = self.stream(id).filter(|_| !self.lanes.is_empty()) else {
            return Ok(self.has_blocked_lane());
        };

        let filter = streams::BlockedFilter {
            tables: lanes.map(|lane| lane.lane.table).collect(),
            streams: Some(vec![stream]),
            scan_limit: Some(search.scan_limit),
            ..streams::BlockedFilter::default()
        };
        let circumstances = streams::fetch_circumstances(tx).await?;
        let listed = streams::find_blocked(tx, &filter, None, &circumstances, 1).await?;
        Ok(!listed.lanes.is_empty() || !listed.gaps.is_empty() && self.has_blocked_lane())
    }

    fn has_blocked_lane(&self) -> bool {
        self.lanes.iter().any(|(lane, _)| is_blocked(lane))
    }

    fn abbreviate_ids(&self, id: Uuid, console: &mut Console) {
        console.abbreviate(IdSpace::Messages, self.queued_ids(id));
        let parks = self
            .lanes
            .iter()
            .filter_map(|(lane, _)| lane.deliberate_park().or(lane.lost_park()));
        console.abbreviate(IdSpace::Operations, parks.map(|park| park.operation_id));
    }

    /// The ids that a search of the queues and dead letters finds by their short form.
    fn queued_ids(&self, id: Uuid) -> Vec<Uuid> {
        let mut ids = Vec::new();
        for (lane, _) in &self.lanes {
            let followers = lane.first_followers.iter().map(|(row, _)| row);
            let rows = lane.subject_row().into_iter().chain(followers);
            ids.extend(rows.map(|row| row.message_id));
            ids.extend(lane.is_about(id).then_some(id));
        }

        if !ids.is_empty() || self.resolved.dead_letters > 0 {
            ids.extend(self.stream(id));
        }
        ids.extend(self.crowded_queues.iter().map(|queue| queue.largest_stream));
        ids
    }

    fn to_reports(&self, id: Uuid, is_human_readable: bool) -> Vec<InService<LaneReport>> {
        let mut lanes = self.lanes.clone();
        lanes.sort_by(|(a, _), (b, _)| (a.status, &a.lane).cmp(&(b.status, &b.lane)));

        // A user who asked about one message doesn't need the healthy lanes of its stream.
        if is_human_readable && lanes.iter().any(|(lane, _)| lane.is_about(id)) {
            lanes.retain(|(lane, _)| lane.is_about(id) || is_blocked(lane));
        }

        let to_report = |(diagnosis, judgement)| {
            let report = LaneReport {
                stream: self.stream(id),
                diagnosis,
                judgement,
            };
            InService::new(&self.service, report)
        };
        lanes.into_iter().map(to_report).collect()
    }
}

/// Prints the diagnoses of all services together.
async fn print(
    context: &mut Context<'_>,
    id: Uuid,
    filter: &LaneFilter,
    diagnoses: &[StreamDiagnosis],
) -> Result<ExitStatus> {
    let is_human_readable = context.console.layout().is_human_readable();
    let mut rows = Vec::new();
    let mut gaps = Vec::new();
    let mut dead_letter_count = 0;
    for diagnosis in diagnoses {
        for warning in diagnosis.problems.iter().chain(&diagnosis.gaps) {
            context.console.warn(warning);
        }
        diagnosis.abbreviate_ids(id, context.console);
        let step_count = diagnosis.rejection_steps.len();
        context.console.make_room_for_steps(step_count);

        rows.extend(diagnosis.to_reports(id, is_human_readable));
        gaps.extend_from_slice(&diagnosis.gaps);
        dead_letter_count += diagnosis.resolved.dead_letters;
    }

    let screens: Vec<StreamScreen<'_>> = diagnoses
        .iter()
        .filter(|diagnosis| diagnosis.is_known)
        .map(|diagnosis| StreamScreen::new(id, filter, diagnosis))
        .collect();
    let steps = interleave_steps(screens.iter().map(StreamScreen::next_steps));
    let summary = summary(dead_letter_count, &gaps);
    let draw = |layout: &Layout| {
        let mut screen = Screen::default();
        for stream in &screens {
            screen.gap().append(stream.draw(layout));
        }
        screen
    };
    let status = if shows_screen(context) {
        draw_answer(context, steps, draw)?;
        context.list_exit_status(rows.len() as u64)
    } else {
        show_answer(context, &KIND, &rows, &summary, steps, draw)?
    };

    // Warn about an unknown id, so that a typo isn't mistaken for a healthy stream.
    if screens.is_empty() {
        let explanation = other_ids::explain(context, id).await?;
        context.console.warn(&explanation);
        let any_found = false;
        let any_unknown = true;
        return Ok(lookup_status(status, any_found, any_unknown));
    }

    if !shows_screen(context) {
        for note in screens.iter().flat_map(StreamScreen::notes_for_report) {
            context.console.note(&note);
        }
    }
    let is_undecided = !gaps.is_empty() && !diagnoses.iter().any(StreamDiagnosis::has_blocked_lane);
    Ok(if diagnoses.iter().any(|diagnosis| diagnosis.is_listed) {
        ExitStatus::Found
    } else if is_undecided && needs_all_rows(context) {
        ExitStatus::Partial
    } else {
        status
    })
}

/// Whether to draw the screen. Here `--wide` only adds to it, because the report has too many
/// fields to read.
fn shows_screen(context: &Context<'_>) -> bool {
    let layout = context.console.layout();
    layout.is_human_readable()
        && layout.columns.is_none()
        && (!layout.wide || context.fleet_member().is_none())
}

/// The summary of [`KIND`].
fn summary(dead_letter_count: i64, gaps: &[String]) -> Summary {
    let mut summary = Summary::new();
    summary.insert("dead_letters".to_owned(), json!(dead_letter_count));
    summary.insert("not_searched".to_owned(), json!(gaps));
    summary
}

/// Examines the stream in one service.
async fn examine(
    tx: &mut ReadTx<'_>,
    id: Uuid,
    search: StreamScanLimit,
    tables: &[WorkTable],
    verdict_filter: &MessageFilter,
    needs_verdicts: bool,
    reader: &Operator,
) -> Result<StreamDiagnosis> {
    let service = tx.capabilities().service.clone();
    let StreamFacts {
        resolved,
        circumstances,
        checkup,
        mut lanes,
        gaps,
    } = streams::examine(tx, id, search).await?;

    // A schedule or a cursor may be the only trace of a stream.
    let has_trace = checkup
        .affected_topics
        .iter()
        .any(|topic| matches!(topic, HealthTopic::Schedules | HealthTopic::Rewinds));
    let is_known = has_trace || resolved.is_found() || !lanes.is_empty() || !gaps.is_empty();

    lanes.retain(|facts| tables.is_empty() || tables.contains(&facts.lane.table));
    let lanes = diagnose_lanes(
        tx,
        lanes,
        &circumstances,
        verdict_filter,
        needs_verdicts,
        reader,
    )
    .await?;

    let mut crowded_queues = circumstances.crowded_queues;
    crowded_queues.retain(|queue| lanes.iter().any(|(lane, _)| lane.lane.table == queue.table));

    // A lane that is starved names the queue as its reason.
    let mut problems = checkup.notes;
    for description in crowded_queues.iter().map(CrowdedQueue::describe) {
        if !lanes
            .iter()
            .any(|(lane, _)| lane.reasons.contains(&description))
        {
            problems.push(as_clause(&description));
        }
    }

    Ok(StreamDiagnosis {
        service,
        resolved,
        lanes,
        gaps,
        is_known,
        is_listed: false,
        problems,
        crowded_queues,
        rejection_steps: Vec::new(),
        wave_steps: Vec::new(),
    })
}

/// Draws the screen of `stream blocked --oldest`. Returns `None` if no message is waiting.
pub async fn draw_oldest(context: &mut Context<'_>) -> Result<Option<Screen>> {
    let verdict_filter = MessageFilter {
        judge: Arc::clone(context.settings.judge.or_default()),
        ..MessageFilter::default()
    };
    let reader = context.reader();
    let read = async |tx: &mut ReadTx<'_>| {
        let Some(oldest) = streams::find_oldest(tx, &[]).await? else {
            return Ok(None);
        };

        let id = oldest.message_id;
        let needs_verdicts = true;
        let diagnosis = examine(
            tx,
            id,
            DEFAULT_SEARCH,
            &[],
            &verdict_filter,
            needs_verdicts,
            &reader,
        )
        .await?;
        Ok(Some((id, diagnosis)))
    };
    let Some((id, diagnosis)) = context.store.read(read).await? else {
        return Ok(None);
    };

    let console = &mut *context.console;
    diagnosis.abbreviate_ids(id, console);
    let filter = LaneFilter::default();
    Ok(Some(
        StreamScreen::new(id, &filter, &diagnosis).draw(console.layout()),
    ))
}

fn is_blocked(lane: &LaneDiagnosis) -> bool {
    matches!(lane.status, LaneStatus::Blocked | LaneStatus::Stalled)
}

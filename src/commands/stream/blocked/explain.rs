//! `whizbang stream blocked ID`: explains why a stream's head doesn't run, which messages wait
//! behind it, and which remedies would help.

use std::time::Duration;

use serde_json::json;
use uuid::Uuid;

pub use super::lane_report::KIND;
use super::lane_report::{LaneReport, remedy_lines, useful_remedies};
use crate::base::text::counted;
use crate::domain::diagnosis::{HealthTopic, LaneDiagnosis, LaneStatus, diagnose};
use crate::domain::filter::MessageFilter;
use crate::domain::judgement::{Judgement, Verdict};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::{ExitStatus, Result};
use crate::flags::filters::judge_for;
use crate::flags::ids::lookup_status;
use crate::invocation::suggest::command;
use crate::output::format::{ColumnLookup, InService, Summary};
use crate::reporting::other_ids;
use crate::reporting::verdicts::judge_rows;
use crate::session::context::Context;
use crate::settings::Settings;
use crate::store::ReadTx;
use crate::store::service::streams::{
    self, DiagnosisSubject, ResolvedStream, StreamFacts, StreamScanLimit,
};

/// Default timeout for an unindexed search.
const DEFAULT_SCAN_LIMIT: Duration = Duration::from_secs(2);

/// Selects lanes of the stream. An empty list allows any value.
pub struct LaneFilter {
    pub tables: Vec<WorkTable>,
    /// Matched against the verdict on the lane's subject row.
    pub verdicts: Vec<Verdict>,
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
            .unwrap_or(DEFAULT_SCAN_LIMIT)
            .min(context.store.timeouts().statement),
        is_explicit: scan_limit.is_some(),
    };
    let columns = context.console.layout().select_columns(&KIND)?;
    let verdict_filter = MessageFilter {
        verdicts: filter.verdicts.clone(),
        judge: judge_for(&filter.verdicts, &context.settings)?,
        ..MessageFilter::default()
    };
    let needs_verdicts =
        columns.needs(ColumnLookup::Verdict) || verdict_filter.has_client_side_conditions();

    let examine = async |tx: &mut ReadTx<'_>| {
        examine(
            tx,
            id,
            search,
            &filter.tables,
            &verdict_filter,
            needs_verdicts,
        )
        .await
    };
    let diagnoses = context.store.read_each(examine).await?;

    let is_human_readable = context.console.layout().is_human_readable();
    let mut explanation = StreamExplanation::default();
    for diagnosis in diagnoses {
        explanation.add(id, diagnosis, is_human_readable);
    }
    explanation.print(context, id, &filter.tables).await
}

/// The diagnosis of the stream in one service.
struct StreamDiagnosis {
    service: String,
    resolved: ResolvedStream,
    lanes: Vec<(LaneDiagnosis, Option<Judgement>)>,
    /// The searches that didn't finish.
    gaps: Vec<String>,
    /// Whether the service has the id, or might have it because a search didn't finish.
    is_known: bool,
    /// Problems of the service as a whole.
    problems: Vec<String>,
}

/// The diagnoses of all services together.
#[derive(Default)]
struct StreamExplanation {
    rows: Vec<InService<LaneReport>>,
    /// A description of the id from each service where it isn't a stream's id.
    id_descriptions: Vec<String>,
    problems: Vec<String>,
    gaps: Vec<String>,
    dead_letter_count: i64,
    is_known: bool,
    /// Whether the id names a message that is waiting.
    is_waiting: bool,
}

impl StreamExplanation {
    fn add(&mut self, id: Uuid, diagnosis: StreamDiagnosis, is_human_readable: bool) {
        let resolved = &diagnosis.resolved;
        self.id_descriptions.extend(describe_id(id, resolved));
        self.problems.extend(diagnosis.problems);
        self.gaps.extend(diagnosis.gaps);
        self.dead_letter_count += resolved.dead_letters;
        self.is_known |= diagnosis.is_known;

        let mut lanes = diagnosis.lanes;
        lanes.sort_by(|(a, _), (b, _)| (a.status, &a.lane).cmp(&(b.status, &b.lane)));

        let has_message =
            |lane: &LaneDiagnosis| lane.requested_row_state.is_some() || has_subject(lane, id);
        if lanes.iter().any(|(lane, _)| has_message(lane)) {
            self.is_waiting = true;
            // A user who asked about one message doesn't need the healthy lanes of its stream.
            if is_human_readable {
                lanes.retain(|(lane, _)| has_message(lane) || is_blocked(lane));
            }
        }

        let stream = match resolved.subject(id) {
            DiagnosisSubject::Stream(stream) => Some(stream),
            DiagnosisSubject::Message(_) => None,
        };
        for (lane, judgement) in lanes {
            let report = LaneReport {
                stream,
                diagnosis: lane,
                judgement,
            };
            self.rows.push(InService::new(&diagnosis.service, report));
        }
    }

    async fn print(
        self,
        context: &mut Context<'_>,
        id: Uuid,
        tables: &[WorkTable],
    ) -> Result<ExitStatus> {
        for warning in self.problems.iter().chain(&self.gaps) {
            context.console.warn(warning);
        }
        if self.is_known && self.rows.is_empty() {
            context
                .console
                .note(&self.describe_empty_stream(id, tables));
        }

        let status = context.emit(
            &KIND,
            &self.rows,
            &summary(self.dead_letter_count, &self.gaps),
        )?;

        // Warn about an unknown id, so that a typo isn't mistaken for a healthy stream.
        if !self.is_known {
            let explanation = other_ids::explain(context, id).await?;
            context.console.warn(&explanation);
            let any_found = false;
            let any_unknown = true;
            return Ok(lookup_status(status, any_found, any_unknown));
        }

        for description in &self.id_descriptions {
            context.console.note(description);
        }
        if self.is_waiting {
            context.suggest(&command!("message report {id}"), "report for a ticket");
        }
        if self.dead_letter_count > 0 {
            let dead_letters = counted(self.dead_letter_count, "dead letter", "dead letters");
            context.suggest(
                &command!("stream show {id}"),
                format!("the stream also has {dead_letters}"),
            );
        }
        Ok(status)
    }

    fn describe_empty_stream(&self, id: Uuid, tables: &[WorkTable]) -> String {
        if !tables.is_empty() {
            let names: Vec<&str> = tables.iter().map(|table| table.name()).collect();
            let names = names.join(" or ");
            format!("no {names} messages are waiting in the stream for {id}")
        } else if self.problems.is_empty() {
            format!("the stream for {id} is not stuck: no messages are waiting")
        } else {
            format!("no messages are waiting in the stream for {id}")
        }
    }
}

/// The summary of [`KIND`].
pub(super) fn summary(dead_letter_count: i64, gaps: &[String]) -> Summary {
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
) -> Result<StreamDiagnosis> {
    let service = tx.capabilities().service.clone();
    let StreamFacts {
        resolved,
        circumstances,
        checkup,
        lanes,
        gaps,
    } = streams::examine(tx, id, search).await?;

    // A schedule or a cursor may be the only trace of a stream.
    let has_trace = checkup
        .affected_topics
        .iter()
        .any(|topic| matches!(topic, HealthTopic::Schedules | HealthTopic::Rewinds));
    let is_known = has_trace || resolved.is_found() || !lanes.is_empty() || !gaps.is_empty();

    let lanes = lanes
        .into_iter()
        .filter(|facts| tables.is_empty() || tables.contains(&facts.lane.table))
        .map(|facts| diagnose(facts, &circumstances, Some(&service)))
        .collect();
    let lanes = judge_lanes(tx, verdict_filter, needs_verdicts, lanes).await?;

    Ok(StreamDiagnosis {
        service,
        resolved,
        lanes,
        gaps,
        is_known,
        problems: checkup.notes,
    })
}

/// Explains why a stream's messages wait in this table, and gives the best remedy.
///
/// Returns no lines if nothing blocks the stream. If `id` is a message, that message is explained
/// even if it blocks no other.
pub async fn fetch_advice(
    tx: &mut ReadTx<'_>,
    id: Uuid,
    table: WorkTable,
    settings: &Settings,
) -> Result<Vec<String>> {
    let verdict_filter = MessageFilter {
        judge: judge_for(&[], settings)?,
        ..MessageFilter::default()
    };
    let search = StreamScanLimit {
        scan_limit: DEFAULT_SCAN_LIMIT,
        is_explicit: false,
    };
    let needs_verdicts = true;
    let diagnosis = examine(tx, id, search, &[table], &verdict_filter, needs_verdicts).await?;

    let mut lines = Vec::new();
    for (lane, _) in &diagnosis.lanes {
        if !is_blocked(lane) && !has_subject(lane, id) {
            continue;
        }

        lines.push(lane.summary.clone());
        lines.extend(lane.explanation.clone());
        let best = useful_remedies(lane).find(|remedy| remedy.command.is_some());
        if let Some(remedy) = best {
            lines.extend(remedy_lines(remedy));
        }
    }
    Ok(lines)
}

fn is_blocked(lane: &LaneDiagnosis) -> bool {
    matches!(lane.status, LaneStatus::Blocked | LaneStatus::Stalled)
}

fn subject_row(lane: &LaneDiagnosis) -> Option<&WorkRow> {
    lane.subject.as_ref().map(|(facts, _)| &facts.row)
}

/// Whether this message is the subject of the lane's diagnosis.
fn has_subject(lane: &LaneDiagnosis, id: Uuid) -> bool {
    subject_row(lane).is_some_and(|row| row.message_id == id)
}

/// Judges the error of each lane's subject row, and drops the lanes whose verdict the filter
/// excludes.
async fn judge_lanes(
    tx: &mut ReadTx<'_>,
    filter: &MessageFilter,
    needs_verdicts: bool,
    lanes: Vec<LaneDiagnosis>,
) -> Result<Vec<(LaneDiagnosis, Option<Judgement>)>> {
    let subjects: Vec<&WorkRow> = lanes.iter().filter_map(subject_row).collect();
    let mut judged = judge_rows(tx, filter, needs_verdicts, &subjects)
        .await?
        .into_iter();

    let mut admitted = Vec::new();
    for mut lane in lanes {
        let judgement = if lane.subject.is_some() {
            judged.next().and_then(|row| row.judgement)
        } else {
            None
        };
        let verdict = judgement.as_ref().map(|judgement| judgement.verdict);

        lane.rank_remedies(verdict);
        if filter.admits_verdict(verdict) {
            admitted.push((lane, judgement));
        }
    }
    Ok(admitted)
}

/// Describes the object that `id` refers to and its stream. Returns `None` for a stream's id.
fn describe_id(id: Uuid, resolved: &ResolvedStream) -> Option<String> {
    if resolved.is_stream {
        return None;
    }

    let source = resolved.source_table.as_ref()?;
    let kind = match (resolved.dead_letter_id, source.as_str()) {
        (Some(dead_letter_id), _) if dead_letter_id == id => "a dead letter".to_owned(),
        (Some(_), _) => "a dead-lettered message".to_owned(),
        (None, "wh_event_store") => "an event".to_owned(),
        (None, source) => match WorkTable::from_wh_name(source) {
            Some(WorkTable::Perspective) => "an event queued for a projection".to_owned(),
            Some(table) => format!("a message in the {}", table.name()),
            None => format!("a row in {source}"),
        },
    };

    let stream = match resolved.stream_id {
        Some(stream) => format!("in stream {stream}"),
        None => "without a stream, so it neither waits for nor blocks other messages".to_owned(),
    };
    Some(format!("this id is {kind}, {stream}"))
}

//! Diagnoses the queues of a stream, and advises on them, for every screen that explains one.

pub mod draw;

use std::time::Duration;

use crate::domain::diagnosis::{
    LaneDiagnosis, LaneFacts, LaneStep, ServiceCircumstances, advise_on_lane, diagnose,
};
use crate::domain::filter::MessageFilter;
use crate::domain::judgement::Judgement;
use crate::domain::postponement::Operator;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::output::format::NextStep;
use crate::reporting::verdicts::judge_rows;
use crate::store::ReadTx;
use crate::store::service::streams::{self, StreamScanLimit};

/// The limit of an unindexed search, unless the user has set one.
pub const DEFAULT_SEARCH: StreamScanLimit = StreamScanLimit {
    scan_limit: Duration::from_secs(2),
    is_explicit: false,
};

pub fn to_next_step(step: &LaneStep) -> NextStep {
    NextStep {
        line: step.command.clone(),
        purpose: step.purpose.to_owned(),
    }
}

/// Diagnoses the lane that the row is in. `rules` decide the verdict on its error.
pub async fn fetch_lane_of(
    tx: &mut ReadTx<'_>,
    row: &WorkRow,
    rules: &MessageFilter,
    reader: &Operator,
) -> Result<Option<LaneDiagnosis>> {
    let mut stream = streams::examine(tx, row.message_id, DEFAULT_SEARCH).await?;
    stream.lanes.retain(|facts| facts.lane.table == row.table);

    let needs_verdicts = true;
    let lanes = diagnose_lanes(
        tx,
        stream.lanes,
        &stream.circumstances,
        rules,
        needs_verdicts,
        reader,
    )
    .await?;
    let mut lanes = lanes.into_iter().map(|(lane, _)| lane);
    Ok(lanes.find(|lane| lane.is_about(row.message_id)))
}

/// Diagnoses the lanes, each with the judgement of its subject's error. Drops those whose verdict
/// the filter excludes.
pub async fn diagnose_lanes(
    tx: &mut ReadTx<'_>,
    mut lanes: Vec<LaneFacts>,
    circumstances: &ServiceCircumstances,
    filter: &MessageFilter,
    needs_verdicts: bool,
    reader: &Operator,
) -> Result<Vec<(LaneDiagnosis, Option<Judgement>)>> {
    for facts in lanes.iter_mut().flat_map(|lane| &mut lane.rows) {
        facts.recognize_own_park(reader, &tx.capabilities().session_role);
    }
    let lanes = Vec::from_iter(lanes.into_iter().map(|it| diagnose(it, circumstances)));

    let subjects: Vec<&WorkRow> = lanes
        .iter()
        .filter_map(LaneDiagnosis::subject_row)
        .collect();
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
        let class = judgement.as_ref().map(Judgement::class);

        let service = tx.capabilities().service.as_str();
        lane.advice = advise_on_lane(&lane, class, circumstances, Some(service));
        if filter.classes.admits(class) {
            admitted.push((lane, judgement));
        }
    }
    Ok(admitted)
}

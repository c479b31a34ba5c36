//! Checks the number of blocked streams, and how many of them need an operator.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache};
use crate::domain::check::MeasuredValue;
use crate::domain::diagnosis::{LaneSurvey, ServiceCircumstances, SurveyScope, diagnose_row};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::streams::{self, BlockedLaneHead, BlockedLanes};
use crate::store::service::work_rows::overview;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::BlockedStreams,
    // Every retry blocks its stream for some minutes, so a few blocked streams are normal.
    measures: &[
        MeasureDefinition::count(
            "blocked-streams",
            "100",
            "1000",
            "Streams that are waiting or stuck.",
        ),
        MeasureDefinition::count("stalled-streams", "0", "10", "Streams that are stuck."),
    ],
    prefetch: |tx, options| {
        let mut queries = Vec::from(overview::count_queries(tx, options.poison_threshold));
        queries.extend(streams::circumstances_queries(tx));
        queries.push(streams::large_tables_query());
        queries
    },
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let circumstances = cache.circumstances(tx).await?.clone();
    let blocked = cache.streams(tx).await?;
    let survey = blocked.survey();
    let streams = survey.streams;

    let total = MeasuredValue::of_search(streams.total, survey.is_exact());
    let stuck = total.with_count(streams.stuck);

    let lock = blocked.awaits_lock().then_some("some wait for a lock");
    let mut message = survey.summary(circumstances.standstill_reason().or(lock), SurveyScope::All);
    if let Some(gap) = blocked.gaps.first() {
        message = format!("{message} ({gap})");
    }

    let command = match survey {
        LaneSurvey {
            is_incomplete: true,
            ..
        } => "stream blocked --scan-limit 30s",
        LaneSurvey { stalled: 1.., .. } => "stream blocked --stuck",
        _ => "stream blocked",
    };
    let reading = CheckReading::new([total.clone(), stuck.clone()], message, command);
    if survey.total == 0 {
        return Ok(reading);
    }

    let advice = if streams.stuck == 0 {
        total.counted("stream is waiting", "streams are waiting")
    } else {
        let summary = stuck.counted("stream is stuck", "streams are stuck");
        match count_stuck_followers(blocked, &circumstances, survey.stalled) {
            None | Some(0) => summary,
            Some(count) => {
                let followers = stuck.with_count(count).counted("message", "messages");
                format!("{summary}, {followers} waiting")
            }
        }
    };
    let mut reading = reading.with_advice(advice, None);
    if survey.is_incomplete {
        return Ok(reading);
    }

    if streams.stuck == 1
        && let Some(advice) = &mut reading.advice
    {
        let head = stuck_heads(blocked, &circumstances).next();
        advice.only_stream = head.and_then(|(_, row)| row.stream_id);
    }
    Ok(reading.with_short_command("stream blocked"))
}

fn stuck_heads<'b>(
    blocked: &'b BlockedLanes,
    circumstances: &ServiceCircumstances,
) -> impl Iterator<Item = (&'b BlockedLaneHead, &'b WorkRow)> {
    blocked.lanes.iter().filter_map(move |lane| {
        let head = lane.head.as_read()?;
        diagnose_row(head, circumstances)
            .is_stalled()
            .then_some((lane, &head.row))
    })
}

/// Counts the messages that wait behind stuck heads. Returns `None` if the count would be
/// incomplete.
fn count_stuck_followers(
    blocked: &BlockedLanes,
    circumstances: &ServiceCircumstances,
    stuck_head_count: i64,
) -> Option<i64> {
    let mut head_count = 0;
    let mut follower_count = 0;
    for (lane, head) in stuck_heads(blocked, circumstances) {
        head_count += 1;
        let is_in_line = head.table != WorkTable::Inbox || head.inbox_line().is_some();
        if is_in_line && !head.lets_followers_pass {
            follower_count += lane.follower_count?;
        }
    }
    (head_count == stuck_head_count).then_some(follower_count)
}

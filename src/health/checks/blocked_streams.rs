//! Blocked streams, and how many of them will never move by themselves.

use super::{CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::check::MeasuredValue;
use crate::domain::diagnosis::{LaneSurvey, ServiceCircumstances, SurveyScope, cause};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::streams::{self, BlockedLanes};
use crate::store::service::work_rows::overview;

pub(in crate::health) const CHECK: HealthCheck = HealthCheck {
    name: "blocked-streams",
    // Every retry blocks its stream for some minutes, so a few blocked streams are normal.
    measures: &[
        MeasureDefinition::count("blocked-streams", "100", "1000"),
        MeasureDefinition::count("stalled-streams", "0", "10"),
    ],
    prefetch: |tx, options| {
        let mut queries = Vec::from(overview::states_queries(tx, options.min_attempts));
        queries.extend(streams::circumstances_queries(tx));
        queries.push(streams::large_tables_query());
        queries
    },
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let circumstances = cache.circumstances(tx).await?.clone();
    let found = cache.streams(tx).await?;
    let survey = found.survey();
    let streams = survey.streams;

    let counts = [streams.all, streams.stuck];
    let values = if survey.partial || streams.more {
        counts.map(MeasuredValue::at_least)
    } else {
        counts.map(MeasuredValue::count)
    };

    let mut message = survey.sentence(circumstances.standstill(), SurveyScope::All);
    if let Some(gap) = found.gaps.first() {
        message = format!("{message} ({gap})");
    }

    let command = match survey {
        LaneSurvey { partial: true, .. } => "stream blocked --scan-limit 30s",
        LaneSurvey { stalled: 1.., .. } => "stream blocked --stalled",
        _ => "stream blocked",
    };
    let reading = CheckReading::new(values, message, command);
    if survey.lanes == 0 {
        return Ok(reading);
    }

    let need = match streams.stuck {
        0 => counted(streams.all, "stream is waiting", "streams are waiting"),
        stuck => {
            let stuck = counted(stuck, "stream is stuck", "streams are stuck");
            match stuck_followers(found, &circumstances, survey.stalled) {
                None | Some(0) => stuck,
                Some(1) => format!("{stuck}, 1 message waiting"),
                Some(count) => format!("{stuck}, {count} messages waiting"),
            }
        }
    };
    Ok(reading.with_advice(need, None))
}

/// How many messages wait behind the stuck heads. `None` unless all of them were counted.
fn stuck_followers(
    found: &BlockedLanes,
    circumstances: &ServiceCircumstances,
    stuck_heads: i64,
) -> Option<i64> {
    let mut heads = 0;
    let mut followers = 0;
    for lane in &found.lanes {
        if let Some(head) = lane.head.as_read()
            && cause(head, circumstances).stalls()
        {
            heads += 1;
            let blocks_followers = head.row.table != WorkTable::Inbox || head.row.is_unstored;
            if blocks_followers {
                followers += lane.followers?;
            }
        }
    }
    (heads == stuck_heads).then_some(followers)
}

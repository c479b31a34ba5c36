//! Blocked streams, and how many of them will never move by themselves.

use super::{Measure, Probe, Reading, ServiceCache, counted};
use crate::domain::check::Value;
use crate::domain::diagnosis::{Circumstances, Survey, SurveyScope, cause};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::streams::{self, Blocked, BlockedLanes};
use crate::store::service::work_rows::overview;

pub(in crate::health) const PROBE: Probe = Probe {
    name: "blocked-streams",
    // Every retry blocks its stream for some minutes, so a few blocked streams are normal.
    measures: &[
        Measure::count("blocked-streams", "100", "1000"),
        Measure::count("stalled-streams", "0", "10"),
    ],
    prefetch: |tx, options| {
        let circumstances = streams::ask_circumstances(tx)
            .into_iter()
            .chain([streams::ask_large_tables()]);
        overview::ask(tx, options.min_attempts)
            .into_iter()
            .chain(circumstances)
            .collect()
    },
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<Reading> {
    let circumstances = cache.circumstances(tx).await?.clone();
    let found = cache.streams(tx).await?;
    let survey = found.survey();
    let streams = found.survey().streams;
    let value = if survey.partial || streams.more {
        Value::at_least
    } else {
        Value::count
    };
    let mut message = survey.sentence(circumstances.standstill(), SurveyScope::All);
    if let Some(gap) = found.gaps.first() {
        message = format!("{message} ({gap})");
    }

    let command = match survey {
        Survey { partial: true, .. } => "stream blocked --scan-limit 30s",
        Survey { stalled: 1.., .. } => "stream blocked --stalled",
        _ => "stream blocked",
    };

    let need = match streams.stuck {
        0 => counted(streams.all, "stream is waiting", "streams are waiting"),
        stuck => {
            let stuck = counted(stuck, "stream is stuck", "streams are stuck");
            format!("{stuck}{}", behind(found, &circumstances, survey.stalled))
        }
    };

    let reading = Reading::new([value(streams.all), value(streams.stuck)], message, command);
    Ok(if survey.lanes == 0 {
        reading
    } else {
        reading.need(need, None)
    })
}

/// Says how many messages wait behind the stuck heads, provided that all of them were counted.
fn behind(found: &BlockedLanes, circumstances: &Circumstances, stalled: i64) -> String {
    let stalls = |lane: &&Blocked| {
        lane.head
            .as_read()
            .is_some_and(|head| cause(head, circumstances).stalls())
    };
    let counted = |lane: &Blocked| match lane.head.as_read() {
        Some(head) if head.row.table == WorkTable::Inbox && !head.row.is_unstored => Some(0),
        _ => lane.followers,
    };
    let followers: Option<Vec<i64>> = found.lanes.iter().filter(stalls).map(counted).collect();
    let all = followers.filter(|followers| i64::try_from(followers.len()) == Ok(stalled));

    match all.map_or(0, |followers| followers.into_iter().sum()) {
        0 => String::new(),
        1 => ", 1 message waiting".to_owned(),
        count => format!(", {count} messages waiting"),
    }
}

//! Passes a stream of two outbox messages through the workers' fetch. The fetch only reads, and
//! returns the rows that an instance has leased.

use std::time::Duration;

use serde_json::{Value, json};
use uuid::Uuid;

use super::insert_row;
use crate::base::instant::Instant;
use crate::domain::release::Rules;
use crate::domain::release::trial::TrialVerdict;
use crate::domain::status::MessageStatus;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::instant::to_image_value;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    FETCH_BY_ID = ["SELECT f.message_id AS id FROM fetch_outbox_batch($streams, $instance) AS f"],
        needs: ["function fetch_outbox_batch"];
    FETCH_BY_POSITION = ["
        SELECT f.message_id AS id FROM fetch_outbox_batch_in_stream_order($streams, $instance) AS f"],
        needs: ["function fetch_outbox_batch_in_stream_order"];
}

const HOUR: Duration = Duration::from_secs(3600);

/// Two messages of a new stream. The second has the lower id.
struct TwoMessages {
    stream: Uuid,
    instance: Uuid,
    first: Uuid,
    second: Uuid,
}

/// The state of the first message. The second is always leased.
#[derive(Clone, Copy)]
enum Head {
    Leased,
    BackingOff,
    Parked,
    Scheduled,
}

pub(super) async fn try_send_order(tx: &mut ReadTx<'_>) -> Result<TrialVerdict> {
    let Some(query) = workers_fetch(tx) else {
        return Ok(TrialVerdict::NotTried);
    };

    let messages = TwoMessages::insert(tx, Head::Leased).await?;
    let fetched = messages.fetch(tx, query).await?;
    let is_by_id = fetched == [messages.second, messages.first];
    let is_as_stored = fetched == [messages.first, messages.second];

    Ok(if !is_by_id && !is_as_stored {
        TrialVerdict::NotTried
    } else if is_by_id == tx.rules().sorts_by_id {
        TrialVerdict::Confirmed
    } else if is_by_id {
        TrialVerdict::Disproved("the workers' fetch sorted a stream by its ids".to_owned())
    } else {
        TrialVerdict::Disproved("the workers' fetch didn't sort a stream by its ids".to_owned())
    })
}

pub(super) async fn try_stream_hold(tx: &mut ReadTx<'_>) -> Result<TrialVerdict> {
    let Some(query) = workers_fetch(tx) else {
        return Ok(TrialVerdict::NotTried);
    };

    // If the fetch returns nothing at all, every head seems to hold its stream.
    if holds_follower(tx, query, Head::Leased).await? {
        return Ok(TrialVerdict::NotTried);
    }
    let retry_holds = holds_follower(tx, query, Head::BackingOff).await?;
    let park_holds = holds_follower(tx, query, Head::Parked).await?;
    let timer_holds = holds_follower(tx, query, Head::Scheduled).await?;

    let only_failures_hold = tx.rules().only_failures_hold();
    let disproved = |problem: &str| TrialVerdict::Disproved(problem.to_owned());
    Ok(match (retry_holds, park_holds, timer_holds) {
        // The older releases apply the rule only in their claims, which take real rows.
        (false, false, false) if !only_failures_hold => TrialVerdict::NotTried,
        (false, ..) => disproved("a message that waits for a retry didn't hold its stream"),
        (_, false, _) => disproved("a parked message didn't hold its stream"),
        (.., true) if only_failures_hold => {
            disproved("a scheduled message unexpectedly held its stream")
        }
        (.., false) if !only_failures_hold => {
            disproved("a scheduled message didn't hold its stream")
        }
        _ => TrialVerdict::Confirmed,
    })
}

/// A release that sends by position keeps the older fetch, which its workers don't call.
fn workers_fetch(tx: &ReadTx<'_>) -> Option<Query> {
    let (function, query) = if tx.rules().sorts_by_id {
        ("fetch_outbox_batch", FETCH_BY_ID)
    } else {
        ("fetch_outbox_batch_in_stream_order", FETCH_BY_POSITION)
    };
    tx.capabilities().has_function(function).then_some(query)
}

async fn holds_follower(tx: &mut ReadTx<'_>, query: Query, head: Head) -> Result<bool> {
    let messages = TwoMessages::insert(tx, head).await?;
    Ok(!messages.fetch(tx, query).await?.contains(&messages.second))
}

impl TwoMessages {
    async fn insert(tx: &mut ReadTx<'_>, head: Head) -> Result<Self> {
        let second = Uuid::now_v7();
        let messages = Self {
            stream: Uuid::now_v7(),
            instance: Uuid::now_v7(),
            first: Uuid::now_v7(),
            second,
        };

        for (id, state) in [(messages.first, head), (second, Head::Leased)] {
            let values = messages.row(id, state, tx.now(), tx.rules());
            insert_row(tx, "wh_outbox", id, &values).await?;
        }
        Ok(messages)
    }

    fn row(&self, id: Uuid, state: Head, now: Instant, rules: Rules) -> Value {
        let later = to_image_value(now.saturating_add(HOUR));
        let mut row = json!({
            "message_id": id,
            "stream_id": self.stream,
            "destination": "trial",
            "message_type": "Trial, Trial",
            "event_data": {},
            "metadata": {},
        });

        match state {
            Head::Leased => {
                row["instance_id"] = json!(self.instance);
                row["lease_expiry"] = later;
            }
            Head::BackingOff => {
                row["status"] = json!(MessageStatus::FAILED.bits());
                row["scheduled_for"] = later;
            }
            Head::Parked => {
                if rules.parks_with_failed_bit(WorkTable::Outbox, Instant::Infinity) {
                    row["status"] = json!(MessageStatus::FAILED.bits());
                }
                row["scheduled_for"] = to_image_value(rules.stored_time(Instant::Infinity));
            }
            Head::Scheduled => row["scheduled_for"] = later,
        }
        row
    }

    async fn fetch(&self, tx: &mut ReadTx<'_>, query: Query) -> Result<Vec<Uuid>> {
        let fetch = statement(query)
            .param("streams", vec![self.stream])
            .param("instance", self.instance);
        tx.fetch_ids("test the workers' fetch", fetch).await
    }
}

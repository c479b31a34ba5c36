//! Looks for signs that RabbitMQ rejects the service's publishes (facts §18.9).

use std::collections::BTreeSet;

use sqlx::FromRow;
use uuid::Uuid;

use crate::domain::postponement::Operator;
use crate::domain::rejection::{
    BrokerFault, ParkedLane, ParkedRejection, RejectedMessages, Rejection, TrialMessage,
};
use crate::error::Result;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::{ReadTx, columns};
use crate::store::postgres::statement::{Statement, statement, statement_if};

queries! {
    FIND = [include_str!("rejections/find.sql")], needs: ["wh_dead_letters"];
    PARKED = [include_str!("rejections/parked.sql")], needs: ["wh_dead_letters"];
    LANES = [include_str!("rejections/lanes.sql")], needs: ["wh_dead_letters"];
    TRIAL_MESSAGES = [include_str!("rejections/trial.sql")];
    NEXT_TO_PARK = [include_str!("rejections/next_to_park.sql")];
    TRIAL_PARK = ["
        SELECT o.operation_id AS id FROM readable_operations AS o
        WHERE o.operation_id = ANY ($parks) AND is_step_of_trial(o)"];
    // The row whose retry is furthest away has usually failed last.
    UNPARKED_ERROR = ["
        SELECT error_start(w.error) FROM outbox_rows AS w
        WHERE has_failed(w) AND w.processed_at IS NULL AND is_rejected_by_broker(w)
        ORDER BY w.scheduled_for DESC NULLS LAST
        LIMIT 1"];
}

#[derive(FromRow)]
struct RejectionRow {
    message_id: Uuid,
    error: LossyText,
    is_dead_letter: bool,
    is_old_park: bool,
}

columns!(ParkedLane {
    id,
    length,
    destinations,
    has_other_park,
    dead_letter_ids,
    dead_letter_destinations,
    withheld_letter_id
});
columns!(ParkedRejection {
    message_id,
    stream_id,
    destination,
    protected_by,
    is_own,
    is_behind_trial
});
columns!(TrialMessage {
    operation_id,
    is_queued,
    message_id,
    stream_id,
    destination,
    is_current
});

/// Finds a message whose error shows a rejection that may not have been fixed yet.
pub async fn find_unresolved(tx: &mut ReadTx<'_>) -> Result<Option<Rejection>> {
    let key = (FIND, Vec::new());
    let rows = tx.fetch_remembered("look for rejected publishes", key, query(tx));
    Ok(rows.await?.pop().map(|row: RejectionRow| Rejection {
        message_id: row.message_id,
        fault: BrokerFault::from_error(&String::from(row.error)),
        is_dead_letter: row.is_dead_letter,
        is_old_park: row.is_old_park,
    }))
}

/// The query behind [`find_unresolved`], for prefetching.
pub fn query(tx: &ReadTx<'_>) -> Statement {
    statement_if(!tx.remembers(FIND, &[]), FIND)
}

/// Reads the newest such error of the rows that aren't parked.
pub async fn fetch_unparked_error(tx: &mut ReadTx<'_>) -> Result<Option<String>> {
    let row: Option<(LossyText,)> = tx
        .fetch_optional("read the broker's error", statement(UNPARKED_ERROR))
        .await?;
    Ok(row.and_then(|(error,)| error.into()))
}

/// Reads the rows that have such an error, the streams of the parked ones, and the trials so far.
pub async fn fetch_messages(tx: &mut ReadTx<'_>, reader: &Operator) -> Result<RejectedMessages> {
    fetch(tx, reader, None).await
}

/// Like [`fetch_messages`], but knows this trial even if it has left nothing parked.
pub async fn fetch_messages_of_trial(
    tx: &mut ReadTx<'_>,
    reader: &Operator,
    trial: Uuid,
) -> Result<RejectedMessages> {
    fetch(tx, reader, Some(trial)).await
}

async fn fetch(
    tx: &mut ReadTx<'_>,
    reader: &Operator,
    trial: Option<Uuid>,
) -> Result<RejectedMessages> {
    let unparked_error = fetch_unparked_error(tx).await?;
    let role = reader.required_role(&tx.capabilities().session_role);
    let query = statement(PARKED)
        .param("service", tx.service())
        .param("actor", reader.name.clone())
        .param("role", role.map(str::to_owned));
    let parked: Vec<ParkedRejection> = tx.fetch_all("read the parked messages", query).await?;

    let lanes = fetch_lanes(tx, &parked).await?;
    let operations = parked
        .iter()
        .filter_map(|row| row.protected_by)
        .chain(trial);
    let operations = Vec::from_iter(BTreeSet::from_iter(operations));
    let behind_trial = parked.iter().filter(|row| row.is_behind_trial);
    let query = statement_if(!operations.is_empty(), TRIAL_MESSAGES)
        .param("service", tx.service())
        .param(
            "parked_streams",
            Vec::from_iter(lanes.iter().map(|lane| lane.id)),
        )
        .param(
            "tried_streams",
            Vec::from_iter(behind_trial.filter_map(|row| row.stream_id)),
        )
        .param("operations", operations);
    Ok(RejectedMessages {
        unparked_error,
        parked,
        tried: tx.fetch_all("read the trials", query).await?,
        lanes: lanes.into_iter().map(|lane| (lane.id, lane)).collect(),
    })
}

async fn fetch_lanes(tx: &mut ReadTx<'_>, parked: &[ParkedRejection]) -> Result<Vec<ParkedLane>> {
    if parked.is_empty() {
        return Ok(Vec::new());
    }

    let mut protected = Vec::new();
    let mut streams = BTreeSet::new();
    let mut streamless = Vec::new();
    for row in parked {
        if row.protected_by.is_some() {
            protected.push(row.message_id);
        }
        if let Some(stream) = row.stream_id {
            streams.insert(stream);
        } else {
            streamless.push(row.message_id);
        }
    }

    let query = statement(LANES)
        .param("protected", protected)
        .param("streams", Vec::from_iter(streams))
        .param("streamless", streamless);
    tx.fetch_all("read the parked streams", query).await
}

/// Whether one of these operations has parked the messages behind a trial.
pub async fn has_park_of_trial(tx: &mut ReadTx<'_>, parks: Vec<Uuid>) -> Result<bool> {
    if parks.is_empty() {
        return Ok(false);
    }
    let query = statement(TRIAL_PARK).param("parks", parks);
    let found: BTreeSet<Uuid> = tx.fetch_ids("look for a trial", query).await?;
    Ok(!found.is_empty())
}

/// Finds the outbox rows that follow these ones in their streams, unless they are parked already.
pub async fn find_next_to_park(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Uuid>> {
    let query = statement(NEXT_TO_PARK).param("ids", ids);
    tx.fetch_ids("find the next messages", query).await
}

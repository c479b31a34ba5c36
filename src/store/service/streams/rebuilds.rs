//! Reads what a rebuild of streams needs beforehand, and what has become of it (facts §18.6).

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::rebuild::{RebuildOutcome, StreamHistory};
use crate::error::{Error, Result};
use crate::store::postgres::read::{ReadTx, columns};
use crate::store::postgres::statement::statement;

/// The start of a query, which defines `own_run` and `latest_rebuild`.
pub(in crate::store) const LATEST: &str = include_str!("rebuilds/latest.sql");

queries! {
    // The sink for collective events and fan-outs is no projection, and has no read model.
    PROJECTIONS = ["
        SELECT DISTINCT a.perspective_name
        FROM (SELECT target_name::text AS perspective_name FROM wh_message_associations
              WHERE association_type = 'perspective') AS a
        WHERE NOT is_collective(a)
        ORDER BY 1"],
        needs: ["wh_message_associations"];

    NAMED = [LATEST, include_str!("rebuilds/named.sql")],
        needs: ["wh_multi_stream_runs", "wh_dead_letters"];
    APPLIED_BETWEEN = [include_str!("rebuilds/applied_between.sql")],
        needs: ["wh_message_associations"];
    HISTORIES = [include_str!("rebuilds/histories.sql")],
        needs: ["wh_multi_stream_runs", "wh_event_body", "wh_message_associations"];
    OUTCOMES = [LATEST, include_str!("rebuilds/outcomes.sql")],
        needs: ["wh_multi_stream_runs", "wh_dead_letters"];

    COUNT_OPEN_LETTERS = ["
        SELECT count(*) FROM wh_dead_letters AS d
        WHERE is_projection_item(d) AND is_open(d) AND NOT is_replaced(d)
          AND projection_of(d) = ANY ($projections)"],
        needs: ["wh_dead_letters"];
}

/// The service's function that records a run of a command over many streams.
pub(in crate::store) const RECORD_FUNCTION: &str = "wh_record_multi_stream_run";
/// The library's command that rebuilds streams.
pub(in crate::store) const COMMAND_TYPE: &str =
    "Whizbang.Core.Commands.System.RebuildPerspectiveStreamsCommand, Whizbang.Core";

columns!(StreamHistory {
    stream_id,
    first_version,
    has_lost_events,
    lacks_body,
    is_ephemeral,
    is_archived,
    is_purged,
    projections,
    is_queued,
});

pub fn are_supported(tx: &ReadTx<'_>) -> bool {
    tx.capabilities().has_function(RECORD_FUNCTION)
}

/// Fails with a schema error (exit code 7) unless the service can rebuild streams.
pub fn require_support(tx: &ReadTx<'_>) -> Result<()> {
    if are_supported(tx) {
        return Ok(());
    }

    let service = &tx.capabilities().service;
    Err(
        Error::schema(format!("service '{service}' can't rebuild single streams"))
            .hint("that needs Whizbang 0.2620.0 or later"),
    )
}

pub async fn list_projections(tx: &mut ReadTx<'_>) -> Result<Vec<String>> {
    let names: Vec<(String,)> = tx
        .fetch_all("list the projections", statement(PROJECTIONS))
        .await?;
    Ok(names.into_iter().map(|(name,)| name).collect())
}

/// The stream that an id refers to.
#[derive(FromRow)]
pub struct NamedStream {
    /// The id itself, unless it is that of an event, a dead letter or a rebuild.
    pub stream_id: Uuid,
    /// Set if the id is that of a rebuild, or of a projection's dead letter.
    pub projection: Option<String>,
}

pub async fn resolve_ids(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<NamedStream>> {
    let query = statement(NAMED).param("ids", ids);
    tx.fetch_all("find the streams", query).await
}

/// Finds the streams to which the projections may have applied an event between these times.
pub async fn find_applied_between(
    tx: &mut ReadTx<'_>,
    projections: &[String],
    since: Instant,
    until: Instant,
) -> Result<Vec<Uuid>> {
    let query = statement(APPLIED_BETWEEN)
        .param("projections", projections)
        .param("since", since)
        .param("until", until);
    tx.fetch_ids("find the streams", query).await
}

/// Returns a history for each id, in order.
pub async fn fetch_histories(
    tx: &mut ReadTx<'_>,
    streams: &[Uuid],
    projections: &[String],
) -> Result<Vec<StreamHistory>> {
    let query = statement(HISTORIES)
        .param("streams", streams)
        .param("projections", projections)
        .param("command_type", COMMAND_TYPE);
    tx.fetch_all("check the streams' events", query).await
}

/// The rebuild of one stream for one projection.
#[derive(FromRow)]
pub struct StreamRebuild {
    pub stream_id: Uuid,
    pub projection: String,
    pub run_id: Uuid,
    is_recorded: bool,
    /// The service's own number for the result.
    result: Option<i32>,
    was_disturbed: bool,
    pub error: Option<String>,
    /// The projection's open dead letters whose events the rebuild has applied.
    pub covered_letters: Vec<Uuid>,
}

impl StreamRebuild {
    pub fn outcome(&self) -> RebuildOutcome {
        match self.result {
            None if self.is_recorded => RebuildOutcome::Waiting,
            Some(1) if self.was_disturbed => RebuildOutcome::Disturbed,
            Some(1) => RebuildOutcome::Rebuilt,
            Some(2) => RebuildOutcome::Failed,
            _ => RebuildOutcome::Unknown,
        }
    }
}

pub async fn fetch_outcomes(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Vec<StreamRebuild>> {
    let query = statement(OUTCOMES).param("operation", operation);
    tx.fetch_all("read the results of the rebuild", query).await
}

pub async fn count_open_letters(tx: &mut ReadTx<'_>, projections: &[String]) -> Result<i64> {
    let query = statement(COUNT_OPEN_LETTERS).param("projections", projections);
    let (count,) = tx.fetch_one("count the dead letters", query).await?;
    Ok(count)
}

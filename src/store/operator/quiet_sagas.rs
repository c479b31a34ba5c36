//! Remembers between runs since when sagas have been quiet, and finds the changes that disturb one.

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::error::Result;
use crate::store::column;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;

queries! {
    // Nobody looked at the saga while its finding was closed, so a time before that doesn't count.
    FETCH = ["
        SELECT coalesce(f.saga_id, f.key) AS saga_id, f.quiet_digest AS digest, f.quiet_since AS since
        FROM whizbang_operator.findings AS f
        WHERE f.service = $service AND f.saga = $saga AND f.quiet_digest IS NOT NULL
          AND f.state = 'open' AND f.quiet_since >= f.changed_at
          AND coalesce(f.saga_id, f.key) = ANY ($saga_ids)
        ORDER BY f.quiet_since"];

    RECORD = ["
        UPDATE whizbang_operator.findings AS f
        SET quiet_digest = seen.digest, quiet_since = CASE WHEN seen.digest IS NOT NULL THEN now() END
        FROM unnest($saga_ids::text[], $digests::text[]) AS seen (saga_id, digest)
        WHERE f.service = $service AND f.saga = $saga AND f.state = 'open'
          AND coalesce(f.saga_id, f.key) = seen.saga_id
          AND (f.quiet_digest IS DISTINCT FROM seen.digest OR f.quiet_since < f.changed_at)"];

    FORGET = ["
        UPDATE whizbang_operator.findings AS f SET quiet_digest = NULL, quiet_since = NULL
        WHERE f.service = $service AND f.saga = $saga AND f.state = 'open' AND f.quiet_digest IS NOT NULL"];

    SERVER_START = ["SELECT pg_postmaster_start_time()"];

    RELEASES = ["
        SELECT i.message_id, i.stream_id, coalesce(o.settled_at, now()) AS at,
               EXISTS (SELECT FROM whizbang_operator.operations AS parent
                       WHERE parent.operation_id = o.parent_id AND is_repair(parent)) AS is_by_repair
        FROM whizbang_operator.items AS i
        JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
        WHERE (i.message_id = ANY ($messages) OR i.stream_id = ANY ($streams))
          AND i.result = 'done' AND i.source_table <> 'perspective'
          AND o.service = $service AND lets_message_run(o, i)"];
}

/// The time since which every run has found a saga quiet, and in the same state.
#[derive(FromRow)]
pub struct QuietSaga {
    pub saga_id: String,
    pub digest: String,
    pub since: Instant,
}

/// Lists those of the sagas that were quiet at the last look, the longest quiet first.
pub async fn fetch(tx: &mut ReadTx<'_>, saga: &str, ids: Vec<String>) -> Result<Vec<QuietSaga>> {
    tx.capabilities().require_audit_log()?;
    let query = statement(FETCH)
        .param("service", tx.service())
        .param("saga", saga.to_owned())
        .param("saga_ids", ids);
    tx.fetch_all("look up the quiet sagas", query).await
}

pub async fn fetch_server_start(tx: &mut ReadTx<'_>) -> Result<Instant> {
    let query = statement(SERVER_START);
    let (started_at,) = tx.fetch_one("read when the server started", query).await?;
    Ok(started_at)
}

/// What a run has seen of a saga.
pub struct SagaSighting {
    pub saga_id: String,
    /// The digest of its state, or `None` if it is not quiet.
    pub digest: Option<String>,
}

impl Store {
    /// Records that no saga of this kind is quiet.
    pub async fn forget_sightings(&mut self, service: &str, saga: &str) -> Result<()> {
        let forget = async |tx: &mut ReadTx<'_>| {
            tx.capabilities().require_audit_log()?;
            let query = statement(FORGET)
                .param("service", service.to_owned())
                .param("saga", saga.to_owned());
            tx.fetch_raw("restart the quiet periods", query)
                .await
                .map(drop)
        };
        self.write_findings(service, forget).await
    }

    /// Records what a run has seen. A saga whose digest has changed is quiet from now on.
    pub async fn record_sightings(
        &mut self,
        service: &str,
        saga: &str,
        sightings: &[SagaSighting],
    ) -> Result<()> {
        let record = async |tx: &mut ReadTx<'_>| {
            tx.capabilities().require_audit_log()?;
            let query = statement(RECORD)
                .param("service", service.to_owned())
                .param("saga", saga.to_owned())
                .param("saga_ids", column(sightings, |seen| seen.saga_id.clone()))
                .param("digests", column(sightings, |seen| seen.digest.clone()));
            tx.fetch_raw("record the quiet sagas", query)
                .await
                .map(drop)
        };
        self.write_findings(service, record).await
    }
}

/// A change that let a message run.
#[derive(FromRow)]
pub struct MessageRelease {
    pub message_id: Option<Uuid>,
    pub stream_id: Option<Uuid>,
    pub at: Instant,
    /// Whether a refused repair has only ended its own hold.
    pub is_by_repair: bool,
}

/// Finds the releases of these messages, and of any message of these streams. It finds none if this
/// role can't read the audit log, because such a role makes no repairs.
pub async fn find_releases(
    tx: &mut ReadTx<'_>,
    messages: Vec<Uuid>,
    streams: Vec<Uuid>,
) -> Result<Vec<MessageRelease>> {
    if !tx.capabilities().operations_readable {
        return Ok(Vec::new());
    }

    let query = statement(RELEASES)
        .param("service", tx.service())
        .param("messages", messages)
        .param("streams", streams);
    tx.fetch_all("look for requeued messages", query).await
}

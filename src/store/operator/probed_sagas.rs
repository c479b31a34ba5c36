//! Keeps what the probes have said about sagas on their open findings. An older schema keeps nothing.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use sqlx::types::Json;

use crate::domain::saga::probed::ProbedSaga;
use crate::error::Result;
use crate::store::column;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;

queries! {
    FETCH = ["
        SELECT coalesce(f.saga_id, f.key), f.probed
        FROM whizbang_operator.findings AS f
        WHERE f.service = $service AND f.saga = $saga AND f.state = 'open' AND f.probed IS NOT NULL
          AND ($saga_ids::text[] IS NULL OR coalesce(f.saga_id, f.key) = ANY ($saga_ids))"];

    RECORD = ["
        UPDATE whizbang_operator.findings AS f
        SET probed = seen.probed
        FROM unnest($saga_ids::text[], $probed::jsonb[]) AS seen (saga_id, probed)
        WHERE f.service = $service AND f.saga = $saga AND f.state = 'open'
          AND coalesce(f.saga_id, f.key) = seen.saga_id"];
}

/// Fetches the last answers for those of the sagas that have some, by id. Without `ids`, it does
/// that for all sagas of the kind.
pub async fn fetch(
    tx: &mut ReadTx<'_>,
    saga: &str,
    ids: Option<Vec<String>>,
) -> Result<BTreeMap<String, ProbedSaga>> {
    if !tx.capabilities().operations_readable {
        return Ok(BTreeMap::new());
    }

    let query = statement(FETCH)
        .param("service", tx.service())
        .param("saga", saga.to_owned())
        .param("saga_ids", ids);
    let rows: Vec<(String, Json<Value>)> = tx.fetch_all("look up the last probes", query).await?;

    // Another version may have written something else.
    let parse = |(id, Json(probed))| Some((id, serde_json::from_value(probed).ok()?));
    Ok(rows.into_iter().filter_map(parse).collect())
}

impl Store {
    /// Records the answers for some sagas, by id.
    pub async fn record_probes(
        &mut self,
        service: &str,
        saga: &str,
        probed: &[(String, ProbedSaga)],
    ) -> Result<()> {
        let record = async |tx: &mut ReadTx<'_>| {
            if !tx.capabilities().has_audit_log() {
                return Ok(());
            }

            let query = statement(RECORD)
                .param("service", service.to_owned())
                .param("saga", saga.to_owned())
                .param("saga_ids", column(probed, |(id, _)| id.clone()))
                .param("probed", column(probed, |(_, it)| Json(json!(it))));
            tx.fetch_raw("record the probes", query).await.map(drop)
        };
        self.write_findings(service, record).await
    }
}

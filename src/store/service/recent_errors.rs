//! Reads the rows that show whether an error is still occurring.
//!
//! The result is only advice, so each read has a limit and a timeout, and says what it has missed.

use std::collections::BTreeMap;
use std::time::Duration;

use sqlx::FromRow;

use super::partial_reads::{self, TablePart};
use crate::base::instant::Instant;
use crate::domain::error_activity::RecentErrors;
use crate::domain::signature::SignatureCache;
use crate::error::Result;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    QUEUED = [include_str!("recent_errors/queued.sql")];
    DEAD_LETTERS = [include_str!("recent_errors/dead_letters.sql")], needs: ["wh_dead_letters"];
}

const MAX_QUEUED_ROWS: i64 = 5000;
const MAX_DEAD_LETTERS: i64 = 1000;
const TIMEOUT: Option<Duration> = Some(Duration::from_secs(2));
const ERROR_CONTEXT: &str = "find out whether the errors still occur";

#[derive(FromRow)]
struct QueuedError {
    #[sqlx(try_from = "LossyText")]
    error: Option<String>,
    count: i64,
    failing_count: i64,
    failed_by: Instant,
}

#[derive(FromRow)]
struct DeadLetterError {
    #[sqlx(try_from = "LossyText")]
    error: Option<String>,
    count: i64,
    first_changed_at: Instant,
    last_dead_lettered_at: Instant,
    runs: Vec<Instant>,
}

pub async fn fetch(tx: &mut ReadTx<'_>) -> Result<RecentErrors> {
    let mut recent = RecentErrors {
        evidence: BTreeMap::new(),
        has_all_queued: false,
        horizon: Some(Instant::Infinity),
        now: tx.now(),
    };
    let mut signatures = SignatureCache::default();

    let query = statement(QUEUED).param("limit", MAX_QUEUED_ROWS);
    let queued: Option<Vec<QueuedError>> =
        tx.fetch_with_timeout(TIMEOUT, ERROR_CONTEXT, query).await?;
    if let Some(queued) = &queued {
        recent.has_all_queued = queued.iter().map(|row| row.count).sum::<i64>() < MAX_QUEUED_ROWS;
    }
    for row in queued.into_iter().flatten() {
        if let Some(signature) = signatures.get(row.error.as_deref()) {
            let evidence = recent.evidence.entry(signature).or_default();
            evidence.failing_count += row.failing_count.unsigned_abs();
            evidence.queued_failure_by = evidence.queued_failure_by.max(Some(row.failed_by));
        }
    }

    let Some(letters) = fetch_dead_letters(tx).await? else {
        return Ok(recent);
    };
    let is_sample = letters.iter().map(|row| row.count).sum::<i64>() == MAX_DEAD_LETTERS;
    let oldest = letters.iter().map(|row| row.first_changed_at).min();
    recent.horizon = oldest.filter(|_| is_sample);
    for row in letters {
        if let Some(signature) = signatures.get(row.error.as_deref()) {
            let evidence = recent.evidence.entry(signature).or_default();
            let last = &mut evidence.last_dead_lettered_at;
            *last = (*last).max(Some(row.last_dead_lettered_at));
            evidence.runs.extend(row.runs);
        }
    }
    Ok(recent)
}

/// Returns `None` if the table is too large, because no index finds its latest changes.
async fn fetch_dead_letters(tx: &mut ReadTx<'_>) -> Result<Option<Vec<DeadLetterError>>> {
    let schema = tx.capabilities();
    if !schema.has_dead_letters() || partial_reads::row_limit(tx, TablePart::DeadLetters).is_some()
    {
        return Ok(None);
    }

    // In a shared table, a message that seems to have run may wait in another service's queue.
    let is_own_table = schema.dead_letter_schema() == schema.service;
    let query = statement(DEAD_LETTERS)
        .param("limit", MAX_DEAD_LETTERS)
        .param("is_own_table", is_own_table);
    tx.fetch_with_timeout(TIMEOUT, ERROR_CONTEXT, query).await
}

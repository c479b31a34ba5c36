//! Reads the rows that show whether an error is still occurring.
//!
//! The result is only advice, so each read has a limit and a timeout, and says what it has missed.

use std::collections::BTreeMap;
use std::time::Duration;

use sqlx::FromRow;

use super::partial_reads::{self, TablePart};
use crate::base::instant::Instant;
use crate::domain::backoff;
use crate::domain::error_activity::{ErrorEvidence, LaterRun, Receiver, RecentErrors};
use crate::domain::failure_reason::FailureReason;
use crate::domain::recorded::Recorded;
use crate::domain::signature::SignatureCache;
use crate::domain::tables::SourceTable;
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
    /// `None` in the inbox, whose types would cost a join. No run then outweighs the failure.
    receiver: Option<String>,
    /// The number of tries, if the messages wait for the service's retry.
    tries: Option<i32>,
    count: i64,
    /// The time of their last retry, or else one by which they had all failed.
    latest_at: Instant,
    untried_count: i64,
}

#[derive(FromRow)]
struct DeadLetterError {
    #[sqlx(try_from = "LossyText")]
    error: Option<String>,
    receiver: Option<String>,
    source_table: Recorded<SourceTable>,
    failure_reason: Option<i32>,
    count: i64,
    has_open_letters: bool,
    first_changed_at: Instant,
    last_dead_lettered_at: Instant,
    runs: Vec<Instant>,
}

pub async fn fetch(tx: &mut ReadTx<'_>) -> Result<RecentErrors> {
    let mut reader = EvidenceReader {
        recent: RecentErrors {
            evidence: BTreeMap::new(),
            has_all_queued: false,
            horizon: Some(Instant::Infinity),
            now: tx.now(),
        },
        signatures: SignatureCache::default(),
    };

    let schema = tx.capabilities();
    let inbox = if schema.has_split_inbox() {
        "wh_inbox_state"
    } else {
        "wh_inbox"
    };
    let work_tables = ["wh_outbox", inbox, "wh_perspective_events"];
    if work_tables.iter().all(|table| schema.can_read(table)) {
        reader.read_queues(tx).await?;
        reader.read_dead_letters(tx).await?;
    }
    Ok(reader.recent)
}

struct EvidenceReader {
    recent: RecentErrors,
    signatures: SignatureCache,
}

impl EvidenceReader {
    fn evidence_for(&mut self, error: &str) -> Option<&mut ErrorEvidence> {
        let signature = self.signatures.get(Some(error))?;
        Some(self.recent.evidence.entry(signature).or_default())
    }

    async fn read_queues(&mut self, tx: &mut ReadTx<'_>) -> Result<()> {
        let query = statement(QUEUED).param("limit", MAX_QUEUED_ROWS);
        let rows = tx.fetch_with_timeout::<QueuedError>(TIMEOUT, ERROR_CONTEXT, query);
        let Some(rows) = rows.await? else {
            return Ok(());
        };

        self.recent.has_all_queued =
            rows.iter().map(|row| row.count).sum::<i64>() < MAX_QUEUED_ROWS;
        for row in rows {
            let error = row.error.unwrap_or_default();
            let Some(evidence) = self.evidence_for(&error) else {
                continue;
            };

            let delay = row.tries.map(backoff::delay).unwrap_or_default();
            let failed_by = row.latest_at.saturating_sub(delay);
            evidence.queued_failure_by = evidence.queued_failure_by.max(Some(failed_by));
            evidence.untried_count += row.untried_count.unsigned_abs();
            if row.tries.is_some() {
                evidence.failing_count += row.count.unsigned_abs();
            }
            if row.tries.is_some() || row.untried_count > 0 {
                let receiver = Receiver::new(row.receiver.as_deref(), &error);
                evidence.receivers.entry(receiver).or_default().needs_run = true;
            }
        }
        Ok(())
    }

    async fn read_dead_letters(&mut self, tx: &mut ReadTx<'_>) -> Result<()> {
        let Some(mut rows) = fetch_dead_letters(tx, false).await? else {
            return Ok(());
        };
        let is_sample = rows.iter().map(|row| row.count).sum::<i64>() == MAX_DEAD_LETTERS;
        let oldest = rows.iter().map(|row| row.first_changed_at).min();

        // A large replay pushes the dead letters of the other receivers out of the sample.
        if is_sample && rows.iter().any(|row| !row.runs.is_empty()) {
            let Some(open) = fetch_dead_letters(tx, true).await? else {
                return Ok(());
            };
            rows.extend(open);
        }

        self.recent.horizon = oldest.filter(|_| is_sample);
        for row in rows {
            let error = row.error.unwrap_or_default();
            let Some(evidence) = self.evidence_for(&error) else {
                continue;
            };

            let last = &mut evidence.last_dead_lettered_at;
            *last = (*last).max(Some(row.last_dead_lettered_at));
            let receiver = Receiver::new(row.receiver.as_deref(), &error);
            let receiver = evidence.receivers.entry(receiver).or_default();
            receiver.needs_run |= row.has_open_letters;
            if let Some(table) = row.source_table.known() {
                let reason = row
                    .failure_reason
                    .map_or(FailureReason::UNKNOWN, FailureReason::from_i32);
                let to_run = |at| LaterRun::new(at, table.replay_table(), reason, &error);
                receiver.runs.extend(row.runs.into_iter().map(to_run));
            }
        }
        Ok(())
    }
}

/// Returns `None` if the table is too large, because no index finds its latest changes.
async fn fetch_dead_letters(
    tx: &mut ReadTx<'_>,
    only_open: bool,
) -> Result<Option<Vec<DeadLetterError>>> {
    let schema = tx.capabilities();
    if partial_reads::row_limit(tx, TablePart::DeadLetters).is_some() {
        return Ok(None);
    }

    // In a shared table, a message that seems to have run may wait in another service's queue. And
    // only the audit log shows that it was edited.
    let shows_runs = schema.dead_letter_schema() == schema.service && !schema.is_audit_log_hidden();
    let query = statement(DEAD_LETTERS)
        .param("limit", MAX_DEAD_LETTERS)
        .param("only_open", only_open)
        .param("shows_runs", shows_runs);
    tx.allow_slow_transfer();
    tx.fetch_with_timeout(TIMEOUT, ERROR_CONTEXT, query).await
}

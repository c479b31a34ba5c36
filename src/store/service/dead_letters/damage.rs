//! Finds the outbox messages that the recovery of an older service has damaged (facts §16.5), and
//! the inbox messages whose receptors a recovery would skip (facts §18.10).

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::partial_reads::{self, TablePart};

queries! {
    AMONG = ["
        SELECT r.dead_letter_id AS id FROM damaged_letters AS r
        WHERE r.dead_letter_id = ANY ($dead_letters)"],
        needs: ["wh_dead_letters"];

    // Newer versions delete a closed dead letter after a week, but the older ones never do.
    COUNT_SENT = ["
        SELECT count(*)
        FROM dead_letters_part AS d
        JOIN damaged_deliveries AS sent ON sent.dead_letter_id = d.dead_letter_id
        WHERE d.recovered_at > now() - interval '7 days'"],
        needs: ["wh_dead_letters"];

    CHANGED_DAMAGED_ROWS = ["
        SELECT EXISTS (
            SELECT FROM whizbang_operator.items AS i
            WHERE i.operation_id = $operation AND i.result = 'done'
              AND is_made_up_envelope(i.before ->> 'envelope_type')
        )"];

    COUNT_SKIPPED = ["
        SELECT count(*)
        FROM dead_letters_part AS d
        WHERE d.dead_lettered_at > $running_since AND status_of(d) = 'will-be-retried'
          AND has_begun_receptors(d)"],
        needs: ["wh_dead_letters"];
}

pub const WAS_DAMAGED: &str = "The service's own retry put it in a form that receivers can't read.";

/// Finds those of the dead letters whose messages the service has damaged.
pub async fn find_retried_by_service(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    if ids.is_empty() || !tx.capabilities().reveals_damaging_retries() {
        return Ok(BTreeSet::new());
    }
    tx.fetch_ids(
        "look for the service's retries",
        statement(AMONG).param("dead_letters", ids),
    )
    .await
}

/// Whether an operation has changed an outbox row that the service had damaged.
pub async fn has_changed_damaged_rows(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<bool> {
    let query = statement(CHANGED_DAMAGED_ROWS).param("operation", operation);
    let (has_any,) = tx.fetch_one("look for damaged messages", query).await?;
    Ok(has_any)
}

/// The query behind [`count_sent`], for prefetching.
pub fn count_sent_query(tx: &ReadTx<'_>) -> Option<Statement> {
    let cutoff = partial_reads::scan_cutoff(tx, TablePart::DeadLetters);
    let is_detectable = tx.capabilities().reveals_damaging_retries();
    is_detectable.then(|| statement(COUNT_SENT).with_scan_cutoff(cutoff))
}

/// Counts the damaged messages that were sent in the last week. Returns `None` if the role
/// can't tell.
pub async fn count_sent(tx: &mut ReadTx<'_>) -> Result<Option<i64>> {
    let Some(query) = count_sent_query(tx) else {
        let is_harmless = tx.rules().follows_message;
        return Ok(is_harmless.then_some(0));
    };

    let (count,) = tx.fetch_one("count the damaged messages", query).await?;
    Ok(Some(count))
}

/// Counts the dead letters that the service will retry, although an instance that has been running
/// since this time would skip their receptors.
pub async fn count_skipped_receptors(tx: &mut ReadTx<'_>, running_since: Instant) -> Result<i64> {
    let query = statement(COUNT_SKIPPED)
        .param("running_since", running_since)
        .with_scan_cutoff(partial_reads::scan_cutoff(tx, TablePart::DeadLetters));
    let (count,) = tx.fetch_one("look for failed receptors", query).await?;
    Ok(count)
}

//! Finds the outbox messages that the recovery of an older service has damaged (facts §16.5).

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::partial_reads::{self, TablePart};

queries! {
    // $1 dead letters
    AMONG = [RETRIED, "SELECT r.dead_letter_id AS id FROM retried AS r
                       WHERE r.dead_letter_id = ANY ($1)"],
        needs: ["wh_dead_letters"];

    // Counts the messages that have left the outbox without failing again.
    COUNT_SENT = [RETRIED, "
        SELECT count(*)
        FROM retried AS r
        WHERE (SELECT true FROM outbox_rows AS w
               WHERE w.message_id = r.source_id AND w.processed_at IS NULL) IS NULL
          AND NOT EXISTS (
              SELECT FROM wh_dead_letters AS newer
              WHERE newer.source_table = 'wh_outbox' AND newer.source_id = r.source_id
                AND newer.dead_lettered_at > r.dead_lettered_at)"],
        needs: ["wh_dead_letters"];
}

/// Defines `retried`: the outbox dead letters that were recovered, but not by whizbang.
const RETRIED: &str = "
    WITH retried AS NOT MATERIALIZED (
        SELECT d.dead_letter_id, d.source_id, d.dead_lettered_at
        FROM dead_letters_part AS d
        WHERE d.source_table = 'wh_outbox' AND d.recovered_at IS NOT NULL AND (
            SELECT true
            FROM recorded_items AS i
            JOIN recorded_operations AS o ON o.operation_id = i.operation_id
            WHERE i.dead_letter_id = d.dead_letter_id AND i.result = 'done' AND o.action = 'replay'
            LIMIT 1
        ) IS NULL
    )";

/// Whether the service's retries do damage, and can be told from whizbang's replays.
fn is_detectable(tx: &ReadTx<'_>) -> bool {
    let schema = tx.capabilities();
    schema.has_dead_letters()
        && !schema.recovery_rules().follows_message
        && (schema.operations_readable || !schema.has_operator_schema)
}

/// Finds those of the dead letters whose messages the service has damaged.
pub async fn find_retried_by_service(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    if ids.is_empty() || !is_detectable(tx) {
        return Ok(BTreeSet::new());
    }
    tx.fetch_ids("look for the service's retries", statement(AMONG).bind(ids))
        .await
}

/// The query behind [`count_sent`], for prefetching.
pub fn count_sent_query(tx: &ReadTx<'_>) -> Option<Statement> {
    let cutoff = partial_reads::scan_cutoff(tx, TablePart::DeadLetters);
    is_detectable(tx).then(|| statement(COUNT_SENT).with_scan_cutoff(cutoff))
}

/// Counts the damaged messages that were sent. Returns `None` if the role can't tell.
pub async fn count_sent(tx: &mut ReadTx<'_>) -> Result<Option<i64>> {
    let Some(query) = count_sent_query(tx) else {
        let is_harmless = tx.capabilities().recovery_rules().follows_message;
        return Ok(is_harmless.then_some(0));
    };

    let (count,) = tx.fetch_one("count the damaged messages", query).await?;
    Ok(Some(count))
}

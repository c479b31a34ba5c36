//! Reserves dead letters by holding them until their operation reaches them. Otherwise the
//! service's own recovery, which loses columns, or a deploy's sweep could take them first
//! (facts §6.1, §6.21).

use serde_json::json;
use uuid::Uuid;

use super::{Attribution, append_audit};
use crate::error::Result;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;
use crate::store::service::writes::dispositions::OperatorNote;
use crate::store::service::writes::reservations;

queries! {
    COUNT_RESERVED = ["
        SELECT count(*) FROM whizbang_operator.members AS m
        WHERE m.operation_id = $operation AND m.reserved IS NOT NULL"];
}

/// The start of the note on a reserved dead letter, by which the macro `hold_actions` knows it.
const NOTE_PREFIX: &str = "reserved for operation";
/// The chunk number of audit records that cover no items.
const CHUNK_WITHOUT_ITEMS: i32 = i32::MIN;
/// The number of members per transaction.
const BATCH_SIZE: i64 = 500;

/// Counts the dead letters that an operation has reserved and not released.
pub async fn count_reserved(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<u64> {
    let query = statement(COUNT_RESERVED).param("operation", operation);
    let (count,): (i64,) = tx.fetch_one("count the reservations", query).await?;
    Ok(count.unsigned_abs())
}

impl Store {
    /// Reserves a planned operation's dead letters in audited batches, and returns their number.
    /// After a failure, those already reserved stay so until the operation ends.
    pub async fn reserve(
        &mut self,
        spec: &OperationSpec,
        attribution: &Attribution,
    ) -> Result<usize> {
        let mut next_ordinal = i32::MIN;
        let mut reserved_count = 0;
        loop {
            let reserve = async |tx: &mut AuditedTx<'_>| {
                tx.require_usable_schema().await?;
                let note = OperatorNote {
                    actor: spec.actor.name.clone(),
                    text: format!("{NOTE_PREFIX} {}", spec.operation_id),
                    ..OperatorNote::default()
                };
                let batch = reservations::reserve(tx, next_ordinal, BATCH_SIZE, &note).await?;
                append_count_to_audit(tx, attribution, "reserved", batch.held_count).await?;
                Ok(batch)
            };

            let batch = self.transact(spec, CommitMode::Apply, reserve).await?;
            reserved_count += batch.held_count;

            match batch.last_ordinal {
                Some(last) => next_ordinal = last.saturating_add(1),
                None => return Ok(reserved_count),
            }
        }
    }

    /// Releases an operation's reservations in audited batches. Fails with conflict (exit code 6)
    /// if another session has them locked.
    pub(super) async fn unreserve(
        &mut self,
        spec: &OperationSpec,
        attribution: &Attribution,
    ) -> Result<()> {
        loop {
            let unreserve = async |tx: &mut AuditedTx<'_>| {
                let (member_count, released_count) =
                    reservations::release(tx, None, BATCH_SIZE).await?;
                append_count_to_audit(tx, attribution, "given_back", released_count).await?;
                Ok(member_count)
            };
            if self.transact(spec, CommitMode::Apply, unreserve).await? == 0 {
                return Ok(());
            }
        }
    }
}

/// Releases the claimed members before they are processed, so that they are judged and recorded in
/// their original state.
pub(super) async fn release_claimed(tx: &mut AuditedTx<'_>, ordinals: &[i32]) -> Result<()> {
    reservations::release(tx, Some(ordinals), i64::MAX)
        .await
        .map(drop)
}

async fn append_count_to_audit(
    tx: &mut AuditedTx<'_>,
    attribution: &Attribution,
    field: &str,
    count: usize,
) -> Result<()> {
    if count == 0 {
        return Ok(());
    }

    tx.begin_chunk(CHUNK_WITHOUT_ITEMS);
    append_audit(tx, &attribution.with_field(field, json!(count))).await
}

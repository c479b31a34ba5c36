//! Reserves dead letters by holding them until their operation reaches them. Otherwise the
//! service's own recovery, which loses columns, or a deploy's sweep could take them first
//! (facts §6.1, §6.21).

use std::collections::BTreeSet;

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
    // Reserved dead letters, recognised by the note that `reservations::reserve` writes.
    // $1 ids  $2 pattern of the note (LIKE)
    DISPOSITIONS_RESERVED = ["
        SELECT d.dead_letter_id AS id
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($1) AND d.operator_notes COLLATE \"default\" LIKE $2"],
        needs: ["wh_dead_letters"];
}

/// The start of the note on a reserved dead letter.
const NOTE_PREFIX: &str = "reserved for operation";
/// The chunk number of audit records that cover no items.
const NO_ITEMS: i32 = i32::MIN;
/// Members per transaction.
const BATCH_SIZE: i64 = 500;

/// Returns the dead letters among `ids` that an operation has reserved and will eventually release.
pub async fn reserved(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    if ids.is_empty() {
        return Ok(BTreeSet::new());
    }

    let find = statement(DISPOSITIONS_RESERVED)
        .bind(ids.to_vec())
        .bind(format!("%: {NOTE_PREFIX} %"));
    tx.ids("read the reservations", find).await
}

impl Store {
    /// Reserves a planned operation's dead letters in audited batches, and returns their number.
    /// After a failure, those already reserved stay so until the operation ends.
    pub async fn reserve(
        &mut self,
        request: &OperationSpec,
        attribution: &Attribution,
    ) -> Result<usize> {
        let mut from = i32::MIN;
        let mut held = 0;
        loop {
            let reserve = async |tx: &mut AuditedTx<'_>| {
                tx.require_usable_schema().await?;
                let text = format!("{NOTE_PREFIX} {}", request.operation_id);
                let entry = OperatorNote {
                    actor: &request.actor.name,
                    text: &text,
                };
                let batch = reservations::reserve(tx, from, BATCH_SIZE, entry).await?;
                audit_count(tx, attribution, "reserved", batch.held).await?;
                Ok(batch)
            };

            let batch = self.transact(request, CommitMode::Apply, reserve).await?;
            held += batch.held;

            match batch.last {
                Some(last) => from = last.saturating_add(1),
                None => return Ok(held),
            }
        }
    }

    /// Releases an operation's reservations in audited batches. Fails with conflict (6) if another
    /// session has them locked.
    pub(super) async fn unreserve(
        &mut self,
        request: &OperationSpec,
        attribution: &Attribution,
    ) -> Result<()> {
        loop {
            let unreserve = async |tx: &mut AuditedTx<'_>| {
                let (members, given_back) = reservations::release(tx, None, BATCH_SIZE).await?;
                audit_count(tx, attribution, "given_back", given_back).await?;
                Ok(members)
            };
            if self.transact(request, CommitMode::Apply, unreserve).await? == 0 {
                return Ok(());
            }
        }
    }
}

/// Releases the claimed members before they are processed, so that they are judged and recorded in
/// their original state.
pub(super) async fn release_claimed(tx: &mut AuditedTx<'_>, ordinals: &[i32]) -> Result<()> {
    if !tx.capabilities().dead_letters() {
        return Ok(());
    }
    reservations::release(tx, Some(ordinals), i64::MAX)
        .await
        .map(drop)
}

async fn audit_count(
    tx: &mut AuditedTx<'_>,
    attribution: &Attribution,
    field: &str,
    count: usize,
) -> Result<()> {
    if count == 0 {
        return Ok(());
    }

    tx.begin_chunk(NO_ITEMS);
    append_audit(tx, &attribution.with(field, json!(count))).await
}

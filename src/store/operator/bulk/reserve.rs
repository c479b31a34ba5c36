//! Reserves dead letters by holding them until their operation reaches them. Otherwise the
//! service's own recovery, which loses columns, or a deploy's sweep could take them first
//! (facts §6.1, §6.21).

use std::collections::BTreeSet;

use serde_json::json;
use uuid::Uuid;

use super::{Attribution, append_audit};
use crate::error::Result;
use crate::store::postgres::change::{AuditedTx, Mode, Request};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;
use crate::store::service::writes::dispositions::Entry;
use crate::store::service::writes::reservations;

queries! {
    // Reserved dead letters, recognised by the note from service/writes/bulk/reserve.sql.
    // $1 ids  $2 pattern of the note (LIKE)
    DISPOSITIONS_RESERVED = ["
        SELECT d.dead_letter_id AS id FROM wh_dead_letters AS d WHERE d.dead_letter_id = ANY ($1) AND d.operator_notes COLLATE \"default\" LIKE $2"],
        needs: ["wh_dead_letters"];
}

/// The start of the note on a reserved dead letter.
const RESERVED: &str = "reserved for operation";
/// The chunk number of audit records that cover no items.
const NO_ITEMS: i32 = i32::MIN;
/// Members per transaction.
const PORTION: i64 = 500;

/// Returns the dead letters among `ids` that an operation has reserved and will eventually release.
pub async fn reserved(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    if ids.is_empty() {
        return Ok(BTreeSet::new());
    }
    let find = statement(DISPOSITIONS_RESERVED)
        .bind(ids.to_vec())
        .bind(format!("%: {RESERVED} %"));
    tx.ids("read the reservations", find).await
}

impl Store {
    /// Reserves a planned operation's dead letters in audited batches, and returns their number.
    /// After a failure, those already reserved stay so until the operation ends.
    pub async fn reserve(&mut self, request: &Request, by: &Attribution) -> Result<usize> {
        let mut from = i32::MIN;
        let mut held = 0;
        loop {
            let reserve = async |tx: &mut AuditedTx<'_>| {
                tx.require_usable_schema().await?;
                let text = format!("{RESERVED} {}", request.operation_id);
                let entry = Entry {
                    actor: &request.actor.name,
                    text: &text,
                };
                let portion = reservations::reserve(tx, from, PORTION, entry).await?;
                audit_count(tx, by, "reserved", portion.held).await?;
                Ok(portion)
            };
            let portion = self.transact(request, Mode::Apply, reserve).await?;
            held += portion.held;

            match portion.last {
                Some(last) => from = last.saturating_add(1),
                None => return Ok(held),
            }
        }
    }

    /// Releases an operation's reservations in audited batches. Fails with conflict (6) if another
    /// session has them locked.
    pub(super) async fn unreserve(&mut self, request: &Request, by: &Attribution) -> Result<()> {
        loop {
            let unreserve = async |tx: &mut AuditedTx<'_>| {
                let (members, given_back) = reservations::give_back(tx, None, PORTION).await?;
                audit_count(tx, by, "given_back", given_back).await?;
                Ok(members)
            };
            if self.transact(request, Mode::Apply, unreserve).await? == 0 {
                return Ok(());
            }
        }
    }
}

/// Releases the claimed members before they are processed, so that they are judged and recorded in
/// their original state.
pub(super) async fn give_back_claimed(tx: &mut AuditedTx<'_>, ordinals: &[i32]) -> Result<()> {
    if !tx.capabilities().dead_letters() {
        return Ok(());
    }
    reservations::give_back(tx, Some(ordinals), i64::MAX)
        .await
        .map(drop)
}

async fn audit_count(
    tx: &mut AuditedTx<'_>,
    by: &Attribution,
    what: &str,
    count: usize,
) -> Result<()> {
    if count == 0 {
        return Ok(());
    }

    let mut by = by.clone();
    if let Some(fields) = by.record.as_object_mut() {
        fields.insert(what.to_owned(), json!(count));
    }

    tx.begin_chunk(NO_ITEMS);
    append_audit(tx, &by).await
}

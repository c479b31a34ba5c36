//! Dead letters that are held for an operation until it comes to them, so that neither the service's own recovery, which
//! loses columns, nor the sweep of a deploy takes them before (facts §6.1, §6.21).

use std::collections::BTreeSet;

use serde_json::json;
use uuid::Uuid;

use super::{By, append_audit};
use crate::error::Result;
use crate::store::postgres::change::{AuditedTx, Mode, Request};
use crate::store::postgres::read::{ReadTx, statement};
use crate::store::postgres::session::Store;
use crate::store::service::writes::dispositions::Entry;
use crate::store::service::writes::reservations;

/// How the note at a reserved dead letter begins.
const RESERVED: &str = "reserved for operation";
/// The chunk of records that are about no item.
const NO_ITEMS: i32 = i32::MIN;
/// Members of one transaction.
const PORTION: i64 = 500;

/// Those of these dead letters that are held for an operation, which gives them back in the end.
///
/// # Errors
/// What the database runs into.
pub async fn reserved(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    if ids.is_empty() {
        return Ok(BTreeSet::new());
    }
    let find = statement(sql!("record/dispositions/reserved.sql"))
        .bind(ids.to_vec())
        .bind(format!("%: {RESERVED} %"));
    tx.ids("look at what is reserved", find).await
}

impl Store {
    /// Holds the dead letters of an operation that is planned, portion by portion, each with its record. Gives how many
    /// are held for it.
    ///
    /// # Errors
    /// What the database runs into; what is held by then stays with the operation, and is given back by its end.
    pub async fn reserve(&mut self, request: &Request, by: &By) -> Result<usize> {
        let (mut from, mut held) = (i32::MIN, 0);
        loop {
            let reserve = async |tx: &mut AuditedTx<'_>| {
                let text = format!("{RESERVED} {}", request.operation_id);
                let entry = Entry { actor: &request.actor.name, text: &text };
                let portion = reservations::reserve(tx, from, PORTION, entry).await?;
                record(tx, by, "reserved", portion.held).await?;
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

    /// Gives back what is reserved for an operation, portion by portion, each with its record.
    ///
    /// # Errors
    /// Conflict (6) where somebody holds locks on them; what the database runs into.
    pub(super) async fn unreserve(&mut self, request: &Request, by: &By) -> Result<()> {
        loop {
            let unreserve = async |tx: &mut AuditedTx<'_>| {
                let (members, given_back) = reservations::give_back(tx, None, PORTION).await?;
                record(tx, by, "given_back", given_back).await?;
                Ok(members)
            };
            if self.transact(request, Mode::Apply, unreserve).await? == 0 {
                return Ok(());
            }
        }
    }
}

/// Gives back what is reserved of the members that the transaction has claimed, before anything is done to them: they are
/// judged, and recorded, as they were.
pub(super) async fn give_back_claimed(tx: &mut AuditedTx<'_>, ordinals: &[i32]) -> Result<()> {
    if !tx.capabilities().dead_letters() {
        return Ok(());
    }
    reservations::give_back(tx, Some(ordinals), i64::MAX).await.map(drop)
}

async fn record(tx: &mut AuditedTx<'_>, by: &By, what: &str, count: usize) -> Result<()> {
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

//! Reserves dead letters for an operation, by holding them until the operation reaches them. The
//! members of an operation are the dead letters that it selected.

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::dispositions::OperatorNote;
use super::result_check::deviation_error;
use super::rows;
use super::undo::DECISION_COLUMNS;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::statement::statement;
use crate::store::service::dead_letters;

queries! {
    TO_RESERVE = [include_str!("reservations/to_reserve.sql")];
    RESERVE = [include_str!("reservations/reserve.sql")], needs: ["wh_dead_letters"];
    UNRESERVE = [include_str!("reservations/unreserve.sql")];
    GIVEN_BACK = [include_str!("reservations/given_back.sql"), rows::UPDATE],
        tables: ["wh_dead_letters"];
}

/// The result of reserving one batch of members.
pub(in crate::store) struct ReservedBatch {
    /// The last ordinal, or `None` if no members were left.
    pub last_ordinal: Option<i32>,
    /// The number of dead letters reserved.
    pub held_count: usize,
}

#[derive(FromRow)]
struct MemberToReserve {
    ordinal: i32,
    id: Uuid,
}

#[derive(FromRow)]
struct ReservedRow {
    id: Uuid,
    notes: String,
}

/// Reserves the next `limit` members from `first_ordinal` on. The hold survives deploys. Skips dead
/// letters that are locked, held indefinitely, given up, recovered or recovering.
pub(in crate::store) async fn reserve(
    tx: &mut AuditedTx<'_>,
    first_ordinal: i32,
    limit: i64,
    note: &OperatorNote,
) -> Result<ReservedBatch> {
    let members = statement(TO_RESERVE)
        .param("operation", tx.operation_id())
        .param("from_ordinal", first_ordinal)
        .param("limit", limit);
    let members: Vec<MemberToReserve> =
        tx.fetch_all("claim the next dead letters", members).await?;
    let (Some(first), Some(last)) = (members.first(), members.last()) else {
        return Ok(ReservedBatch {
            last_ordinal: None,
            held_count: 0,
        });
    };

    let ids: Vec<Uuid> = members.iter().map(|member| member.id).collect();
    let wait = false;
    let locked = dead_letters::lock(tx, &ids, wait).await?;

    let reserve = statement(RESERVE)
        .param("operation", tx.operation_id())
        .param(
            "ordinals",
            members
                .iter()
                .map(|member| member.ordinal)
                .collect::<Vec<_>>(),
        )
        .param("first_ordinal", first.ordinal)
        .param("last_ordinal", last.ordinal)
        .param(
            "locked_dead_letters",
            locked.into_iter().collect::<Vec<_>>(),
        )
        .param("actor", note.actor.clone())
        .param("note", note.text.clone());
    let reserved: Vec<ReservedRow> = tx
        .fetch_all("save the dead letters' state", reserve)
        .await?;

    let hold = |letter: &ReservedRow| {
        let held = json!({
            "recovery_status": RecoveryStatus::HELD.as_i32(),
            "operator_disposition": Disposition::HOLD_INDEFINITELY.as_i32(),
            "operator_actor": note.actor,
            "operator_notes": letter.notes,
        });
        (letter.id, held)
    };

    let held = rows::update_from_values(reserved.iter().map(hold))
        .update(
            tx,
            "hold the dead letters",
            "wh_dead_letters",
            &DECISION_COLUMNS,
        )
        .await?;
    if held.len() != reserved.len() {
        return Err(deviation_error(
            "a dead letter could not be held for the operation",
        ));
    }

    Ok(ReservedBatch {
        last_ordinal: Some(last.ordinal),
        held_count: held.len(),
    })
}

#[derive(FromRow)]
struct SavedState {
    id: Uuid,
    reserved: Json<Value>,
}

/// Releases at most `limit` reservations, among `ordinals` if given. Returns the number of members
/// whose reservation was cleared, and the number of dead letters released.
pub(in crate::store) async fn release(
    tx: &mut AuditedTx<'_>,
    ordinals: Option<&[i32]>,
    limit: i64,
) -> Result<(usize, usize)> {
    let unreserve = statement(UNRESERVE)
        .param("operation", tx.operation_id())
        .param("ordinals", ordinals.map(<[i32]>::to_vec))
        .param("limit", limit);
    let saved: Vec<SavedState> = tx.fetch_all("read the reservations", unreserve).await?;
    if saved.is_empty() {
        return Ok((0, 0));
    }

    let cleared = saved.len();
    let (ids, images): (Vec<Uuid>, Vec<Json<Value>>) =
        saved.into_iter().map(|row| (row.id, row.reserved)).unzip();
    let wait = true;
    dead_letters::lock(tx, &ids, wait).await?;

    let released = statement(GIVEN_BACK)
        .param("dead_letters", ids)
        .param("saved_states", images)
        .update(
            tx,
            "release the reservations",
            "wh_dead_letters",
            &DECISION_COLUMNS,
        )
        .await?;
    Ok((cleared, released.len()))
}

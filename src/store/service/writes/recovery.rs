//! Replays through the service's own recovery, which has preserved whole messages since October
//! 2026 (facts §3.4, §12).
//!
//! We complete the dead letter and make it pending, call the service's function, and then position
//! the message in its stream. The dead letter stays linked to the message, and the service settles
//! it once the message is handled.

use std::collections::BTreeMap;

use serde_json::json;
use sqlx::FromRow;
use uuid::Uuid;

use super::dispositions::{self, LetterState};
use super::replay::{self, Replayed, about};
use super::undo::handed_over_columns;
use super::{result_check, rows};
use crate::domain::partitions;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::instant::image;
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::statement;
use crate::store::service::fragments::TO_REPLAY;

queries! {
    PARTITIONS = [include_str!("recovery/partitions.sql")],
        needs: ["wh_perspective_events.partition_number", "function compute_partition"];
    COMPLETED = [TO_REPLAY, include_str!("recovery/completed.sql"), rows::UPDATE],
        needs: ["function compute_partition", "function wh_recover_dead_letter"],
        tables: ["wh_dead_letters"];
    MAKE_PENDING = [include_str!("recovery/make_pending.sql")],
        needs: ["wh_dead_letters", "function schedule_next_dead_letter_attempt"];
    STORE_INBOX = [TO_REPLAY, include_str!("recovery/store_inbox.sql")],
        needs: ["wh_dead_letters", "function compute_partition", "wh_inbox_state.recovered_from_dead_letter_id", "function store_inbox_messages"];

    // Calls the service's recovery for each dead letter. It accepts only pending ones (see
    // make_pending.sql). $1 dead letters  $2 number of partitions
    RECOVER = ["
        SELECT item.id, wh_recover_dead_letter(item.id, $2) AS recovered FROM unnest($1::uuid[]) AS item (id)"],
        needs: ["function wh_recover_dead_letter"];

    POSITION_TAKEN = [include_str!("recovery/position_taken.sql")],
        needs: ["wh_outbox.recovered_from_dead_letter_id", "wh_outbox.emission_position", "wh_dead_letters"];
    CAME_OUT_LINKED_OUTBOX = [include_str!("recovery/came_out_linked_outbox.sql")],
        needs: ["wh_outbox.recovered_from_dead_letter_id", "wh_dead_letters"];
    CAME_OUT_LINKED_INBOX = [TO_REPLAY, include_str!("recovery/came_out_linked_inbox.sql")],
        needs: ["wh_dead_letters", "function compute_partition", "wh_inbox_state.recovered_from_dead_letter_id"];
    CAME_OUT_LINKED_PERSPECTIVE = [include_str!("recovery/came_out_linked_perspective.sql")],
        needs: ["wh_perspective_events.recovered_from_dead_letter_id", "wh_dead_letters"];

    // Images of dead letters without their envelope and metadata. Used for those that a replay
    // gives up, and for the state after a recovery.
    // $1 dead letters
    pub(in crate::store) SUPERSEDED = ["
        SELECT d.dead_letter_id AS id, to_jsonb(d) - 'envelope' - 'metadata' AS image
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($1)"],
        needs: ["wh_dead_letters"];
}

#[derive(FromRow)]
struct Recovered {
    id: Uuid,
    recovered: Option<bool>,
}

#[derive(FromRow)]
struct StreamPartition {
    partition_number: i32,
    hash: i32,
}

/// Infers the service's partition count from its current streams. Fails with schema (7) if they do
/// not reveal it.
pub async fn partitions(tx: &mut ReadTx<'_>) -> Result<i32> {
    let look = statement(PARTITIONS);
    let samples: Vec<StreamPartition> = tx.rows("read the streams' partitions", look).await?;
    let samples: Vec<(i32, i32)> = samples
        .into_iter()
        .map(|sample| (sample.hash, sample.partition_number))
        .collect();

    partitions::count(&samples).ok_or_else(|| {
        Error::schema("cannot determine the service's partition count from its streams").hint(
            format!(
                "let the service recover the dead letters, one at a time for each stream: {}",
                command!("dlq retry-by-service ID")
            ),
        )
    })
}

/// Has the service put messages back into `table`, then positions them. Fails (1) if it declines
/// one or the result differs from the plan.
pub async fn recover(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    replays: &[Replayed],
    partitions: i32,
) -> Result<()> {
    let letters: Vec<Uuid> = replays.iter().map(|one| one.dead_letter_id).collect();
    if table == WorkTable::Outbox {
        // The message keeps its own priority. The `false` ("restore the priority") only affects
        // rows that we insert ourselves.
        about(statement(COMPLETED), replays)
            .bind(false)
            .update(
                tx,
                "complete the dead letters",
                "wh_dead_letters",
                &["envelope"],
            )
            .await?;
    }

    let pending = statement(MAKE_PENDING).bind(letters.clone()).bind(false);
    let recover = if table == WorkTable::Inbox {
        let store = STORE_INBOX;
        about(statement(store), replays).bind(true).bind(partitions)
    } else {
        statement(RECOVER).bind(letters.clone()).bind(partitions)
    };
    let doing = "recover the dead letters through the service";
    let [_, recovered] = tx
        .batch(
            doing,
            [pending.doing("mark the dead letters as pending"), recover],
        )
        .await?;
    let recovered: Vec<Recovered> = read(doing, &recovered)?;
    let declined: Vec<Uuid> = recovered
        .iter()
        .filter(|one| one.recovered != Some(true))
        .map(|one| one.id)
        .collect();

    if let Some(first) = declined.first() {
        let message = format!(
            "the service declined to recover {} dead letters, starting with {first}",
            declined.len()
        );
        return Err(Error::new(ExitStatus::Failed, message).hint("check wh_log for details"));
    }

    if table == WorkTable::Outbox {
        place(tx, replays).await?;
    }

    let has_positions =
        table == WorkTable::Outbox && tx.capabilities().column("wh_outbox", "emission_position");
    let positions = statement(if has_positions {
        POSITION_TAKEN
    } else {
        NOTHING
    })
    .bind(&letters);

    let linked = match table {
        WorkTable::Outbox => statement(CAME_OUT_LINKED_OUTBOX).bind(letters),
        WorkTable::Inbox => {
            let look = CAME_OUT_LINKED_INBOX;
            about(statement(look), replays).bind(true)
        }
        WorkTable::Perspective => statement(CAME_OUT_LINKED_PERSPECTIVE).bind(letters),
    };

    result_check::expect_no_deviations(tx, [positions, replay::deviations(table, replays), linked])
        .await
}

/// Makes dead letters due so that the running service recovers them, since only it knows an inbox
/// message's handler and whether it is an event. Their recovery attempts are reset, because with
/// none left they would be held immediately.
///
/// Each dead letter comes with the stream of its message. It is stored too, because the service
/// takes the stream from the dead letter, and an import from a broker may lack it.
pub async fn hand_over(tx: &mut AuditedTx<'_>, letters: &[(Uuid, Option<Uuid>)]) -> Result<()> {
    let ids: Vec<Uuid> = letters.iter().map(|&(id, _)| id).collect();
    tx.execute(
        "mark the dead letters as pending",
        statement(MAKE_PENDING).bind(ids).bind(true),
    )
    .await?;

    let asked = |&(id, stream_id): &(Uuid, Option<Uuid>)| {
        let mut columns = json!({"recovery_attempts": 0, "operator_disposition": Disposition::RETRY_NOW.as_i32()});
        if let Some(stream_id) = stream_id {
            columns["stream_id"] = json!(stream_id);
        }
        (id, columns)
    };

    let given = rows::named(letters.iter().map(asked))
        .update(
            tx,
            "hand the dead letters to the service",
            "wh_dead_letters",
            &handed_over_columns(),
        )
        .await?;
    let left = dispositions::left(tx, &given).await?;
    let due =
        |left: &&LetterState| left.state["recovery_status"] == RecoveryStatus::PENDING.as_i32();

    if left.values().filter(due).count() == letters.len() {
        Ok(())
    } else {
        Err(result_check::deviation(
            "a dead letter handed to the service for recovery is not due",
        ))
    }
}

async fn place(tx: &mut AuditedTx<'_>, replays: &[Replayed]) -> Result<()> {
    let given = |one: &Replayed| {
        let mut given = json!({"created_at": image(one.placed_at)});
        if let Some(position) = one.position {
            given["emission_position"] = json!(position);
        }
        (one.message_id, given)
    };

    rows::named(replays.iter().map(given))
        .update(
            tx,
            "set the message order",
            "wh_outbox",
            &["created_at", "emission_position"],
        )
        .await?;
    Ok(())
}

/// Images of dead letters after recovery, which an undo uses to detect later changes.
pub async fn left(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<BTreeMap<Uuid, serde_json::Value>> {
    let look = statement(SUPERSEDED).bind(ids.to_vec());
    let images: Vec<super::replay::Image> = tx.rows("read the dead letters", look).await?;
    Ok(images
        .into_iter()
        .map(|row| (row.id, row.image.0))
        .collect())
}

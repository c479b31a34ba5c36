//! Replays through the service's own recovery, which has preserved whole messages since Whizbang
//! 0.2624 (facts §3.4).
//!
//! We complete the dead letter and make it pending, call the service's function, and then position
//! the message in its stream. The dead letter stays linked to the message, and the service settles
//! it once the message is handled.

use std::collections::BTreeMap;

use serde_json::json;
use sqlx::FromRow;
use uuid::Uuid;

use super::dispositions;
use super::replay::{self, MessageToRequeue, bind_replays};
use super::undo::handed_over_columns;
use super::{result_check, rows};
use crate::base::text::counted;
use crate::domain::partitions;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::instant::to_image_value;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement, statement_if};
use crate::store::service::fragments::{RECENT_GENERATIONS, TO_REPLAY};

queries! {
    PARTITIONS = [include_str!("recovery/partitions.sql")],
        needs: ["wh_perspective_events.partition_number", "function compute_partition"];
    COMPLETED = [TO_REPLAY, include_str!("recovery/completed.sql"), rows::UPDATE],
        needs: ["function compute_partition", "function wh_recover_dead_letter"],
        tables: ["wh_dead_letters"];
    MAKE_PENDING = [include_str!("recovery/make_pending.sql")],
        needs: ["wh_dead_letters", "function schedule_next_dead_letter_attempt"];
    STORE_INBOX = [TO_REPLAY, include_str!("recovery/store_inbox.sql")],
        needs: [
            "wh_dead_letters", "function compute_partition",
            "wh_inbox_state.recovered_from_dead_letter_id", "function store_inbox_messages"
        ];

    // Calls the service's recovery for each dead letter. It accepts only pending ones (see
    // MAKE_PENDING).
    RECOVER = ["
        SELECT item.id, wh_recover_dead_letter(item.id, $partition_count) AS recovered
        FROM unnest($dead_letters::uuid[]) AS item (id)"],
        needs: ["function wh_recover_dead_letter"];

    KEEP_OUT_OF_SCAN = [RECENT_GENERATIONS, include_str!("recovery/keep_out_of_scan.sql")],
        needs: ["wh_dead_letters", "wh_dlq_probe_campaigns"];
    // The service never clears this mark.
    END_HOLDS = ["
        UPDATE wh_dead_letters AS d SET held_by_operator = false
        WHERE d.dead_letter_id = ANY ($dead_letters) AND d.held_by_operator"],
        needs: ["wh_dead_letters.held_by_operator"];
    PREVIEW_IMAGES = [RECENT_GENERATIONS, include_str!("recovery/preview_images.sql")],
        needs: ["wh_dead_letters", "wh_dlq_probe_campaigns"];
    POSITION_TAKEN = [include_str!("recovery/position_taken.sql")],
        needs: [
            "wh_outbox.recovered_from_dead_letter_id", "wh_outbox.emission_position",
            "wh_dead_letters"
        ];
    LINK_DEVIATIONS_OUTBOX = [include_str!("recovery/check_linked_outbox.sql")],
        needs: ["wh_outbox.recovered_from_dead_letter_id", "wh_dead_letters"];
    LINK_DEVIATIONS_INBOX = [TO_REPLAY, include_str!("recovery/check_linked_inbox.sql")],
        needs: [
            "wh_dead_letters", "function compute_partition",
            "wh_inbox_state.recovered_from_dead_letter_id"
        ];
    LINK_DEVIATIONS_PERSPECTIVE = [include_str!("recovery/check_linked_perspective.sql")],
        needs: ["wh_perspective_events.recovered_from_dead_letter_id", "wh_dead_letters"];

    // Images of dead letters without their envelope and metadata. Used for those that a replay
    // gives up, and for the state after a recovery.
    pub(in crate::store) DEAD_LETTER_IMAGES = ["
        SELECT d.dead_letter_id AS id, to_jsonb(d) - 'envelope' - 'metadata' AS image
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($dead_letters)"],
        needs: ["wh_dead_letters"];
}

#[derive(FromRow)]
struct RecoveryResultRow {
    id: Uuid,
    recovered: Option<bool>,
}

#[derive(FromRow)]
struct StreamPartition {
    partition_number: i32,
    hash: i32,
}

/// Infers the service's partition count from its current streams. Fails with schema (exit code 7)
/// if they do not reveal it.
pub async fn infer_partition_count(tx: &mut ReadTx<'_>) -> Result<i32> {
    let query = statement(PARTITIONS);
    let samples: Vec<StreamPartition> = tx.fetch_all("read the streams' partitions", query).await?;
    let samples: Vec<(i32, i32)> = samples
        .into_iter()
        .map(|sample| (sample.hash, sample.partition_number))
        .collect();

    partitions::infer_count(&samples).ok_or_else(|| {
        let retry = command!("dlq retry-by-service ID");
        Error::schema("cannot determine the service's partition count from its streams").hint(
            format!(
                "let the service recover the dead letters, one at a time for each stream: {retry}"
            ),
        )
    })
}

/// Has the service requeue messages into `table`, then positions them. Fails (1) if it declines
/// one or the result differs from the plan.
pub async fn recover(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    replays: &[MessageToRequeue],
    partition_count: i32,
) -> Result<()> {
    if table == WorkTable::Outbox {
        complete_envelopes(tx, replays).await?;
    }
    call_recovery(tx, table, replays, partition_count).await?;
    match table {
        WorkTable::Outbox => set_positions(tx, replays).await?,
        WorkTable::Inbox => set_arrival_times(tx, replays).await?,
        WorkTable::Perspective => {}
    }

    let keep_out = statement(KEEP_OUT_OF_SCAN).param("dead_letters", dead_letter_ids(replays));
    tx.enqueue("keep the dead letters out of the service's scan", keep_out)
        .await?;
    if tx.rules().marks_holds {
        let end_holds = statement(END_HOLDS).param("dead_letters", dead_letter_ids(replays));
        tx.enqueue("end the holds", end_holds).await?;
    }

    verify(tx, table, replays).await
}

fn dead_letter_ids(replays: &[MessageToRequeue]) -> Vec<Uuid> {
    replays.iter().map(|replay| replay.dead_letter_id).collect()
}

/// Adds the columns that the service's recovery needs to the dead letters' envelopes.
async fn complete_envelopes(tx: &mut AuditedTx<'_>, replays: &[MessageToRequeue]) -> Result<()> {
    // The message keeps its own priority. This flag only affects rows that we insert ourselves.
    let restore_priority = false;
    let error_context = "prepare the dead letters for their recovery";
    bind_replays(statement(COMPLETED), replays, restore_priority)
        .update(tx, error_context, "wh_dead_letters", &["envelope"])
        .await?;
    Ok(())
}

/// Makes the dead letters pending and calls the service's function. Fails (1) if it declines one.
async fn call_recovery(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    replays: &[MessageToRequeue],
    partition_count: i32,
) -> Result<()> {
    let error_context = "recover the dead letters through the service";
    let letters = dead_letter_ids(replays);
    let due_now = false;
    let make_pending = statement(MAKE_PENDING)
        .param("dead_letters", letters.clone())
        .param("due_now", due_now)
        .with_error_context("mark the dead letters as pending");
    let recover = if table == WorkTable::Inbox {
        let restore_priority = true;
        bind_replays(statement(STORE_INBOX), replays, restore_priority)
            .param("partition_count", partition_count)
    } else {
        statement(RECOVER)
            .param("dead_letters", letters)
            .param("partition_count", partition_count)
    };
    let [_, results] = tx.batch(error_context, [make_pending, recover]).await?;

    let declined: Vec<Uuid> = read::<RecoveryResultRow>(error_context, &results)?
        .iter()
        .filter(|row| row.recovered != Some(true))
        .map(|row| row.id)
        .collect();
    if let Some(first) = declined.first() {
        let message = format!(
            "the service declined to recover {}, starting with {first}",
            counted(declined.len(), "dead letter", "dead letters")
        );
        return Err(Error::new(ExitStatus::Failed, message).hint("check wh_log for details"));
    }
    Ok(())
}

/// Fails (1) unless the messages are where they were planned, and linked to their dead letters.
async fn verify(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    replays: &[MessageToRequeue],
) -> Result<()> {
    let letters = dead_letter_ids(replays);
    let has_positions = table == WorkTable::Outbox
        && tx
            .capabilities()
            .has_column("wh_outbox", "emission_position");
    let positions = statement_if(has_positions, POSITION_TAKEN)
        .param("dead_letters", &letters)
        .in_index_order();
    let links = match table {
        WorkTable::Outbox => statement(LINK_DEVIATIONS_OUTBOX).param("dead_letters", letters),
        WorkTable::Inbox => {
            let restore_priority = true;
            bind_replays(statement(LINK_DEVIATIONS_INBOX), replays, restore_priority)
        }
        WorkTable::Perspective => {
            statement(LINK_DEVIATIONS_PERSPECTIVE).param("dead_letters", letters)
        }
    };

    let queries = [positions, replay::deviations_query(table, replays), links];
    result_check::expect_no_deviations(tx, queries).await
}

/// Makes dead letters due so that the running service recovers them, for the inbox messages that
/// only the service can rebuild. Their recovery attempts are reset,
/// because with none left they would be held immediately.
///
/// `letters` pairs each dead letter id with the stream of its message. The stream is stored too,
/// because the service takes it from the dead letter, and an import from a broker may lack it.
pub async fn hand_over(tx: &mut AuditedTx<'_>, letters: &[(Uuid, Option<Uuid>)]) -> Result<()> {
    let ids: Vec<Uuid> = letters.iter().map(|&(id, _)| id).collect();
    let due_now = true;
    let make_pending = statement(MAKE_PENDING)
        .param("dead_letters", ids)
        .param("due_now", due_now);
    tx.execute("mark the dead letters as pending", make_pending)
        .await?;

    let values = letters.iter().map(|&(id, stream_id)| {
        let mut columns = json!({
            "recovery_attempts": 0,
            "held_by_operator": false,
            "operator_disposition": Disposition::RETRY_NOW.as_i32(),
        });
        if let Some(stream_id) = stream_id {
            columns["stream_id"] = json!(stream_id);
        }
        (id, columns)
    });
    let error_context = "hand the dead letters to the service";
    let updated = rows::update_from_values(values)
        .update(tx, error_context, "wh_dead_letters", &handed_over_columns())
        .await?;

    let due_count = dispositions::fetch_current_states(tx, &updated)
        .await?
        .values()
        .filter(|letter| letter.state["recovery_status"] == RecoveryStatus::PENDING.as_i32())
        .count();
    if due_count != letters.len() {
        return Err(result_check::deviation_error(
            "a dead letter handed to the service for recovery is not due",
        ));
    }
    Ok(())
}

/// Moves recovered outbox rows to their planned positions in their streams.
async fn set_positions(tx: &mut AuditedTx<'_>, replays: &[MessageToRequeue]) -> Result<()> {
    let values = replays.iter().map(|replay| {
        let mut columns = json!({"created_at": to_image_value(replay.placed_at)});
        if let Some(position) = replay.position {
            columns["emission_position"] = json!(position);
        }
        (replay.message_id, columns)
    });

    let columns = ["created_at", "emission_position"];
    rows::update_from_values(values)
        .update(tx, "set the message order", "wh_outbox", &columns)
        .await?;
    Ok(())
}

/// Dates recovered inbox rows back to their planned places in their streams.
async fn set_arrival_times(tx: &mut AuditedTx<'_>, replays: &[MessageToRequeue]) -> Result<()> {
    let now = tx.now();
    let values: Vec<_> = replays
        .iter()
        .filter(|replay| replay.placed_at != now)
        .map(|replay| {
            let columns = json!({"received_at": to_image_value(replay.placed_at)});
            (replay.message_id, columns)
        })
        .collect();
    if values.is_empty() {
        return Ok(());
    }

    // No trigger keeps the two copies of the time in step.
    for table in ["wh_inbox", "wh_inbox_state"] {
        rows::update_from_values(values.iter().cloned())
            .update(tx, "set the message order", table, &["received_at"])
            .await?;
    }
    Ok(())
}

/// Reads the images of dead letters after recovery, which an undo uses to detect later changes.
pub async fn fetch_current_images(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, serde_json::Value>> {
    let query = statement(DEAD_LETTER_IMAGES).param("dead_letters", ids.to_vec());
    fetch_images(tx, query).await
}

/// A dead letter that a replay would leave to the service.
pub struct LetterToRecover {
    pub dead_letter_id: Uuid,
    pub stream_id: Option<Uuid>,
    /// Whether it goes to [`hand_over`] instead of [`recover`].
    pub is_handed_over: bool,
}

/// Works out what [`fetch_current_images`] would return after a replay.
pub async fn preview_images(
    tx: &mut ReadTx<'_>,
    letters: &[LetterToRecover],
) -> Result<BTreeMap<Uuid, serde_json::Value>> {
    let letters = || letters.iter();
    let query = statement(PREVIEW_IMAGES)
        .param(
            "dead_letters",
            Vec::from_iter(letters().map(|letter| letter.dead_letter_id)),
        )
        .param(
            "streams",
            Vec::from_iter(letters().map(|letter| letter.stream_id)),
        )
        .param(
            "handed_over",
            Vec::from_iter(letters().map(|letter| letter.is_handed_over)),
        );
    fetch_images(tx, query).await
}

async fn fetch_images(
    tx: &mut ReadTx<'_>,
    query: Statement,
) -> Result<BTreeMap<Uuid, serde_json::Value>> {
    let images: Vec<replay::LetterImageRow> = tx.fetch_all("read the dead letters", query).await?;
    Ok(images
        .into_iter()
        .map(|row| (row.id, row.image.0))
        .collect())
}

//! Sends a dead letter's message with an edited body as a new message, by replaying a temporary
//! dead letter.

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::recovery;
use super::replay::{self, MessageToRequeue, bind_replays};
use super::rows::{self, InsertColumns};
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::fragments::TO_REPLAY;
use crate::store::service::messages::bodies::StoredBody;

queries! {
    // The pretty-printed body of a dead letter, with its numbers exactly as stored.
    BODY = ["
        SELECT d.dead_letter_id AS id, jsonb_pretty(d.envelope -> 'event_data') AS body,
               NULL AS metadata, NULL AS scope
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = $dead_letter"],
        needs: ["wh_dead_letters"];

    DRAFT = [include_str!("edits/draft.sql"), rows::INSERT], tables: ["wh_dead_letters"];

    // The column values that replaying a dead letter would use.
    COLUMNS = [TO_REPLAY, "SELECT r.known AS columns FROM replayed AS r"],
        needs: ["wh_dead_letters", "function compute_partition"];
}

#[derive(Clone, Debug)]
pub struct BodyEdit {
    /// The id of the new message.
    pub message_id: Uuid,
    /// The JSON body that the edit started from.
    pub old_body: String,
    /// The JSON body of the new message.
    pub new_body: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EditOutcome {
    /// The new message is waiting in its work table.
    Sent,
    /// The dead letter's body has changed meanwhile, or it was recovered.
    Outdated,
}

/// The status bits for a stored event and for publishing (facts §2).
const STORED_OR_PUBLISHED: i64 = 2 | 4;

#[derive(FromRow)]
struct OriginalColumns {
    columns: Json<Value>,
}

/// Reads the pretty-printed body of a dead letter, if its envelope has one.
pub async fn fetch_body(tx: &mut ReadTx<'_>, dead_letter: Uuid) -> Result<Option<String>> {
    let query = statement(BODY).param("dead_letter", dead_letter);
    let stored: Option<StoredBody> = tx.fetch_optional("read the body", query).await?;
    Ok(stored.and_then(|stored| stored.body))
}

/// Inserts the edited message where a replay would put `original`. The original dead letter is
/// unchanged.
pub async fn send(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    original: &MessageToRequeue,
    edit: &BodyEdit,
    restore_priority: bool,
) -> Result<EditOutcome> {
    let draft_id = Uuid::now_v7();
    let created = statement(DRAFT)
        .param("dead_letter", original.dead_letter_id)
        .param("copy_id", draft_id)
        .param("new_message_id", edit.message_id)
        .param("old_body", edit.old_body.clone())
        .param("new_body", edit.new_body.clone())
        .insert(
            tx,
            "create the edited message",
            "wh_dead_letters",
            &InsertColumns::Known,
        )
        .await?;
    if created.is_empty() {
        return Ok(EditOutcome::Outdated);
    }

    let edited = MessageToRequeue {
        dead_letter_id: draft_id,
        message_id: edit.message_id,
        image: None,
        inferred_columns: fetch_inherited_columns(tx, original, restore_priority).await?,
        ..original.clone()
    };
    if tx.rules().follows_message {
        recover_unlinked(tx, table, edited).await?;
    } else {
        let inserted = replay::requeue(tx, table, &[edited], restore_priority).await?;
        if !inserted.contains(&edit.message_id) {
            return Err(Error::bug("the edited message already exists"));
        }
    }

    let error_context = "clean up after the edit";
    let discarded = rows::remove(tx, error_context, "wh_dead_letters", vec![draft_id]).await?;
    if discarded.is_empty() {
        return Err(Error::bug("the edit's dead letter no longer exists"));
    }

    Ok(EditOutcome::Sent)
}

/// Reads the columns to copy from the original message, because neither the new body nor the event
/// store has them.
async fn fetch_inherited_columns(
    tx: &mut ReadTx<'_>,
    original: &MessageToRequeue,
    restore_priority: bool,
) -> Result<Value> {
    let query = bind_replays(
        statement(COLUMNS),
        std::slice::from_ref(original),
        restore_priority,
    );
    let row: OriginalColumns = tx.fetch_one("read the original message", query).await?;
    let Json(mut columns) = row.columns;

    // A new message has no event and is unpublished, whatever the original's status.
    let status = columns["status"].as_i64().unwrap_or_default();
    columns["status"] = json!(status & !STORED_OR_PUBLISHED);
    Ok(columns)
}

/// Has the service recover the temporary dead letter. The service links the row to it, and that
/// link is removed because the dead letter is about to be deleted.
async fn recover_unlinked(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    edited: MessageToRequeue,
) -> Result<()> {
    const LINK_COLUMN: &str = "recovered_from_dead_letter_id";

    let message_id = edited.message_id;
    let partitions = recovery::infer_partition_count(tx).await?;
    recovery::recover(tx, table, &[edited], partitions).await?;

    rows::update_from_values([(message_id, json!({LINK_COLUMN: null}))].into_iter())
        .update(
            tx,
            "turn it into a new message",
            "wh_outbox",
            &[LINK_COLUMN],
        )
        .await?;
    Ok(())
}

//! Sends a dead letter's message with an edited body as a new message, by replaying a temporary
//! dead letter.

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::recovery;
use super::replay::{self, Replayed, about};
use super::rows::{self, Columns};
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::fragments::TO_REPLAY;
use crate::store::service::messages::bodies::StoredBody;

queries! {
    // The pretty-printed body of a dead letter, with its numbers exactly as stored.
    // $1 id
    BODY = ["
        SELECT d.dead_letter_id AS id, jsonb_pretty(d.envelope -> 'event_data') AS body, NULL AS metadata, NULL AS scope
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = $1"],
        needs: ["wh_dead_letters"];

    DRAFT = [include_str!("edits/draft.sql"), rows::INSERT], tables: ["wh_dead_letters"];

    // The column values that replaying a dead letter would use.
    COLUMNS = [TO_REPLAY, "SELECT r.known AS columns FROM replayed AS r"],
        needs: ["wh_dead_letters", "function compute_partition"];
}

#[derive(Clone, Debug)]
pub struct Edit {
    /// The id of the new message.
    pub message_id: Uuid,
    /// The JSON body that the edit started from.
    pub old_body: String,
    /// The JSON body of the new message.
    pub new_body: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EditOutcome {
    /// The message waits in its work table.
    Done,
    /// The dead letter's body has changed meanwhile, or it was recovered.
    Moved,
}

/// The status bits for a stored event and for publishing (facts §2).
const STORED_OR_PUBLISHED: i64 = 2 | 4;

#[derive(FromRow)]
struct OriginalColumns {
    columns: Json<Value>,
}

/// The pretty-printed body of a dead letter, if its envelope has one.
pub async fn body(tx: &mut ReadTx<'_>, dead_letter: Uuid) -> Result<Option<String>> {
    let read = statement(BODY).bind(dead_letter);
    let found: Option<StoredBody> = tx.optional("read the body", read).await?;
    Ok(found.and_then(|found| found.body))
}

/// Inserts the edited message where a replay would put `old`. The original dead letter is
/// unchanged.
pub async fn send(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    old: &Replayed,
    edit: &Edit,
    restore_priority: bool,
) -> Result<EditOutcome> {
    let draft = Uuid::now_v7();
    let made = statement(DRAFT)
        .bind(old.dead_letter_id)
        .bind(draft)
        .bind(edit.message_id)
        .bind(edit.old_body.clone())
        .bind(edit.new_body.clone())
        .insert(
            tx,
            "create the edited message",
            "wh_dead_letters",
            &Columns::Known,
        )
        .await?;
    if made.is_empty() {
        return Ok(EditOutcome::Moved);
    }

    // Copy the other columns from the old message, because neither the new body nor the event store
    // has them.
    let look = COLUMNS;
    let look = about(statement(look), std::slice::from_ref(old)).bind(restore_priority);
    let OriginalColumns {
        columns: Json(mut columns),
    } = tx.row("read the original message", look).await?;

    // A new message has no event and is unpublished, whatever the original's status.
    columns["status"] =
        json!(columns["status"].as_i64().unwrap_or_default() & !STORED_OR_PUBLISHED);
    let new = Replayed {
        dead_letter_id: draft,
        message_id: edit.message_id,
        image: None,
        inferred: columns,
        ..old.clone()
    };

    if tx.capabilities().recovery().follows_message {
        let partitions = recovery::partitions(tx).await?;
        recovery::recover(tx, table, &[new], partitions).await?;

        // The service linked the row to the temporary dead letter, which is about to be deleted.
        let unlinked = json!({"recovered_from_dead_letter_id": null});
        rows::named([(edit.message_id, unlinked)].into_iter())
            .update(
                tx,
                "turn it into a new message",
                "wh_outbox",
                &["recovered_from_dead_letter_id"],
            )
            .await?;
    } else if !replay::put_back(tx, table, &[new], restore_priority)
        .await?
        .contains(&edit.message_id)
    {
        return Err(Error::bug("the edited message already exists"));
    }

    let discarded = rows::remove(
        tx,
        "clean up after the edit",
        "wh_dead_letters",
        vec![draft],
    )
    .await?;
    if discarded.is_empty() {
        return Err(Error::bug("the edit's dead letter no longer exists"));
    }

    Ok(EditOutcome::Done)
}

//! A dead letter's message with another body, as a new message: put into its work table by the statements of a replay,
//! from a dead letter that is there only as long as that takes.

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::recovery;
use super::replay::{self, Replayed, about};
use super::rows::{self, Columns, Images};
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::{ReadTx, statement};
use crate::store::service::bodies::StoredBody;

/// An edit of a body.
#[derive(Clone, Debug)]
pub struct Edit {
    /// The id of the new message.
    pub message_id: Uuid,
    /// The body as it was edited, JSON.
    pub old_body: String,
    /// The body that the message gets, JSON.
    pub new_body: String,
}

/// What became of an edit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sent {
    /// The message waits in its work table.
    Done,
    /// The dead letter has another body by now, or was recovered.
    Moved,
}

/// The bits of a status that tell of an event and of publishing (facts §2).
const MADE: i64 = 2 | 4;

#[derive(FromRow)]
struct Known {
    columns: Json<Value>,
}

/// The body of a dead letter, laid out for reading; `None` where its envelope has none.
pub async fn body(tx: &mut ReadTx<'_>, dead_letter: Uuid) -> Result<Option<String>> {
    let read = statement(sql!("service/writes/dead_letters/body.sql")).bind(dead_letter);
    let found: Option<StoredBody> = tx.optional("read the body", read).await?;
    Ok(found.and_then(|found| found.body))
}

/// Puts the message with its new body and id where a replay would put `old`, whose dead letter stays as it is.
///
/// # Errors
/// Bug (70) when the dead letter that it takes for this does not go again.
pub async fn send(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    old: &Replayed,
    edit: &Edit,
    restore_priority: bool,
) -> Result<Sent> {
    let draft = Uuid::now_v7();
    let made = Images::of(sql!("service/writes/edit/draft.sql"), |insert| {
        insert
            .bind(old.dead_letter_id)
            .bind(draft)
            .bind(edit.message_id)
            .bind(edit.old_body.clone())
            .bind(edit.new_body.clone())
    })
    .put_in(tx, "make the edited message", "wh_dead_letters", &Columns::Known)
    .await?;
    if made.is_empty() {
        return Ok(Sent::Moved);
    }
    // Neither the new body nor the event store tells what else the new message carries: it is what the old one did.
    let look = concat!(sql!("service/writes/replay/replayed.sql"), sql!("service/writes/edit/columns.sql"));
    let look = about(statement(look), std::slice::from_ref(old)).bind(restore_priority);
    let Known { columns: Json(mut columns) } = tx.row("look at what the message was", look).await?;
    // A new message has no event yet and was not published, whatever the one was that it is made from.
    columns["status"] = json!(columns["status"].as_i64().unwrap_or_default() & !MADE);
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
        // The service knows it as a message that it recovered, from a dead letter that goes now.
        let unlinked = json!({"recovered_from_dead_letter_id": null});
        Images::named([(edit.message_id, unlinked)].into_iter())
            .give(tx, "make it a new message", "wh_outbox", &["recovered_from_dead_letter_id"])
            .await?;
    } else if !replay::put_back(tx, table, &[new], restore_priority).await?.contains(&edit.message_id) {
        return Err(Error::bug("the message of an edit is there already"));
    }
    let discarded =
        rows::remove(tx, "clear away what was made for the edit", "wh_dead_letters", vec![draft]).await?;
    if discarded.is_empty() {
        return Err(Error::bug("the dead letter of an edit is gone"));
    }
    Ok(Sent::Done)
}

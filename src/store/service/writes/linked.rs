//! Preserves the older dead letters that the service settles when their message gets a new one.
//!
//! Since Whizbang 0.2624, a trigger changes those that are recovering or recovered to held
//! (facts §1.9, §6.32). Code that inserts a dead letter must preserve or record them.

use serde_json::Value;
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::rows;
use super::undo::DECISION_COLUMNS;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::dead_letters;

queries! {
    LINKED = [include_str!("linked/linked.sql")], needs: ["wh_dead_letters"];
    RELINKED = [include_str!("linked/relinked.sql"), rows::UPDATE], tables: ["wh_dead_letters"];
}

#[derive(FromRow)]
struct LinkedLetterRow {
    image: Json<Value>,
}

/// Reads the images of the dead letters that new ones for these messages would settle. Returns
/// nothing if the service has no such trigger.
pub async fn snapshot(tx: &mut ReadTx<'_>, messages: &[Uuid]) -> Result<Vec<Value>> {
    if messages.is_empty() || !tx.rules().follows_message {
        return Ok(Vec::new());
    }

    let query = statement(LINKED).param("messages", messages.to_vec());
    let images: Vec<LinkedLetterRow> = tx
        .fetch_all("read the messages' other dead letters", query)
        .await?;
    Ok(images.into_iter().map(|row| row.image.0).collect())
}

/// Restores the images from [`snapshot`], except for dead letters that an operator has decided on
/// since. Returns the changed ids.
pub async fn restore(tx: &mut AuditedTx<'_>, images: Vec<Value>) -> Result<Vec<Uuid>> {
    if images.is_empty() {
        return Ok(Vec::new());
    }

    let ids: Vec<Uuid> = images
        .iter()
        .filter_map(|image| image["dead_letter_id"].as_str()?.parse().ok())
        .collect();
    let wait = true;
    dead_letters::lock(tx, &ids, wait).await?;

    let error_context = "restore the messages' other dead letters";
    let restored = statement(RELINKED)
        .param("images", images)
        .update(tx, error_context, "wh_dead_letters", &DECISION_COLUMNS)
        .await?;
    Ok(restored.into_iter().collect())
}

//! Reads dead letters in full: all incarnations of a message, their bodies, and their copies in
//! other schemas.

use std::collections::BTreeMap;

use serde_json::Value;
use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};
use uuid::Uuid;

use crate::base::ids::parse_uuid;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::incarnation::Incarnation;
use crate::domain::message;
use crate::error::Result;
use crate::store::postgres::read::{DecodedRow, ReadTx};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::messages::bodies::StoredBody;

queries! {
    INCARNATIONS = [include_str!("incarnations/incarnations.sql")], needs: ["wh_dead_letters"];

    // Reads the bodies as text, so they can be shown without being serialized again.
    ENVELOPES = ["
        SELECT d.dead_letter_id AS id, d.envelope::text AS body, d.metadata::text AS metadata,
               NULL::text AS scope
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($dead_letters)"],
        needs: ["wh_dead_letters"];

    // The frames of a stack, outermost last.
    STACK = ["
        SELECT f.frame::text AS frame
        FROM wh_stack_links AS l
        JOIN wh_stack_frames AS f ON f.frame_id = l.frame_id
        WHERE l.stack_id = $stack
        ORDER BY l.position"],
        needs: ["wh_stack_links", "wh_stack_frames"];

    DEAD_LETTER_SCHEMAS = [include_str!("incarnations/other_schemas.sql")];

    // Switches the search_path to another schema for the rest of the transaction, or restores it.
    SET_SEARCH_PATH = ["
        SELECT pg_catalog.set_config(
            'search_path', coalesce('pg_catalog, ' || pg_catalog.quote_ident($schema),
                                    $original_path), true
        ) AS search_path"];

    // Finds copies of these dead letters in the schema on the search_path.
    COPIES = ["
        SELECT d.dead_letter_id, d.recovered_at IS NOT NULL AS recovered
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($dead_letters)"],
        needs: ["wh_dead_letters"];
}

/// Reads all dead letters of these messages, newest first. A dead letter id stands for its message.
/// `whole_errors` includes the full error texts, which can be megabytes.
pub async fn fetch_for_messages(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    whole_errors: bool,
) -> Result<Vec<DecodedRow<Incarnation>>> {
    let find = statement(INCARNATIONS)
        .param("ids", ids.to_vec())
        .param("with_whole_error", whole_errors);
    tx.fetch_lenient(FIND_CONTEXT, "dead_letter_id", find).await
}

/// The error context of [`incarnations_query`].
pub(in crate::store) const FIND_CONTEXT: &str = "find the dead letters";

/// The query behind [`fetch_for_messages`], for batching.
pub(in crate::store) fn incarnations_query(ids: &[Uuid]) -> Statement {
    let whole_errors = false;
    statement(INCARNATIONS)
        .param("ids", ids)
        .param("with_whole_error", whole_errors)
}

/// Reads the bodies of these dead letters, by dead letter id.
pub async fn fetch_envelopes(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, StoredBody>> {
    let find = statement(ENVELOPES).param("dead_letters", ids.to_vec());
    let bodies: Vec<StoredBody> = tx.fetch_all("read the bodies", find).await?;
    Ok(bodies.into_iter().map(|body| (body.id, body)).collect())
}

#[derive(FromRow)]
struct Frame {
    frame: String,
}

/// Reads the frames of a stack, if the service stores them separately (facts §1.11).
pub async fn fetch_stack(tx: &mut ReadTx<'_>, stack_id: &str) -> Result<Vec<String>> {
    if !tx.capabilities().has_table("wh_stack_links")
        || !tx.capabilities().has_table("wh_stack_frames")
    {
        return Ok(Vec::new());
    }
    let find = statement(STACK).param("stack", stack_id.to_owned());
    let frames: Vec<Frame> = tx.fetch_all("read the stack", find).await?;
    Ok(frames.into_iter().map(|frame| frame.frame).collect())
}

/// The same dead letter in another schema (facts §0).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OtherSchemaCopy {
    pub schema: String,
    pub recovered: bool,
}

/// Copies of dead letters in other schemas.
#[derive(Clone, Debug, Default)]
pub struct OtherSchemaCopies {
    /// Copies by dead letter.
    pub copies: BTreeMap<Uuid, Vec<OtherSchemaCopy>>,
    /// Schemas that this role may not read.
    pub unreadable: Vec<String>,
}

#[derive(FromRow)]
struct DeadLetterSchema {
    schema: String,
    readable: bool,
    search_path: String,
}

#[derive(FromRow)]
struct CopyRow {
    dead_letter_id: Uuid,
    recovered: bool,
}

/// Finds copies of these dead letters in every other schema that has a dead letter table.
pub async fn find_in_other_schemas(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<OtherSchemaCopies> {
    let error_context = "search the other schemas";
    let own_schema = tx.capabilities().dead_letter_schema().to_owned();
    let schemas: Vec<DeadLetterSchema> = tx
        .fetch_all(error_context, statement(DEAD_LETTER_SCHEMAS))
        .await?;
    let mut result = OtherSchemaCopies::default();
    let Some(original_path) = schemas.first().map(|other| other.search_path.clone()) else {
        return Ok(result);
    };

    let set_search_path = |schema: Option<String>| {
        statement(SET_SEARCH_PATH)
            .param("schema", schema)
            .param("original_path", original_path.clone())
    };
    for other in schemas
        .into_iter()
        .filter(|other| other.schema != own_schema)
    {
        if !other.readable {
            result.unreadable.push(other.schema);
            continue;
        }

        tx.fetch_raw(error_context, set_search_path(Some(other.schema.clone())))
            .await?;
        let rows: Vec<CopyRow> = tx
            .fetch_all(
                error_context,
                statement(COPIES).param("dead_letters", ids.to_vec()),
            )
            .await?;
        tx.fetch_raw(error_context, set_search_path(None)).await?;

        for row in rows {
            let copies = result.copies.entry(row.dead_letter_id).or_default();
            copies.push(OtherSchemaCopy {
                schema: other.schema.clone(),
                recovered: row.recovered,
            });
        }
    }

    Ok(result)
}

impl FromRow<'_, PgRow> for Incarnation {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        let generations: Vec<Option<String>> = row.try_get("retried_on_generations")?;
        let event_id: Option<String> = row.try_get("event_id")?;
        Ok(Self {
            letter: DeadLetter::from_row(row)?,
            full_error: row.try_get("whole_error")?,
            last_recovery_at: row.try_get("last_recovery_at")?,
            retried_on_generations: generations.into_iter().flatten().collect(),
            operator_notes: row.try_get("operator_notes")?,
            postponement: super::decode_postponement(row)?,
            operator_actor: row.try_get("operator_actor")?,
            event_id: event_id.and_then(|id| parse_uuid(&id).ok()),
            at_most_once_schedule: row
                .try_get::<Option<Value>, _>("schedule")?
                .as_ref()
                .and_then(message::at_most_once_schedule),
            body_bytes: row.try_get("body_bytes")?,
            stack_id: row.try_get("stack_id")?,
        })
    }
}

//! Moves work rows to the dead letters with the service's own function. Finds their generation, and
//! ensures that each keeps its row's error exactly once (facts §3.1).

use std::collections::{BTreeMap, BTreeSet};

use serde_json::json;
use sqlx::FromRow;
use uuid::Uuid;

use super::{result_check, rows};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::{Error, ExitStatus, Result};
use crate::store::column;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::fragments::PROMOTED;

queries! {
    // Like GENERATION for a shared table, using only dead letters moved by this service's
    // instances.
    GENERATION_OF_OWN = ["
        SELECT d.generation FROM wh_dead_letters AS d
        WHERE d.dead_lettered_by IN (SELECT i.instance_id FROM wh_service_instances AS i)
          AND is_from_build(d)
        ORDER BY d.dead_letter_id DESC LIMIT 1"],
        needs: ["wh_dead_letters"];

    // The generation of the newest dead letter that names a build. The primary key finds it,
    // because only the event store's refusals have random ids, and their generation is not a build
    // (facts §1.9, §1.17).
    GENERATION = ["
        SELECT d.generation FROM wh_dead_letters AS d
        WHERE is_from_build(d)
        ORDER BY d.dead_letter_id DESC LIMIT 1"],
        needs: ["wh_dead_letters"];

    // Which of these events are no longer in the event store.
    EVENTS_GONE = ["
        SELECT asked.id
        FROM unnest($events::uuid[]) AS asked (id)
        WHERE NOT EXISTS (SELECT FROM wh_event_store AS e WHERE e.event_id = asked.id)"];

    // Moves work rows to the dead letters with the service's function. A row's error is passed only
    // where the function does not add it itself, because it would otherwise be stored twice
    // (facts §3.1 and §6.28).
    MOVE = ["
        SELECT m.id, move_to_dead_letters(
            m.dead_letter_id, $source_table, m.id, m.reason,
            CASE WHEN $pass_error THEN (SELECT w.error FROM work AS w
                                        WHERE w.name = $work_name AND w.id = m.id) END,
            NULL, $generation) AS moved
        FROM unnest($ids::uuid[], $dead_letters::uuid[], $reasons::int[])
            AS m (id, dead_letter_id, reason)"],
        needs: ["function move_to_dead_letters"];

    // New dead letters whose text is not the row's own error exactly once.
    OTHER_TEXTS = [PROMOTED, "
        SELECT d.dead_letter_id AS id FROM promoted AS d
        WHERE d.error_text IS DISTINCT FROM d.before ->> 'error'"],
        needs: ["wh_dead_letters"];

    CORRECTED_TEXTS = [PROMOTED, include_str!("promotion/corrected_texts.sql"), rows::UPDATE],
        needs: ["function compute_dead_letter_fingerprint"],
        tables: ["wh_dead_letters"];
    DEVIATIONS = [PROMOTED, include_str!("promotion/check_result.sql")], needs: ["wh_dead_letters"];
}

/// A work row that is about to become a dead letter.
#[derive(Clone, Copy, Debug)]
pub struct RowToMove<'a> {
    pub row: &'a WorkRow,
    pub dead_letter_id: Uuid,
    /// The failure reason of the new dead letter, as the service numbers it.
    pub failure_reason: i32,
}

#[derive(FromRow)]
struct GenerationRow {
    generation: String,
}

/// Finds the generation for new dead letters: that of the service's newest dead letter.
pub async fn find_generation(tx: &mut ReadTx<'_>) -> Result<Option<String>> {
    let capabilities = tx.capabilities();
    let has_several_services = capabilities.services.len() > 1;
    let is_shared = capabilities.dead_letters_in_public && has_several_services;

    let error_context = "look up the generation";
    let mut latest: Option<GenerationRow> = None;
    if has_several_services {
        // The table may contain other services' dead letters, or copies of them (facts §0).
        latest = tx
            .fetch_optional(error_context, statement(GENERATION_OF_OWN))
            .await?;
    }
    if latest.is_none() && !is_shared {
        latest = tx
            .fetch_optional(error_context, statement(GENERATION))
            .await?;
    }

    Ok(latest.map(|row| row.generation))
}

/// Finds which of these events are missing from the event store.
pub async fn find_missing_events(tx: &mut ReadTx<'_>, events: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    if events.is_empty() {
        return Ok(BTreeSet::new());
    }
    let find = statement(EVENTS_GONE).param("events", events.to_vec());
    tx.fetch_ids("look for the events", find).await
}

#[derive(FromRow)]
struct MovedRow {
    id: Uuid,
    moved: Option<Uuid>,
}

/// Calls the service's function for each row. Returns the reason for each row that did not move as
/// expected. Those rows are unchanged.
pub async fn move_rows(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    rows: &[RowToMove<'_>],
    generation: &str,
) -> Result<BTreeMap<Uuid, String>> {
    if try_move(tx, table, rows, generation).await?.is_ok() {
        return Ok(BTreeMap::new());
    }

    // At least one failed. Retry them one by one, so that the others still move.
    let mut refused = BTreeMap::new();
    for &to_move in rows {
        if let Err(reason) = try_move(tx, table, &[to_move], generation).await? {
            refused.insert(to_move.row.message_id, reason);
        }
    }

    Ok(refused)
}

/// Moves all rows or none. The inner error is the reason why none moved.
async fn try_move(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    rows: &[RowToMove<'_>],
    generation: &str,
) -> Result<Result<(), String>> {
    let moved = tx.try_in_savepoint(async |tx| {
        withhold_errors(tx, table, rows).await?;
        let query = move_query(tx, table, rows, generation);
        let moved: Vec<MovedRow> = tx.fetch_all("dead-letter the row", query).await?;

        let expected: BTreeMap<Uuid, Option<Uuid>> = rows
            .iter()
            .map(|to_move| (to_move.row.message_id, Some(to_move.dead_letter_id)))
            .collect();
        if moved
            .iter()
            .map(|row| (row.id, row.moved))
            .collect::<BTreeMap<_, _>>()
            == expected
        {
            return Ok(());
        }

        let message = "the service's function did not move it, although the row exists";
        Err(Error::new(ExitStatus::Failed, message))
    });

    Ok(moved.await?.map_err(|error| error.message_with_causes()))
}

/// Clears the errors on which the service's function would fail, because its fingerprint takes a
/// backslash for an escape (facts §18.7). [`correct_texts`] restores them from the saved rows.
///
/// A crash that never happened is cleared too, and stays out of the dead letter.
async fn withhold_errors(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    rows: &[RowToMove<'_>],
) -> Result<()> {
    let cleared: Vec<_> = rows
        .iter()
        .map(|to_move| to_move.row)
        .filter(|row| match &row.error {
            Some(error) => error.contains('\\'),
            None => row.has_false_error,
        })
        .map(|row| (row.message_id, json!({"error": null})))
        .collect();
    if !cleared.is_empty() {
        rows::update_from_values(cleared.into_iter())
            .update_work(tx, "prepare the rows' errors", table, &["error"])
            .await?;
    }
    Ok(())
}

fn move_query(
    tx: &ReadTx<'_>,
    table: WorkTable,
    rows: &[RowToMove<'_>],
    generation: &str,
) -> Statement {
    let capabilities = tx.capabilities();
    // The function never adds the error of an outbox row. For the other tables, it started adding
    // the error at about the time this column appeared (facts §0: 118 to 121). If that guess is
    // wrong, `correct_texts` corrects the result.
    let adds_error = table != WorkTable::Outbox
        && capabilities.has_column("wh_message_deduplication", "observation_count");
    statement(MOVE)
        .param("ids", column(rows, |to_move| to_move.row.message_id))
        .param(
            "dead_letters",
            column(rows, |to_move| to_move.dead_letter_id),
        )
        .param("reasons", column(rows, |to_move| to_move.failure_reason))
        .param("generation", generation.to_owned())
        .param("source_table", table.wh_name())
        .param("work_name", table.name())
        .param("pass_error", !adds_error)
}

/// Ensures that each new dead letter has its row's error exactly once, whatever the service's
/// function stored.
pub async fn correct_texts(tx: &mut AuditedTx<'_>, dead_letter_ids: &[Uuid]) -> Result<()> {
    let operation = tx.operation_id();
    let query = statement(OTHER_TEXTS)
        .param("operation", operation)
        .param("dead_letters", dead_letter_ids.to_vec());
    let ids: Vec<Uuid> = tx.fetch_ids("compare the errors", query).await?;
    if ids.is_empty() {
        return Ok(());
    }

    statement(CORRECTED_TEXTS)
        .param("operation", operation)
        .param("dead_letters", ids)
        .update(
            tx,
            "save the rows' errors",
            "wh_dead_letters",
            &ERROR_COLUMNS,
        )
        .await
        .map(drop)
}

/// The columns that describe a dead letter's error.
const ERROR_COLUMNS: [&str; 3] = [
    "error_text",
    "error_fingerprint",
    "error_fingerprint_version",
];

/// Fails (1) unless the rows became these dead letters as planned and the service settled the older
/// ones, from which it would otherwise recover the messages.
pub async fn verify(tx: &mut AuditedTx<'_>, dead_letter_ids: &[Uuid]) -> Result<()> {
    let query = statement(DEVIATIONS)
        .param("operation", tx.operation_id())
        .param("dead_letters", dead_letter_ids.to_vec());
    result_check::expect_no_deviations(tx, [query]).await
}

//! Everything that one service knows about a message, table by table.

pub mod bodies;
pub mod contents;
pub mod journey;
pub mod other_ids;
mod other_tables;
pub mod rejections;
pub mod rerun;
pub mod search;
pub mod short_ids;
pub mod stored_events;
pub mod subjects;
pub mod tenants;

use std::collections::BTreeSet;

use uuid::Uuid;

use self::bodies::StoredBody;
use super::dead_letters::incarnations;
use super::health::instances;
use super::work_rows;
use super::work_rows::waits::WaitRecords;
use crate::base::ids::parse_uuid;
use crate::domain::incarnation::Incarnation;
use crate::domain::trace::{MessageTrace, TracedCursor, TracedSchedule};
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::read::{DecodedRow, ReadTx, columns, decode_each};
use crate::store::postgres::statement::statement;

queries! {
    // Finds the message id of a dead letter.
    RESOLVE = ["
        SELECT d.source_id AS id FROM wh_dead_letters AS d WHERE d.dead_letter_id = $dead_letter"],
        needs: ["wh_dead_letters"];

    // Finds the projection work rows of an event.
    PROJECTIONS = ["
        SELECT w.event_work_id AS id FROM perspective_rows AS w
        WHERE w.stream_id = $stream AND w.event_id = $event"];

    // Finds the projection dead letters of an event, using the stream index.
    PROJECTION_DEAD_LETTERS = ["
        SELECT DISTINCT d.source_id AS id
        FROM wh_dead_letters AS d
        WHERE d.stream_id = $stream AND is_projection_item(d)
          AND d.envelope ->> 'event_id' = $event::uuid::text"],
        needs: ["wh_dead_letters"];

    // Reads the progress of a stream's projections.
    CURSORS = ["
        SELECT c.perspective_name::text, c.last_event_id, c.processed_at, c.error,
               must_rewind(c) AS rewinding, is_cursor_past(c, $event::uuid) AS is_past_event
        FROM wh_perspective_cursors AS c
        WHERE c.stream_id = $stream
          AND ($projections::text[] IS NULL OR c.perspective_name = ANY ($projections))
        ORDER BY c.perspective_name"];

    // Reads a schedule by id.
    SCHEDULE = ["
        SELECT s.schedule_id, s.schedule_key::text, s.next_fire_at, s.delivery_guarantee::int,
               s.status::int
        FROM wh_schedules AS s
        WHERE s.schedule_id = $schedule"],
        needs: ["wh_schedules"];

    // Finds messages in the audit log by operation or by dead letter, even if the dead letter has
    // since been deleted.
    MESSAGES_OF = ["
        SELECT i.message_id AS id
        FROM whizbang_operator.items AS i
        WHERE (i.operation_id = $id OR i.dead_letter_id = $id) AND i.message_id IS NOT NULL
        ORDER BY i.operation_id, i.ordinal
        LIMIT $limit"];
}

/// Collects everything that the service has on an id, which may be that of a message, a
/// projection's work row, an event or a dead letter.
pub async fn trace(tx: &mut ReadTx<'_>, id: Uuid) -> Result<MessageTrace> {
    let mut trace = MessageTrace::new(id, tx.rules());
    work_rows::note_hidden_lock_waiters(tx);

    // The id is almost always a message id, in which case one batch fetches everything.
    let [event, deduplication, receptors, runs, unsearched] =
        other_tables::search_queries(tx, id, id);
    let queries = [
        incarnations::incarnations_query(&[id]),
        work_rows::by_id_query(&[id]),
        other_tables::changed_query(tx, id),
        event,
        deduplication,
        receptors,
        runs,
        unsearched,
    ];
    let [dead, work, changed, other_rows @ ..] = tx.batch("find the message", queries).await?;

    let dead = decode_each(incarnations::FIND_CONTEXT, "dead_letter_id", &dead)?;
    let unreadable = add_dead_letters(&mut trace, dead);
    let message_id = resolve_message_id(tx, id, &trace, &unreadable).await?;
    trace.message_id = message_id;

    if message_id == id {
        add_work(
            &mut trace,
            decode_each(work_rows::FIND_CONTEXT, "message_id", &work)?,
        );
    } else {
        load_work_rows(tx, &mut trace, &[message_id]).await?;
    }

    // Operations on dead letters and the event of a projection have other ids, so they need another
    // query.
    if trace.dead_letters.is_empty() && trace.event_id().unwrap_or(message_id) == id {
        other_tables::add_results(tx, &mut trace, &other_rows, &changed).await?;
    } else {
        other_tables::search(tx, &mut trace, id).await?;
    }

    let projections = find_projection_ids(tx, &trace).await?;
    if !projections.is_empty() {
        load_work_rows(tx, &mut trace, &projections).await?;
        load_dead_letters(tx, &mut trace, &projections).await?;
        other_tables::load_operations(tx, &mut trace, projections).await?;
    }

    load_waits(tx, &mut trace).await?;
    load_cursors(tx, &mut trace).await?;
    load_schedule(tx, &mut trace).await?;
    if trace.work_rows.iter().any(|row| row.instance_id.is_some()) {
        trace.instances = instances::list(tx).await?;
    }

    Ok(trace)
}

/// Resolves a dead letter id to its message id. Other ids are returned unchanged.
async fn resolve_message_id(
    tx: &mut ReadTx<'_>,
    id: Uuid,
    trace: &MessageTrace,
    unreadable: &[Uuid],
) -> Result<Uuid> {
    if let Some(dead) = trace
        .dead_letters
        .iter()
        .find(|row| row.letter.dead_letter_id == id)
    {
        return Ok(dead.letter.source_id);
    }

    if !unreadable.contains(&id) {
        return Ok(id);
    }

    let find = statement(RESOLVE).param("dead_letter", id);
    let message: Vec<Uuid> = tx.fetch_ids("find the dead letter", find).await?;
    Ok(message.first().copied().unwrap_or(id))
}

async fn load_work_rows(tx: &mut ReadTx<'_>, trace: &mut MessageTrace, ids: &[Uuid]) -> Result<()> {
    let decoded = work_rows::fetch_by_id(tx, ids).await?;
    add_work(trace, decoded.into_iter().map(|(_, row)| row).collect());
    Ok(())
}

fn add_work(trace: &mut MessageTrace, decoded: Vec<DecodedRow<WorkRow>>) {
    let (rows, unreadable) = DecodedRow::split(decoded);
    trace.work_rows.extend(rows);
    for row in unreadable {
        trace.work_row_errors.push(format!("work {row}"));
    }
}

async fn load_dead_letters(
    tx: &mut ReadTx<'_>,
    trace: &mut MessageTrace,
    ids: &[Uuid],
) -> Result<()> {
    let whole_errors = false;
    let decoded = incarnations::fetch_for_messages(tx, ids, whole_errors).await?;
    add_dead_letters(trace, decoded);
    Ok(())
}

/// Adds the dead letters and returns the ids of unreadable ones.
fn add_dead_letters(trace: &mut MessageTrace, decoded: Vec<DecodedRow<Incarnation>>) -> Vec<Uuid> {
    let (rows, unreadable) = DecodedRow::split(decoded);
    trace.dead_letters.extend(rows);
    trace
        .dead_letters
        .sort_by_key(|row| std::cmp::Reverse(row.letter.chronological_key()));

    for row in &unreadable {
        let note = format!("dead letter {} could not be read: {}", row.id, row.reason);
        trace.dead_letter_errors.push(note);
    }
    unreadable.iter().map(|row| row.id).collect()
}

/// If the message is an event, finds its projection work rows, including dead-lettered ones.
async fn find_projection_ids(tx: &mut ReadTx<'_>, trace: &MessageTrace) -> Result<Vec<Uuid>> {
    let Some(event) = trace
        .event
        .as_ref()
        .filter(|event| event.event_id == trace.message_id)
    else {
        return Ok(Vec::new());
    };

    let error_context = "find the event's projections";
    let stream = event.stream_id;
    let id = event.event_id;
    let find = statement(PROJECTIONS)
        .param("stream", stream)
        .param("event", id);
    let mut ids: BTreeSet<Uuid> = tx.fetch_ids(error_context, find).await?;
    let find = statement(PROJECTION_DEAD_LETTERS)
        .param("stream", stream)
        .param("event", id);
    ids.extend(tx.fetch_ids::<Vec<_>>(error_context, find).await?);

    Ok(ids.into_iter().collect())
}

async fn load_waits(tx: &mut ReadTx<'_>, trace: &mut MessageTrace) -> Result<()> {
    let rows = Vec::from_iter(&trace.work_rows);
    let records = WaitRecords::fetch(tx, &rows, !trace.operations.is_empty()).await?;
    trace.retry_ends = work_rows::retry_ends::fetch(tx, &rows).await?;
    for row in rows {
        let wait = records.wait_of(row, tx.now());
        trace.waits.insert((row.table, row.message_id), wait);
    }
    Ok(())
}

async fn load_cursors(tx: &mut ReadTx<'_>, trace: &mut MessageTrace) -> Result<()> {
    let (Some(stream), Some(_)) = (trace.stream_id(), trace.event_id()) else {
        return Ok(());
    };
    if !tx.capabilities().has_table("wh_perspective_cursors") {
        return Ok(());
    }

    let is_event = trace
        .event
        .as_ref()
        .is_some_and(|event| event.event_id == trace.message_id);
    let work = trace
        .work_rows
        .iter()
        .filter_map(|row| row.perspective_name.clone());
    let dead = trace
        .dead_letters
        .iter()
        .filter_map(|row| row.letter.perspective_name.clone());
    let perspectives: Option<Vec<String>> = if is_event {
        None
    } else {
        Some(work.chain(dead).collect())
    };

    let find = statement(CURSORS)
        .param("stream", stream)
        .param("event", trace.event_id())
        .param("projections", perspectives);
    trace.cursors = tx.fetch_all("find the projections' cursors", find).await?;
    Ok(())
}

async fn load_schedule(tx: &mut ReadTx<'_>, trace: &mut MessageTrace) -> Result<()> {
    if tx.capabilities().has_table("wh_schedules")
        && let Some(id) = schedule_id(trace)
    {
        trace.schedule = tx
            .fetch_optional(
                "find the schedule",
                statement(SCHEDULE).param("schedule", id),
            )
            .await?;
    }
    Ok(())
}

/// The schedule that fired the message, or else the one that its at-most-once guarantee names.
fn schedule_id(trace: &MessageTrace) -> Option<Uuid> {
    if let Some(run) = trace.schedule_runs.first() {
        return Some(run.schedule_id);
    }

    let in_work = trace
        .work_rows
        .iter()
        .find_map(|row| row.at_most_once_schedule.as_deref());
    let in_dead_letters = trace
        .dead_letters
        .iter()
        .find_map(|row| row.at_most_once_schedule.as_deref());
    parse_uuid(in_work.or(in_dead_letters)?).ok()
}

/// Finds up to `limit` messages in the audit log by operation id or dead letter id. Other ids yield
/// nothing.
pub async fn find_ids_in_audit_log(tx: &mut ReadTx<'_>, id: Uuid, limit: i64) -> Result<Vec<Uuid>> {
    if !tx.capabilities().operations_readable {
        return Ok(Vec::new());
    }
    let find = statement(MESSAGES_OF).param("id", id).param("limit", limit);
    tx.fetch_ids("find the operation's messages", find).await
}

/// A message's body, and where it was found.
pub struct FoundBody {
    /// `work row`, `event store` or `dead letter`.
    pub place: &'static str,
    pub stored: StoredBody,
}

/// Reads a message's body from the first place that has it: its work row, the event store, or its
/// newest dead letter.
pub async fn fetch_body(tx: &mut ReadTx<'_>, trace: &MessageTrace) -> Result<Option<FoundBody>> {
    let in_work = bodies::fetch_from_work_rows(tx, trace.message_id).await?;
    if let Some(stored) = in_work.into_iter().next() {
        return Ok(Some(FoundBody {
            place: "work row",
            stored,
        }));
    }

    if let Some(event) = trace.event.as_ref().filter(|event| event.has_body) {
        let stored = bodies::fetch_from_event(tx, event.event_id).await?;
        return Ok(stored.map(|stored| FoundBody {
            place: "event store",
            stored,
        }));
    }

    let newest = trace
        .dead_letters
        .iter()
        .find(|row| row.letter.source_id == trace.message_id)
        .map(|row| row.letter.dead_letter_id);
    let Some(newest) = newest else {
        return Ok(None);
    };

    let mut envelopes = incarnations::fetch_envelopes(tx, &[newest]).await?;
    Ok(envelopes.remove(&newest).map(|stored| FoundBody {
        place: "dead letter",
        stored,
    }))
}

columns!(TracedSchedule {
    schedule_id,
    schedule_key,
    next_fire_at,
    delivery_guarantee,
    status
});
columns!(TracedCursor {
    perspective_name,
    last_event_id,
    processed_at,
    error,
    rewinding,
    is_past_event
});

//! Finds traces of a message outside the work tables and dead letters, in whichever tables the
//! schema has.

use sqlx::FromRow;
use sqlx::postgres::PgRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::recorded::Recorded;
use crate::domain::trace::{
    DeduplicationRecord, MessageTrace, OperationItem, ReceptorRun, ScheduleRun, StoredEvent,
};
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement, statement_if};

queries! {
    EVENT = [include_str!("other_tables/event.sql")];
    DEDUPLICATION = [include_str!("other_tables/deduplication.sql")],
        needs: ["wh_message_deduplication"];
    RECEPTORS = [include_str!("other_tables/receptors.sql")],
        needs: ["wh_receptor_processing.event_id"];
    SCHEDULE_RUNS = [include_str!("other_tables/schedule_runs.sql")], needs: ["wh_schedule_runs"];
    UNSEARCHED = [include_str!("other_tables/unsearched.sql")];

    // Returns a row if OPERATIONS has anything to find for a message without dead letters.
    CHANGED = ["
        SELECT true FROM whizbang_operator.items AS i
        WHERE i.message_id = $message OR (i.named = ($message)::text AND i.message_id IS NULL)
        UNION ALL
        SELECT true FROM whizbang_operator.operations AS o
        WHERE o.action = 'edit' AND o.parameters ->> 'message_id' = ($message)::text
        LIMIT 1"];

    OPERATIONS = [include_str!("other_tables/operations.sql")];
}

const ERROR_CONTEXT: &str = "look for the message";

/// The row type shared by all queries of this module. The meaning of the fields depends on
/// `source`.
#[derive(FromRow)]
struct TraceRow {
    source: String,
    id: Option<Uuid>,
    stream_id: Option<Uuid>,
    name: Option<String>,
    started_at: Option<Instant>,
    ended_at: Option<Instant>,
    number: Option<i64>,
    version: Option<i32>,
    flags: Option<i32>,
    has_body: Option<bool>,
    status: Option<i32>,
    count: Option<i32>,
    error: Option<String>,
    dead_letter_id: Option<Uuid>,
    words: Option<Vec<Option<String>>>,
}

/// The queries behind [`search`], for batching.
pub(super) fn search_queries(tx: &ReadTx<'_>, event: Uuid, message: Uuid) -> [Statement; 5] {
    let query_on = |table, sql| statement_if(tx.capabilities().has_table(table), sql);

    [
        query_on("wh_event_store", EVENT).param("event", event),
        query_on("wh_message_deduplication", DEDUPLICATION).param("message", message),
        query_on("wh_receptor_processing", RECEPTORS).param("event", event),
        query_on("wh_schedule_runs", SCHEDULE_RUNS).param("message", message),
        statement(UNSEARCHED),
    ]
}

/// A query that returns a row if any of our operations involved the message.
pub(super) fn changed_query(tx: &ReadTx<'_>, id: Uuid) -> Statement {
    let can_read_operations = tx.capabilities().operations_readable;
    statement_if(can_read_operations, CHANGED).param("message", id)
}

/// Adds the results of [`search_queries`] and [`changed_query`] for a message without dead letters.
pub(super) async fn add_results(
    tx: &mut ReadTx<'_>,
    trace: &mut MessageTrace,
    results: &[Vec<PgRow>],
    changed: &[PgRow],
) -> Result<()> {
    add_rows(trace, results)?;
    if !changed.is_empty() {
        load_operations(tx, trace, vec![trace.message_id]).await?;
    }
    finish(tx, trace);
    Ok(())
}

/// Adds the event, deduplication, receptors, schedule runs, and our operations on the message and
/// its dead letters. `id` is the id that was looked up.
pub(super) async fn search(tx: &mut ReadTx<'_>, trace: &mut MessageTrace, id: Uuid) -> Result<()> {
    let message = trace.message_id;
    let queries = search_queries(tx, trace.event_id().unwrap_or(message), message);
    let results = tx.batch(ERROR_CONTEXT, queries).await?;
    add_rows(trace, &results)?;
    load_operations(tx, trace, vec![message, id]).await?;
    finish(tx, trace);
    Ok(())
}

fn add_rows(trace: &mut MessageTrace, results: &[Vec<PgRow>]) -> Result<()> {
    for rows in results {
        for row in read(ERROR_CONTEXT, rows)? {
            add_row(trace, row);
        }
    }
    Ok(())
}

/// Sorts the results and notes what could not be searched.
fn finish(tx: &ReadTx<'_>, trace: &mut MessageTrace) {
    if tx.capabilities().is_audit_log_hidden() {
        let note =
            "whizbang operations are not shown because this role is not allowed to read them";
        trace.not_searched.push(note.to_owned());
    }

    trace
        .receptors
        .sort_by_key(|run| (run.started_at.is_none(), run.started_at));
    trace.schedule_runs.sort_by_key(|run| run.run_id);
}

/// Adds our operations on these messages and on the trace's dead letters, if this role may read
/// them.
pub(super) async fn load_operations(
    tx: &mut ReadTx<'_>,
    trace: &mut MessageTrace,
    messages: Vec<Uuid>,
) -> Result<()> {
    if !tx.capabilities().operations_readable {
        return Ok(());
    }

    let dead: Vec<Uuid> = trace
        .dead_letters
        .iter()
        .map(|row| row.letter.dead_letter_id)
        .collect();
    let find = statement(OPERATIONS)
        .param("messages", messages)
        .param("dead_letters", dead)
        .param("service", tx.service());
    for row in tx.fetch_all(ERROR_CONTEXT, find).await? {
        add_row(trace, row);
    }

    // Two searches may find the same operation.
    trace
        .operations
        .sort_by_key(|item| (item.started_at, item.operation_id, item.ordinal));
    trace
        .operations
        .dedup_by_key(|item| (item.operation_id, item.ordinal));

    Ok(())
}

/// Adds a row to the part of the trace that its `source` names.
fn add_row(trace: &mut MessageTrace, row: TraceRow) {
    if row.source == "unsearched" {
        let table = row.name.unwrap_or_default();
        trace.not_searched.push(format!(
            "{table} was not searched because it is large and has no index on the message id"
        ));
        return;
    }

    match (row.source.as_str(), row.id, row.started_at) {
        ("event", Some(event_id), Some(created_at)) => {
            trace.event = Some(StoredEvent {
                event_id,
                stream_id: row.stream_id.unwrap_or_default(),
                event_type: row.name.unwrap_or_default(),
                version: row.version,
                created_at,
                commit_sequence: row.number,
                flags: row.flags,
                has_body: row.has_body.unwrap_or(false),
            });
        }
        ("deduplication", _, Some(first_seen_at)) => {
            trace.deduplication = Some(DeduplicationRecord {
                first_seen_at,
                observation_count: row.count,
            });
        }
        ("receptor", _, started_at) => trace.receptors.push(ReceptorRun {
            receptor_name: row.name.unwrap_or_default(),
            status: row.status.unwrap_or_default(),
            attempts: row.count.unwrap_or_default(),
            error: row.error,
            started_at,
            completed_at: row.ended_at,
        }),
        ("operation", Some(operation_id), Some(started_at)) => {
            // The column holds the result, actor, reason and ticket, in this order.
            let mut fields = row.words.unwrap_or_default().into_iter();
            let mut next_field = || fields.next().flatten();
            trace.operations.push(OperationItem {
                operation_id,
                ordinal: row.number.unwrap_or_default(),
                action: Recorded::decode(&row.name.unwrap_or_default()),
                result: Recorded::decode(&next_field().unwrap_or_default()),
                actor: next_field().unwrap_or_default(),
                reason: next_field().unwrap_or_default(),
                ticket: next_field(),
                message: row.error,
                started_at,
                dead_letter_id: row.dead_letter_id,
                was_only_requested: row.flags == Some(1),
            });
        }
        ("run", Some(schedule_id), Some(fired_at)) => trace.schedule_runs.push(ScheduleRun {
            run_id: row.number.unwrap_or_default(),
            schedule_id,
            fired_at,
            status: row.status.unwrap_or_default(),
            error: row.error,
        }),
        _ => {}
    }
}

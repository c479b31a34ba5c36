//! Finds traces of a message outside the work tables and dead letters, in whichever tables the
//! schema has.

use sqlx::postgres::PgRow;
use uuid::Uuid;

use crate::domain::trace::{
    DeduplicationRecord, MessageTrace, OperationItem, ReceptorRun, ScheduleRun, StoredEvent,
};
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, columns, read};
use crate::store::postgres::statement::{Statement, statement, statement_if};

queries! {
    pub(super) EVENTS = [include_str!("other_tables/event.sql")];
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

columns!(StoredEvent {
    event_id,
    stream_id,
    event_type,
    version,
    created_at,
    commit_sequence,
    flags,
    has_body
});
columns!(DeduplicationRecord {
    first_seen_at,
    observation_count
});
columns!(ReceptorRun {
    receptor_name,
    status,
    attempts,
    error,
    started_at,
    completed_at
});
columns!(ScheduleRun {
    run_id,
    schedule_id,
    fired_at,
    status,
    error
});
columns!(OperationItem {
    operation_id,
    ordinal,
    action,
    result,
    message,
    actor,
    reason,
    ticket,
    started_at,
    dead_letter_id,
    was_only_requested
});

/// The queries behind [`search`], for batching.
pub(super) fn search_queries(tx: &ReadTx<'_>, event: Uuid, message: Uuid) -> [Statement; 5] {
    let query_on = |table, sql| statement_if(tx.capabilities().has_table(table), sql);

    [
        query_on("wh_event_store", EVENTS).param("events", vec![event]),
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
    results: &[Vec<PgRow>; 5],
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

fn add_rows(trace: &mut MessageTrace, results: &[Vec<PgRow>; 5]) -> Result<()> {
    let [event, deduplication, receptors, runs, unsearched] = results;
    trace.event = read(ERROR_CONTEXT, event)?.pop();
    trace.deduplication = read(ERROR_CONTEXT, deduplication)?.pop();
    trace.receptors = read(ERROR_CONTEXT, receptors)?;
    trace.schedule_runs = read(ERROR_CONTEXT, runs)?;

    for (table,) in read::<(String,)>(ERROR_CONTEXT, unsearched)? {
        trace.not_searched.push(format!(
            "{table} was not searched because it is large and has no index on the message id"
        ));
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
    let items: Vec<OperationItem> = tx.fetch_all(ERROR_CONTEXT, find).await?;
    trace.operations.extend(items);

    // Two searches may find the same operation.
    trace
        .operations
        .sort_by_key(|item| (item.started_at, item.operation_id, item.ordinal));
    trace
        .operations
        .dedup_by_key(|item| (item.operation_id, item.ordinal));

    Ok(())
}

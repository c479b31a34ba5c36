//! Reads recorded operations, and the hash chain that reveals tampering.

use std::collections::BTreeMap;

use serde_json::Value;
use sqlx::postgres::PgRow;
use sqlx::types::Json;
use sqlx::{FromRow, Row};
use uuid::Uuid;

use crate::base::glob::Glob;
use crate::base::instant::Instant;
use crate::base::time_bound::TimeBound;
use crate::domain::audit_chain::AuditLink;
use crate::domain::change::{ChangeAction, ItemResult};
use crate::domain::operation::{Contributor, OperationState, OperationWait};
use crate::domain::recorded::Recorded;
use crate::domain::sort_order::TimeOrder;
use crate::domain::tables::ItemTable;
use crate::error::Result;
use crate::store::postgres::prefetch::OPTIONAL_QUERY_TIMEOUT;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::filters::non_empty;

queries! {
    LIST = [include_str!("audit/list.sql")];
    ITEMS = [include_str!("audit/items.sql")];
    RECORDS = [include_str!("audit/records.sql")];

    // The expected and the actual end of the chain.
    HEAD = ["
        SELECT h.sequence, h.hash,
               (SELECT max(a.sequence) FROM whizbang_operator.audit AS a) AS last
        FROM whizbang_operator.audit_head AS h"];

    // The operations whose changed messages all have the same type.
    COMMON_TYPES = ["
        SELECT i.operation_id, min(type.name)
        FROM whizbang_operator.items AS i,
             coalesce(i.before ->> 'perspective_name', i.before ->> 'message_type', '')
                 AS type (name)
        WHERE i.operation_id = ANY ($operations::uuid[]) AND i.result = 'done'
        GROUP BY i.operation_id
        HAVING min(type.name) = max(type.name) AND min(type.name) <> ''"];

    FIND_TICKET = ["
        SELECT o.ticket FROM whizbang_operator.operations AS o
        WHERE lower(o.ticket) = lower($ticket::text) AND o.service = $service::text
        LIMIT 1"];

    SIZE = ["
        SELECT sum(pg_catalog.pg_total_relation_size(c.oid))::bigint
        FROM pg_catalog.pg_class AS c
        JOIN pg_catalog.pg_namespace AS n ON n.oid = c.relnamespace
        WHERE n.nspname = 'whizbang_operator' AND c.relkind = 'r'"];

    FIND_MISMATCH = [include_str!("audit/differences.sql")];

    // The oldest operation without an audit record. A quiet run of a runbook gets none.
    FIND_UNRECORDED = ["
        SELECT o.operation_id
        FROM whizbang_operator.operations AS o
        WHERE (o.action <> 'runbook' OR o.settled_at IS NOT NULL AND EXISTS (
                  SELECT FROM whizbang_operator.operations AS step
                  WHERE step.parent_id = o.operation_id))
          AND NOT EXISTS (SELECT FROM whizbang_operator.audit AS a
                          WHERE a.operation_id = o.operation_id)
        ORDER BY o.started_at, o.operation_id
        LIMIT 1"];
}

/// Selects operations. An empty list matches everything.
#[derive(Clone, Debug, Default)]
pub struct OperationFilter {
    pub services: Vec<String>,
    /// Selects operations that ran at this time or later.
    pub since: Option<TimeBound>,
    /// Selects operations that ran at this time or earlier.
    pub until: Option<TimeBound>,
    /// Matches the actor or the OS user who planned or applied the operation.
    pub actor: Option<Glob>,
    pub actions: Vec<String>,
    /// The id of an operation, message, dead letter or stream.
    pub target: Option<Uuid>,
    pub ticket: Option<Glob>,
    pub states: Vec<OperationState>,
    /// If `Some(true)`, selects only the unattended runs that changed nothing. If `Some(false)`,
    /// excludes them.
    pub idle: Option<bool>,
    /// Takes the newest operations of each actor in turn, instead of the newest overall.
    pub fair_to_actors: bool,
    /// Selects the steps of this operation.
    pub parent: Option<Uuid>,
    /// Leaves out the steps of runbooks and repairs that finished without a problem.
    pub hides_steps: bool,
}

/// An operation as it was recorded.
#[derive(Clone, Debug, FromRow)]
pub struct AuditedOperation {
    pub operation_id: Uuid,
    pub action: Recorded<ChangeAction>,
    /// The service's schema.
    pub service: String,
    pub state: OperationState,
    pub wait: Option<OperationWait>,
    pub actor: String,
    pub os_user: String,
    pub host: String,
    pub database_role: String,
    pub reason: String,
    pub ticket: Option<String>,
    #[sqlx(json)]
    pub selection: Value,
    /// The options that changed what was done.
    #[sqlx(json)]
    pub parameters: Value,
    /// The command line after redaction.
    pub argv: Vec<String>,
    pub tool_version: String,
    /// The era of the service's schema.
    pub era: String,
    pub started_at: Instant,
    pub settled_at: Option<Instant>,
    /// The total number of items. The next four fields break it down.
    pub matched: i64,
    /// Items changed.
    pub done: i64,
    /// Items that were skipped.
    pub skipped: i64,
    /// Items that could not be changed.
    pub failed: i64,
    /// Items that have not been processed yet.
    pub pending: i64,
    pub error: Option<String>,
    /// When the required approval was bypassed.
    pub glass_broken_at: Option<Instant>,
    /// The number of items undone since, if any.
    pub undone: Option<i64>,
    /// Whether a repair made this change to hold or release the messages of its saga.
    pub is_part_of_repair: bool,
    /// The first item, as it was named.
    pub first_item: Option<String>,
    /// When a stored plan was first applied. The fields above describe its planning.
    pub applied_at: Option<Instant>,
    pub applied_by: Option<String>,
    pub applied_by_role: Option<String>,
    /// Who else has applied a part of it.
    #[sqlx(json)]
    pub resumers: Vec<Contributor>,
    #[sqlx(json(nullable))]
    pub approver: Option<Contributor>,
}

impl AuditedOperation {
    /// When the operation began to make changes, or when it was planned if it hasn't yet.
    pub fn ran_at(&self) -> Instant {
        self.applied_at.unwrap_or(self.started_at)
    }

    /// The actor at the time of [`ran_at`](Self::ran_at).
    pub fn ran_by(&self) -> &str {
        self.applied_by.as_deref().unwrap_or(&self.actor)
    }
}

/// Lists matching operations in time order.
pub async fn list(
    tx: &mut ReadTx<'_>,
    filter: &OperationFilter,
    order: TimeOrder,
    after: Option<(Instant, Uuid)>,
    limit: i64,
) -> Result<Vec<AuditedOperation>> {
    tx.capabilities().require_audit_log()?;

    let query = statement(LIST)
        .param("after_time", after.map(|(time, _)| time))
        .param("after_id", after.map(|(_, id)| id))
        .param("limit", limit)
        .param("services", non_empty(filter.services.clone()))
        .param(
            "since",
            filter.since.as_ref().map(|bound| bound.resolve(tx.now())),
        )
        .param(
            "until",
            filter.until.as_ref().map(|bound| bound.resolve(tx.now())),
        )
        .param("actor_pattern", filter.actor.as_ref().map(Glob::to_like))
        .param("actions", non_empty(filter.actions.clone()))
        .param("target_id", filter.target)
        .param("ticket_pattern", filter.ticket.as_ref().map(Glob::to_like))
        .param(
            "states",
            non_empty(filter.states.iter().map(ToString::to_string).collect()),
        )
        .param("newest_first", order == TimeOrder::Newest)
        .param("is_idle_run", filter.idle)
        .param("actors_take_turns", filter.fair_to_actors)
        .param("parent", filter.parent)
        .param("hide_finished_steps", filter.hides_steps);

    tx.fetch_all("list the operations", query).await
}

/// Measures the `whizbang_operator` schema with its indexes, in bytes. Returns `None` if it doesn't
/// exist, or if a migration has locked it.
pub async fn fetch_size(tx: &mut ReadTx<'_>) -> Result<Option<i64>> {
    let rows: Option<Vec<(Option<i64>,)>> = tx
        .fetch_if_quick("measure the audit log", statement(SIZE))
        .await?;
    Ok(rows.into_iter().flatten().find_map(|(bytes,)| bytes))
}

/// Finds a ticket of this service's operations, whatever its case. Returns `None` too if the log is
/// hidden or takes too long to search.
pub async fn find_ticket(tx: &mut ReadTx<'_>, text: &str) -> Result<Option<String>> {
    if !tx.capabilities().operations_readable {
        return Ok(None);
    }

    let query = statement(FIND_TICKET)
        .param("ticket", text.to_owned())
        .param("service", tx.capabilities().service.clone());
    let rows: Option<Vec<(String,)>> = tx
        .fetch_with_timeout(Some(OPTIONAL_QUERY_TIMEOUT), "search the tickets", query)
        .await?;
    Ok(rows.into_iter().flatten().next().map(|(ticket,)| ticket))
}

/// Finds the message type of each operation that changed only one type. Large operations are left
/// out, because this reads each of their saved rows.
pub async fn find_common_types(
    tx: &mut ReadTx<'_>,
    operations: impl Iterator<Item = &AuditedOperation>,
) -> Result<BTreeMap<Uuid, String>> {
    const MAX_ITEMS: i64 = 200;

    let small = operations.filter(|operation| (1..=MAX_ITEMS).contains(&operation.done));
    let ids: Vec<Uuid> = small.map(|operation| operation.operation_id).collect();
    let query = statement(COMMON_TYPES).param("operations", ids);
    let types: Vec<(Uuid, String)> = tx.fetch_all("read the message types", query).await?;
    Ok(types.into_iter().collect())
}

/// An item of an operation, as it was recorded.
#[derive(Clone, Debug)]
pub struct AuditedItem {
    /// The id as the user gave it.
    pub requested_id: String,
    pub source_table: Option<Recorded<ItemTable>>,
    pub message_id: Option<Uuid>,
    pub dead_letter_id: Option<Uuid>,
    pub stream_id: Option<Uuid>,
    pub result: Recorded<ItemResult>,
    /// The code of the reason why the item was not done.
    pub code: Option<String>,
    /// A description of the change, or of why it was not made.
    pub message: Option<String>,
    /// The row before the change.
    pub before: Option<Value>,
    /// The row's state after the change.
    pub after: Option<Value>,
}

impl FromRow<'_, PgRow> for AuditedItem {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        let json = |name: &str| {
            row.try_get::<Option<Json<Value>>, _>(name)
                .map(|json| json.map(|json| json.0))
        };

        Ok(Self {
            requested_id: row.try_get("named")?,
            source_table: row.try_get("source_table")?,
            message_id: row.try_get("message_id")?,
            dead_letter_id: row.try_get("dead_letter_id")?,
            stream_id: row.try_get("stream_id")?,
            result: row.try_get("result")?,
            code: row.try_get("code")?,
            message: row.try_get("message")?,
            before: json("before")?,
            after: json("after")?,
        })
    }
}

/// Fetches the first `limit` items of an operation that have one of `results`, or any result if
/// that is empty. Saved rows include message bodies only if `include_bodies` is set.
pub async fn fetch_items(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    limit: i64,
    include_bodies: bool,
    results: &[ItemResult],
) -> Result<Vec<AuditedItem>> {
    let items = statement(ITEMS)
        .param("operation", operation)
        .param("limit", limit)
        .param("include_bodies", include_bodies)
        .param("results", super::affected::result_names(results));
    tx.fetch_all("read the operation's items", items).await
}

/// A record of the chain.
#[derive(Clone, Debug, FromRow)]
pub struct AuditRecord {
    pub sequence: i64,
    pub recorded_at: Instant,
    pub operation_id: Uuid,
    /// The exact text that was hashed.
    pub body: String,
    pub previous_hash: Vec<u8>,
    pub hash: Vec<u8>,
}

impl AuditRecord {
    pub fn link(&self) -> AuditLink<'_> {
        AuditLink {
            sequence: self.sequence,
            body: &self.body,
            previous_hash: &self.previous_hash,
            hash: &self.hash,
        }
    }
}

/// Fetches the records after sequence number `after`, oldest first.
pub async fn fetch_records(
    tx: &mut ReadTx<'_>,
    after: i64,
    since: Option<&TimeBound>,
    limit: i64,
) -> Result<Vec<AuditRecord>> {
    tx.capabilities().require_audit_log()?;
    let since = since.map(|bound| bound.resolve(tx.now()));
    let records = statement(RECORDS)
        .param("after_record", after)
        .param("since", since)
        .param("limit", limit);
    tx.fetch_all("read the audit log", records).await
}

/// The expected and the actual end of the chain.
#[derive(Clone, Debug, FromRow)]
pub struct ChainHead {
    /// The sequence number of the expected last record.
    pub sequence: i64,
    /// The expected hash of that record.
    pub hash: Vec<u8>,
    /// The sequence number of the actual last record.
    pub last: Option<i64>,
}

/// Fetches the head of the chain. Returns `None` if its row was deleted.
pub async fn fetch_head(tx: &mut ReadTx<'_>) -> Result<Option<ChainHead>> {
    tx.capabilities().require_audit_log()?;
    tx.fetch_optional("read the head of the audit log", statement(HEAD))
        .await
}

/// An audit record that disagrees with the stored data.
#[derive(Clone, Debug, FromRow)]
pub struct AuditMismatch {
    pub sequence: i64,
    pub operation_id: Uuid,
    /// `columns`, `operation-missing`, `operation` or `items`.
    pub code: String,
    /// The columns of the operation that differ.
    pub columns: Option<String>,
}

/// Finds the first record in `first..=last` that disagrees with the stored data.
///
/// The hashes of these records, and of all records up to `verified_to` (`None`: the whole chain),
/// must already be verified.
pub async fn find_mismatch(
    tx: &mut ReadTx<'_>,
    first: i64,
    last: i64,
    verified_to: Option<i64>,
) -> Result<Option<AuditMismatch>> {
    let query = statement(FIND_MISMATCH)
        .param("first_record", first)
        .param("last_record", last)
        .param("verified_up_to", verified_to)
        .param("count_from_end", None::<i32>);
    tx.fetch_optional("compare the audit log with the operations", query)
        .await
}

/// Fetches the head of the chain and its last `count` records.
pub async fn fetch_tail(
    tx: &mut ReadTx<'_>,
    count: i32,
) -> Result<Option<(ChainHead, Vec<AuditRecord>)>> {
    const ERROR_CONTEXT: &str = "read the end of the audit log";

    tx.capabilities().require_audit_log()?;
    let [head, records] = tx
        .batch(ERROR_CONTEXT, head_and_tail_queries(count))
        .await?;
    let records = read(ERROR_CONTEXT, &records)?;
    let head: Option<ChainHead> = read(ERROR_CONTEXT, &head)?.pop();
    Ok(head.map(|head| (head, records)))
}

fn head_and_tail_queries(count: i32) -> [Statement; 2] {
    let last = statement(RECORDS)
        .param("after_record", None::<i64>)
        .param("since", None::<Instant>)
        .param("limit", count);
    [statement(HEAD), last]
}

/// Runs [`find_mismatch`] on the last `count` records. The outer option is `None` if the query
/// timed out, which it does after half a second.
pub async fn find_mismatch_in_tail(
    tx: &mut ReadTx<'_>,
    count: i32,
) -> Result<Option<Option<AuditMismatch>>> {
    const ERROR_CONTEXT: &str = "compare the audit log with the operations";

    let [rows] = tx
        .batch_with_timeout(ERROR_CONTEXT, None, [tail_mismatch_query(count)])
        .await?;
    match rows {
        Some(rows) => Ok(Some(read(ERROR_CONTEXT, &rows)?.pop())),
        None => Ok(None),
    }
}

fn tail_mismatch_query(count: i32) -> Statement {
    // Trust the prune records of the whole chain, because only its end was verified here.
    statement(FIND_MISMATCH)
        .param("first_record", None::<i64>)
        .param("last_record", None::<i64>)
        .param("verified_up_to", None::<i64>)
        .param("count_from_end", count)
}

/// The queries of [`fetch_tail`] and [`find_mismatch_in_tail`], for prefetching.
pub fn chain_end_queries(tx: &ReadTx<'_>, count: i32) -> Vec<Statement> {
    if !tx.capabilities().has_audit_log() {
        return Vec::new();
    }

    let [head, records] = head_and_tail_queries(count);
    let mismatch = tail_mismatch_query(count).prefetched_within(OPTIONAL_QUERY_TIMEOUT);
    vec![head, records, mismatch]
}

/// Finds the oldest operation without an audit record.
pub async fn find_unrecorded_operation(tx: &mut ReadTx<'_>) -> Result<Option<Uuid>> {
    let unrecorded = statement(FIND_UNRECORDED);
    let ids: Vec<Uuid> = tx
        .fetch_ids("look for operations without an audit record", unrecorded)
        .await?;
    Ok(ids.first().copied())
}

//! Lists poison candidates and counts failed rows in the three work tables.

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::filter::WorkFilter;
use crate::domain::histogram::age_bounds;
use crate::domain::new_errors::FailingRows;
use crate::domain::sort_order::{CandidateOrder, TimeOrder};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::depth::ScanCutoff;
use crate::store::postgres::read::{DecodedRow, ReadTx, columns};
use crate::store::service::filters;
use crate::store::service::filters::verdict_filter::{self, AdmittedRows};
use crate::store::service::fragments::on_work_rows;
use crate::store::service::partial_reads::{self, TablePart};
use crate::store::service::work_rows;

queries! {
    LIST = on_work_rows(include_str!("poison/list.sql"));
    LIST_BY_TIME = on_work_rows(include_str!("poison/list_by_time.sql"));
    ATTEMPTED_BY_ERROR = on_work_rows("
        SELECT error_start(p.error) AS error, p.tries, has_long_wait(p) AS is_parked, count(*) AS count,
               max(p.created_at) AS newest, min(p.scheduled_for) AS first_due_at
        FROM passing AS p
        WHERE p.tries > 0 AND is_failing(p, p.tries)
        GROUP BY 1, 2, 3");
    HISTOGRAM = on_work_rows(include_str!("poison/histogram.sql"));
}

/// An index finds the rows with more attempts than this.
const INDEXED_ABOVE: i32 = 5;

/// Which candidates to list, and in what order.
#[derive(Clone, Copy, Debug)]
pub struct PoisonSelection<'f> {
    pub filter: &'f WorkFilter,
    /// Whether to apply the signature and verdict conditions up front. That scans all rows, and
    /// pays off when few of many match. Otherwise the caller judges each page.
    pub judge_up_front: bool,
    pub order: CandidateOrder,
}

/// The sort key of a candidate.
#[derive(Clone, Copy, Debug)]
pub struct CandidateKey {
    pub table: WorkTable,
    /// Attempts, or failures.
    pub tries: i32,
    pub created_at: Instant,
    pub message_id: Uuid,
}

pub type PoisonCandidate = (CandidateKey, DecodedRow<WorkRow>);

/// The row after which a page starts.
#[derive(Clone, Debug)]
pub struct PoisonPageStart {
    /// Attempts or failures of the last row shown, or `None` when sorting by time alone.
    pub tries: Option<i32>,
    pub created_at: Instant,
    pub message_id: Uuid,
    /// Tables in which a row with the same tries, time and id has not been shown yet.
    pub inclusive_tables: Vec<WorkTable>,
}

/// Returns the first `limit` candidates after `after` from each table. The result is unsorted.
pub async fn list(
    tx: &mut ReadTx<'_>,
    selection: PoisonSelection<'_>,
    after: Option<&PoisonPageStart>,
    limit: i64,
) -> Result<Vec<PoisonCandidate>> {
    let PoisonSelection {
        filter,
        judge_up_front: judged,
        order,
    } = selection;
    let cut = narrow_for_list(tx, filter, order).await;
    let admitted = if judged {
        verdict_filter::admitted_work_rows(tx, filter).await?
    } else {
        AdmittedRows::ANY
    };

    let by_attempts = order == CandidateOrder::Attempts;
    let sql = if by_attempts { LIST } else { LIST_BY_TIME };
    let inclusive: Option<Vec<&str>> = after.map(|after| {
        after
            .inclusive_tables
            .iter()
            .map(|table| table.wh_name())
            .collect()
    });
    let mut query = filters::bind_work_filter_with_cutoff(sql, filter, &admitted, tx.now(), cut)
        .param("after_time", after.map(|after| after.created_at))
        .param("after_id", after.map(|after| after.message_id))
        .param("inclusive_tables", inclusive)
        .param("limit", limit);
    query = if by_attempts {
        query.param("after_tries", after.and_then(|after| after.tries))
    } else {
        query
            .param("newest_first", order == CandidateOrder::Newest)
            .param("only_ids", None::<Vec<Uuid>>)
    };

    tx.fetch_keyed("list the poison candidates", "message_id", query)
        .await
}

/// Returns the rows with these ids that pass the SQL conditions of the filter, unsorted.
pub async fn list_by_id(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    ids: &[Uuid],
) -> Result<Vec<PoisonCandidate>> {
    let query = filters::bind_work_filter(LIST_BY_TIME, filter, &AdmittedRows::ANY, tx.now())
        .param("only_ids", ids)
        .param("after_time", None::<Instant>)
        .param("after_id", None::<Uuid>)
        .param("inclusive_tables", None::<Vec<&str>>)
        .param("newest_first", false)
        .param("limit", ids.len() as i64);
    tx.fetch_keyed("read the messages", "message_id", query)
        .await
}

/// Narrows a very large outbox for [`list`], unless an index finds all matching rows.
async fn narrow_for_list(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    order: CandidateOrder,
) -> Option<ScanCutoff> {
    let min_attempts = filter.min_attempts(WorkTable::Outbox);
    let is_indexed = min_attempts.is_some_and(|attempts| attempts > INDEXED_ABOVE);
    if is_indexed && !filter.messages.has_client_side_conditions() {
        return None;
    }

    let part = if is_indexed || filter.failed_only || filter.has_failed {
        TablePart::Failed
    } else {
        TablePart::Outbox
    };
    let end = if order == CandidateOrder::Newest {
        TimeOrder::Newest
    } else {
        TimeOrder::Oldest
    };
    narrow(tx, filter, part, end).await
}

/// Narrows a very large outbox, unless the filter excludes it or names streams.
async fn narrow(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    part: TablePart,
    end: TimeOrder,
) -> Option<ScanCutoff> {
    let has_outbox = filter.tables.is_empty() || filter.tables.contains(&WorkTable::Outbox);
    if has_outbox && filter.messages.stream_ids.is_empty() {
        partial_reads::narrow_from(tx, part, end).await;
    }
    partial_reads::scan_cutoff(tx, part)
}

impl FromRow<'_, PgRow> for CandidateKey {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self {
            table: work_rows::decode_table(row)?,
            tries: row.try_get("tries")?,
            created_at: row.try_get("created_at")?,
            message_id: row.try_get("message_id")?,
        })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum FailedRowCountBy {
    /// failure_reason, as its number.
    Reason,
    /// Attempts, or a projection's failures if the schema counts them.
    Attempts,
    Type,
    Destination,
    Table,
    /// Tenant, as the scope of the message or its event names it.
    Tenant,
    /// The age bucket, as numbered by `width_bucket`.
    Age,
    /// The error text alone.
    Error,
}

/// Failed rows with the same key and, if requested, the same error text.
#[derive(Clone, Debug, FromRow)]
pub struct FailedRowCount {
    pub key: Option<String>,
    pub error: Option<String>,
    pub count: i64,
    pub oldest: Instant,
    pub newest: Instant,
}

/// Counts the unprocessed rows with the Failed bit in all three tables.
///
/// Each table's groups are streamed to `on_group`, so memory does not grow with the number of error
/// texts. Counting by error yields one group per text.
pub async fn count(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    by: FailedRowCountBy,
    mut on_group: impl FnMut(FailedRowCount),
) -> Result<()> {
    let cut = narrow(tx, filter, TablePart::Failed, TimeOrder::Oldest).await;
    let admitted = verdict_filter::admitted_work_rows(tx, filter).await?;
    let count = filters::bind_work_filter_with_cutoff(HISTOGRAM, filter, &admitted, tx.now(), cut)
        .param("group_by", <&'static str>::from(by))
        .param("age_bounds", age_bounds(tx.now()))
        .param("by_error", by == FailedRowCountBy::Error);

    tx.for_each_row("count the failed rows", count, &mut on_group)
        .await
}

columns!(FailingRows {
    error,
    tries,
    is_parked,
    count,
    newest,
    first_due_at
});

/// Streams the failing rows that pass the filter, in groups.
pub async fn list_failing(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    on_group: impl FnMut(FailingRows),
) -> Result<()> {
    let admitted = verdict_filter::admitted_work_rows(tx, filter).await?;
    let query = filters::bind_work_filter(ATTEMPTED_BY_ERROR, filter, &admitted, tx.now());
    tx.for_each_row("count the failed rows", query, on_group)
        .await
}

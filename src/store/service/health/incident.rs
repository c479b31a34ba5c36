//! Counts what happened within a window of time. Each function scans a table, so the caller sets a
//! timeout.

use sqlx::FromRow;
use sqlx::types::Json;

use crate::base::time_window::{PeriodCounts, TimeWindow};
use crate::domain::filter::DeadLetterFilter;
use crate::domain::postponement::Postponement;
use crate::domain::status_filter::StatusFilter;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::filters::verdict_filter::AdmittedRows;
use crate::store::service::filters::{self, FilterContext};
use crate::store::service::fragments::{
    FILTERED_DEAD_LETTERS, SCOPED, UNPROCESSED_INBOX, UNPROCESSED_OUTBOX, UNPROCESSED_PERSPECTIVE,
};

queries! {
    DEAD_LETTERS_BY_PERIOD = [include_str!("incident/deaths.sql")], needs: ["wh_dead_letters"];
    AFFECTED = [FILTERED_DEAD_LETTERS, SCOPED, include_str!("incident/affected.sql")],
        needs: ["wh_dead_letters"];
    HELD = [FILTERED_DEAD_LETTERS, include_str!("incident/held.sql")], needs: ["wh_dead_letters"];
    AMOUNTS = [include_str!("incident/money.sql")], needs: ["wh_dead_letters"];
    BACKLOG_OUTBOX = [UNPROCESSED_OUTBOX, BY_PERIOD];
    BACKLOG_INBOX = [UNPROCESSED_INBOX, BY_PERIOD];
    BACKLOG_PERSPECTIVE = [UNPROCESSED_PERSPECTIVE, BY_PERIOD];
}

const BY_PERIOD: &str = include_str!("incident/backlog.sql");

#[derive(FromRow)]
struct IncidentPeriodRow {
    period: i32,
    count: i64,
    #[sqlx(default)]
    recovered: i64,
    #[sqlx(default)]
    superseded: i64,
}

/// Dead letter counts by the period in which they were dead-lettered.
pub struct DeadLetterSeries {
    pub recovered: PeriodCounts,
    /// One for each message that was not recovered.
    pub not_recovered: PeriodCounts,
    /// The earlier dead letters of those messages.
    pub superseded: PeriodCounts,
}

/// A tenant, or one customer of a tenant, with its dead letters.
#[derive(FromRow)]
pub struct AffectedCustomer {
    pub tenant: Option<String>,
    /// `None` in the row of a whole tenant.
    pub customer: Option<String>,
    pub count: i64,
    pub not_recovered: i64,
    /// The total number of tenants, or of customers, ignoring the limit.
    pub among: i64,
}

/// The amounts of one currency in the bodies of dead letters.
#[derive(FromRow)]
pub struct BodySum {
    /// Whether this is the sum over only the messages that were not recovered.
    pub not_recovered: bool,
    pub currency: Option<String>,
    pub amount: Option<String>,
    pub counted: i64,
    pub unknown: i64,
}

/// Counts the dead letters in each period of the window.
pub async fn count_dead_letters(
    tx: &mut ReadTx<'_>,
    window: &TimeWindow,
) -> Result<DeadLetterSeries> {
    let count = statement(DEAD_LETTERS_BY_PERIOD)
        .param("since", window.since)
        .param("until", window.until)
        .param("period_edges", period_edges(window));
    let rows: Vec<IncidentPeriodRow> = tx.fetch_all("count the dead letters", count).await?;

    Ok(DeadLetterSeries {
        recovered: to_period_counts(window, &rows, |row| row.recovered),
        not_recovered: to_period_counts(window, &rows, |row| {
            row.count - row.recovered - row.superseded
        }),
        superseded: to_period_counts(window, &rows, |row| row.superseded),
    })
}

/// Counts the rows of a table that are unprocessed now, by the period in which they were stored.
pub async fn count_backlog(
    tx: &mut ReadTx<'_>,
    window: &TimeWindow,
    table: WorkTable,
) -> Result<PeriodCounts> {
    let query = match table {
        WorkTable::Outbox => BACKLOG_OUTBOX,
        WorkTable::Inbox => BACKLOG_INBOX,
        WorkTable::Perspective => BACKLOG_PERSPECTIVE,
    };

    let rows: Vec<IncidentPeriodRow> = tx
        .fetch_all(
            "count the backlog",
            statement(query).param("period_edges", period_edges(window)),
        )
        .await?;
    Ok(to_period_counts(window, &rows, |row| row.count))
}

/// Lists up to `limit` tenants and as many customers, those with the most dead letters first.
pub async fn list_affected_customers(
    tx: &mut ReadTx<'_>,
    window: &TimeWindow,
    limit: i64,
) -> Result<Vec<AffectedCustomer>> {
    let count = filters::bind_empty_filter(AFFECTED, tx)
        .param("since", window.since)
        .param("until", window.until)
        .param("limit", limit);
    tx.fetch_all("count the dead letters by customer", count)
        .await
}

/// Counts the dead letters that operators hold, by the decision to hold them. The latest comes
/// first.
pub async fn count_held(
    tx: &mut ReadTx<'_>,
    statuses: &[StatusFilter],
    limit: i64,
) -> Result<Vec<(Postponement, i64)>> {
    let filter = DeadLetterFilter {
        statuses: statuses.to_vec(),
        ..DeadLetterFilter::default()
    };
    let count = filters::bind_dead_letter_filter(
        HELD,
        &filter,
        &AdmittedRows::ANY,
        FilterContext::from_tx(tx),
    );
    let rows: Vec<(Json<Postponement>, i64)> = tx
        .fetch_all("count the held dead letters", count.param("limit", limit))
        .await?;
    Ok(rows
        .into_iter()
        .map(|(hold, count)| (hold.0, count))
        .collect())
}

/// Sums amounts by currency. Both JSON paths are relative to the envelope.
pub async fn sum_amounts(
    tx: &mut ReadTx<'_>,
    window: &TimeWindow,
    amount_path: Vec<String>,
    currency_path: Option<Vec<String>>,
) -> Result<Vec<BodySum>> {
    let sum = statement(AMOUNTS)
        .param("since", window.since)
        .param("until", window.until)
        .param("amount_path", amount_path)
        .param("currency_path", currency_path);
    tx.fetch_all("sum the amounts", sum).await
}

fn period_edges(window: &TimeWindow) -> Vec<String> {
    window.edges.iter().map(ToString::to_string).collect()
}

fn to_period_counts(
    window: &TimeWindow,
    rows: &[IncidentPeriodRow],
    count: fn(&IncidentPeriodRow) -> i64,
) -> PeriodCounts {
    window.sum_by_period(
        rows.iter()
            .map(|row| (usize::try_from(row.period).unwrap_or(0), count(row))),
    )
}

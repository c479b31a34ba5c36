//! Counts what happened within a window of time. Each function scans a table, so the caller sets a
//! timeout.

use sqlx::FromRow;

use crate::base::time_window::{PeriodCounts, TimeWindow};
use crate::domain::filter::DeadLetterFilter;
use crate::domain::status::RecoveryStatus;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::filters::verdict_filter::AdmittedCases;
use crate::store::service::filters::{self, FilterContext};
use crate::store::service::fragments::{
    PASSING, SCOPED, UNPROCESSED_INBOX, UNPROCESSED_OUTBOX, UNPROCESSED_PERSPECTIVE,
};

queries! {
    DEATHS = [include_str!("incident/deaths.sql")], needs: ["wh_dead_letters"];
    AFFECTED = [PASSING, SCOPED, include_str!("incident/affected.sql")], needs: ["wh_dead_letters"];
    HELD = [PASSING, include_str!("incident/held.sql")], needs: ["wh_dead_letters"];
    MONEY = [include_str!("incident/money.sql")], needs: ["wh_dead_letters"];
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
}

/// Dead letters by when they died.
pub struct DeadLetterSeries {
    pub recovered: PeriodCounts,
    pub not_recovered: PeriodCounts,
}

/// A tenant, or one customer of a tenant, with its dead letters.
#[derive(FromRow)]
pub struct AffectedCustomer {
    pub tenant: Option<String>,
    /// `None` in the row of a whole tenant.
    pub customer: Option<String>,
    pub count: i64,
    pub not_recovered: i64,
    /// How many tenants, or customers, there are without the limit.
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

pub async fn deaths(tx: &mut ReadTx<'_>, window: &TimeWindow) -> Result<DeadLetterSeries> {
    tx.capabilities().require_dead_letters()?;
    let count = statement(DEATHS)
        .bind(window.since)
        .bind(window.until)
        .bind(edges(window));
    let rows: Vec<IncidentPeriodRow> = tx.rows("count the dead letters", count).await?;

    Ok(DeadLetterSeries {
        recovered: series(window, &rows, |row| row.recovered),
        not_recovered: series(window, &rows, |row| row.count - row.recovered),
    })
}

/// The rows of a table that are unprocessed now, by when they were stored.
pub async fn backlog(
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
        .rows("count the backlog", statement(query).bind(edges(window)))
        .await?;
    Ok(series(window, &rows, |row| row.count))
}

/// Up to `limit` tenants and as many customers, those with the most dead letters first.
pub async fn affected(
    tx: &mut ReadTx<'_>,
    window: &TimeWindow,
    limit: i64,
) -> Result<Vec<AffectedCustomer>> {
    tx.capabilities().require_dead_letters()?;
    let count = filters::unfiltered(AFFECTED, tx)
        .bind(window.since)
        .bind(window.until)
        .bind(limit);
    tx.rows("count the dead letters by customer", count).await
}

/// The dead letters that operators hold, counted by the note of that decision. The latest decision
/// comes first.
pub async fn held(tx: &mut ReadTx<'_>, limit: i64) -> Result<Vec<(String, i64)>> {
    tx.capabilities().require_dead_letters()?;
    let filter = DeadLetterFilter {
        statuses: vec![RecoveryStatus::HELD_BY_OPERATOR],
        ..DeadLetterFilter::default()
    };
    let count = filters::dead_letters(
        HELD,
        &filter,
        &AdmittedCases::ANY,
        FilterContext::from_tx(tx),
    );
    tx.rows("count the held dead letters", count.bind(limit))
        .await
}

/// Sums amounts by currency. The paths begin at the envelope.
pub async fn money(
    tx: &mut ReadTx<'_>,
    window: &TimeWindow,
    amount: Vec<String>,
    currency: Option<Vec<String>>,
) -> Result<Vec<BodySum>> {
    tx.capabilities().require_dead_letters()?;
    let sum = statement(MONEY)
        .bind(window.since)
        .bind(window.until)
        .bind(amount)
        .bind(currency);
    tx.rows("sum the amounts", sum).await
}

fn edges(window: &TimeWindow) -> Vec<String> {
    window.edges.iter().map(ToString::to_string).collect()
}

fn series(
    window: &TimeWindow,
    rows: &[IncidentPeriodRow],
    count: fn(&IncidentPeriodRow) -> i64,
) -> PeriodCounts {
    window.series(
        rows.iter()
            .map(|row| (usize::try_from(row.period).unwrap_or(0), count(row))),
    )
}

//! The report's fields for machine-readable formats. They have the same numbers as the HTML page.

use super::incident::{
    ErrorGroup, Incident, MoneySum, ReportGap, ReportedChange, ReportedHold, ReportedProblem,
    TopRows,
};
use crate::base::instant::Instant;
use crate::base::time_window::PeriodCounts;
use crate::domain::tables::WorkTable;
use crate::output::format::{Field, NestedRows, ReportKind, ReportShape, fields};
use crate::store::service::health::incident::AffectedCustomer;

struct TimelineRow {
    from: Option<Instant>,
    until: Option<Instant>,
    recovered: Option<i64>,
    not_recovered: Option<i64>,
    stuck_streams: Option<i64>,
    outbox: Option<i64>,
    inbox: Option<i64>,
    perspective: Option<i64>,
}

/// Builds a row for each period of the window, plus one for all earlier and one for all later
/// times.
fn timeline_rows(incident: &Incident) -> NestedRows {
    let rows = (0..=incident.window.edges.len()).map(|index| timeline_row(incident, index));
    NestedRows::new(TIMELINE_COLUMNS, rows)
}

fn timeline_row(incident: &Incident, index: usize) -> TimelineRow {
    let edges = &incident.window.edges;
    let from = index.checked_sub(1).map(|edge| edges[edge]);
    let until = edges.get(index).copied();

    let count = |series: &PeriodCounts| match (from, until) {
        (None, _) => series.before,
        (_, None) => series.after,
        _ => series.periods[index - 1],
    };
    let backlog = |wanted: WorkTable| {
        let (_, series) = incident
            .backlog
            .iter()
            .find(|(table, _)| *table == wanted)?;
        Some(count(series))
    };

    // Dead letters are counted only within the window.
    let is_in_window = from.is_some() && until.is_some();
    let dead_letters = if is_in_window {
        incident.dead_letter_series.as_ref()
    } else {
        None
    };

    TimelineRow {
        from,
        until,
        recovered: dead_letters.map(|dead_letters| count(&dead_letters.recovered)),
        not_recovered: dead_letters.map(|dead_letters| count(&dead_letters.not_recovered)),
        stuck_streams: incident
            .stuck_streams
            .as_ref()
            .map(|stuck| count(&stuck.series)),
        outbox: backlog(WorkTable::Outbox),
        inbox: backlog(WorkTable::Inbox),
        perspective: backlog(WorkTable::Perspective),
    }
}

fn total<T>(list: Option<&TopRows<T>>) -> Option<i64> {
    list.map(|list| list.total)
}

fn error_rows(incident: &Incident) -> Option<NestedRows> {
    Some(NestedRows::new(
        ERROR_COLUMNS,
        &incident.errors.as_ref()?.rows,
    ))
}

fn affected_rows(list: Option<&TopRows<AffectedCustomer>>) -> Option<NestedRows> {
    Some(NestedRows::new(AFFECTED_COLUMNS, &list?.rows))
}

fn change_rows(incident: &Incident) -> Option<NestedRows> {
    Some(NestedRows::new(CHANGE_COLUMNS, incident.changes.as_ref()?))
}

fn problem_rows(incident: &Incident) -> Option<NestedRows> {
    Some(NestedRows::new(
        PROBLEM_COLUMNS,
        incident.problems.as_ref()?,
    ))
}

const TIMELINE_COLUMNS: &[Field<TimelineRow>] = &fields!(|row| {
    /// start of the period; null for the open-ended first period
    from,
    /// end of the period; null for the open-ended last period
    until,
    /// dead letters from this period that were recovered, excluding those that the service closed
    /// without running them
    recovered,
    /// the messages of the other dead letters, each counted once
    not_recovered,
    /// currently stuck streams whose head was stored in this period
    stuck_streams,
    /// outbox rows stored in this period that are still unprocessed
    outbox,
    /// inbox rows stored in this period that are still unprocessed
    inbox,
    /// the same for projections
    perspective,
});

const ERROR_COLUMNS: &[Field<ErrorGroup>] = &fields!(|row| {
    /// the error signature; null if the error has no usable text
    signature,
    /// dead letters
    count,
    /// how many of them need a decision
    needs_you: row.needs_decision,
    /// when the first was dead-lettered
    first_seen,
    /// when the latest was dead-lettered
    last_seen,
    /// the error type and message, with everything masked that doesn't identify the cause
    error,
    /// the command that shows the latest one
    command,
});

const AFFECTED_COLUMNS: &[Field<AffectedCustomer>] = &fields!(|row| {
    /// the tenant in the message scope; null if there is none
    tenant,
    /// the customer in the message scope; null in tenant totals
    customer,
    /// dead letters
    count,
    /// how many of them were not recovered
    not_recovered,
});

const MONEY_COLUMNS: &[Field<MoneySum>] = &fields!(|row| {
    /// dead-letters, not-recovered, open-sagas or stuck-sagas; they overlap
    source: row.source.name(),
    /// the kind of saga
    saga,
    /// the currency; null if unknown
    currency,
    /// the total, as an exact decimal string; null if unknown
    amount,
    /// messages or sagas whose amount is in the sum
    counted: row.summed_count,
    /// messages or sagas without an amount
    unknown: row.unknown_count,
});

const CHANGE_COLUMNS: &[Field<ReportedChange>] = &fields!(|row| {
    /// the operation
    operation_id,
    /// when it started
    started_at,
    /// who did it
    actor,
    /// what was done
    action: row.action.as_str(),
    /// its state, as in `audit list`
    state: row.state.name(),
    /// the results for its items
    result: row.item_counts,
    /// how many items were changed
    done,
    /// how many of them have since been undone; null if none
    undone,
    /// whether a required approval was skipped
    approval_skipped,
    /// the reason given
    reason,
    /// the incident ticket
    ticket,
    /// the command that shows the operation
    command,
    /// the flags that selected the items, without the values of `--where` and of text searches
    filter,
    /// the overrides that were in effect
    accepted_risks,
});

const PROBLEM_COLUMNS: &[Field<ReportedProblem>] = &fields!(|row| {
    /// the `whizbang check` check that found it
    check: row.check.into_str(),
    /// warning, critical or unknown
    state,
    /// description of the problem
    text,
    /// the command to run first
    command,
});

const HOLD_COLUMNS: &[Field<ReportedHold>] = &fields!(|row| {
    /// what is on hold
    what: row.description,
    /// who put it on hold; null if unknown
    actor,
    /// when it was put on hold; null if unknown
    since,
    /// their reason
    reason,
    /// the command that shows it
    command,
});

const GAP_COLUMNS: &[Field<ReportGap>] = &fields!(|row| {
    /// dead-letters, stuck-streams, backlog, errors, customers, money, changes, needs or on-hold
    part: row.part.name(),
    /// whether reading failed, which sets exit code 3
    failed: row.is_failure,
    /// what is missing and how to get it
    why: row.explanation,
});

pub static KIND: ReportKind<Incident> = ReportKind {
    name: "incident-report",
    version: 2,
    doc: "What happened in one service during a period; unknown parts are null",
    columns: &fields!(|row| {
        /// the service's schema
        service,
        /// its database
        database,
        /// start of the report period (inclusive)
        since: row.window.since,
        /// end of the report period (exclusive)
        until: row.window.until,
        /// when the database was read
        read_at,
        /// dead letters from this period that are still stored
        dead_letters: row.dead_letter_count(),
        /// how many of them were not recovered
        not_recovered: row.not_recovered_count(),
        /// whether the dead letters are shared by all services in the database
        shared_dead_letters,
        /// currently stuck streams; there may be more if left_out lists this part
        stuck_streams: row.stuck_streams.as_ref().map(|stuck| stuck.count),
        /// work rows that are unprocessed now
        backlog: row.unprocessed_count(),
        /// number of distinct errors among the dead letters
        error_count: total(row.errors.as_ref()),
        /// number of tenants with dead letters
        tenant_count: total(row.tenants.as_ref()),
        /// number of customers with dead letters
        customer_count: total(row.customers.as_ref()),
        /// the data behind the charts
        [rows_of(&TIMELINE_COLUMNS)] timeline: timeline_rows(row),
        /// the 20 errors with the most dead letters
        [rows_of(&ERROR_COLUMNS)] errors: error_rows(row),
        /// the 20 tenants with the most dead letters
        [rows_of(&AFFECTED_COLUMNS)] tenants: affected_rows(row.tenants.as_ref()),
        /// the 20 customers with the most dead letters
        [rows_of(&AFFECTED_COLUMNS)] customers: affected_rows(row.customers.as_ref()),
        /// the totals that could be read; left_out lists the others
        [rows_of(&MONEY_COLUMNS)] money: NestedRows::new(MONEY_COLUMNS, &row.money),
        /// up to 200 changes from this period (each actor's most recent); excludes unattended runs
        /// that changed nothing
        [rows_of(&CHANGE_COLUMNS)] changes: change_rows(row),
        /// what currently needs attention, as in `overview`
        [rows_of(&PROBLEM_COLUMNS)] needs: problem_rows(row),
        /// held dead letters, messages parked with whizbang, and acknowledged checks
        [rows_of(&HOLD_COLUMNS)] on_hold: NestedRows::new(HOLD_COLUMNS, &row.on_hold),
        /// what is missing from the report
        [rows_of(&GAP_COLUMNS)] left_out: NestedRows::new(GAP_COLUMNS, &row.gaps),
    }),
    id: "service",
    shape: ReportShape::Record,
    summary: &[],
};

//! The report's fields for machine-readable formats. They have the same numbers as the HTML page.

use super::incident::{
    ErrorGroup, Incident, MoneySum, ReportGap, ReportedChange, ReportedHold, ReportedProblem,
    TopRows,
};
use crate::base::instant::Instant;
use crate::base::time_window::PeriodCounts;
use crate::domain::tables::WorkTable;
use crate::output::format::{Column, Field, NestedRows, ReportKind, ReportShape};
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

const TIMELINE_COLUMNS: &[Field<TimelineRow>] = &[
    Column::new(
        "from",
        "start of the period; null for the open-ended first period",
    )
    .with_cell(|row| row.from.into()),
    Column::new(
        "until",
        "end of the period; null for the open-ended last period",
    )
    .with_cell(|row| row.until.into()),
    Column::new(
        "recovered",
        "dead letters from this period that were recovered, excluding those that the service \
         closed without running them",
    )
    .with_cell(|row| row.recovered.into()),
    Column::new(
        "not_recovered",
        "the messages of the other dead letters, each counted once",
    )
    .with_cell(|row| row.not_recovered.into()),
    Column::new(
        "stuck_streams",
        "currently stuck streams whose head was stored in this period",
    )
    .with_cell(|row| row.stuck_streams.into()),
    Column::new(
        "outbox",
        "outbox rows stored in this period that are still unprocessed",
    )
    .with_cell(|row| row.outbox.into()),
    Column::new(
        "inbox",
        "inbox rows stored in this period that are still unprocessed",
    )
    .with_cell(|row| row.inbox.into()),
    Column::new("perspective", "the same for projections").with_cell(|row| row.perspective.into()),
];

const ERROR_COLUMNS: &[Field<ErrorGroup>] = &[
    Column::new(
        "signature",
        "the error signature; null if the error has no usable text",
    )
    .with_cell(|row| row.signature.clone().into()),
    Column::new("count", "dead letters").with_cell(|row| row.count.into()),
    Column::new("needs_you", "how many of them need a decision")
        .with_cell(|row| row.needs_decision.into()),
    Column::new("first_seen", "when the first was dead-lettered")
        .with_cell(|row| row.first_seen.into()),
    Column::new("last_seen", "when the latest was dead-lettered")
        .with_cell(|row| row.last_seen.into()),
    Column::new(
        "error",
        "the error type and message, with everything masked that doesn't identify the cause",
    )
    .with_cell(|row| row.error.clone().into()),
    Column::new("command", "the command that shows the latest one")
        .with_cell(|row| row.command.clone().into()),
];

const AFFECTED_COLUMNS: &[Field<AffectedCustomer>] = &[
    Column::new(
        "tenant",
        "the tenant in the message scope; null if there is none",
    )
    .with_cell(|row| row.tenant.clone().into()),
    Column::new(
        "customer",
        "the customer in the message scope; null in tenant totals",
    )
    .with_cell(|row| row.customer.clone().into()),
    Column::new("count", "dead letters").with_cell(|row| row.count.into()),
    Column::new("not_recovered", "how many of them were not recovered")
        .with_cell(|row| row.not_recovered.into()),
];

const MONEY_COLUMNS: &[Field<MoneySum>] = &[
    Column::new(
        "source",
        "dead-letters, not-recovered, open-sagas or stuck-sagas; they overlap",
    )
    .with_cell(|row| row.source.name().into()),
    Column::new("saga", "the kind of saga").with_cell(|row| row.saga.clone().into()),
    Column::new("currency", "the currency; null if unknown")
        .with_cell(|row| row.currency.clone().into()),
    Column::new(
        "amount",
        "the total, as an exact decimal string; null if unknown",
    )
    .with_cell(|row| row.amount.clone().into()),
    Column::new("counted", "messages or sagas whose amount is in the sum")
        .with_cell(|row| row.summed_count.into()),
    Column::new("unknown", "messages or sagas without an amount")
        .with_cell(|row| row.unknown_count.into()),
];

const CHANGE_COLUMNS: &[Field<ReportedChange>] = &[
    Column::new("operation_id", "the operation").with_cell(|row| row.operation_id.into()),
    Column::new("started_at", "when it started").with_cell(|row| row.started_at.into()),
    Column::new("actor", "who did it").with_cell(|row| row.actor.clone().into()),
    Column::new("action", "what was done").with_cell(|row| row.action.as_str().into()),
    Column::new("state", "its state, as in `audit list`").with_cell(|row| row.state.name().into()),
    Column::new("result", "the results for its items")
        .with_cell(|row| row.item_counts.clone().into()),
    Column::new("done", "how many items were changed").with_cell(|row| row.done.into()),
    Column::new(
        "undone",
        "how many of them have since been undone; null if none",
    )
    .with_cell(|row| row.undone.into()),
    Column::new(
        "approval_skipped",
        "whether a required approval was skipped",
    )
    .with_cell(|row| row.approval_skipped.into()),
    Column::new("reason", "the reason given").with_cell(|row| row.reason.clone().into()),
    Column::new("ticket", "the incident ticket").with_cell(|row| row.ticket.clone().into()),
    Column::new("command", "the command that shows the operation")
        .with_cell(|row| row.command.clone().into()),
    Column::new(
        "filter",
        "the flags that selected the items, without the values of `--where` and of text searches",
    )
    .with_cell(|row| row.filter.clone().into()),
    Column::new("accepted_risks", "the overrides that were in effect")
        .with_cell(|row| row.accepted_risks.clone().into()),
];

const PROBLEM_COLUMNS: &[Field<ReportedProblem>] = &[
    Column::new("check", "the `whizbang check` check that found it")
        .with_cell(|row| row.check.into_str().into()),
    Column::new("state", "warning, critical or unknown").with_cell(|row| row.state.into()),
    Column::new("text", "description of the problem").with_cell(|row| row.text.clone().into()),
    Column::new("command", "the command to run first").with_cell(|row| row.command.clone().into()),
];

const HOLD_COLUMNS: &[Field<ReportedHold>] = &[
    Column::new("what", "what is on hold").with_cell(|row| row.description.clone().into()),
    Column::new("actor", "who put it on hold; null if unknown")
        .with_cell(|row| row.actor.clone().into()),
    Column::new("since", "when it was put on hold; null if unknown")
        .with_cell(|row| row.since.into()),
    Column::new("reason", "their reason").with_cell(|row| row.reason.clone().into()),
    Column::new("command", "the command that shows it").with_cell(|row| row.command.clone().into()),
];

const GAP_COLUMNS: &[Field<ReportGap>] = &[
    Column::new(
        "part",
        "dead-letters, stuck-streams, backlog, errors, customers, money, changes, needs or on-hold",
    )
    .with_cell(|row| row.part.name().into()),
    Column::new("failed", "whether reading failed, which sets exit code 3")
        .with_cell(|row| row.is_failure.into()),
    Column::new("why", "what is missing and how to get it")
        .with_cell(|row| row.explanation.clone().into()),
];

pub static KIND: ReportKind<Incident> = ReportKind {
    name: "incident-report",
    version: 2,
    doc: "What happened in one service during a period; unknown parts are null",
    columns: &[
        Column::new("service", "the service's schema").with_cell(|row| row.service.clone().into()),
        Column::new("database", "its database").with_cell(|row| row.database.clone().into()),
        Column::new("since", "start of the report period (inclusive)")
            .with_cell(|row| row.window.since.into()),
        Column::new("until", "end of the report period (exclusive)")
            .with_cell(|row| row.window.until.into()),
        Column::new("read_at", "when the database was read").with_cell(|row| row.read_at.into()),
        Column::new(
            "dead_letters",
            "dead letters from this period that are still stored",
        )
        .with_cell(|row| row.dead_letter_count().into()),
        Column::new("not_recovered", "how many of them were not recovered")
            .with_cell(|row| row.not_recovered_count().into()),
        Column::new(
            "shared_dead_letters",
            "whether the dead letters are shared by all services in the database",
        )
        .with_cell(|row| row.shared_dead_letters.into()),
        Column::new(
            "stuck_streams",
            "currently stuck streams; there may be more if left_out lists this part",
        )
        .with_cell(|row| row.stuck_streams.as_ref().map(|stuck| stuck.count).into()),
        Column::new("backlog", "work rows that are unprocessed now")
            .with_cell(|row| row.unprocessed_count().into()),
        Column::new(
            "error_count",
            "number of distinct errors among the dead letters",
        )
        .with_cell(|row| total(row.errors.as_ref()).into()),
        Column::new("tenant_count", "number of tenants with dead letters")
            .with_cell(|row| total(row.tenants.as_ref()).into()),
        Column::new("customer_count", "number of customers with dead letters")
            .with_cell(|row| total(row.customers.as_ref()).into()),
        Column::nested("timeline", "the data behind the charts", &TIMELINE_COLUMNS)
            .with_cell(|row| timeline_rows(row).into()),
        Column::nested(
            "errors",
            "the 20 errors with the most dead letters",
            &ERROR_COLUMNS,
        )
        .with_cell(|row| error_rows(row).into()),
        Column::nested(
            "tenants",
            "the 20 tenants with the most dead letters",
            &AFFECTED_COLUMNS,
        )
        .with_cell(|row| affected_rows(row.tenants.as_ref()).into()),
        Column::nested(
            "customers",
            "the 20 customers with the most dead letters",
            &AFFECTED_COLUMNS,
        )
        .with_cell(|row| affected_rows(row.customers.as_ref()).into()),
        Column::nested(
            "money",
            "the totals that could be read; left_out lists the others",
            &MONEY_COLUMNS,
        )
        .with_cell(|row| NestedRows::new(MONEY_COLUMNS, &row.money).into()),
        Column::nested(
            "changes",
            "up to 200 changes from this period (each actor's most recent); excludes unattended \
             runs that changed nothing",
            &CHANGE_COLUMNS,
        )
        .with_cell(|row| change_rows(row).into()),
        Column::nested(
            "needs",
            "what currently needs attention, as in `overview`",
            &PROBLEM_COLUMNS,
        )
        .with_cell(|row| problem_rows(row).into()),
        Column::nested(
            "on_hold",
            "held dead letters, messages parked with whizbang, and acknowledged checks",
            &HOLD_COLUMNS,
        )
        .with_cell(|row| NestedRows::new(HOLD_COLUMNS, &row.on_hold).into()),
        Column::nested("left_out", "what is missing from the report", &GAP_COLUMNS)
            .with_cell(|row| NestedRows::new(GAP_COLUMNS, &row.gaps).into()),
    ],
    id: "service",
    shape: ReportShape::Record,
    summary: &[],
};

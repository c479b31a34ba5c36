//! The report in machine formats. It has the same numbers as the page.

use super::incident::{Change, ErrorGroup, Gap, Hold, Incident, Largest, Sum, Task};
use crate::base::instant::Instant;
use crate::base::time_window::Series;
use crate::domain::tables::WorkTable;
use crate::output::format::{Column, Field, Kind, Rows, Shape};
use crate::store::service::health::incident::Affected;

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

/// The periods of the window, between a row for all earlier times and a row for all later times.
fn timeline(incident: &Incident) -> Rows {
    let rows = (0..=incident.window.edges.len()).map(|index| timeline_row(incident, index));
    Rows::of(TIMELINE, rows)
}

fn timeline_row(incident: &Incident, index: usize) -> TimelineRow {
    let edges = &incident.window.edges;
    let from = index.checked_sub(1).map(|edge| edges[edge]);
    let until = edges.get(index).copied();

    let count = |series: &Series| match (from, until) {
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
    let deaths = if is_in_window {
        incident.deaths.as_ref()
    } else {
        None
    };

    TimelineRow {
        from,
        until,
        recovered: deaths.map(|deaths| count(&deaths.recovered)),
        not_recovered: deaths.map(|deaths| count(&deaths.not_recovered)),
        stuck_streams: incident.stuck.as_ref().map(|stuck| count(&stuck.series)),
        outbox: backlog(WorkTable::Outbox),
        inbox: backlog(WorkTable::Inbox),
        perspective: backlog(WorkTable::Perspective),
    }
}

fn total<T>(list: Option<&Largest<T>>) -> Option<i64> {
    list.map(|list| list.among)
}

fn error_rows(incident: &Incident) -> Option<Rows> {
    Some(Rows::of(ERRORS, &incident.errors.as_ref()?.rows))
}

fn affected_rows(list: Option<&Largest<Affected>>) -> Option<Rows> {
    Some(Rows::of(AFFECTED, &list?.rows))
}

fn change_rows(incident: &Incident) -> Option<Rows> {
    Some(Rows::of(CHANGES, incident.changes.as_ref()?))
}

fn need_rows(incident: &Incident) -> Option<Rows> {
    Some(Rows::of(NEEDS, incident.needs.as_ref()?))
}

const TIMELINE: &[Field<TimelineRow>] = &[
    Column::new(
        "from",
        "start of the period; null for the open-ended first period",
    )
    .shows(|row| row.from.into()),
    Column::new(
        "until",
        "end of the period; null for the open-ended last period",
    )
    .shows(|row| row.until.into()),
    Column::new(
        "recovered",
        "dead letters from this period that were recovered, excluding those that maintenance \
         closed without running them",
    )
    .shows(|row| row.recovered.into()),
    Column::new("not_recovered", "all other dead letters from this period")
        .shows(|row| row.not_recovered.into()),
    Column::new(
        "stuck_streams",
        "currently stuck streams whose head was stored in this period",
    )
    .shows(|row| row.stuck_streams.into()),
    Column::new(
        "outbox",
        "outbox rows stored in this period that are still unprocessed",
    )
    .shows(|row| row.outbox.into()),
    Column::new(
        "inbox",
        "inbox rows stored in this period that are still unprocessed",
    )
    .shows(|row| row.inbox.into()),
    Column::new("perspective", "the same for projections").shows(|row| row.perspective.into()),
];

const ERRORS: &[Field<ErrorGroup>] = &[
    Column::new(
        "signature",
        "the error signature; null if the error has no usable text",
    )
    .shows(|row| row.signature.clone().into()),
    Column::new("count", "dead letters").shows(|row| row.count.into()),
    Column::new("needs_you", "how many of them need a decision")
        .shows(|row| row.needs_decision.into()),
    Column::new("first_seen", "when the first was dead-lettered")
        .shows(|row| row.first_seen.into()),
    Column::new("last_seen", "when the latest was dead-lettered").shows(|row| row.last_seen.into()),
    Column::new(
        "error",
        "the error type and message, with ids and numbers removed",
    )
    .shows(|row| row.error.clone().into()),
    Column::new("command", "the command that shows the latest one")
        .shows(|row| row.command.clone().into()),
];

const AFFECTED: &[Field<Affected>] = &[
    Column::new(
        "tenant",
        "the tenant in the message scope; null if there is none",
    )
    .shows(|row| row.tenant.clone().into()),
    Column::new(
        "customer",
        "the customer in the message scope; null in tenant totals",
    )
    .shows(|row| row.customer.clone().into()),
    Column::new("count", "dead letters").shows(|row| row.count.into()),
    Column::new("not_recovered", "how many of them were not recovered")
        .shows(|row| row.not_recovered.into()),
];

const MONEY: &[Field<Sum>] = &[
    Column::new(
        "source",
        "dead-letters, not-recovered, open-sagas or stuck-sagas; they overlap",
    )
    .shows(|row| row.source.name().into()),
    Column::new("saga", "the kind of saga").shows(|row| row.saga.clone().into()),
    Column::new("currency", "the currency; null if unknown")
        .shows(|row| row.currency.clone().into()),
    Column::new(
        "amount",
        "the total, as an exact decimal string; null if unknown",
    )
    .shows(|row| row.amount.clone().into()),
    Column::new("counted", "messages or sagas whose amount is in the sum")
        .shows(|row| row.counted.into()),
    Column::new("unknown", "messages or sagas without an amount").shows(|row| row.unknown.into()),
];

const CHANGES: &[Field<Change>] = &[
    Column::new("operation_id", "the operation").shows(|row| row.operation_id.into()),
    Column::new("started_at", "when it started").shows(|row| row.started_at.into()),
    Column::new("actor", "who did it").shows(|row| row.actor.clone().into()),
    Column::new("action", "what was done").shows(|row| row.action.clone().into()),
    Column::new("state", "its state, as in `audit list`").shows(|row| row.state.clone().into()),
    Column::new("result", "the results for its items").shows(|row| row.result.clone().into()),
    Column::new("done", "how many items were changed").shows(|row| row.done.into()),
    Column::new(
        "undone",
        "how many of them have since been undone; null if none",
    )
    .shows(|row| row.undone.into()),
    Column::new(
        "approval_skipped",
        "whether a required approval was skipped",
    )
    .shows(|row| row.approval_skipped.into()),
    Column::new("reason", "the reason given").shows(|row| row.reason.clone().into()),
    Column::new("ticket", "the incident ticket").shows(|row| row.ticket.clone().into()),
    Column::new("command", "the command that shows the operation")
        .shows(|row| row.command.clone().into()),
];

const NEEDS: &[Field<Task>] = &[
    Column::new("check", "the `whizbang check` check that found it").shows(|row| row.check.into()),
    Column::new("state", "warning, critical or unknown").shows(|row| row.state.into()),
    Column::new("text", "description of the problem").shows(|row| row.text.clone().into()),
    Column::new("command", "the command to run first").shows(|row| row.command.clone().into()),
];

const ON_HOLD: &[Field<Hold>] = &[
    Column::new("what", "what is on hold").shows(|row| row.what.clone().into()),
    Column::new("actor", "who put it on hold; null if unknown")
        .shows(|row| row.actor.clone().into()),
    Column::new("since", "when it was put on hold; null if unknown").shows(|row| row.since.into()),
    Column::new("reason", "their reason").shows(|row| row.reason.clone().into()),
    Column::new("command", "the command that shows it").shows(|row| row.command.clone().into()),
];

const LEFT_OUT: &[Field<Gap>] = &[
    Column::new(
        "part",
        "dead-letters, stuck-streams, backlog, errors, customers, money, changes, needs or on-hold",
    )
    .shows(|row| row.part.name().into()),
    Column::new("failed", "whether reading failed, which sets exit code 3")
        .shows(|row| row.failed.into()),
    Column::new("why", "what is missing and how to get it").shows(|row| row.why.clone().into()),
];

pub static KIND: Kind<Incident> = Kind {
    name: "incident-report",
    version: 1,
    doc: "What happened in one service during a period; unknown parts are null",
    columns: &[
        Column::new("service", "the service's schema").shows(|row| row.service.clone().into()),
        Column::new("database", "its database").shows(|row| row.database.clone().into()),
        Column::new("since", "start of the report period (inclusive)")
            .shows(|row| row.window.since.into()),
        Column::new("until", "end of the report period (exclusive)")
            .shows(|row| row.window.until.into()),
        Column::new("read_at", "when the database was read").shows(|row| row.read_at.into()),
        Column::new(
            "dead_letters",
            "dead letters from this period that are still stored",
        )
        .shows(|row| row.dead_letters().into()),
        Column::new("not_recovered", "how many of them were not recovered")
            .shows(|row| row.not_recovered().into()),
        Column::new(
            "shared_dead_letters",
            "whether the dead letters are shared by all services in the database",
        )
        .shows(|row| row.shared_dead_letters.into()),
        Column::new(
            "stuck_streams",
            "currently stuck streams; there may be more if left_out lists this part",
        )
        .shows(|row| row.stuck.as_ref().map(|stuck| stuck.count).into()),
        Column::new("backlog", "work rows that are unprocessed now")
            .shows(|row| row.unprocessed().into()),
        Column::new(
            "error_count",
            "number of distinct errors among the dead letters",
        )
        .shows(|row| total(row.errors.as_ref()).into()),
        Column::new("tenant_count", "number of tenants with dead letters")
            .shows(|row| total(row.tenants.as_ref()).into()),
        Column::new("customer_count", "number of customers with dead letters")
            .shows(|row| total(row.customers.as_ref()).into()),
        Column::nested("timeline", "the data behind the charts", &TIMELINE)
            .shows(|row| timeline(row).into()),
        Column::nested(
            "errors",
            "the 20 errors with the most dead letters",
            &ERRORS,
        )
        .shows(|row| error_rows(row).into()),
        Column::nested(
            "tenants",
            "the 20 tenants with the most dead letters",
            &AFFECTED,
        )
        .shows(|row| affected_rows(row.tenants.as_ref()).into()),
        Column::nested(
            "customers",
            "the 20 customers with the most dead letters",
            &AFFECTED,
        )
        .shows(|row| affected_rows(row.customers.as_ref()).into()),
        Column::nested(
            "money",
            "the totals that could be read; left_out lists the others",
            &MONEY,
        )
        .shows(|row| Rows::of(MONEY, &row.money).into()),
        Column::nested(
            "changes",
            "up to 200 changes from this period (each actor's most recent); excludes unattended \
             runs that changed nothing",
            &CHANGES,
        )
        .shows(|row| change_rows(row).into()),
        Column::nested(
            "needs",
            "what currently needs attention, as in `overview`",
            &NEEDS,
        )
        .shows(|row| need_rows(row).into()),
        Column::nested(
            "on_hold",
            "held dead letters, messages parked with whizbang, and acknowledged checks",
            &ON_HOLD,
        )
        .shows(|row| Rows::of(ON_HOLD, &row.on_hold).into()),
        Column::nested("left_out", "what is missing from the report", &LEFT_OUT)
            .shows(|row| Rows::of(LEFT_OUT, &row.left_out).into()),
    ],
    id: "service",
    shape: Shape::Record,
    summary: &[],
};

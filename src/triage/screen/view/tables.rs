//! The columns of each kind of item. Those with a lower priority appear only on a wider terminal.

use std::collections::BTreeSet;
use std::rc::Rc;

use crate::base::instant::Instant;
use crate::commands::dlq::groups::table::cause;
use crate::domain::error_text::brief_headline;
use crate::domain::finding::InvariantFinding;
use crate::domain::judgement::ErrorCause;
use crate::domain::operation::OperationState;
use crate::domain::work_row::WorkState;
use crate::monitoring::commands::overview;
use crate::output::format::{
    Cell, Column, Field, Layout, Mark, NestedRows, Tone, field, fields, short_type,
};
use crate::reporting::columns::{self, ERROR, MESSAGE};
use crate::sagas::commands::finding;
use crate::sagas::commands::invariant::details::describe_amount;
use crate::sagas::commands::saga::columns::{AMOUNT, id_cell};
use crate::sagas::commands::saga::stuck::screen::need_cell;
use crate::store::operator::activity::OpenOperation;
use crate::triage::screen::model::change::ChangeSummary;
use crate::triage::screen::model::figures::QueueFigures;
use crate::triage::screen::model::item::{Item, ListSource, ListedGroup, ListedSaga};

pub fn of_items(
    items: &[Rc<Item>],
    source: Option<ListSource>,
    width: usize,
    layout: &Layout,
) -> NestedRows {
    let first = items.first().map(|item| &**item);
    let items = items.iter().map(|item| &**item);

    match (first, source) {
        (Some(Item::Group(_)), _) => {
            let columns = if width >= WIDE_TABLE {
                WIDE_GROUPS
            } else {
                GROUPS
            };
            let groups = items.filter_map(Item::as_group);
            NestedRows::new(columns, groups.map(|group| GroupRow::new(group, layout)))
        }
        (Some(Item::Saga(_)), _) => NestedRows::new(SAGAS, items.filter_map(Item::as_saga)),
        (Some(Item::Finding(_)), _) => {
            NestedRows::new(FINDINGS, items.filter_map(Item::as_finding))
        }
        (Some(Item::Operation(_)), _) => {
            NestedRows::new(OPERATIONS, items.filter_map(Item::as_operation))
        }
        (Some(Item::Change(_)), _) => NestedRows::new(CHANGES, items.filter_map(Item::as_change)),
        (_, Some(ListSource::FailingMessages)) => NestedRows::new(FAILING_MESSAGES, items),
        (_, Some(ListSource::GroupMembers(_))) => NestedRows::new(GROUP_MEMBERS, items),
        _ => NestedRows::new(WAITING_MESSAGES, items),
    }
}

const ID: Column = Column::titled("ID").low_priority();
const AGE: Column = Column::titled("Age");

/// From this width on, a group's tenant leaves its error enough room.
const WIDE_TABLE: usize = 110;

const COUNT: Field<GroupRow> = field!(|row| "Count": row.count);
const CAUSE: Field<GroupRow> = field!(|row| "Cause": row.cause);
const LAST: Field<GroupRow> = field!(|row| "Last": Cell::Age(row.newest));
const TYPES: Field<GroupRow> = field!(|row| [low_priority] MESSAGE: row.types);
const TENANTS: Field<GroupRow> = field!(|row| [low_priority] "Tenant": row.tenants);
const GROUP_ERROR: Field<GroupRow> = field!(|row| ERROR: row.error);

const GROUPS: &[Field<GroupRow>] = &[COUNT, CAUSE, LAST, TYPES, GROUP_ERROR];
const WIDE_GROUPS: &[Field<GroupRow>] = &[COUNT, CAUSE, LAST, TYPES, TENANTS, GROUP_ERROR];

/// The cells of a group. They are built in advance, because its mark depends on the layout.
struct GroupRow {
    count: i64,
    cause: Cell,
    newest: Instant,
    types: Cell,
    tenants: Cell,
    error: Cell,
}

impl GroupRow {
    fn new(listed: &ListedGroup, layout: &Layout) -> Self {
        let ListedGroup { group, members, .. } = listed;
        let names = members.iter().map(|member| member.letter.subject_name());
        let tenants = members.iter().filter_map(|member| member.tenant.as_deref());

        // Green invites a replay, so it is not for a group that `dlq groups` says to wait with.
        let must_wait = listed.activity.calls_for_waiting();
        let is_transient = matches!(group.causes()[..], [(ErrorCause::Transient, _)]);
        let error = match group.error.as_deref() {
            Some(error) if must_wait => {
                let mark = Mark::Warning.to_char(layout);
                Cell::text(format!("{mark} {}", brief_headline(error))).toned(Tone::Warning)
            }
            error => error_cell(error),
        };

        Self {
            count: group.count,
            cause: Cell::from(cause(group))
                .toned((is_transient && !must_wait).then_some(Tone::Good)),
            newest: group.newest,
            types: common_value(names.map(short_type), "types"),
            tenants: common_value(tenants, "tenants"),
            error,
        }
    }
}

/// The value that all members have, or else the number of different ones.
fn common_value(values: impl Iterator<Item = impl Into<String>>, plural: &str) -> Cell {
    let values = BTreeSet::<String>::from_iter(values.map(Into::into));
    match values.len() {
        0 | 1 => values.first().cloned().into(),
        count => Cell::text(format!("{count} {plural}")).toned(Tone::Muted),
    }
}

fn error_cell(error: Option<&str>) -> Cell {
    match brief_headline(error.unwrap_or_default()) {
        headline if headline.is_empty() => Cell::Absent("(no error text)"),
        headline => headline.into(),
    }
}

const MESSAGE_ID: Field<Item> = field!(|item| ID: item.uuid().map(|(_, id)| id));
const MESSAGE_NAME: Field<Item> = field!(|item| MESSAGE: item.message_name());
const QUEUE: Field<Item> = field!(|item| [low_priority] "Queue": queue_cell(item));

fn queue_cell(item: &Item) -> Cell {
    match item {
        Item::Message(message) => message.row.table.queue_name().into(),
        _ => "dead letter".into(),
    }
}

const FAILING_MESSAGES: &[Field<Item>] = &fields!(|item| {
    MESSAGE_ID,
    QUEUE,
    MESSAGE_NAME,
    [medium_priority] "Attempts": item.as_message().map(|message| message.row.tries()),
    [low_priority] "Status": status_cell(item),
    ERROR: error_cell(item.error()),
});

const WAITING_MESSAGES: &[Field<Item>] = &fields!(|item| {
    MESSAGE_ID,
    QUEUE,
    MESSAGE_NAME,
    [medium_priority] "Blocks": item.as_message().and_then(|message| message.followers),
    [medium_priority] AGE: age_cell(item),
    "Status": status_cell(item),
    [low_priority] ERROR: item.error().map(brief_headline),
});

const GROUP_MEMBERS: &[Field<Item>] = &fields!(|item| {
    MESSAGE_ID,
    AGE: age_cell(item),
    MESSAGE_NAME,
    [medium_priority] "Tenant": item.as_dead_letter().and_then(|listed| listed.tenant.as_deref()),
    [low_priority] ERROR: error_cell(item.error()),
});

fn age_cell(item: &Item) -> Cell {
    match item {
        Item::Message(message) => Cell::Age(message.row.created_at),
        Item::DeadLetter(listed) => Cell::Age(listed.letter.dead_lettered_at),
        _ => Cell::None,
    }
}

fn status_cell(item: &Item) -> Cell {
    match item {
        Item::Message(message) => message.status.clone(),
        Item::DeadLetter(listed) => columns::status_cell(listed.letter.status),
        _ => Cell::None,
    }
}

const SAGAS: &[Field<ListedSaga>] = &fields!(|saga| {
    ID: id_cell(&saga.stuck.saga),
    [medium_priority] "Saga": saga.stuck.kind,
    AMOUNT: saga.stuck.saga.money(),
    "Stuck": saga.stuck.judgement.stuck_since().map(Cell::Age),
    "Needs": need_cell(&saga.stuck),
});

const FINDINGS: &[Field<InvariantFinding>] = &fields!(|finding| {
    ID: finding.finding_id,
    [low_priority] AGE: Cell::Age(finding.first_seen_at),
    "Status": finding::list::status_cell(finding),
    [strip_namespace] "Problem": finding.invariant,
    [medium_priority] AMOUNT: describe_amount(&finding.details),
    [low_priority] "About": finding.key,
});

const OPERATIONS: &[Field<OpenOperation>] = &fields!(|operation| {
    ID: operation.operation_id,
    [medium_priority] AGE: Cell::Age(operation.started_at),
    "Change": format!("{} {}", operation.action, operation.matched),
    [low_priority] "Left": operation.pending,
    "Status": operation_status_cell(operation),
    [medium_priority] "Who": operation.actor,
});

fn operation_status_cell(operation: &OpenOperation) -> Cell {
    match &operation.state {
        // An operation stays in this state when it is stopped.
        OperationState::Running => "unfinished".into(),
        state => state.name().replace('-', " ").into(),
    }
}

const CHANGES: &[Field<ChangeSummary>] = &fields!(|change| {
    "Result": change.sentence,
    AGE: Cell::Age(change.at),
});

pub const QUEUES: &[Field<QueueFigures>] = &fields!(|queue| {
    "Queue": overview::table_label(queue.table),
    [align_right] "Waiting": count_cell(queue, WorkState::Waiting),
    [align_right, low_priority] "Running": count_cell(queue, WorkState::Leased),
    [align_right, low_priority] "Retrying": count_cell(queue, WorkState::Retrying),
    [align_right, low_priority] "Parked": count_cell(queue, WorkState::Parked),
    "Oldest": queue.counts.oldest_due().map(Cell::Age),
});

fn count_cell(queue: &QueueFigures, state: WorkState) -> Cell {
    let at_least = if queue.is_partial { "+" } else { "" };
    format!("{}{at_least}", queue.counts.count_in(state)).into()
}

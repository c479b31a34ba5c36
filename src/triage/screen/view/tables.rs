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
use crate::output::format::{Cell, Column, Field, Layout, Mark, NestedRows, Tone, short_type};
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
const AGE: Column = Column::titled("Age").align_right();

/// From this width on, a group's tenant leaves its error enough room.
const WIDE_TABLE: usize = 110;

const COUNT: Field<GroupRow> = Column::titled("Count")
    .align_right()
    .with_cell(|row| row.count.into());
const CAUSE: Field<GroupRow> = Column::titled("Cause").with_cell(|row| row.cause.clone());
const LAST: Field<GroupRow> = Column::titled("Last")
    .align_right()
    .with_cell(|row| Cell::Age(row.newest));
const TYPES: Field<GroupRow> = MESSAGE.low_priority().with_cell(|row| row.types.clone());
const TENANTS: Field<GroupRow> = Column::titled("Tenant")
    .low_priority()
    .with_cell(|row| row.tenants.clone());
const GROUP_ERROR: Field<GroupRow> = ERROR.with_cell(|row| row.error.clone());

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

const MESSAGE_ID: Field<Item> = ID.with_cell(|item| item.uuid().map(|(_, id)| id).into());
const MESSAGE_NAME: Field<Item> = MESSAGE.with_cell(|item| item.message_name().into());
const QUEUE: Field<Item> = Column::titled("Queue")
    .low_priority()
    .with_cell(|item| match item {
        Item::Message(message) => message.row.table.queue_name().into(),
        _ => "dead letter".into(),
    });

const FAILING_MESSAGES: &[Field<Item>] = &[
    MESSAGE_ID,
    QUEUE,
    MESSAGE_NAME,
    Column::titled("Attempts")
        .align_right()
        .medium_priority()
        .with_cell(|item| item.as_message().map(|message| message.row.tries()).into()),
    Column::titled("Status")
        .low_priority()
        .with_cell(status_cell),
    ERROR.with_cell(|item| error_cell(item.error())),
];

const WAITING_MESSAGES: &[Field<Item>] = &[
    MESSAGE_ID,
    QUEUE,
    MESSAGE_NAME,
    Column::titled("Blocks")
        .align_right()
        .medium_priority()
        .with_cell(|item| {
            item.as_message()
                .and_then(|message| message.followers)
                .into()
        }),
    AGE.medium_priority().with_cell(age_cell),
    Column::titled("Status").with_cell(status_cell),
    ERROR
        .low_priority()
        .with_cell(|item| item.error().map(brief_headline).into()),
];

const GROUP_MEMBERS: &[Field<Item>] = &[
    MESSAGE_ID,
    AGE.with_cell(age_cell),
    MESSAGE_NAME,
    Column::titled("Tenant")
        .medium_priority()
        .with_cell(|item| {
            item.as_dead_letter()
                .and_then(|listed| listed.tenant.as_deref())
                .into()
        }),
    ERROR
        .low_priority()
        .with_cell(|item| error_cell(item.error())),
];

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

const SAGAS: &[Field<ListedSaga>] = &[
    ID.with_cell(|saga| id_cell(&saga.stuck.saga)),
    Column::titled("Saga")
        .medium_priority()
        .with_cell(|saga| saga.stuck.kind.clone().into()),
    AMOUNT.with_cell(|saga| saga.stuck.saga.money().into()),
    Column::titled("Stuck")
        .align_right()
        .with_cell(|saga| saga.stuck.judgement.stuck_since().map(Cell::Age).into()),
    Column::titled("Needs").with_cell(|saga| need_cell(&saga.stuck)),
];

const FINDINGS: &[Field<InvariantFinding>] = &[
    ID.with_cell(|finding| finding.finding_id.into()),
    AGE.low_priority()
        .with_cell(|finding| Cell::Age(finding.first_seen_at)),
    Column::titled("Status").with_cell(finding::list::status_cell),
    Column::titled("Problem")
        .strip_namespace()
        .with_cell(|finding| finding.invariant.clone().into()),
    AMOUNT
        .medium_priority()
        .with_cell(|finding| describe_amount(&finding.details).into()),
    Column::titled("About")
        .low_priority()
        .with_cell(|finding| finding.key.clone().into()),
];

const OPERATIONS: &[Field<OpenOperation>] = &[
    ID.with_cell(|operation| operation.operation_id.into()),
    AGE.medium_priority()
        .with_cell(|operation| Cell::Age(operation.started_at)),
    Column::titled("Change")
        .with_cell(|operation| format!("{} {}", operation.action, operation.matched).into()),
    Column::titled("Left")
        .align_right()
        .low_priority()
        .with_cell(|operation| operation.pending.into()),
    Column::titled("Status").with_cell(|operation| match &operation.state {
        // An operation stays in this state when it is stopped.
        OperationState::Running => "unfinished".into(),
        state => state.name().replace('-', " ").into(),
    }),
    Column::titled("Who")
        .medium_priority()
        .with_cell(|operation| operation.actor.clone().into()),
];

const CHANGES: &[Field<ChangeSummary>] = &[
    Column::titled("Result").with_cell(|change| change.sentence.clone().into()),
    AGE.with_cell(|change| Cell::Age(change.at)),
];

pub const QUEUES: &[Field<QueueFigures>] = &[
    Column::titled("Queue").with_cell(|queue| overview::table_label(queue.table).into()),
    Column::titled("Waiting")
        .align_right()
        .with_cell(|queue| count_cell(queue, WorkState::Waiting)),
    Column::titled("Running")
        .align_right()
        .low_priority()
        .with_cell(|queue| count_cell(queue, WorkState::Leased)),
    Column::titled("Retrying")
        .align_right()
        .low_priority()
        .with_cell(|queue| count_cell(queue, WorkState::Retrying)),
    Column::titled("Parked")
        .align_right()
        .low_priority()
        .with_cell(|queue| count_cell(queue, WorkState::Parked)),
    Column::titled("Oldest")
        .align_right()
        .with_cell(|queue| queue.counts.oldest_due().map(Cell::Age).into()),
];

fn count_cell(queue: &QueueFigures, state: WorkState) -> Cell {
    let at_least = if queue.is_partial { "+" } else { "" };
    format!("{}{at_least}", queue.counts.count_in(state)).into()
}

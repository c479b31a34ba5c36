//! Draws a histogram for people.

use super::{HistogramBar, HistogramKey, HistogramSubject, ratio};
use crate::base::ids::{IdSpace, parse_uuid};
use crate::base::text::counted;
use crate::domain::tables::WorkTable;
use crate::output::format::{Cell, Column, Field, InService, Layout, Screen, field, fields};
use crate::reporting::columns::{ERROR, MESSAGE, TO_DECIDE, decision_count_cell};
use crate::reporting::error_cells::group_error_cell;

type HistogramField = Field<InService<HistogramBar>>;

const COUNT: HistogramField = field!(|bar| "Count": bar.group.count);
const DECISIONS: HistogramField =
    field!(|bar| TO_DECIDE: bar.group.needs_decision.map(decision_count_cell));
const SHARE: HistogramField = field!(|bar| "Share": Cell::Share(ratio(bar.group.count, bar.total)));
const BAR: HistogramField = field!(|bar| [low_priority] "": bar_cell(bar));
const EXAMPLE: HistogramField = field!(|bar| ERROR: group_error_cell(bar.group.example.as_deref()));

/// The columns for Markdown and for a fleet, which are the same for every key.
pub(super) const TABLE: &[HistogramField] = &fields!(|bar| {
    "Group": key_cell(bar, "(none)"),
    COUNT,
    DECISIONS,
    SHARE,
    EXAMPLE,
});

pub(super) fn draw(
    subject: &HistogramSubject,
    total: i64,
    is_partial: bool,
    bars: &[InService<HistogramBar>],
    layout: &Layout,
) -> Screen {
    let (singular, plural) = subject.nouns;
    let mut screen = Screen::with_headline(format!(
        "{}{}, by {}",
        if is_partial { "At least " } else { "" },
        counted(total, singular, plural),
        subject.key.noun()
    ));

    let mut columns: Vec<HistogramField> = Vec::new();
    if layout.has_several_services {
        columns.push(field!(|bar| "Service": bar.service));
    }
    columns.extend([subject.key.column(), COUNT]);
    if subject.key != HistogramKey::Status {
        columns.push(DECISIONS);
    }
    columns.push(SHARE);
    columns.push(match subject.key {
        HistogramKey::Signature => EXAMPLE,
        _ => BAR,
    });

    screen.gap().table(&columns, bars);
    screen
}

impl HistogramKey {
    fn noun(self) -> String {
        match self {
            Self::Titled(heading) => heading,
            Self::MessageType => "message type",
            Self::Queue => "queue",
            Self::Signature => "error",
            Self::Status => "status",
            Self::Stream => "stream",
            Self::Tenant => "tenant",
        }
        .to_lowercase()
    }

    fn column(self) -> HistogramField {
        match self {
            Self::Titled(heading) => {
                let column = Column::titled(heading);
                field!(|bar| column: key_cell(bar, "(none)"))
            }
            Self::MessageType => field!(|bar| MESSAGE: key_cell(bar, "(none)")),
            Self::Queue => field!(|bar| "Queue": queue_cell(bar)),
            // `--group` accepts `none`.
            Self::Signature => field!(|bar| "Group": key_cell(bar, "none")),
            Self::Status => field!(|bar| "Status": key_cell(bar, "(none)")),
            Self::Stream => {
                field!(|bar| [short_ids(IdSpace::DeadLetters)] "Stream": stream_cell(bar))
            }
            Self::Tenant => field!(|bar| "Tenant": key_cell(bar, "(unknown)")),
        }
    }
}

fn key_cell(bar: &HistogramBar, if_missing: &'static str) -> Cell {
    let key = bar.group.key.as_deref();
    key.map_or(Cell::Absent(if_missing), Cell::from)
}

fn queue_cell(bar: &HistogramBar) -> Cell {
    let is_key = |table: &WorkTable| bar.group.key.as_deref() == Some(table.name());
    match WorkTable::ALL.into_iter().find(is_key) {
        Some(table) => table.queue_name().into(),
        None => key_cell(bar, "(none)"),
    }
}

fn stream_cell(bar: &HistogramBar) -> Cell {
    match bar.group.key.as_deref().map(parse_uuid) {
        Some(Ok(stream)) => stream.into(),
        _ => key_cell(bar, "(none)"),
    }
}

fn bar_cell(bar: &HistogramBar) -> Cell {
    // Beside the decisions and the longest failure reason, 80 columns have room for half a bar.
    let scale = match bar.group.needs_decision {
        Some(_) => 0.5,
        None => 1.0,
    };
    Cell::Bar(scale * ratio(bar.group.count, bar.max_count))
}

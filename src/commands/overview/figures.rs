//! The figures of a service that `watch` shows above its lists.

use crate::base::duration::format_coarse;
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::health::vitals::ServiceVitals;
use crate::store::service::partial_reads::TablePart;

pub(in crate::commands) fn describe_live_instances(service: &ServiceVitals) -> String {
    let Some((live, gone)) = service.instance_counts() else {
        return "instances unknown".to_owned();
    };

    let live = counted(live, "live instance", "live instances");
    if gone > 0 {
        format!("{live}, {gone} gone")
    } else {
        live
    }
}

/// The label of a work table's counts.
pub(super) fn table_label(table: WorkTable) -> &'static str {
    match table {
        WorkTable::Perspective => "projections",
        _ => table.name(),
    }
}

const HEADINGS: [&str; 6] = [
    "waiting", "running", "retrying", "parked", "failing", "oldest",
];

/// Renders the table of work rows as lines, starting with the heading.
pub(in crate::commands) fn render_work_table(service: &ServiceVitals, now: Instant) -> Vec<String> {
    if service.work_counts.is_none() {
        return Vec::new();
    }

    let mut rows = vec![("", HEADINGS.map(str::to_owned))];
    for table in WorkTable::ALL {
        rows.push((table_label(table), table_cells(service, table, now)));
    }

    let mut widths = [0; HEADINGS.len()];
    for (_, cells) in &rows {
        for (width, cell) in widths.iter_mut().zip(cells) {
            *width = cell.len().max(*width);
        }
    }

    let mut lines = Vec::new();
    for (name, cells) in rows {
        let mut line = format!("{name:<12}");
        for (cell, width) in cells.iter().zip(widths) {
            line.push_str(&format!("  {cell:>width$}"));
        }
        lines.push(line);
    }
    lines
}

fn table_cells(
    service: &ServiceVitals,
    table: WorkTable,
    now: Instant,
) -> [String; HEADINGS.len()] {
    let is_partial =
        table == WorkTable::Outbox && service.partial_tables.contains(&TablePart::Outbox);
    let suffix = if is_partial { "+" } else { "" };
    let count = |count: Option<i64>| format!("{}{suffix}", count.unwrap_or_default());

    let age = service
        .oldest_waiting(table)
        .and_then(|oldest| now.since(oldest));
    let oldest = match age {
        Some(age) => format!("{}{suffix}", format_coarse(age)),
        None if is_partial => "?".to_owned(),
        None => "-".to_owned(),
    };

    [
        count(service.row_count(table, WorkState::Waiting)),
        count(service.row_count(table, WorkState::Leased)),
        count(service.row_count(table, WorkState::Retrying)),
        count(service.row_count(table, WorkState::Parked)),
        count(service.poison_count(table)),
        oldest,
    ]
}

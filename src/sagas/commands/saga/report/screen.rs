//! Shows the statistics of each kind of saga, with its problems first.

use std::cmp::Reverse;

use super::{KindRow, PeriodRow, SagaFigures};
use crate::base::duration::format_exact;
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::saga::SagaStatus;
use crate::domain::saga::money::MoneyTotals;
use crate::output::format::{Cell, Entry, Field, Mark, Screen, Text, fields};

pub(super) fn draw(rows: &[KindRow]) -> Screen {
    if rows.is_empty() {
        return Screen::with_headline("No sagas found.");
    }

    let mut rows: Vec<&KindRow> = rows.iter().collect();
    rows.sort_by_key(|row| Reverse(row.figures.has_stuck_sagas()));

    let mut screen = Screen::default();
    for row in rows {
        screen.heading(headline(row)).indented(|body| {
            body.entries(problems(&row.figures))
                .gap()
                .fields(fields(&row.figures))
                .gap()
                .table(PERIOD_TABLE, row.periods.iter().flatten());
        });
    }
    screen
}

fn headline(KindRow { kind, figures, .. }: &KindRow) -> String {
    match (figures.unfinished_count(), figures.statistics.total()) {
        (_, 0) => format!("There are no {kind} sagas to report."),
        (0, _) if figures.statistics.count(SagaStatus::Unknown) > 0 => {
            format!("No {kind} saga is known to be unfinished.")
        }
        (0, _) => format!("Every {kind} saga has ended."),
        (1, 1) => format!("The only {kind} saga is unfinished."),
        (1, total) => format!("1 of {total} {kind} sagas is unfinished."),
        (unfinished, total) => format!("{unfinished} of {total} {kind} sagas are unfinished."),
    }
}

fn problems(figures: &SagaFigures) -> Vec<Entry> {
    let statistics = &figures.statistics;
    [
        (
            Mark::Critical,
            statistics.count(SagaStatus::CompensationFailed),
            "compensation failed",
            "compensations failed",
        ),
        (
            Mark::Warning,
            statistics.late_count,
            "saga is overdue",
            "sagas are overdue",
        ),
        (
            Mark::Unknown,
            statistics.maybe_late_count,
            "saga could not be checked for delays",
            "sagas could not be checked for delays",
        ),
        (
            Mark::Unknown,
            statistics.count(SagaStatus::Unknown),
            "saga may or may not have ended",
            "sagas may or may not have ended",
        ),
    ]
    .into_iter()
    .filter(|(_, count, ..)| *count > 0)
    .map(|(mark, count, one, many)| Entry::marked(mark, counted(count, one, many)))
    .collect()
}

fn fields(figures: &SagaFigures) -> [(&'static str, Option<Text>); 5] {
    let success = figures
        .success_rate()
        .map(|rate| format!("{:.1}%", rate * 100.0));
    [
        ("At risk", money_at_risk(figures)),
        ("Unfinished", count_statuses(figures, false)),
        ("Ended", count_statuses(figures, true)),
        ("Success rate", success),
        ("Duration", describe_durations(figures)),
    ]
    .map(|(label, value)| (label, value.map(Text::from)))
}

fn money_at_risk(figures: &SagaFigures) -> Option<String> {
    let money = MoneyTotals::from(figures.statistics.at_risk.clone());
    if money.has_amounts() {
        Some(money.to_string())
    } else {
        (figures.unfinished_count() > 0).then(|| "unknown".to_owned())
    }
}

/// Counts the sagas that have ended, or those that have not: `435 succeeded, 48 failed`.
fn count_statuses(figures: &SagaFigures, have_ended: bool) -> Option<String> {
    let parts: Vec<String> = SagaStatus::ALL
        .into_iter()
        .filter(|status| status.is_terminal() == Some(have_ended))
        .filter_map(|status| match (figures.statistics.count(status), status) {
            (0, _) => None,
            (count, SagaStatus::Ended) => Some(format!("{count} with an unknown outcome")),
            (count, status) => Some(format!("{count} {}", status.label())),
        })
        .collect();
    (!parts.is_empty()).then(|| parts.join(", "))
}

fn describe_durations(figures: &SagaFigures) -> Option<String> {
    let mut parts = Vec::new();
    if let Some((median, p95)) = figures.median.zip(figures.p95) {
        parts.push(format!("median {}", format_exact(median)));
        parts.push(format!("95% within {}", format_exact(p95)));
    }
    if figures.statistics.untimed_count > 0 {
        let untimed = counted(figures.statistics.untimed_count, "saga", "sagas");
        parts.push(format!("unknown for {untimed}"));
    }
    (!parts.is_empty()).then(|| parts.join(", "))
}

const PERIOD_TABLE: &[Field<PeriodRow>] = &fields!(|row| {
    "From": from_cell(row),
    "Sagas": row.figures.statistics.total(),
    [low_priority] "Unfinished": row.figures.unfinished_count(),
    "Overdue": row.figures.statistics.late_count,
    "Success": row.figures.success_rate().map(Cell::Share),
    [align_right, low_priority] "Median": row.figures.median,
    [no_truncate] "At risk": money_at_risk(&row.figures),
});

fn from_cell(row: &PeriodRow) -> Cell {
    let from = row.from.map(Instant::rfc3339_seconds);
    from.map_or(Cell::Absent("unknown"), Cell::Text)
}

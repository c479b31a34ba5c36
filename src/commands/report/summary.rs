//! The few figures that a report begins with, on the page and in the terminal.

use super::incident::{Change, Incident, Part, Source, Sum};
use super::time_format::Clock;
use crate::base::text::escape_terminal;
use crate::output::format::{short_error, wrap};

pub(super) const UNKNOWN: &str = "unknown";

pub(super) struct Figure {
    pub label: &'static str,
    pub value: String,
    pub detail: String,
}

/// Adds thousands separators, as in `1,234,567.50`.
pub(super) fn grouped(number: impl ToString) -> String {
    let mut text = number.to_string();
    let mut at = text.find('.').unwrap_or(text.len());
    while at > 3 + usize::from(text.starts_with('-')) {
        at -= 3;
        text.insert(at, ',');
    }
    text
}

pub(super) fn counted(count: i64, one: &str, many: &str) -> String {
    format!("{} {}", grouped(count), if count == 1 { one } else { many })
}

/// Says whether anything is left to do, as a state of `check` (such as `warning`) and as a
/// sentence.
pub(super) fn verdict(incident: &Incident) -> (&'static str, String) {
    match incident.needs.as_deref() {
        Some([]) if !incident.lacks(Part::Needs) => (
            "ok",
            "The checks found nothing that needs attention.".to_owned(),
        ),
        None | Some([]) => (
            "unknown",
            "Can't tell whether anything needs attention.".to_owned(),
        ),
        Some(tasks) => {
            let state = if tasks.iter().any(|task| task.state == "critical") {
                "critical"
            } else {
                "warning"
            };
            let least = if incident.lacks(Part::Needs) {
                "At least "
            } else {
                ""
            };

            (
                state,
                format!(
                    "{least}{} attention.",
                    counted(tasks.len() as i64, "problem needs", "problems need")
                ),
            )
        }
    }
}

/// What to say if nothing is known to be on hold.
pub(super) fn no_holds(incident: &Incident) -> &'static str {
    if incident.lacks(Part::OnHold) {
        "Nothing is known to be on hold."
    } else {
        "Nothing is on hold."
    }
}

pub(super) fn figures(incident: &Incident) -> [Figure; 6] {
    let figure = |label: &'static str, part: Part, count: Option<i64>, detail: Option<String>| {
        let more = if incident.lacks(part) { "+" } else { "" };
        let value = count.map_or_else(|| UNKNOWN.to_owned(), |count| grouped(count) + more);
        Figure {
            label,
            value,
            detail: detail.filter(|_| count > Some(0)).unwrap_or_default(),
        }
    };

    let older = |count: i64| format!("{} from before this period", grouped(count));
    let left = incident
        .deaths
        .as_ref()
        .map(|deaths| format!("{} not recovered", grouped(deaths.not_recovered.total())));

    // Dead letters that name no tenant do not prove that none was affected.
    let tenants = incident
        .tenants
        .as_ref()
        .filter(|tenants| tenants.among > 0 || tenants.rows.is_empty());
    let customers = incident
        .customers
        .as_ref()
        .filter(|customers| customers.among > 0);
    let customers = customers.map(|customers| counted(customers.among, "customer", "customers"));
    let changes = incident.changes.as_ref();
    let items = changes.map(|changes| {
        counted(
            changes.iter().map(Change::items_changed).sum(),
            "item changed",
            "items changed",
        )
    });

    let before = older(
        incident
            .backlog
            .iter()
            .map(|(_, series)| series.before)
            .sum(),
    );

    [
        figure(
            "Dead letters",
            Part::DeadLetters,
            incident.dead_letters(),
            left,
        ),
        figure(
            "Distinct errors",
            Part::Errors,
            incident.errors.as_ref().map(|errors| errors.among),
            None,
        ),
        figure(
            "Tenants affected",
            Part::Customers,
            tenants.map(|tenants| tenants.among),
            customers,
        ),
        figure(
            "Stuck streams now",
            Part::StuckStreams,
            incident.stuck.as_ref().map(|stuck| stuck.count),
            None,
        ),
        figure(
            "Backlog now",
            Part::Backlog,
            incident.unprocessed(),
            Some(before),
        ),
        figure(
            "Recorded changes",
            Part::Changes,
            changes.map(|changes| changes.len() as i64),
            items,
        ),
    ]
}

/// The most frequent error and the money, each with its label.
pub(super) fn facts(incident: &Incident) -> Vec<(&'static str, String)> {
    let mut facts = Vec::new();
    let first = incident
        .errors
        .as_ref()
        .and_then(|errors| errors.rows.first());

    if let Some(group) = first.filter(|group| !group.error.is_empty()) {
        let count = counted(group.count, "dead letter", "dead letters");
        facts.push((
            "Most frequent error",
            format!("{} ({count})", short_error(&group.error)),
        ));
    }

    let known: Vec<&[Sum]> = by_source(incident)
        .filter(|sums| sums.iter().any(|sum| sum.amount.is_some()))
        .collect();

    for (place, sums) in known.iter().enumerate() {
        let amounts: Vec<String> = sums
            .iter()
            .filter(|sum| sum.amount.is_some())
            .map(amount)
            .collect();

        let more = if sums
            .iter()
            .any(|sum| sum.unknown > 0 || sum.amount.is_none())
        {
            "; some have no amount"
        } else {
            ""
        };

        let label = if place == 0 { "Money" } else { "" };
        facts.push((
            label,
            format!("{} in {}{more}", amounts.join(" + "), source(&sums[0])),
        ));
    }

    if known.is_empty() && incident.lacks(Part::Money) {
        facts.push(("Money", UNKNOWN.to_owned()));
    }

    facts
}

pub(super) fn by_source(incident: &Incident) -> impl Iterator<Item = &[Sum]> {
    incident
        .money
        .chunk_by(|a, b| a.source == b.source && a.saga == b.saga)
}

pub(super) fn source(sum: &Sum) -> String {
    let saga = sum.saga.as_deref().unwrap_or_default();
    match sum.source {
        Source::DeadLetters => "dead letters".to_owned(),
        Source::NotRecovered => "unrecovered dead letters".to_owned(),
        Source::OpenSagas => format!("unfinished {saga} sagas"),
        Source::StuckSagas => format!("stuck {saga} sagas"),
    }
}

pub(super) fn amount(sum: &Sum) -> String {
    match (&sum.amount, &sum.currency) {
        (Some(amount), Some(currency)) => format!("{} {currency}", grouped(amount)),
        (Some(amount), None) => format!("{} (currency {UNKNOWN})", grouped(amount)),
        (None, Some(currency)) => format!("{UNKNOWN} ({currency})"),
        (None, None) => UNKNOWN.to_owned(),
    }
}

/// The summary for a terminal. If there are `several` services, the verdict names the one it is
/// about.
pub(super) fn text(incident: &Incident, clock: Clock, width: usize, several: bool) -> String {
    let mut lines = vec![
        format!("{}, {}", incident.name(), clock.window(&incident.window)),
        String::new(),
    ];
    let about = if several {
        format!("{}: ", incident.name())
    } else {
        String::new()
    };
    lines.push(format!("{about}{}", verdict(incident).1));

    for task in incident.needs.iter().flatten() {
        lines.extend([
            format!("  {}", task.text),
            format!("      {}", task.command),
        ]);
    }

    lines.extend((!incident.on_hold.is_empty()).then(|| "On hold:".to_owned()));
    for hold in &incident.on_hold {
        lines.extend(
            wrap(&hold.sentence(), width.saturating_sub(2))
                .iter()
                .map(|line| format!("  {line}")),
        );
    }

    lines.push(String::new());
    let figures = figures(incident).map(
        |Figure {
             label,
             value,
             detail,
         }| {
            (
                label,
                if detail.is_empty() {
                    value
                } else {
                    format!("{value} ({detail})")
                },
            )
        },
    );

    // A part that the schema lacks is noted once already, under another part that needs it.
    let gaps = incident
        .left_out
        .iter()
        .filter(|gap| !gap.failed && gap.part != Part::OnHold)
        .map(|gap| ("Note", gap.why.clone()));

    for (mut label, value) in figures.into_iter().chain(facts(incident)).chain(gaps) {
        for line in wrap(&value, width.saturating_sub(23)) {
            lines.push(format!("  {:<21}{line}", std::mem::take(&mut label)));
        }
    }

    lines
        .iter()
        .map(|line| escape_terminal(line).into_owned() + "\n")
        .collect()
}

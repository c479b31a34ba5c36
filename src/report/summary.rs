//! The headline figures of a report, which all human-readable formats share.

use super::incident::{ErrorGroup, Incident, MoneySource, MoneySum, ReportPart, ReportedChange};
use crate::monitoring::health::attention::CalmVerdict;
use crate::output::format::short_error;

pub(super) const UNKNOWN: &str = "unknown";

/// A headline number, such as the count of dead letters.
pub(super) struct Figure {
    pub label: &'static str,
    pub value: String,
    pub detail: String,
}

impl Figure {
    /// Formats a count, with a `+` if its part of the report is incomplete. The detail is kept only
    /// for a positive count.
    fn new(
        incident: &Incident,
        label: &'static str,
        part: ReportPart,
        count: Option<i64>,
        detail: Option<String>,
    ) -> Self {
        let value = match count {
            None => UNKNOWN.to_owned(),
            Some(count) if incident.has_gap(part) => format_number(count) + "+",
            Some(count) => format_number(count),
        };
        let detail = match count {
            Some(1..) => detail.unwrap_or_default(),
            _ => String::new(),
        };
        Self {
            label,
            value,
            detail,
        }
    }
}

/// Adds thousands separators, as in `1,234,567.50`.
pub(super) fn format_number(number: impl ToString) -> String {
    let mut text = number.to_string();
    let sign_length = if text.starts_with('-') { 1 } else { 0 };
    let mut group_end = text.find('.').unwrap_or(text.len());
    while group_end > sign_length + 3 {
        group_end -= 3;
        text.insert(group_end, ',');
    }
    text
}

/// Formats a count with thousands separators, followed by the matching form of its noun.
pub(super) fn format_count(count: i64, singular: &str, plural: &str) -> String {
    format!(
        "{} {}",
        format_number(count),
        if count == 1 { singular } else { plural }
    )
}

/// A statement of whether anything still needs attention.
pub(super) struct ReportVerdict {
    /// A state of `check`, such as `warning`.
    pub state: &'static str,
    pub text: String,
}

pub(super) fn verdict(incident: &Incident) -> ReportVerdict {
    match (incident.problems.as_deref(), incident.calm_verdict) {
        (Some([]), Some(calm)) => ReportVerdict {
            state: match calm {
                CalmVerdict::StillCritical => "critical",
                CalmVerdict::NotAllChecked => "unknown",
                CalmVerdict::OnlyPostponed | CalmVerdict::AllClear => "ok",
            },
            text: match name_postponed_sagas(incident) {
                Some(sagas) => format!("{} {sagas}", calm.sentence()),
                None => calm.sentence().to_owned(),
            },
        },
        (None | Some([]), _) => ReportVerdict {
            state: "unknown",
            text: "Can't tell whether anything needs attention.".to_owned(),
        },
        (Some(problems), _) => {
            let state = if problems.iter().any(|problem| problem.state == "critical") {
                "critical"
            } else {
                "warning"
            };
            let at_least = if incident.has_gap(ReportPart::Needs) {
                "At least "
            } else {
                ""
            };
            let subject = format_count(problems.len() as i64, "problem needs", "problems need");
            ReportVerdict {
                state,
                text: format!("{at_least}{subject} attention."),
            }
        }
    }
}

fn name_postponed_sagas(incident: &Incident) -> Option<String> {
    let ((kind, id), others) = incident.postponed_sagas.split_first()?;
    Some(match others.len() {
        0 => format!("The stuck {kind} saga {id} waits for a message on hold."),
        count => format!("The stuck {kind} saga {id} and {count} more wait for messages on hold."),
    })
}

/// What a reader has to know about the whole report.
pub(super) fn notes(incident: &Incident) -> Vec<&'static str> {
    let mut notes = Vec::new();
    if incident.failures().next().is_some() {
        notes.push("This report is incomplete. Each section notes what is missing.");
    }
    if incident.shared_dead_letters {
        notes.push("Dead letters are shared by all services in this database.");
    }
    notes
}

pub(super) fn error_text(group: &ErrorGroup) -> &str {
    if group.error.is_empty() {
        "No error text"
    } else {
        short_error(&group.error)
    }
}

pub(super) fn figures(incident: &Incident) -> [Figure; 6] {
    let figure = |label, part, count, detail| Figure::new(incident, label, part, count, detail);

    let not_recovered = incident
        .not_recovered_count()
        .map(|count| format!("{} not recovered", format_number(count)));
    let errors = incident.errors.as_ref().map(|errors| errors.total);

    // Dead letters that name no tenant do not prove that none was affected.
    let tenants = incident
        .tenants
        .as_ref()
        .filter(|tenants| tenants.total > 0 || tenants.rows.is_empty())
        .map(|tenants| tenants.total);
    let customers = incident
        .customers
        .as_ref()
        .filter(|customers| customers.total > 0)
        .map(|customers| format_count(customers.total, "customer", "customers"));

    let stuck = incident.stuck_streams.as_ref().map(|stuck| stuck.count);

    let changes = incident.changes.as_ref();
    let change_count = changes.map(|changes| changes.len() as i64);
    let items = changes.map(|changes| {
        let items = changes.iter().map(ReportedChange::items_changed).sum();
        format_count(items, "item changed", "items changed")
    });

    [
        figure(
            "New dead letters",
            ReportPart::DeadLetters,
            incident.dead_letter_count(),
            not_recovered,
        ),
        figure("Distinct errors", ReportPart::Errors, errors, None),
        figure(
            "Tenants affected",
            ReportPart::Customers,
            tenants,
            customers,
        ),
        figure("Stuck streams now", ReportPart::StuckStreams, stuck, None),
        backlog_figure(incident),
        figure("Recorded changes", ReportPart::Changes, change_count, items),
    ]
}

/// The backlog as the overview counts it. The chart also has running and parked messages, so the
/// detail gives their total.
fn backlog_figure(incident: &Incident) -> Figure {
    let unprocessed = incident.unprocessed_count();
    let older_count: i64 = incident
        .backlog
        .iter()
        .map(|(_, series)| series.before)
        .sum();

    let mut details = Vec::new();
    let (label, count) = match (incident.current_backlog, unprocessed) {
        (Some(backlog), Some(unprocessed)) => {
            if backlog != unprocessed || older_count > 0 {
                details.push(format!("{} unprocessed in all", format_number(unprocessed)));
            }
            ("Backlog now", Some(backlog))
        }
        _ => ("Unprocessed now", unprocessed),
    };
    if older_count > 0 {
        details.push(format!(
            "{} from before this period",
            format_number(older_count)
        ));
    }

    Figure::new(
        incident,
        label,
        ReportPart::Backlog,
        count,
        Some(details.join(", ")),
    )
}

/// The [`figures`] followed by the [`facts`], as labels and values in plain text.
pub(super) fn figures_and_facts(incident: &Incident) -> Vec<(&'static str, String)> {
    let mut rows = Vec::new();
    for figure in figures(incident) {
        let value = if figure.detail.is_empty() {
            figure.value
        } else {
            format!("{} ({})", figure.value, figure.detail)
        };
        rows.push((figure.label, value));
    }
    rows.extend(facts(incident));
    rows
}

/// All dead letters, the most frequent error and the money, each with its label.
pub(super) fn facts(incident: &Incident) -> Vec<(&'static str, String)> {
    let mut facts = Vec::new();
    if let Some(states) = incident
        .dead_letter_states
        .filter(|states| states.total() > 0)
    {
        facts.push(("All dead letters", states.describe()));
    }

    let most_frequent = incident
        .errors
        .as_ref()
        .and_then(|errors| errors.rows.first());
    if let Some(group) = most_frequent.filter(|group| !group.error.is_empty()) {
        let count = format_count(group.count, "dead letter", "dead letters");
        facts.push((
            "Most frequent error",
            format!("{} ({count})", short_error(&group.error)),
        ));
    }

    let with_amounts: Vec<&[MoneySum]> = sums_by_source(incident)
        .filter(|sums| sums.iter().any(|sum| sum.amount.is_some()))
        .collect();
    for (index, sums) in with_amounts.iter().enumerate() {
        let amounts: Vec<String> = sums
            .iter()
            .filter(|sum| sum.amount.is_some())
            .map(format_amount)
            .collect();

        let is_partial = sums
            .iter()
            .any(|sum| sum.unknown_count > 0 || sum.amount.is_none());
        let caveat = if is_partial {
            " (some have no amount)"
        } else {
            ""
        };
        let label = if index == 0 { "Money" } else { "" };
        facts.push((
            label,
            format!(
                "{} in {}{caveat}",
                amounts.join(" + "),
                describe_source(&sums[0])
            ),
        ));
    }

    if with_amounts.is_empty() && incident.has_gap(ReportPart::Money) {
        facts.push(("Money", UNKNOWN.to_owned()));
    }

    facts
}

/// Groups the sums by source and kind of saga.
fn sums_by_source(incident: &Incident) -> impl Iterator<Item = &[MoneySum]> {
    incident
        .money
        .chunk_by(|a, b| a.source == b.source && a.saga == b.saga)
}

pub(super) fn describe_source(sum: &MoneySum) -> String {
    let saga = sum.saga.as_deref().unwrap_or_default();
    match sum.source {
        MoneySource::DeadLetters => "dead letters".to_owned(),
        MoneySource::NotRecovered => "unrecovered dead letters".to_owned(),
        MoneySource::OpenSagas => format!("unfinished {saga} sagas"),
        MoneySource::StuckSagas => format!("stuck {saga} sagas"),
    }
}

pub(super) fn format_amount(sum: &MoneySum) -> String {
    match (&sum.amount, &sum.currency) {
        (Some(amount), Some(currency)) => format!("{} {currency}", format_number(amount)),
        (Some(amount), None) => format!("{} (currency {UNKNOWN})", format_number(amount)),
        (None, Some(currency)) => format!("{UNKNOWN} ({currency})"),
        (None, None) => UNKNOWN.to_owned(),
    }
}

//! Describes the sections of the report, which both the page and the Markdown document render.

use super::incident::{
    ErrorGroup, Incident, MoneySum, ReportPart, ReportedChange, ReportedHold, ReportedProblem,
    TopRows,
};
use super::summary::{self, format_count, format_number};
use super::time_format::ReportZone;
use crate::base::sentences::capitalize;
use crate::domain::operation::OperationState;
use crate::store::service::health::incident::AffectedCustomer;

pub(super) struct Section {
    pub title: &'static str,
    /// What the section covers, and what it doesn't.
    pub about: Option<&'static str>,
    /// The parts whose gaps the section explains.
    pub parts: &'static [ReportPart],
    pub body: SectionBody,
}

pub(super) enum SectionBody {
    /// A sentence in place of a table that has no rows, or whose rows are unknown.
    Sentence(String),
    Table(SectionTable),
    /// The size of the incident. The page draws charts, and Markdown lists the figures.
    Impact,
}

pub(super) struct SectionTable {
    pub headings: &'static [&'static str],
    pub rows: Vec<SectionRow>,
    /// Says how many rows are left out.
    pub footnote: Option<String>,
}

pub(super) struct SectionRow {
    pub values: Vec<RowValue>,
    /// The command that explains the row.
    pub command: Option<String>,
}

/// The content of a table's cell. It isn't escaped yet, because each format does that differently.
pub(super) enum RowValue {
    Text(String),
    /// Text in which backquotes mark code.
    Prose(String),
    Code(String),
    Time(String),
    Count(i64),
    /// A count, which the page also draws as a share of the largest one.
    Meter {
        count: i64,
        max_count: i64,
    },
    /// A state of `check`, such as `warning`.
    State(&'static str),
    /// A remark on the value before it, which the page colours like that state.
    Remark {
        state: &'static str,
        text: String,
    },
    Several(Vec<RowValue>),
}

impl Section {
    /// The explanations of what is missing from the section.
    pub fn gaps<'i>(&self, incident: &'i Incident) -> impl Iterator<Item = &'i str> {
        let gaps = incident.gaps.iter();
        gaps.filter(|gap| self.parts.contains(&gap.part))
            .map(|gap| gap.explanation.as_str())
    }
}

impl SectionBody {
    /// Builds a table. `rows` is `None` if they are unknown.
    fn table(
        headings: &'static [&'static str],
        rows: Option<impl Iterator<Item = SectionRow>>,
        when_empty: &str,
    ) -> Self {
        match rows.map(Vec::from_iter) {
            None => Self::Sentence("Unknown.".to_owned()),
            Some(rows) if rows.is_empty() => Self::Sentence(when_empty.to_owned()),
            Some(rows) => Self::Table(SectionTable {
                headings,
                rows,
                footnote: None,
            }),
        }
    }

    fn omitting(mut self, omitted_count: i64) -> Self {
        if let (Self::Table(table), 1..) = (&mut self, omitted_count) {
            let count = format_number(omitted_count);
            let note = format!("Top results by dead letter count. {count} more not shown.");
            table.footnote = Some(note);
        }
        self
    }
}

impl SectionTable {
    /// Whether a column holds numbers, which are aligned right.
    pub fn is_numeric(&self, column: usize) -> bool {
        let mut values = self.rows.iter().map(|row| &row.values[column]);
        values.all(|value| matches!(value, RowValue::Count(_) | RowValue::Meter { .. }))
    }
}

/// Whether a document names the affected customers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CustomerNames {
    Shown,
    Omitted,
}

pub(super) fn describe(
    incident: &Incident,
    zone: ReportZone,
    customer_names: CustomerNames,
) -> Vec<Section> {
    let mut sections = vec![
        problems(incident),
        holds(incident, zone),
        changes(incident, zone),
        IMPACT,
        errors(incident, zone),
        tenants(incident),
    ];
    if customer_names == CustomerNames::Shown {
        sections.push(customers(incident));
    }
    sections.push(money(incident));
    sections
}

fn problems(incident: &Incident) -> Section {
    let is_known =
        |problems: &&Vec<_>| !problems.is_empty() || !incident.has_gap(ReportPart::Needs);
    let problems = incident.problems.as_ref().filter(is_known);

    Section {
        title: "Needs attention",
        about: Some(
            "Current problems, regardless of when they started. Acknowledged checks are excluded.",
        ),
        parts: &[ReportPart::Needs],
        body: SectionBody::table(
            &["State", "Problem"],
            problems.map(|problems| problems.iter().map(problem_row)),
            &summary::verdict(incident).text,
        ),
    }
}

fn problem_row(problem: &ReportedProblem) -> SectionRow {
    SectionRow {
        values: vec![
            RowValue::State(problem.state),
            RowValue::Prose(problem.text.clone()),
        ],
        command: Some(problem.command.clone()),
    }
}

fn holds(incident: &Incident, zone: ReportZone) -> Section {
    let when_empty = if incident.has_gap(ReportPart::OnHold) {
        "Nothing is known to be on hold."
    } else {
        "Nothing is on hold."
    };

    Section {
        title: "On hold",
        about: None,
        parts: &[ReportPart::OnHold],
        body: SectionBody::table(
            &["What", "By", "Since", "Reason"],
            Some(incident.on_hold.iter().map(|hold| hold_row(hold, zone))),
            when_empty,
        ),
    }
}

fn hold_row(hold: &ReportedHold, zone: ReportZone) -> SectionRow {
    let since = hold.since.map(|since| zone.format_short(since));
    SectionRow {
        values: vec![
            RowValue::Text(hold.description.clone()),
            RowValue::Text(hold.actor.clone().unwrap_or_default()),
            RowValue::Time(since.unwrap_or_default()),
            RowValue::Text(hold.reason.clone()),
        ],
        command: Some(hold.command.clone()),
    }
}

fn changes(incident: &Incident, zone: ReportZone) -> Section {
    let changes = incident.changes.as_ref();
    Section {
        title: "Actions taken",
        about: Some(
            "Changes made with whizbang, who made them and why. Changes made any other way are \
             not in the audit log.",
        ),
        parts: &[ReportPart::Changes],
        body: SectionBody::table(
            &["When", "Action", "By", "Result", "Reason"],
            changes.map(|changes| changes.iter().map(|change| change_row(change, zone))),
            "No changes were recorded in this period.",
        ),
    }
}

fn change_row(change: &ReportedChange, zone: ReportZone) -> SectionRow {
    let remark = |state, text: &str| RowValue::Remark {
        state,
        text: text.to_owned(),
    };

    let mut action = vec![RowValue::Text(change.action.as_str().to_owned())];
    action.extend(change.filter.clone().map(RowValue::Code));
    for flag in &change.accepted_risks {
        action.push(remark("warning", &format!("risk accepted: {flag}")));
    }

    let mut result = vec![RowValue::Text(change.item_counts.clone())];
    if change.state != OperationState::Settled {
        result.push(remark("warning", change.state.name()));
    }
    if change.approval_skipped {
        result.push(remark("critical", "approval skipped"));
    }
    if let Some(undone) = change.undone {
        result.push(remark("unknown", &format!("{undone} since undone")));
    }

    let mut reason = vec![RowValue::Text(change.reason.clone())];
    if let Some(ticket) = &change.ticket {
        reason.push(remark("unknown", ticket));
    }

    SectionRow {
        values: vec![
            RowValue::Time(zone.format_short(change.started_at)),
            RowValue::Several(action),
            RowValue::Text(change.actor.clone()),
            RowValue::Several(result),
            RowValue::Several(reason),
        ],
        command: Some(change.command.clone()),
    }
}

const IMPACT: Section = Section {
    title: "Impact",
    about: Some(
        "The database keeps no history of stuck streams or of the backlog. They include only what \
         is still waiting, so the incident may have been larger.",
    ),
    parts: &[
        ReportPart::DeadLetters,
        ReportPart::StuckStreams,
        ReportPart::Backlog,
    ],
    body: SectionBody::Impact,
};

fn errors(incident: &Incident, zone: ReportZone) -> Section {
    let errors = incident.errors.as_ref();
    let groups = errors.map(|errors| errors.rows.iter());
    let counts = groups.iter().cloned().flatten().map(|group| group.count);
    let max_count = counts.max().unwrap_or(0);

    let body = SectionBody::table(
        &["Count", "Need a decision", "Error", "Seen"],
        groups.map(|groups| groups.map(|group| error_row(group, max_count, zone))),
        "No dead letters were found in this period.",
    );
    Section {
        title: "Errors",
        about: Some(
            "The dead letters of this period, grouped by error signature, with ids, numbers and \
             quoted values removed. Older dead letters aren't counted.",
        ),
        parts: &[ReportPart::Errors],
        body: body.omitting(errors.map_or(0, |errors| errors.total - errors.rows.len() as i64)),
    }
}

fn error_row(group: &ErrorGroup, max_count: i64, zone: ReportZone) -> SectionRow {
    let mut error = vec![RowValue::Text(summary::error_text(group).to_owned())];
    error.extend(group.signature.as_ref().map(|signature| RowValue::Remark {
        state: "unknown",
        text: format!("signature {signature}"),
    }));
    let seen = vec![
        RowValue::Time(zone.format_short(group.first_seen)),
        RowValue::Time(format!("to {}", zone.format_short(group.last_seen))),
    ];

    let count = group.count;
    SectionRow {
        values: vec![
            RowValue::Meter { count, max_count },
            RowValue::Count(group.needs_decision),
            RowValue::Several(error),
            RowValue::Several(seen),
        ],
        command: Some(group.command.clone()),
    }
}

fn tenants(incident: &Incident) -> Section {
    Section {
        title: "Tenants",
        about: Some("Tenants with dead letters, based on each message's scope."),
        parts: &[ReportPart::Customers],
        body: affected_table(
            &["Tenant", "Dead letters", "Not recovered"],
            incident.tenants.as_ref(),
            "No dead letter from this period has a tenant in its scope.",
        ),
    }
}

fn customers(incident: &Incident) -> Section {
    Section {
        title: "Customers",
        about: Some("Customers with dead letters, based on each message's scope."),
        parts: &[ReportPart::Customers],
        body: affected_table(
            &["Customer", "Dead letters", "Not recovered"],
            incident.customers.as_ref(),
            "No dead letter from this period has a customer in its scope.",
        ),
    }
}

fn affected_table(
    headings: &'static [&'static str],
    list: Option<&TopRows<AffectedCustomer>>,
    when_empty: &str,
) -> SectionBody {
    let rows = list.map(|list| {
        let max_count = list.rows.first().map_or(0, |row| row.count);
        list.rows
            .iter()
            .map(move |row| affected_row(row, max_count))
    });

    // The total doesn't include the row for dead letters without a tenant.
    let is_named = |row: &&AffectedCustomer| row.tenant.is_some() || row.customer.is_some();
    let omitted_count = list.map_or(0, |list| {
        list.total - list.rows.iter().filter(is_named).count() as i64
    });
    SectionBody::table(headings, rows, when_empty).omitting(omitted_count)
}

fn affected_row(row: &AffectedCustomer, max_count: i64) -> SectionRow {
    let name = match (row.customer.clone(), row.tenant.clone()) {
        (Some(customer), Some(tenant)) => RowValue::Several(vec![
            RowValue::Text(customer),
            RowValue::Remark {
                state: "unknown",
                text: format!("in {tenant}"),
            },
        ]),
        (Some(name), None) | (None, Some(name)) => RowValue::Text(name),
        (None, None) => RowValue::Text("(no tenant)".to_owned()),
    };

    let count = row.count;
    SectionRow {
        values: vec![
            name,
            RowValue::Meter { count, max_count },
            RowValue::Count(row.not_recovered),
        ],
        command: None,
    }
}

fn money(incident: &Incident) -> Section {
    let has_sums = !incident.money.is_empty();
    let is_known = has_sums || !incident.has_gap(ReportPart::Money);

    Section {
        title: "Money",
        about: has_sums.then_some(
            "These amounts are affected, but not necessarily lost. The totals overlap, so don't \
             add them. Each message counts once, but one order may have several messages. Saga \
             totals reflect current status and include older sagas.",
        ),
        parts: &[ReportPart::Money],
        body: SectionBody::table(
            &["In", "Amount", "Sum of", "No amount"],
            is_known.then(|| incident.money.iter().map(money_row)),
            "No dead letters were found in this period, and all sagas have ended.",
        ),
    }
}

fn money_row(sum: &MoneySum) -> SectionRow {
    let summed = match sum.saga {
        Some(_) => format_count(sum.summed_count, "saga", "sagas"),
        None => format_count(sum.summed_count, "message", "messages"),
    };
    SectionRow {
        values: vec![
            RowValue::Text(capitalize(&summary::describe_source(sum))),
            RowValue::Text(summary::format_amount(sum)),
            RowValue::Text(summed),
            RowValue::Count(sum.unknown_count),
        ],
        command: None,
    }
}

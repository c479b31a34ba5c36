//! `whizbang finding list`: lists the findings of invariant checks, newest first by default.
//!
//! This needs only the `whizbang_operator` schema, not a service.

use clap::Args;
use clap::builder::PossibleValuesParser;
use uuid::Uuid;

use crate::base::ids::IdSpace;
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::finding::{InvariantFinding, STATES};
use crate::domain::invariant::InvariantSeverity;
use crate::domain::scope::ServiceScope;
use crate::domain::sort_order::{TimeOrder, TimePosition};
use crate::error::{ExitStatus, Result};
use crate::flags::time::parse_bound;
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, ColumnSelection, Field, InService, NextStep, ReportKind, ReportShape, Tone, fields,
};
use crate::reporting::listing::FirstLines;
use crate::reporting::listing::{self, PageArgs, PageStart};
use crate::sagas::commands::invariant::details::describe_amount;
use crate::session::context::Context;
use crate::store::operator::findings::{self, FindingFilter};
use crate::store::{DecodedRow, ReadTx};

#[derive(Args, Clone, Debug)]
#[command(mut_arg("fail_if_found", |arg| arg.help(
    "Exit with 12 if anything is found, even a closed finding (see --state)"
)))]
pub struct FindingListArgs {
    #[command(flatten)]
    filter: FindingFilterArgs,
    /// Sort order, by when the finding was first seen
    #[arg(
        long,
        value_enum,
        default_value_t,
        value_name = "ORDER",
        help_heading = "Page"
    )]
    sort: TimeOrder,
    #[command(flatten)]
    page: PageArgs,
}

// All conditions must match. A repeated flag matches any of its values.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Filter")]
struct FindingFilterArgs {
    /// Only findings for this invariant
    #[arg(long = "invariant", value_name = "NAME")]
    invariants: Vec<String>,
    /// Only findings first seen since this time, such as `12h`
    #[arg(long, alias = "newer-than", value_name = "TIME|DURATION")]
    since: Option<String>,
    /// Only findings first seen before this time
    #[arg(long, alias = "older-than", value_name = "TIME|DURATION")]
    until: Option<String>,
    /// Only findings in this state
    #[arg(long = "state", value_name = "STATE", value_parser = PossibleValuesParser::new(STATES))]
    states: Vec<String>,
    /// Only findings with this severity
    #[arg(
        long = "severity",
        value_name = "SEVERITY",
        value_parser = PossibleValuesParser::new(
            InvariantSeverity::ALL.map(InvariantSeverity::name)
        )
    )]
    severities: Vec<String>,
    /// Only findings for this saga, by name or ID
    #[arg(long = "saga", value_name = "NAME|ID")]
    sagas: Vec<String>,
}

impl FindingListArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let flags = self.filter;
        let filter = FindingFilter {
            services: selected_services(context),
            invariants: flags.invariants,
            states: flags.states,
            severities: flags.severities,
            sagas: flags.sagas,
            since: parse_bound("--since", flags.since)?,
            until: parse_bound("--until", flags.until)?,
        };

        let mut findings = FindingListing {
            filter,
            order: self.sort,
            shown: FindingTotals::default(),
        };
        let status = listing::run(context, &mut findings, &self.page).await?;

        let are_all_closed = findings.shown.critical + findings.shown.warnings == 0;
        if status == ExitStatus::Found && are_all_closed && findings.filter.states.is_empty() {
            context.console.warn(
                "the listed findings are closed, but `--fail-if-found` counts them. To leave them \
                 out, add `--state open`",
            );
        }
        Ok(status)
    }
}

/// Fetches the newest open findings.
pub async fn fetch_open(
    context: &mut Context<'_>,
    limit: usize,
) -> Result<FirstLines<InvariantFinding>> {
    let mut findings = FindingListing {
        filter: FindingFilter {
            services: selected_services(context),
            states: vec!["open".to_owned()],
            ..FindingFilter::default()
        },
        order: TimeOrder::Newest,
        shown: FindingTotals::default(),
    };
    listing::fetch_first(&mut context.store, &mut findings, limit).await
}

/// Returns the services to filter by. An empty list matches every service.
pub(super) fn selected_services(context: &Context<'_>) -> Vec<String> {
    match context.store.scope() {
        ServiceScope::Named(services) => services.clone(),
        ServiceScope::Only | ServiceScope::All => Vec::new(),
    }
}

struct FindingListing {
    filter: FindingFilter,
    order: TimeOrder,
    shown: FindingTotals,
}

/// Counts findings. Their amounts are not added up, because several may be about the same money.
#[derive(Default)]
struct FindingTotals {
    /// Open findings that are critical.
    critical: u64,
    /// The other open findings.
    warnings: u64,
    /// Findings that are closed or resolved.
    settled: u64,
    /// Open findings that only say that a saga is overdue.
    overdue: u64,
}

impl FindingTotals {
    fn describe(&self) -> String {
        let open = counted(
            self.critical + self.warnings,
            "finding is open",
            "findings are open",
        );
        let open = match (self.critical, self.warnings) {
            (0, 0) => return "None of these findings is open.".to_owned(),
            (0, _) => format!("{open}."),
            (_, 0) => counted(
                self.critical,
                "critical finding is open.",
                "critical findings are open.",
            ),
            (critical, _) => format!("{open}, {critical} of them critical."),
        };

        let mut sentences = vec![open];
        if self.overdue > 0 {
            sentences.push(counted(
                self.overdue,
                "only says that a saga is overdue.",
                "only say that a saga is overdue.",
            ));
        }
        if self.settled > 0 {
            let settled = counted(self.settled, "is", "are");
            sentences.push(format!("{settled} closed or resolved."));
        }
        sentences.join(" ")
    }
}

/// The time at which a finding was first seen, and its id.
type FindingCursor = TimePosition<(Instant, Uuid)>;

impl listing::PagedList for FindingListing {
    type Row = InvariantFinding;
    type Line = InvariantFinding;
    type Key = FindingCursor;

    fn kind(&self) -> &'static ReportKind<InService<InvariantFinding>> {
        &KIND
    }

    fn needs_service(&self) -> bool {
        false
    }

    async fn fetch_page(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<FindingCursor>>,
        limit: i64,
        _columns: &ColumnSelection,
    ) -> Result<Vec<InvariantFinding>> {
        let after = after.map(|after| *after.key.key());
        findings::list(tx, &self.filter, self.order, after, limit).await
    }

    fn key(&self, row: &InvariantFinding) -> FindingCursor {
        FindingCursor::new(self.order, (row.first_seen_at, row.finding_id))
    }

    fn matches_sort_order(&self, cursor: &FindingCursor) -> bool {
        cursor.order() == self.order
    }

    fn on_row_shown(&mut self, row: &InvariantFinding) {
        if !row.is_open() {
            self.shown.settled += 1;
        } else if row.is_critical() {
            self.shown.critical += 1;
        } else {
            self.shown.warnings += 1;
        }

        if row.is_open() && row.is_past_deadline() {
            self.shown.overdue += 1;
        }
    }

    /// A finding that may only follow from a stuck saga comes late, because `saga stuck` covers it.
    fn urgency(&self, row: &InvariantFinding) -> u8 {
        if !row.is_open() {
            0
        } else if row.is_past_deadline() {
            1
        } else if row.saga_id.is_some() && row.is_symptom_of_stuck_saga() {
            2
        } else if row.is_critical() {
            4
        } else {
            3
        }
    }

    fn headline(&self) -> Option<String> {
        Some(self.shown.describe())
    }

    fn next_steps(&self, first: &InvariantFinding, _service: &str) -> Vec<NextStep> {
        let show = command!("finding show {}", first.finding_id);
        vec![NextStep::new(&show, "see what to do")]
    }

    fn to_line(&self, row: InvariantFinding) -> DecodedRow<InvariantFinding> {
        DecodedRow::Read(row)
    }
}

/// An open finding shows its severity, which no longer matters once it is closed or resolved.
pub fn status_cell(finding: &InvariantFinding) -> Cell {
    if !finding.is_open() {
        return Cell::text(&finding.state).toned(Tone::Muted);
    }

    let tone = if finding.is_critical() {
        Tone::Urgent
    } else {
        Tone::Warning
    };
    Cell::text(&finding.severity).toned(tone)
}

const TABLE: &[Field<InService<InvariantFinding>>] = &fields!(|finding| {
    [short_ids(IdSpace::Findings)] "ID": finding.finding_id,
    [medium_priority] "Age": Cell::Age(finding.first_seen_at),
    "Status": status_cell(finding),
    "Problem": finding.invariant,
    [align_right, medium_priority] "Amount": describe_amount(&finding.details),
    [low_priority] "About": finding.key,
});

pub static KIND: ReportKind<InService<InvariantFinding>> = ReportKind {
    name: "invariant-findings",
    version: 1,
    doc: "One finding: an invariant violation and its current state",
    columns: &fields!(|finding| {
        /// finding ID
        finding_id,
        /// invariant name
        [no_truncate] invariant,
        /// what violated the invariant: a saga, a message or the key returned by the query
        [no_truncate] key,
        /// open, closed (not found by the latest check) or resolved (resolved by an operator and
        /// unchanged since)
        state,
        /// warning or critical
        severity,
        /// when it was first seen
        first_seen_at,
        /// when it was last seen
        last_seen_at,
        /// the related saga
        saga_id,
        /// number of checks that found it
        occurrences,
        /// latest details returned by the query
        details,
        /// service schema
        service: finding.row.service,
        /// name of the saga
        saga,
        /// compensate, probe-and-complete or human
        repair,
        /// number of times it was reopened
        reopened,
        /// when it entered its current state
        changed_at,
        /// when it was last checked
        checked_at,
        /// whether resolving it requires approval because money is at risk
        needs_approval,
        /// evidence provided when it was resolved
        evidence,
        /// the operation that resolved it
        operation_id,
    }),
    id: "finding_id",
    shape: ReportShape::Table(TABLE),
    summary: &[],
};

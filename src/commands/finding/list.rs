//! `whizbang finding list`: lists the findings of invariant checks, newest first by default.
//!
//! This needs only the `whizbang_operator` schema, not a service.

use clap::Args;
use clap::builder::PossibleValuesParser;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::finding::{InvariantFinding, STATES};
use crate::domain::invariant::InvariantSeverity;
use crate::domain::scope::ServiceScope;
use crate::domain::sort_order::{TimeOrder, TimePosition};
use crate::error::{ExitStatus, Result};
use crate::flags::time::parse_bound;
use crate::invocation::suggest::command;
use crate::output::format::{Column, ColumnSelection, InService, ReportKind, ReportShape};
use crate::reporting::listing::{self, PageArgs, PageStart};
use crate::session::context::Context;
use crate::store::operator::findings::{self, FindingFilter};
use crate::store::{DecodedRow, ReadTx};

#[derive(Args, Clone, Debug)]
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
            first_shown_id: None,
        };
        let status = listing::run(context, &mut findings, &self.page).await?;

        if let Some(id) = findings.first_shown_id {
            context.suggest(
                &command!("finding show {id}"),
                "see details of the first one",
            );
        }

        Ok(status)
    }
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
    first_shown_id: Option<Uuid>,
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
        self.first_shown_id.get_or_insert(row.finding_id);
    }

    fn to_line(&self, row: InvariantFinding) -> DecodedRow<InvariantFinding> {
        DecodedRow::Read(row)
    }
}

pub static KIND: ReportKind<InService<InvariantFinding>> = ReportKind {
    name: "invariant-findings",
    version: 1,
    doc: "One finding: an invariant violation and its current state",
    columns: &[
        Column::new("finding_id", "finding ID")
            .medium_priority()
            .with_cell(|finding| finding.finding_id.into()),
        Column::new("invariant", "invariant name")
            .no_truncate()
            .with_cell(|finding| finding.invariant.clone().into()),
        Column::new(
            "key",
            "what violated the invariant: a saga, a message or the key returned by the query",
        )
        .no_truncate()
        .with_cell(|finding| finding.key.clone().into()),
        Column::new(
            "state",
            "open, closed (not found by the latest check) or resolved (resolved by an operator and \
             unchanged since)",
        )
        .with_cell(|finding| finding.state.clone().into()),
        Column::new("severity", "warning or critical")
            .low_priority()
            .with_cell(|finding| finding.severity.clone().into()),
        Column::new("first_seen_at", "when it was first seen")
            .medium_priority()
            .with_cell(|finding| finding.first_seen_at.into()),
        Column::new("last_seen_at", "when it was last seen")
            .low_priority()
            .with_cell(|finding| finding.last_seen_at.into()),
        Column::new("saga_id", "the related saga")
            .with_cell(|finding| finding.saga_id.clone().into()),
        Column::new("occurrences", "number of checks that found it")
            .align_right()
            .low_priority()
            .with_cell(|finding| finding.occurrences.into()),
        Column::new("details", "latest details returned by the query")
            .low_priority()
            .with_cell(|finding| finding.details.clone().into()),
        Column::new("service", "service schema")
            .wide_only()
            .with_cell(|finding| finding.row.service.clone().into()),
        Column::new("saga", "name of the saga")
            .wide_only()
            .with_cell(|finding| finding.saga.clone().into()),
        Column::new("repair", "compensate, probe-and-complete or human")
            .wide_only()
            .with_cell(|finding| finding.repair.clone().into()),
        Column::new("reopened", "number of times it was reopened")
            .wide_only()
            .align_right()
            .with_cell(|finding| finding.reopened.into()),
        Column::new("changed_at", "when it entered its current state")
            .wide_only()
            .with_cell(|finding| finding.changed_at.into()),
        Column::new("checked_at", "when it was last checked")
            .wide_only()
            .with_cell(|finding| finding.checked_at.into()),
        Column::new(
            "needs_approval",
            "whether resolving it requires approval because money is at risk",
        )
        .wide_only()
        .with_cell(|finding| finding.needs_approval.into()),
        Column::new("evidence", "evidence provided when it was resolved")
            .wide_only()
            .with_cell(|finding| finding.evidence.clone().into()),
        Column::new("operation_id", "the operation that resolved it")
            .wide_only()
            .with_cell(|finding| finding.operation_id.into()),
    ],
    id: "finding_id",
    shape: ReportShape::List,
    summary: &[],
};

//! `whizbang finding list`: findings of invariant checks, newest first by default. It needs only
//! the `whizbang_operator` schema, not a service.

use clap::Args;
use clap::builder::PossibleValuesParser;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::finding::{Finding, STATES};
use crate::domain::invariant::Severity;
use crate::domain::scope::Scope;
use crate::domain::sort_order::{TimeOrder, TimePlace};
use crate::error::{ExitStatus, Result};
use crate::flags::time::bound;
use crate::invocation::suggest::command;
use crate::output::format::{Column, InService, Kind, Shape, Shown};
use crate::reporting::listing::{self, After, PageFlags};
use crate::session::context::Context;
use crate::store::operator::findings::{self, FindingFilter};
use crate::store::{Decoded, ReadTx};

#[derive(Args, Clone, Debug)]
pub struct List {
    #[command(flatten)]
    filter: FilterFlags,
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
    page: PageFlags,
}

// All conditions must match. A repeated flag matches any of its values.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Filter")]
struct FilterFlags {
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
        value_parser = PossibleValuesParser::new(Severity::ALL.map(Severity::name))
    )]
    severities: Vec<String>,
    /// Only findings for this saga, by name or ID
    #[arg(long = "saga", value_name = "NAME|ID")]
    sagas: Vec<String>,
}

impl List {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let flags = self.filter;
        let filter = FindingFilter {
            services: services(context),
            invariants: flags.invariants,
            states: flags.states,
            severities: flags.severities,
            sagas: flags.sagas,
            since: bound("--since", flags.since)?,
            until: bound("--until", flags.until)?,
        };

        let mut findings = Findings {
            filter,
            order: self.sort,
            first: None,
        };
        let status = listing::run(context, &mut findings, &self.page).await?;

        if let Some(id) = findings.first {
            context.next_step(
                "to see details of the first one",
                &command!("finding show {id}"),
            );
        }

        Ok(status)
    }
}

/// The services that the user named. An empty list means all.
pub(super) fn services(context: &Context<'_>) -> Vec<String> {
    match context.store.scope() {
        Scope::Named(services) => services.clone(),
        Scope::Only | Scope::All => Vec::new(),
    }
}

struct Findings {
    filter: FindingFilter,
    order: TimeOrder,
    /// The first finding shown.
    first: Option<Uuid>,
}

/// When it was first seen, and its id.
type FindingCursor = TimePlace<(Instant, Uuid)>;

impl listing::List for Findings {
    type Row = Finding;
    type Line = Finding;
    type Key = FindingCursor;

    fn kind(&self) -> &'static Kind<InService<Finding>> {
        &KIND
    }

    fn needs_service(&self) -> bool {
        false
    }

    async fn page(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&After<FindingCursor>>,
        limit: i64,
        _shown: &Shown,
    ) -> Result<Vec<Finding>> {
        let after = after.map(|after| *after.key.key());
        findings::list(tx, &self.filter, self.order, after, limit).await
    }

    fn key(&self, row: &Finding) -> FindingCursor {
        FindingCursor::of(self.order, (row.first_seen_at, row.finding_id))
    }

    fn in_order(&self, cursor: &FindingCursor) -> bool {
        cursor.order() == self.order
    }

    fn note_shown(&mut self, row: &Finding) {
        self.first.get_or_insert(row.finding_id);
    }

    fn line(&self, row: Finding) -> Decoded<Finding> {
        Decoded::Read(row)
    }
}

pub static KIND: Kind<InService<Finding>> = Kind {
    name: "invariant-findings",
    version: 1,
    doc: "One finding: an invariant violation and its current state",
    columns: &[
        Column::new("finding_id", "finding ID")
            .spare_last()
            .shows(|finding| finding.finding_id.into()),
        Column::new("invariant", "invariant name")
            .whole()
            .shows(|finding| finding.invariant.clone().into()),
        Column::new(
            "key",
            "what violated the invariant: a saga, a message or the key returned by the query",
        )
        .whole()
        .shows(|finding| finding.key.clone().into()),
        Column::new(
            "state",
            "open, closed (not found by the latest check) or resolved (resolved by an operator and \
             unchanged since)",
        )
        .shows(|finding| finding.state.clone().into()),
        Column::new("severity", "warning or critical")
            .spare()
            .shows(|finding| finding.severity.clone().into()),
        Column::new("first_seen_at", "when it was first seen")
            .spare_last()
            .shows(|finding| finding.first_seen_at.into()),
        Column::new("last_seen_at", "when it was last seen")
            .spare()
            .shows(|finding| finding.last_seen_at.into()),
        Column::new("saga_id", "the related saga").shows(|finding| finding.saga_id.clone().into()),
        Column::new("occurrences", "number of checks that found it")
            .right()
            .spare()
            .shows(|finding| finding.occurrences.into()),
        Column::new("details", "latest details returned by the query")
            .spare()
            .shows(|finding| finding.details.clone().into()),
        Column::new("service", "service schema")
            .wide()
            .shows(|finding| finding.row.service.clone().into()),
        Column::new("saga", "name of the saga")
            .wide()
            .shows(|finding| finding.saga.clone().into()),
        Column::new("repair", "compensate, probe-and-complete or human")
            .wide()
            .shows(|finding| finding.repair.clone().into()),
        Column::new("reopened", "number of times it was reopened")
            .wide()
            .right()
            .shows(|finding| finding.reopened.into()),
        Column::new("changed_at", "when it entered its current state")
            .wide()
            .shows(|finding| finding.changed_at.into()),
        Column::new("checked_at", "when it was last checked")
            .wide()
            .shows(|finding| finding.checked_at.into()),
        Column::new(
            "needs_approval",
            "whether resolving it requires approval because money is at risk",
        )
        .wide()
        .shows(|finding| finding.needs_approval.into()),
        Column::new("evidence", "evidence provided when it was resolved")
            .wide()
            .shows(|finding| finding.evidence.clone().into()),
        Column::new("operation_id", "the operation that resolved it")
            .wide()
            .shows(|finding| finding.operation_id.into()),
    ],
    id: "finding_id",
    shape: Shape::List,
    summary: &[],
};

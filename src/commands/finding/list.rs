//! `whizbang finding list`: what the checks of invariants found, newest first unless asked otherwise. Needs no service, only our
//! own schema.

use std::cell::OnceCell;

use clap::Args;
use clap::builder::PossibleValuesParser;
use uuid::Uuid;

use crate::commands::listing::{self, After, PageFlags};
use crate::context::Context;
use crate::domain::finding::{Finding, STATES};
use crate::domain::invariant::Severity;
use crate::domain::order::{TimeOrder, TimePlace};
use crate::domain::printed::command;
use crate::domain::tools::instant::Instant;
use crate::error::{ExitStatus, Result};
use crate::flags::moment::bound;
use crate::store::record::findings::{self, FindingFilter};
use crate::store::{ReadTx, Scope};
use crate::view::{Cell, Column, Kind, Shape};

#[derive(Args, Clone, Debug)]
pub struct List {
    #[command(flatten)]
    filter: FilterFlags,
    /// Which findings come first, by the time at which a check first saw them
    #[arg(long, value_enum, default_value_t, value_name = "ORDER", help_heading = "Page")]
    sort: TimeOrder,
    #[command(flatten)]
    page: PageFlags,
}

// Which findings. All conditions have to match; of a repeated flag any value will do.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Filter")]
struct FilterFlags {
    /// Only findings of this invariant
    #[arg(long = "invariant", value_name = "NAME")]
    invariants: Vec<String>,
    /// Only findings that a check first saw since this time, such as `12h`
    #[arg(long, alias = "newer-than", value_name = "TIME|DURATION")]
    since: Option<String>,
    /// Only findings that a check first saw before this time
    #[arg(long, alias = "older-than", value_name = "TIME|DURATION")]
    until: Option<String>,
    /// Only findings in this state
    #[arg(long = "state", value_name = "STATE", value_parser = PossibleValuesParser::new(STATES))]
    states: Vec<String>,
    /// Only findings that are this severe
    #[arg(long = "severity", value_name = "SEVERITY", value_parser = PossibleValuesParser::new(Severity::ALL.map(Severity::name)))]
    severities: Vec<String>,
    /// Only findings about this saga, by its name or its id
    #[arg(long = "saga", value_name = "NAME|ID")]
    sagas: Vec<String>,
}

impl List {
    /// Lists findings.
    ///
    /// # Errors
    /// Schema (7) where our own schema keeps none.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let FilterFlags { invariants, since, until, states, severities, sagas } = self.filter;
        let (since, until) = (bound("--since", since)?, bound("--until", until)?);
        let services = services(context);
        let filter = FindingFilter { services, invariants, states, severities, sagas, since, until };
        let findings = Findings { filter, order: self.sort, first: OnceCell::new() };
        let status = listing::run(context, &findings, &self.page).await?;
        if let Some(id) = findings.first.get() {
            context.next_step("to see the first of them and what helps", &command!("finding show {id}"));
        }
        Ok(status)
    }
}

/// The services that are named; none means all.
pub(super) fn services(context: &Context<'_>) -> Vec<String> {
    match context.store.scope() {
        Scope::Named(services) => services.clone(),
        Scope::Only | Scope::All => Vec::new(),
    }
}

struct Findings {
    filter: FindingFilter,
    order: TimeOrder,
    /// The first that was shown.
    first: OnceCell<Uuid>,
}

/// When it was first seen, and its id.
type Place = TimePlace<(Instant, Uuid)>;

impl listing::List for Findings {
    type Row = Finding;
    type Key = Place;

    fn kind(&self) -> &'static Kind {
        &KIND
    }

    fn needs_service(&self) -> bool {
        false
    }

    async fn page(
        &self,
        tx: &mut ReadTx<'_>,
        after: Option<&After<Place>>,
        limit: i64,
    ) -> Result<Vec<Finding>> {
        findings::list(tx, &self.filter, self.order, after.map(|after| *after.key.key()), limit).await
    }

    fn key(&self, row: &Finding) -> Place {
        Place::of(self.order, (row.first_seen_at, row.finding_id))
    }

    fn in_order(&self, place: &Place) -> bool {
        place.order() == self.order
    }

    fn cells(&self, row: Finding, _service: &str) -> Vec<Cell> {
        self.first.get_or_init(|| row.finding_id);
        vec![
            row.finding_id.into(),
            row.invariant.into(),
            row.key.into(),
            row.state.into(),
            row.severity.into(),
            row.first_seen_at.into(),
            row.last_seen_at.into(),
            row.saga_id.into(),
            row.occurrences.into(),
            row.details.into(),
            row.service.into(),
            row.saga.into(),
            row.repair.into(),
            row.reopened.into(),
            row.changed_at.into(),
            row.checked_at.into(),
            row.needs_approval.into(),
            row.evidence.into(),
            row.operation_id.into(),
        ]
    }
}

/// The report of `finding list`.
pub static KIND: Kind = Kind {
    name: "invariant-findings",
    version: 1,
    doc: "One finding: something that violated an invariant, and what became of it",
    columns: &[
        Column::new("finding_id", "the finding").spare_last(),
        Column::new("invariant", "the invariant").whole(),
        Column::new("key", "what violated it: a saga, a message, or what the query calls its key").whole(),
        Column::new(
            "state",
            "open, closed (the last check did not find it again) or resolved (a person settled it, and it has not changed since)",
        ),
        Column::new("severity", "warning or critical").spare(),
        Column::new("first_seen_at", "when a check first saw it").spare_last(),
        Column::new("last_seen_at", "when a check last saw it").spare(),
        Column::new("saga_id", "the saga that it is about"),
        Column::new("occurrences", "how many checks saw it").right().spare(),
        Column::new("details", "what the query last said about it").spare(),
        Column::new("service", "schema of the service").wide(),
        Column::new("saga", "name of the saga").wide(),
        Column::new("repair", "compensate, probe-and-complete or human").wide(),
        Column::new("reopened", "how often it was opened again").wide().right(),
        Column::new("changed_at", "since when it is in its state").wide(),
        Column::new("checked_at", "when a check last looked for it").wide(),
        Column::new(
            "needs_approval",
            "whether a second person has to agree before it is settled, for money is at risk",
        )
        .wide(),
        Column::new("evidence", "what a person gave as proof that it is settled").wide(),
        Column::new("operation_id", "the operation by which a person settled it").wide(),
    ],
    id: "finding_id",
    shape: Shape::List,
    summary: &[],
};

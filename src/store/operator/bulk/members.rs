//! Describes how the members of an operation are selected.

use uuid::Uuid;

use crate::domain::circuit_breaker::BreakerLimits;
use crate::domain::exclusion::Exclusions;
use crate::domain::filter::{DeadLetterFilter, MessageFilter, WorkFilter};
use crate::domain::no_op::NoOp;
use crate::domain::postponement::{ChangeEffect, Operator, PostponementKind};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::filters::verdict_filter::AdmittedRows;
use crate::store::service::filters::{self, FilterContext, verdict_filter};
use crate::store::service::work_rows::{failing_types, pauses};

/// The source of an operation's members.
#[derive(Clone, Debug)]
pub enum MemberSelection {
    /// The dead letters that pass a filter.
    DeadLetters(Box<MatchingDeadLetters>),
    /// The matching dead letters that were recovered or given up.
    Finished(Box<DeadLetterFilter>),
    /// The dead letters that an operation purged.
    Purged(Uuid),
    /// The unprocessed work rows that pass a filter.
    WorkRows(Box<MatchingRows>),
    /// The rows that quarantines of a stream have parked.
    Quarantined(Uuid),
    /// The rows whose followers compete for the window of a claim, in one stream or any.
    Crowding {
        stream: Option<Uuid>,
        includes_projections: bool,
    },
    /// Work rows, in one table or any, and their followers.
    WithFollowers(Box<HeadsWithFollowers>),
    /// Explicit ids, each judged when its turn comes.
    Ids(Vec<Uuid>),
    /// The items that another operation changed.
    DoneBy {
        operation: Uuid,
        /// Whether the items are identified by their message rather than by their dead letter.
        by_message: bool,
    },
}

impl MemberSelection {
    pub fn dead_letters(filter: DeadLetterFilter) -> Self {
        Self::DeadLetters(Box::new(MatchingDeadLetters::new(filter)))
    }

    /// The matching dead letters that the service's sweep for a generation would take.
    pub fn swept(filter: DeadLetterFilter, generation: String) -> Self {
        Self::DeadLetters(Box::new(MatchingDeadLetters {
            sweep_generation: Some(generation),
            ..MatchingDeadLetters::new(filter)
        }))
    }

    pub fn work_rows(filter: WorkFilter) -> Self {
        Self::WorkRows(Box::new(MatchingRows {
            filter,
            no_ops: Vec::new(),
            spared: SparedPostponements::default(),
            breaker_rows: None,
        }))
    }

    pub fn with_followers(heads: Vec<Uuid>, table: Option<WorkTable>) -> Self {
        Self::WithFollowers(Box::new(HeadsWithFollowers {
            heads,
            table,
            spared: SparedPostponements::default(),
        }))
    }

    /// Makes a filter on work rows select only those that concern a circuit breaker.
    #[must_use]
    pub fn narrowed_to(mut self, breaker_rows: BreakerRows) -> Self {
        if let Self::WorkRows(rows) = &mut self {
            rows.breaker_rows = Some(breaker_rows);
            // Nobody else has postponed any of those.
            rows.spared = SparedPostponements::default();
        }
        self
    }

    /// Makes a filter on dead letters select messages to run again, with one dead letter for each.
    ///
    /// Messages that were already recovered are left out, unless `include_recovered` is set or the
    /// filter has `--status`.
    #[must_use]
    pub fn one_per_message(mut self, include_recovered: bool) -> Self {
        if let Self::DeadLetters(matching) = &mut self {
            matching.one_per_message = true;
            matching.include_recovered = include_recovered || !matching.filter.statuses.is_empty();
        }
        self
    }

    /// Makes a filter leave out the rows in these states, unless it asks for them by status.
    #[must_use]
    pub fn without_no_ops(mut self, no_ops: impl IntoIterator<Item = NoOp>) -> Self {
        match &mut self {
            Self::DeadLetters(matching) => {
                let statuses = &matching.filter.statuses;
                let unrequested = no_ops
                    .into_iter()
                    .filter(|state| !state.is_selected_by(statuses));
                matching.no_ops.extend(unrequested);
            }
            Self::WorkRows(rows) => rows.no_ops.extend(no_ops),
            _ => {}
        }
        self
    }

    /// Makes a filter leave out the work rows without an attempt, unless it asks for them.
    #[must_use]
    pub fn only_attempted(mut self) -> Self {
        if let Self::WorkRows(rows) = &mut self
            && !rows.filter.asks_for_unattempted
        {
            rows.no_ops.push(NoOp::NotAttempted);
        }
        self
    }

    /// Whether `--status` asks for more than the dead letters that nobody has decided about.
    pub fn names_state(&self) -> bool {
        let Self::DeadLetters(matching) = self else {
            return false;
        };
        let mut statuses = matching.filter.statuses.iter();
        statuses.any(|status| !status.means_undecided())
    }

    /// Makes a filter leave out what is postponed, unless it asks for that by status.
    #[must_use]
    pub fn sparing_postponed(mut self, effect: ChangeEffect) -> Self {
        let names_stops = matches!(&self, Self::DeadLetters(matching)
            if matching.filter.statuses.iter().any(|status| status.names_stops()));
        // Followers belong to heads that were named by their ids.
        let spares_own = !matches!(self, Self::WithFollowers(_));
        if !names_stops && let Some(spared) = self.spared_mut() {
            spared.effect = Some(effect);
            spared.spares_own = spares_own;
        }
        self
    }

    /// Which postponements the filter respects, if this is one that can.
    pub fn spared_mut(&mut self) -> Option<&mut SparedPostponements> {
        match self {
            Self::DeadLetters(matching) => Some(&mut matching.spared),
            Self::WorkRows(rows) => Some(&mut rows.spared),
            Self::WithFollowers(tails) => Some(&mut tails.spared),
            _ => None,
        }
    }

    /// Whether it may leave out some matches of its filter.
    pub fn ignores_some_matches(&self) -> bool {
        let spared = match self {
            Self::DeadLetters(matching) => &matching.spared,
            Self::WorkRows(rows) => &rows.spared,
            Self::WithFollowers(tails) => &tails.spared,
            _ => return false,
        };
        spared.effect.is_some() || !self.no_ops().is_empty()
    }

    /// The exclusions of the filter, if this is one.
    pub fn exclusions_mut(&mut self) -> Option<&mut Exclusions> {
        let filter = match self {
            Self::DeadLetters(matching) => &mut matching.filter.messages,
            Self::Finished(filter) => &mut filter.messages,
            Self::WorkRows(rows) => &mut rows.filter.messages,
            _ => return None,
        };
        Some(&mut filter.exclusions)
    }

    pub fn message_filter(&self) -> Option<&MessageFilter> {
        match self {
            Self::DeadLetters(matching) => Some(&matching.filter.messages),
            Self::Finished(filter) => Some(&filter.messages),
            Self::WorkRows(rows) => Some(&rows.filter.messages),
            _ => None,
        }
    }

    /// Evaluates the conditions of the filter that SQL cannot, which may take seconds.
    pub async fn find_admitted(&self, tx: &mut ReadTx<'_>) -> Result<AdmittedRows> {
        let filter = match self {
            Self::DeadLetters(matching) => &matching.filter,
            Self::Finished(filter) => filter,
            Self::WorkRows(rows) => return rows.find_admitted(tx).await,
            _ => return Ok(AdmittedRows::ANY),
        };

        verdict_filter::admitted_dead_letters(tx, filter).await
    }

    /// The states that are left out because the change would do nothing to them.
    pub fn no_ops(&self) -> &[NoOp] {
        match self {
            Self::DeadLetters(matching) => &matching.no_ops,
            Self::WorkRows(rows) => &rows.no_ops,
            _ => &[],
        }
    }
}

/// The postponements that a change leaves alone.
#[derive(Clone, Debug, Default)]
pub struct SparedPostponements {
    /// What the change would do to them. `None` spares nothing.
    pub effect: Option<ChangeEffect>,
    pub operator: Operator,
    /// Whether the operator's own stops are spared too. Their own retry times never are.
    pub spares_own: bool,
}

impl SparedPostponements {
    /// Binds the parameters of the macro `spared_postponement_of`.
    pub(super) fn bind(&self, tx: &ReadTx<'_>, statement: Statement) -> Statement {
        let kinds = self
            .effect
            .as_ref()
            .map(|effect| kind_names(effect.spared_kinds()));
        let role = self.operator.required_role(&tx.capabilities().session_role);
        statement
            .param("spared_kinds", kinds)
            .param("actor", self.operator.name.clone())
            .param("role", role.map(str::to_owned))
            .param("spares_own", self.spares_own)
    }

    /// Binds the parameters of `spared_row.sql`.
    pub(super) fn bind_for_rows(&self, tx: &ReadTx<'_>, statement: Statement) -> Statement {
        let runs_at = match &self.effect {
            Some(ChangeEffect::RunAt(time) | ChangeEffect::ParkUntil(time)) => {
                time.resolve(tx.now())
            }
            _ => tx.now(),
        };
        let joins_parks = matches!(self.effect, Some(ChangeEffect::ParkUntil(_)));
        self.bind(tx, statement)
            .param("joins_parks", joins_parks)
            .param("runs_at", runs_at)
            .param("service", tx.service())
    }
}

/// A dead-letter filter, with the further restrictions that a change adds.
#[derive(Clone, Debug)]
pub struct MatchingDeadLetters {
    pub filter: DeadLetterFilter,
    no_ops: Vec<NoOp>,
    /// The exceptions to [`NoOp::HandedOver`], which a replay would not leave to the service.
    pub taken_back: Vec<Uuid>,
    spared: SparedPostponements,
    one_per_message: bool,
    include_recovered: bool,
    sweep_generation: Option<String>,
}

impl MatchingDeadLetters {
    fn new(filter: DeadLetterFilter) -> Self {
        Self {
            filter,
            no_ops: Vec::new(),
            spared: SparedPostponements::default(),
            taken_back: Vec::new(),
            one_per_message: false,
            include_recovered: true,
            sweep_generation: None,
        }
    }

    /// Binds the parameters of `passing.sql` and `matching_dead_letters.sql`.
    pub(super) fn bind(&self, tx: &ReadTx<'_>, query: Query, admitted: &AdmittedRows) -> Statement {
        self.spared
            .bind(tx, bind_filter(tx, query, &self.filter, admitted))
            .param("no_op_states", no_op_names(&self.no_ops))
            .param("taken_back", &self.taken_back)
            .param("one_per_message", self.one_per_message)
            .param("include_recovered", self.include_recovered)
            .param("sweep_generation", self.sweep_generation.clone())
    }
}

/// Named work rows and their followers, which are treated like the matches of a filter.
#[derive(Clone, Debug)]
pub struct HeadsWithFollowers {
    pub heads: Vec<Uuid>,
    pub table: Option<WorkTable>,
    spared: SparedPostponements,
}

impl HeadsWithFollowers {
    /// Binds the parameters of `spared::TAILS`.
    pub(super) fn bind(&self, tx: &ReadTx<'_>, query: Query) -> Statement {
        self.spared
            .bind_for_rows(tx, statement(query))
            .param("heads", self.heads.clone())
            .param("tables", self.table.map(|table| vec![table.wh_name()]))
    }
}

/// A work-row filter, with the states that a change leaves out.
#[derive(Clone, Debug)]
pub struct MatchingRows {
    filter: WorkFilter,
    no_ops: Vec<NoOp>,
    spared: SparedPostponements,
    breaker_rows: Option<BreakerRows>,
}

#[derive(Clone, Copy, Debug)]
pub enum BreakerRows {
    /// The rows of the types that keep failing.
    OfFailingTypes(BreakerLimits),
    /// The rows that a circuit breaker has parked.
    Paused,
}

impl MatchingRows {
    async fn find_admitted(&self, tx: &mut ReadTx<'_>) -> Result<AdmittedRows> {
        let admitted = verdict_filter::admitted_work_rows(tx, &self.filter).await?;
        match self.breaker_rows {
            Some(BreakerRows::OfFailingTypes(limits)) => {
                failing_types::admit(tx, &self.filter, &admitted, limits).await
            }
            Some(BreakerRows::Paused) => pauses::admit(tx, &self.filter, &admitted).await,
            None => Ok(admitted),
        }
    }

    /// Binds the parameters of the filter, `work_row_no_op.sql` and `spared_row.sql`.
    pub(super) fn bind(&self, tx: &ReadTx<'_>, query: Query, admitted: &AdmittedRows) -> Statement {
        let filtered = filters::bind_work_filter(query, &self.filter, admitted, tx.now());
        self.spared
            .bind_for_rows(tx, filtered)
            .param("no_op_states", no_op_names(&self.no_ops))
    }
}

/// Binds the parameters of `passing.sql`.
pub(super) fn bind_filter(
    tx: &ReadTx<'_>,
    query: Query,
    filter: &DeadLetterFilter,
    admitted: &AdmittedRows,
) -> Statement {
    filters::bind_dead_letter_filter(query, filter, admitted, FilterContext::from_tx(tx))
}

fn no_op_names(no_ops: &[NoOp]) -> Vec<&'static str> {
    no_ops.iter().map(|state| state.name()).collect()
}

fn kind_names(kinds: impl Iterator<Item = PostponementKind>) -> Vec<&'static str> {
    kinds.map(PostponementKind::name).collect()
}

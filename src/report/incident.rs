//! The data of a report. It can be sent between threads, and contains no message bodies or raw
//! error texts.

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::time_window::{PeriodCounts, TimeWindow};
use crate::domain::cause::FailedMessages;
use crate::domain::change::ChangeAction;
use crate::domain::dead_letter_status::DeadLetterTotals;
use crate::domain::operation::OperationState;
use crate::domain::recorded::Recorded;
use crate::domain::redact::Redactor;
use crate::domain::saga::SagaKey;
use crate::domain::tables::WorkTable;
use crate::invocation::suggest::SuggestedCommand;
use crate::monitoring::health::attention::CalmVerdict;
use crate::monitoring::health::checks::CheckName;
use crate::store::service::health::incident::{AffectedCustomer, DeadLetterSeries};

/// The report on one service. A part that is `None` is not known, and `gaps` says why.
pub struct Incident {
    pub service: String,
    pub database: String,
    pub profile: Option<String>,
    pub read_at: Instant,
    pub window: TimeWindow,
    /// Whether all services in the database share one dead-letter table.
    pub shared_dead_letters: bool,
    pub dead_letter_series: Option<DeadLetterSeries>,
    pub stuck_streams: Option<StuckStreamSeries>,
    /// The unprocessed rows of each table that could be read.
    pub backlog: Vec<(WorkTable, PeriodCounts)>,
    /// The backlog as the overview counts it, if all of it was read.
    pub current_backlog: Option<i64>,
    /// All dead letters, regardless of the report's period.
    pub dead_letter_states: Option<DeadLetterTotals>,
    /// A phrase for each group of invariants whose state is unknown.
    pub invariant_gaps: Vec<String>,
    pub errors: Option<TopRows<ErrorGroup>>,
    pub tenants: Option<TopRows<AffectedCustomer>>,
    pub customers: Option<TopRows<AffectedCustomer>>,
    pub money: Vec<MoneySum>,
    /// The changes, oldest first.
    pub changes: Option<Vec<ReportedChange>>,
    pub problems: Option<Vec<ReportedProblem>>,
    /// What the overview says if there are no problems.
    pub calm_verdict: Option<CalmVerdict>,
    pub on_hold: Vec<ReportedHold>,
    /// The stuck sagas that wait for a message on hold.
    pub postponed_sagas: Vec<SagaKey>,
    pub gaps: Vec<ReportGap>,
}

/// The first rows of a longer list.
pub struct TopRows<T> {
    pub rows: Vec<T>,
    /// The length of the whole list.
    pub total: i64,
}

pub struct StuckStreamSeries {
    pub count: i64,
    /// The streams, counted by when their first waiting message was stored.
    pub series: PeriodCounts,
}

pub struct ErrorGroup {
    pub signature: Option<String>,
    pub error: String,
    pub count: i64,
    pub needs_decision: i64,
    pub first_seen: Instant,
    pub last_seen: Instant,
    pub command: String,
}

/// A total in one currency. Sums from different sources overlap, so they are never added together.
pub struct MoneySum {
    pub source: MoneySource,
    pub saga: Option<String>,
    pub currency: Option<String>,
    /// An exact decimal.
    pub amount: Option<String>,
    /// The number of messages or sagas whose amount is in the sum.
    pub summed_count: i64,
    /// The number of messages or sagas without an amount.
    pub unknown_count: i64,
}

#[derive(Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum MoneySource {
    DeadLetters,
    NotRecovered,
    OpenSagas,
    StuckSagas,
}

pub struct ReportedChange {
    pub operation_id: Uuid,
    pub started_at: Instant,
    pub actor: String,
    pub action: Recorded<ChangeAction>,
    pub state: OperationState,
    /// Such as `5 replayed, 3 skipped`. For a repair, it names the saga and its money.
    pub item_counts: String,
    pub done: i64,
    pub undone: Option<i64>,
    pub approval_skipped: bool,
    /// The flags that selected the items, without the values that may be personal.
    pub filter: Option<String>,
    /// The overrides that were given, or granted at the prompt.
    pub accepted_risks: Vec<String>,
    pub reason: String,
    pub ticket: Option<String>,
    pub command: String,
}

impl ReportedChange {
    /// The number of items changed. This is zero for a runbook, whose items are its steps: each
    /// step that changes something has its own record.
    pub fn items_changed(&self) -> i64 {
        if self.action.is(ChangeAction::Runbook) {
            0
        } else {
            self.done
        }
    }
}

/// A problem that needs attention.
pub struct ReportedProblem {
    pub check: CheckName,
    /// The failed messages that the report counts, if the problem is about those.
    pub failed_messages: Option<FailedMessages>,
    pub state: &'static str,
    pub text: String,
    /// The command line, with the flags of the connection that the problem was found on.
    pub command: String,
    pub suggestion: SuggestedCommand,
}

/// Work that an operator has postponed.
pub struct ReportedHold {
    pub description: String,
    pub actor: Option<String>,
    pub since: Option<Instant>,
    pub reason: String,
    pub command: String,
}

impl ReportedHold {
    /// A summary, such as `3 held dead letters (maria: waiting for the fix)`.
    pub fn summary(&self) -> String {
        let actor = self
            .actor
            .as_ref()
            .map(|actor| format!("{actor}: "))
            .unwrap_or_default();
        let reason = if self.reason.is_empty() {
            "no reason recorded"
        } else {
            &self.reason
        };

        format!("{} ({actor}{reason})", self.description)
    }
}

/// Something that is missing from the report, and the reason.
pub struct ReportGap {
    pub part: ReportPart,
    pub explanation: String,
    /// Whether reading failed. This is false if there was nothing to read, the data was not
    /// requested, or a list was truncated.
    pub is_failure: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum ReportPart {
    DeadLetters,
    StuckStreams,
    Backlog,
    Errors,
    Customers,
    Money,
    Changes,
    Needs,
    OnHold,
}

impl ReportPart {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl MoneySource {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl Incident {
    /// Redacts the texts that come from rows or from people, because a report is made to be shared.
    pub(super) fn redact(&mut self, redactor: &Redactor) {
        let mut texts: Vec<&mut String> = Vec::new();
        for list in [&mut self.tenants, &mut self.customers]
            .into_iter()
            .flatten()
        {
            for affected in &mut list.rows {
                texts.extend(&mut affected.tenant);
                texts.extend(&mut affected.customer);
            }
        }
        for change in self.changes.iter_mut().flatten() {
            texts.extend([
                &mut change.actor,
                &mut change.reason,
                &mut change.item_counts,
            ]);
            texts.extend(&mut change.ticket);
            texts.extend(&mut change.filter);
        }
        for problem in self.problems.iter_mut().flatten() {
            texts.extend([&mut problem.text, &mut problem.command]);
        }
        for hold in &mut self.on_hold {
            texts.extend([&mut hold.description, &mut hold.reason]);
            texts.extend(&mut hold.actor);
        }
        texts.extend(self.postponed_sagas.iter_mut().map(|(_, id)| id));
        for sum in &mut self.money {
            texts.extend(&mut sum.currency);
        }
        for gap in &mut self.gaps {
            texts.push(&mut gap.explanation);
        }

        for text in texts {
            *text = redactor.redact_text(text);
        }
    }

    /// The name, such as `orders on shop`. The profile is added if it differs from both names.
    pub fn name(&self) -> String {
        let Self {
            service, database, ..
        } = self;
        match &self.profile {
            Some(profile) if profile != service && profile != database => {
                format!("{service} on {database} ({profile})")
            }
            _ => format!("{service} on {database}"),
        }
    }

    pub fn dead_letter_count(&self) -> Option<i64> {
        self.dead_letter_series.as_ref().map(|deaths| {
            deaths.recovered.total() + deaths.not_recovered.total() + deaths.superseded.total()
        })
    }

    pub fn not_recovered_count(&self) -> Option<i64> {
        self.dead_letter_series
            .as_ref()
            .map(|deaths| deaths.not_recovered.total())
    }

    /// The unprocessed messages, if all tables could be read.
    pub fn unprocessed_count(&self) -> Option<i64> {
        if self.has_gap(ReportPart::Backlog) {
            return None;
        }
        Some(self.backlog.iter().map(|(_, series)| series.total()).sum())
    }

    pub fn has_gap(&self, part: ReportPart) -> bool {
        self.gaps.iter().any(|gap| gap.part == part)
    }

    pub fn failures(&self) -> impl Iterator<Item = &ReportGap> {
        self.gaps.iter().filter(|gap| gap.is_failure)
    }
}

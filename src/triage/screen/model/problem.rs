//! The rows of the problems pane. They come from the same checks as the lines of `overview`.

use std::time::Duration;

use super::item::ListSource;
use crate::base::sentences::capitalize;
use crate::base::text::counted;
use crate::domain::change::ChangeAction;
use crate::domain::check::{CheckState, MeasuredValue, MeasurementUnit};
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::operation::OperationState;
use crate::domain::status_filter::StatusFilter;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::monitoring::health::checks::CheckName;
use crate::monitoring::health::vitals::ServiceVitals;
use crate::monitoring::health::{CheckResult, attention};
use crate::store::operator::activity::OpenOperation;
use crate::store::service::dead_letters::totals::StatusCount;
use crate::store::service::partial_reads::TablePart;
use crate::triage::sample::Sample;

#[derive(Clone, Debug)]
pub struct Problem {
    pub id: ProblemId,
    pub standing: ProblemStanding,
    /// A name that fits the problems pane.
    pub label: String,
    pub figure: ProblemFigure,
    /// What is wrong, in the words of `overview`.
    pub headline: String,
    /// Sentences on its cause and remedy.
    pub explanation: Vec<String>,
    /// The command that shows more, or that its check suggests.
    pub command: Option<SuggestedCommand>,
    pub source: ItemSource,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProblemId {
    Check(CheckName),
    ServiceNote(usize),
    UncheckedInvariants,
    UnconfirmedRepairs,
    OpenOperations,
    OnHold,
    Promoted,
    AutomaticRetries,
    YourChanges,
}

impl ProblemId {
    pub const INVARIANT_FINDINGS: Self = Self::Check(CheckName::Invariants);
    pub const LIBRARY_SAGAS: Self = Self::Check(CheckName::LibrarySagas);
    pub const QUEUE_DELAY: Self = Self::Check(CheckName::Oldest);
    pub const REJECTED_PUBLISHES: Self = Self::Check(CheckName::RejectedPublishes);
    pub const RUNNER: Self = Self::Check(CheckName::Runner);

    /// Whether the check's own command is a park or a hold.
    pub fn is_solved_by_pause(self) -> bool {
        matches!(self, Self::Check(name) if name.finds_harmful_retries())
    }

    pub fn is_hold(self) -> bool {
        matches!(self, Self::OnHold | Self::Promoted)
    }
}

/// How urgent a problem is. The pane lists them in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProblemStanding {
    Critical,
    Warning,
    Unknown,
    Acknowledged,
    /// It needs no action now.
    Informational,
}

impl ProblemStanding {
    pub fn needs_attention(self) -> bool {
        self <= Self::Unknown
    }
}

/// The number beside a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProblemFigure {
    Count(u64),
    AtLeast(u64),
    Age(Duration),
    None,
}

impl ProblemFigure {
    fn count(count: i64, is_lower_bound: bool) -> Self {
        if is_lower_bound {
            Self::AtLeast(count.unsigned_abs())
        } else {
            Self::Count(count.unsigned_abs())
        }
    }

    #[must_use]
    pub fn minus(self, subtrahend: u64) -> Self {
        match self {
            Self::Count(count) => Self::Count(count.saturating_sub(subtrahend)),
            Self::AtLeast(count) => Self::AtLeast(count.saturating_sub(subtrahend)),
            Self::Age(_) | Self::None => self,
        }
    }
}

#[derive(Clone, Debug)]
pub enum ItemSource {
    None,
    List(ListSource),
    /// The sample has these, so they need no read of their own.
    Operations(Vec<OpenOperation>),
    YourChanges,
}

impl Problem {
    pub fn new(id: ProblemId, standing: ProblemStanding, label: &str, headline: &str) -> Self {
        Self {
            id,
            standing,
            label: label.to_owned(),
            figure: ProblemFigure::None,
            headline: capitalize(headline),
            explanation: Vec::new(),
            command: None,
            source: ItemSource::None,
        }
    }

    pub fn list_source(&self) -> Option<ListSource> {
        match self.source {
            ItemSource::List(source) => Some(source),
            _ => None,
        }
    }

    /// Whether an operator has put it off, so that it must not be forgotten.
    pub fn is_postponed(&self) -> bool {
        self.standing == ProblemStanding::Acknowledged || self.id.is_hold()
    }
}

/// Lists the problems of a sample, the most serious first.
pub fn list_problems(sample: &Sample) -> Vec<Problem> {
    let vitals = &sample.vitals;
    let results = &vitals.check_results;

    let failing = attention::list_items(results).into_iter();
    // Invariants without a result have a problem of their own.
    let unchecked = vitals.invariant_gaps.describe_unchecked_configured();
    let failing = failing.map(|item| item.result).filter(|result| {
        let text = result.advice.as_ref().map(|advice| &advice.text);
        unchecked.is_none() || text != unchecked.as_ref()
    });
    let unknown = attention::unknown_results(results).filter(|result| {
        let is_about_gaps = result.name == CheckName::Invariants && result.error_status.is_none();
        result.advice.is_none() && !is_about_gaps
    });
    let acknowledged = results
        .iter()
        .filter(|result| result.acknowledgement.is_some());

    let checks = failing.chain(unknown).chain(acknowledged);
    let mut problems: Vec<Problem> = checks.map(|result| from_check(result, vitals)).collect();
    problems.extend(service_notes(vitals));
    problems.extend(unchecked_invariants(vitals));
    add_operations(&mut problems, sample.operations.as_deref().unwrap_or(&[]));
    problems.extend(stopped_letters(vitals));
    problems.extend(automatic_retries(vitals));

    problems.sort_by_key(|problem| problem.standing);
    problems
}

fn from_check(result: &CheckResult, vitals: &ServiceVitals) -> Problem {
    let lesser_state = result.advice.as_ref().and_then(|it| it.lesser_state);
    let standing = match lesser_state.unwrap_or(result.state) {
        _ if result.acknowledgement.is_some() => ProblemStanding::Acknowledged,
        CheckState::Critical => ProblemStanding::Critical,
        CheckState::Unknown => ProblemStanding::Unknown,
        CheckState::Warning | CheckState::Ok => ProblemStanding::Warning,
    };
    let advice = result.advice.as_ref();
    let headline = advice.map_or(&result.message, |advice| &advice.text);
    let source = advice.and_then(|_| list_of_check(result.name, vitals));

    let mut explanation = Vec::from_iter(source.and_then(explain_list).map(str::to_owned));
    if let Some(cause) = advice.and_then(|advice| advice.cause.as_ref()) {
        explanation.push(format!("That is because {cause}."));
    }
    explanation.extend(advice.and_then(|advice| advice.remedy.clone()));
    if let Some((record, terms)) = &result.acknowledgement {
        let until = terms.expires_at.relative_to(vitals.now);
        let actor = &record.actor;
        explanation.push(format!("{actor} acknowledged this. That expires {until}."));
    }

    let words = advice.map_or(&result.command, |advice| &advice.command);
    let label = match source {
        Some(ListSource::WaitingStreams) => "Waiting streams",
        _ => result.name.label(),
    };
    Problem {
        figure: figure_of_check(result, source, vitals),
        explanation,
        command: (!words.is_empty()).then(|| SuggestedCommand::new(words)),
        source: source.map_or(ItemSource::None, ItemSource::List),
        ..Problem::new(ProblemId::Check(result.name), standing, label, headline)
    }
}

/// The list of the items that a check counts, if there is one.
fn list_of_check(check: CheckName, vitals: &ServiceVitals) -> Option<ListSource> {
    Some(match check {
        CheckName::BlockedStreams if vitals.survey()?.streams.stuck == 0 => {
            ListSource::WaitingStreams
        }
        CheckName::BlockedStreams => ListSource::StuckStreams,
        CheckName::CompensationFailed => ListSource::FailedCompensations,
        CheckName::DeadLetters => ListSource::ErrorGroups(StatusFilter::NEEDS_DECISION),
        CheckName::Invariants => ListSource::Findings,
        CheckName::LibrarySagas => ListSource::LibrarySagas,
        CheckName::Poison => ListSource::FailingMessages,
        CheckName::StuckSagas => ListSource::StuckSagas,
        _ => return None,
    })
}

/// Says what the items of a list are, for someone who has never seen them.
fn explain_list(source: ListSource) -> Option<&'static str> {
    Some(match source {
        ListSource::FailedCompensations => {
            "The steps of these sagas could not be undone, and the service won't try again."
        }
        ListSource::StuckSagas | ListSource::LibrarySagas => {
            "These sagas are overdue, or have stopped making progress."
        }
        ListSource::StuckStreams => {
            "Each of these messages holds up its stream until someone acts."
        }
        ListSource::FailingMessages => {
            "These messages keep failing, and are still in their queues."
        }
        ListSource::ErrorGroups(_) => {
            "These messages have left their queues, and the service won't retry them."
        }
        ListSource::Findings => {
            "Findings stay open until the next check. The list includes those of stuck sagas."
        }
        _ => return None,
    })
}

/// The number that the check's headline has, which is not always the first that it measures.
fn figure_of_check(
    result: &CheckResult,
    source: Option<ListSource>,
    vitals: &ServiceVitals,
) -> ProblemFigure {
    let measurement = match (source, &vitals.dead_letters) {
        (Some(ListSource::ErrorGroups(_)), Some(totals)) => {
            return ProblemFigure::count(totals.needs_decision_count(), result.is_partial);
        }
        (Some(ListSource::StuckStreams), _) => result.measurements.last(),
        _ if result.name == CheckName::StoppedQueue => result.measurements.last(),
        _ if result.name == CheckName::Oldest => {
            let mut measurements = result.measurements.iter();
            measurements.find(|measurement| measurement.state() == result.state)
        }
        _ => result.measurements.first(),
    };
    let Some((measurement, number)) =
        measurement.and_then(|measured| Some((measured, measured.value.number()?)))
    else {
        return ProblemFigure::None;
    };

    // Counts and ages are whole numbers.
    let whole = number as u64;
    let is_lower_bound = matches!(measurement.value, MeasuredValue::AtLeast(_));
    match measurement.unit {
        MeasurementUnit::Age => ProblemFigure::Age(Duration::from_secs(whole)),
        _ if whole == 0 => ProblemFigure::None,
        _ if is_lower_bound || result.is_partial => ProblemFigure::AtLeast(whole),
        _ => ProblemFigure::Count(whole),
    }
}

fn service_notes(vitals: &ServiceVitals) -> impl Iterator<Item = Problem> {
    let circumstances = vitals.circumstances.iter();
    let notes = circumstances.flat_map(|known| known.service_notes(&vitals.service));

    notes.enumerate().map(|(index, note)| {
        let id = ProblemId::ServiceNote(index);
        Problem {
            explanation: vec![
                "Only the service can resolve this. It is listed until then.".to_owned(),
            ],
            ..Problem::new(id, ProblemStanding::Warning, "Service warning", &note)
        }
    })
}

fn unchecked_invariants(vitals: &ServiceVitals) -> Option<Problem> {
    let known = attention::find_invariant_gaps(vitals);
    let configured = known.describe_unchecked_configured();
    let standing = match configured {
        Some(_) => ProblemStanding::Warning,
        None => ProblemStanding::Unknown,
    };
    let mut gaps = configured.into_iter().chain(known.describe());
    let problem = Problem::new(
        ProblemId::UncheckedInvariants,
        standing,
        "Invariants",
        &gaps.next()?,
    );

    let mut explanation: Vec<String> = gaps.map(|gap| capitalize(&gap) + ".").collect();
    explanation
        .push("Data can be inconsistent without anyone knowing until they are checked.".to_owned());
    Some(Problem {
        figure: match vitals.invariant_gaps.unchecked_count() {
            0 => ProblemFigure::None,
            count => ProblemFigure::Count(count as u64),
        },
        explanation,
        command: Some(command!("invariant list")),
        ..problem
    })
}

/// Lists each open operation under the check that reports it, or else under a problem of its own.
pub fn add_operations(problems: &mut Vec<Problem>, operations: &[OpenOperation]) {
    let mut unlisted = operations.to_vec();
    for (check, state) in [
        (
            CheckName::PendingApprovals,
            OperationState::AwaitingApproval,
        ),
        (CheckName::InterruptedOperations, OperationState::Running),
    ] {
        let mut candidates = problems.iter_mut();
        if let Some(problem) = candidates.find(|problem| problem.id == ProblemId::Check(check)) {
            let listed = unlisted.extract_if(.., |operation| operation.state == state);
            problem.source = ItemSource::Operations(listed.collect());
        }
    }

    let repairs = unlisted.extract_if(.., |operation| is_unconfirmed_repair(operation));
    problems.extend(unconfirmed_repairs(repairs.collect()));

    if !unlisted.is_empty() {
        problems.push(Problem {
            figure: ProblemFigure::Count(unlisted.len() as u64),
            source: ItemSource::Operations(unlisted),
            ..Problem::new(
                ProblemId::OpenOperations,
                ProblemStanding::Informational,
                "Open operations",
                "Operations that are planned or unfinished",
            )
        });
    }
}

fn is_unconfirmed_repair(operation: &OpenOperation) -> bool {
    operation.state == OperationState::Running && operation.action.is_and(ChangeAction::is_repair)
}

/// The saga of such a repair may have ended, so that no check reports it, although a participant has
/// not done its part.
fn unconfirmed_repairs(repairs: Vec<OpenOperation>) -> Option<Problem> {
    let count = repairs.len();
    let headline = counted(
        count,
        "repair has no confirmed result",
        "repairs have no confirmed result",
    );

    (count > 0).then(|| Problem {
        figure: ProblemFigure::Count(count as u64),
        explanation: vec![
            "They may be incomplete. Resume each one to run its probes again.".to_owned(),
        ],
        source: ItemSource::Operations(repairs),
        ..Problem::new(
            ProblemId::UnconfirmedRepairs,
            ProblemStanding::Warning,
            "Unconfirmed repairs",
            &headline,
        )
    })
}

/// The dead letters on hold, and the promoted ones.
fn stopped_letters(vitals: &ServiceVitals) -> Vec<Problem> {
    let Some(totals) = &vitals.dead_letters else {
        return Vec::new();
    };
    let is_partial = vitals.partial_tables.contains(&TablePart::DeadLetters);

    let to_problem = |StatusCount {
                          status,
                          count,
                          oldest,
                          ..
                      }| {
        let (id, title, weak_holds) = match status {
            DeadLetterStatus::OnHold => (
                ProblemId::OnHold,
                "On hold",
                attention::describe_weak_holds(totals),
            ),
            DeadLetterStatus::Promoted => (ProblemId::Promoted, "Promoted", None),
            _ => return None,
        };
        let outlook = weak_holds.unwrap_or_else(|| "The service won't retry them.".to_owned());
        let headline = counted(count, "dead letter is ", "dead letters are ") + status.in_prose();

        Some(Problem {
            figure: ProblemFigure::count(count, is_partial),
            explanation: vec![format!(
                "{outlook} The oldest failed {}.",
                oldest.ago(vitals.now)
            )],
            command: Some(command!("dlq list --status {}", status.name())),
            source: ItemSource::List(ListSource::ErrorGroups(StatusFilter::Is(status))),
            ..Problem::new(id, ProblemStanding::Informational, title, &headline)
        })
    };
    totals
        .by_status()
        .into_iter()
        .filter_map(to_problem)
        .collect()
}

fn automatic_retries(vitals: &ServiceVitals) -> Option<Problem> {
    let headline = attention::describe_automatic_retries(vitals)?;
    let streams = vitals
        .survey()
        .map(|survey| survey.streams.resuming_count());
    let dead_letters = vitals.dead_letters.as_ref();
    let dead_letters = dead_letters.map(|totals| totals.retried_automatically());
    let count = streams.into_iter().chain(dead_letters).sum();

    let explanation = attention::describe_slow_retries(vitals)
        .unwrap_or_else(|| "No action is needed yet.".to_owned());

    Some(Problem {
        figure: ProblemFigure::count(count, !vitals.partial_tables.is_empty()),
        explanation: vec![explanation],
        source: ItemSource::List(ListSource::AutomaticRetries),
        ..Problem::new(
            ProblemId::AutomaticRetries,
            ProblemStanding::Informational,
            "Retrying on their own",
            &headline,
        )
    })
}

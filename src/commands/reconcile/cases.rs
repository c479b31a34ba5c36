//! Finds what needs reconciling: overdue sagas, violated invariants, differences from a ledger, and
//! unfinished repairs.
//!
//! Each saga is one case, however many problems it has.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::Limits;
use crate::base::instant::Instant;
use crate::commands::invariant::check::violations;
use crate::domain::change::ItemResult;
use crate::domain::invariant::{RepairPolicy, Severity, Violation};
use crate::domain::saga::ledger::{self, Difference, Ledger};
use crate::domain::saga::repair::{Next, ParticipantAnswer, Proposal, RecordedRepair};
use crate::domain::saga::stuck::for_so_long;
use crate::domain::saga::{Definition, Saga, Standing};
use crate::error::{Error, Result};
use crate::sagas::findings;
use crate::sagas::probe::Questions;
use crate::sagas::repair::{PAST_DEADLINE, Repaired};
use crate::session::context::Context;
use crate::store::operator::repairs;
use crate::store::service::sagas;

#[derive(Clone, Debug)]
pub struct Problem {
    /// The invariant that does not hold.
    pub invariant: String,
    /// `None` defers to the policies of the saga's other problems.
    pub policy: Option<RepairPolicy>,
    pub what: String,
    urgency: Urgency,
}

/// The order in which `--limit` keeps cases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    /// A critical invariant is violated.
    Critical,
    /// Another invariant is violated, the ledger differs, or a repair can be resumed.
    Inconsistent,
    Late,
}

/// A saga and its problems.
#[derive(Default)]
pub struct Case {
    pub saga_id: String,
    /// `None` if no saga has this id.
    pub saga: Option<Saga>,
    pub standing: Option<Standing>,
    pub problems: Vec<Problem>,
    /// Since when the saga has been past its deadline plus the settle time.
    pub overdue: Option<Instant>,
    /// Its open repair, if any.
    pub begun: Option<RecordedRepair>,
    /// What the participants say.
    pub answers: Vec<ParticipantAnswer>,
    /// `None` until the participants have been asked.
    pub proposal: Option<Proposal>,
    pub repaired: Option<Repaired>,
}

impl Case {
    /// The problem that decides the repair: the one whose policy leaves the most to people.
    pub fn chief(&self) -> Option<&Problem> {
        let of = |policy| {
            self.problems
                .iter()
                .find(move |problem| problem.policy == policy)
        };

        of(Some(RepairPolicy::Human))
            .or_else(|| of(Some(RepairPolicy::Compensate)))
            .or_else(|| of(Some(RepairPolicy::ProbeAndComplete)))
            .or_else(|| of(None))
    }

    /// The policy of the deciding problem.
    pub fn policy(&self) -> RepairPolicy {
        self.chief()
            .and_then(|chief| chief.policy)
            .unwrap_or(RepairPolicy::Human)
    }

    /// Whether a new repair is proposed.
    pub fn is_repair(&self) -> bool {
        matches!(self.proposal, Some(Proposal::Make(_) | Proposal::NotUndone))
    }

    /// An open repair that a job can resume.
    ///
    /// Either the participants can tell how it ended, or it was interrupted before its effect and
    /// can be made or abandoned.
    pub fn resumable(&self) -> Option<&RecordedRepair> {
        self.begun
            .as_ref()
            .filter(|begun| matches!(begun.next(), Next::Ask | Next::Make))
    }

    fn urgency(&self) -> Urgency {
        let of_repair = self.resumable().map(|_| Urgency::Inconsistent);
        self.problems
            .iter()
            .map(|problem| problem.urgency)
            .chain(of_repair)
            .min()
            .unwrap_or(Urgency::Late)
    }

    fn propose(&self, definition: &Definition) -> Proposal {
        if let Some(begun) = &self.begun {
            let repair = begun.repair;
            let state = begun.state.name();
            let invariant = &begun.invariant;
            match begun.next() {
                Next::Ask => return Proposal::Wait(format!("{repair} for {invariant} is {state}")),
                Next::Human => {
                    let why = begun.why.as_deref().unwrap_or("it failed");
                    return Proposal::Human(format!(
                        "{state}: {why}; remaining: {}",
                        begun.remains.join(", ")
                    ));
                }
                Next::Make if self.problems.is_empty() => {
                    let why =
                        format!("{repair} for {invariant} was interrupted before it took effect");
                    return Proposal::Wait(format!("{why}, and the saga has no problems now"));
                }
                Next::Make | Next::Nothing => {}
            }
        }

        match &self.saga {
            Some(saga) => {
                let standing = definition.standing(saga);
                definition.propose(
                    self.policy(),
                    standing,
                    self.overdue.is_some(),
                    &self.answers,
                )
            }
            None => Proposal::Human("saga not found".to_owned()),
        }
    }
}

#[derive(Default)]
pub(super) struct Reconciliation {
    /// By urgency. Within one urgency, those that are not overdue come first, then the longest
    /// overdue.
    pub cases: Vec<Case>,
    /// Cases beyond the limit.
    pub left_out: u64,
    /// Sagas that have no id, or that may or may not be overdue.
    pub unknown: u64,
    /// Sagas that could not be compared with the ledger.
    pub uncompared: u64,
    /// Sagas that differ from the ledger, but changed after it was made.
    pub not_yet_reported: u64,
    /// Invariants that could not be checked, and why.
    pub unchecked: Vec<(String, Error)>,
}

/// The state of a single pass over all sagas.
struct Sweep<'s> {
    definition: &'s Definition,
    ledger: Option<Ledger>,
    overdue: DescribedViolations,
    differences: DescribedViolations,
    sagas: BTreeMap<String, Case>,
    found: Reconciliation,
}

/// Violations with their descriptions.
type DescribedViolations = Vec<(Violation, String)>;

impl Sweep<'_> {
    fn take(&mut self, saga: Saga, now: Instant) {
        let definition = self.definition;
        // A saga without an id cannot be probed.
        if saga.saga_id.is_empty() {
            self.found.unknown += 1;
            return;
        }

        let difference = self
            .ledger
            .as_mut()
            .and_then(|ledger| ledger.compare(definition, &saga));
        let overdue = definition.overdue(&saga, now);
        self.found.unknown += u64::from(definition.is_overdue_unknown(&saga, now));

        if let Some(since) = overdue {
            let amount = saga.amount.map(|amount| amount.to_string());
            let details = json!({"state": saga.state, "since": since, "amount": amount, "currency": saga.currency});
            self.overdue.push((
                about(&saga.saga_id, details),
                format!("past its deadline{}", for_so_long(now, since)),
            ));
        }

        let differs = match difference {
            Some(found) if found.difference == Difference::NotYetReported => {
                self.found.not_yet_reported += 1;
                false
            }
            Some(found) => {
                self.note(&saga.saga_id, found);
                true
            }
            None => false,
        };

        if overdue.is_some() || differs {
            let case = Case {
                overdue,
                ..Case::default()
            };

            self.sagas.insert(
                saga.saga_id.clone(),
                Case {
                    saga: Some(saga),
                    ..case
                },
            );
        }
    }

    fn note(&mut self, saga_id: &str, found: ledger::SagaDifference) {
        let name = found.difference.name();
        let expected = found.expected;
        let reported = found.reported;
        let words = format!("{name}: reported {reported}, expected {expected}");
        let details = json!({"difference": name, "amount": reported, "expected": expected});
        self.differences.push((about(saga_id, details), words));
    }
}

fn about(saga_id: &str, details: Value) -> Violation {
    Violation {
        key: saga_id.to_owned(),
        saga_id: Some(saga_id.to_owned()),
        details,
    }
}

/// Finds all problems and records them as findings. Those that a person has settled do not become
/// cases.
pub(super) async fn find(
    context: &mut Context<'_>,
    definition: &Definition,
    service: &str,
    ledger: Option<Ledger>,
    limit: usize,
) -> Result<Reconciliation> {
    let (overdue, differences, sagas, found) = Default::default();
    let compared = ledger.is_some();
    let mut sweep = Sweep {
        definition,
        ledger,
        overdue,
        differences,
        sagas,
        found,
    };

    let given = context.clock_is_given.then(|| context.now());
    let read = context.store.read(async |tx| {
        let now = given.unwrap_or(tx.now());
        sagas::each(tx, definition, |saga| sweep.take(saga, now)).await
    });
    read.await?;

    if let Some(ledger) = sweep.ledger.take() {
        sweep.found.uncompared = ledger.uncompared;
        let name = ledger.name.clone();
        let orphans = ledger.orphans().map_err(|why| {
            Error::usage(format!("{name}: {why}"))
                .hint("nothing was changed, and findings were not updated")
        })?;
        orphans.for_each(|(key, found)| sweep.note(&key, found));
    }

    let Sweep {
        overdue,
        differences,
        mut sagas,
        mut found,
        ..
    } = sweep;

    let mut problems = record_findings(
        context,
        definition,
        service,
        PAST_DEADLINE,
        definition.repair,
        overdue,
    )
    .await?;

    if compared {
        problems.extend(
            record_findings(
                context,
                definition,
                service,
                "ledger",
                Some(RepairPolicy::Human),
                differences,
            )
            .await?,
        );
    }

    problems.extend(check_invariants(context, definition, service, &mut found.unchecked).await?);
    let mut cases: BTreeMap<String, Case> = BTreeMap::new();
    for (violation, problem) in problems {
        let id = violation.saga_id.unwrap_or(violation.key);
        let case = cases
            .entry(id)
            .or_insert_with_key(|id| sagas.remove(id).unwrap_or_default());
        case.problems.push(problem);
    }

    add_repairs_and_sagas(context, definition, &mut cases).await?;
    for (saga_id, case) in cases {
        let standing = case.saga.as_ref().map(|saga| definition.standing(saga));
        found.cases.push(Case {
            saga_id,
            standing,
            ..case
        });
    }

    found.cases.sort_by_key(|case| {
        (
            case.urgency(),
            case.overdue.unwrap_or(Instant::NegInfinity),
            case.saga_id.clone(),
        )
    });

    found.left_out = found.cases.len().saturating_sub(limit) as u64;
    found.cases.truncate(limit);
    Ok(found)
}

/// Records violations as findings, and returns those that nobody has settled.
async fn record_findings(
    context: &mut Context<'_>,
    definition: &Definition,
    service: &str,
    what: &str,
    policy: Option<RepairPolicy>,
    noted: DescribedViolations,
) -> Result<Vec<(Violation, Problem)>> {
    let words: BTreeMap<String, String> = noted
        .iter()
        .map(|(violation, words)| (violation.key.clone(), words.clone()))
        .collect();
    let violations = noted.into_iter().map(|(violation, _)| violation).collect();
    let open = findings::keep(
        context,
        definition,
        service,
        what,
        policy.unwrap_or(RepairPolicy::Human),
        violations,
    )
    .await?;

    let urgency = if what == PAST_DEADLINE {
        Urgency::Late
    } else {
        Urgency::Inconsistent
    };
    let with_problem = |violation: Violation| {
        let what_is_wrong = words.get(&violation.key).cloned().unwrap_or_default();
        (
            violation,
            Problem {
                invariant: definition.own_invariant(what),
                policy,
                what: what_is_wrong,
                urgency,
            },
        )
    };

    Ok(open.into_iter().map(with_problem).collect())
}

/// Checks the configured invariants of this kind of saga.
async fn check_invariants(
    context: &mut Context<'_>,
    definition: &Definition,
    service: &str,
    unchecked: &mut Vec<(String, Error)>,
) -> Result<Vec<(Violation, Problem)>> {
    let mut problems = Vec::new();
    let invariants = context
        .settings
        .invariants
        .known("which invariants there are")?
        .value
        .clone();

    for invariant in invariants
        .iter()
        .filter(|one| one.saga.as_ref() == Some(&definition.name))
    {
        let name = &invariant.name;
        let policy = Some(invariant.repair);
        let urgency = match invariant.severity {
            Severity::Critical => Urgency::Critical,
            Severity::Warning => Urgency::Inconsistent,
        };

        match violations(context, invariant, service).await? {
            Ok(violations) => problems.extend(violations.into_iter().map(|violation| {
                let what = format!("violates {name}");
                (
                    violation,
                    Problem {
                        invariant: name.clone(),
                        policy,
                        what,
                        urgency,
                    },
                )
            })),
            Err(error) => unchecked.push((name.clone(), error)),
        }
    }

    Ok(problems)
}

/// Adds the open repairs, and loads the sagas that only an invariant or a repair mentions.
async fn add_repairs_and_sagas(
    context: &mut Context<'_>,
    definition: &Definition,
    cases: &mut BTreeMap<String, Case>,
) -> Result<()> {
    let open = context
        .store
        .read(async |tx| repairs::of_sagas(tx, &definition.name, None).await)
        .await?;

    for begun in open {
        let case = cases.entry(begun.saga_id.clone()).or_default();
        case.begun = Some(begun);
    }

    let missing: Vec<String> = cases
        .iter()
        .filter(|(_, case)| case.saga.is_none())
        .map(|(id, _)| id.clone())
        .collect();

    if !missing.is_empty() {
        let sagas = context
            .store
            .read(async |tx| sagas::find(tx, definition, &missing).await)
            .await?;

        for saga in sagas {
            let case = cases.entry(saga.saga_id.clone()).or_default();
            case.saga = Some(saga);
        }
    }

    Ok(())
}

impl Reconciliation {
    pub(super) fn repaired(&self) -> bool {
        let done = |case: &Case| {
            case.repaired
                .as_ref()
                .is_some_and(|repaired| repaired.outcome.result == ItemResult::Done)
        };
        self.cases.iter().any(done)
    }

    /// Probes each saga and proposes what to do.
    ///
    /// Stops early once so many answers are missing that nothing would be repaired anyway.
    pub(super) async fn ask(
        &mut self,
        context: &mut Context<'_>,
        definition: &Definition,
        questions: &mut Questions,
        limits: Limits,
    ) -> Result<()> {
        let each = definition.probes.len() as u64;
        let mut left = self.cases.iter().filter(|case| case.saga.is_some()).count() as u64 * each;
        let progress = context.console.progress("probing participants", Some(left));
        for case in &mut self.cases {
            if limits.too_many_unanswered(*questions, left) {
                break;
            }

            if case.saga.is_some() {
                case.answers = questions
                    .ask_all(context, definition, &case.saga_id)
                    .await?;
                left -= each;
                progress.add(each);
            }

            case.proposal = Some(case.propose(definition));
        }

        Ok(())
    }

    pub(super) fn unasked(&self) -> usize {
        self.cases
            .iter()
            .filter(|case| case.proposal.is_none())
            .count()
    }
}

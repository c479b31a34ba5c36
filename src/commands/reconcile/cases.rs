//! What there is to reconcile: sagas past their deadline, open findings of their invariants, differences from a ledger, repairs
//! that were begun. One case a saga, however many things are wrong with it.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::Limits;
use crate::commands::invariant::check::violations;
use crate::commands::saga::ask::Questions;
use crate::commands::saga::book;
use crate::commands::saga::repair::{PAST_DEADLINE, Repaired};
use crate::context::Context;
use crate::domain::change::ItemResult;
use crate::domain::invariant::{RepairPolicy, Violation};
use crate::domain::saga::ledger::{self, Difference, Ledger};
use crate::domain::saga::repair::{Known, Next, Proposal, Told};
use crate::domain::saga::stuck::for_so_long;
use crate::domain::saga::{Definition, Saga};
use crate::domain::tools::instant::Instant;
use crate::error::{Error, Result};
use crate::store::record::repairs;
use crate::store::service::sagas;

/// Something that is wrong with a saga.
#[derive(Clone, Debug)]
pub(super) struct Wrong {
    /// The invariant that does not hold.
    pub invariant: String,
    /// What is to be done about it; `None`: what is to be done about the others.
    pub policy: Option<RepairPolicy>,
    /// In words.
    pub what: String,
}

/// A saga with what is wrong with it.
#[derive(Default)]
pub(super) struct Case {
    /// The saga; `None`: there is none with this id.
    pub saga: Option<Saga>,
    /// What is wrong.
    pub wrong: Vec<Wrong>,
    /// Since when it is past its deadline, where it is, the settle time on top.
    pub overdue: Option<Instant>,
    /// A repair of it that is open.
    pub begun: Option<Known>,
    /// What the participants say.
    pub told: Vec<Told>,
    /// What is to be done; `None`: nobody was asked yet.
    pub proposal: Option<Proposal>,
    /// What was done.
    pub repaired: Option<Repaired>,
}

impl Case {
    /// The reason to repair it: the one that leaves most to people decides for all.
    pub fn chief(&self) -> Option<&Wrong> {
        let of = |policy| self.wrong.iter().find(move |wrong| wrong.policy == policy);
        of(Some(RepairPolicy::Human))
            .or_else(|| of(Some(RepairPolicy::Compensate)))
            .or_else(|| of(Some(RepairPolicy::ProbeAndComplete)))
            .or_else(|| of(None))
    }

    /// What is to be done by that reason.
    pub fn policy(&self) -> RepairPolicy {
        self.chief().and_then(|chief| chief.policy).unwrap_or(RepairPolicy::Human)
    }

    /// Whether something is to be made that was not begun.
    pub fn is_repair(&self) -> bool {
        matches!(self.proposal, Some(Proposal::Make(_) | Proposal::NotUndone))
    }

    /// A repair that was begun, and that a job can go on with: the participants know how it ended, or it was cut off before its
    /// effect, and is made or let go.
    pub fn to_go_on(&self) -> Option<&Known> {
        self.begun.as_ref().filter(|begun| matches!(begun.next(), Next::Ask | Next::Make))
    }

    fn propose(&self, definition: &Definition) -> Proposal {
        if let Some(begun) = &self.begun {
            let (repair, state, invariant) = (begun.repair, begun.state.name(), &begun.invariant);
            match begun.next() {
                Next::Ask => return Proposal::Wait(format!("{repair} for {invariant} is {state}")),
                Next::Human => {
                    let why = begun.why.as_deref().unwrap_or("it failed");
                    return Proposal::Human(format!("{state}: {why}; remains: {}", begun.remains.join(", ")));
                }
                Next::Make if self.wrong.is_empty() => {
                    let why = format!("{repair} for {invariant} was cut off before its effect");
                    return Proposal::Wait(format!("{why}, and nothing is wrong now"));
                }
                Next::Make | Next::Nothing => {}
            }
        }
        match &self.saga {
            Some(saga) => {
                let standing = definition.standing(saga);
                definition.propose(self.policy(), standing, self.overdue.is_some(), &self.told)
            }
            None => Proposal::Human("no saga has this id".to_owned()),
        }
    }
}

/// All that was found.
#[derive(Default)]
pub(super) struct Found {
    /// The cases by the saga's id: first those that break an invariant or the ledger, then the longest overdue.
    pub cases: Vec<(String, Case)>,
    /// Cases beyond the limit.
    pub left_out: u64,
    /// Sagas without an id, or of which it is not known whether they are past their deadline.
    pub unknown: u64,
    /// Sagas that could not be compared with the ledger.
    pub uncompared: u64,
    /// Sagas that changed after the ledger was made.
    pub not_yet_reported: u64,
    /// Invariants that could not be checked, and why.
    pub unchecked: Vec<(String, Error)>,
}

/// What the query of the sagas tells of them, each looked at once.
struct Sweep<'s> {
    definition: &'s Definition,
    ledger: Option<Ledger>,
    overdue: Noted,
    booked: Noted,
    sagas: BTreeMap<String, Case>,
    found: Found,
}

/// Violations, each in words too.
type Noted = Vec<(Violation, String)>;

impl Sweep<'_> {
    fn take(&mut self, saga: Saga, now: Instant) {
        let definition = self.definition;
        // Nobody could be asked about it.
        if saga.saga_id.is_empty() {
            self.found.unknown += 1;
            return;
        }
        let difference = self.ledger.as_mut().and_then(|ledger| ledger.compare(definition, &saga));
        let overdue = definition.overdue(&saga, now);
        self.found.unknown += u64::from(definition.is_overdue_unknown(&saga, now));
        if let Some(since) = overdue {
            let amount = saga.amount.map(|amount| amount.to_string());
            let details =
                json!({"state": saga.state, "since": since, "amount": amount, "currency": saga.currency});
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
            let case = Case { overdue, ..Case::default() };
            self.sagas.insert(saga.saga_id.clone(), Case { saga: Some(saga), ..case });
        }
    }

    fn note(&mut self, saga_id: &str, found: ledger::Found) {
        let (name, expected, reported) = (found.difference.name(), found.expected, found.reported);
        let words = format!("{name}: reported {reported}, expected {expected}");
        let details = json!({"difference": name, "amount": reported, "expected": expected});
        self.booked.push((about(saga_id, details), words));
    }
}

fn about(saga_id: &str, details: Value) -> Violation {
    Violation { key: saga_id.to_owned(), saga_id: Some(saga_id.to_owned()), details }
}

/// Looks for all of it, and keeps it as findings; what a person settled is no case.
///
/// # Errors
/// What the query of the sagas runs into.
pub(super) async fn find(
    context: &mut Context<'_>,
    definition: &Definition,
    service: &str,
    ledger: Option<Ledger>,
    limit: usize,
) -> Result<Found> {
    let (overdue, booked, sagas, found) = Default::default();
    let compared = ledger.is_some();
    let mut sweep = Sweep { definition, ledger, overdue, booked, sagas, found };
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
            Error::usage(format!("{name}: {why}")).hint("nothing was changed: findings stay as they are")
        })?;
        orphans.for_each(|(key, found)| sweep.note(&key, found));
    }
    let Sweep { overdue, booked, mut sagas, mut found, .. } = sweep;
    let mut wrong = keep(context, (definition, service), (PAST_DEADLINE, definition.repair), overdue).await?;
    if compared {
        wrong.extend(
            keep(context, (definition, service), ("ledger", Some(RepairPolicy::Human)), booked).await?,
        );
    }
    wrong.extend(violated(context, definition, service, &mut found.unchecked).await?);
    let mut cases: BTreeMap<String, Case> = BTreeMap::new();
    for (violation, wrong) in wrong {
        let id = violation.saga_id.unwrap_or(violation.key);
        let case = cases.entry(id).or_insert_with_key(|id| sagas.remove(id).unwrap_or_default());
        case.wrong.push(wrong);
    }
    complete(context, definition, &mut cases).await?;
    found.cases = cases.into_iter().collect();
    found.cases.sort_by_key(|(id, case)| (case.overdue.unwrap_or(Instant::NegInfinity), id.clone()));
    found.left_out = found.cases.len().saturating_sub(limit) as u64;
    found.cases.truncate(limit);
    Ok(found)
}

/// Keeps violations as findings; gives those that no person has settled.
async fn keep(
    context: &mut Context<'_>,
    of: (&Definition, &str),
    (what, policy): (&str, Option<RepairPolicy>),
    noted: Noted,
) -> Result<Vec<(Violation, Wrong)>> {
    let words: BTreeMap<String, String> =
        noted.iter().map(|(violation, words)| (violation.key.clone(), words.clone())).collect();
    let violations = noted.into_iter().map(|(violation, _)| violation).collect();
    let open = book::keep(context, of, (what, policy.unwrap_or(RepairPolicy::Human)), violations).await?;
    let wrong = |violation: Violation| {
        let what_is_wrong = words.get(&violation.key).cloned().unwrap_or_default();
        (violation, Wrong { invariant: of.0.own_invariant(what), policy, what: what_is_wrong })
    };
    Ok(open.into_iter().map(wrong).collect())
}

/// Checks the invariants of the configuration that are about these sagas.
async fn violated(
    context: &mut Context<'_>,
    definition: &Definition,
    service: &str,
    unchecked: &mut Vec<(String, Error)>,
) -> Result<Vec<(Violation, Wrong)>> {
    let mut wrong = Vec::new();
    let invariants = context.settings.invariants.known("which invariants there are")?.value.clone();
    for invariant in invariants.iter().filter(|one| one.saga.as_ref() == Some(&definition.name)) {
        let (name, policy) = (&invariant.name, Some(invariant.repair));
        match violations(context, invariant, service).await? {
            Ok(violations) => wrong.extend(violations.into_iter().map(|violation| {
                let what = format!("violates {name}");
                (violation, Wrong { invariant: name.clone(), policy, what })
            })),
            Err(error) => unchecked.push((name.clone(), error)),
        }
    }
    Ok(wrong)
}

/// Adds the repairs that were begun, and the sagas that only an invariant or a repair knows of.
async fn complete(
    context: &mut Context<'_>,
    definition: &Definition,
    cases: &mut BTreeMap<String, Case>,
) -> Result<()> {
    let open = context.store.read(async |tx| repairs::of_sagas(tx, &definition.name, None).await).await?;
    for begun in open {
        let case = cases.entry(begun.saga_id.clone()).or_default();
        case.begun = Some(begun);
    }
    let missing: Vec<String> =
        cases.iter().filter(|(_, case)| case.saga.is_none()).map(|(id, _)| id.clone()).collect();
    if !missing.is_empty() {
        let sagas = context.store.read(async |tx| sagas::find(tx, definition, &missing).await).await?;
        for saga in sagas {
            let case = cases.entry(saga.saga_id.clone()).or_default();
            case.saga = Some(saga);
        }
    }
    Ok(())
}

impl Found {
    /// Whether a saga was repaired.
    pub(super) fn repaired(&self) -> bool {
        let done = |case: &Case| {
            case.repaired.as_ref().is_some_and(|repaired| repaired.outcome.result == ItemResult::Done)
        };
        self.cases.iter().any(|(_, case)| done(case))
    }

    /// Asks the participants of each saga, and says what is to be done about it. It ends as soon as so many answers are missing
    /// that nothing is repaired whatever the others are.
    ///
    /// # Errors
    /// Where the database cannot be reached any more.
    pub(super) async fn ask(
        &mut self,
        context: &mut Context<'_>,
        definition: &Definition,
        questions: &mut Questions,
        limits: Limits,
    ) -> Result<()> {
        let each = definition.probes.len() as u64;
        let mut left = self.cases.iter().filter(|(_, case)| case.saga.is_some()).count() as u64 * each;
        let progress = context.console.progress("questions to the participants", Some(left));
        for (id, case) in &mut self.cases {
            if limits.silent(*questions, left) {
                break;
            }
            if case.saga.is_some() {
                case.told = questions.ask_all(context, definition, id).await?;
                left -= each;
                progress.add(each);
            }
            case.proposal = Some(case.propose(definition));
        }
        Ok(())
    }

    /// How many sagas nobody was asked about.
    pub(super) fn unasked(&self) -> usize {
        self.cases.iter().filter(|(_, case)| case.proposal.is_none()).count()
    }
}

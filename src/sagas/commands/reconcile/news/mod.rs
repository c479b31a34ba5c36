//! Says what a run has refunded and which sagas need a person, for the post of its job.
//!
//! Sagas that are known to be unpaid are left out, because no customer is waiting for them. The
//! error of a probe or a repair may quote a participant, so it is left out too.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use super::cases::{Reconciliation, SagaCase, describe_refunds, describe_worth, sum_amounts};
use crate::base::amount::Amount;
use crate::base::text::counted;
use crate::domain::alert::MAX_TRACKED_NAMES;
use crate::domain::change::ItemResult;
use crate::domain::runbook::StepNews;
use crate::domain::saga::money::{MoneyTotals, format_money};
use crate::domain::saga::need::{NeedKind, UNFINISHED_COMPENSATION};
use crate::domain::saga::repair::{
    NextRepairStep, RepairProposal, RepairState, is_nothing_captured,
};
use crate::domain::saga::stuck::MAX_EXCUSED_DELAY;
use crate::domain::saga::{SagaDefinition, UnlistedState};
use crate::invocation::suggest::{command, quote};
use crate::sagas::repair::{AWAITING_APPROVAL, CallOutcome};

const MAX_NAMED_SAGAS: usize = 5;
/// What a run says if [`Reconciliation::has_stopped`] is set.
pub(super) const STOPPED: &str = "The repairs stopped, because two calls in a row had failed.";

pub(super) fn describe(definition: &SagaDefinition, reconciliation: &Reconciliation) -> StepNews {
    let mut unlisted = BTreeMap::<UnlistedState<'_>, Vec<&SagaCase>>::new();
    let mut setbacks = Vec::new();
    for case in reconciliation
        .cases
        .iter()
        .chain(&reconciliation.unexamined)
    {
        let saga = case.saga.as_ref();
        if let Some(state) = saga.and_then(|saga| definition.find_unlisted_state(saga)) {
            unlisted.entry(state).or_default().push(case);
        } else if let Some(setback) = Setback::of(case) {
            setbacks.push((case, setback));
        }
    }

    let kind = &definition.name;
    let unlisted_cases = unlisted.values().flatten();
    let count = setbacks.len() + unlisted_cases.filter(|it| !it.is_known_unpaid()).count();
    let mut news = StepNews {
        receipt: describe_payments(kind, &reconciliation.cases),
        headline: match count {
            _ if reconciliation.has_stopped => Some(STOPPED.to_owned()),
            0 => None,
            1 => Some(format!("1 {kind} saga needs a person.")),
            _ => Some(format!("{count} {kind} sagas need a person.")),
        },
        has_failures: reconciliation.has_stopped,
        has_made_calls: !reconciliation.has_stopped,
        ..StepNews::default()
    };

    add_setbacks(&mut news, setbacks);
    for (state, cases) in unlisted {
        // A renamed final state gets new orders every day, so they aren't news one by one.
        let paid_count = cases.iter().filter(|case| !case.is_known_unpaid()).count();
        news.count += paid_count as u64;
        news.subjects.push(state.to_string());
        news.subjects
            .extend((paid_count > 0).then(|| format!("{state} paid")));
        news.unfinished.push(describe_unlisted(kind, state, cases));
    }
    add_backlog(&mut news, definition, reconciliation);
    add_awaited(&mut news, &reconciliation.cases);
    news
}

/// Counts the repairs that wait for an approver. `check` reports their plans, but not the money.
fn add_awaited(news: &mut StepNews, cases: &[SagaCase]) {
    let awaited = cases.iter().filter(|case| {
        let report = case.repair_report.as_ref();
        report.is_some_and(|it| it.outcome.code.as_deref() == Some(AWAITING_APPROVAL))
    });
    let awaited = Vec::from_iter(awaited);
    if !awaited.is_empty() {
        let repairs = counted(awaited.len(), "repair", "repairs");
        let worth = describe_worth(&awaited);
        let line = format!("An approver has to decide about {repairs}{worth}.");
        news.unfinished.push(line);
        news.subjects.push("approval".to_owned());
        news.count += awaited.len() as u64;
    }
}

fn describe_unlisted(kind: &str, state: UnlistedState<'_>, mut cases: Vec<&SagaCase>) -> String {
    let sagas = counted(cases.len(), "saga", "sagas");
    let line = format!("The job left {sagas} alone, because [saga.{kind}] doesn't list {state}.");

    cases.retain(|case| !case.is_known_unpaid());
    match sum_amounts(&cases) {
        _ if cases.is_empty() => format!("{line} No customer has paid."),
        total if total.has_amounts() => format!("{line} Customers may have paid {total}."),
        _ => line,
    }
}

/// Sums up the refunds that this run has made, by what the probes reported just before.
pub(super) fn describe_payments(kind: &str, cases: &[SagaCase]) -> Option<String> {
    let sum_up = |wanted: RefundProgress| {
        let was_paid = |case: &&SagaCase| RefundProgress::of(case) == Some(wanted);
        let paid = Vec::from_iter(cases.iter().filter(was_paid).filter_map(SagaCase::facts));

        let mut total = MoneyTotals::default();
        for facts in &paid {
            total.add(facts.captured(), facts.currency.as_deref());
        }
        let sagas = counted(
            paid.len(),
            &format!("{kind} saga"),
            &format!("{kind} sagas"),
        );
        (!paid.is_empty()).then_some((total, sagas))
    };

    let confirmed = sum_up(RefundProgress::Confirmed).map(|(total, sagas)| {
        if total.has_amounts() {
            format!("Refunded {total} for {sagas}.")
        } else {
            format!("Compensated {sagas}, for which no probe reports a sum.")
        }
    });
    // A part of the sum may be a pending refund that someone else has made.
    let pending = sum_up(RefundProgress::Requested).map(|(total, sagas)| {
        if total.has_amounts() {
            format!("Requested refunds of up to {total} for {sagas}. They are not confirmed yet.")
        } else {
            format!("Requested the compensation of {sagas}. It is not confirmed yet.")
        }
    });

    let mut refunds = cases.iter().filter(|case| is_refund(case));
    let unknown = refunds.find(|case| case.is_in_progress).map(|case| {
        let money = money_at_stake(case).map(|sum| format_money(sum, currency_of(case)));
        format!(
            "Started to refund {} for the {kind} saga {}, with an unknown result. See {}.",
            money.as_deref().unwrap_or("an unknown amount"),
            case.saga_id,
            command!("saga show {}", quote(&case.saga_id))
        )
    });

    let sentences = Vec::from_iter(confirmed.into_iter().chain(pending).chain(unknown));
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

fn is_refund(case: &SagaCase) -> bool {
    case.is_compensation_proposed() && case.may_be_paid()
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum RefundProgress {
    Requested,
    Confirmed,
}

impl RefundProgress {
    /// This goes by the money, which can be back although the repair as a whole has failed.
    fn of(case: &SagaCase) -> Option<Self> {
        if !is_refund(case) {
            return None;
        }

        // A run may also only verify what another has paid.
        let report = case.repair_report.as_ref().filter(|it| it.call.is_some())?;
        match report.state? {
            RepairState::Done => Some(Self::Confirmed),
            _ if report.is_nothing_captured => Some(Self::Confirmed),
            RepairState::Made | RepairState::Unknown => Some(Self::Requested),
            _ => None,
        }
    }
}

/// Names the sagas whose call has failed and those with the most money, and counts the others.
fn add_setbacks(news: &mut StepNews, setbacks: Vec<(&SagaCase, Setback)>) {
    let mut setbacks = largest_first(setbacks);
    setbacks.sort_by_key(|(case, _)| {
        let call = case.repair_report.as_ref().and_then(|it| it.call.as_ref());
        !matches!(call, Some(CallOutcome::Failed(_)))
    });
    for (case, setback) in setbacks.iter().take(MAX_NAMED_SAGAS) {
        let money = money_at_stake(case).map(|sum| format_money(sum, currency_of(case)));
        let money = money.map(|money| format!(" ({money})"));
        news.unfinished.push(format!(
            "Saga {}{} needs {}.",
            case.saga_id,
            money.unwrap_or_default(),
            setback.describe()
        ));
        news.unfinished.extend(describe_failed_call(case));
    }

    let others = Vec::from_iter(setbacks.iter().skip(MAX_NAMED_SAGAS).map(|(case, _)| *case));
    if !others.is_empty() {
        let sagas = counted(others.len(), "more saga", "more sagas");
        let mut total = MoneyTotals::default();
        for case in others {
            total.add(money_at_stake(case), currency_of(case));
        }
        let worth = total.worth();
        news.unfinished
            .push(format!("The command below also lists {sagas}{worth}."));
    }

    let identify = |(case, setback): &(&SagaCase, Setback)| {
        format!("{} {}", case.saga_id, <&str>::from(setback))
    };
    news.subjects
        .extend(setbacks.iter().take(MAX_TRACKED_NAMES).map(identify));
}

/// Counts the sagas that a later run can repair, or that this one had no room for.
fn add_backlog(news: &mut StepNews, definition: &SagaDefinition, reconciliation: &Reconciliation) {
    let is_left = |case: &&SagaCase| {
        case.has_proposed_repair() && case.repair_report.is_none() && !case.is_in_progress
    };
    let left = Vec::from_iter(reconciliation.cases.iter().filter(is_left));
    let refund_count = left.iter().filter(|case| case.may_be_paid()).count();
    if refund_count > 0 {
        let repairs = counted(left.len(), "repair is", "repairs are");
        news.unfinished.push(match describe_refunds(left) {
            Some(refunds) => {
                format!("{repairs} left for the next run, which would refund {refunds}.")
            }
            None => format!("{repairs} left for the next run."),
        });
        // The members of a backlog change every night, even while it shrinks.
        news.subjects.push("refunds".to_owned());
        news.count += refund_count as u64;
    }

    let unexamined = reconciliation.unexamined.iter();
    let unexamined_count = unexamined.filter(|it| !it.is_unlisted(definition)).count() as u64;
    if unexamined_count > 0 {
        let sagas = counted(unexamined_count, "more saga was", "more sagas were");
        news.unfinished.push(format!(
            "{sagas} not examined, and may need a refund. Raise --limit."
        ));
        news.subjects.push("unexamined".to_owned());
        news.count += unexamined_count;
    }
}

/// What was captured, or else the saga's own amount.
fn money_at_stake(case: &SagaCase) -> Option<Amount> {
    let captured = case.facts().and_then(|facts| facts.captured());
    captured.or(case.saga.as_ref()?.amount)
}

fn currency_of(case: &SagaCase) -> Option<&str> {
    case.saga.as_ref()?.currency.as_deref()
}

fn describe_failed_call(case: &SagaCase) -> Option<String> {
    let CallOutcome::Failed(Some(how)) = case.repair_report.as_ref()?.call.as_ref()? else {
        return None;
    };
    let show = command!("saga show {}", quote(&case.saga_id));
    Some(format!(
        "The job made its call, but {how}. {show} has the error."
    ))
}

/// Takes the largest saga of each currency in turn, because no exchange rates are known.
fn largest_first(mut setbacks: Vec<(&SagaCase, Setback)>) -> Vec<(&SagaCase, Setback)> {
    setbacks.sort_by(|(a, _), (b, _)| compare_money(b, a));

    let mut counts = BTreeMap::<_, usize>::new();
    let mut turns = BTreeMap::<_, Vec<_>>::new();
    for (case, setback) in setbacks {
        let turn = counts.entry(currency_of(case)).or_default();
        turns.entry(*turn).or_default().push((case, setback));
        *turn += 1;
    }
    turns.into_values().flatten().collect()
}

fn compare_money(a: &SagaCase, b: &SagaCase) -> Ordering {
    let [a, b] = [a, b].map(|case| money_at_stake(case).unwrap_or(Amount::ZERO));
    a.exceeds(b).cmp(&b.exceeds(a))
}

/// Why a saga waits for a person.
#[derive(strum::IntoStaticStr)]
enum Setback {
    Failed,
    /// The repair has failed, but the customer is owed nothing.
    FailedWithoutDebt,
    /// It has been made, but the probes have been inconclusive for too long.
    Unconfirmed,
    Refused,
    /// The job has been waiting for too long, for example because the saga is never quiet.
    EndlessWait,
    SilentProbe(String),
    /// What it needs because of one of its messages, and why.
    Message(String),
    Anomaly(String),
}

impl Setback {
    fn of(case: &SagaCase) -> Option<Self> {
        let next_step = case.open_repair.as_ref().map(|it| it.next_step());
        let report = case.repair_report.as_ref();
        let is_settled = report.is_some_and(|it| it.is_nothing_captured);
        let failed = if is_settled || is_nothing_captured(&case.answers) {
            Self::FailedWithoutDebt
        } else {
            Self::Failed
        };

        match &case.repair_report {
            // `check` reports the repairs that await approval, and the findings of ended sagas.
            Some(report) if report.outcome.result == ItemResult::Done || report.is_open => None,
            Some(report) if report.outcome.result == ItemResult::Failed => Some(failed),
            None if next_step == Some(NextRepairStep::Human) => Some(failed),
            _ if !case.may_be_paid() => None,
            Some(report) if report.outcome.result == ItemResult::Pending => Some(Self::Unconfirmed),
            Some(_) => Some(Self::Refused),
            None if case.is_only_watched() => None,
            None => Self::of_unattempted(case),
        }
    }

    fn of_unattempted(case: &SagaCase) -> Option<Self> {
        let known = case.known_answers()?;
        if let Some(probe) = &known.silent_probe {
            return Some(Self::SilentProbe(probe.clone()));
        }

        let is_long_overdue = case
            .overdue_since
            .is_some_and(|since| since.saturating_add(MAX_EXCUSED_DELAY) < known.at);
        match (&case.need, &case.proposal) {
            (_, Some(RepairProposal::Wait(_))) if is_long_overdue && case.open_repair.is_none() => {
                Some(Self::EndlessWait)
            }
            (Some(need), _) if need.kind == NeedKind::Time => None,
            (Some(need), _) => Some(Self::Message(need.explanation())),
            (None, Some(RepairProposal::Human(why))) => Some(Self::Anomaly(why.clone())),
            (None, Some(RepairProposal::NotUndone)) => {
                Some(Self::Anomaly(UNFINISHED_COMPENSATION.to_owned()))
            }
            (None, Some(_)) => None,
            (None, None) => known.anomaly.clone().map(Self::Anomaly),
        }
    }

    /// The words that follow "it needs".
    fn describe(&self) -> String {
        match self {
            Self::Failed => {
                "a decision, because its repair has failed, and no job will retry it".to_owned()
            }
            Self::FailedWithoutDebt => {
                "a decision, because its repair is incomplete. No money is left to refund"
                    .to_owned()
            }
            Self::Unconfirmed => {
                "a decision, because its repair may have taken effect, but isn't confirmed"
                    .to_owned()
            }
            Self::Refused => "a decision, because its repair was refused".to_owned(),
            Self::EndlessWait => {
                "a look, because it is more than a day overdue, and the job is still waiting for it \
                 to stay unchanged. If it keeps changing, only `saga compensate` can refund it"
                    .to_owned()
            }
            Self::SilentProbe(probe) => {
                format!("a decision, because the probe {probe} gave no answer")
            }
            Self::Message(need) => need.clone(),
            Self::Anomaly(why) => format!("a decision, because {why}"),
        }
    }
}

#[cfg(test)]
mod tests;

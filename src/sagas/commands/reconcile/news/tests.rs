//! Which sagas a post names, and in which order.

use std::time::Duration;

use super::*;
use crate::base::instant::Instant;
use crate::domain::saga::Saga;
use crate::domain::saga::call::ProbeAnswer;
use crate::domain::saga::call::Reversibility;
use crate::domain::saga::probed::ProbedSaga;
use crate::domain::saga::repair::{ParticipantAnswer, SagaRepair};

const NOW: Instant = Instant::from_unix_micros(1_796_040_000_000_000);
const PAID: ProbeAnswer = ProbeAnswer::Durable { unique: true };

fn order(
    money: &str,
    answer: ProbeAnswer,
    proposal: RepairProposal,
    hours_overdue: u64,
) -> SagaCase {
    let (amount, currency) = money.split_once(' ').unzip();
    let saga = Saga {
        amount: amount.map(|amount| amount.parse().unwrap()),
        currency: currency.map(str::to_owned),
        ..Saga::from_id(money)
    };
    let answers = vec![ParticipantAnswer {
        probe: "payment".to_owned(),
        answer,
        details: Vec::new(),
        reversibility: Reversibility::Reversible,
    }];
    SagaCase {
        saga_id: money.to_owned(),
        probed: ProbedSaga::new(&saga, &answers, &proposal, None, NOW).map(Box::new),
        overdue_since: Some(NOW.saturating_sub(Duration::from_hours(hours_overdue))),
        saga: Some(saga),
        answers,
        proposal: Some(proposal),
        ..SagaCase::default()
    }
}

#[test]
fn a_saga_is_named_if_it_may_be_paid_and_no_job_will_help_soon() {
    let wait = || RepairProposal::Wait("it may still be in progress".to_owned());
    let human = || RepairProposal::Human("it was shipped".to_owned());
    let silent = || ProbeAnswer::Unknown("503".to_owned());

    for (answer, proposal, hours_overdue, expected) in [
        (PAID, wait(), 23, None),
        (PAID, wait(), 25, Some("EndlessWait")),
        (ProbeAnswer::NotDurable, wait(), 25, None),
        (silent(), wait(), 1, Some("SilentProbe")),
        (silent(), wait(), 25, Some("SilentProbe")),
        (PAID, human(), 1, Some("Anomaly")),
        (ProbeAnswer::NotDurable, human(), 1, None),
        (PAID, RepairProposal::NotUndone, 1, Some("Anomaly")),
        (PAID, RepairProposal::Make(SagaRepair::Compensate), 25, None),
    ] {
        let label = format!("{answer:?}, {proposal:?}, {hours_overdue}h");
        let case = order("40 EUR", answer, proposal, hours_overdue);
        assert_eq!(Setback::of(&case).map(<&str>::from), expected, "{label}");
    }
}

#[test]
fn the_largest_order_of_each_currency_is_named_in_turn() {
    for (orders, expected) in [
        ("9 EUR, 10.50 EUR, 2 EUR", "10.50 EUR, 9 EUR, 2 EUR"),
        (
            "3000 JPY, 3100 JPY, 2400 EUR",
            "3100 JPY, 2400 EUR, 3000 JPY",
        ),
        (
            "unknown, 1 USD, 5 USD, 3 EUR",
            "5 USD, 3 EUR, unknown, 1 USD",
        ),
    ] {
        let to_case = |money| order(money, PAID, RepairProposal::NotUndone, 1);
        let cases = Vec::from_iter(orders.split(", ").map(to_case));
        let sorted = largest_first(cases.iter().map(|it| (it, Setback::Failed)).collect());
        let ids = Vec::from_iter(sorted.iter().map(|(case, _)| case.saga_id.as_str()));
        assert_eq!(ids.join(", "), expected);
    }
}

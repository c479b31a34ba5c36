//! Tests of the rules for saga repairs.

use super::*;
use crate::domain::saga::call::{SagaCall, SagaCallee};
use crate::domain::saga::checkout_definition;

fn participant_answers(answers: &[ProbeAnswer]) -> Vec<ParticipantAnswer> {
    let reply = |(number, answer): (usize, &ProbeAnswer)| ParticipantAnswer {
        probe: format!("p{number}"),
        answer: answer.clone(),
        details: Vec::new(),
        reversibility: Reversibility::Reversible,
    };
    answers.iter().enumerate().map(reply).collect()
}

const PRESENT: ProbeAnswer = ProbeAnswer::Durable { unique: true };
const GONE: ProbeAnswer = ProbeAnswer::NotDurable;

fn inconclusive() -> ProbeAnswer {
    ProbeAnswer::Unknown("no answer".to_owned())
}

fn with_both_repairs() -> SagaDefinition {
    let call = || {
        Some(SagaCall {
            callee: SagaCallee::Sql(String::new()),
            timeout: Duration::from_secs(1),
        })
    };

    SagaDefinition {
        compensate: call(),
        complete: call(),
        ..checkout_definition()
    }
}

fn proposal(policy: RepairPolicy, status: SagaStatus, answers: &[ProbeAnswer]) -> RepairProposal {
    with_both_repairs().propose_by_steps(policy, status, true, &participant_answers(answers))
}

#[test]
fn a_saga_is_completed_only_where_every_effect_is_proved_durable_and_unique() {
    let by_probes = |answers: &[ProbeAnswer]| {
        proposal(RepairPolicy::ProbeAndComplete, SagaStatus::Running, answers)
    };
    assert_eq!(
        by_probes(&[PRESENT, PRESENT]),
        RepairProposal::Make(SagaRepair::Complete)
    );
    assert_eq!(
        by_probes(&[PRESENT, GONE]),
        RepairProposal::Make(SagaRepair::Compensate)
    );
    assert_eq!(
        by_probes(&[GONE, GONE]),
        RepairProposal::Make(SagaRepair::Compensate)
    );

    for doubtful in [
        ProbeAnswer::Durable { unique: false },
        ProbeAnswer::Repeated,
    ] {
        assert!(matches!(
            by_probes(&[PRESENT, doubtful]),
            RepairProposal::Human(_)
        ));
    }

    assert!(
        matches!(by_probes(&[]), RepairProposal::Human(_)),
        "a saga without probes needs a person"
    );

    let after_end = proposal(
        RepairPolicy::ProbeAndComplete,
        SagaStatus::Failed,
        &[PRESENT],
    );
    assert!(matches!(after_end, RepairProposal::Human(_)));
}

#[test]
fn an_unknown_answer_never_leads_to_a_repair() {
    for policy in RepairPolicy::ALL {
        for status in [
            SagaStatus::Running,
            SagaStatus::Compensating,
            SagaStatus::Failed,
        ] {
            let answers = [PRESENT, inconclusive(), GONE];
            let proposed = proposal(policy, status, &answers);
            assert!(
                matches!(proposed, RepairProposal::Wait(_) | RepairProposal::Human(_)),
                "{policy} {status}"
            );
        }

        assert!(matches!(
            proposal(policy, SagaStatus::Unknown, &[GONE]),
            RepairProposal::Human(_)
        ));
    }
}

#[test]
fn a_compensation_under_way_gets_no_second_one() {
    let propose = |is_overdue, answer| {
        with_both_repairs().propose_by_steps(
            RepairPolicy::Compensate,
            SagaStatus::Compensating,
            is_overdue,
            &participant_answers(&[answer]),
        )
    };
    assert!(matches!(propose(false, PRESENT), RepairProposal::Wait(_)));
    assert_eq!(propose(true, PRESENT), RepairProposal::NotUndone);

    // Nothing is left that could be undone twice.
    assert_eq!(
        propose(true, GONE),
        RepairProposal::Make(SagaRepair::Compensate)
    );

    let failed = proposal(
        RepairPolicy::Compensate,
        SagaStatus::CompensationFailed,
        &[GONE],
    );
    assert!(matches!(failed, RepairProposal::Human(_)));
}

/// A repair to judge. `is_late` means that its settle time has passed.
struct RepairCase {
    repair: SagaRepair,
    is_late: bool,
}

impl RepairCase {
    #[track_caller]
    fn state(
        &self,
        effect: RepairEffect,
        status: SagaStatus,
        answers: &[ProbeAnswer],
    ) -> RepairState {
        let result = judge(
            self.repair,
            &effect,
            Some(status),
            &participant_answers(answers),
            self.is_late,
        );
        assert_eq!(result.why.is_none(), result.state == RepairState::Done);
        result.state
    }
}

fn failed() -> RepairEffect {
    RepairEffect::Failed("exit 1".to_owned())
}

fn unknown() -> RepairEffect {
    RepairEffect::Unknown("killed".to_owned())
}

#[test]
fn only_probes_and_the_end_of_the_saga_make_a_compensation_done() {
    let case = RepairCase {
        repair: SagaRepair::Compensate,
        is_late: false,
    };
    let ended = |effect, answers: &[ProbeAnswer]| case.state(effect, SagaStatus::Failed, answers);

    assert_eq!(ended(RepairEffect::Made, &[GONE, GONE]), RepairState::Done);
    assert_eq!(ended(unknown(), &[GONE]), RepairState::Done);
    assert_eq!(ended(failed(), &[GONE]), RepairState::Done);

    assert_eq!(
        ended(RepairEffect::Made, &[GONE, PRESENT]),
        RepairState::Made
    );
    assert_eq!(ended(RepairEffect::Made, &[]), RepairState::Made);
    assert_eq!(ended(unknown(), &[PRESENT]), RepairState::Unknown);
    assert_eq!(
        ended(failed(), &[GONE, PRESENT]),
        RepairState::CompensationFailed
    );
    assert_eq!(
        case.state(RepairEffect::Made, SagaStatus::Running, &[GONE]),
        RepairState::Made
    );
}

#[test]
fn a_late_compensation_has_only_failed_if_something_is_known_to_be_wrong() {
    let case = RepairCase {
        repair: SagaRepair::Compensate,
        is_late: true,
    };

    assert_eq!(
        case.state(RepairEffect::Made, SagaStatus::Failed, &[PRESENT]),
        RepairState::CompensationFailed
    );
    assert_eq!(
        case.state(unknown(), SagaStatus::Running, &[GONE]),
        RepairState::CompensationFailed
    );

    // Time alone proves nothing.
    assert_eq!(
        case.state(RepairEffect::Made, SagaStatus::Failed, &[inconclusive()]),
        RepairState::Made
    );
}

#[test]
fn only_probes_and_the_end_of_the_saga_make_a_completion_done() {
    let case = RepairCase {
        repair: SagaRepair::Complete,
        is_late: false,
    };
    let state = |effect, status| case.state(effect, status, &[PRESENT]);

    assert_eq!(
        state(RepairEffect::Made, SagaStatus::Succeeded),
        RepairState::Done
    );
    assert_eq!(
        state(RepairEffect::Made, SagaStatus::Running),
        RepairState::Made
    );
    assert_eq!(state(failed(), SagaStatus::Running), RepairState::Failed);
}

#[test]
fn a_late_repair_has_failed_if_the_saga_ended_the_opposite_way() {
    let late = |repair| RepairCase {
        repair,
        is_late: true,
    };

    assert_eq!(
        late(SagaRepair::Compensate).state(RepairEffect::Made, SagaStatus::Succeeded, &[GONE]),
        RepairState::CompensationFailed
    );
    assert_eq!(
        late(SagaRepair::Complete).state(RepairEffect::Made, SagaStatus::Failed, &[PRESENT]),
        RepairState::Failed
    );
}

#[test]
fn an_unreadable_saga_counts_as_neither_finished_nor_running() {
    for is_late in [false, true] {
        let result = judge(
            SagaRepair::Compensate,
            &RepairEffect::Made,
            None,
            &participant_answers(&[GONE]),
            is_late,
        );
        assert_eq!(
            (result.state, result.remaining.len()),
            (RepairState::Made, 1)
        );
    }
}

#[test]
fn a_failed_compensation_says_what_was_undone_and_what_remains() {
    let effect = RepairEffect::Failed("exit 1".to_owned());
    let result = judge(
        SagaRepair::Compensate,
        &effect,
        Some(SagaStatus::Running),
        &participant_answers(&[GONE, PRESENT]),
        false,
    );
    assert_eq!(result.confirmed_probes, ["p0"]);
    assert_eq!(
        result.remaining,
        ["p1", "the saga itself, which is running"]
    );
}

#[test]
fn a_repair_key_is_stable_and_unique() {
    let key = |saga: &str, id: &str, repair| {
        let service = "orders".to_owned();
        let invariant = "paid".to_owned();
        RepairKey {
            service,
            saga: saga.to_owned(),
            saga_id: id.to_owned(),
            invariant,
            repair,
        }
        .id()
    };
    let compensation = key("checkout", "7", SagaRepair::Compensate);
    assert_eq!(compensation, key("checkout", "7", SagaRepair::Compensate));
    assert_ne!(compensation, key("checkout", "7", SagaRepair::Complete));
    assert_ne!(
        compensation,
        key("checkout7", "", SagaRepair::Compensate),
        "parts do not run into each other"
    );
    assert_eq!(compensation.get_version_num(), 8);
}

#[test]
fn a_saga_is_overdue_after_its_deadline_and_the_settle_time() {
    let now = Instant::from_unix_micros(1_796_040_000_000_000);
    let saga_overdue_by = |minutes: u64| Saga {
        state: Some("PAID".to_owned()),
        deadline: Some(now.saturating_sub(Duration::from_secs(minutes * 60))),
        ..Saga::from_id("1")
    };
    let definition = SagaDefinition {
        settle_time: Duration::from_secs(300),
        ..checkout_definition()
    };
    assert_eq!(definition.overdue_since(&saga_overdue_by(4), now), None);
    assert!(definition.overdue_since(&saga_overdue_by(6), now).is_some());

    let ended = Saga {
        state: Some("FAILED".to_owned()),
        ..saga_overdue_by(60)
    };
    assert_eq!(definition.overdue_since(&ended, now), None);
}

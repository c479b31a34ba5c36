use super::*;
use crate::domain::saga::call::{Call, Callee};
use crate::domain::saga::checkout;

fn replies(answers: &[Answer]) -> Vec<ParticipantAnswer> {
    let reply = |(number, answer): (usize, &Answer)| ParticipantAnswer {
        probe: format!("p{number}"),
        answer: answer.clone(),
    };
    answers.iter().enumerate().map(reply).collect()
}

const PRESENT: Answer = Answer::Durable { unique: true };
const GONE: Answer = Answer::NotDurable;

fn inconclusive() -> Answer {
    Answer::Unknown("no answer".to_owned())
}

fn with_both_repairs() -> Definition {
    let call = || {
        Some(Call {
            what: Callee::Sql(String::new()),
            timeout: Duration::from_secs(1),
        })
    };

    Definition {
        compensate: call(),
        complete: call(),
        ..checkout()
    }
}

fn proposal(policy: RepairPolicy, standing: Standing, answers: &[Answer]) -> Proposal {
    with_both_repairs().propose(policy, standing, true, &replies(answers))
}

#[test]
fn a_saga_is_completed_only_where_every_effect_is_proved_durable_and_unique() {
    let by_probes =
        |answers: &[Answer]| proposal(RepairPolicy::ProbeAndComplete, Standing::Running, answers);
    assert_eq!(
        by_probes(&[PRESENT, PRESENT]),
        Proposal::Make(Repair::Complete)
    );
    assert_eq!(
        by_probes(&[PRESENT, GONE]),
        Proposal::Make(Repair::Compensate)
    );
    assert_eq!(by_probes(&[GONE, GONE]), Proposal::Make(Repair::Compensate));

    for doubtful in [Answer::Durable { unique: false }, Answer::Repeated] {
        assert!(matches!(
            by_probes(&[PRESENT, doubtful]),
            Proposal::Human(_)
        ));
    }

    assert!(
        matches!(by_probes(&[]), Proposal::Human(_)),
        "a saga without probes needs a person"
    );

    let done = proposal(RepairPolicy::ProbeAndComplete, Standing::Failed, &[PRESENT]);
    assert!(matches!(done, Proposal::Human(_)));
}

#[test]
fn an_unknown_answer_never_leads_to_a_repair() {
    for policy in RepairPolicy::ALL {
        for standing in [Standing::Running, Standing::Compensating, Standing::Failed] {
            let answers = [PRESENT, inconclusive(), GONE];
            let proposed = proposal(policy, standing, &answers);
            assert!(
                matches!(proposed, Proposal::Wait(_) | Proposal::Human(_)),
                "{policy} {standing}"
            );
        }

        assert!(matches!(
            proposal(policy, Standing::Unknown, &[GONE]),
            Proposal::Human(_)
        ));
    }
}

#[test]
fn a_compensation_under_way_gets_no_second_one() {
    let propose = |overdue, answer| {
        with_both_repairs().propose(
            RepairPolicy::Compensate,
            Standing::Compensating,
            overdue,
            &replies(&[answer]),
        )
    };
    assert!(matches!(propose(false, PRESENT), Proposal::Wait(_)));
    assert_eq!(propose(true, PRESENT), Proposal::NotUndone);

    // Nothing is left that could be undone twice.
    assert_eq!(propose(true, GONE), Proposal::Make(Repair::Compensate));

    let failed = proposal(
        RepairPolicy::Compensate,
        Standing::CompensationFailed,
        &[GONE],
    );
    assert!(matches!(failed, Proposal::Human(_)));
}

/// A repair to judge. `late` means that its settle time has passed.
struct RepairCase {
    repair: Repair,
    late: bool,
}

impl RepairCase {
    #[track_caller]
    fn state(&self, effect: Effect, standing: Standing, answers: &[Answer]) -> State {
        let result = judge(
            self.repair,
            &effect,
            Some(standing),
            &replies(answers),
            self.late,
        );
        assert_eq!(result.why.is_none(), result.state == State::Done);
        result.state
    }
}

fn failed() -> Effect {
    Effect::Failed("exit 1".to_owned())
}

fn unknown() -> Effect {
    Effect::Unknown("killed".to_owned())
}

#[test]
fn only_probes_and_the_end_of_the_saga_make_a_compensation_done() {
    let case = RepairCase {
        repair: Repair::Compensate,
        late: false,
    };
    let ended = |effect, answers: &[Answer]| case.state(effect, Standing::Failed, answers);

    assert_eq!(ended(Effect::Made, &[GONE, GONE]), State::Done);
    assert_eq!(ended(unknown(), &[GONE]), State::Done);
    assert_eq!(ended(failed(), &[GONE]), State::Done);

    assert_eq!(ended(Effect::Made, &[GONE, PRESENT]), State::Made);
    assert_eq!(ended(Effect::Made, &[]), State::Made);
    assert_eq!(ended(unknown(), &[PRESENT]), State::Unknown);
    assert_eq!(ended(failed(), &[GONE, PRESENT]), State::CompensationFailed);
    assert_eq!(
        case.state(Effect::Made, Standing::Running, &[GONE]),
        State::Made
    );
}

#[test]
fn a_late_compensation_has_only_failed_if_something_is_known_to_be_wrong() {
    let case = RepairCase {
        repair: Repair::Compensate,
        late: true,
    };

    assert_eq!(
        case.state(Effect::Made, Standing::Failed, &[PRESENT]),
        State::CompensationFailed
    );
    assert_eq!(
        case.state(unknown(), Standing::Running, &[GONE]),
        State::CompensationFailed
    );

    // Time alone proves nothing.
    assert_eq!(
        case.state(Effect::Made, Standing::Failed, &[inconclusive()]),
        State::Made
    );
}

#[test]
fn only_probes_and_the_end_of_the_saga_make_a_completion_done() {
    let case = RepairCase {
        repair: Repair::Complete,
        late: false,
    };
    let state = |effect, standing| case.state(effect, standing, &[PRESENT]);

    assert_eq!(state(Effect::Made, Standing::Succeeded), State::Done);
    assert_eq!(state(Effect::Made, Standing::Running), State::Made);
    assert_eq!(state(failed(), Standing::Running), State::Failed);
}

#[test]
fn a_late_repair_has_failed_if_the_saga_ended_the_opposite_way() {
    let late = |repair| RepairCase { repair, late: true };

    assert_eq!(
        late(Repair::Compensate).state(Effect::Made, Standing::Succeeded, &[GONE]),
        State::CompensationFailed
    );
    assert_eq!(
        late(Repair::Complete).state(Effect::Made, Standing::Failed, &[PRESENT]),
        State::Failed
    );
}

#[test]
fn an_unreadable_saga_counts_as_neither_finished_nor_running() {
    for late in [false, true] {
        let result = judge(
            Repair::Compensate,
            &Effect::Made,
            None,
            &replies(&[GONE]),
            late,
        );
        assert_eq!((result.state, result.remains.len()), (State::Made, 1));
    }
}

#[test]
fn a_failed_compensation_says_what_was_undone_and_what_remains() {
    let effect = Effect::Failed("exit 1".to_owned());
    let result = judge(
        Repair::Compensate,
        &effect,
        Some(Standing::Running),
        &replies(&[GONE, PRESENT]),
        false,
    );
    assert_eq!(result.undone, ["p0"]);
    assert_eq!(result.remains, ["p1", "the saga itself, which is running"]);
}

#[test]
fn a_repair_key_is_stable_and_unique() {
    let key = |saga: &str, id: &str, repair| {
        let service = "orders".to_owned();
        let invariant = "paid".to_owned();
        Key {
            service,
            saga: saga.to_owned(),
            saga_id: id.to_owned(),
            invariant,
            repair,
        }
        .id()
    };
    let compensation = key("checkout", "7", Repair::Compensate);
    assert_eq!(compensation, key("checkout", "7", Repair::Compensate));
    assert_ne!(compensation, key("checkout", "7", Repair::Complete));
    assert_ne!(
        compensation,
        key("checkout7", "", Repair::Compensate),
        "parts do not run into each other"
    );
    assert_eq!(compensation.get_version_num(), 8);
}

#[test]
fn a_saga_is_overdue_after_its_deadline_and_the_settle_time() {
    let now = Instant::from_unix_micros(1_796_040_000_000_000);
    let with = |minutes: u64| Saga {
        state: Some("PAID".to_owned()),
        deadline: Some(now.saturating_sub(Duration::from_secs(minutes * 60))),
        ..Saga::named("1")
    };
    let definition = Definition {
        settle: Duration::from_secs(300),
        ..checkout()
    };
    assert_eq!(definition.overdue(&with(4), now), None);
    assert!(definition.overdue(&with(6), now).is_some());

    let ended = Saga {
        state: Some("FAILED".to_owned()),
        ..with(60)
    };
    assert_eq!(definition.overdue(&ended, now), None);
}

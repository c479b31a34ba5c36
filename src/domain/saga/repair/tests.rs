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

const THERE: Answer = Answer::Durable { unique: true };
const GONE: Answer = Answer::NotDurable;

fn silent() -> Answer {
    Answer::Unknown("no answer".to_owned())
}

fn whole() -> Definition {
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
    whole().propose(policy, standing, true, &replies(answers))
}

#[test]
fn a_saga_is_completed_only_where_every_effect_is_proved_durable_and_unique() {
    let by_probes =
        |answers: &[Answer]| proposal(RepairPolicy::ProbeAndComplete, Standing::Running, answers);
    assert_eq!(by_probes(&[THERE, THERE]), Proposal::Make(Repair::Complete));
    assert_eq!(
        by_probes(&[THERE, GONE]),
        Proposal::Make(Repair::Compensate)
    );
    assert_eq!(by_probes(&[GONE, GONE]), Proposal::Make(Repair::Compensate));

    for doubtful in [Answer::Durable { unique: false }, Answer::Repeated] {
        assert!(matches!(by_probes(&[THERE, doubtful]), Proposal::Human(_)));
    }

    assert!(
        matches!(by_probes(&[]), Proposal::Human(_)),
        "nothing proves nothing"
    );

    let done = proposal(RepairPolicy::ProbeAndComplete, Standing::Failed, &[THERE]);
    assert!(matches!(done, Proposal::Human(_)));
}

#[test]
fn an_unknown_answer_never_leads_to_a_repair() {
    for policy in RepairPolicy::ALL {
        for standing in [Standing::Running, Standing::Compensating, Standing::Failed] {
            let answers = [THERE, silent(), GONE];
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
        whole().propose(
            RepairPolicy::Compensate,
            Standing::Compensating,
            overdue,
            &replies(&[answer]),
        )
    };
    assert!(matches!(propose(false, THERE), Proposal::Wait(_)));
    assert_eq!(propose(true, THERE), Proposal::NotUndone);

    // Nothing is left that could be undone twice.
    assert_eq!(propose(true, GONE), Proposal::Make(Repair::Compensate));

    let failed = proposal(
        RepairPolicy::Compensate,
        Standing::CompensationFailed,
        &[GONE],
    );
    assert!(matches!(failed, Proposal::Human(_)));
}

#[test]
fn only_probes_and_the_end_of_the_saga_make_a_repair_done() {
    use State::{CompensationFailed, Done, Failed, Made, Unknown};

    let failed = || Effect::Failed("exit 1".to_owned());
    let unknown = || Effect::Unknown("killed".to_owned());
    let end = Standing::Failed;
    let running = Standing::Running;
    for (repair, effect, standing, answers, late, expected) in [
        (
            Repair::Compensate,
            Effect::Made,
            end,
            vec![GONE, GONE],
            false,
            Done,
        ),
        (Repair::Compensate, unknown(), end, vec![GONE], false, Done),
        (Repair::Compensate, failed(), end, vec![GONE], false, Done),
        (
            Repair::Compensate,
            Effect::Made,
            end,
            vec![GONE, THERE],
            false,
            Made,
        ),
        (
            Repair::Compensate,
            Effect::Made,
            running,
            vec![GONE],
            false,
            Made,
        ),
        (Repair::Compensate, Effect::Made, end, vec![], false, Made),
        (
            Repair::Compensate,
            unknown(),
            end,
            vec![THERE],
            false,
            Unknown,
        ),
        (
            Repair::Compensate,
            failed(),
            end,
            vec![GONE, THERE],
            false,
            CompensationFailed,
        ),
        (
            Repair::Compensate,
            Effect::Made,
            end,
            vec![THERE],
            true,
            CompensationFailed,
        ),
        (
            Repair::Compensate,
            unknown(),
            running,
            vec![GONE],
            true,
            CompensationFailed,
        ),
        // Time alone proves nothing.
        (
            Repair::Compensate,
            Effect::Made,
            end,
            vec![silent()],
            true,
            Made,
        ),
        (
            Repair::Complete,
            Effect::Made,
            Standing::Succeeded,
            vec![THERE],
            false,
            Done,
        ),
        (
            Repair::Complete,
            Effect::Made,
            running,
            vec![THERE],
            false,
            Made,
        ),
        (
            Repair::Complete,
            failed(),
            running,
            vec![THERE],
            false,
            Failed,
        ),
        // Meanwhile somebody else ended the saga the opposite way.
        (
            Repair::Compensate,
            Effect::Made,
            Standing::Succeeded,
            vec![GONE],
            true,
            CompensationFailed,
        ),
        (
            Repair::Complete,
            Effect::Made,
            end,
            vec![THERE],
            true,
            Failed,
        ),
    ] {
        let result = judge(repair, &effect, Some(standing), &replies(&answers), late);
        assert_eq!(
            result.state, expected,
            "{repair} {effect:?} {standing} {answers:?} {late}"
        );
        assert_eq!(result.why.is_none(), expected == Done);
    }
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
        &replies(&[GONE, THERE]),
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
    let one = key("checkout", "7", Repair::Compensate);
    assert_eq!(one, key("checkout", "7", Repair::Compensate));
    assert_ne!(one, key("checkout", "7", Repair::Complete));
    assert_ne!(
        one,
        key("checkout7", "", Repair::Compensate),
        "parts do not run into each other"
    );
    assert_eq!(one.get_version_num(), 8);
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

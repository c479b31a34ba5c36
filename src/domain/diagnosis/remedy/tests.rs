//! The table of cases for the advice on a lane.

use uuid::Uuid;

use super::{LaneAction, LaneAdvice, RemedyKind};
use crate::base::instant::Instant;
use crate::domain::diagnosis::tests::{
    GONE, circumstances, lane_facts, minutes_ago, minutes_ahead, modified, row, waiting,
};
use crate::domain::diagnosis::{LaneCounts, ParkedBy, RowFacts, advise_on_lane, diagnose};
use crate::domain::judgement::{ErrorClass, Verdict};
use crate::domain::status::MessageStatus;
use crate::domain::tables::WorkTable::{self, Inbox, Outbox, Perspective};

use self::Fact::{
    Alone, AtMostOnce, ByColleague, ByReader, InstanceGone, Later, MayHaveRun, NeedsAFix,
    OutOfAttempts, ParkWasLost, Parked, Rejected, Untried,
};

/// What distinguishes a case from a message that has failed, is due and has a follower.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Fact {
    Untried,
    Alone,
    Later,
    Parked,
    ByReader,
    ByColleague,
    ParkWasLost,
    AtMostOnce,
    OutOfAttempts,
    InstanceGone,
    NeedsAFix,
    MayHaveRun,
    Rejected,
}

fn park(is_own: bool) -> Option<ParkedBy> {
    Some(ParkedBy {
        operation_id: Uuid::nil(),
        actor: "ada".to_owned(),
        role: "operator".to_owned(),
        reason: "a bug".to_owned(),
        at: minutes_ago(1),
        is_own,
    })
}

fn apply(fact: Fact, head: &mut RowFacts) {
    match fact {
        Untried => {
            head.row.status = MessageStatus::from_bits(1);
            head.row.attempts = 0;
        }
        Later => head.row.scheduled_for = Some(minutes_ahead(4)),
        Parked => head.row.scheduled_for = Some(Instant::Infinity),
        ByReader => head.parked_by = park(true),
        ByColleague => head.parked_by = park(false),
        ParkWasLost => head.lost_park = park(false),
        AtMostOnce => head.row.at_most_once_schedule = Some("payouts".to_owned()),
        OutOfAttempts => head.row.attempts = 10,
        InstanceGone => {
            head.row.instance_id = Some(GONE);
            head.row.lease_expiry = Some(minutes_ahead(4));
        }
        Rejected => {
            let error = "AMQP close-reason, initiated by Peer, code=404, \
                         text='NOT_FOUND - no exchange', classId=60, methodId=40";
            head.row.error = Some(error.to_owned());
        }
        Alone | NeedsAFix | MayHaveRun => {}
    }
}

fn advise(table: WorkTable, case: &[Fact]) -> LaneAdvice {
    let head = modified(row(table, 8), |head| {
        head.row.status = MessageStatus::FAILED;
        head.row.attempts = 3;
        for &fact in case {
            apply(fact, head);
        }
    });
    let has_follower = !case.contains(&Alone);
    let mut rows = vec![head];
    rows.extend(has_follower.then(|| row(table, 7)));
    let counts = LaneCounts {
        followers: Some(has_follower.into()),
        ..waiting(1 + i64::from(has_follower))
    };
    let verdict = case.iter().find_map(|fact| match fact {
        NeedsAFix => Some(Verdict::Quarantine),
        MayHaveRun => Some(Verdict::Probe),
        _ => None,
    });
    let class = verdict.map(|verdict| ErrorClass {
        verdict,
        cause: verdict.into(),
    });

    let lane = diagnose(lane_facts(table, rows, counts), &circumstances());
    advise_on_lane(&lane, class, &circumstances(), None)
}

/// Each case with its best remedy, and the first word of each of its steps.
#[rustfmt::skip]
const CASES: &[(WorkTable, &[Fact], &str, &str)] = &[
    (Outbox, &[], "wait", "backlog"),
    (Outbox, &[OutOfAttempts], "wait", "retry promote"),
    (Outbox, &[Later], "wait", "retry promote"),
    (Outbox, &[InstanceGone], "release", "release-lease retry promote"),
    (Outbox, &[Later, Rejected], "park", "park"),
    (Outbox, &[Parked, Rejected], "wait", ""),
    // A park comes first only if it keeps followers behind a message that needs a fix.
    (Outbox, &[NeedsAFix], "park", "park promote"),
    (Outbox, &[NeedsAFix, OutOfAttempts], "park", "park promote retry"),
    (Outbox, &[NeedsAFix, OutOfAttempts, Alone], "promote", "promote retry"),
    (Outbox, &[NeedsAFix, Later], "park", "park promote retry"),
    (Outbox, &[NeedsAFix, Later, Alone], "promote", "promote retry"),
    (Inbox, &[NeedsAFix, Later], "promote", "promote retry"),
    (Perspective, &[NeedsAFix, Later], "promote", "promote retry"),
    // Nothing hurries a message that the application has scheduled.
    (Outbox, &[Untried, Later], "wait", "message"),
    (Outbox, &[Untried, Later, Alone], "wait", ""),
    (Inbox, &[Untried, Later], "wait", "retry"),
    (Outbox, &[Parked], "retry", "retry promote"),
    (Outbox, &[Parked, NeedsAFix], "promote", "promote retry"),
    (Outbox, &[Parked, ByReader], "retry", "unpark promote"),
    (Outbox, &[Parked, ByColleague], "retry", "audit retry promote"),
    (Outbox, &[Parked, ByColleague, NeedsAFix], "promote", "promote audit retry"),
    (Outbox, &[Later, ByColleague], "wait", "audit retry promote"),
    (Outbox, &[Later, ParkWasLost], "park", "park audit"),
    (Outbox, &[Parked, AtMostOnce], "promote", "message promote retry"),
    (Outbox, &[Parked, AtMostOnce, ByReader], "promote", "message promote retry"),
];

#[test]
fn each_situation_has_its_best_remedy_and_its_steps() {
    for &(table, case, best, steps) in CASES {
        let advice = advise(table, case);
        let commands = advice.steps.iter().map(|step| &step.command);
        let verbs = Vec::from_iter(commands.filter_map(|line| line.split(' ').nth(1)));

        assert_eq!(
            (advice.remedies[0].kind.name(), verbs.join(" ").as_str()),
            (best, steps),
            "{table:?} {case:?}"
        );
    }
}

#[test]
fn no_remedy_gives_up_a_parked_message() {
    for &(table, case, ..) in CASES.iter().filter(|it| it.1.contains(&Parked)) {
        let remedies = advise(table, case).remedies;
        for command in remedies.into_iter().filter_map(|remedy| remedy.command) {
            assert!(!command.contains("--give-up"), "{case:?}: {command}");
        }
    }
}

#[test]
fn the_retry_of_a_message_that_may_have_run_has_a_condition() {
    for case in [&[Later][..], &[Parked], &[InstanceGone, OutOfAttempts]] {
        let steps = advise(Inbox, &[case, &[MayHaveRun]].concat()).steps;
        let is_retry = |action| action == LaneAction::Apply(RemedyKind::Retry);
        let retry = steps.iter().find(|step| is_retry(step.action)).unwrap();
        assert_eq!(
            retry.purpose, "run it again, if it had no effect",
            "{case:?}"
        );
    }
}

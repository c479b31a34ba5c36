//! Tests what each remedy would do.

use super::*;

#[test]
fn remedies_are_complete_commands() {
    let head = modified(row(Outbox, 8), |facts| {
        facts.row.scheduled_for = Some(Instant::Infinity);
        facts.row.at_most_once_schedule = Some("s".to_owned());
        facts.row.attempts = 10;
    });
    let id = head.row.message_id;

    let facts = lane_facts(
        Outbox,
        vec![head],
        LaneCounts {
            blockers: 1,
            followers: Some(0),
            freed: Some(0),
            ..LaneCounts::default()
        },
    );
    let lane = diagnose_and_advise(facts, &circumstances());
    let commands: Vec<_> = lane
        .advice
        .remedies
        .into_iter()
        .filter_map(|remedy| remedy.command)
        .collect();
    assert_eq!(
        commands,
        [
            format!("whizbang promote {id} --reason '..'"),
            format!("whizbang retry {id} --reset-attempts --break-at-most-once --reason '..'"),
        ]
    );
}

#[test]
fn a_live_lease_needs_the_steal_flag_whatever_the_cause() {
    let lane_with = |schedule, expiry| {
        let head = modified(row(Outbox, 8), |facts| {
            facts.row.scheduled_for = schedule;
            facts.row.instance_id = Some(LIVE);
            facts.row.lease_expiry = expiry;
        });

        diagnose_lane(Outbox, vec![head], blockers(1))
    };

    for (schedule, expiry) in [
        (Some(Instant::Infinity), Some(minutes_ahead(1))),
        (Some(minutes_ahead(9)), Some(minutes_ahead(1))),
        (None, None),
    ] {
        let lane = lane_with(schedule, expiry);
        for command in lane
            .advice
            .remedies
            .iter()
            .filter_map(|remedy| remedy.command.as_ref())
        {
            assert!(command.contains(" --steal"), "{command}");
        }

        let release = remedy(&lane, "release");
        assert_eq!(
            release.effect.starts_with("This is refused"),
            expiry.is_some(),
            "{release:?}"
        );
    }

    let expired = lane_with(Some(Instant::Infinity), Some(minutes_ago(1)));
    assert!(expired.advice.remedies.iter().all(|remedy| {
        remedy
            .command
            .as_ref()
            .is_none_or(|command| !command.contains("--steal"))
    }));
}

#[test]
fn parking_a_row_without_a_stream_freezes_nothing() {
    let head = modified(row(Outbox, 8), |facts| {
        facts.row.stream_id = None;
        facts.row.scheduled_for = Some(minutes_ahead(9));
    });
    let lane = diagnose_lane(Outbox, vec![head], blockers(1));

    let park = remedy(&lane, "park");
    assert_eq!(
        park.effect,
        "It waits until you unpark it, and blocks no other messages."
    );
}

#[test]
fn a_row_that_can_never_finish_can_only_be_promoted_or_parked() {
    let facts = modified(row(Perspective, 5), |facts| {
        facts.event = EventState::Missing;
    });
    let lane = diagnose_lane(Perspective, vec![facts], waiting(1));
    assert_eq!(lane.status, LaneStatus::Stalled);

    let with_command: Vec<_> = lane
        .advice
        .remedies
        .iter()
        .filter(|remedy| remedy.command.is_some())
        .map(|remedy| remedy.kind.name())
        .collect();
    assert_eq!(with_command, ["promote", "park"]);
}

#[test]
fn a_finished_row_gets_no_command() {
    let facts = modified(row(Perspective, 5), |facts| {
        facts.row.processed_at = Some(minutes_ago(1));
        facts.row.scheduled_for = Some(Instant::Infinity);
    });
    let lane = diagnose_lane(Perspective, vec![facts], blockers(1));
    assert_eq!(lane.advice.remedies.len(), 1);
    assert!(lane.advice.remedies[0].command.is_none());
}

#[test]
fn a_lane_that_moves_needs_no_remedy() {
    let lane = diagnose_lane(Outbox, vec![row(Outbox, 0)], waiting(1));
    assert_eq!(lane.status, LaneStatus::Moving);
    assert!(lane.advice.remedies.is_empty());
    assert!(lane.summary.starts_with("The outbox is not stuck."));
}

#[test]
fn dead_lettering_is_only_predicted_if_the_service_is_capable_of_it() {
    let head = modified(row(Outbox, 8), |facts| {
        facts.row.scheduled_for = Some(minutes_ahead(4));
        facts.row.attempts = 11;
    });
    let advice_for = |can_dead_letter: bool| {
        let mut head = head.clone();
        if !can_dead_letter {
            head.retry_end.limit = AttemptLimit::Unlimited;
        }
        let facts = lane_facts(
            Outbox,
            vec![head],
            LaneCounts {
                blockers: 1,
                followers: Some(9),
                freed: Some(9),
                ..LaneCounts::default()
            },
        );
        let mut circumstances = circumstances();
        circumstances.rules.can_dead_letter = can_dead_letter;
        let lane = diagnose_and_advise(facts, &circumstances);

        let wait = remedy(&lane, "wait").clone();

        (
            lane.notes.join("; ").contains("dead-letter"),
            wait.claimable_count,
            wait.effect,
        )
    };
    let (predicts_dead_lettering, claimable, effect) = advice_for(true);
    assert_eq!((predicts_dead_lettering, claimable), (true, Some(9)));
    assert_eq!(
        effect,
        "In 4m, the service dead-letters it without running it, unless it allows more attempts. 9 \
         messages behind it can then run."
    );

    let (predicts_dead_lettering, claimable, effect) = advice_for(false);
    assert_eq!((predicts_dead_lettering, claimable), (false, Some(10)));
    assert!(effect.starts_with("It runs in 4m"), "{effect}");
}

#[test]
fn no_retry_is_promised_after_the_last_attempt() {
    let out_of_attempts = modified(row(Outbox, 8), |facts| facts.row.attempts = 11);
    let facts = lane_facts(Outbox, vec![out_of_attempts], blockers(1));
    let lane = diagnose_and_advise(facts, &circumstances());
    assert!(
        lane.summary.contains("has no attempts left"),
        "{}",
        lane.summary
    );
    assert!(!lane.summary.contains("is ready"), "{}", lane.summary);

    let retry = remedy(&lane, "retry");
    assert!(
        retry.command.as_ref().unwrap().contains("--reset-attempts"),
        "{retry:?}"
    );
}

//! Tests which rows block their lane, and which of them is the head.

use super::*;

#[test]
fn an_outbox_row_without_stream_blocks_nothing() {
    let streamless = modified(row(Outbox, 5), |facts| {
        facts.row.stream_id = None;
        facts.row.scheduled_for = Some(Instant::Infinity);
    });
    assert!(!is_blocking(&streamless.row, &circumstances()));
    assert_eq!(
        diagnose_lane(Outbox, vec![streamless], LaneCounts::default()).status,
        LaneStatus::Stalled
    );
}

#[test]
fn outbox_blocks_by_schedule_alone() {
    let is_blocking_with = |change: fn(&mut RowFacts)| {
        is_blocking(&modified(row(Outbox, 5), change).row, &circumstances())
    };
    assert!(is_blocking_with(
        |facts| facts.row.scheduled_for = Some(minutes_ahead(1))
    ));
    assert!(is_blocking_with(
        |facts| facts.row.scheduled_for = Some(Instant::Infinity)
    ));
    assert!(!is_blocking_with(
        |facts| facts.row.scheduled_for = Some(minutes_ago(1))
    ));
    assert!(!is_blocking_with(|facts| {
        facts.row.instance_id = Some(LIVE);
        facts.row.lease_expiry = Some(minutes_ahead(1));
    }));
    assert!(!is_blocking_with(|facts| {
        facts.row.scheduled_for = Some(minutes_ahead(1));
        facts.row.coalesce_group = Some("g".to_owned());
    }));
    assert!(!is_blocking_with(|facts| {
        facts.row.scheduled_for = Some(minutes_ahead(1));
        facts.row.processed_at = Some(minutes_ago(1));
    }));
}

#[test]
fn perspective_blocks_by_lease_or_schedule_even_when_finished() {
    let is_blocking_with = |change: fn(&mut RowFacts)| {
        is_blocking(&modified(row(Perspective, 5), change).row, &circumstances())
    };
    assert!(is_blocking_with(|facts| {
        facts.row.instance_id = Some(LIVE);
        facts.row.lease_expiry = Some(minutes_ahead(1));
    }));
    assert!(!is_blocking_with(|facts| {
        facts.row.instance_id = Some(LIVE);
        facts.row.lease_expiry = Some(minutes_ago(1));
    }));
    assert!(is_blocking_with(|facts| {
        facts.row.scheduled_for = Some(minutes_ahead(1));
        facts.row.processed_at = Some(minutes_ago(1));
    }));
}

#[test]
fn other_inbox_messages_bypass_a_parked_one() {
    let parked = scheduled(Inbox, 9, Instant::Infinity);
    assert!(!is_blocking(&parked.row, &circumstances()));

    let lane = diagnose_lane(Inbox, vec![row(Inbox, 5), parked.clone()], waiting(2));
    assert!(!lane.is_blocked);
    assert_eq!(lane.subject.as_ref().unwrap().0, parked);
    assert!(
        lane.summary.contains("other messages bypass"),
        "{}",
        lane.summary
    );
}

#[test]
fn the_head_is_the_earliest_row_that_blocks() {
    let head = modified(scheduled(Outbox, 8, minutes_ahead(1)), |facts| {
        facts.row.status = MessageStatus::from_bits(32769);
    });
    let next = scheduled(Outbox, 3, Instant::Infinity);

    let counts = LaneCounts {
        waiting: Some(5),
        blockers: 2,
        followers: Some(3),
        leased_followers: 0,
        tied: 0,
        freed: Some(1),
        oldest_follower_at: Some(minutes_ago(6)),
        ahead: Some(1),
    };

    let lane = diagnose_lane(
        Outbox,
        vec![next.clone(), row(Outbox, 6), row(Outbox, 9), head.clone()],
        counts,
    );
    assert_eq!(lane.status, LaneStatus::Blocked);
    assert_eq!(lane.subject.as_ref().unwrap().0, head);
    assert_eq!(lane.later_blockers.len(), 1);
    assert_eq!(lane.later_blockers[0].0, next);
    assert!(
        lane.notes[1].starts_with("1 message ahead of it is not blocked"),
        "{:?}",
        lane.notes
    );

    let remedies: Vec<_> = lane
        .advice
        .remedies
        .iter()
        .map(|remedy| {
            (
                remedy.kind.name(),
                remedy.claimable_count,
                remedy.remaining_blocker_count,
                remedy.command.is_some(),
            )
        })
        .collect();
    assert_eq!(
        remedies,
        [
            ("wait", Some(2), 1, false),
            ("retry", Some(2), 1, true),
            ("promote", Some(1), 1, true),
            ("park", Some(0), 2, true),
            ("release", Some(0), 2, false),
        ]
    );
    assert!(
        lane.advice.remedies[2]
            .effect
            .ends_with("1 more is still blocking."),
        "{}",
        lane.advice.remedies[2].effect
    );
}

#[test]
fn projection_items_are_ordered_by_event_and_not_by_time() {
    // This row was stored earlier, but its event is later.
    let late = modified(row(Perspective, 9), |facts| {
        facts.row.event_id = Some(Uuid::max());
    });
    let late = modified(late, |facts| {
        facts.row.scheduled_for = Some(minutes_ahead(1));
    });
    let head = scheduled(Perspective, 5, minutes_ahead(1));
    let lane = diagnose_lane(Perspective, vec![late, head.clone()], LaneCounts::default());
    assert_eq!(lane.subject.unwrap().0, head);
}

#[test]
fn other_blockers_are_a_lower_bound_for_uncounted_followers() {
    let head = scheduled(Outbox, 8, Instant::Infinity);
    let lane = diagnose_lane(Outbox, vec![head], blockers(4));
    assert_eq!(lane.follower_count(), (3, false));
    assert!(
        lane.summary.contains("at least 3 messages"),
        "{}",
        lane.summary
    );

    let promote = remedy(&lane, "promote");
    assert_eq!(promote.claimable_count, None);
}

#[test]
fn a_lane_that_could_not_be_searched_has_an_unknown_status() {
    let lane = diagnose_lane(Outbox, Vec::new(), LaneCounts::default());
    assert_eq!(lane.status, LaneStatus::Unknown);
}

#[test]
fn a_row_that_waits_to_be_grouped_only_blocks_in_some_eras() {
    let head = modified(row(Outbox, 8), |facts| {
        facts.row.coalesce_group = Some("daily".to_owned());
        facts.row.scheduled_for = Some(minutes_ahead(4));
    });

    for grouped_rows_block in [true, false] {
        let mut circumstances = circumstances();
        circumstances.rules.grouped_rows_block = grouped_rows_block;

        let facts = lane_facts(Outbox, vec![head.clone(), row(Outbox, 5)], waiting(1));
        let lane = diagnose_and_advise(facts, &circumstances);
        assert_eq!(
            lane.status == LaneStatus::Blocked,
            grouped_rows_block,
            "{}",
            lane.summary
        );

        // The schedule belongs to the group, so the row needs no parking and resumes automatically.
        let offers_parking = lane
            .advice
            .remedies
            .iter()
            .any(|remedy| remedy.kind.name() == "park" && remedy.command.is_some());
        assert!(
            !grouped_rows_block || !offers_parking,
            "{:?}",
            lane.advice.remedies
        );
        assert!(
            !lane.summary.contains("needs attention"),
            "{}",
            lane.summary
        );
    }
}

#[test]
fn an_event_without_a_commit_sequence_delays_its_followers() {
    let unstamped = modified(row(Outbox, 8), |facts| {
        // Workers keep claiming the row while it waits.
        facts.row.instance_id = Some(LIVE);
        facts.row.lease_expiry = Some(minutes_ahead(1));
        facts.row.attempts = 7;
        facts.stamp_deadline = Some(minutes_ahead(30));
    });

    let lane = diagnose_lane(
        Outbox,
        vec![row(Outbox, 9), unstamped, row(Outbox, 5), row(Outbox, 4)],
        waiting(4),
    );
    assert_eq!(
        (lane.status, lane.follower_count()),
        (LaneStatus::Blocked, (2, true))
    );
    assert_eq!(
        lane.subject.as_ref().unwrap().1.name(),
        "awaits-commit-sequence"
    );

    // The message is healthy and needs no remedy.
    assert_eq!(remedy_names(&lane), ["wait"]);
    assert!(
        lane.advice.remedies[0]
            .effect
            .contains("2 messages behind it can then run"),
        "{:?}",
        lane.advice.remedies
    );

    let just_stored = modified(row(Outbox, 0), |facts| {
        facts.stamp_deadline = Some(minutes_ahead(30));
    });
    assert_eq!(
        cause_name(&just_stored, &circumstances()),
        "not-blocked",
        "a stamp takes a moment"
    );
}

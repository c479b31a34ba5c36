//! Tests the wording of a diagnosis.

use super::*;

#[test]
fn a_lease_or_lock_without_an_expiry_is_said_to_never_expire() {
    let leased = |id| {
        modified(row(Perspective, 5), |facts| {
            facts.row.instance_id = Some(id);
            facts.row.lease_expiry = Some(Instant::Infinity);
        })
    };

    let locked = modified(row(Perspective, 5), |facts| {
        facts.cursor = Some(ProjectionCursorState {
            lock_instance_id: Some(OTHER),
            lock_expiry: Some(Instant::Infinity),
            ..ProjectionCursorState::default()
        });
    });

    for (facts, is_stalled) in [(leased(LIVE), false), (leased(GONE), true), (locked, false)] {
        let lane = diagnose_lane(Perspective, vec![facts], LaneCounts::default());
        let effects = lane
            .advice
            .remedies
            .iter()
            .map(|remedy| remedy.effect.clone());
        let texts: Vec<String> = effects
            .chain(lane.explanation())
            .chain([lane.summary])
            .collect();
        let text = texts.join("; ");
        assert!(text.contains("never expires"), "{text}");
        assert!(!text.contains("expires never"), "{text}");

        let (_, cause) = lane.subject.unwrap();
        assert_eq!(cause.is_stalled(), is_stalled, "{text}");
    }
}

#[test]
fn a_locked_cursor_names_its_holder_and_reason() {
    let why = |cursor: ProjectionCursorState| {
        let facts = modified(row(Perspective, 5), |facts| facts.cursor = Some(cursor));
        diagnose_lane(Perspective, vec![facts], LaneCounts::default())
            .explanation()
            .unwrap()
    };

    let locked = ProjectionCursorState {
        lock_instance_id: Some(OTHER),
        lock_expiry: Some(minutes_ahead(1)),
        lock_reason: Some("rewind".to_owned()),
        is_rewinding: true,
        rewind_flagged_at: None,
    };
    assert_eq!(
        why(locked.clone()),
        format!("Instance {OTHER} locked the cursor for rewind. A rewind was requested.")
    );

    let rewinding = ProjectionCursorState {
        is_rewinding: true,
        rewind_flagged_at: Some(minutes_ago(5)),
        ..ProjectionCursorState::default()
    };
    assert_eq!(why(rewinding), "A rewind was requested 5m ago.");
}

#[test]
fn a_schedule_that_is_late_is_not_said_to_fire_in_the_past() {
    let why = |next| {
        let facts = modified(row(Outbox, 5), |facts| {
            facts.row.scheduled_for = Some(Instant::Infinity);
            facts.row.at_most_once_schedule = Some("s".to_owned());
            facts.row.status = MessageStatus::FAILED;
            facts.occurrence = Some(ScheduleOccurrence {
                next_fire_at: Some(next),
                ..ScheduleOccurrence::default()
            });
        });

        diagnose_lane(Outbox, vec![facts], blockers(1))
            .explanation()
            .unwrap()
    };
    assert!(
        why(minutes_ahead(3)).ends_with("next due in 3m."),
        "{}",
        why(minutes_ahead(3))
    );
    assert!(
        why(minutes_ago(3)).ends_with("was due to fire again 3m ago."),
        "{}",
        why(minutes_ago(3))
    );
}

#[test]
fn a_delay_by_a_live_instance_is_not_called_a_refusal() {
    let owned = modified(row(Outbox, 5), |facts| {
        facts.owner = owned_by(LIVE, Some(minutes_ahead(5)));
    });
    let free = row(Outbox, 5);
    for facts in [owned, free] {
        let verdict = diagnose_lane(Outbox, vec![facts], waiting(1)).summary;
        assert!(
            !["does not", "won't", "will claim it"]
                .iter()
                .any(|words| verdict.contains(words)),
            "{verdict}"
        );
    }
}

#[test]
fn the_requested_message_is_described_when_it_is_not_first() {
    let head = scheduled(Outbox, 8, Instant::Infinity);
    let head_id = head.row.message_id;
    let requested = row(Outbox, 5);
    let id = requested.row.message_id;

    let counts = LaneCounts {
        followers: Some(1),
        ..blockers(1)
    };
    let state_of = |requested_id| {
        let facts = LaneFacts {
            requested_id: Some(requested_id),
            ..lane_facts(Outbox, vec![head.clone(), requested.clone()], counts)
        };

        diagnose_and_advise(facts, &circumstances()).requested_row_state
    };
    assert_eq!(
        state_of(id),
        Some(format!(
            "Message {id} (OrderPlaced) is waiting behind {head_id}."
        ))
    );
    assert_eq!(state_of(head_id), None);
}

#[test]
fn a_requested_message_gets_the_advice_unless_another_matters_more() {
    let parked = |minutes| scheduled(Inbox, minutes, Instant::Infinity);
    let subject_of = |rows: [RowFacts; 2]| {
        let ids = rows.each_ref().map(|facts| facts.row.message_id);
        let facts = LaneFacts {
            requested_id: Some(ids[1]),
            ..lane_facts(Inbox, rows.to_vec(), waiting(2))
        };
        let lane = diagnose(facts, &circumstances());
        let subject = lane.subject_row().unwrap().message_id;
        ids.iter().position(|id| *id == subject)
    };

    assert_eq!(subject_of([parked(8), parked(5)]), Some(1));
    assert_eq!(subject_of([parked(8), row(Inbox, 5)]), Some(0));
}

#[test]
fn a_service_that_cannot_dead_letter_is_not_said_to() {
    let mut circumstances = circumstances();
    circumstances.rules.can_dead_letter = false;

    for facts in [row(Outbox, 0), scheduled(Outbox, 8, minutes_ahead(4))] {
        let facts = modified(facts, |facts| {
            facts.row.attempts = 11;
            facts.retry_end.limit = AttemptLimit::Unlimited;
        });
        let facts = lane_facts(Outbox, vec![facts], waiting(1));
        let lane = diagnose_and_advise(facts, &circumstances);

        let text = format!(
            "{} {:?} {:?}",
            lane.summary, lane.reasons, lane.subject_label
        );
        assert!(!text.contains("dead-letter"), "{text}");
        assert!(!text.contains("no attempts left"), "{text}");
    }
}

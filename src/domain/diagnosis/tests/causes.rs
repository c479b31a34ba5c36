//! Tests which cause explains a single row.

use super::*;

#[track_caller]
fn assert_cause(table: WorkTable, expected: &str, change: impl FnOnce(&mut RowFacts)) {
    let facts = modified(row(table, 5), change);
    assert_eq!(cause_name(&facts, &circumstances()), expected, "{facts:?}");
}

#[test]
fn a_schedule_explains_why_a_row_waits() {
    assert_cause(Outbox, "retry-scheduled", |facts| {
        facts.row.scheduled_for = Some(minutes_ahead(1));
    });
    assert_cause(Outbox, "parked", |facts| {
        facts.row.scheduled_for = Some(Instant::Infinity);
    });
    assert_cause(Outbox, "at-most-once", |facts| {
        facts.row.scheduled_for = Some(Instant::Infinity);
        facts.row.at_most_once_schedule = Some("s".to_owned());
        facts.row.status = MessageStatus::FAILED;
    });
    assert_cause(Outbox, "coalescing", |facts| {
        facts.row.coalesce_group = Some("g".to_owned());
        facts.row.scheduled_for = Some(minutes_ahead(9));
    });
}

#[test]
fn a_lease_is_classified_by_its_instance_and_its_expiry() {
    for (expected, instance, expiry) in [
        ("live-lease", LIVE, Some(minutes_ahead(1))),
        ("dead-lease-instance-gone", GONE, Some(minutes_ahead(1))),
        (
            "dead-lease-instance-gone",
            Uuid::max(),
            Some(minutes_ahead(1)),
        ),
        ("dead-lease-not-reclaimed", GONE, Some(minutes_ago(1))),
        ("dead-lease-instance-alive", LIVE, Some(minutes_ago(1))),
        ("never-lease-without-end", LIVE, None),
    ] {
        assert_cause(Outbox, expected, |facts| {
            facts.row.instance_id = Some(instance);
            facts.row.lease_expiry = expiry;
        });
    }
}

#[test]
fn a_due_row_counts_as_unclaimed_after_the_usual_wait() {
    assert_eq!(cause_name(&row(Outbox, 0), &circumstances()), "not-blocked");
    assert_eq!(cause_name(&row(Outbox, 5), &circumstances()), "unclaimed");
    assert_cause(Outbox, "unclaimed-owned-by-another", |facts| {
        facts.owner = owned_by(LIVE, Some(minutes_ahead(1)));
    });
    assert_cause(Perspective, "unclaimed-owned-by-another", |facts| {
        facts.owner = owned_by(GONE, None);
    });
}

#[test]
fn a_row_without_its_state_partition_or_event_is_never_claimable() {
    assert_cause(Inbox, "never-state-missing", |facts| {
        facts.row.is_state_missing = true;
    });
    assert_cause(Perspective, "never-no-partition", |facts| {
        facts.row.partition_number = None;
    });
    assert_cause(Perspective, "never-event-missing", |facts| {
        facts.event = EventState::Missing;
    });
    assert_cause(Perspective, "never-event-unstamped", |facts| {
        facts.event = EventState::Unstamped;
    });
}

#[test]
fn a_locked_or_rewinding_cursor_holds_up_its_items() {
    assert_cause(Perspective, "cursor-locked", |facts| {
        facts.cursor = Some(ProjectionCursorState {
            lock_instance_id: Some(LIVE),
            lock_expiry: Some(minutes_ahead(1)),
            ..ProjectionCursorState::default()
        });
    });
    assert_cause(Perspective, "cursor-rewinding", |facts| {
        facts.cursor = Some(ProjectionCursorState {
            is_rewinding: true,
            ..ProjectionCursorState::default()
        });
    });
}

#[test]
fn a_finished_row_only_matters_if_it_is_a_scheduled_projection_item() {
    assert_cause(Perspective, "finished-but-scheduled", |facts| {
        facts.row.processed_at = Some(minutes_ago(1));
        facts.row.scheduled_for = Some(minutes_ahead(1));
    });
    assert_cause(Outbox, "not-blocked", |facts| {
        facts.row.processed_at = Some(minutes_ago(1));
    });
}

#[test]
fn the_cause_is_unknown_if_no_rule_explains_the_wait() {
    // With two instances, a negative partition number belongs to neither.
    let mut circumstances = circumstances();
    circumstances.instances.push(instance(OTHER, true));
    let facts = modified(row(Perspective, 5), |facts| {
        facts.row.partition_number = Some(-1);
    });
    assert_eq!(cause_name(&facts, &circumstances), "unknown", "{facts:?}");
}

#[test]
fn an_unstamped_event_gets_a_grace_period() {
    let unstamped = |minutes| {
        modified(row(Perspective, minutes), |facts| {
            facts.event = EventState::Unstamped;
        })
    };
    assert_eq!(cause_name(&unstamped(0), &circumstances()), "not-blocked");
    assert_eq!(
        cause_name(&unstamped(2), &circumstances()),
        "never-event-unstamped"
    );
}

#[test]
fn no_live_instance_is_a_cause_of_its_own() {
    let no_live_instances = ServiceCircumstances {
        instances: vec![instance(GONE, false)],
        ..circumstances()
    };
    assert_eq!(
        cause_name(&row(Outbox, 5), &no_live_instances),
        "unclaimed-no-instance"
    );
    assert_eq!(
        cause_name(&row(Outbox, 0), &no_live_instances),
        "unclaimed-no-instance"
    );
}

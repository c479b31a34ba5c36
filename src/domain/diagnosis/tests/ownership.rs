//! Tests which instances may claim a row, and what happens when its owner stops.

use super::*;

#[test]
fn a_split_inbox_row_without_stream_waits_for_the_owners_of_other_streams() {
    let facts = modified(row(Inbox, 5), |facts| facts.row.stream_id = None);
    let mut circumstances = circumstances();
    circumstances.rules.skips_streamless_rows = true;
    circumstances.stream_holders = [LIVE].into();
    assert_eq!(
        cause_name(&facts, &circumstances),
        "unclaimed",
        "an instance's own streams do not block it"
    );

    // Partition 0 is the share of the first instance, and the second owns a stream.
    circumstances.instances.push(instance(OTHER, true));
    circumstances.stream_holders = [OTHER].into();
    assert_eq!(cause_name(&facts, &circumstances), "never-no-stream");

    circumstances.rules.skips_streamless_rows = false;
    assert_eq!(cause_name(&facts, &circumstances), "unclaimed");
}

#[test]
fn a_stream_lease_excludes_others_from_outbox_and_inbox_until_it_expires() {
    let mut circumstances = circumstances();
    circumstances.instances.push(instance(OTHER, true));
    let claimers = |lease| {
        circumstances.claimers(&modified(row(Outbox, 5), |facts| {
            facts.owner = owned_by(OTHER, lease);
        }))
    };
    assert_eq!(claimers(Some(minutes_ahead(1))), [OTHER]);
    assert_eq!(
        claimers(Some(minutes_ago(1))),
        [LIVE, OTHER],
        "the owner, and whoever has the partition"
    );
    assert_eq!(
        claimers(None),
        [LIVE, OTHER],
        "no lease is written before September 2026"
    );

    let perspective = modified(row(Perspective, 5), |facts| {
        facts.owner = owned_by(OTHER, None);
    });
    assert_eq!(
        circumstances.claimers(&perspective),
        [OTHER],
        "ownership of projections ignores the lease"
    );
}

fn stopped_instance(id: Uuid, at: Instant) -> InstanceFacts {
    InstanceFacts {
        last_heartbeat_at: at,
        ..instance(id, false)
    }
}

/// Diagnoses a projection lane of three rows whose stream belongs to [`GONE`].
fn lane_owned_by_gone(
    circumstances: &ServiceCircumstances,
    change: impl FnOnce(&mut RowFacts),
) -> LaneDiagnosis {
    let facts = modified(row(Perspective, 5), |facts| {
        facts.owner = owned_by(GONE, None);
    });
    let facts = lane_facts(Perspective, vec![modified(facts, change)], waiting(3));
    diagnose_and_advise(facts, circumstances)
}

#[test]
fn an_instance_that_stopped_is_the_cause_until_it_should_have_been_removed() {
    let circumstances_with = |heartbeat, window| {
        let gone = InstanceFacts {
            liveness_window_seconds: window,
            ..stopped_instance(GONE, heartbeat)
        };

        ServiceCircumstances {
            instances: vec![instance(LIVE, true), gone],
            ..circumstances()
        }
    };

    // After 5 silent minutes an instance always counts as stopped, and maintenance runs within
    // another 10.
    for (heartbeat, window, freed_by) in [
        (minutes_ago(1), 30, Some(minutes_ahead(14))),
        (minutes_ago(14), 150, Some(minutes_ahead(1))),
        (minutes_ago(16), 150, None),
        (minutes_ago(16), 300, Some(minutes_ahead(4))),
    ] {
        let circumstances = circumstances_with(heartbeat, window);
        let lane = lane_owned_by_gone(&circumstances, |_| {});
        let (_, cause) = lane.subject.as_ref().unwrap();
        assert_eq!(
            (cause.next_change_at(), cause.is_stalled()),
            (freed_by, freed_by.is_none()),
            "{heartbeat:?} {window}"
        );
        assert_eq!(
            cause.name(),
            if freed_by.is_some() {
                "instance-stopped"
            } else {
                "unclaimed-owned-by-another"
            }
        );
        assert_eq!(
            remedy_names(&lane),
            ["wait"],
            "a healthy message is not offered for promotion"
        );
        assert_eq!(
            circumstances
                .instances_needing_no_operator()
                .contains(&GONE),
            freed_by.is_some()
        );
    }

    let lane = lane_owned_by_gone(&circumstances_with(minutes_ago(1), 30), |_| {});
    assert_eq!(
        lane.explanation().unwrap(),
        format!(
            "Instance {GONE} at h has sent no heartbeat for 1m. Another instance will take over \
             its streams in 14m at the latest."
        )
    );
    assert_eq!(lane.advice.remedies[0].claimable_count, Some(3));

    // Removing the instance frees its leases.
    let lane = lane_owned_by_gone(&circumstances_with(minutes_ago(6), 30), |facts| {
        facts.row.instance_id = Some(GONE);
        facts.row.lease_expiry = Some(minutes_ago(1));
    });
    assert_eq!(lane.subject.unwrap().1.name(), "instance-stopped");
}

#[test]
fn a_new_instance_gets_time_to_remove_the_stopped_ones() {
    let just_started = InstanceFacts {
        started_at: minutes_ago(2),
        ..instance(LIVE, true)
    };
    let circumstances = ServiceCircumstances {
        instances: vec![just_started, stopped_instance(GONE, minutes_ago(600))],
        ..circumstances()
    };
    assert_eq!(circumstances.upcoming_removal(GONE), Some(minutes_ahead(8)));
    assert_eq!(circumstances.upcoming_removal(LIVE), None);
    assert_eq!(
        circumstances.upcoming_removal(OTHER),
        None,
        "it is not registered"
    );
}

#[test]
fn without_live_instances_the_advice_is_to_start_the_service() {
    let no_live_instances = ServiceCircumstances {
        instances: vec![stopped_instance(GONE, minutes_ago(600))],
        ..circumstances()
    };
    let leased = |facts: &mut RowFacts| {
        facts.row.instance_id = Some(GONE);
        facts.row.lease_expiry = Some(minutes_ahead(1));
        facts.row.attempts = 1;
    };

    for lane in [
        lane_owned_by_gone(&no_live_instances, |_| {}),
        lane_owned_by_gone(&no_live_instances, leased),
    ] {
        let (_, cause) = lane.subject.as_ref().unwrap();
        assert_eq!(
            (cause.name(), cause.is_stalled()),
            ("unclaimed-no-instance", false)
        );
        assert_eq!(remedy_names(&lane), ["wait"]);
        assert!(
            lane.advice.remedies[0].effect.contains("start an instance"),
            "{:?}",
            lane.advice.remedies
        );
    }

    assert_eq!(no_live_instances.instances_needing_no_operator(), [GONE]);
    assert!(no_live_instances.stopped_instance_notes().is_empty());

    let suspect = lane_owned_by_gone(&no_live_instances, |facts| {
        leased(facts);
        facts.row.attempts = 5;
    });
    assert!(
        remedy_names(&suspect).contains(&"promote"),
        "the message may be what crashes the instances"
    );
}

#[test]
fn the_partition_map_overrides_other_ownership() {
    let cause_with = |instance_id, handover_deadline| {
        let facts = modified(row(Outbox, 5), |facts| {
            facts.owner = owned_by(LIVE, Some(minutes_ahead(5)));
            facts.partition = Some(PartitionOwner {
                instance_id,
                handover_deadline,
            });
        });
        let cause = diagnose_row(&facts, &circumstances());

        (cause.name(), cause.is_stalled())
    };
    assert_eq!(cause_with(Some(LIVE), None), ("unclaimed", false));
    assert_eq!(
        cause_with(Some(LIVE), Some(minutes_ago(2))),
        ("partition-handover-overdue", true)
    );
    assert_eq!(
        cause_with(Some(GONE), None),
        ("partition-without-owner", true)
    );
    assert_eq!(cause_with(None, None), ("partition-without-owner", true));

    let owned = |instance_id, overdue| OwnedPartitions {
        instance_id,
        count: 3,
        first: 7,
        overdue,
    };

    let problems = |partitions| {
        ServiceCircumstances {
            partitions,
            ..circumstances()
        }
        .service_problems(None)
    };
    assert!(problems(vec![owned(Some(LIVE), 0)]).is_empty());
    assert!(
        problems(vec![owned(None, 0), owned(Some(LIVE), 0)])[0]
            .starts_with("3 partitions (starting with 7) have no live owner")
    );
    assert!(problems(vec![owned(Some(LIVE), 1)])[0].contains("is late handing over 1 partition"));
}

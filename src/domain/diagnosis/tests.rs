//! Every cause and every table's rule, without a database.
#![allow(clippy::unwrap_used)]

use std::time::Duration;

use uuid::Uuid;

use super::*;
use crate::base::instant::Instant;
use crate::domain::judgement::Verdict;
use crate::domain::status::MessageStatus;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;

const OWN: Uuid = Uuid::from_u128(1);
const OTHER: Uuid = Uuid::from_u128(2);
const GONE: Uuid = Uuid::from_u128(9);

fn now() -> Instant {
    Instant::from_unix_micros(1_764_000_000_000_000)
}

fn ago(minutes: u64) -> Instant {
    now().saturating_sub(Duration::from_secs(minutes * 60))
}

fn ahead(minutes: u64) -> Instant {
    now().saturating_add(Duration::from_secs(minutes * 60))
}

fn instance(id: Uuid, live: bool) -> InstanceFacts {
    InstanceFacts {
        instance_id: id,
        host_name: "h".to_owned(),
        live,
        started_at: ago(120),
        last_heartbeat_at: if live { now() } else { ago(60) },
        liveness_window_seconds: 30,
    }
}

/// One instance that is alive, one that is not.
fn around() -> Circumstances {
    Circumstances {
        now: Some(now()),
        instances: vec![instance(OWN, true), instance(GONE, false)],
        perspective_partitions: true,
        ..Circumstances::default()
    }
}

/// An unleased row stored `minutes` ago. Newer rows have greater ids.
fn row(table: WorkTable, minutes: u64) -> RowFacts {
    let id = Uuid::from_u128(0x1000 - u128::from(minutes));
    let perspective = table == WorkTable::Perspective;
    RowFacts {
        in_several_tables: false,
        row: WorkRow {
            table,
            message_id: id,
            stream_id: Some(Uuid::from_u128(0xf1)),
            message_type: (!perspective).then(|| "Shop.OrderPlaced, Shop".to_owned()),
            destination: None,
            handler_name: None,
            perspective_name: perspective.then(|| "Orders".to_owned()),
            event_id: perspective.then_some(id),
            status: MessageStatus::from_bits(1),
            attempts: 0,
            failures: None,
            error: None,
            failure_reason: None,
            instance_id: None,
            lease_expiry: None,
            scheduled_for: None,
            created_at: ago(minutes),
            processed_at: None,
            partition_number: Some(0),
            coalesce_group: None,
            at_most_once: None,
            state_missing: false,
            is_unstored: false,
        },
        claimed_at: None,
        owner: None,
        partition: None,
        held_until: None,
        event: if perspective {
            EventState::Present
        } else {
            EventState::None
        },
        cursor: None,
        occurrence: None,
        parked_by: None,
    }
}

fn with(mut facts: RowFacts, change: impl FnOnce(&mut RowFacts)) -> RowFacts {
    change(&mut facts);
    facts
}

fn owned_by(id: Uuid, lease: Option<Instant>) -> Option<Owner> {
    Some(Owner {
        instance_id: id,
        lease_expiry: lease,
        connected: false,
    })
}

fn name(facts: &RowFacts, around: &Circumstances) -> &'static str {
    cause(facts, around).name()
}

fn lane(table: WorkTable, rows: Vec<RowFacts>, counts: Counts) -> Diagnosed {
    let perspective = rows
        .first()
        .and_then(|facts| facts.row.perspective_name.clone());
    diagnose(
        LaneFacts {
            lane: Lane { table, perspective },
            rows,
            counts,
            asked: None,
        },
        &around(),
        None,
    )
}

use WorkTable::{Inbox, Outbox, Perspective};

#[test]
fn each_cause_has_its_signs() {
    let around = around();
    let lease = |facts: &mut RowFacts, id, expiry| {
        facts.row.instance_id = Some(id);
        facts.row.lease_expiry = expiry;
    };

    for (expected, facts) in [
        (
            "retry-scheduled",
            with(row(Outbox, 5), |f| f.row.scheduled_for = Some(ahead(1))),
        ),
        (
            "parked",
            with(row(Outbox, 5), |f| {
                f.row.scheduled_for = Some(Instant::Infinity)
            }),
        ),
        (
            "at-most-once",
            with(row(Outbox, 5), |f| {
                f.row.scheduled_for = Some(Instant::Infinity);
                f.row.at_most_once = Some("s".to_owned());
                f.row.status = MessageStatus::FAILED;
            }),
        ),
        (
            "live-lease",
            with(row(Outbox, 5), |f| lease(f, OWN, Some(ahead(1)))),
        ),
        (
            "dead-lease-instance-gone",
            with(row(Outbox, 5), |f| lease(f, GONE, Some(ahead(1)))),
        ),
        (
            "dead-lease-instance-gone",
            with(row(Outbox, 5), |f| lease(f, Uuid::max(), Some(ahead(1)))),
        ),
        (
            "dead-lease-not-reclaimed",
            with(row(Outbox, 5), |f| lease(f, GONE, Some(ago(1)))),
        ),
        (
            "dead-lease-instance-alive",
            with(row(Outbox, 5), |f| lease(f, OWN, Some(ago(1)))),
        ),
        (
            "never-lease-without-end",
            with(row(Outbox, 5), |f| lease(f, OWN, None)),
        ),
        ("unclaimed", row(Outbox, 5)),
        ("not-blocked", row(Outbox, 0)),
        (
            "unclaimed-owned-by-another",
            with(row(Outbox, 5), |f| f.owner = owned_by(OWN, Some(ahead(1)))),
        ),
        (
            "unclaimed-owned-by-another",
            with(row(Perspective, 5), |f| f.owner = owned_by(GONE, None)),
        ),
        (
            "coalescing",
            with(row(Outbox, 5), |f| {
                f.row.coalesce_group = Some("g".to_owned());
                f.row.scheduled_for = Some(ahead(9));
            }),
        ),
        (
            "never-state-missing",
            with(row(Inbox, 5), |f| f.row.state_missing = true),
        ),
        (
            "never-no-partition",
            with(row(Perspective, 5), |f| f.row.partition_number = None),
        ),
        (
            "never-event-missing",
            with(row(Perspective, 5), |f| f.event = EventState::Missing),
        ),
        (
            "never-event-unstamped",
            with(row(Perspective, 5), |f| f.event = EventState::Unstamped),
        ),
        (
            "cursor-locked",
            with(row(Perspective, 5), |f| {
                f.cursor = Some(Cursor {
                    lock_instance_id: Some(OWN),
                    lock_expiry: Some(ahead(1)),
                    ..Cursor::default()
                });
            }),
        ),
        (
            "cursor-rewinding",
            with(row(Perspective, 5), |f| {
                f.cursor = Some(Cursor {
                    rewinding: true,
                    ..Cursor::default()
                })
            }),
        ),
        (
            "finished-but-scheduled",
            with(row(Perspective, 5), |f| {
                f.row.processed_at = Some(ago(1));
                f.row.scheduled_for = Some(ahead(1));
            }),
        ),
        (
            "not-blocked",
            with(row(Outbox, 5), |f| f.row.processed_at = Some(ago(1))),
        ),
        (
            "unknown",
            with(row(Perspective, 5), |f| f.row.partition_number = Some(-1)),
        ),
    ] {
        // With two instances a partition below zero belongs to neither.
        let mut around = around.clone();
        if expected == "unknown" {
            around.instances.push(instance(OTHER, true));
        }
        assert_eq!(name(&facts, &around), expected, "{facts:?}");
    }
}

#[test]
fn an_unstamped_event_gets_a_grace_period() {
    let unstamped = |minutes| {
        with(row(Perspective, minutes), |f| {
            f.event = EventState::Unstamped
        })
    };
    assert_eq!(name(&unstamped(0), &around()), "not-blocked");
    assert_eq!(name(&unstamped(2), &around()), "never-event-unstamped");
}

#[test]
fn an_outbox_row_without_stream_blocks_nothing() {
    let alone = with(row(Outbox, 5), |f| {
        f.row.stream_id = None;
        f.row.scheduled_for = Some(Instant::Infinity);
    });
    assert!(!blocks(&alone.row, &around()));
    assert_eq!(
        lane(Outbox, vec![alone], Counts::default()).standing,
        Standing::Stalled
    );
}

#[test]
fn nobody_alive_is_a_cause_of_its_own() {
    let nobody = Circumstances {
        instances: vec![instance(GONE, false)],
        ..around()
    };
    assert_eq!(name(&row(Outbox, 5), &nobody), "unclaimed-no-instance");
    assert_eq!(name(&row(Outbox, 0), &nobody), "unclaimed-no-instance");
}

#[test]
fn a_split_inbox_row_without_stream_waits_for_the_owners_of_other_streams() {
    let facts = with(row(Inbox, 5), |f| f.row.stream_id = None);
    let mut around = Circumstances {
        split_inbox: true,
        ..around()
    };
    around.stream_holders = [OWN].into();
    assert_eq!(
        name(&facts, &around),
        "unclaimed",
        "its own streams do not hinder the one instance"
    );

    // Partition 0 is the share of the first instance, and the second owns a stream.
    around.instances.push(instance(OTHER, true));
    around.stream_holders = [OTHER].into();
    assert_eq!(name(&facts, &around), "never-no-stream");

    around.split_inbox = false;
    assert_eq!(name(&facts, &around), "unclaimed");
}

#[test]
fn a_stream_lease_keeps_others_off_outbox_and_inbox_only_while_it_runs() {
    let mut around = around();
    around.instances.push(instance(OTHER, true));
    let claimers =
        |lease| around.claimers(&with(row(Outbox, 5), |f| f.owner = owned_by(OTHER, lease)));
    assert_eq!(claimers(Some(ahead(1))), [OTHER]);
    assert_eq!(
        claimers(Some(ago(1))),
        [OWN, OTHER],
        "the owner, and whoever has the partition"
    );
    assert_eq!(
        claimers(None),
        [OWN, OTHER],
        "no lease is written before September 2026"
    );

    let perspective = with(row(Perspective, 5), |f| f.owner = owned_by(OTHER, None));
    assert_eq!(
        around.claimers(&perspective),
        [OTHER],
        "ownership of projections ignores the lease"
    );
}

#[test]
fn outbox_blocks_by_schedule_alone() {
    let blocking = |change: fn(&mut RowFacts)| blocks(&with(row(Outbox, 5), change).row, &around());
    assert!(blocking(|f| f.row.scheduled_for = Some(ahead(1))));
    assert!(blocking(|f| f.row.scheduled_for = Some(Instant::Infinity)));
    assert!(!blocking(|f| f.row.scheduled_for = Some(ago(1))));
    assert!(!blocking(|f| {
        f.row.instance_id = Some(OWN);
        f.row.lease_expiry = Some(ahead(1));
    }));
    assert!(!blocking(|f| {
        f.row.scheduled_for = Some(ahead(1));
        f.row.coalesce_group = Some("g".to_owned());
    }));
    assert!(!blocking(|f| {
        f.row.scheduled_for = Some(ahead(1));
        f.row.processed_at = Some(ago(1));
    }));
}

#[test]
fn perspective_blocks_by_lease_or_schedule_even_when_finished() {
    let blocking =
        |change: fn(&mut RowFacts)| blocks(&with(row(Perspective, 5), change).row, &around());
    assert!(blocking(|f| {
        f.row.instance_id = Some(OWN);
        f.row.lease_expiry = Some(ahead(1));
    }));
    assert!(!blocking(|f| {
        f.row.instance_id = Some(OWN);
        f.row.lease_expiry = Some(ago(1));
    }));
    assert!(blocking(|f| {
        f.row.scheduled_for = Some(ahead(1));
        f.row.processed_at = Some(ago(1));
    }));
}

#[test]
fn nothing_blocks_an_inbox() {
    let parked = with(row(Inbox, 9), |f| {
        f.row.scheduled_for = Some(Instant::Infinity)
    });
    assert!(!blocks(&parked.row, &around()));

    let lane = lane(
        Inbox,
        vec![row(Inbox, 5), parked.clone()],
        Counts {
            waiting: Some(2),
            ..Counts::default()
        },
    );
    assert!(!lane.blocks);
    assert_eq!(lane.subject.as_ref().unwrap().0, parked);
    assert!(
        lane.verdict.contains("other messages bypass"),
        "{}",
        lane.verdict
    );
}

#[test]
fn the_head_is_the_earliest_row_that_blocks() {
    let head = with(row(Outbox, 8), |f| f.row.scheduled_for = Some(ahead(1)));
    let next = with(row(Outbox, 3), |f| {
        f.row.scheduled_for = Some(Instant::Infinity)
    });

    let counts = Counts {
        waiting: Some(5),
        blockers: 2,
        followers: Some(3),
        freed: Some(1),
        oldest_follower_at: Some(ago(6)),
        ahead: Some(1),
    };

    let lane = lane(
        Outbox,
        vec![next.clone(), row(Outbox, 6), row(Outbox, 9), head.clone()],
        counts,
    );
    assert_eq!(lane.standing, Standing::Blocked);
    assert_eq!(lane.subject.as_ref().unwrap().0, head);
    assert_eq!(lane.further.len(), 1);
    assert_eq!(lane.further[0].0, next);
    assert!(
        lane.notes[0].starts_with("1 message ahead of it is not blocked"),
        "{:?}",
        lane.notes
    );

    let remedies: Vec<_> = lane
        .remedies
        .iter()
        .map(|r| (r.name, r.claimable, r.still_blocked_by, r.command.is_some()))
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
        lane.remedies[2]
            .effect
            .ends_with("1 more is still blocking"),
        "{}",
        lane.remedies[2].effect
    );
}

#[test]
fn projections_go_by_the_event_not_by_time() {
    // This row was stored earlier, but its event is later.
    let late = with(row(Perspective, 9), |f| f.row.event_id = Some(Uuid::max()));
    let late = with(late, |f| f.row.scheduled_for = Some(ahead(1)));
    let head = with(row(Perspective, 5), |f| {
        f.row.scheduled_for = Some(ahead(1))
    });
    let lane = lane(Perspective, vec![late, head.clone()], Counts::default());
    assert_eq!(lane.subject.unwrap().0, head);
}

#[test]
fn other_blockers_are_a_lower_bound_for_uncounted_followers() {
    let head = with(row(Outbox, 8), |f| {
        f.row.scheduled_for = Some(Instant::Infinity)
    });
    let lane = lane(
        Outbox,
        vec![head],
        Counts {
            blockers: 4,
            ..Counts::default()
        },
    );
    assert_eq!(lane.followers(), (3, false));
    assert!(
        lane.verdict.contains("at least 3 messages"),
        "{}",
        lane.verdict
    );

    let promote = lane
        .remedies
        .iter()
        .find(|remedy| remedy.name == "promote")
        .unwrap();
    assert_eq!(promote.claimable, None);
}

#[test]
fn a_lane_that_could_not_be_searched_is_not_called_clear() {
    let lane = lane(Outbox, Vec::new(), Counts::default());
    assert_eq!(lane.standing, Standing::Unknown);
}

#[test]
fn remedies_are_whole_commands() {
    let head = with(row(Outbox, 8), |f| {
        f.row.scheduled_for = Some(Instant::Infinity);
        f.row.at_most_once = Some("s".to_owned());
        f.row.attempts = 10;
    });
    let id = head.row.message_id;

    let facts = LaneFacts {
        lane: Lane {
            table: Outbox,
            perspective: None,
        },
        rows: vec![head],
        counts: Counts {
            blockers: 1,
            followers: Some(0),
            freed: Some(0),
            ..Counts::default()
        },
        asked: None,
    };
    let lane = diagnose(facts, &around(), None);
    let commands: Vec<_> = lane
        .remedies
        .into_iter()
        .filter_map(|remedy| remedy.command)
        .collect();
    assert_eq!(
        commands,
        [
            format!("whizbang retry {id} --reset-attempts --break-at-most-once --reason '..'"),
            format!("whizbang promote {id} --reason '..'"),
        ]
    );
}

#[test]
fn the_lease_of_a_live_instance_is_stolen_whatever_the_cause() {
    let lane_with = |schedule, expiry| {
        let head = with(row(Outbox, 8), |f| {
            f.row.scheduled_for = schedule;
            f.row.instance_id = Some(OWN);
            f.row.lease_expiry = expiry;
        });

        lane(
            Outbox,
            vec![head],
            Counts {
                blockers: 1,
                ..Counts::default()
            },
        )
    };

    for (schedule, expiry) in [
        (Some(Instant::Infinity), Some(ahead(1))),
        (Some(ahead(9)), Some(ahead(1))),
        (None, None),
    ] {
        let lane = lane_with(schedule, expiry);
        for command in lane
            .remedies
            .iter()
            .filter_map(|remedy| remedy.command.as_ref())
        {
            assert!(command.contains(" --steal"), "{command}");
        }

        let release = lane
            .remedies
            .iter()
            .find(|remedy| remedy.name == "release")
            .unwrap();
        assert_eq!(
            release.effect == "refused: it is leased to a live instance",
            expiry.is_some(),
            "{release:?}"
        );
    }

    let expired = lane_with(Some(Instant::Infinity), Some(ago(1)));
    assert!(expired.remedies.iter().all(|remedy| {
        remedy
            .command
            .as_ref()
            .is_none_or(|command| !command.contains("--steal"))
    }));
}

#[test]
fn parking_a_row_without_a_stream_freezes_nothing() {
    let head = with(row(Outbox, 8), |f| {
        f.row.stream_id = None;
        f.row.scheduled_for = Some(ahead(9));
    });
    let lane = lane(
        Outbox,
        vec![head],
        Counts {
            blockers: 1,
            ..Counts::default()
        },
    );

    let park = lane
        .remedies
        .iter()
        .find(|remedy| remedy.name == "park")
        .unwrap();
    assert_eq!(
        park.effect,
        "it waits until you unpark it; it blocks no other messages"
    );
}

#[test]
fn a_row_that_no_claim_finishes_is_only_promoted_or_parked() {
    let facts = with(row(Perspective, 5), |f| f.event = EventState::Missing);
    let lane = lane(
        Perspective,
        vec![facts],
        Counts {
            waiting: Some(1),
            ..Counts::default()
        },
    );
    assert_eq!(lane.standing, Standing::Stalled);

    let with_command: Vec<_> = lane
        .remedies
        .iter()
        .filter(|remedy| remedy.command.is_some())
        .map(|remedy| remedy.name)
        .collect();
    assert_eq!(with_command, ["promote", "park"]);
}

#[test]
fn a_finished_row_has_no_verb() {
    let facts = with(row(Perspective, 5), |f| {
        f.row.processed_at = Some(ago(1));
        f.row.scheduled_for = Some(Instant::Infinity);
    });
    let lane = lane(
        Perspective,
        vec![facts],
        Counts {
            blockers: 1,
            ..Counts::default()
        },
    );
    assert_eq!(lane.remedies.len(), 1);
    assert!(lane.remedies[0].command.is_none());
}

#[test]
fn a_lane_that_moves_needs_no_remedy() {
    let lane = lane(
        Outbox,
        vec![row(Outbox, 0)],
        Counts {
            waiting: Some(1),
            ..Counts::default()
        },
    );
    assert_eq!(lane.standing, Standing::Moving);
    assert!(lane.remedies.is_empty());
    assert_eq!(lane.verdict.split(':').next(), Some("outbox is not stuck"));
}

#[test]
fn where_the_service_keeps_no_dead_letters_none_is_promised() {
    let head = with(row(Outbox, 8), |f| {
        f.row.scheduled_for = Some(ahead(4));
        f.row.attempts = 11;
    });
    let advice_for = |promotion| {
        let facts = LaneFacts {
            lane: Lane {
                table: Outbox,
                perspective: None,
            },
            rows: vec![head.clone()],
            counts: Counts {
                blockers: 1,
                followers: Some(9),
                freed: Some(9),
                ..Counts::default()
            },
            asked: None,
        };

        let lane = diagnose(
            facts,
            &Circumstances {
                promotion,
                ..around()
            },
            None,
        );

        let wait = lane
            .remedies
            .iter()
            .find(|remedy| remedy.name == "wait")
            .unwrap()
            .clone();

        (
            lane.notes.join("; ").contains("dead-letter"),
            wait.claimable,
            wait.effect,
        )
    };
    let (noted, claimable, effect) = advice_for(Promotion::Ready);
    assert_eq!((noted, claimable), (true, Some(9)));
    assert_eq!(
        effect,
        "in 4m the service dead-letters it without running it (after 10 attempts by default); 9 \
         messages behind it can run"
    );

    let (noted, claimable, effect) = advice_for(Promotion::Impossible);
    assert_eq!((noted, claimable), (false, Some(10)));
    assert!(effect.starts_with("it runs in 4m"), "{effect}");
}

#[test]
fn a_lease_or_lock_without_end_never_runs_out() {
    let leased = |id| {
        with(row(Perspective, 5), |f| {
            f.row.instance_id = Some(id);
            f.row.lease_expiry = Some(Instant::Infinity);
        })
    };

    let locked = with(row(Perspective, 5), |f| {
        f.cursor = Some(Cursor {
            lock_instance_id: Some(OTHER),
            lock_expiry: Some(Instant::Infinity),
            ..Cursor::default()
        });
    });

    for (facts, stalls) in [(leased(OWN), false), (leased(GONE), true), (locked, false)] {
        let lane = lane(Perspective, vec![facts], Counts::default());
        let effects = lane.remedies.iter().map(|remedy| remedy.effect.clone());
        let texts: Vec<String> = effects.chain(lane.why).chain([lane.verdict]).collect();
        let text = texts.join("; ");
        assert!(
            text.contains("never expires") && !text.contains("expires never"),
            "{text}"
        );

        let (_, cause) = lane.subject.unwrap();
        assert_eq!(cause.stalls(), stalls, "{text}");
    }
}

#[test]
fn a_held_cursor_says_by_whom_and_what_for() {
    let why = |cursor: Cursor| {
        let facts = with(row(Perspective, 5), |f| f.cursor = Some(cursor));
        lane(Perspective, vec![facts], Counts::default())
            .why
            .unwrap()
    };

    let held = Cursor {
        lock_instance_id: Some(OTHER),
        lock_expiry: Some(ahead(1)),
        lock_reason: Some("rewind".to_owned()),
        rewinding: true,
        rewind_flagged_at: None,
    };
    assert_eq!(
        why(held.clone()),
        format!("{OTHER} holds its lock for rewind; a rewind was requested")
    );

    let asked = Cursor {
        rewinding: true,
        rewind_flagged_at: Some(ago(5)),
        ..Cursor::default()
    };
    assert_eq!(why(asked), "a rewind was requested 5m ago");
}

#[test]
fn a_schedule_that_is_late_is_not_said_to_fire_in_the_past() {
    let why = |next| {
        let facts = with(row(Outbox, 5), |f| {
            f.row.scheduled_for = Some(Instant::Infinity);
            f.row.at_most_once = Some("s".to_owned());
            f.row.status = MessageStatus::FAILED;
            f.occurrence = Some(Occurrence {
                next_fire_at: Some(next),
                ..Occurrence::default()
            });
        });

        lane(
            Outbox,
            vec![facts],
            Counts {
                blockers: 1,
                ..Counts::default()
            },
        )
        .why
        .unwrap()
    };
    assert!(
        why(ahead(3)).ends_with("next due in 3m"),
        "{}",
        why(ahead(3))
    );
    assert!(
        why(ago(3)).ends_with("was due to fire again 3m ago"),
        "{}",
        why(ago(3))
    );
}

#[test]
fn a_delay_by_a_live_instance_is_not_called_a_refusal() {
    let owned = with(row(Outbox, 5), |f| f.owner = owned_by(OWN, Some(ahead(5))));
    let free = row(Outbox, 5);
    for facts in [owned, free] {
        let verdict = lane(
            Outbox,
            vec![facts],
            Counts {
                waiting: Some(1),
                ..Counts::default()
            },
        )
        .verdict;
        assert!(
            !["does not", "won't", "will claim it"]
                .iter()
                .any(|words| verdict.contains(words)),
            "{verdict}"
        );
    }
}

fn last_heard_of(id: Uuid, at: Instant) -> InstanceFacts {
    InstanceFacts {
        last_heartbeat_at: at,
        ..instance(id, false)
    }
}

fn owned(around: &Circumstances, change: impl FnOnce(&mut RowFacts)) -> Diagnosed {
    let facts = with(row(Perspective, 5), |f| f.owner = owned_by(GONE, None));
    let lane = Lane {
        table: Perspective,
        perspective: Some("Orders".to_owned()),
    };
    let counts = Counts {
        waiting: Some(3),
        ..Counts::default()
    };

    diagnose(
        LaneFacts {
            lane,
            rows: vec![with(facts, change)],
            counts,
            asked: None,
        },
        around,
        None,
    )
}

fn offered(lane: &Diagnosed) -> Vec<&'static str> {
    lane.remedies.iter().map(|remedy| remedy.name).collect()
}

#[test]
fn an_instance_that_stopped_is_the_cause_until_it_should_have_been_removed() {
    let at = |heartbeat, window| {
        let gone = InstanceFacts {
            liveness_window_seconds: window,
            ..last_heard_of(GONE, heartbeat)
        };

        Circumstances {
            instances: vec![instance(OWN, true), gone],
            ..around()
        }
    };

    // After 5 silent minutes an instance always counts as stopped, and maintenance runs within
    // another 10.
    for (heartbeat, window, freed) in [
        (ago(1), 30, Some(ahead(14))),
        (ago(14), 150, Some(ahead(1))),
        (ago(16), 150, None),
        (ago(16), 300, Some(ahead(4))),
    ] {
        let around = at(heartbeat, window);
        let lane = owned(&around, |_| {});
        let (_, cause) = lane.subject.as_ref().unwrap();
        assert_eq!(
            (cause.next_at(), cause.stalls()),
            (freed, freed.is_none()),
            "{heartbeat:?} {window}"
        );
        assert_eq!(
            cause.name(),
            if freed.is_some() {
                "instance-stopped"
            } else {
                "unclaimed-owned-by-another"
            }
        );
        assert_eq!(
            offered(&lane),
            ["wait"],
            "a healthy message is no dead letter"
        );
        assert_eq!(
            around.instances_needing_no_operator().contains(&GONE),
            freed.is_some()
        );
    }

    let lane = owned(&at(ago(1), 30), |_| {});
    assert_eq!(
        lane.why.unwrap(),
        format!(
            "instance {GONE} at h has sent no heartbeat for 1m; another instance will take over \
             its streams in 14m at the latest"
        )
    );
    assert_eq!(lane.remedies[0].claimable, Some(3));

    // Removing the instance frees its leases.
    let lane = owned(&at(ago(6), 30), |f| {
        f.row.instance_id = Some(GONE);
        f.row.lease_expiry = Some(ago(1));
    });
    assert_eq!(lane.subject.unwrap().1.name(), "instance-stopped");
}

#[test]
fn an_instance_that_has_just_started_has_its_time_to_remove_the_others() {
    let young = InstanceFacts {
        started_at: ago(2),
        ..instance(OWN, true)
    };
    let around = Circumstances {
        instances: vec![young, last_heard_of(GONE, ago(600))],
        ..around()
    };
    assert_eq!(around.freed_by(GONE), Some(ahead(8)));
    assert_eq!(around.freed_by(OWN), None);
    assert_eq!(around.freed_by(OTHER), None, "it is not registered");
}

#[test]
fn without_live_instances_the_advice_is_to_start_the_service() {
    let nobody = Circumstances {
        instances: vec![last_heard_of(GONE, ago(600))],
        ..around()
    };
    let leased = |f: &mut RowFacts| {
        f.row.instance_id = Some(GONE);
        f.row.lease_expiry = Some(ahead(1));
        f.row.attempts = 1;
    };

    for lane in [owned(&nobody, |_| {}), owned(&nobody, leased)] {
        let (_, cause) = lane.subject.as_ref().unwrap();
        assert_eq!(
            (cause.name(), cause.stalls()),
            ("unclaimed-no-instance", false)
        );
        assert_eq!(offered(&lane), ["wait"]);
        assert!(
            lane.remedies[0].effect.contains("start an instance"),
            "{:?}",
            lane.remedies
        );
    }

    assert_eq!(nobody.instances_needing_no_operator(), [GONE]);
    assert!(nobody.stopped().is_empty());

    let suspect = owned(&nobody, |f| {
        leased(f);
        f.row.attempts = 5;
    });
    assert!(
        offered(&suspect).contains(&"promote"),
        "it may be what ends the instances"
    );
}

#[test]
fn a_row_that_waits_to_be_grouped_blocks_where_the_era_says_so() {
    let head = with(row(Outbox, 8), |f| {
        f.row.coalesce_group = Some("daily".to_owned());
        f.row.scheduled_for = Some(ahead(4));
    });

    for grouped_rows_block in [true, false] {
        let around = Circumstances {
            grouped_rows_block,
            ..around()
        };

        let facts = LaneFacts {
            lane: Lane {
                table: Outbox,
                perspective: None,
            },
            rows: vec![head.clone(), row(Outbox, 5)],
            counts: Counts {
                waiting: Some(1),
                ..Counts::default()
            },
            asked: None,
        };
        let lane = diagnose(facts, &around, None);
        assert_eq!(
            lane.standing == Standing::Blocked,
            grouped_rows_block,
            "{}",
            lane.verdict
        );

        // The schedule belongs to the group, so the row needs no parking and resumes by itself.
        let parks = lane
            .remedies
            .iter()
            .any(|remedy| remedy.name == "park" && remedy.command.is_some());
        assert!(!grouped_rows_block || !parks, "{:?}", lane.remedies);
        assert!(
            !lane.verdict.contains("needs attention"),
            "{}",
            lane.verdict
        );
    }
}

#[test]
fn an_event_without_a_commit_sequence_delays_its_followers() {
    let held = with(row(Outbox, 8), |f| {
        // A worker takes it again and again meanwhile.
        f.row.instance_id = Some(OWN);
        f.row.lease_expiry = Some(ahead(1));
        f.row.attempts = 7;
        f.held_until = Some(ahead(30));
    });

    let lane = lane(
        Outbox,
        vec![row(Outbox, 9), held, row(Outbox, 5), row(Outbox, 4)],
        Counts {
            waiting: Some(4),
            ..Counts::default()
        },
    );
    assert_eq!(
        (lane.standing, lane.followers()),
        (Standing::Blocked, (2, true))
    );
    assert_eq!(
        lane.subject.as_ref().unwrap().1.name(),
        "awaits-commit-sequence"
    );

    // The message is healthy and needs no remedy.
    assert_eq!(offered(&lane), ["wait"]);
    assert!(
        lane.remedies[0]
            .effect
            .contains("2 messages behind it can run"),
        "{:?}",
        lane.remedies
    );

    let young = with(row(Outbox, 0), |f| f.held_until = Some(ahead(30)));
    assert_eq!(
        name(&young, &around()),
        "not-blocked",
        "a stamp takes a moment"
    );
}

#[test]
fn the_partition_map_overrides_other_ownership() {
    let named = |instance_id, handover_deadline| {
        let facts = with(row(Outbox, 5), |f| {
            f.owner = owned_by(OWN, Some(ahead(5)));
            f.partition = Some(PartitionOwner {
                instance_id,
                handover_deadline,
            });
        });
        let cause = cause(&facts, &around());

        (cause.name(), cause.stalls())
    };
    assert_eq!(named(Some(OWN), None), ("unclaimed", false));
    assert_eq!(
        named(Some(OWN), Some(ago(2))),
        ("partition-handover-overdue", true)
    );
    assert_eq!(named(Some(GONE), None), ("partition-without-owner", true));
    assert_eq!(named(None, None), ("partition-without-owner", true));

    let owned = |instance_id, overdue| Partitions {
        instance_id,
        count: 3,
        first: 7,
        overdue,
    };

    let hindrances = |partitions| {
        Circumstances {
            partitions,
            ..around()
        }
        .hindrances(None)
    };
    assert!(hindrances(vec![owned(Some(OWN), 0)]).is_empty());
    assert!(
        hindrances(vec![owned(None, 0), owned(Some(OWN), 0)])[0]
            .starts_with("3 partitions (starting with 7) have no live owner")
    );
    assert!(hindrances(vec![owned(Some(OWN), 1)])[0].contains("is late handing over 1 partition"));
}

#[test]
fn the_remedy_that_fits_the_verdict_on_the_error_comes_first() {
    let first = |schedule, verdict| {
        let head = with(row(Outbox, 8), |f| {
            f.row.scheduled_for = Some(schedule);
            f.row.status = MessageStatus::FAILED;
        });
        let mut lane = lane(
            Outbox,
            vec![head],
            Counts {
                blockers: 1,
                ..Counts::default()
            },
        );
        lane.advise(verdict);
        lane.remedies[0].name
    };

    for (schedule, verdict, expected) in [
        (ahead(4), Some(Verdict::Retry), "wait"),
        (ahead(4), Some(Verdict::Quarantine), "promote"),
        (ahead(4), None, "wait"),
        (Instant::Infinity, Some(Verdict::Retry), "retry"),
        (Instant::Infinity, Some(Verdict::Compensate), "promote"),
        (Instant::Infinity, None, "retry"),
    ] {
        assert_eq!(
            first(schedule, verdict),
            expected,
            "{schedule:?} {verdict:?}"
        );
    }
}

#[test]
fn the_requested_message_is_described_when_it_is_not_first() {
    let head = with(row(Outbox, 8), |f| {
        f.row.scheduled_for = Some(Instant::Infinity)
    });
    let first = head.row.message_id;
    let asked = row(Outbox, 5);
    let id = asked.row.message_id;

    let answer_for = |asked_for| {
        let facts = LaneFacts {
            lane: Lane {
                table: Outbox,
                perspective: None,
            },
            rows: vec![head.clone(), asked.clone()],
            counts: Counts {
                blockers: 1,
                followers: Some(1),
                ..Counts::default()
            },
            asked: Some(asked_for),
        };

        diagnose(facts, &around(), None).asked
    };
    assert_eq!(
        answer_for(id),
        Some(format!(
            "{id} (OrderPlaced) is waiting behind {first} and can run once that message no longer \
             blocks it"
        ))
    );
    assert_eq!(answer_for(first), None);
}

#[test]
fn no_retry_is_promised_after_the_last_attempt() {
    let spent = with(row(Outbox, 8), |f| f.row.attempts = 11);
    let facts = LaneFacts {
        lane: Lane {
            table: Outbox,
            perspective: None,
        },
        rows: vec![spent],
        counts: Counts {
            blockers: 1,
            ..Counts::default()
        },
        asked: None,
    };

    let lane = diagnose(
        facts,
        &Circumstances {
            promotion: Promotion::Ready,
            ..around()
        },
        None,
    );
    assert!(
        lane.verdict.contains("has no attempts left"),
        "{}",
        lane.verdict
    );
    assert!(!lane.verdict.contains("is ready"), "{}", lane.verdict);

    let retry = lane
        .remedies
        .iter()
        .find(|remedy| remedy.name == "retry")
        .unwrap();
    assert!(
        retry.command.as_ref().unwrap().contains("--reset-attempts"),
        "{retry:?}"
    );
}

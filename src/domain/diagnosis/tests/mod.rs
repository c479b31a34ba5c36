//! Fixtures for the diagnosis tests.
#![allow(clippy::unwrap_used)]

mod blocking;
mod causes;
mod ownership;
mod remedies;
mod wording;

use std::time::Duration;

use uuid::Uuid;

use super::*;
use crate::base::instant::Instant;
use crate::domain::attempt_limit::{AttemptLimit, RetryEnd};
use crate::domain::row_wait::{RecordedWait, RowWait};
use crate::domain::status::MessageStatus;
use crate::domain::tables::WorkTable::{self, Inbox, Outbox, Perspective};
use crate::domain::work_row::WorkRow;

const LIVE: Uuid = Uuid::from_u128(1);
const OTHER: Uuid = Uuid::from_u128(2);
pub(super) const GONE: Uuid = Uuid::from_u128(9);

fn now() -> Instant {
    Instant::from_unix_micros(1_764_000_000_000_000)
}

pub(super) fn minutes_ago(minutes: u64) -> Instant {
    now().saturating_sub(Duration::from_secs(minutes * 60))
}

pub(super) fn minutes_ahead(minutes: u64) -> Instant {
    now().saturating_add(Duration::from_secs(minutes * 60))
}

fn instance(id: Uuid, live: bool) -> InstanceFacts {
    InstanceFacts {
        instance_id: id,
        host_name: "h".to_owned(),
        live,
        has_stopped: false,
        is_probably_dead: false,
        started_at: minutes_ago(120),
        last_heartbeat_at: if live { now() } else { minutes_ago(60) },
        liveness_window_seconds: 30,
    }
}

/// A service with one live instance and one dead one.
pub(super) fn circumstances() -> ServiceCircumstances {
    ServiceCircumstances {
        now: Some(now()),
        instances: vec![instance(LIVE, true), instance(GONE, false)],
        ..ServiceCircumstances::default()
    }
}

/// An unleased row stored `minutes` ago. Newer rows have greater ids.
pub(super) fn row(table: WorkTable, minutes: u64) -> RowFacts {
    let id = Uuid::from_u128(0x1000 - u128::from(minutes));
    let is_projection = table == WorkTable::Perspective;
    RowFacts {
        is_in_several_tables: false,
        retry_end: RetryEnd::default(),
        row: WorkRow {
            table,
            message_id: id,
            stream_id: Some(Uuid::from_u128(0xf1)),
            message_type: (!is_projection).then(|| "Shop.OrderPlaced, Shop".to_owned()),
            destination: None,
            handler_name: None,
            perspective_name: is_projection.then(|| "Orders".to_owned()),
            event_id: is_projection.then_some(id),
            status: MessageStatus::from_bits(1),
            attempts: 0,
            failures: None,
            error: None,
            failure_reason: None,
            instance_id: None,
            lease_expiry: None,
            scheduled_for: None,
            created_at: minutes_ago(minutes),
            processed_at: None,
            partition_number: Some(0),
            coalesce_group: None,
            at_most_once_schedule: None,
            is_state_missing: false,
            is_unstored: false,
            line: None,
            awaited_lock: None,
            lets_followers_pass: false,
            has_false_error: false,
        },
        claimed_at: None,
        is_idle_work: false,
        owner: None,
        partition: None,
        stamp_deadline: None,
        event: if is_projection {
            EventState::Present
        } else {
            EventState::None
        },
        cursor: None,
        position: None,
        is_passed: false,
        occurrence: None,
        wait: RowWait {
            due_since: Some(minutes_ago(minutes)),
            ..RowWait::default()
        },
        parked_by: None,
        earlier_parks: Vec::new(),
        lost_park: None,
        lost_park_end: None,
        has_weak_park: false,
    }
}

pub(super) fn modified(mut facts: RowFacts, change: impl FnOnce(&mut RowFacts)) -> RowFacts {
    change(&mut facts);
    facts.wait = RowWait::new(&facts.row, RecordedWait::default(), minutes_ago(0));
    facts
}

fn owned_by(id: Uuid, lease: Option<Instant>) -> Option<StreamOwner> {
    Some(StreamOwner {
        instance_id: id,
        lease_expiry: lease,
        is_connected: false,
    })
}

fn cause_name(facts: &RowFacts, circumstances: &ServiceCircumstances) -> &'static str {
    diagnose_row(facts, circumstances).name()
}

fn scheduled(table: WorkTable, minutes: u64, at: Instant) -> RowFacts {
    modified(row(table, minutes), |facts| {
        facts.row.scheduled_for = Some(at);
    })
}

fn blockers(blockers: i64) -> LaneCounts {
    LaneCounts {
        blockers,
        ..LaneCounts::default()
    }
}

pub(super) fn waiting(rows: i64) -> LaneCounts {
    LaneCounts {
        waiting: Some(rows),
        ..LaneCounts::default()
    }
}

pub(super) fn lane_facts(table: WorkTable, rows: Vec<RowFacts>, counts: LaneCounts) -> LaneFacts {
    let perspective = rows
        .first()
        .and_then(|facts| facts.row.perspective_name.clone());
    LaneFacts {
        lane: StreamLane { table, perspective },
        rows,
        counts,
        requested_id: None,
    }
}

fn diagnose_and_advise(facts: LaneFacts, circumstances: &ServiceCircumstances) -> LaneDiagnosis {
    let mut lane = diagnose(facts, circumstances);
    lane.advice = advise_on_lane(&lane, None, circumstances, None);
    lane
}

fn diagnose_lane(table: WorkTable, rows: Vec<RowFacts>, counts: LaneCounts) -> LaneDiagnosis {
    diagnose_and_advise(lane_facts(table, rows, counts), &circumstances())
}

fn remedy<'a>(lane: &'a LaneDiagnosis, name: &str) -> &'a LaneRemedy {
    lane.advice
        .remedies
        .iter()
        .find(|remedy| remedy.kind.name() == name)
        .unwrap()
}

fn remedy_names(lane: &LaneDiagnosis) -> Vec<&'static str> {
    lane.advice
        .remedies
        .iter()
        .map(|remedy| remedy.kind.name())
        .collect()
}

//! Diagnoses one lane: its head, its followers and why they wait.

use uuid::Uuid;

use super::cause::{WaitCause, diagnose_row};
use super::circumstances::{ParkedBy, RowFacts, ServiceCircumstances};
use super::condition::LaneCondition;
use super::label::WaitLabel;
use super::notes::{build_notes, describe_lost_parks, describe_open_end};
use super::outage::BrokerOutage;
use super::remedy::LaneAdvice;
use super::{explanation, wording};
use crate::base::instant::Instant;
use crate::domain::overtaking;
use crate::domain::release::Rules;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;

/// Identifies a lane within its stream: a work table and, for projection items, the projection.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StreamLane {
    pub table: WorkTable,
    pub perspective: Option<String>,
}

impl StreamLane {
    /// Names the lane in a sentence, such as `the outbox`.
    pub fn describe(&self) -> String {
        wording::describe_queue(self.table, self.perspective.as_deref())
    }
}

/// The rows and counts from which a lane is diagnosed.
#[derive(Clone, Debug)]
pub struct LaneFacts {
    pub lane: StreamLane,
    /// The lane's earliest rows and its earliest blocking rows, in any order.
    pub rows: Vec<RowFacts>,
    pub counts: LaneCounts,
    /// The row that the operator asked about.
    pub requested_id: Option<Uuid>,
}

/// The numbers of rows in a lane. A number is `None` if it was not counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LaneCounts {
    /// Unprocessed rows.
    pub waiting: Option<i64>,
    /// Rows that block.
    pub blockers: i64,
    /// Unprocessed rows behind the head.
    pub followers: Option<i64>,
    /// Followers in the outbox that an instance holds. It sends them without waiting for the head.
    pub leased_followers: i64,
    /// Outbox rows that were stored at the same moment as the head, and so don't wait for it. They
    /// count as ahead of it.
    pub tied: i64,
    /// Followers that only the head blocks.
    pub freed: Option<i64>,
    /// When the oldest follower was stored.
    pub oldest_follower_at: Option<Instant>,
    /// Unprocessed rows before the head, which it does not block.
    pub ahead: Option<i64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum LaneStatus {
    /// The head keeps its followers from being claimed.
    Blocked,
    /// No row blocks the lane, but one will never be processed without an operator's help.
    Stalled,
    /// Nothing blocks, but a row is scheduled for later or has waited longer than usual.
    Waiting,
    /// Nothing is wrong.
    Moving,
    /// The lane could not be examined within the timeout.
    Unknown,
}

impl LaneStatus {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

#[derive(Clone, Debug)]
pub struct LaneDiagnosis {
    pub lane: StreamLane,
    pub status: LaneStatus,
    pub condition: LaneCondition,
    /// The row that explains the lane's state, and its cause. This is the head, else a row
    /// that needs attention, else the first row.
    pub subject: Option<(RowFacts, WaitCause)>,
    /// Whether the subject is a head, so that rows behind it cannot be claimed.
    pub is_blocked: bool,
    /// Whether later rows are in line behind the subject, or may be because they weren't counted.
    pub may_have_followers: bool,
    /// Whether the subject's next claim dead-letters it.
    pub is_out_of_attempts: bool,
    /// Whether the broker rejects the subject, so that its next attempt could delete it as sent.
    pub is_losing_messages: bool,
    /// The subject's state in a few words.
    pub subject_label: Option<WaitLabel>,
    /// The earliest rows behind the head, each with a label unless it merely waits.
    pub first_followers: Vec<(WorkRow, Option<WaitLabel>)>,
    /// The earliest blocking rows behind the head.
    pub later_blockers: Vec<(RowFacts, WaitCause)>,
    pub counts: LaneCounts,
    /// The reason why the service finishes no work in this queue, if there is one.
    pub standstill: Option<&'static str>,
    /// The state of the lane and its subject, in a few sentences.
    pub summary: String,
    /// The sentences that say why the subject is not being processed.
    pub reasons: Vec<String>,
    /// The state of the requested row, if it is not the subject.
    pub requested_row_state: Option<String>,
    pub notes: Vec<String>,
    /// Empty until it is set from [`advise_on_lane`](super::advise_on_lane), which needs the class
    /// of the subject's error.
    pub advice: LaneAdvice,
}

impl LaneDiagnosis {
    /// The [`reasons`](Self::reasons) as one text.
    pub fn explanation(&self) -> Option<String> {
        self.subject.as_ref().map(|_| self.reasons.join(" "))
    }

    pub fn subject_row(&self) -> Option<&WorkRow> {
        self.subject.as_ref().map(|(facts, _)| &facts.row)
    }

    pub fn is_paused(&self) -> bool {
        self.subject
            .as_ref()
            .is_some_and(|(facts, _)| facts.wait.is_paused())
    }

    /// Whether the diagnosis describes this message, as its subject or as the requested row.
    pub fn is_about(&self, id: Uuid) -> bool {
        self.requested_row_state.is_some()
            || self.subject_row().is_some_and(|row| row.message_id == id)
    }

    /// Returns `(count, is_exact)` for the rows behind the head. An inexact count is a lower bound.
    pub fn follower_count(&self) -> (i64, bool) {
        match self.counts.followers {
            Some(count) => (count, true),
            // At least the other blockers are behind the head.
            None => ((self.counts.blockers - 1).max(0), false),
        }
    }

    /// The park that should keep the subject waiting, but no longer does.
    pub fn lost_park(&self) -> Option<&ParkedBy> {
        self.subject.as_ref()?.0.lost_park.as_ref()
    }

    /// The park that keeps the subject waiting, if a person decided on it.
    pub fn deliberate_park(&self) -> Option<&ParkedBy> {
        let (facts, cause) = self.subject.as_ref()?;
        facts.deliberate_park(cause)
    }

    pub fn colleagues_park(&self) -> Option<&ParkedBy> {
        self.deliberate_park().filter(|park| !park.is_own)
    }
}

/// Whether a row keeps later rows of its lane from being claimed (facts §4).
///
/// An outbox row blocks if it has a stream, is unprocessed and is scheduled for later. A lease
/// alone does not block, and in most eras neither does a row that waits to be grouped. A projection
/// item blocks if it is leased or scheduled for later, even after it was processed. An inbox row
/// blocks its line if it can't be claimed. The release may let the followers of any of them pass.
pub fn is_blocking(row: &WorkRow, circumstances: &ServiceCircumstances) -> bool {
    let now = circumstances.now();
    let is_scheduled_later = row.scheduled_for.is_some_and(|time| time > now);
    match row.table {
        _ if row.lets_followers_pass => false,
        _ if row.awaited_lock.is_some() => row.stream_id.is_some(),
        WorkTable::Outbox => {
            let in_line = row.coalesce_group.is_none() || circumstances.rules.grouped_rows_block;
            row.stream_id.is_some() && row.processed_at.is_none() && in_line && is_scheduled_later
        }
        WorkTable::Inbox => {
            let is_leased_indefinitely = row.instance_id.is_some() && row.lease_expiry.is_none();
            row.inbox_line().is_some()
                && row.processed_at.is_none()
                && (is_scheduled_later || is_leased_indefinitely && row.is_unstored)
        }
        WorkTable::Perspective => {
            is_scheduled_later
                || (row.instance_id.is_some()
                    && row.lease_expiry.is_some_and(|expiry| expiry > now))
        }
    }
}

pub fn diagnose(facts: LaneFacts, circumstances: &ServiceCircumstances) -> LaneDiagnosis {
    let LaneFacts {
        lane,
        rows,
        mut counts,
        requested_id,
    } = facts;

    let mut diagnosed_rows = diagnose_in_claim_order(rows, circumstances);
    let head = diagnosed_rows
        .iter()
        .position(|(facts, cause)| blocks_followers(facts, cause, circumstances));
    if let Some(head) = head {
        include_head_in_counts(&mut counts, &diagnosed_rows, head);
    }

    let requested = requested_id.and_then(|id| RequestedRow::find(id, &diagnosed_rows, head));
    let mut notes = describe_lost_parks(&diagnosed_rows, circumstances.now());
    let can_be_overtaken =
        head.is_some_and(|head| can_be_overtaken(&diagnosed_rows[head].0, &counts, circumstances));
    let mut later_blockers = head.map_or_else(Vec::new, |head| diagnosed_rows.split_off(head + 1));
    let first_followers = head
        .map(|head| list_followers(&diagnosed_rows[head].0.row, &later_blockers, circumstances))
        .unwrap_or_default();
    if let Some(head) = head {
        retain_blockers(
            &mut later_blockers,
            &diagnosed_rows[head].0.row,
            circumstances,
        );
    }
    notes.extend(build_notes(
        &diagnosed_rows,
        head,
        &later_blockers,
        &counts,
        can_be_overtaken,
        circumstances,
    ));

    let subject = head
        .or_else(|| subject_without_head(&diagnosed_rows, requested_id))
        .map(|index| diagnosed_rows.swap_remove(index));
    let may_have_followers = match head {
        Some(_) => counts.followers != Some(0),
        None => subject.as_ref().is_some_and(|(facts, _)| {
            is_followed(&facts.row, &diagnosed_rows, circumstances.rules)
        }),
    };
    let status = lane_status(subject.as_ref(), head.is_some(), &counts);
    let requested_row_state = match (requested, &subject) {
        (Some(requested), Some((subject, _))) => requested.describe(&subject.row, circumstances),
        _ => None,
    };

    let outage = circumstances.outage_of(lane.table).map(BrokerOutage::cause);

    let mut diagnosis = LaneDiagnosis {
        lane,
        status,
        condition: LaneCondition::of(status, subject.as_ref()),
        is_losing_messages: false,
        is_out_of_attempts: false,
        subject,
        is_blocked: head.is_some(),
        may_have_followers,
        subject_label: None,
        first_followers,
        later_blockers,
        counts,
        standstill: circumstances.standstill_reason().or(outage),
        summary: String::new(),
        reasons: Vec::new(),
        requested_row_state,
        notes,
        advice: LaneAdvice::default(),
    };
    explain_lane(&mut diagnosis, circumstances);
    diagnosis
}

/// Fills in the parts of a diagnosis that are derived from the rest of it.
fn explain_lane(lane: &mut LaneDiagnosis, circumstances: &ServiceCircumstances) {
    if let Some((facts, cause)) = &lane.subject {
        lane.is_losing_messages = facts.row.is_losing_messages(circumstances.now());
        lane.is_out_of_attempts = facts.has_no_attempts_left();
        lane.subject_label = Some(WaitLabel::new(facts, cause));
        lane.reasons = explanation::explain_cause(facts, cause, circumstances);
        lane.notes
            .extend(describe_open_end(facts, cause, circumstances.now()));
    }

    lane.summary = wording::summarize_lane(lane, circumstances);
}

/// Whether a row of the outbox that doesn't block at the moment has later ones in line behind it.
fn is_followed(row: &WorkRow, others: &[(RowFacts, WaitCause)], rules: Rules) -> bool {
    let mut others = others.iter().map(|(facts, _)| &facts.row);
    let is_later = |other: &WorkRow| other.created_at >= row.created_at;
    row.table == WorkTable::Outbox
        && others.any(|it| it.processed_at.is_none() && is_later(it) && waits_for(it, row, rules))
}

/// Keeps those of the rows behind `head` that still block once it has stopped blocking.
fn retain_blockers(
    later_rows: &mut Vec<(RowFacts, WaitCause)>,
    head: &WorkRow,
    circumstances: &ServiceCircumstances,
) {
    later_rows.retain(|(facts, cause)| {
        let row = &facts.row;
        let returns_with_head = row.has_aside_mark() && row.scheduled_for <= head.scheduled_for
            || row.is_in_wave() && head.is_in_wave();
        blocks_followers(facts, cause, circumstances) && !returns_with_head
    });
}

/// Whether this head has followers that may run if its next attempt fails.
fn can_be_overtaken(
    head: &RowFacts,
    counts: &LaneCounts,
    circumstances: &ServiceCircumstances,
) -> bool {
    let stops_at_failure = circumstances.rules.stops_stream_at_failure;
    counts.followers != Some(0)
        && !head.has_no_attempts_left()
        && overtaking::can_be_overtaken(&head.row, stops_at_failure, circumstances.now())
}

fn lane_status(
    subject: Option<&(RowFacts, WaitCause)>,
    is_head: bool,
    counts: &LaneCounts,
) -> LaneStatus {
    match subject {
        Some(_) if is_head => LaneStatus::Blocked,
        Some((_, cause)) if cause.is_stalled() => LaneStatus::Stalled,
        Some((facts, _)) if is_healthy_timer(facts) => LaneStatus::Moving,
        Some((_, cause)) if cause.needs_attention() => LaneStatus::Waiting,
        None if counts.waiting.is_none() => LaneStatus::Unknown,
        _ => LaneStatus::Moving,
    }
}

/// Whether the row is a timer, and not a park that looks like one.
fn is_healthy_timer(facts: &RowFacts) -> bool {
    facts.row.is_timer() && facts.wait.is_scheduled_by_application()
}

/// Selects the rows that wait for `head` from those that come after it.
fn list_followers(
    head: &WorkRow,
    later_rows: &[(RowFacts, WaitCause)],
    circumstances: &ServiceCircumstances,
) -> Vec<(WorkRow, Option<WaitLabel>)> {
    later_rows
        .iter()
        .filter(|(facts, _)| {
            facts.row.processed_at.is_none() && waits_for(&facts.row, head, circumstances.rules)
        })
        .map(|(facts, cause)| {
            let label = (cause.is_with_worker() || blocks_followers(facts, cause, circumstances))
                .then(|| WaitLabel::new(facts, cause));
            (facts.row.clone(), label)
        })
        .collect()
}

/// Whether a row that comes after `head` has to wait for it.
fn waits_for(row: &WorkRow, head: &WorkRow, rules: Rules) -> bool {
    match row.table {
        WorkTable::Outbox if rules.claims_by_position => !row.is_timer() && !head.is_timer(),
        // Rows that were stored at the same moment do not wait for each other.
        WorkTable::Outbox => row.created_at > head.created_at,
        WorkTable::Inbox => row.inbox_line() == head.inbox_line(),
        WorkTable::Perspective => true,
    }
}

/// Sorts the rows as claims do, drops duplicates, and pairs each row with its cause.
fn diagnose_in_claim_order(
    mut rows: Vec<RowFacts>,
    circumstances: &ServiceCircumstances,
) -> Vec<(RowFacts, WaitCause)> {
    rows.sort_by_key(|facts| claim_order(facts, circumstances.rules));
    rows.dedup_by_key(|facts| facts.row.message_id);

    rows.into_iter()
        .map(|facts| {
            let cause = diagnose_row(&facts, circumstances);
            (facts, cause)
        })
        .collect()
}

/// Whether the row keeps later rows from being claimed or published.
pub fn blocks_followers(
    facts: &RowFacts,
    cause: &WaitCause,
    circumstances: &ServiceCircumstances,
) -> bool {
    is_blocking(&facts.row, circumstances)
        || (facts.row.stream_id.is_some() && delays_publishing(cause))
}

/// Makes sure that the counts include the head, which is `diagnosed_rows[head]`.
fn include_head_in_counts(
    counts: &mut LaneCounts,
    diagnosed_rows: &[(RowFacts, WaitCause)],
    head: usize,
) {
    let (_, cause) = &diagnosed_rows[head];
    if delays_publishing(cause) {
        // The counts do not cover this head. It is among the earliest rows, so its index is its
        // position in the stream.
        let ahead = i64::try_from(head).unwrap_or(i64::MAX);
        counts.followers = counts.waiting.map(|waiting| (waiting - ahead - 1).max(0));
        counts.freed = if counts.blockers == 0 {
            counts.followers
        } else {
            None
        };
        counts.oldest_follower_at = diagnosed_rows
            .get(head + 1)
            .map(|(facts, _)| facts.row.created_at);
        counts.ahead = Some(ahead);
        counts.tied = 0;
        counts.blockers += 1;
    }

    counts.blockers = counts.blockers.max(1);
}

/// The row that the operator asked about.
struct RequestedRow {
    facts: RowFacts,
    cause: WaitCause,
    is_behind_head: bool,
}

impl RequestedRow {
    fn find(
        id: Uuid,
        diagnosed_rows: &[(RowFacts, WaitCause)],
        head: Option<usize>,
    ) -> Option<Self> {
        let index = diagnosed_rows
            .iter()
            .position(|(facts, _)| facts.row.message_id == id)?;
        let (facts, cause) = diagnosed_rows[index].clone();

        Some(Self {
            facts,
            cause,
            is_behind_head: head.is_some_and(|head| index > head),
        })
    }

    /// Describes the row's state, unless it is the lane's subject.
    fn describe(&self, subject: &WorkRow, circumstances: &ServiceCircumstances) -> Option<String> {
        let row = &self.facts.row;
        if row.message_id == subject.message_id {
            return None;
        }

        let blocker = (self.is_behind_head && waits_for(row, subject, circumstances.rules))
            .then_some(subject.message_id);

        Some(wording::describe_requested_row(
            &self.facts,
            &self.cause,
            blocker,
            circumstances,
        ))
    }
}

/// Whether this cause keeps followers from being published, even though they can be claimed.
fn delays_publishing(cause: &WaitCause) -> bool {
    matches!(cause, WaitCause::AwaitsSequence { .. })
}

/// Picks the subject of a lane without a head: a stalled row, else one that needs attention, else
/// the first row, and a timer only if it was requested or is alone. Among equals the requested row
/// wins, because only the subject gets advice.
fn subject_without_head(
    diagnosed_rows: &[(RowFacts, WaitCause)],
    requested_id: Option<Uuid>,
) -> Option<usize> {
    let rank = |(facts, cause): &(RowFacts, WaitCause)| {
        let is_requested = Some(facts.row.message_id) == requested_id;
        (
            is_healthy_timer(facts) && !is_requested,
            !cause.is_stalled(),
            !cause.needs_attention(),
            !(is_requested && cause.needs_attention()),
        )
    };
    (0..diagnosed_rows.len()).min_by_key(|&index| rank(&diagnosed_rows[index]))
}

/// The sort key for claims (facts §4): time, position and id, or the event id for projections.
fn claim_order(facts: &RowFacts, rules: Rules) -> (Option<Instant>, i64, Uuid) {
    let row = &facts.row;
    let position = facts.position.unwrap_or(i64::MAX);
    match row.event_id {
        Some(event) if row.table == WorkTable::Perspective => (None, position, event),
        _ if row.table == WorkTable::Outbox && rules.claims_by_position => {
            (None, position, row.message_id)
        }
        _ => (Some(row.created_at), position, row.message_id),
    }
}
